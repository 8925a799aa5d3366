/* Keeps the state of each service from the orders to its keeper and from that keeper's reports. */
#include "launcher/supervisor/services/services.h"

#include <event2/buffer.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/system/sandbox.h"
#include "os/clock.h"

/* A keeper sends SIGKILL after 2 s, so only a keeper that is frozen needs this time. */
enum { KEEPERS_END_WITHIN_S = 8 };

struct service *service_after(const struct supervisor *s, const struct service *after)
{
    struct list *next = after ? after->link.next : s->services.next;
    return next == &s->services ? NULL : (struct service *)next;
}

const char *service_name(const struct service *service)
{
    return FIELD(service->request, keep_request, name);
}

struct service *service_named(const struct supervisor *s, const char *name)
{
    services_each(service, s) if (!service->is_replaced && strcmp(service_name(service), name) == 0) return service;
    return NULL;
}

struct service *service_by_id(const struct supervisor *s, int64_t id)
{
    services_each(service, s) if (service->id == id) return service;
    return NULL;
}

/* Converts a pid of the keeper, which can run in a sandbox. Returns 0 if the process is unknown. */
static pid_t own_pid(const struct service *service, int64_t pid)
{
    if (pid <= 1 || pid > INT32_MAX) return 0;
    return sandbox_outer_pid(FIELD(service->request, keep_request, pid_space), (pid_t)pid);
}

/* --- events --- */

static const json_t *last_event(const struct service *service)
{
    return json_array_get(service->events, json_array_size(service->events) - 1);
}

/* Records and sends an event. Steals the reference to its further fields. */
static void record(struct service *service, enum service_change change, int64_t at_us, json_t *more)
{
    json_t *event = OBJECT(TRACE_SERVICE, (service, service_name(service)), (change, service_change_name(change)),
                           (pid, service->pid));
    json_object_update(event, more);
    json_decref(more);
    send_own(service->of, TRACE_SERVICE, at_us, NO_SERVER, json_incref(event));

    FIELD_SET(event, any_event, t, at_us);
    json_array_append_new(service->events, event);
}

/* The verdict does not need a process that a command has ended, and `every` can end thousands. */
static void forget_ordered_run(struct service *service)
{
    if (!FIELD(last_event(service), TRACE_SERVICE, ordered)) return;

    for (bool was_start = false; !was_start && json_array_size(service->events) > 0;) {
        was_start = service_change_of(last_event(service)) == CHANGE_STARTED;
        json_array_remove(service->events, json_array_size(service->events) - 1);
    }
}

void service_mark(struct service *service, enum service_change change)
{
    record(service, change, clock_us(), json_object());
}

void service_mark_reported(struct service *service, int64_t exited_us)
{
    for (size_t i = 0; i < json_array_size(service->events); i++) {
        json_t *event = json_array_get(service->events, i);
        if (FIELD(event, any_event, t) == exited_us) FIELD_SET(event, listed_exit, reported, true);
    }
}

void service_mark_lasting_failure(struct service *service, const json_t *result)
{
    if (service->lasting_failure) return;
    service->lasting_failure = json_deep_copy(result);
    service->lasting_failure_us = clock_us();
}

static void record_signal(struct service *service, enum service_change change, const char *signal,
                          enum service_state state)
{
    record(service, change, clock_us(), OBJECT(TRACE_SERVICE, (signal, signal)));
    service->state = state;
}

static void cancel_reversion(struct service *service)
{
    event_del(service->reversion);
    service->due_us = 0;
}

/* --- reports --- */

static void take_start(struct service *service, const json_t *report)
{
    json_t *more = service->op ? OBJECT(any_event, (op, service->op)) : json_object();
    service->pid = own_pid(service, FIELD(report, TRACE_SERVICE, pid));
    if (service->state != SERVICE_STOPPING) service->state = SERVICE_RUNNING;
    service->op = 0;
    forget_ordered_run(service);
    record(service, CHANGE_STARTED, FIELD(report, any_event, t), more);
}

static void take_exit(struct service *service, const json_t *report)
{
    bool is_ordered = FIELD(report, TRACE_SERVICE, ordered), restarts = FIELD(report, TRACE_SERVICE, restarts);
    json_t *more = OBJECT(TRACE_SERVICE, (signal, FIELD_OR(report, TRACE_SERVICE, signal, NULL)), (ordered, is_ordered),
                          (restarts, restarts), (output, FIELD_OR(report, TRACE_SERVICE, output, NULL)));
    if (FIELD(report, TRACE_SERVICE, uncounted)) FIELD_SET(more, TRACE_SERVICE, uncounted, true);
    if (FIELD_HAS(report, TRACE_SERVICE, exit))
        FIELD_SET(more, TRACE_SERVICE, exit, FIELD(report, TRACE_SERVICE, exit));
    record(service, CHANGE_EXITED, FIELD(report, any_event, t), more);

    lost_znodes_take_exit(service);
    service->was_forced = FIELD(report, keeper_line, was_forced);
    service->restarts += restarts && !is_ordered;
    if (restarts)
        service->state = SERVICE_STARTING;
    else if (is_ordered)
        service->state = SERVICE_DOWN;
    else
        service->state = service_event_is_crash(last_event(service)) ? SERVICE_CRASHED : SERVICE_EXITED;
}

