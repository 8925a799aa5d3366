/* Simulates a power failure after every disk operation: records that were reported as persisted must exist, truncated
 * ones must not, and the store must be able to load the remaining files and continue.
 *
 * A workload runs once, while all disk operations are recorded. Some syncs fail in the way of Linux (disk_model.h),
 * and the store is restarted. Then, for each recorded operation, the folder is set to its state after a power
 * failure at that point. It is loaded and compared with the submitted and reported records.
 *
 * In half of its starts, the store is relaxed and skips syncs. Skipped syncs count as executed, as they do for `kill
 * --power-loss`. For some points, a second check loses their data, like a power failure of the whole machine. The
 * remaining data must then be some earlier state, and include everything that was there when a store with syncs last
 * started or reported. Only a log.db that was never synced may be damaged.
 *
 *   check_powerloss [seed [points]]   without a seed: half of the points for each of two seeds */
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "store/store.h"
#include "tests/lib/disk_model.h"
#include "wire/proto.h"
#include "wire/snap_stream.h"
#include "wire/txn_records.h"

enum {
    POINTS = 500,
    TWICE_EVERY = 25,
    KILL_EVERY = 3,
    ERROR_EVERY = 5,
    MACHINE_EVERY = 4,
    CALLS_MAX = 4096,
    WAITS_MAX = 500,
    OPS_MAX = 10,
    ZXIDS_MAX = 8192,
    DEADLINE_MS = 60 * 1000
};

/* Notes among the recorded operations. */
enum {
    NOTE_BEGIN,     /* a snapshot begins; 1: it is a leader's */
    NOTE_SUBMITTED, /* this number of calls will have been made */
    NOTE_PERSISTED, /* this ticket was reported as persisted */
    NOTE_END,       /* the end of the snapshot with this zxid is about to be submitted */
    NOTE_DONE,      /* that snapshot was reported as complete */
    NOTE_AGAIN,     /* the store was restarted after an error, so no snapshot is in progress */
    NOTE_RELAXED    /* 1: the store skips syncs; 0: it does not */
};

/* The expected content of the store: a snapshot with everything up to floor, and these records. */
struct expected_content {
    int64_t floor;
    int64_t zxids[ZXIDS_MAX];
    size_t n;
    int64_t accepted, current;
    int64_t committed; /* the maximal value */
};

/* One call of store_submit(), which is atomic. */
struct call {
    struct disk_op ops[OPS_MAX];
    size_t n;
    bool installs;                  /* TRUNC and BASE after a leader's snapshot */
    struct expected_content *found; /* not a call: the data that were read after an error */
};

static struct call calls[CALLS_MAX];
static size_t n_calls;

struct found_content {
    int64_t snapshot;
    struct bytes elements;
    int64_t zxids[ZXIDS_MAX];
    size_t n;
    int64_t committed;
    bool wrong_record;
    struct store_epochs epochs;
};

static const struct store_tuning tuning = {
    .checkpoint_idle = 12, .checkpoint_now = 16, .checkpoint_retry = 8, .idle_ms = 1, .prefill = 64 * 1024};

static char data_dir[64], folder[80] /* its version-2 */;
static char *why;
static struct journal journal;
static struct rnd rnd;
static struct store *store;
static struct found_content loaded;

__attribute__((format(printf, 1, 2), noreturn)) static void fail(const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    vfprintf(stderr, format, ap);
    va_end(ap);
    fputc('\n', stderr);
    exit(1);
}

/* --- records and snapshots, generated from their zxid --- */

static struct buf *make_record(int64_t zxid)
{
    static const uint8_t filler[3000];
    char path[64];
    struct bytes b = {0};
    snprintf(path, sizeof path, "/n%" PRIx64, (uint64_t)zxid);
    txn_header_put(&b, &(struct txn_header){.session = 1, .cxid = 7, .zxid = zxid, .time = zxid, .type = OP_CREATE});
    /* Some records are large enough to fill pages. */
    create_txn_put(&b, &(struct create_txn){.path = slice_str(path),
                                            .data = slice_of(filler, zxid % 5 == 0 ? sizeof filler : 20),
                                            .acl = VECTOR_EMPTY});
    struct buf *record = buf_new(b.data, b.len);
    bytes_free(&b);
    return record;
}

