/* The event log of a cluster, run/events.db. The supervisor writes it; commands that explain events read it.
 * docs/reference/events.md documents the tables.
 *
 * A separate thread writes the events, and opens the file only after the first ones have been in the queue for a short
 * time. So the start of a cluster does not wait for it; only events_flush() waits. The file is not synced: if the
 * supervisor is killed, the last events are lost; after a power failure, more may be lost. The file stays readable in
 * both cases. After an error, such as a full disk, the events wait in memory, and the thread tries again each second.
 *
 * The commands evaluate the records in pure functions: incidents.h groups them into incidents, incident_show.h
 * describes these, and why.h finds causes. The fate of an interrupted write can change with each event, so the thread
 * that writes the events derives it (fates.h) and updates its row. */
#ifndef LAUNCHER_EVENTS_H
#define LAUNCHER_EVENTS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "launcher/cluster/availability.h"
#include "launcher/history/events/fates.h"
#include "launcher/protocol/event_line.h"

#define EVENTS_PATH "run/events.db"
enum { EVENTS_VERSION = 2 };

/* Maximum numbers of events about the ensemble, events about sessions, outages, and samples of `traffic` (an hour of
 * one client process). The oldest ones are deleted first. */
enum { EVENTS_KEPT = 50000, EVENTS_TRAFFIC_KEPT = 50000, EVENTS_OUTAGES_KEPT = 10000, EVENTS_SAMPLES_KEPT = 36000 };

/* --- writing --- */

struct events;

/* Starts the log of a new run of the cluster. Copies path and cluster. */
struct events *events_open(const char *path, const char *cluster, size_t servers);
/* Adds an event, which the caller keeps. Never waits for the disk. */
void events_add(struct events *e, const struct event_line *event);
/* Makes the thread write the queue immediately. Does not wait. */
void events_commit_now(struct events *e);
/* Waits until all queued events have been written, at most three seconds. Returns the number of events that are not in
 * the file. If it is not 0, *why is the reason, which the caller frees. why may be NULL. */
uint64_t events_flush(struct events *e, char **why);

/* The value of the column run.why after `down`. It is part of the file format. */
#define EVENTS_END_REQUESTED "asked to"

/* Ends the run. why: EVENTS_END_REQUESTED, or a reason. NULL: the file will be deleted, so nothing more is written. */
void events_close(struct events *e, const char *why);

/* --- reading --- */

/* A moment as Unix time and by the clock of events. */
struct events_clock {
    int64_t wall_us, clock_us;
};

/* A run of the supervisor, from its start to its exit. */
struct events_run {
    int64_t id;
    int64_t wall_us, clock_us; /* time of the start, as Unix time and by the clock of events */
    /* Moments since which the difference of these clocks is another one, because the machine has slept or its clock was
     * set; oldest first */
    struct events_clock *clocks;
    size_t n_clocks;
    int64_t ended_us; /* by the clock of events; 0: the end is not recorded */
    char *why;        /* reason of the end, or NULL */
    bool is_taken_down; /* `down` has ended the run */
    int servers;
    int64_t supervisor; /* pid of the supervisor; 0 if the events are derived from log files */
};

/* An interval in which writes were unavailable. For an attached ensemble without probes, an interval without a
 * leader. */
struct events_outage {
    size_t run;                 /* index of the run in the log */
    int64_t since_us, until_us; /* until_us: 0 if it has not ended */
    enum outage_cause cause;    /* OUTAGE_NONE if it is not recorded */
};

/* The results of the clients of a `traffic` process in an interval. docs/reference/events.md describes the fields.
 * Times are in microseconds, by the clock of events. */
struct events_sample {
    size_t run;                        /* index of the run in the log */
    int64_t at_us, span_us;            /* end and length of the interval */
    int64_t client;                    /* id of the process */
    int64_t operations;                /* successful ones */
    int64_t median_us, p99_us, max_us; /* latencies; -1 if no operation was successful */
    int64_t waiting_us;
    int64_t outage_since_us, outage_until_us; /* 0: no outage of a client ended in the interval */
    json_t *errors;                           /* number of errors by name: {"ConnectionLoss": 3} */
};

struct events_log {
    struct events_run *runs;
    size_t n_runs;
    /* Events sorted by run, then by time, as the supervisor recorded them. The log owns their lines. */
    struct event_line *events;
    size_t n_events;
    struct events_outage *outages; /* oldest first */
    size_t n_outages;
    struct write_fate *writes; /* interrupted writes, oldest first */
    size_t n_writes;
    struct events_sample *samples; /* oldest first; only after events_read_samples() */
    size_t n_samples;
    bool pruned;     /* the first events of the last run have been deleted */
    /* If events about sessions of the last run have been deleted: the time of the oldest remaining one. Else 0 */
    int64_t traffic_pruned_us;
    char *unwritten; /* why the last events are not in the file, or NULL; see events_take_flush() */
    json_t *flushed; /* the supervisor's last line for the request `flush`; NULL if no supervisor runs */
};

/* Reads the log. traffic: includes events that clients cause, about sessions and rejected peers. session: if not 0,
 * only those of this session. Returns false with *why if the file does not exist or has a later version; the caller
 * frees *why. */
bool events_read(struct events_log *log, const char *path, bool traffic, int64_t session, char **why);
/* As the session, these values select only the refusals of clients, or only the sessions with an expiry. */
enum { EVENTS_REFUSALS = -1, EVENTS_EXPIRIES = -2 };
/* Adds the samples to a log that has been read. There are none in a file that was last written before `traffic`
 * existed. Returns false with *why on failure. */
bool events_read_samples(struct events_log *log, const char *path, char **why);
void events_log_free(struct events_log *log);
/* Removes the events, outages, writes and samples that begin at this time or later. All runs of the log must use the
 * same clock. */
void events_log_cut(struct events_log *log, int64_t at_us);

/* Adds what the file cannot show: whether its last events are missing. reply: the supervisor's last line for the
 * request `flush` before the file was read; NULL if no supervisor runs. Steals the reference. */
void events_take_flush(struct events_log *log, json_t *reply);
/* Returns a sentence about events that are missing since the last start or `reset`, which the caller frees. Returns
 * NULL if the log is complete. */
char *events_gap(const struct events_log *log);

const struct events_run *events_run_of(const struct events_log *log, const struct event_line *event);
/* Writes a log with one run to a new file (events_store.c). Returns false with *why on failure. */
bool events_store(const struct events_log *log, const char *path, char **why);
/* Converts a time in a run to Unix time in microseconds. */
int64_t events_wall_us(const struct events_run *run, int64_t at_us);

/* Returns true for events that clients cause. They are stored in a separate table, so that they do not displace events
 * about the ensemble. */
bool trace_is_traffic(enum trace_kind kind);

#endif
