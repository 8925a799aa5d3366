/* Carries out `down --clean`: deletes the files that the launcher and its servers have created in a cluster's folder.
 *
 * MADE_LIST names the files and folders that the launcher has created. The user may have put other files into these
 * folders since. So files are deleted by name, and a folder is removed only if it is empty afterwards. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/own_files.h"
#include "launcher/cluster/setup/plan.h"
#include "store/dir.h"
#include "store/server_files.h"

/* An entry of MADE_LIST that exists. */
struct made {
    char *name, *path; /* relative to the cluster's folder, and absolute */
    bool is_folder;
};

struct cleaning {
    struct cluster last; /* has the members of the last start */
    struct conf_files files;
    struct made *made;
    size_t n_made;
    char **data; /* the absolute paths of the folders in which the files of a server are deleted */
    size_t n_data;
};

/* --- choosing --- */

/* Returns true for a configuration that the user has taken over by removing its first line, and for its folder. */
static bool is_taken_over(const struct cluster *c, const char *name)
{
    bool ours = true;
    char *confs = cluster_path(c, OWN_CONFS);
    for (int id = 1; id <= MEMBERS_MOST && ours; id++) {
        char cfg[32];
        snprintf(cfg, sizeof cfg, OWN_CONFS "/zoo%d.cfg", id);
        bool applies = strcmp(name, cfg) == 0 || strcmp(name, OWN_CONFS) == 0;
        if (applies && !conf_exists(confs, id, &ours)) ours = true;
    }
    free(confs);
    return !ours;
}

static void add_made(struct cleaning *w, const char *name)
{
    while (strncmp(name, "./", 2) == 0) name += 2;
    for (size_t i = 0; i < w->n_made; i++)
        if (strcmp(w->made[i].name, name) == 0) return;

    /* The user may have edited the list, and nothing outside the cluster's folder must be deleted. */
    bool is_inside = *name && *name != '/' && strcmp(name, ".") != 0 && !strstr(name, "..");
    if (!is_inside || is_taken_over(&w->last, name)) return;

    /* A generated configuration becomes the user's when the user gives it to `up`. */
    for (size_t i = 0; i < w->files.n; i++)
        if (strcmp(w->files.paths[i], name) == 0) return;

    /* The launcher creates no links, so a link is the user's replacement. */
    struct stat st;
    char *path = cluster_path(&w->last, name);
    if (lstat(path, &st) != 0 || S_ISLNK(st.st_mode)) {
        free(path);
        return;
    }
    w->made = xrealloc(w->made, (w->n_made + 1) * sizeof *w->made);
    w->made[w->n_made++] = (struct made){xstrdup(name), path, S_ISDIR(st.st_mode)};
}

static void read_made(struct cleaning *w)
{
    char *list = cluster_path(&w->last, MADE_LIST), line[PATH_MAX];
    FILE *f = fopen(list, "r");
    while (f && fgets(line, sizeof line, f)) {
        line[strcspn(line, "\n")] = '\0';
        add_made(w, line);
    }
    if (f) fclose(f);
    free(list);

    /* This folder contains the list. It comes last, so that an interrupted command can be repeated. */
    add_made(w, "run");
}

static bool is_below(const char *name, const char *folder)
{
    size_t len = strlen(folder);
    return strncmp(name, folder, len) == 0 && name[len] == '/';
}

/* Returns whether the launcher has created a folder or one of its parents, and no link leads elsewhere. */
static bool is_made_folder(const struct cleaning *w, const char *name)
{
    while (strncmp(name, "./", 2) == 0) name += 2;
    for (size_t i = 0; i < w->n_made; i++)
        if (strcmp(name, w->made[i].name) == 0 || is_below(name, w->made[i].name))
            return data_folder_is_inside(w->last.dir, name);
    return false;
}

static bool is_same_folder(const struct cleaning *w, const char *name, const char *path)
{
    char *own = cluster_path(&w->last, name);
    bool is_same = dir_same(own, path);
    free(own);
    return is_same;
}

