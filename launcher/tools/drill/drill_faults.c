/* Injects the faults of `drill` with the commands that a test would use. */
#include "launcher/tools/drill/drill_faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/common/at_request.h"
#include "launcher/protocol/outcome.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"
#include "launcher/tools/drill/drill_plan.h"
#include "launcher/tools/drill/stand_in.h"
#include "launcher/tools/drill/znode_changes.h"
#include "os/clock.h"

enum {
    WITHOUT_SESSION_US = 5 * US_PER_S, /* the duration of a long fault if no session can expire */
    BEYOND_TIMEOUT_US = 1 * US_PER_S,  /* a session has expired at this time after its timeout */
    GIVING_UP_US = 2 * US_PER_S,       /* for a client to abandon its session before an outage ends */
    TAKEOVER_US = 4 * US_PER_S,        /* after an expiry, for a successor to begin before the fault ends */
    HANDOVER_WITHIN_US = 4 * US_PER_S,
    REQUEST_WITHIN_US = 8 * US_PER_S,
    NEW_SESSION_WITHIN_US = 6 * US_PER_S, /* in addition to the session timeout */
    REFUSED_US = 1 * US_PER_S,            /* after a lost request or reply, for other instances to proceed */
    EXPIRY_LATE_US = 20 * US_PER_S, /* a session that outlasts its timeout by this time is not affected by the fault */
    AFTER_ATTEMPT_US = 3 * US_PER_S,
    POLL_MS = 200
};

/* A service that exits whenever it lacks a connection must not use up its restarts while the fault lasts. */
static void excuse_exits(struct strike *s)
{
    if (s->testbed->options->service.spec.restarts) services_reset_restarts(&s->testbed->ensemble, NULL);
}

static void hold_fault_until(struct strike *s, int64_t until_us)
{
    for (int64_t now_us; (now_us = clock_us()) < until_us; excuse_exits(s)) {
        int64_t left_ms = ((until_us - now_us) / US_PER_MS) + 1;
        poll(NULL, 0, left_ms < POLL_MS ? (int)left_ms : POLL_MS);
    }
}

/* Appends words to the story. If since_us is not 0, the time since then and a period follow. Takes ownership of the
 * words. */
static void add_story(struct strike *s, char *words, int64_t since_us)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s%s%s", s->story ? s->story : "", s->story ? " " : "", words);
    if (since_us) {
        put_duration(&b, clock_us() - since_us);
        bytes_u8(&b, '.');
    }
    free(s->story);
    s->story = bytes_text(&b);
    free(words);
}

/* Returns the number of connected sessions that last longer than a few requests. */
static size_t count_lasting(const struct sampler *o)
{
    size_t n = 0;
    for (size_t i = 0; i < o->n_connected; i++) n += map_get(&o->lasting, (uint64_t)o->connected[i].id) != NULL;
    return n;
}

/* --- servers --- */

/* Kills a server. Returns false if the others have no quorum; the server has then been started again. */
static bool kill_one(struct strike *s, const char *target)
{
    json_t *end = testbed_request(s->testbed, "kill %s", target);
    bool has_quorum = op_outcome_in(end) != OUTCOME_NO_QUORUM;
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) != EXIT_DONE)
        testbed_fail(s->testbed, EXIT_NO_ENSEMBLE,
                     xasprintf("`kill %s` has failed: %s", target,
                               FIELD_OR(end, result_line, error, "the ensemble has stopped")));
    else if (!has_quorum)
        testbed_run(s->testbed, "start down");
    json_decref(end);
    return has_quorum;
}

static void kill_leader(struct strike *s)
{
    s->story = xstrdup(kill_one(s, "leader") ? "The leader was killed."
                                             : "The leader was killed, and started again to restore the quorum.");
}

static void restart_servers(struct strike *s)
{
    testbed_run(s->testbed, "restart all --rolling");
    s->story = xstrdup("The servers were restarted one by one.");
}

