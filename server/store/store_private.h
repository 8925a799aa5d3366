/* Internals of the store, shared by its files. Three threads use it: the event loop's (store_* calls), the log thread
 * and the snapshot writer. One mutex guards the shared data; no thread holds it during disk operations. */
#ifndef STORE_PRIVATE_H
#define STORE_PRIVATE_H

#include <pthread.h>
#include <sqlite3.h>

#include "base/rnd.h"
#include "store/layout.h"
#include "store/sqlite/db.h"
#include "store/start/log_compare.h"
#include "store/store.h"
#include "wire/txn_records.h"

/* A newer format is rejected. A log of format 1, which has no checksums, is migrated when it is opened. */
enum { LOG_FORMAT = 2, SNAPSHOT_FORMAT = 1 };

enum { THREAD_STACK = 256 * 1024 };

extern const struct store_tuning store_usual;

enum { LOG_PAGE = 4096 };

/* The format of the write-ahead log, https://www.sqlite.org/fileformat2.html#walformat. A round lasts from one restart
 * at the beginning of the file to the next. Its header has the page size, a sequence number and the salts; each frame
 * repeats the salts. */
enum { WAL_HEADER = 32, WAL_ROUND_AT = 8, WAL_ROUND = 16, WAL_SALTS = 8, WAL_FRAME = 24, WAL_FRAME_SALTS_AT = 8 };
enum { WAL_PAGE_LEAST = 512, WAL_PAGE_MOST = 65536 };

/* Values of the key `checkpoint` in the table meta. CHECKPOINT_BEGUN is stored from the start of a checkpoint until the
 * first commit after its end. CHECKPOINT_LAST marks the checkpoint of an orderly close. */
enum { CHECKPOINT_NONE, CHECKPOINT_BEGUN, CHECKPOINT_LAST };

/* The content of wal.synced: this number of frames of this round is synced, and the file had this size. */
struct synced {
    uint64_t inode; /* a relaxed log stores the complement, because its frames are only written */
    int64_t size, frames;
    uint8_t round[WAL_ROUND];
    /* Format 1 ends here. */
    uint64_t boot; /* boot_id() of a relaxed log */
    uint64_t sum;  /* of the fields from `size` to `boot` */
};

/* The modification time of wal.synced while the server changes log.db (synced_begin_change()). */
enum { SYNCED_CHANGING_S = INT32_MAX - 1 };

/* A transaction as a row of the table log. */
struct log_row {
    bool whole; /* the record has a header; otherwise only `record` and `sum` are set */
    struct txn_header header;
    struct slice path, record;
    int64_t sum;
};

/* Input of the virtual table that inserts transactions into the table log. All ops are appends. */
struct appends {
    const struct disk_op *ops;
    size_t n;
    struct log_row row; /* the one that is being inserted */
};

enum watched_file { WATCHED_DB, WATCHED_WAL, WATCHED_SHM, WATCHED_FILES };

/* The files of the log as log_watch.c has last found them. */
struct log_watch {
    int period_ms; /* 0: the files are not watched */
    int64_t checked_us, tended_us;
    int fds[WATCHED_FILES];        /* -1: the file has not existed */
    uint64_t content, checkpoints; /* checksums */
    int64_t frames;                /* the number of frames in the write-ahead log */
    int64_t snapshot, listed_s;    /* the zxid of the newest snapshot, and the wall time at which it was found */
};

/* The values in which an older state of the log, or the log of another history, differs from this one. */
struct log_end {
    int64_t zxid, time; /* of the last row, or 0 */
    int64_t accepted, current;
};

