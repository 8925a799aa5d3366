/* Creates certificates for tests: an authority, and certificates for servers and clients that it signs. All keys are EC
 * keys on P-256. The result is text in PEM and stores in PKCS #12 and JKS, which the caller writes to files. */
#ifndef SECURE_AUTHORITY_H
#define SECURE_AUTHORITY_H

#include "base/bytes.h"

struct authority;

/* The content of a certificate. */
struct certificate {
    const char *name;  /* common name */
    const char *hosts; /* "DNS:localhost,IP:127.0.0.1" for a server; NULL for a client */
    const char *list;  /* URL of the revocation list; NULL if there is none */
    int days;          /* it is valid from yesterday until this number of days from now; if negative, it was valid for
                        * a year and has expired */
};

/* A certificate with its private key. Free it with issued_free(), which overwrites the key. */
struct issued {
    struct bytes cert, key; /* in PEM */
    struct bytes store;     /* both and the authority's certificate in PKCS #12 */
    struct bytes jks;       /* the same in JKS */
};

/* Creates an authority that is valid for this number of days. Returns NULL with one line in *why if OpenSSL fails. */
struct authority *authority_new(const char *name, int days, char **why);
/* Loads an authority from its certificate and its private key in PEM. Returns NULL if they are damaged, do not belong
 * together, or have expired. */
struct authority *authority_load(struct slice cert, struct slice key);
/* Returns true if the certificate in PEM has this common name, even if it has expired. */
bool authority_has_name(struct slice cert, const char *name);
void authority_free(struct authority *a);

/* Appends the certificate and the private key in PEM. */
void authority_put(const struct authority *a, struct bytes *cert, struct bytes *key);
/* Appends trust stores that Java accepts, in PKCS #12 and in JKS. Returns 0, or -1 with one line in *why if OpenSSL
 * fails. */
int authority_put_trust(const struct authority *a, const char *password, struct bytes *store, struct bytes *jks,
                        char **why);
/* Appends the authority's revocation list in DER and in PEM, with n revoked certificates, which are in PEM. It is valid
 * for this number of days. Returns 0, or -1 with one line in *why if OpenSSL fails. */
int authority_put_list(const struct authority *a, const struct slice *revoked, size_t n, int days, struct bytes *der,
                       struct bytes *pem, char **why);

/* Creates a key and its certificate. password protects the store. Returns 0, or -1 with one line in *why if OpenSSL
 * fails. */
int authority_issue(const struct authority *a, const struct certificate *c, const char *password, struct issued *out,
                    char **why);
void issued_free(struct issued *i);

#endif