/* The connect string lists the servers in the order of the status. */
static void kill_first_server(struct strike *s)
{
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    const struct cluster_status status = cluster_status_in(end);
    char *target = xasprintf("%" PRId64, status.servers[0].id);
    bool may_be_spared = status.voters > 2;
    json_decref(end);

    /* With weights or groups, only the attempt shows whether a quorum remains. */
    bool is_spared = may_be_spared && kill_one(s, target);
    if (may_be_spared)
        s->story = xasprintf("zoo%s, the first server of the connect string, was killed and %s.", target,
                             is_spared ? "stayed down" : "started again");
    if (!is_spared) s->omitted = xasprintf("the ensemble has no quorum without zoo%s", target);
    free(target);
}

/* Since 3.9.3, Apache's Java client gives up its session after 4/3 of the timeout. */
static void hold_outage(struct strike *s, bool has_session)
{
    if (!testbed_run(s->testbed, "kill all")) return;

    int64_t began_us = clock_us(), lasts_us = (s->sampler->timeout_us * 4 / 3) + GIVING_UP_US;
    hold_fault_until(s, began_us + (has_session ? lasts_us : WITHOUT_SESSION_US));
    add_story(s, xstrdup("All servers were down for "), began_us);
    testbed_run(s->testbed, "start all");
}

static void kill_all_servers(struct strike *s)
{
    hold_outage(s, count_lasting(s->sampler) > 0);
}

static void move_servers(struct strike *s)
{
    testbed_run(s->testbed, "restart all --rolling --new-address");
    s->story = xstrdup("The servers were restarted one by one, each with a new address for its name.");
}

/* --- connections and sessions --- */

static const char *lacks_session(const struct sampler *o)
{
    return count_lasting(o) == 0 ? "the service has no session that lasts" : NULL;
}

static void expire_sessions(struct strike *s)
{
    if (lacks_session(s->sampler)) {
        s->omitted = xstrdup(lacks_session(s->sampler));
        return;
    }

    /* The session can have ended since the last look. */
    json_t *end = testbed_request(s->testbed, "expire --all");
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) != EXIT_DONE)
        s->omitted = xstrdup(FIELD_OR(end, result_line, error, "the ensemble has stopped"));
    json_decref(end);
    s->story = xstrdup("Each session of the service was expired.");
}

/* --- one request --- */

/* A request or reply that is to be lost. */
struct loss {
    struct strike *strike;
    int64_t within_us;
    const char *kinds; /* lines; "": any */
    bool is_reply;
    int64_t session;               /* 0: any of the service */
    int64_t opened_after_us;       /* the fault spares the sessions that are older; 0: none */
    void (*cause)(struct loss *l); /* it is called once when the fault is armed, and makes the request come; or NULL */
};

/* The first event of the command shows that the supervisor has armed the servers. */
static void cause_request(void *loss, const json_t *event)
{
    struct loss *l = loss;
    void (*cause)(struct loss *) = l->cause;
    (void)event;
    l->cause = NULL;
    if (cause) cause(l);
}

/* Arms the fault, and waits. Returns the affected session, whose connection the caller breaks, or 0 if the request has
 * not come. */
static int64_t lose_any(struct loss *l)
{
    struct testbed *t = l->strike->testbed;
    const char *verb = l->is_reply ? "drop-reply" : "drop-request";
    json_t *request = OBJECT(armed_request, (cmd, verb), (target, "all"), (timeout_ms, l->within_us / US_PER_MS));
    if (l->session) FIELD_SET(request, armed_request, session, l->session);
    FIELDS_SET(request, exact_request, (kinds, l->kinds), (opened_after_us, l->opened_after_us),
               (needs_success, l->is_reply), (stalls, true));

    /* The cause needs the handle of the testbed meanwhile. */
    struct cluster_handle waiting;
    cluster_handle_locate(&waiting, &t->globals);
    json_t *end = cluster_handle_request(&waiting, request, &(struct event_listener){cause_request, NULL, l});
    cluster_handle_close(&waiting);

    int64_t exit = FIELD_OR(end, result_line, exit, EXIT_FAILED), session = 0;
    const char *affected = json_string_value(json_array_get(FIELD(end, result_line, sessions), 0));
    if (affected) parse_session(affected, &session);
    if (exit != EXIT_DONE && exit != EXIT_TIMEOUT)
        testbed_fail(
            t, EXIT_NO_ENSEMBLE,
            xasprintf("`%s` has failed: %s", verb, FIELD_OR(end, result_line, error, "the ensemble has stopped")));
    json_decref(end);
    return session;
}