/* The state of log.db. It belongs to the thread that opened it until the log thread starts, then to the log thread. */
struct log {
    sqlite3 *db;
    sqlite3_stmt *begin, *commit, *insert, *follow, *trunc, *gc, *put, *stay, *read_end;
    struct appends appends; /* input of the statement `follow` */
    char *dir, *path;
    struct store_tuning tuning;
    int64_t last;              /* zxid of the last row, or base if there is none */
    int64_t base;              /* the log has no gap above it; rows up to it are garbage and are deleted in portions */
    int64_t unsummed;          /* rows up to this zxid may have no checksum */
    int64_t committed, hinted; /* highest zxid known to be committed; the stored value, which is updated less often */
    struct log_end end;        /* as this server has loaded or written it */
    int64_t write_limit_us;    /* from struct store_config */
    int64_t commit_us;         /* the duration of the last commit of ops */
    bool rubbish;              /* there may be rows up to base */
    bool prefilled;            /* log_prefill() has run */
    int wal_pages, checkpoint_at;
    int checkpoint_later; /* the random part of checkpoint_spread for this round */
    struct rnd rnd;
    int64_t checkpoint;      /* the stored value of the key `checkpoint` */
    bool folded;             /* log.db has all pages of the write-ahead log and is synced */
    bool distrusted;         /* a checkpoint was interrupted: log.db must be rebuilt before the next one */
    bool sound;              /* no operation has failed */
    _Atomic bool has_damage; /* an operation has failed because of invalid content */
    bool staying;            /* log_stay() keeps a read transaction open */
    bool relaxed;            /* from struct store_config */
    int synced_fd;           /* descriptor of wal.synced, or -1 */
    struct synced synced;    /* the content of wal.synced; frames is 0 after a commit that it lacks */
    struct renewal *renewal; /* the rebuild of log.db that is in progress, or NULL */
    int renewed_at;          /* wal_pages after the last portion of the rebuild */
    struct log_watch watch;
};

/* Opens the log in the folder dir, or creates it if it is missing. Returns 0, or -1 with a line in *why. */
int log_open(struct log *l, const char *dir, const struct store_config *config, char **why);
/* Closes the log after a last checkpoint. After a failure the files stay as they are. Returns false if the write-ahead
 * log still has frames. */
bool log_close(struct log *l);
/* To be called after a failed operation. If damage is the cause, the next check of the files reads the whole log. */
void log_note_failure(struct log *l);
/* Closes the log. Returns 0 if log.db alone contains all of it and is synced, or -1 with a line in *why. */
int log_close_whole(struct log *l, char **why);
/* Opens log.db again after another file has been renamed to it. Returns 0, or -1 with a line in *why. */
int log_reconnect(struct log *l, char **why);
/* Appends the bytes of a log.db that contains the result of these ops and nothing else. relaxed marks it as a file that
 * will not be synced. Returns 0, or -1 with a line in *why. */
int log_make(struct bytes *to, bool relaxed, const struct disk_op *ops, size_t n, char **why);
/* Passes every record above zxid to the sink, in order. Returns -1 at the first record that is invalid or missing;
 * *why has its zxid. */
int log_load(struct log *l, int64_t zxid, const struct store_sink *sink, char **why);
/* Returns 0 if the files end as this server has left them. Returns 1 if another program has changed them, or -1 if they
 * cannot be read; *why then has a line. During log_stay(), it reads the state at the last commit. */
int log_check_end(struct log *l, char **why);
/* Puts the line for a log that another program has overwritten in *why. Returns -1. */
int log_fail_overwritten(const struct log *l, char **why);
/* Puts the line for a log of an unsupported format in *why. Returns -1. */
int log_fail_format(const char *path, int64_t format, char **why);
/* Writes the ops in one transaction. Without ops, it stores the highest committed zxid. data_dir is the folder in which
 * a truncation deletes snapshots. Returns 0, or -1 with a line in *why. */
int log_write(struct log *l, const char *data_dir, const struct disk_op *ops, size_t n, char **why);
/* Keeps SQLite's read transaction open between successive writes, because beginning and ending it costs as much as a
 * small write. */
