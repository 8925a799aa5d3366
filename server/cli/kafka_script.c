/* zkserver under the names of Kafka's scripts, zookeeper-server-start.sh and zookeeper-server-stop.sh. Confluent's
 * packages have the same names without .sh. Source: bin/ of Kafka.
 *
 * The stop script has no argument, and stops all servers of the machine that `ps` shows. Here it stops the servers that
 * the user has started with the start script. That script leaves a link to each pid file in a folder of the user. */
#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/crc32.h"
#include "base/xalloc.h"
#include "cli/verbs.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "os/files/deployment.h"
#include "os/files/folder.h"
#include "os/process/home.h"
#include "runtime/log.h"
#include "runtime/pidfile.h"

/* Returns the folder of the links, which the caller frees; NULL if the user has no home folder. */
static char *links_folder(void)
{
    const char *state = getenv("XDG_STATE_HOME");
    if (state && *state == '/') return xasprintf("%s/zkserver/started", state);
    char *home = home_folder(), *folder = home ? xasprintf("%s/.local/state/zkserver/started", home) : NULL;
    free(home);
    return folder;
}

/* --- start --- */

/* Returns the absolute path of the pid file of a configuration, which the caller frees; NULL if it cannot be read. */
static char *pidfile_of(const char *path)
{
    struct conf conf;
    char *file = conf_read(&conf, path, NULL) == 0 ? pidfile_path(conf.data_dir) : NULL;
    char *here = file && *file != '/' ? getcwd(NULL, 0) : NULL;
    conf_free(&conf);
    if (!here) return file;
    char *whole = xasprintf("%s/%s", here, file);
    free(here);
    free(file);
    return whole;
}

/* Creates the link to the pid file of a configuration. Returns its path, which the caller frees; NULL if it has
 * created none. The start then reports an invalid configuration, or a server that runs already. */
static char *link_make(const char *path)
{
    char *folder = links_folder(), *file = folder ? pidfile_of(path) : NULL;
    char *link = file ? xasprintf("%s/%08" PRIx32, folder, crc32_add(0, file, strlen(file))) : NULL;
    if (link) folder_create(folder);
    if (link && symlink(file, link) != 0) {
        if (errno != EEXIST)
            fprintf(stderr, "cannot create %s: %s; the stop script will not find this server\n", link, strerror(errno));
        free(link);
        link = NULL;
    }
    free(file);
    free(folder);
    return link;
}

/* Returns $LOG_DIR, or logs/ in the installation of Kafka that contains the script. Returns NULL if there is neither.
 * The caller frees the path. */
static char *log_folder(const char *argv0)
{
    const char *given = getenv("LOG_DIR");
    if (given && *given) return xstrdup(given);

    char *top = deployment_around(argv0);
    bool is_installation = deployment_has_folder(top, "config") || deployment_has_folder(top, "etc/kafka");
    char *folder = is_installation ? xasprintf("%s/logs", top) : NULL;
    free(top);
    return folder;
}

/* The script passes KAFKA_OPTS to the JVM, and writes the output of a daemon to zookeeper.out. */
static void take_variables(const char *argv0)
{
    const char *options = getenv("KAFKA_OPTS"), *flags = getenv(CONF_SERVER_FLAGS);
    char *all = xasprintf("%s %s", flags ? flags : "", options ? options : "");
    if (options) setenv(CONF_SERVER_FLAGS, all, 1);
    free(all);

    char *logs = log_folder(argv0);
    if (!logs) return;
    setenv(LOG_FOLDER_VARIABLE, logs, 0);
    setenv(LOG_FILE_VARIABLE, "zookeeper.out", 0);
    free(logs);
}

static int start(int argc, char **argv)
{
    bool daemon = argc > 1 && strcmp(argv[1], "-daemon") == 0;
    if (argc != 2 + daemon) {
        printf("USAGE: %s [-daemon] zookeeper.properties\n", argv[0]);
        return EXIT_UNEXPECTED;
    }
    const char *path = argv[argc - 1];
    take_variables(argv[0]);
    if (!daemon) log_to_stdout();
    char *link = link_make(path);
    int code = daemon ? verb_start(path) : verb_start_foreground(path);
    if (link && (!daemon || code != EXIT_FINISHED)) unlink(link);
    free(link);
    return code;
}

/* --- stop --- */

/* Waits until a server has released its pid file, so that the next command can use its port and its data. Returns false
 * if it has not done so in time. */
static bool await_exit(const char *link, pid_t pid)
{
    enum { STEP_US = 2000, STEPS = 15000 };
    for (int i = 0; i < STEPS && pidfile_holder(link) == pid; i++) usleep(STEP_US);
    return pidfile_holder(link) != pid;
}

static int stop(void)
{
    char *folder = links_folder();
    struct folder_list links = folder ? folder_list(folder) : (struct folder_list){0};
    size_t found = 0, stopped = 0;
    for (size_t i = 0; i < links.n; i++) {
        if (*links.names[i] == '.') continue;
        char *link = xasprintf("%s/%s", folder, links.names[i]);
        pid_t pid = pidfile_holder(link);
        bool gone = pid <= 0 || (kill(pid, SIGTERM) == 0 && await_exit(link, pid));
        if (gone) unlink(link);
        if (!gone) fprintf(stderr, "cannot stop process %ld; see its log, or run: kill -9 %ld\n", (long)pid, (long)pid);
        found += pid > 0;
        stopped += pid > 0 && gone;
        free(link);
    }
    folder_list_free(&links);
    free(folder);
    if (found == 0) printf("No zookeeper server to stop\n");
    return found > 0 && stopped == found ? EXIT_FINISHED : EXIT_UNEXPECTED;
}

int kafka_script_run(int argc, char **argv)
{
    if (deployment_is_called(argv[0], "zookeeper-server-start")) return start(argc, argv);
    return deployment_is_called(argv[0], "zookeeper-server-stop") ? stop() : -1;
}
