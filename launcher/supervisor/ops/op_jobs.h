/* The jobs of an operation (core/job.h). ops_lose_data.c is the example to read.
 *
 * `done` is not called while a job of the operation is unfinished. If the caller leaves meanwhile, the operation and
 * its state remain until that job has ended, so the steps of the job may use them. */
#ifndef LAUNCHER_OP_JOBS_H
#define LAUNCHER_OP_JOBS_H

#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/jobs.h"

/* Returns true if no other command owns the servers or the scope. A job that is submitted next then begins at once. A
 * scope of the whole ensemble stays reserved with these servers, until the next such claim or the end of the operation.
 *
 * After false, `begin` must return true, and `done` false. The same function is called again when the owner has
 * finished, so that it decides with fresh facts. */
bool op_claim(struct op *o, member_set servers, enum job_scope scope);
/* Lets `begin` run again in the next iteration, with the same state. `done` must return false afterwards. */
void op_begin_again(struct op *o);
/* Returns true if a start of these servers would have to wait for another command. o may be NULL. */
bool start_must_wait(const struct supervisor *s, const struct op *o, member_set servers);

/* Submits a job, which may end during the call. The steps get the operation as their argument, and may be NULL. If the
 * job fails or is cancelled, the operation gets `has_failed`, `error` and `exit_code`. */
void op_submit(struct op *o, struct job description, const struct job_steps *steps);
/* Submits a JOB_START. */
void op_submit_start(struct op *o, struct start_request request);

/* --- for ops.c --- */

/* Returns true if op_claim() has returned false, and the owner has not finished yet. */
bool op_awaits_owner(const struct op *o);
/* Cancels the jobs and holds that need not complete. */
void op_withdraw(struct op *o);
/* Returns "`lose-data 2` is still changing zoo2" if the operation waits for an owner, else NULL. The caller frees it.
 */
char *op_owner_text(const struct op *o);

#endif
