/* Creates the keys, certificates and passwords of a cluster, and the TLS context of the launcher's own clients. */
#include "launcher/cluster/security/security.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <ifaddrs.h>
#include <inttypes.h>
#include <openssl/rand.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/foreign_files.h"
#include "launcher/cluster/security/written_files.h"
#include "launcher/cluster/setup/records/made.h"
#include "os/files/remedy.h"
#include "os/files/text.h"
#include "os/names/address.h"
#include "secure/authority.h"
#include "secure/jaas.h"
#include "secure/tls.h"

enum { VALID_DAYS = 3650, PUBLIC = 0644, PRIVATE = 0600 };

/* --- files --- */

/* Replaces a file in the folder. Returns false with *why on failure. */
static bool put_file(const char *name, struct slice content, mode_t mode, char **why)
{
    char *path = xasprintf(SECURITY_FOLDER "/%s", name);
    made_expect(".", path);
    bool ok = file_replace(path, content.p, (size_t)content.len, mode);
    if (!ok) *why = xasprintf("cannot write %s: %s; %s", path, strerror(errno), file_remedy(errno));
    if (ok) written_files_add(name, content);
    free(path);
    return ok;
}

bool security_put(const char *name, struct slice content, mode_t mode, char **why)
{
    return put_file(name, content, mode, why);
}

/* Writes a certificate with its private key as NAME.pem. */
static bool put_pem(const char *name, const struct issued *i, char **why)
{
    char *pem = xasprintf("%s.pem", name);
    struct bytes both = {0};
    bytes_put(&both, i->key.data, i->key.len);
    bytes_put(&both, i->cert.data, i->cert.len);
    bool ok = put_file(pem, bytes_slice(&both), PRIVATE, why);
    text_free(&both);
    free(pem);
    return ok;
}

/* Writes a certificate with its private key as NAME.pem, NAME.p12 and NAME.jks. */
static bool put_issued(const char *name, const struct issued *i, char **why)
{
    char *p12 = xasprintf("%s.p12", name), *jks = xasprintf("%s.jks", name);
    bool ok = put_file(p12, bytes_slice(&i->store), PRIVATE, why) &&
              put_file(jks, bytes_slice(&i->jks), PRIVATE, why) && put_pem(name, i, why);
    free(p12);
    free(jks);
    return ok;
}

/* --- users --- */

bool security_password(char text[SECURITY_PASSWORD_MAX], char **why)
{
    uint64_t random[2];
    if (RAND_bytes((unsigned char *)random, sizeof random) != 1) {
        *why = xstrdup("OpenSSL cannot create random numbers for a password");
        return false;
    }
    snprintf(text, SECURITY_PASSWORD_MAX, "%016" PRIx64 "%016" PRIx64, random[0], random[1]);
    return true;
}

static const char module[] = "    org.apache.zookeeper.server.auth.DigestLoginModule required\n";

/* client-jaas.conf is written last, so jaas.conf exists if it does. */
static bool make_users(char **why)
{
    char client[SECURITY_PASSWORD_MAX], super[SECURITY_PASSWORD_MAX];
    if (access(SECURITY_FOLDER "/client-jaas.conf", R_OK) == 0) return true;
    if (!security_password(client, why) || !security_password(super, why)) return false;
    struct bytes server = {0}, own = {0};
    bytes_printf(&server, "Server {\n%s    user_super=\"%s\"\n    user_client=\"%s\";\n};\n", module, super, client);
    bytes_printf(&own, "Client {\n%s    username=\"client\"\n    password=\"%s\";\n};\n", module, client);
    bool ok = put_file("jaas.conf", bytes_slice(&server), PRIVATE, why) &&
              put_file("client-jaas.conf", bytes_slice(&own), PRIVATE, why);
    text_free(&server);
    text_free(&own);
    return ok;
}

bool security_has_users(void)
{
    struct jaas j;
    bool has_quorum_user = jaas_read(&j, SECURITY_FOLDER "/jaas.conf", "QuorumServer", NULL) == 0;
    jaas_free(&j);
    return has_quorum_user && access(SECURITY_FOLDER "/client-jaas.conf", R_OK) == 0;
}

