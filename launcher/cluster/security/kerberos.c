/* Creates the Kerberos realm of a cluster with the programs of MIT Kerberos. */
#include "launcher/cluster/security/kerberos.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/plain_path.h"
#include "launcher/system/program.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text.h"
#include "os/files/text.h"
#include "os/names/names.h"
#include "os/process/child.h"
#include "secure/jaas.h"

#define KDC_FOLDER SECURITY_FOLDER "/kdc"
#define KDC_CONF   KDC_FOLDER "/kdc.conf"
#define SETUP_LOG  KDC_FOLDER "/setup.log"

#define SERVICE_KEYS SECURITY_FOLDER "/service.keytab"
#define QUORUM_KEYS  SECURITY_FOLDER "/quorum.keytab"
/* All servers have one principal, because the configurations list them with the same host. */
#define QUORUM "zkquorum/127.0.0.1@" KERBEROS_REALM

enum { PRIVATE = 0600, WORDS_MOST = 16 };

/* --- programs --- */

/* Debian installs the programs in a folder that is not on the path of users. */
static char *find_program(const char *name, char **why)
{
    static const char *const folders[] = {"/usr/sbin", "/usr/local/sbin", "/opt/homebrew/opt/krb5/sbin",
                                          "/usr/local/opt/krb5/sbin"};
    char *found = program_on_path(name);
    for (size_t i = 0; !found && i < sizeof folders / sizeof *folders; i++) {
        char *path = xasprintf("%s/%s", folders[i], name);
        found = program_at(path);
        free(path);
    }
    if (!found)
        *why = xasprintf("--kerberos needs the programs of MIT Kerberos, and there is no %s; install them (Debian: "
                         "krb5-admin-server, Homebrew: krb5)",
                         name);
    return found;
}

char **kerberos_command(char *const variables[2], char **why)
{
    char *program = find_program("krb5kdc", why);
    if (!program) return NULL;
    char **words = xcalloc(WORDS_MOST, sizeof *words);
    size_t n = 0;
    words[n++] = xstrdup("/usr/bin/env");
    words[n++] = xstrdup("KRB5_CONFIG=" KERBEROS_CONF);
    words[n++] = xstrdup("KRB5_KDC_PROFILE=" KDC_CONF);
    for (size_t i = 0; variables && i < 2; i++) words[n++] = xstrdup(variables[i]);
    words[n++] = program;
    words[n] = xstrdup("-n");
    return words;
}

static void name_realm_files(const void *unused)
{
    (void)unused;
    setenv("KRB5_CONFIG", KERBEROS_CONF, 1);
    setenv("KRB5_KDC_PROFILE", KDC_CONF, 1);
}

/* Runs a program of the KDC with this standard input, and waits for it. Its output is in SETUP_LOG. */
static bool run_program(const char *name, const char *const *arguments, const char *input, char **why)
{
    char *program = find_program(name, why);
    const char *words[WORDS_MOST] = {program};
    int ends[2];
    if (!program || !spawn_pipe(ends, why)) {
        free(program);
        return false;
    }
    for (size_t i = 0; arguments[i] && i + 2 < WORDS_MOST; i++) words[i + 1] = arguments[i];
    int log = open(SETUP_LOG, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, PRIVATE);
    pid_t pid = spawn(
        &(struct spawn){.argv = (char **)words, .in = ends[0], .out = log, .err = log, .prepare = name_realm_files},
        why);
    if (log >= 0) close(log);
    close(ends[0]);
    size_t len = strlen(input); /* shorter than the buffer of a pipe */
    bool written = pid > 0 && write(ends[1], input, len) == (ssize_t)len;
    close(ends[1]);
    int status = child_wait(pid);
    free(program);
    if (written && status == 0) return true;
    if (pid < 0) return false;
    char *last = last_line(SETUP_LOG);
    *why = xasprintf("cannot create the Kerberos realm: %s: %s", name, last ? last : "it failed; see " SETUP_LOG);
    free(last);
    return false;
}

/* --- files --- */

/* Returns the port in the krb5.conf of the previous start, or 0. */
static uint16_t former_port(void)
{
    static const char key[] = "kdc = 127.0.0.1:";
    struct bytes text;
    long port = 0;
    if (text_read(&text, KERBEROS_CONF, "krb5.conf", NULL) == 0) {
        bytes_u8(&text, 0);
        const char *at = strstr((const char *)text.data + text.head, key);
        port = at ? strtol(at + sizeof key - 1, NULL, 10) : 0;
    }
    text_free(&text);
    return port > 0 && port <= UINT16_MAX ? (uint16_t)port : 0;
}

