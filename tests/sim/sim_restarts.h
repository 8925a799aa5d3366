/* Runs in which processes are only killed and started. They check that a closed connection needs no timeout: if a
 * quorum runs, each running server serves long before initLimit, syncLimit or cnxTimeout could expire. The check uses
 * only the clock, the set of processes and their service, and nothing of the election. */
#ifndef SIM_RESTARTS_H
#define SIM_RESTARTS_H

#include "tests/sim/sim_world.h"

/* Returns the plan of a seed: ZooKeeper's default timeouts, no other faults, and none of Apache's delays. */
struct sim_plan restarts_plan(uint64_t seed);

/* Kills and starts random servers of a world with such a plan, mostly during the previous recovery. */
void restarts_run(struct world *w);

/* Kills each server and each pair after each step of a recovery, and tries each order of the restarts. Prints the
 * number of schedules and the trace of the first violation. Returns true if no rule was violated. */
bool restarts_sweep(int voters);

#endif
