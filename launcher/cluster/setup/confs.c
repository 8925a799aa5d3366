/* Reads the servers' zoo.cfg files, and determines the content of new ones. */
#include "launcher/cluster/setup/confs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/setup/kerberos.h"
#include "launcher/cluster/setup/reconfig.h"
#include "launcher/cluster/setup/release.h"
#include "launcher/cluster/setup/security.h"
#include "os/files/text.h"

void member_free(struct member *m)
{
    free(m->cfg);
    free(m->own);
    free(m->data_dir);
    free(m->log_dir);
    free(m->log);
    free(m->client_host);
    free(m->quorum_host);
    free(m->run_cfg);
    free(m->detours);
    free(m->problem);
    free(m->sets);
    free(m->home);
}

static char *copy_text(const char *text)
{
    return text ? xstrdup(text) : NULL;
}

void member_take_changes(struct member *m, const struct member *from)
{
    m->sets = copy_text(from->sets);
    m->home = copy_text(from->home);
}

void member_copy(struct member *m, const struct member *from)
{
    *m = *from;
    m->cfg = copy_text(from->cfg);
    m->own = copy_text(from->own);
    m->data_dir = copy_text(from->data_dir);
    m->log_dir = copy_text(from->log_dir);
    m->log = copy_text(from->log);
    m->client_host = copy_text(from->client_host);
    m->quorum_host = copy_text(from->quorum_host);
    m->run_cfg = copy_text(from->run_cfg);
    m->problem = copy_text(from->problem);
    member_take_changes(m, from);
    m->detours = NULL;
    m->n_detours = 0;
}

void member_take_pace(struct member *m, const struct member *from)
{
    m->tick_ms = from->tick_ms;
    m->init_limit = from->init_limit;
    m->sync_limit = from->sync_limit;
    m->relaxed = from->relaxed;
    m->weak = from->weak;
}

/* Returns true if the server accepts only TLS, with a certificate that the launcher has created. The launcher can then
 * connect to it. */
static bool only_tls(const struct conf *conf)
{
    static const char ours[] = SECURITY_FOLDER "/zoo";
    return conf->client_port == 0 && conf->secure_port != 0 && strncmp(conf->tls.key_store, ours, sizeof ours - 1) == 0;
}

int member_take(struct member *m, struct conf *conf, int id, char **why)
{
    int result = conf_take_id(conf, id, why);
    bool secure = result == 0 && only_tls(conf);
    if (result == 0 && conf->client_port == 0 && !secure) {
        *why = xasprintf(
            "%s: clientPort: %s, but pseudo-cluster needs a client port to connect to the server; set a port number%s",
            conf->path, conf->serves_plain ? "it is 0" : "it is missing",
            conf->serves_plain ? "" : ", even if secureClientPort is set");
        result = -1;
    }
    if (result != 0) return result;
    const struct membership_server *self = conf->core.standalone ? NULL : conf->self;
    *m = (struct member){
        .id = id,
        .observer = self && self->observer,
        .standalone = !self,
        .cfg = xstrdup(conf->path),
        .data_dir = xstrdup(conf->data_dir),
        .log_dir = xstrdup(conf->data_log_dir),
        .log = xasprintf("logs/zoo%d.log", id),
        .client_host = xstrdup(secure ? conf->secure_address : conf->client_address),
        .client_port = (uint16_t)(secure ? conf->secure_port : conf->client_port),
        .quorum_host = xstrdup(!self                     ? ""
                               : conf->quorum_on_all_ips ? "0.0.0.0"
                                                         : self->host),
        .group = self && self->group >= 0 ? conf->membership.groups[self->group].id : 0,
        .weight = self ? self->weight : 1,
        .quorum_port = self ? self->quorum_port : 0,
        .election_port = self ? self->election_port : 0,
        .tick_ms = conf->core.tick_ms,
        .init_limit = conf->core.init_limit,
        .sync_limit = conf->core.sync_limit,
        .relaxed = !conf->force_sync,
        .weak = conf->core.weak,
        .reconfigures = conf->core.reconfig,
    };
    return 0;
}

int member_read(struct member *m, const char *dir, int id, char **why)
{
    struct conf conf;
    *m = (struct member){.id = id};
    char *cfg = xasprintf("%s/zoo%d.cfg", dir, id);
    int result = conf_read(&conf, cfg, why);
    if (result == 0) result = member_take(m, &conf, id, why);
    conf_free(&conf);
    free(cfg);
    return result;
}

