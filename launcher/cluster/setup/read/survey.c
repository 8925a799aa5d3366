/* Reads the data folders of the members, and the other files that depend on the planned members. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "conf/slips.h"
#include "launcher/cluster/setup/read/read.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/system/inside.h"
#include "launcher/system/program.h"
#include "os/files/assignments.h"
#include "os/files/deployment.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/start/advice.h"
#include "tree/tree.h"

/* --- folders --- */

static struct disk_folder locate(const struct member *m, const char *path)
{
    struct stat st;
    char *whole = member_path(m, path);
    struct disk_folder folder = {.name = path_resolved(m->place.base ? m->place.base : ".", path)};
    if (!folder.name) folder.name = xstrdup(path);
    if (stat(whole, &st) == 0) {
        folder.device = (uint64_t)st.st_dev;
        folder.inode = st.st_ino;
    }
    free(whole);
    return folder;
}

static bool disk_folder_equal(const struct disk_folder *a, const struct disk_folder *b)
{
    if (strcmp(a->name, b->name) == 0) return true;
    return a->inode != 0 && a->inode == b->inode && a->device == b->device;
}

bool disk_has_folder(const struct disk *d, const struct disk_folder *folder)
{
    return disk_folder_equal(&d->data, folder) || disk_folder_equal(&d->log, folder);
}

bool disk_has_data_dir(const struct disk *d, const struct disk_folder *folder)
{
    return disk_folder_equal(&d->data, folder);
}

bool disk_has_data(const struct disk *d)
{
    return d->data.has_data || d->log.has_data;
}

bool member_same_folder(const struct member *m, const char *a, const char *b)
{
    if (strcmp(a, b) == 0) return true;

    struct disk_folder first = locate(m, a), second = locate(m, b);
    bool same = disk_folder_equal(&first, &second);
    free(first.name);
    free(second.name);
    return same;
}

/* --- the place for replaced data --- */

char *data_folder_previous(const char *path)
{
    int len = (int)strlen(path);
    while (len > 1 && (path[len - 1] == '/' || strncmp(path + len - 2, "/.", 2) == 0)) len--;
    return len == 1 && *path == '.' ? xstrdup("dataDir.previous") : xasprintf("%.*s.previous", len, path);
}

static enum aside_state read_aside(const struct made_record *record, const struct member *m, const char *folder)
{
    struct stat st;
    const char *dir = m->place.base;
    char *previous = data_folder_previous(folder), *path = member_path(m, previous);
    bool is_missing = lstat(path, &st) != 0 && errno == ENOENT;
    bool is_inside = (is_missing && made_covers(dir, previous)) || made_manages(dir, previous);
    bool is_users = !made_find(record, dir, previous) && server_files_exist(path, FILES_DATA | FILES_APACHE);
    free(previous);
    free(path);

    if (is_users) return ASIDE_HAS_USERS_DATA;
    return is_inside ? ASIDE_USABLE : ASIDE_LEADS_OUTSIDE;
}

void disk_read_aside(struct disk *d, const struct member *m)
{
    struct made_record record = made_read(m->place.base);
    d->data.aside = read_aside(&record, m, m->data_dir);
    if (!disk_folder_equal(&d->data, &d->log)) d->log.aside = read_aside(&record, m, m->log_dir);
    made_free(&record);
}

/* --- a renamed project --- */

static bool has_data(const char *folder)
{
    return access(folder, R_OK | X_OK) == 0 && server_files_exist(folder, FILES_DATA | FILES_APACHE);
}

/* Returns the absolute path of a file in the cluster's folder, which the caller frees. In a supervisor, c->dir is out
 * of date after the user has renamed the folder. */
static char *present_path(const struct member *m, const char *inside)
{
    if (*inside == '/') return xstrdup(inside);

    char *base = realpath(m->place.base ? m->place.base : ".", NULL),
         *path = xasprintf("%s/%s", base ? base : ".", inside);
    free(base);
    return path;
}

/* Searches the project for a folder with data whose path ends like `folder`. Returns it, or NULL. was_used: the server
 * has had data in `folder`. Without that evidence, the project's former folder must be gone. */
static char *find_moved(const char *project, const char *folder, bool was_used)
{
    for (const char *rest = strchr(folder + 1, '/'); rest && rest[1]; rest = strchr(rest + 1, '/')) {
        char *former = xasprintf("%.*s", (int)(rest - folder), folder), *moved = xasprintf("%s%s", project, rest);
        bool is_moved = (was_used || access(former, F_OK) != 0) && has_data(moved);
        free(former);
        if (is_moved) return moved;
        free(moved);
    }
    return NULL;
}

