/* Polls Apache ZooKeeper with four-letter words, reads its log, and reports changes of its state as events. */
#include "launcher/cluster/apache/apache_member.h"

#include <errno.h>
#include <event2/buffer.h>
#include <event2/bufferevent.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/share.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/apache/apache_expire.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/apache/apache_reconfig.h"
#include "launcher/cluster/apache/apache_steps.h"
#include "launcher/cluster/apache/apache_tail.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/cluster/members/fourletter.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/network/relayed_sessions.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/view.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "wire/proto.h"

enum { ASK_SOON_US = 5000, ASK_LATER_US = 100 * 1000, FRESH_US = 1000 * 1000, ANSWER_WITHIN_MS = 2000 };

struct apache {
    struct member_adapter member_adapter;
    struct event_base *base;
    const struct member *member;
    struct adapter_host host;
    struct apache_expiry *expiry; /* the operation that answers the control message expiry_id, or NULL */
    int64_t expiry_id;
    int64_t expiry_began_us;
    bool expiry_closes;               /* that message has the field `close` */
    struct apache_reconfig *reconfig; /* the operation that answers the control message reconfig_id, or NULL */
    int64_t reconfig_id;
    struct stat conf_file; /* its configuration file when the list of members was read last */
    int64_t members_version;
    int voters;
    struct apache_tail *log;
    struct relayed_sessions *sessions; /* NULL if the relay cannot report all of them */
    struct apache_steps *steps;
    size_t n_detours;            /* number of detours that its process has */
    struct bufferevent *channel; /* connection to the supervisor */
    struct fourletter *asking;   /* the pending request to the server, or NULL */
    const char *word;            /* the four-letter word that was sent */
    struct event *again;
    struct apache_status now, told;
    struct apache_status compared; /* the counters at the last check of its digest */
    bool differs;                  /* the last check found that its data differ from the leader's */
    int64_t status_id;             /* id of the status request that is waiting for a result, or 0 */
    int64_t answered_us;
    int64_t waited_us;  /* since when a change has been expected */
    int64_t counted_us; /* time of the last `mntr`, which is more expensive than `srvr` and therefore sent less often */
    bool ready;         /* it has accepted a connection */
    int release;        /* for example 30906 for 3.9.6; 0: unknown */
    bool has_fault[CERTIFICATE_USES]; /* an injected fault has replaced its certificate */
};

/* --- members --- */

/* Returns true if the server has the role that the list gives it. A new observer reconnects to the leader after it has
 * written the list. */
static bool has_role(const struct apache *a, const struct membership_server *self)
{
    return !self || !self->observer || (a->now.serving && strcmp(a->now.state, "observing") == 0);
}

static int count_voters(const struct membership *list)
{
    int voters = 0;
    for (size_t i = 0; i < list->n_servers; i++) voters += !list->servers[i].observer;
    return voters;
}

static void tell_members(struct apache *a, const struct membership *list, const struct membership_server *self)
{
    int voters = count_voters(list), observers = (int)list->n_servers - voters;
    bool leads = a->now.serving && strcmp(a->now.state, "leading") == 0 && self && !self->observer;
    int unnamed = a->member->id == 0 || membership_find(list, 0) ? NO_SERVER : 0;
    adapter_event(a->channel, EVENT_OBJECT(TRACE_RECONFIGURED, (version, list->version), (voters, voters),
                                           (observers, observers), (leader, leads ? a->member->id : unnamed)));
}

/* Takes a newer list of members, and reports it if `tell`. Returns false if this is too early. */
static bool take_members(struct apache *a, const struct membership *list, bool tell)
{
    const struct membership_server *self = membership_find(list, a->member->id);
    if (list->version <= a->members_version) return true;
    if (tell && !has_role(a, self)) return false;
    if (tell) tell_members(a, list, self);
    a->members_version = list->version;
    a->voters = count_voters(list);
    return true;
}

static const char *conf_path(const struct member *m)
{
    return m->run_cfg ? m->run_cfg : m->cfg;
}

/* Reads the list of members if the server has rewritten its configuration file. Gives the process the detours to new
 * members. */
