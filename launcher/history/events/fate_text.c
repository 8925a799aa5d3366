/* The fate of a write, and the events about interrupted writes, in words and as JSON. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/utf8.h"
#include "launcher/history/events/fates.h"
#include "launcher/protocol/fields.h"

enum { SIDS = 256 };

/* --- names --- */

static const char *const fate_names[FATES] = {"open", "survived", "discarded", "refused", "unknown", "lost"};
static const char *const reply_names[REPLIES] = {"unknown", "acknowledged", "connection-loss"};

const char *fate_name(enum fate f)
{
    return fate_names[f];
}

enum fate fate_named(const char *name)
{
    enum fate f = FATES - 1;
    while (f > 0 && strcmp(fate_names[f], name) != 0) f--;
    return f;
}

const char *fate_reply_name(enum fate_reply r)
{
    return reply_names[r];
}

enum fate_reply fate_reply_named(const char *name)
{
    enum fate_reply r = REPLIES - 1;
    while (r > 0 && strcmp(reply_names[r], name) != 0) r--;
    return r;
}

/* --- one write --- */

void fate_free(struct write_fate *w)
{
    free(w->type);
    free(w->path);
    free(w->error);
}

json_t *fate_servers_json(const struct write_fate *w)
{
    json_t *all = json_array();
    for (int sid = 0; sid < SIDS; sid++)
        if (fate_is_on(w, sid)) json_array_append_new(all, json_integer(sid));
    return all;
}

enum client_cause fate_cause(const struct write_fate *w)
{
    bool is_known = w->fate == FATE_SURVIVED || w->fate == FATE_DISCARDED;
    if (w->reply != REPLY_CONNECTION_LOSS || !is_known) return CAUSE_NONE;
    return client_cause_of_write(w->type, w->fate == FATE_SURVIVED);
}

/* An element of `writes` in an incident. */
struct fate_object {
    struct hex zxid, session;
    int64_t cxid;
    const char *type, *path;
    json_t *servers;
    const char *fate, *client;
    json_t *says;
    const char *error;
};

json_t *fate_json(const struct write_fate *w)
{
    struct bytes says = {0};
    fate_put(&says, w);
    json_t *all = OBJECT(fate_object, (zxid, NULL_UNLESS(w->zxid, w->zxid)), (session, w->session), (cxid, w->cxid),
                         (type, w->type), (path, NULL_UNLESS(*w->path, w->path)), (servers, fate_servers_json(w)),
                         (fate, fate_name(w->fate)), (client, fate_reply_name(w->reply)),
                         (says, json_stringn((const char *)says.data, says.len)));
    if (*w->error) FIELD_SET(all, fate_object, error, w->error);
    bytes_free(&says);
    return all;
}

