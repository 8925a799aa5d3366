/* The control message for the connections of clients. */
#include <stdlib.h>

#include "control/event_fields.h"
#include "faults/messages.h"
#include "faults/network.h"

const char *message_pace(struct slice line, struct net_fault *f)
{
    enum { LATE_MOST_US = 60 * 1000000, BYTES_MOST = 1 << 30 };
    f->delay_us = message_number(line, "delay_us", 0);
    f->jitter_us = message_number(line, "jitter_us", 0);
    f->pace.rate = message_number(line, "rate", 0);
    f->pace.slice = message_number(line, "slice", 0);
    f->pace.gap_us = message_number(line, "gap_us", 0);
    f->limit = message_number(line, "limit", 0);
    f->end_us = message_number(line, "end_us", 0);
    const int64_t times[] = {f->delay_us, f->jitter_us, f->pace.gap_us, f->end_us},
                  bytes[] = {f->pace.rate, f->pace.slice, f->limit};
    bool sane = true;
    for (size_t i = 0; i < sizeof times / sizeof *times; i++) sane &= times[i] >= 0 && times[i] <= LATE_MOST_US;
    for (size_t i = 0; i < sizeof bytes / sizeof *bytes; i++) sane &= bytes[i] >= 0 && bytes[i] <= BYTES_MOST;
    return sane ? NULL
                : "a value is out of range: each time must be from 0 to 60 s; the fields rate, limit and slice must be "
                  "from 0 to 1 GB, given in bytes";
}

/* Reads the fault of `slow-clients`. Returns like message_pace(). */
static const char *read_slow(struct slice object, struct net_fault *f)
{
    f->out_cut = message_says(object, "silent", SLICE_OF("true"));
    f->in_slow = message_says(object, "requests", SLICE_OF("true"));
    return message_pace(object, f);
}

/* Reads {"session":"0x1f","pid":4711,"spared":["0x20"]}. */
static struct chosen_client read_client(struct slice object)
{
    struct chosen_client c = {.session = message_session(control_field(object, "session")),
                              .pid = (pid_t)message_number(object, "pid", 0)};
    struct slice spared = control_field(object, "spared");
    while (c.n_spared < SPARED_MOST && (c.spared[c.n_spared] = message_session(control_element(spared, c.n_spared))))
        c.n_spared++;
    return c;
}

/* Sets the faults of the lists "blocked" and "slowed". Returns like message_pace(). */
static const char *choose_clients(struct net *net, struct slice line)
{
    struct client_choice choices[CHOICES_MOST] = {0};
    struct slice blocked = control_field(line, "blocked"), slowed = control_field(line, "slowed"), one;
    size_t n = 0;
    for (size_t i = 0; i < CHOSEN_MOST && (one = control_element(blocked, i)).len > 0; i++, n++) {
        choices[n].client = read_client(one);
        choices[n].effect = message_says(one, "refuse", SLICE_OF("true")) ? CHOICE_REFUSE : CHOICE_CUT;
    }
    for (size_t i = 0; i < CHOSEN_MOST && (one = control_element(slowed, i)).len > 0; i++, n++) {
        choices[n].client = read_client(one);
        choices[n].effect = CHOICE_SLOW;
        const char *wrong = read_slow(one, &choices[n].slow);
        if (wrong) return wrong;
    }
    net_choose_clients(net, choices, n);
    return NULL;
}

/* A reset spares the connections that were accepted after the time "until_us". */
static int64_t read_until(struct slice line)
{
    return message_number(line, "until_us", INT64_MAX);
}

/* {"cmd":"clients","drop":true,"refuse":false,"cut":false,"id":8}
 * Resets client connections and sets their faults; the answer has {"dropped":3}. "share", "cut_share" and "drop_share"
 * limit the delays, "cut" and "drop" to a percentage of the connections. "blocked" and "slowed" list the faults that
 * follow single clients. */
static void set_clients(struct messages *o, struct slice line)
{
    enum { ALL = 100 };
    char *why = NULL;
    if (net_refuse_clients(o->net, message_says(line, "refuse", SLICE_OF("true")), &why) != 0) {
        message_refuse(o, line, why);
        free(why);
        return;
    }
    struct net_fault f = {0};
    int64_t share = message_number(line, "share", ALL), cut_share = message_number(line, "cut_share", ALL),
            drop_share = message_number(line, "drop_share", ALL);
    const char *wrong = read_slow(line, &f);
    if (!wrong && (share < 0 || share > ALL || cut_share < 0 || cut_share > ALL)) wrong = "shares must be percentages";
    if (!wrong) wrong = choose_clients(o->net, line);
    if (wrong) {
        message_refuse(o, line, wrong);
        return;
    }
    net_slow_clients(o->net, &f, share);
    size_t dropped = net_cut_clients(o->net, message_says(line, "cut", SLICE_OF("true")) ? cut_share : 0);
    if (message_says(line, "drop", SLICE_OF("true"))) dropped = net_drop_clients(o->net, drop_share, read_until(line));
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, TRACE_ANSWER, dropped, (int64_t)dropped);
    control_end(w);
}

/* {"cmd":"reset-client","session":"0x1f","pid":4711,"spared":[],"id":8}
 * Resets the connections of one client. */
static void reset_client(struct messages *o, struct slice line)
{
    struct chosen_client client = read_client(line);
    net_drop_client(o->net, &client, read_until(line));
    message_done(o, line);
}

static void put_session(void *writer, int64_t session, uint16_t port)
{
    json_put_list(writer, NULL);
    json_put_hex(writer, NULL, session);
    json_put_int(writer, NULL, port);
    json_put_list_end(writer);
}

/* {"cmd":"sessions","id":8}
 * The answer has the session and the client's port of each connection: {"sessions":[["0x1f",40312]]}. */
static void list_sessions(struct messages *o, struct slice line)
{
    struct json_writer *w = message_answer(o, message_id(line));
    json_put_list(w, FIELD_KEY(TRACE_ANSWER, sessions));
    net_each_session(o->net, put_session, w);
    json_put_list_end(w);
    control_end(w);
}

const struct message clients_messages[] = {
    {"clients", set_clients, false}, {"reset-client", reset_client, false}, {"sessions", list_sessions, false}, {0}};
