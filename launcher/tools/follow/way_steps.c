/* Describes the way of a request as steps, each with one sentence, its time, and its messages. Pure.
 *
 * The servers work in parallel, but the client waits for one chain of messages and fsyncs. It goes through the follower
 * whose acknowledgement came last before the commit. The time of a step is its part of that chain, so the times of the
 * awaited steps add up to the latency of the request. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/tools/follow/way.h"
#include "launcher/tools/follow/way_fields.h"

enum { NAMED_MOST = 5 }; /* a sentence gives only the number of more servers */
enum spent_on { ON_NETWORK, ON_DISK, ON_WAITING, SPENT_KINDS };
static const char *const spent_names[SPENT_KINDS] = {"network", "disk", "waiting"};

struct story {
    const struct way *w;
    const struct way_server *entry, *leader;
    const struct way_server *pivot; /* the server on the chain between proposal and quorum */
    int64_t commit_us;              /* the leader has a quorum */
    json_t *steps;
    json_t *step;      /* the last one, which is being written */
    struct bytes says; /* its sentence */
    int64_t chain_us;  /* the end of the last awaited step that has a time */
    bool has_gap;      /* a step after that one has no time */
    int64_t spent_us[SPENT_KINDS];
    bool failure_described;
};

struct id_list {
    int ids[MEMBERS_MOST];
    size_t n;
};

/* --- building a step --- */

#define SAY(s, ...) bytes_printf(&(s)->says, __VA_ARGS__)

static void step_end(struct story *s)
{
    if (!s->step) return;
    assert(s->says.len > 0 && s->says.data[s->says.len - 1] == '.');
    FIELD_SET(s->step, way_step_object, says, bytes_text(&s->says));
    bytes_clear(&s->says);
}

static void step_begin(struct story *s, const char *name)
{
    step_end(s);
    /* The fields are null until the functions below set them. */
    s->step = OBJECT(way_step_object, (step, name), (says, NULL_UNLESS(false, "")), (took_us, NULL_UNLESS(false, 0)),
                     (spent, NULL_UNLESS(false, "")), (awaited, false), (kill_at, NULL_UNLESS(false, "")),
                     (parts, json_array()));
    json_array_append_new(s->steps, s->step);
}

static int64_t duration_us(int64_t from_us, int64_t until_us)
{
    return until_us > from_us ? until_us - from_us : 0;
}

/* Sets the time of a step for which the client does not wait. */
static void step_time(struct story *s, enum spent_on on, int64_t from_us, int64_t until_us)
{
    if (!from_us || !until_us) return;
    FIELD_SET(s->step, way_step_object, took_us, duration_us(from_us, until_us));
    FIELD_SET(s->step, way_step_object, spent, spent_names[on]);
}

/* Makes the step the next link of the chain. A time that includes steps without a time counts as waiting. */
static void step_awaited(struct story *s, enum spent_on on, int64_t until_us)
{
    assert(json_is_false(FIELD_JSON(s->step, way_step_object, awaited))); /* a step is one link of the chain */
    FIELD_SET(s->step, way_step_object, awaited, true);
    if (s->has_gap) on = ON_WAITING;
    s->has_gap = !until_us;
    step_time(s, on, s->chain_us, until_us);
    if (until_us <= s->chain_us) return;
    if (s->chain_us) s->spent_us[on] += until_us - s->chain_us;
    s->chain_us = until_us;
}

/* Returns the number of a server in the parts of a step. The client, which is NO_SERVER, has 0 unless zoo0 exists. */
static int part_number(const struct story *s, int id)
{
    bool has_zoo0 = way_server(s->w, 0)->id == 0;
    return id == NO_SERVER && !has_zoo0 ? 0 : id;
}

/* Adds a message to the step, or with from == to, the work of one server. late: the quorum did not need it. */
static void step_part(struct story *s, int from, int to, int64_t from_us, int64_t until_us, bool late)
{
    json_array_append_new(FIELD(s->step, way_step_object, parts),
                          OBJECT(way_part_object, (from, part_number(s, from)), (to, part_number(s, to)),
                                 (took_us, NULL_UNLESS(from_us && until_us, duration_us(from_us, until_us))),
                                 (late, late)));
}

/* Notes that `--kill-at` ends the leader after this step. */
static void step_crash_point(struct story *s, enum crash_point point)
{
    if (s->w->n > 1 && s->w->recorded && !s->leader->silent && !s->w->code)
        FIELD_SET(s->step, way_step_object, kill_at, crash_point_name(point));
}

