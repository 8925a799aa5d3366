/* Describes what a server has received and discarded in a synchronisation, for the page. */
#include <inttypes.h>
#include <stdio.h>
#include <string.h>

#include "launcher/history/cards/card_private.h"
#include "launcher/history/incidents/incident_writes.h"
#include "launcher/protocol/fields.h"

enum { WRITES_NAMED = 3 };

/* --- the facts --- */

/* Returns true if an incident of the story lists the write as discarded. */
static bool has_fate_discarded(const struct card_story *s, const json_t *write)
{
    const char *path = FIELD(write, listed_write, path);
    for (const struct incident *i = s->incident; *path && i <= s->last; i++) {
        const struct incident_writes writes = incident_writes(i, s->log);
        for (size_t k = 0; k < writes.n; k++) {
            const struct write_fate *w = writes.named[k];
            bool is_same = w->zxid == FIELD(write, listed_write, zxid) && strcmp(w->path, path) == 0;
            if (is_same && w->fate == FATE_DISCARDED) return true;
        }
    }
    return false;
}

/* Returns the discarded writes of a server that could not report them, for example because it has replaced data that
 * differ; a new reference. A snapshot can contain the writes that it removes from the log, so only their loss or their
 * fate proves that they are discarded. truncated may be NULL. */
static json_t *proven_discards(const struct card_story *s, const struct event_line *truncated)
{
    json_t *proven = json_array();
    if (!truncated) return proven;

    bool is_trunc = strcmp(FIELD(truncated, TRACE_TRUNCATED, mode), "TRUNC") == 0;
    const json_t *writes = FIELD(truncated, TRACE_TRUNCATED, writes);
    for (size_t k = 0; k < json_array_size(writes); k++) {
        json_t *write = json_array_get(writes, k);
        if (is_trunc || FIELD(write, listed_write, lost) || has_fate_discarded(s, write))
            json_array_append(proven, write);
    }
    return proven;
}

/* Appends the writes with a path, or those without one. */
static void append_writes(json_t *to, const json_t *writes, bool with_path)
{
    for (size_t k = 0; k < json_array_size(writes); k++) {
        json_t *write = json_array_get(writes, k);
        if ((*FIELD(write, listed_write, path) != '\0') == with_path) json_array_append(to, write);
    }
}

bool card_sync_find(struct card_sync *sync, const struct card_story *s, struct event_range range, int64_t sid)
{
    const struct event_line *synced = card_first_event(range, sid, TRACE_SYNCED);
    if (!synced || !*FIELD(synced, TRACE_SYNCED, mode)) return false;

    const struct event_line *event = card_first_event(range, sid, TRACE_DISCARDED);
    const json_t *report = event ? event->line : NULL;
    json_t *writes = json_incref(FIELD(report, TRACE_DISCARDED, writes));
    if (!writes) writes = proven_discards(s, card_first_event(range, sid, TRACE_TRUNCATED));

    *sync = (struct card_sync){.synced = synced, .discarded = json_array()};
    sync->n_discards = FIELD_OR(report, TRACE_DISCARDED, transactions, (int64_t)json_array_size(writes));
    append_writes(sync->discarded, writes, true);
    append_writes(sync->discarded, writes, false);
    json_decref(writes);
    return true;
}

/* --- text --- */

/* Appends a positive number with commas: "12,000". */
static void put_with_commas(struct bytes *b, int64_t n)
{
    char digits[24];
    int len = snprintf(digits, sizeof digits, "%" PRId64, n);
    for (int k = 0; k < len; k++) bytes_printf(b, "%s%c", k > 0 && (len - k) % 3 == 0 ? "," : "", digits[k]);
}

static void put_transactions(struct bytes *b, int64_t n)
{
    put_with_commas(b, n);
    bytes_printf(b, " transaction%s", n == 1 ? "" : "s");
}

