/* The Kerberos realm of a cluster that was started with --kerberos. Its files are in the folder `security`, which
 * clients and servers read, and only their owner:
 *
 *   krb5.conf                     the realm and the port of its KDC, written at each start
 *   kdc/                          the database and the configuration of the KDC, created once
 *   service.keytab                the key of the servers for clients, created once
 *   quorum.keytab                 the key with which servers authenticate to each other, created once
 *   client.keytab                 the key of the user `client`, created once
 *   client.ccache                 the tickets of clients that use `env`
 *   kerberos-jaas.conf            the key tables and the principals of the servers
 *   client-kerberos-jaas.conf     the same of the user `client`
 *
 * Nothing of it is outside of this folder, and no other program of the system uses the realm.
 *
 * `up --kerberos` creates the realm with the programs of MIT Kerberos. Its KDC is a child of the supervisor, like the
 * servers (launcher/supervisor/process/kdc.c), and its clock is shifted like that of an Apache member. All of them use the host
 * name that clients find for the address in the connect string, because they compute the servers' principal from it. */
#ifndef LAUNCHER_KERBEROS_H
#define LAUNCHER_KERBEROS_H

#include "launcher/cluster/cluster.h"
#include "launcher/cluster/security/security.h"

#define KERBEROS_REALM       "PSEUDO-CLUSTER.TEST"
#define KERBEROS_CLIENT      "client@" KERBEROS_REALM
#define KERBEROS_CONF        SECURITY_FOLDER "/krb5.conf"
#define KERBEROS_JAAS        SECURITY_FOLDER "/kerberos-jaas.conf"
#define KERBEROS_CLIENT_JAAS SECURITY_FOLDER "/client-kerberos-jaas.conf"
#define KERBEROS_KEYS        SECURITY_FOLDER "/client.keytab"
#define KERBEROS_TICKETS     SECURITY_FOLDER "/client.ccache"

/* Creates the realm if it is missing, and reserves a port for its KDC: that of the previous start, if it is free. The
 * current directory must be the cluster's folder. Returns the port, or 0 with *why. */
uint16_t kerberos_make(const struct cluster *c, struct ports *ports, char **why);

/* Returns the command line of the KDC, which the caller frees with command_free(). variables: NULL, or two more
 * environment variables, NAME=VALUE. Returns NULL with *why if the program is missing. */
char **kerberos_command(char *const variables[2], char **why);

/* Returns the principal of the servers in this cluster's folder, which the caller frees; "" if there is none. */
char *kerberos_service(const char *dir);

#endif
