/* The core of the supervisor: decides when a server is stopped, when its files are changed, and when it starts.
 *
 * lifecycle_step() takes one input and appends outputs, which process/jobs.c executes in their order. The core uses no
 * clock, file or process, so tests/sim/supervisor runs it in a simulator. Servers are identified by index.
 *
 * The rules, and why they hold:
 *
 * 1. One owner. A job begins only if no other job owns its servers or its scope (job.h), and owns them until its
 *    result. This includes the servers that it starts. A signal needs no owner, because it starts no server and changes
 *    no file.
 * 2. No file changes while its process lives. A change first signals its servers, which also cancels their pending
 *    starts. By rule 1, no other start is requested before its result. So each server exits at most once, the work
 *    follows that exit, and no process appears during the work.
 * 3. No job is left half done. A job that has begun to stop a server or to change a file ignores the departure of its
 *    caller and the end of the cluster. Any other job has had no effect, and is cancelled.
 * 4. A result follows its effect. A change has its result only after the answer to its work.
 * 5. Each job ends. An owner waits only for exits, which have a deadline, and for work on disks. A hold lasts until its
 *    command withdraws it, at the latest at its timeout. A job that waits owns nothing.
 *
 * A requested server starts when start_rule.h allows it. Without a leader, that rule needs the ends of all disks. They
 * are read again after each change and each leader, and never during a change. */
#ifndef LAUNCHER_LIFECYCLE_H
#define LAUNCHER_LIFECYCLE_H

#include "launcher/supervisor/core/job.h"

/* The state of the ensemble, apart from the processes and the disks. */
struct ensemble_facts {
    const struct quorum *quorum;
    member_set voters;               /* the servers that can become leader */
    member_set reaches[MEMBERS_MAX]; /* the servers with which each server exchanges packets */
    bool is_led;                     /* no start can cause an election */
    int64_t term;                    /* differs for each leader; 0 without one */
    bool may_have_forked;            /* a disk may contain lost writes */
};

enum disk_ends {
    ENDS_SKIPPED, /* they were not needed */
    ENDS_READ,
    ENDS_EQUAL, /* all members have the same history */
};

struct disk_facts {
    enum disk_ends source;
    struct history_end ends[MEMBERS_MAX]; /* zeros unless the source is ENDS_READ */
    int64_t acknowledged;                 /* a zxid that is known to be committed, or 0 */
    member_set abandoned;                 /* voters of an abandoned history that can win an election */
    member_set conflicting;               /* their history and the present one each lack writes of the other */
};

/* --- input --- */

enum input_kind {
    INPUT_JOB,       /* `job` is new. It must stay valid until its OUTPUT_RESULT has been executed */
    INPUT_WITHDRAWN, /* the caller of `job` has left, or no longer needs the hold */
    INPUT_REPORT,    /* `event` has happened to the process of `server`. A failed spawn is an exit */
    INPUT_WORK_DONE, /* answers OUTPUT_WORK for `job` */
    INPUT_COPY_DONE, /* answers OUTPUT_COPY for `server` */
    INPUT_DISKS,     /* answers OUTPUT_READ, or precedes a job with DISKS_JUST_READ */
    INPUT_END,       /* `command` ends the cluster; `event` is the signal for its servers */

    /* Only this input advances jobs and starts servers. It takes one step, because an output can outdate `ensemble`.
     * The caller repeats it until there is no output. */
    INPUT_TIME,
};

struct lifecycle_input {
    enum input_kind kind;
    int64_t now_us;
    struct job *job;
    int server;
    enum supervise_event event;
    bool has_failed;
    const void *command;
    const struct disk_facts *disks;
    const struct ensemble_facts *ensemble;
};

/* --- output --- */

