/* Finds the id of the server for each of the user's files, and checks that they are an ensemble on this machine. */
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "store/dir.h"

#define TWIN_ADVICE "`up --like FILE` starts a local copy of the ensemble"

/* The evidence for a server's id, from the strongest to the weakest. */
enum id_source { ID_MYID, ID_FILE_NAME, ID_DATA_DIR, ID_FOLDER, ID_SOURCES };

struct member_file {
    struct conf conf;
    struct start_place place;
    int id; /* NO_SERVER until the file is chosen */
};

struct conf_choice {
    const struct cluster *cluster;
    struct conf_search *found;
    struct member_file *files; /* the valid ones */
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
    char *folder = conf_folder(path), *name = working_folder_name(c->dir, folder);
    char *stored = strcmp(name, ".") == 0 ? xstrdup(file_name(path)) : xasprintf("%s/%s", name, file_name(path));
    free(name);
    free(folder);
    return stored;
}

/* --- checks of one file --- */

static bool check_paths(const struct cluster *c, const struct member_file *file, struct failure *f)
{
    const struct conf *conf = &file->conf;
    char *stored = stored_path(c, conf->path);
    bool ok = true;

    /* If nothing shows where the owner starts the server, it runs in the cluster's folder. */
    bool is_relative = *conf->data_dir != '/' || *conf->data_log_dir != '/';
    bool runs_elsewhere = !file->place.folder && *stored == '/' && !dir_same(c->dir, ".");

    if (strpbrk(stored, "\n\r") || (file->place.folder && strpbrk(file->place.folder, "\n\r")))
        ok = failure_set(f, EXIT_FAILED, "%s: the path contains a line break; rename the file or its folder",
                         conf->path);
    else if (conf_is_in_copies(stored))
        ok = failure_set(f, EXIT_FAILED,
                         "%s: `up` overwrites the files in " COPIED_CONFS "/; copy them to another folder", conf->path);
    else if (is_relative && runs_elsewhere)
        ok = failure_set(f, EXIT_FAILED,
                         "%s: a relative dataDir or dataLogDir would be in the cluster's folder, %s; leave out -C "
                         "and --name, or use absolute paths",
                         conf->path, c->dir);
    free(stored);
    return ok;
}

/* A server with the address of another machine in its list would try to join the ensemble there. */
static bool check_server(const struct conf *conf, const struct membership_server *s, struct failure *f)
{
    if (s->sid < 0 || s->sid > SERVER_ID_MOST)
        return failure_set(f, EXIT_FAILED,
                           "%s:%d: server.%" PRId64 ": pseudo-cluster needs ids from 0 to %d; " TWIN_ADVICE, conf->list,
                           s->line, s->sid, SERVER_ID_MOST);

    struct ports ports = {0};
    int error = ports_reserve(&ports, s->host, 0) ? 0 : errno;
    ports_release(&ports);
    if (error != ENOENT && error != EADDRNOTAVAIL) return true;
    return failure_set(f, EXIT_FAILED, "%s:%d: server.%" PRId64 ": %s is %s; " TWIN_ADVICE, conf->list, s->line, s->sid,
                       s->host, error == ENOENT ? "an unknown host name" : "not an address of this machine");
}

/* --- reading --- */

/* former: the files of the previous start. */
static struct start_place find_place(const struct conf_choice *w, const struct found_conf *file,
                                     const struct conf_files *former)
{
    const struct cluster *c = w->cluster;
    char *stored = stored_path(c, file->path), *confs = cluster_path(c, OWN_CONFS);
    struct folder_question q = {
        .base = c->dir, .found = w->found, .file = file, .former = conf_files_folder(former, stored)};
    conf_exists(confs, 1, &q.has_generated_data);
    free(confs);
    free(stored);
    return working_folder_find(&q);
}

static void member_file_free(struct member_file *file)
{
    conf_free(&file->conf);
    start_place_free(&file->place);
    *file = (struct member_file){0};
}

/* Reads the files that list servers. An invalid one only gets its problem, because it may be a template that no server
 * needs. */
static void read_files(struct conf_choice *w)
{
    struct conf_files former = conf_files_of(w->cluster);
    for (struct found_conf *found = w->found->items; found < w->found->items + w->found->n; found++) {
        if (found->kind != FOUND_MEMBER && found->kind != FOUND_TEMPLATE && w->found->n > 1) continue;

        struct member_file *file = &w->files[w->n];
        file->id = NO_SERVER;
        const struct start_place place = find_place(w, found, &former);
        struct failure f = failure_new();
        bool ok = start_place_read(&place, &file->conf, found->path, &f.text) == 0;
        file->place = place;
        for (size_t k = 0; ok && k < file->conf.membership.n_servers; k++)
            ok = check_server(&file->conf, &file->conf.membership.servers[k], &f);
        if (ok) ok = check_paths(w->cluster, file, &f);

        found->problem = failure_take_message(&f);
        if (!ok)
            member_file_free(file);
        else
            w->n++;
    }
    conf_files_free(&former);
}