/* The KDC can bind the port, because it sets SO_REUSEADDR. */
static uint16_t reserve_port(struct ports *ports, char **why)
{
    uint16_t former = former_port(), port = former ? ports_reserve(ports, "127.0.0.1", former) : 0;
    if (!port) port = ports_reserve(ports, "127.0.0.1", 0);
    if (port) ports_share(ports, port);
    if (!port) *why = xasprintf("no free port for the KDC: %s", strerror(errno));
    return port;
}

/* Clients may run in any folder, so their paths are absolute. The KDC runs in the cluster's folder. It listens only for
 * TCP, because the port is reserved only there. */
static bool write_confs(const struct cluster *c, uint16_t port, char **why)
{
    struct bytes client = {0}, kdc = {0};
    bytes_printf(&client,
                 "# Written at each start of the cluster.\n"
                 "[libdefaults]\n"
                 "    default_realm = " KERBEROS_REALM "\n"
                 "    dns_lookup_kdc = false\n"
                 "    dns_lookup_realm = false\n"
                 "    udp_preference_limit = 1\n"
                 "    default_client_keytab_name = FILE:%s/" KERBEROS_KEYS "\n"
                 "    default_ccache_name = FILE:%s/" KERBEROS_TICKETS "\n"
                 "[realms]\n"
                 "    " KERBEROS_REALM " = {\n"
                 "        kdc = 127.0.0.1:%u\n"
                 "    }\n",
                 c->dir, c->dir, port);
    bytes_printf(&kdc,
                 "[kdcdefaults]\n"
                 "    kdc_listen = \"\"\n"
                 "    kdc_tcp_listen = 127.0.0.1:%u\n"
                 "[realms]\n"
                 "    " KERBEROS_REALM " = {\n"
                 "        database_name = " KDC_FOLDER "/principal\n"
                 "        key_stash_file = " KDC_FOLDER "/stash\n"
                 "        acl_file = " KDC_FOLDER "/acl\n"
                 "        supported_enctypes = aes256-cts-hmac-sha1-96:normal\n"
                 "    }\n"
                 "[dbdefaults]\n"
                 "    disable_last_success = true\n"
                 "    disable_lockout = true\n"
                 "[logging]\n"
                 "    default = FILE:logs/kdc.log\n",
                 port);
    bool ok = security_put("krb5.conf", bytes_slice(&client), PRIVATE, why) &&
              security_put("kdc/kdc.conf", bytes_slice(&kdc), PRIVATE, why);
    bytes_free(&client);
    bytes_free(&kdc);
    return ok;
}

/* Deletes what an interrupted creation or another host name has left. */
static bool drop_database(char **why)
{
    static const char *const files[] = {KDC_FOLDER "/principal",
                                        KDC_FOLDER "/principal.ok",
                                        KDC_FOLDER "/principal.kadm5",
                                        KDC_FOLDER "/principal.kadm5.lock",
                                        KDC_FOLDER "/stash",
                                        SETUP_LOG,
                                        SERVICE_KEYS,
                                        QUORUM_KEYS,
                                        KERBEROS_KEYS,
                                        KERBEROS_TICKETS};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) {
        if (unlink(files[i]) == 0 || errno == ENOENT) continue;
        *why = xasprintf("cannot delete %s: %s", files[i], strerror(errno));
        return false;
    }
    return true;
}

static bool has_keys(void)
{
    return access(SERVICE_KEYS, R_OK) == 0 && access(QUORUM_KEYS, R_OK) == 0 && access(KERBEROS_KEYS, R_OK) == 0;
}

/* Creates the database with random keys, and writes the keys of the servers and of the user `client`. */
static bool make_database(const char *service, char **why)
{
    char password[SECURITY_PASSWORD_MAX];
    if (!drop_database(why) || !security_password(password, why)) return false;
    const char *const create[] = {"create", "-s", "-P", password, NULL}, *const script[] = {NULL};
    char *commands = xasprintf("addprinc -randkey %s\n"
                               "addprinc -randkey " QUORUM "\n"
                               "addprinc -randkey " KERBEROS_CLIENT "\n"
                               "ktadd -k " SERVICE_KEYS " %s\n"
                               "ktadd -k " QUORUM_KEYS " " QUORUM "\n"
                               "ktadd -k " KERBEROS_KEYS " " KERBEROS_CLIENT "\n",
                               service, service);
    bool ok = run_program("kdb5_util", create, "", why) && run_program("kadmin.local", script, commands, why);
    free(commands);
    if (!ok) return false;
    /* The program reports errors of its commands only as text. */
    ok = has_keys();
    if (!ok) *why = xstrdup("cannot create the keys of the Kerberos realm; see " SETUP_LOG);
    return ok;
}

