/* The znodes of an ensemble, for `up --like --data`. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <time.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/twin/read/original_read.h"
#include "launcher/znodes/replace.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "store/layout.h"
#include "store/server_files.h"

/* --- znodes as `import` reads them --- */

static int read_znodes(struct state *s, struct original_data *d, char **why)
{
    struct import im = {.mode = IMPORT_REPLACE, .ephemerals = d->ephemerals};
    struct import_rules rules = {.skip_acl = true};
    struct state fresh = {.tree = tree_new(1)};
    struct znode_file f = {0};
    int exit = znode_file_read(&f, d->path, why) == 0 ? 0 : EXIT_FAILED;
    auth_init(&rules.ids, SLICE_OF("127.0.0.1"));
    if (!exit) exit = replace_check(&im, &f, why);
    if (!exit) exit = replace_state(&im, s, &fresh, &f, &rules, why);
    d->left_out = im.left_out;
    d->is_from_client = true;
    if (!exit) d->name = xstrdup(d->path);
    znode_file_free(&f);
    import_rules_free(&rules);
    state_free(&fresh);
    return exit;
}

/* --- data folders --- */

enum { DEPTH_MOST = 4, FOUND_MOST = 256 };

/* Folders with data. Apache ZooKeeper can have its snapshots and its logs in different folders. */
struct data_folders {
    struct data_folder {
        char *path;
        bool snapshots, logs, own; /* own: written by zkserver */
    } * list;
    size_t n;
};

static void look(struct data_folders *f, const char *path, int depth)
{
    struct data_folder at = {0};
    char *inner = xasprintf("%s/version-2", path);
    struct folder_list files = folder_list(inner);
    for (size_t i = 0; i < files.n; i++) {
        if (strcmp(files.names[i], APACHE_BARRIER) == 0) continue;
        at.snapshots |= strncmp(files.names[i], "snapshot.", 9) == 0;
        at.logs |= strncmp(files.names[i], "log.", 4) == 0;
    }
    folder_list_free(&files);
    free(inner);
    at.own = access(path, R_OK | X_OK) == 0 && layout_has_log(path);
    if ((at.snapshots || at.logs || at.own) && f->n < FOUND_MOST) {
        at.path = xstrdup(path);
        f->list = xrealloc(f->list, (f->n + 1) * sizeof *f->list);
        f->list[f->n++] = at;
        return;
    }
    if (depth == DEPTH_MOST) return;

    files = folder_list(path);
    for (size_t i = 0; i < files.n; i++) {
        struct stat st;
        char *inside = xasprintf("%s/%s", path, files.names[i]);
        if (*files.names[i] != '.' && lstat(inside, &st) == 0 && S_ISDIR(st.st_mode)) look(f, inside, depth + 1);
        free(inside);
    }
    folder_list_free(&files);
}

static size_t common(const char *a, const char *b)
{
    size_t n = 0;
    while (a[n] && a[n] == b[n]) n++;
    return n;
}

/* Returns the folder with the logs that belong to a folder which has only snapshots: the nearest one. */
static const char *logs_of(const struct data_folders *f, const struct data_folder *p)
{
    const char *best = p->path;
    size_t most = 0;
    for (size_t i = 0; i < f->n && !p->logs; i++) {
        const struct data_folder *other = &f->list[i];
        size_t n = common(other->path, p->path);
        if (!other->logs || other->snapshots || n <= most) continue;
        best = other->path;
        most = n;
    }
    return best;
}

/* Adds the folders as sources. A folder with only logs is used if no folder has snapshots. */
static void take_sources(struct sources *all, const struct data_folders *f)
{
    bool snapshots = false;
    for (size_t i = 0; i < f->n; i++) snapshots |= f->list[i].snapshots || f->list[i].own;
    all->list = xcalloc(f->n + 1, sizeof *all->list);
    for (size_t i = 0; i < f->n; i++) {
        const struct data_folder *p = &f->list[i];
        char *why = NULL;
        struct source *s = &all->list[all->n];
        if (snapshots && !p->snapshots && !p->own) continue;
        if (source_of_folder(s, p->path, &why) != 0) {
            free(why);
            continue;
        }
        all->n++;
        if (p->own || p->logs || strcmp(s->log_dir, s->data_dir) != 0) continue;
        free(s->log_dir);
        s->log_dir = xstrdup(logs_of(f, p));
    }
}

