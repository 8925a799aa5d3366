/* The functions that the files of the supervisor's core share. */
#ifndef LAUNCHER_LIFECYCLE_PRIVATE_H
#define LAUNCHER_LIFECYCLE_PRIVATE_H

#include "launcher/supervisor/core/lifecycle.h"

/* One call of lifecycle_step(). */
struct lifecycle_call {
    struct lifecycle *core;
    struct lifecycle_update *update;
    int64_t now_us;
    const struct ensemble_facts *ensemble; /* only for INPUT_TIME */
};

/* Visits the indexes in a set, from the lowest. */
#define indexes_each(i, set) for (int i = lowest_from(set, 0); (i) >= 0; (i) = lowest_from(set, (i) + 1))

static inline int lowest_from(member_set set, int from)
{
    set = from < MEMBERS_MAX ? set & ~(member_bit(from) - 1) : 0;
    return set ? __builtin_ctzll(set) : -1;
}

/* --- lifecycle_servers.c --- */

void lifecycle_emit(struct lifecycle_call *c, struct lifecycle_output output);
member_set lifecycle_in_state(const struct lifecycle *l, enum server_state state);
/* Returns the servers for which supervise_alive() is true. */
member_set lifecycle_alive(const struct lifecycle *l);

/* Applies an event to the table in supervise.c. Returns false if the state refuses it. */
bool lifecycle_move(struct lifecycle_call *c, int server, enum supervise_event event, const void *command);
/* Gives a deadline to a server that has announced its exit without a signal. */
void lifecycle_expect_exit(struct lifecycle_call *c, int server, const void *command);
void lifecycle_check_deadlines(struct lifecycle_call *c);

/* Begins the missing copies of lost writes. Returns the servers whose copy is not complete. */
member_set lifecycle_copy(struct lifecycle_call *c, member_set servers, const void *command);
void lifecycle_abort_copies(struct lifecycle_call *c, member_set servers);

/* --- lifecycle_starts.c --- */

/* Applies the request of a job, and sets job->started. Returns false if it must wait for the disks. */
bool starts_request(struct lifecycle_call *c, struct job *job);
/* Starts, resumes or refuses the servers that wait for the rule. */
void starts_decide(struct lifecycle_call *c);
/* Cancels the pending start of a server, with a notice. */
void starts_refuse(struct lifecycle_call *c, int server, enum start_notice notice, member_set others);

/* --- lifecycle.c --- */

/* Returns the servers whose files a job reads or changes, or is about to. */
member_set lifecycle_in_use(const struct lifecycle *l);
/* Returns true while the work of a JOB_CHANGE is in progress. */
bool lifecycle_is_changing(const struct lifecycle *l);

#endif