/* Does the same, but arms the fault again if it has affected --load. */
static int64_t lose(struct loss *l)
{
    struct sampler *o = l->strike->sampler;
    for (int64_t until_us = clock_us() + l->within_us; l->within_us >= US_PER_MS;
         l->within_us = until_us - clock_us()) {
        int64_t session = lose_any(l);
        if (!session || !o->testbed->options->load) return session;

        o->is_hurried = true;
        sampler_look(o);
        o->is_hurried = false;
        if (!sampler_is_of_load(o, session)) return session;
    }
    return 0;
}

/* Loses a request of the trial's kind, or the reply to it. */
static void lose_kind(struct strike *s)
{
    bool loses_reply = s->trial->fault->aims == AIMS_AT_WRITE;
    const char *kind = s->trial->aim;
    int64_t session = lose(&(struct loss){s, REQUEST_WITHIN_US, kind, .is_reply = loses_reply});
    if (!session) {
        s->omitted = xasprintf("no such request has %s within 8 s", loses_reply ? "succeeded" : "come");
        s->lacks_request = true;
        return;
    }

    /* The session can have ended meanwhile. */
    json_decref(testbed_request(s->testbed, "drop-clients --refuse --session 0x%" PRIx64, (uint64_t)session));
    hold_fault_until(s, clock_us() + REFUSED_US);
    testbed_run(s->testbed, "heal");
    s->instance = sampler_instance_of(s->sampler, session);
    s->story = xasprintf("The connection broke %s `%s`, and its client could not reconnect for 1 s.",
                         loses_reply ? "instead of the reply to a successful" : "before the server executed", kind);
}

static const char *lacks_kind(const struct sampler *o)
{
    bool has_load = o->testbed->options->load != NULL;
    return has_load ? "the service repeats no request, even with --load" : "the service repeats no request; use --load";
}

static void lose_reply(struct strike *s)
{
    if (s->sampler->has_other_servers) {
        s->omitted = xstrdup("only zkserver can lose a reply");
        return;
    }
    if (*s->trial->aim) {
        lose_kind(s);
        return;
    }

    /* The writes can stop before the next one is due. */
    if (routine_count(s->routine, RULE_WRITERS) > 0) {
        json_t *end = testbed_request(s->testbed, "drop-reply --timeout %ds", 2 * ROUTINE_US / US_PER_S);
        if (FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE)
            s->story = xasprintf("The reply to a write was lost: %s.", FIELD(end, result_line, note));
        json_decref(end);
        if (s->story) return;
    }

    testbed_run(s->testbed, "drop-clients all");
    s->has_only_reset = true;
    s->story = xstrdup("No regular write could lose its reply, so the connections were reset.");
}

static void expire_when_armed(struct loss *l)
{
    expire_sessions(l->strike);
}

static void interrupt_recovery(struct strike *s)
{
    int64_t within_us = s->sampler->timeout_us + NEW_SESSION_WITHIN_US;
    int64_t session = lose(&(struct loss){s, within_us, "", .opened_after_us = clock_us(), .cause = expire_when_armed});
    if (s->omitted || s->testbed->problem) return;

    add_story(s, xstrdup(session ? "The first request of a new session was lost." : "No request followed."), 0);
    hold_outage(s, true);
}

/* --- watches --- */

static const char *lacks_watch(const struct sampler *o)
{
    struct usage_list watches = watches_to_fire(o, NULL);
    bool has_watch = watches.n > 0;
    usage_list_free(&watches);
    if (has_watch) return NULL;
    return watches_are_limited(o) ? "the service uses too many paths"
                                  : "the service has no watch that a write can fire without harm";
}

static void fire_watches(struct loss *l)
{
    struct strike *s = l->strike;
    s->n_spared = watches_trigger(s->testbed, &s->fired);
    if (s->fired.n == 0)
        s->omitted = xstrdup("the watched znodes refuse a write");
    else
        s->story = xasprintf("Writes that changed no data fired %zu of the watches.", s->fired.n);
}

