/* Groups the events of the log into incidents. */
#include "launcher/history/incidents/incidents.h"

#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/incident_step.h"
#include "launcher/history/sessions/session_history.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"

/* In microseconds. TOGETHER_US: events of the same kind within this time belong to one incident, even if no common
 * command caused them. EXPLAINS_US: a fault can be the cause of a loss up to this time later, because servers detect
 * some faults only after a timeout. */
enum { TOGETHER_US = 100000, EXPLAINS_US = 120000000 };

enum { SIDS = 256 };

/* The state while the events are processed in order. */
struct incident_search {
    struct incidents *in;
    const struct events_log *log;
    size_t room;
    struct incident *now;  /* the current incident, or NULL */
    size_t first_loss;     /* index of the first event of a loss without a known cause, or SIZE_MAX */
    int64_t members;       /* the highest proposed version of the list of members */
    int64_t expired_us;    /* time of the last session that `expire` has ended */
    int restarts_due;      /* services that have exited during the current incident, and that --restart will start */
    bool changing;         /* `add` or `remove` was executed, so the next version is its result */
    bool restarting[SIDS]; /* the next start of this server belongs to its restart */
};

/* The state of incidents_update() after the settled events. */
struct incident_checkpoint {
    struct incident_search search;
    struct model *model;
    size_t n_events, n_incidents;
    struct incident last; /* before finish() */
    size_t moments_room;
};

struct event_word {
    const char *kind, *done;
};

/* --- descriptions --- */

/* Events that begin an incident if there is no other cause. */
static const struct event_word words[TRACE_KINDS] = {
    [TRACE_STARTED] = {"start", "started"},
    [TRACE_KILLED] = {"kill", "killed"},
    [TRACE_STOPPED] = {"stop", "stopped"},
    [TRACE_PAUSED] = {"pause", "paused"},
    [TRACE_RESUMED] = {"resume", "resumed"},
    [TRACE_FAULT] = {"fault", ""},
    [TRACE_STEP] = {"step", ""},
    [TRACE_DOWN] = {"down", ""},
    [TRACE_SLEPT] = {"sleep", ""},
    [TRACE_RECONFIG] = {"reconfig", ""},
    [TRACE_ATTACHED] = {"attach", ""},
    [TRACE_LOGS] = {"logs", ""},
    [TRACE_UNREACHABLE] = {"unreachable", "unreachable"},
    [TRACE_REACHABLE] = {"reachable", "reachable again"},
};

static bool is_expire_command(const struct event_line *event)
{
    return event->kind == TRACE_SESSION_EXPIRED &&
           strcmp(FIELD(event, TRACE_SESSION_EXPIRED, reason), reason_text(REASON_ORDERED)) == 0;
}

/* Returns NULL if the event only follows from an earlier one. */
static const struct event_word *word_of_service(const struct event_line *event)
{
    static const struct event_word fault = {"service-fault", ""}, other = {"service", ""};
    switch (service_change_of(event->line)) {
    case CHANGE_KILLED:
    case CHANGE_STOPPED:
    case CHANGE_PAUSED: return &fault;
    case CHANGE_READY:
    case CHANGE_REFUSED:
    case CHANGE_BLOCKED:
    case SERVICE_CHANGES: return NULL; /* the last one is a change of a connection (service_lines.h) */
    default: return FIELD(event, TRACE_SERVICE, ordered) ? NULL : &other;
    }
}

static const struct event_word *word_of(const struct event_line *event)
{
    if (event->kind == TRACE_SERVICE) return word_of_service(event);

    static const struct event_word expire = {"expire", "expired"};
    if (is_expire_command(event)) return &expire;
    return event->kind < TRACE_KINDS && words[event->kind].kind ? &words[event->kind] : NULL;
}

/* Appends all targets of the operation: "zoo1, zoo3 (leader)". */
static void put_hit(struct bytes *b, const struct events_log *log, const struct incident *i)
{
    int64_t op = FIELD(&log->events[i->cause], any_event, op);
    bool named[SIDS] = {false};
    for (size_t at = i->cause; at < i->end; at++) {
        const struct event_line *f = &log->events[at];
        int64_t sid = f->sid;
        if (sid < 0 || sid >= SIDS || (at != i->cause && (!op || FIELD(f, any_event, op) != op))) continue;
        named[sid] = true;
    }
    for (int64_t sid = 0; sid < SIDS; sid++) {
        if (!named[sid]) continue;
        bytes_printf(b, "%szoo%" PRId64, b->len ? ", " : "", sid);
        if (sid == i->leader_before && i->run->servers > 1) bytes_printf(b, " (leader)");
    }
}

static const struct fault *fault_of(const struct event_line *event)
{
    return event->kind == TRACE_FAULT ? fault_find(FIELD(event, any_event, verb)) : NULL;
}