/* Appends a section with Java's module for Kerberos. folder contains the key table. */
static void put_section(struct bytes *b, const char *name, const char *folder, const char *keytab,
                        const char *principal, const char *more)
{
    bytes_printf(b,
                 "%s {\n"
                 "    com.sun.security.auth.module.Krb5LoginModule required\n"
                 "    useKeyTab=true\n"
                 "    storeKey=true\n"
                 "%s"
                 "    keyTab=\"%s/%s\"\n"
                 "    principal=\"%s\";\n"
                 "};\n",
                 name, more, folder, keytab, principal);
}

/* Servers run in the cluster's folder, clients in any. Servers need no tickets for clients, so a standalone server can
 * start without the KDC. */
static bool write_jaas(const struct cluster *c, const char *service, char **why)
{
    struct bytes server = {0}, client = {0};
    char *dir = plain_path(c->dir), *folder = xasprintf("%s/" SECURITY_FOLDER, dir);
    put_section(&server, "Server", SECURITY_FOLDER, "service.keytab", service, "    isInitiator=false\n");
    put_section(&server, "QuorumServer", SECURITY_FOLDER, "quorum.keytab", QUORUM, "    isInitiator=false\n");
    put_section(&server, "QuorumLearner", SECURITY_FOLDER, "quorum.keytab", QUORUM, "");
    /* A JVM can connect to several clusters, one after the other. */
    put_section(&client, "Client", folder, "client.keytab", KERBEROS_CLIENT, "    refreshKrb5Config=true\n");
    bool ok = security_put("client-kerberos-jaas.conf", bytes_slice(&client), PRIVATE, why) &&
              security_put("kerberos-jaas.conf", bytes_slice(&server), PRIVATE, why);
    bytes_free(&server);
    bytes_free(&client);
    free(dir);
    free(folder);
    return ok;
}

/* --- the realm --- */

/* Returns the name that clients compute from the addresses in the connect string. They do so by a reverse lookup. */
static char *service_host(const struct cluster *c)
{
    const char *host = c->n ? c->members[0].client_host : "";
    char name[HOST_TEXT_MAX];
    if (!*host || address_is_wildcard(host)) host = "127.0.0.1";
    return xstrdup(names_canonical(host, name));
}

/* Creates the folder of the KDC, and records the files that the programs of Kerberos will create. Returns false with
 * errno on failure. */
static bool make_folder(void)
{
    static const char *const files[] = {SERVICE_KEYS, QUORUM_KEYS, KERBEROS_KEYS, KERBEROS_TICKETS};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) made_expect(".", files[i]);

    if (mkdir(KDC_FOLDER, 0700) != 0) return errno == EEXIST;
    made_note(".", MADE_FILLED, KDC_FOLDER);
    return true;
}

uint16_t kerberos_make(const struct cluster *c, struct ports *ports, char **why)
{
    char *former = kerberos_service("."), *host = service_host(c),
         *service = xasprintf("zookeeper/%s@" KERBEROS_REALM, host);
    uint16_t port = folder_make(SECURITY_FOLDER, why) ? reserve_port(ports, why) : 0;
    bool ok = port && make_folder();
    if (port && !ok) *why = xasprintf("cannot create " KDC_FOLDER ": %s", strerror(errno));
    ok = ok && write_confs(c, port, why);
    /* The JAAS file is written last, so that an interrupted creation is repeated. */
    if (ok && (strcmp(former, service) != 0 || !has_keys())) ok = make_database(service, why);
    ok = ok && write_jaas(c, service, why);
    free(former);
    free(host);
    free(service);
    return ok ? port : 0;
}

char *kerberos_service(const char *dir)
{
    char *path = xasprintf("%s/" KERBEROS_JAAS, dir);
    struct jaas j;
    const char *principal = jaas_read(&j, path, "Server", NULL) == 0 ? jaas_find(&j, "principal") : NULL;
    char *service = xstrdup(principal ? principal : "");
    jaas_free(&j);
    free(path);
    return service;
}
