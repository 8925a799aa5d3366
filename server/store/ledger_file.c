/* Maps a ledger, because a system call for each write would reduce the throughput. The file is sparse, and a store into
 * a hole raises SIGBUS if the disk is full. So each page is first written with pwrite(). */
#include "store/ledger_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"

/* Closes fd and keeps errno. Returns -1. */
static int abandon(int fd)
{
    int error = errno;
    close(fd);
    errno = error;
    return -1;
}

static int map(struct ledger_file *f, int fd)
{
    void *mapped = mmap(NULL, sizeof *f->ledger, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
    if (mapped == MAP_FAILED) return abandon(fd);

    /* Otherwise the first access would read ahead, and fill the page cache with the zeros of the holes. */
    posix_madvise(mapped, sizeof *f->ledger, POSIX_MADV_RANDOM);
    *f = (struct ledger_file){mapped, fd};
    return 0;
}

int ledger_file_open(struct ledger_file *f, const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) return -1;

    struct stat st;
    int64_t format = 0;
    bool has_size = fstat(fd, &st) == 0 && st.st_size == sizeof *f->ledger;
    if (!has_size || pread(fd, &format, sizeof format, 0) != sizeof format || format != LEDGER_FORMAT) {
        errno = EINVAL;
        return abandon(fd);
    }
    return map(f, fd);
}

int ledger_file_create(struct ledger_file *f, const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    if (fd < 0) return -1;

    const size_t size = offsetof(struct ledger, entries);
    int64_t *header = xcalloc(1, size);
    header[0] = LEDGER_FORMAT;
    errno = ENOSPC; /* the cause of a short write */
    bool is_written = pwrite(fd, header, size, 0) == (ssize_t)size && ftruncate(fd, sizeof *f->ledger) == 0;
    free(header);
    return is_written ? map(f, fd) : abandon(fd);
}

void ledger_file_close(struct ledger_file *f)
{
    if (!f->ledger) return;
    munmap(f->ledger, sizeof *f->ledger);
    close(f->fd);
    f->ledger = NULL;
}

int64_t ledger_file_append(struct ledger_file *f, const struct ledger_entry *e)
{
    static const struct ledger_entry incomplete;
    struct ledger *l = f->ledger;
    int64_t number = atomic_fetch_add_explicit(&l->last, 1, memory_order_relaxed) + 1;

    /* Only the own slot is written, because another process may already use the next one. After a failure, any page may
     * be a hole. */
    off_t offset = (char *)ledger_slot(l, number) - (char *)l;
    bool begins_page = number <= LEDGER_ENTRIES && offset % LEDGER_PAGE == 0;
    bool may_be_hole = begins_page || atomic_load_explicit(&l->missed, memory_order_relaxed) > 0;
    if (may_be_hole && pwrite(f->fd, &incomplete, sizeof incomplete, offset) != sizeof incomplete) {
        atomic_fetch_add(&l->missed, 1);
        return 0;
    }

    ledger_store(l, number, e);
    return number;
}

void ledger_file_note(const char *cluster_dir, enum ledger_kind kind)
{
    struct ledger_file f = {0};
    char *path = xasprintf("%s/" LEDGER_PATH, cluster_dir);
    if (ledger_file_open(&f, path) == 0) ledger_file_append(&f, &(struct ledger_entry){.kind = (uint8_t)kind});
    ledger_file_close(&f);
    free(path);
}
