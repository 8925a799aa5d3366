/* TLS contexts: versions, cipher suites, keys and trusted certificates. */
#include <openssl/err.h>
#include <openssl/ssl.h>
#include <openssl/x509v3.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "secure/revocation.h"
#include "secure/tls_inner.h"
#include "secure/tls_store.h"

/* The beginning of all settings in messages, "ssl." or "ssl.quorum.", as arguments for the format %.*s. */
#define PREFIX(config) (int)(strrchr((config)->key.what, '.') + 1 - (config)->key.what), (config)->key.what

/* OpenSSL's security level that allows RSA keys from 1024 bits on, like Java. Some systems have a higher default. */
enum { OF_JAVA = 1 };

/* --- versions and cipher suites --- */

static int version_of(const char *name)
{
    if (strcasecmp(name, "TLSv1.2") == 0) return TLS1_2_VERSION;
    if (strcasecmp(name, "TLSv1.3") == 0) return TLS1_3_VERSION;
    return 0;
}

/* Versions that Java also knows, but disables. */
static bool is_old_version(const char *name)
{
    static const char *const names[] = {"TLSv1.1", "TLSv1", "SSLv3", "SSLv2Hello"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcasecmp(names[i], name) == 0) return true;
    return false;
}

/* Returns the next name of a comma-separated list, which the caller frees, or NULL at the end. */
static char *next_name(const char **at)
{
    *at += strspn(*at, ", \t");
    size_t n = strcspn(*at, ", \t");
    if (n == 0) return NULL;
    char *name = xasprintf("%.*s", (int)n, *at);
    *at += n;
    return name;
}

static int set_versions(SSL_CTX *ssl, const struct tls_config *config, char **why)
{
    int min = TLS1_2_VERSION, max = TLS1_3_VERSION;
    if (version_of(config->protocol) == 0 && strcasecmp(config->protocol, "TLS") != 0) {
        return fail_with(why, "%.*sprotocol: invalid value '%s'; use TLSv1.2 or TLSv1.3", PREFIX(config),
                         config->protocol);
    }
    const char *at = config->protocols;
    bool given = false;
    for (char *name; (name = next_name(&at)); free(name)) {
        int v = version_of(name);
        bool last = at[strspn(at, ", \t")] == '\0';
        if (v == 0 && is_old_version(name) && (given || !last)) continue;
        if (v == 0) {
            fail_with(why, "%.*senabledProtocols: invalid value '%s'; use TLSv1.2, TLSv1.3 or both", PREFIX(config),
                      name);
            free(name);
            return -1;
        }
        if (!given || v < min) min = v;
        if (!given || v > max) max = v;
        given = true;
    }
    SSL_CTX_set_min_proto_version(ssl, min);
    SSL_CTX_set_max_proto_version(ssl, max);
    return 0;
}

static void add_suite(struct bytes *list, const char *name)
{
    bytes_printf(list, "%s%s", bytes_waiting(list) > 0 ? ":" : "", name);
}

/* Enables only the versions that have a suite. Otherwise, OpenSSL would choose TLS 1.3 without a suite, and every
 * handshake would fail. */
static int limit_versions(SSL_CTX *ssl, const struct tls_config *config, bool has_old, bool has_new, char **why)
{
    if (!has_old) SSL_CTX_set_min_proto_version(ssl, TLS1_3_VERSION);
    if (!has_new) SSL_CTX_set_max_proto_version(ssl, TLS1_2_VERSION);
    if (SSL_CTX_get_min_proto_version(ssl) <= SSL_CTX_get_max_proto_version(ssl)) return 0;
    return fail_with(
        why,
        "%.*sciphersuites: no suite is for %s, the only version in %.*senabledProtocols; add a suite or the other "
        "version",
        PREFIX(config), has_old ? "TLSv1.3" : "TLSv1.2", PREFIX(config));
}