/* Does the same for each folder that can be the project: the cluster's folder, and those around the configuration. */
static char *find_moved_near(const struct member *m, const char *folder, bool was_used)
{
    enum { LEVELS = 3 };
    char *project = present_path(m, "."), *real = realpath(project, NULL);
    char *moved = real ? find_moved(real, folder, was_used) : NULL;
    free(real);
    free(project);

    char *source = present_path(m, member_source(m));
    for (int level = 0; level < LEVELS && !moved && strrchr(source, '/') > source; level++) {
        *strrchr(source, '/') = '\0';
        moved = find_moved(source, folder, was_used);
    }
    free(source);
    return moved;
}

/* Returns disk_folder.moved_to. recorded: the folder at the server's last start, or NULL. */
static char *moved_to(const struct member *m, const char *folder, const char *recorded)
{
    if (*folder != '/') return NULL;

    /* A dataDir in use has no data files before its first snapshot, if the log is in another folder. */
    char *inner = xasprintf("%s/" VERSION_2, folder);
    bool is_in_use = access(inner, F_OK) == 0 || has_data(folder);
    free(inner);
    if (is_in_use) return NULL;

    /* If the server has last run in the folder that is found, the user has edited the path on purpose. */
    char *moved = find_moved_near(m, folder, recorded && strcmp(recorded, folder) == 0);
    bool is_intended = moved && recorded && member_same_folder(m, recorded, moved);
    if (!is_intended) return moved;
    free(moved);
    return NULL;
}

void disk_find_moved(struct disk *d, const struct cluster *c, const struct member *m)
{
    const struct start_record *r = start_record_of(c, m->id);
    d->data.moved_to = moved_to(m, m->data_dir, r->data_dir);
    d->log.moved_to = moved_to(m, m->log_dir, r->log_dir);
}

/* --- the folders of one member --- */

static void read_myid(struct disk *d, const char *data_dir, int id)
{
    struct bytes text;
    char *path = xasprintf("%s/myid", data_dir), *end = NULL;
    if (text_read(&text, path, "myid", &d->myid_error) == 0) {
        const char *number = (const char *)text.data + text.head;
        d->myid = strtol(number, &end, 10) == id ? MYID_MATCHES : MYID_DIFFERS;
        if (end == number) d->myid = MYID_INVALID;
    } else if (errno != ENOENT && errno != ENOTDIR) {
        d->myid = MYID_UNREADABLE;
    }
    text_free(&text);
    free(path);
}

/* Returns disk.intended_dir for a member whose dataDir has no myid. */
static char *find_intended_dir(const struct member *m)
{
    char *intended = conf_intended_path(m->data_dir);
    if (!intended) return NULL;

    char *folder = member_path(m, intended), *myid = xasprintf("%s/myid", folder);
    bool has_myid = access(myid, F_OK) == 0;
    free(myid);
    free(folder);
    if (has_myid) return intended;
    free(intended);
    return NULL;
}

static char *import_command(const struct member *m)
{
    char *base = member_path(m, "."), *folder = realpath(base, NULL), *program = program_call("zkserver");
    struct advice command = advice_new("cd", "%s", folder ? folder : base);
    advice_then(&command, program, "import %s", m->cfg);

    struct bytes b = {0};
    advice_put(&b, command);
    free(program);
    free(folder);
    free(base);
    return bytes_text(&b);
}

/* Returns disk.export_command. A dataDir does not lead `export` to a separate log. */
static char *export_command(const char *data_dir, const char *log_dir)
{
    char *folder = dir_same(data_dir, log_dir) ? realpath(data_dir, NULL) : NULL;
    if (!folder) return NULL;

    struct bytes b = {0};
    char *program = program_call("pseudo-cluster");
    advice_put(&b, advice_new(program, "export --apache %s.apache --server %s", folder, folder));
    free(program);
    free(folder);
    return bytes_text(&b);
}

/* Sets `newer_data` and `newer_advice`. */
static void find_newer_data(struct disk *d, const struct member *m)
{
    if (!d->has_own || !d->has_apache) return;

    char *data = member_path(m, m->data_dir), *log = member_path(m, m->log_dir);
    const bool runs_apache = m->engine == ENGINE_APACHE;
    d->newer_data = disk_find_newer((struct disk_place){data, log, runs_apache ? DISK_SQLITE : DISK_APACHE});

    struct bytes b = {0};
    if (runs_apache)
        advise_on_moving_own(&b, data, log);
    else
        advise_on_newer_apache(&b, data, log, d->import_command);
    d->newer_advice = bytes_text(&b);
    free(data);
    free(log);
}

