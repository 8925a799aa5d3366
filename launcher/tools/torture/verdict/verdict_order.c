/* Rules for the order and the form of responses, and for the order of writes. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

/* --- sessions --- */

static bool may_depose(const struct client_history *h)
{
    if (h->old_leaders) return true;
    for (size_t i = 0; i < h->n_faults; i++) {
        if (h->faults[i].deposes && !h->faults[i].refused) return true;
    }
    return false;
}

static bool may_be_apache_leader(const struct client_history *h, int server, int64_t epoch)
{
    if (!(h->apache_servers & history_server_bit(server))) return false;
    bool has_other = false;
    for (size_t i = 0; i < h->n_leaders; i++) {
        if (h->leaders[i].epoch != epoch) continue;
        if (h->leaders[i].server == server) return true;
        has_other = true;
    }
    return !has_other;
}

static void judge_sync(struct verdict *v, const struct client_history *h, const struct lines *l, size_t op)
{
    const struct history_op *o = &h->ops[op];
    int64_t floor = lines_floor(l, o->begun);
    if (o->outcome != HISTORY_OK || !verdict_fails(v, RULE_SYNC_CATCHES_UP, o->zxid >= floor)) return;
    /* A leader that was paused while the others elected a new one answers syncs until it detects this, because
     * ZooKeeper's sync does not need a quorum. */
    if (zxid_epoch(o->zxid) < zxid_epoch(floor) && may_depose(h)) {
        v->deposed_syncs++;
        return;
    }
    /* Apache's leader answers a sync like a read, even if commits wait in its queue. Source: LeaderZooKeeperServer.java
     * creates its CommitProcessor without matchSyncs (3.10.0). */
    if (zxid_epoch(o->zxid) == zxid_epoch(floor) && may_be_apache_leader(h, o->server, zxid_epoch(floor))) {
        v->early_syncs++;
        return;
    }
    size_t proof = h->answers[sorted_upto(&l->floors, floor - 1)];
    verdict_add(v, RULE_SYNC_CATCHES_UP, (size_t[]){proof, op, SIZE_MAX},
                "a client had seen zxid 0x%" PRIx64
                " before the sync began, but the sync returned the older zxid 0x%" PRIx64,
                (uint64_t)floor, (uint64_t)o->zxid);
}

/* Returns whether a fault has taken the session over in order to end it. */
static bool is_taken_over(const struct client_history *h, const struct history_session *s)
{
    for (size_t i = 0; i < h->n_faults; i++)
        if (h->faults[i].expires == s->id) return true;
    return false;
}

/* Returns whether the error can have a cause. The replay checks errors that depend on the znodes. */
static bool may_fail(const struct client_history *h, const struct lines *l, const struct history_op *o)
{
    const struct history_session *s = &h->sessions[o->session];
    int32_t type = o->parts[0].type;
    switch (o->err) {
    case ZK_SESSION_EXPIRED: return !h->has_all_fields || o->zxid <= 0 || l->lifetimes[o->session].written < o->zxid;
    case ZK_SESSION_MOVED:
        return !h->has_all_fields || history_reconnected(s, s->n_connected ? s->connected[0] : 0, o->ended) ||
               is_taken_over(h, s);
    case ZK_NO_AUTH: return h->has_acls;
    case ZK_NO_NODE: return type != OP_SYNC && type != OP_CLOSE_SESSION;
    default: return history_is_write(o) && error_is_of_znode(o->err);
    }
}

/* Checks the fields of a reply that do not depend on the znodes. */
static void judge_form(struct verdict *v, const struct client_history *h, const struct lines *l, size_t op)
{
    const struct history_op *o = &h->ops[op];
    const size_t proof[] = {op, NO_OP};
    v->occasions[RULE_ERRORS] += o->outcome == HISTORY_FAILED && !error_is_of_znode(o->err);
    if (o->outcome == HISTORY_FAILED && !may_fail(h, l, o))
        verdict_add(v, RULE_ERRORS, proof, "the error %d (%s) has no cause", o->err, zk_error_name(o->err));
    if (!h->has_all_fields || !history_is_answered(o)) return;

    v->occasions[RULE_PROTOCOL]++;
    bool has_failed = false;
    for (const struct history_part *p = o->parts; p < o->parts + o->n_parts; p++) {
        if (p->made && !part_fits(p, p->made))
            verdict_add(v, RULE_PROTOCOL, proof, "the reply for %s has the path '%s'", p->path, p->made);
        if (has_failed && p->err != ZK_RUNTIME_INCONSISTENCY)
            verdict_add(v, RULE_ERRORS, proof,
                        "a part after the rejected part of a multi has the result %s, expected %s",
                        zk_error_name(p->err), zk_error_name(ZK_RUNTIME_INCONSISTENCY));
        has_failed |= error_is_of_znode(p->err);
    }
    if (o->multi && error_is_of_znode(o->err) && !has_failed)
        verdict_add(v, RULE_PROTOCOL, proof, "the reply to a rejected multi lacks the results of its parts");
}

