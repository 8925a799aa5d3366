/* Applies the rules of service_verdict.h to the events and the sessions of a service. */
#include "launcher/testing/services/service_verdict.h"

#include "base/text/typed.h"
#include "launcher/cluster/services.h"

enum {
    WATCH_US = WATCH_MS * US_PER_MS,

    /* Without the processes of sessions, these times replace the evidence of a return. Apache's Java client needs up to
     * 2 s to reconnect, and a session of another client can stay disconnected until it expires. */
    RECONNECT_US = 2000 * US_PER_MS,
    DISCONNECTED_MOST_US = 3000 * US_PER_MS
};

/* One start of the service. */
struct start {
    int64_t at_us;
    bool is_ready, is_blocked; /* it has the event of that name */
};

static int64_t later(int64_t a, int64_t b)
{
    return a > b ? a : b;
}

const struct test_fault *test_fault_before(const struct test_faults *faults, int64_t at_us)
{
    size_t n = 0;
    for (size_t end = faults->n; n < end;) {
        size_t middle = n + ((end - n) / 2);
        if (faults->all[middle].at_us <= at_us)
            n = middle + 1;
        else
            end = middle;
    }
    return n > 0 ? &faults->all[n - 1] : NULL;
}

/* --- sessions --- */

static bool is_of_start(const struct service_session *session, int64_t started_us, int64_t exited_us)
{
    return session->connected_us >= started_us && session->opened_us <= exited_us;
}

/* Returns the first session of a start, or NULL. */
static const struct service_session *first_session(const struct service_facts *f, int64_t started_us, int64_t exited_us)
{
    for (size_t i = 0; i < f->n_sessions; i++)
        if (is_of_start(&f->sessions[i], started_us, exited_us)) return &f->sessions[i];
    return NULL;
}

struct returns {
    const struct service_session *missing; /* a session that is not back, preferably one that a server accepts */
    int64_t back_us;                       /* when the last successor was opened */
};

/* Finds a successor for each session of a start that a fault has cut. A process that still runs needs one for each of
 * its sessions, because it can have given up one of several clients. A new process needs only one. */
static struct returns find_returns(const struct service_facts *f, int64_t started_us, int64_t exited_us)
{
    struct returns found = {0};
    const struct service_session *end = f->sessions + f->n_sessions, *unused = f->sessions;
    for (const struct service_session *one = f->sessions; one < end; one++) {
        bool is_cut = one->state == SESSION_CUT || one->state == SESSION_ORPHANED;
        if (!is_cut || !is_of_start(one, started_us, exited_us) || one->cut_us > exited_us) continue;

        bool needs_own = one->state == SESSION_CUT;
        const struct service_session *next = needs_own && unused > one ? unused : one + 1;
        for (; next < end; next++) {
            bool is_later = next->opened_us > one->cut_us && next->opened_us <= exited_us;
            if (is_later && next->has_request && !(needs_own && next->is_replacement)) break;
        }

        if (next < end) {
            found.back_us = later(found.back_us, next->opened_us);
            if (needs_own) unused = next + 1;
        } else if (!found.missing || found.missing->access == ACCESS_BLOCKED) {
            found.missing = one;
        }
    }
    return found;
}

const struct service_session *service_cut_at_exit(const struct service_facts *facts, int64_t started_us,
                                                  int64_t exited_us)
{
    return facts->knows_processes ? find_returns(facts, started_us, exited_us).missing : NULL;
}

/* --- exits --- */

static struct service_verdict judge_exit(const struct service_facts *f, const struct start *start, const json_t *event)
{
    int64_t at_us = FIELD(event, any_event, t);
    struct service_verdict v = {FINDING_PASSED, .is_final = true, .exit = event};
    if (FIELD(event, TRACE_SERVICE, ordered) || FIELD(event, TRACE_SERVICE, restarts)) return v;

    v.session = service_cut_at_exit(f, start->at_us, at_us);
    bool lacks_session = start->is_blocked && f->knows_processes && !first_session(f, start->at_us, at_us);
    if (service_event_is_crash(event))
        v.finding = FINDING_CRASHED;
    else if (v.session && !FIELD(f->service, status_service, lazy))
        v.finding = FINDING_EXITED_CUT;
    else if (lacks_session)
        v.finding = FINDING_EXITED_BLOCKED;

    /* An older fault can belong to another test. */
    int64_t spawned_us = FIELD(f->service, status_service, spawned_us);
    v.fault = test_fault_before(f->faults, v.session ? v.session->cut_us : at_us);
    if (v.fault && v.fault->at_us < spawned_us && !v.session && !start->is_blocked) v.fault = NULL;
    return v;
}

/* Returns the verdict about the first exit that fails, or FINDING_PASSED. *start becomes the last start. */
static struct service_verdict judge_exits(const struct service_facts *f, struct start *start)
{
    const json_t *events = FIELD(f->service, status_service, events);
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        enum service_change change = service_change_of(event);
        if (change == CHANGE_STARTED) *start = (struct start){.at_us = FIELD(event, any_event, t)};
        start->is_ready |= change == CHANGE_READY;
        start->is_blocked |= change == CHANGE_BLOCKED;
        if (change != CHANGE_EXITED && change != CHANGE_LOST) continue;

        const struct service_verdict v = judge_exit(f, start, event);
        if (v.finding != FINDING_PASSED) return v;
    }
    return (struct service_verdict){FINDING_PASSED, .is_final = true};
}

/* --- a service that runs --- */

