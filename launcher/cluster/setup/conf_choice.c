/* Finds the id of the server for each of the user's files, and checks that they are an ensemble on this machine. */
#include "launcher/cluster/setup/conf_choice.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/confs.h"
#include "os/files/real_path.h"
#include "store/dir.h"

#define TWIN_ADVICE "`up --like FILE` starts a local copy of the ensemble"

/* The evidence for a server's id, from the strongest to the weakest. */
enum id_source { ID_MYID, ID_FILE_NAME, ID_DATA_DIR, ID_FOLDER, ID_SOURCES };

struct member_file {
    struct conf conf;
    int id; /* NO_SERVER until the file is chosen */
};

struct conf_choice {
    const struct cluster *cluster;
    const struct conf_search *found;
    struct member_file *files;
    size_t n;
    const struct conf *by_id[SERVER_IDS];
};

static const char *file_name(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* Returns the path relative to the cluster's folder if the file is inside it, so that the folder can be moved.
 * Otherwise returns the absolute path. The caller frees it. */
static char *stored_path(const struct cluster *c, const char *path)
{
    char *folder = conf_folder(path), *real = path_real(folder);
    char *whole = xasprintf("%s/%s", real ? real : folder, file_name(path));
    size_t len = strlen(c->dir);
    bool is_inside = strncmp(whole, c->dir, len) == 0 && whole[len] == '/';

    char *stored = xstrdup(is_inside ? whole + len + 1 : whole);
    free(whole);
    free(real);
    free(folder);
    return stored;
}

/* --- checks of one file; each returns a problem that the caller frees, or NULL --- */

static bool has_myid_below(const char *folder, const struct conf *conf)
{
    char *path = xasprintf("%s/%s/myid", folder, conf->data_dir);
    bool has = access(path, F_OK) == 0;
    free(path);
    return has;
}

/* Returns the folder from which the user has evidently started this server before, or NULL. The caller frees it. */
static char *find_start_folder(const struct conf *conf)
{
    static const char *const places[] = {".", "..", "../bin"};
    char *parent = conf_folder(conf->path), *found = NULL;
    for (size_t i = 0; !found && i < sizeof places / sizeof *places; i++) {
        char *place = xasprintf("%s/%s", parent, places[i]);
        if (has_myid_below(place, conf)) found = path_real(place);
        free(place);
    }
    free(parent);
    return found;
}

/* The servers run in the cluster's folder. If a relative dataDir means another one, they would start empty. */
static char *folder_problem(const struct cluster *c, const struct conf *conf, const char *stored)
{
    bool is_relative = *conf->data_dir != '/' || *conf->data_log_dir != '/';
    if (is_relative && *stored == '/' && !dir_same(c->dir, "."))
        return xasprintf("%s: a relative dataDir or dataLogDir would be in the cluster's folder, %s; leave out -C and "
                         "--name, or use absolute paths",
                         conf->path, c->dir);
    if (*conf->data_dir == '/' || has_myid_below(c->dir, conf)) return NULL;

    char *folder = find_start_folder(conf);
    if (!folder) return NULL;
    char *problem = xasprintf("%s: the relative dataDir %s exists for the folder %s, but the servers would run in %s; "
                              "run `up` in the first folder, or use absolute paths",
                              conf->path, conf->data_dir, folder, c->dir);
    free(folder);
    return problem;
}

static char *path_problem(const struct cluster *c, const struct conf *conf)
{
    char *stored = stored_path(c, conf->path), *problem;
    if (strpbrk(stored, "\n\r"))
        problem = xasprintf("%s: the path contains a line break; rename the file or its folder", conf->path);
    else if (conf_is_in_copies(stored))
        problem =
            xasprintf("%s: `up` overwrites the files in " COPIED_CONFS "/; copy them to another folder", conf->path);
    else
        problem = folder_problem(c, conf, stored);
    free(stored);
    return problem;
}

/* A server with the address of another machine in its list would try to join the ensemble there. */
static char *server_problem(const struct conf *conf, const struct membership_server *s)
{
    if (s->sid < 0 || s->sid > SERVER_ID_MOST)
        return xasprintf("%s:%d: server.%" PRId64 ": pseudo-cluster needs ids from 0 to %d; " TWIN_ADVICE, conf->list,
                         s->line, s->sid, SERVER_ID_MOST);

    struct ports ports = {0};
    int error = ports_reserve(&ports, s->host, 0) ? 0 : errno;
    ports_release(&ports);
    if (error != ENOENT && error != EADDRNOTAVAIL) return NULL;
    return xasprintf("%s:%d: server.%" PRId64 ": %s is %s; " TWIN_ADVICE, conf->list, s->line, s->sid, s->host,
                     error == ENOENT ? "an unknown host name" : "not an address of this machine");
}

static char *read_files(struct conf_choice *w)
{
    char *problem = NULL;
    for (size_t i = 0; i < w->found->n && !problem; i++) {
        const struct found_conf *f = &w->found->items[i];
        if (f->kind != FOUND_MEMBER && w->found->n > 1) continue;

        w->files[w->n].id = NO_SERVER;
        struct conf *conf = &w->files[w->n++].conf;
        if (conf_read(conf, f->path, &problem) != 0) break;
        for (size_t k = 0; k < conf->membership.n_servers && !problem; k++)
            problem = server_problem(conf, &conf->membership.servers[k]);
        if (!problem) problem = path_problem(w->cluster, conf);
    }
    return problem;
}

/* --- ids --- */

/* Returns NO_SERVER if the text contains no number. */
static long last_number(const char *text)
{
    const char *p = text + strlen(text);
    while (p > text && !isdigit((unsigned char)p[-1])) p--;
    while (p > text && isdigit((unsigned char)p[-1])) p--;
    return isdigit((unsigned char)*p) ? strtol(p, NULL, 10) : NO_SERVER;
}

/* Returns NO_SERVER if the file is missing or invalid. The plan reports an invalid one. */
static long read_myid(const struct cluster *c, const struct conf *conf)
{
    char *folder = cluster_path(c, conf->data_dir), *path = xasprintf("%s/myid", folder), *text = conf_text(path);
    char *end;
    long id = strtol(text, &end, 10);
    if (end == text) id = NO_SERVER;
    free(text);
    free(path);
    free(folder);
    return id;
}

/* Returns the id according to this source, or NO_SERVER if the source gives no id that the file lists. */
static int id_from(const struct cluster *c, const struct conf *conf, enum id_source source)
{
    const long ids[ID_SOURCES] = {[ID_MYID] = read_myid(c, conf),
                                  [ID_FILE_NAME] = last_number(file_name(conf->path)),
                                  [ID_DATA_DIR] = last_number(conf->data_dir),
                                  [ID_FOLDER] = last_number(conf->path)};
    long id = ids[source];

    /* A reconfiguration can remove a server from its own list. */
    bool is_listed = membership_find(&conf->membership, id) || conf->membership.version;
    return is_listed && id >= 0 && id <= SERVER_ID_MOST ? (int)id : NO_SERVER;
}

/* Gives an id to each further file for which this source has one. */
static char *assign_ids(struct conf_choice *w, enum id_source source)
{
    bool is_new[SERVER_IDS] = {false};
    for (struct member_file *f = w->files; f < w->files + w->n; f++) {
        if (f->id != NO_SERVER || f->conf.core.standalone) continue;
        int id = id_from(w->cluster, &f->conf, source);
        if (id == NO_SERVER) continue;
        if (is_new[id])
            return xasprintf("%s and %s both describe server.%d, according to %s; give each server its own dataDir and "
                             "myid, or name only the files of the servers",
                             w->by_id[id]->path, f->conf.path, id,
                             source == ID_MYID ? "the file myid in their dataDirs" : "their paths");

        /* A template from which the user has copied the other files loses to the stronger evidence of a copy. */
        if (w->by_id[id]) continue;
        f->id = id;
        w->by_id[id] = &f->conf;
        is_new[id] = true;
    }
    return NULL;
}

/* Returns why no file describes a server that `conf` lists. */
static char *missing_text(const struct conf_choice *w, const struct conf *conf, int id)
{
    for (size_t i = 0; i < w->found->n; i++) {
        const struct found_conf *f = &w->found->items[i];
        if (f->kind != FOUND_STANDALONE || last_number(f->path) != id) continue;

        struct conf other;
        char *problem = NULL;
        if (conf_read(&other, f->path, &problem) == 0)
            problem = xasprintf("%s lists server.%d, but no file describes that server: %s has no server.N lines",
                                conf->path, id, f->path);
        conf_free(&other);
        return problem;
    }

    for (const struct member_file *f = w->files; f < w->files + w->n; f++)
        if (f->id == NO_SERVER && !f->conf.core.standalone)
            return xasprintf("%s: the id of this server is unknown, and server.%d has no file; each server needs its "
                             "own file, and its id in %s/myid",
                             f->conf.path, id, f->conf.data_dir);
    return xasprintf(
        "%s lists server.%d, but no file describes that server; give `up` one file for each server. " TWIN_ADVICE,
        conf->path, id);
}

/* Checks that each server in the list has a file. A list with a version can contain the changes of `add` and
 * `remove`, which the plan completes. */
static char *list_problem(const struct conf_choice *w, const struct conf *conf)
{
    const struct membership *list = &conf->membership;
    for (size_t i = 0; i < list->n_servers && !list->version; i++) {
        int id = (int)list->servers[i].sid;
        if (!w->by_id[id]) return missing_text(w, conf, id);
    }
    return NULL;
}

/* Returns the id of a server without others. */
static int single_id(const struct cluster *c, const struct conf *conf)
{
    if (conf->membership.n_servers == 1) return (int)conf->membership.servers[0].sid;
    long id = read_myid(c, conf);
    return id >= 0 && id <= SERVER_ID_MOST ? (int)id : 1;
}

static char *choose_ids(struct conf_choice *w)
{
    const struct conf *first = &w->files[0].conf;
    if (w->n == 1 && first->membership.n_servers <= 1) {
        w->by_id[single_id(w->cluster, first)] = first;
        return NULL;
    }

    char *problem = NULL;
    for (enum id_source source = 0; source < ID_SOURCES && !problem; source++) problem = assign_ids(w, source);

    size_t n = 0;
    for (int id = 0; id < SERVER_IDS && !problem; id++) {
        if (!w->by_id[id]) continue;
        n++;
        problem = list_problem(w, w->by_id[id]);
    }
    if (problem) return problem;

    if (n > MEMBERS_MOST) return xasprintf("%zu servers are too many; the limit is %d", n, MEMBERS_MOST);
    int lowest = first->membership.n_servers ? (int)first->membership.servers[0].sid : 1;
    return n > 0 ? NULL : missing_text(w, first, lowest);
}

bool conf_choose(struct conf_files *files, const struct conf_search *found, const struct cluster *c, char **why)
{
    struct conf_choice w = {.cluster = c, .found = found, .files = xcalloc(found->n, sizeof *w.files)};
    *why = read_files(&w);
    if (!*why) *why = choose_ids(&w);

    *files = (struct conf_files){0};
    for (int id = 0; !*why && id < SERVER_IDS; id++) {
        if (!w.by_id[id]) continue;
        files->ids[files->n] = id;
        files->paths[files->n++] = stored_path(c, w.by_id[id]->path);
    }

    for (size_t i = 0; i < w.n; i++) conf_free(&w.files[i].conf);
    free(w.files);
    return !*why;
}
