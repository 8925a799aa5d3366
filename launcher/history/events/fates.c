/* Derives the fate of interrupted writes from events. */
#include "launcher/history/events/fates.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "wire/proto.h"

/* WRITES_KEPT: the latest writes whose fate is updated. LEADERS_KEPT: the latest elections that can decide it. */
enum { SIDS = 256, WRITES_KEPT = 400, LEADERS_KEPT = 64 };

/* The connection of a session. A client reconnects to another server at about the time when the writes of the former
 * connection are reported, so that one is kept. */
struct connection {
    struct {
        int64_t sid, since_us;
    } now, before;
};

/* The last stop of a server. */
struct stop {
    int64_t run;
    int64_t logged, committed;  /* range of the transactions that it had not finished */
    int64_t unfinished_us;      /* when it has reported them */
    int64_t not_serving_us;     /* when it disconnected its clients */
    int64_t answering;          /* it may have sent the results between `applied` and this zxid */
    int64_t exited_us, applied; /* applied: its clients have the results up to this zxid; 0 if unknown */
    int64_t exited_before_us;   /* the exit before that one; 0 if there was none in this run */
};

/* The history with which a leader began its epoch. known: it has reported it; servers of Apache ZooKeeper do not. */
struct inheritance {
    int64_t epoch, zxid;
    struct fate_time at;
    bool known;
};

struct fates {
    int64_t run;
    struct write_fate *writes[WRITES_KEPT];
    size_t n;
    struct map connections; /* session -> struct connection */
    struct stop stops[SIDS];
    struct inheritance leaders[LEADERS_KEPT]; /* in order of arrival */
    size_t n_leaders;
    int64_t leader, epoch; /* the leader that serves; NO_SERVER if there is none */
};

/* --- what the events say --- */

struct fates *fates_new(void)
{
    struct fates *f = xcalloc(1, sizeof *f);
    f->leader = NO_SERVER;
    return f;
}

void fates_free(struct fates *f)
{
    size_t at = 0;
    if (!f) return;
    for (size_t i = 0; i < f->n; i++) {
        fate_free(f->writes[i]);
        free(f->writes[i]);
    }
    for (struct map_slot *s; (s = map_next(&f->connections, &at));) free(s->value);
    map_free(&f->connections);
    free(f);
}

void fates_begin(struct fates *f, int64_t run)
{
    f->run = run;
    f->leader = NO_SERVER;
    f->epoch = 0;
}

static struct write_fate *add_write(struct fates *f, const struct write_fate *w)
{
    if (f->n == WRITES_KEPT) {
        fate_free(f->writes[0]);
        free(f->writes[0]);
        memmove(f->writes, f->writes + 1, --f->n * sizeof *f->writes);
    }
    f->writes[f->n] = xmalloc(sizeof *w);
    *f->writes[f->n] = *w;
    return f->writes[f->n++];
}

void fates_restore(struct fates *f, const struct write_fate *w)
{
    add_write(f, w);
}

/* Two servers report the same write if it has the same zxid. A server whose client still waited for a write that it had
 * not received from the leader does not know the zxid. */
static struct write_fate *find_write(const struct fates *f, int64_t zxid, int64_t session, int32_t cxid)
{
    for (size_t i = f->n; i-- > 0;) {
        struct write_fate *w = f->writes[i];
        if (zxid && w->zxid ? w->zxid == zxid : w->session == session && w->cxid == cxid) return w;
    }
    return NULL;
}

/* Returns a copy without control characters, which a request can contain until the leader has checked it. */
static char *clean(const char *text)
{
    struct bytes copy = {0};
    line_put(&copy, text, strlen(text));
    return bytes_text(&copy);
}

/* Adds a write of an event, or what the event says about a known one. */
static struct write_fate *take_write(struct fates *f, const struct event_line *event, const json_t *from)
{
    int64_t zxid = FIELD(from, listed_write, zxid), session = FIELD(from, listed_write, session);
    int32_t cxid = (int32_t)FIELD(from, listed_write, cxid);
    struct write_fate *w = find_write(f, zxid, session, cxid);
    if (!w) {
        w = add_write(f, &(struct write_fate){.since = {f->run, event->at_us},
                                              .session = session,
                                              .cxid = cxid,
                                              .type = xstrdup(FIELD(from, listed_write, type)),
                                              .path = clean(FIELD(from, listed_write, path)),
                                              .error = xstrdup(FIELD(from, listed_write, error))});
    } else if (w->since.run == f->run && event->at_us < w->since.at_us) {
        w->since.at_us = event->at_us;
    }
    w->changed = true;
    if (zxid) w->zxid = zxid;
    if (FIELD(from, listed_write, waiting)) w->reply = REPLY_CONNECTION_LOSS;
    return w;
}

