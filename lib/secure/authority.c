/* Creates an authority and the certificates that it signs. */
#include "secure/authority.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/pkcs12.h>
#include <openssl/rand.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "base/secret.h"
#include "base/xalloc.h"
#include "secure/tls_jks.h"

/* A trusted certificate in a PKCS #12 store has this attribute, or Java ignores it: trustedKeyUsage by Oracle. */
#define JAVA_TRUSTS "2.16.840.1.113894.746875.1.1"

struct authority {
    X509 *cert;
    EVP_PKEY *key;
};

/* Describes the last error of OpenSSL. */
static void explain(char **why)
{
    const char *reason = ERR_reason_error_string(ERR_peek_last_error());
    fail_with(why, "OpenSSL cannot create a certificate: %s", reason ? reason : "unknown error");
    ERR_clear_error();
}

/* --- encodings --- */

/* Appends the content of a memory BIO, and frees it. */
static void take_all(struct bytes *to, BIO *from)
{
    char *data;
    long len = BIO_get_mem_data(from, &data);
    bytes_put(to, data, (size_t)len);
    BIO_free(from);
}

/* These functions fail only if memory is exhausted. */
static void put_cert(struct bytes *to, X509 *cert)
{
    BIO *text = BIO_new(BIO_s_mem());
    if (!text || PEM_write_bio_X509(text, cert) != 1) abort();
    take_all(to, text);
}

static void put_key(struct bytes *to, EVP_PKEY *key)
{
    BIO *text = BIO_new(BIO_s_secmem()); /* overwrites its content */
    if (!text || PEM_write_bio_PrivateKey(text, key, NULL, NULL, 0, NULL, NULL) != 1) abort();
    take_all(to, text);
}

/* Appends a store and frees it. Returns false if store is NULL or cannot be encoded. */
static bool put_store(struct bytes *to, PKCS12 *store)
{
    BIO *text = BIO_new(BIO_s_secmem());
    bool ok = store && text && i2d_PKCS12_bio(text, store) == 1;
    PKCS12_free(store);
    if (ok)
        take_all(to, text);
    else
        BIO_free(text);
    return ok;
}

void authority_put(const struct authority *a, struct bytes *cert, struct bytes *key)
{
    put_cert(cert, a->cert);
    put_key(key, a->key);
}

/* Java ignores a certificate without this attribute. */
static bool set_java_trusts(PKCS12_SAFEBAG *bag)
{
    const unsigned char *usage = (const unsigned char *)OBJ_nid2obj(NID_anyExtendedKeyUsage);
    return PKCS12_add1_attr_by_txt(bag, JAVA_TRUSTS, V_ASN1_OBJECT, usage, -1) == 1;
}

static bool put_trust_jks(const struct authority *a, const char *password, struct bytes *jks)
{
    STACK_OF(X509) *certs = sk_X509_new_null();
    bool ok = certs && sk_X509_push(certs, a->cert) > 0 && jks_put(jks, "ca", NULL, certs, password);
    sk_X509_free(certs);
    return ok;
}

int authority_put_trust(const struct authority *a, const char *password, struct bytes *store, struct bytes *jks,
                        char **why)
{
    STACK_OF(PKCS12_SAFEBAG) *bags = NULL;
    STACK_OF(PKCS7) *safes = NULL;
    PKCS12 *p = NULL;
    PKCS12_SAFEBAG *bag = PKCS12_add_cert(&bags, a->cert);
    if (bag && PKCS12_add_friendlyname_utf8(bag, "ca", -1) == 1 && set_java_trusts(bag) &&
        PKCS12_add_safe(&safes, bags, -1, 0, NULL) == 1)
        p = PKCS12_add_safes(safes, 0);
    bool ok = p && PKCS12_set_mac(p, password, -1, NULL, 0, PKCS12_DEFAULT_ITER, EVP_sha256()) == 1;
    if (!ok) PKCS12_free(p);
    ok = ok && put_store(store, p) && put_trust_jks(a, password, jks);
    sk_PKCS12_SAFEBAG_pop_free(bags, PKCS12_SAFEBAG_free);
    sk_PKCS7_pop_free(safes, PKCS7_free);
    if (!ok) explain(why);
    return ok ? 0 : -1;
}

/* --- certificates --- */

static EVP_PKEY *key_new(void)
{
    EVP_PKEY *key = NULL;
    EVP_PKEY_CTX *c = EVP_PKEY_CTX_new_id(EVP_PKEY_EC, NULL);
    bool ok = c && EVP_PKEY_keygen_init(c) == 1 &&
              EVP_PKEY_CTX_set_ec_paramgen_curve_nid(c, NID_X9_62_prime256v1) == 1 && EVP_PKEY_keygen(c, &key) == 1;
    EVP_PKEY_CTX_free(c);
    return ok ? key : NULL;
}

