/* Waits for the verdict about services (service_verdict.h), for `wait services` and for the end of a test. */
#ifndef LAUNCHER_SERVICE_WAIT_H
#define LAUNCHER_SERVICE_WAIT_H

#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/services/service_verdict.h"

struct services_wait {
    const json_t *ids;    /* of the services to judge; NULL: all */
    int64_t until_us;     /* replaces the time that a session gets; 0: it does not */
    int64_t struck_us;    /* of a fault without an event, or 0; a failed check then names no earlier fault */
    bool only_exits;      /* the test has failed already, so the verdict waits for nothing */
    bool ends;            /* the services are ended afterwards */
    bool closes_sessions; /* with `ends`: so are their sessions, because another test may use the ensemble */
};

struct service_result {
    int64_t id;
    char *name;
    char *block;                  /* with `ends`: the service before its end (service_block.h); otherwise NULL */
    int exit;                     /* EXIT_DONE, EXIT_FAILED or EXIT_TIMEOUT */
    char *text;                   /* the failure, in several lines; with EXIT_DONE, a warning or NULL */
    enum service_finding finding; /* the reason for the text */
    char *output;                 /* the end of the output of the exit or the check that has failed, or NULL */
};

struct service_results {
    struct service_result *all;
    size_t n;
    const char *note; /* a literal if the verdict covers only statuses and signals, or NULL */
};

/* Returns a result for each service, or none if the cluster has stopped. It runs the checks
 * of all services at the same time (service_check.h). The caller calls service_results_free(). */
struct service_results services_wait(struct cluster_handle *ensemble, const struct services_wait *wait);
void service_results_free(struct service_results *results);

/* Prints the warnings, and adds the failures and the note to a last line. */
void service_results_report(const struct service_results *results, json_t *end);

/* Returns the answer to the request `services` for these ids, or for all if ids is NULL; a new reference. */
json_t *services_list(struct cluster_handle *ensemble, const json_t *ids);

#endif
