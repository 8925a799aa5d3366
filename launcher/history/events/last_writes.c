/* Follows the last writes in the logs of the servers. */
#include "launcher/history/events/last_writes.h"

#include <stdio.h>
#include <string.h>

#include "launcher/protocol/fields.h"

static void add(struct last_writes *w, int64_t zxid, bool committed, const json_t *what)
{
    size_t at = w->n;
    while (at > 0 && w->all[at - 1].zxid > zxid) at--;
    if (at > 0 && w->all[at - 1].zxid == zxid) {
        w->all[at - 1].committed |= committed;
        if (what) w->all[at - 1].what = what;
        return;
    }
    if (w->n == LAST_WRITES && at == 0) return;
    if (w->n == LAST_WRITES) {
        memmove(w->all, w->all + 1, (--at) * sizeof *w->all);
        w->n--;
    } else {
        memmove(w->all + at + 1, w->all + at, (w->n - at) * sizeof *w->all);
    }
    w->all[at].zxid = zxid;
    w->all[at].committed = committed;
    w->all[at].what = what;
    w->n++;
}

/* Removes the writes that the leader's history replaces. */
static void truncate_to(struct last_writes *w, int64_t zxid, bool snapshot)
{
    size_t kept = 0;
    for (size_t i = 0; i < w->n; i++)
        if (w->all[i].committed || (!snapshot && w->all[i].zxid <= zxid)) w->all[kept++] = w->all[i];
    w->n = kept;
}

void last_writes_update(struct last_writes *w, const struct event_line *event, const struct last_writes *leader)
{
    int64_t zxid = FIELD(event, any_event, zxid);
    size_t i;
    const json_t *one;
    switch (event->kind) {
    case TRACE_LAST_WRITE:
        *w = (struct last_writes){0};
        add(w, zxid, true, NULL);
        json_array_foreach(FIELD(event, TRACE_LAST_WRITE, last), i, one)
            add(w, FIELD(one, listed_write, zxid), FIELD(one, listed_write, committed), one);
        break;
    case TRACE_UNFINISHED:
        json_array_foreach(FIELD(event, TRACE_UNFINISHED, writes), i, one) if (FIELD(one, listed_write, zxid))
            add(w, FIELD(one, listed_write, zxid), false, one);
        break;
    case TRACE_TRUNCATED: truncate_to(w, zxid, strcmp(FIELD(event, TRACE_TRUNCATED, mode), "SNAP") == 0); break;
    case TRACE_INHERITED:
        for (i = 0; i < w->n; i++) w->all[i].committed = true;
        break;
    case TRACE_SERVING:
        if (leader) *w = *leader;
        break;
    default: break;
    }
}

struct last_writes last_writes_committed(const struct last_writes *w)
{
    struct last_writes before = *w;
    truncate_to(&before, 0, true);
    return before;
}

json_t *last_writes_json(const struct last_writes *w)
{
    json_t *all = json_array();
    for (size_t i = 0; i < w->n; i++) {
        const char *type = FIELD_OR(w->all[i].what, listed_write, type, NULL);
        const char *path = FIELD_OR(w->all[i].what, listed_write, path, NULL);
        json_array_append_new(all, OBJECT(listed_write, (zxid, w->all[i].zxid), (committed, w->all[i].committed),
                                          (type, type), (path, path)));
    }
    return all;
}
