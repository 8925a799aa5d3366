/* Prints merged logs as a table and as JSON. */
#include "launcher/tools/data/log_columns.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/ledger.h"
#include "launcher/terminal/fields.h"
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
    struct bytes out;
    bool has_cell[LOG_CELLS], has_snapshot; /* the signs that the legend must explain */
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
        bool is_snapshot = log->extent.snapshot == txn->zxid && cell != CELL_OTHER;
        bytes_printf(&t->out, " %c%-*s", cell_styles[cell].sign, (int)strlen(log->source->name),
                     is_snapshot ? "S" : "");
        t->has_cell[cell] = true;
        t->has_snapshot |= is_snapshot;
    }
    txn_put_operation(&t->out, txn->record, (int)(t->out.len - begin));
    if (t->out.len > FLUSH_BYTES) talk_print(&t->out);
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
    if (t->has_snapshot) put_legend_entry(&legend, 'S', "newest snapshot");
    if (legend.has_word) bytes_u8(&t->out, '\n');
}

static void print_table(struct log_merge *m, const struct txn_filter *filter)
{
    struct log_table table = {.merge = m};
    struct merged_txn txn;
    put_heading(&table);
    while (log_merge_next(m, &txn))
        if (txn_matches(filter, txn.record)) put_row(&table, &txn);
    put_legend(&table);
    talk_print(&table.out);
    bytes_free(&table.out);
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

/* --- public functions --- */

int log_columns_print(struct log_merge *m, int64_t above, const struct txn_filter *filter, bool as_json)
{
    log_merge_seek(m, above);
    if (as_json)
        print_lines(m, filter);
    else
        print_table(m, filter);

    int exit = EXIT_DONE;
    for (const struct merged_log *log = m->logs; log < m->logs + m->n; log++)
        if (log->problem)
            exit = talk_fail(EXIT_FAILED, xasprintf("cannot read the log of %s: %s", log->source->name, log->problem));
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
