/* Applies the rules of service_verdict.h to the events and the sessions of a service. */
#include "launcher/testing/services/service_verdict.h"

#include "base/text/typed.h"
#include "launcher/testing/services/service_returns.h"

enum {
    WATCH_US = WATCH_MS * US_PER_MS,
    EVIDENCE_WITHIN_US = 3000 * US_PER_MS,

    FIRST_RESTART_MS = 500, /* each further restart waits twice as long, so that a short outage can end */

    /* Without the processes of sessions, these times replace the evidence of a return. Apache's Java client needs up to
     * 2 s to reconnect, and a session of another client can stay disconnected until it expires. */
    RECONNECT_US = 2000 * US_PER_MS,
    DISCONNECTED_MOST_US = 3000 * US_PER_MS,
    KILLED_SESSION_MOST_US = 60000 * US_PER_MS /* ZooKeeper's default limit of session timeouts is 40 s */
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

/* Returns the first session of a start, or NULL. */
static const struct service_session *first_session(const struct service_facts *f, int64_t started_us, int64_t exited_us)
{
    for (size_t i = 0; i < f->n_sessions; i++)
        if (service_session_is_of_start(&f->sessions[i], started_us, exited_us)) return &f->sessions[i];
    return NULL;
}

/* --- exits --- */

static struct service_verdict judge_exit(const struct service_facts *f, const struct start *start, const json_t *event)
{
    int64_t at_us = FIELD(event, any_event, t);
    struct service_verdict v = {FINDING_PASSED, .is_final = true, .exit = event};
    if (FIELD(event, TRACE_SERVICE, ordered) || FIELD(event, TRACE_SERVICE, restarts)) return v;

    /* A corrected command must not inherit the failure of a mistyped one. */
    if (FIELD(event, listed_exit, reported) && FIELD(f->service, status_service, replaced)) return v;

    if (f->knows_processes) v.session = service_count_returns(f, start->at_us, at_us).missing;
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

/* Returns true if a session of a process that a command has ended is still alive. */
static bool has_killed_session(const struct service_facts *f, int64_t killed_us)
{
    if (!killed_us) return false;
    if (!f->knows_processes) return f->has_disconnected && f->at_us < killed_us + KILLED_SESSION_MOST_US;

    for (size_t i = 0; i < f->n_sessions; i++)
        if (f->sessions[i].is_alive && f->sessions[i].connected_us <= killed_us) return true;
    return false;
}

/* Returns true if a fault has cut a session of one start, even if that session has been resumed. */
static bool has_cut_session(const struct service_facts *f, int64_t started_us, int64_t exited_us)
{
    for (const struct service_session *one = f->sessions; one < f->sessions + f->n_sessions; one++) {
        if (!service_session_is_of_start(one, started_us, exited_us)) continue;

        const struct test_fault *earlier = test_fault_before(f->faults, one->connected_us);
        bool is_resumed_after_fault = earlier && earlier->at_us > later(one->opened_us, started_us);
        if (is_resumed_after_fault || (one->cut_us >= started_us && one->cut_us <= exited_us)) return true;
    }
    return false;
}

bool service_restart_needs_sessions(const json_t *service, const json_t *exit, const struct restart_count *count)
{
    return count->killed_us || (!service_event_is_crash(exit) && !FIELD(service, status_service, lazy));
}

int64_t service_plan_restart(const struct service_facts *facts, int64_t started_us, const json_t *exit,
                             struct restart_count *count)
{
    if (!has_killed_session(facts, count->killed_us)) count->killed_us = 0;

    if (judge_exit(facts, &(struct start){.at_us = started_us}, exit).finding == FINDING_PASSED) return 0;

    /* A service can refuse to start while the znode of its predecessor exists. Such a znode belongs to the fault.
     * Without a leader, it would never expire. */
    bool is_excused =
        count->killed_us && !facts->lacks_leader && !has_cut_session(facts, started_us, FIELD(exit, any_event, t));
    if (!is_excused && count->n >= SERVICE_RESTARTS_MOST) return 0;

