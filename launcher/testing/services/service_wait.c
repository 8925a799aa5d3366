/* Polls the services until each has a final verdict. */
#include "launcher/testing/services/service_wait.h"

#include <poll.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/testing/services/service_check.h"
#include "launcher/testing/services/service_evidence.h"
#include "launcher/testing/services/service_expiry.h"
#include "launcher/testing/services/service_text.h"
#include "os/clock.h"

/* Each poll makes the servers write their reports. */
enum { POLL_PAUSE_MS = 40 };

/* The state of the wait for one service. */
struct judged {
    struct service_watch watch;
    struct service_check check;
    int64_t event_us; /* its last event; a later one outdates the check */
};

struct judging {
    struct cluster_handle *ensemble;
    const struct services_wait *wait;
    json_t *ids; /* in the order of the results */
    struct judged *all;
    struct service_results results;

    /* The end of the last --for that was active at the start. `every` can add further ones without end. */
    int64_t faults_end_us;
};

static json_t *request_services(struct cluster_handle *ensemble, const char *cmd, const json_t *ids)
{
    return cluster_handle_request(ensemble, OBJECT(services_request, (cmd, cmd), (ids, json_deep_copy(ids))), NULL);
}

json_t *services_list(struct cluster_handle *ensemble, const json_t *ids)
{
    enum { DISPLAY_WITHIN_MS = 1000 };
    if (ids || !ensemble->cluster.only_displays) return request_services(ensemble, "services", ids);
    if (ensemble->services) return json_incref(ensemble->services);

    /* Without the answer of a keeper, the listing has what the supervisor has recorded. */
    json_t *request = OBJECT(any_request, (cmd, "services"), (timeout_ms, DISPLAY_WITHIN_MS));
    ensemble->services = cluster_handle_request(ensemble, request, NULL);
    if (FIELD(ensemble->services, result_line, exit) == EXIT_TIMEOUT) {
        json_decref(ensemble->services);
        request = OBJECT(any_request, (cmd, "services"), (no_wait, true));
        ensemble->services = cluster_handle_request(ensemble, request, NULL);
    }
    return json_incref(ensemble->services);
}

/* Returns the last end of a --for up to a time, or 0 if there is none. */
static int64_t last_due_us(const json_t *listing, int64_t until_us)
{
    const json_t *lists[] = {FIELD(listing, result_line, endings), FIELD(listing, result_line, services)};
    int64_t last_us = 0;
    for (size_t k = 0; k < sizeof lists / sizeof *lists; k++) {
        for (size_t i = 0; i < json_array_size(lists[k]); i++) {
            int64_t due_us = FIELD(json_array_get(lists[k], i), status_ending, due_us);
            if (due_us > last_us && due_us <= until_us) last_us = due_us;
        }
    }
    return last_us;
}

static void set_result(struct service_result *result, enum service_finding finding, int exit, char *text)
{
    result->finding = finding;
    free(result->text);
    result->exit = exit;
    result->text = text;
}

static void put_failed_check(struct bytes *b, const json_t *service, const struct service_verdict *v,
                             const struct service_check *check)
{
    bytes_printf(b, "service %s does not work", FIELD(service, status_service, name));
    if (v->fault) bytes_printf(b, " after %s", v->fault->name);
    bytes_printf(b, ": ");
    service_check_put_failure(b, check);
    if (FIELD(service, status_service, lasting_failure))
        bytes_printf(b, "\nThat check ran before a `reset`, which does not excuse the failure.");
    else
        bytes_printf(b, "\nThe service %s.",
                     service_state_of(service) == SERVICE_EXITED ? "has exited with 0" : "is running");
    service_put_output(b, service, NULL);
}

/* Returns the text of a verdict that ends the wait, which the caller frees; NULL if the service has simply passed. */
static char *verdict_text(const json_t *service, const struct service_verdict *v, const struct service_check *check,
                          const char *problem)
{
    const char *name = FIELD(service, status_service, name);
    struct bytes b = {0};
    if (v->has_timed_out) bytes_printf(&b, "timeout: ");

    if (v->finding == FINDING_AWAITS_FOR)
        bytes_printf(&b, "service %s has no verdict, because a fault with --for has not ended", name);
    else if (v->finding == FINDING_NO_EVIDENCE)
        bytes_printf(&b, "cannot check service %s, because %s", name, problem);
    else if (v->finding == FINDING_CHECK_FAILED)
        put_failed_check(&b, service, v, check);
    else
        service_put_verdict(&b, service, v);
    return b.len ? bytes_text(&b) : NULL;
}

