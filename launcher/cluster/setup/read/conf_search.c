/* Lists the files in a folder that can be the zoo.cfg of a server. */
#define _GNU_SOURCE /* FNM_CASEFOLD */
#include "launcher/cluster/setup/read/conf_search.h"

#include <ctype.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "store/dir.h"
#include "store/server_files.h"

/* A folder with more entries is not that of a tutorial, and the search would delay `up`. */
enum {
    ENTRIES_MOST = 200,       /* for a search of its subfolders */
    HINT_ENTRIES_MOST = 1000, /* for a search that the user has not requested */
    HINT_LISTINGS_MOST = 1000 /* the folders that such a search lists in all */
};

static const char *const usual_folders[] = {"conf", "confs", "config"};
enum { USUAL_FOLDERS = sizeof usual_folders / sizeof *usual_folders };

/* --- names --- */

bool conf_search_is_usual_folder(const char *name)
{
    for (size_t i = 0; i < USUAL_FOLDERS; i++)
        if (strcmp(name, usual_folders[i]) == 0) return true;
    return false;
}

long conf_last_number(const char *text)
{
    const char *p = text + strlen(text);
    while (p > text && !isdigit((unsigned char)p[-1])) p--;
    if (p == text) return -1;

    while (p > text && isdigit((unsigned char)p[-1])) p--;
    return strtol(p, NULL, 10);
}

static bool matches(const char *pattern, const char *name)
{
    return fnmatch(pattern, name, FNM_CASEFOLD | FNM_PERIOD) == 0;
}

/* Returns the path without a leading "./" or a double slash. The caller frees it. */
static char *join(const char *folder, const char *name)
{
    if (strcmp(folder, ".") == 0) return xstrdup(name);
    return xasprintf("%s%s%s", folder, folder[strlen(folder) - 1] == '/' ? "" : "/", name);
}

/* --- files --- */

/* Describes a file without the rules of the server, which would reject a template. */
static struct found_conf describe(const char *path)
{
    char *text = conf_text(path);
    json_t *settings = settings_parse(slice_str(text));
    free(text);

    const char *data_dir = settings_get(settings, "dataDir"), *slash = strrchr(path, '/');
    struct found_conf f = {.path = xstrdup(path), .data_dir = xstrdup(data_dir ? data_dir : "")};

    /* Other programs have keys such as server.port. */
    settings_each_key(key, settings) f.listed += matches("server.[0-9]*", key);
    bool lists_servers = f.listed > 0 || settings_get(settings, "dynamicConfigFile");
    json_decref(settings);

    if (matches("*sample.*", slash ? slash + 1 : path))
        f.kind = FOUND_SAMPLE;
    else if (!lists_servers)
        f.kind = FOUND_STANDALONE;
    else
        f.kind = *f.data_dir ? FOUND_MEMBER : FOUND_TEMPLATE;
    return f;
}

void conf_search_add_file(struct conf_search *s, const char *path)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->items[i].kind == FOUND_MEMBER && dir_same(s->items[i].path, path)) return;

    s->items = xrealloc(s->items, (s->n + 1) * sizeof *s->items);
    s->items[s->n] = describe(path);
    s->n_members += s->items[s->n++].kind == FOUND_MEMBER;
}

/* Removes the files that were added after the first n. */
static void drop_after(struct conf_search *s, size_t n)
{
    while (s->n > n) {
        struct found_conf *f = &s->items[--s->n];
        s->n_members -= f->kind == FOUND_MEMBER;
        free(f->path);
        free(f->data_dir);
        free(f->problem);
    }
}

/* Returns the size of the smallest ensemble that a member after the first n files lists; SIZE_MAX without a member. */
static size_t fewest_listed(const struct conf_search *s, size_t n)
{
    size_t fewest = SIZE_MAX;
    for (const struct found_conf *f = s->items + n; f < s->items + s->n; f++) {
        /* The list in a dynamicConfigFile is not read here. It is taken for that of more than one server. */
        size_t listed = f->listed ? f->listed : 2;
        if (f->kind == FOUND_MEMBER && listed < fewest) fewest = listed;
    }
    return fewest;
}

size_t conf_search_needed(const struct conf_search *s)
{
    return fewest_listed(s, 0);
}

/* Returns true if the files after the first n are enough for the servers that one of them lists. */
static bool has_ensemble(const struct conf_search *s, size_t n)
{
    size_t members = 0;
    for (const struct found_conf *f = s->items + n; f < s->items + s->n; f++) members += f->kind == FOUND_MEMBER;
    return members >= fewest_listed(s, n);
}

/* --- folders --- */