/* --- settings --- */

struct setting_reader {
    conf_setting *take;
    void *arg;
};

/* Passes on a line, which is freed. */
static void give(const struct setting_reader *s, char *line, const char *reason)
{
    s->take(s->arg, slice_str(line), reason);
    free(line);
}

static void give_lines(const struct setting_reader *s, struct slice text, const char *reason)
{
    for (struct slice line; text_line(&text, &line);) s->take(s->arg, line, reason);
}

/* Passes on a number of ticks or milliseconds, unless the user has set the key. */
static void give_pace(const struct setting_reader *s, const struct topology *t, const char *key, int value,
                      const char *reason)
{
    if (!topology_sets(t, key)) give(s, xasprintf("%s=%d", key, value), reason);
}

/* Passes on a line, unless the user has set the key. */
static void give_default(const struct setting_reader *s, const struct topology *t, const char *key, const char *value,
                         const char *reason)
{
    if (!topology_sets(t, key)) give(s, xasprintf("%s=%s", key, value), reason);
}

/* Passes on the client port. If TLS is required, it is the port for TLS, and there is no other. */
static void give_port(const struct setting_reader *s, const struct cluster *c, const struct member *self)
{
    const char *key = c->topology.tls == TLS_MODE_REQUIRED ? "secureClientPort" : "clientPort";
    give(s, xasprintf("%s=%u", key, self->client_port), NULL);
    if (*self->client_host) give(s, xasprintf("%sAddress=%s", key, self->client_host), NULL);
    if (c->common_port && c->common_port != self->client_port)
        give(s, xasprintf("extraClientPort=%u", c->common_port), NULL);
}

/* Passes on the stores for TLS between servers, which --set sslQuorum=true or --set portUnification=true enables. */
static void give_quorum_tls(const struct setting_reader *s, const struct topology *t, const struct member *self)
{
    if (!security_covers_quorum(t, self)) return;
    if (!topology_sets(t, "ssl.quorum.keyStore.location"))
        give(s, xasprintf("ssl.quorum.keyStore.location=" SECURITY_FOLDER "/zoo%d-quorum.pem", self->id), "--tls");
    give_default(s, t, "ssl.quorum.trustStore.location", SECURITY_FOLDER "/ca.pem", "--tls");
    if (self->engine == ENGINE_APACHE)
        give_default(s, t, "sslQuorumReloadCertFiles", "true",
                     "the command `certificate` must be able to replace the certificate of a running server");
}

static void give_tls(const struct setting_reader *s, const struct topology *t, const struct member *self)
{
    if (t->tls == TLS_MODE_NONE) return;
    give(s, xasprintf("ssl.keyStore.location=" SECURITY_FOLDER "/zoo%d.pem", self->id), NULL);
    give_default(s, t, "ssl.trustStore.location", SECURITY_FOLDER "/ca.pem", "--tls");
    if (t->tls == TLS_MODE_OPTIONAL) {
        give_default(s, t, "client.portUnification", "true", "clients may connect with or without TLS");
        give_default(s, t, "ssl.clientAuth", "want", "clients may connect with or without a certificate");
    }
    /* Apache ZooKeeper needs both for TLS on the client port. */
    give_default(s, t, "authProvider.x509", "org.apache.zookeeper.server.auth.X509AuthenticationProvider", "--tls");
    if (self->engine == ENGINE_APACHE) {
        give_default(s, t, "serverCnxnFactory", "org.apache.zookeeper.server.NettyServerCnxnFactory", "--tls");
        give_default(s, t, "client.certReload", "true",
                     "the command `certificate` must be able to replace the certificate of a running server");
    }
    give_quorum_tls(s, t, self);
}

