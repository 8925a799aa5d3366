/* Explains servers that cannot load their data. */
#include "launcher/history/why/why_damage.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/disks/diagnosis.h"
#include "launcher/history/losses/recovery_advice.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/program.h"
#include "launcher/terminal/wrap.h"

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

bool why_has_plan(const struct why_scene *s)
{
    const json_t *recovery = s->cluster->recovery;
    if (!FIELD_HAS(recovery, status_recovery, source) || !FIELD(recovery, status_recovery, possible)) return false;

    /* A copy in damaged-N can prevent the loss. */
    return FIELD(recovery, status_recovery, count) == 0 || !FIELD(s->cluster->newest_data, status_newest_data, copy);
}

/* A command that can lose writes is the user's choice, and never the fix. */
static void offer_loss(struct why *w, const struct recovery_advice *a)
{
    why_add_once(&w->advice, "if you have a backup with these writes, restore it");

    struct bytes text = {0};
    bytes_printf(&text, "to accept the loss:");
    for (size_t i = 0; i < a->n; i++)
        bytes_printf(&text, "%s%s", a->n > 1 ? "\n  " : " ", advice_text(&a->commands[i]));
    free(w->alternative);
    w->alternative = bytes_text(&text);
}

static bool has_damage(const struct cluster_status *cluster)
{
    servers_each(row, cluster)
        if (row->damage) return true;
    return false;
}

bool why_repair_damage(struct why *w, const struct why_scene *s)
{
    /* There is no plan during an election. `heal` waits for its end, and loses nothing by itself. */
    const json_t *recovery = s->cluster->recovery;
    if (!recovery && has_damage(s->cluster)) why_remedy(w, s, "heal");
    if (!recovery) return has_damage(s->cluster);

    struct recovery_advice a;
    const struct data_choice choice = {s->cluster, s->call, s->zkserver};
    recovery_advise(&a, &choice, true);
    bool is_possible = FIELD(recovery, status_recovery, possible);
    for (size_t i = 0; i < json_array_size(a.sentences) && (a.can_lose || !is_possible); i++)
        why_add(w, "newest-data", NO_SERVER, 0, xstrdup(json_string_value(json_array_get(a.sentences, i))));

    /* Without a leader, `heal` would fail because of the other obstacles, so their advice comes first. */
    bool is_fix = is_possible && !a.can_lose && (a.is_complete || !why_has_plan(s));
    for (size_t i = 0; i < a.n && is_fix; i++) {
        why_suggest(w, s, a.commands[i]);
        a.commands[i] = (struct advice){0};
    }

    if (a.can_lose) {
        offer_loss(w, &a);
    } else if (FIELD_HAS(recovery, status_recovery, rival)) {
        free(w->alternative);
        w->alternative = choice_return_text(&choice, FIELD(recovery, status_recovery, rival));
    }

    /* A start of the other servers could elect a leader with less than the plan keeps. */
    bool is_complete = a.is_complete;
    if (a.can_lose && !is_complete)
        servers_each(row, s->cluster)
            if (!row->damage) why_remove_obstacle(w, s, row);
    is_complete |= a.can_lose;
    recovery_advice_free(&a);
    return is_complete;
}

static bool has_cause(const struct why *w, int64_t server)
{
    for (size_t i = 0; i < w->n; i++)
        if (w->causes[i].server == server) return true;
    return false;
}

bool why_failed_loads(struct why *w, const struct why_scene *s)
{
    bool is_seen[SERVER_IDS] = {false}, has_failure = false, is_damage = false;
    for (size_t at = SIZE_MAX; (at = why_last(s->log, TRACE_LOAD_FAILED, NO_SERVER, at)) != SIZE_MAX;) {
        const struct event_line *event = &s->log->events[at];
        if (event->sid < 0 || event->sid > SERVER_ID_MOST || is_seen[event->sid]) continue;
        is_seen[event->sid] = true;

        const size_t ready = why_last(s->log, TRACE_READY, event->sid, SIZE_MAX);
        if (ready != SIZE_MAX && ready > at) continue;

        has_failure = true;
        is_damage |= FIELD_HAS(event, TRACE_LOAD_FAILED, part);
        if (has_cause(w, event->sid)) continue;

        const char *file = FIELD(event, TRACE_LOAD_FAILED, file);
        char *text = damage_text(event->line);
        why_add(w, *file ? "damaged" : "disk", event->sid, event->at_us,
                xasprintf("cannot start, because %s%s%s", text, *file ? ": " : "", file));
        free(text);
    }

    if (has_failure) why_add_once(&w->advice, "`up` fails until you repair these data, or restore them from a backup");
    if (is_damage) {
        struct advice heal = advice_new(s->call, "up --no-start");
        advice_then(&heal, s->call, "heal");
        w->alternative = advice_after(xstrdup("to repair them, or to list the writes that a repair would lose"), heal);
    }
    return has_failure;
}

bool recovery_advice_put(struct bytes *b, const struct cluster_status *cluster, const char *call)
{
    bool needs_recovery = cluster->recovery != NULL;
    servers_each(row, cluster) needs_recovery |= row->damage != NULL;
    if (!needs_recovery) return false;

    struct recovery_advice a;
    char *zkserver = program_beside("zkserver");
    recovery_advise(&a, &(struct data_choice){cluster, call, zkserver ? zkserver : "zkserver"}, true);
    json_t *lines = recovery_advice_lines(&a);
    for (size_t i = 0; i < json_array_size(lines); i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        if (i < json_array_size(a.sentences))
            put_wrapped(b, line, 0, 2);
        else
            bytes_printf(b, "%s\n", line);
    }
    json_decref(lines);
    recovery_advice_free(&a);
    free(zkserver);
    return true;
}