static void settle(struct write_fate *w, enum fate fate, struct fate_time at)
{
    w->changed = true;
    w->fate = fate;
    w->settled = true;
    w->decided = at;
}

static void take_writes(struct fates *f, const struct event_line *event)
{
    size_t i;
    json_t *from;
    const char *key = event->kind == TRACE_DYING ? "unfinished" : "writes";
    json_array_foreach(json_object_get(event->line, key), i, from)
    {
        struct write_fate *w = take_write(f, event, from);
        if (FIELD(from, listed_write, lost)) settle(w, FATE_LOST, (struct fate_time){f->run, event->at_us});
        if (event->kind == TRACE_DYING) w->interrupted = true;
        if (event->kind == TRACE_UNFINISHED && f->stops[event->sid].exited_us != event->at_us) w->interrupted = true;
        if (event->kind == TRACE_DYING) continue; /* its log may lack them */
        /* Without a zxid, the server has only the client of the write. */
        if (FIELD(from, listed_write, zxid)) fate_set_on(w, event->sid);
        if (event->kind != TRACE_UNANSWERED) continue;
        w->reply = REPLY_CONNECTION_LOSS;
        if (w->zxid && !w->settled) settle(w, *w->error ? FATE_REFUSED : FATE_SURVIVED, w->since);
    }
}

/* An event names only some of its writes, but its range covers all. */
static void take_range(struct fates *f, const struct event_line *event)
{
    struct stop *s = &f->stops[event->sid];
    s->run = f->run;
    s->unfinished_us = event->at_us;
    s->committed = FIELD(event, TRACE_UNFINISHED, committed);
    s->logged = FIELD(event, TRACE_UNFINISHED, logged);
}

static void take_connection(struct fates *f, const struct event_line *event)
{
    uint64_t session = (uint64_t)FIELD(event, any_event, session);
    struct connection *c = map_get(&f->connections, session);
    if (event->kind == TRACE_SESSION_CLOSED || event->kind == TRACE_SESSION_EXPIRED) {
        free(map_del(&f->connections, session));
        return;
    }
    if (!c) {
        c = xcalloc(1, sizeof *c);
        c->now.sid = NO_SERVER;
        map_put(&f->connections, session, c);
    }
    c->before = c->now;
    c->now.sid = event->sid;
    c->now.since_us = event->at_us;
}

static void add_leader(struct fates *f, const struct event_line *event, bool known)
{
    if (f->n_leaders == LEADERS_KEPT) memmove(f->leaders, f->leaders + 1, --f->n_leaders * sizeof *f->leaders);
    f->leaders[f->n_leaders++] = (struct inheritance){.epoch = FIELD(event, TRACE_INHERITED, epoch),
                                                      .zxid = known ? FIELD(event, TRACE_INHERITED, zxid) : 0,
                                                      .at = {f->run, event->at_us},
                                                      .known = known};
}

/* A server that has joined a leader has the same history. So a write that is still in its log has survived, also if the
 * leader reports nothing. */
static void take_joined(struct fates *f, const struct event_line *event)
{
    int64_t epoch = FIELD(event, any_event, epoch);
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        bool has = w->zxid && fate_is_on(w, event->sid) && zxid_epoch(w->zxid) < epoch && !w->removed.run;
        if (has && !w->settled && !*w->error) settle(w, FATE_SURVIVED, (struct fate_time){f->run, event->at_us});
    }
}

/* A server of Apache ZooKeeper begins to lead without `inherited`. */
static void take_serving(struct fates *f, const struct event_line *event)
{
    int64_t epoch = FIELD(event, TRACE_SERVING, epoch);
    bool leads = strcmp(FIELD(event, TRACE_SERVING, state), "leading") == 0 ||
                 strcmp(FIELD(event, TRACE_SERVING, state), "leader") == 0;
    if (!leads) {
        take_joined(f, event);
        return;
    }
    const struct inheritance *last = f->n_leaders ? &f->leaders[f->n_leaders - 1] : NULL;
    if (!last || last->epoch != epoch || last->at.run != f->run) add_leader(f, event, false);
    f->leader = event->sid;
    f->epoch = epoch;
}

