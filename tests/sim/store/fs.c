/* A file system in memory that distinguishes the page cache from the disk. */
#include "tests/sim/store/fs.h"

#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"

enum { SECTOR = 512, SECTORS_IN_PAGE = 8, NAME_SIZE = 48 };

enum sector_state { SECTOR_CLEAN, SECTOR_DIRTY, SECTOR_LOST };

/* An array of bytes that grows with zeros. */
struct content {
    uint8_t *p;
    size_t len, cap;
};

/* A name in a folder. It keeps its inode open. */
struct name {
    char text[NAME_SIZE];
    struct inode *inode;
    bool with_previous; /* in a list of changes: the second half of a rename */
};

struct names {
    struct name *at;
    size_t n, cap;
};

struct inode {
    struct fs *fs;
    uint64_t number;
    int references;
    bool is_folder;
    char *target; /* of a symbolic link */

    /* a file */
    struct content cached, stored;
    struct content sectors;      /* an enum sector_state for each sector of the cached content */
    size_t dirty_from, dirty_to; /* all dirty sectors are in this range */

    /* a folder */
    struct inode *parent;
    struct names names;
    struct names changes; /* the unsynced changes, oldest first: each name with its former inode, or with NULL */
};

struct fs {
    struct inode *root;
    uint64_t last_number;
    uint64_t free_number; /* of the inode that was deleted last, or 0 */
};

/* --- inodes --- */

static struct inode *inode_new(struct fs *fs, bool is_folder)
{
    struct inode *i = xcalloc(1, sizeof *i);
    i->fs = fs;
    i->number = fs->free_number != 0 ? fs->free_number : ++fs->last_number;
    i->references = 1;
    i->is_folder = is_folder;
    fs->free_number = 0;
    return i;
}

static void names_clear(struct names *names)
{
    while (names->n > 0) inode_close(names->at[--names->n].inode);
}

struct inode *inode_open(struct inode *i)
{
    i->references++;
    return i;
}

void inode_close(struct inode *i)
{
    if (!i || --i->references > 0) return;
    names_clear(&i->names);
    names_clear(&i->changes);
    i->fs->free_number = i->number;
    free(i->target);
    free(i->names.at);
    free(i->changes.at);
    free(i->cached.p);
    free(i->stored.p);
    free(i->sectors.p);
    free(i);
}

uint64_t inode_number(const struct inode *i)
{
    return i->number;
}

bool inode_is_folder(const struct inode *i)
{
    return i->is_folder;
}

const char *inode_target(const struct inode *i)
{
    return i->target;
}

const char *inode_name(const struct inode *folder, size_t index)
{
    return index < folder->names.n ? folder->names.at[index].text : NULL;
}

/* --- the content of files --- */

static size_t smaller(size_t a, size_t b)
{
    return a < b ? a : b;
}

static void content_resize(struct content *c, size_t len)
{
    if (len > c->cap) c->p = xrealloc(c->p, c->cap = len + len / 2);
    if (len > c->len) memset(c->p + c->len, 0, len - c->len);
    c->len = len;
}

static void file_resize(struct inode *f, size_t size)
{
    content_resize(&f->cached, size);
    content_resize(&f->sectors, (size + SECTOR - 1) / SECTOR);
    f->dirty_to = smaller(f->dirty_to, f->sectors.len);
}

/* Marks the sectors that contain the bytes [from, to) as dirty. */
static void mark_dirty(struct inode *f, size_t from, size_t to)
{
    if (from >= to) return;
    size_t first = from / SECTOR, end = (to + SECTOR - 1) / SECTOR;
    for (size_t s = first; s < end; s++) {
        if (f->sectors.p[s] != SECTOR_LOST) f->sectors.p[s] = SECTOR_DIRTY;
    }
    f->dirty_from = f->dirty_from < f->dirty_to ? smaller(f->dirty_from, first) : first;
    if (f->dirty_to < end) f->dirty_to = end;
}

