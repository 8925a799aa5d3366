/* Polls the sessions of a service, or its condition, and then its check, until it is ready, exits or cannot connect. */
#include "launcher/testing/services/service_ready.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/services.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/services/service_check.h"
#include "launcher/testing/services/service_evidence.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"

enum {
    SETTLED_US = 300 * US_PER_MS,     /* without a change of its ephemeral znodes and watches */
    UNSETTLED_US = 2000 * US_PER_MS,  /* after the first session, for a service that keeps changing them */
    CHECK_MOST_US = 1000 * US_PER_MS, /* for one check of the condition, so that an exit ends the wait soon */
    POLL_PAUSE_MS = 15
};

enum ready_state { READY_NOT_YET, READY_NOW, READY_BLOCKED, READY_ENDED };

struct readiness {
    struct cluster_handle *ensemble;
    const struct ready_wait *wait;
    int64_t until_us;
    json_t *listing;
    const json_t *service; /* in the listing; NULL if the cluster has stopped */

    struct ready_condition condition; /* parsed is NULL without --ready */
    char *unmet;                      /* why it is false or unknown, or NULL */
    bool needs_session, has_check;
    enum ready_state state;
    bool is_over; /* the wait has ended; with READY_NOT_YET, it has failed if there was anything to wait for */
    bool is_reported;

    /* The present process. */
    int64_t pid;
    struct map crashed; /* the sessions before a start by --restart; empty if there was none */
    int64_t first_session_us, changed_us;
    uint64_t digest; /* of its ephemeral znodes and watches */
    struct service_check check;

    bool has_other_servers; /* they record no session, so a brief one can be missed */
    bool is_blind;          /* the processes of sessions are unknown */
    bool has_any_session;   /* any client has opened a session meanwhile, even a command of the launcher */
    char *unlisted;         /* the error if a server has not listed its clients at the last poll, or NULL */
    char *foreign;          /* names a process outside of the service that has opened a session meanwhile, or NULL */
};

bool ready_condition_parse(struct ready_condition *c, const char *text, char **why)
{
    *c = (struct ready_condition){0};
    const char *wrong = words_split(&c->words, text);
    if (wrong)
        *why = xstrdup(wrong);
    else
        c->parsed =
            condition_parse((int)c->words.count, c->words.list, (struct condition_options){.is_awaited = true}, why);
    return c->parsed != NULL;
}

void ready_condition_free(struct ready_condition *c)
{
    if (c->parsed) condition_free(c->parsed);
    words_free(&c->words);
}

/* --- sessions --- */

/* The clients of the ensemble at one moment. It must not be moved. */
struct client_census {
    json_t *end;
    struct cluster_status status;
    struct sessions sessions;
    struct request_counts counts;
    struct map pids; /* session -> the pid of its last known process, as a pointer; 1 if that is unknown */
};

static void census_add(struct client_census *c, int64_t session, int64_t pid)
{
    if (usage_list_of(&c->counts.own, session).n > 0 || (!pid && map_get(&c->pids, (uint64_t)session))) return;
    map_put(&c->pids, (uint64_t)session, (void *)(uintptr_t)(pid ? pid : 1)); /* NOLINT(performance-no-int-to-ptr) */
}

static void census_read(struct client_census *c, struct cluster_handle *ensemble)
{
    *c = (struct client_census){.end = cluster_handle_status(ensemble)};
    c->status = cluster_status_in(c->end);
    sessions_read(&c->sessions, &ensemble->cluster, &c->status);
    request_counts_read_clients(&c->counts, ensemble->cluster.dir);

    /* In a sandbox, a second record follows with the inner pid. The records of the ancestors have the outer one. */
    connections_each(connection, &c->sessions) census_add(c, connection->session, connection->pid);
    usage_each(process, &c->counts.processes) {
        bool is_inner = process > c->counts.processes.items && process[-1].session == process->session &&
                        slice_equal(process[-1].text, process->text) && process->number < process[-1].number;
        if (!is_inner) census_add(c, process->session, process->number);
    }
    usage_each(item, &c->counts.requests) census_add(c, item->session, 0);
}

static void census_free(struct client_census *c)
{
    map_free(&c->pids);
    request_counts_free(&c->counts);
    sessions_free(&c->sessions);
    json_decref(c->end);
}

