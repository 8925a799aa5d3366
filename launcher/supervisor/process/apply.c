/* Applies the injected faults: sends control messages to the servers, and changes what the relays forward. */
#include "launcher/supervisor/process/apply.h"

#include <event2/bufferevent.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "launcher/cluster/admin_port.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/spawn.h"
#include "os/clock.h"

int64_t server_message(struct server *v, json_t *message)
{
    struct bytes line = {0};
    server_put_message(&line, v, message);
    if (v->channel) bufferevent_write(v->channel, line.data, line.len);
    bytes_free(&line);
    return v->last_message;
}

void server_message_fault(struct server *v, const struct fault *f, const json_t *request)
{
    json_t *message = injected_message(&v->of->faults, f, (size_t)(v - v->of->servers), true);
    if (f->act) f->act(message, request, clock_us());
    server_message(v, message);
}

void server_reset_clients(struct server *v)
{
    server_message_fault(v, fault_find("drop-clients"), NULL);
}

/* The control message for the link to another server; see server/faults/links.c. */
struct net_message {
    const char *cmd;
    int64_t peer;
    const char *in, *out;
    int64_t delay_us, jitter_us;
    bool abandon;
};

static json_t *net_message(const struct server *v, size_t peer, const struct link_state *l)
{
    return OBJECT(net_message, (cmd, "net"), (peer, v->of->servers[peer].member->id), (in, l->in_cut ? "cut" : "ok"),
                  (out, l->out_cut ? "cut" : "ok"), (delay_us, l->delay_us), (jitter_us, l->jitter_us),
                  (abandon, v->of->links.deposed[peer]));
}

/* Appends a message for each changed link and each changed fault. starts: the process of the server is new. */
static void put_faults(struct bytes *b, struct server *v, bool starts)
{
    struct supervisor *s = v->of;
    size_t self = (size_t)(v - s->servers);
    for (size_t i = 0; i < s->n; i++) {
        struct link_state l = links_between(&s->links, self, i), *told = &v->told[i];
        /* A server identifies a link by the id of the peer, and a new member can have the id of a removed one. */
        if (s->servers[i].member->membership == MEMBER_GONE) l = (struct link_state){0};
        bool same = l.in_cut == told->in_cut && l.out_cut == told->out_cut && l.delay_us == told->delay_us &&
                    l.jitter_us == told->jitter_us;
        if (i == self || same) continue;
        *told = l;
        server_put_message(b, v, net_message(v, i, &l));
    }
    for (size_t i = 0; fault_list[i]; i++) {
        json_t *message = injected_message(&s->faults, fault_list[i], self, false);
        if (message) server_put_message(b, v, message);
    }
    s->hooks->put_messages(b, v, starts);
}

void faults_apply(struct supervisor *s)
{
    injected_affect(&s->faults, &s->links);
    relays_apply(&s->relays);
    s->hooks->apply_faults(s);
    for (size_t i = 0; i < s->n; i++) {
        struct server *v = &s->servers[i];
        struct bytes lines = {0};
        if (!v->channel) continue;
        put_faults(&lines, v, false);
        if (lines.len) bufferevent_write(v->channel, lines.data, lines.len);
        bytes_free(&lines);
    }
}

/* Cuts the leader off first, so that it does not take part in the election. Then its followers lose their
 * connection. */
void server_depose(struct server *v)
{
    struct supervisor *s = v->of;
    size_t self = (size_t)(v - s->servers);
    s->links.deposed[self] = true;
    faults_apply(s);
    relays_abandon(&s->relays, self);
}

/* Followers connect to a leader without a relay, so they reset these connections. */
size_t server_reset_links(struct server *v)
{
    struct supervisor *s = v->of;
    size_t self = (size_t)(v - s->servers), n = relays_reset(&s->relays, self);
    for (size_t i = 0; i < s->n; i++) {
        struct server *other = &s->servers[i];
        struct link_state l = links_between(&s->links, i, self);
        if (i == self || !other->channel) continue;
        json_t *message = net_message(other, self, &l);
        FIELD_SET(message, net_message, abandon, true);
        server_message(other, message);
    }
    return n;
}

void depositions_end_iteration(struct supervisor *s)
{
    bool news = false;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i], *leader = leader_now(s);
        bool leads = v->state == SERVER_UP && v->view.serving && v->view.role == ROLE_LEADER && leader == v;
        if (!s->links.deposed[i] || leads) continue;
        s->links.deposed[i] = false;
        news = true;
    }
    if (news) faults_apply(s);
}

void faults_resend(struct server *v)
{
    memset(v->told, 0, sizeof v->told);
    injected_resend(&v->of->faults, (size_t)(v - v->of->servers));
    faults_apply(v->of);
}

bool faults_preload(struct server *v, int fd)
{
    struct bytes lines = {0};
    memset(v->told, 0, sizeof v->told);
    injected_exited(&v->of->faults, (size_t)(v - v->of->servers));
    v->last_message = v->view.answered; /* the previous process will not answer any more */
    if (!member_kind(v->member->engine)->speak &&
        admin_port_is_of_other(v->of->cluster, v->member, v->of->first_started))
        server_put_message(&lines, v, OBJECT(control_message, (cmd, "leave_admin_port")));
    put_faults(&lines, v, true);
    first_leader_put_message(&lines, v);
    bool written = !lines.len || spawn_preload(fd, lines.data, lines.len);
    bytes_free(&lines);
    return written;
}

bool messages_answered(const struct supervisor *s)
{
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->state == SERVER_UP && v->view.answered < v->last_message) return false;
    }
    return true;
}

void server_put_message(struct bytes *b, struct server *v, json_t *message)
{
    v->last_message = ++v->of->message_id;
    FIELD_SET(message, control_message, id, v->last_message);
    char *text = json_dumps(message, JSON_COMPACT);
    bytes_printf(b, "%s\n", text);
    free(text);
    json_decref(message);
}