void log_stay(struct log *l);
/* Ends the read transaction of log_stay(). To be called before any operation other than log_write(). */
void log_leave(struct log *l);
/* Sets the base of the log to zxid. The change is durable on return. Returns 0, or -1 with a line in *why. */
int log_move_base(struct log *l, int64_t zxid, char **why);
/* Deletes some of the rows up to base, and clears l->rubbish when none are left. Returns 0, or -1 with a line in
 * *why. */
int log_collect(struct log *l, char **why);
/* Counts the rows of the log. Returns 0, or -1 with a line in *why. */
int log_rows(struct log *l, int64_t *rows, char **why);
/* Counts the unused pages of log.db. Returns 0, or -1 with a line in *why. */
int log_unused(struct log *l, int64_t *pages, char **why);
/* Stores one of the CHECKPOINT_* values. Returns 0, or -1 with a line in *why. */
int log_note_checkpoint(struct log *l, int64_t value, char **why);
/* Deletes the snapshots that remain from a truncation that was interrupted by a crash. Returns 0, or -1 with a line in
 * *why. */
int log_finish_trunc(struct log *l, const char *data_dir, char **why);

/* --- the template of an empty log.db (template.c) --- */

/* Creates an empty log.db at path, complete or not at all. relaxed: the file is not synced, and is marked as such.
 * Returns 0, or -1 with a line in *why. */
int template_place(const char *path, bool relaxed, char **why);
/* Creates the tables of log.db in an empty database, with the mark of a file that is not synced if relaxed is set.
 * Returns 0, or -1 with a line in *why. */
int template_make(sqlite3 *db, bool relaxed, char **why);
/* Appends the bytes of the database file that corresponds to an in-memory database. Returns false on failure. */
bool template_keep(struct bytes *template, sqlite3 *db);

/* --- the write-ahead log as a file (wal.c) --- */

/* Copies an existing write-ahead log to a new file, unless wal.synced shows that all of it is synced. To be called
 * before l->db reads anything. *found: there was a write-ahead log; *alone: no other process has the database open.
 * Returns 0, or -1 with a line in *why. */
int wal_take_over(struct log *l, bool *found, bool *alone, char **why);
/* Extends the write-ahead log to its usual size by writing a few MB, unless the disk has little free space. To be
 * called while the log is idle. Returns 0, or -1 with a line in *why. */
int log_prefill(struct log *l, char **why);
/* Returns the write-ahead log, or NULL if there is none. */
sqlite3_file *wal_file(const struct log *l);
/* Lets SQLite sync a relaxed log where log.db depends on it. Returns 0, or -1 with a line in *why. */
int wal_sync_where_needed(struct log *l, char **why);
int wal_sync(struct log *l, char **why);
/* Syncs the write-ahead log and log.db from another thread than the log's. Needed before a snapshot becomes durable: a
 * snapshot with a higher zxid than the epochs in the log would be inconsistent with it. Returns 0, or -1 with a line in
 * *why. */
int log_force(const struct log *l, char **why);
/* Moves the pages of the write-ahead log to log.db. Returns 0, or -1 with a line in *why. */
int log_checkpoint(struct log *l, char **why);
/* Runs one checkpoint in an SQLITE_CHECKPOINT_* mode. The counts may be NULL. Returns an SQLite result code. */
int wal_move_pages(struct log *l, int mode, int *all, int *moved);
/* Moves all pages to log.db, and makes the empty write-ahead log durable. To be called after log_prepare_close().
 * Returns 0; 1 if another program stays in a transaction; or -1. *why has a line unless the result is 0. */
int wal_empty(struct log *l, char **why);
/* Ensures that the close leaves no frames, even if other programs have the log open. Returns like wal_empty(). */
int wal_finish(struct log *l, char **why);
/* Returns whether the write-ahead log has exceeded its limit because a reader stays in a transaction. */
bool log_is_held_up(const struct log *l);
/* To be called before the connection is closed, because closing runs a last checkpoint. Returns 0, or -1 with a line in
 * *why: that checkpoint must then not run. */
