/* Commands on one znode. Source of the texts: LsCommand.java, GetCommand.java, CreateCommand.java and similar
 * classes. */
#include <inttypes.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"
#include "wire/acl_text.h"

static int ls_one(struct shell *sh, const char *path, bool watch, bool stat)
{
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_children(sh->zk, path, shell_watcher(sh, watch), zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) {
        size_t count;
        char **names = names_of(answer.reply.names, true, &count);
        print_names(sh, FIELD_KEY(shell_result, children), names, count);
        print_stat(sh, &answer.reply.stat, stat);
        names_free(names, count);
    }
    zk_answer_free(&answer);
    return status;
}

/* Lists the sorted children of a znode, then the descendants of each. */
static int ls_below(struct shell *sh, const char *path, bool watch, json_t *list)
{
    struct zk_answer answer = {0};
    zk_children(sh->zk, path, shell_watcher(sh, watch), zk_answer_take, &answer);
    int32_t err = shell_answer(sh, &answer);
    size_t count;
    char **names = names_of(err == ZK_OK ? answer.reply.names : VECTOR_EMPTY, true, &count);
    zk_answer_free(&answer);
    /* The znode was deleted after its parent was read, which is not an error. */
    int status = err == ZK_NO_NODE ? STATUS_OK : shell_report(sh, err, path);
    for (size_t i = 0; i < count; i++) {
        char *child = xasprintf("%s/%s", strcmp(path, "/") == 0 ? "" : path, names[i]);
        free(names[i]);
        names[i] = child;
        say(sh, "%s\n", child);
        if (sh->json) json_array_append_new(list, json_text_of(slice_str(child)));
    }
    for (size_t i = 0; i < count && status == STATUS_OK; i++) status = ls_below(sh, names[i], watch, list);
    names_free(names, count);
    return status;
}

/* Reads the root of the subtree first, like Apache's shell: without read permission for it, nothing is listed. */
static int ls_tree(struct shell *sh, const char *path, bool watch)
{
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer there = {0};
    zk_get(sh->zk, path, shell_watcher(sh, watch), zk_answer_take, &there);
    int status = shell_await(sh, &there, path);
    zk_answer_free(&there);
    if (status != STATUS_OK) return status;
    json_t *list = json_array();
    say(sh, "%s\n", path);
    json_array_append_new(list, json_text_of(slice_str(path)));
    status = ls_below(sh, path, watch, list);
    RESULT_SET(sh, paths, list);
    return status;
}

/* Returns true for -w, or for the second word of the deprecated form. */
static bool watch_requested(struct shell *sh, const struct args *a, const char *instead)
{
    if (!a->words[1]) return a->flag['w'];
    print_note(sh, "'%.*s path [watch]' has been deprecated. Please use '%s' instead.", (int)strcspn(instead, " "),
               instead, instead);
    return true;
}

int cmd_ls(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    bool watch = watch_requested(sh, a, "ls [-w] path");
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    return a->flag['R'] ? ls_tree(sh, path, watch) : ls_one(sh, path, watch, a->flag['s']);
}

int cmd_ls2(struct shell *sh, const struct args *a)
{
    print_note(sh, "'ls2' has been deprecated. Please use 'ls [-s] path' instead.");
    return path_check(sh, a->words[0], false) ? ls_one(sh, a->words[0], a->words[1] != NULL, true) : STATUS_FAILED;
}

int cmd_get(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    bool watch = watch_requested(sh, a, "get [-s] [-w] path");
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_get(sh->zk, path, shell_watcher(sh, watch), zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) {
        struct slice data = answer.reply.data;
        if (a->flag['r'] && !sh->json)
            terminal_write(stdout, answer.reply.data.p, answer.reply.data.len > 0 ? (size_t)answer.reply.data.len : 0);
        else if (a->flag['x'] && !sh->json)
            print_hex(sh, slice_is_null(data) ? SLICE_OF("null") : data);
        else if (a->flag['b'])
            print_base64(sh, slice_is_null(data) && !sh->json ? SLICE_OF("null") : data); /* as in Apache's shell */
        else
            print_data(sh, data);
        print_stat(sh, &answer.reply.stat, a->flag['s']);
    }
    zk_answer_free(&answer);
    return status;
}

