/* Events: their names and their two printed forms. */
#include "control/trace_event.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "base/text/json_writer.h"
#include "control/event_fields.h"
#include "control/weak.h"
#include "wire/peer_records.h"

enum { FIELDS_MAX = sizeof(union trace_values) / sizeof(int64_t) };

struct kind_row {
    const char *name;
    char level;
    struct {
        enum trace_field type;
        const char *name;
    } fields[FIELDS_MAX + 1]; /* terminated by a field without a name */
};

static const struct kind_row kinds[TRACE_KINDS] = {
#define VALUE(type, name) {FIELD_##type, #name},
#define UNPRINTED(name)   {FIELD_NONE, #name},
#define KEY(type, name)
#define EVENT(kind, name, level, source, fields, meaning) [kind] = {name, level, {fields{FIELD_NONE, NULL}}},
#include "control/trace_rows.h"
};

#define REASON_ROW(reason, text) [reason] = text,
static const char *const reasons[REASON_COUNT] = {REASONS(REASON_ROW)};

static const char *const snap_reasons[SNAP_REASONS] = {
    [SNAP_REASON_EXTRA] = "its log has a transaction that the leader lacks",
    [SNAP_REASON_BEHIND] = "it lacks transactions that the leader no longer has in memory",
    [SNAP_REASON_EMPTY] = "it has no data, and the leader no longer has all transactions in memory",
    [SNAP_REASON_EPOCH] = "its snapshot is of a later epoch than the last transaction of the leader",
    [SNAP_REASON_DIFFERS] = "its data differ from those of the leader",
    [SNAP_REASON_FORCED] = "the leader has forceSnapshotSync=true",
};

const char *trace_name(enum trace_kind kind)
{
    return kinds[kind].name;
}

enum trace_kind trace_kind_named(const char *name)
{
    enum trace_kind kind = 0;
    while (kind < TRACE_KINDS && strcmp(kinds[kind].name, name) != 0) kind++;
    return kind;
}

char trace_level(enum trace_kind kind)
{
    return kinds[kind].level;
}

const char *reason_text(enum reason r)
{
    return r < REASON_COUNT ? reasons[r] : "unknown";
}

const char *sync_mode_name(enum sync_mode m)
{
    static const char *const names[] = {"DIFF", "TRUNC", "SNAP"};
    return m <= SYNC_SNAP ? names[m] : "unknown";
}

const char *link_kind_name(enum link_kind k)
{
    static const char *const names[] = {"client", "election", "learner", "leader"};
    return k <= LINK_LEADER ? names[k] : "unknown";
}

/* Returns a value by its position in the row. All values have the same type, so they lie as in an array. */
static int64_t value_at(const struct trace_event *f, int index)
{
    int64_t values[FIELDS_MAX];
    memcpy(values, &f->as, sizeof values);
    return values[index];
}

static bool is_printed(enum trace_field type, int64_t v)
{
    if (type == FIELD_RARE_REASON) return v != REASON_NONE;
    if (type == FIELD_SNAP_REASON) return v > SNAP_REASON_NONE && v < SNAP_REASONS;
    return type != FIELD_NONE;
}

/* Returns the name of an enum value, or a zxid or session in hexadecimal, which is written to hex. */
static const char *field_text(enum trace_field type, int64_t v, char hex[24])
{
    if (type == FIELD_ZXID_OR_NULL && v == -1) return "none";

    switch (type) {
    case FIELD_NONE:
    case FIELD_NUMBER: break;
    case FIELD_ZXID_OR_NULL:
    case FIELD_HEX: snprintf(hex, 24, "0x%" PRIx64, (uint64_t)v); return hex;
    case FIELD_STATE: return peer_state_name((enum peer_state)v);
    case FIELD_SYNC_MODE: return sync_mode_name((enum sync_mode)v);
    case FIELD_SNAP_REASON: return snap_reasons[v];
    case FIELD_RARE_REASON:
    case FIELD_REASON: return reason_text((enum reason)v);
    case FIELD_LINK: return link_kind_name((enum link_kind)v);
    case FIELD_WEAK: return v < WEAK_COUNT ? weak_behaviours[v].name : "unknown";
    }
    return "";
}

void trace_json_begin(struct json_writer *w, int64_t at_us, int64_t sid, const char *name)
{
    json_put_begin(w, NULL);
    FIELD_PUT(w, any_event, t, at_us);
    FIELD_PUT(w, any_event, sid, sid);
    FIELD_PUT(w, any_event, fact, name);
}

void trace_json(struct bytes *b, int64_t sid, const struct trace_event *f, struct slice writes)
{
    const struct kind_row *row = &kinds[f->kind];
    struct json_writer w = {.to = b, .compact = true};
    char hex[24];
    trace_json_begin(&w, f->at_us, sid, row->name);
    for (int i = 0; row->fields[i].name; i++) {
        if (!is_printed(row->fields[i].type, value_at(f, i))) continue;
        if (row->fields[i].type == FIELD_NUMBER)
            json_put_int(&w, row->fields[i].name, value_at(f, i));
        else if (row->fields[i].type == FIELD_ZXID_OR_NULL && value_at(f, i) == -1)
            json_put_raw(&w, row->fields[i].name, SLICE_OF("null"));
        else
            json_put_text(&w, row->fields[i].name, field_text(row->fields[i].type, value_at(f, i), hex));
    }
    const char *list =
        f->kind == TRACE_LAST_WRITE ? FIELD_KEY(TRACE_LAST_WRITE, last) : FIELD_KEY(TRACE_UNFINISHED, writes);
    if (!slice_is_null(writes)) json_put_raw(&w, list, writes);
    json_put_end(&w);
    bytes_u8(b, '\n');
}

void trace_text(struct bytes *b, const struct trace_event *f)
{
    const struct kind_row *row = &kinds[f->kind];
    char hex[24];
    bytes_printf(b, "%s", row->name);
    for (int i = 0; row->fields[i].name; i++) {
        if (!is_printed(row->fields[i].type, value_at(f, i))) continue;
        enum trace_field type = row->fields[i].type;
        const char *quote = type == FIELD_REASON || type == FIELD_RARE_REASON || type == FIELD_SNAP_REASON ? "'" : "";
        if (type == FIELD_NUMBER)
            bytes_printf(b, " %s=%" PRId64, row->fields[i].name, value_at(f, i));
        else
            bytes_printf(b, " %s=%s%s%s", row->fields[i].name, quote, field_text(type, value_at(f, i), hex), quote);
    }
}
