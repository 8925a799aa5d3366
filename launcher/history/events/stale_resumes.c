/* Follows the epoch of each server. */
#include "launcher/history/events/stale_resumes.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"

void served_epochs_take(struct served_epochs *e, const struct event_line *event)
{
    if (event->kind == TRACE_READ_ONLY) free(map_del(&e->by_server, (uint64_t)event->sid));
    if (event->kind != TRACE_SERVING) return;

    int64_t *epoch = xmalloc(sizeof *epoch);
    *epoch = FIELD(event, TRACE_SERVING, epoch);
    free(map_put(&e->by_server, (uint64_t)event->sid, epoch));
}

void served_epochs_free(struct served_epochs *e)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&e->by_server, &at));) free(slot->value);
    map_free(&e->by_server);
}

bool is_stale_resume(const struct served_epochs *e, const struct event_line *event, int64_t server)
{
    const int64_t *own = map_get(&e->by_server, (uint64_t)event->sid);
    const int64_t *other = map_get(&e->by_server, (uint64_t)server);
    return event->kind == TRACE_SESSION_RESUMED && own && other && *own < *other;
}
