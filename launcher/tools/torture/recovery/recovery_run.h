/* Tries a fault at each step of each kind of recovery, for `torture --recovery`. docs/tools/torture.md describes it.
 *
 *   recovery_cell.h     the combinations, which are called cells
 *   recovery_trial.h    the schedule of one cell
 *   recovery_rig.h      the ensemble
 *   recovery_clients.h  its clients
 *   recovery_check.h    the rules
 *   recovery_output.h   findings, table and reports
 *
 * Most of a trial is waiting, so several worker processes run trials, each on its own ensemble. */
#ifndef LAUNCHER_RECOVERY_RUN_H
#define LAUNCHER_RECOVERY_RUN_H

#include "launcher/testing/harness/report_options.h"
#include "launcher/tools/torture/recovery/recovery_cell.h"
#include "launcher/tools/torture/recovery/recovery_rig.h"

/* All pointers are borrowed. */
struct recovery_options {
    struct rig_options rig;
    struct cells cells;
    uint64_t seed;            /* with which pairs were shuffled */
    int64_t limit_us;         /* no trial begins after this time; 0: no limit */
    long jobs;                /* number of workers; 0: as many as suit the machine */
    bool keep;                /* keep the folders of failed trials */
    struct report_options reports;
    const struct again *again;
};

/* Catches the interrupts, sets o->rig.interrupts, and runs the trials. Returns the exit code. */
int recovery_run(struct recovery_options *o);

#endif