static bool add_extension(X509 *cert, X509 *issuer, int nid, const char *value)
{
    X509V3_CTX c;
    X509V3_set_ctx(&c, issuer, cert, NULL, NULL, 0);
    X509_EXTENSION *e = X509V3_EXT_conf_nid(NULL, &c, nid, value);
    bool ok = e && X509_add_ext(cert, e, -1) == 1;
    X509_EXTENSION_free(e);
    return ok;
}

/* Names the URL of the revocation list. */
static bool add_list(X509 *cert, X509 *issuer, const char *url)
{
    char *value = xasprintf("URI:%s", url);
    bool ok = add_extension(cert, issuer, NID_crl_distribution_points, value);
    free(value);
    return ok;
}

static bool add_extensions(X509 *cert, const struct certificate *c, const struct authority *by)
{
    X509 *issuer = by ? by->cert : cert;
    if (!add_extension(cert, issuer, NID_subject_key_identifier, "hash")) return false;
    if (!by)
        return add_extension(cert, issuer, NID_basic_constraints, "critical,CA:TRUE") &&
               add_extension(cert, issuer, NID_key_usage, "critical,keyCertSign,cRLSign");
    return add_extension(cert, issuer, NID_authority_key_identifier, "keyid:always") &&
           add_extension(cert, issuer, NID_basic_constraints, "critical,CA:FALSE") &&
           add_extension(cert, issuer, NID_key_usage, "critical,digitalSignature") &&
           /* A server connects to other servers as a client. */
           add_extension(cert, issuer, NID_ext_key_usage, c->hosts ? "serverAuth,clientAuth" : "clientAuth") &&
           (!c->hosts || add_extension(cert, issuer, NID_subject_alt_name, c->hosts)) &&
           (!c->list || add_list(cert, issuer, c->list));
}

static bool set_names(X509 *cert, const char *name, const struct authority *by)
{
    X509_NAME *subject = X509_NAME_new();
    bool ok = subject &&
              X509_NAME_add_entry_by_txt(subject, "CN", MBSTRING_UTF8, (const unsigned char *)name, -1, -1, 0) == 1 &&
              X509_set_subject_name(cert, subject) == 1 &&
              X509_set_issuer_name(cert, by ? X509_get_subject_name(by->cert) : subject) == 1;
    X509_NAME_free(subject);
    return ok;
}

/* Creates and signs a certificate for this key. by: the authority, or NULL for a new one, which signs itself. Returns
 * NULL if OpenSSL fails. */
static X509 *cert_new(const struct certificate *c, EVP_PKEY *key, const struct authority *by)
{
    enum { YESTERDAY = -1, YEAR = 365 };
    uint64_t serial;
    int since = c->days < 0 ? c->days - YEAR : YESTERDAY;
    X509 *cert = X509_new();
    if (!cert || RAND_bytes((unsigned char *)&serial, sizeof serial) != 1) goto failed;
    if (X509_set_version(cert, 2) != 1 || ASN1_INTEGER_set_uint64(X509_get_serialNumber(cert), serial >> 1) != 1)
        goto failed;
    if (!X509_time_adj_ex(X509_getm_notBefore(cert), since, 0, NULL) ||
        !X509_time_adj_ex(X509_getm_notAfter(cert), c->days, 0, NULL))
        goto failed;
    if (!set_names(cert, c->name, by) || X509_set_pubkey(cert, key) != 1 || !add_extensions(cert, c, by)) goto failed;
    if (X509_sign(cert, by ? by->key : key, EVP_sha256()) > 0) return cert;
failed:
    X509_free(cert);
    return NULL;
}

int authority_issue(const struct authority *a, const struct certificate *c, const char *password, struct issued *out,
                    char **why)
{
    *out = (struct issued){0};
    EVP_PKEY *key = key_new();
    X509 *cert = key ? cert_new(c, key, a) : NULL;
    STACK_OF(X509) *chain = sk_X509_new_null();
    bool ok = cert && chain && sk_X509_push(chain, a->cert) > 0;
    if (ok) {
        put_cert(&out->cert, cert);
        put_key(&out->key, key);
        ok = put_store(&out->store, PKCS12_create(password, c->name, key, cert, chain, 0, 0, 0, 0, 0)) &&
             sk_X509_unshift(chain, cert) > 0 && jks_put(&out->jks, c->name, key, chain, password);
    }
    if (!ok) explain(why);
    if (!ok) issued_free(out);
    sk_X509_free(chain);
    X509_free(cert);
    EVP_PKEY_free(key);
    return ok ? 0 : -1;
}

