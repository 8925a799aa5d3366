/* Handles servers that cannot join because their data belong to another history. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/view.h"
#include "launcher/history/losses/data_choice.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

bool why_has_other_data(const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id;
    if (row->exit == EXIT_QUORUM_PACKET) return true;
    size_t lost = why_last(s->log, TRACE_LOST_LEADER, id, SIZE_MAX),
           started = why_last(s->log, TRACE_STARTED, id, SIZE_MAX);
    if (lost == SIZE_MAX || (started != SIZE_MAX && started > lost)) return false;
    return strcmp(FIELD(&s->log->events[lost], TRACE_LOST_LEADER, reason), reason_text(REASON_OTHER_HISTORY)) == 0;
}

void why_add_other_data(struct why *w, const struct why_scene *s, const struct server_status *row)
{
    int64_t id = row->id, leader = s->cluster->leader;
    why_add(w, "other-data", id, why_time(s, why_last(s->log, TRACE_LOST_LEADER, id, SIZE_MAX)),
            xasprintf("cannot join, because its data is from epoch %" PRId64 " and zoo%" PRId64 " leads epoch %" PRId64
                      ". A majority of the servers lost their data, and this server's old data would overwrite the "
                      "writes made since that loss. Run `zkserver rebuild` to move the old data to a folder named "
                      "damaged-N. The server then copies the leader's data",
                      row->epoch, leader, s->cluster->epoch));
}

void why_losses(struct why *w, const struct why_scene *s)
{
    if (!s->cluster || s->cluster->lost.count == 0) return;
    w->well = false;
    for (size_t i = 0; i < json_array_size(s->cluster->lost.losses); i++) {
        const json_t *loss = json_array_get(s->cluster->lost.losses, i);
        why_add(w, "lost-writes", NO_SERVER, 0, xstrdup(FIELD(loss, status_loss, text)));
    }
}

static struct data_choice choice_of(const struct why_scene *s)
{
    return (struct data_choice){s->cluster, s->call, s->zkserver};
}

void why_zkserver_remedy(struct why *w, const struct why_scene *s, const struct server_status *row, const char *verb)
{
    const struct data_choice choice = choice_of(s);
    json_t *ids = json_array();
    json_array_append_new(ids, json_integer(row->id));
    struct advice advice = choice_run_zkserver(&choice, ids, verb);
    json_decref(ids);

    advice_then(&advice, s->call, "restart zoo%" PRId64, row->id);
    why_suggest(w, s, advice);
}

void why_restore(struct why *w, const struct why_scene *s)
{
    const struct data_choice choice = choice_of(s);
    const json_t *copy = FIELD(s->cluster->newest_data, status_newest_data, copy);
    if (copy) {
        why_add(w, "newest-data", FIELD(copy, status_copy, server), 0,
                xasprintf("no disk has the last acknowledged write, but the copy in %s has it. A start without that "
                          "copy loses the write",
                          FIELD(copy, status_copy, folder)));
        why_suggest(w, s, choice_restore(&choice, copy));
        return;
    }

    const int64_t source = FIELD(s->cluster->newest_data, status_newest_data, source);
    why_add(w, "newest-data", source, 0,
            xstrdup("its disk contains lost writes, and no other disk has a later write. The fix gives its data to all "
                    "servers, and moves their data to folders named damaged-N. If it joins the others instead, the "
                    "lost writes remain only in such a folder"));
    why_suggest(w, s, choice_return(&choice, source));
}

void why_rebuild_abandoned(struct why *w, const struct why_scene *s)
{
    const struct data_choice choice = choice_of(s);
    servers_each(row, s->cluster) {
        if (!numbers_contain(return_abandoned(s->cluster), row->id)) continue;
        why_add(w, "newest-data", row->id, 0,
                xstrdup("its data belong to a history that a later leader has abandoned, and the two histories cannot "
                        "be merged. `zkserver rebuild` moves its data to a folder named damaged-N"));
    }
    why_suggest(w, s, choice_run_zkserver(&choice, return_abandoned(s->cluster), "rebuild"));
    if (!FIELD(s->cluster->newest_data, status_newest_data, conflict)) return;

    free(w->alternative);
    w->alternative = choice_return_text(&choice, FIELD(s->cluster->newest_data, status_newest_data, source));
}

void why_warn_before_up(struct why *w, const struct why_scene *s)
{
    if (why_last(s->log, TRACE_WRITES_LOST, NO_SERVER, SIZE_MAX) == SIZE_MAX) return;
    why_add_once(&w->advice, "the last run has lost writes, and `up` may keep them only in a folder named damaged-N. "
                             "To serve them again, first run `up --no-start` and then `why`");
}
