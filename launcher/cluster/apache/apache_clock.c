/* The wall clock of an Apache ZooKeeper process, and the detours of its connections. Java reads the system's wall
 * clock; the preloaded wallclock.so adds an offset from a file that both sides map
 * (launcher/cluster/apache/wallclock.c). Java's waits and ZooKeeper's timeouts use the monotonic clock, which is not
 * changed. Available only on Linux.
 *
 * The known tool for this is libfaketime 0.9.10. Under OpenJDK 17, with the monotonic clock unchanged, its timing was
 * wrong: `Object.wait(10)` returned after 2 us, so that all waiting threads use the processor, `Thread.sleep(10)` after
 * 45 to 55 ms, and `currentTimeMillis()` took 1.5 to 9 us. With our library these are 10.6 ms, 10.2 ms and 97 ns, and
 * without any library 10.4 ms, 10.1 ms and 87 ns. */
#include <errno.h>
#include <fcntl.h>
#include <stddef.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_process.h"
#include "launcher/cluster/apache/wallclock.h"
#include "launcher/system/preload.h"

#define CLOCKS "run/clocks"
/* LD_PRELOAD is split at blanks and colons, without quoting. So the library gets a symbolic link without these
 * characters, relative to the folder in which the process starts. */
#define LIBRARY CLOCKS "/wallclock.so"

char *apache_clock_path(int id)
{
    return id == NO_SERVER ? xasprintf("%s/kdc", CLOCKS) : xasprintf("%s/zoo%d", CLOCKS, id);
}

/* Makes LIBRARY a link to the library. A link that leads there stays: another server may be starting, and would run
 * without the library if the link were missing for a moment. */
static bool link_library(const char *library)
{
    char *linked = realpath(LIBRARY, NULL);
    bool is_right = linked && strcmp(linked, library) == 0;
    free(linked);
    if (is_right) return true;

    unlink(LIBRARY);
    return symlink(library, LIBRARY) == 0;
}

bool apache_clock_prepare(const struct member *m, char *variables[2])
{
    struct wallclock right = {.n_detours = (int64_t)m->n_detours};
    char *library = preload_find("wallclock.so", "PSEUDO_CLUSTER_WALLCLOCK"), *path = apache_clock_path(m->id),
         *cwd = getcwd(NULL, 0);
    if (m->n_detours) memcpy(right.detours, m->detours, m->n_detours * sizeof *m->detours);
    mkdir(CLOCKS, 0700);
    unlink(path); /* a previous process keeps the file that it has mapped */
    bool is_linked = library && cwd && link_library(library);
    int fd = is_linked ? open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600) : -1;
    bool ok = fd >= 0 && write(fd, &right, sizeof right) == (ssize_t)sizeof right;
    if (fd >= 0) close(fd);
    const char *others = getenv("LD_PRELOAD");
    if (ok) {
        char *link = start_place_path(&m->place, LIBRARY);
        variables[0] = xasprintf("LD_PRELOAD=%s%s%s", link, others && *others ? ":" : "", others ? others : "");
        free(link);
        variables[1] = xasprintf("PSEUDO_CLUSTER_CLOCK=%s/%s", cwd, path);
    }
    free(library);
    free(path);
    free(cwd);
    return ok;
}

void apache_clock_add_detours(const struct member *m, size_t n)
{
    const int64_t all = (int64_t)m->n_detours;
    char *path = apache_clock_path(m->id);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    size_t len = (m->n_detours - n) * sizeof *m->detours;
    off_t at = (off_t)(offsetof(struct wallclock, detours) + n * sizeof *m->detours);
    /* The number last, so that the process never uses an incomplete entry. Without the file, there are no detours. */
    if (fd >= 0 && pwrite(fd, m->detours + n, len, at) == (ssize_t)len &&
        pwrite(fd, &all, sizeof all, offsetof(struct wallclock, n_detours)) != (ssize_t)sizeof all)
        fprintf(stderr, "cannot write %s: %s\n", path, strerror(errno));
    if (fd >= 0) close(fd);
    free(path);
}

bool apache_clock_there(int id)
{
    struct wallclock now = {0};
    char *path = apache_clock_path(id);
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool there = fd >= 0 && read(fd, &now, sizeof now) == (ssize_t)sizeof now && now.attended;
    if (fd >= 0) close(fd);
    free(path);
    return there;
}

bool apache_clock_shift(int id, int64_t ms)
{
    const int64_t ns = ms * 1000000;
    char *path = apache_clock_path(id);
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    bool ok = fd >= 0 && pwrite(fd, &ns, sizeof ns, offsetof(struct wallclock, shift_ns)) == (ssize_t)sizeof ns;
    if (fd >= 0) close(fd);
    free(path);
    return ok;
}
