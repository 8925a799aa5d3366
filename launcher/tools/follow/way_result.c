/* Describes the result of a request: what its client knows, and what each server has. Pure. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/follow/way.h"
#include "launcher/tools/follow/way_fields.h"

/* How far a write has come in one server. */
enum copy { COPY_UNKNOWN, COPY_NONE, COPY_LOGGED, COPY_COMMITTED };
static const struct {
    const char *name, *says;
} copies[] = {{"unknown", "unknown"}, {"none", "not there"}, {"logged", "in the log"}, {"committed", "committed"}};

static const char *shell_word(const char *type)
{
    static const char *const words[][2] = {
        {"create2", "create"}, {"createContainer", "create"}, {"createTTL", "create"}, {"deleteContainer", "delete"},
        {"setData", "set"},    {"setACL", "setAcl"},          {"getData", "get"},      {"getACL", "getAcl"},
        {"getChildren", "ls"}, {"getChildren2", "ls"},        {"exists", "stat"}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++)
        if (strcmp(type, words[i][0]) == 0) return words[i][1];
    return type;
}

char *way_request_text(const struct way *w)
{
    return xasprintf("%s%s%s", shell_word(w->type), *w->path ? " " : "", w->path);
}

static json_t *text_json(char *text)
{
    json_t *json = word_json(text);
    free(text);
    return json;
}

/* --- the servers --- */

/* Returns the copy of a server before the next epoch. A server that has died has only what is on its disk. */
static enum copy copy_before(const struct way *w, const struct way_server *s)
{
    if (s->at_us[WAYPOINT_APPLIED] && !s->died_us) return COPY_COMMITTED;
    if (s->silent) return s->acked_us ? COPY_LOGGED : COPY_UNKNOWN;
    bool received = s->at_us[WAYPOINT_PROPOSAL] && !s->died_us;
    if (received || s->at_us[WAYPOINT_DURABLE] || s->logged) return COPY_LOGGED;
    /* The event log names the servers on which the write was not committed yet. */
    bool unreported = !w->recorded && s->serving && way_fate(w) == FATE_SURVIVED && !s->died_us;
    return unreported ? COPY_UNKNOWN : COPY_NONE;
}

static enum copy copy_now(const struct way *w, const struct way_server *s)
{
    enum fate fate = way_fate(w);
    if (!s->rejoined_us || fate == FATE_OPEN) return copy_before(w, s);
    return fate == FATE_DISCARDED ? COPY_NONE : fate == FATE_UNKNOWN ? COPY_UNKNOWN : COPY_COMMITTED;
}

static json_t *copy_json(enum copy copy, const char *remark)
{
    char *says = xasprintf("%s%s", copies[copy].says, remark);
    json_t *object = OBJECT(way_remark_object, (write, copies[copy].name), (says, says));
    free(says);
    return object;
}

static json_t *way_server_json(const struct way *w, const struct way_server *s)
{
    const char *role = s->id == w->leader ? "leader"
                       : !s->serving      ? "not serving"
                       : s->observer      ? "observer"
                                          : "follower";
    json_t *row = OBJECT(way_member_object, (id, s->id), (role, role), (reports, !s->silent), (before, json_null()),
                         (after, json_null()));
    if (w->kind != WAY_WRITE || !w->zxid || w->code) return row;
    const char *remark = s->died_us && !s->rejoined_us ? " (down)" : s->id == w->next_leader ? " (new leader)" : "";
    if (way_is_interrupted(w)) FIELD_SET(row, way_member_object, before, copy_json(copy_before(w, s), ""));
    FIELD_SET(row, way_member_object, after, copy_json(copy_now(w, s), remark));
    return row;
}

/* --- the sentences --- */

