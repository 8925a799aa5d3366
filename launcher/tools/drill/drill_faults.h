/* The faults of `drill`, in their order. */
#ifndef LAUNCHER_DRILL_FAULTS_H
#define LAUNCHER_DRILL_FAULTS_H

#include "launcher/history/requests/client_cause.h"
#include "launcher/tools/drill/sampler.h"

enum { DRILL_FAULTS = 10 };

/* One injection of a fault. */
struct strike {
    struct testbed *testbed;
    struct sampler *sampler; /* its last look is the last one of the routine */
    const struct routine *routine;
    int instance; /* the one that the fault strikes, or 0 */

    /* The results. */
    bool has_killed; /* the instance had no chance to close its sessions */
    char *story;     /* a sentence about what has happened, or NULL if nothing has; the caller frees it */
    char *omitted;   /* why the fault was not tried completely, or NULL; the caller frees it */
};

struct drill_fault {
    const char *name;  /* "leader-dies" */
    const char *title; /* "leader dies" */
    const char *help;

    enum {
        STRIKES_SERVERS,
        STRIKES_INSTANCE,
        STRIKES_PROCESS /* the instance gets a new process */
    } strikes;

    /* Injects the fault, and returns when it is over, except that servers can stay down. A failure goes to
     * testbed_fail(). */
    void (*inject)(struct strike *s);

    /* These select the remedy if the service exits, or if it does not reconnect. CAUSE_NONE: it uses only one server.
     */
    enum client_cause after_exit, after_absence;
};

extern const struct drill_fault drill_faults[DRILL_FAULTS];

/* Returns the fault with this name, or NULL. */
const struct drill_fault *drill_fault_named(const char *name);

/* Chooses the instance, and injects the fault. */
void drill_fault_inject(const struct drill_fault *fault, struct strike *s);

#endif
