/* Runs the command of a verb, with the steps for services that follow the answer of the supervisor. */
#include <string.h>

#include "base/text/typed.h"
#include "launcher/cli/fault_command.h"
#include "launcher/protocol/outcome.h"
#include "launcher/protocol/services.h"
#include "launcher/testing/services/service_block.h"
#include "launcher/testing/services/service_expiry.h"
#include "launcher/testing/services/service_ready.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"

/* Judges and ends the services of the test that `heal --armed` has ended. If that test fails, the error gets the blocks
 * of these services, and of those that continue. */
static void end_services(void *unused, struct cluster_handle *ensemble, const json_t *ids, json_t *end)
{
    (void)unused;
    struct service_results results = {0};
    if (ids)
        results = services_wait(ensemble, &(struct services_wait){.ids = ids, .closes_sessions = true, .ends = true});
    service_results_report(&results, end);

    struct bytes blocks = {0};
    int exit = (int)FIELD(end, result_line, exit);
    if (exit != EXIT_DONE) {
        for (size_t i = 0; i < results.n; i++)
            if (results.all[i].block) bytes_printf(&blocks, "%s", results.all[i].block);
        service_blocks_put(&blocks, ensemble, NULL);
    }
    if (blocks.len > 0) {
        blocks.len--; /* an error does not end with a line feed */
        result_add_failure(end, exit, bytes_text(&blocks));
    }
    bytes_free(&blocks);
    service_results_free(&results);
}

/* Waits for the services that `start` or `restart` has started. */
static void await_services(void *ready_wait, struct cluster_handle *ensemble, const json_t *ids, json_t *end)
{
    struct ready_wait *wait = ready_wait;
    if (json_array_size(ids) == 0 || op_outcome_in(end) == OUTCOME_PENDING) return;
    if (FIELD(end, result_line, exit) == EXIT_FAILED) return; /* a service has refused the signal */

    json_object_del(end, FIELD_KEY(result_line, note));
    for (size_t i = 0; i < json_array_size(ids); i++) {
        wait->id = json_integer_value(json_array_get(ids, i));
        services_await_ready(ensemble, wait, 1, end);
    }
    json_object_del(end, FIELD_KEY(ready_result, service));
}

static int start_services(const struct command *self, struct globals *g, json_t *request, bool has_limit)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) {
        json_decref(request);
        return exit;
    }

    struct map earlier;
    ready_list_sessions(&earlier, &ensemble);
    cluster_handle_close(&ensemble);

    /* The timeout also covers the stop, which can take 5 s. */
    int64_t until_us = clock_us() + (FIELD(request, any_request, timeout_ms) * US_PER_MS);
    struct ready_wait wait = {.globals = g, .earlier = &earlier, .until_us = until_us, .has_default_limit = !has_limit};
    const struct service_step step = {await_services, &wait};
    exit = fault_request(self, g, request, FIELD(request, any_request, no_wait) ? NULL : &step);
    map_free(&earlier);
    return exit;
}

static int expire_service(const struct command *self, struct globals *g, json_t *request)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (!exit) {
        char *why = NULL;
        if (!service_expiry_prepare(&ensemble, request, &why)) exit = talk_fail(EXIT_REFUSED, why);
        cluster_handle_close(&ensemble);
    }
    if (!exit) return fault_request(self, g, request, NULL);

    json_decref(request);
    return exit;
}

int verb_command_run(const struct command *self, struct globals *g, int argc, char **argv)
{
    /* The request has a timeout in each case, and the parser removes some words. */
    bool has_limit = false;
    for (int i = 1; i < argc; i++) has_limit |= strncmp(argv[i], "--timeout", strlen("--timeout")) == 0;

    int exit = EXIT_DONE;
    json_t *request = fault_parse(self, g, argc, argv, &exit);
    if (!request) return exit;

    bool expires = strcmp(self->name, "expire") == 0;
    if (expires && FIELD_HAS(request, service_expiry_request, service)) return expire_service(self, g, request);

    bool starts = strcmp(self->name, "start") == 0 || strcmp(self->name, "restart") == 0;
    if (starts && target_has_service(FIELD(request, target_request, target)))
        return start_services(self, g, request, has_limit);
    return fault_request(self, g, request,
                         FIELD(request, heal_request, armed) ? &(struct service_step){end_services, NULL} : NULL);
}
