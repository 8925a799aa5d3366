/* The probes of a torture run. */
#include "launcher/tools/torture/torture_probe.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/tools/torture/torture_record.h"
#include "os/clock.h"

enum { RETRY_US = 200 * 1000, FOLLOW_US = 100 * 1000, SYNC_US = 100 * 1000, WAIT_MOST_MS = 1000 };

/* The phases of one session, in their order. A probe without a client waits for due_us. A probe that only syncs goes
 * from OPENING to SYNCING, and stays there. */
enum probe_phase {
    PROBE_IDLE,
    PROBE_OPENING,
    PROBE_CREATING,
    PROBE_SILENT,
    PROBE_ASKING,
    PROBE_AWAY,
    PROBE_RETURNING,
    PROBE_SYNCING,
};

/* The first session of a probe, which it abandons as soon as the session owns a znode. */
struct orphan {
    enum { ORPHAN_DONE, ORPHAN_WANTED, ORPHAN_FOLLOWED } phase;
    size_t create, read; /* indexes of operations; read is the last one on the znode */
    int64_t due_us;      /* of the next read */
};

struct probe {
    struct probes *of;
    size_t server; /* index in the options */
    bool only_syncs;
    enum probe_phase phase;
    struct zk *zk;      /* NULL in the phases IDLE and AWAY */
    size_t session, op; /* indexes in the history */
    int64_t sent_us;    /* of the last request */
    int64_t due_us;     /* the end of the phases IDLE, SILENT and AWAY, or the next sync; otherwise INT64_MAX */
    struct orphan orphan;
};

struct probes {
    struct load_options o;
    struct torture_load *load; /* reads the znodes of abandoned sessions */
    struct probe *all;         /* one for each server, and then one for each server that only syncs */
    size_t n;
};

/* --- connections --- */

struct zk *probe_connect(const char *address, struct zk_config config)
{
    const char *why, *colon = strrchr(address, ':');
    bool has_brackets = address[0] == '[';
    char *host = xasprintf("%.*s", (int)(colon - address) - 2 * has_brackets, address + has_brackets);
    config.host = host;
    config.port = (uint16_t)atoi(colon + 1);
    struct zk *zk = zk_open(&config, &why);
    free(host);
    return zk;
}

static void enter(struct probe *p, enum probe_phase phase, int64_t due_us)
{
    p->phase = phase;
    p->due_us = due_us;
}

static void connect_probe(struct probe *p, enum probe_phase phase, int64_t session)
{
    const struct load_options *o = &p->of->o;
    enter(p, phase, INT64_MAX);
    p->sent_us = clock_us();
    p->zk = probe_connect(o->hosts[p->server],
                          (struct zk_config){.session = session, .timeout = o->timeout_ms, .tls = o->tls});
}

/* A pending request ends with a lost connection. */
static void disconnect_probe(struct probe *p)
{
    if (p->zk) zk_abandon(p->zk);
    p->zk = NULL;
}

static void add_contact(const struct probe *p, enum contact_kind kind, bool served)
{
    const struct load_options *o = &p->of->o;
    history_contact_add(
        o->history, (struct history_contact){p->session, o->members[p->server], kind, served, p->sent_us, clock_us()});
}

static void end_session(struct probe *p, enum history_end end)
{
    disconnect_probe(p);
    if (p->phase > PROBE_OPENING) history_session_end(p->of->o.history, p->session, end, clock_us());
    enter(p, PROBE_IDLE, clock_us() + RETRY_US);
}

/* --- requests --- */

static void on_reply(void *arg, const struct zk_reply *reply)
{
    struct probe *p = arg;
    load_record_reply(p->of->o.history, p->op, reply, p->of->o.members[p->server]);
}

/* Creates the ephemeral znode of the session, reads it, or sends a sync. */
static void ask(struct probe *p, enum probe_phase phase)
{
    struct client_history *h = p->of->o.history;
    enter(p, phase, INT64_MAX);
    p->sent_us = clock_us();
    p->op = history_op_add(h, p->session, false, p->sent_us);
    char *path = xasprintf("%s/e/probe-%zu", h->root, p->session);

    if (phase == PROBE_CREATING) {
        history_part_add(h, p->op, OP_CREATE, path, path)->mode = MODE_EPHEMERAL;
        zk_create(p->zk, path, slice_str(path), load_open_acl(), MODE_EPHEMERAL, 0, on_reply, p);
    } else if (phase == PROBE_SYNCING) {
        history_part_add(h, p->op, OP_SYNC, h->root, NULL);
        zk_sync(p->zk, h->root, on_reply, p);
    } else {
        history_part_add(h, p->op, OP_EXISTS, path, NULL);
        zk_exists(p->zk, path, NULL, on_reply, p);
    }
    free(path);
}

