/* Deletes the files of one member or of a whole cluster. The user may have put other files into a recorded folder, so a
 * folder is removed only if it is empty afterwards. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/clean/clean_private.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"
#include "store/dir.h"
#include "store/server_files.h"

/* --- one member --- */

bool member_drop_data(const struct cluster *c, const struct member *m, struct failure *f)
{
    if (!member_has_managed_data(m)) return true;
    if (!data_folders_empty(m->data_dir, m->log_dir, f)) return false;
    start_record_emptied(c, m->id);

    if (server_files_delete(m->data_dir, FILES_QUARANTINED, &f->text) != 0) return false;
    return server_files_delete(m->log_dir, FILES_QUARANTINED, &f->text) == 0;
}

void member_drop_confs(const struct cluster *c, const struct member *m)
{
    if (conf_is_in_copies(m->cfg) || !cluster_has_users_conf(c, m->id)) {
        unlink(m->cfg);
        conf_drop_lists(m->cfg);
    }
    if (m->run_cfg) unlink(m->run_cfg);
    if (m->run_cfg) conf_drop_lists(m->run_cfg);
    security_drop(m);
}

/* Removes the folders and the myid of a member without data, if the launcher has created them. */
static void drop_folders(const struct member *m)
{
    struct made_record record = made_read(".");
    bool owns_data = made_is(&record, ".", MADE_DATA, m->data_dir);
    bool owns_log = made_is(&record, ".", MADE_DATA, m->log_dir);

    char *myid = xasprintf("%s/myid", m->data_dir);
    if (made_find(&record, ".", myid)) unlink(myid);
    free(myid);

    /* Each folder can be the parent of the other. */
    for (int round = 0; round < 2; round++) {
        if (owns_data) rmdir(m->data_dir);
        if (owns_log) rmdir(m->log_dir);
    }

    /* A folder remains if it contains files of the user. A new entry shows that no myid is missing. */
    if (owns_data && access(m->data_dir, F_OK) == 0) made_note(".", MADE_DATA, m->data_dir);
    made_free(&record);
}

bool member_drop_files(const struct cluster *c, const struct member *m, bool keep_data, struct failure *f)
{
    member_drop_confs(c, m);
    if (keep_data || !member_has_managed_data(m)) return true;

    if (!data_folders_empty(m->data_dir, m->log_dir, f)) return false;
    start_record_emptied(c, m->id);
    drop_folders(m);
    return true;
}

bool clean_leaving(const struct cluster *c, const struct plan *p, struct failure *f)
{
    return !p->leaving.cfg || member_drop_files(c, &p->leaving, p->leaving_keeps_data, f);
}

void clean_unused_confs(const struct cluster *c, const struct plan *p)
{
    /* made_has_foreign_files() would take these files for evidence. */
    for (size_t i = 0; i < c->n; i++) {
        char *path = xasprintf(APACHE_RUN_CONF, c->members[i].id);
        if (c->members[i].engine != ENGINE_APACHE) unlink(path);
        free(path);
    }

    for (int id = 0; id < SERVER_IDS; id++) {
        if (!plan_drops_conf(p, c, id)) continue;
        char *path = xasprintf("%s/zoo%d.cfg", p->dir, id);
        unlink(path);
        free(path);
    }
}

/* --- the launcher's files in a folder --- */

static bool clean_entry(const char *dir, const char *folder, const char *name, struct failure *f)
{
    struct stat st;
    char *inside = xasprintf("%s/%s", folder, name), *path = xasprintf("%s/%s", dir, inside);
    bool ok = true;
    if (lstat(path, &st) == 0 && is_launcher_file(folder, name, S_ISDIR(st.st_mode)))
        ok = S_ISDIR(st.st_mode) ? clean_folder(dir, inside, f) : dir_remove(path, &f->text) == 0;
    free(inside);
    free(path);
    return ok;
}

bool clean_folder(const char *dir, const char *folder, struct failure *f)
{
    struct stat st;
    struct folder_list list = {0};
    char *path = xasprintf("%s/%s", dir, folder);
    bool is_folder = lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
    bool ok = !is_folder || dir_list(path, &list, &f->text) == 0;

    for (size_t i = 0; i < list.n && ok; i++) ok = clean_entry(dir, folder, list.names[i], f);
    rmdir(path); /* fails if the folder contains a file of the user */
    folder_list_free(&list);
    free(path);
    return ok;
}

/* --- down --clean --- */

/* Locks each folder in which a file is deleted. A running member also needs its configuration and its certificates. */
static bool lock_folders(const struct cleaning *w, struct data_locks *locks, struct failure *f)
{
    bool ok = true;
    for (size_t i = 0; i < w->last.n && ok; i++) {
        if (!w->last.members[i].data_dir) continue;
        char *path = cluster_path(&w->last, w->last.members[i].data_dir);
        ok = data_locks_take(locks, path, f);
        free(path);
    }

    cleaning_each(t, w) {
        char *parent = dir_parent(t->path);
        if (ok) ok = data_locks_take(locks, made_is_folder(t->entry) ? t->path : parent, f);
        free(parent);
    }
    return ok;
}

static bool delete_data(const struct cleaning *w, struct failure *f)
{
    cleaning_each(t, w) {
        /* myid has an entry of its own, unless an earlier release has moved it to DIR.previous. */
        unsigned kinds = file_name_matches("*.previous", t->entry->name) ? FILES_ALL : FILES_ALL & ~FILES_ID;
        if (t->entry->kind == MADE_DATA && server_files_delete(t->path, kinds, &f->text) != 0) return false;
    }
    return true;
}

