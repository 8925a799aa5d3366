/* Injects the faults of `drill` with the commands that a test would use. */
#include "launcher/tools/drill/drill_faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/outcome.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"
#include "launcher/tools/drill/stand_in.h"
#include "os/clock.h"

enum {
    WITHOUT_SESSION_US = 5 * US_PER_S, /* the duration of a long fault if no session can expire */
    BEYOND_TIMEOUT_US = 1 * US_PER_S,  /* an outage lasts this much longer than the session timeout */
    TAKEOVER_US = 500 * US_PER_MS,     /* after an expiry, for another instance to react before the fault ends */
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

/* Sets the story to a text, the time since a moment, and a period. Takes ownership of the text. */
static void set_timed_story(struct strike *s, char *text, int64_t since_us)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s ", text);
    put_duration(&b, clock_us() - since_us);
    bytes_printf(&b, ".");
    s->story = bytes_text(&b);
    free(text);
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
    if (may_be_spared)
        s->story = xasprintf("zoo%s, the first server of the connect string, was killed and stayed down.", target);
    if (!may_be_spared || !kill_one(s, target))
        s->omitted = xasprintf("the ensemble has no quorum without zoo%s", target);
    free(target);
}

static void kill_all_servers(struct strike *s)
{
    if (!testbed_run(s->testbed, "kill all")) return;

    int64_t began_us = clock_us();
    hold_fault_until(
        s, began_us + (count_lasting(s->sampler) ? s->sampler->timeout_us + BEYOND_TIMEOUT_US : WITHOUT_SESSION_US));
    set_timed_story(s, xstrdup("All servers were down for"), began_us);
    testbed_run(s->testbed, "start all");
}

/* --- connections and sessions --- */

static void expire_sessions(struct strike *s)
{
    if (count_lasting(s->sampler) == 0) {
        s->omitted = xstrdup("the service has no session that lasts");
        return;
    }

    /* The session can have ended since the last look. */
    json_t *end = testbed_request(s->testbed, "expire --all");
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) != EXIT_DONE)
        s->omitted = xstrdup(FIELD_OR(end, result_line, error, "the ensemble has stopped"));
    json_decref(end);
    s->story = xstrdup("Each session of the service was expired.");
}