/* Writes one sector to the disk if it is dirty, as far as it is within the stored size. */
static void store_sector(struct inode *f, size_t sector)
{
    size_t at = sector * SECTOR, end = smaller(f->stored.len, f->cached.len);
    if (f->sectors.p[sector] != SECTOR_DIRTY) return;
    f->sectors.p[sector] = SECTOR_CLEAN;
    if (at < end) memcpy(f->stored.p + at, f->cached.p + at, smaller(SECTOR, end - at));
}

size_t inode_size(const struct inode *file)
{
    return file->cached.len;
}

size_t inode_read(const struct inode *file, void *to, size_t len, size_t at)
{
    if (at >= file->cached.len) return 0;
    len = smaller(len, file->cached.len - at);
    memcpy(to, file->cached.p + at, len);
    return len;
}

void inode_write(struct inode *file, const void *from, size_t len, size_t at)
{
    size_t size = file->cached.len;
    if (len == 0) return;
    if (at + len > size) file_resize(file, at + len);
    memcpy(file->cached.p + at, from, len);
    mark_dirty(file, smaller(at, size), at + len);
}

void inode_truncate(struct inode *file, size_t size)
{
    size_t before = file->cached.len;
    file_resize(file, size);
    mark_dirty(file, before, size);
}

void inode_sync(struct inode *i)
{
    names_clear(&i->changes);
    content_resize(&i->stored, i->cached.len);
    for (size_t s = i->dirty_from; s < i->dirty_to; s++) store_sector(i, s);
    i->dirty_from = i->dirty_to = 0;
}

void inode_fail_sync(struct inode *i)
{
    for (size_t s = i->dirty_from; s < i->dirty_to; s++) {
        if (i->sectors.p[s] != SECTOR_DIRTY) continue;
        size_t page = s - s % SECTORS_IN_PAGE;
        memset(i->sectors.p + page, SECTOR_LOST, smaller(SECTORS_IN_PAGE, i->sectors.len - page));
    }
    i->dirty_from = i->dirty_to = 0;
}

/* --- the names in folders --- */

static void names_add(struct names *names, const char *text, struct inode *inode)
{
    assert(strlen(text) < NAME_SIZE);
    if (names->n == names->cap) names->at = xrealloc(names->at, (names->cap = 2 * names->cap + 8) * sizeof *names->at);
    struct name *name = &names->at[names->n++];
    *name = (struct name){.inode = inode};
    strcpy(name->text, text);
}

static struct name *names_find(const struct names *names, const char *text, size_t len)
{
    for (size_t i = 0; i < names->n && len < NAME_SIZE; i++) {
        if (names->at[i].text[len] == '\0' && memcmp(names->at[i].text, text, len) == 0) return &names->at[i];
    }
    return NULL;
}

/* Gives the name to an open inode, or deletes the name if inode is NULL. Returns the open inode that had the name, or
 * NULL. */
static struct inode *folder_exchange(struct inode *folder, const char *text, struct inode *inode)
{
    struct name *name = names_find(&folder->names, text, strlen(text));
    struct inode *former = name ? name->inode : NULL;
    if (name) *name = folder->names.at[--folder->names.n];
    if (inode) names_add(&folder->names, text, inode);
    return former;
}

/* Like folder_exchange() for the last name of a path, and records the change. */
static void folder_change(struct inode *folder, const char *path, struct inode *inode)
{
    const char *text = strrchr(path, '/') + 1;
    names_add(&folder->changes, text, folder_exchange(folder, text, inode));
}

/* Returns the inode at the first len bytes of a path, or NULL. */
static struct inode *resolve(const struct fs *fs, const char *path, size_t len)
{
    struct inode *i = fs->root;
    assert(path[0] == '/');
    for (size_t at = 1, n; i && at < len; at += n + 1) {
        n = strcspn(path + at, "/");
        const struct name *name = names_find(&i->names, path + at, n);
        if (n == 2 && strncmp(path + at, "..", 2) == 0)
            i = i->parent;
        else
            i = name ? name->inode : NULL;
    }
    return i;
}

struct inode *fs_find(const struct fs *fs, const char *path)
{
    return resolve(fs, path, strlen(path));
}

