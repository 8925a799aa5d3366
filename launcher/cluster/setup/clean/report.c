/* Lists the files that `down --clean` deletes and keeps. */
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/clean/clean_private.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/inside.h"
#include "store/dir.h"
#include "store/server_files.h"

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

/* --- deleted files --- */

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

json_t *cleaning_list_targets(const struct cleaning *w)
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

void cleaning_report_edits(struct cleaning *w, json_t *notes)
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

/* --- kept files --- */

static bool has_data(const struct cleaning *w, const char *name)
{
    char *path = cluster_path(&w->last, name);
    bool has = server_files_exist(path, FILES_DATA | FILES_APACHE);
    free(path);
    return has;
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
        char *name = xasprintf("%s/%s", folder->entry->name, files.names[i]);
        if (!is_target(w, name)) {
            add_kept(w, name, kept);
            keeps_data |= has_data(w, name);
        }
        free(name);
    }
    folder_list_free(&files);
    return keeps_data;
}

/* Lists the files of a member that remain. Returns true if it has data. */
static bool add_member(const struct cleaning *w, const struct member *m, json_t *kept)
{
    bool keeps_data = has_data(w, m->data_dir) || has_data(w, m->log_dir);
    if (keeps_data) {
        add_if_kept(w, m->data_dir, kept);
        add_if_kept(w, m->log_dir, kept);
    }

    char *messages = cluster_path(&w->last, m->log);
    if (access(messages, F_OK) == 0) add_kept(w, m->log, kept);

    free(messages);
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
        if (has_data(w, t->path)) {
            add_kept(w, t->entry->name, kept);
            keeps_data = true;
        } else if (strcmp(t->entry->name, OWN_CONFS) != 0) {
            keeps_data |= add_remains(w, t, kept);
        }
    }

    if (report->keeps_data) *report->keeps_data = keeps_data;
    if (keeps_data)
        add_once(report->notes, "data are kept unless pseudo-cluster can prove that it created them: their folder or "
                                "myid is yours, was replaced or copied, or is outside the cluster's folder");
}

/* --- the command that deletes kept data --- */

static bool is_usual_data_dir(const char *name)
{
    return file_name_matches("data/zoo#", name) || file_name_matches("data/zoo#.imported", name);
}

static void add_to_removal(const struct cleaning *w, const char *name, struct advice *removal)
{
    bool is_short = dir_same(w->last.dir, ".") && *name != '-';
    char *path = is_short ? xstrdup(name) : cluster_path(&w->last, name);
    if (!removal->commands) *removal = advice_new("rm", "-r");
    advice_add(removal, "%s", path);
    free(path);
}

static bool is_inner_data(const char *name)
{
    return (server_inner_file_kind(name) & (FILES_DATA | FILES_SCRATCH | FILES_DRAFT)) != 0;
}

/* Adds zkserver's data in a folder, but no file of Apache ZooKeeper or of the user. A folder with the launcher's name
 * for a dataDir is added as a whole if possible, so that the next `up` creates and records it. */
static void advise_folder(const struct cleaning *w, const char *name, struct advice *removal)
{
    struct stat st;
    char *path = cluster_path(&w->last, name), *inner_path = xasprintf("%s/" VERSION_2, path);
    struct folder_list files = folder_list(path), inner = folder_list(inner_path);
    bool is_inner_whole = true;
    for (size_t i = 0; i < inner.n; i++) is_inner_whole &= is_inner_data(inner.names[i]);

    bool is_whole = is_inner_whole && is_usual_data_dir(name) && lstat(path, &st) == 0 && S_ISDIR(st.st_mode);
    for (size_t i = 0; i < files.n; i++) is_whole &= server_file_kind(files.names[i]) != 0;
    if (is_whole) add_to_removal(w, name, removal);

    unsigned kinds = is_inner_whole ? FILES_DATA | FILES_FOLDER : FILES_DATA;
    for (size_t i = 0; i < files.n && !is_whole; i++) {
        char *file = xasprintf("%s/%s", name, files.names[i]);
        if (server_file_kind(files.names[i]) & kinds) add_to_removal(w, file, removal);
        free(file);
    }
    for (size_t i = 0; i < inner.n && !is_inner_whole; i++) {
        char *file = xasprintf("%s/" VERSION_2 "/%s", name, inner.names[i]);
        if (is_inner_data(inner.names[i])) add_to_removal(w, file, removal);
        free(file);
    }

    folder_list_free(&inner);
    free(inner_path);
    folder_list_free(&files);
    free(path);
}

/* Returns true if a later `up` would serve the data in this kept folder. */
static bool is_served(const struct cleaning *w, const char *name)
{
    bool is = is_usual_data_dir(name) && has_data(w, name);
    for (size_t i = 0; i < w->last.n && !is; i++) {
        const struct member *m = &w->last.members[i];
        if (!m->data_dir) continue;
        bool is_its = member_same_folder(m, name, m->data_dir) || member_same_folder(m, name, m->log_dir);
        is = is_its && (has_data(w, m->data_dir) || has_data(w, m->log_dir));
    }
    return is;
}

static void advise_removal(const struct cleaning *w, const struct clean_report *report)
{
    for (size_t i = 0; i < json_array_size(report->kept); i++) {
        const char *name = json_string_value(json_array_get(report->kept, i));
        if (!is_served(w, name)) continue;
        advise_folder(w, name, report->removal);

        char *path = cluster_path(&w->last, name);
        if (server_files_exist(path, FILES_APACHE))
            add_once(report->notes,
                     "the files of Apache ZooKeeper in version-2 stay, because they may be your originals. With "
                     "--engine apache, `up` serves them until you delete them");
        free(path);
    }
}

void cleaning_report(const struct cleaning *w, const json_t *targets, const struct clean_report *report)
{
    for (size_t i = 0; i < json_array_size(targets); i++) {
        json_t *name = json_array_get(targets, i);
        if (was_cleaned(w, json_string_value(name))) json_array_append(report->deleted, name);
    }
    list_kept(w, report);

    if (w->in_original.text)
        add_once(report->notes, w->in_original.text);
    else if (report->removal)
        advise_removal(w, report);
    if (w->warning) add_once(report->notes, w->warning);
}
