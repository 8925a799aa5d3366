/* Commands on a znode and all its descendants. Source of the texts: DeleteAllCommand.java. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/shell/zkcli.h"
#include "client/shell/zkcli_result.h"

static int delete_batch(struct shell *sh, const struct zk_walk *p, size_t from, size_t count)
{
    struct zk_op *ops = xcalloc(count, sizeof *ops);
    for (size_t i = 0; i < count; i++) {
        ops[i] = (struct zk_op){.type = OP_DELETE, .path = p->paths[from + count - 1 - i], .version = -1};
    }
    struct zk_answer answer = {0};
    zk_multi(sh->zk, ops, count, zk_answer_take, &answer);
    int32_t err = shell_answer(sh, &answer);
    const char *path = ops[0].path;
    struct cursor at = zk_multi_results(&answer.reply);
    struct zk_reply part;
    /* The failed operation has its own error code. The operations after it were not tried and have
     * RUNTIMEINCONSISTENCY. */
    for (size_t i = 0; err == ZK_OK && i < count; i++) {
        err = zk_multi_next(&at, &part) ? part.err : ZK_MARSHALLING_ERROR;
        path = ops[i].path;
    }
    if (err != ZK_OK) print_note(sh, "Failed to delete some node(s) in the subtree!");
    int status = shell_report(sh, err, path);
    free(ops);
    zk_answer_free(&answer);
    return status;
}

/* Deletes children before their parents, with one multi for each batch. */
static int tree_delete(struct shell *sh, const char *path, size_t batch)
{
    if (!path_check(sh, path, false)) return STATUS_FAILED;
    RESULT_SET(sh, path, slice_str(path));
    struct zk_walk p = {0};
    int status = tree_list(sh, path, &p);
    size_t left = p.n;
    while (left > 0 && status == STATUS_OK) {
        size_t n = left < batch ? left : batch;
        status = delete_batch(sh, &p, left - n, n);
        if (status == STATUS_OK) left -= n;
    }
    RESULT_SET(sh, deleted, (int64_t)(p.n - left));
    zk_walk_free(&p);
    return status;
}

int cmd_deleteall(struct shell *sh, const struct args *a)
{
    int64_t batch = 1000;
    char *end = NULL;
    if (a->flag['b']) batch = strtol(a->value['b'], &end, 10);
    if (a->flag['b'] && (end == a->value['b'] || *end != '\0'))
        return print_error(sh, STATUS_FAILED, "USAGE", "-b argument must be an int value");
    if (batch < 1 || batch > 100000)
        return print_error(sh, STATUS_FAILED, "USAGE", "use a batch size from 1 to 100000, not %lld", (long long)batch);
    return tree_delete(sh, a->words[0], (size_t)batch);
}

int cmd_rmr(struct shell *sh, const struct args *a)
{
    print_note(sh, "The command 'rmr' has been deprecated. Please use 'deleteall' instead.");
    return tree_delete(sh, a->words[0], 1000);
}

static void on_listed(void *answer, const char *path, const struct zk_reply *reply)
{
    (void)path;
    *(struct zk_answer *)answer =
        (struct zk_answer){.done = true, .reply = {.err = reply->err, .unknown = reply->unknown}};
}

int tree_list(struct shell *sh, const char *path, struct zk_walk *out)
{
    struct zk_answer answer;
    *out =
        (struct zk_walk){.zk = sh->zk, .requests = WALK_CHILDREN, .at_once = 1, .on_reply = on_listed, .arg = &answer};
    for (zk_walk_add(out, path); zk_walk_send(out);) {
        answer = (struct zk_answer){0};
        int32_t err = shell_answer(sh, &answer);
        bool vanished = err == ZK_NO_NODE && out->sent > 1; /* deleted after its parent was read */
        if (err == ZK_OK || vanished) continue;
        zk_drop_callbacks(sh->zk, out);
        return shell_report(sh, err, out->paths[out->sent - 1]);
    }
    return STATUS_OK;
}
