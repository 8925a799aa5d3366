/* Computes the text of a member's configuration: the user's lines, the launcher's settings, and the list of servers. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/plan/plan.h"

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
    if (self->engine == ENGINE_ZKSERVER && old && !c->has_secure_ports)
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

/* --- the list of servers --- */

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
        conf_put_server(b, &m, reconfigures || (c->topology.client_port_ids & topology_id_bit(m.id)));
        bytes_u8(b, '\n');
    }
    put_groups(b, c);
}

/* --- the whole file --- */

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

void conf_put(struct bytes *b, const struct cluster *c, size_t at, const char *users_text)
{
    const struct member *m = &c->members[at];
    if (m->own) {
        bool has_tls = c->topology.tls != TLS_MODE_NONE;
        bytes_printf(b, "# A copy of %s. The options of `up` and the list of members are added at the end.\n", m->own);
        conf_put_stripped(b, slice_str(users_text), is_left_out, &has_tls);
        bytes_u8(b, '\n');
    } else {
        bytes_printf(b, "%s\n", CONF_MARK);
    }

    struct setting_map settings = {0};
    conf_add_settings(&settings, c, at);
    setting_map_merge(&settings, &m->changes);
    conf_change(b, &settings);
    setting_map_free(&settings);

    conf_put_servers(b, c, at);
}
