/* Selects the services whose check is due, and polls these checks at the same time. */
#include "launcher/testing/services/check_before_reset.h"

#include <poll.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/terminal/progress.h"
#include "launcher/testing/services/service_check.h"
#include "launcher/testing/services/service_evidence.h"
#include "os/clock.h"

/* Apache's Java client needs up to 2 s to reconnect. A slower service gets the time of the verdict after the reset. */
constexpr int64_t WITHIN_US = 3 * US_PER_S;
constexpr int POLL_PAUSE_MS = 2;

struct due_check {
    int64_t id, within_us;
    bool is_lasting; /* its failure remains after the reset */
    struct service_check check;
};

static bool can_check(const json_t *service)
{
    enum service_state state = service_state_of(service);
    bool has_state = state == SERVICE_RUNNING || state == SERVICE_EXITED;
    return FIELD(service, status_service, can_check) && has_state && !FIELD(service, status_service, lasting_failure);
}

/* A killed process is no active fault, unless the servers then accept no client. */
static bool has_active_fault(const struct service_evidence *e, const json_t *services)
{
    bool has = json_array_size(e->away.status.broken) > 0;
    has |= json_array_size(FIELD(e->away.log.flushed, result_line, endings)) > 0;
    servers_each(server, &e->away.status) has |= server->state == SERVER_PAUSED;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        has |= service_state_of(service) == SERVICE_PAUSED || FIELD(service, status_service, due_us) != 0;
    }
    return has;
}

/* Fills `all`, which has an element for each service, and returns the number of checks. */
static size_t find_due(struct due_check *all, struct cluster_handle *ensemble, const json_t *services)
{
    struct service_evidence e = {0};
    bool has_evidence = false;
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        if (!can_check(service)) continue;

        if (!has_evidence) service_evidence_read(&e, ensemble);
        has_evidence = true;

        const struct service_facts facts = service_evidence_of(&e, service, false);
        bool is_accepted = facts.access == ACCESS_OPEN && !facts.has_blocked_process;
        bool is_lasting = service_unchecked_fault(&facts, facts.at_us) && !has_active_fault(&e, services);
        bool is_for_final_reset =
            !FIELD(service, status_service, final_reset_us) && !FIELD(service, status_service, shared);
        int64_t within_us = is_lasting ? service_check_allowed_ms(&facts) * US_PER_MS : WITHIN_US;
        if (is_accepted && (is_lasting || is_for_final_reset))
            all[n++] = (struct due_check){FIELD(service, status_service, id), within_us, .is_lasting = is_lasting};
        free((void *)facts.sessions);
    }
    if (has_evidence) service_evidence_free(&e);
    return n;
}

static void await_checks(struct due_check *all, size_t n, struct cluster_handle *ensemble)
{
    int64_t began_us = clock_us();
    if (n > 0) progress_begin("waiting for the checks of the services");
    for (bool is_pending = n > 0; is_pending;) {
        is_pending = false;
        for (struct due_check *one = all; one < all + n; one++) {
            service_check_poll(&one->check, &ensemble->cluster, one->id, began_us + one->within_us);
            is_pending |= one->check.state == HEALTH_PENDING;
        }
        if (is_pending) poll(NULL, 0, POLL_PAUSE_MS);
    }
    progress_end();

    for (struct due_check *one = all; one < all + n; one++) {
        if (one->is_lasting && one->check.state == HEALTH_FAILED) {
            json_t *request = OBJECT(mark_service_request, (cmd, "mark-service"), (id, one->id),
                                     (lasting_failure, json_incref(one->check.result)));
            json_decref(cluster_handle_request(ensemble, request, NULL));
        }
        service_check_clear(&one->check);
    }
}

void services_check_before_reset(struct cluster_handle *ensemble)
{
    /* The reset itself reports a supervisor that cannot be reached. */
    json_t *listing = NULL, *request = OBJECT(any_request, (cmd, "services"), (no_wait, true));
    char *why = NULL;
    cluster_request_if_running(&ensemble->cluster, request, &listing, &why);
    free(why);

    const json_t *services = FIELD(listing, result_line, services);
    struct due_check *all = xcalloc(json_array_size(services) + 1, sizeof *all);
    await_checks(all, find_due(all, ensemble, services), ensemble);
    free(all);
    json_decref(listing);
}
