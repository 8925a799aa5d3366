/* Converts a reconfiguration to a transaction: computes the new configuration and checks it. Source:
 * PrepRequestProcessor.java (reconfig), QuorumPeer.java (checkAddressDuplicate), 3.9; docs/apache/reconfig.md 3 to
 * 5. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "request/prep.h"
#include "wire/java_text.h"
#include "wire/peer_records.h"
#include "wire/properties.h"

#define CONFIG_PATH SLICE_OF("/zookeeper/config")

struct reconfig_request {
    struct slice joining, leaving, members;
    int64_t version; /* the version of the current configuration; -1: any */
};

/* --- numbers: where Java cannot parse one, Apache answers with ZK_MARSHALLING_ERROR --- */

static bool is_number(const char *text)
{
    int64_t v;
    return java_long_get(slice_str(text), &v);
}

static bool is_list(const char *text)
{
    int64_t v;
    for (size_t len;; text += len + 1) {
        len = strcspn(text, ":");
        if (!java_long_get(slice_of(text, len), &v)) return false;
        if (text[len] == '\0') return true;
    }
}

/* Returns true if all ports in the value of a server line are in range. A port that is no integer is another error. */
static bool has_possible_ports(const char *value)
{
    const char *p = value + (*value == '[' ? strcspn(value, "]") : 0);
    for (p += strcspn(p, ":;"); *p != '\0'; p += strcspn(p, ":;")) {
        int64_t port;
        p++;
        if (java_long_get(slice_of(p, strcspn(p, ":;")), &port) && port >= INT32_MIN && port <= INT32_MAX &&
            (port < 0 || port > UINT16_MAX))
            return false;
    }
    return true;
}

/* Checks the lines of a whole configuration. Unknown ones are found first. */
static int32_t check_numbers(const struct properties *props)
{
    bool good = true;
    for (size_t i = 0; i < props->count; i++) {
        const char *key = props->items[i].key, *value = props->items[i].value, *dot = strchr(key, '.');
        bool server = strncmp(key, "server.", 7) == 0, version = strcmp(key, "version") == 0;
        if (!server && !version && !membership_groups_key(key)) return ZK_BAD_ARGUMENTS;
        if (version)
            good &= *value != '\0' && strlen(value) <= 16 && value[strspn(value, "0123456789abcdefABCDEF")] == '\0';
        else
            good &= is_number(dot + 1) && (server ? has_possible_ports(value) : is_list(value));
    }
    return good ? 0 : ZK_MARSHALLING_ERROR;
}

static int32_t replace_all(const struct reconfig_request *a, bool lone_voter, struct membership *m)
{
    struct bytes lines = {0};
    struct properties props = {0};
    struct membership_problem wrong;
    for (int32_t i = 0; i < a->members.len; i++) bytes_u8(&lines, a->members.p[i] == ',' ? '\n' : a->members.p[i]);
    struct slice text = bytes_slice(&lines);
    int32_t err = properties_parse(&props, (const char *)text.p, (size_t)text.len) == 0 ? check_numbers(&props)
                                                                                        : ZK_MARSHALLING_ERROR;
    if (err == 0 && membership_get(m, text, &wrong) != 0) err = ZK_BAD_ARGUMENTS;
    properties_free(&props);
    bytes_free(&lines);
    if (err != 0) return err;
    /* Java's parser fails for observers without a quorum, and for a configuration without voters. */
    size_t voters = membership_voters(m), observers = m->n_servers - voters;
    bool fails = lone_voter ? voters == 0 : voters < 2 && observers > 0;
    return fails ? ZK_MARSHALLING_ERROR : 0;
}

/* --- adding and removing servers --- */

/* Returns false for hosts that do not identify a machine: wildcard and loopback addresses. */
static bool means_one_machine(const char *host)
{
    static const char *const others[] = {"0.0.0.0", "::", "localhost", "::1"};
    for (size_t i = 0; i < sizeof others / sizeof *others; i++)
        if (strcmp(host, others[i]) == 0) return false;
    return strncmp(host, "127.", 4) != 0;
}

