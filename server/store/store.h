/* The store keeps the transaction log and the snapshots in SQLite. One thread writes the log with group commit; a
 * second thread runs while a snapshot is written.
 *
 *   log.db                      tables log(zxid, session, cxid, time, type, path, record, sum) and meta(key, value)
 *   snapshot.<zxid in hex>.db   tables session, acl, znode and meta; renamed into place when complete
 *
 * layout.h has their places. Comments call the log by the name that users open, which is a link to log.sqlite.
 *
 * docs/reference/storage.md describes the tables. The sqlite3 shell can read them while the server runs.
 *
 * With WAL mode and synchronous=FULL, acknowledged transactions are never lost. With `forceSync=no`, only checkpoints
 * and snapshots are fsynced (storage.md, Without syncs).
 *
 * Group commit: the log thread writes all waiting records with one SQLite transaction and one fsync, and the core gets
 * one EV_PERSISTED. A row costs about 2 us of processor time in batches of 100, and 1.2 us in batches of 1000. The log
 * is not locked exclusively, so that others can read it. Only one server can use a folder: a second one fails to open
 * it.
 *
 * At the start, the newest complete snapshot is loaded, then the log after it. Each disk operation also stores the
 * highest zxid that is known to be committed, which does not cause an additional fsync. Records up to this zxid are
 * applied to the tree, and later ones are pending. So a tree never contains uncommitted data, and a leader's TRUNC only
 * removes pending records: the tree is never built again. If the stored zxid is old, the list of pending records is
 * longer. A TRUNC below it contradicts an earlier commit, so the server requests a snapshot instead. After a SNAP
 * from the leader, DISK_BASE deletes the records that it replaces, so that the log has no gap. snapCount and
 * autopurge.* work as in Apache ZooKeeper. */
#ifndef STORE_STORE_H
#define STORE_STORE_H

#include "request/core.h"
#include "zab/metrics.h"

struct store;

/* Limits of the write-ahead log, in pages unless stated otherwise. */
struct store_tuning {
    int checkpoint_idle;   /* size at which a checkpoint runs if the log is idle */
    int checkpoint_now;    /* size at which it always runs */
    int checkpoint_spread; /* random addition to checkpoint_now: the members write the same data, and a
                            * quorum must not run its checkpoints at once */
    int checkpoint_retry;  /* pages to write before the next attempt if a reader blocks the checkpoint */
    int wal_most;          /* if readers keep it larger than this and than log.db, log.db is rebuilt */
    int idle_ms;           /* ms without a write after which the log counts as idle */
    int prefill;           /* bytes to which the write-ahead log is extended in advance */
};

/* Receives a line when a store moves or repairs files while it opens or closes. A later start does not repeat it. */
struct store_listener {
    void (*report)(void *arg, const char *line); /* may be NULL */
    void *arg;
};

struct store_config {
    const char *data_dir;              /* for snapshots; created if missing, like data_log_dir */
    const char *data_log_dir;          /* for log.db */
    const struct store_tuning *tuning; /* copied; NULL selects the defaults of a server. Tests use smaller values */
    /* If true, commits are not synced. A sync happens only where the files would otherwise be inconsistent after a
     * power failure. A power failure can then lose the last transactions; the end of the process loses nothing. */
    bool relaxed;
    int tick_ms; /* the store detects a deleted or replaced log within this time; 0: it does not */
    /* The time after which a write that is not durable costs the server its place in the quorum. On a slow disk, the
     * store postpones maintenance that could delay a write for so long. 0: there is no limit. */
    int64_t write_limit_ms;
    int64_t slow_sync_ms; /* a commit that waits so long for the disk causes STORE_SLOW_SYNC; 0: none does */
    struct store_listener listener;
};

/* Sets the text that error lines give for a damaged file, including the remedy. The text is borrowed for the life of
 * the process. */
void store_suggest_fix(const char *text);

/* Runs the one-time initialisation of store_open() in advance. A process calls it before it forks servers. */
void store_warm_up(void);

/* Opens the store, or creates it if it is missing. Returns NULL on failure, with one line in *why that gives the
 * cause, the place and the fix. The folders are locked: a second store_open() for them fails until store_close(). */
struct store *store_open(const struct store_config *config, char **why);
/* Returns a line about files that store_open() or store_load() has found missing, or NULL. The store owns it. */
const char *store_warning(const struct store *s);

/* Receives the stored data from store_load(), in this order: the newest complete snapshot in chunks of whole elements,
 * then every record with a higher zxid. */
struct store_sink {
    void *arg;
    void (*snapshot)(void *arg, int64_t zxid, struct slice elements);
    void (*record)(void *arg, int64_t zxid, int64_t committed, struct slice record);
    /* Called first, with an estimate of the number of znodes from the file sizes, which is often too high. May be
     * NULL. */
    void (*expect)(void *arg, size_t znodes);
};
struct store_epochs {
    int64_t accepted, current; /* -1: never stored */
};
int store_load(struct store *s, const struct store_sink *sink, struct store_epochs *epochs, char **why);
/* Returns the number of damaged snapshots that store_load() has skipped. */
int store_damaged_snapshots(const struct store *s);

/* Starts the log thread. wake is called on other threads when store_poll() has a new event. It must be fast and
 * thread-safe, for example write a byte to a pipe. */
