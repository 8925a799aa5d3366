/* Moves, salvages and copies the files of servers with the functions of the store. */
#include "launcher/disks/disk_repair.h"

#include <stdlib.h>
#include <sys/stat.h>

#include "base/xalloc.h"
#include "store/check/salvage.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/sqlite/db.h"

#ifdef __APPLE__
#define MODIFIED(st) ((st).st_mtimespec)
#else
#define MODIFIED(st) ((st).st_mtim)
#endif

bool disk_set_aside(struct disk_place place, char **folder, char **why)
{
    const struct store_config folders = {.data_dir = place.data_dir, .data_log_dir = place.log_dir};
    size_t files = 0;
    bool ok = store_quarantine(&folders, folder, &files, why) == 0;
    if (files == 0) {
        free(*folder);
        *folder = NULL;
    }
    return ok;
}

/* zkserver converts the files of Apache ZooKeeper at its start. */
static bool uses_apache_files(struct disk_place place)
{
    const bool is_apache = place.format == DISK_APACHE;
    place.format = DISK_ANY_FORMAT;
    return is_apache || disk_find_format(place) == DISK_APACHE;
}

bool disk_salvage(struct disk_place place, int64_t *zxid, char **folder, char **why)
{
    if (uses_apache_files(place)) return apache_salvage_refused(place.data_dir, place.log_dir, zxid, folder, why) == 0;
    return store_salvage(place.data_dir, place.log_dir, zxid, folder, why) == 0;
}

bool disk_raise_epoch(struct disk_place place, int64_t epoch, char **why)
{
    if (uses_apache_files(place)) return apache_raise_epoch(place.data_dir, epoch, why) == 0;
    return store_raise_epoch(place.data_dir, place.log_dir, epoch, why) == 0;
}

/* --- a copy for another server --- */

/* Copies the files that belong in dataLogDir, or else those of dataDir. Only one of two servers may have both in one
 * folder. */
static bool copy_part(const char *from_dir, const char *to_dir, bool is_log, char **why)
{
    char *from = layout_folder(from_dir), *to = layout_folder(to_dir);
    struct folder_list list = {0};
    bool ok = dir_make("folder", to, why) == 0 && dir_list(from, &list, why) == 0;
    for (size_t i = 0; i < list.n && ok; i++) {
        const char *name = list.names[i];
        bool is_data = server_inner_file_kind(name) & (FILES_DATA | FILES_APACHE);
        if (!is_data || file_name_matches("log.*", name) != is_log) continue;

        char *original = xasprintf("%s/%s", from, name), *copy = xasprintf("%s/%s", to, name);
        ok = dir_copy(original, copy, why) == 0;
        free(original);
        free(copy);
    }

    if (ok) ok = dir_sync(to, why) == 0;
    folder_list_free(&list);
    free(from);
    free(to);
    return ok;
}

bool disk_replace(struct disk_place place, struct disk_place source, char **folder, char **why)
{
    if (!disk_set_aside(place, folder, why)) return false;

    struct layout_locks locks;
    bool ok = layout_lock(&locks, place.data_dir, place.log_dir, why) == 0;
    if (ok) ok = copy_part(source.log_dir, place.log_dir, true, why);
    if (ok) ok = copy_part(source.data_dir, place.data_dir, false, why);
    if (ok && place.format != DISK_APACHE) {
        links_close_log(place.log_dir);
        links_renew_snapshots(place.data_dir);
    }
    layout_unlock(&locks);
    return ok;
}

/* --- the traces of a recovery --- */

uint32_t disk_set_aside_stamp(struct disk_place place)
{
    /* The user can delete a folder, and the next one then has its name. So the time identifies the newest one. */
    int64_t newest = 0;
    struct folder_list list = folder_list(place.log_dir);
    for (size_t i = 0; i < list.n; i++) {
        if (!file_name_matches("damaged-#", list.names[i])) continue;

        struct stat st;
        char *path = xasprintf("%s/%s", place.log_dir, list.names[i]);
        const int64_t us =
            stat(path, &st) == 0 ? MODIFIED(st).tv_sec * INT64_C(1000000) + MODIFIED(st).tv_nsec / 1000 : 0;
        if (us > newest) newest = us;
        free(path);
    }
    folder_list_free(&list);
    return newest ? (uint32_t)db_sum(DB_SUM_START, (const uint8_t *)&newest, sizeof newest) | 1 : 0;
}
