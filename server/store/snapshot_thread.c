/* The snapshot writer's thread. It runs from the first SNAPOP_BEGIN until no snapshot is in progress. */
#include <assert.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "store/store_private.h"

/* Takes the next op. Returns false if the thread must end: the queue is empty, and either no snapshot is in progress or
 * the store closes. */
static bool take(struct store *s, bool under_way, struct snap_op *op)
{
    struct snap_queue *q = &s->snap;
    pthread_mutex_lock(&s->mutex);
    while (q->head == q->n && under_way && !s->closing) pthread_cond_wait(&s->snap_work, &s->mutex);
    assert(q->head <= q->n && s->snap_running);
    bool some = q->head < q->n;
    if (some) *op = q->ops[q->head++];
    if (q->head == q->n) q->head = q->n = 0;
    if (!some) s->snap_running = false;
    pthread_mutex_unlock(&s->mutex);
    return some;
}

static bool begin_or_end_waits(const struct snap_queue *q)
{
    for (size_t i = q->head; i < q->n; i++) {
        if (q->ops[i].type != SNAPOP_CHUNK) return true;
    }
    return false;
}

/* Requests the next chunk, unless the end of the snapshot or the beginning of another one is queued already. */
static void request_more(struct store *s)
{
    pthread_mutex_lock(&s->mutex);
    bool wanted = !begin_or_end_waits(&s->snap);
    pthread_mutex_unlock(&s->mutex);
    if (wanted) store_notify(s, &(struct store_event){.type = STORE_SNAPSHOT_MORE});
}

/* Waits until the log thread has carried out all submitted truncations and a running purge. Each deletes the snapshots
 * that it finds in a range of zxids. If it were late, it would delete this one, on which the log is about to depend.
 * Returns false if the store has failed before that. */
static bool await_deletions(struct store *s)
{
    pthread_mutex_lock(&s->mutex);
    s->snap_held = true;
    while ((s->ticket < s->trunc_ticket || s->purging) && !s->failed) pthread_cond_wait(&s->snap_work, &s->mutex);
    s->snap_held = false;
    bool done = s->ticket >= s->trunc_ticket && !s->purging;
    pthread_mutex_unlock(&s->mutex);
    return done;
}

/* Executes one op. SNAPOP_BEGIN abandons a snapshot in progress: the leader's snapshot was interrupted, and another one
 * begins. After a failure *w is NULL, and the remaining ops of that snapshot are skipped. */
static int carry_out(struct store *s, struct snapshot_writer **w, const struct snap_op *op, char **why)
{
    struct snapshot_writer *ending = *w;
    switch (op->type) {
    case SNAPOP_BEGIN:
        snapshot_abandon(*w);
        *w = snapshot_begin(s->snapshot_dir, op->zxid, why);
        if (!*w) return -1;
        request_more(s);
        return 0;
    case SNAPOP_CHUNK:
        if (!*w) return 0;
        if (snapshot_chunk(*w, buf_slice(op->chunk), why) != 0) return -1;
        request_more(s);
        return 0;
    case SNAPOP_END: break;
    }
    if (!ending) return 0;
    if (!await_deletions(s))
        return fail_with(why, "the snapshot is cancelled, because writing the transaction log has failed");
    if (s->log.relaxed && log_force(&s->log, why) != 0) return -1;
    *w = NULL;
    if (snapshot_end(ending, why) != 0) return -1;
    store_notify(s, &(struct store_event){.type = STORE_SNAPSHOT_DONE, .zxid = op->zxid});
    return 0;
}

void *snapshot_thread_main(void *arg)
{
    struct store *s = arg;
    struct snapshot_writer *w = NULL;
    struct snap_op op = {0};
    char *why = NULL;
    while (take(s, w != NULL, &op)) {
        if (carry_out(s, &w, &op, &why) != 0) {
            snapshot_abandon(w);
            w = NULL;
            store_notify(s, &(struct store_event){.type = STORE_FAILED, .error = why});
        }
        buf_unref(op.chunk);
    }
    snapshot_abandon(w);
    free(why);
    return NULL;
}