struct host_port {
    const char *host;
    uint16_t port;
};

enum { ENDPOINTS = 4 };

static void endpoints_of(const struct membership_server *s, struct host_port e[ENDPOINTS])
{
    e[0] = (struct host_port){s->host, s->quorum_port};
    e[1] = (struct host_port){s->host, s->election_port};
    e[2] = (struct host_port){s->client_host ? s->client_host : "0.0.0.0", s->client_port};
    e[3] = (struct host_port){s->secure_host ? s->secure_host : "0.0.0.0", s->secure_port};
}

static bool shares_address(const struct membership *m, const struct membership_server *s)
{
    struct host_port own[ENDPOINTS], theirs[ENDPOINTS];
    endpoints_of(s, own);
    for (size_t i = 0; i < m->n_servers; i++) {
        if (&m->servers[i] == s) continue;
        endpoints_of(&m->servers[i], theirs);
        for (int a = 0; a < ENDPOINTS * ENDPOINTS; a++) {
            const struct host_port *x = &own[a / ENDPOINTS], *y = &theirs[a % ENDPOINTS];
            if (x->port == y->port && means_one_machine(x->host) && strcmp(x->host, y->host) == 0) return true;
        }
    }
    return false;
}

/* Adds a server, given as "server.4=host:2888:3888;2181" or without "server.". It replaces a server with the same
 * id. */
static int32_t join(struct membership *m, char *part)
{
    const char *problem;
    char *equals = strchr(part, '=');
    if (!equals || strchr(equals + 1, '=')) return ZK_BAD_ARGUMENTS;

    /* Apache ignores blanks around the equals sign. */
    char *key_end = equals;
    const char *value = equals + 1;
    while (key_end > part && (unsigned char)key_end[-1] <= ' ') key_end--;
    while (*value != '\0' && (unsigned char)*value <= ' ') value++;
    *key_end = '\0';

    const char *dot = strrchr(part, '.'), *number = dot ? dot + 1 : part;
    int64_t sid;
    if (!is_number(number) || !has_possible_ports(value)) return ZK_MARSHALLING_ERROR;
    if (!decimal_get(number, strlen(number), INT64_MAX - 1, &sid)) return ZK_BAD_ARGUMENTS;
    membership_leave(m, sid);
    char *key = xasprintf("server.%s", number);
    int rc = membership_take(m, key, value, 0, &problem);
    free(key);
    if (rc != 0) return ZK_BAD_ARGUMENTS;
    const struct membership_server *s = membership_find(m, sid);
    bool reachable = s->client_port != 0 || s->secure_port != 0;
    return !reachable || shares_address(m, s) ? ZK_BAD_ARGUMENTS : 0;
}

/* Returns the next non-empty part of a comma-separated list, without surrounding blanks; the caller frees it. Returns
 * false at the end. */
static bool next_part(struct slice *rest, char **part)
{
    while (rest->len > 0) {
        const uint8_t *comma = memchr(rest->p, ',', (size_t)rest->len);
        int32_t len = comma ? (int32_t)(comma - rest->p) : rest->len;
        const uint8_t *from = rest->p, *to = rest->p + len;
        rest->p += len + (comma != NULL);
        rest->len -= len + (comma != NULL);
        while (from < to && *from <= ' ') from++;
        while (to > from && to[-1] <= ' ') to--;
        if (from == to) continue;
        *part = xasprintf("%.*s", (int)(to - from), (const char *)from);
        return true;
    }
    return false;
}

static int32_t change_some(const struct membership *last, const struct reconfig_request *a, struct membership *m)
{
    struct bytes text = {0};
    struct membership_problem wrong;
    struct slice leaving = a->leaving, joining = a->joining;
    int32_t err = last->n_groups > 0 ? ZK_BAD_ARGUMENTS : 0;
    membership_put(last, &text);
    if (membership_get(m, bytes_slice(&text), &wrong) != 0) err = ZK_BAD_ARGUMENTS;
    bytes_free(&text);
    for (char *part; err == 0 && next_part(&leaving, &part); free(part)) {
        int64_t sid;
        if (java_long_get(slice_str(part), &sid))
            membership_leave(m, sid);
        else
            err = ZK_MARSHALLING_ERROR;
    }
    for (char *part; err == 0 && next_part(&joining, &part); free(part)) err = join(m, part);
    return err;
}