    int n_earlier = count->n + count->n_uncounted;
    if (is_excused)
        count->n_uncounted++;
    else
        count->n++;
    return (int64_t)FIRST_RESTART_MS << (n_earlier < SERVICE_RESTARTS_MOST ? n_earlier : SERVICE_RESTARTS_MOST - 1);
}

/* Uncounted restarts must not hide a service that crashes again and again. If it has needed more than its restarts,
 * returns when the present process will have outlived the last one whose exit was not counted. Otherwise returns 0. */
static int64_t proven_us(const struct service_facts *f)
{
    const json_t *events = FIELD(f->service, status_service, events);
    int64_t started_us = 0, lived_us = 0, n_restarts = 0;
    for (size_t i = 0; i < json_array_size(events); i++) {
        const json_t *event = json_array_get(events, i);
        if (service_change_of(event) == CHANGE_STARTED) started_us = FIELD(event, any_event, t);
        if (FIELD(event, TRACE_SERVICE, uncounted)) lived_us = FIELD(event, any_event, t) - started_us;
        n_restarts += FIELD(event, TRACE_SERVICE, restarts) && !FIELD(event, TRACE_SERVICE, ordered);
    }
    return lived_us && n_restarts > SERVICE_RESTARTS_MOST ? started_us + lived_us + WATCH_US : 0;
}

/* --- a service that runs --- */

static struct service_verdict watch_exits(const struct service_facts *f, const struct service_watch *watch)
{
    if (f->at_us < proven_us(f)) return (struct service_verdict){.finding = FINDING_UNPROVEN};

    bool has_ended = f->at_us >= watch->watch_until_us;
    return (struct service_verdict){has_ended ? FINDING_PASSED : FINDING_WATCHING, .is_final = has_ended};
}

/* Returns the default time for a session. A client that doubles its pauses can be silent for as long as it has failed.
 */
static int64_t allowed_ms(const struct service_facts *f, const struct service_session *session)
{
    int64_t backoff_ms = 2 * f->outage_us / US_PER_MS;
    if (backoff_ms > BACK_AFTER_OUTAGE_MOST_MS) backoff_ms = BACK_AFTER_OUTAGE_MOST_MS;
    return later(later(BACK_WITHIN_MS, backoff_ms), session ? session->timeout_ms : 0);
}

static int64_t limit_us(const struct service_watch *watch, int64_t default_ms)
{
    return watch->until_us ? watch->until_us : watch->since_us + (default_ms * US_PER_MS);
}

/* Returns a verdict that becomes a failure when the time for a session has passed. */
static struct service_verdict await(const struct service_facts *f, const struct service_watch *watch,
                                    enum service_finding finding, const struct service_session *session)
{
    struct service_verdict v = {finding, .session = session, .allowed_ms = allowed_ms(f, session)};
    v.is_final = !watch->until_us && f->at_us >= limit_us(watch, v.allowed_ms);
    v.fault = test_fault_before(f->faults, session && session->cut_us ? session->cut_us : f->at_us);
    return v;
}

/* Returns the warning for a service that no server accepts. The delay also covers a server that is just starting. */
static struct service_verdict watch_blocked(const struct service_facts *f, struct service_watch *watch)
{
    if (!watch->blocked_us) watch->blocked_us = f->at_us;
    bool has_ended = f->at_us >= watch->blocked_us + WATCH_US;
    return (struct service_verdict){has_ended ? FINDING_BLOCKED : FINDING_WATCHING, .is_final = has_ended};
}

/* returns.missing is NULL if the process has had no session. */
static struct service_verdict await_session(const struct service_facts *f, struct service_watch *watch,
                                            struct service_returns returns)
{
    const struct service_session *missing = returns.missing;
    if ((missing ? missing->access : f->access) == ACCESS_BLOCKED) return watch_blocked(f, watch);

    watch->blocked_us = 0;
    struct service_verdict v = await(f, watch, missing ? FINDING_NOT_BACK : FINDING_NO_SESSION, missing);
    v.has_unfit_sessions = returns.has_unfit_sessions;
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
    const struct service_returns returns = service_count_returns(f, start->at_us, INT64_MAX);

    if (returns.missing || (needs_first && !first)) return await_session(f, watch, returns);

    for (size_t i = 0; i < f->n_sessions; i++)
        if (f->sessions[i].state == SESSION_RETURNING) return await(f, watch, FINDING_NOT_BACK, &f->sessions[i]);

    /* Later faults do not prolong the wait, because `every` can inject them without end. */
    int64_t back_us = later(later(f->back_us, returns.back_us), needs_first ? first->connected_us : 0);
    watch->watch_until_us = back_us + WATCH_US;
    watch->counted_us = returns.back_us ? f->at_us : 0;
    return watch_exits(f, watch);
}

/* Applies the rules 2 to 5. */
static struct service_verdict judge_state(const struct service_facts *f, const struct start *start,
                                          struct service_watch *watch)
{
    enum service_state state = service_state_of(f->service);
    if (state != SERVICE_RUNNING) watch->watch_until_us = watch->counted_us = 0;
    if (state == SERVICE_STARTING || state == SERVICE_STOPPING) return await(f, watch, FINDING_CHANGING, NULL);
    if (state == SERVICE_PAUSED) return (struct service_verdict){FINDING_PAUSED, .is_final = true};
    if (state != SERVICE_RUNNING) return (struct service_verdict){FINDING_PASSED, .is_final = true};