/* Appends "zoo1", "zoo1 and zoo2", "zoo1, zoo2 and zoo4", or "24 servers". */
static void say_names(struct story *s, const struct id_list *l)
{
    if (l->n > NAMED_MOST) SAY(s, "%zu servers", l->n);
    for (size_t i = 0; i < l->n && l->n <= NAMED_MOST; i++)
        SAY(s, "%szoo%d", i == 0 ? "" : i + 1 == l->n ? " and " : ", ", l->ids[i]);
}

static const char *verb_ending(const struct id_list *l)
{
    return l->n == 1 ? "s" : "";
}

#define way_servers_each(v, s) for (const struct way_server *v = (s)->w->servers; v < (s)->w->servers + (s)->w->n; v++)

/* --- from the client to the leader --- */

static void describe_request(struct story *s)
{
    char *request = way_request_text(s->w);
    int64_t arrived_us = s->entry->at_us[WAYPOINT_REQUEST];
    step_begin(s, "request");
    SAY(s, "The client sends %s", request);
    free(request);
    if (s->entry->id == NO_SERVER) {
        SAY(s, ".");
        return;
    }
    SAY(s, " to zoo%d, %s.", s->entry->id,
        s->entry == s->leader ? "the leader"
        : s->entry->observer  ? "an observer"
                              : "a follower");
    step_awaited(s, ON_NETWORK, arrived_us);
    step_part(s, NO_SERVER, s->entry->id, s->w->sent_us, arrived_us, false);
}

static void describe_forward(struct story *s)
{
    int64_t arrived_us = s->leader->at_us[WAYPOINT_FORWARDED];
    if (s->entry->id == NO_SERVER || s->leader->id == NO_SERVER || s->entry == s->leader) return;
    if (!arrived_us && !s->w->zxid && !s->leader->silent) return;
    step_begin(s, "forward");
    SAY(s, "zoo%d forwards the request to the leader, zoo%d%s.", s->entry->id, s->leader->id,
        s->w->kind == WAY_WRITE ? ", because only the leader orders writes" : "");
    step_awaited(s, ON_NETWORK, arrived_us);
    step_part(s, s->entry->id, s->leader->id, s->entry->at_us[WAYPOINT_REQUEST], arrived_us, false);
}

/* --- the broadcast --- */

static bool is_follower(const struct story *s, const struct way_server *v)
{
    return v != s->leader && !v->observer;
}

static bool has_logged(const struct way_server *v)
{
    return v->at_us[WAYPOINT_DURABLE] || v->acked_us || v->logged;
}

/* Returns when the leader learned that the write is on the disk of this server. */
static int64_t counted_us(const struct story *s, const struct way_server *v)
{
    return v == s->leader ? v->at_us[WAYPOINT_DURABLE] : v->acked_us;
}

static bool is_late(const struct story *s, const struct way_server *v)
{
    return s->commit_us && (!counted_us(s, v) || counted_us(s, v) > s->commit_us);
}

/* Returns the last follower of the quorum. Without one, returns the client's server or the first follower that has
 * received the proposal, and finally the leader. */
static const struct way_server *pivot_of(const struct story *s)
{
    const struct way_server *last = NULL, *first = NULL;
    way_servers_each(v, s) {
        if (!is_follower(s, v)) continue;
        if (v->acked_us && s->commit_us && !is_late(s, v) && (!last || v->acked_us > last->acked_us)) last = v;
        if (v->at_us[WAYPOINT_PROPOSAL] && (!first || v == s->entry)) first = v;
    }
    return last ? last : first ? first : s->leader;
}

static void describe_proposal(struct story *s)
{
    struct id_list to = {0};
    int64_t proposed_us = s->leader->at_us[WAYPOINT_PROPOSAL];
    if (proposed_us > s->chain_us && s->chain_us) {
        step_begin(s, "queue");
        SAY(s, "The request waits in zoo%d behind earlier requests.", s->leader->id);
        step_awaited(s, ON_WAITING, proposed_us);
        step_part(s, s->leader->id, s->leader->id, 0, 0, false);
    }
    step_begin(s, "propose");
    way_servers_each(v, s) {
        if (!is_follower(s, v) || !(v->at_us[WAYPOINT_PROPOSAL] || has_logged(v))) continue;
        to.ids[to.n++] = v->id;
        step_part(s, s->leader->id, v->id, proposed_us, v->at_us[WAYPOINT_PROPOSAL], false);
    }
    if (s->w->code)
        SAY(s, "zoo%d rejects the write with %s. It records the error as a transaction, gives that transaction",
            s->leader->id, zk_error_text(s->w->code));
    else
        SAY(s, "zoo%d gives the write", s->leader->id);
    SAY(s, " the zxid 0x%" PRIx64 "%s", (uint64_t)s->w->zxid, to.n ? " and proposes it to " : "");
    /* The event log does not name the followers that have committed the write. */
    bool names_all = s->w->recorded || way_fate(s->w) != FATE_SURVIVED;
    if (names_all) say_names(s, &to);
    if (!names_all && to.n) SAY(s, "its followers");
    SAY(s, to.n || s->w->n == 1 || !names_all ? "." : ", but the proposal reaches no follower.");
    if (!to.n) step_part(s, s->leader->id, s->leader->id, 0, 0, false);
    step_awaited(s, ON_NETWORK, s->pivot->at_us[WAYPOINT_PROPOSAL]);
    step_crash_point(s, CRASH_PROPOSE);
}

