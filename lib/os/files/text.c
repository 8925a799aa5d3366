/* Reading and replacing small text files. */
#include "os/files/text.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/secret.h"
#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "os/files/file.h"
#include "os/files/permissions.h"
#include "os/files/remedy.h"

/* Returns the size of a buffer for the file and a terminating zero. */
static size_t room_for(const char *path)
{
    struct stat st;
    bool is_known = stat(path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0 && st.st_size < TEXT_MOST;
    return is_known ? (size_t)st.st_size + 1 : TEXT_MOST;
}

int text_read(struct bytes *text, const char *path, const char *kind, char **why)
{
    *text = (struct bytes){0};
    bytes_room(text, room_for(path)); /* the text may contain passwords, so the buffer must not move */
    int error = file_read(text, path, TEXT_MOST - 1);
    if (error == EFBIG) error = 0; /* it has a message of its own */
    errno = error;
    if (error == EACCES)
        fail_with(why, "%s: cannot read: %s; check the permissions of the file and its folders", path, strerror(error));
    else if (error == ENOENT || error == ENOTDIR || error == EISDIR)
        fail_with(why, "%s: cannot read: %s; specify an existing %s", path, strerror(error), kind);
    else if (error != 0)
        fail_with(why, "%s: cannot read: %s; %s", path, strerror(error), file_remedy(error));
    else if (text->len == TEXT_MOST)
        fail_with(why, "%s: larger than 1 MiB, so it is not a valid %s; specify another file", path, kind);
    else if (!text_decode(text))
        fail_with(why, "%s: malformed UTF-16; save it as UTF-8", path);
    else {
        *bytes_room(text, 1) = 0;
        return 0;
    }
    errno = error;
    return -1;
}

/* Returns 0 or errno. */
static int write_all(int fd, const uint8_t *data, size_t len)
{
    for (size_t at = 0; at < len;) {
        ssize_t n = write(fd, data + at, len - at);
        if (n < 0 && errno != EINTR) return errno;
        if (n > 0) at += (size_t)n;
    }
    return 0;
}

/* Creates the file that will replace another one. Returns its descriptor, or -1 with errno. */
static int draft_open(const char *draft, mode_t mode)
{
    unlink(draft); /* left by a process that crashed */
    return open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, mode);
}

/* Closes the draft, and renames it unless there has been an error. Returns 0 or errno. */
static int draft_close(int fd, const char *draft, const char *path, int error)
{
    if (close(fd) != 0 && error == 0) error = errno;
    if (error == 0 && rename(draft, path) != 0) error = errno;
    if (error != 0) unlink(draft);
    return error;
}

/* Writes a draft, whose name is `path` with the suffix, and renames it. Returns false with errno on failure. */
static bool replace_unsynced(const char *path, const char *suffix, const void *data, size_t len, mode_t mode)
{
    char *draft = xasprintf("%s%s", path, suffix);
    int fd = draft_open(draft, mode), error = fd < 0 ? errno : draft_close(fd, draft, path, write_all(fd, data, len));
    free(draft);
    errno = error;
    return error == 0;
}

bool file_replace(const char *path, const void *data, size_t len, mode_t mode)
{
    return replace_unsynced(path, ".new", data, len, mode);
}

bool file_replace_concurrently(const char *path, const void *data, size_t len, mode_t mode)
{
    char suffix[32];
    snprintf(suffix, sizeof suffix, ".%ld.new", (long)getpid());
    return replace_unsynced(path, suffix, data, len, mode);
}

/* Returns 0 or errno. Some file systems cannot sync a folder; that is not an error. */
static int sync_folder(const char *path)
{
    char *copy = xstrdup(path);
    int fd = open(dirname(copy), O_RDONLY | O_DIRECTORY | O_CLOEXEC), error = fd < 0 ? errno : 0;
    if (error == 0 && fsync(fd) != 0 && errno != EINVAL) error = errno;
    if (fd >= 0) close(fd);
    free(copy);
    return error;
}

static int replace(const char *path, const char *draft, struct slice text, const char *like)
{
    struct stat st;
    bool known = stat(like, &st) == 0;
    int fd = draft_open(draft, known ? 0600 : 0644), error = 0;
    if (fd < 0) return errno;
    if (known && fchown(fd, st.st_uid, st.st_gid) != 0 && errno != EPERM) error = errno;
    if (error == 0 && known) permissions_copy_extended(like, fd); /* like the owner, only as far as permitted */
    if (error == 0 && known && fchmod(fd, st.st_mode & 0777) != 0) error = errno;
    if (error == 0) error = write_all(fd, text.p, (size_t)text.len);
    if (error == 0 && fsync(fd) != 0) error = errno;
    error = draft_close(fd, draft, path, error);
    return error != 0 ? error : sync_folder(path);
}

/* If path is a symbolic link, its target is replaced and the link stays. */
int text_replace(const char *path, struct slice text, const char *like, char **why)
{
    char *target = realpath(path, NULL);
    const char *to = target ? target : path;
    char *draft = xasprintf("%s.tmp", to);
    int error = replace(to, draft, text, like);
    if (error != 0) fail_with(why, "%s: cannot write: %s", path, strerror(error));
    free(draft);
    free(target);
    return error == 0 ? 0 : -1;
}

int text_remove(const char *path, char **why)
{
    int error = unlink(path) == 0 ? sync_folder(path) : errno == ENOENT ? 0 : errno;
    if (error != 0) fail_with(why, "%s: cannot delete: %s", path, strerror(error));
    return error == 0 ? 0 : -1;
}

bool text_line(struct slice *rest, struct slice *line)
{
    if (rest->len <= 0) return false;
    const uint8_t *end = memchr(rest->p, '\n', (size_t)rest->len);
    int32_t len = end ? (int32_t)(end - rest->p) : rest->len, taken = len + (end != NULL);
    *line = slice_of(rest->p, (size_t)len);
    while (line->len > 0 && line->p[line->len - 1] == '\r') line->len--;
    *rest = slice_of(rest->p + taken, (size_t)(rest->len - taken));
    return true;
}

void text_free(struct bytes *text)
{
    if (text->data) secret_clear(text->data, text->len); /* the memory after len was never written */
    bytes_free(text);
}