/* Adds the user as which the servers authenticate to each other, if jaas.conf does not contain it. */
static bool make_quorum_user(char **why)
{
    char password[SECURITY_PASSWORD_MAX];
    struct bytes text;
    struct jaas j;
    int rc = jaas_read(&j, SECURITY_FOLDER "/jaas.conf", "QuorumServer", why);
    jaas_free(&j);
    if (rc == 0) return true;
    if (rc < 0 || !security_password(password, why)) return false;
    bool ok = text_read(&text, SECURITY_FOLDER "/jaas.conf", "JAAS file", why) == 0;
    if (ok) {
        bytes_printf(&text, "QuorumServer {\n%s    user_zoo=\"%s\";\n};\n", module, password);
        bytes_printf(&text, "QuorumLearner {\n%s    username=\"zoo\"\n    password=\"%s\";\n};\n", module, password);
        ok = put_file("jaas.conf", bytes_slice(&text), PRIVATE, why);
    }
    text_free(&text);
    return ok;
}

/* --- the revocation list --- */

#define URL_FILE   SECURITY_FOLDER "/crl.url"
#define URL_FORMAT "http://127.0.0.1:%u/ca.crl"

/* Returns the URL of the revocation list, which the caller frees; NULL if there is none. */
static char *list_url(void)
{
    struct bytes text;
    struct slice rest, line;
    char *url = NULL;
    if (text_read(&text, URL_FILE, "URL", NULL) == 0) {
        rest = bytes_slice(&text);
        if (text_line(&rest, &line) && line.len > 0) url = xasprintf("%.*s", SLICE_ARG(line));
    }
    text_free(&text);
    return url;
}

/* The client's certificate contains the URL, so it is created again if the port has changed. */
uint16_t security_reserve_list(struct ports *ports, char **why)
{
    unsigned before = 0;
    char *former = list_url();
    if (former && sscanf(former, URL_FORMAT, &before) != 1) before = 0;
    free(former);
    uint16_t port = before && before <= UINT16_MAX ? ports_reserve(ports, "127.0.0.1", (uint16_t)before) : 0;
    if (port) return port;
    port = ports_reserve(ports, "127.0.0.1", 0);
    if (!port) {
        *why = xasprintf("no free port to serve the certificate revocation list on 127.0.0.1: %s", strerror(errno));
        return 0;
    }
    char *url = xasprintf(URL_FORMAT "\n", port);
    bool ok = folder_make(SECURITY_FOLDER, why) && put_file("crl.url", slice_str(url), PUBLIC, why);
    if (ok) unlink(SECURITY_FOLDER "/client.pem");
    free(url);
    return ok ? port : 0;
}

static struct authority *load_authority(void)
{
    struct bytes cert, key;
    bool there = text_read(&cert, SECURITY_FOLDER "/ca.pem", "certificate", NULL) == 0;
    there = text_read(&key, SECURITY_FOLDER "/ca.key", "private key", NULL) == 0 && there;
    struct authority *a = there ? authority_load(bytes_slice(&cert), bytes_slice(&key)) : NULL;
    text_free(&cert);
    text_free(&key);
    return a;
}

bool security_has_authority(void)
{
    struct authority *a = load_authority();
    bool has = a != NULL;
    authority_free(a);
    return has;
}

bool security_put_list(char *const *files, size_t n, char **why)
{
    struct authority *a = load_authority();
    struct bytes *certs = xcalloc(n + 1, sizeof *certs), der = {0}, pem = {0};
    struct slice *revoked = xcalloc(n + 1, sizeof *revoked);
    bool ok = a != NULL;
    if (!ok) *why = xstrdup(SECURITY_FOLDER "/ca.pem or ca.key is missing");
    for (size_t i = 0; i < n && ok; i++) {
        ok = text_read(&certs[i], files[i], "certificate", why) == 0;
        revoked[i] = bytes_slice(&certs[i]);
    }
    ok = ok && authority_put_list(a, revoked, n, VALID_DAYS, &der, &pem, why) == 0;
    ok = ok && put_file("ca.crl", bytes_slice(&der), PUBLIC, why) &&
         put_file("ca.crl.pem", bytes_slice(&pem), PUBLIC, why);
    for (size_t i = 0; i < n; i++) text_free(&certs[i]);
    free(certs);
    free(revoked);
    bytes_free(&der);
    bytes_free(&pem);
    authority_free(a);
    return ok;
}

