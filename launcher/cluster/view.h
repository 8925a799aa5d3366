/* The state of a server, updated by each event that it reports. Pure. */
#ifndef LAUNCHER_VIEW_H
#define LAUNCHER_VIEW_H

#include <stdbool.h>
#include <stdint.h>

#include "control/status_numbers.h"
#include "launcher/protocol/event_line.h"
#include "launcher/system/limits.h"

enum role { ROLE_NONE, ROLE_LOOKING, ROLE_FOLLOWER, ROLE_LEADER, ROLE_OBSERVER, ROLE_STANDALONE };

const char *role_name(enum role r); /* "-", "looking", ... */
/* Returns ROLE_NONE if there is no such role. */
enum role role_parse(const char *name);

#define VIEW_FIELD(name, member, help) int64_t name;

/* Begin with view_reset() of a struct with zeros. Numbers are -1 until the server reports its status. */
struct view {
    enum role role;
    bool ready;                    /* it has opened its ports */
    char admin[128], metrics[128]; /* URLs of its AdminServer and metrics, or "" */
    char engine[16], version[64];  /* only of a server that another program started; "" if unknown */
    bool serving;                  /* it processes client requests */
    bool read_only;                /* it has no leader and serves reads to clients that allow read-only mode */
    int64_t epoch, zxid;           /* zxid: the highest that it has reported */
    int64_t loaded;                /* the last zxid that this process has read from its disk; 0: none, or unknown */
    int64_t leader;                /* id of its leader, or NO_SERVER */
    int64_t vote;                  /* id of the server that it voted for last; NO_SERVER if there is none */
    STATUS_NUMBERS(VIEW_FIELD) /* requests: number answered since the start; latency_us: the sum of their latencies */
    int64_t status_id;         /* id of the last status request that it answered */
    int64_t answered;          /* id of the last control message that it answered */
    int64_t alone_us;          /* when it last reported something while it had no leader */
    int64_t served_us;         /* when it began to serve; 0 if it does not serve */
    /* The last leader that it has refused because its own data belong to another history; 0 if it has served since. */
    int64_t refused_us, refused_leader;
    /* While it leads: the learners that it has synchronised and not lost since. Only zkserver reports them. */
    int64_t learner_ids[MEMBERS_MOST];
    size_t n_learner_ids;
};

/* Returns true if the server leads, and if it leads rather than `other` (NULL if there is no other). A leader that was
 * paused may still report that it leads, so the later epoch decides. */
bool view_leads(const struct view *v, const struct view *other);

/* Returns false if the server has had no leader since this one began to serve. It has then lost the leader, or is still
 * synchronising. */
bool view_follows(const struct view *v, const struct view *leader);

/* Returns true if the learner with this id is connected to the server. */
bool view_has_learner(const struct view *v, int64_t id);

/* Resets the state after the process has exited. Keeps epoch, zxid and the ids of answered requests. */
void view_reset(struct view *v);

/* Applies an event of the server. alone: the cluster has only this server, and it is standalone. */
void view_take(struct view *v, const struct event_line *event, bool alone);

#endif
