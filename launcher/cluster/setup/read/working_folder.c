/* Tries the folders in which people start a server, and chooses the one with the strongest evidence. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/system/inside.h"
#include "store/dir.h"
#include "store/server_files.h"

/* The weights of the evidence for a folder. Of two folders with the same sum, the one that is tried first wins. */
enum {
    WEIGHT_MYID = 16,      /* no server of an ensemble starts without this file */
    WEIGHT_OWN_FOLDER = 8, /* the files have the same relative dataDir, and only this server would use the folder */
    WEIGHT_FILE = 2,       /* for each other path that leads to a file */
    WEIGHT_GENERATED = -1, /* the myid belongs to a generated configuration, which the owner has never started */
};

/* Limits of the search: the folders above a file, and the entries of a folder whose subfolders are tried. */
enum { LEVELS_MOST = 3, ENTRIES_MOST = 200 };

struct folder_search {
    const struct folder_question *question;
    char *env_folder;
    struct start_place best;
    int weight; /* of `best`; -1 before the first folder */
};

char *working_folder_name(const char *base, const char *folder)
{
    char *real = realpath(folder, NULL);
    if (!real) return xstrdup(folder);

    char *name = path_inside(base, real);
    if (!name) return real;
    free(real);
    return name;
}

/* --- the evidence for one folder --- */

/* Returns a path of the configuration as an absolute one, which the caller frees. */
static char *whole_path(const struct start_place *p, const char *path)
{
    char *inside = start_place_resolve(p, path);
    if (*inside == '/') return inside;

    char *whole = xasprintf("%s/%s", p->base, inside);
    free(inside);
    return whole;
}

static bool exists(const struct start_place *p, const char *path)
{
    if (!path || !*path) return false;

    char *whole = whole_path(p, path);
    bool is_there = access(whole, F_OK) == 0;
    free(whole);
    return is_there;
}

bool working_folder_has_myid(const struct start_place *p, const struct conf *conf)
{
    if (!conf->data_dir || !*conf->data_dir) return false;

    char *myid = xasprintf("%s/myid", conf->data_dir);
    bool has = exists(p, myid);
    free(myid);
    return has;
}

static bool has_data(const struct start_place *p, const char *folder)
{
    if (!exists(p, folder)) return false;

    char *whole = whole_path(p, folder);
    bool has = server_files_exist(whole, FILES_DATA | FILES_APACHE);
    free(whole);
    return has;
}

static bool is_generated_data(const struct folder_question *q, const struct start_place *p, const char *data_dir)
{
    char *inside = start_place_resolve(p, data_dir);
    bool is = q->has_generated_data && file_name_matches("data/zoo#", inside + (strncmp(inside, "./", 2) == 0 ? 2 : 0));
    free(inside);
    return is;
}

static int weigh(const struct folder_question *q, const struct start_place *p)
{
    /* An invalid file is reported later. Its paths are known as far as it has been parsed. */
    struct conf conf;
    start_place_read(p, &conf, q->file->path, NULL);

    int weight = 0;
    if (working_folder_has_myid(p, &conf))
        weight = WEIGHT_MYID + (is_generated_data(q, p, conf.data_dir) ? WEIGHT_GENERATED : 0);

    const char *const files[] = {conf.dynamic_file,          conf.jaas_file,       conf.krb5_conf,
                                 conf.tls.key_store,         conf.tls.trust_store, conf.quorum_tls.key_store,
                                 conf.quorum_tls.trust_store};
    for (size_t i = 0; i < sizeof files / sizeof *files; i++) weight += exists(p, files[i]) ? WEIGHT_FILE : 0;
    if (has_data(p, conf.data_log_dir) || has_data(p, conf.data_dir)) weight += WEIGHT_FILE;

    conf_free(&conf);
    return weight;
}

/* Tries the folder `above`/`name`. bonus: evidence that does not come from its files. */
static void try_folder(struct folder_search *s, const char *above, const char *name, int bonus)
{
    /* The cluster's folder is tried first and only once, even if `up` has yet to create it. */
    const char *base = s->question->base;
    char *path = xasprintf("%s/%s", above, name);
    bool is_first = s->weight < 0;
    if (!is_first && (access(path, X_OK) != 0 || (bonus == 0 && dir_same(path, base)))) {
        free(path);
        return;
    }

    char *folder = is_first ? xstrdup(".") : working_folder_name(base, path);
    struct start_place p = start_place_new(base, strcmp(folder, ".") == 0 ? NULL : folder, s->env_folder);
    int weight = weigh(s->question, &p) + bonus;
    if (weight > s->weight) {
        start_place_free(&s->best);
        s->best = start_place_copy(&p);
        s->weight = weight;
    }

    start_place_free(&p);
    free(folder);
    free(path);
}

/* --- the folders to try --- */

/* Returns true if most files have the relative dataDir of this one, so that each server needs its own folder. A
 * template with the dataDir of one server is no such case. */
