/* The requests about the services of `spawn`:
 *
 *   keep            a keeper registers its service. The operation lasts as long as that keeper
 *   kill, stop, start, restart, pause, resume, if the target is service:NAME
 *   services        lists all services with their events, after each keeper has reported its exits
 *   reset-restarts  does the same, after each keeper has reset the count of --restart
 *   end-services    ends services, and lists them for the last time
 *   mark-service    records that a service is ready, that a fault prevents its session, that its exit was reported,
 *                   or that its check has failed between a fault and `reset`
 *   kept-sessions   lists the evidence about the sessions of all services (services/kept_sessions.h)
 *   test-continues  records a `wait` or `assert` about clients or znodes, so that no earlier `reset` is final
 *   check-service   runs the check of a service once. The check is cancelled if the command leaves */
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/services/services.h"

/* --- keep --- */

/* Returns the service that has the same log, or NULL. Some file systems ignore the case of letters. */
static struct service *find_namesake(const struct supervisor *s, const char *name)
{
    services_each(service, s) if (!service->is_replaced && strcasecmp(service_name(service), name) == 0) return service;
    return NULL;
}

/* Ends the keeper of the oldest service without a process, if the limit needs that. Returns false if all are running.
 */
static bool make_room(const struct supervisor *s)
{
    struct service *idle = NULL;
    size_t n = 0;
    services_each(service, s)
    {
        if (!service->keeper || service->is_ending) continue;
        if (!idle && !service_state_is_alive(service->state) && !service->due_us) idle = service;
        n++;
    }

    if (n < SERVICES_MOST) return true;
    if (idle) service_order(idle, ORDER_END, 0);
    return idle != NULL;
}

static bool begin_keep(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const char *name = FIELD(request, keep_request, name);
    char *problem = service_name_problem(name);
    if (problem) return op_refuse(o, EXIT_USAGE, problem);

    struct service *former = find_namesake(s, name);
    if (former && service_state_is_alive(former->state))
        return op_refuse(o, EXIT_REFUSED,
                         xasprintf("service %s is already running; choose another name, or stop it first: %s",
                                   service_name(former),
                                   op_advise(o, "stop " SERVICE_PREFIX "%s", service_name(former))));

    if (former) service_order(former, ORDER_END, 0);
    if (!make_room(s))
        return op_refuse(
            o, EXIT_REFUSED,
            xasprintf("%d services are running, which is the limit; stop one of them first", SERVICES_MOST));
    if (former) former->is_replaced = true;

    s->is_disturbed = true;
    *(struct service **)o->state = service_add(o->client, request, o->since_us);
    return true;
}

static void drop_keep(struct op *o)
{
    struct service *service = *(struct service **)o->state;
    if (service) service_lose_keeper(service);
}

/* --- the commands for processes --- */

struct signalling {
    int64_t ids[SERVICES_MOST];
    size_t n;
};

static bool names_service(const json_t *request)
{
    return target_has_service(FIELD(request, target_request, target));
}

/* Returns the option of a request that only servers support, or NULL. */
static const char *option_for_servers(const struct op *o, const json_t *request)
{
    for (const struct option_row *p = o->fault->verb.params; p && p->name; p++) {
        json_t *given = json_object_get(request, p->key), *preset = param_preset(p);
        bool is_set = given && !json_equal(given, preset);
        json_decref(preset);
        if (is_set) return p->name;
    }
    return NULL;
}

/* Returns why the state of the service does not allow the order, which the caller frees; NULL if it does. */
static char *state_problem(const struct service *service, enum keeper_order order)
{
    if (!service->keeper || service->is_ending)
        return xasprintf("service %s has ended; `spawn` starts it again", service_name(service));

    bool is_allowed = true;
    if (order == ORDER_KILL || order == ORDER_STOP) is_allowed = service_state_is_alive(service->state);
    if (order == ORDER_PAUSE) is_allowed = service->state == SERVICE_RUNNING;
    if (order == ORDER_RESUME) is_allowed = service->state == SERVICE_PAUSED;
    if (is_allowed) return NULL;

    json_t *row = service_json(service);
    char *state = service_state_text(row);
    char *text =
        xasprintf("cannot %s service %s: its state is %s", keeper_order_name(order), service_name(service), state);
    free(state);
    json_decref(row);
    return text;
}

/* Adds a service to the targets. Returns NULL, or an error message that the caller frees. */
static char *choose(struct op *o, const char *name)
{
    struct signalling *targets = o->state;
    const struct service *service = service_named(o->supervisor, name);
    if (!service) return service_missing(o->supervisor, name);

    for (size_t i = 0; i < targets->n; i++)
        if (targets->ids[i] == service->id) return NULL;
    char *problem = state_problem(service, keeper_order_named(o->name));
    if (!problem) targets->ids[targets->n++] = service->id;
    return problem;
}