static void follow_members(struct apache *a, bool tell)
{
    const struct member *m = a->member;
    struct conf conf;
    struct stat now;
    if (m->n_detours > a->n_detours) apache_clock_add_detours(m, a->n_detours);
    a->n_detours = m->n_detours;
    if (!m->reconfigures || stat(conf_path(m), &now) != 0) return;
    if (now.st_ino == a->conf_file.st_ino && now.st_mtime == a->conf_file.st_mtime &&
        now.st_size == a->conf_file.st_size)
        return;
    if (start_place_read(&m->place, &conf, conf_path(m), NULL) == 0 && take_members(a, &conf.membership, tell))
        a->conf_file = now;
    conf_free(&conf);
}

/* --- responses --- */

static const char *state_of(const char *mode)
{
    static const struct {
        const char *mode, *state;
    } modes[] = {{"leader", "leading"},
                 {"follower", "following"},
                 {"observer", "observing"},
                 {"standalone", "leading"},
                 {"read-only", "looking"}};
    for (size_t i = 0; i < sizeof modes / sizeof *modes; i++) {
        if (strncmp(mode, modes[i].mode, strlen(modes[i].mode)) == 0) return modes[i].state;
    }
    return NULL;
}

/* Returns the text after label at the beginning of a line, or NULL. */
static const char *text_after(const char *text, const char *label)
{
    for (const char *line = text; line && *line; line = strchr(line, '\n') ? strchr(line, '\n') + 1 : NULL) {
        if (strncmp(line, label, strlen(label)) == 0) return line + strlen(label);
    }
    return NULL;
}

static void take_number(const char *text, const char *label, int64_t *v)
{
    const char *p = text_after(text, label);
    if (p) *v = (int64_t)strtoull(p, NULL, 0);
}

static bool take_mode(const char *mode, struct apache_status *s)
{
    const char *state = mode ? state_of(mode) : NULL;
    if (!state) return false;
    s->read_only = strcmp(state, "looking") == 0;
    s->serving = !s->read_only;
    s->state = state;
    return true;
}

/* Reads "Zookeeper version: 3.9.6-..."; returns 0 if there is none. */
static int release_of(const char *text)
{
    int major, minor, patch;
    const char *version = text_after(text, "Zookeeper version: ");
    if (!version || sscanf(version, "%d.%d.%d", &major, &minor, &patch) != 3) return 0;
    return major * 10000 + minor * 100 + patch;
}

bool apache_srvr(const char *text, struct apache_status *s)
{
    if (strstr(text, "not currently serving requests")) {
        s->serving = s->read_only = false;
        s->state = "looking";
        return true;
    }
    if (!take_mode(text_after(text, "Mode: "), s)) return false;
    take_number(text, "Zxid: ", &s->zxid);
    take_number(text, "Node count: ", &s->znodes);
    take_number(text, "Connections: ", &s->connections);
    take_number(text, "Outstanding: ", &s->outstanding);
    return true;
}

bool apache_mntr(const char *text, struct apache_status *s)
{
    if (!take_mode(text_after(text, "zk_server_state\t"), s)) return false;
    take_number(text, "zk_znode_count\t", &s->znodes);
    take_number(text, "zk_num_alive_connections\t", &s->connections);
    take_number(text, "zk_outstanding_requests\t", &s->outstanding);
    take_number(text, "zk_global_sessions\t", &s->sessions);
    take_number(text, "zk_digest_mismatches_count\t", &s->mismatches);
    return true;
}

/* --- polling --- */

/* Returns the server's own address, not that of its relay, because the supervisor must reach it even if its clients are
 * refused. */
static const char *host_of(const struct apache *a)
{
    return a->member->inner_port ? "127.0.0.1" : reachable_host(a->member->client_host);
}

static uint16_t port_of(const struct apache *a)
{
    return a->member->inner_port ? a->member->inner_port : a->member->client_port;
}

/* Schedules the next request. While a change is expected, the interval is 1 % of the time waited so far, at least 5 ms.
 * So the time of the change is known precisely enough, and the JVM is not slowed down while it starts or elects a
 * leader. */
