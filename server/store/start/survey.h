/* Examines the folders of a server, and changes nothing. cases.h derives the action of a start from the findings.
 *
 * The inner log consists of the files in version-2. The outer log consists of the files that a program reads at log.db
 * and log.db-wal. Both are the same files unless a copy, a restore or an older layout has replaced a link.
 *
 * The functions that return an int return 0, or -1 with a line in *why. */
#ifndef STORE_SURVEY_H
#define STORE_SURVEY_H

#include <stdbool.h>
#include <stddef.h>

#include "store/links.h"
#include "store/start/log_compare.h"

/* The findings, as bits. A file counts only if it contains data. */
enum folder_finding {
    /* One of these bits is set if there are two logs. */
    FOUND_SAME = 1 << LOGS_SAME,
    FOUND_OUTER_OLDER = 1 << LOGS_OUTER_OLDER,
    FOUND_OUTER_NEWER = 1 << LOGS_OUTER_NEWER,
    FOUND_OUTER_RESET = 1 << LOGS_OUTER_RESET,
    FOUND_OUTER_DAMAGED = 1 << LOGS_OUTER_DAMAGED,
    FOUND_INNER_DAMAGED = 1 << LOGS_INNER_DAMAGED,
    FOUND_DIFFERENT = 1 << LOGS_DIFFER,

    FOUND_INNER_DB = 1 << 7,
    FOUND_INNER_WAL = 1 << 8,
    FOUND_OUTER_DB = 1 << 9,
    FOUND_OUTER_WAL = 1 << 10,
    FOUND_MOVING_DB = 1 << 11,
    FOUND_OWN_LINK = 1 << 12,   /* log.db is our link, or a copy of that link */
    FOUND_USERS_LINK = 1 << 13, /* log.db is a link to another file */
    FOUND_UNUSABLE = 1 << 14,   /* a folder or a user's broken link has the name of a data file */

    /* folder_survey_log() can omit these findings. */
    FOUND_NO_DATABASE = 1 << 15,  /* log.db has no SQLite header */
    FOUND_DETACHED_WAL = 1 << 16, /* the logs differ only because of wal.link (links.h) */
    FOUND_OPEN_DB = 1 << 17,      /* another process has log.db open */
    FOUND_RIVAL_SNAPSHOT = 1 << 18,
    FOUND_OUTER_BASELESS = 1 << 19, /* the outer log needs a snapshot that does not exist */
    FOUND_ANY_LOG = 1 << 20,        /* this and the next ones are set only for a separate dataLogDir */
    FOUND_LOG_IN_DATA_DIR = 1 << 21,
    FOUND_SNAPSHOTS_IN_LOG_DIR = 1 << 22,
    FOUND_SNAPSHOTS_MISSING = 1 << 23 /* dataDir has no version-2, and the inner log needs a snapshot */
};

/* The places of one file. */
struct file_places {
    char *outer, *inner, *moving;
    char *source; /* the file with the data of the outer path, or NULL if that path has no data of its own */
    enum outer_state state;
    bool has_inner, has_moving;
    bool is_damaged; /* an outer snapshot that differs from the inner one is invalid */
};

struct folder_survey {
    const char *data_dir, *log_dir;
    unsigned found;
    struct file_places db, wal;
    struct log_files outer, inner;
    struct file_places *snapshots; /* the snapshots that have an outer name */
    size_t n_snapshots;

    const char *unusable;            /* the path of FOUND_UNUSABLE */
    const struct file_places *rival; /* the snapshot of FOUND_RIVAL_SNAPSHOT */
    long user;                       /* the process of FOUND_OPEN_DB, or 0 if it is not known */
};

/* The folder names are borrowed. The caller calls folder_survey_free(), also after a failure. */

/* Examines only the log. A server may be running. */
int folder_survey_log(struct folder_survey *s, const char *log_dir, char **why);
/* Examines all data. The caller must hold the locks. */
int folder_survey_all(struct folder_survey *s, const char *data_dir, const char *log_dir, char **why);
void folder_survey_free(struct folder_survey *s);

/* Returns the path of the oldest snapshot that this log continues, which the caller frees. Returns NULL if the log
 * needs no snapshot, or if there is none. */
char *folder_base_snapshot(const char *data_dir, const struct log_files *log);

#endif
