/* Converts the names, states and events of services to text and back. */
#include "launcher/protocol/services.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"

/* Returns n if the list lacks the name. */
static int index_of(const char *const *names, int n, const char *name)
{
    int at = 0;
    while (at < n && strcmp(names[at], name) != 0) at++;
    return at;
}

/* --- names --- */

char *service_name_problem(const char *name)
{
    enum { NAME_MOST = 64 };
    size_t len = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789_-");
    if (len > 0 && len <= NAME_MOST && !name[len]) return NULL;
    return xasprintf("the name of a service has 1 to %d letters, digits, '-' or '_', not '%s'", NAME_MOST, name);
}

static bool has_prefix(const char *word)
{
    return strncmp(word, SERVICE_PREFIX, strlen(SERVICE_PREFIX)) == 0;
}

bool target_has_service(const char *target)
{
    return has_prefix(target) || strstr(target, "," SERVICE_PREFIX);
}

json_t *target_service_names(const char *target, char **why)
{
    json_t *names = json_array();
    char *copy = xstrdup(target), *rest = copy;
    for (const char *word; !*why && (word = strsep(&rest, ","));) {
        const char *name = has_prefix(word) ? word + strlen(SERVICE_PREFIX) : NULL;
        *why = name ? service_name_problem(name)
                    : xasprintf("'%s' is no service; use one command for servers, and another for services", word);
        if (!*why) json_array_append_new(names, json_string(name));
    }
    free(copy);

    if (!*why) return names;
    json_decref(names);
    return NULL;
}

/* --- the status --- */

static const char *const state_names[SERVICE_STATES] = {"starting", "running", "paused", "stopping",
                                                        "down",     "exited",  "crashed"};

const char *service_state_name(enum service_state state)
{
    return state_names[state];
}

bool service_state_is_alive(enum service_state state)
{
    return state <= SERVICE_STOPPING;
}

void service_drop_private_fields(json_t *service)
{
    json_object_del(service, FIELD_KEY(status_service, events));
    json_object_del(service, FIELD_KEY(status_service, znode_history));
    json_object_del(service, FIELD_KEY(status_service, spawned_us));
    json_object_del(service, FIELD_KEY(status_service, due_us));
    json_object_del(service, FIELD_KEY(status_service, replaced));
    json_object_del(service, FIELD_KEY(status_service, can_check));
    json_object_del(service, FIELD_KEY(status_service, was_forced));
    json_object_del(service, FIELD_KEY(status_service, drilled));
    json_object_del(service, FIELD_KEY(status_service, had_unknown));
    json_object_del(service, FIELD_KEY(status_service, shared));
    json_object_del(service, FIELD_KEY(status_service, check_failed));
    json_object_del(service, FIELD_KEY(status_service, check_passed_us));
    json_object_del(service, FIELD_KEY(status_service, lasting_failure));
    json_object_del(service, FIELD_KEY(status_service, lasting_failure_us));
    json_object_del(service, FIELD_KEY(status_service, final_reset_us));
}

const json_t *service_find(const json_t *services, const char *name)
{
    for (size_t i = json_array_size(services); i-- > 0;) {
        const json_t *service = json_array_get(services, i);
        if (strcmp(FIELD(service, status_service, name), name) == 0) return service;
    }
    return NULL;
}

enum service_state service_state_of(const json_t *service)
{
    return (enum service_state)index_of(state_names, SERVICE_STATES, FIELD(service, status_service, state));
}

char *service_state_text(const json_t *service)
{
    const char *state = FIELD(service, status_service, state), *signal = FIELD(service, status_service, signal);
    int64_t exit = FIELD(service, status_service, exit);
    if (service_state_of(service) != SERVICE_CRASHED) return xstrdup(state);
    if (*signal) return xasprintf("%s (%s)", state, signal);
    return exit ? xasprintf("%s (exit %" PRId64 ")", state, exit) : xstrdup(state);
}