void judge_sessions(struct verdict *v, const struct client_history *h, const struct lines *l)
{
    size_t *last = xcalloc(h->n_sessions + 1, sizeof *last), *highest = xcalloc(h->n_sessions + 1, sizeof *highest);
    for (size_t i = 0; i < h->n_answers; i++) {
        size_t op = h->answers[i], s = h->ops[op].session;
        const struct history_op *o = &h->ops[op];
        judge_form(v, h, l, op);
        bool must_have_zxid = h->has_all_fields && (o->outcome == HISTORY_OK || error_is_of_znode(o->err));
        if (!history_is_answered(o) && !must_have_zxid) continue;

        bool overlaps = last[s] && h->ops[last[s] - 1].ended > o->begun;
        if (overlaps && verdict_fails(v, RULE_REPLY_ORDER, last[s] - 1 < op))
            verdict_add(v, RULE_REPLY_ORDER, (size_t[]){last[s] - 1, op, SIZE_MAX},
                        "two requests on the same connection were answered in reverse order");
        last[s] = op + 1;

        const struct history_op *before = highest[s] ? &h->ops[highest[s] - 1] : NULL;
        enum rule rule = before && history_is_write(before) ? RULE_OWN_WRITES : RULE_SESSION_TIME;
        if (before && verdict_fails(v, rule, before->zxid <= o->zxid))
            verdict_add(v, rule, (size_t[]){highest[s] - 1, op, SIZE_MAX}, "0x%" PRIx64 " after 0x%" PRIx64,
                        (uint64_t)o->zxid, (uint64_t)before->zxid);
        if (!before || before->zxid <= o->zxid) highest[s] = op + 1;
        if (o->parts[0].type == OP_SYNC) judge_sync(v, h, l, op);
    }

    for (size_t i = 0; i < h->n_sessions; i++) {
        static const size_t none[] = {SIZE_MAX};
        const struct history_session *s = &h->sessions[i];
        if (s->complaint)
            verdict_add(v, s->is_misordered ? RULE_REPLY_ORDER : RULE_PROTOCOL, none, "c%d: %s", s->client,
                        s->complaint);
        if (h->has_all_fields && s->id && lines_session(l, s->id) != s)
            verdict_add(v, RULE_PROTOCOL, none, "two sessions have the id 0x%" PRIx64, (uint64_t)s->id);
    }
    free(last);
    free(highest);
}

/* --- writes --- */

struct dated {
    int64_t zxid;
    size_t op;
};

static int by_zxid(const void *a, const void *b)
{
    const struct dated *x = a, *y = b;
    if (x->zxid != y->zxid) return x->zxid > y->zxid ? 1 : -1;
    return (x->op > y->op) - (x->op < y->op);
}

static void judge_zxids(struct verdict *v, const struct client_history *h, const struct lines *l)
{
    struct dated *all = xcalloc(h->n_ops + 1, sizeof *all);
    size_t n = 0;
    for (size_t i = 0; i < h->n_ops; i++) {
        const struct history_op *o = &h->ops[i];
        int64_t exact = l->exact[i];
        if (!exact) continue;
        v->writes += o->outcome != HISTORY_FAILED;
        all[n++] = (struct dated){exact, i};
        int64_t floor = lines_floor(l, o->begun);
        if (floor > 0 && verdict_fails(v, RULE_REAL_TIME_ORDER, exact > floor))
            verdict_add(v, RULE_REAL_TIME_ORDER, (size_t[]){i, SIZE_MAX},
                        "the write has zxid 0x%" PRIx64 ", but a client had seen zxid 0x%" PRIx64
                        " before the write was sent",
                        (uint64_t)exact, (uint64_t)floor);
        if (o->outcome == HISTORY_OK && o->zxid > 0 && o->zxid < exact)
            verdict_add(v, RULE_OWN_WRITES, (size_t[]){i, SIZE_MAX},
                        "the write has zxid 0x%" PRIx64 ", but its reply has the older zxid 0x%" PRIx64,
                        (uint64_t)exact, (uint64_t)o->zxid);
    }
    if (n) qsort(all, n, sizeof *all, by_zxid);
    for (size_t i = 1; i < n; i++) {
        if (verdict_fails(v, RULE_OWN_ZXID, all[i].zxid != all[i - 1].zxid))
            verdict_add(v, RULE_OWN_ZXID, (size_t[]){all[i - 1].op, all[i].op, SIZE_MAX}, "0x%" PRIx64,
                        (uint64_t)all[i].zxid);
    }
    free(all);
}

/* Checks that the writes of a connection are applied in the order in which they were sent. A write that was left on an
 * earlier connection can be applied later (`old-write` in weak-guarantees.md). */
static void judge_send_order(struct verdict *v, const struct client_history *h, const struct lines *l)
{
    size_t *last = xcalloc(h->n_sessions + 1, sizeof *last); /* for each session: 1 + the index of its last write */
    for (size_t i = 0; i < h->n_ops; i++) {
        const struct history_op *o = &h->ops[i];
        if (!l->exact[i]) continue;
        size_t before = last[o->session];
        last[o->session] = i + 1;

        if (before-- == 0 || !history_is_answered(o)) continue;
        if (history_reconnected(&h->sessions[o->session], h->ops[before].begun, o->ended)) continue;
        if (!verdict_fails(v, RULE_SEND_ORDER, l->exact[before] <= l->exact[i])) continue;
        verdict_add(v, RULE_SEND_ORDER, (size_t[]){before, i, SIZE_MAX},
                    "a write has zxid 0x%" PRIx64 ", but a write that was sent later has the lower zxid 0x%" PRIx64,
                    (uint64_t)l->exact[before], (uint64_t)l->exact[i]);
    }
    free(last);
}

void judge_writes(struct verdict *v, const struct client_history *h, const struct lines *l)
{
    judge_zxids(v, h, l);
    judge_send_order(v, h, l);
}