/* Appends the sentence that `timeline` has for an interrupted write. */
static void put_interrupted(struct bytes *b, const struct way *w)
{
    struct write_fate f = {.zxid = w->zxid,
                           .type = w->type,
                           .path = w->path,
                           .error = (char *)(w->code ? zk_error_text(w->code) : "rejected"),
                           .fate = way_fate(w),
                           .reply = way_reply(w),
                           .removed.run = w->deleted};
    for (size_t i = 0; i < w->n; i++)
        if (copy_before(w, &w->servers[i]) >= COPY_LOGGED) fate_set_on(&f, w->servers[i].id);
    fate_put(b, &f);
}

static char *summary_text(const struct way *w)
{
    struct bytes b = {0};
    char *request = way_request_text(w);
    if (w->kind == WAY_WRITE && way_is_interrupted(w))
        put_interrupted(&b, w);
    else if (way_reply(w) == REPLY_CONNECTION_LOSS)
        bytes_printf(&b, "%s got ConnectionLoss", request);
    else if (way_reply(w) == REPLY_UNKNOWN)
        bytes_printf(&b, "%s has no reply yet", request);
    else if (w->code)
        bytes_printf(&b, "%s failed (%s)", request, zk_error_text(w->code));
    else
        bytes_printf(&b, "%s %s", request, w->kind == WAY_WRITE ? "was committed" : "was answered");
    free(request);
    return bytes_text(&b);
}

static const char *client_sentence(const struct way *w)
{
    if (way_reply(w) == REPLY_UNKNOWN)
        return w->recorded ? "The client is still waiting."
                           : "The servers have not reported which result the client received.";
    if (way_reply(w) == REPLY_SENT)
        return w->kind != WAY_WRITE ? "The client got its reply."
               : w->code            ? "The client got the error, which confirms that no data has changed."
                                    : "The client got its reply, which confirms that the write is committed.";
    if (w->kind != WAY_WRITE) return "The client can repeat the request.";
    return "The client cannot know whether the write happened. It must read the znode before it repeats the write.";
}

static json_t *notes_json(const struct way *w)
{
    json_t *notes = json_array();
    if (!w->recorded)
        json_array_append_new(notes,
                              json_string("The steps before the failure were not recorded, so they have no times."));
    for (size_t i = 0; i < w->n; i++)
        if (w->servers[i].silent)
            json_array_append_new(notes, text_json(xasprintf("zoo%d does not run zkserver, so its own steps and their "
                                                             "times are missing.",
                                                             w->servers[i].id)));
    return notes;
}

json_t *way_json(const struct way *w)
{
    static const char *const kinds[] = {"", "write", "read", "sync"};
    assert(w->kind != WAY_NONE);
    way_check(w);
    json_t *servers = json_array();
    for (size_t i = 0; i < w->n; i++) json_array_append_new(servers, way_server_json(w, &w->servers[i]));

    char *request = way_request_text(w), *summary = summary_text(w);
    bool has_crash_point = w->crashed_at && w->crashed_at < CRASH_STEPS;
    json_t *all = OBJECT(way_object, (request, request), (kind, kinds[w->kind]), (path, w->path),
                         (session, NULL_UNLESS(w->session, w->session)), (cxid, w->cxid),
                         (zxid, NULL_UNLESS(w->zxid, w->zxid)), (through, SERVER_OR_NULL(w->entry)),
                         (leader, SERVER_OR_NULL(w->leader)), (interrupted, way_is_interrupted(w)),
                         (killed_at, NULL_UNLESS(has_crash_point, crash_point_name(w->crashed_at))),
                         (fate, NULL_UNLESS(w->kind == WAY_WRITE, fate_name(way_fate(w)))), (says, summary));
    free(request);
    free(summary);

    json_t *client = OBJECT(way_remark_object, (got, fate_reply_name(way_reply(w))),
                            (error, NULL_UNLESS(w->code, zk_error_text(w->code))), (says, client_sentence(w)));
    FIELDS_SET(all, way_object, (client, client), (members, servers), (notes, notes_json(w)));
    way_put_steps(all, w);
    return all;
}
