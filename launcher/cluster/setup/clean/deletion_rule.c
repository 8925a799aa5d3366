/* Decides what a command may delete. Each doubt keeps the file.
 *
 * `down --clean` deletes the entries of the record (records/made.h), unless the user has adopted them. `remove` and
 * `lose-data` name their server, so they need less evidence: member_has_managed_data(). `reset` replaces
 * the data in any dataDir, except in the cluster's folder from which this one was copied. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/security/foreign_files.h"
#include "launcher/cluster/security/written_files.h"
#include "launcher/cluster/setup/clean/clean_private.h"
#include "launcher/system/inside.h"
#include "store/dir.h"
#include "store/server_files.h"

const struct made_entry run_entry = {MADE_FOLDER, "run"};

/* --- the entries of the record --- */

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

/* Returns the server that uses or has used a data folder, or NO_SERVER. */
static int user_of(const struct cleaning *w, const struct made_entry *e)
{
    for (size_t i = 0; i < w->last.n; i++) {
        const struct member *m = &w->last.members[i];
        if (!m->data_dir) continue;
        if (member_same_folder(m, e->name, m->data_dir) || member_same_folder(m, e->name, m->log_dir)) return m->id;
    }
    return file_name_matches("data/zoo#", e->name) ? (int)strtol(e->name + strlen("data/zoo"), NULL, 10) : NO_SERVER;
}

/* The user may have moved the data of another ensemble into a recorded folder. For DIR.previous, the move of the data
 * has decided that. */
static void spare_foreign_files(const struct cleaning *w, struct made_entry *e)
{
    if (e->kind != MADE_DATA || file_name_matches("*.previous", e->name)) return;
    if (made_has_foreign_files(&w->record, w->last.dir, e->name, user_of(w, e))) e->kind = MADE_FOLDER;
}

void cleaning_choose(struct cleaning *w)
{
    for (size_t i = 0; i < w->record.n; i++) spare_foreign_files(w, &w->record.entries[i]);
    for (size_t i = 0; i < w->last.n; i++)
        if (w->last.members[i].data_dir) pair_folders(w, &w->last.members[i]);

    w->targets = xcalloc(w->record.n + 1, sizeof *w->targets);
    for (size_t i = 0; i < w->record.n; i++) {
        const struct made_entry *e = &w->record.entries[i];
        if (e->kind == MADE_APACHE || e->kind == MADE_LOG) continue;
        if (e->kind == MADE_BY_USER || strcmp(e->name, run_entry.name) == 0 || is_adopted(w, e)) continue;
        w->targets[w->n++] = (struct target){e, cluster_path(&w->last, e->name)};
    }

    /* The record is deleted last, so that an interrupted command can be repeated. */
    if (w->record.exists) w->targets[w->n++] = (struct target){&run_entry, cluster_path(&w->last, run_entry.name)};
}

/* --- files that have no entry --- */

/* The names of the files that the launcher and its children write in run/, in a save and in security/kdc/. They apply
 * only in a folder that the record permits. The rows for logs/, saves/ and security/ serve records of format 1, which
 * lack these files.
 *
 * The patterns are those of file_name_matches(), separated by blanks. A final '/' marks a folder. */
static const struct {
    const char *folder, *names;
} launcher_files[] = {
    {"logs", "zoo#.log supervisor.log traffic.log kdc.log"},

    {"run", "supervisor.pid up.lock control.sock pids owner made members topology.json attached.json zoo#.started"},
    {"run", "events.db events.db-wal events.db-shm events.db-journal hosts headless ui.json relayed"},
    {"run", "conf-files ledger working-folders reset replaced.json replaced.#.json requests requests.# output service"},
    {"run", "failures report.html report.jsonl scenario.sh verbs.sh test.json why.txt"},
    {"run", "protocol clocks/ confs/ usage/"},
    {"run/clocks", "zoo# kdc wallclock.so"},
    {"run/confs", "zoo#*.cfg zoo#*.cfg.bak zoo#*.cfg.tmp zoo#*.cfg.dynamic*"},
    {"run/usage", "#*.counts #*.uncounted #*.report #*.report.part *.mark *.mark.# awaited"},

    {"saves", "*/"},
    {"saves/*", "save.json snapshot.#.db snapshot.#.db.tmp"},

    {"security", AUTHORITY_FILES " " CERTIFICATE_FILES " " SASL_FILES " " KERBEROS_FILES " kdc/"},
    {"security", WRITTEN_FILES_LIST},
    {"security/kdc", "kdc.conf setup.log stash acl principal principal.ok principal.kadm5 principal.kadm5.lock"},
};

