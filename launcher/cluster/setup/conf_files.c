/* Stores and looks up the paths of a cluster's own configurations. */
#include "launcher/cluster/setup/conf_files.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "os/files/text.h"

#define FORMAT_LINE "format 1"

static struct conf_files load(const struct cluster *c)
{
    struct conf_files files = {0};
    struct bytes text;
    char *note = cluster_path(c, CONF_FILES_NOTE);
    bool is_read = text_read(&text, note, "list of configurations", NULL) == 0;

    struct slice rest = bytes_slice(&text), line;
    bool is_valid = is_read && text_line(&rest, &line) && slice_equal(line, slice_str(FORMAT_LINE));
    while (is_valid && files.n < MEMBERS_MOST && text_line(&rest, &line))
        files.paths[files.n++] = xasprintf("%.*s", SLICE_ARG(line));

    text_free(&text);
    free(note);
    return files;
}

struct conf_files conf_files_of(const struct cluster *c)
{
    if (!c->files) return load(c);

    struct conf_files copy = {.n = c->files->n};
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
    for (size_t i = 0; same && i < stored.n; i++) same = strcmp(stored.paths[i], c->files->paths[i]) == 0;
    conf_files_free(&stored);
    return !same;
}

bool conf_files_store(const struct cluster *c, char **why)
{
    if (!c->files) return true;
    if (c->files->n == 0) return text_remove(CONF_FILES_NOTE, why) == 0;

    struct bytes text = {0};
    bytes_printf(&text, FORMAT_LINE "\n");
    for (size_t i = 0; i < c->files->n; i++) bytes_printf(&text, "%s\n", c->files->paths[i]);
    bool ok = file_write(CONF_FILES_NOTE, &text, why);
    bytes_free(&text);
    return ok;
}

char *conf_files_path(const struct conf_files *files, int id)
{
    if (files->n == 0) return xasprintf(OWN_CONFS "/zoo%d.cfg", id);
    return (size_t)id <= files->n ? xstrdup(files->paths[id - 1]) : NULL;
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
    bool has = files.n ? (size_t)id <= files.n : conf_exists(confs, id, &is_generated) && !is_generated;
    conf_files_free(&files);
    free(confs);
    return has;
}

bool conf_is_in_copies(const char *path)
{
    return strncmp(path, COPIED_CONFS "/", strlen(COPIED_CONFS "/")) == 0;
}
