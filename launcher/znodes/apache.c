/* Writes data directories of Apache ZooKeeper. */
#include "launcher/znodes/apache.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "store/layout.h"
#include "tree/digest.h"
#include "wire/apache_files.h"

enum { FLUSH_AT = 1 << 20 };

/* --- writing --- */

static int cannot_write(const char *path, char **why)
{
    *why = xasprintf("cannot write %s: %s", path, strerror(errno));
    return EXIT_FAILED;
}

static int write_whole(const char *dir, const char *name, const struct bytes *b, char **why)
{
    char *path = xasprintf("%s/%s", dir, name);
    int exit = file_replace(path, b->data, b->len, 0666) ? 0 : cannot_write(path, why);
    free(path);
    return exit;
}

struct log_writer {
    const char *dir;
    char *path;
    FILE *f;
    struct bytes b;
    bool failed;
};

static void put_record(void *arg, int64_t zxid, struct slice record)
{
    struct log_writer *w = arg;
    if (!w->path) {
        w->path = xasprintf("%s/log.%" PRIx64, w->dir, (uint64_t)zxid);
        w->f = fopen(w->path, "w");
        apache_log_begin(&w->b);
    }
    apache_log_put(&w->b, record);
    if (w->b.len < FLUSH_AT) return;
    w->failed |= !w->f || fwrite(w->b.data, 1, w->b.len, w->f) != w->b.len;
    bytes_clear(&w->b);
}

static int write_log(const struct state *s, const char *dir, char **why)
{
    struct log_writer w = {.dir = dir};
    int exit = 0;
    if (disk_records(&s->disk, s->disk.summary.covered, s->zxid, put_record, &w, why) != DISK_OK) {
        exit = EXIT_FAILED;
    } else if (w.path) {
        w.failed |= !w.f || fwrite(w.b.data, 1, w.b.len, w.f) != w.b.len || fflush(w.f) != 0;
        if (w.failed) exit = cannot_write(w.path, why);
    }
    if (w.f) fclose(w.f);
    if (w.f && exit) unlink(w.path);
    bytes_free(&w.b);
    free(w.path);
    return exit;
}

/* Writes the epoch files. Apache ZooKeeper does not start if the current epoch is lower than that of the last zxid. */
static int write_epochs(const struct state *s, const char *dir, char **why)
{
    struct bytes b = {0};
    int64_t epoch = zxid_epoch(s->zxid);
    if (s->extent.current_epoch > epoch) epoch = s->extent.current_epoch;
    bytes_printf(&b, "%" PRId64, epoch);
    int exit = write_whole(dir, "currentEpoch", &b, why);
    if (s->extent.accepted_epoch > epoch) {
        bytes_clear(&b);
        bytes_printf(&b, "%" PRId64, s->extent.accepted_epoch);
    }
    if (!exit) exit = write_whole(dir, "acceptedEpoch", &b, why);
    bytes_free(&b);
    return exit;
}

/* --- public functions --- */

static bool same_folder(const char *a, const char *b)
{
    struct stat x, y;
    return stat(a, &x) == 0 && stat(b, &y) == 0 && x.st_dev == y.st_dev && x.st_ino == y.st_ino;
}

char *apache_log_dir(const char *dir)
{
    static const char *const places[] = {"zoo.cfg", "../zoo.cfg", "../conf/zoo.cfg"};
    char *found = NULL;
    for (size_t i = 0; i < sizeof places / sizeof *places && !found; i++) {
        struct conf conf;
        char *path = xasprintf("%s/%s", dir, places[i]);
        /* Other errors in the configuration file do not matter here. */
        if (access(path, R_OK) == 0) {
            conf_read(&conf, path, NULL);
            if (conf.data_dir && conf.data_log_dir && *conf.data_log_dir && same_folder(conf.data_dir, dir))
                found = xstrdup(conf.data_log_dir);
            conf_free(&conf);
        }
        free(path);
    }
    return found ? found : xstrdup(dir);
}

static void add_part(void *sum, const struct znode *n)
{
    struct bytes path = {0};
    struct stored_stat stat = znode_stored_stat(n);
    znode_path(n, &path);
    *(uint64_t *)sum += digest_part(digest_head(bytes_slice(&path), znode_data(n)), &stat);
    bytes_free(&path);
}

/* Computes the digest of a tree. A tree that was read from zkserver's files has none. */
static uint64_t digest_recompute(const struct tree *t)
{
    uint64_t sum = 0;
    tree_each(t, add_part, &sum);
    return sum;
}

/* With a separate dataLogDir, a dataDir has no data before its first snapshot. */
static bool is_folder_of_zkserver(const char *dir)
{
    if (access(dir, R_OK | X_OK) != 0) return false;

    char *log_dir = apache_log_dir(dir);
    bool is = apache_barrier_exists(dir) || store_has_own(dir, dir) || layout_has_log(log_dir);
    free(log_dir);
    return is;
}

int apache_write(const struct state *s, const char *dir, char **why)
{
    /* zkserver would ignore the new files, and Apache ZooKeeper would ignore each later write of zkserver. */
    if (is_folder_of_zkserver(dir)) {
        *why = xasprintf("%s is a data folder of zkserver; choose an empty folder", dir);
        return EXIT_REFUSED;
    }

    char *data = xasprintf("%s/version-2", dir), *name = xasprintf("snapshot.%" PRIx64, (uint64_t)s->zxid);
    int exit = 0;
    if ((mkdir(dir, 0777) != 0 && errno != EEXIST) || (mkdir(data, 0777) != 0 && errno != EEXIST)) {
        *why = xasprintf("cannot create the folder %s: %s", data, strerror(errno));
        exit = EXIT_FAILED;
    }
    if (!exit && apache_dir_has_data(dir, dir)) {
        *why = xasprintf("%s already contains data; choose an empty folder", data);
        exit = EXIT_REFUSED;
    }
    struct bytes b = {0};
    apache_snapshot_begin(&b);
    struct tree_snapshot *snap = tree_snapshot_begin(s->tree);
    while (!interrupted() && tree_snapshot_chunk(snap, &b, FLUSH_AT)) continue;
    if (!exit && interrupted()) {
        *why = xasprintf("interrupted; nothing was written to %s", data);
        exit = EXIT_INTERRUPTED;
    }
    tree_snapshot_end(snap);
    apache_snapshot_end(
        &b, 0, &(struct zxid_digest){s->zxid, DIGEST_VERSION, s->zxid ? (int64_t)digest_recompute(s->tree) : 0});

    /* The log comes first, so that a damaged source leaves no files. */
    if (!exit) exit = write_log(s, data, why);
    if (!exit) exit = write_whole(data, name, &b, why);
    if (!exit) exit = write_epochs(s, data, why);
    bytes_free(&b);
    free(data);
    free(name);
    return exit;
}
