/* Writes and reads the record of created files, and converts that of format 1. */
#include "launcher/cluster/setup/records/made.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/system/birth.h"
#include "launcher/system/inside.h"
#include "os/files/file.h"
#include "os/files/remedy.h"
#include "os/files/text.h"
#include "store/dir.h"
#include "store/server_files.h"

#define LINE_PREFIX "/2 "

/* This line has the identity of run/. If that identity has changed, the cluster's folder is a copy. */
#define HOME_PREFIX   LINE_PREFIX "home "
#define ORIGIN_PREFIX LINE_PREFIX "origin "

static const char *const kind_names[MADE_KINDS] = {
    [MADE_FOLDER] = "folder", [MADE_DATA] = "data",    [MADE_FILLED] = "filled", [MADE_FILE] = "file",
    [MADE_ONCE] = "once",     [MADE_BY_USER] = "user", [MADE_APACHE] = "apache", [MADE_LOG] = "log",
};

static char *path_of(const char *dir, const char *name)
{
    return *name == '/' ? xstrdup(name) : xasprintf("%s/%s", dir, name);
}

static bool exists(const char *dir, const char *name)
{
    struct stat st;
    char *path = path_of(dir, name);
    bool does = lstat(path, &st) == 0;
    free(path);
    return does;
}

/* The birth time comes first, because a file system gives the inode of a deleted folder to the next one. */
static int64_t identity_of(const char *dir, enum made_kind kind, const char *name)
{
    char *path = path_of(dir, name);
    if (kind == MADE_FILE) strrchr(path, '/')[1] = '\0';

    struct stat st;
    int64_t identity = birth_ns(path);
    if (!identity && lstat(path, &st) == 0) identity = (int64_t)st.st_ino;
    free(path);
    return identity;
}

static int64_t modified_of(const char *dir, const char *name)
{
    char *path = path_of(dir, name);
    int64_t at_ns = modified_ns(path);
    free(path);
    return at_ns;
}

/* Earlier releases can leave run/ without a record, but not without one of their locks. */
static bool has_cluster_files(const char *dir)
{
    return exists(dir, MADE_LIST) || exists(dir, "run/supervisor.pid") || exists(dir, "run/up.lock");
}

/* --- writing --- */

static void put_line(struct bytes *b, const char *dir, enum made_kind kind, const char *name)
{
    if (strchr(name, '\n')) return;
    bytes_printf(b, LINE_PREFIX "%s %" PRId64 ",%" PRId64 " %s\n", kind_names[kind], identity_of(dir, kind, name),
                 modified_of(dir, name), name);
}

static void put_home(struct bytes *b, const char *dir)
{
    char *real = realpath(dir, NULL);
    const char *path = real && !strchr(real, '\n') ? real : "";
    bytes_printf(b, HOME_PREFIX "%" PRId64 " %s\n", identity_of(dir, MADE_FOLDER, "run"), path);
    free(real);
}

static void put_origins(struct bytes *b, const struct made_record *r)
{
    for (size_t i = 0; i < r->n_origins; i++)
        bytes_printf(b, ORIGIN_PREFIX "%" PRId64 " %s\n", r->origins[i].identity, r->origins[i].path);
}

/* Frees the lines. One write() keeps them whole if several commands append at the same time. */
static void append(const char *dir, struct bytes *lines)
{
    char *path = xasprintf("%s/" MADE_LIST, dir);
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0666);
    if (fd >= 0) {
        ssize_t written = write(fd, lines->data, lines->len);
        (void)written;
        close(fd);
    }
    free(path);
    bytes_free(lines);
}

/* The launcher deletes its files in run/ by their names, so the record must list the files that were there before. */
static void put_users_files(struct bytes *b, const char *dir, const char *run)
{
    put_line(b, dir, MADE_BY_USER, "run");

    struct folder_list files = folder_list(run);
    for (size_t i = 0; i < files.n; i++) {
        char *name = xasprintf("run/%s", files.names[i]);
        put_line(b, dir, MADE_BY_USER, name);
        free(name);
    }
    folder_list_free(&files);
}

