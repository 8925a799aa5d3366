/* The keys, certificates and passwords of a cluster with TLS or SASL. They are in its folder `security`:
 *
 *   ca.pem, ca.key             the authority, which is created once: certificate, private key
 *   ca.p12, ca.jks             trust stores for Java
 *   ca.crl, ca.crl.pem         its revocation list, in DER and in PEM
 *   crl.url                    where the supervisor serves ca.crl; the certificates contain this URL
 *   zoo1.pem, .p12, .jks       private key and certificate of a server, created at each start
 *   zoo1-quorum.pem, ...       the same for connections between servers, if they use TLS
 *   zoo1-fault.pem, ...        private key and certificate that `certificate` has injected into a server
 *   client.crt, client.key     certificate and private key for clients, created once
 *   client.pem, .p12, .jks     both in one file
 *   jaas.conf                  the SASL users `client` and `super`, and `zoo` for the servers themselves, created once
 *   client-jaas.conf           the user `client` for clients
 *
 * Files with a private key or a password have mode 0600. */
#ifndef LAUNCHER_SECURITY_H
#define LAUNCHER_SECURITY_H

#include <sys/types.h>

#include "base/slice.h"
#include "launcher/cluster/cluster.h"

#define SECURITY_FOLDER "security"
#define AUTHORITY_NAME  "pseudo-cluster test CA"
/* Password of the PKCS #12 and JKS stores. It protects nothing, but Java requires one. */
#define STORE_PASSWORD "changeit"

struct tls_context;

/* The certificate of a server: a good one, or one that clients reject. */
enum certificate_fault {
    CERTIFICATE_RENEWED,
    CERTIFICATE_EXPIRED,
    CERTIFICATE_WRONG_HOST,
    CERTIFICATE_UNKNOWN_CA,
    CERTIFICATE_REVOKED,
    CERTIFICATE_FAULTS
};

/* A server has one certificate for its clients, and one for other servers if it uses TLS with them. */
enum certificate_use { CERTIFICATE_FOR_CLIENTS, CERTIFICATE_FOR_SERVERS, CERTIFICATE_USES };

/* With TLS, creates the certificate of a server, and the authority and the client's certificate if they are missing.
 * With SASL, creates the users if they are missing. The current directory must be the cluster's folder. Returns false
 * with *why on failure. */
bool security_make(const struct cluster *c, const struct member *m, char **why);
/* Return true if the folder has a valid authority, or all users of SASL, so that security_make() only reads them. */
bool security_has_authority(void);
bool security_has_users(void);
/* Deletes the certificates and private keys of a member that was removed. The current directory must be the cluster's
 * folder. */
void security_drop(const struct member *m);
/* Returns true if the launcher creates a certificate for the connections between this server and the others. */
bool security_covers_quorum(const struct topology *t, const struct member *m);

/* Reserves the port at which the revocation list will be served, if possible the one of the previous start, and stores
 * its URL for security_make(). Returns the port, or 0 with *why. */
uint16_t security_reserve_list(struct ports *ports, char **why);
/* Writes the revocation list. files: n files with the revoked certificates. Returns false with *why on failure. */
bool security_put_list(char *const *files, size_t n, char **why);

/* Replaces the file `name` in the folder. The current directory must be the cluster's folder. Returns false with *why
 * on failure. */
bool security_put(const char *name, struct slice content, mode_t mode, char **why);
/* Creates a random password. Returns false with *why on failure. */
enum { SECURITY_PASSWORD_MAX = 33 };
bool security_password(char text[SECURITY_PASSWORD_MAX], char **why);

/* "renewed", "expired", "wrong-host", "unknown-ca", "revoked". */
const char *certificate_fault_name(enum certificate_fault f);
/* Returns CERTIFICATE_RENEWED if no fault has this name. */
enum certificate_fault certificate_fault_named(const char *name);
/* Creates a certificate with this fault, beside the server's own one; CERTIFICATE_RENEWED: replaces its own one.
 * CERTIFICATE_REVOKED: security_put_list() has to revoke it. The current directory must be the cluster's folder.
 * Returns false with *why on failure. */
bool security_issue(const struct member *m, enum certificate_use use, enum certificate_fault f, char **why);
/* Returns the path of the certificate with a fault, which the caller frees; "" for CERTIFICATE_RENEWED. */
char *security_fault_file(const struct member *m, enum certificate_use use, enum certificate_fault f);
/* Replaces the server's own certificate by the one in this file, or by a valid one if file is "". For servers that read
 * only the files in their configuration. Returns false with *why on failure. */
bool security_install(const struct member *m, enum certificate_use use, const char *file, char **why);

/* Returns false with *why if a server of this kind cannot be a member because of --tls=required. */
bool security_takes(const struct cluster *c, enum engine engine, char **why);
/* Returns false with *why if the servers cannot require TLS. */
bool security_fits(const struct cluster *c, char **why);

/* Returns the TLS context for clients if the servers of the cluster in this folder accept only TLS, else NULL. It
 * exists until the process exits. */
struct tls_context *security_client(const char *dir);
/* The same for connections that observe the servers. It accepts any certificate, so that the faults of `certificate`
 * do not hide the state of the servers. */
struct tls_context *security_monitor(const char *dir);

#endif
