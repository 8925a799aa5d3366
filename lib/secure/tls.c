/* One TLS connection over a non-blocking socket. */
#include "secure/tls.h"

#include <assert.h>
#include <errno.h>
#include <limits.h>
#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "secure/revocation.h"
#include "secure/tls_inner.h"
#include "secure/x509_name.h"

struct tls {
    SSL *ssl;
    bool waits_to_write, broken;
    char *problem;
    char **hosts; /* other hosts whose certificate is accepted */
    size_t n_hosts;
    const struct tls_context *context;
    bool is_checked;               /* the certificate has not been revoked, or this is not checked */
    struct revocation *revocation; /* the check in progress, or the one that has failed; otherwise NULL */
};

/* --- revocation --- */

/* Starts or continues the check. Returns like tls_handshake(). */
static int check_revocation(struct tls *t)
{
    if (t->is_checked) return 1;
    if (!t->revocation)
        t->revocation = revocation_new(SSL_get0_verified_chain(t->ssl), SSL_CTX_get_cert_store(SSL_get_SSL_CTX(t->ssl)),
                                       t->context->revocation, t->context->lists);
    t->waits_to_write = false;
    if (tls_download(t)) return 0;
    const char *problem = t->revocation ? revocation_problem(t->revocation) : NULL;
    if (!problem) {
        revocation_free(t->revocation);
        t->revocation = NULL;
        t->is_checked = true;
        return 1;
    }
    free(t->problem);
    t->problem = xasprintf("certificate verification failed: %s", problem);
    t->broken = true;
    errno = EPROTO;
    return -1;
}

const struct tls_download *tls_download(const struct tls *t)
{
    return t->revocation ? revocation_download(t->revocation) : NULL;
}

void tls_downloaded(struct tls *t, struct slice content, const char *problem)
{
    assert(t->revocation && !t->is_checked);
    revocation_downloaded(t->revocation, content, problem);
}

bool tls_is_revoked(const struct tls *t)
{
    return t->revocation && revocation_problem(t->revocation);
}

/* --- results --- */

const char *tls_problem(const struct tls *t)
{
    return t->problem ? t->problem : "";
}

bool tls_peer_subject(struct tls *t, struct bytes *out)
{
    X509 *cert = tls_is_up(t) ? SSL_get_peer_certificate(t->ssl) : NULL;
    if (!cert) return false;
    bool good = SSL_get_verify_result(t->ssl) == X509_V_OK && x509_name_put(out, X509_get_subject_name(cert));
    X509_free(cert);
    return good;
}

static void set_problem(struct tls *t)
{
    unsigned long e = ERR_peek_error();
    const char *reason = ERR_reason_error_string(e);
    long verdict = SSL_get_verify_result(t->ssl);
    free(t->problem);
    if (ERR_GET_REASON(e) == SSL_R_CERTIFICATE_VERIFY_FAILED && verdict != X509_V_OK)
        t->problem = xasprintf("certificate verification failed: %s", X509_verify_cert_error_string(verdict));
    else
        t->problem = xasprintf("%s", reason ? reason : "TLS failed");
    ERR_clear_error();
}

/* Converts the result of an OpenSSL call to that of a socket call. */
static ssize_t result(struct tls *t, int rc)
{
    if (rc > 0) return rc;
    int saved = errno;
    switch (SSL_get_error(t->ssl, rc)) {
    case SSL_ERROR_WANT_READ:
    case SSL_ERROR_WANT_WRITE:
        t->waits_to_write = SSL_want_write(t->ssl);
        errno = EAGAIN;
        return -1;
    case SSL_ERROR_ZERO_RETURN: return 0;
    case SSL_ERROR_SYSCALL:
        t->broken = true;
        errno = saved;
        return saved == 0 ? 0 : -1;
    default:
        t->broken = true;
        if (ERR_GET_REASON(ERR_peek_error()) == SSL_R_UNEXPECTED_EOF_WHILE_READING) return 0;
        set_problem(t);
        errno = EPROTO;
        return -1;
    }
}

/* --- connections --- */

struct tls *tls_conn_new(struct tls_context *c, int fd, const char *host)
{
    struct tls *t = xcalloc(1, sizeof *t);
    t->ssl = SSL_new(c->ssl);
    if (!t->ssl || SSL_set_fd(t->ssl, fd) != 1) abort(); /* fails only if memory is exhausted */
    SSL_set_app_data(t->ssl, t);
    t->context = c;
    t->is_checked = c->revocation == TLS_REVOCATION_OFF;
    if (c->server) {
        SSL_set_accept_state(t->ssl);
        /* Fails only if memory is exhausted. */
        if (c->verify_host && X509_VERIFY_PARAM_set1_ip_asc(SSL_get0_param(t->ssl), host) != 1) abort();
        return t;
    }
    SSL_set_connect_state(t->ssl);
    X509_VERIFY_PARAM *verify = SSL_get0_param(t->ssl);
    bool literal = X509_VERIFY_PARAM_set1_ip_asc(verify, host) == 1;
    if (!literal) SSL_set_tlsext_host_name(t->ssl, host);
    if (!c->verify_host)
        X509_VERIFY_PARAM_set1_ip(verify, NULL, 0);
    else if (!literal)
        SSL_set1_host(t->ssl, host);
    return t;
}