    /* A probe can have been open at the first count. Only one watch begins after the limit, so that probes that overlap
     * cannot prolong the wait without end. */
    if (watch->watch_until_us) {
        if (!watch->counted_us || f->at_us < watch->watch_until_us) return watch_exits(f, watch);

        const struct service_returns again = service_count_returns(f, start->at_us, watch->counted_us);
        if (!again.missing) return watch_exits(f, watch);
        if (watch->counted_us >= limit_us(watch, allowed_ms(f, again.missing))) return await_session(f, watch, again);
        watch->watch_until_us = watch->counted_us = 0;
    }

    bool has_time = f->at_us < watch->since_us + ((int64_t)BACK_WITHIN_MS * US_PER_MS);
    if (f->at_us < f->cut_by_us && has_time) return (struct service_verdict){.finding = FINDING_UNDETECTED};

    if (!f->knows_processes) return judge_blindly(f, start, watch);
    return FIELD(f->service, status_service, lazy) ? judge_lazy(f, watch) : judge_sessions(f, start, watch);
}

/* --- the check --- */

int64_t service_check_allowed_ms(const struct service_facts *facts)
{
    int64_t ms = allowed_ms(facts, NULL);
    for (size_t i = 0; i < facts->n_sessions; i++) ms = later(ms, facts->sessions[i].timeout_ms);
    return ms;
}

const struct test_fault *service_unchecked_fault(const struct service_facts *facts, int64_t at_us)
{
    const struct test_fault *fault = test_fault_before(facts->faults, at_us);
    while (fault && fault->is_lose_data) fault = fault > facts->faults->all ? fault - 1 : NULL;

    int64_t since_us = later(FIELD(facts->service, status_service, check_passed_us),
                             FIELD(facts->service, status_service, spawned_us));
    return fault && !fault->is_reset && fault->at_us >= since_us ? fault : NULL;
}

/* Applies rule 6 to a service that has passed the others. */
static struct service_verdict judge_check(const struct service_facts *f, struct service_watch *watch)
{
    enum service_state state = service_state_of(f->service);
    bool is_due = FIELD(f->service, status_service, can_check) && (state == SERVICE_RUNNING || state == SERVICE_EXITED);
    bool is_excused = f->final_reset_us && !FIELD(f->service, status_service, check_failed);
    if (!is_due || is_excused || f->check == HEALTH_PASSED)
        return (struct service_verdict){FINDING_PASSED, .is_final = true};

    if (f->access == ACCESS_BLOCKED || f->has_blocked_process) return watch_blocked(f, watch);
    watch->blocked_us = 0;

    struct service_verdict v = {FINDING_CHECKING, .allowed_ms = service_check_allowed_ms(f)};
    v.check_until_us = limit_us(watch, v.allowed_ms);
    if (f->check == HEALTH_PENDING) return v;

    /* A check can also fail before its limit, if its process cannot be started. */
    v.finding = FINDING_CHECK_FAILED;
    v.is_final = !watch->until_us || f->at_us < watch->until_us;
    v.fault = test_fault_before(f->faults, f->final_reset_us ? f->final_reset_us - 1 : f->at_us);
    if (v.fault && v.fault->at_us < FIELD(f->service, status_service, spawned_us)) v.fault = NULL;
    return v;
}

/* --- the verdict --- */

struct service_verdict service_judge(const struct service_facts *facts, struct service_watch *watch)
{
    struct start start = {0};
    struct service_verdict v = judge_exits(facts, &start);
    if (v.finding != FINDING_PASSED || watch->only_exits) return v;

    int64_t failed_us = FIELD(facts->service, status_service, lasting_failure_us);
    if (failed_us)
        return (struct service_verdict){FINDING_CHECK_FAILED, .is_final = true,
                                        .fault = test_fault_before(facts->faults, failed_us)};

    bool is_late = watch->until_us && facts->at_us >= watch->until_us;
    if (facts->awaits_for) *watch = (struct service_watch){.since_us = facts->at_us, .until_us = watch->until_us};
    if (facts->lacks_evidence) {
        bool is_final = is_late || facts->at_us >= watch->since_us + EVIDENCE_WITHIN_US;
        return (struct service_verdict){FINDING_NO_EVIDENCE, .is_final = is_final};
    }

    v = facts->awaits_for ? (struct service_verdict){.finding = FINDING_AWAITS_FOR} : judge_state(facts, &start, watch);
    if (v.finding == FINDING_PASSED) v = judge_check(facts, watch);

    /* A watch ends by itself, and so does a check. */
    v.has_timed_out = is_late && !v.is_final && v.finding != FINDING_WATCHING && v.finding != FINDING_CHECKING;
    return v;
}

bool service_verdict_fails(const struct service_verdict *verdict)
{
    return verdict->is_final && verdict->finding >= FINDING_CHANGING;
}