/* --- phases --- */

/* Ends the session after its connection has failed, or after the server has reported it as expired. */
static void fail(struct probe *p)
{
    bool has_expired = zk_state(p->zk) == ZK_STATE_EXPIRED;
    if (p->phase > PROBE_OPENING) load_record_problem(p->of->o.history, p->session, p->zk);
    if (p->phase == PROBE_OPENING) add_contact(p, CONTACT_NEW_SESSION, false);
    if (p->phase == PROBE_CREATING) add_contact(p, CONTACT_WRITE, false);
    if (p->phase == PROBE_RETURNING && !has_expired) add_contact(p, CONTACT_RECONNECT, false);
    end_session(p, has_expired ? HISTORY_EXPIRED : HISTORY_ABANDONED);
}

static void advance(struct probe *p)
{
    struct client_history *h = p->of->o.history;
    if (p->zk && zk_state(p->zk) >= ZK_STATE_EXPIRED) {
        fail(p);
        return;
    }

    bool is_due = clock_us() >= p->due_us;
    bool is_connected = p->zk && zk_state(p->zk) == ZK_STATE_CONNECTED;
    switch (p->phase) {
    case PROBE_IDLE:
        if (is_due) connect_probe(p, PROBE_OPENING, 0);
        break;
    case PROBE_OPENING:
        if (!is_connected) break;
        p->session = history_session_add(h, (int)(p->of->o.clients + 1 + p->server));
        load_record_connect(h, p->session, p->zk, p->of->o.members[p->server], p->sent_us);
        ask(p, p->only_syncs ? PROBE_SYNCING : PROBE_CREATING);
        break;
    case PROBE_SYNCING:
        if (is_due)
            ask(p, PROBE_SYNCING);
        else if (h->ops[p->op].ended)
            p->due_us = p->sent_us + SYNC_US;
        break;
    case PROBE_CREATING:
        if (p->orphan.phase == ORPHAN_WANTED && h->ops[p->op].outcome == HISTORY_OK) {
            p->orphan = (struct orphan){ORPHAN_FOLLOWED, p->op, p->op, clock_us() + FOLLOW_US};
            end_session(p, HISTORY_ABANDONED);
            break;
        }
        /* The silence ends before the client library sends a ping, after a third of the timeout. */
        if (h->ops[p->op].ended) enter(p, PROBE_SILENT, p->sent_us + h->sessions[p->session].timeout_us * 3 / 10);
        break;
    case PROBE_SILENT:
        if (is_due) ask(p, PROBE_ASKING);
        break;
    case PROBE_ASKING:
        if (!h->ops[p->op].ended) break;
        disconnect_probe(p);
        enter(p, PROBE_AWAY, p->sent_us + h->sessions[p->session].timeout_us * 9 / 10);
        break;
    case PROBE_AWAY:
        if (is_due) connect_probe(p, PROBE_RETURNING, h->sessions[p->session].id);
        break;
    case PROBE_RETURNING:
        if (!is_connected) break;
        load_record_connect(h, p->session, p->zk, p->of->o.members[p->server], p->sent_us);
        end_session(p, HISTORY_ABANDONED);
        break;
    }
}

/* Reads the znode of the abandoned session until it is deleted, or until a reply proves that it has stayed too long. */
static void follow_orphan(struct probe *p)
{
    const struct client_history *h = p->of->o.history;
    struct orphan *o = &p->orphan;
    if (o->phase != ORPHAN_FOLLOWED || clock_us() < o->due_us) return;
    o->due_us = clock_us() + FOLLOW_US;

    const struct history_op *create = &h->ops[o->create], *read = &h->ops[o->read];
    const struct history_session *s = &h->sessions[create->session];
    bool is_deleted = read->err == ZK_NO_NODE && read->zxid >= create->zxid;
    bool is_overdue = read->outcome == HISTORY_OK && read->begun_us > s->ended_us + s->timeout_us + h->limits.expire_us;
    if (is_deleted || is_overdue) {
        o->phase = ORPHAN_DONE;
    } else if (read->ended) {
        size_t next = load_ask_exists(p->of->load, create->parts[0].path);
        if (next != SIZE_MAX) o->read = next;
    }
}

/* --- public functions --- */

