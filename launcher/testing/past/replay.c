/* Selects a server with the whole history since a mark, and reads its snapshot and its log. */
#include "launcher/testing/past/replay.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "launcher/znodes/state.h"
#include "os/clock.h"
#include "store/store.h"
#include "wire/proto.h"

/* A running server may write a committed transaction later than the quorum. */
enum { LOGGED_WITHIN_MS = 5000, LOOK_AGAIN_MS = 5 };

struct replay {
    const struct past *past;
    struct history_mark mark;
    struct committed now;
    struct excerpt *excerpt;
    const struct replay_observer *observer; /* has no functions until the mark is reached */
    bool is_malformed;
};

/* --- the range of zxids --- */

/* Sets r->mark and r->now. Returns an exit code with *why. */
static int find_range(struct replay *r, char **why)
{
    const struct past *past = r->past;
    if (past->mark && history_mark_read(&r->mark, past->status->dir, past->mark, why) != 0) return EXIT_REFUSED;
    if (past->status->attached) {
        *why = xstrdup("the transaction logs of an attached ensemble cannot be read");
        return EXIT_FAILED;
    }

    char *path = xasprintf("%.*s", SLICE_ARG(r->excerpt->path));
    const struct committed_query query = {path, .waits_for_leader = true, .until_us = past->until_us};
    enum committed_outcome outcome = committed_read(&r->now, &past->ensemble->cluster, query, why);
    free(path);
    if (outcome != COMMITTED_READ) return EXIT_FAILED;

    /* The origin is the start of an epoch, which may have no transaction yet. */
    int64_t origin = r->now.origin_zxid < r->now.zxid ? r->now.origin_zxid : r->now.zxid;
    if (!past->mark) r->mark = (struct history_mark){r->now.origin_us, r->now.has_origin, origin, origin};

    if (!r->mark.has_zxids)
        *why = xstrdup("the zxid of the mark is unknown, because no zkserver could report it; set a new mark");
    else if (r->mark.earliest > r->now.zxid || r->now.lost_us > r->mark.at_us)
        *why = xstrdup("the ensemble may have lost committed transactions since the mark; set a new mark");
    return *why ? EXIT_FAILED : EXIT_DONE;
}

/* --- the server --- */

/* Appends the reason why a disk does not cover the range. Returns true if it may cover it soon. */
static bool put_gap(struct bytes *b, const struct replay *r, const struct source *from, const struct disk_reader *d)
{
    const int64_t oldest = d->summary.extent.oldest;
    if (d->problem || d->summary.format == DISK_APACHE) {
        bytes_printf(b, "; %s: %s", from->name, d->problem ? d->problem : "it runs Apache ZooKeeper");
        return false;
    }
    if (oldest > r->mark.earliest) {
        bytes_printf(b, "; %s has only those after 0x%" PRIx64 ", because of a purge or a snapshot transfer",
                     from->name, (uint64_t)oldest);
        return false;
    }

    bytes_printf(b, "; %s has not logged the latest ones", from->name);
    const struct server_status *server = cluster_status_server(r->past->status, from->id);
    return server && !server_is_gone(server);
}

/* Opens the files of a server that has the state at the mark and all later transactions. Returns false with *why if
 * there is none. */
static bool open_complete(const struct replay *r, const struct sources *sources, struct disk_reader *d, char **why)
{
    int64_t until_us = clock_us() + (int64_t)LOGGED_WITHIN_MS * US_PER_MS;
    if (until_us > r->past->until_us) until_us = r->past->until_us;

    for (;; poll(NULL, 0, LOOK_AGAIN_MS)) {
        struct bytes gaps = {0};
        bool is_found = false, may_cover_soon = false;
        for (const struct source *from = sources->list; from < sources->list + sources->n; from++) {
            source_open(from, d, NULL);

            /* A server of another epoch can have transactions that were never committed. */
            bool has_history = d->summary.extent.current_epoch == r->now.epoch || from->id == r->now.leader;
            bool is_usable = has_history && d->summary.format == DISK_SQLITE;
            is_found = is_usable && disk_covers(&d->summary, r->mark.earliest, r->now.zxid);
            if (is_found) break;
            may_cover_soon |= put_gap(&gaps, r, from, d);
            disk_close(d);
        }

        bool gives_up = !is_found && (!may_cover_soon || clock_us() >= until_us);
        if (gives_up)
            *why = xasprintf("no server has all transactions after zxid 0x%" PRIx64 "%s", (uint64_t)r->mark.earliest,
                             bytes_text(&gaps));
        bytes_free(&gaps);
        if (is_found || gives_up) return is_found;
    }
}

