/* Deletes the files that the launcher and its servers have created in a cluster's folder.
 *
 * The user may have put other files into a recorded folder. So a folder is removed only if it is empty afterwards. */
#include "launcher/cluster/setup/clean/clean.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/own_files.h"
#include "launcher/cluster/setup/own_lists.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/settings.h"
#include "launcher/system/inside.h"
#include "launcher/terminal/event_line.h"
#include "store/dir.h"
#include "store/server_files.h"

/* A recorded file or folder that is to be deleted. */
struct target {
    const struct made_entry *entry;
    char *path; /* absolute */
};

struct cleaning {
    struct cluster last; /* has the members of the last start */
    struct conf_files files;
    struct made_record record;
    struct target *targets;
    size_t n;
    json_t *kept_paths; /* its keys are the resolved paths that the report lists as kept */
};

#define cleaning_each(t, w) for (const struct target *t = (w)->targets; t < (w)->targets + (w)->n; t++)

/* This folder contains the record, so it has no entry itself. */
static const struct made_entry run_entry = {MADE_FOLDER, "run"};

static bool has_data(const char *path)
{
    return server_files_exist(path, FILES_DATA | FILES_APACHE);
}

/* --- choosing --- */

/* A log is useless without its snapshots, so a member keeps both folders or none. */
static void pair_folders(struct cleaning *w, const struct member *m)
{
    struct made_entry *data = made_find(&w->record, w->last.dir, m->data_dir);
    struct made_entry *log = made_find(&w->record, w->last.dir, m->log_dir);
    bool has_own_data = data && data->kind == MADE_DATA;

    /* A record of format 1 does not distinguish a dataLogDir from other folders. */
    if (has_own_data && log && log->kind == MADE_FILLED) log->kind = MADE_DATA;

    bool has_own_log = log && log->kind == MADE_DATA;
    char *data_path = cluster_path(&w->last, m->data_dir), *log_path = cluster_path(&w->last, m->log_dir);
    if (has_own_data && !has_own_log && access(log_path, F_OK) == 0) data->kind = MADE_FOLDER;
    if (has_own_log && !has_own_data && access(data_path, F_OK) == 0) log->kind = MADE_FOLDER;
    free(data_path);
    free(log_path);
}

/* Returns true for a configuration that the user has taken over by removing its first line, and for its folder. */
static bool is_taken_over(const struct cluster *c, const char *name)
{
    bool is_folder = strcmp(name, OWN_CONFS) == 0;
    if (!is_folder && !file_name_matches(OWN_CONFS "/zoo#.cfg", name)) return false;

    bool ours = true;
    char *confs = cluster_path(c, OWN_CONFS);
    if (!is_folder) conf_exists(confs, (int)strtol(name + strlen(OWN_CONFS "/zoo"), NULL, 10), &ours);
    for (int id = 0; is_folder && ours && id < SERVER_IDS; id++) conf_exists(confs, id, &ours);
    free(confs);
    return !ours;
}

/* Returns true for the myid of data that remain. */
static bool is_needed_myid(const struct cleaning *w, const char *name)
{
    if (strcmp(name, "myid") != 0 && !file_name_matches("*/myid", name)) return false;

    char *path = cluster_path(&w->last, name), *folder = dir_parent(path);
    bool remain = !made_is(&w->record, w->last.dir, MADE_DATA, folder);
    bool is_needed = remain && server_files_exist(folder, FILES_DATA | FILES_APACHE | FILES_FOLDER);
    free(folder);
    free(path);
    return is_needed;
}

/* Returns true if a recorded file has become part of the user's ensemble. */
static bool is_adopted(const struct cleaning *w, const struct made_entry *e)
{
    for (size_t i = 0; i < w->files.n; i++)
        if (made_find(&w->record, w->last.dir, w->files.paths[i]) == e) return true;

    /* A list of members is deleted with its configuration, or stays with it. */
    bool is_list = file_name_matches("*.dynamic.#", e->name);
    return is_list || is_taken_over(&w->last, e->name) || is_needed_myid(w, e->name);
}

static void choose(struct cleaning *w)
{
    for (size_t i = 0; i < w->last.n; i++)
        if (w->last.members[i].data_dir) pair_folders(w, &w->last.members[i]);

    w->targets = xcalloc(w->record.n + 1, sizeof *w->targets);
    for (size_t i = 0; i < w->record.n; i++) {
        const struct made_entry *e = &w->record.entries[i];
        if (e->kind == MADE_BY_USER || strcmp(e->name, run_entry.name) == 0 || is_adopted(w, e)) continue;
        w->targets[w->n++] = (struct target){e, cluster_path(&w->last, e->name)};
    }

    /* The record is deleted last, so that an interrupted command can be repeated. */
    if (w->record.exists) w->targets[w->n++] = (struct target){&run_entry, cluster_path(&w->last, run_entry.name)};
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

    cleaning_each(t, w) {
        char *parent = dir_parent(t->path);
        ok = ok && data_locks_take(locks, made_is_folder(t->entry) ? t->path : parent, why) == 0;
        free(parent);
    }
    return ok;
}