void ready_list_sessions(struct map *earlier, struct cluster_handle *ensemble)
{
    struct client_census c;
    census_read(&c, ensemble);
    usage_each(item, &c.sessions.live) census_add(&c, item->session, 0);
    usage_each(item, &c.counts.own) map_put(&c.pids, (uint64_t)item->session, (void *)1);
    *earlier = c.pids;
    c.pids = (struct map){0};
    census_free(&c);
}

static uint64_t digest_of(const struct usage_list *list, int64_t session)
{
    uint64_t digest = 0;
    const struct usage_list owned = usage_list_of(list, session);
    usage_each(item, &owned)
        digest += hash_bytes(hash_u64((uint64_t)(session + item->type)), item->text.p, (size_t)item->text.len);
    return digest;
}

/* Returns "process 4711 (java)", which the caller frees. */
static char *process_text(const struct client_census *c, int64_t pid)
{
    const char *name = "unknown";
    connections_each(connection, &c->sessions)
        if (connection->pid == pid) name = connection->process;
    usage_each(process, &c->counts.processes)
        if (process->number == pid) name = (const char *)process->text.p;

    struct bytes b = {0};
    bytes_printf(&b, "process %" PRId64 " (", pid);
    line_put(&b, name, strlen(name));
    bytes_u8(&b, ')');
    return bytes_text(&b);
}

/* Looks at the new sessions of the service. A session whose process is unknown counts as one of them. */
static void look_at_sessions(struct readiness *r, const struct client_census *c)
{
    char *keeper = xasprintf("%" PRId64, FIELD(r->service, status_service, keeper));
    struct client_processes own =
        client_processes_find((struct client_word){CLIENT_BY_PROCESS, keeper}, &c->sessions, &c->counts);

    const struct map *earlier = r->crashed.count ? &r->crashed : r->wait->earlier;
    usage_each(item, &c->counts.own) r->has_any_session |= !map_get(earlier, (uint64_t)item->session);

    bool has_session = false;
    uint64_t digest = 0;
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&c->pids, &at));) {
        int64_t session = (int64_t)slot->key, pid = (int64_t)(uintptr_t)slot->value;
        const void *before = map_get(earlier, slot->key);
        r->has_any_session |= !before;
        bool is_known = pid > 1;
        if (is_known && !client_processes_contain(&own, pid, "")) {
            if (!before && !r->foreign) r->foreign = process_text(c, pid);
            continue;
        }

        /* A new process can resume the session of an earlier one. */
        bool is_new = !before || (is_known && before != slot->value);
        r->needs_session |= is_known && !is_new && r->condition.parsed;
        if (!is_new) continue;

        has_session = true;
        digest += digest_of(&c->sessions.ephemerals, session) + digest_of(&c->sessions.watches, session);
    }

    int64_t now_us = clock_us();
    if (has_session && !r->first_session_us) r->first_session_us = r->changed_us = now_us;
    if (digest != r->digest) r->changed_us = now_us;
    r->digest = digest;
    r->has_other_servers = c->counts.uncounted.n > 0;
    r->is_blind = r->has_other_servers || c->status.voters > (int64_t)c->status.n || platform_clients_problem();
    free(r->unlisted);
    r->unlisted = r->has_other_servers ? sessions_problem(&c->sessions) : NULL;
    client_processes_free(&own);
    free(keeper);
}

static bool has_settled(const struct readiness *r)
{
    int64_t now_us = clock_us();
    if (!r->first_session_us) return false;

    /* A new server of Apache ZooKeeper can need a second for its first write. */
    bool may_be_first_write = r->has_other_servers && !r->digest;
    bool is_still = now_us >= r->changed_us + SETTLED_US && !may_be_first_write;
    return is_still || now_us >= r->first_session_us + UNSETTLED_US;
}

/* --- one poll --- */

static bool condition_holds(struct readiness *r)
{
    struct assertion a = {0};
    char *why = NULL;
    int exit = condition_check(r->condition.parsed, r->wait->globals, clock_us() + CHECK_MOST_US, &a, &why);
    bool holds = exit == EXIT_DONE && a.holds;
    int64_t extended_us = r->wait->until_us + (a.former_owner_ms * US_PER_MS);
    if (r->wait->has_default_limit && extended_us > r->until_us) r->until_us = extended_us;

    free(r->unmet);
    r->unmet = exit == EXIT_DONE && !holds ? assertion_failure(&a) : why;
    assertion_free(&a);
    return holds;
}