int log_prepare_close(struct log *l, char **why);

/* --- wal.synced (wal.c) --- */

/* Records that all of the write-ahead log is synced. To be called before a commit is acknowledged. */
void synced_note(struct log *l);
/* Does the same for the copy of wal_take_over(), when its name is durable. */
void synced_note_copy(struct log *l);
/* Reads the record in the folder of a log. Returns false if it is missing or invalid. */
bool synced_read(const char *dir, const char *file, struct synced *record);
void synced_close(struct log *l);
/* Deletes the record, so that the next start copies the write-ahead log. Any thread may call it. */
void synced_remove(const struct log *l);
/* Has the same effect on the next start, but keeps the record as evidence of damage, in wal.failed. */
void synced_retire(const struct log *l);
/* The check takes a log.db that has changed later than wal.synced for a restored backup. So the server encloses each
 * change of that file, or of its times, in these two calls. */
void synced_begin_change(const struct log *l);
void synced_end_change(const struct log *l);
/* Returns whether the write-ahead log is unchanged since synced_note(). */
bool synced_to_end(const struct log *l, const char *wal);

/* --- rebuild of log.db (rebuild.c) --- */

int log_rebuild_begin(struct log *l, char **why);
/* Copies this number of pages. l->renewal is NULL when the rebuild is complete and the new file is in use. Returns 0,
 * or -1 with a line in *why: the rebuild is then abandoned, and l->sound says whether the log is still usable. */
int log_rebuild_step(struct log *l, int pages, char **why);
/* Runs a complete rebuild. Returns 0, or -1 with a line in *why. */
int log_rebuild(struct log *l, char **why);
void log_rebuild_abandon(struct log *l);
/* Replaces log.db with a copy that has no unused pages. Returns 0; 1 if this is not possible, with the reason in *why
 * and log.db unchanged; or -1 with a line in *why. */
int log_shrink(struct log *l, char **why);

/* Returns the value of the column sum: a 32-bit checksum of the zxid and the record. */
int64_t log_sum(int64_t zxid, struct slice record);

/* --- snapshot files --- */

/* Lists the zxids of the complete snapshots, newest first. The caller frees *zxids. Returns 0, or -1 with a line in
 * *why. */
int snapshot_list(const char *dir, int64_t **zxids, size_t *n, char **why);
/* Deletes the snapshots with above < zxid <= upto, durably. Returns 0, or -1 with a line in *why. */
int snapshot_remove(const char *dir, int64_t above, int64_t upto, char **why);
/* Deletes incomplete snapshots. Returns 0, or -1 with a line in *why. */
int snapshot_sweep(const char *dir, char **why);
/* Verifies a snapshot. Returns 0 if it is good, 1 if it is damaged, and -1 if its format is newer; *why then has a
 * line. */
int snapshot_check(const char *dir, int64_t zxid, char **why);
/* Reads all rows and passes them to the sink, which may be NULL, before it verifies their checksum. Returns the same
 * values as snapshot_check(). */
int snapshot_read(const char *dir, int64_t zxid, const struct store_sink *sink, char **why);
/* Passes a verified snapshot to the sink, on the calling thread. Returns 0, or -1 with a line in *why. */
int snapshot_load(const char *dir, int64_t zxid, const struct store_sink *sink, char **why);
/* Calls sink->expect() for a load of this snapshot and of log.db at the path log. zxid -1 means that there is no
 * snapshot. */
void snapshot_announce(const char *dir, int64_t zxid, const char *log, const struct store_sink *sink);
/* Adds a complete snapshot to another folder, as a link or as a copy. Returns 0, or -1 with a line in *why. */
int snapshot_give(const char *dir, int64_t zxid, const char *to_dir, char **why);
/* Returns the path of a snapshot file, which the caller frees. */
char *snapshot_path(const char *dir, int64_t zxid, const char *suffix);