static void describe_logs(struct story *s)
{
    struct id_list on = {0};
    way_servers_each(v, s)
        if (!v->observer && has_logged(v)) on.ids[on.n++] = v->id;
    if (on.n == 0) return;
    step_begin(s, "log");
    for (size_t i = 0; i < on.n; i++) {
        const struct way_server *v = way_server(s->w, on.ids[i]);
        step_part(s, v->id, v->id, v->at_us[WAYPOINT_PROPOSAL], v->at_us[WAYPOINT_DURABLE], is_late(s, v));
    }
    say_names(s, &on);
    SAY(s, " append%s the proposal to the log on disk. Clients cannot read the change yet.", verb_ending(&on));
    if (s->failure_described)
        step_time(s, ON_DISK, s->pivot->at_us[WAYPOINT_PROPOSAL], s->pivot->at_us[WAYPOINT_DURABLE]);
    else
        step_awaited(s, ON_DISK, s->pivot->at_us[WAYPOINT_DURABLE]);
}

static void describe_acks(struct story *s)
{
    struct id_list in_time = {0}, late = {0};
    way_servers_each(v, s) {
        bool acks = s->leader->silent ? is_follower(s, v) && has_logged(v) : v->acked_us != 0;
        struct id_list *l = is_late(s, v) ? &late : &in_time;
        if (acks) l->ids[l->n++] = v->id;
    }
    if (in_time.n == 0) return;
    step_begin(s, "ack");
    for (size_t i = 0; i < in_time.n + late.n; i++) {
        const struct way_server *v = way_server(s->w, i < in_time.n ? in_time.ids[i] : late.ids[i - in_time.n]);
        step_part(s, v->id, s->leader->id, v->at_us[WAYPOINT_DURABLE], v->acked_us, i >= in_time.n);
    }
    say_names(s, &in_time);
    SAY(s, " acknowledge%s the proposal%s", verb_ending(&in_time), late.n ? ", and the leader does not wait for " : "");
    say_names(s, &late);
    SAY(s, ".");
    step_awaited(s, ON_NETWORK, s->pivot->acked_us);
}

static void describe_quorum(struct story *s)
{
    struct id_list counted = {0};
    size_t voters = 0;
    if (!s->commit_us || s->w->n == 1) return;
    step_begin(s, "quorum");
    way_servers_each(v, s) {
        voters += !v->observer;
        if (!is_late(s, v)) counted.ids[counted.n++] = v->id;
    }
    step_part(s, s->leader->id, s->leader->id, s->pivot->acked_us, s->commit_us, false);
    SAY(s, "A quorum has the proposal on disk (%zu of %zu voters%s", counted.n, voters,
        counted.n <= NAMED_MOST ? ": " : "");
    if (counted.n <= NAMED_MOST) say_names(s, &counted);
    SAY(s, "), so it can no longer be lost.");
    step_awaited(s, ON_WAITING, s->commit_us);
    step_crash_point(s, CRASH_QUORUM_ACKED);
}

