/* Explains servers that `restart` cannot bring back, and suggests what can. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/history/losses/data_choice.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why.h"

void why_add_locked(struct why *w, const struct server_status *row)
{
    why_add(w, "locked", row->id, 0,
            xstrdup("a server that pseudo-cluster has not started uses its dataDir, so it cannot start"));
}

static void advise(struct why *w, const struct why_scene *s, const struct server_status *row, const char *action)
{
    char *text = advice_after(xasprintf("zoo%" PRId64 " cannot start until you %s. Then run", row->id, action),
                              advice_new(s->call, "restart zoo%" PRId64, row->id));
    why_add_once(&w->advice, text);
    free(text);
}

static void advise_moving_back(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    char *text =
        advice_after(xasprintf("zoo%" PRId64 " starts empty unless you move its data folder back. Then run", row->id),
                     advice_new(s->call, "start zoo%" PRId64, row->id));
    why_add_once(&w->advice, text);
    free(text);
}

/* The data may be intact, so a rebuild is only the second choice. */
static void advise_on_unreadable(struct why *w, const struct why_scene *s, const struct server_status *row,
                                 bool can_copy)
{
    char *text = xasprintf("zoo%" PRId64 " cannot load its data until you correct the error in its message", row->id);
    why_add_once(&w->advice, text);
    free(text);
    if (!can_copy) return;

    /* Only the message of zkserver names a correction. */
    if (row->engine && strcmp(row->engine, "zkserver") == 0) {
        why_remedy(w, s, "restart zoo%" PRId64, row->id);
        w->needs_advice = true;
    }
    if (w->alternative) return;

    json_t *ids = json_pack("[I]", (json_int_t)row->id);
    struct advice rebuild =
        choice_run_zkserver(&(struct data_choice){s->cluster, s->call, s->zkserver}, ids, "rebuild");
    advice_then(&rebuild, s->call, "start zoo%" PRId64, row->id);
    w->alternative = advice_after(xstrdup("to move its data to damaged-N, and copy those of the leader"), rebuild);
    json_decref(ids);
}

/* A new supervisor searches for zkserver again. It helps all servers, so it replaces the other remedies. */
static void advise_new_supervisor(struct why *w, const struct why_scene *s)
{
    while (w->n_remedies > 0) advice_free(&w->remedies[--w->n_remedies]);

    struct advice again = advice_new(s->call, "down");
    advice_then(&again, s->call, "up");
    if (s->voters_of_up) advice_add(&again, "%zu", s->voters_of_up);
    why_suggest(w, s, again);
}

bool why_remove_obstacle(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    if (!has_obstacle(row)) return false;

    /* A rebuilt server is empty. Without a leader, it could help to elect one that lacks acknowledged writes. */
    bool can_copy = s->cluster->leader != NO_SERVER && s->cluster->stopped_cause == OUTAGE_NONE;
    switch (row->obstacle) {
    case OBSTACLE_LOCKED: why_zkserver_remedy(w, s, row, "stop"); break;
    case OBSTACLE_SETTINGS: advise(w, s, row, "correct the setting that its message names"); break;
    case OBSTACLE_FOLDER: advise(w, s, row, "correct the folder or file that its message names"); break;
    case OBSTACLE_DAMAGED:
        if (!can_copy) why_add_once(&w->advice, "a damaged server can copy the data when the others have a leader");
        break;
    case OBSTACLE_UNREADABLE: advise_on_unreadable(w, s, row, can_copy); break;
    case OBSTACLE_MISSING: advise_moving_back(w, s, row); break;
    case OBSTACLE_PROGRAM: advise_new_supervisor(w, s); break;
    case OBSTACLE_NONE:
    case OBSTACLES: break;
    }
    return true;
}