/* Appends a fault as its event describes it, or with its servers first, among which the leader is named: "zoo3 (leader)
 * isolated". */
static void put_fault(struct bytes *b, const struct event_line *f, const struct incident *i)
{
    const json_t *targets = FIELD(f, TRACE_FAULT, targets);
    const char *text = FIELD(f, TRACE_FAULT, text);
    const struct fault *fault = fault_of(f);
    if (!fault || !fault->incident || !json_array_size(targets)) {
        bytes_printf(b, "%s", text);
        return;
    }
    for (size_t k = 0; k < json_array_size(targets); k++) {
        int64_t sid = json_integer_value(json_array_get(targets, k));
        bytes_printf(b, "%szoo%" PRId64 "%s", k ? ", " : "", sid, sid == i->leader_before ? " (leader)" : "");
    }
    bytes_u8(b, ' ');
    fault->incident(b, json_integer_value(json_array_get(targets, 0)), FIELD(f, TRACE_FAULT, cut));
}

/* Returns the event of the request that the fault of the incident has hit; NULL if there is none. */
static const struct event_line *hit_of(const struct events_log *log, const struct incident *i)
{
    for (const struct event_line *f = &log->events[i->cause]; f < &log->events[i->end]; f++)
        if (f->kind == TRACE_HIT && strcmp(FIELD(f, TRACE_HIT, verb), i->kind) == 0) return f;
    return NULL;
}

/* Appends the servers whose files the incident's command has damaged: "zoo2 (leader) damaged". Returns false if there
 * are none. The command kills a server first, so its first event does not name the fault. */
static bool put_damaged(struct bytes *b, const struct events_log *log, const struct incident *i)
{
    if (strcmp(i->kind, "damage") != 0) return false;

    int64_t op = FIELD(&log->events[i->cause], any_event, op);
    for (const struct event_line *f = &log->events[i->cause]; f < &log->events[i->end]; f++) {
        if (f->kind != TRACE_FAULT || FIELD(f, any_event, op) != op) continue;
        int64_t sid = json_integer_value(json_array_get(FIELD(f, TRACE_FAULT, targets), 0));
        bool is_leader = sid == i->leader_before && i->run->servers > 1;
        bytes_printf(b, "%szoo%" PRId64 "%s", b->len ? ", " : "", sid, is_leader ? " (leader)" : "");
    }
    if (b->len > 0) bytes_printf(b, " damaged");
    return b->len > 0;
}

/* Returns true if the process that has exited at this event could not load its data. */
static bool has_failed_to_load(const struct events_log *log, size_t at)
{
    int64_t sid = log->events[at].sid;
    while (at-- > 0) {
        const struct event_line *f = &log->events[at];
        if (f->sid == sid && (f->kind == TRACE_LOAD_FAILED || f->kind == TRACE_STARTED))
            return f->kind == TRACE_LOAD_FAILED;
    }
    return false;
}

/* Returns true if the process that has exited at this event had damaged data. For Apache ZooKeeper, a check of the
 * files reports that after the exit. */
static bool has_damaged_data(const struct events_log *log, const struct incident *i)
{
    const struct event_line *exited = &log->events[i->cause];
    if (FIELD(exited, TRACE_EXITED, damaged)) return true;

    for (const struct event_line *f = exited + 1; f < &log->events[i->end]; f++) {
        if (f->sid != exited->sid) continue;
        if (f->kind == TRACE_STARTED) break;
        if (f->kind == TRACE_LOAD_FAILED) return FIELD_HAS(f, TRACE_LOAD_FAILED, part);
    }
    return false;
}