static void describe_commit(struct story *s)
{
    struct id_list to = {0};
    bool commits = s->commit_us && !s->w->crashed_at;
    int64_t first_us = 0;
    way_servers_each(v, s) {
        int64_t at_us = v->at_us[WAYPOINT_APPLIED];
        if (v == s->leader || !(at_us || (commits && v->silent && v->serving))) continue;
        to.ids[to.n++] = v->id;
        if (at_us && (!first_us || at_us < first_us)) first_us = at_us;
    }
    if (to.n == 0 && !commits) return;
    step_begin(s, "commit");
    if (to.n == 0) step_part(s, s->leader->id, s->leader->id, 0, 0, false);
    for (size_t i = 0; i < to.n; i++)
        step_part(s, s->leader->id, to.ids[i], s->commit_us, way_server(s->w, to.ids[i])->at_us[WAYPOINT_APPLIED],
                  false);
    SAY(s, "zoo%d commits the %s%s", s->leader->id, s->w->code ? "error" : "write",
        to.n ? " and sends COMMIT to " : "");
    say_names(s, &to);
    SAY(s, s->w->code ? "." : to.n ? ". Their clients can now read the change." : ". Clients can now read the change.");
    if (s->entry != s->leader && s->entry->at_us[WAYPOINT_APPLIED])
        step_awaited(s, ON_NETWORK, s->entry->at_us[WAYPOINT_APPLIED]);
    else
        step_time(s, ON_NETWORK, s->commit_us, first_us);
    step_crash_point(s, CRASH_COMMIT);
}

/* --- reads and sync --- */

static void describe_read(struct story *s)
{
    if (!s->entry->at_us[WAYPOINT_REPLY]) return;
    step_begin(s, "read");
    SAY(s, "zoo%d reads its own copy of the data and asks no other server%s.", s->entry->id,
        s->w->n == 1 ? "" : ", so the result can be out of date");
    step_awaited(s, ON_WAITING, s->entry->at_us[WAYPOINT_REPLY]);
    step_part(s, s->entry->id, s->entry->id, 0, 0, false);
}

static void describe_sync(struct story *s)
{
    int64_t replied_us = s->entry->at_us[WAYPOINT_REPLY], ready_us = s->leader->at_us[WAYPOINT_APPLIED];
    if (!replied_us) return;
    step_begin(s, "wait");
    SAY(s, "zoo%d waits until its earlier proposals are committed; the sync itself needs no disk and no quorum.",
        s->leader->id);
    if (!ready_us) ready_us = s->entry == s->leader ? replied_us : s->leader->at_us[WAYPOINT_FORWARDED];
    step_awaited(s, ON_WAITING, ready_us);
    step_part(s, s->leader->id, s->leader->id, 0, 0, false);
    if (s->entry == s->leader) return;
    step_begin(s, "sync");
    SAY(s, "zoo%d sends COMMIT for the earlier proposals and then answers the sync, so zoo%d is now up to date.",
        s->leader->id, s->entry->id);
    step_awaited(s, ON_NETWORK, replied_us);
    step_part(s, s->leader->id, s->entry->id, ready_us, replied_us, false);
}

/* --- the end for the client --- */

/* Describes the failure of the leader, or else of that of the client's server. */
static void describe_failure(struct story *s)
{
    static const char *const moments[CRASH_STEPS] = {
        [CRASH_PROPOSE] = " before it receives an acknowledgement",
        [CRASH_QUORUM_ACKED] = " before it sends COMMIT or a reply",
        [CRASH_COMMIT] = " after it sends COMMIT to one follower, but before it sends a reply"};
    const struct way_server *v = s->leader->died_us || s->leader->stopped_us ? s->leader : s->entry;
    if (s->failure_described || !way_is_interrupted(s->w) || !(v->died_us || v->stopped_us)) return;
    bool dies = v->died_us && (!v->stopped_us || v->died_us < v->stopped_us);
    const char *moment = s->w->crashed_at < CRASH_STEPS ? moments[s->w->crashed_at] : NULL;
    s->failure_described = true;
    step_begin(s, dies ? "crash" : "stop");
    SAY(s, "zoo%d, %s, %s%s.", v->id, v == s->leader ? "the leader" : "the server of the client",
        dies ? "dies" : "stops serving", moment ? moment : "");
    step_part(s, v->id, v->id, 0, 0, false);
}

static void describe_reply(struct story *s)
{
    const struct way *w = s->w;
    int64_t replied_us = s->entry->at_us[WAYPOINT_REPLY], closed_us = s->entry->at_us[WAYPOINT_CLOSED];
    if (!closed_us) closed_us = s->entry->at_us[WAYPOINT_STOPPED];
    if (way_reply(w) == REPLY_SENT) {
        step_begin(s, "reply");
        SAY(s, "zoo%d replies to the client: %s.", s->entry->id,
            w->code                              ? zk_error_text(w->code)
            : w->kind == WAY_WRITE || w->sent_us ? "success"
                                                 : "the request is done");
        step_awaited(s, w->sent_us ? ON_NETWORK : ON_WAITING, w->sent_us ? w->answered_us : replied_us);
    } else if (way_reply(w) == REPLY_CONNECTION_LOSS) {
        step_begin(s, "lost");
        SAY(s, "The connection closes, and the client gets ConnectionLoss instead of a reply.");
        step_awaited(s, ON_WAITING, w->sent_us ? w->answered_us : closed_us ? closed_us : s->entry->died_us);
    } else {
        return;
    }
    if (s->entry->id != NO_SERVER) step_part(s, s->entry->id, NO_SERVER, replied_us, w->answered_us, false);
}

