/* A round of a torture run: clients work while faults are injected. Then all faults are removed, the trees of all
 * servers are read, and the history is checked.
 *
 * `torture` is a client of its own ensemble and of its supervisor. It generates load and faults from a seed. A long run
 * is divided into rounds, and the history of each is checked and then deleted. */
#ifndef LAUNCHER_TORTURE_ROUND_H
#define LAUNCHER_TORTURE_ROUND_H

#include <signal.h>

#include "launcher/supervisor/cluster_handle.h"
#include "launcher/tools/torture/torture_faults.h"
#include "launcher/tools/torture/torture_report.h"
#include "launcher/tools/torture/verdict/history.h"
#include "launcher/tools/torture/verdict/verdict.h"

/* Parameters of a round. All pointers are borrowed. */
struct round_config {
    const struct cluster *cluster;
    const struct fault_choice *faults;
    const char *connect;      /* connect string, "127.0.0.1:2182,..." */
    const char *const *hosts; /* client address of each server; `members` has their ids */
    const int *members;
    size_t n;
    uint64_t seed;
    int64_t seconds; /* duration of the fault injection */
    size_t clients;
    int rate;      /* operations per second */
    bool overload; /* adds the clients of torture_overload.h */
    /* The ensemble contains other data, which is not checked; the workload's data is deleted at the end */
    bool guest;
    struct history_limits limits;
    bool old_leaders;           /* see struct client_history */
    uint64_t apache_servers;    /* likewise */
    const struct tally *before; /* results of the previous rounds, for the progress line; NULL: no progress line */
    /* Number of interrupts: the first one ends the fault injection, the second one the round */
    volatile sig_atomic_t *interrupts;
};

struct round {
    struct client_history history;
    struct verdict verdict;
    bool judged;
    char *why_not;              /* the reason if the round was not checked, or NULL */
    int64_t began_us, ended_us; /* begin and end of the fault injection */
};

void round_run(struct round *r, const struct round_config *c);
void round_free(struct round *r);

/* Deletes the znodes of the workload. The sessions of its clients have ended before. */
void round_remove_data(const struct round *r, const struct round_config *c);

#endif
