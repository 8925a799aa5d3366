/* Lists the files of a server by their names, and deletes, moves and copies them. */
#include "store/server_files.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "store/check/wal_check.h"
#include "store/dir.h"
#include "store/quarantine.h"

/* The folders in which a name can occur, as bits. IN_TOP is dataDir or dataLogDir itself. */
enum place { IN_TOP = 1, IN_VERSION_2 = 2, IN_BOTH = IN_TOP | IN_VERSION_2 };

static const struct known_name {
    const char *pattern;
    enum place place;
    enum server_file_kind kind;
    enum place content; /* for a folder: the names that it can contain */
} known_names[] = {
    {"snapshot.#.db", IN_BOTH, FILES_SNAPSHOT, 0},
    {"snapshot.#.db.tmp", IN_BOTH, FILES_SCRATCH, 0},
    {"snapshot.#.db.damaged", IN_BOTH, FILES_SCRATCH, 0},
    {"snapshot.#.tmp", IN_BOTH, FILES_SCRATCH, 0},

    {LOG_FILE, IN_VERSION_2, FILES_LOG, 0},
    {LOG_FILE "-wal", IN_VERSION_2, FILES_WAL, 0},
    {LOG_FILE ".moving", IN_VERSION_2, FILES_LOG, 0},
    {LOG_FILE "-wal.moving", IN_VERSION_2, FILES_WAL, 0},
    {LOG_FILE "-shm", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE "-synced", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE "-wal.tmp", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE ".tmp", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE "-journal", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE ".tmp-journal", IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE ".new-journal", IN_VERSION_2, FILES_SCRATCH, 0},
    {WAL_LINK, IN_VERSION_2, FILES_SCRATCH, 0},
    {WAL_FAILED, IN_VERSION_2, FILES_SCRATCH, 0},
    {WAL_SYNCED, IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_SALVAGED, IN_VERSION_2, FILES_SCRATCH, 0},
    {DAMAGE_FOUND, IN_VERSION_2, FILES_SCRATCH, 0},
    {APACHE_BARRIER, IN_VERSION_2, FILES_SCRATCH, 0},
    {LOG_FILE ".new", IN_VERSION_2, FILES_DRAFT, 0},

    {LOG_LINK, IN_TOP, FILES_LOG, 0},
    {LOG_LINK "-wal", IN_TOP, FILES_WAL, 0},
    {LOG_LINK "-shm", IN_TOP, FILES_SCRATCH, 0},
    {LOG_LINK "-synced", IN_TOP, FILES_SCRATCH, 0},
    {LOG_LINK "-wal.tmp", IN_TOP, FILES_SCRATCH, 0},
    {LOG_LINK ".tmp", IN_TOP, FILES_SCRATCH, 0},
    {LOG_LINK ".new", IN_TOP, FILES_DRAFT, 0},

    {"snapshot.#", IN_VERSION_2, FILES_APACHE, 0},
    {"snapshot.#.gz", IN_VERSION_2, FILES_APACHE, 0},
    {"snapshot.#.snappy", IN_VERSION_2, FILES_APACHE, 0},
    {"log.#", IN_VERSION_2, FILES_APACHE, 0},
    {"acceptedEpoch", IN_VERSION_2, FILES_APACHE, 0},
    {"acceptedEpoch.tmp", IN_VERSION_2, FILES_APACHE, 0},
    {"currentEpoch", IN_VERSION_2, FILES_APACHE, 0},
    {"currentEpoch.tmp", IN_VERSION_2, FILES_APACHE, 0},
    {"updatingEpoch", IN_VERSION_2, FILES_APACHE, 0},

    /* apache_disable_purge() creates these names. */
    {"snapshot.-2", IN_VERSION_2, FILES_APACHE, 0},
    {"snapshot.old#.#", IN_VERSION_2, FILES_APACHE, 0},
    {"snapshot.old#.#.gz", IN_VERSION_2, FILES_APACHE, 0},
    {"snapshot.old#.#.snappy", IN_VERSION_2, FILES_APACHE, 0},

    {"myid", IN_TOP, FILES_ID, 0},
    {"applied", IN_TOP, FILES_PROCESS, 0},
    {"stand-in", IN_TOP, FILES_PROCESS, 0},
    {"zkserver.log", IN_TOP, FILES_PROCESS, 0},
    {PID_FILE, IN_TOP, FILES_PROCESS, 0},
    {"lock", IN_TOP, FILES_LOCK, 0},

    {VERSION_2, IN_TOP, FILES_FOLDER, IN_VERSION_2},
    {"takeover.tmp", IN_BOTH, FILES_DRAFT, IN_BOTH},
    {QUARANTINE_DRAFT, IN_TOP, FILES_DRAFT, IN_TOP},
    {"damaged-#", IN_TOP, FILES_QUARANTINED, IN_TOP},
    {"replaced-#", IN_TOP, FILES_QUARANTINED, IN_TOP},
    {"removed-#", IN_TOP, FILES_QUARANTINED, IN_TOP},

    {"watch-version-2", IN_TOP, FILES_MARKER, IN_TOP},
    {"README", IN_VERSION_2, FILES_MARKER, 0},
};