static bool shares_data_dir(const struct folder_question *q)
{
    if (*q->file->data_dir == '/') return false;

    size_t alike = 0;
    for (const struct found_conf *f = q->found->items; f < q->found->items + q->found->n; f++)
        alike += f->kind == FOUND_MEMBER && strcmp(f->data_dir, q->file->data_dir) == 0;
    return alike > 1 && 2 * alike > q->found->n_members;
}

static bool is_conf_folder(const char *folder)
{
    char *real = realpath(folder, NULL);
    bool is = real && conf_search_is_usual_folder(strrchr(real, '/') + 1);
    free(real);
    return is;
}

static bool has_folder_alone(const struct folder_question *q, const char *folder)
{
    size_t n = 0;
    for (const struct found_conf *f = q->found->items; f < q->found->items + q->found->n; f++) {
        char *other = conf_folder(f->path);
        n += f->kind == FOUND_MEMBER && strcmp(other, folder) == 0;
        free(other);
    }
    return n == 1;
}

/* Tries each subfolder in which the dataDir has the id that the file's path contains. If the files have different
 * dataDirs, such a subfolder could be a backup of all of them, so its name must contain the id. */
static void try_subfolders(struct folder_search *s, const char *above, bool is_shared)
{
    const struct found_conf *f = s->question->file;
    long id = conf_last_number(f->path);
    if (id < 0 || *f->data_dir == '/') return;

    struct folder_list entries = folder_list_at_most(above, ENTRIES_MOST);
    for (size_t i = 0; i < entries.n; i++) {
        const char *name = entries.names[i];
        if (!is_shared && conf_last_number(name) != id) continue;

        char *myid = xasprintf("%s/%s/%s/myid", above, name, f->data_dir), *text = conf_text(myid);
        if (conf_last_number(text) == id) try_folder(s, above, name, is_shared ? WEIGHT_OWN_FOLDER : 0);
        free(text);
        free(myid);
    }
    folder_list_free(&entries);
}

/* Tries the folders around a file that is the only one in its folder. */
static void try_own_folders(struct folder_search *s, const char *folder)
{
    const struct folder_question *q = s->question;

    /* In an installation, ./data and ../data both mean the folder beside conf/. */
    bool is_installation = is_conf_folder(folder);
    if (is_installation && strncmp(q->file->data_dir, "..", 2) != 0) try_folder(s, folder, "..", WEIGHT_OWN_FOLDER);
    if (is_installation) try_folder(s, folder, "../bin", WEIGHT_OWN_FOLDER);
    try_folder(s, folder, ".", WEIGHT_OWN_FOLDER);
}

/* Returns true if the current directory or the cluster's folder lies below this folder. */
static bool is_above_user(const struct folder_question *q, const char *folder)
{
    char *here = working_folder_name(folder, "."), *cluster = working_folder_name(folder, q->base);
    bool is_above = (*here != '/' && strcmp(here, ".") != 0) || (*cluster != '/' && strcmp(cluster, ".") != 0);
    free(here);
    free(cluster);
    return is_above;
}

/* Tries the file's folder and those above it. A folder above the user's can belong to another project with the same
 * relative paths, so it is tried only as the top of an installation. */
static void try_upwards(struct folder_search *s, const char *folder)
{
    bool is_conf = is_conf_folder(folder);
    if (is_conf) try_folder(s, folder, "../bin", 0);
    try_folder(s, folder, ".", 0);

    char *above = xstrdup(folder);
    for (int level = 1; level <= LEVELS_MOST; level++) {
        char *next = xasprintf("%s/..", above);
        free(above);
        above = next;
        if (!(level == 1 && is_conf) && is_above_user(s->question, above)) break;
        try_folder(s, above, ".", 0);
    }
    free(above);
}

struct start_place working_folder_find(const struct folder_question *q)
{
    char *folder = conf_folder(q->file->path);
    struct folder_search s = {.question = q, .env_folder = working_folder_name(q->base, folder), .weight = -1};
    try_folder(&s, q->base, ".", 0);

    /* A server keeps its folder after the user has deleted its data. */
    bool keeps_folder = q->former && *q->file->data_dir != '/';
    if (keeps_folder) try_folder(&s, *q->former == '/' ? "" : q->base, q->former, WEIGHT_OWN_FOLDER);

    try_folder(&s, ".", ".", 0);
    bool is_shared = shares_data_dir(q);
    if (is_shared && has_folder_alone(q, folder)) try_own_folders(&s, folder);
    try_upwards(&s, folder);

    /* The owner may keep all files together, and start each server in a folder of its own. */
    char *parent = xasprintf("%s/..", folder);
    try_subfolders(&s, ".", is_shared);
    try_subfolders(&s, folder, is_shared);
    if (is_conf_folder(folder)) try_subfolders(&s, parent, is_shared);
    free(parent);

    free(s.env_folder);
    free(folder);
    return s.best;
}
