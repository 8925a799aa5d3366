/* One run of the simulator, from a seed or a scenario file. */
#ifndef SIM_RUN_H
#define SIM_RUN_H

#include <stdbool.h>
#include <stdint.h>

#include "tests/sim/sim_world.h"

struct run_options {
    enum trace_mode trace; /* KEEP: print the last lines if a rule is violated */
    bool no_tap;           /* do not compare messages with the disks: find only the consequences of a bug */
    bool members;          /* change the members in every run, not only in some */
    bool lasting;          /* inject lasting faults in every run that allows them, not only in some */
    bool rolling;          /* make every run a rolling change of the members, not only some */
    bool restarts;         /* only kill and start servers, and check the time of each recovery */
};

/* The result of one run, or of many. */
struct run_totals {
    uint64_t runs, violations, events, transactions, acknowledged, reads, faults;
    int64_t simulated_us;
};

enum { RULE_SIZE = 240 };
struct run_report {
    uint64_t seed;
    struct run_totals totals;
    char broken[RULE_SIZE]; /* the violated rule with details; "" if there is none */
};

/* Runs one seed. Returns true if no rule was violated. */
bool run_seed(uint64_t seed, const struct run_options *options, struct run_report *report);

/* Runs until done() returns true. Reports a violation of the rule if this takes longer than limit. */
void run_until(struct world *w, bool (*done)(const struct world *w), int64_t limit, const char *rule);
/* Returns how long a healed ensemble may take to elect a leader and to synchronise. */
int64_t patience(const struct world *w);
bool all_serve(const struct world *w);

/* Runs the trials that the plan allows (sim_trials.c). A trial leads a healed ensemble through one kind of recovery,
 * with its steps at random moments, and checks additional conditions. All servers must be running, without faults. */
void trials(struct world *w);

/* Runs a scenario file (sim_scenario.c): commands for textbook cases, each followed by the exact trace that it must
 * produce. Times are exact: 1 ms for a message, 2 ms for a group commit, and no random numbers. If rewrite is true,
 * writes the trace to the file. Otherwise returns false after printing the reason if the traces differ or a rule was
 * violated. */
bool scenario_run(const char *file, bool rewrite);
/* Runs the commands of a scenario file without a trace. Returns the world, which the caller frees, or NULL after
 * printing the reason. */
struct world *scenario_world(const char *file);

/* Runs a scenario file, and then each schedule of up to `faults` faults (sim_sweep.c). Prints the number of schedules,
 * and the first violations with their schedules. Returns true if no rule was violated. */
bool sweep_run(const char *file, int faults);

/* Runs the exhaustive search (sim_search.c) for the change of members with this name, or for "all". Prints the size of
 * each search, and the trace of its first violation. Returns the number of changes with a violation, or -1 after
 * printing the known names. */
int search_run(const char *name, bool late_members);

#endif
