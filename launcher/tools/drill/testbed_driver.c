/* The driver of a testbed with real servers and processes. */
#include "launcher/tools/drill/testbed_driver.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/testing/output/error_text.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/testing/services/service_wait.h"
#include "launcher/tools/drill/drill_notes.h"
#include "launcher/tools/drill/load.h"
#include "os/clock.h"
#include "os/files/file.h"
#include "os/files/text.h"
#include "wire/proto.h"

#define STRIKE_MARK "drill-strike"

enum { BLOCKS_MOST = 3 };

/* --- the start --- */

/* Reports the last stack trace in the output of an instance. Returns false if there is none. */
static bool note_stack_trace(struct testbed *t, int instance)
{
    char *service = xasprintf(INSTANCE_NAME, instance), *name = xasprintf(SERVICE_LOG, service);
    char *path = cluster_path(&t->ensemble.cluster, name);
    struct bytes output = {0};
    file_read(&output, path, FILE_ANY_SIZE);

    const struct trace_place place = output.len ? error_text_last_trace(bytes_slice(&output)) : (struct trace_place){0};
    if (place.first) {
        struct slice rest = slice_of(place.cause, (size_t)(output.data + output.len - place.cause)), line = rest;
        text_line(&rest, &line);
        testbed_report(t, note_of_stack_trace(t->options, instance, line));
    }

    bytes_free(&output);
    free(path);
    free(name);
    free(service);
    return place.first != NULL;
}

static void review_start(struct testbed *t)
{
    load_require_start(t);
    for (int instance = 1; instance <= t->options->instances; instance++)
        if (note_stack_trace(t, instance)) break;
}

/* --- faults --- */

static void inject(struct strike *s)
{
    struct testbed *t = s->testbed;
    char *why = NULL;
    if (!services_reset_restarts(&t->ensemble, NULL))
        testbed_fail(t, EXIT_NO_ENSEMBLE, xstrdup("the keeper process of an instance does not respond"));
    else if (request_mark_set(t->ensemble.cluster.dir, STRIKE_MARK, &why) != 0)
        testbed_fail(t, EXIT_NO_ENSEMBLE, why);
    else
        drill_fault_inject(s);
}

static void repair(struct testbed *t, const struct drill_fault *fault)
{
    if (fault->needs_hostnames && !testbed_run(t, "heal")) return;

    json_t *end = cluster_handle_status(&t->ensemble);
    const struct cluster_status status = cluster_status_in(end);
    bool is_one_down = false;
    servers_each(server, &status) is_one_down |= server_is_down(server);
    json_decref(end);
    if (is_one_down) testbed_run(t, "start down");
}

/* --- the verdict --- */

static void take_verdict(struct testbed *testbed, int64_t until_us, struct trial_judgement *j)
{
    /* A service that --setup has spawned is no instance, so it is not judged. */
    json_t *ids = json_array();
    for (int instance = 1; instance <= testbed->options->instances; instance++)
        json_array_append_new(ids, json_integer(testbed->instances[instance].id));

    /* The user has typed no command, so the message about a check names none. */
    const struct services_wait wait = {
        .ids = ids, .until_us = until_us, .struck_us = INT64_MAX, .only_exits = !until_us};
    struct service_results results = services_wait(&testbed->ensemble, &wait);
    json_decref(ids);
    if (results.n == 0) testbed_fail(testbed, EXIT_NO_ENSEMBLE, xstrdup("the ensemble has stopped"));

    for (size_t i = 0; i < results.n && !j->message; i++) {
        const struct service_result *result = &results.all[i];
        if (result->exit == EXIT_DONE) continue;

        j->instance = testbed_instance_of(testbed, result->id);
        j->message = xstrdup(result->text);
        j->output = result->output ? xstrdup(result->output) : NULL;
        if (result->finding >= FINDING_CRASHED)
            j->kind = JUDGED_EXITED;
        else if (result->finding == FINDING_CHECK_FAILED)
            j->kind = JUDGED_CHECK;
        else if (result->finding != FINDING_NO_EVIDENCE)
            j->kind = JUDGED_ABSENT;
        else
            testbed_fail(testbed, EXIT_NO_ENSEMBLE, xstrdup(result->text));
    }
    service_results_free(&results);
}

static char *describe_exit(struct testbed *t, int instance)
{
    json_t *ids = json_pack("[I]", (json_int_t)t->instances[instance].id);
    json_t *listing = services_list(&t->ensemble, ids);
    const json_t *service = json_array_get(FIELD(listing, result_line, services), 0);
    const json_t *events = FIELD(service, status_service, events);
    const json_t *exit = json_array_get(events, json_array_size(events) - 1);

    struct bytes b = {0};
    service_put_event(&b, exit);
    bytes_printf(&b, ".");
    service_put_output(&b, service, exit);
    json_decref(listing);
    json_decref(ids);
    return bytes_text(&b);
}

/* --- after a failure --- */

static char *describe_instances(struct testbed *t, int culprit)
{
    struct bytes b = {0};
    for (int instance = 1; instance <= t->options->instances; instance++) {
        char *name = xasprintf(INSTANCE_NAME, instance);
        if (culprit ? instance == culprit : instance <= BLOCKS_MOST) service_blocks_put(&b, &t->ensemble, name);
        free(name);
    }
    return bytes_text(&b);
}

static struct failure_facts inspect(const struct strike *s, const struct trial_judgement *j)
{
    int culprit = j->instance ? j->instance : s->instance;
    struct failure_facts facts = {.blocks = describe_instances(s->testbed, culprit),
                                  .lacks_requests = s->sampler->lacks_requests};

    struct request_counts counts;
    char *why = NULL;
    request_counts_read_since(&counts, s->testbed->ensemble.cluster.dir, STRIKE_MARK, &why);
    free(why);

    usage_each(counter, &counts.requests) {
        int instance = sampler_instance_of(s->sampler, counter->session);
        bool is_of_other = instance && j->instance && instance != j->instance;
        if (is_of_other || sampler_is_of_load(s->sampler, counter->session)) continue;

        struct usage_part part;
        for (struct slice rest = counter->text; usage_part_next(&rest, counter->type, &part);) {
            if (!routine_has_ephemeral(s->routine, part.path) && !routine_has_ephemeral(&j->after, part.path)) continue;
            facts.has_hit_ephemeral |= part.type == OP_CREATE && counter->error == ZK_NODE_EXISTS;
            facts.has_read_ephemeral |= part.type == OP_GET_DATA || part.type == OP_EXISTS;
        }
    }
    request_counts_free(&counts);
    return facts;
}

const struct testbed_driver live_driver = {.now_us = clock_us,
                                           .report = worker_report,
                                           .receive = worker_receive,
                                           .open = testbed_open,
                                           .close = testbed_close,
                                           .check_servers = testbed_check_servers,
                                           .look = sampler_look,
                                           .find_set_patterns = sampler_find_set_patterns,
                                           .review_start = review_start,
                                           .inject = inject,
                                           .repair = repair,
                                           .take_verdict = take_verdict,
                                           .describe_exit = describe_exit,
                                           .inspect = inspect};
