/* Maps a ledger, because a system call for each write would reduce the throughput. The file is sparse, so each page is
 * first written with pwrite(), which reports a full disk. A guard catches all other failures of an access. */
#include "store/ledger_file.h"

#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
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
    *f = (struct ledger_file){
        .ledger = mapped, .is_shared = true, .map = {.begin = mapped, .size = sizeof *f->ledger, .fd = fd}};
    mapped_guard_begin(&f->map);
    return 0;
}

static bool has_size(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 && st.st_size == sizeof(struct ledger);
}

/* Returns the number of bytes up to the end of the last slot in use. */
static size_t used_size(const struct ledger *l)
{
    const uint64_t last = (uint64_t)l->last;
    return offsetof(struct ledger, entries) + (last < LEDGER_ENTRIES ? last : LEDGER_ENTRIES) * sizeof *l->entries;
}

int ledger_file_open(struct ledger_file *f, const char *path)
{
    int fd = open(path, O_RDWR | O_CLOEXEC);
    if (fd < 0) return -1;

    int64_t format = 0;
    if (!has_size(fd) || pread(fd, &format, sizeof format, 0) != sizeof format || !ledger_is_format(format)) {
        errno = EINVAL;
        return abandon(fd);
    }
    return map(f, fd);
}

void ledger_file_close(struct ledger_file *f)
{
    if (f->is_shared) {
        mapped_guard_end(&f->map);
        munmap(f->ledger, sizeof *f->ledger);
        close(f->map.fd);
    } else {
        free(f->ledger);
    }
    *f = (struct ledger_file){0};
}

bool ledger_file_is_intact(const struct ledger_file *f)
{
    return has_size(f->map.fd) && ledger_is_valid(f->ledger) && f->ledger->missed == 0 && !f->map.has_failed;
}

struct ledger *ledger_file_copy(const struct ledger_file *f)
{
    struct ledger *copy = xcalloc(1, sizeof *copy);
    copy->format = LEDGER_FORMAT;
    if (f->ledger && ledger_is_valid(f->ledger)) memcpy(copy, f->ledger, used_size(f->ledger));
    copy->missed = 0;
    return copy;
}

void ledger_file_unshare(struct ledger_file *f)
{
    struct ledger *copy = ledger_file_copy(f);

    /* The file lacks all later entries, which matters if this process is killed. */
    if (f->ledger) f->ledger->missed = 1;
    ledger_file_close(f);
    f->ledger = copy;
}

int ledger_file_share(struct ledger_file *f, const char *path)
{
    int fd = open(path, O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC | O_NOFOLLOW, 0600);
    if (fd < 0) return -1;

    /* The file gets its size last, so an incomplete one does not open. */
    struct ledger *copy = f->ledger;
    const size_t size = used_size(copy);
    errno = ENOSPC; /* the cause of a short write */
    if (pwrite(fd, copy, size, 0) != (ssize_t)size || ftruncate(fd, sizeof *copy) != 0) return abandon(fd);
    if (map(f, fd) != 0) return -1;
    free(copy);
    return 0;
}

bool ledger_file_sync(const struct ledger_file *f)
{
    return f->is_shared && !f->map.has_failed && msync(f->ledger, sizeof *f->ledger, MS_SYNC) == 0;
}

/* Marks the file as incomplete. The header may be a private page, so the file is written directly. */
static void mark_missed(struct ledger_file *f)
{
    const int64_t missed = 1;
    f->ledger->missed = missed;
    f->is_marked = pwrite(f->map.fd, &missed, sizeof missed, offsetof(struct ledger, missed)) == sizeof missed;
}

int64_t ledger_file_append(struct ledger_file *f, const struct ledger_entry *e)
{
    static const struct ledger_entry incomplete;
    struct ledger *l = f->ledger;
    int64_t number = 0;
    if (!f->map.has_failed) {
        number = (int64_t)((uint64_t)atomic_fetch_add_explicit(&l->last, 1, memory_order_relaxed) + 1);

        /* Only the own slot is written, because another process may already use the next one. */
        off_t offset = (char *)ledger_slot(l, number) - (char *)l;
        bool begins_page = f->is_shared && number <= LEDGER_ENTRIES && offset % LEDGER_PAGE == 0;
        if (begins_page && pwrite(f->map.fd, &incomplete, sizeof incomplete, offset) != sizeof incomplete)
            f->map.has_failed = true;
        else
            ledger_store(l, number, e);
    }

    if (!f->map.has_failed) return number;
    if (!f->is_marked) mark_missed(f);
    return 0;
}

void ledger_file_note(const char *cluster_dir, enum ledger_kind kind)
{
    struct ledger_file f = {0};
    char *path = xasprintf("%s/" LEDGER_PATH, cluster_dir);
    bool is_open = ledger_file_open(&f, path) == 0;
    if (is_open) ledger_file_append(&f, &(struct ledger_entry){.kind = (uint8_t)kind});
    if (kind == LEDGER_DATA_RESET && !(is_open && ledger_file_is_intact(&f))) unlink(path);
    ledger_file_close(&f);
    free(path);
}
