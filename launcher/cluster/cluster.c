/* Finds the folder of a cluster, and deletes the files that the launcher has created there. */

#include "launcher/cluster/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/plan.h"
#include "launcher/system/program.h"
#include "os/files/folder.h"
#include "os/files/real_path.h"
#include "os/process/home.h"
#include "wire/membership.h"

/* --- deleting --- */

/* Returns true if the path is inside the folder. The user may have edited the list of files, and nothing outside the
 * folder must be deleted. */
static bool inside_folder(const char *path)
{
    return *path && *path != '/' && strcmp(path, ".") != 0 && !strstr(path, "..");
}

/* Returns true for a configuration that the user has taken over by removing its first line, and for its folder. */
static bool is_taken_over(const struct cluster *c, const char *inside)
{
    if (strncmp(inside, OWN_CONFS, strlen(OWN_CONFS)) != 0) return false;
    char *confs = cluster_path(c, OWN_CONFS);
    bool taken = false;
    for (int id = 1; id <= MEMBERS_MOST && !taken; id++) {
        char name[32];
        bool ours = true;
        snprintf(name, sizeof name, OWN_CONFS "/zoo%d.cfg", id);
        if (strcmp(inside, name) == 0 || strcmp(inside, OWN_CONFS) == 0) conf_exists(confs, id, &ours);
        taken = !ours;
    }
    free(confs);
    return taken;
}

/* Appends a path in the cluster's folder if it exists. The saves are listed by name. */
static void add_if_present(const struct cluster *c, const char *inside, json_t *present)
{
    char *path = cluster_path(c, inside);
    struct stat st;
    struct folder_list saves = strcmp(inside, "saves") == 0 ? folder_list(path) : (struct folder_list){0};
    if (lstat(path, &st) == 0 && saves.n == 0) json_array_append_new(present, json_string(inside));
    for (size_t i = 0; i < saves.n; i++) json_array_append_new(present, json_sprintf("saves/%s", saves.names[i]));
    folder_list_free(&saves);
    free(path);
}

/* The absolute paths that are to be deleted. */
struct deletion {
    char **paths;
    size_t n;
    json_t *names; /* the existing ones, for the user */
};

static void add_path(struct deletion *d, const struct cluster *c, const char *inside)
{
    char *path = cluster_path(c, inside);
    bool is_covered = false;
    for (size_t i = 0; i < d->n; i++) {
        size_t len = strlen(d->paths[i]);
        is_covered |= strncmp(d->paths[i], path, len) == 0 && (path[len] == '\0' || path[len] == '/');
    }
    if (!is_covered) add_if_present(c, inside, d->names);

    d->paths = xrealloc(d->paths, (d->n + 1) * sizeof *d->paths);
    d->paths[d->n++] = path;
}

static bool delete_made(const struct cluster *c, json_t *deleted, char **why)
{
    struct deletion d = {.names = json_array()};
    char *list = cluster_path(c, MADE_LIST), line[PATH_MAX];
    FILE *f = fopen(list, "r");
    while (f && fgets(line, sizeof line, f)) {
        line[strcspn(line, "\n")] = '\0';
        bool goes_last = strncmp(line, "run/", strlen("run/")) == 0;
        if (inside_folder(line) && !goes_last && !is_taken_over(c, line)) add_path(&d, c, line);
    }
    if (f) fclose(f);
    free(list);
    add_path(&d, c, "run");

    bool ok = data_folders_delete((const char *const *)d.paths, d.n, why) == 0;
    if (ok) json_array_extend(deleted, d.names);
    for (size_t i = 0; i < d.n; i++) {
        size_t len = strlen(d.paths[i]);
        if (ok && len > 4 && strcmp(d.paths[i] + len - 4, ".cfg") == 0) conf_drop_lists(d.paths[i]);
        free(d.paths[i]);
    }
    free(d.paths);
    json_decref(d.names);
    return ok;
}

static void add_if_kept(const struct cluster *c, const char *inside, json_t *kept)
{
    char *path = cluster_path(c, inside);
    struct folder_list files = folder_list(path);
    if (files.n > 0) json_array_append_new(kept, json_string(inside));
    folder_list_free(&files);
    free(path);
}

bool cluster_clean(const struct cluster *c, json_t *deleted, json_t *kept, char **why)
{
    /* The supervisor of a simultaneous `up` must not lose its files. */
    char *lock_path = cluster_path(c, LOCK_PATH);
    int lock = open(lock_path, O_RDWR | O_CLOEXEC);
    free(lock_path);
    if (lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        close(lock);
        *why = xasprintf("nothing was deleted, because another command has started the cluster in %s in the meantime",
                         c->dir);
        return false;
    }

    /* The configurations name the data folders, so they are read first. */
    struct cluster last = {.dir = xstrdup(c->dir), .call = xstrdup(c->call)};
    char *unknown = NULL;
    cluster_read_members(&last, &unknown);
    free(unknown);

    bool ok = delete_made(c, deleted, why);
    if (lock >= 0) close(lock);
    static const char *const folders[] = {"confs", "data", "logs", "."};
    for (size_t i = 0; ok && c->made && i < sizeof folders / sizeof *folders; i++) {
        char *path = cluster_path(c, folders[i]);
        rmdir(strcmp(folders[i], ".") == 0 ? c->dir : path); /* fails if the folder contains other files */
        free(path);
    }

    add_if_kept(c, OWN_CONFS, kept);
    for (size_t i = 0; i < last.n; i++) {
        const struct member *m = &last.members[i];
        if (m->data_dir) add_if_kept(c, m->data_dir, kept);
        if (m->data_dir && strcmp(m->log_dir, m->data_dir) != 0) add_if_kept(c, m->log_dir, kept);
    }
    add_if_kept(c, "saves", kept);
    cluster_free(&last);
    return ok;
}

