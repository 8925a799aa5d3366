/* The rules of recovery, which are checked in every seed, scenario and sweep:
 *
 * 1. A member takes part in the next election with everything that it has acknowledged. Each of its votes is for a
 *    history that reaches the end of its own disk.
 * 2. If no disk has lost data, no member is kept out or replaces its data.
 * 3. A member that is known to differ from its leader does not serve.
 * 4. A quorum whose links work has a leader within leader_bound_us(). While the other servers have lasting faults,
 *    it commits a proposal within impaired_bound_us(). Both limits grow by the wait of a server that has failed
 *    to lead before the quorum could work. */
#ifndef SIM_RECOVERY_H
#define SIM_RECOVERY_H

#include "tests/sim/sim_world.h"

/* Checks the rules 1, 2 and 3 for the part of the server's update that is new in this step. */
void recovery_step(struct sim_server *s, const struct core_status *st);
/* Checks rule 4. The world calls this function whenever its clock has advanced. */
void recovery_time(struct world *w);
/* To be called when a leader begins to serve, because it may step down again before the next recovery_time(). */
void recovery_leads(const struct sim_server *s);
/* Return the bounds that docs/design.md and server/zab/README.md state. */
int64_t leader_bound_us(const struct world *w);
int64_t impaired_bound_us(const struct world *w);

#endif
