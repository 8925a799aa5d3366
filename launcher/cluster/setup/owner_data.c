/* Detects data that have moved or that Apache ZooKeeper has written, and converts the latter. */
#include "launcher/cluster/setup/owner_data.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/terminal/advice.h"
#include "os/files/real_path.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/server_files.h"
#include "store/store.h"

static bool has_data(const char *folder)
{
    return access(folder, R_OK | X_OK) == 0 && server_files_exist(folder, FILES_DATA | FILES_APACHE);
}

static bool has_users_source(const struct member *m)
{
    return m->conf != PLAN_CONF_WRITE;
}

/* Returns the absolute path of a file in the cluster's folder, which the caller frees. In a supervisor, c->dir is out
 * of date after the user has renamed the folder. */
static char *present_path(const struct member *m, const char *inside)
{
    if (*inside == '/') return xstrdup(inside);

    char *base = path_real(m->place.base ? m->place.base : "."), *path = xasprintf("%s/%s", base ? base : ".", inside);
    free(base);
    return path;
}

/* --- a renamed project --- */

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
    char *project = present_path(m, "."), *real = path_real(project);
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

/* recorded: the folder at the server's last start, or NULL. */
static char *moved_problem(const struct member *m, const char *key, const char *folder, const char *recorded)
{
    /* A dataDir in use has no data files before its first snapshot, if the log is in another folder. */
    char *inner = xasprintf("%s/" VERSION_2, folder);
    bool is_in_use = access(inner, F_OK) == 0 || has_data(folder);
    free(inner);
    if (*folder != '/' || is_in_use) return NULL;

    char *moved = find_moved_near(m, folder, recorded && strcmp(recorded, folder) == 0);
    if (!moved) return NULL;

    /* If the server has last run in the folder that was found, the user has edited the path on purpose. */
    char *before = recorded ? present_path(m, recorded) : NULL, *problem = NULL;
    if (!before || !dir_same(before, moved))
        problem = xasprintf("%s: the %s %s contains no data, but %s does, as after a rename of the project; correct "
                            "the path in each file. To start without these data, move them away",
                            member_source(m), key, folder, moved);
    free(before);
    free(moved);
    return problem;
}

char *owner_data_moved(const struct cluster *c, const struct member *m)
{
    if (*m->data_dir != '/' && *m->log_dir != '/') return NULL;

    /* Only a supervisor has the records in memory. */
    struct cluster holder = {.dir = c->dir, .records = c->records};
    if (!c->records) start_records_new(&holder);
    const struct start_record *r = start_record_of(&holder, m->id);

    char *problem = moved_problem(m, "dataDir", m->data_dir, r->data_dir);
    if (!problem) problem = moved_problem(m, "dataLogDir", m->log_dir, r->log_dir);

    if (!c->records) start_records_free(&holder);
    return problem;
}

/* --- data of Apache ZooKeeper --- */

static bool has_only_apache_data(const struct member *m)
{
    char *data = present_path(m, m->data_dir), *log = present_path(m, m->log_dir);
    bool has = store_has_apache(data, log) && !store_has_own(data, log);
    free(data);
    free(log);
    return has;
}

char *owner_data_unreadable(const struct cluster *c)
{
    for (const struct member *m = c->members; m < c->members + c->n; m++) {
        if (m->engine != ENGINE_ZKSERVER || !has_users_source(m) || !has_only_apache_data(m)) continue;

        struct advice import = advice_new(c->call, "up");
        for (int i = 0; c->files && i < c->files->n_operands; i++) advice_add(&import, "%s", c->files->operands[i]);
        advice_add(&import, "--import");
        return advice_after(
            xasprintf("%s contains data of Apache ZooKeeper, which zkserver cannot use directly. To run "
                      "Apache ZooKeeper on these folders, add --engine apache. To run zkserver on a "
                      "converted copy, and leave Apache's files unchanged",
                      m->data_dir),
            import);
    }
    return NULL;
}

void owner_data_redirect(const struct cluster *c, struct member *m)
{
    if (!c->topology.imports) return;

    free(m->data_dir);
    free(m->log_dir);
    m->data_dir = xasprintf("data/zoo%d.imported", m->id);
    m->log_dir = xstrdup(m->data_dir);
}

/* The store's remarks have no argument for a context. */
static struct cluster *importing;

static void add_remark(const char *text)
{
    cluster_add_notice(importing, xasprintf("warning: %s", text));
}

/* from: the member as the user's file describes it. */
static bool convert(struct cluster *c, const struct member *m, const struct member *from, char **why)
{
    if (store_has_own(from->data_dir, from->log_dir)) {
        *why = xasprintf("%s contains data of zkserver, which --import would not use; leave out --import, and add "
                         "--defaults",
                         from->data_dir);
        return false;
    }

    /* The leader synchronises a server that has never had data. */
    if (!store_has_apache(from->data_dir, from->log_dir)) return true;

    struct takeover t = {.data_dir = m->data_dir,
                         .log_dir = m->log_dir,
                         .apache_data_dir = from->data_dir,
                         .apache_log_dir = from->log_dir,
                         .member = !m->standalone,
                         .remark = add_remark};
    importing = c;
    if (!member_make_folders(m, why) || store_take_over(&t, why) != 0) return false;

    cluster_add_notice(c, xasprintf("zoo%d runs in %s, with a copy of Apache ZooKeeper's data in %s; `down --clean` "
                                    "deletes the copy",
                                    m->id, m->data_dir, from->data_dir));
    return true;
}

bool owner_data_import(struct cluster *c, char **why)
{
    if (!c->topology.imports) return true;

    bool ok = true, has_any = false;
    for (const struct member *m = c->members; ok && m < c->members + c->n; m++) {
        /* The snapshot is the last file of an import, so an interrupted one is completed. */
        if (m->own && !server_files_exist(m->data_dir, FILES_SNAPSHOT)) {
            bool has_run = start_record_of(c, m->id)->data_dir && store_has_own(m->data_dir, m->log_dir);
            struct member from = {0};
            ok = has_run || (member_read(&from, m->own, m->id, &m->place, why) == 0 && convert(c, m, &from, why));
            member_free(&from);
        }
        has_any |= m->own && has_data(m->data_dir);
    }

    if (ok && !has_any)
        *why = xstrdup("--import has found no data of Apache ZooKeeper in the dataDirs of your configurations; leave "
                       "out --import, and add --defaults");
    return ok && has_any;
}
