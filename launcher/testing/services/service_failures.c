/* Applies the verdict to the services that have exited, and records which failures were reported. */
#include "launcher/testing/services/service_failures.h"

#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cluster/running.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/testing/services/service_text.h"
#include "os/clock.h"

/* An empty file in the folder of a temporary ensemble, as a format for that folder and the id of a service. */
#define REPORTED_PATH "%s/run/reported-service-%" PRId64

enum {
    LOOK_EVERY_MS = 100,
    ANSWER_WITHIN_MS = 500 /* a keeper that is frozen must not prolong the command */
};

static bool is_temporary(const char *dir)
{
    int fd = running_open_owner(dir);
    if (fd >= 0) close(fd);
    return fd >= 0;
}

/* --- reports --- */

/* The mark of `spawn` on an exit would also let a second `spawn` excuse that exit, so a wait has its own record. */
static void note_reported(const char *dir, const json_t *service)
{
    if (!is_temporary(dir)) return;

    char *path = xasprintf(REPORTED_PATH, dir, FIELD(service, status_service, id));
    int fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0666);
    if (fd >= 0) close(fd);
    free(path);
}

static bool is_reported(const char *dir, const json_t *service)
{
    const json_t *events = FIELD(service, status_service, events);
    for (size_t i = 0; i < json_array_size(events); i++)
        if (FIELD(json_array_get(events, i), listed_exit, reported)) return true;

    char *path = xasprintf(REPORTED_PATH, dir, FIELD(service, status_service, id));
    bool exists = access(path, F_OK) == 0;
    free(path);
    return exists;
}

/* --- failures --- */

/* Returns the services with an exit that can fail the verdict, as a new array. */
static json_t *list_exited(struct cluster_handle *ensemble)
{
    json_t *request = OBJECT(any_request, (cmd, "services"), (timeout_ms, ANSWER_WITHIN_MS));
    json_t *listing = cluster_handle_request(ensemble, request, NULL), *exited = json_array();
    const json_t *all = FIELD(listing, result_line, services);
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *events = FIELD(json_array_get(all, i), status_service, events);
        bool has_exit = false;
        for (size_t k = 0; k < json_array_size(events); k++) {
            const json_t *event = json_array_get(events, k);
            bool is_exit = service_change_of(event) == CHANGE_EXITED || service_change_of(event) == CHANGE_LOST;
            has_exit |= is_exit && !FIELD(event, TRACE_SERVICE, ordered) && !FIELD(event, TRACE_SERVICE, restarts);
        }
        if (has_exit) json_array_append(exited, json_array_get(all, i));
    }
    json_decref(listing);
    return exited;
}

/* Returns the message about the failed exit of a service, which the caller frees; NULL if no exit fails. */
static char *find_failure(struct cluster_handle *ensemble, const json_t *service)
{
    json_t *ids = json_pack("[O]", FIELD_JSON(service, status_service, id));
    struct service_results results = services_wait(ensemble, &(struct services_wait){.ids = ids, .only_exits = true});
    char *text = results.n > 0 && results.all->exit != EXIT_DONE ? xstrdup(results.all->text) : NULL;
    service_results_free(&results);
    json_decref(ids);
    return text;
}

static bool has_failure_of(const struct service_results *results, const json_t *service)
{
    for (size_t i = 0; results && i < results->n; i++) {
        const struct service_result *one = &results->all[i];
        if (one->exit != EXIT_DONE && strcmp(one->name, FIELD(service, status_service, name)) == 0) return true;
    }
    return false;
}

static void print_failures(struct cluster_handle *ensemble, const struct service_results *printed)
{
    json_t *exited = list_exited(ensemble);
    for (size_t i = 0; i < json_array_size(exited); i++) {
        const json_t *service = json_array_get(exited, i);
        char *text = find_failure(ensemble, service);
        if (!text) continue;

        struct bytes line = {0};
        service_put_headline(&line, text);
        if (!has_failure_of(printed, service)) terminal_line(stderr, "pseudo-cluster: %s", bytes_text(&line));
        note_reported(ensemble->cluster.dir, service);
        bytes_free(&line);
        free(text);
    }
    json_decref(exited);
}

void services_after_condition(const struct globals *g, int exit, const struct service_results *printed)
{
    struct cluster_handle ensemble;
    bool has_failed = exit == EXIT_FAILED || exit == EXIT_TIMEOUT;
    if ((exit != EXIT_DONE && !has_failed) || cluster_handle_locate(&ensemble, g) != 0) return;

    json_t *request = OBJECT(any_request, (cmd, "test-continues"), (timeout_ms, ANSWER_WITHIN_MS));
    json_t *end = cluster_handle_request(&ensemble, request, NULL);
    if (has_failed && FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE) print_failures(&ensemble, printed);
    json_decref(end);
    cluster_handle_close(&ensemble);
}

void services_after_server_condition(const struct globals *g, int exit)
{
    struct cluster_handle ensemble;
    if ((exit != EXIT_FAILED && exit != EXIT_TIMEOUT) || cluster_handle_locate(&ensemble, g) != 0) return;

    print_failures(&ensemble, NULL);
    cluster_handle_close(&ensemble);
}

/* --- the end of a wait --- */

/* Returns true if the end of the present test will judge the service. periods: those of shared setups and of named
 * tests (missed_faults.h). */
static bool is_of_this_test(const json_t *service, const json_t *periods)
{
    const char *test = getenv("PSEUDO_CLUSTER_TEST");
    int64_t spawned_us = FIELD(service, status_service, spawned_us);
    for (size_t i = 0; i < json_array_size(periods); i++) {
        const json_t *period = json_array_get(periods, i);
        if (numbers_contain(FIELD(period, fault_period, requests_us), spawned_us))
            return test && strcmp(FIELD(period, fault_period, test), test) == 0;
    }
    return !fault_periods_contain(periods, spawned_us);
}

static bool has_own_failure(struct cluster_handle *ensemble, const json_t *exited)
{
    json_t *flushed = cluster_handle_request(ensemble, OBJECT(flush_request, (cmd, "flush")), NULL);
    bool has_failure = false;
    for (size_t i = 0; i < json_array_size(exited) && !has_failure; i++) {
        const json_t *service = json_array_get(exited, i);
        if (is_reported(ensemble->cluster.dir, service)) continue;
        if (!is_of_this_test(service, FIELD(flushed, result_line, deferred))) continue;

        char *text = find_failure(ensemble, service);
        has_failure = text != NULL;
        free(text);
    }
    json_decref(flushed);
    return has_failure;
}

bool service_failure_decides(struct failure_lookout *lookout, const struct globals *g)
{
    struct cluster_handle ensemble;
    if (clock_us() < lookout->next_us || cluster_handle_locate(&ensemble, g) != 0) return false;
    json_t *exited = is_temporary(ensemble.cluster.dir) ? list_exited(&ensemble) : NULL;

    /* An exit that has passed needs no second verdict. */
    size_t n_events = 0;
    for (size_t i = 0; i < json_array_size(exited); i++)
        n_events += json_array_size(FIELD(json_array_get(exited, i), status_service, events));
    bool decides = n_events != lookout->n_events && has_own_failure(&ensemble, exited);

    *lookout = (struct failure_lookout){clock_us() + ((int64_t)LOOK_EVERY_MS * US_PER_MS), n_events};
    json_decref(exited);
    cluster_handle_close(&ensemble);
    return decides;
}
