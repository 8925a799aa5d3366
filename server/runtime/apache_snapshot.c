/* Writes a snapshot in Apache ZooKeeper's format for an operator. A child process writes it, because its copy of the
 * data does not change. */
#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <zlib.h>

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "os/process/child.h"
#include "runtime/actions.h"
#include "tree/digest.h"
#include "wire/apache_files.h"

struct apache_snapshot {
    int64_t zxid;
    char *path;
    pid_t child;
    int end; /* of a pipe; the child's end closes when the child ends */
    struct waiter *ended;
    void (*done)(void *arg, const char *path);
    void *arg;
};

/* --- the child process: it has one thread and copies of all data --- */

/* Closes the server's ports and files, because the server may end and start again meanwhile. */
static void close_others(int held)
{
    struct folder_list fds = folder_list("/dev/fd");
    for (size_t i = 0; i < fds.n; i++) {
        int fd = atoi(fds.names[i]);
        if (fd > STDERR_FILENO && fd != held) close(fd);
    }
    folder_list_free(&fds);
}

/* Writes the buffered bytes to the file and updates the checksum. */
static bool flush_to(int fd, struct bytes *b, uint32_t *sum)
{
    if (bytes_waiting(b) == 0) return true; /* zlib restarts the checksum if it gets a null pointer */
    *sum = (uint32_t)adler32_z(*sum, b->data + b->head, bytes_waiting(b));
    while (bytes_waiting(b) > 0) {
        ssize_t n = write(fd, b->data + b->head, bytes_waiting(b));
        if (n < 0 && errno != EINTR) return false;
        if (n > 0) bytes_consume(b, (size_t)n);
    }
    return true;
}

static bool write_apache_snapshot(int fd, struct tree *t)
{
    enum { PIECE = 1 << 20 };
    struct bytes b = {0};
    uint32_t sum = 1;
    struct tree_snapshot *snap = tree_snapshot_begin(t);
    int64_t zxid = tree_snapshot_zxid(snap);
    bool more = true, good = true;
    apache_snapshot_begin(&b);
    while (more && good) {
        more = tree_snapshot_chunk(snap, &b, PIECE);
        good = flush_to(fd, &b, &sum);
    }
    apache_seal_put(&b, sum);
    good = good && flush_to(fd, &b, &sum);
    if (tree_digests(t)) {
        zxid_digest_put(&b, &(struct zxid_digest){zxid, DIGEST_VERSION, zxid != 0 ? (int64_t)tree_digest(t) : 0});
        good = good && flush_to(fd, &b, &sum);
        apache_seal_put(&b, sum);
        good = good && flush_to(fd, &b, &sum);
    }
    bytes_i64(&b, zxid);
    good = good && flush_to(fd, &b, &sum);
    apache_seal_put(&b, sum);
    return good && flush_to(fd, &b, &sum);
}

__attribute__((noreturn)) static void write_and_exit(const struct apache_snapshot *p, const struct tree *t, int held)
{
    char *draft = xasprintf("%s.tmp", p->path);
    signal(SIGTERM, SIG_DFL);
    signal(SIGINT, SIG_DFL);
    close_others(held);
    int fd = open(draft, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    /* The child process may modify its own copy of the tree. */
    bool good = fd >= 0 && write_apache_snapshot(fd, (struct tree *)(uintptr_t)t) && close(fd) == 0 &&
                rename(draft, p->path) == 0;
    if (!good) unlink(draft);
    _exit(good ? EXIT_SUCCESS : EXIT_FAILURE);
}

/* --- public functions --- */

static void ended(void *arg)
{
    struct apache_snapshot *p = arg;
    waiter_off(p->ended);
    int status = child_wait(p->child);
    p->child = 0;
    p->done(p->arg, status == 0 ? p->path : NULL);
}

struct apache_snapshot *apache_snapshot_take(struct loop *l, const struct tree *t, const char *dir,
                                             void (*done)(void *arg, const char *path), void *arg)
{
    int ends[2];
    if (pipe(ends) != 0) return NULL;
    struct apache_snapshot *p = xcalloc(1, sizeof *p);
    int64_t zxid = tree_zxid(t);
    *p = (struct apache_snapshot){.zxid = zxid,
                                  .path = xasprintf("%s/snapshot.%" PRIx64, dir, (uint64_t)zxid),
                                  .end = ends[0],
                                  .done = done,
                                  .arg = arg};
    p->child = fork();
    if (p->child == 0) write_and_exit(p, t, ends[1]);
    close(ends[1]);
    fcntl(p->end, F_SETFD, FD_CLOEXEC);
    if (p->child < 0) {
        p->child = 0;
        apache_snapshot_free(p);
        return NULL;
    }
    p->ended = waiter_read(l, p->end, ended, p);
    waiter_on(p->ended);
    return p;
}

int64_t apache_snapshot_at(const struct apache_snapshot *p)
{
    return p->zxid;
}

void apache_snapshot_free(struct apache_snapshot *p)
{
    if (!p) return;
    if (p->child > 0) {
        kill(p->child, SIGKILL);
        child_wait(p->child);
    }
    waiter_free(p->ended);
    close(p->end);
    free(p->path);
    free(p);
}
