/* The control messages for the links to other servers. */
#include "control/event_fields.h"
#include "faults/messages.h"
#include "faults/network.h"
#include "net/conn.h"

/* {"cmd":"net","peer":2,"in":"cut","out":"ok","delay_us":0,"jitter_us":0,"id":7}
 * Sets the faults of the link to one peer. */
static void set_link(struct messages *o, struct slice line)
{
    struct net_fault f = {.in_cut = message_says(line, "in", SLICE_OF("\"cut\"")),
                          .out_cut = message_says(line, "out", SLICE_OF("\"cut\""))};
    const char *wrong = message_pace(line, &f);
    bool done_it = !wrong && net_set_fault(o->net, message_number(line, "peer", -1), &f);
    if (done_it && message_says(line, "abandon", SLICE_OF("true")))
        net_abandon(o->net, message_number(line, "peer", -1));
    if (done_it)
        message_done(o, line);
    else
        message_refuse(o, line, wrong ? wrong : "unknown peer");
}

/* {"cmd":"links","id":15}
 * Resets the connections to other servers, which then reconnect; the answer has {"links":4}. */
static void drop_links(struct messages *o, struct slice line)
{
    size_t dropped = 0;
    list_each_safe(l, &o->net->conns[CONN_UP]) {
        struct conn *c = list_entry(l, struct conn, of_state);
        if (c->kind == LINK_CLIENT) continue;
        conn_reset(c);
        dropped++;
    }
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, TRACE_ANSWER, links, (int64_t)dropped);
    control_end(w);
}

const struct message links_messages[] = {{"net", set_link, false}, {"links", drop_links, false}, {0}};
