/* Creates files and folders in a cluster's folder, and records them. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/system/program.h"
#include "os/files/folder.h"
#include "os/files/remedy.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"

/* Returns the end of an error message with the command that imports data of Apache ZooKeeper. The caller frees it. The
 * current directory must be the cluster's folder. */
static char *import_command(const struct member *m)
{
    char *here = getcwd(NULL, 0), *program = program_call("zkserver");
    struct bytes b = {0};
    bytes_printf(&b, ". To keep the data, import it for each server: cd ");
    put_word(&b, here ? here : ".");
    bytes_printf(&b, " && %s import ", program);
    put_word(&b, m->cfg);
    free(program);
    free(here);
    return bytes_text(&b);
}

/* Returns false with *why if dataDir contains only data of the other engine, because the server would start with an
 * empty tree. */
static bool is_own_data(const struct member *m, char **why)
{
    bool apache = m->engine == ENGINE_APACHE;
    char *ours = xasprintf("%s/log.db", m->log_dir), *theirs = xasprintf("%s/version-2", m->data_dir);
    bool has_theirs = store_has_apache(m->data_dir, m->log_dir);
    bool has_ours = (apache || has_theirs) && store_has_own(m->data_dir, m->log_dir);
    bool own = apache ? has_theirs || !has_ours : has_ours || !has_theirs;
    char *import = !own && !apache ? import_command(m) : xstrdup("");
    if (!own)
        *why = xasprintf("%s was written by %s, but zoo%d runs %s, which cannot read this format; use --engine %s or "
                         "another dataDir, or move the data away%s",
                         apache ? ours : theirs, apache ? "zkserver" : "Apache ZooKeeper", m->id,
                         apache ? "Apache ZooKeeper" : "zkserver", apache ? "zkserver" : "apache", import);
    free(import);
    free(ours);
    free(theirs);
    return own;
}

bool member_check_data(const struct member *m, char **why)
{
    if (!is_own_data(m, why)) return false;
    char *path = xasprintf("%s/myid", m->data_dir), *problem = NULL, *end = NULL;
    struct bytes text;
    bool ok = true;
    if (text_read(&text, path, "myid", &problem) == 0) {
        const char *id = (const char *)text.data + text.head;
        ok = strtol(id, &end, 10) == m->id && end != id;
        if (end == id)
            *why = xasprintf("%s contains no server id; write only the number %d into this file, or delete it", path,
                             m->id);
        else if (!ok)
            *why = xasprintf("%s belongs to another server (expected the id %d); choose another dataDir in %s, or "
                             "delete this myid file",
                             path, m->id, m->own ? m->own : m->cfg);
    } else if (errno != ENOENT && errno != ENOTDIR) {
        *why = xstrdup(problem);
        ok = false;
    }
    text_free(&text);
    free(problem);
    free(path);
    return ok;
}

int member_make(const struct member *m, char **why)
{
    if (!folder_make(m->data_dir, why) || !member_check_data(m, why)) return -1;

    /* The server would create this folder, but `down --clean` would then take it for a folder of the user. */
    bool has_log_folder = *m->log_dir != '/' && strcmp(m->log_dir, m->data_dir) != 0;
    if (has_log_folder && !folder_make(m->log_dir, why)) return -1;

    char *path = xasprintf("%s/myid", m->data_dir);
    struct bytes id = {0};
    bytes_printf(&id, "%d\n", m->id);
    bool ok = access(path, F_OK) == 0 || file_write(path, &id, why);
    bytes_free(&id);
    free(path);
    return ok ? 0 : -1;
}

static void note_made(const char *path)
{
    FILE *f = *path == '/' ? NULL : fopen(MADE_LIST, "a");
    if (!f) return;
    fprintf(f, "%s\n", path);
    fclose(f);
}

bool member_move_data_aside(const struct member *m, char **why)
{
    const char *folders[] = {m->data_dir, m->log_dir};
    size_t n = dir_same(m->data_dir, m->log_dir) ? 1 : 2;
    if (data_folders_move_aside(folders, n, why) != 0) return false;

    for (size_t i = 0; i < n; i++) {
        char *previous = data_folder_previous(folders[i]);
        note_made(previous);
        free(previous);
    }
    return true;
}

bool folder_make(const char *path, char **why)
{
    char *failed = NULL;
    if (folder_create_noting(path, note_made, &failed) == 0) return true;

    if (errno == ENOTDIR)
        *why = xasprintf("%s is a file where a folder is needed; move it away", failed);
    else
        *why = xasprintf("cannot create the folder %s: %s; %s", failed, strerror(errno), file_remedy(errno));
    free(failed);
    return false;
}

bool file_write(const char *path, const struct bytes *text, char **why)
{
    struct stat st;
    bool was_there = stat(path, &st) == 0;
    bool ok = file_replace(path, text->data, text->len, 0666);
    if (!ok) *why = xasprintf("cannot write %s: %s; %s", path, strerror(errno), file_remedy(errno));
    if (ok && !was_there) note_made(path);
    return ok;
}

char *conf_folder(const char *cfg)
{
    return strchr(cfg, '/') ? dir_parent(cfg) : xstrdup(".");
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
        if (strcmp(rest, "bak") != 0 && strncmp(rest, "dynamic.", 8) != 0) continue;
        char *path = xasprintf("%s/%s", dir, files.names[i]);
        unlink(path);
        free(path);
    }
    folder_list_free(&files);
    free(dir);
    free(prefix);
}