/* A discarded write is deleted when its server has joined the leader. */
static void take_removal(struct fates *f, const struct event_line *event)
{
    bool snap = strcmp(FIELD(event, TRACE_TRUNCATED, mode), "SNAP") == 0;
    int64_t zxid = FIELD(event, TRACE_TRUNCATED, zxid);
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        if (!w->zxid || !fate_is_on(w, event->sid) || (!snap && w->zxid <= zxid)) continue;
        if (!fate_begins_with_removal(w)) w->removed = (struct fate_time){f->run, event->at_us};
        w->changed = true;
        if (!snap && !w->settled && !*w->error) settle(w, FATE_DISCARDED, w->removed);
    }
}

/* A server has applied the transactions of this epoch up to zxid, so they are committed. */
static void take_committed(struct fates *f, int64_t zxid)
{
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        bool committed = w->zxid && w->zxid <= zxid && zxid_epoch(w->zxid) == zxid_epoch(zxid);
        if (committed && !w->settled && !*w->error) settle(w, FATE_SURVIVED, w->since);
    }
}

/* A follower can report a write as unfinished although the leader has applied and acknowledged it. */
static void take_loss(struct fates *f, const struct event_line *event)
{
    int64_t first = FIELD(event, TRACE_WRITES_LOST, first), last = FIELD(event, TRACE_WRITES_LOST, last);
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        bool is_among = w->zxid && w->zxid >= first && w->zxid <= last && zxid_epoch(w->zxid) == zxid_epoch(last);
        bool is_listed = w->id || w->fate != FATE_SURVIVED || w->interrupted || w->reply == REPLY_CONNECTION_LOSS;
        if (is_among && is_listed && !*w->error) settle(w, FATE_LOST, (struct fate_time){f->run, event->at_us});
    }
}

/* --- conclusions --- */

static bool is_before(struct fate_time a, struct fate_time b)
{
    return a.run != b.run ? a.run < b.run : a.at_us < b.at_us;
}

/* Returns the first later leader, whose history decides, or NULL. Each leader has an epoch of its own, except for a
 * server that runs alone. */
static const struct inheritance *find_heir(const struct fates *f, const struct write_fate *w)
{
    for (size_t i = 0; i < f->n_leaders; i++) {
        const struct inheritance *l = &f->leaders[i];
        bool later = w->zxid ? l->epoch > zxid_epoch(w->zxid) : is_before(w->since, l->at);
        if (later || (l->epoch == zxid_epoch(w->zxid) && is_before(w->since, l->at))) return l;
    }
    return NULL;
}

static struct fate_time later_of(struct fate_time a, struct fate_time b)
{
    return is_before(a, b) ? b : a;
}

static void decide(const struct fates *f, struct write_fate *w)
{
    const struct inheritance *heir = find_heir(f, w);
    enum fate before = w->fate;
    if (w->settled) return;
    if (*w->error) {
        w->fate = FATE_REFUSED;
    } else if (heir) {
        w->fate = !w->zxid                ? FATE_DISCARDED
                  : !heir->known          ? FATE_UNKNOWN
                  : w->zxid <= heir->zxid ? FATE_SURVIVED
                                          : FATE_DISCARDED;
        w->decided = later_of(heir->at, w->since);
        w->settled = w->zxid && heir->known; /* a later history can be longer, but it never contains the write again */
    } else if (w->zxid && f->leader != NO_SERVER && f->epoch == zxid_epoch(w->zxid)) {
        w->fate = FATE_SURVIVED; /* the leader that has proposed it continues */
    } else if (!w->zxid && f->leader != NO_SERVER) {
        w->fate = FATE_DISCARDED; /* only a learner was lost, and the leader would have reported the write */
    } else {
        w->fate = FATE_OPEN;
    }
    if (w->fate != before && !heir) w->decided = (struct fate_time){f->run, w->since.at_us};
}

/* Finds out what the client received: ConnectionLoss if its server exited or stopped serving before the reply. The fate
 * of a write is no evidence: the client of a discarded write may still wait, or a server may have lost it after the
 * reply. */
