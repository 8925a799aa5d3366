/* The state of a report, for its stages only. */
#ifndef SERVER_REPORT_PRIVATE_H
#define SERVER_REPORT_PRIVATE_H

#include "admin/report.h"
#include "base/map.h"
#include "tree/java_set.h"

enum { REPORT_PIECE = 1024 }; /* the items of one step */

/* A part of a report. Returns true if it must be called again. */
typedef bool report_stage_fn(struct admin_report *r, struct bytes *out);

/* The watched paths of one session, or of the whole server. */
struct watched_paths {
    int64_t session;
    struct path_list paths;
    struct bytes serials; /* one uint32_t for each path; see path_list_index() */
    uint8_t bits;         /* the size of Apache's table of these paths */
    size_t written;       /* number of paths */
};

/* A session or a connection, with its expiry. */
struct expiring {
    int64_t at_ms; /* ms of the monotonic clock, rounded up to an interval */
    int64_t session;
    char from[ADDRESS_TEXT_MAX]; /* only for connections */
};

struct expiring_list {
    struct expiring *items;
    size_t n, cap;
};

struct admin_report {
    const struct admin_state *v;
    struct json_writer *p;          /* NULL: format of the four-letter words */
    report_stage_fn *const *stages; /* the remaining stages; terminated by NULL */
    bool full, begun;
    uint64_t watch_at;
    size_t at;
    struct bytes *out; /* the output of the current step */
    struct slice path; /* the last path collected in this step */
    struct map by_client;
    struct watched_paths all_paths;
    struct watched_paths **sessions;
    size_t n_sessions, cap_sessions;
    struct expiring_list expiring;
    int64_t *owners;
    size_t n_owners, cap_owners;
};

/* The stages of REPORT_DUMP. */
report_stage_fn report_expiring_sessions, report_gather_owners, report_ephemerals, report_gather_connections,
    report_expiring_connections;

/* Marks the stage as begun. Returns true if it was not, which is in its first step. */
bool report_begin_stage(struct admin_report *r);
/* Frees the list of sessions or connections with their expiry. */
void report_drop_expiring(struct admin_report *r);
/* Appends the id of a session in hexadecimal, with 0x. */
void report_put_hex(struct bytes *b, int64_t session);
void report_put_slice(struct bytes *b, struct slice s);
/* Sorts paths like Apache, which stores them in a table of this size (java_set.h). */
void report_sort_paths(const struct admin_report *r, struct path_list *paths, uint8_t bits);
/* Writes a path as an element of a list. */
void report_put_path(struct admin_report *r, struct slice path);
/* Converts a time of the monotonic clock in us to Unix time in ms. */
int64_t report_wall_of(int64_t monotonic_us);

#endif
