/* The requests and replies of the clients of `run --report`, from the records of all servers
 * (control/request_trace.h). */
#ifndef LAUNCHER_RUN_RECORD_H
#define LAUNCHER_RUN_RECORD_H

#include <sys/types.h>

#include "base/map.h"
#include "launcher/history/incidents/incident_verdict.h"
#include "launcher/history/requests/request_log.h"

struct run_record {
    struct bytes *files;
    size_t n_files;
    struct traced_frame *frames; /* in order of time, without pings; they point into the files */
    size_t n, cap;
    struct map sessions; /* by id: whether it belongs to the test or to `traffic` */
};

/* Reads the records in the folder of a cluster. Servers of Apache ZooKeeper write none. traffic: the process of
 * clients that are not part of the test, or 0. */
void run_record_read(struct run_record *r, const char *folder, pid_t traffic);
void run_record_free(struct run_record *r);

/* Returns true if the session belongs to the test, or if there is no record and it does not belong to `traffic`. */
bool run_record_is_of_test(const struct run_record *r, int64_t session);

/* The requests of one client around a fault. */
struct run_excerpt {
    struct request_log log;
    size_t at;                /* index of the first request at or after the fault */
    const struct logged *hit; /* that request or event, if the fault has interrupted it; otherwise NULL */
};

/* Fills an excerpt for the client of a verdict; its log is empty if the record does not contain this client. The caller
 * frees the log. */
void run_record_excerpt(struct run_excerpt *x, const struct run_record *r, const struct incident_verdict *v);

#endif