static void conclude_reply(struct fates *f, struct write_fate *w)
{
    const struct connection *c = map_get(&f->connections, (uint64_t)w->session);
    if (w->reply == REPLY_CONNECTION_LOSS || w->since.run != f->run || !c) return;
    bool former = c->now.since_us > w->since.at_us;
    int64_t sid = former ? c->before.sid : c->now.sid, since_us = former ? c->before.since_us : c->now.since_us;
    if (sid == NO_SERVER) return;
    const struct stop *s = &f->stops[sid];
    /* A later process of the server says nothing about this write. */
    if (w->since.at_us <= s->exited_before_us) return;
    w->reply = REPLY_UNKNOWN; /* an earlier conclusion may not hold any longer */
    bool ended = s->run == f->run && s->exited_us >= since_us;
    /* The other servers elect a leader before the supervisor reports that a killed one has ended. */
    bool continues = f->leader != NO_SERVER && f->epoch == zxid_epoch(w->zxid),
         stopped = s->run == f->run && s->not_serving_us >= since_us;
    if (ended ? !s->applied : !continues && !stopped) return;
    if (ended && w->zxid > s->applied && w->zxid <= s->answering) return;
    /* A server that stops names only some of the writes for which its clients wait. */
    bool waited = stopped && s->unfinished_us >= s->not_serving_us && w->zxid > s->committed,
         lost = (ended && (!w->zxid || w->zxid > s->applied)) || waited;
    if (lost)
        w->reply = REPLY_CONNECTION_LOSS;
    else
        w->reply = w->fate == FATE_SURVIVED ? REPLY_SENT : REPLY_UNKNOWN;
}

static void conclude(struct fates *f)
{
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        const struct write_fate before = *w;
        for (int sid = 0; sid < SIDS && w->zxid; sid++) {
            const struct stop *s = &f->stops[sid];
            if (s->run == w->since.run && w->zxid > s->committed && w->zxid <= s->logged) fate_set_on(w, sid);
        }
        decide(f, w);
        conclude_reply(f, w);
        if (w->fate == FATE_SURVIVED) w->removed = (struct fate_time){0}; /* the snapshot that replaced it has it */
        w->changed |= before.fate != w->fate || before.reply != w->reply || memcmp(before.on, w->on, sizeof w->on) != 0;
    }
}

bool fates_uses(enum trace_kind kind)
{
    switch (kind) {
    case TRACE_UNFINISHED:
    case TRACE_DYING:
    case TRACE_UNANSWERED:
    case TRACE_FORWARDED:
    case TRACE_TRUNCATED:
    case TRACE_INHERITED:
    case TRACE_WRITES_LOST:
    case TRACE_SERVING:
    case TRACE_NOT_SERVING:
    case TRACE_LAST_WRITE:
    case TRACE_KILLED:
    case TRACE_EXITED:
    case TRACE_SESSION_OPENED:
    case TRACE_SESSION_RESUMED:
    case TRACE_SESSION_CLOSED:
    case TRACE_SESSION_EXPIRED: return true;
    default: return false;
    }
}

void fates_take(struct fates *f, const struct event_line *event)
{
    if (event->sid < 0 || event->sid >= SIDS) return;
    struct stop *s = &f->stops[event->sid];
    switch (event->kind) {
    case TRACE_UNFINISHED:
        take_range(f, event);
        take_writes(f, event);
        break;
    case TRACE_DYING:
    case TRACE_UNANSWERED:
    case TRACE_FORWARDED: take_writes(f, event); break;
    case TRACE_TRUNCATED:
        take_writes(f, event);
        take_removal(f, event);
        break;
    case TRACE_WRITES_LOST: take_loss(f, event); break;
    case TRACE_INHERITED: add_leader(f, event, true); break;
    case TRACE_SERVING: take_serving(f, event); break;
    case TRACE_KILLED: /* the others report their writes before the supervisor reports that it has ended */
        if (f->leader == event->sid) f->leader = NO_SERVER;
        break;
    case TRACE_EXITED:
        s->exited_before_us = s->run == f->run ? s->exited_us : 0;
        s->run = f->run;
        s->exited_us = event->at_us;
        s->applied = FIELD(event, TRACE_EXITED, applied);
        s->answering = FIELD(event, TRACE_EXITED, answering);
        take_committed(f, s->applied);
        if (f->leader == event->sid) f->leader = NO_SERVER;
        break;
    case TRACE_LAST_WRITE: take_committed(f, FIELD(event, TRACE_LAST_WRITE, zxid)); break;
    case TRACE_NOT_SERVING:
        s->run = f->run;
        s->not_serving_us = event->at_us;
        if (f->leader == event->sid) f->leader = NO_SERVER;
        break;
    default: take_connection(f, event); return;
    }
    conclude(f);
}

void fates_rewind(struct fates *f, int64_t last_id)
{
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        w->changed |= w->id != 0;
        if (w->id > last_id) w->id = 0;
    }
}

struct write_fate *fates_next_changed(struct fates *f)
{
    for (size_t i = 0; i < f->n; i++) {
        struct write_fate *w = f->writes[i];
        bool usual = w->fate == FATE_SURVIVED && w->reply != REPLY_CONNECTION_LOSS && !w->interrupted;
        if (!w->changed || (usual && !w->id)) continue;
        w->changed = false;
        return w;
    }
    return NULL;
}