/* Updates the result of one service. Returns true if it is final. */
static bool judge_one(struct judging *j, size_t at, struct service_evidence *e, const json_t *service, bool awaits_for)
{
    struct judged *one = &j->all[at];
    const json_t *events = FIELD(service, status_service, events);
    int64_t event_us = FIELD(json_array_get(events, json_array_size(events) - 1), any_event, t);
    if (event_us != one->event_us) service_check_clear(&one->check);
    one->event_us = event_us;

    struct service_facts facts = service_evidence_of(e, service, j->wait->ends);
    facts.awaits_for = awaits_for;
    facts.check = one->check.state;
    struct service_verdict v = service_judge(&facts, &one->watch);
    if (v.finding == FINDING_CHECK_FAILED && v.fault && v.fault->at_us < j->wait->struck_us) v.fault = NULL;

    if (v.finding == FINDING_CHECKING)
        service_check_poll(&one->check, &j->ensemble->cluster, FIELD(service, status_service, id), v.check_until_us);
    else if (v.finding != FINDING_PASSED && v.finding != FINDING_CHECK_FAILED)
        service_check_clear(&one->check);

    const struct service_check lasting = {HEALTH_FAILED, .result = FIELD(service, status_service, lasting_failure)};
    const struct service_check *check = lasting.result ? &lasting : &one->check;

    bool is_final = v.is_final || v.has_timed_out;
    int exit = v.has_timed_out ? EXIT_TIMEOUT : EXIT_DONE;
    if (service_verdict_fails(&v)) exit = EXIT_FAILED;
    if (is_final) set_result(&j->results.all[at], v.finding, exit, verdict_text(service, &v, check, e->problem));
    if (exit != EXIT_DONE && !j->results.all[at].output) {
        const char *of_check = FIELD(check->result, health_result, output);
        j->results.all[at].output =
            xstrdup(v.finding == FINDING_CHECK_FAILED ? of_check : FIELD(v.exit, TRACE_SERVICE, output));
    }

    if (is_final && !facts.knows_processes && !e->problem)
        j->results.note = "only the statuses and signals of services were checked. The processes of sessions are "
                          "unknown, as with gVisor, macOS, or Apache ZooKeeper with TLS";
    free((void *)facts.sessions);
    return is_final;
}

/* Returns the element with this id, or NULL. */
static const json_t *find_by_id(const json_t *listing, const json_t *id)
{
    const json_t *services = FIELD(listing, result_line, services);
    for (size_t i = 0; i < json_array_size(services); i++)
        if (json_equal(FIELD_JSON(json_array_get(services, i), status_service, id), id))
            return json_array_get(services, i);
    return NULL;
}

/* Stores the blocks, because the test can still fail after the services have ended. */
static void describe_all(struct judging *j, const json_t *listing, const struct service_evidence *e)
{
    for (struct service_result *result = j->results.all; result < j->results.all + j->results.n; result++) {
        const json_t *service = service_find(FIELD(listing, result_line, services), result->name);
        if (FIELD(service, status_service, id) != result->id) continue;

        struct bytes block = {0};
        service_block_put(&block, service, &e->away, result->exit == EXIT_DONE);
        free(result->block);
        result->block = bytes_text(&block);
    }
}

/* Judges each service that has not failed, because it can still exit while the wait for another one lasts. Returns true
 * if all have a final result, or if one has failed. */
static bool judge_all(struct judging *j, const json_t *listing)
{
    struct service_evidence e;
    service_evidence_read(&e, j->ensemble);
    bool awaits_for = last_due_us(listing, j->faults_end_us) != 0, are_final = true, has_failure = false;
    for (size_t i = 0; i < j->results.n; i++) {
        struct service_result *result = &j->results.all[i];
        const json_t *service = find_by_id(listing, json_array_get(j->ids, i));
        if (service) {
            are_final &= judge_one(j, i, &e, service, awaits_for);
        } else {
            const char *why =
                listing ? FIELD_OR(listing, result_line, error, "its test has ended") : "the cluster has stopped";
            set_result(result, FINDING_NO_EVIDENCE, EXIT_FAILED,
                       xasprintf("cannot check service %s, because %s", result->name, why));
        }
        has_failure |= result->exit != EXIT_DONE;
    }
    if (j->wait->ends && (are_final || has_failure)) describe_all(j, listing, &e);
    service_evidence_free(&e);

    if (awaits_for) progress_begin("waiting for the end of a fault with --for");
    if (!awaits_for) progress_begin("waiting for the services");
    return are_final || has_failure;
}

/* Returns true if a service has had an event since the listing. The evidence of a verdict is newer than its listing, so
 * a process that has exited between the two seems to be running, and to need no session. */
