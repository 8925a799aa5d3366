/* Reads the servers' zoo.cfg files, and determines the content of new ones. */
#include "launcher/cluster/setup/confs.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/release.h"
#include "launcher/cluster/changes/reconfig.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "os/files/text.h"
#include "wire/properties.h"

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
    setting_map_free(&m->changes);
    free(m->home);
    start_place_free(&m->place);
}

static char *copy_text(const char *text)
{
    return text ? xstrdup(text) : NULL;
}

void member_take_changes(struct member *m, const struct member *from)
{
    m->changes = (struct setting_map){0};
    setting_map_merge(&m->changes, &from->changes);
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
    m->place = start_place_copy(&from->place);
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
static bool only_tls(const struct conf *conf, const struct start_place *place)
{
    if (conf->client_port != 0 || conf->secure_port == 0) return false;

    char *ours = start_place_path(place, SECURITY_FOLDER "/zoo");
    bool is_ours = strncmp(conf->tls.key_store, ours, strlen(ours)) == 0;
    free(ours);
    return is_ours;
}

int member_take(struct member *m, struct conf *conf, int id, const struct start_place *place, char **why)
{
    int result = conf_take_id(conf, id, why);
    bool secure = result == 0 && only_tls(conf, place);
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
        .data_dir = start_place_resolve(place, conf->data_dir),
        .log_dir = start_place_resolve(place, conf->data_log_dir),
        .place = start_place_copy(place),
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

int member_read(struct member *m, const char *cfg, int id, const struct start_place *place, char **why)
{
    struct conf conf;
    *m = (struct member){.id = id};
    int result = start_place_read(place, &conf, cfg, why);
    if (result == 0) result = member_take(m, &conf, id, place, why);
    conf_free(&conf);
    return result;
}

/* --- settings --- */

static void imply(struct setting_map *s, const char *key, const char *value, const char *reason)
{
    setting_map_set(s, key, value, ORIGIN_IMPLIED, reason);
}

/* Takes ownership of the value. */
static void set_owned(struct setting_map *s, const char *key, char *value, enum setting_origin origin,
                      const char *reason)
{
    setting_map_set(s, key, value, origin, reason);
    free(value);
}

/* Sets a key to a file of the launcher, with the path that the member's process needs. */
static void imply_file(struct setting_map *s, const struct member *self, const char *key, const char *path,
                       const char *reason)
{
    set_owned(s, key, start_place_path(&self->place, path), ORIGIN_IMPLIED, reason);
}

const char *conf_address_key(const struct topology *t)
{
    return t->tls == TLS_MODE_REQUIRED ? "secureClientPortAddress" : "clientPortAddress";
}

/* Adds the client port. If TLS is required, it is the port for TLS, and there is no other. */
static void add_port(struct setting_map *s, const struct cluster *c, const struct member *self)
{
    const char *key = c->topology.tls == TLS_MODE_REQUIRED ? "secureClientPort" : "clientPort";
    set_owned(s, key, xasprintf("%u", self->client_port), ORIGIN_IMPLIED, NULL);
    if (*self->client_host) imply(s, conf_address_key(&c->topology), self->client_host, NULL);
    if (c->common_port && c->common_port != self->client_port)
        set_owned(s, "extraClientPort", xasprintf("%u", c->common_port), ORIGIN_IMPLIED, NULL);
}

void conf_add_quorum_tls(struct setting_map *s, const struct topology *t, const struct member *self)
{
    if (!security_covers_quorum(t, self)) return;

    char *key_store = xasprintf(SECURITY_FOLDER "/zoo%d-quorum.pem", self->id);
    imply_file(s, self, "ssl.quorum.keyStore.location", key_store, "--tls");
    imply_file(s, self, "ssl.quorum.trustStore.location", SECURITY_FOLDER "/ca.pem", "--tls");
    free(key_store);

    if (self->engine == ENGINE_APACHE)
        imply(s, "sslQuorumReloadCertFiles", "true",
              "the command `certificate` must be able to replace the certificate of a running server");
}

static void add_tls(struct setting_map *s, const struct topology *t, const struct member *self)
{
    if (t->tls == TLS_MODE_NONE) return;

    char *key_store = xasprintf(SECURITY_FOLDER "/zoo%d.pem", self->id);
    imply_file(s, self, "ssl.keyStore.location", key_store, NULL);
    imply_file(s, self, "ssl.trustStore.location", SECURITY_FOLDER "/ca.pem", "--tls");
    free(key_store);

    if (t->tls == TLS_MODE_OPTIONAL) {
        imply(s, "client.portUnification", "true", "clients may connect with or without TLS");
        imply(s, "ssl.clientAuth", "want", "clients may connect with or without a certificate");
    }
    /* Apache ZooKeeper needs both for TLS on the client port. */
    imply(s, "authProvider.x509", "org.apache.zookeeper.server.auth.X509AuthenticationProvider", "--tls");
    if (self->engine == ENGINE_APACHE) {
        imply(s, "serverCnxnFactory", "org.apache.zookeeper.server.NettyServerCnxnFactory", "--tls");
        imply(s, "client.certReload", "true",
              "the command `certificate` must be able to replace the certificate of a running server");
    }
    conf_add_quorum_tls(s, t, self);
}

static void add_sasl(struct setting_map *s, const struct topology *t, const struct member *self)
{
    static const char *const quorum[] = {"quorum.auth.enableSasl", "quorum.auth.learnerRequireSasl",
                                         "quorum.auth.serverRequireSasl"};
    const char *reason = t->kerberos ? "--kerberos" : "--sasl";
    if (!t->sasl && !t->kerberos) return;
    if (t->kerberos) imply(s, "java.security.krb5.conf", KERBEROS_CONF, reason);
    imply_file(s, self, "java.security.auth.login.config", t->kerberos ? KERBEROS_JAAS : SECURITY_FOLDER "/jaas.conf",
               reason);
    imply(s, "authProvider.sasl", "org.apache.zookeeper.server.auth.SASLAuthenticationProvider", reason);
    if (t->sasl && self->engine == ENGINE_APACHE)
        imply(s, "fips-mode", "false", "otherwise Apache ZooKeeper refuses DIGEST-MD5");
    if (self->standalone || topology_sets(t, quorum[0])) return;
    for (size_t i = 0; i < sizeof quorum / sizeof quorum[0]; i++) imply(s, quorum[i], "true", reason);
    if (t->kerberos) imply(s, "quorum.auth.kerberos.servicePrincipal", "zkquorum/_HOST", reason);
}

/* Members of Apache ZooKeeper 3.9 leave for good if the list of members contains a secure client port. */
static void add_old_members(struct setting_map *s, const struct cluster *c, const struct member *self)
{
    bool old = false;
    for (size_t i = 0; i < c->n; i++) old |= c->members[i].engine == ENGINE_APACHE;
    if (self->engine == ENGINE_ZKSERVER && old && !release_has_secure_ports(c->topology.release))
        imply(s, "reconfig.rejectSecurePorts", "true", "a member runs Apache ZooKeeper 3.9 or earlier");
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

void conf_add_settings(struct setting_map *s, const struct cluster *c, size_t at)
{
    const struct member *self = &c->members[at];
    const struct topology *t = &c->topology;
    bool reconfigures = c->reconfigures || topology_reconfigures(t);

    /* A copy gets no defaults of the launcher, because a key that the user has left out has the server's default. */
    bool defaults = !self->own;
    if (defaults) {
        set_owned(s, "tickTime", xasprintf("%d", self->tick_ms), ORIGIN_DEFAULT, "default");
        set_owned(s, "initLimit", xasprintf("%d", self->init_limit), ORIGIN_DEFAULT, "default");
        set_owned(s, "syncLimit", xasprintf("%d", self->sync_limit), ORIGIN_DEFAULT, "default");
        setting_map_set(s, "dataDir", self->data_dir, ORIGIN_DEFAULT, NULL);
    }
    if (t->imports && self->own) {
        imply_file(s, self, "dataDir", self->data_dir, "--import");
        imply_file(s, self, "dataLogDir", self->log_dir, "--import");
    }
    if (t->tick_ms) set_owned(s, "tickTime", xasprintf("%d", self->tick_ms), ORIGIN_IMPLIED, "--tick");

    add_port(s, c, self);
    add_tls(s, t, self);
    add_sasl(s, t, self);
    if (defaults) {
        setting_map_set(s, "4lw.commands.whitelist", "*", ORIGIN_DEFAULT,
                        "a local test cluster allows all four-letter words");
        setting_map_set(s, "admin.serverPort", "0", ORIGIN_DEFAULT,
                        "the servers share this machine, so each uses a free port");
    }

    if (!self->standalone && (one_votes(c) || reconfigures))
        imply(s, "standaloneEnabled", "false", "the only voter must run in quorum mode, not standalone");
    if (reconfigures) {
        imply(s, "reconfigEnabled", "true", "--reconfig");
        add_old_members(s, c, self);
    }
    setting_map_merge(s, &t->settings);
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
    int id = cluster_id_at(c, 0);
    char *path = cluster_own_conf(c, id);
    struct conf conf;
    struct start_place place = cluster_start_place(c, c->dir, id, path);
    bool ok = start_place_read(&place, &conf, path, NULL) == 0;
    start_place_free(&place);
    size_t n = ok ? (conf.membership.n_servers ? conf.membership.n_servers : 1) : 0;
    conf_free(&conf);
    free(path);
    return n;
}

/* --- the text of a configuration --- */

enum conf_part conf_part_of(const char *key)
{
    return setting_is_member_key(key) || strcmp(key, "dynamicConfigFile") == 0 ? PART_SERVERS : PART_SETTINGS;
}

/* Appends the text with its comments, but without the entries for which goes() returns true. */
static void put_stripped(struct bytes *b, struct slice text, bool (*goes)(void *arg, const char *key), void *arg)
{
    struct bytes kept = {0};
    properties_strip(&kept, text, goes, arg);

    /* An empty line ends a last line with a backslash, which would continue in the next one. */
    bool continues = false;
    for (struct slice rest = bytes_slice(&kept), line; text_line(&rest, &line);) {
        bytes_printf(b, "%.*s\n", SLICE_ARG(line));
        continues = line.len > 0 && line.p[line.len - 1] == '\\';
    }
    if (continues) bytes_u8(b, '\n');
    text_free(&kept);
}

static bool is_overridden(void *settings, const char *key)
{
    const struct setting *s = setting_map_find(settings, key);
    return s && s->origin != ORIGIN_FILE;
}

void conf_change(struct bytes *text, const struct setting_map *changes)
{
    struct setting_map all = {0};
    setting_map_parse(&all, bytes_slice(text), ORIGIN_FILE, NULL);
    setting_map_merge(&all, changes);

    /* The entries of the file that still apply keep their place and their spelling. */
    struct bytes changed = {0};
    put_stripped(&changed, bytes_slice(text), is_overridden, &all);
    for (size_t i = 0; i < all.n; i++) {
        const struct setting *s = &all.items[i];
        if (s->origin != ORIGIN_FILE && !setting_is_removal(s)) setting_put(&changed, s);
    }

    setting_map_free(&all);
    text_free(text);
    *text = changed;
}

void conf_add_undo(struct setting_map *undo, struct slice text, const struct setting_map *changes)
{
    struct setting_map file = {0};
    setting_map_parse(&file, text, ORIGIN_FILE, NULL);
    for (size_t i = 0; i < changes->n; i++) {
        const char *key = changes->items[i].key;
        const struct setting *present = setting_map_find(&file, key);
        if (!setting_map_find(undo, key))
            setting_map_set(undo, key, present ? present->value : "", ORIGIN_RESTART, NULL);
    }
    setting_map_free(&file);
}

static bool is_of_list(void *unused, const char *key)
{
    (void)unused;
    return conf_part_of(key) == PART_SERVERS;
}

void conf_put_with_list(struct bytes *b, struct slice text, struct slice list_from)
{
    put_stripped(b, text, is_of_list, NULL);

    struct setting_map other = {0};
    setting_map_parse(&other, list_from, ORIGIN_FILE, NULL);
    for (size_t i = 0; i < other.n; i++)
        if (conf_part_of(other.items[i].key) == PART_SERVERS) setting_put(b, &other.items[i]);
    setting_map_free(&other);
}

char *conf_text(const char *path)
{
    struct bytes text;
    bool is_read = text_read(&text, path, "zoo.cfg", NULL) == 0;
    char *copy = xstrdup(is_read ? (const char *)text.data + text.head : "");
    text_free(&text);
    return copy;
}

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

/* Returns true for a key of the user's configuration that has no place in a copy: it defines servers or client ports,
 * or it describes a key store that --tls replaces. */
static bool is_left_out(void *has_tls, const char *key)
{
    key = setting_plain_key(key);
    bool is_port = strcmp(key, "clientPort") == 0 || strcmp(key, "clientPortAddress") == 0;
    bool is_store = begins(key, "ssl.keyStore.") || begins(key, "ssl.trustStore.");
    return conf_part_of(key) == PART_SERVERS || is_port || (is_store && *(bool *)has_tls);
}

/* Appends the lines of the user's configuration that belong in a copy. */
static bool put_own(struct bytes *b, const char *path, bool has_tls, char **why)
{
    struct bytes text;
    bool ok = text_read(&text, path, "zoo.cfg", why) == 0;
    bytes_printf(b, "# A copy of %s. The options of `up` and the list of members are added at the end.\n", path);
    if (ok) put_stripped(b, bytes_slice(&text), is_left_out, &has_tls);
    bytes_u8(b, '\n');
    text_free(&text);
    return ok;
}

bool conf_put(struct bytes *b, const struct cluster *c, size_t at, char **why)
{
    const struct member *m = &c->members[at];
    if (!m->own) bytes_printf(b, "%s\n", CONF_MARK);
    bool ok = !m->own || put_own(b, m->own, c->topology.tls != TLS_MODE_NONE, why);

    struct setting_map settings = {0};
    conf_add_settings(&settings, c, at);
    setting_map_merge(&settings, &m->changes);
    conf_change(b, &settings);
    setting_map_free(&settings);

    conf_put_servers(b, c, at);
    return ok;
}