static void make_snapshot(struct bytes *b, int64_t zxid)
{
    bytes_clear(b);
    bytes_i32(b, 1);
    snap_session_put(b, &(struct snap_session){.id = zxid, .timeout = 4000});
    bytes_i32(b, 0);
    for (int64_t i = 0; i < 100; i++) {
        char path[64];
        snprintf(path, sizeof path, "/n%" PRId64 "-%" PRIx64, i, (uint64_t)zxid);
        struct snap_node n = {
            .path = i == 0 ? SLICE_OF("") : slice_str(path), .data = slice_str(path), .acl = ACL_OPEN};
        n.stat.czxid = zxid;
        snap_node_put(b, &n);
    }
    snap_end_put(b);
}

/* --- the workload --- */

struct store_driver {
    struct expected_content h; /* the result of all calls */
    int64_t epoch, counter;
    int64_t snapshots[64]; /* existing snapshots, oldest first */
    size_t n_snapshots;
    uint64_t next_ticket;
    pthread_mutex_t mutex; /* guards the following members, which the store's threads change */
    uint64_t persisted;
    bool more, done, failed;
    bool armed; /* a sync will fail */
    size_t errors, now;
    int wakes[2];
};
static struct store_driver d = {.next_ticket = 1, .epoch = 1, .mutex = PTHREAD_MUTEX_INITIALIZER};

static void history_apply(struct expected_content *h, const struct call *c)
{
    if (c->found) *h = *c->found;
    for (size_t i = 0; i < c->n; i++) {
        const struct disk_op *op = &c->ops[i];
        if (op->committed > h->committed) h->committed = op->committed;
        switch (op->type) {
        case DISK_APPEND: h->zxids[h->n++] = op->zxid; break;
        case DISK_TRUNC:
            while (h->n > 0 && h->zxids[h->n - 1] > op->zxid) h->n--;
            break;
        case DISK_BASE:
            h->n = 0;
            h->floor = op->zxid;
            break;
        case DISK_EPOCHS:
            h->accepted = op->accepted_epoch;
            h->current = op->current_epoch;
            break;
        case DISK_KEEP: break;
        }
    }
}

/* Called on the store's threads. Handles new events immediately, so that the note is at the right place among the
 * recorded operations. */
static void wake(void *arg)
{
    (void)arg;
    pthread_mutex_lock(&d.mutex);
    for (struct store_event e; store_poll(store, &e);) {
        switch (e.type) {
        case STORE_PERSISTED:
            d.persisted = e.ticket;
            journal_note(&journal, NOTE_PERSISTED, (int64_t)e.ticket);
            break;
        case STORE_SNAPSHOT_MORE: d.more = true; break;
        case STORE_SNAPSHOT_DONE:
            d.done = true;
            journal_note(&journal, NOTE_DONE, e.zxid);
            break;
        case STORE_PURGED:
        case STORE_SLOW_SYNC:
        case STORE_REMARK: break;
        case STORE_FAILED:
            if (!d.armed) fail("the store failed: %s", e.error);
            d.failed = true;
            break;
        }
    }
    pthread_mutex_unlock(&d.mutex);
    if (write(d.wakes[1], "", 1) != 1) fail("no pipe");
}

/* Waits until *flag is set and clears it, or until the ticket is persisted, or until the store has failed. */
static void wait_for(bool *flag, uint64_t ticket)
{
    for (;;) {
        pthread_mutex_lock(&d.mutex);
        bool there = flag ? *flag : d.persisted >= ticket;
        if (flag && there) *flag = false;
        there = there || d.failed;
        pthread_mutex_unlock(&d.mutex);
        if (there) return;
        struct pollfd p = {.fd = d.wakes[0], .events = POLLIN};
        char drain[256];
        if (poll(&p, 1, DEADLINE_MS) != 1 || read(d.wakes[0], drain, sizeof drain) <= 0) fail("the store says nothing");
    }
}

static int64_t last_zxid(void)
{
    return d.h.n > 0 ? d.h.zxids[d.h.n - 1] : d.h.floor;
}