static void give_sasl(const struct setting_reader *s, const struct topology *t, const struct member *self)
{
    static const char *const quorum[] = {"quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl",
                                         "quorum.auth.serverRequireSasl"};
    const char *reason = t->kerberos ? "--kerberos" : "--sasl";
    if (!t->sasl && !t->kerberos) return;
    if (t->kerberos) give_default(s, t, "java.security.krb5.conf", KERBEROS_CONF, reason);
    give_default(s, t, "java.security.auth.login.config", t->kerberos ? KERBEROS_JAAS : SECURITY_FOLDER "/jaas.conf",
                 reason);
    give_default(s, t, "authProvider.sasl", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", reason);
    if (t->sasl && self->engine == ENGINE_APACHE)
        give_default(s, t, "fips-mode", "false", "otherwise Apache ZooKeeper refuses DIGEST-MD5");
    if (self->standalone || topology_sets(t, quorum[0])) return;
    for (size_t i = 0; i < sizeof quorum / sizeof quorum[0]; i++) give_default(s, t, quorum[i], "true", reason);
    if (t->kerberos) give_default(s, t, "quorum.auth.kerberos.servicePrincipal", "zkquorum/_HOST", reason);
}

/* Members of Apache ZooKeeper 3.9 leave for good if the list of members contains a secure client port. */
static void give_old_members(const struct setting_reader *s, const struct cluster *c, const struct member *self)
{
    bool old = false;
    for (size_t i = 0; i < c->n; i++) old |= c->members[i].engine == ENGINE_APACHE;
    if (self->engine == ENGINE_ZKSERVER && old && !release_has_secure_ports(c->topology.release))
        give_default(s, &c->topology, "reconfig.rejectSecurePorts", "true",
                     "a member runs Apache ZooKeeper 3.9 or earlier");
}

/* Returns true if the configurations list this server. A joining server is listed, because only its own configuration
 * is written until it has joined. */
static bool is_listed(const struct member *m)
{
    return m->membership == MEMBER_IN || m->membership == MEMBER_JOINING;
}

static bool is_voter(const struct member *m)
{
    return is_listed(m) && !m->observer;
}

/* Returns true if there is exactly one voter. It needs a server line to form an ensemble. */
static bool one_votes(const struct cluster *c)
{
    int voters = 0;
    for (size_t i = 0; i < c->n; i++) voters += is_voter(&c->members[i]);
    return voters == 1;
}

void conf_settings(const struct cluster *c, size_t at, conf_setting *take, void *arg)
{
    const struct member *self = &c->members[at];
    const struct topology *t = &c->topology;
    const struct setting_reader s = {take, arg};
    bool reconfigures = c->reconfigures || topology_reconfigures(t);

    /* A copy gets no defaults of the launcher, because they would replace the user's settings. */
    bool defaults = !self->own;
    if (defaults || t->tick_ms) give_pace(&s, t, "tickTime", self->tick_ms, t->tick_ms ? "--tick" : "default");
    if (defaults) {
        give_pace(&s, t, "initLimit", self->init_limit, "default");
        give_pace(&s, t, "syncLimit", self->sync_limit, "default");
        give(&s, xasprintf("dataDir=%s", self->data_dir), NULL);
    }

    give_port(&s, c, self);
    give_tls(&s, t, self);
    give_sasl(&s, t, self);
    if (defaults) {
        give_default(&s, t, "4lw.commands.whitelist", "*", "a local test cluster allows all four-letter words");
        give_default(&s, t, "admin.serverPort", "0", "the servers share this machine, so each uses a free port");
    }

    if (!self->standalone && (one_votes(c) || reconfigures) && !topology_sets(t, "standaloneEnabled"))
        give(&s, xstrdup("standaloneEnabled=false"), "the only voter must run in quorum mode, not standalone");
    give_lines(&s, bytes_slice(&t->sets), "given to `up`");
    if (reconfigures && !topology_reconfigures(t)) give(&s, xstrdup("reconfigEnabled=true"), "--reconfig");
    if (reconfigures) give_old_members(&s, c, self);
    if (c->more_conf) give_lines(&s, slice_str(c->more_conf), "the command");
}

static void put_line(void *bytes, struct slice line, const char *reason)
{
    (void)reason;
    bytes_printf(bytes, "%.*s\n", SLICE_ARG(line));
}

void conf_put_quorum_tls(struct bytes *b, const struct topology *t, const struct member *m)
{
    give_quorum_tls(&(struct setting_reader){put_line, b}, t, m);
}

/* Returns true for a new member that runs Apache ZooKeeper. As a voter of its own list, it might find no quorum that
 * follows the leader. Once it has the leader's list, which does not contain it, it follows as a future voter. */
static bool begins_as_observer(const struct cluster *c, const struct member *m)
{
    return m->engine == ENGINE_APACHE && m->membership == MEMBER_JOINING && !c->grouped;
}

/* Apache ZooKeeper would listen on the client port in the list, which belongs to a relay, so its members have none
 * there. */
void conf_put_server(struct bytes *b, const struct member *m, bool with_client)
{
    endpoint_put(b, m->quorum_host, m->quorum_port);
    bytes_printf(b, ":%u%s", m->election_port, m->observer ? ":observer" : "");
    if (!with_client || m->engine == ENGINE_APACHE) return;
    bytes_u8(b, ';');
    endpoint_put(b, *m->client_host ? m->client_host : "127.0.0.1", m->client_port);
}

/* Appends the line of each group at its first voter. */
static void put_groups(struct bytes *b, const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        int64_t group = c->members[i].group;
        bool met = group == 0 || !is_voter(&c->members[i]);
        for (size_t k = 0; k < i; k++) met |= is_voter(&c->members[k]) && c->members[k].group == group;
        if (met) continue;
        bytes_printf(b, "group.%" PRId64 "=%d", group, c->members[i].id);
        for (size_t k = i + 1; k < c->n; k++)
            if (is_voter(&c->members[k]) && c->members[k].group == group) bytes_printf(b, ":%d", c->members[k].id);
        bytes_printf(b, "\n");
    }
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (is_voter(m) && m->group != 0 && m->weight != 1)
            bytes_printf(b, "weight.%d=%" PRId64 "\n", m->id, m->weight);
    }
}