/* --- certificates --- */

/* Loads the authority. If it is missing, damaged or has expired, creates one, which makes the client's certificate
 * invalid. */
static struct authority *open_authority(char **why)
{
    struct authority *a = load_authority();
    if (a) return a;
    struct bytes cert = {0}, key = {0}, trust = {0}, jks = {0};
    a = authority_new(AUTHORITY_NAME, VALID_DAYS, why);
    bool made = a && authority_put_trust(a, STORE_PASSWORD, &trust, &jks, why) == 0;
    if (made) authority_put(a, &cert, &key);
    unlink(SECURITY_FOLDER "/client.pem");
    bool ok = made && put_file("ca.key", bytes_slice(&key), PRIVATE, why) &&
              put_file("ca.p12", bytes_slice(&trust), PUBLIC, why) &&
              put_file("ca.jks", bytes_slice(&jks), PUBLIC, why) && put_file("ca.pem", bytes_slice(&cert), PUBLIC, why);
    text_free(&key);
    bytes_free(&cert);
    bytes_free(&trust);
    bytes_free(&jks);
    if (ok) return a;
    authority_free(a);
    return NULL;
}

/* client.pem is written last, so the others exist if it does. */
static bool make_client(const struct authority *a, char **why)
{
    struct issued i;
    if (access(SECURITY_FOLDER "/client.pem", R_OK) == 0) return true;
    char *list = list_url();
    bool issued = authority_issue(a, &(struct certificate){.name = "client", .list = list, .days = VALID_DAYS},
                                  STORE_PASSWORD, &i, why) == 0;
    free(list);
    if (!issued) return false;
    bool ok = put_file("client.crt", bytes_slice(&i.cert), PUBLIC, why) &&
              put_file("client.key", bytes_slice(&i.key), PRIVATE, why) && put_issued("client", &i, why);
    issued_free(&i);
    return ok;
}

/* Appends a host name or an address. Ignores names with characters that a certificate cannot contain. */
static void put_host(struct bytes *b, const char *host)
{
    struct address a;
    char text[ADDRESS_TEXT_MAX];
    bool literal = address_literal(&a, host, 0);
    for (const char *p = host; !literal && *p; p++)
        if (!isalnum((unsigned char)*p) && !strchr("-._", *p)) return;
    if (*host) bytes_printf(b, ",%s:%s", literal ? "IP" : "DNS", literal ? address_host(&a, text) : host);
}

/* Appends this machine's names and addresses, for clients in containers and on other machines. */
static void put_machine(struct bytes *b)
{
    char name[256] = "", text[ADDRESS_TEXT_MAX];
    struct ifaddrs *all = NULL;
    if (gethostname(name, sizeof name - 1) == 0) put_host(b, name);
    put_host(b, "host.docker.internal");
    put_host(b, "host.containers.internal");
    if (getifaddrs(&all) != 0) return;
    for (const struct ifaddrs *i = all; i; i = i->ifa_next) {
        struct address a = {0};
        int family = i->ifa_addr ? i->ifa_addr->sa_family : AF_UNSPEC;
        if (family == AF_INET) memcpy(&a.v4, i->ifa_addr, a.len = sizeof a.v4);
        if (family == AF_INET6) memcpy(&a.v6, i->ifa_addr, a.len = sizeof a.v6);
        if (a.len) bytes_printf(b, ",IP:%s", address_host(&a, text));
    }
    freeifaddrs(all);
}

