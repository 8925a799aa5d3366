/* Downloads Apache ZooKeeper with Maven. */
#include "launcher/cluster/apache/release.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/cluster/cluster.h"
#include "launcher/system/spawn.h"
#include "launcher/terminal/progress.h"
#include "os/files/text.h"
#include "os/process/child.h"
#include "os/process/home.h"
#include "os/screen.h"

#define COPY "org.apache.maven.plugins:maven-dependency-plugin:3.6.1:copy-dependencies"

/* --- the Maven project that downloads a release with the jars that its server and its shell need --- */

/* The Maven package of the server does not include all parts of the distribution. The project adds the web pages,
 * metrics, compression, the shell, a logging backend and, from 3.10 on, Netty for TLS. */

/* version is NULL if the release itself lists it. */
struct jar {
    const char *group, *artifact, *version, *classifier;
};

static const struct jar up_to_3_9[] = {
    {"commons-cli", "commons-cli", "1.5.0", NULL},
    {"org.eclipse.jetty", "jetty-server", "9.4.57.v20241219", NULL},
    {"org.eclipse.jetty", "jetty-servlet", "9.4.57.v20241219", NULL},
    {"com.fasterxml.jackson.core", "jackson-databind", "2.15.2", NULL},
    {"io.dropwizard.metrics", "metrics-core", "4.1.12.1", NULL},
    {"org.xerial.snappy", "snappy-java", "1.1.10.5", NULL},
    {"jline", "jline", "2.14.6", NULL},
    {"org.slf4j", "slf4j-api", "2.0.13", NULL},
    {"org.slf4j", "slf4j-simple", "2.0.13", NULL},
    {0},
};

static const struct jar from_3_10[] = {
    {"commons-cli", "commons-cli", NULL, NULL},
    {"org.eclipse.jetty", "jetty-server", NULL, NULL},
    {"org.eclipse.jetty.ee10", "jetty-ee10-servlet", NULL, NULL},
    {"jakarta.servlet", "jakarta.servlet-api", NULL, NULL},
    {"com.fasterxml.jackson.core", "jackson-databind", NULL, NULL},
    {"io.dropwizard.metrics", "metrics-core", NULL, NULL},
    {"org.xerial.snappy", "snappy-java", NULL, NULL},
    {"org.jline", "jline", NULL, NULL},
    {"io.netty", "netty-handler", NULL, NULL},
    {"io.netty", "netty-transport-native-epoll", NULL, "linux-x86_64"},
    {"org.slf4j", "slf4j-api", NULL, NULL},
    {"org.slf4j", "slf4j-simple", "2.0.13", NULL},
    {0},
};

static const char head[] =
    "<project xmlns=\"http://maven.apache.org/POM/4.0.0\">\n"
    "<modelVersion>4.0.0</modelVersion>\n"
    "<groupId>pseudo-cluster</groupId><artifactId>apache-zookeeper</artifactId><version>1</version>\n"
    "<packaging>pom</packaging>\n";

static const char versions[] =
    "<dependencyManagement><dependencies>\n"
    "<dependency><groupId>org.apache.zookeeper</groupId><artifactId>parent</artifactId>\n"
    "<version>${zookeeper.version}</version><type>pom</type><scope>import</scope></dependency>\n"
    "</dependencies></dependencyManagement>\n";

static const char server[] =
    "<dependencies>\n"
    "<dependency><groupId>org.apache.zookeeper</groupId><artifactId>zookeeper</artifactId>\n"
    "<version>${zookeeper.version}</version><exclusions>\n"
    "<exclusion><groupId>ch.qos.logback</groupId><artifactId>*</artifactId></exclusion>\n"
    "<exclusion><groupId>org.slf4j</groupId><artifactId>slf4j-log4j12</artifactId></exclusion>\n"
    "<exclusion><groupId>io.netty</groupId><artifactId>netty-tcnative-boringssl-static</artifactId></exclusion>\n"
    "</exclusions></dependency>\n";

