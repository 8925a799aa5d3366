/* The status of a running cluster, decoded from the object that the supervisor sends and `status --json` prints.
 * docs/reference/json.md describes its fields. Pure.
 *
 * Texts and arrays are borrowed from that object, so nothing has to be freed. A text that is missing is "", an array is
 * NULL, a leader is NO_SERVER, and another number is 0 unless its comment says otherwise. */
#ifndef LAUNCHER_CLUSTER_STATUS_H
#define LAUNCHER_CLUSTER_STATUS_H

#include <jansson.h>

#include "launcher/cluster/availability.h"
#include "launcher/cluster/server_state.h"
#include "launcher/cluster/votes.h"
#include "launcher/system/limits.h"

/* The causes of a failed start that another start does not remove. */
enum obstacle {
    OBSTACLE_NONE,
    OBSTACLE_SETTINGS,
    OBSTACLE_LOCKED, /* another server uses its dataDir */
    OBSTACLE_FOLDER, /* its dataDir is not writable, or belongs to another server or engine */
    OBSTACLE_DAMAGED,
    OBSTACLE_UNREADABLE, /* it cannot load its data, but no damage is proven */
    OBSTACLE_MISSING,    /* its data were moved or deleted while it ran, and no leader has a copy */
    OBSTACLE_PROGRAM,    /* zkserver has been moved or deleted since the start of the supervisor */
    OBSTACLES
};
const char *obstacle_name(enum obstacle obstacle);

struct server_status {
    int64_t id;
    const char *name, *engine, *version, *cfg;
    const char *working_folder; /* "" if it runs in the cluster's folder */
    bool observer;
    bool is_member;      /* false while it joins the ensemble, or after it has left */
    bool is_leaving;     /* `remove` has begun, and is not complete */
    bool is_stale;       /* it has not restarted since `add` or `remove` changed the list of members */
    bool other_ensemble; /* it is attached, and lists other servers than the rest */
    bool skips_fsync;
    int64_t group, weight;

    const char *client; /* HOST:PORT */
    int64_t quorum_port, election_port;
    const char *admin, *metrics; /* URLs */

    enum server_state state;
    const char *state_text;  /* only for printing: "crashed (exit 10)", or STATE_DAMAGED */
    const char *state_field; /* the field `state`, which conditions compare */
    enum role role;
    bool serving;
    int64_t pid, leader, epoch, zxid;
    int64_t vote;              /* the candidate of its last vote, or NO_SERVER */
    int64_t reach;             /* the voters that exchange packets with it, in the unit of the votes */
    STATUS_NUMBERS(VIEW_FIELD) /* -1: unknown */

    /* The end of its last process, if none is running. */
    int exit; /* -1: it has no exit code */
    const char *signal;
    const char *last_words; /* why it has exited or is unreachable; "" if no message reports that */
    enum obstacle obstacle;
    const json_t *damage; /* a struct status_damage with OBSTACLE_DAMAGED, else NULL */

    const json_t *faults; /* an object, for faults/fault.h */
    const json_t *weak;   /* the names of its weak guarantees */
    const json_t *undo;   /* the lines of zoo.cfg that revert a setting with which it cannot serve */
};

struct cluster_status {
    const char *name, *dir, *connect;
    const char *headless; /* with --hostnames: the name of all servers, and its port */
    const char *tls;
    bool authenticates; /* its clients use SASL or Kerberos */
    bool attached, probes;
    int64_t supervisor; /* its pid */
    int64_t sync_limit_ms;

    int64_t leader, epoch;
    bool leader_outside;     /* another program runs the leader */
    int64_t voters, running; /* the number of voters, and of those that run */
    struct votes votes;
    int64_t stopped_us; /* since when writes have been unavailable */
    int64_t stopped_slept_us; /* the time since then that the monotonic clock has missed */
    enum outage_cause stopped_cause;

    const json_t *outside_voters; /* an array of struct status_outside_voter, or NULL */

    const json_t *faults; /* a sentence for each active fault */
    const json_t *broken; /* an object for each active fault */
    const json_t *newest_data; /* a struct status_newest_data if a start could lose writes, else NULL */
    const json_t *recovery;    /* a struct status_recovery, or NULL */
    const json_t *services;    /* an array of struct status_service (services.h), or NULL */

    struct {
        int64_t count;
        bool is_exact;        /* false: more writes may be lost */
        bool is_pending;      /* no leader has been elected since a disk was emptied or replaced */
        const json_t *losses; /* an object for each of the latest losses (struct status_loss) */
    } lost;

    struct server_status servers[MEMBERS_MOST];
    size_t n;
};

#define servers_each(server, status)                                                                                   \
    for (const struct server_status *server = (status)->servers; server < (status)->servers + (status)->n; server++)

/* Decodes the object. NULL gives a status without servers. */
struct cluster_status cluster_status_of(const json_t *object);
/* Decodes the status in the last line of an answer of the supervisor, which may be NULL. */
struct cluster_status cluster_status_in(const json_t *end);

/* Returns the server with this id, or NULL. */
const struct server_status *cluster_status_server(const struct cluster_status *s, int64_t id);

/* Returns true if the server leads, follows or observes, even if its clients are blocked. */
bool server_has_role(const struct server_status *server);
/* Returns true if the server has no process. The target `down` selects these servers. */
bool server_is_down(const struct server_status *server);
/* Returns true if the server has no running process, or a paused one. */
bool server_is_gone(const struct server_status *server);
/* Returns true if the server has an error message that does not only repeat its `damage`. */
bool server_has_further_error(const struct server_status *server);
/* Returns true if the ensemble is attached, and its leader is not one of the attached servers. */
bool cluster_follows_another(const struct cluster_status *s);

#endif