static void take_refusal(struct service *service, const json_t *report)
{
    cancel_reversion(service);
    service->has_refused = true;
    record_signal(service, CHANGE_REFUSED, FIELD(report, TRACE_SERVICE, signal),
                  service->is_ending ? SERVICE_STOPPING : SERVICE_RUNNING);
}

static void take_report(struct service *service, const json_t *report)
{
    bool is_awaited_result = service->check && FIELD(report, health_result, check) == service->check;
    if (is_awaited_result && !service->health_result) {
        service->health_result = json_deep_copy(report);
        service->has_failed_check = FIELD_OR(report, health_result, exit, EXIT_FAILED) != EXIT_DONE;
        if (!service->has_failed_check) service->check_passed_us = service->check_began_us;
    }

    if (service_change_of(report) == CHANGE_REFUSED) take_refusal(service, report);
    if (service_change_of(report) == CHANGE_STARTED) take_start(service, report);
    if (service_change_of(report) == CHANGE_EXITED) take_exit(service, report);
    if (!FIELD_HAS(report, keeper_line, serial)) return;

    /* An order can find the service between two processes. Then no exit reports its effect. */
    service->answered = FIELD(report, keeper_line, serial);
    bool is_idle = FIELD(report, keeper_line, is_idle) && service_has_answered(service);
    if (is_idle && service_state_is_alive(service->state)) service->state = SERVICE_DOWN;
}

static void take_lines(struct command_client *c)
{
    struct evbuffer *in = bufferevent_get_input(c->wire);
    struct service *service = service_after(c->of, NULL);
    while (service && service->keeper != c) service = service_after(c->of, service);

    size_t len;
    for (char *line; service && (line = evbuffer_readln(in, &len, EVBUFFER_EOL_LF)); free(line)) {
        json_t *report = json_loadb(line, len, 0, NULL);
        take_report(service, report);
        json_decref(report);
    }

    if (evbuffer_get_length(in) > LINE_MOST) evbuffer_drain(in, evbuffer_get_length(in));
    supervisor_end_iteration_soon(c->of);
}

/* --- orders --- */

/* Steals the reference to the further fields of the line. */
static void send_order(struct service *service, enum keeper_order order, json_t *line)
{
    client_send(service->keeper,
                FIELDS_SET(line, keeper_line, (order, keeper_order_name(order)), (serial, ++service->serial)));
}

void service_order(struct service *service, enum keeper_order order, int64_t op)
{
    if (!service->keeper || service->is_ending) return;
    send_order(service, order, json_object());
    if (order == ORDER_SYNC || order == ORDER_RESET_RESTARTS) return;

    cancel_reversion(service);
    service->was_forced = service->has_refused = false;
    service->op = op;
    bool is_alive = service_state_is_alive(service->state);
    switch (order) {
    case ORDER_KILL: record_signal(service, CHANGE_KILLED, "SIGKILL", SERVICE_STOPPING); break;
    case ORDER_STOP: record_signal(service, CHANGE_STOPPED, "SIGTERM", SERVICE_STOPPING); break;
    case ORDER_PAUSE: record_signal(service, CHANGE_PAUSED, "SIGSTOP", SERVICE_PAUSED); break;
    case ORDER_RESUME: record_signal(service, CHANGE_RESUMED, "SIGCONT", SERVICE_RUNNING); break;
    case ORDER_RESTART:
        if (is_alive) record_signal(service, CHANGE_STOPPED, "SIGTERM", SERVICE_STOPPING);
        service->state = SERVICE_STARTING;
        break;
    case ORDER_START: service->state = SERVICE_STARTING; break;
    case ORDER_END:
        service->is_ending = true;
        if (is_alive) service->state = SERVICE_STOPPING;
        break;
    default: abort();
    }
}

bool service_has_answered(const struct service *service)
{
    return !service->keeper || service->answered == service->serial;
}

static void on_reversion(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct service *service = arg;
    service->due_us = 0;

    /* A paused service can have been killed from outside. */
    if (service->state == SERVICE_PAUSED) service_order(service, ORDER_RESUME, 0);
    if (service->state == SERVICE_DOWN || service->state == SERVICE_STOPPING) service_order(service, ORDER_START, 0);
}

void service_revert_after(struct service *service, int64_t ms)
{
    service->due_us = clock_us() + (ms * US_PER_MS);
    event_add(service->reversion, &(struct timeval){.tv_sec = ms / 1000, .tv_usec = (int)(ms % 1000 * 1000)});
}

/* --- checks --- */

bool service_can_check(const struct service *service)
{
    return FIELD(service->request, keep_request, checker) && service->keeper && !service->is_ending;
}