static bool delete_data(const struct cleaning *w, char **why)
{
    cleaning_each(t, w) {
        /* myid has an entry of its own, unless an earlier release has moved it to DIR.previous. */
        unsigned kinds = file_name_matches("*.previous", t->entry->name) ? FILES_ALL : FILES_ALL & ~FILES_ID;
        if (t->entry->kind == MADE_DATA && server_files_delete(t->path, kinds, why) != 0) return false;
    }
    return true;
}

/* Many programs write into run/, so the files in it are deleted by their names. */
static int delete_run(const struct cleaning *w, const char *path, char **why)
{
    int rc = 0;
    struct folder_list files = folder_list(path);
    for (size_t i = 0; i < files.n && rc == 0; i++) {
        char *name = xasprintf("%s/%s", run_entry.name, files.names[i]);
        if (!made_is(&w->record, w->last.dir, MADE_BY_USER, name))
            rc = own_files_delete_entry(w->last.dir, run_entry.name, files.names[i], why);
        free(name);
    }
    folder_list_free(&files);
    return rc;
}

static bool delete_files(const struct cleaning *w, char **why)
{
    cleaning_each(t, w) {
        const struct made_entry *e = t->entry;
        int rc = 0;
        if (e == &run_entry)
            rc = delete_run(w, t->path, why);
        else if (e->kind == MADE_FILLED)
            rc = own_files_delete(w->last.dir, e->name, why);
        else if (!made_is_folder(e))
            rc = dir_remove(t->path, why);
        if (rc != 0) return false;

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

/* --- the report --- */

static void add_once(json_t *names, const char *name)
{
    json_t *text = word_json(name);
    bool is_new = true;
    for (size_t i = 0; i < json_array_size(names); i++) is_new &= !json_equal(json_array_get(names, i), text);
    if (is_new) json_array_append(names, text);
    json_decref(text);
}

static bool is_target(const struct cleaning *w, const char *name)
{
    cleaning_each(t, w)
        if (strcmp(t->entry->name, name) == 0) return true;
    return false;
}

static bool is_outermost(const struct cleaning *w, const char *name)
{
    bool is = true;
    char *parent = xstrdup(name);
    for (char *slash; is && (slash = strrchr(parent, '/'));) {
        *slash = '\0';
        is = !is_target(w, parent);
    }
    free(parent);
    return is;
}

/* Lists the saves that will be deleted. Returns false if there are none. */
static bool add_saves(const struct cleaning *w, const struct target *all, json_t *names)
{
    size_t before = json_array_size(names);
    struct folder_list saves = folder_list(all->path);
    for (size_t i = 0; i < saves.n; i++) {
        char *name = xasprintf("saves/%s", saves.names[i]), *path = cluster_path(&w->last, name);
        bool is_deleted = all->entry->kind == MADE_FILLED || is_target(w, name);
        if (is_deleted && server_files_exist(path, FILES_SNAPSHOT)) add_once(names, name);
        free(path);
        free(name);
    }
    folder_list_free(&saves);
    return json_array_size(names) > before;
}

/* Lists the outermost files and folders that will be cleaned. The saves are listed by name. */
static json_t *list_deleted(const struct cleaning *w)
{
    json_t *names = json_array();
    cleaning_each(t, w) {
        const char *name = t->entry->name;
        bool is_listed = strcmp(name, "saves") == 0 && add_saves(w, t, names);
        if (!is_listed && is_outermost(w, name)) add_once(names, name);
    }
    return names;
}

/* Returns true if a file or folder was deleted in the listed path. */
static bool was_cleaned(const struct cleaning *w, const char *name)
{
    if (!is_target(w, name)) return true;

    size_t len = strlen(name);
    cleaning_each(t, w) {
        const struct made_entry *e = t->entry;
        bool is_within = strncmp(e->name, name, len) == 0 && (!e->name[len] || e->name[len] == '/');
        if (is_within && (e == &run_entry || e->kind != MADE_FOLDER || access(t->path, F_OK) != 0)) return true;
    }
    return false;
}

/* Lists a path unless it is listed in another spelling. */
static void add_kept(const struct cleaning *w, const char *name, json_t *kept)
{
    char *resolved = path_resolved(w->last.dir, name);
    bool is_new = !resolved || !json_object_get(w->kept_paths, resolved);
    if (resolved) json_object_set_new_nocheck(w->kept_paths, resolved, json_null());
    if (is_new) add_once(kept, name);
    free(resolved);
}

static void add_if_kept(const struct cleaning *w, const char *name, json_t *kept)
{
    char *path = cluster_path(&w->last, name);
    struct folder_list files = folder_list(path);
    if (files.n > 0) add_kept(w, name, kept);
    folder_list_free(&files);
    free(path);
}

/* Lists the user's files in a folder that was cleaned. Returns true if one of them is a folder with data. */
static bool add_remains(const struct cleaning *w, const struct target *folder, json_t *kept)
{
    bool keeps_data = false;
    struct folder_list files = folder_list(folder->path);
    for (size_t i = 0; i < files.n; i++) {
        char *name = xasprintf("%s/%s", folder->entry->name, files.names[i]), *path = cluster_path(&w->last, name);
        if (!is_target(w, name)) {
            add_kept(w, name, kept);
            keeps_data |= has_data(path);
        }
        free(path);
        free(name);
    }
    folder_list_free(&files);
    return keeps_data;
}

/* Lists the files of a member that remain. Returns true if it has data. */
static bool add_member(const struct cleaning *w, const struct member *m, json_t *kept)
{
    char *data = cluster_path(&w->last, m->data_dir), *log = cluster_path(&w->last, m->log_dir);
    bool keeps_data = has_data(data) || has_data(log);
    if (keeps_data) {
        add_if_kept(w, m->data_dir, kept);
        add_if_kept(w, m->log_dir, kept);
    }

    char *messages = cluster_path(&w->last, m->log);
    if (access(messages, F_OK) == 0) add_kept(w, m->log, kept);

    free(messages);
    free(data);
    free(log);
    return keeps_data;
}

static void list_kept(const struct cleaning *w, const struct clean_report *report)
{
    json_t *kept = report->kept;
    add_if_kept(w, OWN_CONFS, kept);
    for (size_t i = 0; i < w->files.n; i++) add_kept(w, w->files.paths[i], kept);

    bool keeps_data = false;
    for (size_t i = 0; i < w->last.n; i++)
        if (w->last.members[i].data_dir) keeps_data |= add_member(w, &w->last.members[i], kept);
    if (!is_target(w, "saves")) add_if_kept(w, "saves", kept);

    cleaning_each(t, w) {
        if (has_data(t->path)) {
            add_kept(w, t->entry->name, kept);
            keeps_data = true;
        } else if (strcmp(t->entry->name, OWN_CONFS) != 0) {
            keeps_data |= add_remains(w, t, kept);
        }
    }

    if (keeps_data)
        add_once(report->notes, "data are kept unless pseudo-cluster can prove that it created them: their folder or "
                                "myid is yours, was replaced or copied, or is outside the cluster's folder");
}

/* Reports the user's edits in the generated configurations that will be deleted. */
static void add_edits(struct cleaning *w, json_t *notes)
{
    start_records_new(&w->last);
    for (size_t i = 0; i < w->last.n; i++) {
        const struct member *m = &w->last.members[i];
        const struct start_record *r = start_record_of(&w->last, m->id);
        if (!r->generated || !r->source || !is_target(w, r->source)) continue;

        char *path = cluster_path(&w->last, r->source), *text = conf_text(path);
        json_t *now = settings_parse(slice_str(text)), *keys = settings_edited(r->generated, now, PART_SETTINGS);
        json_t *servers = settings_edited(r->generated, now, PART_SERVERS);
        json_object_update(keys, servers);
        json_decref(servers);

        if (json_object_size(keys) > 0) {
            struct bytes b = {0};
            bytes_printf(&b, "the generated file %s was deleted with your edits: ", r->source);
            settings_put_edits(&b, keys, r->generated, now);
            char *note = bytes_text(&b);
            add_once(notes, note);
            free(note);
        }
        json_decref(keys);
        json_decref(now);
        free(text);
        free(path);
    }
}

static void cleaning_free(struct cleaning *w)
{
    cleaning_each(t, w) free(t->path);
    free(w->targets);
    json_decref(w->kept_paths);
    made_free(&w->record);
    conf_files_free(&w->files);
    cluster_free(&w->last);
}

bool cluster_clean(const struct cluster *c, const struct clean_report *report, char **why)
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
    struct cleaning w = {.last = {.dir = xstrdup(c->dir), .call = xstrdup(c->call)},
                         .files = conf_files_of(c),
                         .record = made_read(c->dir),
                         .kept_paths = json_object()};
    char *unknown = NULL;
    cluster_read_members(&w.last, &unknown);
    free(unknown);
    choose(&w);

    /* The version of a restored list depends on the data that remain. */
    struct data_locks locks = {0};
    json_t *names = list_deleted(&w);
    bool ok = lock_folders(&w, &locks, why) && delete_data(&w, why) && own_lists_restore(c, report->notes, why);

    /* Both notes need files in run/. */
    char *warning = ok ? own_lists_warning(c) : NULL;
    if (ok) add_edits(&w, report->notes);
    ok = ok && delete_files(&w, why);
    data_locks_release(&locks);
    if (lock >= 0) close(lock);

    if (ok) {
        remove_empty_folders(&w, c->made);
        for (size_t i = 0; i < json_array_size(names); i++) {
            json_t *name = json_array_get(names, i);
            if (was_cleaned(&w, json_string_value(name))) json_array_append(report->deleted, name);
        }
        list_kept(&w, report);
        note_remaining(&w);
    }
    if (warning) add_once(report->notes, warning);
    free(warning);
    json_decref(names);
    cleaning_free(&w);
    return ok;
}