static bool begin_signal(struct op *o, const json_t *request)
{
    const char *option = option_for_servers(o, request);
    if (option) return op_refuse(o, EXIT_USAGE, xasprintf("--%s applies only to servers", option));

    char *why = NULL;
    json_t *names = target_service_names(FIELD(request, target_request, target), &why);
    if (!names) return op_refuse(o, EXIT_USAGE, why);
    for (size_t i = 0; i < json_array_size(names) && !why; i++)
        why = choose(o, json_string_value(json_array_get(names, i)));
    json_decref(names);
    if (why) return op_refuse(o, EXIT_REFUSED, why);

    const struct signalling *targets = o->state;
    enum keeper_order order = keeper_order_named(o->name);
    json_t *changed = json_array();
    for (size_t i = 0; i < targets->n; i++) {
        struct service *service = service_by_id(o->supervisor, targets->ids[i]);
        bool runs_already =
            order == ORDER_START && service_state_is_alive(service->state) && service->state != SERVICE_STOPPING;
        if (runs_already) continue;

        service_order(service, order, o->serial);
        if (FIELD(request, any_request, for_ms)) service_revert_after(service, FIELD(request, any_request, for_ms));
        json_array_append_new(changed, json_integer(service->id));
    }
    FIELD_SET(o->fields, result_line, service_ids, changed);
    return true;
}

/* Returns the first target on which the order has not had its effect yet, or NULL. */
static const struct service *find_unsettled(const struct op *o)
{
    const struct signalling *targets = o->state;
    for (size_t i = 0; i < targets->n; i++) {
        const struct service *service = service_by_id(o->supervisor, targets->ids[i]);
        if (service && (!service_has_answered(service) || service->state == SERVICE_STARTING ||
                        service->state == SERVICE_STOPPING))
            return service;
    }
    return NULL;
}

static bool signal_done(struct op *o)
{
    if (find_unsettled(o)) return false;

    const struct signalling *targets = o->state;
    struct bytes note = {0};
    for (size_t i = 0; i < targets->n; i++) {
        const struct service *service = service_by_id(o->supervisor, targets->ids[i]);
        if (!service) continue;

        /* `start` sends no order to a service that runs. */
        bool is_ordered = numbers_contain(FIELD(o->fields, result_line, service_ids), service->id);
        if (is_ordered && service->has_refused && !o->error) {
            o->exit_code = EXIT_FAILED;
            o->error = xasprintf("cannot %s service %s: one of its processes belongs to another user, so the signal is "
                                 "not permitted, and the service keeps running. Run the service as your own user",
                                 o->name, service_name(service));
        }

        if (note.len) bytes_u8(&note, '\n');
        if (is_ordered && service->was_forced) service_put_forced(&note, service_name(service));
        bytes_printf(&note, "service %s %s %s", service_name(service), service->state > SERVICE_DOWN ? "has" : "is",
                     service_state_name(service->state));
    }
    o->note = bytes_text(&note);
    if (!o->error) o->outcome = OUTCOME_DONE;
    return true;
}

static char *signal_missing(const struct op *o)
{
    const struct service *service = find_unsettled(o);
    return service ? xasprintf("service %s is %s", service_name(service), service_state_name(service->state)) : NULL;
}

/* --- services, reset-restarts, end-services --- */

static bool is_requested(const struct op *o, const struct service *service)
{
    const json_t *ids = FIELD(o->request, services_request, ids);
    return !ids || numbers_contain(ids, service->id);
}

static bool is_final(const struct op *o)
{
    return strcmp(o->name, "end-services") == 0;
}

static bool begin_listing(struct op *o, const json_t *request)
{
    (void)request;
    enum keeper_order order = is_final(o) ? ORDER_END : ORDER_SYNC;
    if (keeper_order_named(o->name) == ORDER_RESET_RESTARTS) order = ORDER_RESET_RESTARTS;
    services_each(service, o->supervisor) if (is_requested(o, service)) service_order(service, order, 0);
    return true;
}

/* Returns the first service whose keeper has yet to answer or to exit, or NULL. */
static const struct service *find_awaited(const struct op *o)
{
    services_each(service, o->supervisor)
    {
        bool awaits_exit = is_final(o) && service->keeper && service->is_ending;
        if (is_requested(o, service) && (awaits_exit || !service_has_answered(service))) return service;
    }
    return NULL;
}

static bool listing_done(struct op *o)
{
    if (find_awaited(o) && !FIELD(o->request, any_request, no_wait)) return false;

    json_t *all = json_array();
    services_each(service, o->supervisor)
    {
        if (!is_requested(o, service)) continue;
        json_t *row =
            FIELDS_SET(service_json(service), status_service, (events, json_copy(service->events)),
                       (spawned_us, service->spawned_us), (due_us, service->due_us), (replaced, service->is_replaced),
                       (can_check, service_can_check(service)), (was_forced, service->was_forced));
        FIELDS_SET(row, status_service, (had_unknown, service->sessions.has_unknown), (shared, service->is_shared),
                   (check_failed, service->has_failed_check),
                   (final_reset_us, service->is_shared ? 0 : service->final_reset_us));
        FIELDS_SET(row, status_service, (check_passed_us, service->check_passed_us),
                   (lasting_failure, json_incref(service->lasting_failure)),
                   (lasting_failure_us, service->lasting_failure_us));
        FIELD_SET(row, status_service, znode_history, lost_znodes_history(service));
        json_array_append_new(all, row);
        if (is_final(o) && !service->keeper) service_remove(service);
    }
    FIELDS_SET(o->fields, result_line, (services, all), (endings, endings_json(o->supervisor)));
    return true;
}