static char *what_text(const struct events_log *log, const struct incident *i)
{
    const struct event_line *f = &log->events[i->cause];
    int64_t sid = f->sid;
    const struct event_word *word = word_of(f);
    struct bytes b = {0};
    if (put_damaged(&b, log, i)) return bytes_text(&b);

    if (*FIELD(f, inferred_event, brief)) {
        bytes_printf(&b, "%s", FIELD(f, inferred_event, brief));
    } else if (strcmp(i->kind, "boot") == 0) {
        bytes_printf(&b, "boot of %d server%s", i->run->servers, plural(i->run->servers));
    } else if (f->kind == TRACE_FAULT && hit_of(log, i)) {
        bytes_printf(&b, "%s hit %s", i->kind, FIELD(hit_of(log, i), TRACE_HIT, request));
    } else if (is_expire_command(f)) {
        int n = 0;
        for (size_t at = i->cause; at < i->end; at++) n += is_expire_command(&log->events[at]);
        bytes_printf(&b, "%d session%s expired with `expire`", n, plural(n));
    } else if (f->kind == TRACE_FAULT) {
        put_fault(&b, f, i);
    } else if (f->kind == TRACE_STEP) {
        step_put_title(&b, f);
    } else if (f->kind == TRACE_RECONFIG) {
        bytes_printf(&b, "a client changed the membership: ");
        members_put(&b, f->line);
    } else if (f->kind == TRACE_SERVICE && strcmp(FIELD(f, any_event, verb), "restart") == 0) {
        bytes_printf(&b, "service %s restarted", FIELD(f, TRACE_SERVICE, service));
    } else if (service_change_of(f->line) == CHANGE_STARTED) {
        bytes_printf(&b, "service %s started", FIELD(f, TRACE_SERVICE, service));
    } else if (f->kind == TRACE_SLEPT || f->kind == TRACE_SERVICE) {
        trace_sentence(&b, f, false, DETAIL_ALL);
    } else if (f->kind == TRACE_ATTACHED) {
        bytes_printf(&b, "attached to %d server%s", i->run->servers, plural(i->run->servers));
    } else if (f->kind == TRACE_EXITED && has_damaged_data(log, i)) {
        bytes_printf(&b, "zoo%" PRId64 " is damaged: it cannot start", sid);
    } else if (f->kind == TRACE_EXITED) {
        bytes_printf(&b, "zoo%" PRId64 "%s ", sid, sid == i->leader_before && i->run->servers > 1 ? " (leader)" : "");
        if (*FIELD(f, TRACE_EXITED, signal))
            bytes_printf(&b, "crashed with %s", FIELD(f, TRACE_EXITED, signal));
        else
            bytes_printf(&b, "crashed with exit code %" PRId64, FIELD(f, TRACE_EXITED, exit));
        if (has_failed_to_load(log, i->cause))
            bytes_printf(&b, ", because it could not load its data");
        else if (FIELD(f, TRACE_EXITED, exit) == EXIT_DISK)
            bytes_printf(&b, ", because it could not write to its disk");
    } else if (word) {
        put_hit(&b, log, i);
        bool again = strcmp(FIELD(f, any_event, verb), "restart") == 0;
        bytes_printf(&b, " %s", again ? "restarted" : word->done);
        if (*FIELD(f, TRACE_EXITED, signal) && !again && strcmp(word->kind, "resume") != 0)
            bytes_printf(&b, " with %s", FIELD(f, TRACE_EXITED, signal));
        if (f->kind == TRACE_UNREACHABLE) bytes_printf(&b, ": %s", FIELD(f, TRACE_UNREACHABLE, reason));
    } else if (f->kind == TRACE_UNAVAILABLE) {
        bytes_printf(&b, "writes became unavailable: %s", FIELD(f, TRACE_UNAVAILABLE, text));
    } else if (f->kind == TRACE_LOST_QUORUM) {
        bytes_printf(&b, "zoo%" PRId64 " (leader) lost its quorum", sid);
    } else if (f->kind == TRACE_NOT_SERVING) {
        bytes_printf(&b, "zoo%" PRId64 " (leader) stopped serving: %s", sid, FIELD(f, TRACE_NOT_SERVING, reason));
    } else if (server_now_leads(&i->moments[i->cause].server)) {
        bytes_printf(&b, "zoo%" PRId64 " became leader instead of zoo%" PRId64, sid, i->leader_before);
    } else {
        bytes_printf(&b, "zoo%" PRId64 " lost the leader", log->events[i->first].sid);
    }
    return bytes_text(&b);
}

/* --- grouping --- */

/* Returns true if the event is the actual cause of the current incident. Attached servers are polled one after the
 * other, so a new leader may be seen before the old one is found to be unreachable. */
static bool is_reported_late(const struct incident *now, const struct event_line *event)
{
    int64_t since = event->at_us - FIELD(event, any_event, within_us);
    return strcmp(now->kind, "lost") == 0 && event->kind == TRACE_UNREACHABLE && since <= now->at_us &&
           event->sid == now->leader_before;
}

/* Returns true if the event can begin an incident: an action, or an unexpected event. */
static bool is_cause(struct incident_search *w, const struct event_line *event)
{
    int64_t sid = event->sid;
    if (event->kind == TRACE_EXITED) {
        if (sid >= 0 && sid < SIDS) w->restarting[sid] = server_state_after_exit(event) == SERVER_STARTING;
        return event_is_crash(event);
    }
    if (event->kind == TRACE_STARTED && sid >= 0 && sid < SIDS && w->restarting[sid]) {
        w->restarting[sid] = false;
        return false;
    }
    if (event->kind == TRACE_RECONFIG) {
        int64_t version = (int64_t)strtoull(FIELD_TEXT(event, TRACE_RECONFIG, version), NULL, 16), before = w->members;
        if (version <= before || !trace_changes_members(event)) return false;
        w->members = version;
        bool ordered = w->changing;
        w->changing = false;
        return !ordered;
    }
    const struct fault *fault = fault_of(event);
    if (fault && (fault->acts_later || *FIELD(event, TRACE_FAULT, at))) return false;
    return word_of(event) != NULL;
}

