/* Selects the services whose check is due, and polls these checks at the same time. */
#include "launcher/testing/services/check_before_reset.h"

#include <poll.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/testing/services/service_check.h"
#include "launcher/testing/services/service_evidence.h"
#include "os/clock.h"

/* Apache's Java client needs up to 2 s to reconnect. A slower service gets the time of the verdict after the reset. */
constexpr int64_t WITHIN_US = 3 * US_PER_S;
constexpr int POLL_PAUSE_MS = 2;

struct due_check {
    int64_t id;
    struct service_check check;
};

static bool needs_check(const json_t *service)
{
    enum service_state state = service_state_of(service);
    bool has_state = state == SERVICE_RUNNING || state == SERVICE_EXITED;
    bool follows_reset = FIELD(service, status_service, final_reset_us) != 0;
    return FIELD(service, status_service, can_check) && has_state && !follows_reset &&
           !FIELD(service, status_service, shared);
}

/* Fills `all`, which has an element for each service, and returns the number of checks. */
static size_t find_due(struct due_check *all, struct cluster_handle *ensemble, const json_t *services)
{
    struct service_evidence e = {0};
    bool has_evidence = false;
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        if (!needs_check(service)) continue;

        if (!has_evidence) service_evidence_read(&e, ensemble);
        has_evidence = true;

        const struct service_facts facts = service_evidence_of(&e, service, false);
        if (facts.access == ACCESS_OPEN && !facts.has_blocked_process) all[n++].id = FIELD(service, status_service, id);
        free((void *)facts.sessions);
    }
    if (has_evidence) service_evidence_free(&e);
    return n;
}

static void await_checks(struct due_check *all, size_t n, const struct cluster *cluster)
{
    int64_t until_us = clock_us() + WITHIN_US;
    for (bool is_pending = n > 0; is_pending;) {
        is_pending = false;
        for (struct due_check *one = all; one < all + n; one++) {
            service_check_poll(&one->check, cluster, one->id, until_us);
            is_pending |= one->check.state == HEALTH_PENDING;
        }
        if (is_pending) poll(NULL, 0, POLL_PAUSE_MS);
    }
    for (size_t i = 0; i < n; i++) service_check_clear(&all[i].check);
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
    await_checks(all, find_due(all, ensemble, services), &ensemble->cluster);
    free(all);
    json_decref(listing);
}