bool made_can_open(const char *dir, char **why)
{
    /* Other names in run/ are specific to the launcher, or are used only in temporary folders. */
    static const char *const names[] = {"run/pids",     "run/members",  "run/owner",  "run/hosts",
                                        "run/headless", "run/protocol", "run/ledger", "run/reset"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        /* In this order, a file of a concurrent `up` is never taken for the user's. */
        if (!exists(dir, names[i]) || has_cluster_files(dir)) continue;
        *why =
            xasprintf("a cluster in %s would replace your %s; move it, or give the cluster its own folder with -C DIR",
                      dir, names[i]);
        return false;
    }
    return true;
}

void made_open(const char *dir)
{
    char *run = xasprintf("%s/run", dir);
    bool is_new = mkdir(run, 0700) == 0;
    if (is_new || !has_cluster_files(dir)) {
        struct bytes lines = {0};
        put_home(&lines, dir);
        if (!is_new) put_users_files(&lines, dir, run);
        append(dir, &lines);
    }
    free(run);
}

bool made_covers(const char *dir, const char *path)
{
    if (strstr(path, "..")) {
        char *name = path_inside(dir, path);
        bool is_inside = name != NULL;
        free(name);
        return is_inside;
    }

    bool begins_inside = *path != '/';
    char *start = xstrdup(path);
    for (char *slash = start + strlen(start); slash > start && !begins_inside; slash = strrchr(start, '/')) {
        *slash = '\0';
        char *name = path_inside(dir, start);
        begins_inside = name != NULL;
        free(name);
    }
    free(start);
    return begins_inside;
}

void made_note_again(const char *dir, const struct made_entry *e)
{
    struct bytes line = {0};
    put_line(&line, dir, e->kind, e->name);
    append(dir, &line);
}

void made_note_origins(const char *dir, const struct made_record *earlier)
{
    struct bytes lines = {0};
    put_origins(&lines, earlier);
    append(dir, &lines);
}

void made_note(const char *dir, enum made_kind kind, const char *path)
{
    bool is_for_outside = kind == MADE_FOLDER || kind == MADE_DATA || kind == MADE_ONCE || kind == MADE_LOG;
    bool may_be_outside = is_for_outside && made_covers(dir, path);
    struct made_entry e = {kind, may_be_outside ? path_resolved(dir, path) : path_inside(dir, path)};
    if (e.name) made_note_again(dir, &e);
    free(e.name);
}

void made_note_apache(const char *dir, const char *folder)
{
    char *path = xasprintf("%s/" VERSION_2, folder);
    struct made_entry e = {MADE_APACHE, made_covers(dir, folder) ? path_resolved(dir, path) : NULL};
    if (e.name && exists(dir, e.name)) made_note_again(dir, &e);
    free(e.name);
    free(path);
}

void made_note_run(const char *dir, const struct member *m)
{
    if (m->engine != ENGINE_APACHE || !m->data_dir) return;
    made_note_apache(dir, m->data_dir);
    if (strcmp(m->data_dir, m->log_dir) != 0) made_note_apache(dir, m->log_dir);
}

void made_expect(const char *dir, const char *path)
{
    if (!exists(dir, path)) made_note(dir, MADE_FILE, path);
}

/* --- reading --- */

struct reading {
    const char *dir;
    json_t *lines; /* by name, the last line: [kind, identity, modified], or null for a line of format 1 */
    size_t n_lines;
    const struct member *planned; /* the argument of made_renew() */
    size_t n_planned;
    bool is_at_home, is_copy;
    struct made_origin *origins;
    size_t n_origins;
    int64_t written_ns; /* when format 1 was last written in this folder; 0 if that is unknown */
};

static void take_line_of_format_1(struct reading *r, char *name)
{
    while (strncmp(name, "./", 2) == 0) name += 2;
    for (size_t len = strlen(name); len > 0 && name[len - 1] == '/';) name[--len] = '\0';
    json_object_set_new_nocheck(r->lines, name, json_null());
}

