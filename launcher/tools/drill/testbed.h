/* A testbed: a temporary ensemble, and the instances of the service that run against it. */
#ifndef LAUNCHER_TESTBED_H
#define LAUNCHER_TESTBED_H

#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/network/ports.h"
#include "launcher/testing/harness/worker.h"
#include "launcher/tools/drill/drill.h"
#include "launcher/tools/drill/routine.h"

/* The name of an instance as a service, as a format for its number. */
#define INSTANCE_NAME "instance-%d"
/* The name of the one service that runs --load for all instances. */
#define LOAD_NAME "drill-load"
/* The mark of the counts that separates the requests of --setup from those of the service. */
#define SERVICE_MARK "drill-service"

struct instance {
    int64_t id; /* of the service */
    uint16_t port;
    int64_t started_us; /* its last start by a command */
};

struct testbed_driver;

/* The caller sets `options` and `driver`, and the rest is zero. A testbed can be opened again after it was closed. */
struct testbed {
    struct drill_options *options; /* the testbed borrows its topology while it is open */
    const struct testbed_driver *driver;
    bool is_open;
    bool has_instances;             /* --setup has succeeded, and their start has begun */
    struct cluster_handle owner;    /* the ensemble ends with this connection */
    struct cluster_handle ensemble; /* for requests */
    struct globals globals;         /* they select the ensemble */

    struct instance instances[INSTANCES_MOST + 1]; /* by number */
    struct ports port_locks;
    char *folders;         /* it contains each $TMPDIR, and $PSEUDO_CLUSTER_SHARED */
    struct worker setup;   /* the guard of --setup, which can leave processes running */
    int64_t start_took_us; /* until all instances were ready */

    /* Why the lane cannot continue. */
    int exit;
    char *problem;
};

/* Starts the ensemble, runs --setup, and starts the instances. Returns when they are ready, or false after
 * testbed_fail(). In each case, the caller calls testbed_close(). */
bool testbed_open(struct testbed *t);
/* Ends the instances and the ensemble. With --keep and has_failed, it keeps the folder, and returns its path, which the
 * caller frees. Otherwise it returns NULL. */
char *testbed_close(struct testbed *t, bool has_failed);

/* Returns the number of the instance that has this id as a service, or 0. */
int testbed_instance_of(const struct testbed *t, int64_t id);

/* Records the first problem, and takes ownership of its text. Returns false. */
bool testbed_fail(struct testbed *t, int exit, char *problem);

/* Reports a server that has crashed. The crash replaces an earlier problem as its probable cause. status: NULL
 * to request it. */
void testbed_check_servers(struct testbed *t, const struct cluster_status *status);

/* Sends the request of a command line such as "kill leader", whose words contain no blanks. Returns the last line of
 * the answer, a new reference, or NULL if the supervisor has exited. */
json_t *testbed_request(struct testbed *t, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Does the same for a command that must succeed. Returns false after testbed_fail(). */
bool testbed_run(struct testbed *t, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Kills or stops an instance, or starts it. verb: "kill", "stop" or "start". An instance that has exited is no failure.
 */
void testbed_order(struct testbed *t, const char *verb, int instance);

/* Returns the time of the driver's clock. */
int64_t testbed_now_us(const struct testbed *t);
/* Sends a line of drill.h to the command, and steals the reference. It ignores NULL. */
void testbed_report(const struct testbed *t, json_t *line);
/* Reports the step for which the lane waits. */
void testbed_report_step(const struct testbed *t, const char *format, ...) __attribute__((format(printf, 2, 3)));

#endif
