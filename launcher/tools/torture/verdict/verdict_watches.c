/* Rules for one-shot watches. They use the changes that the replay has found for each znode. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

/* The replies that a session has received, in their order. */
struct replies {
    struct sorted ticks, zxids, ops; /* zxids: the highest one until then */
};

struct watch_case {
    const struct history_watch *watch;
    const struct history_session *session;
    const struct replies *replies;
    const struct line *line;
    int64_t zxid; /* of the reply that has set the watch */
};

static int by_end(const void *a, const void *b)
{
    const struct proven_change *x = a, *y = b;
    if (x->span.until != y->span.until) return x->span.until > y->span.until ? 1 : -1;
    return (x->op > y->op) - (x->op < y->op);
}

static void sort_changes(struct proven_changes *list)
{
    if (list->n > 1) qsort(list->at, list->n, sizeof *list->at, by_end);
}

/* Returns the first change after the zxid that certainly triggers the watch, or NULL. */
static const struct proven_change *first_trigger(const struct watch_case *c, int64_t zxid)
{
    const struct proven_changes *list =
        c->watch->kind == HISTORY_WATCH_CHILD ? &c->line->for_children : &c->line->for_data;
    size_t low = 0, high = list->n;
    while (low < high) {
        size_t middle = low + (high - low) / 2;
        if (list->at[middle].span.until <= zxid)
            low = middle + 1;
        else
            high = middle;
    }
    while (low < list->n && list->at[low].span.after < zxid) low++;
    return low < list->n ? &list->at[low] : NULL;
}

static bool may_have(const struct watch_case *c, enum change_kind kind, struct span span)
{
    return spans_count(&c->line->possible[kind], span) > 0;
}

/* --- each change causes an event --- */

static void judge_delivery(struct lines *l, const struct watch_case *c)
{
    const struct history_watch *w = c->watch;
    int64_t zxid = c->zxid, tick = w->armed;
    for (const struct proven_change *change = first_trigger(c, zxid); change; change = first_trigger(c, zxid)) {
        size_t first = sorted_upto(&c->replies->zxids, change->span.until - 1);
        if (first == c->replies->zxids.n) return;
        int64_t seen_zxid = c->replies->zxids.at[first], seen_tick = c->replies->ticks.at[first];

        /* A znode that was created and deleted while the client was disconnected causes no event, because setWatches
         * checks only whether it exists. The watch then waits for the next change. */
        bool is_in_time = w->fired && w->fired < seen_tick;
        bool may_miss = w->kind == HISTORY_WATCH_EXIST && history_reconnected(c->session, tick, seen_tick) &&
                        may_have(c, CHANGE_DELETE, (struct span){zxid, seen_zxid});
        if (!is_in_time && may_miss) {
            zxid = seen_zxid;
            tick = seen_tick;
            continue;
        }

        size_t seen = (size_t)c->replies->ops.at[first];
        if (verdict_fails(l->v, RULE_WATCH_BEFORE_READ, is_in_time))
            verdict_add(l->v, RULE_WATCH_BEFORE_READ,
                        (size_t[]){w->op, seen, change->op == seen ? NO_OP : change->op, NO_OP},
                        "%s had changed by zxid 0x%" PRIx64 ", but %s", c->line->path, (uint64_t)change->span.until,
                        w->fired ? "the client received a reply with that state before the watch event"
                                 : "no watch event arrived");
        return;
    }
}

/* --- each event has a cause --- */

/* Returns whether a change within the span can have caused an event of this type. */
static bool may_cause(const struct watch_case *c, struct span span, bool was_restored)
{
    enum history_watch_kind kind = c->watch->kind;

    /* setWatches compares only zxids, so a znode that was deleted and created again looks like a changed one. */
    bool may_be_new = was_restored && may_have(c, CHANGE_CREATE, span);
    switch (c->watch->event) {
    case EVENT_CREATED: return kind == HISTORY_WATCH_EXIST && may_have(c, CHANGE_CREATE, span);
    case EVENT_DELETED: return kind != HISTORY_WATCH_EXIST && may_have(c, CHANGE_DELETE, span);
    case EVENT_DATA_CHANGED: return kind == HISTORY_WATCH_DATA && (may_be_new || may_have(c, CHANGE_SET, span));
    case EVENT_CHILDREN_CHANGED:
        if (kind != HISTORY_WATCH_CHILD) return false;
        return may_be_new || may_have(c, CHANGE_ADD_CHILD, span) || may_have(c, CHANGE_REMOVE_CHILD, span);
    default: return false;
    }
}

