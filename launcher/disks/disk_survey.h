/* The full check of one disk before a recovery, for both engines. */
#ifndef LAUNCHER_DISK_SURVEY_H
#define LAUNCHER_DISK_SURVEY_H

#include <jansson.h>

#include "launcher/disks/disk_choice.h"

enum survey_state {
    SURVEY_UNKNOWN, /* the disk has not been checked, or cannot be read. Its history is empty in the survey */
    SURVEY_WHOLE,   /* a server can load all files; an empty disk is whole */
    SURVEY_DAMAGED,
};

enum { SURVEY_TAIL = 256 };

/* A zero-initialised survey describes an unknown disk. */
struct disk_survey {
    enum survey_state state;
    struct history_end end; /* of the history that can be read; for a damaged disk, the end after a salvage */

    /* The newest transactions of that history, oldest first. */
    size_t n_tail;
    struct surveyed_txn {
        int64_t zxid;
        uint64_t id; /* ledger_txn_id() */
    } tail[SURVEY_TAIL];
};

/* Reads all files that a start needs, and changes none. place.format is that of the server's engine.
 * is_loaded: a running server has loaded these files, so only their end is read. */
void disk_survey_take(struct disk_survey *s, struct disk_place place, bool is_loaded);

/* Searches the readable history for a transaction. The result is unknown for one before the tail. Pure. */
enum presence disk_survey_find(const struct disk_survey *s, int64_t zxid, uint64_t id);

/* Convert a survey for its way from the process that has taken it. The JSON value is a new reference. A value that is
 * NULL or invalid gives an unknown disk. */
json_t *disk_survey_json(const struct disk_survey *s);
void disk_survey_read(struct disk_survey *s, const json_t *from);

#endif