/* The columns of the table znode after its key n. */
#define ZNODE_COLUMNS "path, data, acl, czxid, mzxid, ctime, mtime, version, cversion, aversion, owner, pzxid"

/* Offset of SQLite's user_version in the file. A snapshot stores a 32-bit checksum of the rest of the file there; 0
 * means that there is none. */
enum { SNAPSHOT_FILE_SUM_AT = 60 };
/* Returns the stored and the computed checksum of the file that db has open. Returns 0, or -1 with a line in *why. */
int snapshot_file_sum(sqlite3 *db, uint32_t *noted, uint32_t *sum, char **why);

/* A snapshot that is being written. */
struct snapshot_writer;
/* Returns NULL with a line in *why on failure. */
struct snapshot_writer *snapshot_begin(const char *dir, int64_t zxid, char **why);
int snapshot_chunk(struct snapshot_writer *w, struct slice elements, char **why);
/* Completes the snapshot, makes it durable, and frees w. Returns 0, or -1 with a line in *why. */
int snapshot_end(struct snapshot_writer *w, char **why);
/* Deletes the incomplete snapshot and frees w, which may be NULL. */
void snapshot_abandon(struct snapshot_writer *w);

/* --- a producer thread and a consumer for one snapshot (relay.c) --- */

struct piece_relay;
/* Produces all pieces, on a separate thread, and then returns. */
typedef void relay_make_fn(void *arg, struct piece_relay *r);
/* Consumes one piece, on the thread that called relay_run(). */
typedef void relay_take_fn(void *arg, struct slice piece);
/* Runs both functions until all pieces are consumed. Returns 0, or -1 with a line in *why if the thread cannot be
 * created; then neither function was called. */
int relay_run(relay_make_fn *make, relay_take_fn *take, void *arg, char **why);
/* Returns the empty buffer for the next piece, and waits until one is free. relay_put() passes the filled buffer on. */
struct bytes *relay_slot(struct piece_relay *r);
void relay_put(struct piece_relay *r);

/* --- maintenance of the log (chores.c) --- */

enum chore {
    CHORE_NONE,
    CHORE_REBUILD,    /* copy a portion of the rebuild that is in progress */
    CHORE_DISTRUST,   /* begin a rebuild instead of a checkpoint */
    CHORE_MARK,       /* store CHECKPOINT_BEGUN */
    CHORE_CHECKPOINT, /* move the pages to log.db */
    CHORE_UNMARK,     /* store CHECKPOINT_NONE */
    CHORE_COLLECT,    /* delete a portion of the rows up to base */
    CHORE_HINT,       /* store the highest committed zxid */
    CHORE_PREFILL
};

/* Returns the most urgent step of maintenance. idle: no op was queued for idle_ms. */
enum chore chore_next(const struct log *l, bool idle);

/* --- quarantine: a copy of all stored data (quarantine.c) --- */

/* Copies the log and the snapshots to a new folder in dataDir and one in dataLogDir, without subfolders
 * (layout 1). The copy is durable on return. To be called on the log thread. *folder is the new folder in
 * dataDir, which the caller frees. Returns 0, or -1 with a line in *why. */
struct store;
int quarantine_copy(struct store *s, char **folder, char **why);

/* These functions copy a log and the snapshot that it needs durably to a new folder replaced-N in dataLogDir. They
 * return that folder, which the caller frees, or NULL with a line in *why. */
char *quarantine_files(const char *data_dir, const char *log_dir, const struct log_files *log, char **why);
/* Reads the log through its connection, and uses only the zxids of `range`. */
char *quarantine_open_log(struct store *s, const struct log_files *range, char **why);

/* --- changes of the files by other programs (log_watch.c) --- */