/* --- the next leader --- */

static void describe_election(struct story *s, bool survives)
{
    const struct way *w = s->w;
    int64_t failed_us = s->leader->died_us ? s->leader->died_us : s->leader->stopped_us;
    step_begin(s, "elect");
    SAY(s, "zoo%d becomes the leader of epoch %" PRId64 ", and its log %s the write.", w->next_leader, w->next_epoch,
        survives ? "contains" : "does not contain");
    if (failed_us < w->elected_us) step_time(s, ON_WAITING, failed_us, w->elected_us);
    step_part(s, w->next_leader, w->next_leader, 0, 0, false);
}

static void describe_recovery(struct story *s, bool survives)
{
    struct id_list to = {0};
    int next = s->w->next_leader;
    int64_t last_us = 0;
    step_begin(s, "recover");
    way_servers_each(v, s) {
        if (!v->rejoined_us || v->id == next || v == s->leader || !v->serving) continue;
        to.ids[to.n++] = v->id;
        if (v->rejoined_us > last_us) last_us = v->rejoined_us;
        step_part(s, next, v->id, s->w->elected_us, v->rejoined_us, false);
    }
    if (to.n == 0) step_part(s, next, next, 0, 0, false);
    SAY(s, "zoo%d commits its whole log%s", next, to.n ? " and synchronises " : "");
    say_names(s, &to);
    SAY(s, ", so the write %s.", survives ? "survives" : "is lost");
    step_time(s, ON_NETWORK, s->w->elected_us, last_us);
}

static void describe_rejoin(struct story *s, bool survives)
{
    const struct way_server *old = s->leader;
    if (!old->rejoined_us || old->id == s->w->next_leader) return;
    step_begin(s, "rejoin");
    SAY(s, "zoo%d %sjoins as a follower%s.", old->id, old->died_us ? "restarts and " : "",
        survives          ? (has_logged(old) ? ", and applies the write" : ", and receives the write")
        : has_logged(old) ? ", and deletes the write from its log"
                          : "");
    step_time(s, ON_WAITING, s->w->elected_us, old->rejoined_us);
    step_part(s, s->w->next_leader, old->id, 0, 0, false);
}

static void describe_write(struct story *s)
{
    describe_proposal(s);
    if (s->w->crashed_at == CRASH_PROPOSE) describe_failure(s);
    describe_logs(s);
    describe_acks(s);
    describe_quorum(s);
    describe_commit(s);
}

void way_put_steps(json_t *object, const struct way *w)
{
    struct story s = {.w = w,
                      .entry = way_server(w, w->entry),
                      .leader = way_server(w, w->leader),
                      .steps = json_array(),
                      .chain_us = w->sent_us};
    s.commit_us = s.leader->at_us[WAYPOINT_APPLIED];
    s.pivot = pivot_of(&s);
    describe_request(&s);
    if (w->kind != WAY_READ) describe_forward(&s);
    if (w->kind == WAY_READ) describe_read(&s);
    if (w->kind == WAY_SYNC) describe_sync(&s);
    if (w->zxid) describe_write(&s);
    describe_failure(&s);
    describe_reply(&s);
    if (w->zxid && w->next_leader != NO_SERVER && way_is_interrupted(w)) {
        bool survives = w->code ? w->zxid <= w->inherited : way_fate(w) == FATE_SURVIVED;
        describe_election(&s, survives);
        describe_recovery(&s, survives);
        describe_rejoin(&s, survives);
    }
    step_end(&s);
    bytes_free(&s.says);
    json_t *spent = json_object();
    int64_t total_us = 0;
    for (enum spent_on on = 0; on < SPENT_KINDS; on++) {
        char *key = xasprintf("%s_us", spent_names[on]);
        json_object_set_new(spent, key, json_integer(s.spent_us[on]));
        total_us += s.spent_us[on];
        free(key);
    }
    /* The awaited steps cover the time from the request to the end of the chain, without a gap or an overlap. */
    assert(!w->sent_us || total_us == s.chain_us - w->sent_us);
    FIELD_SET(object, way_object, took_us, NULL_UNLESS(w->recorded, total_us));
    FIELD_SET(object, way_object, spent, spent);
    FIELD_SET(object, way_object, steps, s.steps);
}
