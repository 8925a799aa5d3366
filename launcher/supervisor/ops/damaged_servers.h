/* The servers with damaged data in an operation: their report, and their recovery by `heal`. */
#ifndef LAUNCHER_DAMAGED_SERVERS_H
#define LAUNCHER_DAMAGED_SERVERS_H

#include "launcher/history/losses/recovery_plan.h"
#include "launcher/supervisor/ops/ops.h"

/* --- damaged_servers.c --- */

/* Appends "zoo3 does not start: its log is damaged after zxid 0x100000005". */
void damaged_server_put(struct bytes *b, const struct server *v);

member_set op_damaged_targets(const struct op *o);
/* Returns true if the result of the operation must wait for a survey, because it contains the plan. */
bool op_awaits_survey(const struct op *o);

/* Appends the plan and its commands to a note, each line after a line break. */
void op_put_plan(struct bytes *note, struct op *o);
/* Appends the same to o->error, which may be NULL. */
void op_fail_with_plan(struct op *o);

/* Starts the targets of an `up` after the survey, or fails it with the plan if data must change first. Does nothing
 * unless o->awaits_plan is set. Returns false while it waits. */
bool op_start_after_plan(struct op *o);

/* --- heal_disks.c --- */

/* The state of a `heal`. The operation sets the first five fields. */
struct recovering {
    bool accepts_loss;
    bool accepts_emptying; /* it accepts a loss if the disks were only emptied */
    member_set named;      /* the servers of TARGET; 0 if the command has none */
    bool has_all_servers;  /* the command has no TARGET, or its recovery needs the servers outside TARGET */
    bool has_started;      /* the start of the intact targets has been requested */

    enum { FAULTS_UNCHECKED, FAULTS_AWAIT_PLAN, FAULTS_MAY_END } faults;
    member_set stopped; /* the servers that could spoil the plan; the command must start them again */
    bool awaits_load;   /* a server was loading when the faults ended, and may still report damage */

    struct recovery_plan plan; /* of the last job */
    member_set changed;        /* the servers whose files the jobs have changed */
    member_set postponed;      /* the unknown servers of the plan, which start after the election */
    int64_t accepted;          /* the number of lost writes of the ledger up to which the command succeeds */
    bool promises_data;        /* it fails above that number */
};

/* Returns true if the end of the faults can cause an election before a recovery has its plan. */
bool op_may_elect_blindly(const struct op *o);
/* Returns true if a server is loading its data, or is about to. */
bool op_finds_loading(const struct op *o);
/* Makes a plan while the faults are still in place, and stops the servers that could spoil it. Returns false while it
 * waits. Fails the operation if the end of the faults could lose writes without consent. */
bool op_secure_plan(struct op *o);
/* Returns true if no target may start before op_recover() has a plan. */
bool op_must_plan(struct op *o, const struct recovering *r);
/* Carries out the plan, and starts the targets. Returns false while it waits. Fails the operation, and changes no disk,
 * if the plan needs consent or steps by hand. */
bool op_recover(struct op *o);
/* Lets the operation succeed if it has lost only the writes that the plan has announced. */
void op_excuse_loss(struct op *o, const struct recovering *r);

#endif