/* Begins to watch the files that the log has just opened. */
void log_watch_begin(struct log *l, int period_ms);
/* To be called after the connection is closed, because closing any descriptor of a file releases SQLite's locks. */
void log_watch_close(struct log *l);
/* To be called after a commit or a checkpoint, whose changes would otherwise hide a later write of another program. */
void log_watch_note(struct log *l);
/* To be called before each commit, once per period, and with is_last before the log is closed. Returns 0, 1 with a line
 * in *why if the log has been repaired, or -1 with a line in *why if it must not be used any more. */
int log_watch_check(struct store *s, bool is_last, char **why);

/* --- a VFS that writes the write-ahead log in a few large pieces (vfs_gather.c) --- */

/* Only for connections that sync each commit (synchronous=FULL): the pieces are written at the sync at the latest.
 * Returns the name of the VFS. It uses the VFS of disk_faults if that is set. Must not be called from two threads
 * at the same time. */
const char *gather_vfs(void);

/* --- the store and its threads --- */

struct disk_queue {
    struct disk_op *ops;
    size_t n, cap;
};

/* The ops [head, n) are waiting. */
struct snap_queue {
    struct snap_op *ops;
    size_t head, n, cap;
};

struct store {
    char *data_dir, *log_dir;
    char *snapshot_dir; /* dataDir/version-2 */
    char *warning;      /* for store_warning() */
    int64_t snapshot;   /* the zxid of the snapshot that store_load() uses, or -1 */
    int damaged_snapshots;
    int64_t slow_sync_ms; /* as in the configuration */
    struct store_listener listener;
    struct layout_locks locks;
    struct log log;
    _Atomic bool is_copied; /* quarantine_set_copied() */

    pthread_mutex_t mutex; /* guards everything below */
    struct disk_queue disk;
    int purge_keep; /* 0: no purge is requested */
    bool closing;   /* the threads end when their queues are empty */
    bool log_started;
    bool log_waits;       /* the log thread waits on log_work */
    bool log_naps;        /* the log thread waits with a timeout, because there is maintenance to do */
    bool log_lent;        /* the event loop's thread writes to the log, and no other thread may use it */
    uint64_t written_now; /* number of writes by the event loop's thread */
    pthread_cond_t log_work;
    pthread_t log_thread;

    struct snap_queue snap;
    uint64_t trunc_ticket; /* the newest DISK_TRUNC that was submitted; no snapshot is completed before it */
    bool purging;          /* the log thread purges; no snapshot is completed meanwhile */
    bool snap_held;        /* the thread waits on snap_work for that ticket, or for the end of the purge */
    int64_t snap_begun;    /* the zxid of the last SNAPOP_BEGIN; INT64_MAX before the first */
    bool snap_started;     /* snap_thread must be joined */
    bool snap_running;     /* the thread takes ops from the queue; false: it has ended or is about to */
    pthread_cond_t snap_work;
    pthread_t snap_thread;

    /* The events for store_poll(). One of each kind is enough: a newer ticket implies the older ones, and only one
     * snapshot is written at a time. */
    bool persisted, snap_more, snap_done, failed, failure_told;
    uint64_t ticket;
    struct summary commits, batches;
    int64_t snap_zxid;
    char *error, *remark, *told_remark; /* NULL: none */
    struct store_event purged;          /* waits for store_poll() if its type is STORE_PURGED */
    struct store_event slow_sync;       /* likewise for STORE_SLOW_SYNC */
    void (*wake)(void *arg);
    void *wake_arg;
};

/* Starts a thread with a small stack and all signals blocked, because the event loop's thread handles the signals.
 * Returns 0, or -1 with a line in *why. */
int store_thread(pthread_t *thread, void *(*run)(void *arg), void *arg, char **why);
/* Records an event and wakes the event loop. The caller must not hold the mutex. */
void store_notify(struct store *s, const struct store_event *e);

/* The main function of the log thread; its argument is the store. It is called directly for a store that is closed
 * without having been started. */
void *log_thread_main(void *arg);
/* The main function of the snapshot writer's thread; its argument is the store. */
void *snapshot_thread_main(void *arg);

#endif
