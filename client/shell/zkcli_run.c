/* Runs a line: splits it into words, finds the command, runs it and prints its result. */
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/hosts.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"
#include "os/screen.h"

enum { CLOSE_WAIT = 2000, COMMANDS_MOST = 64 };

/* Starts the JSON output of a command. Returns that of the enclosing `redo`, or NULL. */
static json_t *result_begin(struct shell *sh, struct slice name)
{
    json_t *outer = sh->result;
    if (!sh->json) return NULL;
    sh->result = json_object();
    RESULT_SET(sh, command, name);
    return outer;
}

static void result_end(struct shell *sh, json_t *outer)
{
    fflush(stdout);
    if (!sh->json) return;
    bool redone = json_object_get(sh->result, "redone") != NULL; /* the repeated command has printed its own result */
    if (!redone) {
        RESULT_SET(sh, status, sh->status);
        char *text = json_line(sh->result);
        printf("%s\n", text);
        fflush(stdout);
        free(text);
    }
    json_decref(sh->result);
    sh->result = outer;
}

/* On a terminal the message is one line; elsewhere it equals that of Apache's shell. */
static int command_unknown(struct shell *sh, const char *name)
{
    if (sh->json || !isatty(STDERR_FILENO)) {
        shell_usage(sh);
        return print_error(sh, STATUS_NO_COMMAND, "NOCOMMAND", "Command not found: Command not found %s", name);
    }
    const char *names[COMMANDS_MOST + 1] = {NULL};
    for (size_t i = 0; i < COMMANDS_MOST && shell_commands[i].name; i++) names[i] = shell_commands[i].name;
    const char *near = nearest_word(name, names);
    return print_error(sh, STATUS_NO_COMMAND, "NOCOMMAND",
                       "Command not found: %s; %s%s%srun 'help' to list the commands", name,
                       near ? "did you mean " : "", near ? near : "", near ? "? " : "");
}

static void options_help(struct shell *sh, const struct shell_command *c)
{
    say(sh, "usage: %s [options] path\n", c->name);
    for (const char *o = c->options; *o != '\0'; o++) say(sh, " -%c   %s\n", *o, option_meaning(c, *o));
}

/* Returns true if the session has ended; the client does not open another one. */
static bool session_over(const struct shell *sh)
{
    return !sh->zk || (sh->reads_lines && zk_state(sh->zk) >= ZK_STATE_EXPIRED);
}

static int command_run(struct shell *sh, char *const *words)
{
    const struct shell_command *c = shell_command_find(words[0]);
    if (!c) {
        return command_unknown(sh, words[0]);
    }
    struct args a = {0};
    char *wrong = args_take(&a, c, words + 1);
    if (wrong) {
        if (a.too_few)
            print_usage(sh, wrong);
        else
            print_error(sh, STATUS_FAILED, "USAGE", "%s", wrong);
        free(wrong);
        return STATUS_FAILED;
    }
    if (a.flag['?']) options_help(sh, c);
    if (a.flag['?'] && a.count < c->min_words)
        return print_error(sh, STATUS_FAILED, "USAGE", "%s %s", c->name, c->usage);
    if (!(c->flags & COMMAND_OFFLINE) && session_over(sh))
        return print_error(sh, STATUS_NO_SERVER, "NOTCONNECTED", "Not connected");
    return c->run(sh, &a);
}

int shell_run(struct shell *sh, char *const *words)
{
    json_t *outer = result_begin(sh, slice_str(words[0]));
    int previous = sh->status;
    sh->status = command_run(sh, words);
    result_end(sh, outer);
    if (sh->quit) sh->status = previous; /* as in Apache's shell, `quit` keeps the exit code */
    return sh->status;
}

int shell_line(struct shell *sh, const char *line)
{
    struct words w;
    const char *wrong = words_split(&w, line);
    if (wrong) {
        const char *name = line + strspn(line, " \t");
        json_t *outer = result_begin(sh, slice_of(name, strcspn(name, " \t")));
        sh->status = print_error(sh, STATUS_FAILED, "USAGE", "%s", wrong);
        result_end(sh, outer);
        return sh->status;
    }
    if (w.count > 0) {
        sh->history = xrealloc(sh->history, (sh->history_count + 1) * sizeof *sh->history);
        sh->history[sh->history_count++] = xstrdup(line);
        shell_run(sh, w.list);
    }
    words_free(&w);
    return sh->status;
}

void shell_usage(struct shell *sh)
{
    if (sh->json && sh->result) {
        json_t *list = json_array();
        for (const struct shell_command *c = shell_commands; c->name; c++) {
            if (c->flags & COMMAND_OLD) continue;
            json_array_append_new(list, json_pack("{s:s, s:s}", "name", c->name, "usage", c->usage));
        }
        RESULT_SET(sh, commands, list);
        return;
    }
    fflush(stdout);
    screen_print(stderr,
                 "zkcli [-server host:port[,host:port...][/chroot]] [-timeout ms] [-r] [-waitforconnection] "
                 "[-client-configuration properties-file] [-Dkey=value ...] [--tls] [--tls-ca file] [--tls-cert file] "
                 "[--tls-key file] [--json] [cmd args]\n");
    for (const struct shell_command *c = shell_commands; c->name; c++) {
        if (!(c->flags & COMMAND_OLD)) screen_print(stderr, "\t%s %s\n", c->name, c->usage);
    }
}

bool shell_connect(struct shell *sh)
{
    struct zk_config config = {.hosts = sh->hosts,
                               .down = getenv(ZK_DOWN_VARIABLE),
                               .timeout = sh->timeout,
                               .read_only = sh->read_only,
                               .patient = sh->patient,
                               .tls = sh->tls,
                               .sasl = sh->sasl,
                               .on_state = session_changed,
                               .arg = sh};
    const char *why;
    sh->zk = zk_open(&config, &why);
    unsetenv(ZK_DOWN_VARIABLE); /* it may be out of date at the next `connect` */
    if (!sh->zk) print_error(sh, STATUS_FAILED, "USAGE", "%s: %s", sh->hosts, why);
    if (sh->zk && hosts_chroot_doubt(sh->hosts)) print_note(sh, "%s: %s", sh->hosts, hosts_chroot_doubt(sh->hosts));
    return sh->zk != NULL;
}

void shell_disconnect(struct shell *sh)
{
    if (sh->zk) zk_close(sh->zk, CLOSE_WAIT);
    sh->zk = NULL;
    free(sh->server);
    sh->server = NULL;
    sh->moving = false;
}