static void asked(struct apache *a)
{
    int64_t now = clock_us();
    bool soon = !a->now.serving || a->host.hurried(a->host.arg);
    if (!soon) a->waited_us = now;
    int64_t wait = soon ? (now - a->waited_us) / 100 : ASK_LATER_US;
    if (wait < ASK_SOON_US) wait = ASK_SOON_US;
    if (wait > ASK_LATER_US) wait = ASK_LATER_US;
    event_add(a->again, &(struct timeval){.tv_usec = (suseconds_t)wait});
}

static void answered(struct apache *a, const char *text);

static void on_answer(void *arg, const struct fourletter_answer *answer)
{
    struct apache *a = arg;
    a->asking = NULL;
    if (!a->ready && (answer->text || answer->broke)) {
        adapter_event(a->channel, OBJECT(TRACE_READY, (fact, trace_name(TRACE_READY))));
        a->ready = true;
    }
    apache_tail_read(a->log, a->channel, a->voters);
    if (answer->text)
        answered(a, answer->text);
    else
        asked(a);
}

static void ask(struct apache *a, const char *word)
{
    event_del(a->again);
    a->word = word;
    a->asking = fourletter_send(a->base, NULL, host_of(a), port_of(a), word, ANSWER_WITHIN_MS, on_answer, a);
}

static void on_again(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    ask(arg, "srvr");
}

/* Reports when the server's data start to differ from the leader's: each further transaction is then a digest mismatch.
 * Apache ZooKeeper also counts a few mismatches without a difference (docs/apache/protocol.md), but far fewer than
 * transactions. */
static void compare_data(struct apache *a)
{
    int64_t more = a->now.mismatches - a->compared.mismatches, done = a->now.zxid - a->compared.zxid;
    bool same_epoch = a->now.zxid >> 32 == a->compared.zxid >> 32;
    if (same_epoch && done == 0) return;
    bool differs = same_epoch && more > 0 && 2 * more >= done;
    if (differs && !a->differs) {
        adapter_event(a->channel, EVENT_OBJECT(TRACE_DIGEST_MISMATCH, (zxid, a->now.zxid)));
    }
    a->differs = differs;
    a->compared = a->now;
}

static void answer_status(struct apache *a)
{
    adapter_status(a->channel, &a->now, a->status_id);
    a->status_id = 0;
}

/* Reads the epoch of a learner when it begins to serve. It has stored that epoch during its synchronisation. */
static void take_epoch(const struct apache *a, struct apache_status *s)
{
    if (!s->serving || strcmp(s->state, "leading") == 0) return;
    bool is_same_role = a->now.serving && strcmp(a->now.state, s->state) == 0;
    s->stored_epoch = is_same_role ? a->now.stored_epoch : disk_summarize(DISK_OF(a->member)).extent.current_epoch;
}

/* A poll detects the end of serving late, when a client may already have reacted. The relay has the exact time. */
static struct adapter_evidence take_evidence(struct apache *a)
{
    bool leads = a->now.serving && strcmp(a->now.state, "leading") == 0;
    return (struct adapter_evidence){.stopped_us = a->sessions ? relayed_sessions_take_answer(a->sessions) : 0,
                                     .accepted_us = leads ? apache_tail_take_acceptance(a->log) : 0,
                                     .reports_sessions = a->sessions != NULL};
}

static void answered(struct apache *a, const char *text)
{
    bool srvr = strcmp(a->word, "srvr") == 0;
    struct apache_status s = {.serving = false,
                              .state = "looking",
                              .zxid = -1,
                              .znodes = -1,
                              .connections = -1,
                              .outstanding = -1,
                              .sessions = -1};
    s.sessions = a->now.sessions;
    s.mismatches = a->now.mismatches;
    if (srvr && apache_srvr(text, &s)) {
        take_epoch(a, &s);
        a->now = s;
    }
    if (srvr && !a->release) a->release = release_of(text);
    if (srvr) follow_members(a, true);
    a->answered_us = clock_us();
    if (!srvr) {
        apache_mntr(text, &a->now);
        a->counted_us = a->answered_us;
        compare_data(a);
    }
    const struct adapter_evidence evidence = srvr ? take_evidence(a) : (struct adapter_evidence){0};
    if (adapter_changes(a->channel, &a->now, &a->told, evidence)) a->waited_us = a->answered_us;
    bool counts = a->status_id || a->answered_us - a->counted_us >= FRESH_US;
    if (srvr && counts && a->now.serving && !a->host.hurried(a->host.arg)) {
        ask(a, "mntr");
    } else {
        if (a->status_id) answer_status(a);
        asked(a);
    }
}