enum output_kind {
    OUTPUT_BEGIN,      /* `job` no longer waits. Its signals follow */
    OUTPUT_STATE,      /* `server` has the new `state` */
    OUTPUT_SPAWN,      /* start the process of `server` */
    OUTPUT_SIGNAL,     /* apply `action` to the process of `server`, because of `event` */
    OUTPUT_WORK,       /* begin the work of `job` */
    OUTPUT_ABORT_WORK, /* end the work of `job` before the next output, without an answer */
    OUTPUT_COPY,       /* copy the lost writes of `server`, if it has any */
    OUTPUT_ABORT_COPY, /* end that copy in the same way */
    OUTPUT_READ,       /* answer with INPUT_DISKS before any other input; `with_ends` asks for the ends */
    OUTPUT_NOTICE,     /* report `notice` about `servers` */
    OUTPUT_RESULT,     /* `job` has ended. With JOB_NO_COPY, `server` has the failed copy */
};

enum start_notice {
    NOTICE_PRECEDENCE, /* the servers are empty, and the data of `others` are protected against them */

    /* `server` stays down or paused. */
    NOTICE_INCOMPLETE, /* it would complete a quorum without the newer data of `others` */
    NOTICE_CONTESTED,  /* an election could choose the abandoned history of `others` */
    NOTICE_CONFLICT,   /* the user must choose between the present history and that of `others` */
    NOTICE_NO_COPY,    /* the copy of its lost writes has failed */
};

struct lifecycle_output {
    enum output_kind kind;
    const void *command; /* that has caused it, or NULL */
    struct job *job;
    int server;
    enum server_state state;
    enum supervise_action action;
    enum supervise_event event;
    bool with_ends;
    enum start_notice notice;
    member_set servers, others;
};

/* Zero-initialised: no outputs. The caller frees `outputs`. */
struct lifecycle_update {
    struct lifecycle_output *outputs;
    size_t n, room;
};

/* --- the core --- */

/* Other modules may read the fields. */
struct lifecycle {
    struct lifecycle_server {
        enum server_state state;
        const void *starter; /* the command of its pending start or resumption */
        const void *stopper; /* the command of the deadline */
        int64_t deadline_us; /* for its exit, or 0 */
    } servers[MEMBERS_MAX];
    struct list jobs; /* in the order of their arrival */
    bool is_ending;

    member_set removed;
    member_set keeping;  /* the last request for these servers had the policy START_KEEP_DATA */
    member_set resuming; /* paused servers that wait for the rule */
    member_set refused;  /* the last request for these servers has ended with a notice */
    member_set copying, copied;
    int64_t term; /* of the last INPUT_TIME */

    bool has_disks; /* no request and no change has followed `disks` */
    struct disk_facts disks;
};

void lifecycle_init(struct lifecycle *l);
void lifecycle_step(struct lifecycle *l, const struct lifecycle_input *in, struct lifecycle_update *u);

/* Returns the job for which this one must wait, or NULL. The job need not have been submitted. */
const struct job *lifecycle_blocker(const struct lifecycle *l, const struct job *job);
/* Returns the servers that a job owns, or will own. */
member_set job_claim(const struct job *job);
/* Returns true while a change with SCOPE_CLUSTER is in progress. */
bool lifecycle_is_resetting(const struct lifecycle *l);
/* Returns true if a later output can carry this command. */
bool lifecycle_mentions(const struct lifecycle *l, const void *command);

/* Returns true if INPUT_TIME can have an output. */
bool lifecycle_is_busy(const struct lifecycle *l);
/* Returns the earliest deadline, or 0. */
int64_t lifecycle_deadline(const struct lifecycle *l);
/* Returns true after INPUT_END, when no process and no job is left. */
bool lifecycle_has_ended(const struct lifecycle *l);

/* --- lifecycle_starts.c: the same decisions as a preview, for refusals and advice --- */

/* Returns the scene with equal data. The wanted servers neither run nor load in it. */
struct start_scene lifecycle_scene(const struct lifecycle *l, const struct ensemble_facts *e, member_set wanted);
/* Returns true if the ends of the disks can change a decision about these servers. */
bool lifecycle_needs_ends(const struct lifecycle *l, const struct ensemble_facts *e, member_set wanted);

struct start_preview {
    struct start_decision decision;
    bool has_data; /* a complete voter runs, or is requested */
};
/* Decides about a request with the facts of the last INPUT_DISKS. */
struct start_preview lifecycle_preview(const struct lifecycle *l, const struct ensemble_facts *e,
                                       const struct start_request *request);

#endif