void service_begin_check(struct service *service, int64_t until_us)
{
    send_order(service, ORDER_CHECK, OBJECT(keeper_line, (until_us, until_us)));
    service->check = service->serial;
    service->check_began_us = clock_us();
}

void service_end_check(struct service *service)
{
    if (!service->health_result && service_can_check(service)) send_order(service, ORDER_CANCEL_CHECK, json_object());
    json_decref(service->health_result);
    service->health_result = NULL;
    service->check = 0;
    supervisor_end_iteration_soon(service->of); /* another command can be waiting for its check */
}

/* --- the list --- */

struct service *service_add(struct command_client *keeper, const json_t *request, int64_t at_us)
{
    struct supervisor *s = keeper->of;
    struct service *service = xmalloc(sizeof *service);
    *service = (struct service){.of = s,
                                .id = ++s->service_id,
                                .request = json_deep_copy(request),
                                .spawned_us = at_us,
                                .keeper = keeper,
                                .events = json_array()};
    service->keeper_pid = own_pid(service, FIELD(request, keep_request, pid));
    service->checker_pid = own_pid(service, FIELD(request, keep_request, checker));
    service->reversion = evtimer_new(s->base, on_reversion, service);
    service_sessions_init(service);
    service_znodes_init(service);
    list_append(&s->services, &service->link);

    keeper->take_lines = take_lines;
    service_order(service, ORDER_START, 0);
    return service;
}

static void kill_group(const struct service *service)
{
    if (service->pid > 1 && service_state_is_alive(service->state)) kill(-service->pid, SIGKILL);
}

void service_lose_keeper(struct service *service)
{
    service->keeper = NULL;
    cancel_reversion(service);
    supervisor_end_iteration_soon(service->of);
    if (!service_state_is_alive(service->state)) return;

    /* After an exit, another process can have the number of the group. */
    if (service_change_of(last_event(service)) != CHANGE_EXITED) kill_group(service);
    record(service, CHANGE_LOST, clock_us(), json_object());
    service->state = SERVICE_CRASHED;
}

void service_remove(struct service *service)
{
    list_remove(&service->link);
    service_sessions_free(service);
    event_free(service->reversion);
    service_znodes_free(service);
    json_decref(service->request);
    json_decref(service->events);
    json_decref(service->health_result);
    json_decref(service->lasting_failure);
    free(service);
}

void services_set_final_reset(struct supervisor *s, int64_t at_us)
{
    services_each(service, s)
    {
        if (!service->is_claimed && (!at_us || !service->final_reset_us)) service->final_reset_us = at_us;
    }
}

json_t *service_json(const struct service *service)
{
    char *log = xasprintf("%s/" SERVICE_LOG, service->of->cluster->dir, service_name(service));
    bool has_process = service_state_is_alive(service->state) && service->state != SERVICE_STARTING;
    json_t *row = OBJECT(status_service, (name, service_name(service)), (id, service->id),
                         (state, service_state_name(service->state)), (pid, NULL_UNLESS(has_process, service->pid)),
                         (keeper, service->keeper_pid), (log, log), (restarts, service->restarts),
                         (lazy, FIELD(service->request, keep_request, lazy)),
                         (restart, FIELD(service->request, keep_request, restart)),
                         (ready, FIELD_OR(service->request, keep_request, ready, NULL)));
    free(log);
    FIELD_SET(row, status_service, lost_znodes, lost_znodes_json(service));
    if (FIELD(service->request, keep_request, drilled)) FIELD_SET(row, status_service, drilled, true);
    if (FIELD(service->request, keep_request, checker)) FIELD_SET(row, status_service, checker, service->checker_pid);

    const json_t *last = last_event(service);
    if (service_state_is_alive(service->state) || service_change_of(last) != CHANGE_EXITED) return row;
    if (FIELD_HAS(last, TRACE_SERVICE, exit)) FIELD_SET(row, status_service, exit, FIELD(last, TRACE_SERVICE, exit));
    return FIELD_SET(row, status_service, signal, FIELD_OR(last, TRACE_SERVICE, signal, NULL));
}

json_t *services_json(const struct supervisor *s)
{
    json_t *all = NULL;
    services_each(service, s)
    {
        if (service->is_replaced) continue;
        if (!all) all = json_array();
        json_array_append_new(all, service_json(service));
    }
    return all;
}

char *service_missing(const struct supervisor *s, const char *name)
{
    json_t *all = services_json(s);
    char *text = service_missing_text(all, name);
    json_decref(all);
    return text;
}

/* --- the end of the supervisor --- */

bool services_end_iteration(struct supervisor *s)
{
    if (!s->ending) return false;

    bool has_keeper = false;
    services_each(service, s)
    {
        service_order(service, ORDER_END, 0);
        has_keeper |= service->keeper != NULL;
    }
    if (has_keeper) event_base_loopexit(s->base, &(struct timeval){.tv_sec = KEEPERS_END_WITHIN_S});
    return has_keeper;
}

void services_close(struct supervisor *s)
{
    services_each(service, s) if (service->keeper) kill_group(service);
    kept_sessions_close(s);
}
