/* A job: the only way in which a command stops, changes or starts servers. lifecycle.h executes it.
 *
 * Servers are identified by index. */
#ifndef LAUNCHER_JOB_H
#define LAUNCHER_JOB_H

#include "base/list.h"
#include "launcher/history/losses/start_rule.h"
#include "launcher/supervisor/core/supervise.h"

enum job_kind {
    JOB_SIGNAL, /* sends `signal` to the servers. It owns none, so it never waits */
    JOB_START,  /* only has the request `start` */
    JOB_READ,   /* its work reads the files of the servers, which may run. Their starts wait for its end */
    JOB_COPY,   /* copies the lost writes of the servers that are down */
    JOB_CHANGE, /* ends the servers with `signal`, changes their files in its work, and requests `start` */
    JOB_HOLD,   /* reserves the servers for further jobs of its command, until it is withdrawn */
};

/* The part of the ensemble that a job owns besides its servers. The last three scopes exclude each other. */
enum job_scope {
    SCOPE_SERVERS,
    SCOPE_DATA,     /* it destroys data, which a change of the members may need for a quorum of its new list */
    SCOPE_SETTINGS, /* it restarts servers in steps. The ensemble is whole between two steps */
    SCOPE_MEMBERS,  /* it changes the list of members, or needs all of them with their data */
    SCOPE_CLUSTER,  /* it replaces all data, and ends a hold with SCOPE_SETTINGS instead of waiting for it */
};

/* The source of the facts about the disks for a request. */
enum start_disks {
    DISKS_TO_READ,
    DISKS_JUST_READ, /* the last input has delivered them. They are read again if the job must wait */
    DISKS_ALL_EQUAL, /* the job's work has given all servers the same data */
};

struct start_request {
    member_set start;  /* a server that is still exiting starts after its exit */
    member_set resume; /* paused servers */
    bool restarts;     /* a running server of `start` is stopped first; otherwise it is skipped */
    enum start_policy policy;
    bool gives_up_absent; /* START_KEEP_DATA protects only the data of servers that run or are requested */
    bool awaits_choice;   /* servers stay down if their history conflicts with the present one */
    enum start_disks disks;
};

enum job_phase {
    JOB_WAITS,    /* another job owns what it needs */
    JOB_HOLDS,    /* only JOB_HOLD */
    JOB_STOPS,    /* a server still has a process */
    JOB_COPIES,   /* lost writes are being copied */
    JOB_WORKS,    /* OUTPUT_WORK has no answer yet */
    JOB_REQUESTS, /* its starts wait for the facts about the disks */
    JOB_HAS_ENDED,
};

enum job_result {
    JOB_DONE,
    JOB_FAILED,    /* its work has failed */
    JOB_NO_COPY,   /* a copy of lost writes has failed, so the work has not begun */
    JOB_CANCELLED, /* it has ended before its work has changed a file. Each hold ends in this way */
};

struct job {
    enum job_kind kind;
    const void *command; /* identifies the caller, and is never dereferenced; NULL: the supervisor itself */
    member_set servers;
    enum job_scope scope;
    enum supervise_event signal;
    struct start_request start;

    /* Only for JOB_CHANGE. */
    bool copies_first;         /* the lost writes of the servers are copied before the work */
    bool starts_after_failure; /* a failure of the work does not cancel the request */
    bool removes;              /* the servers never start again after the work */

    /* The core sets the remaining fields. */
    struct list link;
    enum job_phase phase;
    bool must_complete; /* it has begun to stop a server or to change a file */
    enum job_result result;
    member_set started; /* the servers whose state has allowed the request */
};

/* Returns the job of a link in the core's list. */
static inline struct job *job_at(const struct list *link)
{
    /* NOLINTNEXTLINE(bugprone-casting-through-void): the cast of an intrusive list */
    return list_entry(link, struct job, link);
}

#endif
