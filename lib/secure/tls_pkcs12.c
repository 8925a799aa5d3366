/* PKCS #12 stores. Java 8's keytool encrypts certificates with RC2 and keys with 3DES; OpenSSL 3 supports RC2 only in
 * its legacy provider. The provider is loaded only while such a store is read, so connections never use it. */
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/pkcs12.h>
#include <openssl/provider.h>

#include "secure/tls_store.h"

static enum pkcs12_result open_store(struct tls_material *m, PKCS12 *p, struct slice content, const char *password)
{
    const unsigned char *at = content.p;
    X509 *own = NULL;
    STACK_OF(X509) *others = NULL;
    ERR_clear_error();
    if (!d2i_PKCS12(&p, &at, content.len)) return PKCS12_MALFORMED; /* d2i_PKCS12() has freed p */
    int rc = PKCS12_parse(p, password ? password : "", &m->key, &own, &others);
    PKCS12_free(p);
    if (rc != 1)
        return ERR_GET_REASON(ERR_peek_last_error()) == PKCS12_R_MAC_VERIFY_FAILURE ? PKCS12_NOT_OPENED
                                                                                    : PKCS12_UNKNOWN;
    if (own) sk_X509_push(m->certs, own);
    for (int i = 0; others && i < sk_X509_num(others); i++) sk_X509_push(m->certs, sk_X509_value(others, i));
    sk_X509_free(others);
    return PKCS12_READ;
}

/* Copies the key and certificates from another library context by encoding and decoding them. Otherwise they would keep
 * using its algorithms. */
static void copy_key(struct tls_material *m, struct tls_material *old)
{
    unsigned char *der = NULL;
    int len = old->key ? i2d_PrivateKey(old->key, &der) : 0;
    const unsigned char *at = der;
    if (len > 0) m->key = d2i_AutoPrivateKey(NULL, &at, len);
    if (len > 0) OPENSSL_clear_free(der, (size_t)len);
    for (int i = 0; i < sk_X509_num(old->certs); i++) {
        der = NULL;
        len = i2d_X509(sk_X509_value(old->certs, i), &der);
        at = der;
        X509 *cert = len > 0 ? d2i_X509(NULL, &at, len) : NULL;
        if (cert) sk_X509_push(m->certs, cert);
        OPENSSL_free(der);
    }
}

static enum pkcs12_result open_old_store(struct tls_material *m, struct slice content, const char *password)
{
    struct tls_material old = {.certs = sk_X509_new_null()};
    OSSL_LIB_CTX *ctx = OSSL_LIB_CTX_new();
    OSSL_PROVIDER *plain = OSSL_PROVIDER_load(ctx, "default"), *legacy = OSSL_PROVIDER_load(ctx, "legacy");
    PKCS12 *p = legacy ? PKCS12_init_ex(NID_pkcs7_data, ctx, NULL) : NULL;
    enum pkcs12_result result = p ? open_store(&old, p, content, password) : PKCS12_UNKNOWN;
    if (result == PKCS12_READ) copy_key(m, &old);
    tls_material_free(&old);
    if (legacy) OSSL_PROVIDER_unload(legacy);
    if (plain) OSSL_PROVIDER_unload(plain);
    OSSL_LIB_CTX_free(ctx);
    return result;
}

enum pkcs12_result pkcs12_load(struct tls_material *m, struct slice content, const char *password)
{
    enum pkcs12_result result = open_store(m, NULL, content, password);
    if (result == PKCS12_UNKNOWN) result = open_old_store(m, content, password);
    return result;
}