static void submit(struct call *c)
{
    struct disk_op ops[OPS_MAX];
    if (n_calls == CALLS_MAX) fail("too many calls");
    for (size_t i = 0; i < c->n; i++) {
        c->ops[i].ticket = d.next_ticket++;
        ops[i] = c->ops[i];
        if (ops[i].type == DISK_APPEND) ops[i].record = make_record(ops[i].zxid);
    }
    calls[n_calls++] = *c;
    history_apply(&d.h, c);
    if (!d.failed) journal_note(&journal, NOTE_SUBMITTED, (int64_t)n_calls);
    if (!store_is_ready(store, ops, c->n)) {
        store_submit(store, ops, c->n);
        return;
    }
    uint64_t ticket = store_write_now(store, ops, c->n);
    if (ticket == 0) return; /* wake() receives the reason */
    pthread_mutex_lock(&d.mutex);
    d.persisted = ticket;
    d.now++;
    journal_note(&journal, NOTE_PERSISTED, (int64_t)ticket);
    pthread_mutex_unlock(&d.mutex);
}

static void add_appends(struct call *c, size_t n)
{
    for (int64_t committed = last_zxid(); n > 0 && c->n < OPS_MAX; n--)
        c->ops[c->n++] =
            (struct disk_op){.type = DISK_APPEND, .zxid = zxid_make(d.epoch, ++d.counter), .committed = committed};
}

static void new_epoch(void)
{
    d.epoch++;
    d.counter = 0;
}

static void some_appends(void)
{
    struct call c = {0};
    add_appends(&c, 1 + (size_t)rnd_below(&rnd, 6));
    submit(&c);
}

static void some_epochs(void)
{
    struct call c = {.n = 1};
    c.ops[0] = (struct disk_op){.type = DISK_EPOCHS, .accepted_epoch = d.epoch + 1, .current_epoch = d.epoch};
    if (rnd_below(&rnd, 2) == 0) add_appends(&c, 2);
    submit(&c);
}

static void write_snapshot(int64_t zxid, bool busy, bool of_leader)
{
    struct bytes b = {0};
    journal_note(&journal, NOTE_BEGIN, of_leader);
    make_snapshot(&b, zxid);
    d.more = d.done = false;
    store_snapshot(store, &(struct snap_op){.type = SNAPOP_BEGIN, .zxid = zxid}, 1);
    wait_for(&d.more, 0);
    if (busy) some_appends();
    store_snapshot(store, &(struct snap_op){.type = SNAPOP_CHUNK, .zxid = zxid, .chunk = buf_new(b.data, b.len)}, 1);
    wait_for(&d.more, 0);
    journal_note(&journal, NOTE_END, zxid);
    store_snapshot(store, &(struct snap_op){.type = SNAPOP_END, .zxid = zxid}, 1);
    wait_for(&d.done, 0);
    bytes_free(&b);
}

static void keep_snapshot(int64_t zxid)
{
    if (d.n_snapshots == sizeof d.snapshots / sizeof *d.snapshots)
        memmove(d.snapshots, d.snapshots + 1, --d.n_snapshots * 8);
    d.snapshots[d.n_snapshots++] = zxid;
}

static void some_snapshot(void)
{
    wait_for(NULL, d.next_ticket - 1);
    int64_t zxid = last_zxid();
    if (d.failed || zxid == 0 || (d.n_snapshots > 0 && zxid <= d.snapshots[d.n_snapshots - 1])) return;
    write_snapshot(zxid, rnd_below(&rnd, 2) == 0, false);
    keep_snapshot(zxid);
}

/* Truncates mostly records that no snapshot contains. Sometimes the newest snapshot is truncated as well, if there is
 * another one. */
static void some_trunc(void)
{
    size_t back = 1 + (size_t)rnd_below(&rnd, 9);
    if (d.h.n <= back) return;
    int64_t zxid = d.h.zxids[d.h.n - 1 - back];
    size_t left = d.n_snapshots;
    while (left > 0 && d.snapshots[left - 1] > zxid) left--;
    if (left < d.n_snapshots && left == 0) return;
    d.n_snapshots = left;
    struct call c = {.n = 1};
    c.ops[0] = (struct disk_op){.type = DISK_TRUNC, .zxid = zxid};
    new_epoch();
    if (rnd_below(&rnd, 2) == 0) add_appends(&c, 2);
    submit(&c);
}

static void some_purge(void)
{
    size_t keep = 2;
    wait_for(NULL, d.next_ticket - 1);
    store_purge(store, (int)keep);
    if (d.n_snapshots <= keep) return;
    memmove(d.snapshots, d.snapshots + d.n_snapshots - keep, keep * sizeof *d.snapshots);
    d.n_snapshots = keep;
}

