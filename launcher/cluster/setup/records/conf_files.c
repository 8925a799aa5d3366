/* Stores and looks up the paths of a cluster's own configurations. */
#include "launcher/cluster/setup/records/conf_files.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "os/files/text.h"
#include "store/dir.h"
#include "store/server_files.h"

#define FORMAT_BY_POSITION  "format 1"
#define FORMAT_WITH_IDS     "format 2"
#define FOLDERS_FORMAT_LINE "format 1"

/* Adds the file of a line. Returns false if the line lacks an id that is higher than the previous one. */
static bool add_line(struct conf_files *files, struct slice line, bool has_id)
{
    char *text = xasprintf("%.*s", SLICE_ARG(line)), *path = text;
    long id = has_id ? strtol(text, &path, 10) : (long)files->n + 1;
    int lowest = files->n ? files->ids[files->n - 1] + 1 : 0;
    bool is_valid = !has_id || (*path++ == ' ' && id >= lowest && id <= SERVER_ID_MOST);

    if (is_valid) {
        files->ids[files->n] = (int)id;
        files->paths[files->n++] = xstrdup(path);
    }
    free(text);
    return is_valid;
}

static void load_folders(const struct cluster *c, struct conf_files *files)
{
    struct bytes text;
    char *note = cluster_path(c, WORKING_FOLDERS_NOTE);
    bool is_read = text_read(&text, note, "list of working folders", NULL) == 0;

    struct slice rest = bytes_slice(&text), path, folder;
    bool is_valid = is_read && text_line(&rest, &path) && slice_equal(path, slice_str(FOLDERS_FORMAT_LINE));
    while (is_valid && text_line(&rest, &path) && text_line(&rest, &folder)) {
        for (size_t i = 0; i < files->n && folder.len > 0; i++)
            if (!files->folders[i] && slice_equal(path, slice_str(files->paths[i])))
                files->folders[i] = xasprintf("%.*s", SLICE_ARG(folder));
    }

    text_free(&text);
    free(note);
}

static bool store_folders(const struct conf_files *files, char **why)
{
    struct bytes text = {0};
    for (size_t i = 0; i < files->n; i++) {
        if (!files->folders[i]) continue;
        if (text.len == 0) bytes_printf(&text, FOLDERS_FORMAT_LINE "\n");
        bytes_printf(&text, "%s\n%s\n", files->paths[i], files->folders[i]);
    }

    bool ok = text.len ? file_write(WORKING_FOLDERS_NOTE, &text, why) : text_remove(WORKING_FOLDERS_NOTE, why) == 0;
    bytes_free(&text);
    return ok;
}

static struct conf_files load(const struct cluster *c)
{
    struct conf_files files = {0};
    struct bytes text;
    char *note = cluster_path(c, CONF_FILES_NOTE);
    bool is_read = text_read(&text, note, "list of configurations", NULL) == 0;

    struct slice rest = bytes_slice(&text), line;
    bool has_format = is_read && text_line(&rest, &line);
    bool has_ids = has_format && slice_equal(line, slice_str(FORMAT_WITH_IDS));
    bool is_valid = has_ids || (has_format && slice_equal(line, slice_str(FORMAT_BY_POSITION)));
    while (is_valid && files.n < MEMBERS_MOST && text_line(&rest, &line)) is_valid = add_line(&files, line, has_ids);

    text_free(&text);
    free(note);
    if (files.n) load_folders(c, &files);
    return files;
}

struct conf_files conf_files_of(const struct cluster *c)
{
    if (!c->files) return load(c);

    struct conf_files copy = *c->files;
    for (size_t i = 0; i < copy.n; i++) copy.paths[i] = xstrdup(c->files->paths[i]);
    for (size_t i = 0; i < copy.n; i++) copy.folders[i] = c->files->folders[i] ? xstrdup(c->files->folders[i]) : NULL;
    return copy;
}

void conf_files_free(struct conf_files *files)
{
    for (size_t i = 0; i < files->n; i++) {
        free(files->folders[i]);
        files->folders[i] = NULL;
    }
    while (files->n > 0) free(files->paths[--files->n]);
}

bool conf_files_are_new(const struct cluster *c)
{
    if (!c->files) return false;

    struct conf_files stored = load(c);
    bool same = stored.n == c->files->n;
    for (size_t i = 0; same && i < stored.n; i++)
        same = stored.ids[i] == c->files->ids[i] && strcmp(stored.paths[i], c->files->paths[i]) == 0;
    for (size_t i = 0; same && i < stored.n; i++) {
        const char *before = stored.folders[i], *now = c->files->folders[i];
        same = strcmp(before ? before : "", now ? now : "") == 0;
    }
    conf_files_free(&stored);
    return !same;
}

bool conf_files_store(const struct cluster *c, char **why)
{
    if (!c->files) return true;
    if (!store_folders(c->files, why)) return false;
    if (c->files->n == 0) return text_remove(CONF_FILES_NOTE, why) == 0;

    struct bytes text = {0};
    bool needs_ids = c->files->ids[0] != 1 || c->files->ids[c->files->n - 1] != (int)c->files->n;
    bytes_printf(&text, "%s\n", needs_ids ? FORMAT_WITH_IDS : FORMAT_BY_POSITION);
    for (size_t i = 0; i < c->files->n; i++) {
        if (needs_ids) bytes_printf(&text, "%d ", c->files->ids[i]);
        bytes_printf(&text, "%s\n", c->files->paths[i]);
    }

    bool ok = file_write(CONF_FILES_NOTE, &text, why);
    bytes_free(&text);
    return ok;
}