static struct service_verdict watch_exits(const struct service_facts *f, const struct service_watch *watch)
{
    bool has_ended = f->at_us >= watch->watch_until_us;
    return (struct service_verdict){has_ended ? FINDING_PASSED : FINDING_WATCHING, .is_final = has_ended};
}

/* Returns a verdict that becomes a failure when the time for a session has passed. */
static struct service_verdict await(const struct service_facts *f, const struct service_watch *watch,
                                    enum service_finding finding, const struct service_session *session)
{
    struct service_verdict v = {finding, .session = session};
    v.allowed_ms = later(BACK_WITHIN_MS, session ? session->timeout_ms : 0);
    v.is_final = !watch->is_open_ended && f->at_us >= watch->since_us + (v.allowed_ms * US_PER_MS);
    v.fault = test_fault_before(f->faults, session && session->cut_us ? session->cut_us : f->at_us);
    return v;
}

/* Gives the service the time to react to the last fault, although no session shows when it does. */
static struct service_verdict judge_blindly(const struct service_facts *f, const struct start *start,
                                            struct service_watch *watch)
{
    const struct test_fault *fault = test_fault_before(f->faults, f->at_us);
    bool is_lazy = FIELD(f->service, status_service, lazy);
    bool has_met_fault = (fault && fault->at_us >= start->at_us) || f->reset_us > start->at_us;
    bool is_disturbed = has_met_fault || (!start->is_ready && !is_lazy);
    if (!is_disturbed) return (struct service_verdict){FINDING_PASSED, .is_final = true};

    bool may_reconnect = f->has_disconnected && f->at_us < watch->since_us + DISCONNECTED_MOST_US;
    if (may_reconnect || f->access == ACCESS_BLOCKED_TIMED)
        return (struct service_verdict){.finding = FINDING_WATCHING};

    watch->watch_until_us = later(f->at_us + WATCH_US, later(f->changed_us, start->at_us) + RECONNECT_US);
    return watch_exits(f, watch);
}

/* A lazy service needs no session, but a crash after a cut needs a moment. */
static struct service_verdict judge_lazy(const struct service_facts *f, struct service_watch *watch)
{
    int64_t last_us = f->back_us;
    for (size_t i = 0; i < f->n_sessions; i++) {
        const struct service_session *one = &f->sessions[i];
        last_us = later(last_us, one->state == SESSION_RETURNING ? one->connected_us : one->cut_us);
    }
    watch->watch_until_us = last_us + WATCH_US;
    return watch_exits(f, watch);
}

static struct service_verdict judge_sessions(const struct service_facts *f, const struct start *start,
                                             struct service_watch *watch)
{
    /* With --ready, a service needs no session, unless an earlier process had one. */
    bool is_client = !*FIELD(f->service, status_service, ready) || start->is_blocked || f->n_sessions > 0;
    bool needs_first = !start->is_ready && is_client;
    const struct service_session *first = first_session(f, start->at_us, INT64_MAX);
    const struct returns returns = find_returns(f, start->at_us, INT64_MAX);

    if (returns.missing || (needs_first && !first)) {
        enum client_access access = returns.missing ? returns.missing->access : f->access;
        if (access != ACCESS_BLOCKED) {
            watch->blocked_us = 0;
            return await(f, watch, returns.missing ? FINDING_NOT_BACK : FINDING_NO_SESSION, returns.missing);
        }

        /* The delay also covers a server that is just starting. */
        if (!watch->blocked_us) watch->blocked_us = f->at_us;
        bool has_ended = f->at_us >= watch->blocked_us + WATCH_US;
        return (struct service_verdict){has_ended ? FINDING_BLOCKED : FINDING_WATCHING, .is_final = has_ended};
    }

    for (size_t i = 0; i < f->n_sessions; i++)
        if (f->sessions[i].state == SESSION_RETURNING) return await(f, watch, FINDING_NOT_BACK, &f->sessions[i]);

    /* Later faults do not prolong the wait, because `every` can inject them without end. */
    int64_t back_us = later(later(f->back_us, returns.back_us), needs_first ? first->connected_us : 0);
    watch->watch_until_us = back_us + WATCH_US;
    return watch_exits(f, watch);
}

struct service_verdict service_judge(const struct service_facts *facts, struct service_watch *watch)
{
    struct start start = {0};
    const struct service_verdict exits = judge_exits(facts, &start);
    if (exits.finding != FINDING_PASSED) return exits;

    enum service_state state = service_state_of(facts->service);
    if (state != SERVICE_RUNNING) watch->watch_until_us = 0;
    if (state == SERVICE_STARTING || state == SERVICE_STOPPING) return await(facts, watch, FINDING_CHANGING, NULL);
    if (state == SERVICE_PAUSED) return (struct service_verdict){FINDING_PAUSED, .is_final = true};
    if (state != SERVICE_RUNNING) return exits;

    if (watch->watch_until_us) return watch_exits(facts, watch);

    bool has_time = facts->at_us < watch->since_us + ((int64_t)BACK_WITHIN_MS * US_PER_MS);
    if (facts->at_us < facts->cut_by_us && has_time) return (struct service_verdict){.finding = FINDING_UNDETECTED};

    if (!facts->knows_processes) return judge_blindly(facts, &start, watch);
    return FIELD(facts->service, status_service, lazy) ? judge_lazy(facts, watch)
                                                       : judge_sessions(facts, &start, watch);
}

bool service_verdict_fails(const struct service_verdict *verdict)
{
    return verdict->is_final && verdict->finding >= FINDING_CHANGING;
}