/* Installs a leader's snapshot that is newer than all data here, or that lacks the last records. */
static void some_install(void)
{
    int64_t zxid;
    wait_for(NULL, d.next_ticket - 1);
    if (d.failed) return;
    if (rnd_below(&rnd, 2) == 0 || d.h.n < 4) {
        new_epoch();
        zxid = zxid_make(d.epoch, 40);
    } else {
        zxid = d.h.zxids[d.h.n - 3];
        if (d.n_snapshots > 0 && zxid <= d.snapshots[d.n_snapshots - 1]) return;
    }
    write_snapshot(zxid, false, true);
    new_epoch();
    struct call c = {.n = 2, .installs = true};
    c.ops[0] = (struct disk_op){.type = DISK_TRUNC, .zxid = zxid};
    c.ops[1] = (struct disk_op){.type = DISK_BASE, .zxid = zxid, .committed = zxid};
    add_appends(&c, (size_t)rnd_below(&rnd, 3));
    submit(&c);
    d.n_snapshots = 0;
    keep_snapshot(zxid);
}

/* --- loading --- */

/* The state that is known at a recorded point. */
struct knowledge {
    size_t submitted;         /* number of calls */
    uint64_t reported;        /* last reported ticket */
    int64_t end;              /* zxid of the newest submitted snapshot, which may exist */
    int64_t done;             /* zxid of a snapshot that exists unless it was truncated */
    bool writing, installing; /* a snapshot is in progress; it is a leader's, until its TRUNC and BASE are reported */
    uint64_t installed;       /* the ticket of these two ops */
    bool relaxed;
    uint64_t forced; /* the newest ticket that is on the disk without skipped syncs */
    bool founded;    /* log.db is on the disk as well */
};

static void on_snapshot(void *arg, int64_t zxid, struct slice elements)
{
    struct found_content *l = arg;
    l->snapshot = zxid;
    bytes_put(&l->elements, elements.p, (size_t)elements.len);
}

static void on_record(void *arg, int64_t zxid, int64_t committed, struct slice record)
{
    struct found_content *l = arg;
    struct buf *want = make_record(zxid);
    if (!slice_equal(buf_slice(want), record)) l->wrong_record = true;
    buf_unref(want);
    if (l->n < ZXIDS_MAX) l->zxids[l->n++] = zxid;
    l->committed = committed;
}

/* NULL, or what went wrong. */
static bool relaxed;

static const char *open_and_load(const struct store_tuning *t)
{
    const struct store_sink sink = {.arg = &loaded, .snapshot = on_snapshot, .record = on_record};
    store = store_open(
        &(struct store_config){.data_dir = data_dir, .data_log_dir = data_dir, .tuning = t, .relaxed = relaxed}, &why);
    relaxed = false;
    bytes_clear(&loaded.elements);
    loaded.snapshot = -1;
    loaded.n = 0;
    loaded.committed = 0;
    loaded.wrong_record = false;
    if (!store) return why;
    return store_load(store, &sink, &loaded.epochs, &why) == 0 ? NULL : why;
}

static void start(bool next)
{
    relaxed = next;
    const char *wrong = open_and_load(&tuning);
    if (wrong) fail("%s", wrong);
    journal_note(&journal, NOTE_RELAXED, next);
    store_start(store, wake, NULL);
}

/* Call it only after store_close(). Until then, a checkpoint on the log thread can fail at any time. */
static void disarm(void)
{
    d.armed = false;
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = journal_observe, .arg = &journal});
}

static void restart(void)
{
    wait_for(NULL, d.next_ticket - 1);
    if (d.failed) return;
    store_close(store);
    if (d.armed) disarm();
    start(rnd_below(&rnd, 2) == 0);
}

/* Lets one of the next syncs fail: of any file, of the write-ahead log, or of log.db, which only a checkpoint syncs. */
static void arm(void)
{
    static const char *const files[] = {NULL, "log.sqlite-wal", "log.sqlite"};
    struct fault_plan plan = {.room = -1, .no_sync = true, .observe = journal_observe, .arg = &journal};
    plan.only = files[rnd_below(&rnd, 3)];
    plan.fail_at[FAULT_SYNC] = 1 + (int64_t)rnd_below(&rnd, 2);
    plan.fail_once = true;
    d.armed = true;
    fault_set(&plan);
}

