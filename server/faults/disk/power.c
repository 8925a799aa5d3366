/* Records the changes that are not synced, and undoes them for a simulated power failure. */
#include "faults/disk/power.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/list.h"
#include "base/rnd.h"
#include "base/xalloc.h"
#include "faults/disk/power_private.h"

enum { SECTOR = 512, PIECE = 64 * 1024, FOLDERS = 6 };

/* Bytes that a write has replaced. */
struct replaced_bytes {
    struct replaced_bytes *older;
    int64_t at;
    size_t len;
    uint8_t bytes[];
};

/* A file with unsynced content. */
struct unsynced {
    struct list link;
    char *path;    /* NULL: the file has no name */
    int64_t len;   /* length at the last sync */
    int64_t least; /* the shortest length since the last sync */
    struct replaced_bytes *newest;
    size_t writes;
    uint64_t bytes;
};

enum change_type { CHANGE_CREATED, CHANGE_DELETED, CHANGE_RENAMED };

/* A change of names in a folder that is not synced. */
struct name_change {
    struct list link;
    enum change_type type;
    char *path, *to;      /* to: only for RENAMED */
    int kept;             /* descriptor of the file that had the name before; -1: none */
    struct unsynced *was; /* the unsynced content of that file, or NULL */
};

static struct {
    bool on;
    atomic_bool lost;
    pthread_rwlock_t gate; /* held for reading during disk operations */
    pthread_mutex_t book;  /* guards all following members */
    struct list files, changes;
    char *folders[FOLDERS]; /* folders in which files were opened */
    struct unsynced *last;  /* the file of the last write; NULL if that write is synced */
    int64_t last_at;
    size_t last_len;
} power = {.gate = PTHREAD_RWLOCK_INITIALIZER, .book = PTHREAD_MUTEX_INITIALIZER};

static _Thread_local bool at_once;

/* --- content --- */

/* The caller must hold the mutex `book`. */
static struct unsynced *find(const char *path)
{
    list_each(l, &power.files) {
        struct unsynced *f = list_entry(l, struct unsynced, link);
        if (f->path && strcmp(f->path, path) == 0) return f;
    }
    return NULL;
}

static struct unsynced *find_or_add(const char *path, const struct power_content *now)
{
    pthread_mutex_lock(&power.book);
    struct unsynced *f = find(path);
    if (!f) {
        f = xcalloc(1, sizeof *f);
        f->path = xstrdup(path);
        f->len = f->least = now->size(now->arg);
        list_append(&power.files, &f->link);
    }
    pthread_mutex_unlock(&power.book);
    return f;
}

/* Saves the bytes that are about to be overwritten. Bytes after the synced end need not be saved, because the file is
 * truncated there. */
static void save(struct unsynced *f, int64_t at, int64_t upto, const struct power_content *now)
{
    if (upto > f->len) upto = f->len;
    if (at >= upto) return;
    struct replaced_bytes *c = xmalloc(sizeof *c + (size_t)(upto - at));
    c->at = at;
    c->len = (size_t)(upto - at);
    /* Reading fails if the file was truncated since; these bytes are saved already. */
    if (!now->read(now->arg, c->bytes, c->len, at)) {
        free(c);
        return;
    }
    c->older = f->newest;
    f->newest = c;
}

static void forget(struct unsynced *f)
{
    if (power.last == f) power.last = NULL;
    for (struct replaced_bytes *c = f->newest, *older; c; c = older) {
        older = c->older;
        free(c);
    }
    list_remove(&f->link);
    free(f->path);
    free(f);
}

static void drop_pages(const struct unsynced *f, int64_t from, int64_t upto, const struct power_content *now)
{
    uint8_t bytes[DROPPED_PAGE];
    for (int64_t at = from / DROPPED_PAGE * DROPPED_PAGE; from < upto && at < upto; at += DROPPED_PAGE) {
        memset(bytes, 0, sizeof bytes);
        if (at < f->least) now->read(now->arg, bytes, sizeof bytes, at);
        for (const struct replaced_bytes *c = f->newest; c; c = c->older) {
            int64_t begin = c->at > at ? c->at : at, end = c->at + (int64_t)c->len;
            if (end > at + DROPPED_PAGE) end = at + DROPPED_PAGE;
            if (begin < end) memcpy(bytes + (begin - at), c->bytes + (begin - c->at), (size_t)(end - begin));
        }
        /* After a truncation, the old blocks no longer belong to the file, so the rest of the page is zero. */
        int64_t kept = f->least > at ? f->least - at : 0;
        if (kept < DROPPED_PAGE) memset(bytes + kept, 0, (size_t)(DROPPED_PAGE - kept));
        if (!dropped_note(f->path, at / DROPPED_PAGE, bytes)) return;
    }
}

/* --- names --- */

static void note_folder(const char *folder)
{
    pthread_mutex_lock(&power.book);
    for (size_t i = 0; i < FOLDERS; i++) {
        if (!power.folders[i]) power.folders[i] = xstrdup(folder);
        if (strcmp(power.folders[i], folder) == 0) break;
    }
    pthread_mutex_unlock(&power.book);
}

