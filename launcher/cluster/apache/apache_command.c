/* Finds Apache ZooKeeper and Java, and builds the command line. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/apache/apache_reconfig.h"
#include "launcher/system/program.h"
#include "os/files/deployment.h"

#define MAIN_CLASS  "org.apache.zookeeper.server.quorum.QuorumPeerMain"
#define DEBIAN_JARS "/usr/share/java/"

/* Without these flags, a JVM uses up to a quarter of the machine's memory and one GC thread for each processor. */
static const char *const light_flags[] = {"-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1",
                                          "-XX:-UsePerfData"};
/* Apache ZooKeeper computes its digest from a path's bytes in the default encoding, so all servers must use the same
 * one. */
static const char encoding_flag[] = "-Dfile.encoding=UTF-8";

/* Returns true if $JVMFLAGS or $SERVER_JVMFLAGS define a super user. */
static bool sets_super_user(char *const *argv, size_t n)
{
    for (size_t i = 0; i < n; i++)
        if (strstr(argv[i], "DigestAuthenticationProvider.superDigest=")) return true;
    return false;
}

/* Adds the super user that changes the members, and options that Apache ZooKeeper reads only from JVM properties, not
 * from its configuration file. Returns the new n. */
static size_t add_properties(char **argv, size_t n, const char *path, const struct start_place *place)
{
    static const char *const keys[] = {"readonlymode.enabled", "jute.maxbuffer", "java.security.auth.login.config",
                                       "java.security.krb5.conf"};
    struct conf conf;
    bool read = start_place_read(place, &conf, path, NULL) == 0;
    for (size_t i = 0; read && i < sizeof keys / sizeof *keys; i++) {
        struct bytes value = {0};
        conf_value(&conf, keys[i], &value);
        if (value.len) argv[n++] = xasprintf("-D%s=%.*s", keys[i], SLICE_ARG(bytes_slice(&value)));
        bytes_free(&value);
    }
    bool wanted = read && conf.core.reconfig && !sets_super_user(argv, n);
    char *digest = wanted ? apache_super_digest(conf.digest_algorithm) : NULL;
    if (digest) argv[n++] = xasprintf("-Dzookeeper.DigestAuthenticationProvider.superDigest=%s", digest);
    free(digest);
    conf_free(&conf);
    return n;
}

static char *find_java(char **why)
{
    const char *home = getenv("JAVA_HOME");
    char *path = home && *home ? xasprintf("%s/bin/java", home) : NULL, *found = path ? program_at(path) : NULL;
    free(path);
    if (!found) found = program_on_path("java");
    if (!found)
        *why = xstrdup("Apache ZooKeeper needs Java, and there is no java in $JAVA_HOME/bin or $PATH; install Java "
                       "(Debian: default-jre-headless)");
    return found;
}

/* Returns the class path, which the caller frees; NULL with *why if the jars are not found. The manifest of Debian's
 * zookeeper.jar lists all dependencies except a logging backend and some parts of Netty, which TLS needs. */
static char *find_class_path(const char *home, char **why)
{
    if (!home) home = getenv("ZOOKEEPER_HOME");
    if (home && *home) {
        char *lib = xasprintf("%s/lib", home);
        bool there = access(lib, R_OK) == 0;
        free(lib);
        if (there) return xasprintf("%s/conf:%s/lib/*:%s/*", home, home, home);
        *why = xasprintf("ZOOKEEPER_HOME is %s, but that folder has no lib/ with Apache ZooKeeper's jars; set the "
                         "variable to an unpacked distribution, or unset it to use Debian's package",
                         home);
        return NULL;
    }
    if (access(DEBIAN_JARS "zookeeper.jar", R_OK) == 0)
        return xstrdup(DEBIAN_JARS "zookeeper.jar:" DEBIAN_JARS "slf4j-simple.jar:" DEBIAN_JARS
                                   "netty-codec.jar:" DEBIAN_JARS "netty-resolver.jar:" DEBIAN_JARS
                                   "netty-transport-native-unix-common.jar");
    *why = xstrdup("Apache ZooKeeper was not found: set ZOOKEEPER_HOME to an unpacked distribution, or install "
                   "Debian's package zookeeper");
    return NULL;
}

static size_t add_words(char **argv, size_t n, size_t most, const char *words)
{
    char *copy = xstrdup(words), *rest = copy;
    for (char *word; (word = strsep(&rest, " \t\n"));)
        if (*word && n < most) argv[n++] = xstrdup(word);
    free(copy);
    return n;
}

char **apache_command(const char *conf, const struct start_place *place, const char *home, char *const variables[2],
                      char **why)
{
    enum { WORDS_MOST = 128, LAST = 14 };
    char *java = find_java(why), *class_path = java ? find_class_path(home, why) : NULL;
    if (!class_path) {
        free(java);
        return NULL;
    }
    char **argv = xcalloc(WORDS_MOST, sizeof *argv);
    struct deployment_env env;
    start_place_variables(place, &env);
    const char *server = deployment_env_get(&env, CONF_SERVER_FLAGS), *jvm = deployment_env_get(&env, CONF_FLAGS);
    size_t n = 0;
    if (variables) {
        argv[n++] = xstrdup("/usr/bin/env");
        argv[n++] = xstrdup(variables[0]);
        argv[n++] = xstrdup(variables[1]);
    }
    argv[n++] = java;
    argv[n++] = xstrdup(encoding_flag); /* first, so that the user's flags can override it */
    if (!server && !jvm)
        for (size_t i = 0; i < sizeof light_flags / sizeof *light_flags; i++) argv[n++] = xstrdup(light_flags[i]);
    if (server) n = add_words(argv, n, WORDS_MOST - LAST, server);
    if (jvm) n = add_words(argv, n, WORDS_MOST - LAST, jvm);
    deployment_env_free(&env);
    argv[n++] = xstrdup("-Dzookeeper.admin.enableServer=false");
    /* The four-letter words that the supervisor sends. A value in the configuration file takes precedence. */
    argv[n++] = xstrdup("-Dzookeeper.4lw.commands.whitelist=srvr,mntr,dump");
    argv[n++] = xstrdup("-Dorg.slf4j.simpleLogger.showDateTime=true");
    argv[n++] = xstrdup("-Dorg.slf4j.simpleLogger.dateTimeFormat=yyyy-MM-dd HH:mm:ss,SSS");
    n = add_properties(argv, n, conf, place);
    argv[n++] = xstrdup("-cp");
    argv[n++] = class_path;
    argv[n++] = xstrdup(MAIN_CLASS);
    argv[n++] = start_place_path(place, conf);
    return argv;
}
