/* What clients cost: lists of their requests, watches or ephemeral znodes, and the counts of requests in the files of
 * the servers (control/usage_record.h). */
#ifndef LAUNCHER_USAGE_H
#define LAUNCHER_USAGE_H

#include "base/map.h"
#include "control/usage_record.h"
#include "launcher/system/server_id.h"

/* A record in memory. usage_record.h gives the meaning of the members for each kind. */
struct usage_item {
    int64_t server, session;
    int64_t number; /* 1 for a watch and for an ephemeral znode */
    int type, flags;
    struct slice text; /* owned by the list; a zero byte follows it */
    uint32_t successes;
    int32_t error;
};

/* Zero-initialised is valid and empty. */
struct usage_list {
    struct usage_item *items;
    size_t n, cap;
};

#define usage_each(item, list)                                                                                         \
    for (const struct usage_item *item = (list)->items; item && item < (list)->items + (list)->n; item++)

/* Appends an item, and copies its text. */
void usage_list_add(struct usage_list *l, struct usage_item item);
/* Sorts by session, server, type and text. Items that are equal in these become one with the sum of their numbers, and
 * are removed if that sum is 0. */
void usage_list_merge(struct usage_list *l);
/* Returns the items of a session in a merged list. The result borrows them, so it must not be changed or freed. */
struct usage_list usage_list_of(const struct usage_list *l, int64_t session);
void usage_list_free(struct usage_list *l);

/* Returns "data", "child", "persistent" or "recursive". */
const char *watch_kind_name(enum watch_kind kind);

/* Reads a file of records in USAGE_FOLDER, and adds each record to the list for its kind. lists: by enum usage_kind;
 * records whose list is NULL are skipped. Returns 0, or the errno of the failure. */
int usage_file_read(const char *dir, const char *name, int64_t server, struct usage_list *const lists[USAGE_KINDS]);
/* Appends a record without a text to USAGE_AWAITED. Ignores a failure, which causes only a needless wait or warning. */
void usage_awaited_add(const char *dir, struct usage_record record);

/* --- requests --- */

/* The requests that all servers have received since `up` or `reset`, without those of the launcher. */
struct request_counts {
    struct usage_list requests;  /* merged; the server of all items is 0 */
    struct usage_list processes; /* the known processes of the sessions */
    struct usage_list ancestors; /* of those processes; see USAGE_ANCESTOR */
    struct usage_list active;    /* see USAGE_ACTIVE */
    struct usage_list own;       /* merged; the sessions of the launcher */
    struct usage_list withheld;  /* merged; the sessions that have not been sent to their clients */
    struct usage_list released;  /* merged; see USAGE_RELEASED */
    struct usage_list stateful;  /* merged; see USAGE_STATEFUL */
    struct usage_list relayed;   /* see USAGE_RELAYED */
    struct usage_list uncounted; /* an item for each server that may have received further requests */
    bool lacks_sessions;         /* such a server may have had sessions without events or records */
};

/* Records that a server does not count requests. is_relayed: a relay reports its sessions. The working folder must be
 * that of the cluster. */
void usage_mark_uncounted(int server, bool is_relayed);

/* Reads the counts of the cluster in this folder. The caller calls request_counts_free(). */
void request_counts_read(struct request_counts *c, const char *dir);
/* Does the same without the types, paths and numbers of requests: `requests` has one item for each session. */
void request_counts_read_clients(struct request_counts *c, const char *dir);
void request_counts_free(struct request_counts *c);
/* Returns the list for the records of this kind, or NULL. After additions, the caller calls request_counts_merge(). */
struct usage_list *request_counts_list(struct request_counts *c, enum usage_kind kind);
void request_counts_merge(struct request_counts *c);
/* Returns true if the process of a session has exited. process: the first item of that session in c->processes, or NULL
 * if there is none. */
bool request_counts_has_exited(const struct request_counts *c, const struct usage_item *process);

/* A reader's position in the files of running servers. Zero-initialised is the beginning. */
struct usage_tail {
    struct map offsets;      /* the hash of a file's name -> off_t */
    bool tracks_deletions;   /* the caller sets it before the first reading, for usage_tail_deletions() */
    struct map deletions_at; /* session -> struct bytes, with the places of its records that contain a delete */
};

/* Like request_counts_read_clients(), but reads only the records that have been added since the last call. */
void usage_tail_read(struct usage_tail *tail, const char *dir, struct request_counts *added);
/* Returns the merged requests of a session that contain a delete, with their present counts. It reads only these
 * records, and omits those that usage_tail_read() has not reached. The caller calls usage_list_free(). */
[[nodiscard]] struct usage_list usage_tail_deletions(const struct usage_tail *tail, const char *dir, int64_t session);
/* Frees the memory, and returns to the beginning. */
void usage_tail_clear(struct usage_tail *tail);

/* Returns NULL if a word can be the name of a mark. Otherwise returns an error message, which the caller frees. */
char *request_mark_check(const char *name);
/* Sets a mark, or moves it to the present. Returns 0, or -1 with *why. */
int request_mark_set(const char *dir, const char *name, char **why);
/* Deletes a mark if it exists. Returns 0, or -1 with *why. */
int request_mark_delete(const char *dir, const char *name, char **why);
/* Returns the error message for a mark that cannot be read because of this errno. The caller frees it. */
char *request_mark_problem(const char *name, int error);
/* Like request_counts_read(), but reads only the requests after a mark. Returns 0, or -1 with *why. */
int request_counts_read_since(struct request_counts *c, const char *dir, const char *name, char **why);

#endif