/* --- control messages --- */

/* Answers a control message. error: NULL if it was carried out. */
static void answer(struct apache *a, int64_t id, const char *error)
{
    adapter_event(a->channel, EVENT_OBJECT(TRACE_ANSWER, (id, id), (error, error)));
}

static int64_t id_of(const json_t *message)
{
    return FIELD(message, control_message, id);
}

/* Only acknowledges the message: the relays carry it out, or the peer does at its own end. */
static void message_relayed(struct apache *a, const json_t *message)
{
    answer(a, id_of(message), NULL);
}

static void message_clients(struct apache *a, const json_t *message)
{
    bool drop = FIELD(message, control_message, drop), cut = FIELD(message, control_message, cut);
    int64_t share = field_number(message, drop ? "drop_share" : "cut_share", SHARE_ALL);
    size_t n = a->host.clients(a->host.arg, share, drop);
    adapter_event(a->channel, EVENT_OBJECT(TRACE_ANSWER, (id, id_of(message)), (dropped, drop || cut ? n : 0)));
}

static void message_stepdown(struct apache *a, const json_t *message)
{
    bool leads = a->now.serving && strcmp(a->now.state, "leading") == 0;
    if (leads) a->host.depose(a->host.arg);
    answer(a, id_of(message), leads ? NULL : "it is not the leader");
}

static void message_clock(struct apache *a, const json_t *message)
{
    bool ok = apache_clock_shift(a->member->id, FIELD(message, control_message, shift_ms));
    answer(a, id_of(message),
           ok ? NULL
              : "the server's clock cannot be shifted, because the library wallclock.so was missing when "
                "the server started");
}

static void message_step(struct apache *a, const json_t *message)
{
    bool ok = apache_steps_set(a->steps, message);
    answer(a, id_of(message),
           ok ? NULL
              : "the steps of a recovery cannot be detected, because the library wallclock.so was missing "
                "when the server started");
}

/* The server cuts the client's connection before it replies. So the expiry gets the time of the control message. */
static void on_expired_one(void *arg, int64_t session)
{
    struct apache *a = arg;
    if (a->expiry_closes)
        adapter_event(a->channel, EVENT_OBJECT(TRACE_SESSION_CLOSED, (session, session),
                                               (reason, reason_text(REASON_SERVICE_STOPPED))));
    else
        adapter_event_at(a->channel, EVENT_OBJECT(TRACE_SESSION_EXPIRED, (session, session), (reason, "ordered")),
                         a->expiry_began_us);
}

static void on_expired(void *arg, const struct apache_expired *what)
{
    struct apache *a = arg;
    a->expiry = NULL;
    if (what->error) {
        answer(a, a->expiry_id, what->error);
        return;
    }
    json_t *event = EVENT_OBJECT(TRACE_ANSWER, (id, a->expiry_id), (expired, what->n));
    if (what->znode) FIELD_SET(event, TRACE_ANSWER, znode, what->znode);
    if (what->znode) FIELD_SET(event, TRACE_ANSWER, session, what->owner);
    adapter_event(a->channel, event);
}

static void message_expire(struct apache *a, const json_t *message)
{
    if (a->expiry) {
        answer(a, id_of(message), "another `expire` is in progress on this server; try again");
        return;
    }
    a->expiry_id = id_of(message);
    a->expiry_began_us = clock_us();
    a->expiry_closes = FIELD(message, control_message, close);
    a->expiry = apache_expire(a->base, host_of(a), port_of(a), message, on_expired_one, on_expired, a);
}

/* Sends the expiries that the server has logged, so that they precede the answer. */
static void message_counts(struct apache *a, const json_t *message)
{
    apache_tail_read(a->log, a->channel, a->voters);
    answer(a, id_of(message), a->sessions ? NULL : "no relay reports the sessions of this server");
}

static void message_usage(struct apache *a, const json_t *message)
{
    if (a->sessions && !relayed_sessions_report(a->sessions, a->member->inner_port))
        answer(a, id_of(message), strerror(errno));
    else
        message_counts(a, message);
}