const char *fate_command_of(const char *type)
{
    static const struct {
        const char *type, *word;
    } words[] = {{"setData", "set"},           {"create2", "create"},         {"createContainer", "create"},
                 {"createTTL", "create"},      {"deleteContainer", "delete"}, {"setACL", "setAcl"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(type, words[i].type) == 0) return words[i].word;
    return type;
}

/* Appends the command of the shell for the write: "set /a". */
static void put_what(struct bytes *b, const char *type, const char *path)
{
    const char *word = strcmp(type, "error") == 0 ? "a failed request" : fate_command_of(type);
    bytes_printf(b, "%s", word);
    if (*path) bytes_printf(b, strcmp(word, "multi") == 0 ? " of %s, ..." : " %s", path);
}

/* Appends "zoo1 only", "zoo1 and zoo2 only", or nothing if no server had it. */
static void put_servers(struct bytes *b, const struct write_fate *w, const char *before, const char *after)
{
    int n = 0, at = 0;
    for (int sid = 0; sid < SIDS; sid++) n += fate_is_on(w, sid);
    if (n == 0) return;
    bytes_printf(b, "%s", before);
    for (int sid = 0; sid < SIDS; sid++)
        if (fate_is_on(w, sid)) bytes_printf(b, "%szoo%d", at++ == 0 ? "" : at == n ? " and " : ", ", sid);
    bytes_printf(b, "%s", after);
}

static void put_discarded(struct bytes *b, const struct write_fate *w)
{
    bool logged = false;
    for (int sid = 0; sid < SIDS; sid++) logged |= fate_is_on(w, sid);
    if (w->zxid) bytes_printf(b, " (0x%" PRIx64 ")", (uint64_t)w->zxid);
    if (!w->zxid) {
        bytes_printf(b, " did not reach the leader, so it was lost");
    } else if (!logged) {
        bytes_printf(b, " was in no server's log, so it was lost");
    } else if (fate_begins_with_removal(w)) {
        put_servers(b, w, " was discarded by ", ", because the leader's history lacks it");
    } else {
        put_servers(b, w, w->removed.run ? " was on " : " is on ", " only, so it");
        bytes_printf(b, w->removed.run ? " was discarded" : " will be discarded");
    }
}

void fate_put(struct bytes *b, const struct write_fate *w)
{
    bool lost = w->reply == REPLY_CONNECTION_LOSS, contrast = false;
    put_what(b, w->type, w->path);
    switch (w->fate) {
    case FATE_SURVIVED:
        bytes_printf(b, " survived");
        contrast = lost;
        break;
    case FATE_DISCARDED: put_discarded(b, w); break;
    case FATE_LOST: bytes_printf(b, " was applied, but a later leader lacks it"); break;
    case FATE_REFUSED:
        bytes_printf(b, " failed (%s)", w->error);
        contrast = lost;
        break;
    case FATE_OPEN:
        if (w->zxid) bytes_printf(b, " (0x%" PRIx64 ")", (uint64_t)w->zxid);
        put_servers(b, w, " is on ", "");
        bytes_printf(b, "; the next leader decides whether it survives");
        break;
    default: bytes_printf(b, ": it is unknown whether it survived, because the leader runs Apache ZooKeeper"); break;
    }
    if (w->reply == REPLY_UNKNOWN) return;
    bytes_printf(b, contrast ? ", but its client got ConnectionLoss"
                    : lost   ? "; its client got ConnectionLoss"
                             : ", and its client got the reply");
}

/* --- the events --- */

/* Appends the number of writes that an event is about: "3 writes". */
static void put_count(struct bytes *b, const json_t *event)
{
    int64_t n = (int64_t)json_array_size(FIELD(event, TRACE_UNFINISHED, writes)) + FIELD(event, TRACE_UNFINISHED, more);
    bytes_printf(b, "%" PRId64 " write%s", n, plural(n));
}

void put_unfinished(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "has not finished ");
    put_count(b, event);
}

void put_unanswered(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "dropped replies, because the clients had disconnected: ");
    put_count(b, event);
}

void put_forwarded(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "has ");
    put_count(b, event);
    bytes_printf(
        b, " from clients of zoo%" PRId64 ", and that server may not have received the proposals for these writes",
        FIELD(event, TRACE_FORWARDED, peer));
}

void put_truncated(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "deletes ");
    put_count(b, event);
    bytes_printf(b, " from its log, to match the leader's history");
}

void put_discarded_transactions(struct bytes *b, const json_t *event)
{
    enum { NAMED_MOST = 3 };
    const json_t *writes = FIELD(event, TRACE_DISCARDED, writes);
    bool has_path = false, has_lost = false;
    for (size_t i = 0; i < json_array_size(writes); i++) {
        if (*FIELD(json_array_get(writes, i), listed_write, path)) has_path = true;
        if (FIELD(json_array_get(writes, i), listed_write, lost)) has_lost = true;
    }

    int64_t n = FIELD(event, TRACE_DISCARDED, transactions), named = 0;
    bytes_printf(b, "discarded %" PRId64 " %stransaction%s", n, has_lost ? "" : "uncommitted ", plural(n));

    /* If not all transactions fit, changes of znodes matter more than sessions. */
    struct bytes names = {0};
    bool needs_path = has_path && n > NAMED_MOST;
    for (size_t i = 0; i < json_array_size(writes) && named < NAMED_MOST; i++) {
        const json_t *write = json_array_get(writes, i);
        if (needs_path && !*FIELD(write, listed_write, path)) continue;
        bytes_printf(&names, named++ ? ", " : ": ");
        put_what(&names, FIELD(write, listed_write, type), FIELD(write, listed_write, path));
        if (FIELD(write, listed_write, lost)) bytes_printf(&names, " (acknowledged)");
    }
    if (named == 0) return;

    line_put(b, names.data, names.len);
    bytes_free(&names);
    if (n > named) bytes_printf(b, ", and %" PRId64 " more", n - named);
}

void put_inherited(struct bytes *b, const json_t *event)
{
    bytes_printf(b, "commits its history up to zxid %s, and begins epoch %" PRId64,
                 FIELD_TEXT(event, TRACE_INHERITED, zxid), FIELD(event, TRACE_INHERITED, epoch));
}