/* Returns whether a folder belongs to a server that was not a member at the last start. */
static bool is_of_former_member(const struct cleaning *w, const struct made *folder)
{
    for (size_t i = 0; i < w->last.n; i++) {
        const struct member *m = &w->last.members[i];
        if (!m->data_dir) continue;
        if (is_same_folder(w, m->data_dir, folder->path) || is_same_folder(w, m->log_dir, folder->path)) return false;
    }
    bool has_usual_name = file_name_matches("data/zoo#", folder->name) || file_name_matches("*.previous", folder->name);
    return has_usual_name || server_files_exist(folder->path, FILES_PROCESS | FILES_LOCK);
}

static void add_data(struct cleaning *w, const char *name)
{
    w->data = xrealloc(w->data, (w->n_data + 1) * sizeof *w->data);
    w->data[w->n_data++] = cluster_path(&w->last, name);
}

static void choose_data(struct cleaning *w)
{
    /* A log is useless without its snapshots, so a member keeps both folders or none. */
    for (size_t i = 0; i < w->last.n; i++) {
        const struct member *m = &w->last.members[i];
        if (!m->data_dir || !is_made_folder(w, m->data_dir) || !is_made_folder(w, m->log_dir)) continue;
        add_data(w, m->data_dir);
        add_data(w, m->log_dir);
    }

    for (size_t i = 0; i < w->n_made; i++) {
        const struct made *e = &w->made[i];
        if (e->is_folder && is_made_folder(w, e->name) && is_of_former_member(w, e)) add_data(w, e->name);
    }
}

/* --- deleting --- */

/* Locks each folder in which a file is deleted. A running member also needs its configuration and its certificates. */
static bool lock_folders(const struct cleaning *w, struct data_locks *locks, char **why)
{
    bool ok = true;
    for (size_t i = 0; i < w->last.n && ok; i++) {
        if (!w->last.members[i].data_dir) continue;
        char *path = cluster_path(&w->last, w->last.members[i].data_dir);
        ok = data_locks_take(locks, path, why) == 0;
        free(path);
    }

    for (size_t i = 0; i < w->n_made && ok; i++) {
        char *parent = dir_parent(w->made[i].path);
        ok = data_locks_take(locks, w->made[i].is_folder ? w->made[i].path : parent, why) == 0;
        free(parent);
    }

    for (size_t i = 0; i < w->n_data && ok; i++) ok = data_locks_take(locks, w->data[i], why) == 0;
    return ok;
}

static bool delete_files(const struct cleaning *w, char **why)
{
    for (size_t i = 0; i < w->n_data; i++)
        if (server_files_delete(w->data[i], FILES_ALL, why) != 0) return false;

    for (size_t i = 0; i < w->n_made; i++) {
        const struct made *e = &w->made[i];
        int rc = e->is_folder ? own_files_delete(w->last.dir, e->name, why) : dir_remove(e->path, why);
        if (rc != 0) return false;
        if (file_name_matches("*.cfg", e->name)) conf_drop_lists(e->path);
    }
    return true;
}

/* rmdir() fails if a folder contains a file of the user. */
static void remove_empty_folders(const struct cleaning *w, bool is_state_folder)
{
    for (bool has_removed = true; has_removed;) {
        has_removed = false;
        for (size_t i = 0; i < w->n_data; i++) has_removed |= rmdir(w->data[i]) == 0;
        for (size_t i = 0; i < w->n_made; i++) has_removed |= rmdir(w->made[i].path) == 0;
    }
    if (!is_state_folder) return;

    static const char *const usual[] = {OWN_CONFS, "data", "logs"};
    for (size_t i = 0; i < sizeof usual / sizeof *usual; i++) {
        char *path = cluster_path(&w->last, usual[i]);
        rmdir(path);
        free(path);
    }
    rmdir(w->last.dir);
}

/* --- the report --- */

static void add_once(json_t *names, const char *name)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        if (strcmp(json_string_value(json_array_get(names, i)), name) == 0) return;
    json_array_append_new(names, json_string(name));
}

static bool is_outermost(const struct cleaning *w, const struct made *e)
{
    for (size_t i = 0; i < w->n_made; i++)
        if (is_below(e->name, w->made[i].name)) return false;
    return true;
}

