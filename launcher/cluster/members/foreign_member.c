/* Polls a server that another program started. */
#include "launcher/cluster/members/foreign_member.h"

#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/cluster/members/fourletter.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* SOON_US: time after a change in which further changes are likely. COUNT_US: interval of `mntr`. */
enum { FRESH_US = 1000 * 1000, SOON_US = 10 * 1000 * 1000, COUNT_US = 10 * 1000 * 1000, ANSWER_WITHIN_MS = 2000 };

/* Tried in this order until one is allowed. All versions allow `srvr` by default. */
static const char *const state_words[] = {"srvr", "stat", "mntr"};
enum { STATE_WORDS = sizeof state_words / sizeof *state_words };

/* Part of zkserver's version that Apache ZooKeeper's does not contain. */
#define OWN_VERSION "-pseudo-cluster-"

enum member_reach { REACH_UNKNOWN, REACH_ANSWERS, REACH_NONE };

struct foreign {
    struct member_adapter member_adapter;
    struct event_base *base;
    const struct member *member;
    struct adapter_host host;
    struct bufferevent *channel; /* connection to the supervisor */
    struct fourletter *asking;   /* the pending request to the server, or NULL */
    struct event *again;
    enum member_reach reach;
    size_t word;    /* index in state_words of the word that works */
    bool counting;  /* the pending request is `mntr`, for the counters */
    bool no_counts; /* the server does not allow `mntr` */
    bool doubted;   /* it closed a connection without a response */
    struct apache_status now, told;
    /* Id of the status request that is waiting for a result, or 0 */
    int64_t status_id;
    int64_t asked_us, answered_us, changed_us, counted_us; /* asked_us: when the last request ended */
    const char *engine;
    char version[64];
};

/* --- results --- */

/* Returns the age limit in microseconds of a change that was just detected: the time since the previous request. */
static int64_t within(const struct foreign *f)
{
    return f->asked_us ? clock_us() - f->asked_us : 0;
}

static void lost(struct foreign *f, const char *reason)
{
    if (f->reach == REACH_NONE) return;
    f->reach = REACH_NONE;
    f->doubted = false;
    f->changed_us = clock_us();
    adapter_event(f->channel, EVENT_OBJECT(TRACE_UNREACHABLE, (reason, reason), (within_us, within(f))));
    f->told = (struct apache_status){0};
}

/* Stores the version. Returns true if it has changed. A server that does not serve reports no version. */
static bool take_version(struct foreign *f, const char *text)
{
    char version[sizeof f->version];
    foreign_version(text, version);
    if (!*version || strcmp(version, f->version) == 0) return false;
    memcpy(f->version, version, sizeof version);
    f->engine = foreign_engine(text);
    return true;
}

static void send_ready(struct foreign *f)
{
    const char *event = trace_name(f->reach == REACH_NONE ? TRACE_REACHABLE : TRACE_READY);
    adapter_event(f->channel, OBJECT(TRACE_REACHABLE, (fact, event), (engine, f->engine), (version, f->version),
                                     (within_us, within(f))));
}

static void take_state(struct foreign *f, const char *text)
{
    f->doubted = false;
    struct apache_status s = {.state = "looking",
                              .zxid = -1,
                              .znodes = -1,
                              .connections = -1,
                              .outstanding = -1,
                              .sessions = f->answered_us ? f->now.sessions : -1};
    if (!apache_srvr(text, &s) && !apache_mntr(text, &s)) {
        lost(f, FOREIGN_NO_ANSWER);
        return;
    }
    bool renewed = take_version(f, text);
    f->now = s;
    if (f->reach != REACH_ANSWERS || renewed) send_ready(f);
    f->reach = REACH_ANSWERS;
    const struct adapter_evidence evidence = {.within_us = within(f), .accepted_us = clock_us()};
    if (adapter_changes(f->channel, &f->now, &f->told, evidence)) f->changed_us = clock_us();
    f->answered_us = clock_us();
}

/* `mntr` is needed only for the number of sessions, so it is sent rarely. */
static bool needs_counts(const struct foreign *f)
{
    return f->reach == REACH_ANSWERS && f->now.serving && !f->no_counts && clock_us() - f->counted_us >= COUNT_US;
}

static void take_counts(struct foreign *f, const char *text)
{
    struct apache_status counts = f->now;
    f->counted_us = clock_us();
    if (apache_mntr(text, &counts)) f->now.sessions = counts.sessions;
}

static void answer_status(struct foreign *f)
{
    if (f->reach == REACH_ANSWERS) adapter_status(f->channel, &f->now, f->status_id);
    f->status_id = 0;
}