/* Takes "IDENTITY PATH". The home line of an earlier release has no path. */
static void take_place(struct reading *r, const char *text, bool is_home)
{
    char *path;
    int64_t identity = strtoll(text, &path, 10);
    if (*path) path++;

    bool is_here = *path && dir_same(path, r->dir);
    if (is_home) {
        r->is_copy = identity != identity_of(r->dir, MADE_FOLDER, "run");
        r->is_at_home = is_here && !r->is_copy;
    }
    bool is_elsewhere = *path ? !is_here : r->is_copy || !is_home;
    if (!is_elsewhere) return;

    r->origins = xrealloc(r->origins, (r->n_origins + 1) * sizeof *r->origins);
    r->origins[r->n_origins++] = (struct made_origin){identity, xstrdup(path)};
}

static void take_line(struct reading *r, char *line)
{
    bool is_home = strncmp(line, HOME_PREFIX, strlen(HOME_PREFIX)) == 0;
    if (is_home || strncmp(line, ORIGIN_PREFIX, strlen(ORIGIN_PREFIX)) == 0) {
        take_place(r, line + strlen(is_home ? HOME_PREFIX : ORIGIN_PREFIX), is_home);
        return;
    }

    r->n_lines++;
    if (*line != '/') take_line_of_format_1(r, line);
    if (strncmp(line, LINE_PREFIX, strlen(LINE_PREFIX)) != 0) return;

    char *name = line + strlen(LINE_PREFIX);
    const char *kind_name = strsep(&name, " "), *identity = strsep(&name, " ");
    for (int kind = 0; name && kind < MADE_KINDS; kind++) {
        if (strcmp(kind_names[kind], kind_name) != 0) continue;

        /* The line of an earlier myid does not describe a new folder. */
        char *myid = xasprintf("%s/myid", name), *end;
        if (kind == MADE_DATA) json_object_del(r->lines, myid);
        free(myid);

        json_int_t number = strtoll(identity, &end, 10), modified = *end ? strtoll(end + 1, NULL, 10) : 0;
        json_object_set_new_nocheck(r->lines, name, json_pack("[iII]", kind, number, modified));
    }
}

static void read_lines(struct reading *r)
{
    struct bytes text = {0};
    struct stat st;
    char *path = xasprintf("%s/" MADE_LIST, r->dir);
    if (file_read(&text, path, FILE_ANY_SIZE) == 0 && stat(path, &st) == 0) {
        /* A copy can keep the time of the last change, but has a later birth. */
        int64_t written_ns = ((int64_t)st.st_mtime + 1) * 1000 * 1000 * 1000;
        if (birth_ns(path) < written_ns) r->written_ns = written_ns;
    }

    /* A last line without a newline is incomplete, and could name the parent of the created path. */
    char *all = bytes_text(&text), *line = all;
    for (char *end; (end = strchr(line, '\n')); line = end + 1) {
        *end = '\0';
        take_line(r, line);
    }
    free(all);
    free(path);
}

/* Returns true if format 1 shows that the launcher has created this folder as a dataDir. The launcher then wrote its
 * myid. A folder that it created as the parent of dataDirs can have received the user's data since. */
static bool was_data_dir(const struct reading *r, const char *folder)
{
    size_t len = strlen(folder);
    bool has_myid = false, is_parent = false;
    for (void *at = json_object_iter(r->lines); at; at = json_object_iter_next(r->lines, at)) {
        const char *name = json_object_iter_key(at);
        if (strncmp(name, folder, len) != 0) continue;
        has_myid |= strcmp(name + len, "/myid") == 0;
        is_parent |= file_name_matches("/*/myid", name + len);
    }
    return has_myid && !is_parent && json_object_get(r->lines, folder);
}

/* Returns the kind for a line of format 1, or MADE_KINDS if the user may have created the path. */
static enum made_kind kind_in_format_1(const struct reading *r, const char *name, const char *path, bool is_folder)
{
    if (!is_folder && file_name_matches("*/myid", name)) {
        bool is_unchanged = r->written_ns && birth_ns(path) <= r->written_ns && modified_ns(path) <= r->written_ns;
        return is_unchanged ? MADE_ONCE : MADE_KINDS;
    }
    if (!is_folder) {
        char *parent = dir_parent(path);
        bool is_in_new_folder = r->written_ns && birth_ns(parent) > r->written_ns;
        free(parent);
        return is_in_new_folder ? MADE_KINDS : MADE_FILE;
    }
    if (r->written_ns && birth_ns(path) > r->written_ns) return MADE_KINDS;

