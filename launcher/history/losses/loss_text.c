/* Describes a loss: the writes, the reason, and the remaining copies. */
#include "launcher/history/losses/loss_text.h"

#include <inttypes.h>
#include <string.h>

#include "base/text/utf8.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/wrap.h"

static const struct {
    const char *name, *text; /* the subject of the text is the leader */
} causes[LOSS_CAUSES] = {
    [LOSS_EMPTY] = {"empty", "was elected without any data"},
    [LOSS_OLDER_DATA] = {"older-data", "was elected with older data"},
    [LOSS_OTHER_HISTORY] = {"other-history", "leads with the data of another history"},
    [LOSS_FORMER_LEADER] = {"former-leader", "was elected while the former leader was still committing"},
    [LOSS_SALVAGE] = {"salvage", "leads with the data that a salvage has kept"},
    [LOSS_RESTORE] = {"restore", "leads with a snapshot that the admin command `restore` has installed"},
};

static void put_count(struct bytes *b, int64_t count, bool is_exact, bool is_past)
{
    const char *one = is_past ? "write was" : "write is", *several = is_past ? "writes were" : "writes are";
    bytes_printf(b, "%s%" PRId64 " acknowledged %s lost", is_exact ? "" : "at least ", count,
                 count == 1 ? one : several);
}

void loss_put_count(struct bytes *b, int64_t count, bool is_exact)
{
    put_count(b, count, is_exact, false);
}

void losses_put(struct bytes *b, const struct cluster_status *cluster)
{
    size_t n = json_array_size(cluster->lost.losses);
    if (n > 1) {
        bytes_printf(b, "in total, ");
        put_count(b, cluster->lost.count, cluster->lost.is_exact, true);
        bytes_printf(b, "\n");
    }
    for (size_t i = 0; i < n; i++)
        put_wrapped(b, FIELD(json_array_get(cluster->lost.losses, i), status_loss, text), 0, 2);
}

/* Appends " (/a, /b)". `from` is a loss or its event. */
static void put_paths(struct bytes *b, const json_t *from)
{
    const json_t *paths = FIELD(from, status_loss, paths);
    size_t n = json_array_size(paths);
    if (n == 0) bytes_printf(b, " (the initial or imported znodes)");
    if (n == 0) return;

    for (size_t i = 0; i < n; i++) {
        const json_t *path = json_array_get(paths, i);
        bytes_printf(b, i ? ", " : " (");
        line_put(b, json_string_value(path), json_string_length(path));
    }
    bool may_have_more = n == LEDGER_LOSS_PATHS && FIELD(from, status_loss, count) > LEDGER_LOSS_PATHS;
    bytes_printf(b, may_have_more ? ", ...)" : ")");
}

void put_writes_lost(struct bytes *b, const json_t *event)
{
    int64_t count = FIELD(event, TRACE_WRITES_LOST, count);
    bytes_printf(b, "lacks %s%" PRId64 " acknowledged write%s",
                 FIELD(event, TRACE_WRITES_LOST, exact) ? "" : "at least ", count, plural((uint64_t)count));
    put_paths(b, event);
}

static void put_cause(struct bytes *b, const struct ledger_loss *loss)
{
    int ids[LEDGER_SERVERS];
    size_t n = 0;
    for (int id = 0; id < LEDGER_SERVERS; id++)
        if (loss->emptied[id / 8] >> id % 8 & 1) ids[n++] = id;

    bytes_printf(b, "zoo%" PRId64 " %s", loss->leader, causes[loss->cause % LOSS_CAUSES].text);
    if (n == 0 || loss->cause == LOSS_SALVAGE) return;
    bytes_printf(b, ", after the data of ");
    put_server_names(b, ids, n);
    bytes_printf(b, " had been deleted or replaced");
}

static void put_copies(struct bytes *b, const struct loss_copies *c)
{
    if (c->has_returned)
        bytes_printf(b, ". The present leader has these data again");
    else if (c->certain.len > 0)
        bytes_printf(b, ". A %scopy is %.*s", c->is_complete ? "" : "partial ", SLICE_ARG(bytes_slice(&c->certain)));
    else if (c->possible.len > 0)
        bytes_printf(b, ". A copy may be %.*s", SLICE_ARG(bytes_slice(&c->possible)));
    else
        bytes_printf(b, ". No copy was found");
}

json_t *loss_json(const struct ledger_loss *loss, const struct loss_copies *copies)
{
    json_t *paths = json_array();
    for (size_t i = 0; i < LEDGER_LOSS_PATHS && loss->paths[i][0]; i++) {
        char path[LEDGER_PATH_SIZE] = "";
        memcpy(path, loss->paths[i], sizeof path - 1);
        json_array_append_new(paths, word_json(path));
    }

    json_t *one = OBJECT(status_loss, (leader, loss->leader), (epoch, loss->epoch), (count, loss->count),
                         (exact, !loss->is_partial), (paths, paths), (first, loss->first.zxid), (last, loss->last.zxid),
                         (cause, causes[loss->cause % LOSS_CAUSES].name));

    struct bytes text = {0};
    put_count(&text, loss->count, !loss->is_partial, copies && copies->has_returned);
    put_paths(&text, one);
    bytes_printf(&text, ": ");
    put_cause(&text, loss);
    if (copies) put_copies(&text, copies);
    FIELD_SET(one, status_loss, text, bytes_text(&text));
    if (copies) FIELD_SET(one, status_loss, copies, json_incref(copies->folders));
    bytes_free(&text);
    return one;
}
