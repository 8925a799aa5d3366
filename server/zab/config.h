/* The settings of a server: its position in the ensemble, and its limits. */
#ifndef ZAB_CONFIG_H
#define ZAB_CONFIG_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "control/weak.h"
#include "tree/acl.h"

/* The limit for requests in progress, and the treatment of requests that wait because of it. */
struct request_limits {
    int32_t max;           /* maximum number of requests in progress, 0 for no limit */
    int32_t stall_ms;      /* longest interval between checks of the waiting requests */
    bool drop_stale;       /* drop stale requests and close their connections */
    bool stale_latency;    /* a request is stale if it has waited for longer than its session's timeout */
    bool stale_connection; /* a request is stale if its connection has closed */
    /* Requests that have waited for longer are answered with an error and not processed; 0 for never. */
    int32_t op_wait_ms;
};

/* The rate limit for new sessions: request/throttle.c. */
struct session_limits {
    int32_t tokens;              /* size of the token bucket, 0 for no limit */
    int32_t fill_ms, fill_count; /* fill_count tokens are added every fill_ms */
    int32_t freeze_ms; /* interval between updates of the drop probability; -1: no request is dropped at random */
    /* Change of the drop probability: increase if no tokens are left, decrease if most tokens are available. */
    double drop_increase, drop_decrease;
    double decrease_ratio; /* fraction of tokens in use below which the drop probability decreases */
    bool weighted;         /* a session costs the weight of its kind instead of 1 token */
    int32_t weight_global, weight_local, weight_renewed;
};

/* All pointers are borrowed: the caller keeps the data until the core is freed. After the start, only outstanding_max
 * and the two texts may change. */
struct core_config {
    int64_t sid;             /* myid; 1 if standalone */
    bool standalone;         /* no server line, or a single voter and standaloneEnabled; serves immediately */
    const char *config_text; /* the members (wire/membership.h); "" if standalone */
    const char *next_text;   /* a newer configuration that was proposed and may not be active yet; NULL for none */
    bool next_is_active;     /* next_text was active before the start, but zoo.cfg could not name it */
    bool reconfig;           /* members can be changed at run time */
    bool observer_masters;   /* observers connect to followers instead of the leader (observerMasterPort) */
    bool no_secure_ports;    /* a reconfiguration may not name ports for clients with TLS */
    bool lone_voter;         /* a reconfiguration may leave a single voter (standaloneEnabled=false) */
    bool restored; /* an operator has replaced the data, and they must replace the data of the other members */
    int32_t tick_ms;
    int32_t init_limit, sync_limit;         /* ticks */
    int32_t min_session_ms, max_session_ms; /* limits for the negotiated session timeout */
    /* Bytes of a snapshot that one step creates, for the disk or for a learner; 0 for the default. */
    int32_t snap_piece;
    /* The most committed transactions that a leader keeps for a DIFF; 0 for the default. With a small number, a short
     * simulation has learners that need a snapshot. */
    int32_t window_max;
    bool force_snap;        /* a leader sends SNAP in place of DIFF and TRUNC (forceSnapshotSync) */
    int32_t snap_count;     /* transactions between snapshots: half of the number is fixed, the other half is random */
    struct auth_rules auth; /* authentication schemes and super users */
    /* The time from the agreement of a quorum to the end of an election, even if no better vote is possible. 0: no such
     * time. */
    int32_t election_wait_ms;
    /* The time after which a server follows a leader that was elected without it. 0: at once. */
    int32_t join_wait_ms;
    /* The time after which an observer that has lost its leader follows another one. 0: at once. */
    int32_t observer_wait_ms;
    /* The lower 32 bits of the zxid at which a leader begins its epoch. Only tests set it, to reach the end soon. */
    uint32_t initial_counter;
    bool read_only; /* without a leader, serve reads to clients that accept read-only mode */
    bool skip_acl;
    bool counter_marks;    /* a leader applies the marks of wire/counter_mark.h */
    bool sasl;             /* SASL tokens are verified; otherwise each is answered with an empty token */
    bool sasl_failed_stay; /* a client may continue with its former identities after a failed SASL authentication */
    /* A NULL-terminated list of schemes: a client must have authenticated with one of them; NULL: no requirement. */
    const char *const *enforced;
    /* If more requests are in progress, the server does not read from clients that have requests in progress; 0 for no
     * limit. */
    int32_t outstanding_max;
    struct request_limits requests;
    struct session_limits asked;
    bool local_sessions;                      /* new sessions are local to their server */
    bool local_sessions_upgrade;              /* a local session becomes global when it creates an ephemeral znode */
    bool enforce_quota;                       /* enforce hard quotas */
    bool extended_types;                      /* TTL znodes are enabled */
    bool digest_off;                          /* the tree has no digest, and transactions contain none */
    int32_t multi_read_ops, multi_read_bytes; /* limits of one multiRead: operations, and data in its reply; 0: none */
    int32_t container_unused_ms; /* time after which a container that never had a child is deleted; 0 for never */
    int32_t container_check_ms;  /* interval between checks for containers and TTL znodes to delete; 0 for never */
    int64_t ephemerals_max; /* with WEAK_LARGE_SESSION: size of the encoded paths of a session's ephemerals in bytes */
    uint32_t weak; /* the weak behaviours that clients experience, one bit for each; 0: the strict guarantees */
    uint64_t seed;
};

/* Returns whether clients experience this weak behaviour. */
static inline bool is_weak(const struct core_config *config, enum weak behaviour)
{
    return weak_has(config->weak, behaviour);
}

#endif