static void change_znodes(struct strike *s)
{
    s->fired = watches_to_fire(s->sampler, NULL);
    fire_watches(&(struct loss){.strike = s});
    watches_await_reads(s->sampler, &s->fired, 0, s->routine);
}

static void lose_read(struct strike *s)
{
    const char *pattern = s->trial->aim;
    s->fired = watches_to_fire(s->sampler, pattern);
    if (s->fired.n == 0) {
        s->omitted = xstrdup("the service has no such watch that a write can fire without harm");
        return;
    }

    /* All watchers read at once, so several servers would each lose a read. */
    char *reads = xasprintf("get %s\nexists %s\nlist %s", pattern, pattern, pattern);
    struct loss l = {s, REQUEST_WITHIN_US, reads, .session = s->fired.items[0].session, .cause = fire_watches};
    if (lose(&l)) {
        json_decref(testbed_request(s->testbed, "drop-clients --session 0x%" PRIx64, (uint64_t)l.session));
        watches_await_reads(s->sampler, &s->fired, l.session, s->routine);
        s->instance = sampler_instance_of(s->sampler, l.session);
        add_story(s, xasprintf("The connection broke before the server executed the next read of %s.", pattern), 0);
    } else if (!s->omitted) {
        s->omitted = xstrdup("the service has not read the path within 8 s after the event");
    }
    free(reads);
}

/* --- one instance --- */

/* The sessions that a fault of one instance must expire. */
struct expiry {
    int64_t *sessions;
    size_t n;
    bool are_known; /* false: they are those of all instances, because their processes are unknown */
    int64_t began_us;
};

/* The caller frees `sessions`. */
static struct expiry expiry_begin(const struct strike *s)
{
    const struct sampler *o = s->sampler;
    struct expiry e = {xcalloc(o->n_connected + 1, sizeof *e.sessions), .are_known = true, .began_us = clock_us()};
    for (const struct sampled_session *one = o->connected; one < o->connected + o->n_connected; one++) {
        bool is_of_other = one->instance && one->instance != s->instance;
        if (is_of_other || !map_get(&o->lasting, (uint64_t)one->id)) continue;
        e.sessions[e.n++] = one->id;
        e.are_known &= one->instance != 0;
    }
    return e;
}

/* Decides by the last look. Of unknown sessions, one must have expired, and the longest timeout must have passed. */
static bool has_expired(const struct sampler *o, const struct expiry *e)
{
    size_t n_live = 0;
    for (size_t i = 0; i < e->n; i++) n_live += map_get(&o->live, (uint64_t)e->sessions[i]) != NULL;
    if (e->are_known) return n_live == 0;
    return n_live < e->n && o->at_us > e->began_us + o->timeout_us + BEYOND_TIMEOUT_US;
}

/* Returns at a further time after the expiry. */
static void await_expiry(struct strike *s, const struct expiry *e, int64_t further_us)
{
    int64_t until_us = e->began_us + s->sampler->timeout_us + EXPIRY_LATE_US;
    while (!has_expired(s->sampler, e) && clock_us() < until_us && sampler_look(s->sampler)) excuse_exits(s);

    /* If the sessions are unknown, the instance may have none. */
    if (e->are_known && !has_expired(s->sampler, e))
        s->omitted = xasprintf("a session of instance %d did not expire", s->instance);
    hold_fault_until(s, e->n > 0 ? clock_us() + further_us : e->began_us + WITHOUT_SESSION_US);
}

/* If a lock changes hands, waits for a new owner, selects its instance, and returns in the middle of its turn. */
static void await_turn(struct strike *s)
{
    struct sampler *o = s->sampler;
    int64_t began_us = clock_us();
    if (!handovers_have_occurred(&o->handovers, began_us - ROUTINE_US)) return;

    /* The samples can be a second old, so a handover at the first look has no exact time. */
    o->is_hurried = true;
    int64_t after_us = sampler_look(o) ? o->at_us : 0;
    while (after_us && sampler_look(o)) {
        const struct lock_turn turn = handovers_next_turn(&o->handovers, after_us);
        int owner = turn.session ? sampler_instance_of(o, turn.session) : 0;
        bool may_be_struck = drill_trial_may_strike(s->trial, s->testbed->options, owner);
        if (may_be_struck && o->at_us >= turn.due_us) {
            s->instance = owner;
            break;
        }
        if (o->at_us > began_us + ((may_be_struck ? 2 : 1) * (int64_t)HANDOVER_WITHIN_US)) break;
    }
    o->is_hurried = false;
}

