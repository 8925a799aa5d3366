/* The variants of `drop-clients` and `slow-clients` that follow one client (cluster/faults/common/one_client.h).
 *
 * The operation has two steps. First it asks all running servers for their sessions, and the leader for the owner of
 * the path. The system names the process of each connection. Then the operation injects the fault into all targets.
 * This includes servers that are down, because the client may reach them after their restart. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/faults/common/one_client.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/supervisor/services/services.h"
#include "launcher/system/platform.h"
#include "launcher/system/sandbox.h"
#include "launcher/system/text.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"

/* A connection that has a session. */
struct connected {
    int64_t session;
    size_t server; /* index */
    struct tcp_client tcp;
};

struct following {
    pid_t pid; /* of --client, converted if the command runs in a sandbox; 0: none */
    json_t *request;
    bool injected;
    int64_t session; /* of --session or --owner; 0 with --client, and until the leader has answered */
    char *znode;     /* the ephemeral znode that makes the session the owner, or NULL */
    struct connected *all;
    size_t n;
    size_t listing; /* index of the server whose connections are being added */
};

static struct following *following(const struct op *o)
{
    return o->state;
}

/* --- finding the client --- */

static void add_connection(struct op *o, int64_t session, uint16_t port)
{
    struct following *f = following(o);
    uint16_t server_port = o->supervisor->servers[f->listing].member->client_port;
    f->all = xrealloc(f->all, (f->n + 1) * sizeof *f->all);
    f->all[f->n++] = (struct connected){session, f->listing, {.port = port, .server_port = server_port}};
}

/* A relay cannot read the session of a connection with TLS, so it is 0. */
static bool add_relayed(void *op, struct client_identity *id)
{
    add_connection(op, id->session, id->port);
    return false;
}

static void take_answer(struct op *o, const json_t *answer)
{
    struct following *f = following(o);
    int64_t id = FIELD_OR(answer, TRACE_ANSWER, id, -1), session;
    const struct server *v = server_by_id(o->supervisor, event_sid(answer));
    if (id < o->messages.first || id > o->messages.last || !v) return;
    if (*FIELD(answer, TRACE_ANSWER, error)) op_on_answer(o, answer);
    if (*FIELD(answer, TRACE_ANSWER, znode) && parse_session(FIELD_TEXT(answer, TRACE_ANSWER, session), &f->session))
        f->znode = xstrdup(FIELD(answer, TRACE_ANSWER, znode));
    const json_t *sessions = FIELD(answer, TRACE_ANSWER, sessions);
    f->listing = (size_t)(v - o->supervisor->servers);
    for (size_t i = 0; i < json_array_size(sessions); i++) {
        const json_t *pair = json_array_get(sessions, i);
        const char *text = json_string_value(json_array_get(pair, 0));
        if (text && parse_session(text, &session))
            add_connection(o, session, (uint16_t)json_integer_value(json_array_get(pair, 1)));
    }
}

static int by_ports(const void *a, const void *b)
{
    const struct tcp_client *x = a, *y = b;
    return x->port != y->port ? x->port - y->port : x->server_port - y->server_port;
}

/* Adds the connections of the relays, and names the process of each connection. */
static void complete_connections(struct op *o)
{
    struct following *f = following(o);
    for (f->listing = 0; f->listing < o->supervisor->n; f->listing++)
        relays_each_client(&o->supervisor->relays, f->listing, add_relayed, o);
    struct tcp_client *named = xcalloc(f->n + 1, sizeof *named);
    for (size_t i = 0; i < f->n; i++) named[i] = f->all[i].tcp;
    platform_name_clients(named, f->n);
    qsort(named, f->n, sizeof *named, by_ports);
    for (size_t i = 0; i < f->n; i++)
        f->all[i].tcp = *(const struct tcp_client *)bsearch(&f->all[i].tcp, named, f->n, sizeof *named, by_ports);
    free(named);
}