int cmd_set(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    int32_t version;
    if (a->count > 2)
        return print_error(sh, STATUS_FAILED, "USAGE",
                           "too many arguments: %s (quote values that contain spaces; specify a version with -v)",
                           a->words[2]);
    if (!version_take(sh, a, &version) || !path_check(sh, path, false)) return STATUS_FAILED;
    struct bytes held = {0};
    struct slice data;
    if (!data_take(sh, a, a->words[1], &held, &data)) return STATUS_FAILED;
    if (a->flag['b'] && !data_decode(sh, &held, &data)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_set(sh->zk, path, data, version, zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) print_stat(sh, &answer.reply.stat, a->flag['s']);
    zk_answer_free(&answer);
    bytes_free(&held);
    return status;
}

static int create_mode_take(struct shell *sh, const struct args *a, int32_t *mode, int64_t *ttl)
{
    bool sequential = a->flag['s'], ephemeral = a->flag['e'], timed = a->flag['t'];
    char *end = NULL;
    *ttl = timed ? strtoll(a->value['t'], &end, 10) : 0;
    const char *wrong = NULL;
    if (a->flag['c'] && (sequential || ephemeral))
        wrong = "-c cannot be combined with -s or -e. Containers cannot be ephemeral or sequential.";
    else if (timed && (end == a->value['t'] || *end != '\0'))
        wrong = "-t argument must be a long value";
    else if (timed && ephemeral)
        wrong = "TTLs cannot be used with Ephemeral znodes";
    else if (timed && a->flag['c'])
        wrong = "TTLs cannot be used with Container znodes";
    if (wrong) return print_error(sh, STATUS_FAILED, "USAGE", "%s", wrong);
    if (timed && (*ttl <= 0 || *ttl > TTL_MAX))
        return print_error(sh, STATUS_FAILED, "USAGE", "ttl must be positive and cannot be larger than: %lld", TTL_MAX);
    if (timed)
        *mode = sequential ? MODE_TTL_SEQUENTIAL : MODE_TTL;
    else if (a->flag['c'])
        *mode = MODE_CONTAINER;
    else if (ephemeral)
        *mode = sequential ? MODE_EPHEMERAL_SEQUENTIAL : MODE_EPHEMERAL;
    else
        *mode = sequential ? MODE_PERSISTENT_SEQUENTIAL : MODE_PERSISTENT;
    return STATUS_OK;
}

static int create_acl_take(struct shell *sh, const struct args *a, struct bytes *acl)
{
    char *wrong = acl_text_parse(acl, a->words[2] ? a->words[2] : "world:anyone:cdrwa");
    if (!wrong) return STATUS_OK;
    print_error(sh, STATUS_FAILED, "INVALIDACL", "%s", wrong);
    free(wrong);
    return STATUS_FAILED;
}

int cmd_create(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    int32_t mode = MODE_PERSISTENT;
    int64_t ttl = 0;
    struct bytes acl = {0}, held = {0};
    struct slice data = SLICE_NULL;
    int status = create_mode_take(sh, a, &mode, &ttl);
    if (status == STATUS_OK) status = create_acl_take(sh, a, &acl);
    if (status == STATUS_OK && !path_check(sh, path, a->flag['s'])) status = STATUS_FAILED;
    if (status == STATUS_OK && a->words[1] && !data_take(sh, a, a->words[1], &held, &data)) status = STATUS_FAILED;
    if (status == STATUS_OK) {
        struct zk_answer answer = {0};
        zk_create(sh->zk, path, data, vector_trusted(bytes_slice(&acl)), mode, ttl, zk_answer_take, &answer);
        int32_t err = shell_answer(sh, &answer);
        if (err == ZK_UNIMPLEMENTED && ttl)
            print_note(sh, "a TTL needs extendedTypesEnabled=true in the configuration of all servers");
        status = shell_report(sh, err, path);
        if (status == STATUS_OK) {
            RESULT_SET(sh, path, answer.reply.path);
            print_stat(sh, &answer.reply.stat, false);
            if (!sh->json) print_note(sh, "Created %.*s", SLICE_ARG(answer.reply.path));
        } else {
            RESULT_SET(sh, path, slice_str(path));
        }
        zk_answer_free(&answer);
    }
    bytes_free(&acl);
    bytes_free(&held);
    return status;
}

int cmd_delete(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    int32_t version;
    int64_t second = -1;
    if (a->count > 1)
        print_note(sh, "'delete path [version]' has been deprecated. Please use 'delete [-v version] path' instead.");
    if (a->count > 1 && !number_take(sh, a->words[1], INT32_MIN, INT32_MAX, &second)) return STATUS_FAILED;
    if (!version_take(sh, a, &version) || !path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_delete(sh->zk, path, a->flag['v'] ? version : (int32_t)second, zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    zk_answer_free(&answer);
    return status;
}

int cmd_stat(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    bool watch = watch_requested(sh, a, "stat [-w] path");
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_exists(sh->zk, path, shell_watcher(sh, watch), zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) print_stat(sh, &answer.reply.stat, true);
    zk_answer_free(&answer);
    return status;
}

int cmd_sync(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_sync(sh->zk, path, zk_answer_take, &answer);
    int32_t err = shell_answer(sh, &answer);
    zk_answer_free(&answer);
    if (err == ZK_OK) say(sh, "Sync is OK\n");
    if (err == ZK_OK) return STATUS_OK;
    say(sh, "Sync has failed. rc=%" PRId32 "\n", err);
    return shell_report(sh, err, path);
}

int cmd_all_children_number(struct shell *sh, const struct args *a)
{
    const char *path = a->words[0];
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_answer answer = {0};
    zk_all_children_number(sh->zk, path, zk_answer_take, &answer);
    int status = shell_await(sh, &answer, path);
    if (status == STATUS_OK) {
        say(sh, "%" PRId32 "\n", answer.reply.number);
        RESULT_SET(sh, number, answer.reply.number);
    }
    zk_answer_free(&answer);
    return status;
}

int cmd_ephemerals(struct shell *sh, const struct args *a)
{
    const char *prefix = a->words[0] ? a->words[0] : "/";
    if (!path_check(sh, prefix, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(prefix));
    struct zk_answer answer = {0};
    zk_ephemerals(sh->zk, prefix, zk_answer_take, &answer);
    int status = shell_await(sh, &answer, prefix);
    if (status == STATUS_OK) {
        size_t count;
        char **names = names_of(answer.reply.names, true, &count);
        for (size_t i = 0; i < count; i++) {
            char *whole = names[i];
            names[i] = xasprintf("%.*s", SLICE_ARG(zk_path_strip(sh->zk, slice_str(whole))));
            free(whole);
        }
        print_names(sh, FIELD_KEY(shell_result, ephemerals), names, count);
        names_free(names, count);
    }
    zk_answer_free(&answer);
    return status;
}