static void read_service(struct readiness *r)
{
    json_t *ids = json_pack("[I]", (json_int_t)r->wait->id);
    json_decref(r->listing);
    r->listing = services_list(r->ensemble, ids);
    r->service = json_array_get(FIELD(r->listing, result_line, services), 0);
    json_decref(ids);
}

static enum ready_state look(struct readiness *r)
{
    read_service(r);
    if (!r->service) return READY_ENDED;

    /* The sessions of a process that has crashed do not count for the next one. */
    enum service_state state = service_state_of(r->service);
    if (state == SERVICE_STARTING) {
        if (r->pid) map_free(&r->crashed);
        if (r->pid) ready_list_sessions(&r->crashed, r->ensemble);
        r->pid = r->first_session_us = 0;
        service_check_clear(&r->check);
        return READY_NOT_YET;
    }
    if (r->pid != FIELD(r->service, status_service, pid)) service_check_clear(&r->check);
    r->pid = FIELD(r->service, status_service, pid);

    struct client_census c;
    census_read(&c, r->ensemble);
    look_at_sessions(r, &c);
    bool is_blocked = access_for_new_session(&c.status, NULL) != ACCESS_OPEN;
    census_free(&c);

    if (!service_state_is_alive(state)) return READY_ENDED;
    if (is_blocked && !r->first_session_us) return READY_BLOCKED;

    bool is_up = (!r->needs_session || has_settled(r)) && (!r->condition.parsed || condition_holds(r));
    if (!r->has_check) return is_up ? READY_NOW : READY_NOT_YET;

    if (is_up || r->check.is_running) service_check_poll(&r->check, &r->ensemble->cluster, r->wait->id, r->until_us);
    if (is_up && r->check.state == HEALTH_PASSED) return READY_NOW;
    return is_blocked ? READY_BLOCKED : READY_NOT_YET;
}

/* Records the result for the present process. Returns false if that has just exited. */
static bool mark(const struct readiness *r, enum ready_state state)
{
    /* A lazy service that has waited only for its check owes no session. */
    if (state == READY_BLOCKED && !r->needs_session && !r->condition.parsed) return true;

    json_t *request = OBJECT(mark_service_request, (cmd, "mark-service"), (id, r->wait->id), (pid, r->pid),
                             (blocked, state == READY_BLOCKED));
    json_t *end = cluster_handle_request(r->ensemble, request, NULL);
    bool is_done = FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE;
    json_decref(end);
    return is_done;
}

/* --- results --- */

static void add_note(json_t *end, struct bytes *line)
{
    const char *earlier = FIELD(end, result_line, note);
    char *note = xasprintf("%s%s%s", earlier, *earlier ? "\n" : "", bytes_text(line));
    FIELD_SET(end, result_line, note, note);
    free(note);
}

