/* Writes the output of a service to its log, and extracts its last lines. */
#include "launcher/testing/services/service_log.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/protocol/services.h"
#include "launcher/system/inside.h"
#include "launcher/testing/services/service_excerpt.h"
#include "os/files/remedy.h"

enum {
    KEPT_BYTES = 10 * 1000 * 1000,
    SLACK_BYTES = 2 * 1000 * 1000, /* the file grows by this much before its end moves to its beginning */
    CHUNK_BYTES = 64 << 10,

    /* The search for a stack trace covers this much, because a service can log many lines after one. */
    END_BYTES = 256 << 10
};

/* --- the file --- */

bool service_log_open(struct service_log *log, const char *dir, const char *service, char **why)
{
    char *name = xasprintf(SERVICE_LOG, service), *path = xasprintf("%s/%s", dir, name);
    char *inside = path_inside(dir, name);
    bool is_new_outside = !inside && access(path, F_OK) != 0;
    free(inside);

    made_expect(dir, name);
    *log = (struct service_log){.fd = open(path, O_RDWR | O_CREAT | O_NOFOLLOW | O_CLOEXEC, PRIVATE_FILE)};
    if (log->fd >= 0) fchmod(log->fd, PRIVATE_FILE); /* the file of an earlier service can have another mode */
    if (log->fd < 0) *why = xasprintf("cannot write %s: %s; %s", path, strerror(errno), file_remedy(errno));
    if (log->fd >= 0 && is_new_outside) made_note(dir, MADE_LOG, name);

    off_t size = log->fd >= 0 ? lseek(log->fd, 0, SEEK_END) : 0;
    if (size > 0) {
        struct made_record record = made_read(dir);
        if (!made_is(&record, dir, MADE_FILE, name) && !made_is(&record, dir, MADE_LOG, name)) log->start = size;
        made_free(&record);
    }
    free(path);
    free(name);
    return log->fd >= 0;
}

void service_log_clear(struct service_log *log)
{
    log->size = ftruncate(log->fd, log->start) == 0 ? log->start : lseek(log->fd, 0, SEEK_END);
}

/* The file keeps its name and its inode, so that a reader can follow it. */
static void drop_beginning(struct service_log *log)
{
    char chunk[CHUNK_BYTES];
    const off_t dropped = log->size - log->start - KEPT_BYTES;
    off_t kept = log->start;
    for (ssize_t n; (n = pread(log->fd, chunk, sizeof chunk, dropped + kept)) > 0; kept += n)
        if (pwrite(log->fd, chunk, (size_t)n, kept) != n) break;
    if (ftruncate(log->fd, kept) == 0) log->size = kept;
}

void service_log_add(struct service_log *log, struct slice output)
{
    bytes_put(&log->recent, output.p, (size_t)output.len);
    size_t n_recent = bytes_waiting(&log->recent);
    if (n_recent > (size_t)2 * END_BYTES) bytes_consume(&log->recent, n_recent - END_BYTES);

    if (log->size - log->start + output.len > KEPT_BYTES + SLACK_BYTES) drop_beginning(log);
    ssize_t n = pwrite(log->fd, output.p, (size_t)output.len, log->size);
    if (n > 0) log->size += n;
}

void service_log_copy(struct service_log *log, int fd, int chunks_most)
{
    uint8_t chunk[CHUNK_BYTES];
    for (ssize_t n; chunks_most-- > 0 && (n = read(fd, chunk, sizeof chunk)) > 0;)
        service_log_add(log, slice_of(chunk, (size_t)n));
}

/* --- the end --- */

char *service_log_take_end(struct service_log *log)
{
    char *text = service_excerpt(bytes_slice(&log->recent));
    bytes_free(&log->recent);
    return text;
}

char *service_log_read_end(const char *path)
{
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return xstrdup("");

    uint8_t *end = xmalloc(END_BYTES);
    off_t size = lseek(fd, 0, SEEK_END);
    ssize_t n = pread(fd, end, END_BYTES, size > END_BYTES ? size - END_BYTES : 0);
    close(fd);

    char *text = service_excerpt(slice_of(end, n > 0 ? (size_t)n : 0));
    free(end);
    return text;
}
