/* Follows the value of a condition through a replay, and keeps the first interval in which it is false. */
#include "launcher/testing/past/always.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "control/znode_owner.h"
#include "launcher/system/exits.h"
#include "launcher/testing/clients/selected_clients.h"

struct following {
    const struct always_query *query;
    struct excerpt excerpt;
    struct selected_clients clients;
    struct slice top;     /* of the selected ephemeral znodes */
    int64_t least, most;  /* their number */
    int64_t judged;       /* excerpt.changes when the condition was last judged */
    bool is_false;        /* at that time */
    bool lacks_owner;     /* owner:PATH has selected no session at the mark */
    int64_t unattributed; /* a session with a selected path and an unknown process, or 0 */
    char *doubt;          /* why the condition may have been false, or NULL */
    struct always_result *result;
};

/* --- ephemeral znodes --- */

static void count_change(void *following, const struct ephemeral *e, int change)
{
    struct following *f = following;
    enum match match = path_is_within(e->path, f->top) ? selected_clients_match(&f->clients, e->session) : MATCH_NO;
    if (match == MATCH_YES) f->least += change;
    if (match != MATCH_NO) f->most += change;
    if (match == MATCH_MAYBE && change > 0) f->unattributed = e->session;
}

static void count_existing(void *following, const struct ephemeral *e)
{
    count_change(following, e, 1);
}

/* Counts the ephemeral znodes at the mark, and their later changes. owner:PATH selects the owner at the mark. */
static void begin_counting(struct following *f)
{
    if (f->query->filter->client.by == CLIENT_BY_OWNER) {
        const struct ephemeral *owner = excerpt_owner(&f->excerpt);
        f->lacks_owner = !owner;
        f->clients.session = owner ? owner->session : 0;
    }
    excerpt_each(&f->excerpt, count_existing, f);
    f->excerpt.on_ephemeral = count_change;
    f->excerpt.arg = f;
}

/* --- the value --- */

/* The result borrows the data of the excerpt. */
static struct observed value_now(const struct following *f)
{
    return (struct observed){f->excerpt.znode, f->least, f->most};
}

static void keep_value(struct following *f)
{
    struct observed *kept = &f->result->value;
    bytes_free(&kept->znode.data);
    *kept = value_now(f);
    kept->znode.data = (struct bytes){0};
    bytes_put(&kept->znode.data, f->excerpt.znode.data.data, f->excerpt.znode.data.len);
}

/* txn: NULL at the mark. */
static void become_false(struct following *f, const struct replayed *txn)
{
    struct counterexample *v = &f->result->first;
    if (v->times++ > 0) return;
    v->kind = txn ? COUNTEREXAMPLE_CHANGE : COUNTEREXAMPLE_AT_MARK;
    if (txn) counterexample_take(v, txn, NULL);
    keep_value(f);
}

static void become_true(struct following *f, const struct replayed *txn)
{
    struct counterexample *v = &f->result->first;
    if (txn->may_precede_mark) {
        counterexample_free(v);
        if (!f->doubt)
            f->doubt =
                xasprintf("the condition was false until zxid 0x%" PRIx64 ", which may precede the mark, because "
                          "there was no leader when the mark was set",
                          (uint64_t)txn->header.zxid);
    } else if (!v->until_zxid) {
        v->until_zxid = txn->header.zxid;
        v->until_ms = txn->header.time;
    }
}

static void judge_state(void *following, const struct replayed *txn)
{
    struct following *f = following;
    if (txn && f->judged == f->excerpt.changes) return;
    f->judged = f->excerpt.changes;

    const struct observed value = value_now(f);
    f->result->was_absent |= !value.znode.exists;
    enum truth truth = f->query->judge(f->query->arg, &value);
    if (truth == TRUTH_UNKNOWN && !f->doubt) f->doubt = selected_clients_doubt(f->unattributed);

    bool was_false = f->is_false;
    f->is_false = truth == TRUTH_NO;
    if (f->is_false && !was_false) become_false(f, txn);
    if (txn && was_false && !f->is_false) become_true(f, txn);
}

static void judge_mark(void *following)
{
    struct following *f = following;
    if (!f->query->path) begin_counting(f);
    judge_state(f, NULL);
}

/* --- the check --- */

/* Sets the paths of the excerpt, and finds the selected clients. Returns false with *why if they are unknown. */
static bool prepare(struct following *f, const struct past *past, char **why)
{
    const struct usage_filter *filter = f->query->filter;
    const char *top = filter->path ? filter->path : "/";
    f->top = f->excerpt.path = f->excerpt.top = slice_str(f->query->path ? f->query->path : top);
    if (filter->client.by == CLIENT_BY_OWNER) {
        f->excerpt.path = slice_str(filter->client.value);
        f->excerpt.top = SLICE_OF("/");
        return true;
    }
    if (!filter->client.by) return true;

    struct sessions sessions;
    struct request_counts counts;
    sessions_read(&sessions, &past->ensemble->cluster, past->status);
    request_counts_read_clients(&counts, past->status->dir);
    bool exists = selected_clients_find(&f->clients, filter->client, &sessions, &counts);
    if (!exists) *why = selected_clients_missing(filter->client, past->ensemble->cluster.call, !counts.uncounted.n);
    request_counts_free(&counts);
    sessions_free(&sessions);
    return exists;
}

int always_check(struct always_result *result, const struct past *past, const struct always_query *query, char **why)
{
    struct following f = {.query = query, .result = result};
    *result = (struct always_result){0};
    int exit = EXIT_FAILED;
    if (prepare(&f, past, why)) {
        const struct replay_observer observer = {&f, .on_mark = judge_mark, .after_transaction = judge_state};
        excerpt_begin(&f.excerpt);
        exit = replay_since_mark(past, &f.excerpt, &observer, why);
    }

    if (exit == EXIT_DONE && f.lacks_owner) {
        *why = xasprintf("no session owned %s at the mark", query->filter->client.value);
        exit = EXIT_FAILED;
    } else if (exit == EXIT_DONE && result->first.kind == COUNTEREXAMPLE_NONE) {
        keep_value(&f);
        if (f.doubt) *why = xstrdup(f.doubt);
        if (f.doubt) exit = EXIT_FAILED;
    }

    free(f.doubt);
    selected_clients_free(&f.clients);
    excerpt_free(&f.excerpt);
    return exit;
}

void always_result_free(struct always_result *result)
{
    bytes_free(&result->value.znode.data);
    counterexample_free(&result->first);
}
