/* Chooses the bytes for `damage`.
 *
 * Most bytes of these files are unused, so each format has a function that finds bytes which a start reads. It returns
 * their offset, or NOWHERE. Source of SQLite's formats: https://www.sqlite.org/fileformat.html */
#include "launcher/disks/damage_site.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/disks/data_files.h"
#include "os/files/remedy.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/server_files.h"
#include "wire/apache_files.h"

enum { NOWHERE = -1 };

/* Returns the offset of the first occurrence between the offsets `from` and `to`. */
static int64_t search(struct file_map file, size_t from, size_t to, struct slice wanted)
{
    for (size_t at = from; at + wanted.len <= to; at++)
        if (memcmp(file.p + at, wanted.p, wanted.len) == 0) return (int64_t)at;
    return NOWHERE;
}

/* --- snapshots --- */

/* Returns the path of the newest snapshot, which the caller frees, and sets *zxid. Returns NULL if there is none. */
static char *newest_snapshot(struct disk_place place, int64_t *zxid)
{
    const unsigned kind = place.format == DISK_APACHE ? FILES_APACHE : FILES_SNAPSHOT;
    char *folder = kind == FILES_APACHE ? apache_folder(place.data_dir) : layout_find_snapshots(place.data_dir),
         *path = NULL;
    struct folder_list list = folder_list(folder);

    *zxid = -1;
    for (size_t i = 0; i < list.n; i++) {
        const char *name = list.names[i];
        if (server_inner_file_kind(name) != kind || !file_name_matches("snapshot.#*", name)) continue;
        const int64_t named = strtoll(name + strlen("snapshot."), NULL, 16);
        if (named <= *zxid) continue;

        *zxid = named;
        free(path);
        path = xasprintf("%s/%s", folder, name);
    }
    folder_list_free(&list);
    free(folder);
    return path;
}

/* Each tree has this znode. A compressed file does not show it, but has no unused bytes. */
static int64_t find_in_snapshot(struct file_map file)
{
    const struct slice znode = SLICE_OF("/zookeeper/quota");
    const int64_t at = search(file, 0, file.len, znode);
    return at == NOWHERE ? (int64_t)file.len / 2 : at + (int64_t)znode.len - 1;
}

/* --- the log of Apache ZooKeeper --- */

/* The first transaction follows the file's header, its checksum and its size. */
static bool has_transaction(const char *path)
{
    enum { SIZE_AT = 16 + 8 };
    uint8_t size[4];
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return false;

    bool has_size = pread(fd, size, sizeof size, SIZE_AT) == sizeof size && be32_get(size) > 0;
    close(fd);
    return has_size;
}

static char *newest_apache_log(struct disk_place place)
{
    struct apache_files logs;
    char *path = NULL;
    data_files_of_apache(&logs, place.log_dir, "log.");
    for (size_t i = logs.n; i-- > 0 && !path;)
        if (has_transaction(logs.list[i].path)) path = xstrdup(logs.list[i].path);
    apache_files_free(&logs);
    return path;
}

/* Finds the zxid of the last intact transaction. */
static int64_t find_in_apache_log(struct file_map file)
{
    enum { ZXID_AT = 12 };
    struct apache_log log;
    int64_t at = NOWHERE;
    apache_log_open(&log, file.p, file.len);
    for (struct slice txn; apache_log_next(&log, &txn);) at = txn.p - file.p + ZXID_AT;
    return at;
}

/* --- the log of zkserver --- */

enum { PAGE_SIZE_AT = 16, PAGE_LEAST = 512, INTERIOR_PAGE = 5, LEAF_PAGE = 13, CELLS_AT = 3, PAGE_HEADER = 8 };

static size_t short_at(const uint8_t *p)
{
    return (size_t)p[0] << 8 | p[1];
}

static int64_t take_varint(struct cursor *c)
{
    uint64_t value = 0;
    for (int i = 0; i < 8; i++) {
        const uint8_t byte = cursor_u8(c);
        value = value << 7 | (byte & 0x7f);
        if (!(byte & 0x80)) return (int64_t)value;
    }
    return (int64_t)(value << 8 | cursor_u8(c));
}

/* Finds the page with the last rows of the table `log`. In the schema on the first page, the number of a table's root
 * follows its type and its two names. */
static int64_t find_last_leaf(struct file_map file, size_t page_size)
{
    enum { DEPTH_MOST = 20 };
    const struct slice names = SLICE_OF("tableloglog");
    const int64_t row = search(file, 0, page_size - 1, names);
    size_t page = row == NOWHERE ? 0 : file.p[(size_t)row + names.len];

    for (int depth = 0; depth < DEPTH_MOST && page > 1 && page <= file.len / page_size; depth++) {
        const size_t at = (page - 1) * page_size;
        if (file.p[at] == LEAF_PAGE) return (int64_t)at;
        page = file.p[at] == INTERIOR_PAGE ? be32_get(file.p + at + PAGE_HEADER) : 0;
    }
    return NOWHERE;
}

