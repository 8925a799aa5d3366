/* Protects the user's own keys, certificates and passwords in the folder `security` of a cluster. The current directory
 * must be the cluster's folder. */
#ifndef LAUNCHER_FOREIGN_FILES_H
#define LAUNCHER_FOREIGN_FILES_H

#include "launcher/cluster/cluster.h"

/* The names that each option writes there. They are patterns of file_name_matches(), separated by blanks. */
#define AUTHORITY_FILES "ca.pem ca.key ca.p12 ca.jks"
#define CERTIFICATE_FILES                                                                                              \
    "ca.crl ca.crl.pem crl.url client.pem client.crt client.key client.p12 client.jks zoo#.pem zoo#.p12 zoo#.jks "     \
    "zoo#-quorum.pem zoo#-quorum.p12 zoo#-quorum.jks zoo#*-fault.pem zoo#*-fault.p12 zoo#*-fault.jks"
#define SASL_FILES "jaas.conf client-jaas.conf"
#define KERBEROS_FILES                                                                                                 \
    "kerberos-jaas.conf client-kerberos-jaas.conf krb5.conf service.keytab quorum.keytab client.keytab client.ccache"

/* Returns false with *why if the options of this cluster would replace a file that the launcher has not made. */
[[nodiscard]] bool foreign_files_check(const struct cluster *c, char **why);
/* Returns true if the launcher has made the certificate with this name, such as "zoo1.pem". */
bool certificate_is_ours(const char *name);

#endif
