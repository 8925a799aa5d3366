/* The ends of the servers' logs in `watch`. They are the output of `log --server all`, which runs in the background,
 * because reading a log of Apache ZooKeeper can take seconds. */
#ifndef LAUNCHER_WATCH_LOGS_H
#define LAUNCHER_WATCH_LOGS_H

#include "launcher/testing/harness/worker.h"
#include "launcher/tools/watch/watch.h"

/* It is zero before the first reading. */
struct watch_log_reader {
    struct worker child;
    uint64_t stamp; /* of the state of the servers when the last reading began */
    int64_t begun_us, next_us;
};

/* Stores the output of a finished reading in m->logs. Begins the next reading if the logs are visible, and may have
 * changed. dir: the cluster's folder. Never waits. */
void watch_logs_poll(struct watch_log_reader *r, struct watch_model *m, const char *dir, bool is_visible);
void watch_logs_end(struct watch_log_reader *r);

#endif
