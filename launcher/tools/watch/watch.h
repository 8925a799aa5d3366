/* The live view of `watch`. Everything but the terminal is pure. */
#ifndef LAUNCHER_WATCH_H
#define LAUNCHER_WATCH_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/cluster/server_state.h"
#include "launcher/history/events/sentence.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/terminal/event_line.h"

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

/* Maximum number of events in the timeline. */
enum { WATCH_FACTS = 512 };

struct watch_server {
    int id;
    enum role role;
    enum server_state state;
    char state_text[24];       /* with details: "crashed (exit 10)" */
    int64_t epoch, zxid, pid;  /* pid: 0 if there is no process */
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
    struct event_line events[WATCH_FACTS]; /* the last events in order of arrival; the model owns their lines */
    size_t n_events;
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

/* Processes a message of the supervisor: an event, or the status ("fact":"cluster"). The caller keeps the reference. */
void watch_model_take(struct watch_model *m, const json_t *line);

/* Adds a line to the timeline, which is not an event. Copies the text. */
void watch_model_note(struct watch_model *m, const char *text);

/* A line of the timeline. The first line of each incident contains the time of day; the others contain the time since
 * that line. */
struct watch_line {
    char when[48], names[16];
    char *text;
    enum severity severity;
};
/* Gets the last `most` lines, oldest first. The caller frees *lines with watch_lines_free(). Returns their number. */
size_t watch_lines(const struct watch_model *m, size_t most, struct watch_line **lines);
void watch_lines_free(struct watch_line *lines, size_t n);

/* Return the servers without a process, or the paused ones: "1,3". The caller frees the text. Return NULL if there are
 * none. */
char *watch_dead(const struct watch_model *m);
char *watch_paused(const struct watch_model *m);

/* --- finished elections (watch_elections.c) --- */

/* Both arrays have the indexes of the model's events. */
struct watch_elections {
    bool hidden[WATCH_FACTS]; /* the event is a routine step of a finished election */
    /* For the write that has finished an election: the event with which the leader began to serve. Otherwise NULL. */
    const struct event_line *leaders[WATCH_FACTS];
};
void watch_elections_find(const struct watch_model *m, struct watch_elections *found);

/* Returns a new note about the outage that a write has ended, or NULL if there was none. leader: its entry in
 * `leaders`. */
json_t *watch_outage_note(const struct event_line *write, const struct event_line *leader);

/* --- the screen as an array of cells (watch_cells.c) --- */

enum style {
    STYLE_PLAIN,
    STYLE_DIM,
    STYLE_STRONG,
    STYLE_BAR,   /* the first and the last line */
    STYLE_ALARM, /* in the first line: writes are unavailable */
    STYLE_GOOD,
    STYLE_WARN,
    STYLE_BAD,
    STYLE_LEAD,
    STYLES
};

/* A UTF-8 character that is one column wide. */
struct cell {
    char ch[5];
    enum style style;
};

struct cells {
    int width, height;
    struct cell *at; /* sorted by row */
};

/* Minimum size for the complete content. On smaller screens, the lowest and rightmost parts are omitted. */
enum { WATCH_WIDTH = 80, WATCH_HEIGHT = 24 };

void cells_init(struct cells *c, int width, int height);
void cells_free(struct cells *c);

/* Fills all cells. ascii: uses only ASCII characters. */
void watch_render(const struct watch_model *m, struct cells *c, bool ascii);

/* Returns a row as text without trailing blanks, which the caller frees. Used by tests. */
char *cells_row(const struct cells *c, int row);

/* --- the terminal (watch_screen.c) --- */

/* Returns true if standard input and output are a suitable terminal, and the program was built with ncurses. */
bool watch_screen_possible(void);

/* Runs until q, Ctrl-C, SIGTERM, or the end of the cluster, and restores the terminal. Returns an exit code. *why is a
 * message to print afterwards, which the caller frees, or NULL. */
int watch_screen(struct cluster_handle *ensemble, char **why);

#endif
