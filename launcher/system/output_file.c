/* Writes the files that users name. */
#include "launcher/system/output_file.h"

#include <errno.h>
#include <fcntl.h>
#include <libgen.h>
#include <limits.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "os/files/permissions.h"

enum { LINKS_MOST = 40, DRAFT_NAMES = 100 };

/* --- names --- */

static int cannot_write(const char *name, int error, char **why)
{
    return fail_with(why, "cannot write %s: %s", name, strerror(error));
}

static char *parent_of(const char *path)
{
    char *copy = xstrdup(path), *parent = xstrdup(dirname(copy));
    free(copy);
    return parent;
}

/* Returns the path at the end of a chain of symbolic links, which need not exist. The caller frees it. */
static char *follow_links(const char *name)
{
    char *path = xstrdup(name), to[PATH_MAX];
    for (int links = 0; links < LINKS_MOST; links++) {
        int len = (int)readlink(path, to, sizeof to);
        if (len <= 0) break;

        char *parent = parent_of(path);
        free(path);
        path = *to == '/' ? xasprintf("%.*s", len, to) : xasprintf("%s/%.*s", parent, len, to);
        free(parent);
    }
    return path;
}

static bool is_same(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino;
}

/* Returns the standard output or the standard error if it leads to this file, as with /dev/stdout; otherwise -1. */
static int own_output(const struct stat *file)
{
    struct stat st;
    for (int fd = STDOUT_FILENO; fd <= STDERR_FILENO; fd++)
        if (fstat(fd, &st) == 0 && is_same(&st, file)) return fd;
    return -1;
}

/* Returns 0 if a file with this name can be created, or else errno. */
static int check_new(const char *name, enum output_folders folders)
{
    if (!*name) return ENOENT;
    if (name[strlen(name) - 1] == '/') return EISDIR;

    char *path = follow_links(name);
    int error;
    do {
        char *parent = parent_of(path);
        bool is_top = strcmp(parent, path) == 0;
        free(path);
        path = parent;
        error = access(path, W_OK | X_OK) == 0 ? 0 : errno;
        if (is_top) break;
    } while (error == ENOENT && folders == OUTPUT_FOLDERS_CREATE);
    free(path);
    return error;
}

/* --- drafts --- */

/* Creates a file with an unused name next to the target. Returns its descriptor, or -1 with errno. */
static int create_draft(struct output_file *f, mode_t mode)
{
    char *parent = parent_of(f->target);
    int fd = -1, error = EEXIST;
    for (int n = 0; n < DRAFT_NAMES && error == EEXIST; n++) {
        char *draft = xasprintf("%s/.pseudo-cluster-%ld-%d.new", parent, (long)getpid(), n);
        fd = open(draft, O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC, mode);
        error = fd < 0 ? errno : 0;
        if (fd < 0) free(draft);
        if (fd >= 0) f->draft = draft;
    }
    free(parent);
    errno = error;
    return fd;
}

static void remove_draft(struct output_file *f)
{
    if (f->draft) unlink(f->draft);
    free(f->draft);
    f->draft = NULL;
}

/* Opens the draft for an existing file. It gets no name if a rename would change more than the content of the file, or
 * if the folder is read-only. Returns NULL with errno on failure. */
static FILE *open_replacement(struct output_file *f, const struct stat *old)
{
    struct stat st;
    bool is_only_name = old->st_nlink == 1 && lstat(f->target, &st) == 0 && is_same(&st, old);
    int fd = is_only_name ? create_draft(f, 0600) : -1;
    if (fd < 0) {
        FILE *unnamed = tmpfile();
        if (unnamed) fcntl(fileno(unnamed), F_SETFD, FD_CLOEXEC);
        return unnamed;
    }

    bool has_owner = fchown(fd, old->st_uid, old->st_gid) == 0;
    bool is_alike = has_owner && permissions_copy_extended(f->target, fd) && fchmod(fd, old->st_mode & 07777) == 0;
    if (!is_alike) remove_draft(f);
    return fdopen(fd, "w+");
}

/* Copies the bytes from `at` up to `end` to the same place in another file. Returns 0 or errno. */
static int copy_range(int from, int to, off_t at, off_t end)
{
    char chunk[64 * 1024];
    while (at < end) {
        size_t wanted = end - at < (off_t)sizeof chunk ? (size_t)(end - at) : sizeof chunk;
        ssize_t n = pread(from, chunk, wanted, at);
        if (n > 0) n = pwrite(to, chunk, (size_t)n, at);
        if (n <= 0) return n < 0 ? errno : EIO;
        at += n;
    }
    return 0;
}

/* Returns 0 or errno. A network file system may report a full disk only here. */
static int sync_file(int fd)
{
    return fsync(fd) == 0 || errno == EINVAL ? 0 : errno;
}

/* Copies the draft over the content of a file, and restores that content after an error. backup: an empty file, or -1
 * if the old content cannot be saved. Returns 0 or errno. */