/* Returns true if the event is the signal or the isolation with which the supervisor completes a fault at a step. */
static bool completes_step(const struct event_line *step, const struct event_line *event)
{
    if (step->kind != TRACE_STEP || FIELD(event, any_event, op)) return false;
    if (event->kind == TRACE_FAULT) return numbers_contain(FIELD(event, TRACE_FAULT, targets), step->sid);
    return event->sid == step->sid && (event->kind == TRACE_KILLED || event->kind == TRACE_PAUSED);
}

/* Returns true if the event is an exit of a service, or the start by --restart after it, and the current incident can
 * have caused it. A new incident would take the later effects on the other clients from that one. */
static bool is_reaction_of_service(const struct incident_search *w, const struct event_line *event)
{
    enum service_change change = service_change_of(event->line);
    bool is_reaction = change == CHANGE_EXITED || (change == CHANGE_STARTED && w->restarts_due > 0);
    bool can_be_cause = strcmp(w->now->kind, "boot") != 0 && strcmp(w->now->kind, "service") != 0;
    return is_reaction && can_be_cause && event->at_us - w->now->at_us < EXPLAINS_US;
}

/* Returns true if the event belongs to the current incident: the same command caused both, writes are still
 * unavailable, or a service has reacted to it. */
static bool joins(const struct incident_search *w, const struct event_line *event)
{
    const struct incident *now = w->now;
    int64_t t = event->at_us;
    if (event->kind == TRACE_DOWN) return false;
    if (now->stopped && !now->over) return true;
    const struct event_line *cause = &w->log->events[now->cause];
    if (completes_step(cause, event)) return true;
    /* The leader needs several steps to expire many sessions. */
    if (is_expire_command(cause) && is_expire_command(event)) return t - w->expired_us <= TOGETHER_US;
    int64_t op = FIELD(event, any_event, op);
    if (op) return op == FIELD(cause, any_event, op);
    if (event->kind == TRACE_SERVICE) return is_reaction_of_service(w, event);
    bool alike =
        cause->kind == event->kind && strcmp(FIELD(cause, any_event, verb), FIELD(event, any_event, verb)) == 0;
    return alike && t - now->at_us <= TOGETHER_US;
}

/* Returns the id of the leader before this event; 0 if there was none. */
static int64_t leader_before(const struct incident_search *w, size_t at)
{
    const struct event_line *event = &w->log->events[at];
    return at > 0 && event->run == event[-1].run ? w->in->moments[at - 1].ensemble.leader : NO_SERVER;
}

/* Returns the index of the first event of the incident that this event causes. In logs, a follower can lose the leader
 * shortly before the time that is inferred for its exit, because the clocks differ and timestamps can be seconds. */
static size_t first_event_of(const struct incident_search *w, size_t cause)
{
    constexpr int64_t precedes_us = 2000000;
    const struct event_line *events = w->log->events, *event = &events[cause];
    if (event->kind == TRACE_EXITED && w->first_loss != SIZE_MAX) return w->first_loss;

    bool is_from_logs = w->now && !w->now->run->supervisor;
    if (!is_from_logs || event->kind != TRACE_KILLED || event->sid != leader_before(w, cause)) return cause;

    size_t first = cause;
    for (size_t at = cause; at > w->now->cause && event->at_us - events[at].at_us <= precedes_us; at--) {
        if (events[at].kind == TRACE_WRITE) break;
        if (events[at].kind == TRACE_LOST_LEADER) first = at;
    }
    return first;
}

static void begin(struct incident_search *w, size_t first, size_t cause)
{
    struct incidents *in = w->in;
    if (in->n == w->room) {
        w->room = w->room ? w->room * 2 : 16;
        in->all = xrealloc(in->all, w->room * sizeof *in->all);
    }
    const struct event_line *event = &w->log->events[cause];
    bool same_run = in->n && in->all[in->n - 1].run == events_run_of(w->log, event);
    w->now = &in->all[in->n++];
    *w->now = (struct incident){.number = (int)in->n,
                                .run = events_run_of(w->log, event),
                                .moments = in->moments,
                                .first = first,
                                .cause = cause,
                                .at_us = w->log->events[first].at_us,
                                .over = true,
                                .leaderless_us = -1,
                                .leader_before = leader_before(w, first),
                                .leader_after = NO_SERVER};
    const struct event_word *word = word_of(event);
    bool boot = event->kind == TRACE_STARTED && !same_run;
    w->now->kind = boot                                   ? "boot"
                   : event->kind == TRACE_EXITED          ? "crash"
                   : event->kind == TRACE_DOWN            ? "down"
                   : event->kind == TRACE_STEP            ? step_fault_verb(at_step_of(event->line).fault)
                   : event->kind == TRACE_SERVICE && word ? word->kind
                   : *FIELD(event, any_event, verb)       ? FIELD(event, any_event, verb)
                   : word                                 ? word->kind
                                                          : "lost";
    w->changing = strcmp(w->now->kind, "add") == 0 || strcmp(w->now->kind, "remove") == 0;
    w->restarts_due = 0;
    w->now->stopped = boot;
    w->now->over = !boot;
    w->first_loss = SIZE_MAX;
}