/* Returns the text of the pom.xml, which the caller frees. A release that did not exist when this was written gets the
 * newest list of jars. Maven replaces ${zookeeper.version}. */
static char *release_project(const char *version)
{
    struct bytes b = {0};
    bool managed = release_has_secure_ports(version);
    bytes_printf(&b, "%s%s%s", head, managed ? versions : "", server);
    for (const struct jar *j = managed ? from_3_10 : up_to_3_9; j->group; j++) {
        bytes_printf(&b, "<dependency><groupId>%s</groupId><artifactId>%s</artifactId>", j->group, j->artifact);
        if (j->version) bytes_printf(&b, "<version>%s</version>", j->version);
        if (j->classifier) bytes_printf(&b, "<classifier>%s</classifier>", j->classifier);
        bytes_printf(&b, "</dependency>\n");
    }
    bytes_printf(&b, "</dependencies>\n</project>\n");
    return bytes_text(&b);
}

/* --- releases --- */

bool release_named(const char *version)
{
    if (!isdigit((unsigned char)*version)) return false;
    for (const char *p = version; *p; p++)
        if (!isalnum((unsigned char)*p) && !strchr(".-_", *p)) return false;
    return true;
}

/* Returns the version in the name of the server's jar, which the caller frees, or NULL. */
static char *installed_version(void)
{
    const char *home = getenv("ZOOKEEPER_HOME");
    if (!home || !*home) return NULL;

    char *pattern = xasprintf("%s/lib/zookeeper-[0-9]*.jar", home), *version = NULL;
    glob_t found;
    if (glob(pattern, 0, NULL, &found) == 0) {
        const char *name = strrchr(found.gl_pathv[0], '/') + sizeof "zookeeper-";
        version = xasprintf("%.*s", (int)(strlen(name) - strlen(".jar")), name);
        globfree(&found);
    }
    free(pattern);
    return version;
}

bool release_has_secure_ports(const char *version)
{
    char *installed = version ? NULL : installed_version();
    int major = 0, minor = 0;
    if (!version) version = installed;
    bool known = version && sscanf(version, "%d.%d", &major, &minor) == 2;
    free(installed);
    return known && (major > 3 || (major == 3 && minor >= 10));
}

/* Returns true if the folder was downloaded with the present list of dependencies. */
static bool is_complete(const char *home, const char *version)
{
    char *path = xasprintf("%s/pom.xml", home), *project = release_project(version);
    struct bytes text;
    bool same = text_read(&text, path, "pom.xml", NULL) == 0 && slice_equal(bytes_slice(&text), slice_str(project));
    text_free(&text);
    free(project);
    free(path);
    return same;
}

/* Moves a complete download to its place. If another process was faster, its folder has the same content. Servers that
 * run from an incomplete folder keep the files that they have opened. */
static bool put_in_place(const char *draft, const char *home, const char *version, char **why)
{
    char *former = xasprintf("%s/former", draft), *download = xasprintf("%s/download", draft);
    if (!is_complete(home, version)) (void)rename(home, former);
    bool there = rename(download, home) == 0 || access(home, R_OK) == 0;
    if (!there) *why = xasprintf("cannot make %s: %s", home, strerror(errno));
    free(former);
    free(download);
    return there;
}

static char *cache_folder(char **why)
{
    const char *cache = getenv("XDG_CACHE_HOME");
    char *home = cache && *cache == '/' ? xstrdup(cache) : home_folder();
    if (!home) {
        *why = xstrdup("cannot download Apache ZooKeeper: HOME is not set, and your home folder and $TMPDIR are not "
                       "writable; set XDG_CACHE_HOME to a writable folder");
        return NULL;
    }
    struct cluster place = {
        .dir = xasprintf(cache && *cache == '/' ? "%s/pseudo-cluster" : "%s/.cache/pseudo-cluster", home)};
    free(home);
    if (cluster_make_dir(&place, why) == 0) return place.dir;
    free(place.dir);
    return NULL;
}

