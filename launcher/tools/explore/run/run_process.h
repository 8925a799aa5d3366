/* A process of one run of `explore`: the command or the service, with everything that it starts.
 *
 * Each start has a guard, which kills the descendants at the end of the run, or when `explore` exits in any way. */
#ifndef LAUNCHER_RUN_PROCESS_H
#define LAUNCHER_RUN_PROCESS_H

#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "launcher/testing/harness/guard.h"

/* Zero-initialised: it has never run. */
struct run_process {
    pid_t pid;           /* the guard of the last start; 0: the program does not run */
    int exit;            /* the exit code; 128+n after signal n */
    struct bytes output; /* the last part of what it has printed since its last start; plain text after its end */
    /* Set before the first start. */
    char *path; /* the file for the output; owned */
    bool shows_output;
    pid_t sandbox; /* the holder of the sandbox in which it runs, or 0 */
    /* Private. */
    int fd; /* reads that file; 0: not open */
    struct worker *guards; /* one for each start */
    size_t n_guards;
};

/* Starts a program, which is killed when this process exits. prepare(arg) is called in the new process. Returns false
 * with *why on failure. */
bool run_process_start(struct run_process *p, char *const *words, void (*prepare)(const void *arg), const void *arg,
                       char **why);
/* Reads new output. */
void run_process_read(struct run_process *p);
/* Returns true once, when the program has exited. The rest of its process group has been killed then. Daemons that it
 * has started continue until run_process_kill(), as they do beside a service that is started again. */
bool run_process_exited(struct run_process *p);
/* Returns true if pid is the program, or was started by it. */
bool run_process_owns(const struct run_process *p, pid_t pid);
/* Sends SIGKILL to a client if the program has started it, and returns false otherwise. client: 0 if it was not found,
 * which means that it belongs to another user or machine. A system that never reports clients kills the program. */
bool run_process_kill_client(const struct run_process *p, pid_t client);
/* Stores the TCP ports on which the program and its descendants listen, at most `most`. Returns their number. */
size_t run_process_ports(const struct run_process *p, uint16_t *ports, size_t most);
/* Kills the program with everything that it has started, and waits for them. */
void run_process_kill(struct run_process *p);
void run_process_free(struct run_process *p);

#endif