/* An interrupted write leaves NAME.new. */
static bool is_among(const char *patterns, const char *name)
{
    bool is = false;
    while (*patterns && !is) {
        int len = (int)strcspn(patterns, " ");
        char *pattern = xasprintf("%.*s", len, patterns), *draft = xasprintf("%s.new", pattern);
        is = file_name_matches(pattern, name) || file_name_matches(draft, name);
        free(pattern);
        free(draft);
        patterns += len + strspn(patterns + len, " ");
    }
    return is;
}

bool is_launcher_file(const char *folder, const char *name, bool is_folder)
{
    bool is = false;
    char *marked = xasprintf("%s%s", name, is_folder ? "/" : "");
    for (size_t i = 0; i < sizeof launcher_files / sizeof *launcher_files && !is; i++)
        is = file_name_matches(launcher_files[i].folder, folder) && is_among(launcher_files[i].names, marked);
    free(marked);
    return is;
}

/* --- the original of a copied cluster --- */

/* Returns the nearest origin of the record above an absolute path, or NULL. Takes ownership of the path. */
static char *origin_above(const struct made_record *record, const char *dir, char *path)
{
    for (char *slash; (slash = strrchr(path, '/')) && slash > path;) {
        *slash = '\0';
        if (dir_same(path, dir)) break;
        if (made_comes_from(record, path)) return path;
    }
    free(path);
    return NULL;
}

/* Returns the origin of the record that contains this data folder, or NULL. The caller frees it. */
static char *original_of_data(const struct made_record *record, const char *dir, const char *folder)
{
    char *data = xasprintf("%s/" VERSION_2, folder), *resolved = path_resolved(dir, data);
    bool is_outside = resolved && *resolved == '/';
    char *original = is_outside ? origin_above(record, dir, xstrdup(resolved)) : NULL;

    /* The original can have its data behind a link. */
    bool is_plain_absolute = *data == '/' && !strstr(data, "/../");
    if (is_outside && !original && is_plain_absolute) original = origin_above(record, dir, xstrdup(data));
    free(resolved);
    free(data);
    return original;
}

static bool check_folder(const struct made_record *record, const struct cluster *c, const struct member *m,
                         const char *folder, struct failure *f)
{
    char *original = original_of_data(record, c->dir, folder);
    if (!original) return true;

    failure_set(
        f, EXIT_REFUSED,
        "zoo%d has its data in %s, which belongs to %s. This cluster was copied or moved from there, so it deletes no "
        "data there; change dataDir and dataLogDir in your configurations to folders of this cluster",
        m->id, folder, original);
    free(original);
    return false;
}

bool check_not_in_original(const struct made_record *record, const struct cluster *c, struct failure *f)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (!m->data_dir || m->membership == MEMBER_GONE) continue;
        if (!check_folder(record, c, m, m->data_dir, f)) return false;
        if (!check_folder(record, c, m, m->log_dir, f)) return false;
    }
    return true;
}

bool cluster_check_replaceable(const struct cluster *c, struct failure *f)
{
    struct made_record record = made_read(c->dir);
    bool ok = check_not_in_original(&record, c, f);
    made_free(&record);
    return ok;
}

void cluster_warn_of_original(struct cluster *c)
{
    struct made_record record = made_read(c->dir);
    for (size_t i = 0; i < c->n && record.n_origins > 0; i++) {
        const struct member *m = &c->members[i];
        const char *folders[] = {m->data_dir, m->log_dir};
        char *original = NULL;
        for (size_t k = 0; k < 2 && !original; k++) {
            original = original_of_data(&record, c->dir, folders[k]);
            if (!original) continue;
            cluster_add_notice(
                c, xasprintf("warning: zoo%d writes to %s, which belongs to %s. This cluster was copied or moved from "
                             "there; to separate them, change dataDir and dataLogDir in your configurations",
                             m->id, folders[k], original));
        }
        free(original);
    }
    made_free(&record);
}
