/* Reports ephemeral znodes, so that the supervisor can detect a service that does not create them again
 * (control/ephemeral_fields.h). */
#include "base/map.h"
#include "control/ephemeral_fields.h"
#include "control/request_trace.h"
#include "faults/messages.h"
#include "os/clock.h"
#include "tree/tree.h"

struct ephemeral_list {
    const struct map *parents; /* the znodes whose children are listed; NULL for all */
    int64_t now_ms;            /* by the clock of transactions */
    struct json_writer writer;
    struct bytes text, path;
};

static void begin_list(struct ephemeral_list *list, const struct messages *o, const struct map *parents)
{
    *list = (struct ephemeral_list){.parents = parents,
                                    .now_ms = (clock_read_us(CLOCK_REALTIME) / 1000) + o->stepper->clock_shift_ms,
                                    .writer = {.to = &list->text, .compact = true}};
    json_put_list(&list->writer, NULL);
}

static void add_znode(void *arg, const struct znode *n)
{
    struct ephemeral_list *list = arg;
    if (list->text.len > EPHEMERALS_BYTES_MOST) return;
    if (list->parents && !map_get(list->parents, (uintptr_t)n->parent)) return;

    bytes_clear(&list->path);
    znode_path(n, &list->path);
    json_put_begin(&list->writer, NULL);
    json_put_slice(&list->writer, FIELD_KEY(ephemeral_fields, path), bytes_slice(&list->path));
    FIELD_PUT(&list->writer, ephemeral_fields, owner, znode_owner(n));
    FIELD_PUT(&list->writer, ephemeral_fields, age_ms, list->now_ms - n->ctime);
    FIELD_PUT(&list->writer, ephemeral_fields, siblings, (int64_t)znode_child_count(n->parent));
    json_put_end(&list->writer);
}

/* Begins the answer with a list, which it frees. */
static struct json_writer *answer_with(struct messages *o, struct ephemeral_list *list)
{
    bool is_incomplete = list->text.len > EPHEMERALS_BYTES_MOST;
    json_put_list_end(&list->writer);

    struct json_writer *w = message_answer(o, SLICE_OF("null"));
    json_put_raw(w, FIELD_KEY(ephemerals_report, ephemerals),
                 is_incomplete ? SLICE_OF("[]") : bytes_slice(&list->text));
    FIELD_PUT(w, ephemerals_report, is_incomplete, is_incomplete);
    bytes_free(&list->text);
    bytes_free(&list->path);
    return w;
}

void ephemerals_report_expiries(struct messages *o, const struct update *u)
{
    for (size_t i = 0; o->usage && i < u->n_events; i++) {
        if (u->events[i].kind != TRACE_SESSION_EXPIRED || control_is_busy(o->control)) continue;
        typeof(u->events[i].as.TRACE_SESSION_EXPIRED) *event = &u->events[i].as.TRACE_SESSION_EXPIRED;

        /* The leader has only proposed the end of the session, so its tree still contains the znodes. */
        const struct tree *tree = zab_tree(core_zab(o->core));
        if (!tree_had_ephemerals(tree, event->session)) continue;

        struct ephemeral_list list;
        begin_list(&list, o, NULL);
        tree_each_ephemeral(tree, event->session, add_znode, &list);
        struct json_writer *w = answer_with(o, &list);
        FIELD_PUT(w, ephemerals_report, lost_session, event->session);
        FIELD_PUT(w, ephemerals_report, silent_ms, event->reason == REASON_ORDERED ? 0 : event->timeout);
        control_end(w);
    }
}

/* {"cmd":"ephemerals","about":1,"parents":"2f610a2f62"}
 * Only a leader answers, and only if no events are waiting. The supervisor repeats the message. */
static void report_children(struct messages *o, struct slice line)
{
    struct core_status now;
    core_status(o->core, &now);
    if (now.state != PEER_LEADING || now.service != SERVICE_FULL || control_is_busy(o->control)) return;

    const struct tree *tree = zab_tree(core_zab(o->core));
    struct bytes paths = {0};
    struct map parents = {0};
    message_hex(line, FIELD_KEY(ephemerals_request, parents), &paths);
    for (struct slice rest = bytes_slice(&paths); rest.len > 0;) {
        const struct znode *parent = tree_find(tree, slice_take_line(&rest));
        if (parent) map_put(&parents, (uintptr_t)parent, &parents);
    }

    struct ephemeral_list list;
    int64_t session;
    int32_t timeout_ms;
    begin_list(&list, o, &parents);
    for (size_t at = 0; tree_session_next(tree, &at, &session, &timeout_ms);)
        tree_each_ephemeral(tree, session, add_znode, &list);
    struct json_writer *w = answer_with(o, &list);
    FIELD_PUT(w, ephemerals_report, about, message_number(line, FIELD_KEY(ephemerals_request, about), 0));
    control_end(w);
    map_free(&parents);
    bytes_free(&paths);
}

const struct message ephemerals_messages[] = {{"ephemerals", report_children, false}, {0}};
