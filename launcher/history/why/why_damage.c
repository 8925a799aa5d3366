/* Explains servers that cannot load their data. */
#include "launcher/history/why/why_damage.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/history/why/damage_remedy.h"

void why_add_damage(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    bool has_tried = row->state == SERVER_CRASHED;
    const size_t since =
        has_tried ? why_last(s->log, TRACE_EXITED, row->id, SIZE_MAX) : why_last_fault(s->log, "damage", row->id);

    /* The message of zkserver has the same facts, and advice for a server without a supervisor. */
    struct bytes text = {0};
    bytes_printf(&text, "cannot start, because %s: %s", FIELD(row->damage, status_damage, text),
                 FIELD(row->damage, status_damage, file));
    if (server_has_further_error(row)) bytes_printf(&text, ". Its log says: %s", row->last_words);
    why_add(w, "damaged", row->id, why_time(s, since), bytes_text(&text));
}

bool why_repair_damage(struct why *w, const struct why_scene *s)
{
    const struct damage_remedy remedy = damage_remedy_of(&(struct data_choice){s->cluster, s->call, s->zkserver});
    if (remedy.kind == REMEDY_NONE) return false;

    /* A command that can lose writes is the user's choice, and never the fix. */
    if (remedy.kind == REMEDY_SALVAGE) {
        why_add_once(&w->advice, "no quorum of intact servers has the data. Restore the damaged files from a backup");
        free(w->alternative);
        w->alternative = advice_after(remedy.effect, remedy.commands);
        return true;
    }

    why_suggest(w, s, remedy.commands);
    free(remedy.effect);
    return remedy.kind == REMEDY_HEAL;
}

static bool has_cause(const struct why *w, int64_t server)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->causes[i].server == server) return true;
    return false;
}

bool why_failed_loads(struct why *w, const struct why_scene *s)
{
    bool is_seen[SERVER_IDS] = {false}, has_failure = false;
    for (size_t at = SIZE_MAX; (at = why_last(s->log, TRACE_LOAD_FAILED, NO_SERVER, at)) != SIZE_MAX;) {
        const struct event_line *event = &s->log->events[at];
        if (event->sid < 0 || event->sid > SERVER_ID_MOST || is_seen[event->sid]) continue;
        is_seen[event->sid] = true;

        const size_t ready = why_last(s->log, TRACE_READY, event->sid, SIZE_MAX);
        if (ready != SIZE_MAX && ready > at) continue;

        has_failure = true;
        if (has_cause(w, event->sid)) continue;

        const char *file = FIELD(event, TRACE_LOAD_FAILED, file);
        char *text = damage_text(event->line);
        why_add(w, *file ? "damaged" : "disk", event->sid, event->at_us,
                xasprintf("cannot start, because %s%s%s", text, *file ? ": " : "", file));
        free(text);
    }

    if (has_failure)
        why_add_once(&w->advice, "`up` fails until these data are repaired. Run `up --no-start` and then `heal`, which "
                                 "copies the data of the intact servers, or prints the remaining choice");
    return has_failure;
}