void store_start(struct store *s, void (*wake)(void *arg), void *arg);

/* Queues ops in order and takes ownership of their record references. Never waits for the disk. */
void store_submit(struct store *s, const struct disk_op *ops, size_t n);
/* Returns true if the calling thread should write these ops itself. This holds for a few small ops of a relaxed store
 * whose log thread is idle: the write is then faster than waking the log thread. After true, the caller must call
 * store_write_now() with the same ops instead of store_submit(). */
bool store_is_ready(struct store *s, const struct disk_op *ops, size_t n);
/* Writes the ops and returns the newest ticket, which is persisted. Returns 0 after a failure, which store_poll()
 * reports. */
uint64_t store_write_now(struct store *s, const struct disk_op *ops, size_t n);
/* Queues ops for the snapshot writer. SNAPOP_BEGIN starts its thread; SNAPOP_END or store_close() ends it. A
 * DISK_TRUNC deletes the snapshots above its zxid, but none whose SNAPOP_END is submitted after it. */
void store_snapshot(struct store *s, const struct snap_op *ops, size_t n);

/* Events for the thread of the event loop, which calls store_poll(). */
enum store_event_type {
    STORE_PERSISTED,
    STORE_SNAPSHOT_MORE,
    STORE_SNAPSHOT_DONE,
    STORE_PURGED,
    STORE_REMARK,
    STORE_FAILED,
    STORE_SLOW_SYNC,
};
struct store_event {
    enum store_event_type type;
    uint64_t ticket;   /* PERSISTED: the newest persisted ticket, which implies all older ones */
    int64_t zxid;      /* SNAPSHOT_DONE. PURGED: the records up to this zxid are deleted; 0: none */
    size_t snapshots;  /* PURGED: the number of deleted snapshots */
    const char *error; /* one line, valid until the next call. FAILED: the server must stop serving and exit.
                        * REMARK: a line for the server's log */
    /* SLOW_SYNC: the number of slow commits since the last such event, the longest one, and the size of the write-ahead
     * log after it. */
    int64_t syncs, took_ms, file_bytes;
};
bool store_poll(struct store *s, struct store_event *e);

/* Returns the duration of the log's commits in us, and the number of ops in each, since the start or since the last
 * call with forget. */
void store_figures(struct store *s, struct summary *commits, struct summary *batches, bool forget);

/* Deletes all but the newest `keep` snapshots that the log has reached, and the log records that are older than the
 * oldest of these. To be called between store_load() and store_start(), or later, when the request is queued to the log
 * thread. */
void store_purge(struct store *s, int keep);

/* Like store_purge(), but completes before it returns, and also returns the space of deleted records to the file
 * system. To be called between store_load() and store_close() for a store that is never started. Returns 0, or -1 with
 * a line in *why. */
struct store_purged {
    size_t removed, kept; /* number of snapshots */
    int64_t records;      /* number of records deleted from the log */
    int64_t unused;       /* bytes of log.db that could not be returned to the file system; *why then has the reason,
                           * and the call returns 0 */
};
int store_purge_now(struct store *s, int keep, struct store_purged *done, char **why);

/* Deletes all but the newest `keep` snapshots of a stopped server, for a disk that is so full that store_open() fails.
 * Returns the number of deleted snapshots. Returns 0 if there are no others, or if the newest one or the log after it
 * cannot be read. */
size_t store_make_room(const struct store_config *config, int keep);

/* Moves the log and the snapshots, including those of Apache ZooKeeper, into a new folder in dataDir and one in
 * dataLogDir. A server that starts afterwards is empty. No store may have the folders open. *folder is the new folder
 * in dataDir, which the caller frees; *moved is the number of files. Returns 0, or -1 with a line in *why. */
int store_quarantine(const struct store_config *config, char **folder, size_t *moved, char **why);

/* Waits until all submitted ops are on disk, stops the threads and frees the store. s may be NULL. */
void store_close(struct store *s);
/* Like store_close(), for a caller that does not poll. Returns 0 if all submitted ops are on disk, or -1 with a line in
 * *why. */
int store_finish(struct store *s, char **why);

/* --- import of the data of an Apache ZooKeeper server (takeover.c) --- */

struct takeover {
    const char *data_dir, *log_dir;
    const char *apache_data_dir, *apache_log_dir; /* the folders of Apache's files; NULL: data_dir and log_dir */
    bool member;  /* member of an ensemble: missing epoch files mean the epoch of its last transaction */
    bool no_logs; /* accept a snapshot even if no log reaches its end */
    void (*remark)(const char *text); /* receives one line about each damaged or unexpected file */
    /* Results: */
    int64_t zxid;            /* zxid of the newest transaction */
    size_t znodes, sessions; /* after that transaction; 0 znodes: the call has only completed an interrupted import */
    bool unlogged; /* the call failed because no log reaches the end of the snapshot, whose zxid is in the field zxid */
};

/* Writes Apache's newest snapshot and the transactions after it as a snapshot and a log.db. Apache's files are not
 * changed. The transactions stay in the log, because the ensemble may truncate the last ones. After an interruption,
 * call it again. Returns 0, or -1 with a line in *why; the folders then have no data of zkserver. */
int store_take_over(struct takeover *t, char **why);

#endif