static char *listing_missing(const struct op *o)
{
    const struct service *service = find_awaited(o);
    return service ? xasprintf("the keeper process %ld of service %s does not respond", (long)service->keeper_pid,
                               service_name(service))
                   : NULL;
}

/* --- kept-sessions, test-continues --- */

static bool begin_kept_sessions(struct op *o, const json_t *request)
{
    json_t *kept = kept_sessions_json(o->supervisor, FIELD(request, kept_sessions_request, events));
    FIELD_SET(o->fields, kept_sessions_answer, kept, kept);
    return true;
}

static bool begin_test_continues(struct op *o, const json_t *request)
{
    (void)request;
    services_set_final_reset(o->supervisor, 0);
    return true;
}

/* --- mark-service --- */

static bool begin_mark(struct op *o, const json_t *request)
{
    struct service *service = service_by_id(o->supervisor, FIELD(request, mark_service_request, id));
    if (service && FIELD(request, mark_service_request, reported_us)) {
        service_mark_reported(service, FIELD(request, mark_service_request, reported_us));
        return true;
    }
    if (service && FIELD(request, mark_service_request, lasting_failure)) {
        service_mark_lasting_failure(service, FIELD(request, mark_service_request, lasting_failure));
        return true;
    }

    bool is_same_process =
        service && service->state == SERVICE_RUNNING && service->pid == FIELD(request, mark_service_request, pid);
    if (!is_same_process) return op_refuse(o, EXIT_REFUSED, xstrdup("that process has exited"));

    supervisor_act_for(o->supervisor, NULL); /* the mark belongs to the start of the service */
    service_mark(service, FIELD(request, mark_service_request, blocked) ? CHANGE_BLOCKED : CHANGE_READY);
    return true;
}

/* --- check-service --- */

struct check_turn {
    int64_t id;
    bool is_ordered; /* the running check of the service is that of this operation */
};

static bool begin_check(struct op *o, const json_t *request)
{
    ((struct check_turn *)o->state)->id = FIELD(request, check_service_request, id);
    return true;
}

/* A service runs one check at a time, so the operation first waits for the check of another command. */
static bool check_done(struct op *o)
{
    struct check_turn *turn = o->state;
    struct service *service = service_by_id(o->supervisor, turn->id);
    if (service && turn->is_ordered && service->health_result) {
        FIELD_SET(o->fields, check_answer, result, json_incref(service->health_result));
        return true;
    }
    if (!service || !service_can_check(service)) {
        o->exit_code = EXIT_REFUSED;
        o->error = xstrdup("the service has ended");
        return true;
    }

    if (!service->check) {
        service_begin_check(service, FIELD(o->request, check_service_request, until_us));
        turn->is_ordered = true;
    }
    return false;
}

static char *check_missing(const struct op *o)
{
    const struct check_turn *turn = o->state;
    return xstrdup(turn->is_ordered ? "the keeper process does not respond"
                                    : "the check of another command is running");
}

static void drop_check(struct op *o)
{
    const struct check_turn *turn = o->state;
    struct service *service = service_by_id(o->supervisor, turn->id);
    if (service && turn->is_ordered) service_end_check(service);
}

#define OP_SIGNAL                                                                                                      \
    begin_signal, signal_done, .flags = VERB_REPORT | VERB_QUIET | VERB_REVERTS,                                       \
        .state_size = sizeof(struct signalling), .missing = signal_missing, .takes = names_service
const struct op_type service_ops[] = {
    {"keep", begin_keep, NULL, .flags = VERB_QUIET, .state_size = sizeof(struct service *), .drop = drop_keep},
    {"kill", OP_SIGNAL},
    {"stop", OP_SIGNAL},
    {"start", OP_SIGNAL},
    {"restart", OP_SIGNAL},
    {"pause", OP_SIGNAL},
    {"resume", OP_SIGNAL},
    {"services", begin_listing, listing_done, .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN,
     .missing = listing_missing},
    {"end-services", begin_listing, listing_done, .flags = VERB_QUIET | VERB_ALWAYS, .missing = listing_missing},
    {"reset-restarts", begin_listing, listing_done, .flags = VERB_QUIET | VERB_ALWAYS, .missing = listing_missing},
    {"check-service", begin_check, check_done, .flags = VERB_QUIET | VERB_ALWAYS,
     .state_size = sizeof(struct check_turn), .missing = check_missing, .drop = drop_check},
    {"kept-sessions", begin_kept_sessions, op_at_once, .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN},
    {"test-continues", begin_test_continues, op_at_once, .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN},
    {"mark-service", begin_mark, op_at_once, .flags = VERB_QUIET | VERB_ALWAYS},
    {0}};
