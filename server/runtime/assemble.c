/* Creates the core and the network from the configuration. */
#include <inttypes.h>

#include "os/clock.h"
#include "runtime/log.h"
#include "runtime/server_private.h"

void assemble_core(struct zkserver *s, uint64_t seed)
{
    struct core_config *c = &s->conf->core;
    c->outstanding_max = members_outstanding_max(s->conf);
    c->restored = false;
    c->counter_marks = s->supervision != NULL;
    c->seed = seed;
    s->core = core_new(c);
}

/* --- callbacks of the network --- */

static void stepped(void *arg, const struct event *e, const struct update *u)
{
    struct zkserver *s = arg;
    s->supervision->stepped(s->supervision, e, u);
}

static enum net_word answer_word(void *arg, int64_t asker, struct slice bytes, struct bytes *answer)
{
    struct zkserver *s = arg;
    return admin_word(s->admin, asker, bytes, answer);
}

/* Logs at most ten rejected peers per second, because there may be thousands. */
static void peer_rejected(void *arg, enum link_kind kind, int64_t id, enum reason reason, const struct address *from)
{
    enum { LINES = 10, SECOND_US = 1000000 };
    struct zkserver *s = arg;
    char text[ADDRESS_TEXT_MAX];
    struct trace_event f = TRACE_EVENT(clock_us(), TRACE_PEER_REJECTED, .link = kind, .id = id, .reason = reason);
    if (f.at_us - s->offended_us > SECOND_US) {
        if (s->offences > LINES)
            log_line(LOG_WARN_LINE, "%" PRId64 " more rejected peers or clients", s->offences - LINES);
        s->offended_us = f.at_us;
        s->offences = 0;
    }
    if (s->offences++ >= LINES) return;
    if (s->supervision) s->supervision->event(s->supervision, &f);
    bytes_clear(&s->text);
    trace_text(&s->text, &f);
    log_line(LOG_WARN_LINE, "%.*s from=%s", SLICE_ARG(bytes_slice(&s->text)), address_text(from, text));
}

static void pass_event(void *arg, const struct trace_event *e)
{
    struct zkserver *s = arg;
    if (e->kind == TRACE_CLIENT_REFUSED)
        refusal_report(s, e);
    else if (s->supervision)
        s->supervision->event(s->supervision, e);
}

static void trouble(void *arg, const char *text)
{
    (void)arg;
    log_line(LOG_WARN_LINE, "%s", text);
}

void assemble_net(struct zkserver *s, uint64_t seed)
{
    const struct conf *c = s->conf;
    const struct net_config config = {
        .loop = s->loop,
        .core = s->core,
        .tls = s->security.tls,
        .quorum_accept = s->security.quorum_accept,
        .quorum_connect = s->security.quorum_connect,
        .sasl = s->security.sasl,
        .quorum_sasl_accept = s->security.quorum_sasl_accept,
        .quorum_sasl_connect = s->security.quorum_sasl_connect,
        .quorum_sasl_asks = s->security.quorum_sasl_asks,
        .quorum_hosts = (const char *const *)s->security.quorum_hosts,
        .reuse_port = s->supervision != NULL,
        .seed = seed,
        .arg = s,
        .word = answer_word,
        .peer_rejected = peer_rejected,
        .event = pass_event,
        .trouble = trouble,
    };
    s->net = net_new(c, &config);
    s->hosts_observers = false;
    members_connect(s);
    if (s->supervision) *net_stepper(s->net) = (struct stepper){.stepped = stepped, .arg = s};
    s->admin_state = (struct admin_state){.conf = c,
                                          .auth = &c->core.auth,
                                          .core = s->core,
                                          .net = s->net,
                                          .loop = s->loop,
                                          .store = s->store,
                                          .started_us = clock_us(),
                                          .trace_mask = TRACE_MASK_USUAL,
                                          .snapshot_zxid = -1,
                                          .snapshot_s = -1};
}