/* Returns the status of waitpid(). Ctrl-C ends only Maven, so that this program can delete the temporary folder. */
static int run_maven(const char *version, const char *folder, char **why)
{
    char *lib = xasprintf("-DoutputDirectory=%s/lib", folder), *which = xasprintf("-Dzookeeper.version=%s", version);
    char *argv[] = {"mvn", "-B", COPY, which, lib, NULL};
    interrupt_deliver(); /* a download is too long to defer a signal */
    pid_t pid = spawn(&(struct spawn){.argv = argv, .dir = folder, .log = "maven.log"}, why);
    void (*former)(int) = signal(SIGINT, SIG_IGN);
    int status = child_wait(pid);
    signal(SIGINT, former);
    free(lib);
    free(which);
    return status;
}

/* Returns the first line that Maven has marked as an error, because it is usually the most useful one. */
static char *failure_text(const char *log)
{
    static const char mark[] = "[ERROR] ";
    char line[1024] = "";
    FILE *f = fopen(log, "r");
    bool found = false;
    while (f && !found && fgets(line, sizeof line, f)) found = strncmp(line, mark, sizeof mark - 1) == 0;
    if (f) fclose(f);
    line[strcspn(line, "\n")] = '\0';
    char *advice = strstr(line, " -> [Help");
    if (advice) *advice = '\0';
    return xstrdup(found ? line + sizeof mark - 1 : "Maven printed no reason; check the network connection");
}

static bool fetch(const char *version, const char *draft, char **why)
{
    char *project = release_project(version), *folder = xasprintf("%s/download", draft),
         *pom = xasprintf("%s/pom.xml", folder), *log = xasprintf("%s/maven.log", folder);
    FILE *f = mkdir(folder, 0777) == 0 ? fopen(pom, "w") : NULL;
    bool written = f && fputs(project, f) >= 0;
    if (f && fclose(f) != 0) written = false;
    if (!written) *why = xasprintf("cannot write %s: %s", pom, strerror(errno));
    if (written) screen_print(stderr, "downloading Apache ZooKeeper %s with Maven (only once)\n", version);
    int status = written ? run_maven(version, folder, why) : -1;
    bool ran = status != -1;
    if (ran && WIFEXITED(status) && WEXITSTATUS(status) == 127) {
        *why = xstrdup("cannot download Apache ZooKeeper: there is no mvn in $PATH; install Maven (Debian: maven), or "
                       "set ZOOKEEPER_HOME to an unpacked distribution and use --engine apache");
    } else if (ran && WIFSIGNALED(status)) {
        *why = xstrdup("interrupted; nothing was kept");
    } else if (ran && status != 0) {
        char *said = failure_text(log);
        *why = xasprintf("Maven cannot download Apache ZooKeeper %s: %s", version, said);
        free(said);
    }
    free(project);
    free(folder);
    free(pom);
    free(log);
    return status == 0;
}

char *release_home(const char *version, char **why)
{
    char *cache = cache_folder(why);
    if (!cache) return NULL;
    char *home = xasprintf("%s/apache-zookeeper-%s", cache, version), *draft = xasprintf("%s/.fetching-XXXXXX", cache);
    bool there = access(home, R_OK) == 0;
    if (!there || !is_complete(home, version)) {
        if (!mkdtemp(draft)) {
            *why = xasprintf("cannot make a folder in %s: %s", cache, strerror(errno));
        } else {
            bool fetched = fetch(version, draft, why) && put_in_place(draft, home, version, why);
            remove_tree(draft);
            if (there && !fetched)
                screen_print(
                    stderr,
                    "some optional jars of %s could not be downloaded, so features such as TLS may not work: %s\n",
                    home, *why);
            there |= fetched;
        }
    }
    free(draft);
    free(cache);
    if (there) return home;
    free(home);
    return NULL;
}
