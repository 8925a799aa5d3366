/* Compares the programs of running processes with the installed ones. This needs no support by those processes. */
#include "launcher/cli/older_programs.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/engine.h"
#include "launcher/system/platform.h"
#include "launcher/system/program.h"
#include "launcher/terminal/advice.h"
#include "os/process/proc_folder.h"
#include "os/screen.h"
#include "store/dir.h"

enum program_age { PROGRAM_UNKNOWN, PROGRAM_CURRENT, PROGRAM_OLDER };

/* /proc/PID/exe leads to the program even if its file has been replaced. `installed` may be NULL. */
static enum program_age age_of_process(int64_t pid, const char *name, const char *installed)
{
    char *running = xasprintf(PROC_FOLDER "/%" PRId64 "/exe", pid), *target = dir_link_target(running);

    /* In another PID namespace, the number can belong to any program. */
    const char *slash = target ? strrchr(target, '/') : NULL;
    bool has_name = slash && strncmp(slash + 1, name, strlen(name)) == 0;

    struct stat old, new;
    enum program_age age = PROGRAM_UNKNOWN;
    if (has_name && installed && stat(running, &old) == 0 && stat(installed, &new) == 0) {
        bool is_older = old.st_mtime <= new.st_mtime && dir_compare(running, installed, NULL) > 0;
        age = is_older ? PROGRAM_OLDER : PROGRAM_CURRENT;
    }
    free(running);
    free(target);
    return age;
}

/* Without /proc, the socket of the supervisor shows the time of its start. */
static bool is_built_after_start(const struct cluster *c, const char *program)
{
    struct stat started, built;
    char *socket = cluster_path(c, "run/control.sock");
    bool is_known = program && stat(socket, &started) == 0 && stat(program, &built) == 0;
    free(socket);
    return is_known && built.st_mtime > started.st_mtime;
}

static bool has_older_programs(const struct cluster *c, const struct cluster_status *status)
{
    char *why = NULL, *launcher = platform_own_program(), *zkserver = program_zkserver(&why);
    enum program_age age = age_of_process(status->supervisor, "pseudo-cluster", launcher);
    bool has = age == PROGRAM_UNKNOWN ? is_built_after_start(c, launcher) : age == PROGRAM_OLDER;

    servers_each(server, status) {
        bool is_ours = server->pid > 0 && strcmp(server->engine, engine_name(ENGINE_ZKSERVER)) == 0;
        if (is_ours && !has) has = age_of_process(server->pid, "zkserver", zkserver) == PROGRAM_OLDER;
    }
    free(why);
    free(launcher);
    free(zkserver);
    return has;
}

void older_programs_warn(const struct cluster *c, const json_t *end)
{
    const struct cluster_status status = cluster_status_in(end);
    if (status.supervisor == 0 || !has_older_programs(c, &status)) return;

    struct advice again = advice_new(c->call, "down");
    if (!status.attached) advice_then(&again, c->call, "up");
    screen_print(stderr,
                 "warning: the cluster runs older programs than this command. To use the new ones, run `%s`, %s\n",
                 advice_text(&again), status.attached ? "and attach again" : "which keeps the data");
    advice_free(&again);
}
