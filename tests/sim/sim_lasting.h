/* Faults that last for a whole run. sim_recovery.c checks during this time that the ensemble commits within the bound.
 *
 * - LASTING_MINORITY: each server of a minority is slow, frozen, full or half connected. The other servers have no
 *   fault, except that each leader crashes or steps down soon after a commit.
 * - LASTING_SLOW_LINKS: the leader's disk exceeds syncLimit, and the leader reaches only a minimal quorum. All links
 *   between servers are slow, but usable.
 * - LASTING_NEEDED_DISK: the leader's disk exceeds syncLimit, and the servers outside a minimal quorum are frozen or
 *   isolated. No other server can replace this leader. */
#ifndef SIM_LASTING_H
#define SIM_LASTING_H

#include "tests/sim/sim_world.h"

/* Replaces the faults in the plans of some seeds with lasting ones, or in all plans that allow it if `always` is true.
 * It has its own random source, so that the plans of other seeds do not change. */
void lasting_choose(struct sim_plan *p, uint64_t seed, bool always);

/* Injects the faults, and runs the world up to plan.fault_to_us. faults_end() heals them. If the faults depend on the
 * leader, this function changes plan.impaired. */
void lasting_run(struct world *w);

#endif