/* OpenSSL configures the suites of TLS 1.3 by a separate list. */
static int set_ciphers(SSL_CTX *ssl, const struct tls_config *config, char **why)
{
    struct bytes old = {0}, new = {0};
    const char *at = config->ciphers;
    int rc = 0;
    for (char *name; rc == 0 && (name = next_name(&at)); free(name)) {
        const char *known = OPENSSL_cipher_name(name);
        if (strncmp(known, "TLS_", 4) == 0)
            add_suite(&new, known);
        else if (SSL_CTX_set_cipher_list(ssl, strcmp(known, "(NONE)") != 0 ? known : name) == 1)
            add_suite(&old, strcmp(known, "(NONE)") != 0 ? known : name);
        else
            rc = fail_with(why,
                           "%.*sciphersuites: OpenSSL does not support '%s'; run openssl ciphers -stdname for a list",
                           PREFIX(config), name);
    }
    bytes_u8(&old, 0);
    bytes_u8(&new, 0);
    bool has_old = bytes_waiting(&old) > 1, has_new = bytes_waiting(&new) > 1;
    if (rc == 0 && (has_old || has_new)) {
        SSL_CTX_set_ciphersuites(ssl, (const char *)new.data);
        if (has_old) SSL_CTX_set_cipher_list(ssl, (const char *)old.data);
        rc = limit_versions(ssl, config, has_old, has_new, why);
    }
    bytes_free(&old);
    bytes_free(&new);
    ERR_clear_error();
    return rc;
}

/* --- keys and trust --- */

/* Returns the certificate that has signed another one, or NULL. Of several, returns the one that expires last. */
static X509 *issuer_of(X509 *cert, const struct tls_material *m)
{
    X509 *found = NULL;
    for (int i = 0; i < sk_X509_num(m->certs); i++) {
        X509 *c = sk_X509_value(m->certs, i);
        if (X509_check_issued(c, cert) != X509_V_OK || X509_verify(cert, X509_get0_pubkey(c)) != 1) continue;
        if (!found || ASN1_TIME_compare(X509_get0_notAfter(c), X509_get0_notAfter(found)) > 0) found = c;
    }
    return found;
}

/* Adds the certificates between this one and its root. The others in the file may be those of a trust store, and Java
 * clients reject a chain with more than 10. */
static bool use_chain(SSL_CTX *ssl, X509 *cert, const struct tls_material *m)
{
    for (int i = 0; i < sk_X509_num(m->certs); i++) {
        X509 *issuer = issuer_of(cert, m);
        if (!issuer || issuer == cert) return true;
        if (SSL_CTX_add1_chain_cert(ssl, issuer) != 1) return false;
        cert = issuer;
    }
    return true;
}

static int use_key(SSL_CTX *ssl, const struct tls_store *store, struct tls_material *m, char **why)
{
    const char *wrong = NULL;
    X509 *own = NULL;
    for (int i = 0; i < sk_X509_num(m->certs) && m->key && !own; i++)
        if (X509_check_private_key(sk_X509_value(m->certs, i), m->key) == 1) own = sk_X509_value(m->certs, i);
    if (!m->key)
        wrong = "contains no private key";
    else if (!own)
        wrong = sk_X509_num(m->certs) > 0 ? "the certificates do not match the private key" : "contains no certificate";
    else if (SSL_CTX_use_certificate(ssl, own) != 1 || SSL_CTX_use_PrivateKey(ssl, m->key) != 1)
        wrong = ERR_reason_error_string(ERR_peek_last_error());
    if (!wrong && !use_chain(ssl, own, m)) wrong = ERR_reason_error_string(ERR_peek_last_error());
    if (!wrong) return 0;
    return fail_with(why, "%s.location: %s: %s; use a file with a private key and its certificate", store->what,
                     store->location, wrong);
}

