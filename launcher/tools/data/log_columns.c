/* Prints merged logs as a table and as JSON. */
#include "launcher/tools/data/log_columns.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/ledger.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/znodes/znode_text.h"

enum {
    ZXID_COLUMNS = 12,     /* enough for the first 255 epochs */
    FLUSH_BYTES = 1 << 16, /* the table is printed in pieces of this size */
    CELL_TEXT_BYTES = 300, /* the page gets only the beginning of a long path or of a large multi */
};

static const struct cell_style {
    char sign;
    const char *name, *meaning;
} cell_styles[LOG_CELLS] = {
    [CELL_LOGGED] = {'+', "logged", "in the log"},
    [CELL_MISSING] = {'-', "missing", "missing"},
    [CELL_BEFORE] = {'<', "before", "before the beginning of the log"},
    [CELL_OTHER] = {'!', "other", "the log has another transaction with this zxid"},
    [CELL_UNKNOWN] = {'?', "unknown", "unreadable"},
};

/* --- the table --- */

struct log_table {
    const struct log_merge *merge;
    struct log_snapshots snapshots[MEMBERS_MOST];
    struct bytes out;
    bool has_cell[LOG_CELLS]; /* the signs that the legend must explain */
    bool has_snapshot;
};

static void put_heading(struct log_table *t)
{
    bytes_printf(&t->out, "%-*s ", ZXID_COLUMNS, "zxid");
    for (size_t i = 0; i < t->merge->n; i++) bytes_printf(&t->out, "%s  ", t->merge->logs[i].source->name);
    bytes_printf(&t->out, "transaction\n");
}

static void put_row(struct log_table *t, const struct merged_txn *txn)
{
    size_t begin = t->out.len;
    bytes_printf(&t->out, "0x%-*" PRIx64 " ", ZXID_COLUMNS - 2, (uint64_t)txn->zxid);
    for (size_t i = 0; i < t->merge->n; i++) {
        const struct merged_log *log = &t->merge->logs[i];
        enum log_cell cell = txn->cells[i];
        bytes_printf(&t->out, " %c%-*s", cell_styles[cell].sign, (int)strlen(log->source->name), "");
        t->has_cell[cell] = true;
    }
    txn_put_operation(&t->out, txn->record, (int)(t->out.len - begin));
    if (t->out.len > FLUSH_BYTES) talk_data(&t->out);
}

/* Appends a row for each zxid below `before` at which a server has a snapshot. */
static void put_snapshots(struct log_table *t, int64_t before)
{
    for (;;) {
        int64_t zxid = before;
        for (size_t i = 0; i < t->merge->n; i++)
            if (log_snapshots_peek(&t->snapshots[i]) < zxid) zxid = log_snapshots_peek(&t->snapshots[i]);
        if (zxid == before) return;

        bytes_printf(&t->out, "0x%-*" PRIx64 " ", ZXID_COLUMNS - 2, (uint64_t)zxid);
        for (size_t i = 0; i < t->merge->n; i++) {
            bool has_it = log_snapshots_peek(&t->snapshots[i]) == zxid;
            bytes_printf(&t->out, " %c%*s", has_it ? 'S' : ' ', (int)strlen(t->merge->logs[i].source->name), "");
            if (has_it) t->snapshots[i].next++;
        }
        bytes_printf(&t->out, "(snapshot)\n");
        t->has_snapshot = true;
    }
}

static void put_legend_entry(struct wrap *legend, char sign, const char *meaning)
{
    char entry[WRAP_COLUMNS];
    snprintf(entry, sizeof entry, "%c %s", sign, meaning);
    wrap_word(legend, legend->has_word ? 3 : 0, entry, strlen(entry));
}

static void put_legend(struct log_table *t)
{
    struct wrap legend = {.to = &t->out};
    for (size_t cell = 0; cell < LOG_CELLS; cell++)
        if (t->has_cell[cell]) put_legend_entry(&legend, cell_styles[cell].sign, cell_styles[cell].meaning);
    if (t->has_snapshot) put_legend_entry(&legend, 'S', "snapshot");
    if (legend.has_word) bytes_u8(&t->out, '\n');
}

static void print_table(struct log_merge *m, const struct log_range *range, bool is_selective)
{
    struct log_table table = {.merge = m};
    for (size_t i = 0; i < m->n; i++) {
        table.snapshots[i] = log_snapshots_read(&m->logs[i].disk, -1);
        log_snapshots_skip(&table.snapshots[i], range->above);
    }

    put_heading(&table);
    bool has_match = false;
    for (struct merged_txn txn; log_merge_next(m, &txn);) {
        if (!txn_matches(&range->filter, txn.record)) continue;
        has_match = true;
        put_snapshots(&table, txn.zxid);
        put_row(&table, &txn);
    }
    if (has_match || !is_selective) put_snapshots(&table, LOG_NO_SNAPSHOT);
    put_legend(&table);
    talk_data(&table.out);
    for (size_t i = 0; i < m->n; i++) log_snapshots_free(&table.snapshots[i]);
}

/* --- JSON --- */

/* The fields that several servers add to a line of `log --json`. */
struct txn_servers_object {
    json_t *servers, *begins_later, *unreadable;
};