static bool try_cut(struct strike *s, char *client)
{
    json_t *end = testbed_request(s->testbed, "drop-clients --cut --client %s", client);
    bool is_cut = FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE;
    json_decref(end);
    free(client);
    return is_cut;
}

/* Cuts each process of the instance that has a session. Returns false if none was cut. */
static bool cut_processes(struct strike *s)
{
    const struct sampler *o = s->sampler;
    struct map tried = {0};
    bool has_cut = false;
    for (const struct sampled_session *one = o->connected; one < o->connected + o->n_connected; one++) {
        bool is_new = one->instance == s->instance && one->pid && !map_put(&tried, (uint64_t)one->pid, &tried);
        if (is_new) has_cut |= try_cut(s, xasprintf("%ld", (long)one->pid));
    }
    map_free(&tried);

    /* The relays of Apache ZooKeeper can find a single process, although they cannot name its sessions. */
    return has_cut || try_cut(s, xasprintf(SERVICE_PREFIX INSTANCE_NAME, s->instance));
}

static void cut_instance(struct strike *s)
{
    await_turn(s);

    /* A fault for all clients includes the processes that connect later, and needs no knowledge of them. */
    bool cuts_all = s->testbed->options->instances == 1 || count_lasting(s->sampler) == 0;
    if (cuts_all && !testbed_run(s->testbed, "drop-clients all --cut")) return;
    if (!cuts_all && !cut_processes(s)) {
        s->omitted = xstrdup("the connections of one instance cannot be identified");
        return;
    }

    /* The cut also blocks the queries to Apache ZooKeeper, so the expiry is checked afterwards. A server rounds a
     * timeout up to its tick, which is at most half as long. */
    struct expiry e = expiry_begin(s);
    bool is_hidden = cuts_all && s->sampler->has_other_servers && e.n > 0;
    if (is_hidden)
        hold_fault_until(s, e.began_us + (s->sampler->timeout_us * 3 / 2) + TAKEOVER_US);
    else
        await_expiry(s, &e, TAKEOVER_US);

    s->story = cuts_all ? xstrdup("The service") : xasprintf("Instance %d", s->instance);
    add_story(s, xstrdup("reached no server for "), e.began_us);
    if (testbed_run(s->testbed, "heal") && is_hidden) await_expiry(s, &e, 0);
    free(e.sessions);
}

static void freeze_instance(struct strike *s)
{
    await_turn(s);
    testbed_order(s->testbed, "pause", s->instance);
    struct expiry e = expiry_begin(s);
    await_expiry(s, &e, TAKEOVER_US);
    testbed_order(s->testbed, "resume", s->instance);
    add_story(s, xasprintf("Instance %d was paused for ", s->instance), e.began_us);
    free(e.sessions);
}

static void restart_instance(struct strike *s)
{
    testbed_order(s->testbed, "kill", s->instance);
    testbed_order(s->testbed, "start", s->instance);
    s->has_killed = true;
    s->story = xasprintf("Instance %d was killed, and started again at once.", s->instance);
}

/* Returns the keeper process of the instance, or 0 if the instance has ended. */
static pid_t find_live_keeper(struct strike *s)
{
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    char *name = xasprintf(INSTANCE_NAME, s->instance);
    const json_t *service = service_find(cluster_status_in(end).services, name);
    bool is_alive = service && service_state_is_alive(service_state_of(service));
    pid_t keeper = is_alive ? (pid_t)FIELD(service, status_service, keeper) : 0;
    free(name);
    json_decref(end);
    return keeper;
}

/* Stops the instance, and expires the sessions that it has left, because `quick-restart` tries those. */
static void stop_instance(struct strike *s)
{
    struct expiry e = expiry_begin(s);
    testbed_order(s->testbed, "stop", s->instance);
    for (size_t i = 0; i < e.n && e.are_known; i++)
        json_decref(testbed_request(s->testbed, "expire 0x%" PRIx64, (uint64_t)e.sessions[i]));
    free(e.sessions);
}