static void report_end(struct readiness *r, json_t *end)
{
    const json_t *events = FIELD(r->service, status_service, events);
    const json_t *exit = json_array_get(events, json_array_size(events) - 1);
    struct bytes b = {0};
    service_put_event(&b, exit);

    bool is_unmet = r->condition.parsed && !condition_holds(r);
    bool has_finished = service_state_of(r->service) == SERVICE_EXITED && !is_unmet;
    service_check_clear(&r->check);
    if (has_finished && r->has_check) service_check_once(&r->check, &r->ensemble->cluster, r->wait->id, r->until_us);

    /* A program that has printed its usage looks like a finished job, unless it has had a session or has a check.
     * A session of any process suffices, because a job can write through `import` or a proxy. */
    bool lacks_session = !r->first_session_us && !r->condition.parsed && r->needs_session;
    bool has_done_nothing = has_finished && lacks_session && !r->has_check && !r->is_blind && !r->has_any_session;

    if (has_finished && !has_done_nothing && r->check.state != HEALTH_FAILED) {
        if (lacks_session && !r->has_other_servers)
            talk_warning(NULL, "%s, and has had no session%s. If that is intended, use --lazy", bytes_text(&b),
                         r->has_any_session ? " of its own, although a session has opened meanwhile" : "");
        add_note(end, &b);
    } else {
        /* The shell's codes for a missing program also cover a missing interpreter. */
        int64_t code = FIELD(exit, TRACE_SERVICE, exit);
        bytes_printf(&b, has_done_nothing ? " before it opened a session." : " before it was ready.");
        service_put_output(&b, r->service, exit);
        if (has_done_nothing)
            bytes_printf(&b, "\nCheck its arguments. If the service may finish without a session, %s --lazy",
                         service_advice_verb(r->service));
        if (service_state_of(r->service) == SERVICE_CRASHED) service_put_crash_advice(&b, r->service, exit);
        if (r->check.state == HEALTH_FAILED) {
            bytes_printf(&b, "\nAfter that exit, ");
            service_check_put_failure(&b, &r->check);
        }
        result_add_failure(end, code == EXIT_NO_COMMAND || code == EXIT_NO_EXEC ? (int)code : EXIT_FAILED,
                           bytes_text(&b));

        json_t *request = OBJECT(mark_service_request, (cmd, "mark-service"), (id, r->wait->id),
                                 (reported_us, FIELD(exit, any_event, t)));
        json_decref(cluster_handle_request(r->ensemble, request, NULL));
    }
    bytes_free(&b);
}

static void report_timeout(const struct readiness *r, json_t *end)
{
    const char *name = FIELD(r->service, status_service, name);
    struct bytes b = {0};
    bool has_failed_check = !r->unmet && r->check.result && r->check.state != HEALTH_PASSED;
    bool lacks_session = !r->unmet && !has_failed_check && !r->first_session_us;
    bool has_timed_out = clock_us() >= r->until_us;
    bytes_printf(&b, "%sservice %s ", has_timed_out ? "timeout: " : "", name);
    if (r->unmet) {
        bytes_printf(&b, "is not ready: %s.", r->unmet);
    } else if (has_failed_check) {
        bytes_printf(&b, "is not ready: ");
        service_check_put_failure(&b, &r->check);
        bytes_printf(&b, "\nThe service has not exited.");
    } else if (lacks_session && r->unlisted) {
        bytes_printf(&b, "may or may not have a session: %s. --ready and --lazy need no such list.", r->unlisted);
        lacks_session = false;
    } else {
        bytes_printf(&b, lacks_session ? "has not opened a session." : "is still changing its znodes or watches.");
    }
    service_put_output(&b, r->service, NULL);

    if (lacks_session && r->foreign)
        bytes_printf(&b,
                     "\nnote: %s has opened a session meanwhile, but it does not descend from the command. If a daemon "
                     "starts your program, as Gradle or Docker does, start the program directly, or use --ready",
                     r->foreign);
    if (lacks_session)
        bytes_printf(&b,
                     "\nCheck that it connects to $ZOOKEEPER_CONNECT. If it connects only on demand, %s --lazy. If it "
                     "needs more time, use --timeout",
                     service_advice_verb(r->service));
    result_add_failure(end, has_timed_out ? EXIT_TIMEOUT : EXIT_FAILED, bytes_text(&b));
    bytes_free(&b);
    if (!r->wait->stops_at_timeout) return;

    json_t *request = OBJECT(target_request, (cmd, "kill"));
    json_object_set_new(request, FIELD_KEY(target_request, target), json_sprintf(SERVICE_PREFIX "%s", name));
    json_decref(cluster_handle_request(r->ensemble, request, NULL));
}

static void report_start(const struct readiness *r, enum ready_state state, json_t *end)
{
    struct bytes b = {0};
    bytes_printf(&b, "service %s (pid %" PRId64 ") ", FIELD(r->service, status_service, name), r->pid);
    if (state == READY_NOW) {
        bytes_printf(&b, "is ready after ");
        put_duration(&b, clock_us() - r->wait->globals->started_us);
    } else {
        bytes_printf(&b, "has started%s", state == READY_BLOCKED ? ", but a fault prevents its session" : "");
    }
    add_note(end, &b);
    bytes_free(&b);
}

static bool has_wait(const struct readiness *r)
{
    return r->needs_session || r->condition.parsed || r->has_check;
}