static void learn(struct knowledge *k, const struct journal_step *step)
{
    if (!step->note) {
        bool of_log = strcmp(step->name, "log.sqlite") == 0 || strcmp(step->name, "log.sqlite.tmp") == 0;
        if (step->what == FAULT_SYNC && of_log && !step->failed && !step->forgone) k->founded = true;
        return;
    }
    if (step->what == NOTE_BEGIN) k->writing = true;
    if (step->what == NOTE_BEGIN && step->at == 1) k->installing = true;
    if (step->what == NOTE_DONE) k->writing = false;
    if (step->what == NOTE_SUBMITTED) k->submitted = (size_t)step->at;
    if (step->what == NOTE_SUBMITTED && calls[k->submitted - 1].installs)
        k->installed = calls[k->submitted - 1].ops[1].ticket;
    if (step->what == NOTE_PERSISTED && k->installed != 0 && (uint64_t)step->at >= k->installed) {
        k->installing = false;
        k->installed = 0;
    }
    if (step->what == NOTE_PERSISTED) k->reported = (uint64_t)step->at;
    if (step->what == NOTE_RELAXED) k->relaxed = step->at != 0;
    if (!k->relaxed) k->forced = k->reported;
    if (step->what == NOTE_END) k->end = step->at;
    if (step->what == NOTE_DONE) k->done = step->at;
    if (step->what == NOTE_AGAIN) {
        k->writing = k->installing = false;
        k->installed = 0;
    }
}

static bool in_history(const struct expected_content *h, int64_t zxid)
{
    for (size_t i = 0; i < h->n; i++) {
        if (h->zxids[i] == zxid) return true;
    }
    return zxid == h->floor && zxid != 0;
}

/* Returns whether the loaded data match the history. `may` and `must` are the zxids of a leader's snapshot that may or
 * must exist without its TRUNC and BASE, or 0. */
static bool is_history(const struct expected_content *h, int64_t may, int64_t must)
{
    int64_t z = loaded.snapshot;
    if (loaded.epochs.accepted != h->accepted || loaded.epochs.current != h->current) return false;
    if (z < 0 ? h->floor != 0 : !in_history(h, z) && (may == 0 || z != may)) return false;
    if (must != 0 && z != must) return false;
    if (loaded.n > 0 && loaded.committed > h->committed) return false;
    size_t from = 0;
    while (from < h->n && h->zxids[from] <= z) from++;
    return h->n - from == loaded.n && memcmp(h->zxids + from, loaded.zxids, loaded.n * sizeof *loaded.zxids) == 0;
}

static const char *judge_from(const struct knowledge *k, uint64_t reported)
{
    static struct expected_content h;
    static struct bytes want;
    if (loaded.wrong_record) return "a record has other bytes";
    if (loaded.snapshot >= 0) {
        make_snapshot(&want, loaded.snapshot);
        if (!slice_equal(bytes_slice(&want), bytes_slice(&loaded.elements))) return "the snapshot has other bytes";
    }
    h.n = 0;
    h.floor = h.committed = 0;
    h.accepted = h.current = -1;
    for (size_t i = 0;; i++) {
        bool lacks = i < n_calls && calls[i].ops[calls[i].n - 1].ticket <= reported;
        int64_t next = i < n_calls && calls[i].installs ? calls[i].ops[0].zxid : 0;
        bool done = i < k->submitted || k->done == next;
        if (!lacks && is_history(&h, done || k->end == next ? next : 0, done ? next : 0)) return NULL;
        if (i >= k->submitted) return "it is no state between what was reported and what was submitted";
        history_apply(&h, &calls[i]);
    }
}

static const char *judge(const struct knowledge *k)
{
    return judge_from(k, k->reported);
}

/* Restarts the store like a server that has exited. The data that it reads may then be used and reported. */
static void start_after_error(void)
{
    store_close(store);
    disarm();
    d.failed = false;
    d.errors++;
    bool next = relaxed = rnd_below(&rnd, 2) == 0;
    const char *wrong = open_and_load(&tuning);
    journal_note(&journal, NOTE_RELAXED, next);
    struct knowledge k = {0};
    for (size_t i = 0; i < journal.n; i++) learn(&k, &journal.steps[i]);
    if (!wrong) wrong = judge(&k);
    if (wrong) fail("started again after a sync had failed: %s", wrong);
    struct call c = {.n = 1, .found = xcalloc(1, sizeof *c.found)};
    *c.found = (struct expected_content){.floor = loaded.snapshot > 0 ? loaded.snapshot : 0, .n = loaded.n};
    memcpy(c.found->zxids, loaded.zxids, loaded.n * sizeof *loaded.zxids);
    c.found->committed = d.h.committed;
    c.ops[0] = (struct disk_op){.type = DISK_EPOCHS,
                                .ticket = d.next_ticket++,
                                .accepted_epoch = loaded.epochs.accepted,
                                .current_epoch = loaded.epochs.current};
    calls[n_calls++] = c;
    history_apply(&d.h, &c);
    journal_note(&journal, NOTE_AGAIN, 0);
    journal_note(&journal, NOTE_SUBMITTED, (int64_t)n_calls);
    journal_note(&journal, NOTE_PERSISTED, (int64_t)c.ops[0].ticket);
    d.persisted = c.ops[0].ticket;
    d.n_snapshots = 0;
    if (loaded.snapshot > 0) keep_snapshot(loaded.snapshot);
    new_epoch();
    store_start(store, wake, NULL);
}