static int set_key(SSL_CTX *ssl, const struct tls_config *config, char **why)
{
    if (*config->key.location == '\0') {
        if (!config->server) return 0;
        return fail_with(
            why,
            "%s.location: missing, but required for TLS; specify a PEM or PKCS12 file with the server's private "
            "key and certificate",
            config->key.what);
    }
    struct tls_material m = {0}, key = {0};
    int rc = tls_store_load(&m, &config->key, *config->key_file == '\0', why);
    if (rc == 0 && *config->key_file != '\0') {
        struct tls_store file = config->key;
        file.location = config->key_file;
        rc = tls_store_load(&key, &file, true, why);
        EVP_PKEY_free(m.key);
        m.key = key.key;
        key.key = NULL;
    }
    if (rc == 0) rc = use_key(ssl, &config->key, &m, why);
    tls_material_free(&m);
    tls_material_free(&key);
    return rc;
}

static int set_trust(SSL_CTX *ssl, const struct tls_config *config, char **why)
{
    X509_STORE *store = SSL_CTX_get_cert_store(ssl);
    /* Every certificate in the trust store is trusted, even if it is not an authority. */
    X509_STORE_set_flags(store, X509_V_FLAG_PARTIAL_CHAIN);
    X509_STORE_set_verify_cb(store, tls_verify_time); /* for OCSP responses */
    if (*config->trust.location == '\0') {
        if (config->server ? config->client_auth == TLS_AUTH_NONE : SSL_CTX_set_default_verify_paths(ssl) == 1)
            return 0;
        if (!config->server)
            return fail_with(why, "OpenSSL cannot read the system's CA certificates; set %s.location",
                             config->trust.what);
        return fail_with(
            why,
            "%s.location: missing, but required to verify client certificates; specify a PEM or PKCS12 file with "
            "the CA certificates, or set %.*sclientAuth=none",
            config->trust.what, PREFIX(config));
    }
    struct tls_material m = {0};
    int rc = tls_store_load(&m, &config->trust, false, why);
    for (int i = 0; rc == 0 && i < sk_X509_num(m.certs); i++) {
        X509_STORE_add_cert(store, sk_X509_value(m.certs, i));
        if (config->server && config->client_auth != TLS_AUTH_NONE)
            SSL_CTX_add_client_CA(ssl, sk_X509_value(m.certs, i));
    }
    if (rc == 0 && sk_X509_num(m.certs) == 0)
        rc = fail_with(why, "%s.location: %s: contains no certificate; use a file with the trusted certificates",
                       config->trust.what, config->trust.location);
    tls_material_free(&m);
    return rc;
}

static bool is_of_host(int error)
{
    return error == X509_V_ERR_HOSTNAME_MISMATCH || error == X509_V_ERR_IP_ADDRESS_MISMATCH;
}

/* Accepts a certificate for another host if the connection allows it. */
static int verify_host(int good, X509_STORE_CTX *ctx)
{
    if (good || !is_of_host(X509_STORE_CTX_get_error(ctx)) || !tls_accepts_host(ctx)) return good;
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return 1;
}

bool tls_is_trusted(X509_STORE_CTX *ctx, X509 *cert)
{
    bool found = false;
    STACK_OF(X509) *trusted = X509_STORE_CTX_get1_certs(ctx, X509_get_subject_name(cert));
    for (int i = 0; i < sk_X509_num(trusted) && !found; i++) found = X509_cmp(sk_X509_value(trusted, i), cert) == 0;
    sk_X509_pop_free(trusted, X509_free);
    return found;
}

int tls_verify_time(int good, X509_STORE_CTX *ctx)
{
    int error = X509_STORE_CTX_get_error(ctx);
    if (good || (error != X509_V_ERR_CERT_HAS_EXPIRED && error != X509_V_ERR_CERT_NOT_YET_VALID)) return good;
    if (!tls_is_trusted(ctx, X509_STORE_CTX_get_current_cert(ctx))) return 0;
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return 1;
}