void conf_put_servers(struct bytes *b, const struct cluster *c, size_t at)
{
    bool reconfigures = c->reconfigures || topology_reconfigures(&c->topology);
    for (size_t i = 0; i < c->n && !c->members[at].standalone; i++) {
        struct member m = c->members[i];
        if (!is_listed(&m)) continue;
        bool by_relay = c->relays && c->members[at].engine == ENGINE_APACHE && !c->members[at].reconfigures;
        uint16_t quorum = by_relay ? relays_port(c->relays, RELAY_QUORUM, at, i) : 0;
        uint16_t election = by_relay ? relays_port(c->relays, RELAY_ELECTION, at, i) : 0;
        if (quorum) m.quorum_host = "127.0.0.1";
        if (quorum) m.quorum_port = quorum;
        if (election) m.election_port = election;
        m.observer |= i == at && begins_as_observer(c, &m);
        bytes_printf(b, "server.%d=", m.id);
        conf_put_server(b, &m, reconfigures);
        bytes_u8(b, '\n');
    }
    put_groups(b, c);
}

bool conf_exists(const char *dir, int id, bool *ours)
{
    char *path = xasprintf("%s/zoo%d.cfg", dir, id);
    struct bytes text;
    bool read = text_read(&text, path, "zoo.cfg", NULL) == 0, there = read || access(path, R_OK) == 0;
    if (there) *ours = read && strncmp((const char *)text.data + text.head, CONF_MARK, strlen(CONF_MARK)) == 0;
    text_free(&text);
    free(path);
    return there;
}

size_t cluster_conf_count(const struct cluster *c)
{
    char *path = cluster_path(c, "confs/zoo1.cfg");
    struct conf conf;
    bool ok = conf_read(&conf, path, NULL) == 0;
    size_t n = ok ? (conf.membership.n_servers ? conf.membership.n_servers : 1) : 0;
    conf_free(&conf);
    free(path);
    return n;
}

/* Returns the key of a line of zoo.cfg. */
static struct slice key_of(struct slice line)
{
    int32_t from = 0, to;
    while (from < line.len && (line.p[from] == ' ' || line.p[from] == '\t')) from++;
    for (to = from; to < line.len && !strchr("=: \t", line.p[to]);) to++;
    return slice_of(line.p + from, (size_t)(to - from));
}

static bool begins(struct slice text, const char *with)
{
    size_t len = strlen(with);
    return (size_t)text.len >= len && memcmp(text.p, with, len) == 0;
}

/* The prefix "zookeeper." is optional in a key. */
static bool same_key(struct slice a, struct slice b)
{
    static const char prefix[] = "zookeeper.";
    enum { LEN = sizeof prefix - 1 };
    struct slice keys[] = {key_of(a), key_of(b)};
    for (size_t i = 0; i < 2; i++)
        if (begins(keys[i], prefix)) keys[i] = slice_of(keys[i].p + LEN, (size_t)keys[i].len - LEN);
    return slice_equal(keys[0], keys[1]);
}

void conf_put_without(struct bytes *b, struct slice text, const char *sets)
{
    for (struct slice line; text_line(&text, &line);) {
        bool replaced = false;
        for (struct slice rest = slice_str(sets), set; text_line(&rest, &set);) replaced |= same_key(set, line);
        if (!replaced) bytes_printf(b, "%.*s\n", SLICE_ARG(line));
    }
}