/* Issues the certificate of a server, with a fault if f is not CERTIFICATE_RENEWED. */
static bool issue(const struct authority *a, const struct member *m, enum certificate_fault f, struct issued *i,
                  char **why)
{
    enum { YESTERDAY = -1 };
    char *name = xasprintf("zoo%d", m->id);
    struct bytes hosts = {0};
    bytes_printf(&hosts, "DNS:localhost,DNS:%s,IP:127.0.0.1,IP:::1", name);
    if (address_is_wildcard(m->client_host))
        put_machine(&hosts);
    else
        put_host(&hosts, m->client_host);
    if (hostnames_id(m->client_host) != NO_SERVER)
        bytes_printf(&hosts, ",DNS:%s" HOSTNAMES_DOMAIN ",DNS:" HOSTNAMES_ALL, name);
    if (!address_is_wildcard(m->quorum_host)) put_host(&hosts, m->quorum_host);
    char *list = list_url();
    struct certificate c = {.name = name, .hosts = bytes_text(&hosts), .list = list, .days = VALID_DAYS};
    if (f == CERTIFICATE_EXPIRED) c.days = YESTERDAY;
    if (f == CERTIFICATE_WRONG_HOST) c.name = "wrong-host.invalid";
    if (f == CERTIFICATE_WRONG_HOST) c.hosts = "DNS:wrong-host.invalid";
    bool ok = authority_issue(a, &c, STORE_PASSWORD, i, why) == 0;
    bytes_free(&hosts);
    free(name);
    free(list);
    return ok;
}

/* Returns the name of the server's certificate files, which the caller frees. */
static char *name_files(const struct member *m, enum certificate_use use, bool has_fault)
{
    return xasprintf("zoo%d%s%s", m->id, use == CERTIFICATE_FOR_SERVERS ? "-quorum" : "", has_fault ? "-fault" : "");
}

static bool make_server(const struct authority *a, const struct member *m, enum certificate_use use, char **why)
{
    struct issued i;
    char *name = name_files(m, use, false);
    bool ok = issue(a, m, CERTIFICATE_RENEWED, &i, why) && put_issued(name, &i, why);
    issued_free(&i);
    free(name);
    return ok;
}

static void drop_files(const struct member *m, enum certificate_use use, bool has_fault)
{
    static const char *const formats[] = {"pem", "p12", "jks"};
    char *name = name_files(m, use, has_fault);
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++) {
        char *path = xasprintf(SECURITY_FOLDER "/%s.%s", name, formats[i]);
        if (access(path, F_OK) == 0 && certificate_is_ours(strchr(path, '/') + 1)) unlink(path);
        free(path);
    }
    free(name);
}

void security_drop(const struct member *m)
{
    for (enum certificate_use use = 0; use < CERTIFICATE_USES; use++) {
        drop_files(m, use, false);
        drop_files(m, use, true);
    }
}

/* --- certificates with faults --- */

const char *certificate_fault_name(enum certificate_fault f)
{
    static const char *const names[CERTIFICATE_FAULTS] = {[CERTIFICATE_RENEWED] = "renewed",
                                                          [CERTIFICATE_EXPIRED] = "expired",
                                                          [CERTIFICATE_WRONG_HOST] = "wrong-host",
                                                          [CERTIFICATE_UNKNOWN_CA] = "unknown-ca",
                                                          [CERTIFICATE_REVOKED] = "revoked"};
    return names[f];
}

enum certificate_fault certificate_fault_named(const char *name)
{
    enum certificate_fault f = CERTIFICATE_FAULTS - 1;
    while (f > CERTIFICATE_RENEWED && strcmp(certificate_fault_name(f), name) != 0) f--;
    return f;
}

char *security_fault_file(const struct member *m, enum certificate_use use, enum certificate_fault f)
{
    if (f == CERTIFICATE_RENEWED) return xstrdup("");
    char *name = name_files(m, use, true), *path = xasprintf(SECURITY_FOLDER "/%s.pem", name);
    free(name);
    return path;
}

bool security_issue(const struct member *m, enum certificate_use use, enum certificate_fault f, char **why)
{
    struct issued i = {0};
    struct authority *a = f == CERTIFICATE_UNKNOWN_CA ? authority_new("unknown CA", VALID_DAYS, why) : load_authority();
    if (!a && f != CERTIFICATE_UNKNOWN_CA)
        *why = xstrdup(SECURITY_FOLDER
                       "/ca.pem or ca.key is missing or damaged; to create new ones, run `down` and then `up`");
    char *name = name_files(m, use, true);
    bool ok = a && (f == CERTIFICATE_RENEWED ? make_server(a, m, use, why)
                                             : issue(a, m, f, &i, why) && put_pem(name, &i, why));
    issued_free(&i);
    authority_free(a);
    free(name);
    return ok;
}

