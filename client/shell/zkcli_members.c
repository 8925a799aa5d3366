/* The ensemble's members: printing and changing them. Source of the texts: GetConfigCommand.java,
 * ReconfigCommand.java. */
#include <ctype.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"
#include "os/files/text.h"
#include "wire/membership.h"

/* Returns "VERSION host:port,..." from the lines server.N=...;[address:]port and version=.... places: add an empty
 * entry for each server without a client address, as Apache's shell does. Source: ConfigUtils.java. */
static char *client_list(struct slice config, bool places)
{
    struct bytes out = {0};
    char *text = xasprintf("%.*s", SLICE_ARG(config)), *at = NULL;
    const char *version = "";
    size_t n = 0;
    for (char *line = strtok_r(text, "\n", &at); line; line = strtok_r(NULL, "\n", &at)) {
        char *equals = strchr(line, '='), *client = strchr(line, ';');
        if (strncmp(line, "version=", 8) == 0) version = line + 8;
        if (strncmp(line, "server.", 7) != 0 || !equals) continue;
        const char *host = equals + 1;
        if (client) client[1 + strcspn(client + 1, ";")] = '\0'; /* the secure port is not listed */
        if (client && client[1] == '\0') client = NULL;
        if (!client && !places) continue;
        if (n++ > 0) bytes_u8(&out, ',');
        if (!client) continue;
        if (strchr(client + 1, ':'))
            bytes_printf(&out, "%s", client + 1);
        else
            bytes_printf(&out, "%.*s:%s", (int)strcspn(host, ":"), host, client + 1);
    }
    char *list = xasprintf("%s %.*s", version, SLICE_ARG(bytes_slice(&out)));
    free(text);
    bytes_free(&out);
    return list;
}

int cmd_config(struct shell *sh, const struct args *a)
{
    static const char path[] = "/zookeeper/config";
    struct zk_answer answer = {0};
    zk_get_unrooted(sh->zk, path, shell_watcher(sh, a->flag['w']), zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) {
        char *list = client_list(answer.reply.data, true), *clients = client_list(answer.reply.data, false);
        if (a->flag['c'])
            say(sh, "%s\n", list);
        else
            say(sh, "%.*s\n", SLICE_ARG(answer.reply.data));
        RESULT_SET(sh, config, answer.reply.data);
        RESULT_SET(sh, clients, slice_str(strchr(clients, ' ') + 1));
        print_stat(sh, &answer.reply.stat, a->flag['s']);
        free(list);
        free(clients);
    }
    zk_answer_free(&answer);
    return status;
}

/* Checks which options are combined. */
static int modes_check(struct shell *sh, const struct args *a, int64_t *config)
{
    bool whole = a->flag['F'] || a->flag['M'], change = a->flag['A'] || a->flag['R'];
    char *end = NULL;
    errno = 0;
    *config = a->flag['v'] ? strtoll(a->value['v'], &end, 16) : -1;
    const char *wrong = NULL;
    if (!whole && !change) {
        const struct shell_command *c = shell_command_find("reconfig");
        return print_error(sh, STATUS_FAILED, "USAGE", "%s %s", c->name, c->usage);
    }
    if (a->flag['v'] && (end == a->value['v'] || *end != '\0' || errno != 0))
        wrong = "-v must be followed by a long (configuration version)";
    else if (whole && change)
        wrong = "Can't use -file or -members together with -add or -remove (mixing incremental and non-incremental "
                "modes is not "
                "allowed)";
    else if (a->flag['F'] && a->flag['M'])
        wrong = "Can't use -file and -members together (conflicting non-incremental modes)";
    return !wrong ? STATUS_OK : print_error(sh, STATUS_FAILED, "USAGE", "%s", wrong);
}

static bool lists_members(struct slice line)
{
    static const char *const keys[] = {"server.", "group.", "weight."};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        size_t len = strlen(keys[i]);
        if ((size_t)line.len > len && memcmp(line.p, keys[i], len) == 0) return true;
    }
    return false;
}

/* Returns the members listed in a configuration file. All other lines are ignored, so that a zoo.cfg works. */
static char *members_read(struct shell *sh, const char *path)
{
    char *why = NULL, *members = NULL;
    struct bytes text, out = {0};
    struct membership m = {0};
    struct membership_problem wrong = {0};
    int rc = text_read(&text, path, "file with the members", &why);
    for (struct slice rest = bytes_slice(&text), line; rc == 0 && text_line(&rest, &line);) {
        while (line.len > 0 && (*line.p == ' ' || *line.p == '\t')) line = slice_of(line.p + 1, (size_t)line.len - 1);
        if (lists_members(line)) bytes_printf(&out, "%.*s\n", SLICE_ARG(line));
    }
    if (rc != 0)
        print_error(sh, STATUS_FAILED, "USAGE", "Error processing %s", why);
    else if (bytes_waiting(&out) == 0)
        print_error(sh, STATUS_FAILED, "USAGE", "Error processing %s: no server.N=host:port:port;port line", path);
    else if (membership_get(&m, bytes_slice(&out), &wrong) != 0)
        print_error(sh, STATUS_FAILED, "USAGE", "Error processing %s: %s", path, wrong.text);
    else
        members = membership_text(&m);
    membership_free(&m);
    text_free(&text);
    bytes_free(&out);
    free(why);
    return members;
}

static char *lowered(const char *text)
{
    char *copy = text ? xstrdup(text) : NULL;
    for (char *p = copy; p && *p != '\0'; p++) *p = (char)tolower((unsigned char)*p);
    return copy;
}

int cmd_reconfig(struct shell *sh, const struct args *a)
{
    int64_t config;
    int status = modes_check(sh, a, &config);
    if (status != STATUS_OK) return status;
    char *members = a->flag['F'] ? members_read(sh, a->value['F']) : lowered(a->value['M']);
    if (a->flag['F'] && !members) return STATUS_FAILED;
    char *joining = lowered(a->value['A']), *leaving = lowered(a->value['R']);
    struct zk_answer answer = {0};
    zk_reconfig(sh->zk, joining ? slice_str(joining) : SLICE_NULL, leaving ? slice_str(leaving) : SLICE_NULL,
                members ? slice_str(members) : SLICE_NULL, config, zk_answer_take, &answer);
    int32_t err = shell_answer(sh, &answer);
    if (err == ZK_RECONFIG_DISABLED)
        print_note(sh, "reconfig needs reconfigEnabled=true in the configuration of all servers");
    if (err == ZK_NO_AUTH) print_note(sh, "reconfig needs a super user, or write permission for /zookeeper/config");
    status = shell_report(sh, err, "");
    if (status == STATUS_OK) {
        say(sh, "Committed new configuration:\n%.*s\n", SLICE_ARG(answer.reply.data));
        RESULT_SET(sh, config, answer.reply.data);
        print_stat(sh, &answer.reply.stat, a->flag['s']);
    }
    zk_answer_free(&answer);
    free(members);
    free(joining);
    free(leaving);
    return status;
}