int conf_files_id(const struct conf_files *files, size_t position)
{
    if (position < files->n) return files->ids[position];
    int highest = files->n ? files->ids[files->n - 1] : 0;
    return highest + 1 + (int)(position - files->n);
}

int cluster_id_at(const struct cluster *c, size_t position)
{
    struct conf_files files = conf_files_of(c);
    int id = conf_files_id(&files, position);
    conf_files_free(&files);
    return id;
}

static const char *find_path(const struct conf_files *files, int id)
{
    for (size_t i = 0; i < files->n; i++)
        if (files->ids[i] == id) return files->paths[i];
    return NULL;
}

char *conf_files_path(const struct conf_files *files, int id)
{
    if (files->n == 0) return xasprintf(OWN_CONFS "/zoo%d.cfg", id);
    const char *path = find_path(files, id);
    return path ? xstrdup(path) : NULL;
}

const char *conf_files_folder(const struct conf_files *files, const char *path)
{
    for (size_t i = 0; i < files->n; i++)
        if (strcmp(files->paths[i], path) == 0) return files->folders[i];
    return NULL;
}

struct start_place conf_files_place(const struct conf_files *files, const char *at, int id, bool is_generated)
{
    if (files->n == 0) return start_place_new(at, NULL, OWN_CONFS);

    char *path = is_generated ? NULL : conf_files_path(files, id);
    char *env_folder = conf_folder(path ? path : files->paths[0]);
    struct start_place place = start_place_new(at, path ? conf_files_folder(files, path) : NULL, env_folder);
    free(env_folder);
    free(path);
    return place;
}

struct start_place cluster_start_place(const struct cluster *c, const char *at, int id, const char *cfg)
{
    /* A file that the user has named belongs to the user, whatever its first line is. */
    char *copies = cluster_path(c, COPIED_CONFS), *folder = conf_folder(cfg);
    bool is_generated = false;
    if (dir_same(folder, copies)) conf_exists(copies, id, &is_generated);
    free(folder);
    free(copies);

    struct conf_files files = conf_files_of(c);
    struct start_place place = conf_files_place(&files, at, id, is_generated);
    conf_files_free(&files);
    return place;
}

char *cluster_confs_name(const struct cluster *c)
{
    struct conf_files files = conf_files_of(c);
    char *name = files.n ? xasprintf("the ensemble of %s", files.paths[0]) : xstrdup(OWN_CONFS "/");
    conf_files_free(&files);
    return name;
}

char *cluster_own_conf(const struct cluster *c, int id)
{
    struct conf_files files = conf_files_of(c);
    char *inside = conf_files_path(&files, id), *path = inside ? cluster_path(c, inside) : NULL;
    conf_files_free(&files);
    free(inside);
    return path;
}

bool cluster_has_users_conf(const struct cluster *c, int id)
{
    struct conf_files files = conf_files_of(c);
    char *confs = cluster_path(c, OWN_CONFS);
    bool is_generated = true;
    bool has = files.n ? find_path(&files, id) != NULL : conf_exists(confs, id, &is_generated) && !is_generated;
    conf_files_free(&files);
    free(confs);
    return has;
}

bool conf_is_in_copies(const char *path)
{
    return strncmp(path, COPIED_CONFS "/", strlen(COPIED_CONFS "/")) == 0;
}

/* --- one configuration --- */

char *conf_text(const char *path)
{
    struct bytes text;
    bool is_read = text_read(&text, path, "zoo.cfg", NULL) == 0;
    char *copy = xstrdup(is_read ? (const char *)text.data + text.head : "");
    text_free(&text);
    return copy;
}

bool conf_exists(const char *dir, int id, bool *ours)
{
    char *path = xasprintf("%s/zoo%d.cfg", dir, id);
    struct bytes text;
    bool read = text_read(&text, path, "zoo.cfg", NULL) == 0, there = read || access(path, R_OK) == 0;
    if (there) *ours = read && strncmp((const char *)text.data + text.head, CONF_MARK, strlen(CONF_MARK)) == 0;
    text_free(&text);
    free(path);
    return there;
}

char *conf_folder(const char *cfg)
{
    return strchr(cfg, '/') ? dir_parent(cfg) : xstrdup(".");
}

/* A server writes a backup of its configuration only with reconfigEnabled=true. */
static bool is_servers_backup(const char *path)
{
    char *text = conf_text(path);
    bool is = strstr(text, "reconfigEnabled") != NULL;
    free(text);
    return is;
}

void conf_drop_lists(const char *cfg)
{
    const char *slash = strrchr(cfg, '/');
    char *dir = conf_folder(cfg);
    char *prefix = xasprintf("%s.", slash ? slash + 1 : cfg);

    struct folder_list files = folder_list(dir);
    for (size_t i = 0; i < files.n; i++) {
        if (strncmp(files.names[i], prefix, strlen(prefix)) != 0) continue;
        const char *rest = files.names[i] + strlen(prefix);
        char *path = xasprintf("%s/%s", dir, files.names[i]);
        bool is_list = file_name_matches("dynamic.#", rest) || strncmp(rest, "dynamic.next", 12) == 0 ||
                       file_name_matches("dynamic.#.tmp", rest);
        if (is_list || (strcmp(rest, "bak") == 0 && is_servers_backup(path))) unlink(path);
        free(path);
    }
    folder_list_free(&files);
    free(dir);
    free(prefix);
}
