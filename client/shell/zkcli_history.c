/* The history of earlier sessions: a text file that only its owner can read. */
#ifdef HAVE_CONFIG_H
#include "config.h"
#endif
#include "client/shell/zkcli.h"

#ifdef HAVE_LIBEDIT
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "os/files/file.h"
#include "os/process/home.h"

enum { FILE_MAX = 1 << 20 };

static char *history_path(void)
{
    const char *named = getenv("ZKCLI_HISTORY");
    if (named) return named[0] != '\0' ? xstrdup(named) : NULL;
    char *home = home_folder(), *path = home ? xasprintf("%s/.zkcli_history", home) : NULL;
    free(home);
    return path;
}

/* Returns the offset of the last `count` lines. */
static size_t last_lines(struct slice all, size_t count)
{
    size_t at = (size_t)all.len;
    for (size_t n = 0; at > 0; at--) {
        if (all.p[at - 1] == '\n' && at != (size_t)all.len && ++n == count) break;
    }
    return at;
}

static void file_shorten(const char *path, struct slice all)
{
    size_t from = last_lines(all, HISTORY_LINES_KEPT);
    char *fresh = xasprintf("%s.%ld", path, (long)getpid());
    int fd = open(fresh, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    if (fd >= 0) {
        bool whole = write(fd, all.p + from, (size_t)all.len - from) == (ssize_t)((size_t)all.len - from);
        if (close(fd) != 0 || !whole || rename(fresh, path) != 0) unlink(fresh);
    }
    free(fresh);
}

void shell_history_load(void)
{
    char *path = history_path();
    struct bytes all = {0};
    if (path) file_read(&all, path, FILE_ANY_SIZE); /* without the file, the history is empty */
    struct slice s = bytes_slice(&all);
    if (s.len > FILE_MAX) file_shorten(path, s);
    for (size_t at = last_lines(s, HISTORY_LINES_KEPT); at < (size_t)s.len;) {
        uint8_t *end = memchr(all.data + at, '\n', (size_t)s.len - at);
        if (!end) break; /* another process is writing this line */
        *end = '\0';
        editor_remember((const char *)s.p + at);
        at = (size_t)(end - s.p) + 1;
    }
    bytes_free(&all);
    free(path);
}

void shell_history_keep(const char *line)
{
    const char *word = line + strspn(line, " \t");
    if (strncmp(word, "addauth", 7) == 0 || strncmp(word, "digest", 6) == 0) return;
    char *path = history_path();
    int fd = path ? open(path, O_WRONLY | O_APPEND | O_CREAT | O_CLOEXEC, 0600) : -1;
    if (fd >= 0) {
        char *text = xasprintf("%s\n", line);
        ssize_t n =
            /* One write(), because other shells append as well; a lost line is not an error. */
            write(fd, text, strlen(text));
        (void)n;
        free(text);
        close(fd);
    }
    free(path);
}
#endif
