/* Supports the usual way to empty a ZooKeeper server: `rm -rf dataDir/version-2`.
 *
 * The data are not in that folder. It contains only a note, and the empty folder WATCH records that the note was
 * written. A missing note with WATCH present is the evidence of a deletion. WATCH is a folder, so that a copy without
 * subfolders leaves it out together with the note. */
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/store_private.h"

#define FOLDER "version-2"
#define NOTE   FOLDER "/README"
#define WATCH  "watch-version-2"

static const char note_text[] = "This folder contains no data, so a copy of it is no backup.\n"
                                "zkserver stores the data in log.db and snapshot.*.db, one level higher.\n"
                                "If you delete this file, zkserver moves the data away and starts empty.\n";

/* Returns 0 if the entry exists, or else errno. */
static int look_up(const char *dir, const char *name)
{
    struct stat st;
    char *path = xasprintf("%s/%s", dir, name);
    int error = lstat(path, &st) == 0 ? 0 : errno;
    free(path);
    return error;
}

static void unwatch(const char *data_dir)
{
    char *watch = xasprintf("%s/" WATCH, data_dir);
    rmdir(watch);
    free(watch);
}

void version_2_ignore_deletion(const char *data_dir)
{
    if (look_up(data_dir, NOTE) == ENOENT) unwatch(data_dir);
}

void store_watch_version_2(const struct store_config *config)
{
    /* A user who has imported the data of Apache ZooKeeper may delete them later, and expects no effect. */
    if (store_has_apache(config->data_dir, config->data_log_dir)) {
        unwatch(config->data_dir);
        return;
    }
    if (look_up(config->data_dir, WATCH) == 0) return;

    char *folder = xasprintf("%s/" FOLDER, config->data_dir), *note = xasprintf("%s/" NOTE, config->data_dir);
    char *watch = xasprintf("%s/" WATCH, config->data_dir);
    mkdir(folder, 0755);
    int fd = open(note, O_WRONLY | O_CREAT | O_CLOEXEC, 0644);
    bool ok = fd >= 0 && write(fd, note_text, sizeof note_text - 1) >= 0;
    if (fd >= 0) close(fd);

    /* A power failure must not leave WATCH without the note. */
    if (ok && !config->relaxed) ok = dir_sync(folder, NULL) == 0 && dir_sync(config->data_dir, NULL) == 0;
    if (ok) mkdir(watch, 0755);
    free(folder);
    free(note);
    free(watch);
}

int store_follow_version_2(const struct store_config *config, char **notice, char **why)
{
    *notice = NULL;
    bool is_deleted = look_up(config->data_dir, WATCH) == 0 && look_up(config->data_dir, NOTE) == ENOENT;
    if (!is_deleted) return 0;

    char *folder = NULL;
    size_t moved = 0;
    int rc = store_has_own(config->data_dir, config->data_log_dir)
                 ? quarantine_move(config, QUARANTINE_REMOVED, &folder, &moved, why)
                 : 0;
    if (rc == 0) unwatch(config->data_dir);
    if (rc == 0 && moved)
        *notice = xasprintf("%s/" FOLDER " was deleted, so the server starts without its data; they were moved to %s",
                            config->data_dir, folder);
    free(folder);
    return rc;
}