/* Many programs write into run/, so the files in it are deleted by their names. */
static bool delete_run(const struct cleaning *w, const char *path, struct failure *f)
{
    bool ok = true;
    struct folder_list files = folder_list(path);
    for (size_t i = 0; i < files.n && ok; i++) {
        char *name = xasprintf("%s/%s", run_entry.name, files.names[i]);
        if (!made_is(&w->record, w->last.dir, MADE_BY_USER, name))
            ok = clean_entry(w->last.dir, run_entry.name, files.names[i], f);
        free(name);
    }
    folder_list_free(&files);
    return ok;
}

static bool delete_files(const struct cleaning *w, struct failure *f)
{
    cleaning_each(t, w) {
        const struct made_entry *e = t->entry;
        bool ok = true;
        if (e == &run_entry)
            ok = delete_run(w, t->path, f);
        else if (e->kind == MADE_FILLED)
            ok = clean_folder(w->last.dir, e->name, f);
        else if (!made_is_folder(e))
            ok = dir_remove(t->path, &f->text) == 0;
        if (!ok) return false;

        if (file_name_matches("*.cfg", e->name)) conf_drop_lists(t->path);
    }
    return true;
}

/* rmdir() fails if a folder contains a file of the user. */
static void remove_empty_folders(const struct cleaning *w, bool is_state_folder)
{
    bool is_users_run = made_is(&w->record, w->last.dir, MADE_BY_USER, run_entry.name);
    for (bool has_removed = true; has_removed;) {
        has_removed = false;
        cleaning_each(t, w)
            if (t->entry != &run_entry || !is_users_run) has_removed |= rmdir(t->path) == 0;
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

/* Records the folders that remain because of the user's files. Otherwise the next `down --clean` would take them for
 * folders of the user, and keep the data of the next cluster. */
static void note_remaining(const struct cleaning *w)
{
    cleaning_each(t, w) {
        const struct made_entry *e = t->entry;
        bool needs_note = e != &run_entry && strcmp(e->name, OWN_CONFS) != 0;
        if (!needs_note || access(t->path, F_OK) != 0) continue;
        made_open(w->last.dir);
        made_note_again(w->last.dir, &(struct made_entry){e->kind == MADE_DATA ? MADE_DATA : MADE_FOLDER, e->name});
    }

    /* The configurations still lead into the original, which a later `reset` must not empty. */
    if (w->in_original.text) {
        made_open(w->last.dir);
        made_note_origins(w->last.dir, &w->record);
    }

    /* These folders have no entry, so the next record would list them as the user's. */
    static const char *const in_run[] = {"run/clocks", "run/usage"};
    for (size_t i = 0; w->record.exists && i < sizeof in_run / sizeof *in_run; i++) {
        char *path = cluster_path(&w->last, in_run[i]);
        if (access(path, F_OK) == 0 && !made_is(&w->record, w->last.dir, MADE_BY_USER, path)) {
            made_open(w->last.dir);
            made_note(w->last.dir, MADE_FOLDER, path);
        }
        free(path);
    }
}

static void cleaning_free(struct cleaning *w)
{
    cleaning_each(t, w) free(t->path);
    free(w->targets);
    free(w->warning);
    failure_clear(&w->in_original);
    json_decref(w->kept_paths);
    made_free(&w->record);
    conf_files_free(&w->files);
    cluster_free(&w->last);
}

static bool delete_targets(struct cleaning *w, const struct cluster *c, json_t *notes, struct failure *f)
{
    /* The version of a restored list depends on the data that remain. */
    if (!delete_data(w, f)) return false;
    if (!restore_lists(c, notes, f)) return false;

    /* Both notes need files in run/. */
    cleaning_report_edits(w, notes);
    w->warning = empty_servers_warning(c);
    return delete_files(w, f);
}

bool cluster_clean(const struct cluster *c, const struct clean_report *report, struct failure *f)
{
    /* The supervisor of a simultaneous `up` must not lose its files. */
    char *lock_path = cluster_path(c, LOCK_PATH);
    int lock = open(lock_path, O_RDWR | O_CLOEXEC);
    free(lock_path);
    if (lock >= 0 && flock(lock, LOCK_SH | LOCK_NB) != 0 && errno == EWOULDBLOCK) {
        close(lock);
        return failure_set(f, EXIT_FAILED,
                           "nothing was deleted, because another command has started the cluster in %s in the meantime",
                           c->dir);
    }

    /* The configurations name the data folders, so they are read first. */
    struct cleaning w = {.last = {.dir = xstrdup(c->dir), .call = xstrdup(c->call)},
                         .files = conf_files_of(c),
                         .record = made_read(c->dir),
                         .kept_paths = json_object()};
    char *unknown = NULL;
    cluster_read_members(&w.last, &unknown);
    free(unknown);
    cleaning_choose(&w);
    check_not_in_original(&w.record, &w.last, &w.in_original);
    json_t *targets = cleaning_list_targets(&w);

    struct data_locks locks = {0};
    bool ok = lock_folders(&w, &locks, f);
    if (ok) ok = delete_targets(&w, c, report->notes, f);
    data_locks_release(&locks);
    if (lock >= 0) close(lock);

    if (ok) {
        remove_empty_folders(&w, c->made);
        cleaning_report(&w, targets, report);
        note_remaining(&w);
    }
    json_decref(targets);
    cleaning_free(&w);
    return ok;
}