static json_t *servers_with(const struct log_merge *m, const struct merged_txn *txn, enum log_cell cell)
{
    json_t *ids = json_array();
    for (size_t i = 0; i < m->n; i++)
        if (txn->cells[i] == cell) json_array_append_new(ids, json_integer(m->logs[i].source->id));
    return ids;
}

static void print_lines(struct log_merge *m, const struct txn_filter *filter)
{
    struct merged_txn txn;
    while (log_merge_next(m, &txn)) {
        if (!txn_matches(filter, txn.record)) continue;
        json_t *line = FIELDS_SET(
            txn_json(txn.record), txn_servers_object, (servers, servers_with(m, &txn, CELL_LOGGED)),
            (begins_later, servers_with(m, &txn, CELL_BEFORE)), (unreadable, servers_with(m, &txn, CELL_UNKNOWN)));
        talk_json(line);
        json_decref(line);
    }
}

/* --- the ends, for the page --- */

struct log_ends_object {
    json_t *logs, *columns;
};

struct log_end_object {
    int64_t id;
    struct hex last, snapshot;
    const char *problem;
};

struct log_column_object {
    struct hex zxid;
    json_t *text, *path, *cells;
    bool write, committed, gap;
};

struct log_ends {
    const struct log_merge *merge;
    json_t *columns;
};

static json_t *beginning_json(struct slice text)
{
    if (text.len <= CELL_TEXT_BYTES) return text_json(slice_is_null(text) ? SLICE_OF("") : text);

    struct bytes beginning = {0};
    size_t len = CELL_TEXT_BYTES;
    while (len > 0 && (text.p[len] & 0xc0) == 0x80) len--; /* not inside a character */
    bytes_put(&beginning, text.p, len);
    bytes_printf(&beginning, "...");
    json_t *json = text_json(bytes_slice(&beginning));
    bytes_free(&beginning);
    return json;
}

static void add_column(void *arg, const struct merged_txn *txn, bool follows_gap)
{
    const struct log_ends *ends = arg;
    json_t *cells = json_array();
    for (size_t i = 0; i < ends->merge->n; i++)
        json_array_append_new(cells, json_string(cell_styles[txn->cells[i]].name));

    struct ledger_entry entry;
    struct bytes text = {0};
    ledger_describe(&entry, txn->record);
    txn_put_operation(&text, txn->record, 0);
    json_array_append_new(ends->columns,
                          OBJECT(log_column_object, (zxid, txn->zxid),
                                 (text, beginning_json(slice_str(bytes_text(&text)))),
                                 (path, beginning_json(txn_path(txn->record))), (write, entry.kind == LEDGER_WRITE),
                                 (committed, txn->is_committed), (gap, follows_gap), (cells, cells)));
    bytes_free(&text);
}

/* --- the last transactions --- */

static int64_t count_matches(struct log_merge *m, const struct log_range *range)
{
    bool was_readable[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < m->n; i++) was_readable[i] = !m->logs[i].problem;

    int64_t count = 0;
    log_merge_seek(m, range->above);
    for (struct merged_txn txn; log_merge_next(m, &txn);) count += txn_matches(&range->filter, txn.record);

    /* The next pass must read a damaged log up to the damage, too. */
    for (size_t i = 0; i < m->n; i++) {
        if (!was_readable[i]) continue;
        free(m->logs[i].problem);
        m->logs[i].problem = NULL;
    }
    return count;
}

/* Moves the merge to the beginning of the range, and range->above to the last transaction that it skips. */
static void seek_range(struct log_merge *m, struct log_range *range)
{
    for (const struct merged_log *log = m->logs; log < m->logs + m->n; log++)
        if (!log->problem) log_range_narrow(range, &log->disk, log->extent.last);
    int64_t skipped = range->last == LOG_RANGE_ALL ? 0 : count_matches(m, range) - range->last;

    log_merge_seek(m, range->above);
    for (struct merged_txn txn; skipped > 0 && log_merge_next(m, &txn);) {
        skipped -= txn_matches(&range->filter, txn.record);
        range->above = txn.zxid;
    }
}

/* --- public functions --- */

int log_columns_print(struct log_merge *m, struct log_range range, bool as_json)
{
    bool is_selective = log_range_is_selective(&range);
    seek_range(m, &range);
    if (as_json)
        print_lines(m, &range.filter);
    else
        print_table(m, &range, is_selective);

    int exit = EXIT_DONE;
    for (struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        if (!log->problem) continue;
        source_advise_repair(log->source, &log->problem);
        exit = talk_fail(EXIT_FAILED, xasprintf("cannot read the log of %s: %s", log->source->name, log->problem));
    }
    return exit;
}

void log_columns_print_ends(struct log_merge *m, size_t count)
{
    struct log_ends ends = {m, json_array()};
    log_merge_ends(m, count, add_column, &ends);

    json_t *logs = json_array();
    for (const struct merged_log *log = m->logs; log < m->logs + m->n; log++) {
        const struct store_extent *e = &log->extent;
        json_array_append_new(logs,
                              OBJECT(log_end_object, (id, log->source->id), (last, e->last),
                                     (snapshot, NULL_UNLESS(e->snapshot >= 0, e->snapshot)), (problem, log->problem)));
    }
    json_t *line = OBJECT(log_ends_object, (logs, logs), (columns, ends.columns));
    talk_json(line);
    json_decref(line);
}
