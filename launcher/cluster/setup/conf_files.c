/* Stores and looks up the paths of a cluster's own configurations. */
#include "launcher/cluster/setup/conf_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "os/files/text.h"

#define FORMAT_BY_POSITION "format 1"
#define FORMAT_WITH_IDS    "format 2"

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
    return files;
}

struct conf_files conf_files_of(const struct cluster *c)
{
    if (!c->files) return load(c);

    struct conf_files copy = *c->files;
    for (size_t i = 0; i < copy.n; i++) copy.paths[i] = xstrdup(c->files->paths[i]);
    return copy;
}

void conf_files_free(struct conf_files *files)
{
    while (files->n > 0) free(files->paths[--files->n]);
}

bool conf_files_are_new(const struct cluster *c)
{
    if (!c->files) return false;

    struct conf_files stored = load(c);
    bool same = stored.n == c->files->n;
    for (size_t i = 0; same && i < stored.n; i++)
        same = stored.ids[i] == c->files->ids[i] && strcmp(stored.paths[i], c->files->paths[i]) == 0;
    conf_files_free(&stored);
    return !same;
}

bool conf_files_store(const struct cluster *c, char **why)
{
    if (!c->files) return true;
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
