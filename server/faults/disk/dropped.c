/* Keeps track of the pages that a failed sync dropped. FILE.dropped has the bytes that are on the disk for these pages,
 * so that a power failure in a later process loses them as well. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "faults/disk/power.h"
#include "faults/disk/power_private.h"
#include "os/files/folder.h"
#include "store/server_files.h"

/* A page that was dropped twice has two entries in the file. The first entry has the bytes on the disk. */
struct dropped {
    uint64_t inode; /* of the file; a different file with this name has lost nothing */
    int64_t page;
    uint8_t bytes[DROPPED_PAGE];
};

bool dropped_note(const char *path, int64_t page, const uint8_t *bytes)
{
    struct stat st = {0};
    struct dropped d = {.page = page};
    char *noted = xasprintf("%s" DROPPED_ENDING, path);
    int fd = stat(path, &st) == 0 ? open(noted, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0644) : -1;
    d.inode = st.st_ino;
    memcpy(d.bytes, bytes, sizeof d.bytes);
    bool good = fd >= 0 && write(fd, &d, sizeof d) == sizeof d;
    if (!good) fprintf(stderr, "%s cannot be written: %s\n", noted, strerror(errno));
    if (fd >= 0) close(fd);
    free(noted);
    return good;
}

void dropped_remove(const char *path)
{
    char *noted = xasprintf("%s" DROPPED_ENDING, path);
    unlink(noted);
    free(noted);
}

/* Restores the pages from the last entry to the first, within the current size of the file. */
static void put_back(const char *path, const char *noted)
{
    struct dropped d;
    struct stat st, all;
    int in = open(noted, O_RDONLY | O_CLOEXEC), out = open(path, O_WRONLY | O_CLOEXEC);
    if (in >= 0 && out >= 0 && fstat(in, &all) == 0 && fstat(out, &st) == 0) {
        for (off_t at = all.st_size - (off_t)sizeof d; at >= 0; at -= (off_t)sizeof d) {
            off_t to = 0, len = DROPPED_PAGE;
            if (pread(in, &d, sizeof d, at) != sizeof d || d.inode != st.st_ino) continue;
            to = d.page * DROPPED_PAGE;
            if (to + len > st.st_size) len = st.st_size - to;
            if (len > 0 && pwrite(out, d.bytes, (size_t)len, to) != len)
                fprintf(stderr, "%s cannot be written: %s\n", path, strerror(errno));
        }
    }
    if (in >= 0) close(in);
    if (out >= 0) close(out);
}

void dropped_take(const char *folder)
{
    struct folder_list files = folder_list(folder);
    for (size_t i = 0; i < files.n; i++) {
        const char *name = files.names[i];
        if (!server_file_is_dropped(name)) continue;

        char *noted = xasprintf("%s/%s", folder, name);
        char *path = xasprintf("%.*s", (int)(strlen(noted) - strlen(DROPPED_ENDING)), noted);
        put_back(path, noted);
        unlink(noted);
        free(noted);
        free(path);
    }
    folder_list_free(&files);
}