static void message_links(struct apache *a, const json_t *message)
{
    adapter_event(a->channel, EVENT_OBJECT(TRACE_ANSWER, (id, id_of(message)), (links, a->host.links(a->host.arg))));
}

/* The server reads its files again when they change (client.certReload, sslQuorumReloadCertFiles). */
static void message_certificate(struct apache *a, const json_t *message)
{
    enum { FIRST = 30805 }; /* the first release that does this for clients */
    bool quorum = FIELD(message, control_message, quorum);
    enum certificate_use use = quorum ? CERTIFICATE_FOR_SERVERS : CERTIFICATE_FOR_CLIENTS;
    const char *file = FIELD(message, control_message, file);
    char *why = NULL;
    if (!quorum && a->release && a->release < FIRST) {
        answer(a, id_of(message),
               "this release cannot reload a certificate while the server runs; use Apache ZooKeeper "
               "3.8.5, 3.9.0 or later");
        return;
    }
    bool changes = *file || a->has_fault[use], ok = !changes || security_install(a->member, use, file, &why);
    if (ok) a->has_fault[use] = *file;
    answer(a, id_of(message), ok ? NULL : why);
    free(why);
}

static void on_reconfigured(void *arg, int32_t error)
{
    struct apache *a = arg;
    a->reconfig = NULL;
    if (error == ZK_OK) {
        answer(a, a->reconfig_id, NULL);
        return;
    }
    adapter_event(a->channel, EVENT_OBJECT(TRACE_ANSWER, (id, a->reconfig_id), (error, apache_reconfig_problem(error)),
                                           (code, error)));
}

static void message_reconfig(struct apache *a, const json_t *message)
{
    apache_reconfig_cancel(a->reconfig); /* the supervisor repeats a request only if it does not wait for the answer */
    a->reconfig_id = id_of(message);
    a->reconfig = apache_reconfig(a->base, host_of(a), port_of(a), message, on_reconfigured, a);
}

static void take_message(void *arg, const json_t *message)
{
    static const struct {
        const char *name;
        void (*take)(struct apache *a, const json_t *message);
    } messages[] = {{"net", message_relayed},
                    {"sessions", message_relayed},
                    {"reset-client", message_relayed},
                    {"owner", message_expire},
                    {"clients", message_clients},
                    {"stepdown", message_stepdown},
                    {"clock", message_clock},
                    {"expire", message_expire},
                    {"reconfig", message_reconfig},
                    {"links", message_links},
                    {"certificate", message_certificate},
                    {"step", message_step},
                    {"usage", message_usage},
                    {"counts", message_counts}};
    struct apache *a = arg;
    const char *cmd = FIELD(message, control_message, cmd);
    int64_t id = FIELD(message, control_message, id);
    if (strcmp(cmd, "status") == 0) {
        a->status_id = id;
        if (clock_us() - a->answered_us < FRESH_US)
            answer_status(a);
        else if (!a->asking)
            ask(a, "srvr");
        return;
    }
    for (size_t i = 0; i < sizeof messages / sizeof *messages; i++) {
        if (strcmp(messages[i].name, cmd) != 0) continue;
        messages[i].take(a, message);
        return;
    }
    answer(a, id, "Apache ZooKeeper does not support this command");
}

static void on_order(struct bufferevent *channel, void *arg)
{
    adapter_messages(channel, take_message, arg);
}

/* --- the description of this kind of member --- */

static char *missing(const char *home)
{
    char *why = NULL, **command = apache_command("", &(struct start_place){0}, home, NULL, &why);
    command_free(command);
    return why;
}

static char **command(const struct member *m, const char *zkserver, char **why)
{
    (void)zkserver;
    char *variables[2] = {NULL, NULL};
    if (!apache_conf_rejoins(m, why)) return NULL;
    bool clock = apache_clock_prepare(m, variables);
    char **words = apache_command(conf_path(m), &m->place, m->home, clock ? variables : NULL, why);
    free(variables[0]);
    free(variables[1]);
    return words;
}