/* Returns true if the request names the client of this connection. */
static bool is_named(const struct following *f, const struct connected *c)
{
    return f->session ? c->session == f->session : f->pid && c->tcp.pid == f->pid;
}

/* Returns a connection of the client, or NULL. A connection whose process is known is preferred, because the client may
 * have closed the others. */
static const struct connected *find_named(const struct following *f)
{
    const struct connected *found = NULL;
    for (size_t i = 0; i < f->n; i++)
        if (is_named(f, &f->all[i]) && (!found || f->all[i].tcp.pid)) found = &f->all[i];
    return found;
}

/* Replaces a process without a connection, such as a start script, by its descendant that has one. Returns NULL, or an
 * error message that the caller frees. */
static char *choose_descendant(struct following *f)
{
    if (f->pid <= 1 || find_named(f)) return NULL;

    pid_t *all = NULL, chosen = 0, other = 0;
    size_t n = platform_descendants(f->pid, &all);
    for (size_t i = 0; i < n; i++) {
        if (find_named(&(struct following){.pid = all[i], .all = f->all, .n = f->n})) {
            other = chosen;
            chosen = all[i];
        }
    }
    free(all);

    if (other)
        return xasprintf("several descendants of the process have connections, such as %ld and %ld; select one of them",
                         (long)other, (long)chosen);
    if (chosen) f->pid = chosen;
    return NULL;
}

/* Returns the sessions of the named client, or the other sessions of a process; a new reference. */
static json_t *sessions_of(const struct following *f, bool named, pid_t pid)
{
    json_t *all = json_array();
    for (size_t i = 0; i < f->n; i++) {
        const struct connected *c = &f->all[i];
        if (c->session && is_named(f, c) == named && (named || (pid && c->tcp.pid == pid)))
            json_array_append_new(all, hex_json(c->session));
    }
    return all;
}

/* Returns "chosen" for the request, a new reference. If the process has too many other sessions to spare them, the
 * fault follows only the session. */
static json_t *chosen_json(const struct following *f, const struct tcp_client *tcp)
{
    json_t *name = word_json(tcp->name), *spared = sessions_of(f, false, tcp->pid), *chosen = json_object();
    const char *program = json_string_value(name);
    uint64_t session = (uint64_t)f->session;
    long pid = (long)tcp->pid;

    struct bytes client = {0};
    if (session) bytes_printf(&client, "session 0x%" PRIx64, session);
    if (session && pid) bytes_printf(&client, " (%s, pid %ld)", program, pid);
    if (!session) bytes_printf(&client, "process %ld (%s)", pid, program);
    FIELD_SET(chosen, status_client, client, bytes_text(&client));
    bytes_free(&client);

    if (session) FIELD_SET(chosen, status_client, session, f->session);
    if (pid && json_array_size(spared) <= SPARED_MOST) {
        FIELD_SET(chosen, status_client, pid, pid);
        FIELD_SET(chosen, status_client, spared, json_incref(spared));
    }
    json_decref(spared);
    json_decref(name);
    return chosen;
}

/* Returns the stored fault of this verb that follows the named client already, or NULL. Such a client may have no
 * connection. */
static json_t *followed_already(const struct op *o)
{
    const struct following *f = following(o);
    for (size_t server = 0; server < o->supervisor->n; server++) {
        const json_t *list = json_object_get(o->supervisor->faults.faults[server], o->fault->clients_field);
        for (size_t i = 0; i < json_array_size(list); i++) {
            const struct chosen_client rule = one_client_rule(json_array_get(list, i));
            if (rule.session == f->session && (f->session || (f->pid && rule.pid == f->pid)))
                return json_array_get(list, i);
        }
    }
    return NULL;
}