/* Finds the zxid in the last record. If the snapshot covers that record, a start reads only the header of its page. */
static int64_t find_in_database(struct file_map file, int64_t snapshot)
{
    const size_t page_size = file.len >= PAGE_LEAST ? short_at(file.p + PAGE_SIZE_AT) : 0;
    const int64_t leaf = page_size >= PAGE_LEAST && page_size <= file.len ? find_last_leaf(file, page_size) : NOWHERE;
    if (leaf == NOWHERE) return 0; /* each start reads the header of the file */

    const uint8_t *page = file.p + leaf;
    const size_t rows = short_at(page + CELLS_AT);
    if (rows == 0 || PAGE_HEADER + 2 * rows > page_size) return leaf;

    struct cursor row = cursor_over(page, page_size);
    cursor_take(&row, short_at(page + PAGE_HEADER + 2 * (rows - 1)));
    take_varint(&row); /* its size */
    const int64_t zxid = take_varint(&row);
    if (row.bad || zxid <= snapshot) return leaf;

    uint8_t wanted[8];
    be32_put(wanted, (uint32_t)(zxid >> 32));
    be32_put(wanted + 4, (uint32_t)zxid);
    const int64_t at =
        search(file, (size_t)(row.p - file.p), (size_t)leaf + page_size, slice_of(wanted, sizeof wanted));
    return at == NOWHERE ? leaf : at;
}

/* Moves the site from the database to the last durable frame of its write-ahead log, whose pages replace those of the
 * database. Returns false if there is no such frame. */
static bool choose_wal(struct damage_site *site)
{
    enum { HEADER = 32, PAGE = 4096, FRAME = 24 + PAGE };
    char *folder = dir_parent(site->path), *wal = xasprintf("%s-wal", site->path);
    const int64_t durable_end = wal_check(folder).durable_end;
    free(folder);

    int64_t end = HEADER + wal_committed_frames(wal) * FRAME;
    if (durable_end > HEADER && durable_end < end) end = durable_end;
    if (end == HEADER) {
        free(wal);
        return false;
    }

    free(site->path);
    *site = (struct damage_site){.path = wal, .offset = end - PAGE};
    return true;
}

/* --- the choice of a file --- */

/* Returns the path of the file, which the caller frees, or NULL if there is none. */
static char *choose_file(struct disk_place place, enum store_part part)
{
    int64_t zxid;
    if (part == STORE_PART_SNAPSHOT) return newest_snapshot(place, &zxid);
    if (place.format == DISK_APACHE) return newest_apache_log(place);
    return layout_has_log(place.log_dir) ? layout_find_log(place.log_dir, NULL) : NULL;
}

static int64_t find_in_file(struct disk_place place, enum store_part part, struct file_map file)
{
    if (part == STORE_PART_SNAPSHOT) return find_in_snapshot(file);
    if (place.format == DISK_APACHE) return find_in_apache_log(file);

    int64_t snapshot;
    free(newest_snapshot(place, &snapshot));
    return find_in_database(file, snapshot);
}

/* --- public functions --- */

bool damage_has_file(struct disk_place place, enum store_part part)
{
    char *path = choose_file(place, part);
    bool exists = path != NULL;
    free(path);
    return exists;
}

bool damage_find_site(struct disk_place place, enum store_part part, bool cuts, struct damage_site *site, char **why)
{
    site->path = choose_file(place, part);
    if (!site->path) {
        *why = xasprintf("the file in %s has been deleted in the meantime", place.data_dir);
        return false;
    }
    site->is_wal = part == STORE_PART_LOG && place.format != DISK_APACHE && choose_wal(site);

    struct file_map file;
    if (!data_file_map(site->path, &file)) {
        *why = xasprintf("cannot read %s: %s; %s", site->path, strerror(errno), file_remedy(errno));
        return false;
    }
    if (!site->is_wal) site->offset = find_in_file(place, part, file);

    /* An empty file would look like a new one. */
    size_t at = site->offset == NOWHERE ? file.len : (size_t)site->offset;
    if (cuts && at == 0) at = (file.len + 1) / 2;
    while (at < file.len && file.p[at] == 0) at++;
    site->byte = at < file.len ? file.p[at] : 0;
    data_file_unmap(file);
    if (!site->byte) {
        *why = xasprintf("%s has no intact data that could be damaged", site->path);
        return false;
    }

    site->offset = (int64_t)at;
    return true;
}