/* Returns true if the event shows that this server leads. */
static bool leads(const struct incidents *in, const struct event_line *event, size_t at)
{
    return event->kind == TRACE_SERVING && server_now_leads(&in->moments[at].server);
}

/* Returns true if the event ends the leadership of the present leader. */
static bool ends_leadership(const struct incident_search *w, size_t at)
{
    const struct event_line *event = &w->log->events[at];
    const struct moment *after = &w->in->moments[at];
    int64_t leader = leader_before(w, at), sid = event->sid;
    bool had_leader = leader != NO_SERVER;
    if (had_leader && after->ensemble.leader != leader) return true;
    if (leader == sid) return had_leader && event->kind == TRACE_LOST_QUORUM;
    /* While another server leads, an election alone ends nothing: a former leader can win it by old votes, but no
     * quorum accepts its epoch. A former leader that still reports its role has an old epoch. */
    if (had_leader) return leads(w->in, event, at) && after->server.epoch >= after->ensemble.epoch;
    return event->kind == TRACE_ELECTED && FIELD_OR(event, TRACE_ELECTED, leader, -1) == sid && w->now->over;
}

/* Processes the loss of the leader or of the availability of writes. The last incident is the cause, unless it was too
 * long ago or has already caused a loss. */
static void mark_lost(struct incident_search *w, size_t at)
{
    const struct incident *now = w->now;
    int64_t t = w->log->events[at].at_us;
    /* The begin of monitoring, a server that can be reached again, or an expired session is never a cause. */
    bool idle =
        strcmp(now->kind, "attach") == 0 || strcmp(now->kind, "reachable") == 0 || strcmp(now->kind, "expire") == 0;
    idle |= w->log->events[now->cause].kind == TRACE_SERVICE;
    idle |= strcmp(now->kind, "logs") == 0 && t > now->at_us;
    bool explained = !now->over || (!now->stopped && !idle && t - now->at_us < EXPLAINS_US);
    if (!explained) begin(w, w->first_loss != SIZE_MAX ? w->first_loss : at, at);
    w->now->stopped = true;
    w->now->over = false;
}

/* Updates whether writes are available. */
static void follow(struct incident_search *w, size_t at)
{
    const struct event_line *event = &w->log->events[at];
    if (event->kind == TRACE_LOST_LEADER && w->first_loss == SIZE_MAX) w->first_loss = at;
    if (event->kind == TRACE_UNAVAILABLE && w->now->over) mark_lost(w, at);
    if (ends_leadership(w, at)) mark_lost(w, at);
    if (event->kind == TRACE_LED) {
        w->now->over = true;
        w->now->leaderless_us = FIELD(event, TRACE_LED, leaderless_us);
        w->first_loss = SIZE_MAX;
    }
    if (event->kind == TRACE_WRITE) {
        w->now->over = true;
        bool own = !FIELD(event, TRACE_WRITE, client);
        if (own && FIELD(event, TRACE_WRITE, unavailable_us) > 0 && !w->now->probe_us) w->now->probe_us = event->at_us;
        w->first_loss = SIZE_MAX;
    }
}

static void take(struct incident_search *w, size_t at)
{
    const struct event_line *event = &w->log->events[at];
    const struct events_run *run = events_run_of(w->log, event);
    if (w->now && w->now->run != run) {
        /* In a new run, no server is running yet. */
        w->now = NULL;
        w->first_loss = SIZE_MAX;
        memset(w->restarting, 0, sizeof w->restarting);
    }
    if (w->now && strcmp(w->now->kind, "down") == 0) return;
    if (w->now && is_reported_late(w->now, event)) {
        w->now->cause = at;
        w->now->kind = "unreachable";
    } else if (!w->now || (is_cause(w, event) && !joins(w, event))) {
        begin(w, first_event_of(w, at), at);
    } else if (strcmp(w->now->kind, "lost") == 0 && event->kind == TRACE_EXITED &&
               event->sid == w->now->leader_before) {
        /* The other servers detected the loss before the supervisor did. */
        w->now->cause = at;
        w->now->kind = "crash";
    }
    if (is_expire_command(event)) w->expired_us = event->at_us;
    if (event->kind == TRACE_SERVICE) {
        w->restarts_due += FIELD(event, TRACE_SERVICE, restarts);
        w->restarts_due -= w->restarts_due > 0 && service_change_of(event->line) == CHANGE_STARTED;
    }
    follow(w, at);
}

