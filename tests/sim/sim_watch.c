/* Checks the watch events that clients receive. */
#include "tests/sim/sim_client.h"

#include <inttypes.h>
#include <stdio.h>

#include "base/map.h"
#include "tests/sim/sim_check.h"
#include "tests/sim/sim_world.h"
#include "wire/proto.h"

bool watch_stays(const struct sim_client *c, const char *path, enum sim_watch_kind *kind)
{
    uint64_t dice = hash_u64(model_hash(slice_str(path)) + (uint64_t)c->index);
    *kind = dice >> 8 & 1 ? WATCHES_PERSISTENT : WATCHES_RECURSIVE;
    return dice % 4 == 0;
}

/* Returns whether two watches are the same. A client can have several watches on a path, except for two that the same
 * change triggers once. */
static bool is_same(const struct sim_watch *a, const struct sim_watch *b)
{
    bool data = a->kind <= WATCHES_EXIST && b->kind <= WATCHES_EXIST;
    return a->hash == b->hash && (a->kind == b->kind || data);
}

void watches_add(struct sim_client *c, const char *path, enum sim_watch_kind kind)
{
    struct sim_watches *w = &c->watches;
    struct sim_watch watch = {.kind = kind, .hash = model_hash(slice_str(path))};
    snprintf(watch.path, sizeof watch.path, "%s", path);
    int at = 0;
    while (at < w->n && !is_same(&w->all[at], &watch)) at++;
    if (at == WATCHES_MAX) violation(c->world, "the simulator is sound", "client%d has too many watches", c->index + 1);
    if (at == w->n) w->n++;
    w->all[at] = watch;
}

static bool is_below(const char *path, const char *top)
{
    size_t n = strlen(top);
    return strncmp(path, top, n) == 0 && path[n] == '/';
}

static bool is_about(const struct sim_watch *watch, const struct model_change *change)
{
    bool here = watch->hash == change->hash, of_children = change->event == EVENT_CHILDREN_CHANGED;
    switch (watch->kind) {
    case WATCHES_CHILD: return here && (of_children || change->event == EVENT_DELETED);
    case WATCHES_PERSISTENT: return here;
    case WATCHES_RECURSIVE: return !of_children && (here || is_below(change->path, watch->path));
    default: return here && !of_children;
    }
}

static bool sets_off(struct sim_watches *w, const struct model_change *change)
{
    bool hit = false;
    for (int i = 0; i < w->n; i++) {
        if (!is_about(&w->all[i], change)) continue;
        hit = true;
        if (w->all[i].kind < WATCHES_PERSISTENT) w->all[i--] = w->all[--w->n];
    }
    return hit;
}

/* Returns the next change up to a zxid for which the client must receive an event, or NULL. For znodes that it may not
 * read there is no event, but the watch is removed. */
static const struct model_change *next_news(struct sim_client *c, int64_t up_to)
{
    struct sim_watches *w = &c->watches;
    const struct model_change *change;
    while ((change = model_change(check_model(c->world), w->next)) && change->zxid <= up_to) {
        w->next++;
        if (sets_off(w, change) && rights_allow(&change->rights, c->index + 1, PERM_READ)) return change;
    }
    return NULL;
}

void watches_saw(struct sim_client *c, int64_t zxid)
{
    struct sim_watches *w = &c->watches;
    if (w->n == 0 || w->unarmed) {
        w->next = model_changes_up_to(check_model(c->world), zxid);
        return;
    }
    const struct model_change *missed = next_news(c, zxid);
    if (missed)
        violation(c->world, rule_name(RULE_WATCH_BEFORE_READ),
                  "client%d got a reply as of 0x%" PRIx64 ", and did not hear of 0x%" PRIx64 ": event %d at %s",
                  c->index + 1, (uint64_t)zxid, (uint64_t)missed->zxid, missed->event, missed->path);
}