struct tls *tls_conn_new_in_memory(struct tls_context *c)
{
    struct tls *t = xcalloc(1, sizeof *t);
    BIO *in = BIO_new(BIO_s_mem()), *out = BIO_new(BIO_s_mem());
    assert(c->revocation == TLS_REVOCATION_OFF);
    *t = (struct tls){.ssl = SSL_new(c->ssl), .context = c, .is_checked = true};
    if (!t->ssl || !in || !out) abort(); /* fails only if memory is exhausted */
    SSL_set_bio(t->ssl, in, out);
    SSL_set_app_data(t->ssl, t);
    SSL_set_accept_state(t->ssl);
    return t;
}

void tls_put(struct tls *t, const void *p, size_t len)
{
    assert(len <= INT_MAX);
    if (BIO_write(SSL_get_rbio(t->ssl), p, (int)len) != (int)len) abort(); /* fails only if memory is exhausted */
}

size_t tls_take(struct tls *t, void *p, size_t len)
{
    int n = BIO_read(SSL_get_wbio(t->ssl), p, len < INT_MAX ? (int)len : INT_MAX);
    return n > 0 ? (size_t)n : 0;
}

void tls_conn_free(struct tls *t)
{
    if (!t) return;
    SSL_free(t->ssl);
    for (size_t i = 0; i < t->n_hosts; i++) free(t->hosts[i]);
    free(t->hosts);
    revocation_free(t->revocation);
    free(t->problem);
    free(t);
}

void tls_accept_host(struct tls *t, const char *host)
{
    t->hosts = xrealloc(t->hosts, (t->n_hosts + 1) * sizeof *t->hosts);
    t->hosts[t->n_hosts++] = xstrdup(host);
}

bool tls_accepts_host(X509_STORE_CTX *ctx)
{
    SSL *ssl = X509_STORE_CTX_get_ex_data(ctx, SSL_get_ex_data_X509_STORE_CTX_idx());
    const struct tls *t = SSL_get_app_data(ssl);
    X509 *cert = X509_STORE_CTX_get0_cert(ctx);
    for (size_t i = 0; i < t->n_hosts; i++) {
        int as_address = X509_check_ip_asc(cert, t->hosts[i], 0); /* -2: the host is a name */
        if (as_address == 1 || (as_address == -2 && X509_check_host(cert, t->hosts[i], 0, 0, NULL) == 1)) return true;
    }
    return false;
}

/* Exchanges no data before the check for revocation. Returns false with errno if it is not complete. */
static bool is_ready(struct tls *t)
{
    if (t->is_checked) return true;
    int rc = tls_handshake(t);
    if (rc == 0) errno = EAGAIN;
    return rc > 0;
}

ssize_t tls_read(struct tls *t, void *p, size_t len)
{
    if (!is_ready(t)) return -1;
    ERR_clear_error();
    errno = 0;
    return result(t, SSL_read(t->ssl, p, len < INT_MAX ? (int)len : INT_MAX));
}

ssize_t tls_write(struct tls *t, const void *p, size_t len)
{
    if (!is_ready(t)) return -1;
    ERR_clear_error();
    errno = 0;
    ssize_t rc = result(t, SSL_write(t->ssl, p, len < INT_MAX ? (int)len : INT_MAX));
    if (rc == 0) errno = EPIPE;
    return rc == 0 ? -1 : rc;
}

int tls_handshake(struct tls *t)
{
    ERR_clear_error();
    errno = 0;
    ssize_t rc = result(t, SSL_do_handshake(t->ssl));
    if (rc > 0) return check_revocation(t);
    if (rc == 0) errno = ECONNRESET;
    return rc < 0 && errno == EAGAIN ? 0 : -1;
}

bool tls_waits_to_write(const struct tls *t)
{
    return t->waits_to_write;
}

bool tls_is_up(const struct tls *t)
{
    return SSL_is_init_finished(t->ssl) == 1 && t->is_checked;
}

void tls_end(struct tls *t)
{
    if (!t->broken && tls_is_up(t)) SSL_shutdown(t->ssl);
    ERR_clear_error();
}
