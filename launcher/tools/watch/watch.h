/* The live view of `watch`. Everything but the terminal is pure. */
#ifndef LAUNCHER_WATCH_H
#define LAUNCHER_WATCH_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/cluster/server_state.h"
#include "launcher/protocol/event_line.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/tools/watch/watch_list.h"

/* --- the clients of `traffic`, in two lines (watch_traffic.c) --- */

/* Times are in microseconds, by the clock of events.
 *
 * Half a minute of one `traffic` process. */
enum { WATCH_SAMPLES = 300, WATCH_BAR_US = 500000 };

struct watch_traffic {
    struct watch_sample {
        int64_t at_us, span_us; /* end and length of the interval */
        int64_t operations;     /* successful ones */
        int64_t median_us;      /* latency; -1 if no operation was successful */
        int64_t longest_us;     /* the highest latency, or the time for which a client has been waiting */
        int64_t errors;         /* of all kinds */
    } samples[WATCH_SAMPLES];   /* oldest first */
    size_t n;
};

/* Adds the event `sample`, and removes the oldest one if there is no space. */
void watch_traffic_take(struct watch_traffic *t, const json_t *line);
/* Returns true if there was a sample in the last second. */
bool watch_traffic_runs(const struct watch_traffic *t, int64_t now_us);
/* Appends the throughput and the latency of the last second, and the errors of the last ten seconds. */
void watch_traffic_text(const struct watch_traffic *t, int64_t now_us, struct bytes *b);

/* The results of an interval of WATCH_BAR_US. */
struct watch_bar {
    bool any; /* there were clients */
    int64_t operations, errors;
};
/* Sets the last n complete intervals, oldest first. Returns the highest number of operations. */
int64_t watch_traffic_bars(const struct watch_traffic *t, int64_t now_us, struct watch_bar *bars, size_t n);

/* --- the data, updated from the supervisor's messages (watch_model.c) --- */

/* The size of a target such as "zoo2" or "service:a", and the most transactions that the screen shows of the logs. */
enum { WATCH_TARGET_SIZE = 80, WATCH_LOG_ROWS = 8 };

struct watch_server {
    int id;
    enum role role;
    enum server_state state;
    char state_text[24];       /* with details: "crashed (exit 10)" */
    int64_t epoch, zxid, pid;  /* pid: 0 if there is no process */
    int64_t leader, vote;      /* its leader and its candidate; NO_SERVER if there is none */
    bool is_cut_off;           /* a fault drops packets between it and its leader */
    int64_t sessions, clients; /* clients: number of connections; -1 if unknown */
    int64_t lag;               /* number of transactions behind the leader, by the last reported zxids; -1 if unknown */
    int64_t latency_us;        /* mean latency of the last requests; -1 if there were none for some seconds */
    char links[64];            /* "ok", "cut 1,2", "cut-in", "cut-out", "latency +50 ms", "disk full" */
    bool seen;
    int64_t answered_us;                /* when latency_us was measured */
    int64_t requests, latency_total_us; /* values of the last status, if `seen` */
};

struct watch_model {
    char name[64];
    struct watch_server servers[MEMBERS_MOST];
    size_t n;
    int64_t leader, epoch;           /* NO_SERVER and 0 if there is none */
    int64_t voters, running, needed; /* in voters, weight or groups; see votes.h */
    char votes[64];                  /* "1 of 3 voters run" */
    /* Since when writes are unavailable, by the clock of events; 0 if they are available */
    int64_t stopped_us, stopped_slept_us;
    char **faults; /* one sentence for each fault */
    size_t n_faults;
    json_t *services; /* the latest struct status_service of each name (services.h), or NULL */
    int64_t sync_limit_us;
    struct watch_history history;
    struct watch_list list;
    char selected[WATCH_TARGET_SIZE]; /* the target of the keys; "" if there is no selection */
    char *logs;                       /* the output of `log --server all`, or NULL */
    struct watch_traffic traffic;
    int64_t now_us;         /* by the clock of events */
    int64_t wall_offset_us; /* difference between Unix time and the clock of events */
    bool attached;          /* the ensemble is attached, read-only */
    bool probes;            /* only if attached: stopped_us refers to writes; otherwise to the leader */
    bool help;              /* the list of keys is shown */
};

void watch_model_free(struct watch_model *m);

/* Returns true if the server has no process, but should have one. Always false for an attached ensemble. */
static inline bool watch_down(const struct watch_model *m, const struct watch_server *v)
{
    return v->pid == 0 && !m->attached;
}

/* Processes a message of the supervisor: an event, or the status ("fact":"cluster"). The caller keeps the reference.
 * The timeline needs watch_history_update() afterwards. */
void watch_model_take(struct watch_model *m, const json_t *line);

/* Adds a line to the timeline, which is not an event. Copies the text. */
void watch_model_note(struct watch_model *m, const char *text);

/* --- the screen as an array of cells (watch_cells.c) --- */

/* Minimum size for the complete content. On smaller screens, the lowest and rightmost parts are omitted. */
enum { WATCH_WIDTH = 80, WATCH_HEIGHT = 24 };

/* The parts of a screen whose size depends on its other content. */
struct watch_layout {
    struct cells list; /* the rows of the timeline's entries */
    bool has_logs;     /* there is room for the logs */
};

/* Fills all cells. */
struct watch_layout watch_render(const struct watch_model *m, struct cells *c);

/* --- the terminal (watch_screen.c) --- */

/* Returns true if standard input and output are a suitable terminal, and the program was built with ncurses. */
bool watch_screen_possible(void);

/* Runs until q, Ctrl-C, SIGTERM, or the end of the cluster, and restores the terminal. Returns an exit code. *why is a
 * message to print afterwards, which the caller frees, or NULL. */
int watch_screen(struct cluster_handle *ensemble, char **why);

#endif