/* Searches the folder of a file; for .../conf/zoo.cfg, the folder above conf. */
static void look_near(struct data_folders *f, const char *path)
{
    struct stat st;
    char *folder = xstrdup(path), *slash;
    if (stat(path, &st) == 0 && !S_ISDIR(st.st_mode)) {
        slash = strrchr(folder, '/');
        if (slash)
            *slash = '\0';
        else
            strcpy(folder, ".");
        slash = strrchr(folder, '/');
        if (slash && strcmp(slash, "/conf") == 0) *slash = '\0';
    }
    look(f, *folder ? folder : "/", 0);
    free(folder);
}

/* Adds the dataDir and the dataLogDir of each zoo.cfg in a file or folder, as its server finds them. */
static void look_configured(struct data_folders *f, const char *path)
{
    struct stat st;
    struct conf_search found = {0};
    char *here = realpath(".", NULL);
    if (here && stat(path, &st) == 0 && S_ISDIR(st.st_mode))
        conf_search_add_folder(&found, path);
    else if (here)
        conf_search_add_file(&found, path);

    for (const struct found_conf *file = found.items; file < found.items + found.n; file++) {
        bool is_server = file->kind == FOUND_MEMBER || (file->kind == FOUND_STANDALONE && !found.n_members);
        if (!is_server || !*file->data_dir) continue;

        struct conf conf;
        struct start_place place =
            working_folder_find(&(struct folder_question){.base = here, .found = &found, .file = file});
        start_place_read(&place, &conf, file->path, NULL);
        const char *log_dir = conf.data_log_dir && *conf.data_log_dir ? conf.data_log_dir : file->data_dir;
        char *data = start_place_resolve(&place, file->data_dir), *log = start_place_resolve(&place, log_dir);
        look(f, data, DEPTH_MOST);
        if (strcmp(data, log) != 0) look(f, log, DEPTH_MOST);

        free(data);
        free(log);
        conf_free(&conf);
        start_place_free(&place);
    }
    conf_search_free(&found);
    free(here);
}

static int read_files(struct state *s, struct original_data *d, char **why)
{
    struct data_folders f = {0};
    struct sources all = {0};
    if (!file_is_stream(d->path)) look_near(&f, d->path);

    /* The ensemble may be installed on this machine. */
    if (d->original && !f.n && !file_is_stream(d->path)) look_configured(&f, d->path);
    for (size_t i = 0; d->original && i < d->original->n && !f.n; i++) {
        const struct original_line *l = original_find(&d->original->confs[i], "dataDir");
        if (l && *l->value == '/') look(&f, l->value, DEPTH_MOST);
    }
    if (!f.n && !d->original) return read_znodes(s, d, why);
    take_sources(&all, &f);
    const struct source *from = NULL;
    if (all.n > MEMBERS_MOST)
        *why = xasprintf("%s contains the data of more than %d servers; name one dataDir with --data-from", d->path,
                         MEMBERS_MOST);
    else if (all.n > 1)
        from = sources_newest(&all, DISK_TO_COPY_TREE, false, why);
    else if (all.n == 1 && source_check(&all.list[0], why) == 0)
        from = &all.list[0];
    int exit = from ? state_read(s, from, STATE_NEWEST, why) : EXIT_REFUSED;
    if (!all.n)
        *why = xasprintf(
            "%s contains no data of ZooKeeper; --data-from takes a dataDir, or a file that `import` can read", d->path);
    if (!exit) d->name = xstrdup(from->name);
    for (size_t i = 0; i < f.n; i++) free(f.list[i].path);
    free(f.list);
    sources_free(&all);
    return exit;
}

/* --- data that the user has named --- */

/* Returns a temporary folder with a link to a single snapshot, for example from the admin page `snapshot`. The caller
 * deletes it and frees the path. Returns NULL with *why on failure. */
static char *folder_for(const char *snapshot, char **why)
{
    const char *tmp = getenv("TMPDIR");
    char *folder = xasprintf("%s/pseudo-cluster-snapshot-XXXXXX", tmp && *tmp ? tmp : "/tmp");
    char *real = realpath(snapshot, NULL), *link = NULL;
    bool ok = real && mkdtemp(folder);
    if (ok) link = xasprintf("%s%s", folder, strrchr(real, '/'));
    if (ok && symlink(real, link) != 0) {
        remove_tree(folder);
        ok = false;
    }
    if (!ok) *why = xasprintf("cannot link %s in %s: %s", snapshot, folder, strerror(errno));
    free(link);
    free(real);
    if (ok) return folder;
    free(folder);
    return NULL;
}

/* Reads a dataDir, version-2, a save, a single snapshot, a folder that contains such folders, or znodes as `import`
 * reads them. */