static int overwrite(int draft, int to, int backup)
{
    struct stat old, new;
    if (fstat(to, &old) != 0 || fstat(draft, &new) != 0) return errno;
    off_t common = old.st_size < new.st_size ? old.st_size : new.st_size;
    int error = backup >= 0 ? copy_range(to, backup, 0, common) : 0;
    if (error) return error;

    /* The end needs new space, so it is written before any old byte changes. */
    error = copy_range(draft, to, common, new.st_size);
    if (!error) error = sync_file(to);

    /* The rest can still fail in a sparse file, and on a file system that copies on write. */
    bool has_changed = !error;
    if (!error) error = copy_range(draft, to, 0, common);
    if (!error) error = sync_file(to);

    if (ftruncate(to, error ? old.st_size : new.st_size) != 0 && !error) error = errno;
    if (error && has_changed && backup >= 0) copy_range(backup, to, 0, common);
    return error;
}

/* Gives an existing file the content of the complete draft without a rename. Returns 0 or errno. */
static int copy_draft(const struct output_file *f)
{
    bool is_readable = access(f->name, R_OK) == 0;
    int to = open(f->name, (is_readable ? O_RDWR : O_WRONLY) | O_CLOEXEC);
    if (to < 0) return errno;
    FILE *backup = is_readable ? tmpfile() : NULL;

    /* Ctrl-C would leave a mix of both contents. */
    sigset_t all, former;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &former);
    int error = overwrite(fileno(f->stream), to, backup ? fileno(backup) : -1);
    sigprocmask(SIG_SETMASK, &former, NULL);

    if (backup) fclose(backup);
    return close(to) != 0 && !error ? errno : error;
}

/* Gives the target the content of the complete draft. Returns 0 or errno. */
static int place_draft(struct output_file *f)
{
    /* Without the sync, a power failure could leave an empty file instead of the old one. */
    bool needs_sync = f->draft && !f->is_new;
    int error = needs_sync ? sync_file(fileno(f->stream)) : 0;
    if (error) return error;

    /* The rename fails if the target is a mount point, such as a single file that a container shares with its host. */
    if (!f->draft || rename(f->draft, f->target) != 0) return f->is_new ? errno : copy_draft(f);
    free(f->draft);
    f->draft = NULL;
    return 0;
}

/* --- public functions --- */

int output_file_check(const char *name, enum output_folders folders, char **why)
{
    if (strcmp(name, "-") == 0) return 0;

    struct stat st;
    int error = 0;
    if (stat(name, &st) != 0)
        error = errno == ENOENT ? check_new(name, folders) : errno;
    else if (S_ISDIR(st.st_mode))
        error = EISDIR;
    else if (own_output(&st) < 0 && access(name, W_OK) != 0)
        error = errno;
    return error ? cannot_write(name, error, why) : 0;
}

bool output_file_replaces_content(const char *name)
{
    struct stat st;
    bool has_content = strcmp(name, "-") != 0 && stat(name, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0;
    return has_content && own_output(&st) < 0;
}

int output_file_open(struct output_file *f, const char *name, enum output_folders folders, char **why)
{
    *f = (struct output_file){.name = name};
    if (output_file_check(name, folders, why) != 0) return -1;

    struct stat st;
    bool is_dash = strcmp(name, "-") == 0, exists = !is_dash && stat(name, &st) == 0;
    int own = exists ? own_output(&st) : -1, fd = -1;
    if (is_dash || own >= 0) {
        fflush(stdout);
        fd = fcntl(is_dash ? STDOUT_FILENO : own, F_DUPFD_CLOEXEC, 0);
    } else if (exists && !S_ISREG(st.st_mode)) {
        fd = open(name, O_WRONLY | O_NOCTTY | O_CLOEXEC);
    } else if (exists) {
        f->target = follow_links(name);
        f->stream = open_replacement(f, &st);
    } else {
        f->target = follow_links(name);
        f->is_new = true;
        char *parent = parent_of(f->target);
        if (folders == OUTPUT_FOLDERS_CREATE) folder_create(parent); /* the next call reports a failure */
        free(parent);
        fd = create_draft(f, 0666);
    }
    if (fd >= 0) f->stream = fdopen(fd, "w");
    if (f->stream) return 0;

    cannot_write(name, errno, why);
    output_file_discard(f);
    return -1;
}

int output_file_close(struct output_file *f, char **why)
{
    int error = 0;
    if (fflush(f->stream) != 0 || ferror(f->stream)) error = errno ? errno : EIO;
    if (!error && f->target) error = place_draft(f);
    if (fclose(f->stream) != 0 && !error) error = errno;
    f->stream = NULL;

    if (error) cannot_write(f->name, error, why);
    output_file_discard(f);
    return error ? -1 : 0;
}

void output_file_discard(struct output_file *f)
{
    if (f->stream) fclose(f->stream);
    remove_draft(f);
    free(f->target);
    *f = (struct output_file){0};
}

int output_file_write(const char *name, enum output_folders folders, const struct bytes *text, char **why)
{
    struct output_file f;
    if (output_file_open(&f, name, folders, why) != 0) return -1;
    if (text->len) fwrite(text->data, 1, text->len, f.stream);
    return output_file_close(&f, why);
}