static void add_change(struct name_change c)
{
    pthread_mutex_lock(&power.book);
    struct name_change *kept = xmemdup(&c, sizeof c);
    list_init(&kept->link);
    kept->was = c.type == CHANGE_CREATED ? NULL : find(c.type == CHANGE_RENAMED ? c.to : c.path);
    if (kept->was) {
        free(kept->was->path);
        kept->was->path = NULL;
    }
    struct unsynced *moved = c.type == CHANGE_RENAMED ? find(c.path) : NULL;
    if (moved) {
        free(moved->path);
        moved->path = xstrdup(c.to);
    }
    list_append(&power.changes, &kept->link);
    pthread_mutex_unlock(&power.book);
}

static bool same_folder(const char *a, const char *b)
{
    size_t n = (size_t)(strrchr(a, '/') - a);
    return n == (size_t)(strrchr(b, '/') - b) && memcmp(a, b, n) == 0;
}

/* --- the loss --- */

static void name(struct unsynced *f, const char *path)
{
    if (!f) return;
    free(f->path);
    f->path = path ? xstrdup(path) : NULL;
}

static bool write_all(int fd, const uint8_t *p, size_t len, int64_t at)
{
    while (len > 0) {
        ssize_t n = pwrite(fd, p, len, at);
        if (n < 0 && errno == EINTR) continue;
        if (n <= 0) return false;
        p += n;
        len -= (size_t)n;
        at += n;
    }
    return true;
}

static void restore(const char *path, int kept)
{
    struct stat st;
    mode_t mode = fstat(kept, &st) == 0 ? st.st_mode & 0777 : 0644;
    int fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, mode);
    uint8_t *piece = xmalloc(PIECE);
    int64_t at = 0;
    for (ssize_t n; fd >= 0 && (n = pread(kept, piece, PIECE, at)) > 0; at += n) {
        if (!write_all(fd, piece, (size_t)n, at)) break;
    }
    free(piece);
    if (fd >= 0) close(fd);
}

static void undo_change(const struct name_change *c)
{
    switch (c->type) {
    case CHANGE_CREATED:
        unlink(c->path);
        name(find(c->path), NULL);
        return;
    case CHANGE_DELETED: break;
    case CHANGE_RENAMED:
        if (rename(c->to, c->path) == 0) name(find(c->to), c->path);
        break;
    }
    const char *back = c->type == CHANGE_RENAMED ? c->to : c->path;
    if (c->kept >= 0) restore(back, c->kept);
    name(c->was, c->kept >= 0 ? back : NULL);
}

static void undo_content(const struct unsynced *f)
{
    int fd = open(f->path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) return;
    for (const struct replaced_bytes *c = f->newest; c; c = c->older) {
        if (!write_all(fd, c->bytes, c->len, c->at)) break;
    }
    if (ftruncate(fd, f->len) != 0) fprintf(stderr, "%s: cannot truncate: %s\n", f->path, strerror(errno));
    close(fd);
}

/* Deletes the shared-memory index of a write-ahead log. It is a file, but its content would be lost with the memory. */
static void forget_index(const char *path)
{
    static const char wal[] = "-wal";
    size_t len = strlen(path), end = sizeof wal - 1;
    if (len > end && strcmp(path + len - end, wal) == 0) len -= end;
    char *shm = xasprintf("%.*s-shm", (int)len, path);
    unlink(shm);
    free(shm);
}

/* Returns the bytes of the last write, or NULL if it cannot be torn. */
static uint8_t *read_last(void)
{
    if (!power.last || !power.last->path) return NULL;
    uint8_t *p = xmalloc(power.last_len + 1);
    int fd = open(power.last->path, O_RDONLY | O_CLOEXEC);
    bool whole = fd >= 0 && pread(fd, p, power.last_len, power.last_at) == (ssize_t)power.last_len;
    if (fd >= 0) close(fd);
    if (whole) return p;
    free(p);
    return NULL;
}

/* Returns the number of bytes that remain: up to a random sector boundary within the write, nothing, or all. */
static size_t torn_at(struct rnd *rnd)
{
    size_t first = SECTOR - (size_t)power.last_at % SECTOR;
    size_t inner = power.last_len > first ? (power.last_len - first) / SECTOR + 1 : 0;
    size_t n = (size_t)rnd_below(rnd, inner + 2), at = n == 0 ? 0 : first + (n - 1) * SECTOR;
    return at < power.last_len ? at : power.last_len;
}

static void tear(const uint8_t *last, struct rnd *rnd, struct power_loss *loss)
{
    if (!last || !power.last->path) return;
    int fd = open(power.last->path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) return;
    size_t kept = torn_at(rnd);
    if (write_all(fd, last, kept, power.last_at)) {
        snprintf(loss->torn, sizeof loss->torn, "%s", strrchr(power.last->path, '/') + 1);
        loss->kept = kept;
        loss->of = power.last_len;
    }
    close(fd);
}

/* --- public functions --- */