/* --- polling --- */

static void on_answer(void *arg, const struct fourletter_answer *a);

static void ask(struct foreign *f, bool counting)
{
    const struct member *m = f->member;
    event_del(f->again);
    f->counting = counting;
    f->asking = fourletter_send(f->base, NULL, m->client_host, m->client_port, counting ? "mntr" : state_words[f->word],
                                ANSWER_WITHIN_MS, on_answer, f);
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    ask(arg, false);
}

static void asked(struct foreign *f)
{
    f->asked_us = clock_us();
    bool soon = f->asked_us - f->changed_us < SOON_US || f->host.hurried(f->host.arg);
    int ms = soon ? FOREIGN_SOON_MS : FOREIGN_EVERY_MS;
    struct timeval wait = {ms / 1000, ms % 1000 * 1000};
    event_add(f->again, &wait);
}

static void on_answer(void *arg, const struct fourletter_answer *a)
{
    struct foreign *f = arg;
    f->asking = NULL;
    if (f->counting) {
        if (a->not_allowed) f->no_counts = true;
        if (a->text) take_counts(f, a->text);
    } else if (a->not_allowed && f->word + 1 < STATE_WORDS) {
        f->word++;
        ask(f, false);
        return;
    } else if (a->not_allowed) {
        f->word = 0;
        lost(f, FOREIGN_NO_WORD);
    } else if (a->broke && f->reach == REACH_ANSWERS && !f->doubted) {
        f->doubted = true; /* the next response shows whether the server is down */
        f->changed_us = clock_us();
    } else if (a->problem) {
        lost(f, a->problem);
    } else {
        take_state(f, a->text);
        if (needs_counts(f)) {
            ask(f, true);
            return;
        }
    }
    if (f->status_id) answer_status(f);
    asked(f);
}

/* --- control messages --- */

static void take_order(void *arg, const json_t *order)
{
    struct foreign *f = arg;
    int64_t id = FIELD(order, control_message, id);
    if (strcmp(FIELD(order, control_message, cmd), "status") != 0) {
        adapter_event(f->channel, EVENT_OBJECT(TRACE_ANSWER, (id, id), (error, "it is attached read-only")));
        return;
    }
    f->status_id = id;
    if (clock_us() - f->answered_us < FRESH_US)
        answer_status(f);
    else if (!f->asking)
        ask(f, false);
}

static void on_order(struct bufferevent *channel, void *arg)
{
    adapter_messages(channel, take_order, arg);
}

/* --- public functions --- */

static void end(struct member_adapter *member_adapter)
{
    struct foreign *f = (struct foreign *)member_adapter;
    fourletter_cancel(f->asking);
    event_free(f->again);
    bufferevent_free(f->channel);
    free(f);
}

static struct member_adapter *speak(struct event_base *base, int fd, const struct member *m,
                                    const struct adapter_host *host)
{
    struct foreign *f = xcalloc(1, sizeof *f);
    *f = (struct foreign){.member_adapter = {end}, .base = base, .member = m, .host = *host, .engine = ""};
    f->channel = adapter_channel(base, fd, on_order, f);
    f->again = evtimer_new(base, on_again, f);
    ask(f, false);
    return &f->member_adapter;
}

const struct member_kind foreign_member = {.title = "an attached server", .speak = speak};

const char *foreign_engine(const char *text)
{
    return strstr(text, OWN_VERSION) ? "zkserver" : "apache";
}

/* Examples: "3.8.0-pseudo-cluster-0.1.0", "3.5.3-beta-<commit>", "3.8.0-<commit>". The commit is removed. */
void foreign_version(const char *text, char version[64])
{
    static const char *const labels[] = {"Zookeeper version: ", "zk_version\t"};
    const char *at = NULL;
    for (size_t i = 0; !at && i < 2; i++)
        if ((at = strstr(text, labels[i]))) at += strlen(labels[i]);
    *version = '\0';
    if (!at) return;
    size_t len = strcspn(at, ", \n");
    const char *own = strstr(at, OWN_VERSION);
    if (own && own < at + len) {
        own += strlen(OWN_VERSION);
        len -= (size_t)(own - at);
        at = own;
    } else {
        size_t number = strcspn(at, "-, \n");
        bool early = strncmp(at + number, "-alpha", 6) == 0 || strncmp(at + number, "-beta", 5) == 0;
        len = early ? number + 1 + strcspn(at + number + 1, "-, \n") : number;
    }
    snprintf(version, 64, "%.*s", (int)(len < 63 ? len : 63), at);
}