/* --- public functions --- */

/* Each vote contains the configuration. If it were too long for a vote, no later election could succeed. */
static bool fits_into_vote(const struct membership *m)
{
    enum { OTHER_FIELDS_MAX = 128 }; /* the rest of the vote, and the new version */
    struct bytes text = {0};
    membership_put(m, &text);
    bool fits = text.len + OTHER_FIELDS_MAX <= ELECTION_MESSAGE_MAX;
    bytes_free(&text);
    return fits;
}

/* Counts the servers that either configuration lists. Each needs an index until the change is committed. */
static size_t servers_of_both(const struct membership *a, const struct membership *b)
{
    size_t n = a->n_servers;
    for (size_t i = 0; i < b->n_servers; i++) n += !membership_find(a, b->servers[i].sid);
    return n;
}

static int32_t check_change(const struct prep *p, const struct reconfig_request *a, struct membership *m)
{
    const struct zab *z = p->c->zab;
    const struct membership *last = zab_members(z);
    struct membership_problem wrong, doubt;
    if (zab_changes_members(z)) return ZK_RECONFIG_IN_PROGRESS;
    if (a->version != -1 && a->version != last->version) return ZK_BAD_VERSION;
    int32_t err = slice_is_null(a->members) ? change_some(last, a, m) : replace_all(a, p->c->config->lone_voter, m);
    if (err != 0) return err;
    if (p->c->config->no_secure_ports && membership_has_secure_ports(m)) return ZK_BAD_ARGUMENTS;
    size_t least = p->c->config->lone_voter ? 1 : 2;
    if (membership_complete(m, &wrong, &doubt) != 0 || membership_voters(m) < least) return ZK_BAD_ARGUMENTS;
    if (servers_of_both(last, m) > MEMBERS_MAX || !fits_into_vote(m)) return ZK_BAD_ARGUMENTS;
    return zab_synced(z, m) ? 0 : ZK_NEW_CONFIG_NO_QUORUM;
}

int32_t prep_reconfig(struct prep *p, struct cursor body, struct bytes *out, int32_t *txn_type)
{
    (void)txn_type;
    const struct core_config *config = p->c->config;
    struct reconfig_request a;
    struct membership m = {0};
    if (!config->reconfig) return ZK_RECONFIG_DISABLED;
    if (p->session_err != 0) return p->session_err;
    if (config->standalone) return ZK_UNIMPLEMENTED;
    jute_get_string(&body, &a.joining);
    jute_get_string(&body, &a.leaving);
    jute_get_string(&body, &a.members);
    a.version = cursor_i64(&body);
    if (body.bad) return ZK_MARSHALLING_ERROR;
    int32_t err = check_change(p, &a, &m);
    struct node_view v = changes_view(&p->c->changes, p->tree, CONFIG_PATH);
    /* Permissions are checked last, like in Apache, so a client without them gets the other errors. */
    if (err == 0 && !prep_allows(p, &v, PERM_WRITE)) err = ZK_NO_AUTH;
    if (err == 0) {
        struct bytes text = {0};
        m.version = p->zxid;
        membership_put(&m, &text);
        struct change *ch = prep_touch(p, CONFIG_PATH);
        ch->stat.version = -1;
        ch->stat.mtime = p->c->wall_ms;
        ch->stat.mzxid = p->zxid;
        change_set_data(ch, p->tree, bytes_slice(&text));
        prep_made(p, ch);
        set_data_txn_put(out, &(struct set_data_txn){CONFIG_PATH, bytes_slice(&text), -1});
        bytes_free(&text);
    }
    membership_free(&m);
    return err;
}