static void start_without_quorum(struct strike *s)
{
    const struct drill_options *options = s->testbed->options;
    stop_instance(s);
    if (!testbed_run(s->testbed, "kill all")) return;

    struct stand_in stand_in;
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    const struct cluster_status status = cluster_status_in(end);
    stand_in_open(&stand_in, &status, options->instances == 1);
    json_decref(end);

    testbed_order(s->testbed, "start", s->instance);
    int64_t began_us = clock_us(), until_us = began_us + (options->within_ms * US_PER_MS);
    bool has_tried = false;
    for (pid_t keeper; clock_us() < until_us && (keeper = find_live_keeper(s)); excuse_exits(s)) {
        if (!stand_in_serve(&stand_in, keeper, POLL_MS) || has_tried) continue;
        has_tried = true;
        until_us = clock_us() + AFTER_ATTEMPT_US;
    }
    stand_in_close(&stand_in);

    add_story(s, xasprintf("Instance %d was stopped, and started without a quorum, which returned after ", s->instance),
              began_us);
    testbed_run(s->testbed, "start all");
}

static void start_without_name(struct strike *s)
{
    kill_first_server(s);
    if (s->omitted) return;

    stop_instance(s);
    testbed_run(s->testbed, "drop-name down");
    testbed_order(s->testbed, "start", s->instance);
    add_story(s, xasprintf("Its name did not resolve when instance %d was restarted.", s->instance), 0);
}

/* --- the table --- */

/* The last two can end a watch that a cache sets on demand, which the other faults would then not test. */
const struct drill_fault drill_faults[DRILL_FAULTS] = {
    {"leader-dies", "leader dies", "the leader is killed", STRIKES_SERVERS, kill_leader, CAUSE_NOT_CAUGHT,
     .after_absence = CAUSE_SLOW_RECONNECT},
    {"session-expired", "session expired", "each session of the service expires", STRIKES_SERVERS, expire_sessions,
     CAUSE_LOST_SESSION, .after_absence = CAUSE_NO_NEW_SESSION},
    {"quick-restart", "quick restart", "an instance is killed, and starts again while its old session lives",
     STRIKES_PROCESS, restart_instance, CAUSE_OLD_EPHEMERAL, CAUSE_OLD_EPHEMERAL, .needs_real_timeout = true},
    {"rolling-restart", "rolling restart", "the servers restart one by one", STRIKES_SERVERS, restart_servers,
     CAUSE_NOT_CAUGHT, .after_absence = CAUSE_SLOW_RECONNECT},
    {"reply-lost", "reply lost",
     "the reply to a successful write is lost, once for each kind. Without writes, the connections are reset",
     STRIKES_SERVERS, lose_reply, CAUSE_NOT_CAUGHT, CAUSE_SLOW_RECONNECT, .aims = AIMS_AT_WRITE},
    {"request-lost", "request lost", "a request is lost, once for each kind", STRIKES_SERVERS, lose_kind,
     CAUSE_NOT_CAUGHT, CAUSE_SLOW_RECONNECT, .aims = AIMS_AT_REQUEST, .find_obstacle = lacks_kind},
    {"server-down", "server down", "the first server of the connect string stays down", STRIKES_SERVERS,
     kill_first_server, CAUSE_NOT_CAUGHT, .after_absence = CAUSE_NONE},
    {"outage", "outage", "all servers are down for 4/3 of the session timeout plus 2 s", STRIKES_SERVERS,
     kill_all_servers, CAUSE_GAVE_UP, .after_absence = CAUSE_GAVE_UP},
    {"cut-off", "cut off", "an instance reaches no server until 4 s after its session has expired", STRIKES_INSTANCE,
     cut_instance, CAUSE_GAVE_UP, .after_absence = CAUSE_NO_NEW_SESSION},
    {"frozen", "frozen", "an instance is paused until 4 s after its session has expired", STRIKES_INSTANCE,
     freeze_instance, CAUSE_LOST_SESSION, .after_absence = CAUSE_NO_NEW_SESSION},
    {"start-in-outage", "start in outage",
     "an instance is stopped, and starts without a quorum, which returns 3 s after its first attempt to connect",
     STRIKES_PROCESS, start_without_quorum, CAUSE_GAVE_UP, .after_absence = CAUSE_GAVE_UP},
    {"second-outage", "second outage",
     "the sessions expire, and an outage begins at the first request of a new session", STRIKES_SERVERS,
     interrupt_recovery,
     .remedy = "A fault can also interrupt the recovery. Repeat each step that restores a session until it succeeds, "
               "without a limit of attempts, or exit so that the process is restarted.",
     .find_obstacle = lacks_session, .needs_survived = "session-expired", .doubles_within = true},
    {"new-addresses", "new addresses", "with --hostnames: each server restarts with a new address", STRIKES_SERVERS,
     move_servers,
     .remedy = "Pass the names of the servers to the client, and resolve them before each attempt to connect. "
               "go-zookeeper 1.0.4 resolves them only once, so it needs a HostProvider of your own. A JVM caches an "
               "address for 30 s.",
     .needs_hostnames = true},
    {"start-without-name", "start without name",
     "with --hostnames: an instance starts while the first server is down and its name does not resolve",
     STRIKES_PROCESS, start_without_name,
     .remedy = "Use the other servers if one name does not resolve. `Connect` of go-zookeeper 1.0.4 fails instead, so "
               "it needs a HostProvider of your own.",
     .needs_hostnames = true},
    {"znode-changes", "znode changes", "watches on persistent znodes fire, although no data change", STRIKES_SERVERS,
     change_znodes,
     .remedy = "A watch fires only once, and the data can be the same. Set it again with the read after each event.",
     .find_obstacle = lacks_watch, .fires_watches = true},
    {"read-lost", "read lost", "a watch fires and the next read is lost, once for each watched path", STRIKES_SERVERS,
     lose_read,
     .remedy = "A watch that has fired is not restored by a reconnect. Repeat the read that sets it again until that "
               "read succeeds.",
     .aims = AIMS_AT_WATCH, .find_obstacle = lacks_watch, .fires_watches = true},
};