static void one_more(void)
{
    if (n_calls == WAITS_MAX) fail("it does not come");
    some_appends();
    wait_for(NULL, d.next_ticket - 1);
}

/* Runs each kind of operation, because random ones may all come after the checked points. */
static void some_of_each(void)
{
    some_appends();
    some_install();
    some_appends();
    some_snapshot();
    wait_for(NULL, d.next_ticket - 1);
    store_close(store);
    start(true);
    while (d.now == 0) {
        poll(NULL, 0, 1); /* waits for the log thread to become idle, for which there is no event */
        one_more();
    }
    arm();
    while (!d.failed) one_more();
    start_after_error();
}

static void record_workload(size_t points)
{
    if (pipe(d.wakes) != 0) fail("no pipe");
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = journal_observe, .arg = &journal});
    d.h.accepted = d.h.current = -1;
    start(rnd_below(&rnd, 2) == 0);
    some_of_each();
    for (size_t was = 0; was < points;) {
        uint64_t dice = rnd_below(&rnd, 100);
        if (dice < 50)
            some_appends();
        else if (dice < 58)
            some_epochs();
        else if (dice < 72)
            some_snapshot();
        else if (dice < 82)
            some_trunc();
        else if (dice < 88)
            some_purge();
        else if (dice < 95)
            some_install();
        else
            restart();
        if (rnd_below(&rnd, 3) > 0) wait_for(NULL, d.next_ticket - 1);
        if (d.failed)
            start_after_error();
        else if (!d.armed && rnd_below(&rnd, ERROR_EVERY) == 0)
            arm();
        was = journal_length(&journal);
    }
    wait_for(NULL, d.next_ticket - 1);
    if (d.failed) start_after_error();
    store_close(store);
    disarm();
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
}

/* --- checking --- */

/* Checks that the loaded store can append a record and load it again. */
static const char *goes_on(void)
{
    static struct found_content before;
    int64_t last = loaded.n > 0 ? loaded.zxids[loaded.n - 1] : loaded.snapshot > 0 ? loaded.snapshot : 0;
    int64_t zxid = zxid_make((last >> 32) + 1, 1);
    before = loaded;
    loaded.elements = (struct bytes){0};
    store_submit(store, &(struct disk_op){.type = DISK_APPEND, .ticket = 1, .zxid = zxid, .record = make_record(zxid)},
                 1);
    store_close(store);
    const char *wrong = open_and_load(NULL);
    if (!wrong && (loaded.snapshot != before.snapshot || loaded.n != before.n + 1 || loaded.zxids[before.n] != zxid))
        wrong = "what was appended after it is not there";
    bytes_free(&before.elements);
    return wrong;
}

static bool survives(const struct disk_model *m, const struct knowledge *k, enum loss loss, size_t point)
{
    static const char *const names[LOSSES] = {"all", "data", "torn", "some"};
    disk_model_lose_power(m, loss, &rnd, folder);
    const char *wrong = open_and_load(NULL);
    if (!wrong) wrong = judge(k);
    if (!wrong && point % 4 == (size_t)loss) wrong = goes_on();
    if (wrong)
        fprintf(stderr,
                "point %zu, loss of %s: %s (snapshot 0x%" PRIx64 ", %zu records up to 0x%" PRIx64
                ", submitted %zu, reported %" PRIu64 ")\n",
                point, names[loss], wrong, (uint64_t)loaded.snapshot, loaded.n,
                loaded.n > 0 ? (uint64_t)loaded.zxids[loaded.n - 1] : 0, k->submitted, k->reported);
    store_close(store);
    store = NULL;
    return !wrong;
}