static void lose_reply(struct strike *s)
{
    if (s->sampler->has_other_servers) {
        s->omitted = xstrdup("only zkserver can lose a reply");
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
    s->story = xstrdup("No regular write could lose its reply, so the connections were reset.");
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

static void await_expiry(struct strike *s, const struct expiry *e)
{
    int64_t until_us = e->began_us + s->sampler->timeout_us + EXPIRY_LATE_US;
    while (!has_expired(s->sampler, e) && clock_us() < until_us && sampler_look(s->sampler)) excuse_exits(s);

    /* If the sessions are unknown, the instance may have none. */
    if (e->are_known && !has_expired(s->sampler, e))
        s->omitted = xasprintf("a session of instance %d did not expire", s->instance);
    hold_fault_until(s, e->n > 0 ? clock_us() + TAKEOVER_US : e->began_us + WITHOUT_SESSION_US);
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
    /* A fault for all clients includes the processes that connect later, and needs no knowledge of them. */
    bool cuts_all = s->testbed->options->instances == 1 || count_lasting(s->sampler) == 0;
    if (cuts_all && !testbed_run(s->testbed, "drop-clients all --cut")) return;
    if (!cuts_all && !cut_processes(s)) {
        s->omitted = xstrdup("the connections of one instance cannot be identified");
        return;
    }

    /* That fault also cuts the looks at Apache ZooKeeper, so the expiry is checked afterwards. A server rounds a
     * timeout up to its tick, which is at most half as long. */
    struct expiry e = expiry_begin(s);
    bool is_hidden = cuts_all && s->sampler->has_other_servers && e.n > 0;
    if (is_hidden)
        hold_fault_until(s, e.began_us + (s->sampler->timeout_us * 3 / 2) + BEYOND_TIMEOUT_US);
    else
        await_expiry(s, &e);

    char *who = cuts_all ? xstrdup("The service") : xasprintf("Instance %d", s->instance);
    set_timed_story(s, xasprintf("%s reached no server for", who), e.began_us);
    if (testbed_run(s->testbed, "heal") && is_hidden) await_expiry(s, &e);
    free(who);
    free(e.sessions);
}

static void freeze_instance(struct strike *s)
{
    testbed_order(s->testbed, "pause", s->instance);
    struct expiry e = expiry_begin(s);
    await_expiry(s, &e);
    testbed_order(s->testbed, "resume", s->instance);
    set_timed_story(s, xasprintf("Instance %d was paused for", s->instance), e.began_us);
    free(e.sessions);
}

static void restart_instance(struct strike *s)
{
    testbed_order(s->testbed, "kill", s->instance);
    testbed_order(s->testbed, "start", s->instance);
    s->has_killed = true;
    s->story = xasprintf("Instance %d was killed, and started again at once.", s->instance);
}

static bool is_instance_alive(struct strike *s)
{
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    char *name = xasprintf(INSTANCE_NAME, s->instance);
    const json_t *service = service_find(cluster_status_in(end).services, name);
    bool is_alive = service && service_state_is_alive(service_state_of(service));
    free(name);
    json_decref(end);
    return is_alive;
}

static void start_without_quorum(struct strike *s)
{
    const struct drill_options *options = s->testbed->options;
    testbed_order(s->testbed, "stop", s->instance);
    if (!testbed_run(s->testbed, "kill all")) return;

    struct stand_in stand_in;
    json_t *end = cluster_handle_status(&s->testbed->ensemble);
    const struct cluster_status status = cluster_status_in(end);
    stand_in_open(&stand_in, &status, options->instances == 1);
    json_decref(end);

    testbed_order(s->testbed, "start", s->instance);
    int64_t began_us = clock_us(), until_us = began_us + (options->within_ms * US_PER_MS);
    for (bool has_tried = false; clock_us() < until_us && is_instance_alive(s); excuse_exits(s)) {
        if (!stand_in_serve(&stand_in, POLL_MS) || has_tried) continue;
        has_tried = true;
        until_us = clock_us() + AFTER_ATTEMPT_US;
    }
    stand_in_close(&stand_in);

    set_timed_story(
        s, xasprintf("Instance %d was stopped, and started without a quorum, which returned after", s->instance),
        began_us);
    testbed_run(s->testbed, "start all");
}

/* --- the table --- */

const struct drill_fault drill_faults[DRILL_FAULTS] = {
    {"leader-dies", "leader dies", "the leader is killed", STRIKES_SERVERS, kill_leader, CAUSE_NOT_CAUGHT,
     CAUSE_SLOW_RECONNECT},
    {"session-expired", "session expired", "each session of the service expires", STRIKES_SERVERS, expire_sessions,
     CAUSE_LOST_SESSION, CAUSE_NO_NEW_SESSION},
    {"quick-restart", "quick restart", "an instance is killed, and starts again while its old session lives",
     STRIKES_PROCESS, restart_instance, CAUSE_OLD_EPHEMERAL, CAUSE_OLD_EPHEMERAL},
    {"rolling-restart", "rolling restart", "the servers restart one by one", STRIKES_SERVERS, restart_servers,
     CAUSE_NOT_CAUGHT, CAUSE_SLOW_RECONNECT},
    {"reply-lost", "reply lost", "the reply to a write is lost. Without regular writes, the connections are reset",
     STRIKES_SERVERS, lose_reply, CAUSE_NOT_CAUGHT, CAUSE_SLOW_RECONNECT},
    {"server-down", "server down", "the first server of the connect string stays down", STRIKES_SERVERS,
     kill_first_server, CAUSE_NOT_CAUGHT, CAUSE_NONE},
    {"outage", "outage", "all servers are down for longer than the session timeout", STRIKES_SERVERS, kill_all_servers,
     CAUSE_GAVE_UP, CAUSE_GAVE_UP},
    {"cut-off", "cut off", "an instance reaches no server until its session has expired", STRIKES_INSTANCE,
     cut_instance, CAUSE_GAVE_UP, CAUSE_NO_NEW_SESSION},
    {"frozen", "frozen", "an instance is paused until its session has expired", STRIKES_INSTANCE, freeze_instance,
     CAUSE_LOST_SESSION, CAUSE_NO_NEW_SESSION},
    {"start-in-outage", "start in outage",
     "an instance is stopped, and starts without a quorum, which returns 3 s after its first attempt to connect",
     STRIKES_PROCESS, start_without_quorum, CAUSE_GAVE_UP, CAUSE_GAVE_UP},
};

const struct drill_fault *drill_fault_named(const char *name)
{
    for (size_t i = 0; i < DRILL_FAULTS; i++)
        if (strcmp(drill_faults[i].name, name) == 0) return &drill_faults[i];
    return NULL;
}

/* Returns the instance that leads, or else the first one with a session. */
static int choose_instance(const struct strike *s)
{
    if (s->routine->leader) return s->routine->leader;

    int first = 0;
    for (size_t i = 0; i < s->sampler->n_connected; i++) {
        int instance = s->sampler->connected[i].instance;
        if (instance && (!first || instance < first)) first = instance;
    }
    return first ? first : 1;
}

void drill_fault_inject(const struct drill_fault *fault, struct strike *s)
{
    if (fault->strikes != STRIKES_SERVERS) s->instance = choose_instance(s);
    fault->inject(s);
}