/* Returns the instance that leads, or else the first one with a session. Returns 0 if --skip spares all. */
static int choose_instance(const struct strike *s)
{
    int best = 0, best_rank = 0;
    for (int instance = 1; instance <= s->testbed->options->instances; instance++) {
        int rank = 1;
        for (size_t i = 0; i < s->sampler->n_connected; i++)
            if (s->sampler->connected[i].instance == instance) rank = 2;
        if (instance == s->routine->leader) rank = 3;

        if (rank <= best_rank || !drill_trial_may_strike(s->trial, s->testbed->options, instance)) continue;
        best = instance;
        best_rank = rank;
    }
    return best;
}

/* Returns why the options or the servers prevent each trial of a fault, or NULL. */
static const char *find_lack(const struct drill_fault *fault, const struct sampler *s)
{
    if (fault->needs_hostnames && !s->testbed->options->ensemble.topology.hostnames) return "--hostnames is required";
    if (!fault->find_obstacle) return NULL;

    if (s->has_other_servers) return "only zkserver reports and loses single requests";
    return s->lacks_requests ? "the servers cannot count all requests" : NULL;
}

const char *drill_fault_find_obstacle(const struct drill_fault *fault, const struct sampler *s)
{
    const char *lack = find_lack(fault, s);
    return lack || !fault->find_obstacle ? lack : fault->find_obstacle(s);
}

static const char *find_obstacle(const struct strike *s)
{
    const struct drill_fault *fault = s->trial->fault;
    if (fault->strikes != STRIKES_SERVERS && !s->instance) return "--skip spares each instance";
    return *s->trial->aim ? find_lack(fault, s->sampler) : drill_fault_find_obstacle(fault, s->sampler);
}

void drill_fault_inject(struct strike *s)
{
    if (s->trial->fault->strikes != STRIKES_SERVERS) s->instance = choose_instance(s);
    const char *obstacle = find_obstacle(s);
    if (obstacle)
        s->omitted = xstrdup(obstacle);
    else
        s->trial->fault->inject(s);
}

void drill_fault_revoke_omission(struct strike *s)
{
    add_story(s, xasprintf("The fault was not tried completely: %s.", s->omitted), 0);
    free(s->omitted);
    s->omitted = NULL;
}