/* A README with any other content belongs to the user. */
static const char marker_text[] = "This folder contains no data, so a copy of it is no backup.\n"
                                  "zkserver stores the data in log.db and snapshot.*.db, one level higher.\n"
                                  "If you delete this file, zkserver moves the data away and starts empty.\n";

struct found_file {
    char *path;
    enum server_file_kind kind;
    bool is_folder;
    size_t number; /* in the order of the search, in which a folder follows its content */
};

struct found_files {
    struct found_file *at;
    size_t n;
    int depth; /* the number of subfolders that the search has entered */
};

/* --- names --- */

bool file_name_matches(const char *pattern, const char *name)
{
    for (; *pattern && *pattern != '*'; pattern++) {
        size_t len = *pattern == '#' ? strspn(name, "0123456789abcdef") : (size_t)(*pattern == *name);
        if (len == 0) return false;
        name += len;
    }
    if (!*pattern) return !*name;

    do {
        if (file_name_matches(pattern + 1, name)) return true;
    } while (*name++);
    return false;
}

static const struct known_name *look_up(enum place place, const char *name)
{
    for (size_t i = 0; i < sizeof known_names / sizeof *known_names; i++) {
        const struct known_name *known = &known_names[i];
        if ((known->place & place) && file_name_matches(known->pattern, name)) return known;
    }

    static const struct known_name dropped = {"*" DROPPED_ENDING, IN_BOTH, FILES_SCRATCH, 0};
    return server_file_is_dropped(name) ? &dropped : NULL;
}

bool server_file_is_dropped(const char *name)
{
    if (!file_name_matches("*" DROPPED_ENDING, name)) return false;

    char *stem = xasprintf("%.*s", (int)(strlen(name) - strlen(DROPPED_ENDING)), name);
    const struct known_name *file = look_up(IN_BOTH, stem);
    free(stem);
    return file && (file->kind & (FILES_DATA | FILES_SCRATCH | FILES_DRAFT));
}

unsigned server_file_kind(const char *name)
{
    const struct known_name *known = look_up(IN_TOP, name);
    return known ? known->kind : 0;
}

unsigned server_inner_file_kind(const char *name)
{
    const struct known_name *known = look_up(IN_VERSION_2, name);
    return known ? known->kind : 0;
}

/* --- searching --- */

static bool has_marker_text(const char *path)
{
    char text[sizeof marker_text];
    int fd = open(path, O_RDONLY | O_NONBLOCK | O_CLOEXEC);
    if (fd < 0) return false;

    ssize_t len = read(fd, text, sizeof text);
    close(fd);
    return len == sizeof text - 1 && memcmp(text, marker_text, sizeof text - 1) == 0;
}

static int search(struct found_files *found, const char *dir, enum place place, unsigned kinds, char **why);

/* Adds an entry with a known name, and its content if it is a folder. */
static int search_entry(struct found_files *found, const char *path, const struct known_name *known, unsigned kinds,
                        char **why)
{
    /* The server follows a link to its own version-2, so the search does. It follows no other link. */
    bool is_followed = known->kind == FILES_FOLDER && found->depth == 0;
    if (is_followed && search(found, path, known->content, kinds, why) != 0) return -1;
    if (!(known->kind & kinds)) return 0;

    struct stat st;
    if (lstat(path, &st) != 0) return errno == ENOENT ? 0 : dir_failed(why, errno, "%s cannot be examined", path);
    bool is_folder = S_ISDIR(st.st_mode);
    if (is_folder != (known->content != 0)) return 0;
    if (known->kind == FILES_MARKER && !is_folder && !has_marker_text(path)) return 0;

    /* The files in the other folders have the kind of their folder. */
    if (is_folder && !is_followed) {
        size_t first = found->n;
        found->depth++;
        if (search(found, path, known->content, FILES_ALL, why) != 0) return -1;
        found->depth--;
        for (size_t i = first; i < found->n; i++) found->at[i].kind = known->kind;
    }

    found->at = xrealloc(found->at, (found->n + 1) * sizeof *found->at);
    found->at[found->n] = (struct found_file){xstrdup(path), known->kind, is_folder, found->n};
    found->n++;
    return 0;
}

static int search(struct found_files *found, const char *dir, enum place place, unsigned kinds, char **why)
{
    struct folder_list list = folder_list(dir);
    bool is_missing = list.error == ENOENT || list.error == ENOTDIR;
    int rc = list.error == 0 || is_missing ? 0 : dir_failed(why, list.error, "%s: cannot list the folder", dir);

    for (size_t i = 0; i < list.n && rc == 0; i++) {
        const struct known_name *known = look_up(place, list.names[i]);
        if (!known) continue;
        char *path = xasprintf("%s/%s", dir, list.names[i]);
        rc = search_entry(found, path, known, kinds, why);
        free(path);
    }
    folder_list_free(&list);
    return rc;
}

static int by_kind(const void *a, const void *b)
{
    const struct found_file *x = a, *y = b;
    if (x->kind != y->kind) return x->kind < y->kind ? -1 : 1;
    return (x->number > y->number) - (x->number < y->number);
}