struct inode *fs_parent(const struct fs *fs, const char *path)
{
    return resolve(fs, path, (size_t)(strrchr(path, '/') - path));
}

int fs_create(struct fs *fs, const char *path, bool is_folder)
{
    struct inode *folder = fs_parent(fs, path);
    if (!folder) return ENOENT;
    if (fs_find(fs, path)) return EEXIST;
    struct inode *made = inode_new(fs, is_folder);
    made->parent = folder;
    folder_change(folder, path, made);
    return 0;
}

int fs_link(struct fs *fs, const char *from, const char *to)
{
    struct inode *file = fs_find(fs, from), *folder = fs_parent(fs, to);
    if (!file || !folder) return ENOENT;
    if (fs_find(fs, to)) return EEXIST;
    folder_change(folder, to, inode_open(file));
    return 0;
}

int fs_symlink(struct fs *fs, const char *target, const char *path)
{
    int error = fs_create(fs, path, false);
    if (error == 0) fs_find(fs, path)->target = xstrdup(target);
    return error;
}

int fs_rename(struct fs *fs, const char *from, const char *to)
{
    struct inode *file = fs_find(fs, from), *folder = fs_parent(fs, from);
    if (!file) return ENOENT;
    assert(folder == fs_parent(fs, to));
    folder_change(folder, to, inode_open(file));
    folder_change(folder, from, NULL);
    folder->changes.at[folder->changes.n - 1].with_previous = true;
    return 0;
}

int fs_unlink(struct fs *fs, const char *path)
{
    if (!fs_find(fs, path)) return ENOENT;
    folder_change(fs_parent(fs, path), path, NULL);
    return 0;
}

struct inode *fs_temporary(struct fs *fs)
{
    return inode_new(fs, false);
}

/* --- power failures --- */

static void file_lose_power(struct inode *f, struct rnd *rnd)
{
    enum { KEEP_NONE, KEEP_ALL, KEEP_PREFIX, KEEP_SOME, FATES };
    uint64_t fate = rnd_below(rnd, FATES);

    /* The size is metadata, which can reach the disk without the sectors. */
    if (fate == KEEP_ALL || rnd_below(rnd, 2) == 0) content_resize(&f->stored, f->cached.len);
    size_t end = f->dirty_to;
    if (fate == KEEP_PREFIX && f->dirty_from < end) end = f->dirty_from + rnd_below(rnd, end - f->dirty_from);
    for (size_t s = f->dirty_from; s < end && fate != KEEP_NONE; s++) {
        if (fate != KEEP_SOME || rnd_below(rnd, 4) != 0) store_sector(f, s);
    }

    /* The cache is empty afterwards, so reads return the stored bytes. */
    f->sectors.len = f->dirty_from = f->dirty_to = 0;
    file_resize(f, f->stored.len);
    if (f->stored.len > 0) memcpy(f->cached.p, f->stored.p, f->stored.len);
}

static void folder_lose_power(struct inode *folder, struct rnd *rnd)
{
    struct names *changes = &folder->changes;
    size_t kept = rnd_below(rnd, 2) == 0 ? 0 : rnd_below(rnd, changes->n + 1);
    if (kept < changes->n && changes->at[kept].with_previous) kept++;
    while (changes->n > kept) {
        const struct name *undone = &changes->at[--changes->n];
        inode_close(folder_exchange(folder, undone->text, undone->inode));
    }
    names_clear(changes);

    for (size_t i = 0; i < folder->names.n; i++) {
        struct inode *inner = folder->names.at[i].inode;
        (inner->is_folder ? folder_lose_power : file_lose_power)(inner, rnd);
    }
}

void fs_lose_power(struct fs *fs, struct rnd *rnd)
{
    folder_lose_power(fs->root, rnd);
}

struct fs *fs_new(void)
{
    struct fs *fs = xcalloc(1, sizeof *fs);
    fs->root = inode_new(fs, true);
    fs->root->parent = fs->root;
    return fs;
}

void fs_free(struct fs *fs)
{
    if (!fs) return;
    inode_close(fs->root);
    free(fs);
}
