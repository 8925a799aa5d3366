/* The core: one server as a pure state machine. It takes one event and produces one update; it uses no sockets, files,
 * clocks or threads.
 *
 * The shell (server/) and the simulator (tests/sim/) run the same loop: collect events, call core_step() for each,
 * carry out the update, clear it. Several steps may share one update, which is carried out once per loop iteration. */
#ifndef REQUEST_CORE_H
#define REQUEST_CORE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/text/json_writer.h"
#include "wire/peer_records.h"
#include "zab/config.h"
#include "zab/status.h"
#include "zab/step.h"
#include "zab/zab.h"

struct core;
struct watches;

struct core *core_new(const struct core_config *config);
void core_free(struct core *c);

void core_step(struct core *c, const struct event *e, struct update *u);

/* Makes each later step call fn for each transaction that it applies, when the tree has the result. fn may only read
 * the core. */
typedef void core_applied_fn(void *arg, struct slice txn);
void core_observe(struct core *c, core_applied_fn *fn, void *arg);
/* Makes each later step call fn for each request that it answers. The error of a multi is that of the operation that
 * has failed. fn may only read the core. */
typedef void core_answered_fn(void *arg, int64_t client, int32_t xid, int32_t opcode, int32_t error);
void core_observe_answers(struct core *c, core_answered_fn *fn, void *arg);

/* Asserts what must be true between two steps: the sessions, clients, queues and pending replies fit each other and the
 * data. Its duration grows with their number, so only tests call it. core_step() asserts the part that takes constant
 * time. Do not call it after a step that has set update.exit_code. */
void core_check(const struct core *c);

/* Sets the approximate number of znodes before the data is loaded from disk. */
void core_expect(struct core *c, size_t znodes);

/* Returns the bytes to send on a link, or NULL if the link is unknown. The shell sends them and calls bytes_consume().
 * For a link with LINK_CLOSE in update.links, they stay valid until the first step after update_clear(). */
struct bytes *core_output(struct core *c, enum link_kind kind, int64_t id);

/* Returns true if the link has more to send than its output contains. This is a snapshot, which is produced in pieces.
 * When the output is sent, the shell passes EV_LINK_MORE to core_step(). */
bool core_more(const struct core *c, enum link_kind kind, int64_t id);

/* Returns false if the core does not want another frame from this link at the moment, because a connect request is in
 * progress or too many requests are outstanding. The shell then stops reading from it and asks again after each
 * update. */
bool core_accepts_input(const struct core *c, enum link_kind kind, int64_t id);

/* Returns the estimated cost of a client's frame. COST_EXPENSIVE takes about 50 us, like getData of 32 KB, getChildren
 * of 400 children, or 100 small requests. */
int64_t core_cost(const struct core *c, int64_t client, struct slice frame);
enum { COST_EXPENSIVE = 32 * 1024 };

/* Returns true if the shell must keep this frame of a client, and ask again after each update. The reads that wait for
 * a write of their session are answered in the step that commits it, because they must not see the next write. So their
 * cost is limited. */
bool core_postpones(const struct core *c, int64_t client, struct slice frame);

/* Returns the writes without a result, in the same form. */
struct slice core_unfinished_writes(struct core *c);

/* Appends the last writes in the log as a list, oldest first: zxid, session, cxid, type, path, committed. */
void core_put_last_writes(const struct core *c, struct json_writer *w, const char *key);

/* Returns the zxid of the data that EV_REMEMBER has kept, or -1 if there are none. */
int64_t core_remembered(const struct core *c);

/* Returns the writes that an event of the present update names, as a JSON list; null if events of this kind have none.
 * Valid until the first step after update_clear(). */
struct slice core_event_writes(const struct core *c, const struct trace_event *e);

/* --- read access for status, four-letter words and tests --- */

void core_status(const struct core *c, struct core_status *s);
void core_reset_stats(struct core *c);
void core_reset_client_stats(struct core *c);
void core_reset_proposal_stats(struct core *c);

/* Returns the layer below, for its functions that only read: zab_tree(), zab_zxid(), zab_votes() and others. The caller
 * must not change the tree. */
const struct zab *core_zab(const struct core *c);
const struct watches *core_watches(const struct core *c);

/* Returns why the last EV_RECONFIG was rejected (ZK_...), or 0 if it was proposed. */
int32_t core_members_error(const struct core *c);

/* Returns the metrics (zab/metrics.h). The shell adds its own. core_reset_stats() resets them. */
struct metrics *core_metrics(struct core *c);

/* The state of a client connection, for the commands stat and cons. */
struct core_client_status {
    int64_t session; /* 0 before the session exists */
    int64_t queued, received, sent;
    int64_t largest_frame; /* in bytes, among the replies and events of this connection */
    int32_t timeout_ms;
    int64_t heard_us; /* time of the last frame; 0 if there was none */
    /* The last answered request, and the totals since core_reset_client_stats(). */
    /* last_op: OP_ERROR if there was none, 0 after a reset; last_cxid: -1 if there was none */
    int32_t last_op, last_cxid;
    int64_t last_zxid; /* -1 if there was none */
    int64_t last_answer_us, last_latency_us, min_latency_us, max_latency_us, total_latency_us, answers;
};
bool core_client_status(const struct core *c, int64_t id, struct core_client_status *s);

/* Calls fn for each session with the earliest time of its expiry in us, in unspecified order. Does nothing unless this
 * server is the leader. */
void core_each_session(const struct core *c, void (*fn)(void *arg, int64_t session, int64_t expires_us), void *arg);
/* Returns the next local session in unspecified order. Start with *at = 0. Returns false at the end. */
bool core_local_session_next(const struct core *c, size_t *at, int64_t *session);

#endif