/* Fails if a file is invalid. Reports the one that most probably belongs to this server. */
static bool check_all_valid(const struct conf_search *found, int id, struct failure *f)
{
    const struct found_conf *best = NULL;
    int most = -1;
    for (const struct found_conf *file = found->items; file < found->items + found->n; file++) {
        int evidence = 2 * (conf_last_number(file->path) == id) + (file->kind == FOUND_MEMBER);
        if (!file->problem || evidence <= most) continue;
        best = file;
        most = evidence;
    }
    if (!best) return true;
    return failure_set(f, EXIT_FAILED, "%s", best->problem);
}

bool conf_blame_slip(const char *slip, struct failure *f)
{
    if (slip) fail_with(&f->text, "%s. With that line, `up` fails: %s", slip, f->text);
    return false;
}

/* --- ids --- */

/* Returns NO_SERVER if the file is missing or invalid. The plan reports an invalid one. */
static long read_myid(const struct cluster *c, const struct member_file *file)
{
    char *inside = start_place_resolve(&file->place, file->conf.data_dir), *folder = cluster_path(c, inside);
    char *path = xasprintf("%s/myid", folder), *text = conf_text(path), *end = NULL;
    long id = strtol(text, &end, 10);
    if (end == text) id = NO_SERVER;

    free(text);
    free(path);
    free(folder);
    free(inside);
    return id;
}

/* Returns the id according to this source, or NO_SERVER if the source gives no id that the file lists. */
static int id_from(const struct cluster *c, const struct member_file *file, enum id_source source)
{
    const struct conf *conf = &file->conf;
    const long ids[ID_SOURCES] = {[ID_MYID] = read_myid(c, file),
                                  [ID_FILE_NAME] = conf_last_number(file_name(conf->path)),
                                  [ID_DATA_DIR] = conf_last_number(conf->data_dir),
                                  [ID_FOLDER] = conf_last_number(conf->path)};
    long id = ids[source];

    /* A reconfiguration can remove a server from its own list. */
    bool is_listed = membership_find(&conf->membership, id) || conf->membership.version;
    return is_listed && id >= 0 && id <= SERVER_ID_MOST ? (int)id : NO_SERVER;
}

/* Gives an id to each further file for which this source has one. */
static bool assign_ids(struct conf_choice *w, enum id_source source, struct failure *f)
{
    bool is_new[SERVER_IDS] = {false};
    for (struct member_file *file = w->files; file < w->files + w->n; file++) {
        if (file->id != NO_SERVER || file->conf.core.standalone) continue;
        int id = id_from(w->cluster, file, source);
        if (id == NO_SERVER) continue;
        if (is_new[id])
            return failure_set(
                f, EXIT_FAILED,
                "%s and %s both describe server.%d, according to %s; give each server its own dataDir and "
                "myid, or name only the files of the servers",
                w->by_id[id]->path, file->conf.path, id,
                source == ID_MYID ? "the file myid in their dataDirs" : "their paths");

        /* A template from which the user has copied the other files loses to the stronger evidence of a copy. */
        if (w->by_id[id]) continue;
        file->id = id;
        w->by_id[id] = &file->conf;
        is_new[id] = true;
    }
    return true;
}

/* Fails with the reason why this file has received no id. id: a server without a file. */
static bool refuse_without_id(const struct conf_choice *w, const struct member_file *file, int id, struct failure *f)
{
    const struct conf *conf = &file->conf;
    const long myid = read_myid(w->cluster, file);
    if (myid >= 0 && !membership_find(&conf->membership, myid))
        return failure_set(f, EXIT_FAILED,
                           "%s/myid contains %ld, but %s has no line server.%ld; add that line, or correct the id",
                           conf->data_dir, myid, conf->list, myid);
    if (conf_last_number(conf->path) == id && !membership_find(&conf->membership, id))
        return failure_set(f, EXIT_FAILED, "%s has no line server.%d; each file must also list its own server",
                           conf->list, id);
    return failure_set(f, EXIT_FAILED,
                       "%s: the id of this server is unknown, and server.%d has no file; each server needs its own "
                       "file, and its id in %s/myid",
                       conf->path, id, conf->data_dir);
}

/* Fails with the reason why no file describes a server that `conf` lists. */
static bool refuse_missing(const struct conf_choice *w, const struct conf *conf, int id, struct failure *f)
{
    for (size_t i = 0; i < w->found->n; i++) {
        const struct found_conf *file = &w->found->items[i];
        if (file->kind != FOUND_STANDALONE || conf_last_number(file->path) != id) continue;

        struct conf other;
        if (conf_read(&other, file->path, &f->text) == 0) {
            failure_set(f, EXIT_FAILED,
                        "%s lists server.%d, but no file describes that server: %s has no server.N lines", conf->path,
                        id, file->path);
            conf_blame_slip(other.list_slip, f);
        }
        conf_free(&other);
        return false;
    }

    if (!check_all_valid(w->found, id, f)) return false;

    /* A template has no id either, so a file with the evidence of this id comes first. */
    const struct member_file *unassigned = NULL;
    for (const struct member_file *file = w->files; file < w->files + w->n; file++) {
        if (file->id != NO_SERVER) continue;
        const bool has_evidence = read_myid(w->cluster, file) == id || conf_last_number(file->conf.path) == id;
        if (has_evidence || (!unassigned && !file->conf.core.standalone)) unassigned = file;
    }
    if (unassigned) return refuse_without_id(w, unassigned, id, f);
    return failure_set(
        f, EXIT_FAILED,
        "%s lists server.%d, but no file describes that server; give `up` one file for each server. " TWIN_ADVICE,
        conf->path, id);
}