/* Lists the outermost files and folders that were cleaned. The saves are listed by name. */
static json_t *list_deleted(const struct cleaning *w)
{
    json_t *names = json_array();
    for (size_t i = 0; i < w->n_made; i++) {
        const struct made *e = &w->made[i];
        if (!is_outermost(w, e)) continue;

        struct folder_list saves = strcmp(e->name, "saves") == 0 ? folder_list(e->path) : (struct folder_list){0};
        if (saves.n == 0) add_once(names, e->name);
        for (size_t k = 0; k < saves.n; k++) {
            char *save = xasprintf("%s/%s", e->path, saves.names[k]);
            if (server_files_exist(save, FILES_SNAPSHOT))
                json_array_append_new(names, json_sprintf("saves/%s", saves.names[k]));
            free(save);
        }
        folder_list_free(&saves);
    }
    return names;
}

static void add_if_kept(const struct cleaning *w, const char *name, json_t *kept)
{
    char *path = cluster_path(&w->last, name);
    struct folder_list files = folder_list(path);
    if (files.n > 0) add_once(kept, name);
    folder_list_free(&files);
    free(path);
}

/* Lists the user's files in a folder that was cleaned. */
static void add_remains(const struct cleaning *w, const struct made *folder, json_t *kept)
{
    struct folder_list files = folder_list(folder->path);
    for (size_t i = 0; i < files.n; i++) {
        char *name = xasprintf("%s/%s", folder->name, files.names[i]);
        bool has_own_entry = false;
        for (size_t k = 0; k < w->n_made; k++) has_own_entry |= strcmp(w->made[k].name, name) == 0;
        if (!has_own_entry) add_once(kept, name);
        free(name);
    }
    folder_list_free(&files);
}

static bool has_data(const char *path)
{
    return server_files_exist(path, FILES_DATA | FILES_APACHE);
}

static void list_kept(const struct cleaning *w, json_t *kept)
{
    add_if_kept(w, OWN_CONFS, kept);
    for (size_t i = 0; i < w->files.n; i++) add_once(kept, w->files.paths[i]);
    for (size_t i = 0; i < w->last.n; i++) {
        const struct member *m = &w->last.members[i];
        if (!m->data_dir) continue;
        char *data = cluster_path(&w->last, m->data_dir), *log = cluster_path(&w->last, m->log_dir);
        if (has_data(data) || has_data(log)) {
            add_if_kept(w, m->data_dir, kept);
            add_if_kept(w, m->log_dir, kept);
        }
        free(data);
        free(log);
    }
    if (!is_made_folder(w, "saves")) add_if_kept(w, "saves", kept);

    for (size_t i = 0; i < w->n_made; i++) {
        const struct made *e = &w->made[i];
        if (has_data(e->path))
            add_once(kept, e->name);
        else if (strcmp(e->name, OWN_CONFS) != 0)
            add_remains(w, e, kept);
    }
}

/* Records the folders that remain because of the user's files. Otherwise the next `down --clean` would take them for
 * folders of the user, and keep the data of the next cluster. */
static void note_remaining(const struct cleaning *w)
{
    char *run = cluster_path(&w->last, "run");
    for (size_t i = 0; i < w->n_made; i++) {
        const struct made *e = &w->made[i];
        bool needs_note = strcmp(e->name, "run") != 0 && strcmp(e->name, OWN_CONFS) != 0;
        if (!needs_note || access(e->path, F_OK) != 0) continue;
        mkdir(run, 0700);
        cluster_note_made(&w->last, e->name);
    }
    free(run);
}

static void cleaning_free(struct cleaning *w)
{
    for (size_t i = 0; i < w->n_made; i++) {
        free(w->made[i].name);
        free(w->made[i].path);
    }
    for (size_t i = 0; i < w->n_data; i++) free(w->data[i]);
    free(w->made);
    free(w->data);
    conf_files_free(&w->files);
    cluster_free(&w->last);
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
    struct cleaning w = {.last = {.dir = xstrdup(c->dir), .call = xstrdup(c->call)}, .files = conf_files_of(c)};
    char *unknown = NULL;
    cluster_read_members(&w.last, &unknown);
    free(unknown);
    read_made(&w);
    choose_data(&w);

    struct data_locks locks = {0};
    json_t *names = list_deleted(&w);
    bool ok = lock_folders(&w, &locks, why) && delete_files(&w, why);
    data_locks_release(&locks);
    if (lock >= 0) close(lock);

    if (ok) {
        remove_empty_folders(&w, c->made);
        json_array_extend(deleted, names);
        list_kept(&w, kept);
        note_remaining(&w);
    }
    json_decref(names);
    cleaning_free(&w);
    return ok;
}
