/* Lists, maps and stamps the data files of a server. */
#include "launcher/disks/data_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "store/layout.h"
#include "store/server_files.h"
#include "store/sqlite/db.h"

#ifdef __APPLE__
#define MODIFIED_NS(st) ((st).st_mtimespec.tv_nsec)
#else
#define MODIFIED_NS(st) ((st).st_mtim.tv_nsec)
#endif

bool data_files_of_apache(struct apache_files *files, const char *dir, const char *prefix)
{
    *files = (struct apache_files){0};
    char *folder = apache_folder(dir);
    bool is_listed = apache_files_find(files, folder, prefix, NULL) == 0;
    free(folder);
    return is_listed;
}

bool data_file_map(const char *path, struct file_map *content)
{
    *content = (struct file_map){0};
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return false;

    struct stat st;
    int error = fstat(fd, &st) == 0 ? 0 : errno;
    if (!error && st.st_size > 0) {
        const void *map = mmap(NULL, (size_t)st.st_size, PROT_READ, MAP_PRIVATE, fd, 0);
        if (map == MAP_FAILED)
            error = errno;
        else
            *content = (struct file_map){map, (size_t)st.st_size};
    }
    close(fd);
    errno = error;
    return !error;
}

void data_file_unmap(struct file_map content)
{
    if (content.len) munmap((void *)content.p, content.len);
}

static uint64_t stamp_folder(uint64_t stamp, const char *folder, unsigned (*kind_of)(const char *name))
{
    struct folder_list list = folder_list(folder);
    for (size_t i = 0; i < list.n; i++) {
        const unsigned kind = kind_of(list.names[i]);
        char *path = xasprintf("%s/%s", folder, list.names[i]);
        struct stat st;
        bool is_data = (kind & (FILES_DATA | FILES_APACHE)) && stat(path, &st) == 0;
        free(path);

        /* A reader can create an empty write-ahead log. */
        if (!is_data || (kind == FILES_WAL && st.st_size == 0)) continue;
        const int64_t traits[] = {(int64_t)st.st_ino, st.st_size, st.st_mode, st.st_uid, st.st_mtime, MODIFIED_NS(st)};
        stamp = db_sum(stamp, (const uint8_t *)traits, sizeof traits);
    }
    folder_list_free(&list);
    return stamp;
}

uint64_t data_files_stamp(struct disk_place place)
{
    const char *const dirs[] = {place.data_dir, place.log_dir};
    uint64_t stamp = DB_SUM_START;
    for (size_t i = 0; i < sizeof dirs / sizeof *dirs; i++) {
        char *inner = layout_folder(dirs[i]);
        stamp = stamp_folder(stamp, dirs[i], server_file_kind);
        stamp = stamp_folder(stamp, inner, server_inner_file_kind);
        free(inner);
    }
    return stamp;
}