/* Adds "chosen" to the request. Returns false if there is no such client. */
static bool choose(struct op *o)
{
    static const char *const keys[] = {FIELD_KEY(status_client, client), FIELD_KEY(status_client, session),
                                       FIELD_KEY(status_client, pid), FIELD_KEY(status_client, spared)};
    struct following *f = following(o);
    const struct connected *c = find_named(f);
    const json_t *former = followed_already(o);
    if (!c && !former) return false;
    json_t *chosen = former ? json_object() : chosen_json(f, &c->tcp);
    for (size_t i = 0; former && i < sizeof keys / sizeof *keys; i++)
        json_object_set(chosen, keys[i], json_object_get(former, keys[i]));
    FIELD_SET(f->request, clients_request, chosen, chosen);
    return true;
}

/* Returns why the fault cannot be injected, or NULL. The caller frees the text. */
static char *refusal(struct op *o)
{
    struct following *f = following(o);
    if (*FIELD(f->request, clients_request, owner) && !f->session)
        return xstrdup("the leader exited before it answered the command");
    if (!f->session && platform_clients_problem())
        return xasprintf("cannot find process %" PRId64
                         ": %s; select the client by its session, and list the sessions: %s",
                         FIELD(f->request, clients_request, pid), platform_clients_problem(), op_advise(o, "sessions"));
    char *ambiguity = followed_already(o) ? NULL : choose_descendant(f);
    if (ambiguity) return ambiguity;
    if (!choose(o))
        return f->session ? xasprintf("no client with the session 0x%" PRIx64 " is connected; list the clients: %s",
                                      (uint64_t)f->session, op_advise(o, "sessions"))
                          : xasprintf("process %" PRId64 " has no connection to a server, or the operating system does "
                                      "not show the connection; list the clients: %s",
                                      FIELD(f->request, clients_request, pid), op_advise(o, "sessions"));
    for (size_t i = 0; i < o->supervisor->n && !followed_already(o); i++)
        if (json_array_size(json_object_get(o->supervisor->faults.faults[i], o->fault->clients_field)) >= CHOSEN_MOST)
            return xasprintf("`%s` already affects %d individually selected clients, which is the limit; remove these "
                             "faults first: %s",
                             o->name, CHOSEN_MOST, op_advise(o, "heal"));
    return NULL;
}

/* --- the fault --- */

static bool is_chosen(void *rule, struct client_identity *id)
{
    return chosen_client_has(rule, id);
}

/* Resets the connections of the client to the targets. */
static void reset_connections(struct op *o, json_t *chosen)
{
    const struct following *f = following(o);
    struct chosen_client rule = one_client_rule(chosen);
    int64_t now_us = clock_us();
    for (size_t i = 0; i < o->supervisor->n; i++) {
        if (!o->target[i] || !o->supervisor->servers[i].channel) continue;
        json_t *message = OBJECT(control_message, (cmd, "reset-client"));
        json_object_update(message, chosen);
        one_client_limit_reset(message, f->request, now_us);
        server_message(&o->supervisor->servers[i], message);
        relays_each_client(&o->supervisor->relays, i, is_chosen, &rule);
    }
    chosen_client_clear(&rule);
    int64_t dropped = 0;
    for (size_t i = 0; i < f->n; i++) dropped += o->target[f->all[i].server] && is_named(f, &f->all[i]);
    FIELD_SET(o->fields, result_line, dropped, dropped);
}

/* Returns what the user may not expect, or NULL. The caller frees the text. */
static char *note_text(const struct following *f, const json_t *chosen)
{
    struct bytes b = {0};
    size_t spared = json_array_size(FIELD(chosen, status_client, spared));
    if (f->znode) bytes_printf(&b, "the client owns %s\n", f->znode);
    if (spared)
        bytes_printf(&b, "not affected: %zu other session%s of the client's process\n", spared,
                     plural((int64_t)spared));
    if (!FIELD_HAS(chosen, status_client, pid))
        bytes_printf(&b,
                     "the fault will not affect later sessions of this client: either the client's process is unknown, "
                     "or that process has more than %d other sessions\n",
                     SPARED_MOST);
    if (b.len == 0) return NULL;
    b.len--; /* the last newline */
    return bytes_text(&b);
}

