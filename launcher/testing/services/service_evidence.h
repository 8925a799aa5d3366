/* Collects the facts for the verdict about services, from the event log and from the clients that are away. */
#ifndef LAUNCHER_SERVICE_EVIDENCE_H
#define LAUNCHER_SERVICE_EVIDENCE_H

#include "launcher/testing/clients/away_clients.h"
#include "launcher/testing/services/service_verdict.h"

/* What all services share at one moment. It must not be moved. */
struct service_evidence {
    struct away_clients away;
    struct test_faults faults;
    int64_t changed_us;
    int64_t outage_us, outage_end_us; /* of the last outage that has ended */
    int64_t unknown_us;               /* the last start of a connection whose process is unknown, or 0 */
    bool is_blind;                    /* the processes of all sessions are unknown */
    char *problem;                    /* why no verdict about sessions is possible although it should be, or NULL */
};

/* The caller calls service_evidence_free(). */
void service_evidence_read(struct service_evidence *e, struct cluster_handle *ensemble);
void service_evidence_free(struct service_evidence *e);

/* Returns the facts about a service, which is a struct status_service. They borrow from the evidence. The caller frees
 * `sessions`. ends_test: the verdict is that of the test, so a final `reset` is no fault (service_verdict.h). */
struct service_facts service_evidence_of(struct service_evidence *e, const json_t *service, bool ends_test);

/* Returns whether a server would accept a new client. endings: as for client_access_of(). */
enum client_access access_for_new_session(const struct cluster_status *status, const json_t *endings);

/* --- for a keeper --- */

/* Returns true if the servers have recorded a session of this process or of one of its descendants. */
bool process_had_session(const char *dir, pid_t pid);

#endif
