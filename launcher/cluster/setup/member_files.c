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
#include "launcher/cluster/setup/records/made.h"
#include "launcher/system/program.h"
#include "os/files/folder.h"
#include "os/files/remedy.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/server_files.h"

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

/* Returns true if the launcher has created this folder for the data of a server. */
static bool owns_data_folder(const char *path)
{
    struct made_record record = made_read(".");
    bool owns = made_is(&record, ".", MADE_DATA, path);
    made_free(&record);
    return owns;
}

bool member_make_folders(const struct member *m, char **why)
{
    /* One folder can be the parent of the other, so both are examined first. */
    bool is_data_new = access(m->data_dir, F_OK) != 0, is_log_new = access(m->log_dir, F_OK) != 0;
    if (!is_data_new && !is_log_new) return true;

    /* A log is useless without its snapshots, so the launcher owns the data in both folders or in none. */
    bool owns_data = is_data_new ? made_covers(".", m->data_dir) : owns_data_folder(m->data_dir);
    bool owns_log = is_log_new ? made_covers(".", m->log_dir) : owns_data_folder(m->log_dir);

    /* The server reports why it cannot create a dataLogDir elsewhere. */
    bool makes_log = *m->log_dir != '/' || owns_log;
    if (!folder_make(m->data_dir, why) || (makes_log && !folder_make(m->log_dir, why))) return false;

    if (owns_data && owns_log) {
        if (is_data_new) made_note(".", MADE_DATA, m->data_dir);
        if (is_log_new && !dir_same(m->data_dir, m->log_dir)) made_note(".", MADE_DATA, m->log_dir);
    }
    return true;
}

/* Data without their myid can be the user's. Stores that result of made_read(), which a new myid would hide. */
static void note_doubt(const char *data_dir)
{
    struct made_record record = made_read(".");
    if (made_is(&record, ".", MADE_FOLDER, data_dir)) made_note(".", MADE_FOLDER, data_dir);
    made_free(&record);
}

int member_make(const struct member *m, char **why)
{
    if (!member_make_folders(m, why) || !member_check_data(m, why)) return -1;
    made_expect(".", m->log);

    char *path = xasprintf("%s/myid", m->data_dir);
    struct bytes id = {0};
    bytes_printf(&id, "%d\n", m->id);
    bool is_new = access(path, F_OK) != 0;
    if (is_new && server_files_exist(m->data_dir, FILES_ALL)) note_doubt(m->data_dir);
    bool ok = !is_new || file_write(path, &id, why);
    if (is_new && ok) made_note(".", MADE_ONCE, path);
    bytes_free(&id);
    free(path);
    return ok ? 0 : -1;
}

/* Returns false with *why if a move would replace data that the launcher has not put into this folder. */
static bool can_receive(const struct made_record *record, const char *previous, char **why)
{
    if (made_find(record, ".", previous) || !server_files_exist(previous, FILES_DATA | FILES_APACHE)) return true;
    *why = xasprintf("%s is needed for the server's old data, but contains data that pseudo-cluster has not put there; "
                     "move that folder away",
                     previous);
    return false;
}

bool member_move_data_aside(const struct member *m, char **why)
{
    const char *folders[] = {m->data_dir, m->log_dir};
    char *previous[] = {data_folder_previous(m->data_dir), data_folder_previous(m->log_dir)};
    const bool is_new[] = {access(previous[0], F_OK) != 0, access(previous[1], F_OK) != 0};
    size_t n = dir_same(m->data_dir, m->log_dir) ? 1 : 2;

    struct made_record record = made_read(".");
    bool ok = can_receive(&record, previous[0], why) && can_receive(&record, previous[1], why) &&
              data_folders_move_aside(folders, n, why) == 0;

    /* The data of the user remain the user's in their new place. */
    for (size_t i = 0; i < n && ok; i++) {
        enum made_kind kind = made_is(&record, ".", MADE_DATA, folders[i]) ? MADE_DATA : MADE_FOLDER;
        if (is_new[i] || made_find(&record, ".", previous[i])) made_note(".", kind, previous[i]);
    }

    made_free(&record);
    free(previous[0]);
    free(previous[1]);
    return ok;
}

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
    made_expect(".", path);
    bool ok = file_replace(path, text->data, text->len, 0666);
    if (!ok) *why = xasprintf("cannot write %s: %s; %s", path, strerror(errno), file_remedy(errno));
    return ok;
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
