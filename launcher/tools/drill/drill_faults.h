/* The faults of `drill`, in their order. */
#ifndef LAUNCHER_DRILL_FAULTS_H
#define LAUNCHER_DRILL_FAULTS_H

#include "launcher/history/requests/client_cause.h"
#include "launcher/tools/drill/sampler.h"

enum { DRILL_FAULTS = 16 };

/* A fault with its aim; see drill_plan.h. The texts are borrowed. */
struct drill_trial {
    const struct drill_fault *fault;
    const char *name; /* "reply-lost:set /orders" */
    const char *aim;  /* the part after the colon, or "" */
    int instance;     /* the one that the name selects, or 0 */
};

/* One injection of a fault. */
struct strike {
    struct testbed *testbed;
    struct sampler *sampler; /* its last look is the last one of the routine */
    struct routine *routine; /* a fault removes the watches that need not return */
    const struct drill_trial *trial;
    int instance; /* the one that the fault strikes, or 0 */

    /* The results. */
    bool has_killed;         /* the instance had no chance to close its sessions */
    char *story;             /* a sentence about what has happened, or NULL if nothing has; the caller frees it */
    char *omitted;           /* why the fault was not tried completely, or NULL; the caller frees it */
    bool lacks_request;      /* it was omitted, because its request has not come */
    bool has_only_reset;     /* no reply could be lost, so the connections were reset */
    struct usage_list fired; /* the watches that have fired and must return; the caller frees it */
    size_t n_spared;         /* the watches that the fault has selected, but could not fire */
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
    const char *remedy; /* it replaces these, and that of anything else that the service lacks; or NULL */

    /* The fault has a trial for each such kind of request, or for each watched pattern. */
    enum { AIMS_NOWHERE, AIMS_AT_WRITE, AIMS_AT_REQUEST, AIMS_AT_WATCH } aims;

    /* Returns why the last look shows no occasion for a trial without an aim, or NULL. A fault with this function needs
     * the servers' counts of requests. */
    const char *(*find_obstacle)(const struct sampler *s);
    const char *needs_survived; /* the name of a fault whose failure would only be repeated, or NULL */
    bool fires_watches;
    bool needs_hostnames;
    bool needs_real_timeout; /* the short tick must not shorten a session */
    bool doubles_within;
};

extern const struct drill_fault drill_faults[DRILL_FAULTS];

/* Returns why the last look shows no occasion for a fault without an aim, or NULL. */
const char *drill_fault_find_obstacle(const struct drill_fault *fault, const struct sampler *s);

/* Chooses the instance, and injects the fault of s->trial. */
void drill_fault_inject(struct strike *s);
/* Moves the reason of an omission into the story, because the service has failed meanwhile. */
void drill_fault_revoke_omission(struct strike *s);

#endif
