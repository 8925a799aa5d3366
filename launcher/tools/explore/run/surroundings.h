/* The surroundings of the runs: their ports, their sandbox, and the servers that the command starts. Runs at the same
 * time must not reach each other, and the command must reach the server of its run. */
#ifndef LAUNCHER_SURROUNDINGS_H
#define LAUNCHER_SURROUNDINGS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

struct command;
struct explore_options;
struct gaps;
struct run;
struct run_setup;
struct topology;

enum { RUN_PORTS_MOST = 64 };

/* The ports on which the processes of a run were seen to listen. Zero-initialised: none. */
struct run_ports {
    uint16_t list[RUN_PORTS_MOST];
    size_t n;
    int64_t next_us; /* the earliest time of the next search */
    size_t requests; /* number of requests at the last search */
};

/* Applies --sandbox and --port: sets the port of the server, and allows one run at a time if all have that port of the
 * machine. Returns 0. If the options are not possible, prints the reason and returns the exit code. */
int surroundings_choose(const struct command *self, struct explore_options *o, struct topology *t);

/* Adds the ports on which a run with `notes_ports` listens. It is called in each step, and once after the state has
 * become RUN_OVER. */
void run_note_ports(struct run *r);
/* Returns a port on which two of these runs have listened, or 0. */
uint16_t runs_fixed_port(const struct run *runs, size_t n);
/* Returns true if these runs, which have overlapped, may want the same port: only some of them have listened. */
bool runs_may_share_port(const struct run *runs, size_t n);

/* Returns true if the second start of the command in `twice` has got an empty server. `once` has started it once. */
bool run_restarts_empty(const struct run *twice, const struct run *once);

/* Returns the option that may help if this run has failed or sent no request without a fault. The text is a literal,
 * and is empty or begins with a separator. */
const char *run_advice(const struct run *r);
/* Adds the servers of this run without a fault that can get no faults. */
void run_add_gaps(const struct run *r, struct gaps *gaps);
/* Prints the fixed port of the runs without a fault, and proposes the sandbox. slowed: the runs follow each other
 * although the options allow more. */
void runs_print_notes(const struct run *runs, size_t n, bool slowed);

#endif
