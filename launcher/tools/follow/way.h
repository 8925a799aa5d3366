/* The way of one request through an ensemble: what the servers have reported about it (way.c), and its description as
 * steps with one sentence each (way_steps.c, way_result.c). Pure.
 *
 * All times are in microseconds on the monotonic clock, which the processes of a machine share. A time is 0 if the
 * event has not happened or was not recorded. */
#ifndef LAUNCHER_WAY_H
#define LAUNCHER_WAY_H

#include <jansson.h>
#include <stdbool.h>

#include "control/crash_point.h"
#include "control/waypoint.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/history/events/events.h"
#include "launcher/system/limits.h"

enum way_kind { WAY_NONE, WAY_WRITE, WAY_READ, WAY_SYNC };

struct way_server {
    int id; /* NO_SERVER in way.unknown */
    bool observer;
    bool serving; /* when the request began */
    bool silent;  /* it does not run zkserver, so it reports no waypoints */
    int64_t at_us[WAYPOINT_KINDS];
    int64_t acked_us; /* the leader has received its acknowledgement */
    /* After an interruption. */
    int64_t died_us, stopped_us;
    int64_t rejoined_us; /* it serves in a later epoch than that of the write */
    bool logged;         /* its log contained the write when it died or stopped serving */
};

struct way {
    enum way_kind kind; /* WAY_NONE until a request is chosen */
    char *type, *path;  /* the name of the opcode; the path may be "" */
    int64_t session, zxid;
    int32_t cxid;
    int32_t code;  /* the error of the request (wire/proto.h), or 0 */
    bool recorded; /* false: only the event log has described it, so the steps before the interruption have no times */
    struct way_server servers[MEMBERS_MOST], unknown;
    size_t n;
    int leader, entry; /* ids of the leader and of the client's server; NO_SERVER: unknown */
    /* The client of this process, if the request is its own. */
    int64_t sent_us, answered_us;
    bool lost; /* it got ConnectionLoss */
    /* After an interruption. */
    enum crash_point crashed_at;
    int next_leader; /* or NO_SERVER */
    int64_t next_epoch, elected_us;
    int64_t inherited;     /* the end of the next leader's history */
    enum fate logged_fate; /* according to the event log */
    enum fate_reply logged_reply;
    bool deleted; /* a discarded write has been deleted from the logs */
};

/* --- way.c --- */

/* Sets the members and the leader from the status of a cluster. */
void way_begin(struct way *w, const struct cluster_status *cluster);
void way_free(struct way *w);
/* Asserts the invariants: the servers are in the order of their ids, a chosen request has a type and a path, the
 * client's server is a member, and a reply follows its request. No line of the supervisor can violate them. */
void way_check(const struct way *w);
/* Takes a line of the request `follow`: a waypoint or an event. */
void way_take(struct way *w, const json_t *line);
/* Adds what the event log contains about an interrupted request. It is that of the last run. */
void way_take_log(struct way *w, const struct events_log *log);
/* Sets the way of an interrupted write from the event log alone. since_us: the beginning of its incident. */
void way_of_fate(struct way *w, const struct events_log *log, const struct write_fate *f, int64_t since_us);

/* Returns the server with this id, or w->unknown. */
const struct way_server *way_server(const struct way *w, int id);
/* Returns whether the client has had its reply or has lost its connection. */
bool way_is_answered(const struct way *w);
/* Returns whether all servers that were serving have reported all their waypoints. */
bool way_is_complete(const struct way *w);
/* Returns whether the leader or the client's server has failed, or the client has lost its connection, before the
 * request was complete. */
bool way_is_interrupted(const struct way *w);
/* Returns what the client has received. */
enum fate_reply way_reply(const struct way *w);
/* Returns what has become of a write. */
enum fate way_fate(const struct way *w);

/* --- the description --- */

/* Returns the request in the words of the shell, such as "set /a". The caller frees it. (way_result.c) */
char *way_request_text(const struct way *w);
/* Adds `steps`, `took_us` and `spent` to the object. (way_steps.c) */
void way_put_steps(json_t *object, const struct way *w);
/* Returns the object of `follow --json`, a new reference. (way_result.c) */
json_t *way_json(const struct way *w);
/* Appends that object as text for a terminal, wrapped at 80 columns. (way_text.c) */
void way_put_text(struct bytes *b, const json_t *way);

#endif