    /* DIR.previous contains the former data of DIR, so it has the same owner. */
    char *origin = xstrdup(name);
    if (file_name_matches("*.previous", origin)) *strrchr(origin, '.') = '\0';
    bool is_data = was_data_dir(r, origin);
    free(origin);
    if (!is_data) return MADE_FILLED;
    return r->written_ns ? MADE_DATA : MADE_FOLDER;
}

/* Returns true if the path is the one that the line has recorded, or its unchanged copy. */
static bool is_recorded(const struct reading *r, const struct made_entry *e, const json_t *line)
{
    bool is_unmodified = json_integer_value(json_array_get(line, 2)) == modified_of(r->dir, e->name);
    if (e->kind == MADE_ONCE && !is_unmodified) return false;
    if (!r->is_copy) return json_integer_value(json_array_get(line, 1)) == identity_of(r->dir, e->kind, e->name);

    /* A path outside belongs to the original cluster. has_own_data() examines the data folders. */
    bool is_save = e->kind == MADE_FILLED && file_name_matches("saves*", e->name);
    return *e->name != '/' && (!is_save || is_unmodified);
}

/* Returns the kind of a line, or MADE_KINDS if its path is not the one that was recorded. */
static enum made_kind valid_kind(const struct reading *r, const char *name, const json_t *line)
{
    /* The name was resolved when it was recorded, so a link on the way is the user's replacement. */
    struct stat st;
    char *resolved = path_resolved(r->dir, name), *path = path_of(r->dir, name);
    bool is_in_place = resolved && strcmp(resolved, name) == 0 && strcmp(name, ".") != 0 && lstat(path, &st) == 0;

    enum made_kind kind = MADE_KINDS;
    if (is_in_place && json_is_null(line)) {
        kind = kind_in_format_1(r, name, path, S_ISDIR(st.st_mode));
    } else if (is_in_place) {
        const struct made_entry e = {(enum made_kind)json_integer_value(json_array_get(line, 0)), resolved};
        bool has_same_type = made_is_folder(&e) == (S_ISDIR(st.st_mode) != 0);
        if (e.kind == MADE_BY_USER || (has_same_type && is_recorded(r, &e, line))) kind = e.kind;
    }

    free(resolved);
    free(path);
    return kind;
}

/* Returns true for the dataDir of a configuration that the launcher has generated. */
static bool is_generated_data_dir(const struct reading *r, const char *name)
{
    if (!file_name_matches("data/zoo#", name)) return false;

    char *conf = xasprintf("confs/%s.cfg", name + strlen("data/"));
    bool is = json_object_get(r->lines, conf) != NULL;
    free(conf);
    return is;
}

/* Returns false if the user may have put other data into a recorded data folder. Its myid is the evidence, because
 * servers replace all other files. A dataLogDir has no myid, and shares the fate of its dataDir (deletion_rule.c). */
static bool has_own_data(const struct reading *r, const char *name)
{
    char *myid = xasprintf("%s/myid", name), *path = path_of(r->dir, name);
    const json_t *line = json_object_get(r->lines, myid);

    bool is_own;
    if (line && valid_kind(r, myid, line) == MADE_ONCE)
        is_own = !r->is_copy || is_generated_data_dir(r, name);
    else if (r->is_copy)
        is_own = false;
    else if (exists(r->dir, myid))
        is_own = file_name_matches("*.previous", name); /* earlier releases move myid with the data */
    else
        is_own = !line || !server_files_exist(path, FILES_ALL);

    free(path);
    free(myid);
    return is_own;
}