/* --- details of an incident --- */

static void finish_marks(struct incident_search *w, struct incident *i)
{
    const struct events_log *log = w->log;
    int64_t *marks = i->marks;
    /* Processes the events in reverse order, because the last election is the relevant one. */
    for (size_t at = i->end; at-- > i->first;) {
        const struct event_line *f = &log->events[at];
        int64_t t = f->at_us, sid = f->sid;
        if (leads(w->in, f, at) && i->leader_after == NO_SERVER) {
            i->leader_after = sid;
            i->epoch = FIELD(f, any_event, epoch);
            marks[MARK_SYNCHRONISED] = t;
        }
        if (i->leader_after == NO_SERVER) continue;
        if (f->kind == TRACE_EPOCH && sid == i->leader_after && !marks[MARK_ESTABLISHED]) marks[MARK_ESTABLISHED] = t;
        if (f->kind == TRACE_ELECTED && sid == i->leader_after && FIELD(f, TRACE_ELECTED, leader) == sid &&
            !marks[MARK_ELECTED])
            marks[MARK_ELECTED] = t;
        bool for_it = f->kind == TRACE_VOTE && FIELD(f, TRACE_VOTE, leader) == i->leader_after;
        if (for_it && marks[MARK_ELECTED] && !marks[MARK_VOTED]) marks[MARK_VOTED] = t;
    }
}

/* Stores the time of the last change that was applied before a server served again. */
static void take_last_write(struct incident *i, const struct event_line *f)
{
    int64_t last = FIELD(f, TRACE_LAST_WRITE, at), again = i->marks[MARK_SYNCHRONISED];
    if ((!again || last < again) && last > i->client_last_us) i->client_last_us = last;
}

static void count(struct incident *i, const struct event_line *f, bool is_cause)
{
    bool is_after_election = i->marks[MARK_SYNCHRONISED] && f->at_us > i->marks[MARK_SYNCHRONISED];
    int64_t within = FIELD(f, any_event, within_us);
    if (within > i->within_us) i->within_us = within;
    i->asked |= within > 0;
    switch (f->kind) {
    case TRACE_ATTACHED: i->asked = true; break;
    case TRACE_UNREACHABLE:
    case TRACE_LOST_LEADER:
    case TRACE_LOST_QUORUM:
    case TRACE_NOT_SERVING:
        if (i->stopped && !is_cause && f->at_us >= i->at_us && !is_after_election && !i->marks[MARK_DETECTED])
            i->marks[MARK_DETECTED] = f->at_us;
        break;
    case TRACE_ELECTED: i->rounds += FIELD(f, TRACE_ELECTED, leader) == f->sid; break;
    case TRACE_FIRST_WRITE:
        if (i->stopped && !i->client_first_us && f->at_us >= i->marks[MARK_SYNCHRONISED]) i->client_first_us = f->at_us;
        break;
    case TRACE_LAST_WRITE:
        if (i->stopped) take_last_write(i, f);
        break;
    case TRACE_SERVICE:
        if (!is_cause && service_event_is_crash(f->line) && i->n_crashes++ == 0) i->first_crash = f->line;
        break;
    case TRACE_SESSION_LEFT: i->sessions_left++; break;
    case TRACE_SESSION_EXPIRED: i->sessions_expired++; break;
    case TRACE_SESSION_RESUMED:
        i->sessions_resumed++;
        i->resumed_us = f->at_us;
        break;
    default: break;
    }
}