struct disk disk_locate(const struct member *m)
{
    return (struct disk){.data = locate(m, m->data_dir), .log = locate(m, m->log_dir)};
}

struct disk disk_read(const struct member *m)
{
    struct disk d = disk_locate(m);
    char *data = member_path(m, m->data_dir), *log = member_path(m, m->log_dir);
    d.data.has_data = server_files_exist(data, FILES_DATA | FILES_APACHE);
    d.log.has_data = server_files_exist(log, FILES_DATA | FILES_APACHE);
    d.has_own = disk_has_data(&d) && store_has_own(data, log);
    d.has_apache = store_has_apache(data, log);
    if (d.has_apache) d.import_command = import_command(m);
    if (d.has_own && m->engine == ENGINE_APACHE) d.export_command = export_command(data, log);
    read_myid(&d, data, m->id);
    if (d.myid == MYID_MISSING && !disk_has_data(&d)) d.intended_dir = find_intended_dir(m);

    free(data);
    free(log);
    return d;
}

void disk_free(struct disk *d)
{
    free(d->data.name);
    free(d->data.moved_to);
    free(d->log.name);
    free(d->log.moved_to);
    free(d->intended_dir);
    free(d->myid_error);
    free(d->import_command);
    free(d->export_command);
    free(d->newer_advice);
    free(d->problem);
}

/* --- the sources of --import --- */

static void read_apache_data(struct import_source *source, const char *data_dir, const char *log_dir, bool needs_epochs)
{
    source->has_log_dir = access(log_dir, F_OK) == 0 || errno != ENOENT;
    const struct disk_place place = {data_dir, source->has_log_dir ? log_dir : data_dir, DISK_APACHE};

    /* The conversion reports the warnings. */
    struct disk_reader reader;
    struct disk_tree state = {0};
    if (disk_open(&reader, place, DISK_UNBOUNDED, &source->damage))
        disk_read_tree(&reader, DISK_NEWEST, NULL, &state, &source->damage);
    const char *unreadable_epoch = reader.summary.unreadable_epoch;
    disk_close(&reader);
    if (!state.tree) return;

    if (needs_epochs && unreadable_epoch)
        source->damage = xasprintf(
            "%s/version-2/%s cannot be read or contains no epoch; make it readable, or restore it from a backup",
            data_dir, unreadable_epoch);

    source->lacks_log = state.lacks_log;
    source->zxid = state.zxid;
    tree_free(state.tree);
}

void survey_read_imports(struct survey *s, const struct cluster *c, const struct site *site)
{
    if (!c->topology.imports) return;

    /* The copies get their myid only after the last conversion. */
    for (size_t i = 0; i < c->n; i++) {
        const struct disk *copy = &s->members[i].disk;
        s->has_earlier_import |= c->members[i].own && copy->has_own && copy->myid != MYID_MISSING;
    }

    for (size_t i = 0; i < c->n && !s->has_earlier_import; i++) {
        const struct member *m = &c->members[i], *users = &site->own[m->id];
        if (!m->own) continue;

        struct import_source *source = &s->members[i].import;
        char *copy = member_path(m, m->data_dir);
        char *data = member_path(m, users->data_dir), *log = member_path(m, users->log_dir);
        source->is_converted = server_files_exist(copy, FILES_SNAPSHOT);
        source->has_own = store_has_own(data, log);
        source->has_apache = store_has_apache(data, log);
        if (source->has_apache) read_apache_data(source, data, log, !m->standalone);
        free(copy);
        free(data);
        free(log);
    }
}

/* --- all members --- */

static bool has_new_env_folder(const struct cluster *c, const struct member *m)
{
    for (const struct member *other = c->members; other < m; other++)
        if (strcmp(other->place.env_folder, m->place.env_folder) == 0) return false;
    return true;
}

static void read_env_files(struct survey *s, const struct start_place *place)
{
    for (const char *const *name = assignments_files; *name; name++) {
        char *path = start_place_env_file(place, *name);
        if (path) bytes_printf(&s->env_files, "%s%s", s->env_files.len ? ", " : "", path);
        free(path);
    }

    struct deployment_env env;
    start_place_variables(place, &env);
    bytes_printf(&s->env_problems, "%s", bytes_text(&env.problems));
    deployment_env_free(&env);
}