/* Checks a power failure of the whole machine, for which m ignores skipped syncs. */
static bool survives_for_good(const struct disk_model *m, const struct knowledge *k, size_t point)
{
    disk_model_lose_power(m, (enum loss)(point / MACHINE_EVERY % LOSSES), &rnd, folder);
    const char *wrong = open_and_load(NULL);
    bool says_so = wrong && !k->founded;
    if (!wrong) wrong = judge_from(k, k->forced);
    if (!wrong) wrong = goes_on();
    if (says_so) wrong = NULL;
    if (wrong)
        fprintf(stderr,
                "point %zu, the machine's power: %s (snapshot 0x%" PRIx64 ", %zu records, reported %" PRIu64
                ", forced %" PRIu64 ")\n",
                point, wrong, (uint64_t)loaded.snapshot, loaded.n, k->reported, k->forced);
    store_close(store);
    store = NULL;
    return !wrong;
}

static bool same_as(const struct found_content *want)
{
    return loaded.snapshot == want->snapshot && loaded.n == want->n &&
           memcmp(loaded.zxids, want->zxids, want->n * sizeof *want->zxids) == 0 &&
           loaded.epochs.accepted == want->epochs.accepted && loaded.epochs.current == want->epochs.current;
}

/* Checks a second power failure during the recovery, at each step: the result must be the same. Adds the number of
 * checked points to *points. */
static bool survives_twice(size_t *points)
{
    static struct found_content want;
    struct journal again = {0};
    struct disk_model *m = disk_model_of(folder);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = journal_observe, .arg = &again});
    const char *wrong = open_and_load(NULL);
    store_close(store);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    want = loaded;
    want.elements = (struct bytes){0};
    for (size_t i = 0; i < again.n && !wrong; i++) {
        disk_model_apply(m, &again.steps[i]);
        ++*points;
        for (enum loss loss = 0; loss < LOSSES && !wrong; loss++) {
            disk_model_lose_power(m, loss, &rnd, folder);
            wrong = open_and_load(NULL);
            if (!wrong && !same_as(&want)) wrong = "something else came out of it";
            store_close(store);
        }
    }
    if (wrong) fprintf(stderr, "lost again while recovering: %s\n", wrong);
    store = NULL;
    disk_model_free(m);
    journal_free(&again);
    return !wrong;
}

/* wal.synced begins with the inode of log.db-wal or its complement. A copied folder has other inodes, so this one is
 * corrected. */
static void keep_inode(void)
{
    struct stat st;
    char *wal = xasprintf("%s/log.sqlite-wal", folder), *synced = xasprintf("%s/wal.synced", folder);
    int fd = open(synced, O_RDWR);
    uint64_t was = 0, inode = stat(wal, &st) == 0 ? st.st_ino : 0;
    if (fd >= 0 && pread(fd, &was, sizeof was, 0) == sizeof was && was > INT64_MAX) inode = ~inode;
    if (fd >= 0 && pwrite(fd, &inode, sizeof inode, 0) != sizeof inode) fail("cannot write %s", synced);
    if (fd >= 0) close(fd);
    free(wal);
    free(synced);
}

/* Kills the process after this number of steps with all its writes preserved. Another process loads the data, and then
 * there is a power failure. The loaded data may have been used, so they must still exist. */
static bool survives_kill(size_t steps)
{
    static struct found_content want;
    struct journal again = {0};
    struct disk_model *m = disk_model_new();
    for (size_t i = 0; i < steps; i++) disk_model_apply(m, &journal.steps[i]);
    disk_model_lose_power(m, LOSS_NONE, &rnd, folder);
    keep_inode();
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true, .observe = journal_observe, .arg = &again});
    const char *wrong = open_and_load(NULL);
    size_t read_back = again.n;
    store_close(store);
    fault_set(&(struct fault_plan){.room = -1, .no_sync = true});
    want = loaded;
    want.elements = (struct bytes){0};
    for (size_t i = 0; i < read_back; i++) disk_model_apply(m, &again.steps[i]);
    disk_model_lose_power(m, LOSS_ALL, &rnd, folder);
    if (!wrong) wrong = open_and_load(NULL);
    if (!wrong && !same_as(&want)) wrong = "what was read back is not there again";
    store_close(store);
    store = NULL;
    if (wrong) fprintf(stderr, "killed after %zu steps, then power lost: %s\n", steps, wrong);
    disk_model_free(m);
    journal_free(&again);
    return !wrong;
}