bool security_install(const struct member *m, enum certificate_use use, const char *file, char **why)
{
    if (!*file) return security_issue(m, use, CERTIFICATE_RENEWED, why);
    char *name = name_files(m, use, false), *pem = xasprintf("%s.pem", name);
    struct bytes content;
    bool read = text_read(&content, file, "certificate", why) == 0;
    bool ok = read && put_file(pem, bytes_slice(&content), PRIVATE, why);
    text_free(&content);
    free(name);
    free(pem);
    return ok;
}

/* --- the launcher's own clients --- */

static struct tls_context *open_context(const char *dir, bool accepts_all)
{
    struct topology t;
    topology_load(&t, dir);
    enum tls_mode mode = t.tls;
    topology_free(&t);
    if (mode != TLS_MODE_REQUIRED) return NULL;
    char *why = NULL, *own = xasprintf("%s/" SECURITY_FOLDER "/client.pem", dir),
         *ca = xasprintf("%s/" SECURITY_FOLDER "/ca.pem", dir);
    const struct tls_config config = {.key = {"ssl.keyStore", own, "", "", ""},
                                      .trust = {"ssl.trustStore", ca, "", "", ""},
                                      .key_file = "",
                                      .protocol = "TLS",
                                      .protocols = "",
                                      .ciphers = "",
                                      .verify_host = !accepts_all,
                                      .accepts_all = accepts_all};
    struct tls_context *context = tls_context_new(&config, &why);
    if (!context) terminal_line(stderr, "pseudo-cluster: %s", why);
    free(why);
    free(own);
    free(ca);
    return context;
}

struct tls_context *security_client(const char *dir)
{
    static struct tls_context *context;
    if (!context) context = open_context(dir, false);
    return context;
}

struct tls_context *security_monitor(const char *dir)
{
    static struct tls_context *context;
    if (!context) context = open_context(dir, true);
    return context;
}

/* --- the settings of a cluster --- */

bool security_make(const struct cluster *c, const struct member *m, char **why)
{
    if ((c->topology.tls || c->topology.sasl) && !folder_make(SECURITY_FOLDER, why)) return false;
    if (c->topology.sasl && (!make_users(why) || !make_quorum_user(why))) return false;
    if (c->topology.tls == TLS_MODE_NONE) return true;
    struct authority *a = open_authority(why);
    bool ok = a && make_client(a, why) && make_server(a, m, CERTIFICATE_FOR_CLIENTS, why) &&
              (!security_covers_quorum(&c->topology, m) || make_server(a, m, CERTIFICATE_FOR_SERVERS, why));
    authority_free(a);
    return ok;
}

bool security_covers_quorum(const struct topology *t, const struct member *m)
{
    bool by_up = topology_sets(t, "sslQuorum") || topology_sets(t, "portUnification");
    bool by_restart = setting_map_find(&m->changes, "sslQuorum") || setting_map_find(&m->changes, "portUnification");
    return t->tls && (by_up || by_restart);
}

bool security_takes(const struct cluster *c, enum engine engine, char **why)
{
    if (c->topology.tls != TLS_MODE_REQUIRED || engine != ENGINE_APACHE) return true;
    *why = xstrdup("--tls=required works only if all servers run zkserver, because pseudo-cluster needs a port without "
                   "TLS to monitor Apache ZooKeeper; use --tls");
    return false;
}

bool security_fits(const struct cluster *c, char **why)
{
    if (c->topology.sasl && c->topology.kerberos) {
        *why = xstrdup("--sasl and --kerberos cannot be combined, because a server uses only one SASL mechanism");
        return false;
    }
    if (c->topology.tls != TLS_MODE_REQUIRED) return true;
    if (c->reconfigures || topology_reconfigures(&c->topology)) {
        *why = xstrdup("--tls=required cannot be combined with reconfigEnabled=true, because the dynamic configuration "
                       "lists client ports without TLS; use --tls");
        return false;
    }
    for (size_t i = 0; i < c->n; i++) {
        if (c->members[i].membership != MEMBER_GONE && !security_takes(c, c->members[i].engine, why)) return false;
    }
    return true;
}
