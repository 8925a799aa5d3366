/* Handles servers that cannot join because their data belong to another history. */
#include <inttypes.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/cluster/view.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"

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

/* Returns the commands that stop the server, and run zkserver for it. That must happen in the cluster's folder, because
 * paths in a configuration can be relative to it. */
static struct advice zkserver_advice(const struct why_scene *s, const struct server_status *row, const char *verb)
{
    struct bytes script = {0};
    bytes_printf(&script, "cd ");
    put_word(&script, s->cluster->dir);
    bytes_printf(&script, " && ");
    put_word(&script, s->zkserver);
    bytes_printf(&script, " %s ", verb);
    put_word(&script, row->cfg);

    struct advice advice = {0};
    if (!server_is_gone(row) || row->state == SERVER_PAUSED) advice_then(&advice, s->call, "stop zoo%" PRId64, row->id);
    advice_then(&advice, "sh", "-c %s", bytes_text(&script));
    bytes_free(&script);
    return advice;
}

void why_zkserver_remedy(struct why *w, const struct why_scene *s, const struct server_status *row, const char *verb)
{
    struct advice advice = zkserver_advice(s, row, verb);
    advice_then(&advice, s->call, "restart zoo%" PRId64, row->id);
    why_suggest(w, s, advice);
}

void why_rebuild_abandoned(struct why *w, const struct why_scene *s)
{
    servers_each(row, s->cluster) {
        if (!numbers_contain(return_abandoned(s->cluster), row->id)) continue;
        why_add(w, "newest-data", row->id, 0,
                xstrdup("its data are from before a majority lost its data. They would win an election, and replace "
                        "the writes since that loss. `zkserver rebuild` moves them to a folder named damaged-N"));
        why_suggest(w, s, zkserver_advice(s, row, "rebuild"));
    }
}