/* Finds the files in the order of their kinds. The caller calls found_free(), also after a failure. */
static int find_files(struct found_files *found, const char *dir, unsigned kinds, char **why)
{
    *found = (struct found_files){0};
    int rc = search(found, dir, IN_TOP, kinds, why);
    if (found->n > 1) qsort(found->at, found->n, sizeof *found->at, by_kind);
    return rc;
}

static void found_free(struct found_files *found)
{
    for (size_t i = 0; i < found->n; i++) free(found->at[i].path);
    free(found->at);
}

/* --- moving and copying --- */

typedef int transfer_fn(const char *from, const char *to, char **why);

static int sync_parent(const char *path, char **why)
{
    char *parent = dir_parent(path);
    int rc = dir_sync(parent, why);
    free(parent);
    return rc;
}

/* A relative link stays a link, so that it leads to the copy of its file. */
static int copy_one(const char *from, const char *to, char **why)
{
    char *target = dir_link_target(from);
    bool is_inner_link = target && file_name_matches(VERSION_2 "/*", target);
    int rc = is_inner_link ? 0 : dir_copy(from, to, why);
    if (is_inner_link && symlink(target, to) != 0) errno = 0; /* a server needs no links */
    free(target);
    return rc == 0 ? sync_parent(to, why) : -1;
}

/* The new name becomes durable first, so that the file has a name after a power failure. */
static int move_one(const char *from, const char *to, char **why)
{
    if (dir_rename(from, to) == 0) {
        if (sync_parent(to, why) != 0) return -1;
    } else if (errno != EXDEV) {
        return dir_failed(why, errno, "%s cannot be moved to %s", from, to);
    } else if (copy_one(from, to, why) != 0 || dir_remove(from, why) != 0) {
        return -1;
    }
    return sync_parent(from, why);
}

static int transfer(transfer_fn *fn, const char *dir, unsigned kinds, const char *to, size_t *count, char **why)
{
    struct found_files found;
    int rc = find_files(&found, dir, kinds, why);
    for (size_t i = 0; i < found.n && rc == 0; i++) {
        if (found.at[i].is_folder) continue;
        char *target = xasprintf("%s%s", to, found.at[i].path + strlen(dir)), *parent = dir_parent(target);
        rc = dir_make("folder", parent, why);
        if (rc == 0) rc = fn(found.at[i].path, target, why);
        if (rc == 0) ++*count;
        free(parent);
        free(target);
    }
    found_free(&found);
    return rc;
}

/* Transfers a write-ahead log of which only the name wal.link is left. In another folder, nothing proves that it
 * belongs to the database, so it gets its usual name there. */
static int transfer_unlinked_wal(transfer_fn *fn, const char *dir, unsigned kinds, const char *to, char **why)
{
    char *folder = xasprintf("%s/" VERSION_2, dir), *source = xasprintf("%s/" WAL_LINK, folder);
    char *parent = xasprintf("%s/" VERSION_2, to), *target = xasprintf("%s/" LOG_FILE "-wal", parent);
    int rc = 0;
    if ((kinds & FILES_WAL) && wal_is_unlinked(folder))
        rc = dir_make("folder", parent, why) == 0 ? fn(source, target, why) : -1;

    free(folder);
    free(source);
    free(parent);
    free(target);
    return rc;
}

/* --- public functions --- */

bool server_files_exist(const char *dir, unsigned kinds)
{
    struct found_files found;
    bool exist = find_files(&found, dir, kinds, NULL) != 0;

    /* An empty file, a link without a file, and the barrier contain no data. */
    for (size_t i = 0; i < found.n && !exist; i++) {
        if (file_name_matches("*/" APACHE_BARRIER, found.at[i].path)) continue;
        int64_t size;
        exist = dir_file_size(found.at[i].path, &size, NULL) != 0 || size > 0;
    }
    found_free(&found);
    return exist;
}

int server_files_delete(const char *dir, unsigned kinds, char **why)
{
    struct found_files found;
    int rc = find_files(&found, dir, kinds, why);
    for (size_t i = 0; i < found.n && rc == 0; i++) {
        if (found.at[i].is_folder)
            rmdir(found.at[i].path); /* fails if the folder contains a file of the user */
        else
            rc = dir_remove(found.at[i].path, why);
    }
    found_free(&found);
    return rc;
}

int server_files_move(const char *dir, unsigned kinds, const char *to, size_t *moved, char **why)
{
    if (transfer_unlinked_wal(move_one, dir, kinds, dir, why) != 0) return -1;
    if (transfer(move_one, dir, kinds, to, moved, why) != 0) return -1;

    /* The folders that have become empty are removed. */
    struct found_files found;
    find_files(&found, dir, kinds, NULL);
    for (size_t i = 0; i < found.n; i++)
        if (found.at[i].is_folder) rmdir(found.at[i].path);
    found_free(&found);
    return 0;
}

int server_files_copy(const char *dir, unsigned kinds, const char *to, char **why)
{
    size_t copied = 0;
    if (transfer(copy_one, dir, kinds, to, &copied, why) != 0) return -1;
    return transfer_unlinked_wal(copy_one, dir, kinds, to, why);
}