/* Accepts a certificate that is itself in the trust store, even if it has expired or was issued for another purpose, as
 * Java does. The host name must match in any case. */
static int verify_chain(int good, X509_STORE_CTX *ctx)
{
    good = tls_verify_time(good, ctx);
    if (good || is_of_host(X509_STORE_CTX_get_error(ctx))) return verify_host(good, ctx);
    if (!tls_is_trusted(ctx, X509_STORE_CTX_get0_cert(ctx))) return 0;
    X509_STORE_CTX_set_error(ctx, X509_V_OK);
    return 1;
}

static void set_rest(SSL_CTX *ssl, const struct tls_config *config)
{
    static const unsigned char name[] = "zookeeper";
    static const int verify[] = {[TLS_AUTH_NEED] = SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT,
                                 [TLS_AUTH_WANT] = SSL_VERIFY_PEER,
                                 [TLS_AUTH_NONE] = SSL_VERIFY_NONE};
    int of_client = config->accepts_all ? SSL_VERIFY_NONE : SSL_VERIFY_PEER;
    SSL_CTX_set_verify(ssl, config->server ? verify[config->client_auth] : of_client,
                       *config->trust.location ? verify_chain : verify_host);
    SSL_CTX_set_options(ssl, SSL_OP_NO_RENEGOTIATION);
    SSL_CTX_set_options(ssl, SSL_OP_IGNORE_UNEXPECTED_EOF); /* frames contain their length, so truncation is detected */
    SSL_CTX_set_mode(ssl,
                     SSL_MODE_ENABLE_PARTIAL_WRITE | SSL_MODE_ACCEPT_MOVING_WRITE_BUFFER | SSL_MODE_RELEASE_BUFFERS);
    SSL_CTX_set_session_id_context(ssl, name, sizeof name - 1);
    if (!config->server || config->client_auth == TLS_AUTH_NONE) return;
    /* A resumed handshake does not verify the client's certificate, which may have expired meanwhile. */
    SSL_CTX_set_session_cache_mode(ssl, SSL_SESS_CACHE_OFF);
    SSL_CTX_set_options(ssl, SSL_OP_NO_TICKET);
    SSL_CTX_set_num_tickets(ssl, 0);
}

/* --- creation and deletion --- */

struct tls_context *tls_context_new(const struct tls_config *config, char **why)
{
    SSL_CTX *ssl = SSL_CTX_new(config->server ? TLS_server_method() : TLS_client_method());
    if (!ssl) {
        fail_with(why, "OpenSSL initialisation failed: %s", ERR_reason_error_string(ERR_get_error()));
        return NULL;
    }
    SSL_CTX_set_security_level(ssl, OF_JAVA);
    if (set_versions(ssl, config, why) != 0 || set_ciphers(ssl, config, why) != 0 || set_key(ssl, config, why) != 0 ||
        set_trust(ssl, config, why) != 0) {
        SSL_CTX_free(ssl);
        return NULL;
    }
    set_rest(ssl, config);
    struct tls_context *c = xcalloc(1, sizeof *c);
    *c = (struct tls_context){
        .ssl = ssl, .server = config->server, .verify_host = config->verify_host, .revocation = config->revocation};
    if (c->revocation != TLS_REVOCATION_OFF) c->lists = crl_cache_new();
    return c;
}

int tls_context_renew(struct tls_context *c, const struct tls_config *config, char **why)
{
    struct tls_context *fresh = tls_context_new(config, why);
    if (!fresh) return -1;
    SSL_CTX *old = c->ssl; /* each connection has its own reference */
    c->ssl = fresh->ssl;
    fresh->ssl = old;
    if (c->lists) crl_cache_clear(c->lists);
    tls_context_free(fresh);
    return 0;
}

void tls_context_free(struct tls_context *c)
{
    if (!c) return;
    SSL_CTX_free(c->ssl);
    crl_cache_free(c->lists);
    free(c);
}