static int read_backup(struct state *s, struct original_data *d, char **why)
{
    struct stat st;
    struct source from;
    char *none = NULL, *slash = strrchr(d->path, '/');
    bool file = file_is_stream(d->path) || (stat(d->path, &st) == 0 && S_ISREG(st.st_mode));
    bool snapshot = file && strncmp(slash ? slash + 1 : d->path, "snapshot.", 9) == 0;
    if (file && !snapshot) return read_znodes(s, d, why);
    char *folder = snapshot ? folder_for(d->path, why) : xstrdup(d->path);
    bool found = folder && source_of_folder(&from, folder, &none) == 0;
    int exit = found ? source_check(&from, why) : !folder ? EXIT_FAILED : read_files(s, d, why);
    if (found && !exit) exit = state_read(s, &from, STATE_NEWEST, why);
    if (found) source_free(&from);
    if (found && !exit) d->name = xstrdup(d->path);
    if (snapshot && folder) remove_tree(folder);
    free(folder);
    free(none);
    return exit;
}

/* --- ephemeral znodes --- */

struct lasting {
    struct state *s;
    struct bytes txns; /* pairs of transactions, each with its length before it */
    int64_t now_ms;
    size_t n;
};

static void put_txn(struct lasting *l, const struct bytes *txn)
{
    bytes_i32(&l->txns, (int32_t)txn->len);
    bytes_put(&l->txns, txn->data, txn->len);
}

/* Adds two transactions, which delete an ephemeral znode and create a persistent one with the same data and ACL. */
static void replace_ephemeral(void *arg, const struct znode *n)
{
    struct lasting *l = arg;
    struct bytes path = {0}, txn = {0};
    if (!znode_is_ephemeral(n)) return;
    l->n++;
    znode_path(n, &path);
    txn_header_put(&txn, &(struct txn_header){0, 0, ++l->s->zxid, l->now_ms, OP_DELETE});
    delete_txn_put(&txn, &(struct delete_txn){bytes_slice(&path)});
    put_txn(l, &txn);
    bytes_clear(&txn);
    txn_header_put(&txn, &(struct txn_header){0, 0, ++l->s->zxid, l->now_ms, OP_CREATE});
    create_txn_put(&txn, &(struct create_txn){bytes_slice(&path), znode_data(n), znode_acl(l->s->tree, n), false, -1});
    put_txn(l, &txn);
    bytes_free(&txn);
    bytes_free(&path);
}

/* Makes ephemeral znodes persistent, or lets them end with their sessions. */
static void end_sessions(struct state *s, struct original_data *d)
{
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    struct lasting l = {.s = s, .now_ms = (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000};
    int64_t zxid = s->zxid;
    tree_each(s->tree, replace_ephemeral, &l);
    if (!d->ephemerals) {
        d->left_out += l.n;
        s->zxid = zxid;
    }
    for (size_t from = 0; d->ephemerals && from < l.txns.len;) {
        int32_t len = (int32_t)be32_get(l.txns.data + from);
        tree_apply(s->tree, slice_of(l.txns.data + from + 4, (size_t)len), NULL, NULL, NULL);
        from += 4 + (size_t)len;
    }
    bytes_free(&l.txns);
    state_close_sessions(s);
}

/* --- public functions --- */

static int read_running(struct state *s, struct original_data *d, char **why)
{
    int exit = EXIT_REFUSED; /* there is no session yet; after another error, no second one is opened */
    for (size_t i = 0; i < d->hosts->count && exit == EXIT_REFUSED && !s->is_denied; i++) {
        const struct host *h = &d->hosts->list[i];
        char *name = xasprintf("%s:%s", h->name, h->port);
        struct source from = {.id = NO_SERVER,
                              .name = name,
                              .host = h->name,
                              .port = (uint16_t)strtoul(h->port, NULL, 10),
                              .auth = d->auth,
                              .rate = d->rate};
        free(*why);
        *why = NULL;
        exit = state_read(s, &from, STATE_NEWEST, why);
        if (exit)
            free(name);
        else
            d->name = name;
    }
    return exit;
}

int original_data_read(struct state *s, struct original_data *d, char **why)
{
    int exit = d->hosts ? read_running(s, d, why) : d->original ? read_files(s, d, why) : read_backup(s, d, why);
    if (!exit) d->unreadable = s->n_unreadable;
    if (!exit) end_sessions(s, d);
    if (!exit && (d->hosts || d->is_from_client)) masked_acls_open(&d->masked, s);
    return exit;
}