/* Returns the index of the first outage that did not begin before the incident. */
static size_t first_outage_from(const struct events_log *log, const struct incident *i)
{
    size_t low = 0, high = log->n_outages;
    while (low < high) {
        size_t middle = (low + high) / 2;
        const struct events_run *run = &log->runs[log->outages[middle].run];
        if (run < i->run || (run == i->run && log->outages[middle].since_us < i->at_us))
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

/* Adds the outages that began between the incident's first event and the next incident. */
static void take_outages(const struct events_log *log, struct incident *i)
{
    bool last = i->end == log->n_events || events_run_of(log, &log->events[i->end]) != i->run;
    int64_t end_us = last ? INT64_MAX : log->events[i->end].at_us;
    for (size_t k = first_outage_from(log, i); k < log->n_outages; k++) {
        const struct events_outage *o = &log->outages[k];
        if (&log->runs[o->run] != i->run || o->since_us >= end_us) break;
        if (i->n_outages++ == 0) i->first_outage = k;
        if (i->n_outages == 1 && !i->run->supervisor) i->phases_us = o->since_us;
        if (o->until_us == 0)
            i->open_us = o->since_us;
        else
            i->unavailable_us += o->until_us - o->since_us;
    }
    if (i->n_outages == 0) return;
    i->stopped = true;
    i->over = i->open_us == 0;
}

static void finish(struct incident_search *w, struct incident *i)
{
    take_outages(w->log, i);
    /* The election with which logs begin is no outage. */
    if (strcmp(i->kind, "logs") == 0 && i->n_outages == 0) i->stopped = false;
    if (i->stopped) finish_marks(w, i);
    for (size_t at = i->first; at < i->end; at++)
        if (!i->moments[at].is_outdated) count(i, &w->log->events[at], at == i->cause);
    int64_t written = i->probe_us;
    bool sooner = i->client_first_us && (!written || i->client_first_us < written);
    if (sooner) written = i->client_first_us;
    if (i->stopped) i->marks[MARK_WRITTEN] = written;
    if (i->n_outages)
        i->marks[MARK_WRITTEN] = i->over ? w->log->outages[i->first_outage + i->n_outages - 1].until_us : 0;
    if (written && !i->n_outages) i->over = true;
    if (!i->stopped || (i->over && i->leader_after == NO_SERVER)) i->leader_after = i->leader_before;
    i->what = what_text(w->log, i);
}

/* --- public functions --- */

/* Returns the state after each event of the log. */
static struct moment *find_moments(const struct events_log *log)
{
    struct moment *all = xcalloc(log->n_events + 1, sizeof *all);
    struct model *model = model_new();
    for (size_t at = 0; at < log->n_events; at++) {
        const struct event_line *event = &log->events[at];
        if (at == 0 || event->run != event[-1].run) model_begin(model, log->runs[event->run].servers == 1);
        all[at] = model_take(model, event);
    }
    model_free(model);
    return all;
}

/* Adds the connections that the last event of the history has ended, unless their clients can have closed them. */
static void add_cuts(struct incident *i, const struct session_history *history, const struct event_line *event)
{
    bool drops_clients = event->kind == TRACE_SESSION_LEFT && strcmp(i->kind, "drop-clients") == 0;
    for (const struct session_trail *trail = history->changed; trail; trail = trail->next_changed) {
        if (!event_ends_connections(event) && !(drops_clients && trail->last.is_reset)) continue;
        i->cuts = xrealloc(i->cuts, (i->n_cuts + 1) * sizeof *i->cuts);
        i->cuts[i->n_cuts++] = (struct incident_cut){trail->session, trail->last.server, event->at_us};
    }
}

/* Finds the cuts, and marks the events of connections that their clients had left before the incident. A server that
 * continues after a pause answers old attempts to connect, and then detects that these connections are closed. */
static void follow_sessions(struct incidents *in, const struct events_log *log)
{
    struct session_history history = {.is_endless = true};
    for (size_t at = 0, k = 0; at < log->n_events; at++) {
        while (k + 1 < in->n && in->all[k + 1].first <= at) k++;
        const struct event_line *event = &log->events[at];
        if (!events_run_of(log, event)->supervisor) continue;

        history.n_events = at;
        const struct session_trail *trail = session_history_take(&history, event);
        add_cuts(&in->all[k], &history, event);
        if (!trail || trail->last.connected_event == NO_EVENT) continue;

        const struct session_connection *last = &trail->last;
        if (event->kind == TRACE_SESSION_RESUMED) in->moments[at].is_outdated = last->connected_event != at;
        if (event->kind == TRACE_SESSION_LEFT)
            in->moments[at].is_outdated = last->server != event->sid && last->connected_event < in->all[k].first;
    }
    session_history_free(&history);
}

/* Sets the first write of a client for each outage after which it was acknowledged only in a later incident. */
static void find_later_writes(struct incidents *in, const struct events_log *log)
{
    int64_t next_us = 0;
    for (size_t k = in->n; k-- > 0;) {
        struct incident *i = &in->all[k];
        if (k + 1 < in->n && i->run != i[1].run) next_us = 0;
        if (i->client_last_us && !i->client_first_us) i->client_first_us = next_us;
        for (size_t at = i->end; at-- > i->first;)
            if (log->events[at].kind == TRACE_FIRST_WRITE) next_us = log->events[at].at_us;
    }
}

/* Removes incidents that only consist of the end of the cluster. */
static void drop_ends(struct incidents *in)
{
    size_t kept = 0;
    for (size_t i = 0; i < in->n; i++) {
        if (strcmp(in->all[i].kind, "down") == 0) {
            free(in->all[i].what);
            free(in->all[i].cuts);
            continue;
        }
        in->all[kept] = in->all[i];
        kept++;
        in->all[kept - 1].number = (int)kept;
    }
    in->n = kept;
}

void incidents_find(struct incidents *in, const struct events_log *log)
{
    *in = (struct incidents){.moments = find_moments(log)};
    struct incident_search w = {.in = in, .log = log, .first_loss = SIZE_MAX};
    for (size_t at = 0; at < log->n_events; at++) take(&w, at);
    follow_sessions(in, log);
    for (size_t i = 0; i < in->n; i++) {
        in->all[i].end = i + 1 < in->n ? in->all[i + 1].first : log->n_events;
        finish(&w, &in->all[i]);
    }
    find_later_writes(in, log);
    drop_ends(in);
}

/* Processes the events from `first` up to `end`. */
static void take_range(struct incident_search *w, struct model *model, size_t first, size_t end)
{
    for (size_t at = first; at < end; at++) {
        if (at == 0) model_begin(model, events_run_of(w->log, &w->log->events[0])->servers == 1);
        w->in->moments[at] = model_take(model, &w->log->events[at]);
        take(w, at);
    }
}

void incidents_update(struct incidents *in, const struct events_log *log, size_t settled)
{
    if (!in->checkpoint) {
        in->checkpoint = xmalloc(sizeof *in->checkpoint);
        *in->checkpoint = (struct incident_checkpoint){.search = {.first_loss = SIZE_MAX}, .model = model_new()};
    }
    struct incident_checkpoint *c = in->checkpoint;
    assert(c->n_events <= settled && settled <= log->n_events);
    if (c->moments_room < log->n_events) {
        c->moments_room = 2 * log->n_events;
        in->moments = xrealloc(in->moments, c->moments_room * sizeof *in->moments);
        for (size_t i = 0; i < in->n; i++) in->all[i].moments = in->moments;
        c->last.moments = in->moments;
    }

    /* Returns to the checkpoint. Its last incident can still grow. */
    size_t n_complete = c->n_incidents ? c->n_incidents - 1 : 0;
    for (size_t i = n_complete; i < in->n; i++) free(in->all[i].what);
    in->n = c->n_incidents;
    c->search.in = in;
    c->search.log = log;
    c->search.now = in->n ? &in->all[n_complete] : NULL;
    if (c->search.now) *c->search.now = c->last;

    take_range(&c->search, c->model, c->n_events, settled);
    c->n_events = settled;
    c->n_incidents = in->n;
    if (c->search.now) c->last = *c->search.now;

    /* The remaining events change only a copy of the state. */
    struct incident_search w = c->search;
    struct model *model = model_copy(c->model);
    take_range(&w, model, settled, log->n_events);
    model_free(model);
    c->search.room = w.room;

    for (size_t i = n_complete; i < in->n; i++) {
        in->all[i].end = i + 1 < in->n ? in->all[i + 1].first : log->n_events;
        finish(&w, &in->all[i]);
    }
}

void incidents_free(struct incidents *in)
{
    if (in->checkpoint) model_free(in->checkpoint->model);
    free(in->checkpoint);
    for (size_t i = 0; i < in->n; i++) {
        free(in->all[i].what);
        free(in->all[i].cuts);
    }
    free(in->all);
    free(in->moments);
    *in = (struct incidents){0};
}

int64_t incident_phase(const struct incident *i, enum incident_mark mark)
{
    if (i->marks[mark] == 0) return -1;
    int64_t before = i->phases_us ? i->phases_us : i->at_us;
    for (enum incident_mark m = 0; m < mark; m++) {
        if (i->marks[m] > before) before = i->marks[m];
    }
    return i->marks[mark] > before ? i->marks[mark] - before : 0;
}

const char *incident_phase_name(enum incident_mark mark)
{
    static const char *const names[] = {"detect", "vote", "elect", "discover", "synchronise", "first write"};
    return names[mark];
}

const char *incident_mark_name(enum incident_mark mark)
{
    static const char *const names[] = {"detected", "voted", "elected", "established", "synchronised", "written"};
    return names[mark];
}

int64_t incident_outage_us(const struct incident *i)
{
    if (i->n_outages) return i->open_us ? -1 : i->unavailable_us;
    return i->stopped && i->marks[MARK_WRITTEN] ? i->marks[MARK_WRITTEN] - i->at_us : -1;
}

int64_t incident_unavailable_us(const struct incident *i, int64_t now_us)
{
    int64_t us = incident_outage_us(i), end_us = i->run->ended_us ? i->run->ended_us : now_us;
    if (us >= 0 || i->over) return us > 0 ? us : 0;
    return i->unavailable_us + end_us - (i->open_us ? i->open_us : i->at_us);
}

bool incident_kind_is_fault(const char *kind)
{
    static const char *const repairs[] = {"boot", "reset", "start", "resume", "heal", "service"};
    for (size_t i = 0; i < sizeof repairs / sizeof *repairs; i++)
        if (strcmp(kind, repairs[i]) == 0) return false;
    return true;
}

bool incident_is_fault(const struct incident *incident)
{
    return incident_kind_is_fault(incident->kind);
}
