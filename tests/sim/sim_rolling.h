/* A change of the members by rolling restarts, without reconfigEnabled. One voter is being added or removed, so only
 * some servers list it. Servers restart with either list, fail and return in any order, as after a change that was
 * interrupted or reverted. The votes may stay split while the lists differ. No transaction may be lost, and a leader
 * must serve in time after the lists agree. */
#ifndef SIM_ROLLING_H
#define SIM_ROLLING_H

#include "tests/sim/sim_world.h"

/* Replaces the faults in the plans of some seeds with a rolling change, or in all plans if `always` is true. It has its
 * own random source, so that the plans of other seeds do not change. */
void rolling_choose(struct sim_plan *p, uint64_t seed, bool always);

/* Runs the world up to plan.fault_to_us. Afterwards, each server has the complete list. */
void rolling_run(struct world *w);

#endif