/* Checks that this test detects a disk whose syncs do nothing. */
static bool notices_a_lie(void)
{
    struct disk_model *m = disk_model_new();
    struct knowledge k = {0};
    for (size_t i = 0; i < journal.n; i++) {
        learn(&k, &journal.steps[i]);
        bool of_log = !journal.steps[i].note && strncmp(journal.steps[i].name, "log.sqlite", 10) == 0;
        if (!of_log || journal.steps[i].what != FAULT_SYNC) disk_model_apply(m, &journal.steps[i]);
        if (i + 1 < journal.n && k.reported < 20) continue;
        break;
    }
    disk_model_lose_power(m, LOSS_DATA, &rnd, folder);
    bool noticed = open_and_load(NULL) || judge(&k);
    store_close(store);
    disk_model_free(m);
    return noticed;
}

static int check(uint64_t seed, size_t points)
{
    size_t at = 0, lost = 0, kinds[FAULT_OPS] = {0}, in_snapshot = 0, in_install = 0, twice = 0;
    strcpy(data_dir, access("/dev/shm", W_OK) == 0 ? "/dev/shm/powerloss.XXXXXX" : "/tmp/powerloss.XXXXXX");
    if (!mkdtemp(data_dir) || !fault_install()) fail("no folder or no disk to fail");
    snprintf(folder, sizeof folder, "%s/version-2", data_dir);
    rnd = (struct rnd){seed};
    record_workload(points * 2);
    struct disk_model *m = disk_model_new(), *machine = disk_model_new();
    struct knowledge k = {0};
    for (size_t i = 0; i < journal.n && at < points; i++) {
        learn(&k, &journal.steps[i]);
        disk_model_apply(m, &journal.steps[i]);
        if (!journal.steps[i].forgone) disk_model_apply(machine, &journal.steps[i]);
        if (journal.steps[i].note) continue;
        at++;
        kinds[journal.steps[i].what]++;
        bool good = true;
        for (enum loss loss = 0; loss < LOSSES; loss++) good = survives(m, &k, loss, at) && good;
        in_snapshot += k.writing && !k.installing;
        in_install += k.installing;
        if (at % MACHINE_EVERY == 0) good = survives_for_good(machine, &k, at) && good;
        if (at % KILL_EVERY == 0) good = survives_kill(i + 1) && good;
        if (at % TWICE_EVERY == 0) {
            disk_model_lose_power(m, at % 2 == 0 ? LOSS_SOME : LOSS_TORN, &rnd, folder);
            good = survives_twice(&twice) && good;
        }
        if (!good) lost++;
    }
    printf("points: %zu, lost: %zu\n", at, lost);
    printf("%zu of them in a snapshot, %zu in the install of a leader's; %zu more during recovery; %zu failed syncs, "
           "%zu calls written at once\n",
           in_snapshot, in_install, twice, d.errors, d.now);
    printf("seed %" PRIu64
           ": %zu writes, %zu syncs, %zu of folders, %zu new files, %zu renamed, %zu removed, %zu truncated\n",
           seed, kinds[FAULT_WRITE], kinds[FAULT_SYNC], kinds[FAULT_SYNC_DIR], kinds[FAULT_CREATE], kinds[FAULT_RENAME],
           kinds[FAULT_DELETE], kinds[FAULT_TRUNCATE]);
    bool noticed = notices_a_lie();
    if (!noticed) fprintf(stderr, "a disk without syncs went unnoticed: this check is worth nothing\n");
    disk_model_free(m);
    disk_model_free(machine);
    journal_free(&journal);
    bytes_free(&loaded.elements);
    char *clean = xasprintf("rm -r %s", data_dir);
    int rc = system(clean);
    free(clean);
    return lost > 0 || at < points || in_snapshot == 0 || in_install == 0 || twice == 0 || d.errors == 0 ||
           d.now == 0 || !noticed || rc != 0;
}

int main(int argc, char **argv)
{
    enum { SEEDS = 2 };
    int failed = 0, status;
    if (argc > 1) return check(strtoull(argv[1], NULL, 10), argc > 2 ? strtoull(argv[2], NULL, 10) : POINTS);
    for (uint64_t seed = 1; seed <= SEEDS; seed++) {
        pid_t pid = fork();
        if (pid == 0) return check(seed, POINTS / SEEDS);
        failed += pid < 0 || waitpid(pid, &status, 0) != pid || status != 0;
    }
    return failed > 0;
}
