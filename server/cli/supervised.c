/* Finds the running cluster to which a configuration belongs. */
#include "cli/supervised.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/text.h"
#include "os/screen.h"
#include "runtime/call.h"
#include "runtime/pidfile.h"
#include "store/dir.h"

struct owner {
    pid_t supervisor; /* 0: the configuration belongs to no running cluster */
    char *restart;    /* the command that restarts the server, or NULL */
};

/* Returns the supervisor of the cluster in this folder, or 0. The pid of a killed supervisor stays in the
 * file, so only the lock shows that it runs. */
static pid_t supervisor_in(const char *folder)
{
    char *path = xasprintf("%s/run/supervisor.pid", folder);
    struct bytes text;
    long pid = text_read(&text, path, "pid file", NULL) == 0 ? strtol((char *)text.data + text.head, NULL, 10) : 0;
    text_free(&text);

    int fd = pid > 0 ? open(path, O_RDONLY | O_CLOEXEC) : -1;
    bool is_locked = fd >= 0 && flock(fd, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK;
    if (fd >= 0) close(fd);
    free(path);
    return is_locked ? (pid_t)pid : 0;
}

/* Returns the id of the server if `up FOLDER` has given this file to the cluster, or 0. The launcher's note has a line
 * with its format, and then one path for each id (launcher/cluster/setup/records/conf_files.h). */
static long listed_id(const char *folder, const char *cfg)
{
    char *note = xasprintf("%s/run/conf-files", folder);
    struct bytes text;
    bool is_read = text_read(&text, note, "list of configurations", NULL) == 0;

    long found = 0;
    struct slice rest = bytes_slice(&text), line;
    for (long id = 0; is_read && !found && text_line(&rest, &line); id++) {
        char *path = xasprintf("%s/%.*s", folder, SLICE_ARG(line));
        if (dir_same(path, cfg)) found = id;
        free(path);
    }

    text_free(&text);
    free(note);
    return found;
}

/* The caller frees `restart` in the result. */
static struct owner find_owner(const struct conf *c)
{
    struct owner owner = {0};
    const char *slash = strrchr(c->path, '/'), *name = slash ? slash + 1 : c->path;
    long named_id = strncmp(name, "zoo", strlen("zoo")) == 0 ? strtol(name + strlen("zoo"), NULL, 10) : 0;

    /* A configuration is in the cluster's folder, or in a subfolder such as confs/, run/confs/ or zk1/conf/. */
    static const char *const levels[] = {".", "..", "../.."};
    for (size_t i = 0; i < sizeof levels / sizeof *levels && !owner.supervisor; i++) {
        char *above = xasprintf("%.*s%s", (int)(name - c->path), c->path, levels[i]);
        char *folder = realpath(above, NULL);
        long id = listed_id(above, c->path);
        if (!id && i > 0) id = named_id;

        owner.supervisor = folder && id > 0 ? supervisor_in(folder) : 0;
        if (owner.supervisor) owner.restart = call_launcher_restart(folder, id);
        free(folder);
        free(above);
    }
    return owner;
}

void supervised_print_hint(const struct conf *c)
{
    /* A supervisor leads the session of its servers, which need no hint. */
    struct owner owner = find_owner(c);
    if (owner.supervisor && getsid(0) != owner.supervisor) {
        fflush(stdout);
        screen_print(stderr, "pseudo-cluster runs this ensemble and reserves its ports; to start the server: %s\n",
                     owner.restart);
    }
    free(owner.restart);
}

bool supervised_refuse_restart(const struct conf *c)
{
    struct owner owner = find_owner(c);
    char *pid_path = pidfile_path(c->data_dir);
    pid_t server = owner.supervisor ? pidfile_holder(pid_path) : 0;

    bool is_supervised = server > 0 && getsid(server) == owner.supervisor;
    if (is_supervised)
        screen_print(stderr, "nothing was stopped, because pseudo-cluster runs this server; to restart it: %s\n",
                     owner.restart);

    free(pid_path);
    free(owner.restart);
    return is_supervised;
}