static void inject(struct op *o)
{
    struct following *f = following(o);
    json_t *chosen = FIELD(f->request, clients_request, chosen);
    char *who = op_targets_text(o);
    struct bytes headline = {0};
    json_t *sessions = sessions_of(f, true, 0);
    FIELD_SET(o->fields, result_line, sessions, sessions);
    o->note = note_text(f, chosen);
    op_inject(o, f->request);
    fault_headline(&headline, o->fault, who, f->request);
    op_headline_of_client(o, bytes_text(&headline), sessions);
    o->messages.first = o->supervisor->message_id + 1;
    faults_apply(o->supervisor);
    if (o->fault->act && !FIELD(f->request, drop_clients_request, cut)) reset_connections(o, chosen);
    o->messages.last = o->supervisor->message_id;
    ending_plan(o, FIELD(f->request, any_request, for_ms), FIELD(chosen, status_client, client));
    bytes_free(&headline);
    free(who);
}

/* --- the operation --- */

/* The control message that asks for the owner of a znode. */
struct owner_message {
    const char *cmd;
    json_t *owner;
};

static bool begin_following(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct following *f = following(o);
    struct server *leader = leader_now(s);
    const char *owner = FIELD(request, clients_request, owner);
    if (!op_begin_targets(o, request)) return false;
    if (*owner && !leader) {
        op_refuse(o, EXIT_REFUSED,
                  xasprintf("--owner needs a leader, and there is none now; wait for the election: %s",
                            op_advise(o, "wait leader")));
        return false;
    }
    const char *name = FIELD_OR(request, clients_request, service, NULL);
    const struct service *service = name ? service_named(s, name) : NULL;
    if (name && !service) return op_refuse(o, EXIT_REFUSED, service_missing(s, name));

    f->request = json_deep_copy(request);
    f->pid = sandbox_outer_pid(FIELD(request, clients_request, pid_space), (pid_t)FIELD(request, clients_request, pid));
    if (service) f->pid = service->keeper_pid; /* all processes of the service descend from it */
    if (service) FIELD_SET(f->request, clients_request, pid, service->pid);
    if (!parse_session(FIELD_TEXT(request, clients_request, session), &f->session)) f->session = 0;
    o->messages.first = s->message_id + 1;
    for (size_t i = 0; i < s->n; i++)
        if (s->servers[i].state == SERVER_UP)
            server_message(&s->servers[i], OBJECT(control_message, (cmd, "sessions")));
    if (*owner) server_message(leader, OBJECT(owner_message, (cmd, "owner"), (owner, text_hex_json(owner))));
    o->messages.last = s->message_id;
    return true;
}

static bool following_done(struct op *o)
{
    struct following *f = following(o);
    if (!messages_answered(o->supervisor)) return false;
    if (o->error) return true;
    if (f->injected) {
        o->outcome = OUTCOME_DONE;
        return true;
    }
    complete_connections(o);
    if ((o->error = refusal(o))) {
        o->exit_code = EXIT_REFUSED;
        return true;
    }
    f->injected = true;
    inject(o);
    supervisor_end_iteration_soon(o->supervisor); /* if no message was needed, no answer causes another iteration */
    return false;
}

static void following_drop(struct op *o)
{
    json_decref(following(o)->request);
    free(following(o)->znode);
    free(following(o)->all);
}

#define OP_FOLLOWING                                                                                                   \
    .flags = VERB_REPORT | VERB_REVERTS, .state_size = sizeof(struct following), .on_answer = take_answer,             \
    .drop = following_drop, .takes = one_client_is_named
const struct op_type client_ops[] = {{"drop-clients", begin_following, following_done, OP_FOLLOWING},
                                     {"slow-clients", begin_following, following_done, OP_FOLLOWING},
                                     {0}};