static struct folder_list list(struct conf_search *s, const char *folder, size_t most)
{
    if (s->is_for_hint && s->n_listings >= HINT_LISTINGS_MOST) return (struct folder_list){0};

    s->n_listings++;
    return folder_list_at_most(folder, most);
}

/* Returns true for a file confs/zooN.cfg that `up` has generated. A user's copy in another folder has the same mark. */
static bool is_generated(const char *folder, const char *name)
{
    const char *slash = strrchr(folder, '/');
    bool has_mark = false;
    if (strcmp(slash ? slash + 1 : folder, OWN_CONFS) == 0 && file_name_matches("zoo#.cfg", name))
        conf_exists(folder, (int)conf_last_number(name), &has_mark);
    return has_mark;
}

enum generated_files { SKIP_GENERATED, TAKE_GENERATED };

/* Adds the files directly in a folder. Returns true if one of them is a member. */
static bool add_files(struct conf_search *s, const char *folder, enum generated_files generated)
{
    size_t before = s->n_members;
    struct folder_list files = list(s, folder, s->is_for_hint ? HINT_ENTRIES_MOST : SIZE_MAX);
    for (size_t i = 0; i < files.n; i++) {
        const char *name = files.names[i];
        if (!matches("*.cfg", name) && !matches("z*.conf", name) && !matches("z*.properties", name)) continue;
        if (generated == SKIP_GENERATED && is_generated(folder, name)) continue;

        struct stat st;
        char *path = join(folder, name);
        if (stat(path, &st) == 0 && S_ISREG(st.st_mode)) conf_search_add_file(s, path);
        free(path);
    }
    folder_list_free(&files);
    return s->n_members > before;
}

static bool contains(const char *folder, const char *inside)
{
    char *path = join(folder, inside);
    bool exists = access(path, F_OK) == 0;
    free(path);
    return exists;
}

/* Adds the files of the first usual subfolder that contains a member. */
static void add_usual_subfolder(struct conf_search *s, const char *folder)
{
    bool has_member = false;
    for (size_t i = 0; !has_member && i < USUAL_FOLDERS; i++) {
        char *path = join(folder, usual_folders[i]);
        has_member = add_files(s, path, SKIP_GENERATED);
        free(path);
    }
}

/* Returns the path of an entry, which the caller frees. Returns NULL unless it is a folder that can contain files of
 * the user's ensemble. Those of another cluster, and the launcher's copies in run/, are no part of it. */
static char *subfolder(const char *folder, const char *name)
{
    struct stat st;
    char *path = join(folder, name);
    bool is_folder = *name != '.' && stat(path, &st) == 0 && S_ISDIR(st.st_mode);
    if (is_folder && !contains(path, OWN_CONFS "/zoo1.cfg") && !contains(path, "supervisor.pid")) return path;

    free(path);
    return NULL;
}

/* Adds the files of each subfolder, or of its usual subfolder. */
static void add_installations(struct conf_search *s, const char *folder)
{
    struct folder_list entries = list(s, folder, ENTRIES_MOST);
    for (size_t i = 0; i < entries.n; i++) {
        char *path = subfolder(folder, entries.names[i]);
        if (path && !add_files(s, path, SKIP_GENERATED)) add_usual_subfolder(s, path);
        free(path);
    }
    folder_list_free(&entries);
}

/* Adds the installations of the first subfolder that completes the ensemble, such as conf/ for conf/zk1/zoo.cfg. first:
 * the number of files that belong to other operands. */
static void add_group(struct conf_search *s, const char *folder, size_t first)
{
    size_t before = s->n;
    struct folder_list entries = list(s, folder, ENTRIES_MOST);
    for (size_t i = 0; i < entries.n && !has_ensemble(s, first); i++) {
        char *path = subfolder(folder, entries.names[i]);
        if (path) add_installations(s, path);
        if (!has_ensemble(s, first)) drop_after(s, before);
        free(path);
    }
    folder_list_free(&entries);
}

void conf_search_add_folder(struct conf_search *s, const char *folder)
{
    /* A template can look like a member, so the search continues while servers lack a file. */
    size_t first = s->n, members = s->n_members;
    add_files(s, folder, TAKE_GENERATED);
    if (!has_ensemble(s, first)) add_usual_subfolder(s, folder);
    if (!has_ensemble(s, first)) add_installations(s, folder);
    if (!has_ensemble(s, first)) add_group(s, folder, first);

    /* A plain `up` uses the generated files, so they need no hint. */
    if (s->n_members == members && !s->is_for_hint) {
        char *confs = join(folder, OWN_CONFS);
        add_files(s, confs, TAKE_GENERATED);
        free(confs);
    }
}

void conf_search_free(struct conf_search *s)
{
    drop_after(s, 0);
    free(s->items);
}