static bool is_outdated(const struct judging *j, const json_t *listing)
{
    json_t *fresh = services_list(j->ensemble, j->ids);
    bool differs = false;
    for (size_t i = 0; i < j->results.n; i++) {
        const json_t *id = json_array_get(j->ids, i);
        differs |= json_array_size(FIELD(find_by_id(fresh, id), status_service, events)) >
                   json_array_size(FIELD(find_by_id(listing, id), status_service, events));
    }
    json_decref(fresh);
    return differs;
}

/* Ends the services. One that has crashed since its verdict still fails. */
static void end_all(struct judging *j)
{
    progress_begin("stopping the services");
    json_t *listing = request_services(j->ensemble, "end-services", j->ids);
    for (size_t i = 0; i < j->results.n; i++) {
        const json_t *service = find_by_id(listing, json_array_get(j->ids, i));
        struct service_facts facts = {.service = service, .faults = &(struct test_faults){0}};
        struct service_watch watch = {.only_exits = true};
        if (service_judge(&facts, &watch).finding == FINDING_PASSED || j->results.all[i].exit != EXIT_DONE) continue;

        /* Only the message needs the faults. */
        struct service_evidence e;
        service_evidence_read(&e, j->ensemble);
        facts.faults = &e.faults;
        const struct service_verdict verdict = service_judge(&facts, &watch);
        struct bytes text = {0};
        service_put_verdict(&text, service, &verdict);
        set_result(&j->results.all[i], verdict.finding, EXIT_FAILED, bytes_text(&text));
        service_evidence_free(&e);
    }

    if (j->wait->closes_sessions) services_close_sessions(j->ensemble, FIELD(listing, result_line, services));
    json_decref(listing);
}

static void judging_begin(struct judging *j, const json_t *listing)
{
    const json_t *services = FIELD(listing, result_line, services);
    size_t n = json_array_size(services);
    j->ids = json_array();
    j->all = xcalloc(n + 1, sizeof *j->all);
    j->results = (struct service_results){.all = xcalloc(n + 1, sizeof *j->results.all), .n = n};
    j->faults_end_us = last_due_us(listing, INT64_MAX);
    for (size_t i = 0; i < n; i++) {
        const json_t *service = json_array_get(services, i);
        json_array_append(j->ids, FIELD_JSON(service, status_service, id));
        j->all[i].watch = (struct service_watch){clock_us(), j->wait->until_us, .only_exits = j->wait->only_exits};
        j->results.all[i].id = FIELD(service, status_service, id);
        j->results.all[i].name = xstrdup(FIELD(service, status_service, name));
    }
}

struct service_results services_wait(struct cluster_handle *ensemble, const struct services_wait *wait)
{
    struct judging j = {.ensemble = ensemble, .wait = wait};
    int64_t poll_began_us = clock_us();
    json_t *listing = services_list(ensemble, wait->ids);
    judging_begin(&j, listing);

    /* `every` can cause events without end, so a verdict is repeated only once. */
    for (bool is_repeated = false; j.results.n > 0;) {
        if (judge_all(&j, listing)) {
            if (is_repeated || !is_outdated(&j, listing)) break;
            is_repeated = true;
        }

        /* The pause leaves at least half of the time to the servers and the services. */
        int64_t took_ms = (clock_us() - poll_began_us) / US_PER_MS;
        poll(NULL, 0, took_ms > POLL_PAUSE_MS ? (int)took_ms : POLL_PAUSE_MS);

        poll_began_us = clock_us();
        json_decref(listing);
        listing = services_list(ensemble, j.ids);
    }

    for (size_t i = 0; i < j.results.n; i++) service_check_clear(&j.all[i].check);
    if (j.results.n > 0 && wait->ends) end_all(&j);
    progress_end();
    json_decref(listing);
    json_decref(j.ids);
    free(j.all);
    return j.results;
}

void service_results_free(struct service_results *results)
{
    for (size_t i = 0; i < results->n; i++) {
        free(results->all[i].name);
        free(results->all[i].text);
        free(results->all[i].output);
        free(results->all[i].block);
    }
    free(results->all);
}

void service_results_report(const struct service_results *results, json_t *end)
{
    for (size_t i = 0; i < results->n; i++) {
        const struct service_result *result = &results->all[i];
        if (result->exit != EXIT_DONE)
            result_add_failure(end, result->exit, result->text);
        else if (result->text)
            talk_warning(NULL, "%s", result->text);
    }
    if (!results->note) return;

    const char *earlier = FIELD(end, result_line, note);
    char *note = xasprintf("%s%snote: %s", earlier, *earlier ? "\n" : "", results->note);
    FIELD_SET(end, result_line, note, note);
    free(note);
}
