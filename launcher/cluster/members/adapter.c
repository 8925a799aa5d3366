/* Sends events to the supervisor for a process that has no channel. */
#include "launcher/cluster/members/adapter.h"

#include <event2/buffer.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "os/clock.h"

struct bufferevent *adapter_channel(struct event_base *base, int fd, bufferevent_data_cb on_order, void *arg)
{
    evutil_make_socket_nonblocking(fd);
    struct bufferevent *channel = bufferevent_socket_new(base, fd, BEV_OPT_CLOSE_ON_FREE);
    bufferevent_setcb(channel, on_order, NULL, NULL, arg);
    bufferevent_enable(channel, EV_READ | EV_WRITE);
    return channel;
}

void adapter_messages(struct bufferevent *channel, void (*take)(void *arg, const json_t *message), void *arg)
{
    size_t len;
    for (char *line; (line = evbuffer_readln(bufferevent_get_input(channel), &len, EVBUFFER_EOL_LF)); free(line)) {
        json_t *message = json_loadb(line, len, 0, NULL);
        if (message) take(arg, message);
        json_decref(message);
    }
}

void adapter_event_at(struct bufferevent *channel, json_t *event, int64_t at_us)
{
    FIELD_SET(event, any_event, t, at_us);
    char *text = json_dumps(event, JSON_COMPACT);
    evbuffer_add_printf(bufferevent_get_output(channel), "%s\n", text);
    free(text);
    json_decref(event);
}

void adapter_event(struct bufferevent *channel, json_t *event)
{
    adapter_event_at(channel, event, clock_us());
}

static void say(struct bufferevent *channel, json_t *event, int64_t at_us, int64_t within_us)
{
    if (within_us > 0) FIELD_SET(event, any_event, within_us, within_us);
    adapter_event_at(channel, event, at_us);
}

/* Returns -1 if the epoch is unknown. */
static int64_t epoch_of(const struct apache_status *s)
{
    if (s->zxid < 0) return -1;
    return s->stored_epoch > s->zxid >> 32 ? s->stored_epoch : s->zxid >> 32;
}

bool adapter_changes(struct bufferevent *channel, const struct apache_status *now, struct apache_status *told,
                     struct adapter_evidence evidence)
{
    int64_t now_us = clock_us(), within_us = evidence.within_us;
    bool same = told->state && now->serving == told->serving && now->read_only == told->read_only &&
                strcmp(now->state, told->state) == 0 && epoch_of(now) == epoch_of(told);
    if (same || !now->state) return false;
    bool led = told->state && strcmp(told->state, "leading") == 0, leads = strcmp(now->state, "leading") == 0;
    if (told->serving && !now->serving) {
        static const char reason[] = "it stopped serving";
        int64_t at_us = evidence.stopped_us ? evidence.stopped_us : now_us;
        if (!led) say(channel, EVENT_OBJECT(TRACE_LOST_LEADER, (reason, reason)), at_us, within_us);
        if (led || evidence.reports_sessions)
            say(channel, EVENT_OBJECT(TRACE_NOT_SERVING, (reason, reason)), at_us, within_us);
    }
    if (!told->state || strcmp(now->state, told->state) != 0)
        say(channel, EVENT_OBJECT(TRACE_STATE, (state, now->state)), now_us, within_us);
    if (now->read_only) say(channel, EVENT_OBJECT(TRACE_READ_ONLY, (zxid, now->zxid)), now_us, within_us);
    if (now->serving && leads && now->zxid >= 0 && evidence.accepted_us)
        say(channel, EVENT_OBJECT(TRACE_EPOCH, (epoch, epoch_of(now))), evidence.accepted_us, within_us);
    if (now->serving) {
        json_t *serving = EVENT_OBJECT(TRACE_SERVING, (state, now->state));
        if (now->zxid >= 0) FIELD_SET(serving, TRACE_SERVING, epoch, epoch_of(now));
        if (now->zxid >= 0) FIELD_SET(serving, TRACE_SERVING, zxid, now->zxid);
        say(channel, serving, now_us, within_us);
    }
    *told = *now;
    return true;
}

void adapter_status(struct bufferevent *channel, const struct apache_status *now, int64_t id)
{
    json_t *event =
        EVENT_OBJECT(TRACE_STATUS, (id, id), (state, now->state), (serving, now->serving), (read_only, now->read_only));
    const struct {
        const char *key;
        int64_t value;
    } counters[] = {{FIELD_KEY(TRACE_STATUS, zxid), now->zxid},
                    {FIELD_KEY(TRACE_STATUS, epoch), epoch_of(now)},
                    {"znodes", now->znodes},
                    {"connections", now->connections},
                    {"outstanding", now->outstanding},
                    {"sessions", now->sessions}};
    for (size_t i = 0; i < sizeof counters / sizeof *counters; i++)
        if (counters[i].value >= 0) json_object_set_new(event, counters[i].key, json_integer(counters[i].value));
    adapter_event(channel, event);
}