/* Checks that each server in the list has a file. A list with a version can contain the changes of `add` and
 * `remove`, which the plan completes, unless an invalid file can be the missing one. */
static bool check_list(const struct conf_choice *w, const struct conf *conf, struct failure *f)
{
    const struct membership *list = &conf->membership;
    for (size_t i = 0; i < list->n_servers; i++) {
        int id = (int)list->servers[i].sid;
        if (w->by_id[id]) continue;
        if (!list->version) return refuse_missing(w, conf, id, f);
        if (!check_all_valid(w->found, id, f)) return false;
    }
    return true;
}

/* Returns the id of a server without others. */
static int single_id(const struct cluster *c, const struct member_file *file)
{
    const struct conf *conf = &file->conf;
    if (conf->membership.n_servers == 1) return (int)conf->membership.servers[0].sid;
    long id = read_myid(c, file);
    return id >= 0 && id <= SERVER_ID_MOST ? (int)id : 1;
}

static bool choose_ids(struct conf_choice *w, struct failure *f)
{
    const struct conf *first = &w->files[0].conf;
    if (w->n == 1 && first->membership.n_servers <= 1) {
        w->files[0].id = single_id(w->cluster, &w->files[0]);
        w->by_id[w->files[0].id] = first;
        return true;
    }

    for (enum id_source source = 0; source < ID_SOURCES; source++)
        if (!assign_ids(w, source, f)) return false;

    size_t n = 0;
    for (int id = 0; id < SERVER_IDS; id++) {
        if (!w->by_id[id]) continue;
        if (!check_list(w, w->by_id[id], f)) return false;
        n++;
    }

    /* A server that a slip has removed from the list must not pass for a spare file. */
    for (const struct member_file *file = w->files; file < w->files + w->n; file++) {
        long id = read_myid(w->cluster, file);
        if (id < 0) id = conf_last_number(file->conf.path);
        bool is_unlisted = file->id == NO_SERVER && id >= 0 && !membership_find(&file->conf.membership, id);
        if (is_unlisted && file->conf.list_slip)
            return failure_set(f, EXIT_FAILED, "%s has no line server.%ld for its own server", file->conf.list, id);
    }

    if (n > MEMBERS_MOST)
        return failure_set(f, EXIT_FAILED, "%zu servers are too many; the limit is %d", n, MEMBERS_MOST);
    int lowest = first->membership.n_servers ? (int)first->membership.servers[0].sid : 1;
    return n > 0 || refuse_missing(w, first, lowest, f);
}

/* --- the chosen files --- */

static const struct member_file *file_of(const struct conf_choice *w, const struct conf *conf)
{
    size_t i = 0;
    while (&w->files[i].conf != conf) i++;
    return &w->files[i];
}

/* If some servers have their own working folder, the cluster's folder is no safe guess for another one. */
static bool check_folders(const struct conf_choice *w, struct failure *f)
{
    const struct member_file *placed = NULL, *unplaced = NULL;
    for (const struct member_file *file = w->files; file < w->files + w->n; file++) {
        if (file->id == NO_SERVER || *file->conf.data_dir == '/') continue;
        if (file->place.folder && !placed) placed = file;
        if (!file->place.folder && !working_folder_has_myid(&file->place, &file->conf) && !unplaced) unplaced = file;
    }
    if (!placed || !unplaced) return true;

    return failure_set(
        f, EXIT_FAILED,
        "%s runs in %s, as its relative dataDir shows, but no folder contains %s/myid of %s; create that "
        "file in the folder in which you start the server",
        placed->conf.path, placed->place.folder, unplaced->conf.data_dir, unplaced->conf.path);
}

bool conf_choose(struct conf_files *files, struct conf_search *found, const struct cluster *c, struct failure *f)
{
    struct conf_choice w = {.cluster = c, .found = found, .files = xcalloc(found->n, sizeof *w.files)};
    read_files(&w);
    bool ok = w.n ? choose_ids(&w, f) : check_all_valid(found, 1, f);
    const char *slip = NULL;
    for (size_t i = 0; i < w.n && !slip; i++) slip = w.files[i].conf.list_slip;
    ok = ok ? check_folders(&w, f) : conf_blame_slip(slip, f);

    *files = (struct conf_files){0};
    for (int id = 0; ok && id < SERVER_IDS; id++) {
        if (!w.by_id[id]) continue;
        files->ids[files->n] = id;
        const char *folder = file_of(&w, w.by_id[id])->place.folder;
        files->folders[files->n] = folder ? xstrdup(folder) : NULL;
        files->paths[files->n++] = stored_path(c, w.by_id[id]->path);
    }

    for (size_t i = 0; i < w.n; i++) member_file_free(&w.files[i]);
    free(w.files);
    return ok;
}