struct probes *probes_new(const struct load_options *o)
{
    struct probes *p = xcalloc(1, sizeof *p);
    *p = (struct probes){*o, NULL, xcalloc(2 * o->servers, sizeof *p->all), 2 * o->servers};
    for (size_t i = 0; i < p->n; i++)
        p->all[i] = (struct probe){.of = p, .server = i % o->servers, .only_syncs = i >= o->servers};
    return p;
}

void probes_abandon_sessions(struct probes *p, struct torture_load *load)
{
    p->load = load;
    for (size_t i = 0; i < p->o.servers; i++) p->all[i].orphan.phase = ORPHAN_WANTED;
}

bool probes_await_expiry(const struct probes *p)
{
    for (size_t i = 0; i < p->o.servers; i++)
        if (p->all[i].orphan.phase == ORPHAN_FOLLOWED) return true;
    return false;
}

void probes_free(struct probes *p)
{
    for (size_t i = 0; i < p->n; i++) end_session(&p->all[i], HISTORY_ABANDONED);
    free(p->all);
    free(p);
}

size_t probes_fds(const struct probes *p)
{
    return p->n * ZK_FDS;
}

int probes_polls(const struct probes *p, struct pollfd *fds)
{
    int64_t now_us = clock_us(), wait_ms = probes_await_expiry(p) ? FOLLOW_US / 1000 : WAIT_MOST_MS;
    for (size_t i = 0; i < p->n; i++) {
        const struct probe *one = &p->all[i];
        for (size_t k = 0; k < ZK_FDS; k++) fds[i * ZK_FDS + k] = (struct pollfd){.fd = -1};
        if (one->zk) zk_pollfds(one->zk, &fds[i * ZK_FDS]);

        int64_t due_ms = one->due_us > now_us ? (one->due_us - now_us) / 1000 + 1 : 0;
        int client_ms = one->zk ? zk_wait_max(one->zk) : -1;
        if (due_ms < wait_ms) wait_ms = due_ms;
        if (client_ms >= 0 && client_ms < wait_ms) wait_ms = client_ms;
    }
    return (int)wait_ms;
}

void probes_iterate(struct probes *p, const struct pollfd *fds)
{
    for (size_t i = 0; i < p->n; i++) {
        if (p->all[i].zk) zk_iterate(p->all[i].zk, &fds[i * ZK_FDS]);
        advance(&p->all[i]);
        follow_orphan(&p->all[i]);
    }
}

/* --- the limits of the ensemble --- */

/* Returns 0 if the configuration lacks the key. */
static int64_t setting(const char *conf, const char *key)
{
    const char *line = strstr(conf, key);
    return line ? strtol(line + strlen(key), NULL, 10) : 0;
}

struct history_limits probe_limits(const char *address, struct tls_context *tls, int voters)
{
    enum { ANSWER_WITHIN_MS = 5000 };
    /* The default of cnxTimeout, and an allowance for the back-off of elections and for a busy machine. */
    enum { CONNECT_US = 5 * 1000 * 1000, LATE_US = 2 * 1000 * 1000 };

    struct zk *zk = probe_connect(address, (struct zk_config){.word = "conf", .timeout = ANSWER_WITHIN_MS, .tls = tls});
    int64_t until_us = clock_us() + ANSWER_WITHIN_MS * 1000;
    while (zk_state(zk) < ZK_STATE_EXPIRED && clock_us() < until_us) zk_step(zk, WAIT_MOST_MS);
    const char *conf = zk_word_answer(zk) ? zk_word_answer(zk) : "";

    int64_t tick_us = setting(conf, "\ntickTime=") * 1000;
    int64_t init = setting(conf, "\ninitLimit="), sync = setting(conf, "\nsyncLimit=");
    bool has_groups = strstr(conf, "\ngroup.") != NULL; /* a single server may then be needed for each quorum */
    zk_abandon(zk);
    if (tick_us <= 0) return (struct history_limits){0};

    /* docs/design.md derives both limits. Each faulty server can win one election in vain. */
    int tolerated = has_groups ? 0 : (voters - 1) / 2;
    int64_t healthy_us = (2 * init + sync) * tick_us + CONNECT_US + LATE_US;
    int64_t attempt_us = (3 * init + sync) * tick_us + CONNECT_US;
    return (struct history_limits){
        .report_us = tick_us,
        .detect_us = (sync + 2) * tick_us,
        .expire_us = 3 * tick_us + LATE_US,
        .recover_us = healthy_us + tolerated * attempt_us,
        .tolerated = tolerated,
    };
}