void power_watch(void)
{
    if (power.on) return;
    list_init(&power.files);
    list_init(&power.changes);
    power.on = true;
}

void power_enter(void)
{
    if (!power.on) return;
    /* This loop is outside the lock because a waiting writer could otherwise be delayed by a stream of readers. */
    while (atomic_load(&power.lost)) pause();
    pthread_rwlock_rdlock(&power.gate);
}

void power_leave(void)
{
    if (power.on) pthread_rwlock_unlock(&power.gate);
}

void power_at_once(bool yes)
{
    at_once = yes;
}

/* SQLite gives absolute paths, but the configuration may have relative ones, and both may contain symbolic links. */
char *power_path(const char *path)
{
    if (!power.on || !path) return NULL;
    const char *slash = strrchr(path, '/');
    char *folder = !slash ? xstrdup(".") : xasprintf("%.*s/", (int)(slash - path), path);
    char *real = realpath(folder, NULL);
    char *whole = xasprintf("%s/%s", real ? real : folder, slash ? slash + 1 : path);
    note_folder(real ? real : folder);
    free(folder);
    free(real);
    return whole;
}

void power_writes(const char *path, int64_t at, size_t len, const struct power_content *now)
{
    if (!power.on || !path || at_once) return;
    struct unsynced *f = find_or_add(path, now);
    save(f, at, at + (int64_t)len, now);
    pthread_mutex_lock(&power.book);
    f->writes++;
    f->bytes += len;
    power.last = f;
    power.last_at = at;
    power.last_len = len;
    pthread_mutex_unlock(&power.book);
}

void power_truncates(const char *path, int64_t size, const struct power_content *now)
{
    if (!power.on || !path) return;
    struct unsynced *f = find_or_add(path, now);
    save(f, size, INT64_MAX, now);
    if (size < f->least) f->least = size;
}

void power_synced(const char *path)
{
    if (!power.on || !path) return;
    power_enter();
    pthread_mutex_lock(&power.book);
    struct unsynced *f = find(path);
    if (f) forget(f);
    pthread_mutex_unlock(&power.book);
    power_leave();
}

/* Drops each page that was written since the last sync, including all pages after the end that the file had then. */
void power_sync_failed(const char *path, const struct power_content *now)
{
    if (!power.on || !path) return;
    power_enter();
    pthread_mutex_lock(&power.book);
    struct unsynced *f = find(path);
    if (f) {
        for (const struct replaced_bytes *c = f->newest; c; c = c->older)
            drop_pages(f, c->at, c->at + (int64_t)c->len, now);
        drop_pages(f, f->least, now->size(now->arg), now);
        forget(f);
    }
    pthread_mutex_unlock(&power.book);
    power_leave();
}

void power_created(const char *path)
{
    if (power.on && path) add_change((struct name_change){.type = CHANGE_CREATED, .path = xstrdup(path), .kept = -1});
}

int power_keep(const char *path)
{
    return power.on ? open(path, O_RDONLY | O_CLOEXEC) : -1;
}

void power_deleted(const char *path, int kept)
{
    if (power.on) dropped_remove(path);
    if (power.on) add_change((struct name_change){.type = CHANGE_DELETED, .path = power_path(path), .kept = kept});
}

void power_renamed(const char *from, const char *to, int kept)
{
    if (power.on) dropped_remove(to);
    if (power.on)
        add_change(
            (struct name_change){.type = CHANGE_RENAMED, .path = power_path(from), .to = power_path(to), .kept = kept});
}

void power_dir_synced(const char *entry)
{
    if (!power.on) return;
    char *path = power_path(entry);
    power_enter();
    pthread_mutex_lock(&power.book);
    list_each_safe(l, &power.changes) {
        struct name_change *c = list_entry(l, struct name_change, link);
        if (!same_folder(c->path, path)) continue;
        if (c->kept >= 0) close(c->kept);
        if (c->was) forget(c->was);
        list_remove(&c->link);
        free(c->path);
        free(c->to);
        free(c);
    }
    pthread_mutex_unlock(&power.book);
    power_leave();
    free(path);
}

/* Names are restored first, so that each file has the name of its last sync when its content is restored. */
void power_lose(uint64_t seed, struct power_loss *loss)
{
    struct rnd rnd = {seed};
    *loss = (struct power_loss){0};
    if (!power.on) return;
    atomic_store(&power.lost, true);
    pthread_rwlock_wrlock(&power.gate);
    pthread_mutex_lock(&power.book);
    uint8_t *last = read_last();
    for (struct list *l = power.changes.prev; l != &power.changes; l = l->prev, loss->names++)
        undo_change(list_entry(l, struct name_change, link));
    list_each(l, &power.files) {
        const struct unsynced *f = list_entry(l, struct unsynced, link);
        if (!f->path) continue;
        undo_content(f);
        forget_index(f->path);
        loss->writes += f->writes;
        loss->bytes += f->bytes;
    }
    for (size_t i = 0; i < FOLDERS && power.folders[i]; i++) dropped_take(power.folders[i]);
    tear(last, &rnd, loss);
    free(last);
}