static void judge_cause(struct lines *l, const struct watch_case *c)
{
    const struct history_watch *w = c->watch;
    struct span span = {c->zxid, lines_ceiling(l, w->fired)};

    /* The next reply of the same server includes the change. */
    size_t next = sorted_upto(&c->replies->ticks, w->fired);
    if (next < c->replies->ticks.n && !history_reconnected(c->session, w->fired, c->replies->ticks.at[next]))
        span.until = lower_of(span.until, c->replies->zxids.at[next]);

    /* On one connection, the event reports the first change. */
    bool was_restored = history_reconnected(c->session, w->armed, w->fired);
    const struct proven_change *first = was_restored ? NULL : first_trigger(c, c->zxid);
    if (first) span.until = lower_of(span.until, first->span.until);

    const size_t proofs[] = {w->op, first ? first->op : NO_OP, NO_OP};
    const char *event = history_event_name(w->event);
    if (verdict_fails(l->v, RULE_WATCH_NEEDS_CHANGE, may_cause(c, span, was_restored))) {
        verdict_add(l->v, RULE_WATCH_NEEDS_CHANGE, proofs, "%s caused the event %s without a matching change",
                    c->line->path, event);
        return;
    }

    if (w->zxid <= 0) return;
    struct span named = {higher_of(span.after, w->zxid - 1), lower_of(span.until, w->zxid)};
    if (!may_cause(c, named, was_restored))
        verdict_add(l->v, RULE_WATCH_NEEDS_CHANGE, proofs,
                    "%s caused the event %s with zxid 0x%" PRIx64 ", but the change has another zxid", c->line->path,
                    event, (uint64_t)w->zxid);
}

/* --- all watches --- */

/* Returns the replies of each session. The caller frees the array and its lists. */
static struct replies *list_replies(const struct client_history *h)
{
    struct replies *all = xcalloc(h->n_sessions + 1, sizeof *all);
    for (size_t i = 0; i < h->n_answers; i++) {
        const struct history_op *o = &h->ops[h->answers[i]];
        struct replies *r = &all[o->session];

        /* A server may remove the watches of a session before it answers the close. */
        if (!history_is_answered(o) || o->parts[0].type == OP_CLOSE_SESSION) continue;
        sorted_add(&r->zxids, higher_of(o->zxid, r->zxids.n ? r->zxids.at[r->zxids.n - 1] : 0));
        sorted_add(&r->ticks, o->ended);
        sorted_add(&r->ops, (int64_t)h->answers[i]);
    }
    return all;
}

void judge_watches(struct lines *l)
{
    const struct client_history *h = l->h;
    for (size_t i = 0; i < l->n; i++) {
        sort_changes(&l->all[i]->for_data);
        sort_changes(&l->all[i]->for_children);
        for (size_t k = 0; k < CHANGE_KINDS; k++) spans_sort(&l->all[i]->possible[k]);
    }

    struct replies *replies = list_replies(h);
    for (size_t i = 0; i < h->n_watches; i++) {
        const struct history_watch *w = &h->watches[i];
        const struct history_op *o = &h->ops[w->op];
        if (!w->armed) continue;

        const struct watch_case c = {w, &h->sessions[o->session], &replies[o->session], lines_at(l, o->parts[0].path),
                                     o->zxid};
        l->v->watches++;
        l->v->occasions[RULE_WATCH_ONCE] += w->fired != 0;
        judge_delivery(l, &c);
        if (w->fired) judge_cause(l, &c);
    }

    for (size_t i = 0; i < h->n_strays; i++) {
        const struct history_stray *s = &h->strays[i];
        l->v->occasions[RULE_WATCH_ONCE]++;
        verdict_add(l->v, RULE_WATCH_ONCE, (size_t[]){NO_OP},
                    "c%d received the event %s for %s at position %" PRId64 ", but had no such watch",
                    h->sessions[s->session].client, history_event_name(s->event), s->path, s->tick);
    }

    for (size_t i = 0; i < h->n_sessions; i++) {
        free(replies[i].ticks.at);
        free(replies[i].zxids.at);
        free(replies[i].ops.at);
    }
    free(replies);
}
