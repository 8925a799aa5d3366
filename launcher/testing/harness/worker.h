/* Runs workers: child processes that report in lines, usually of JSON. A tool starts one worker, or a pool.
 *
 * One socket is the standard input and output of a worker. A worker has its own process group, so only the tool
 * receives Ctrl-C. It ends with the tool, even after SIGKILL. The supervisor of its temporary ensemble then ends the
 * servers and services, and deletes the folder. A user's program needs a guard (guard.h). */
#ifndef LAUNCHER_WORKER_H
#define LAUNCHER_WORKER_H

#include <jansson.h>
#include <signal.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/types.h>

#include "base/bytes.h"

enum { WORKERS_MOST = 64, WORKER_SHARED_FD = 3, WORKER_NO_LIMIT = -1 };

/* --- one worker --- */

/* Either `line` or `run` is required. All pointers are borrowed. */
struct worker_spec {
    const char *line;       /* the arguments of pseudo-cluster, as put_word() quotes them */
    const char *dir;        /* with `line`: the folder of the cluster, or NULL */
    void (*run)(void *arg); /* the worker exits with 0 when this function returns */
    void *arg;
    bool reports_errors; /* its standard error also leads to the socket */
    bool cleans_up;      /* the exit of the tool does not kill it, because it exits at the end of its input */
    int shared_fd;       /* `run` gets this descriptor as WORKER_SHARED_FD, and no other; 0: none */
    pid_t sandbox;       /* as in struct spawn; needs `cleans_up` */
};

/* It is zero if no worker runs. */
struct worker {
    pid_t pid;
    int fd;          /* for poll() */
    bool has_closed; /* its output has ended, so the next call is worker_end() */
    struct bytes unread;
};

/* Returns false with *why on failure. */
bool worker_begin(struct worker *w, const struct worker_spec *spec, char **why);
/* Writes to its input. Returns false if it has exited. */
bool worker_send(const struct worker *w, const void *data, size_t len);
/* Ends its input, and returns at once. */
void worker_dismiss(const struct worker *w);
/* Sends SIGTERM if a worker runs, and returns at once. */
void worker_stop(const struct worker *w);

/* Appends further output to `unread`. Returns false at the end of the output, or if none arrives within the time. */
bool worker_read(struct worker *w, int within_ms);
/* Returns the next line, which the caller frees, or NULL under the same conditions. */
char *worker_line(struct worker *w, int within_ms);

/* Dismisses the worker, if one runs, and waits for its exit. Kills it if it stays silent for the time. Returns its
 * status, as child_wait() does. */
int worker_end(struct worker *w, int within_ms);

/* --- inside a worker --- */

/* Sends a line to the tool, and steals the reference. */
void worker_report(json_t *line);
/* Names a process that exits some time after a killed worker. worker_pool_end() waits for it. */
void worker_report_helper(pid_t pid);
/* Waits for the data of one worker_send(). Returns false at the end of the input. */
bool worker_receive(void *data, size_t len);

/* --- interrupts --- */

/* Counts SIGINT, SIGTERM, SIGHUP and a closed output from now on. An ignored signal stays ignored. Returns the counter,
 * which later workers can read. */
volatile sig_atomic_t *interrupts_catch(void);
/* Restores these signals. If the output has been closed, the process ends by SIGPIPE. */
void interrupts_release(void);

/* --- a pool, between interrupts_catch() and interrupts_release() --- */

/* The caller sets the first three fields, and the rest is zero. `index` is the place of a worker in `all`. */
struct worker_pool {
    void (*on_line)(void *arg, size_t index, json_t *line); /* borrows the line, which is an object */
    void (*on_exit)(void *arg, size_t index, int status);
    void *arg;

    struct worker all[WORKERS_MOST];
    size_t n, n_running;
    json_t *helpers; /* their pids */
    json_t *printed; /* the lines that are no JSON, as keys */
};

/* Starts one more worker. Returns false with *why on failure. */
bool worker_pool_add(struct worker_pool *p, const struct worker_spec *spec, char **why);
/* Waits for a moment, and passes on the lines and exits. Prints each other line once on standard error, because all
 * workers have the same messages. The second interrupt kills the workers. Returns false if none runs any more. */
bool worker_pool_serve(struct worker_pool *p);
/* Ends the workers with SIGUSR1. SIGKILL could leave the folder of a new ensemble, but a worker blocks SIGUSR1 until
 * the supervisor exists, which deletes that folder. worker_pool_serve() reports their exits. */
void worker_pool_abort(const struct worker_pool *p);
/* Waits for the helpers, unless a second interrupt arrives, and frees the content. */
void worker_pool_end(struct worker_pool *p);

#endif