static bool is_planned_for_users_conf(const struct reading *r, const char *path)
{
    bool is = false;
    for (size_t i = 0; i < r->n_planned && !is; i++) {
        char *data = path_of(r->dir, r->planned[i].data_dir);
        is = r->planned[i].conf != PLAN_CONF_WRITE && dir_same(data, path);
        free(data);
    }
    return is;
}

/* A user replaces a disk by emptying the dataDir and writing myid again. If the launcher has generated the
 * configuration, and the birth time proves that it has created the folder, the new myid replaces the recorded one.
 * Returns true if a line has changed. */
static bool adopt_myid(struct reading *r, const char *folder, int id)
{
    char *myid = xasprintf("%s/myid", folder), *path = path_of(r->dir, folder);
    const json_t *line = json_object_get(r->lines, myid);
    bool is_changed = line ? valid_kind(r, myid, line) != MADE_ONCE : exists(r->dir, myid);
    bool is_same_folder =
        is_changed && valid_kind(r, folder, json_object_get(r->lines, folder)) == MADE_DATA && birth_ns(path) != 0;
    bool adopts = is_same_folder && conf_was_generated(r->dir, id) && !is_planned_for_users_conf(r, path);

    if (adopts && exists(r->dir, myid)) {
        json_int_t identity = identity_of(r->dir, MADE_ONCE, myid), modified = modified_of(r->dir, myid);
        json_object_set_new_nocheck(r->lines, myid, json_pack("[iII]", MADE_ONCE, identity, modified));
    } else if (adopts) {
        json_object_del(r->lines, myid);
    }
    free(myid);
    free(path);
    return adopts;
}

/* Calls adopt_myid() for each recorded folder data/zooN. `data` can be a link. */
static bool adopt_generated_folders(struct reading *r)
{
    bool has_adopted = false;
    char *data = r->is_copy ? NULL : path_resolved(r->dir, "data");
    for (int id = 0; data && id < SERVER_IDS; id++) {
        char *folder = xasprintf("%s/zoo%d", data, id);
        if (json_is_array(json_object_get(r->lines, folder))) has_adopted |= adopt_myid(r, folder, id);
        free(folder);
    }
    free(data);
    return has_adopted;
}

static struct made_record read_record(const char *dir, const struct member *planned, size_t n)
{
    struct reading r = {.dir = dir, .lines = json_object(), .planned = planned, .n_planned = n};
    read_lines(&r);
    bool has_adopted = adopt_generated_folders(&r);

    struct made_record record = {.entries = xcalloc(json_object_size(r.lines) + 1, sizeof *record.entries),
                                 .exists = has_cluster_files(dir),
                                 .is_outdated = !r.is_at_home || has_adopted,
                                 .origins = r.origins,
                                 .n_origins = r.n_origins};
    for (void *at = json_object_iter(r.lines); at; at = json_object_iter_next(r.lines, at)) {
        const char *name = json_object_iter_key(at);
        const json_t *line = json_object_iter_value(at);
        enum made_kind kind = valid_kind(&r, name, line);
        if (kind == MADE_DATA && !has_own_data(&r, name)) {
            kind = MADE_FOLDER;
            record.is_outdated = true;
        }
        if (kind != MADE_KINDS) record.entries[record.n++] = (struct made_entry){kind, xstrdup(name)};
        record.is_outdated |= json_is_null(line);
        record.lists_apache |= json_integer_value(json_array_get(line, 0)) == MADE_APACHE;
    }

    record.is_outdated |= record.n != r.n_lines;
    json_decref(r.lines);
    return record;
}

struct made_record made_read(const char *dir)
{
    return read_record(dir, NULL, 0);
}

void made_free(struct made_record *r)
{
    for (size_t i = 0; i < r->n; i++) free(r->entries[i].name);
    free(r->entries);
    for (size_t i = 0; i < r->n_origins; i++) free(r->origins[i].path);
    free(r->origins);
    *r = (struct made_record){0};
}