void issued_free(struct issued *i)
{
    if (i->key.data) secret_clear(i->key.data, i->key.cap);
    if (i->store.data) secret_clear(i->store.data, i->store.cap);
    if (i->jks.data) secret_clear(i->jks.data, i->jks.cap);
    bytes_free(&i->cert);
    bytes_free(&i->key);
    bytes_free(&i->store);
    bytes_free(&i->jks);
}

/* --- the authority --- */

struct authority *authority_new(const char *name, int days, char **why)
{
    struct authority *a = xcalloc(1, sizeof *a);
    const struct certificate c = {.name = name, .days = days};
    a->key = key_new();
    if (a->key) a->cert = cert_new(&c, a->key, NULL);
    if (a->cert) return a;
    explain(why);
    authority_free(a);
    return NULL;
}

struct authority *authority_load(struct slice cert, struct slice key)
{
    struct authority *a = xcalloc(1, sizeof *a);
    BIO *certs = BIO_new_mem_buf(cert.p, cert.len), *keys = BIO_new_mem_buf(key.p, key.len);
    char none[] = ""; /* without a password, OpenSSL would ask for one on the terminal */
    a->cert = PEM_read_bio_X509(certs, NULL, NULL, none);
    a->key = PEM_read_bio_PrivateKey(keys, NULL, NULL, none);
    BIO_free(certs);
    BIO_free(keys);
    bool good = a->cert && a->key && X509_check_private_key(a->cert, a->key) == 1 &&
                X509_cmp_current_time(X509_get0_notAfter(a->cert)) > 0;
    ERR_clear_error();
    if (good) return a;
    authority_free(a);
    return NULL;
}

bool authority_has_name(struct slice cert, const char *name)
{
    char none[] = "";
    BIO *certs = BIO_new_mem_buf(cert.p, cert.len);
    X509 *x = PEM_read_bio_X509(certs, NULL, NULL, none);
    bool has = x && X509_check_host(x, name, 0, X509_CHECK_FLAG_ALWAYS_CHECK_SUBJECT, NULL) == 1;
    X509_free(x);
    BIO_free(certs);
    ERR_clear_error();
    return has;
}

void authority_free(struct authority *a)
{
    if (!a) return;
    X509_free(a->cert);
    EVP_PKEY_free(a->key);
    free(a);
}

/* --- the revocation list --- */

static bool revoke(X509_CRL *list, struct slice pem)
{
    char none[] = ""; /* without a password, OpenSSL would ask for one on the terminal */
    BIO *text = BIO_new_mem_buf(pem.p, pem.len);
    X509 *cert = PEM_read_bio_X509(text, NULL, NULL, none);
    X509_REVOKED *entry = X509_REVOKED_new();
    ASN1_TIME *now = X509_gmtime_adj(NULL, 0);
    bool ok = cert && entry && now && X509_REVOKED_set_serialNumber(entry, X509_get_serialNumber(cert)) == 1 &&
              X509_REVOKED_set_revocationDate(entry, now) == 1 && X509_CRL_add0_revoked(list, entry) == 1;
    if (!ok) X509_REVOKED_free(entry);
    ASN1_TIME_free(now);
    X509_free(cert);
    BIO_free(text);
    return ok;
}

static bool put_list(X509_CRL *list, struct bytes *der, struct bytes *pem)
{
    BIO *binary = BIO_new(BIO_s_mem()), *text = BIO_new(BIO_s_mem());
    bool ok = binary && text && i2d_X509_CRL_bio(binary, list) == 1 && PEM_write_bio_X509_CRL(text, list) == 1;
    if (ok) {
        take_all(der, binary);
        take_all(pem, text);
    } else {
        BIO_free(binary);
        BIO_free(text);
    }
    return ok;
}

int authority_put_list(const struct authority *a, const struct slice *revoked, size_t n, int days, struct bytes *der,
                       struct bytes *pem, char **why)
{
    enum { DAY_S = 24 * 60 * 60 };
    X509_CRL *list = X509_CRL_new();
    ASN1_TIME *since = X509_gmtime_adj(NULL, -DAY_S), *until = X509_time_adj_ex(NULL, days, 0, NULL);
    bool ok = list && since && until && X509_CRL_set_version(list, 1) == 1 &&
              X509_CRL_set_issuer_name(list, X509_get_subject_name(a->cert)) == 1 &&
              X509_CRL_set1_lastUpdate(list, since) == 1 && X509_CRL_set1_nextUpdate(list, until) == 1;
    for (size_t i = 0; i < n && ok; i++) ok = revoke(list, revoked[i]);
    ok = ok && X509_CRL_sort(list) == 1 && X509_CRL_sign(list, a->key, EVP_sha256()) > 0 && put_list(list, der, pem);
    if (!ok) explain(why);
    ASN1_TIME_free(since);
    ASN1_TIME_free(until);
    X509_CRL_free(list);
    return ok ? 0 : -1;
}
