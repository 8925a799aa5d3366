/* TLS over a non-blocking socket with OpenSSL, for clients and servers: key and trust stores, and connections that are
 * read and written like a socket. Source of the settings: X509Util.java, SSLContextAndOptions.java (3.8.0). */
#ifndef SECURE_TLS_H
#define SECURE_TLS_H

#include <stdbool.h>
#include <stddef.h>
#include <sys/types.h>

#include "base/bytes.h"

struct tls_context; /* the settings and keys that connections share */
struct tls;         /* one connection */

enum tls_client_auth { TLS_AUTH_NEED, TLS_AUTH_WANT, TLS_AUTH_NONE };

/* How a context checks whether the certificate of the other side has been revoked, or that of a CA between it and a
 * trusted certificate. If this cannot be found out, the certificate is rejected. */
enum tls_revocation {
    TLS_REVOCATION_OFF,
    TLS_REVOCATION_CRL,  /* by the revocation lists that the certificate names */
    TLS_REVOCATION_OCSP, /* by the OCSP responder that the certificate names; without an answer, by the lists */
};

/* A key or trust store. "" means that a setting is missing. The strings are only used during the call. */
struct tls_store {
    const char *what; /* the prefix of the settings for messages, such as "ssl.keyStore"; required */
    const char *location, *password, *password_path;
    const char *type; /* the configured type; ignored, because the content determines it */
};

struct tls_config {
    bool server;
    struct tls_store key, trust;
    const char *key_file;  /* a PEM file with the private key; "" if the key is in the key store */
    const char *protocol;  /* TLSv1.2, TLSv1.3 or TLS: each enables both versions, as in Apache 3.9.6 */
    const char *protocols; /* exact list of versions, separated by commas; "" to use protocol */
    /* Cipher suites by their IANA or OpenSSL names, separated by commas; "" for OpenSSL's default. */
    const char *ciphers;
    enum tls_client_auth client_auth; /* servers only */
    /* The certificate of the other side, if it sends one, must match the host given to tls_conn_new() or
     * tls_accept_host(). */
    bool verify_host;
    bool accepts_all; /* clients only: any certificate of the server is accepted */
    enum tls_revocation revocation;
};

/* Creates a context. A server needs a key store, and a trust store unless client_auth is NONE. A client without a trust
 * store uses the system's authorities. Returns NULL with one line in *why: the file, the cause and the fix. */
struct tls_context *tls_context_new(const struct tls_config *config, char **why);
/* Reads all files again for future connections; existing connections are not affected. Returns 0, or -1 with one line
 * in *why and the context unchanged. */
int tls_context_renew(struct tls_context *c, const struct tls_config *config, char **why);
void tls_context_free(struct tls_context *c);

/* Starts TLS on a socket, which the caller still owns. The context must exist until tls_conn_free(). host is the
 * server that a client connects to, a name or a literal address; on a server it is the client's address. */
struct tls *tls_conn_new(struct tls_context *c, int fd, const char *host);
void tls_conn_free(struct tls *t);
/* Also accepts a certificate for this host, a name or a literal address. Call it before the handshake. It has no effect
 * if the context does not verify hosts. */
void tls_accept_host(struct tls *t, const char *host);

/* Starts TLS on a server's connection whose socket the caller reads and writes itself. tls_put() passes received bytes,
 * and tls_take() returns the number of bytes that it has stored in p for sending, or 0. The context must not check for
 * revocation. */
struct tls *tls_conn_new_in_memory(struct tls_context *c);
void tls_put(struct tls *t, const void *p, size_t len);
size_t tls_take(struct tls *t, void *p, size_t len);

/* Like read(2) and write(2). They return -1 with errno EAGAIN if the socket is not ready, and with EPROTO and a text in
 * tls_problem() if TLS fails. Both complete the handshake first. After EAGAIN, tls_write() must be called again with
 * the same bytes at the beginning. */
ssize_t tls_read(struct tls *t, void *p, size_t len);
ssize_t tls_write(struct tls *t, const void *p, size_t len);
/* Returns 1 if the handshake is complete, 0 if the socket is not ready, -1 on errors like tls_read(). */
int tls_handshake(struct tls *t);
/* Returns true if the last EAGAIN waits until the socket is writable, false if until it is readable. */
bool tls_waits_to_write(const struct tls *t);
/* Returns true if the handshake is complete. */
bool tls_is_up(const struct tls *t);
/* Sends close_notify if that is possible without blocking. */
void tls_end(struct tls *t);

/* --- revocation --- */

/* A file that the check for revocation needs. */
struct tls_download {
    const char *url;   /* begins with http://, and is printable ASCII without blanks */
    struct slice post; /* an OCSP request to be posted; empty: GET */
};

/* Returns the file that the connection waits for, or NULL. While it waits, the functions above return EAGAIN. The
 * result is valid until tls_downloaded() or tls_conn_free(). */
const struct tls_download *tls_download(const struct tls *t);
/* Gives the connection the file of tls_download(). problem: why the download has failed, or NULL. The caller then
 * continues the handshake. */
void tls_downloaded(struct tls *t, struct slice content, const char *problem);
/* Returns true if the check for revocation has failed. The other side has completed the handshake and does not know the
 * cause. */
bool tls_is_revoked(const struct tls *t);

/* --- results --- */

/* Returns why TLS failed, for example "no shared cipher", or "" if it did not fail. The text contains no received data,
 * except for valid URLs in certificates. */
const char *tls_problem(const struct tls *t);
/* Appends the subject of the other side's verified certificate. Returns false if there is none. */
bool tls_peer_subject(struct tls *t, struct bytes *out);

/* The first byte of each TLS connection. */
enum { TLS_FIRST_BYTE = 0x16 };

/* Returns true if these bytes begin a TLS connection. No ZooKeeper frame and no four-letter word begins like this. */
static inline bool tls_begins(const uint8_t *p, size_t len)
{
    return len >= 2 && p[0] == TLS_FIRST_BYTE && p[1] == 0x03;
}

#endif
