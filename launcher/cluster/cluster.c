/* Finds the folder of a cluster. */

#include "launcher/cluster/cluster.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text/quote.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/protocol_number.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/system/program.h"
#include "os/files/folder.h"
#include "os/files/remedy.h"
#include "os/process/home.h"
#include "store/dir.h"
#include "wire/membership.h"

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
    char *real = realpath(path, NULL);
    if (real || *path == '/') return real ? real : xstrdup(path);
    char cwd[PATH_MAX];
    return getcwd(cwd, sizeof cwd) ? xasprintf("%s/%s", cwd, path) : xstrdup(path);
}

static bool contains(const char *folder, const char *inside)
{
    char *path = xasprintf("%s/%s", folder, inside);
    bool exists = access(path, F_OK) == 0;
    free(path);
    return exists;
}

static bool is_cluster_folder(const char *folder)
{
    if (contains(folder, OWN_CONFS "/zoo1.cfg") || contains(folder, CONF_FILES_NOTE)) return true;

    /* `remove zoo1` deletes a generated zoo1.cfg. */
    return contains(folder, MEMBERS_NOTE) && contains(folder, TOPOLOGY_NOTE);
}

static char *find_upwards(void)
{
    char at[PATH_MAX];
    if (!getcwd(at, PATH_MAX)) return NULL;
    for (;;) {
        if (is_cluster_folder(at)) return xstrdup(*at ? at : "/");
        char *slash = strrchr(at, '/');
        if (!slash || !*at) return NULL;
        *slash = '\0';
    }
}

/* --- paths and addresses --- */

static int locate(struct cluster *c, const struct globals *g, bool is_here, char **why)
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
        c->dir = is_here ? absolute(".") : find_upwards();
        c->is_elsewhere = !c->dir || !dir_same(c->dir, ".");
        if (!c->dir) return locate_named(c, g, "default", why);
        c->fixed = true;
    }
    c->name = xstrdup(c->dir);
    c->call = call_with("-C", g->dir);
    return 0;
}

static int check_protocol(struct cluster *c, const struct globals *g, char **why)
{
    if (g->accepts_any_protocol || protocol_number_check(c, why)) return 0;
    cluster_free(c);
    return -1;
}

int cluster_locate(struct cluster *c, const struct globals *g, char **why)
{
    return locate(c, g, false, why) == 0 ? check_protocol(c, g, why) : -1;
}

int cluster_locate_here(struct cluster *c, const struct globals *g, char **why)
{
    return locate(c, g, true, why) == 0 ? check_protocol(c, g, why) : -1;
}

void cluster_put_folder(struct bytes *b, const struct cluster *c)
{
    if (dir_same(c->dir, ".")) return;
    bytes_printf(b, "folder   ");
    line_put(b, c->dir, strlen(c->dir));
    bytes_u8(b, '\n');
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
    start_records_free(c);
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

/* Closes the state folder to other users if it contains `dir`. A link leads to a folder of the user, which keeps its
 * mode. */
static void protect_state_folder(const char *dir)
{
    struct stat st;
    char *state = cluster_state_path("");
    if (state && strncmp(dir, state, strlen(state)) == 0) {
        state[strlen(state) - 1] = '\0';
        if (lstat(state, &st) == 0 && S_ISDIR(st.st_mode) && (st.st_mode & 077)) chmod(state, PRIVATE_FOLDER);
    }
    free(state);
}

int cluster_make_dir(struct cluster *c, char **why)
{
    struct stat st;
    char *run = cluster_path(c, "run");
    bool is_file = stat(run, &st) == 0 && !S_ISDIR(st.st_mode);
    free(run);
    if (is_file)
        return fail_with(why,
                         "%s/run is a file, but the cluster needs a folder with this name; rename the file, or keep "
                         "the cluster's files in another folder: add --name NAME to each command",
                         c->dir);

    if (folder_create(c->dir) != 0)
        return fail_with(why, "cannot create the folder %s: %s; %s, or choose another folder with -C DIR", c->dir,
                         strerror(errno), file_remedy(errno));
    protect_state_folder(c->dir);
    return 0;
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

const struct member *cluster_first(const struct cluster *c)
{
    size_t i = 0;
    while (i + 1 < c->n && c->members[i].membership != MEMBER_IN) i++;
    return &c->members[i];
}