/* Collects the lines of the user's file that Apache ZooKeeper treats differently, unless an option replaces them. */
static void read_differences(struct survey *s, const struct cluster *c, const struct member *m)
{
    struct conf conf;
    char *path = member_path(m, member_source(m));
    start_place_read(&m->place, &conf, path, NULL);
    for (const struct conf_difference *d = conf.differences; d < conf.differences + conf.n_differences; d++) {
        char *key = xasprintf("%.*s", (int)strcspn(d->text, ":"), d->text);
        bool is_replaced = topology_sets(&c->topology, key);
        free(key);
        if (is_replaced) continue;

        if (!s->differences) s->differences = json_object();
        const char *earlier = json_string_value(json_object_get(s->differences, d->text));
        char *places = xasprintf("%s%s%s:%d", earlier ? earlier : "", earlier ? ", " : "", member_source(m), d->line);
        json_object_set_new_nocheck(s->differences, d->text, json_string_nocheck(places));
        free(places);
    }
    conf_free(&conf);
    free(path);
}

void survey_read(struct survey *s, const struct cluster *c, const struct member *leaving)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        struct member_facts *facts = &s->members[i];
        facts->disk = disk_read(m);
        disk_find_moved(&facts->disk, c, m);

        bool is_rewritten = m->conf == PLAN_CONF_WRITE && start_record_settings(c, m);
        if (is_rewritten) facts->generated = start_record_of(c, m->id)->generated;
        if (m->own) facts->users_text = conf_text(m->own);
        if (m->own || facts->generated) facts->settings = settings_read(m);
        if (member_has_users_conf(m)) read_differences(s, c, m);
        if (has_new_env_folder(c, m)) read_env_files(s, &m->place);
    }
    if (!leaving->cfg) return;

    const struct start_record *r = start_record_of(c, leaving->id);
    s->leaving = disk_locate(leaving);
    s->leaving_has_moved = r->data_dir && !member_same_folder(leaving, r->data_dir, leaving->data_dir);
    s->leaving_has_moved |= r->log_dir && !member_same_folder(leaving, r->log_dir, leaving->log_dir);
}

/* The configuration of a server that runs outside the cluster's folder has an absolute path to its imported copy. This
 * function restores the relative path, which the plan uses. */
static void shorten_imported(char **folder, const struct member *m)
{
    char *relative = xasprintf("data/zoo%d.imported", m->id);
    if (member_same_folder(m, *folder, relative)) {
        free(*folder);
        *folder = xstrdup(relative);
    }
    free(relative);
}

void survey_compare_engines(struct survey *s, const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) find_newer_data(&s->members[i].disk, &c->members[i]);
}

void survey_read_previous(struct survey *s, const struct cluster *c)
{
    /* The members are unknown at the first start, and after the user has deleted the configurations. */
    char *unknown = NULL;
    s->previous = (struct cluster){.dir = xstrdup(c->dir), .call = xstrdup(c->call)};
    if (cluster_read_members(&s->previous, &unknown) != 0) cluster_free(&s->previous);
    free(unknown);

    topology_load(&s->previous.topology, c->dir);
    for (size_t i = 0; i < s->previous.n && c->topology.imports; i++) {
        struct member *m = &s->previous.members[i];
        shorten_imported(&m->data_dir, m);
        shorten_imported(&m->log_dir, m);
    }
    for (size_t i = 0; i < s->previous.n; i++) s->previous_disks[i] = disk_read(&s->previous.members[i]);
}

static void read_history(struct disk *d, const struct member *m, bool may_be_copied)
{
    const struct member whole = {.data_dir = member_path(m, m->data_dir), .log_dir = member_path(m, m->log_dir)};
    const struct disk_summary summary = disk_summarize(DISK_OF(&whole));
    d->end = history_end_of(&summary);
    if (may_be_copied && disk_check(DISK_OF(&whole), DISK_TO_COPY_LOG, &d->problem) != DISK_OK)
        d->end = (struct history_end){.is_unknown = true};
    free(whole.data_dir);
    free(whole.log_dir);
}

void survey_read_histories(struct survey *s, const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        struct disk *d = &s->members[i].disk;
        read_history(d, &c->members[i], false);
        d->is_managed = member_has_managed_data(&c->members[i]);
        if (disk_has_data(d)) disk_read_aside(d, &c->members[i]);
    }
    for (size_t i = 0; i < s->previous.n; i++)
        read_history(&s->previous_disks[i], &s->previous.members[i], !s->previous.members[i].observer);
}

void survey_free(struct survey *s)
{
    for (size_t i = 0; i < MEMBERS_MOST; i++) {
        disk_free(&s->members[i].disk);
        free(s->members[i].users_text);
        json_decref(s->members[i].settings);
        free(s->members[i].import.damage);
        disk_free(&s->previous_disks[i]);
    }
    bytes_free(&s->env_files);
    bytes_free(&s->env_problems);
    json_decref(s->differences);
    disk_free(&s->leaving);
    cluster_free(&s->previous);
}