/* Appends the discarded transactions, such as "create /a, set /b, closeSession and 5 more", or nothing. */
static void put_discarded(struct bytes *b, const struct card_sync *sync)
{
    int64_t n = 0;
    for (; n < WRITES_NAMED && (size_t)n < json_array_size(sync->discarded); n++) {
        const json_t *write = json_array_get(sync->discarded, (size_t)n);
        const char *type = FIELD(write, listed_write, type), *path = FIELD(write, listed_write, path);
        bytes_printf(b, "%s%s%s%s", n > 0 ? ", " : "", *path ? fate_command_of(type) : type, *path ? " " : "", path);
    }
    if (sync->n_discards <= n) return;

    if (n == 0) {
        put_transactions(b, sync->n_discards);
        return;
    }
    bytes_printf(b, " and ");
    put_with_commas(b, sync->n_discards - n);
    bytes_printf(b, " more");
}

/* Appends the mode, with its reason if that is known. */
static void put_mode(struct bytes *b, const struct card_sync *sync)
{
    const char *reason = FIELD(sync->synced, TRACE_SYNCED, reason);
    bytes_printf(b, "%s%s%s", FIELD(sync->synced, TRACE_SYNCED, mode), *reason ? ", because " : "", reason);
}

void card_put_sync(struct bytes *b, const struct card_sync *sync)
{
    const char *mode = FIELD(sync->synced, TRACE_SYNCED, mode);
    int64_t transactions = FIELD(sync->synced, TRACE_SYNCED, transactions);
    bool has_names = json_array_size(sync->discarded) > 0 || sync->n_discards > 0;
    bool has_discarded = has_names || strcmp(mode, "TRUNC") == 0, has_snapshot = strcmp(mode, "SNAP") == 0;
    bool has_received = has_snapshot || transactions > 0;

    if (has_discarded) bytes_printf(b, has_names ? "discarded " : "discarded the end of the log");
    put_discarded(b, sync);

    if (has_received) bytes_printf(b, has_discarded ? ", and received " : "received ");
    if (has_snapshot) bytes_printf(b, "the leader's snapshot%s", transactions > 0 ? " and " : "");
    if (transactions > 0) put_transactions(b, transactions);

    bytes_printf(b, has_discarded || has_received ? " (" : "needed nothing from the leader (");
    put_mode(b, sync);
    bytes_u8(b, ')');
}

/* --- the rows of the logs --- */

/* The type Sync of log_layout.js. */
struct page_sync {
    int64_t id;
    const char *mode;
    struct hex zxid;
    int64_t transactions;
    json_t *discarded;
    const char *discarded_text, *mode_text;
};

static json_t *sync_json(const struct card_sync *sync)
{
    const struct event_line *e = sync->synced;
    struct bytes discarded = {0}, mode = {0};
    put_discarded(&discarded, sync);
    put_mode(&mode, sync);

    json_t *all =
        OBJECT(page_sync, (id, e->sid), (mode, FIELD(e, TRACE_SYNCED, mode)), (zxid, FIELD(e, TRACE_SYNCED, zxid)),
               (transactions, FIELD(e, TRACE_SYNCED, transactions)), (discarded, json_incref(sync->discarded)),
               (discarded_text, bytes_text(&discarded)), (mode_text, bytes_text(&mode)));
    bytes_free(&discarded);
    bytes_free(&mode);
    return all;
}

json_t *card_syncs_json(const struct card_story *s)
{
    /* The first event of each server since it has last left a leader. */
    const struct event_line *since[MODEL_SIDS] = {NULL}, *end = &s->log->events[s->last->end];
    for (const struct incident *i = s->incident; i <= s->last; i++) {
        for (const struct event_line *e = &s->log->events[i->first]; e < &s->log->events[i->end]; e++) {
            if (!card_is_of_server(e)) continue;
            bool is_looking = e->kind == TRACE_STATE && strcmp(FIELD(e, TRACE_STATE, state), "looking") == 0;
            if (!since[e->sid] || is_looking || e->kind == TRACE_STARTED || e->kind == TRACE_EXITED) since[e->sid] = e;
        }
    }

    json_t *all = json_array();
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        struct card_sync sync;
        if (!since[sid] || !card_sync_find(&sync, s, (struct event_range){since[sid], end}, sid)) continue;
        json_array_append_new(all, sync_json(&sync));
        json_decref(sync.discarded);
    }
    return all;
}