void conf_change(struct bytes *text, const char *sets)
{
    struct bytes changed = {0};
    conf_put_without(&changed, bytes_slice(text), sets);
    for (struct slice rest = slice_str(sets), set; text_line(&rest, &set);)
        if (set.len > key_of(set).len + 1) bytes_printf(&changed, "%.*s\n", SLICE_ARG(set));
    text_free(text);
    *text = changed;
}

/* Returns the value of the last line with the key of `set`; its p is NULL if there is none. */
static struct slice value_in(struct slice text, struct slice set)
{
    struct slice value = {0};
    for (struct slice line; text_line(&text, &line);) {
        if (!same_key(set, line)) continue;
        struct slice key = key_of(line);
        const uint8_t *p = key.p + key.len, *end = line.p + line.len;
        while (p < end && strchr("=: \t", *p)) p++;
        while (p < end && strchr(" \t", end[-1])) end--;
        value = slice_of(p, (size_t)(end - p));
    }
    return value;
}

char *conf_undo(struct slice text, const char *sets)
{
    struct bytes undo = {0};
    for (struct slice rest = slice_str(sets), set; text_line(&rest, &set);) {
        struct slice value = value_in(text, set);
        if (!value.p) value = slice_str("");
        bytes_printf(&undo, "%.*s=%.*s\n", SLICE_ARG(key_of(set)), SLICE_ARG(value));
    }
    return bytes_text(&undo);
}

static bool is_of_list(struct slice line)
{
    static const char *const servers[] = {"server.", "group.", "weight.", "dynamicConfigFile"};
    for (size_t i = 0; i < sizeof servers / sizeof *servers; i++)
        if (begins(key_of(line), servers[i])) return true;
    return false;
}

void conf_put_part(struct bytes *b, struct slice text, enum conf_part part)
{
    for (struct slice line; text_line(&text, &line);)
        if (is_of_list(line) == (part == PART_SERVERS)) bytes_printf(b, "%.*s\n", SLICE_ARG(line));
}

char *conf_text(const char *path)
{
    struct bytes text;
    bool is_read = text_read(&text, path, "zoo.cfg", NULL) == 0;
    char *copy = xstrdup(is_read ? (const char *)text.data + text.head : "");
    text_free(&text);
    return copy;
}

/* Returns true for a line of the user's configuration that has no place in a copy: it defines servers or client ports,
 * or it describes a key store that --tls replaces. */
static bool is_left_out(struct slice line, const struct topology *t)
{
    struct slice key = key_of(line);
    bool is_port = slice_equal(key, slice_str("clientPort")) || slice_equal(key, slice_str("clientPortAddress"));
    bool is_store = begins(key, "ssl.keyStore.") || begins(key, "ssl.trustStore.");
    return is_of_list(line) || is_port || (is_store && t->tls);
}

/* Appends the lines of the user's configuration that these settings do not replace. */
static bool put_own(struct bytes *b, const char *path, const char *settings, const struct topology *t, char **why)
{
    struct bytes text, kept = {0};
    bool ok = text_read(&text, path, "zoo.cfg", why) == 0;
    for (struct slice rest = bytes_slice(&text), line; ok && text_line(&rest, &line);)
        if (!is_left_out(line, t)) bytes_printf(&kept, "%.*s\n", SLICE_ARG(line));

    /* The empty line ends a last line with a backslash, which would continue in the next one. */
    bytes_printf(b, "# A copy of %s. The options of `up` and the list of members are added at the end.\n", path);
    conf_put_without(b, bytes_slice(&kept), settings);
    bytes_printf(b, "\n");
    text_free(&kept);
    text_free(&text);
    return ok;
}

bool conf_put(struct bytes *b, const struct cluster *c, size_t at, char **why)
{
    const struct member *m = &c->members[at];
    struct bytes lines = {0};
    conf_settings(c, at, put_line, &lines);
    char *settings = bytes_text(&lines);

    if (!m->own) bytes_printf(b, "%s\n", CONF_MARK);
    bool ok = !m->own || put_own(b, m->own, settings, &c->topology, why);
    bytes_printf(b, "%s", settings);
    conf_put_servers(b, c, at);
    if (m->sets) conf_change(b, m->sets);
    free(settings);
    return ok;
}