void made_renew(const char *dir, const struct member *planned, size_t n)
{
    struct made_record r = read_record(dir, planned, n);
    if (r.is_outdated) {
        struct bytes lines = {0};
        put_home(&lines, dir);
        put_origins(&lines, &r);
        for (size_t i = 0; i < r.n; i++) put_line(&lines, dir, r.entries[i].kind, r.entries[i].name);

        char *path = xasprintf("%s/" MADE_LIST, dir);
        file_replace(path, lines.data, lines.len, 0666);
        free(path);
        bytes_free(&lines);
    }
    made_free(&r);
}

struct made_entry *made_find(const struct made_record *r, const char *dir, const char *path)
{
    struct made_entry *found = NULL;
    char *name = path_resolved(dir, path);
    for (size_t i = 0; name && i < r->n && !found; i++)
        if (strcmp(r->entries[i].name, name) == 0) found = &r->entries[i];
    free(name);
    return found;
}

bool made_is(const struct made_record *r, const char *dir, enum made_kind kind, const char *path)
{
    const struct made_entry *e = made_find(r, dir, path);
    return e && e->kind == kind;
}

bool made_has_foreign_files(const struct made_record *r, const char *dir, const char *folder, int id)
{
    char *path = path_of(dir, folder), *inner = xasprintf("%s/" VERSION_2, folder),
         *conf = xasprintf(APACHE_RUN_CONF, id);

    /* Earlier releases write no such entries, so the configuration of the process is their only evidence. */
    bool has_run = r->lists_apache ? made_is(r, dir, MADE_APACHE, inner) : exists(dir, conf);
    bool has = !has_run && access(path, R_OK | X_OK) == 0 && server_files_exist(path, FILES_APACHE);
    free(conf);
    free(inner);
    free(path);
    return has;
}

bool made_is_folder(const struct made_entry *e)
{
    return e->kind == MADE_FOLDER || e->kind == MADE_DATA || e->kind == MADE_FILLED || e->kind == MADE_APACHE;
}

bool made_comes_from(const struct made_record *r, const char *folder)
{
    int64_t identity = exists(folder, MADE_LIST) ? identity_of(folder, MADE_FOLDER, "run") : 0;
    for (size_t i = 0; i < r->n_origins; i++) {
        /* The former folder of a moved cluster may not exist. */
        bool has_path = strcmp(r->origins[i].path, folder) == 0 || dir_same(r->origins[i].path, folder);
        if (has_path || (identity && identity == r->origins[i].identity)) return true;
    }
    return false;
}

static bool is_data_inside(const char *base, const char *path)
{
    char *inner = xasprintf("%s/" VERSION_2, path);
    char *folder = path_inside(base, path), *data = path_inside(base, inner);
    bool is_inside = folder && data;
    free(data);
    free(folder);
    free(inner);
    return is_inside;
}

bool made_manages(const char *dir, const char *path)
{
    if (is_data_inside(dir, path)) return true;

    struct made_record record = made_read(dir);
    char *folder = path_of(dir, path);
    bool is_managed = made_is(&record, dir, MADE_DATA, path) && is_data_inside(folder, ".");
    free(folder);
    made_free(&record);
    return is_managed;
}

bool member_has_managed_data(const struct member *m)
{
    return made_manages(m->place.base, m->data_dir) && made_manages(m->place.base, m->log_dir);
}

/* --- creating --- */

static void note_folder(const char *path)
{
    made_note(".", MADE_FOLDER, path);
}

bool folder_make(const char *path, char **why)
{
    char *failed = NULL;
    if (folder_create_noting(path, note_folder, &failed) == 0) return true;

    if (errno == ENOTDIR)
        *why = xasprintf("%s is a file where a folder is needed; move it away", failed);
    else
        *why = xasprintf("cannot create the folder %s: %s; %s", failed, strerror(errno), file_remedy(errno));
    free(failed);
    return false;
}

bool file_write(const char *path, const struct bytes *text, char **why)
{
    return file_write_with_mode(path, text, 0666, why);
}

bool file_write_with_mode(const char *path, const struct bytes *text, mode_t mode, char **why)
{
    made_expect(".", path);
    bool ok = file_replace(path, text->data, text->len, mode);
    if (!ok) *why = xasprintf("cannot write %s: %s; %s", path, strerror(errno), file_remedy(errno));
    return ok;
}