void watches_told(struct sim_client *c, const struct watcher_event *e)
{
    struct sim_watches *w = &c->watches;
    if (w->unarmed) {
        if (w->n_told == WATCHES_MAX) {
            violation(c->world, rule_name(RULE_WATCH_NEEDS_CHANGE), "client%d hears of more than it watches",
                      c->index + 1);
            return;
        }
        w->told[w->n_told].event = e->type;
        w->told[w->n_told++].hash = model_hash(e->path);
        return;
    }
    const struct model_change *due = next_news(c, INT64_MAX);
    if (!due)
        violation(c->world, rule_name(RULE_WATCH_NEEDS_CHANGE), "client%d: event %d at %.*s, and none is due",
                  c->index + 1, e->type, SLICE_ARG(e->path));
    else if ((int32_t)due->event != e->type || !slice_equal(e->path, slice_str(due->path)))
        violation(c->world, "changes are announced in their order",
                  "client%d: event %d at %.*s, where %d at %s is due (0x%" PRIx64 ")", c->index + 1, e->type,
                  SLICE_ARG(e->path), due->event, due->path, (uint64_t)due->zxid);
}

void watches_lost(struct sim_client *c)
{
    struct sim_watches *w = &c->watches;
    w->n_told = 0;
    if (w->unarmed) return; /* events during the reconnection are sent again */
    w->known_zxid = c->last_zxid;
    w->unarmed = w->n > 0;
}

void watches_clear(struct sim_client *c)
{
    c->watches.n = c->watches.n_told = 0;
    c->watches.unarmed = false;
}

void watches_put(struct sim_client *c, struct bytes *b)
{
    const struct sim_watches *w = &c->watches;
    int32_t count[WATCH_KINDS] = {0};
    for (int i = 0; i < w->n; i++) count[w->all[i].kind]++;
    bool stay = count[WATCHES_PERSISTENT] + count[WATCHES_RECURSIVE] > 0;
    request_header_put(b, &(struct request_header){XID_SET_WATCHES, stay ? OP_SET_WATCHES2 : OP_SET_WATCHES});
    bytes_i64(b, w->known_zxid);
    for (int kind = 0; kind < (stay ? WATCH_KINDS : WATCHES_PERSISTENT); kind++) {
        bytes_i32(b, count[kind]);
        for (int i = 0; i < w->n; i++)
            if ((int)w->all[i].kind == kind) jute_put_string(b, slice_str(w->all[i].path));
    }
}

/* Returns whether the client may receive the event. It needs read permission, except for the event of a deletion. */
static bool may_hear(const struct sim_client *c, const struct sim_watch *watch, int64_t zxid)
{
    const struct path_state *now = model_at(check_model(c->world), slice_str(watch->path), zxid);
    return !now || rights_allow(&now->rights, c->index + 1, PERM_READ);
}

/* Returns the event with which setWatches triggers a watch immediately, or 0 if it sets the watch. */
static int32_t catches_up(const struct sim_client *c, const struct sim_watch *watch, int64_t zxid)
{
    const struct path_state *now = model_at(check_model(c->world), slice_str(watch->path), zxid);
    int64_t known = c->watches.known_zxid;
    switch (watch->kind) {
    case WATCHES_DATA: return !now ? EVENT_DELETED : now->stat.mzxid > known ? EVENT_DATA_CHANGED : 0;
    case WATCHES_EXIST: return now ? EVENT_CREATED : 0;
    case WATCHES_CHILD: return !now ? EVENT_DELETED : now->stat.pzxid > known ? EVENT_CHILDREN_CHANGED : 0;
    default: return 0;
    }
}

void watches_armed(struct sim_client *c, int64_t zxid)
{
    struct sim_watches *w = &c->watches;
    int told = 0, kept = 0;
    for (int kind = 0; kind < WATCH_KINDS; kind++) {
        for (int i = 0; i < w->n; i++) {
            if ((int)w->all[i].kind != kind) continue;
            int32_t event = catches_up(c, &w->all[i], zxid);
            if (event == 0 || !may_hear(c, &w->all[i], zxid)) continue;
            bool right = told < w->n_told && w->told[told].event == event && w->told[told].hash == w->all[i].hash;
            told++;
            if (!right)
                violation(c->world, "setWatches announces what was missed",
                          "client%d: event %d at %s since 0x%" PRIx64 " as of 0x%" PRIx64, c->index + 1, event,
                          w->all[i].path, (uint64_t)w->known_zxid, (uint64_t)zxid);
        }
    }
    if (told < w->n_told)
        violation(c->world, rule_name(RULE_WATCH_NEEDS_CHANGE), "client%d: setWatches told of %d, not %d", c->index + 1,
                  w->n_told, told);
    for (int i = 0; i < w->n; i++)
        if (catches_up(c, &w->all[i], zxid) == 0) w->all[kept++] = w->all[i];
    w->n = kept;
    w->n_told = 0;
    w->unarmed = false;
}