/* Returns the reason why the launcher has no permission to change the members, or NULL. */
static const char *why_no_super_user(const struct member *m)
{
    struct conf conf;
    bool other = start_place_read(&m->place, &conf, conf_path(m), NULL) == 0 &&
                 (*conf.super_digest || !conf.knows_digest) && !conf.core.skip_acl;
    conf_free(&conf);
    return other ? apache_reconfig_problem(ZK_NO_AUTH) : NULL;
}

static const char *cannot(const struct member *m, enum ability what)
{
    switch (what) {
    case ABLE_TO_PREFER:
        return "Apache ZooKeeper has no way to choose the next leader; --to works only if all servers run zkserver";
    case ABLE_TO_LOSE_LINKS:
        return !m->n_detours || apache_clock_there(m->id)
                   ? NULL
                   : "with reconfigEnabled=true, network faults between Apache ZooKeeper servers need the library "
                     "wallclock.so. The library is not in the folder of pseudo-cluster, or does not work with this "
                     "Java. Build the library (run make on Linux) and restart the server. Alternatively, use `pause` "
                     "or set reconfigEnabled=false";
    case ABLE_ANYWAY: return NULL;
    case ABLE_TO_FIND_STEPS: return apache_steps_problem(m, conf_path(m));
    case ABLE_TO_CHANGE_MEMBERS: return why_no_super_user(m);
    case ABLE_TO_SHIFT_CLOCK:
        return apache_clock_there(m->id) ? NULL
                                         : "the server's clock cannot be shifted: the library wallclock.so is not in "
                                           "the folder of pseudo-cluster, or does not work with this Java; build the "
                                           "library (run make on Linux), then restart the server";
    }
    return NULL;
}

/* The relay cannot read TLS, and a secure port bypasses it. */
static bool relays_sessions(const struct member *m)
{
    struct conf conf;
    bool is_read = start_place_read(&m->place, &conf, conf_path(m), NULL) == 0 && conf_take_id(&conf, m->id, NULL) == 0;
    bool is_plain = is_read && !conf.serves_secure && !conf.port_unification;
    conf_free(&conf);
    return is_plain && m->inner_port;
}

static void send_session_event(void *apache, json_t *event, int64_t at_us)
{
    adapter_event_at(((struct apache *)apache)->channel, event, at_us);
}

static bool is_paused(void *apache)
{
    const struct apache *a = apache;
    return a->host.is_paused(a->host.arg);
}

static void end(struct member_adapter *member_adapter)
{
    struct apache *a = (struct apache *)member_adapter;
    fourletter_cancel(a->asking);
    apache_expire_cancel(a->expiry);
    apache_reconfig_cancel(a->reconfig);
    a->host.tap(a->host.arg, NULL);
    relayed_sessions_free(a->sessions);
    apache_tail_close(a->log);
    apache_steps_free(a->steps);
    event_free(a->again);
    bufferevent_free(a->channel);
    free(a);
}

static struct member_adapter *speak(struct event_base *base, int fd, const struct member *m,
                                    const struct adapter_host *host)
{
    struct apache *a = xcalloc(1, sizeof *a);
    *a = (struct apache){.member_adapter = {end}, .base = base, .member = m, .host = *host, .now.sessions = -1};
    a->channel = adapter_channel(base, fd, on_order, a);
    a->again = evtimer_new(base, on_again, a);
    a->waited_us = clock_us();
    a->n_detours = m->n_detours;
    if (relays_sessions(m))
        a->sessions = relayed_sessions_new(base, m->id, (struct relayed_host){send_session_event, is_paused, a});
    host->tap(host->arg, a->sessions);
    a->log = apache_tail_open(m->log, m->id, a->sessions != NULL);
    a->steps = apache_steps_new(base, a->channel, m->id);
    struct conf conf;
    if (start_place_read(&m->place, &conf, conf_path(m), NULL) == 0) a->voters = count_voters(&conf.membership);
    conf_free(&conf);
    follow_members(a, false);
    asked(a);
    return &a->member_adapter;
}

const struct member_kind apache_member = {.title = "Apache ZooKeeper",
                                          .is_jvm = true,
                                          .missing = missing,
                                          .command = command,
                                          .speak = speak,
                                          .cannot = cannot,
                                          .relays_sessions = relays_sessions,
                                          .last_words = apache_log_reason,
                                          .failed_to_load = apache_log_failed_to_load,
                                          .refused_files = apache_log_refused_files};
