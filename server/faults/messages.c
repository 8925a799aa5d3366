/* Carries out the supervisor's control messages. */
#include "faults/messages.h"

#include <errno.h>
#include <stdlib.h>

#include "control/event_fields.h"
#include "faults/request/requests.h"
#include "net/conn.h"

void messages_init(struct messages *o, struct control_channel *control)
{
    *o = (struct messages){.control = control, .crash = {.control = control}};
    list_init(&o->expiring);
}

void messages_begin(struct messages *o, struct net *n)
{
    o->stepper = net_stepper(n);
    o->net = o->crash.net = n;
    o->core = o->crash.core = n->config.core;
    struct slice lines = bytes_slice(&o->early);
    while (lines.len > 0) {
        const uint8_t *end = memchr(lines.p, '\n', (size_t)lines.len);
        size_t len = (size_t)(end - lines.p);
        messages_take(o, slice_of(lines.p, len));
        lines = slice_of(end + 1, (size_t)lines.len - len - 1);
    }
    bytes_free(&o->early);
}

void messages_suspend(struct messages *o)
{
    recorder_end(o);
    o->stepper = NULL;
    o->net = o->crash.net = NULL;
    o->core = o->crash.core = NULL;
    o->tickets.submitted = o->tickets.persisted = 0;
}

void messages_free(struct messages *o)
{
    bytes_free(&o->early);
    expiries_free(o);
    usage_free(o);
    znode_copies_free(o);
    term_free(o);
    recorder_end(o);
}

void messages_end_iteration(struct messages *o)
{
    expiries_end_iteration(o);
    usage_end_iteration(o);
    if (o->net) requests_end_iteration(o->net);
}

/* --- parsing and answering --- */

bool message_says(struct slice line, const char *key, struct slice value)
{
    return slice_equal(control_field(line, key), value);
}

int64_t message_number(struct slice line, const char *key, int64_t missing)
{
    char text[24];
    struct slice v = control_field(line, key);
    if (v.len <= 0 || (size_t)v.len >= sizeof text) return missing;
    memcpy(text, v.p, (size_t)v.len);
    text[v.len] = '\0';
    char *end;
    errno = 0;
    int64_t n = strtoll(text, &end, 10);
    return *end == '\0' && errno == 0 ? n : missing;
}

void message_hex(struct slice line, const char *key, struct bytes *text)
{
    struct slice hex = control_field(line, key); /* with its quotation marks */
    for (int32_t i = 1; i + 2 < hex.len; i += 2) {
        const char digits[] = {(char)hex.p[i], (char)hex.p[i + 1], '\0'};
        bytes_u8(text, (uint8_t)strtoul(digits, NULL, 16));
    }
}

struct slice message_id(struct slice line)
{
    struct slice id = control_field(line, "id");
    return id.len > 0 ? id : SLICE_OF("null");
}

struct json_writer *message_answer(struct messages *o, struct slice id)
{
    struct json_writer *w = control_begin(o->control, TRACE_ANSWER);
    json_put_raw(w, FIELD_KEY(TRACE_ANSWER, id), id);
    return w;
}

void message_done(struct messages *o, struct slice line)
{
    control_end(message_answer(o, message_id(line)));
}

void message_refuse(struct messages *o, struct slice line, const char *why)
{
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, TRACE_ANSWER, error, why);
    control_end(w);
}

/* --- taking messages --- */

/* Returns NULL if there is no such message. name has quotation marks. */
static const struct message *message_named(struct slice name)
{
    if (name.len < 2) return NULL;
    struct slice word = slice_of(name.p + 1, (size_t)name.len - 2);
    for (size_t i = 0; message_tables[i]; i++)
        for (const struct message *m = message_tables[i]; m->name; m++)
            if (slice_equal(slice_str(m->name), word)) return m;
    return NULL;
}

void messages_take(struct messages *o, struct slice line)
{
    const struct message *m = message_named(control_field(line, "cmd"));
    if (!m)
        message_refuse(o, line, "unknown control message");
    else if (!o->net && !m->early)
        bytes_printf(&o->early, "%.*s\n", SLICE_ARG(line));
    else
        m->take(o, line);
}