/* --- the transactions --- */

static void apply_operation(struct replay *r, const struct replayed *txn, const struct txn_part *op)
{
    if (r->observer->before_operation) r->observer->before_operation(r->observer->arg, txn, op);
    excerpt_apply(r->excerpt, txn->header.session, op);
}

/* A multi with an error changes nothing, although it can list the operations before the error. */
static void apply_multi(struct replay *r, const struct replayed *txn)
{
    struct txn_part op;
    struct cursor at = vector_elements(txn->body.ops);
    for (int32_t i = 0; i < txn->body.ops.count; i++) {
        r->is_malformed |= !txn_part_next(&at, &op);
        if (r->is_malformed || op.type == OP_ERROR) return;
    }

    at = vector_elements(txn->body.ops);
    for (int32_t i = 0; i < txn->body.ops.count && txn_part_next(&at, &op); i++) apply_operation(r, txn, &op);
}

static void take_record(void *replay, int64_t zxid, struct slice record)
{
    struct replay *r = replay;
    struct replayed txn = {.may_precede_mark = zxid <= r->mark.latest};
    struct cursor c = cursor_slice(record);
    r->is_malformed |= !txn_header_get(&c, &txn.header) || !txn_part_get(&c, txn.header.type, &txn.body);
    if (r->is_malformed) return;

    if (txn.header.type == OP_MULTI)
        apply_multi(r, &txn);
    else
        apply_operation(r, &txn, &txn.body);
    if (r->observer->after_transaction) r->observer->after_transaction(r->observer->arg, &txn);
}

static void load_record(void *replay, int64_t zxid, int64_t committed, struct slice record)
{
    (void)committed;
    take_record(replay, zxid, record);
}

static void load_snapshot(void *replay, int64_t zxid, struct slice elements)
{
    struct replay *r = replay;
    (void)zxid;
    r->is_malformed |= !excerpt_load(r->excerpt, elements);
}

static int read_range(struct replay *r, const struct disk_reader *reader, const struct replay_observer *observer,
                      char **why)
{
    const struct store_sink sink = {r, load_snapshot, load_record, NULL};
    if (disk_stream_tree(reader, r->mark.earliest, &sink, why) != DISK_OK) return EXIT_FAILED;

    r->observer = observer;
    if (observer->on_mark) observer->on_mark(observer->arg);
    if (disk_records(reader, r->mark.earliest, r->now.zxid, take_record, r, why) != DISK_OK) return EXIT_FAILED;

    /* The leader has the result of the same transactions. A snapshot of Apache ZooKeeper can give another one, because
     * it contains some of the later changes. */
    const struct znode_value *replayed = &r->excerpt->znode, *real = &r->now.znode;
    if (r->is_malformed)
        *why = xstrdup("the log or the snapshot contains data that cannot be decoded");
    else if (replayed->exists != real->exists || replayed->n_children != real->n_children)
        *why = xasprintf("the transactions in the log do not give the leader's state of %.*s",
                         SLICE_ARG(r->excerpt->path));
    return *why ? EXIT_FAILED : EXIT_DONE;
}

int replay_since_mark(const struct past *past, struct excerpt *x, const struct replay_observer *observer, char **why)
{
    static const struct replay_observer nobody = {0};
    struct replay r = {.past = past, .excerpt = x, .observer = &nobody};
    int exit = find_range(&r, why);
    if (exit) return exit;

    struct sources sources;
    if (sources_of_cluster(&sources, past->globals, why) != 0) return EXIT_FAILED;
    struct disk_reader reader = {0};
    exit = open_complete(&r, &sources, &reader, why) ? read_range(&r, &reader, observer, why) : EXIT_FAILED;
    disk_close(&reader);
    sources_free(&sources);
    return exit;
}
