/* Shared by the four-letter words and the admin pages: access to the server's state, and the counters that they
 * change.
 *
 * The words (words.c) and the commands of the pages (admin_commands.c) do not use sockets; server/runtime/admin.c owns the
 * ports. HTTP is libevent's evhttp behind net/http.h, on the same event loop. */
#ifndef SERVER_ADMIN_STATE_H
#define SERVER_ADMIN_STATE_H

#include <stdbool.h>
#include <stdint.h>

#include "conf/conf.h"
#include "net/net.h"
#include "store/store.h"

/* The default of Apache's trace mask, which operators can set and read, but which has no effect here. */
enum { TRACE_MASK_USUAL = 306 };

/* The numbers of failed requests and of those rejected by the rate limit. */
struct refusals {
    int64_t failed, too_soon;
};

struct admin_state {
    /* Borrowed. */
    const struct conf *conf;
    const struct auth_rules *auth;
    struct core *core;
    const struct net *net;
    struct loop *loop;   /* NULL: no statistics of the event loop */
    struct store *store; /* NULL: no statistics of the disk */
    int64_t started_us;
    int64_t leading_us;     /* start time as leader; 0 if not the leader */
    int64_t received, sent; /* four-letter words since the last reset, because Apache counts them as packets */
    int64_t trace_mask;
    int64_t slow_syncs;                  /* fsyncs above fsync.warningthresholdms */
    bool leaves_default_port;            /* another member gets the default port of the admin pages */
    struct refusals snapshots, restores; /* requested on admin pages */
    struct summary restore_time;
    bool restore_waits; /* a snapshot was received, and is installed at the end of the loop iteration */
    /* The last snapshot since the start and its time (Unix, in s); -1 if there is none. */
    int64_t snapshot_zxid, snapshot_s;
};

/* The statistics in srvr, stat and similar commands. */
struct figures {
    struct core_status s;
    const char *mode;       /* standalone, leader, follower, observer, read-only */
    int64_t received, sent; /* including four-letter words */
    int64_t connections;
    double latency_avg_ms; /* rounded to four decimals like Apache's */
};
void admin_state_figures(const struct admin_state *v, struct figures *f);

/* Reset the server's statistics (srst), or those of each connection (crst). */
void admin_state_reset(struct admin_state *v);
void admin_state_reset_connections(struct admin_state *v);

/* Appends the state, such as "leading - broadcast". */
void admin_state_peer_state(const struct admin_state *v, const struct core_status *s, struct bytes *b);
/* Returns true if data about the ensemble is shown. Like Apache's, a standalone or read-only server has none. */
bool admin_state_shows_ensemble(const struct core_status *s);
const char *admin_state_zab_state(const struct core_status *s);

/* --- machine and process --- */

int64_t dir_size(const char *path);
int64_t files_max(void); /* returns -1 if it is unknown */
/* Appends the absolute path of a folder, or path itself if the folder does not exist. */
void put_full_path(struct bytes *b, const char *path);
/* Calls fn for each line of the command envi, in Apache's order. */
void environment_each(void (*fn)(void *arg, const char *key, const char *value), void *arg);

/* --- formatting --- */

/* Appends an average in ms like a Java double with 4 decimals: "0.0", "0.3333", "12.5", "1.0E-4". */
void put_average(struct bytes *b, int64_t total_us, int64_t count);
/* Appends a time like Java's Date: "Fri Nov 20 16:36:05 UTC 2026". */
void admin_put_date(struct bytes *b, int64_t wall_ms);
/* Returns the name of a request type in cons, such as "GETD"; "NA" for 0, "null" for OP_ERROR. */
const char *op_name(int32_t type);

#endif
