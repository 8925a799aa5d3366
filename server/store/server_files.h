/* The list of the files that a server writes in its dataDir and its dataLogDir. All code that deletes, moves or copies
 * the data of a server uses this list. Any other file belongs to the user, and so does a folder that contains one.
 *
 * The functions that return an int return 0, or -1 with a line in *why. A folder that does not exist has no files. The
 * caller must hold the lock of a folder before it changes that folder. */
#ifndef STORE_SERVER_FILES_H
#define STORE_SERVER_FILES_H

#include <stdbool.h>
#include <stddef.h>

#define VERSION_2 "version-2"
/* The log in version-2. The name matches the `log.*` of scripts, but Apache ZooKeeper finds no zxid in it. */
#define LOG_FILE "log.sqlite"
/* The name of the log in dataLogDir itself (layout.h). */
#define LOG_LINK "log.db"
/* Files in version-2 (links.h, wal.c). They do not match `log.*`, because scripts keep only three such files. */
#define WAL_LINK   "wal.link"
#define WAL_SYNCED "wal.synced"
#define WAL_FAILED "wal.failed"
#define PID_FILE   "zookeeper_server.pid"
/* An empty file in version-2: a running server has found damage, so the next check reads the whole log. */
#define DAMAGE_FOUND "damage.found"

/* A file in dataDir/version-2 that prevents a start of Apache ZooKeeper, which logs this name (apache_files.h). */
#define APACHE_BARRIER "snapshot.-2.data-of-zkserver--convert-with--pseudo-cluster-export--apache"

/* The log in version-2 that a salvage is about to install (check/salvage.c). */
#define LOG_SALVAGED "salvaged.sqlite"

/* The kinds of files, as bits. Files are processed in this order. */
enum server_file_kind {
    FILES_SNAPSHOT = 1 << 0,
    FILES_LOG = 1 << 1,
    FILES_WAL = 1 << 2, /* a server that finds only this part of a log refuses to start */
    FILES_SCRATCH =
        1 << 3,           /* indexes, incomplete files and damaged snapshots, which a copy of the data does not need */
    FILES_DRAFT = 1 << 4, /* the data that a reset or an import is about to install */
    FILES_APACHE = 1 << 5,
    FILES_QUARANTINED = 1 << 6, /* the files in damaged-N, removed-N and replaced-N */
    FILES_PROCESS = 1 << 7,     /* the pid file and similar files */
    FILES_MARKER = 1 << 8,      /* the README with which layout 2 detects the deletion of version-2 */
    FILES_FOLDER = 1 << 9,      /* version-2 itself, which is deleted only if it is empty */
    FILES_ID = 1 << 10,         /* myid, which the user may have written */
    FILES_LOCK = 1 << 11,

    FILES_DATA = FILES_SNAPSHOT | FILES_LOG | FILES_WAL,
    FILES_ALL = (FILES_LOCK << 1) - 1
};

/* Returns whether a name matches a pattern, in which '#' stands for a hexadecimal number and '*' for any text. */
bool file_name_matches(const char *pattern, const char *name);

/* Returns the kind of a name in dataDir or dataLogDir itself, or 0 for a file of the user. */
unsigned server_file_kind(const char *name);
/* Does the same for a name in version-2. */
unsigned server_inner_file_kind(const char *name);

/* After a failed sync of a data file, the fault `disk` writes a file with the same name and this ending. */
#define DROPPED_ENDING ".dropped"
/* Returns whether this is the name of such a file. */
bool server_file_is_dropped(const char *name);

/* Returns whether a folder contains files of these kinds, except APACHE_BARRIER. Returns true if the folder cannot be
 * listed. */
bool server_files_exist(const char *dir, unsigned kinds);

/* Deletes the files of these kinds. The deletion is not synced. */
int server_files_delete(const char *dir, unsigned kinds, char **why);

/* Moves the files of these kinds durably to the same places in the folder `to`, which may be on another disk. Adds
 * their number to *moved. */
int server_files_move(const char *dir, unsigned kinds, const char *to, size_t *moved, char **why);

/* Copies the files in the same way. */
int server_files_copy(const char *dir, unsigned kinds, const char *to, char **why);

#endif