static void readiness_begin(struct readiness *r, json_t *end)
{
    read_service(r);

    char *why = NULL;
    const char *ready = FIELD(r->service, status_service, ready);
    if (*ready) ready_condition_parse(&r->condition, ready, &why);
    free(why);
    r->needs_session = !r->condition.parsed && !FIELD(r->service, status_service, lazy);
    r->has_check = FIELD_HAS(r->service, status_service, checker);
    const json_t *events = FIELD(r->service, status_service, events);
    r->pid = FIELD(json_array_get(events, json_array_size(events) - 1), TRACE_SERVICE, pid);
    r->is_over = !has_wait(r) || !r->service;

    if (FIELD(r->service, status_service, was_forced)) {
        struct bytes note = {0};
        service_put_forced(&note, FIELD(r->service, status_service, name));
        note.len--; /* the line feed */
        add_note(end, &note);
        bytes_free(&note);
    }
}

static void readiness_poll(struct readiness *r)
{
    r->state = look(r);
    if ((r->state == READY_NOW || r->state == READY_BLOCKED) && !mark(r, r->state)) r->state = READY_NOT_YET;

    /* The limit also ends a running check, whose output is needed. */
    bool has_timed_out = clock_us() >= r->until_us && !r->check.is_running;
    r->is_over = r->state != READY_NOT_YET || has_timed_out || r->check.state == HEALTH_FAILED;
}

static void readiness_report(struct readiness *r, json_t *end)
{
    if (!r->service)
        result_add_failure(end, EXIT_FAILED, FIELD_OR(r->listing, result_line, error, "the cluster has stopped"));
    else if (r->state == READY_ENDED)
        report_end(r, end);
    else if (r->state == READY_NOT_YET && has_wait(r))
        report_timeout(r, end);
    else
        report_start(r, r->state, end);

    json_t *row = json_deep_copy(r->service);
    service_drop_private_fields(row);
    FIELD_SET(end, ready_result, service, row);
}

static void readiness_free(struct readiness *r)
{
    ready_condition_free(&r->condition);
    json_decref(r->listing);
    map_free(&r->crashed);
    service_check_clear(&r->check);
    free(r->unlisted);
    free(r->foreign);
    free(r->unmet);
}

/* Returns true if a service whose own wait is over has exited, although it must keep running. */
static bool has_left(struct readiness *r)
{
    if (!r->wait->must_keep_running) return false;

    read_service(r);
    enum service_state state = r->service ? service_state_of(r->service) : SERVICE_RUNNING;
    bool is_accepted = state == SERVICE_EXITED && FIELD(r->service, status_service, lazy);
    return !service_state_is_alive(state) && !is_accepted;
}

void services_await_ready(struct cluster_handle *ensemble, const struct ready_wait *waits, size_t n, json_t *end)
{
    struct readiness *all = xcalloc(n, sizeof *all);
    for (size_t i = 0; i < n; i++) {
        all[i] = (struct readiness){.ensemble = ensemble, .wait = &waits[i], .until_us = waits[i].until_us};
        readiness_begin(&all[i], end);
    }
    if (!all[0].is_over)
        progress_begin("waiting until service %s is ready", FIELD(all[0].service, status_service, name));

    /* `end` can contain the failure of an earlier wait. */
    size_t n_errors = json_array_size(FIELD(end, result_line, error_lines));
    for (size_t n_left = n; n_left > 0;) {
        int64_t began_us = clock_us();
        for (struct readiness *r = all; r < all + n && n_left > 0; r++) {
            if (r->is_reported && has_left(r)) n_left = 0;
            if (r->is_reported) continue;
            if (!r->is_over) readiness_poll(r);
            if (!r->is_over) continue;

            progress_end();
            readiness_report(r, end);
            r->is_reported = true;
            n_left = json_array_size(FIELD(end, result_line, error_lines)) > n_errors ? 0 : n_left - 1;
        }

        /* The pause leaves at least half of the time to the services. */
        int64_t took_ms = (clock_us() - began_us) / US_PER_MS;
        if (n_left > 0) poll(NULL, 0, took_ms > POLL_PAUSE_MS ? (int)took_ms : POLL_PAUSE_MS);
    }

    for (size_t i = 0; i < n; i++) readiness_free(&all[i]);
    free(all);
}