void cluster_note_made(const struct cluster *c, const char *inside)
{
    char *list = cluster_path(c, MADE_LIST);
    FILE *f = *inside == '/' ? NULL : fopen(list, "a");
    if (f) fprintf(f, "%s\n", inside);
    if (f) fclose(f);
    free(list);
}

/* --- locating --- */

/* Returns the command line prefix for the cluster. value: the value of the option; NULL if it was not given. */
static char *call_with(const char *option, const char *value)
{
    const char *told = getenv(CALL_VARIABLE);
    if (told) return xstrdup(told);
    char *program = program_call("pseudo-cluster");
    struct bytes b = {0};
    bytes_printf(&b, "%s", program);
    if (value) bytes_printf(&b, " %s ", option);
    if (value) put_word(&b, value);
    free(program);
    return bytes_text(&b);
}

static int locate_named(struct cluster *c, const struct globals *g, const char *name, char **why)
{
    if (!*name || strchr(name, '/') || *name == '.') {
        *why = xasprintf("'%s' is not a valid cluster name: the name is used for a folder, so it must not contain '/' "
                         "or begin with '.'",
                         name);
        return -1;
    }
    c->dir = cluster_state_path(name);
    if (!c->dir) {
        *why = xstrdup("cannot find a folder for the cluster: HOME is not set, and neither the home folder of your "
                       "user nor $TMPDIR is writable; choose the folder with -C DIR");
        return -1;
    }
    c->name = xstrdup(name);
    c->call = call_with("--name", g->name);
    c->fixed = strcmp(name, "default") == 0;
    c->made = true;
    return 0;
}

/* Returns the absolute path without symbolic links if the path exists, so that each folder has only one name. */
static char *absolute(const char *path)
{
    char *real = path_real(path);
    if (real || *path == '/') return real ? real : xstrdup(path);
    char cwd[PATH_MAX];
    return getcwd(cwd, sizeof cwd) ? xasprintf("%s/%s", cwd, path) : xstrdup(path);
}

static char *find_upwards(void)
{
    char at[PATH_MAX + 16];
    if (!getcwd(at, PATH_MAX)) return NULL;
    for (;;) {
        size_t len = strlen(at);
        struct stat st;
        strcpy(at + len, "/confs/zoo1.cfg");
        bool found = stat(at, &st) == 0;
        at[len] = '\0';
        if (found) return xstrdup(*at ? at : "/");
        char *slash = strrchr(at, '/');
        if (!slash || !*at) return NULL;
        *slash = '\0';
    }
}

/* --- paths and addresses --- */

int cluster_locate(struct cluster *c, const struct globals *g, char **why)
{
    *c = (struct cluster){0};
    const char *from_env = getenv("PSEUDO_CLUSTER_DIR");
    if (g->dir && g->name) {
        *why = xstrdup("-C and --name cannot be combined, because each selects a cluster");
        return -1;
    }
    if (g->name) return locate_named(c, g, g->name, why);
    if (g->dir || (from_env && *from_env)) {
        c->dir = absolute(g->dir ? g->dir : from_env);
    } else {
        c->dir = find_upwards();
        if (!c->dir) return locate_named(c, g, "default", why);
        c->fixed = true;
    }
    c->name = xstrdup(c->dir);
    c->call = call_with("-C", g->dir);
    return 0;
}

char *cluster_state_path(const char *inside)
{
    const char *state = getenv("XDG_STATE_HOME");
    if (state && *state == '/') return xasprintf("%s/pseudo-cluster/%s", state, inside);
    char *home = home_folder(), *path = home ? xasprintf("%s/.local/state/pseudo-cluster/%s", home, inside) : NULL;
    free(home);
    return path;
}

void cluster_free(struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) member_free(&c->members[i]);
    free(c->members);
    topology_free(&c->topology);
    free(c->attached);
    free(c->notice);
    free(c->dir);
    free(c->name);
    free(c->call);
    *c = (struct cluster){0};
}

void cluster_add_notice(struct cluster *c, char *line)
{
    char *before = c->notice;
    c->notice = xasprintf("%s%s\n", before ? before : "", line);
    free(before);
    free(line);
}

int cluster_make_dir(struct cluster *c, char **why)
{
    if (folder_create(c->dir) == 0) return 0;
    return fail_with(why,
                     "cannot create the folder %s: %s; check the owner of its parent folder, or choose another folder "
                     "with -C DIR",
                     c->dir, strerror(errno));
}

char *cluster_path(const struct cluster *c, const char *inside)
{
    return *inside == '/' ? xstrdup(inside) : xasprintf("%s/%s", c->dir, inside);
}

char *cluster_connect_string(const struct cluster *c)
{
    struct bytes b = {0};
    for (size_t i = 0; i < c->n; i++) {
        if (c->members[i].membership != MEMBER_IN) continue;
        if (b.len) bytes_u8(&b, ',');
        endpoint_put(&b, reachable_host(c->members[i].client_host), c->members[i].client_port);
    }
    return bytes_text(&b);
}
