/* Lists the files in a folder that can be the zoo.cfg of a server. */
#define _GNU_SOURCE /* FNM_CASEFOLD */
#include "launcher/cluster/setup/conf_search.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/settings.h"
#include "store/dir.h"
#include "store/server_files.h"

/* A folder with more entries is not that of a tutorial, and the search would delay `up`. */
enum {
    ENTRIES_MOST = 200,      /* for a search of its subfolders */
    HINT_ENTRIES_MOST = 1000 /* for a search that the user has not requested */
};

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

static enum found_kind kind_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    if (matches("*sample.*", slash ? slash + 1 : path)) return FOUND_SAMPLE;

    /* Other programs have keys such as server.port. */
    char *text = conf_text(path);
    json_t *settings = settings_parse(slice_str(text));
    bool lists_servers = settings_get(settings, "dynamicConfigFile") != NULL;
    settings_each_key(key, settings) lists_servers |= matches("server.[0-9]*", key);
    json_decref(settings);
    free(text);
    return lists_servers ? FOUND_MEMBER : FOUND_STANDALONE;
}

void conf_search_add_file(struct conf_search *s, const char *path)
{
    enum found_kind kind = kind_of(path);
    for (size_t i = 0; kind == FOUND_MEMBER && i < s->n; i++)
        if (dir_same(s->items[i].path, path)) return;

    s->items = xrealloc(s->items, (s->n + 1) * sizeof *s->items);
    s->items[s->n++] = (struct found_conf){xstrdup(path), kind};
    s->n_members += kind == FOUND_MEMBER;
}

/* Adds the files directly in a folder. Returns true if one of them is a member. */
static bool add_files(struct conf_search *s, const char *folder)
{
    size_t before = s->n_members;
    struct folder_list files = s->is_for_hint ? folder_list_at_most(folder, HINT_ENTRIES_MOST) : folder_list(folder);
    for (size_t i = 0; i < files.n; i++) {
        const char *name = files.names[i];
        if (!matches("*.cfg", name) && !matches("z*.conf", name) && !matches("z*.properties", name)) continue;

        struct stat st;
        char *path = join(folder, name);
        bool is_skipped = s->is_for_hint && file_name_matches("confs/zoo#.cfg", path);
        if (!is_skipped && stat(path, &st) == 0 && S_ISREG(st.st_mode)) conf_search_add_file(s, path);
        free(path);
    }
    folder_list_free(&files);
    return s->n_members > before;
}

/* Does the same, and continues in the usual subfolders of an installation. */
static bool add_installation(struct conf_search *s, const char *folder)
{
    static const char *const usual[] = {"conf", "confs", "config"};
    bool has_member = add_files(s, folder);
    for (size_t i = 0; !has_member && i < sizeof usual / sizeof *usual; i++) {
        char *path = join(folder, usual[i]);
        has_member = add_files(s, path);
        free(path);
    }
    return has_member;
}

void conf_search_add_folder(struct conf_search *s, const char *folder)
{
    if (add_installation(s, folder)) return;

    struct folder_list entries = folder_list_at_most(folder, ENTRIES_MOST);
    for (size_t i = 0; i < entries.n; i++) {
        /* The files of another cluster, and the launcher's copies in run/, are no part of the user's ensemble. */
        char *path = join(folder, entries.names[i]), *mark = join(path, "confs/zoo1.cfg");
        struct stat st;
        if (*entries.names[i] != '.' && stat(mark, &st) != 0 && errno == ENOENT) add_installation(s, path);
        free(mark);
        free(path);
    }
    folder_list_free(&entries);
}

void conf_search_free(struct conf_search *s)
{
    for (size_t i = 0; i < s->n; i++) free(s->items[i].path);
    free(s->items);
}