char *service_missing_znodes_text(const json_t *service)
{
    const json_t *lost = FIELD(service, status_service, lost_znodes), *paths = FIELD(lost, lost_znodes, paths);
    bool is_open = !FIELD_HAS(lost, lost_znodes, ended_us) && service_state_is_alive(service_state_of(service));
    if (!is_open || strcmp(FIELD(lost, lost_znodes, state), ZNODES_MISSING) != 0) return NULL;

    int64_t count = FIELD(lost, lost_znodes, count);
    const char *first = json_string_value(json_array_get(paths, 0));
    if (count == 1) return xasprintf("%s is missing", first);
    if (count == 2) return xasprintf("%s and %s are missing", first, json_string_value(json_array_get(paths, 1)));
    return xasprintf("%s and %" PRId64 " other znodes are missing", first, count - 1);
}

void service_put_forced(struct bytes *b, const char *name)
{
    bytes_printf(b, "note: service %s was killed with SIGKILL, because it had not exited %d s after SIGTERM\n", name,
                 SERVICE_STOP_WITHIN_MS / 1000);
}

char *service_missing_text(const json_t *services, const char *name)
{
    struct bytes b = {0};
    bytes_printf(&b, "there is no service %s; ", name);
    if (json_array_size(services) == 0) bytes_printf(&b, "`spawn` starts one");
    for (size_t i = 0; i < json_array_size(services); i++)
        bytes_printf(&b, "%s%s", i ? ", " : "the services are ",
                     FIELD(json_array_get(services, i), status_service, name));
    return bytes_text(&b);
}

/* --- events --- */

static const char *const change_names[SERVICE_CHANGES] = {"started", "ready",   "blocked", "killed", "stopped",
                                                          "paused",  "resumed", "refused", "exited", "lost"};

const char *service_change_name(enum service_change change)
{
    return change_names[change];
}

enum service_change service_change_of(const json_t *event)
{
    return (enum service_change)index_of(change_names, SERVICE_CHANGES, FIELD(event, TRACE_SERVICE, change));
}

bool service_event_is_crash(const json_t *event)
{
    if (service_change_of(event) == CHANGE_LOST) return true;
    if (service_change_of(event) != CHANGE_EXITED || FIELD(event, TRACE_SERVICE, ordered)) return false;
    return *FIELD(event, TRACE_SERVICE, signal) || FIELD(event, TRACE_SERVICE, exit) != 0;
}

void service_put_event(struct bytes *b, const json_t *event)
{
    const char *signal = FIELD(event, TRACE_SERVICE, signal);
    bytes_printf(b, "service %s ", FIELD(event, TRACE_SERVICE, service));
    switch (service_change_of(event)) {
    case CHANGE_STARTED: bytes_printf(b, "started, pid %" PRId64, FIELD(event, TRACE_SERVICE, pid)); break;
    case CHANGE_READY: bytes_printf(b, "is ready"); break;
    case CHANGE_BLOCKED: bytes_printf(b, "has no session yet, because a fault prevents sessions"); break;
    case CHANGE_REFUSED:
        bytes_printf(b, "keeps running, because %s is not permitted for a process of another user", signal);
        break;
    case CHANGE_LOST: bytes_printf(b, "lost its keeper process, so its exit status is unknown"); break;
    case CHANGE_EXITED:
        if (*signal)
            bytes_printf(b, "exited because of %s", signal);
        else
            bytes_printf(b, "exited with %" PRId64, FIELD(event, TRACE_SERVICE, exit));
        break;
    default: bytes_printf(b, "%s with %s", FIELD(event, TRACE_SERVICE, change), signal); break;
    }
}

/* --- orders --- */

static const char *const order_names[KEEPER_ORDERS] = {
    "sync", "start", "kill", "stop", "restart", "pause", "resume", "end", "reset-restarts", "check", "cancel-check"};

const char *keeper_order_name(enum keeper_order order)
{
    return order_names[order];
}

enum keeper_order keeper_order_named(const char *name)
{
    return (enum keeper_order)index_of(order_names, KEEPER_ORDERS, name);
}
