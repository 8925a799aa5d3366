/* The fields of the objects in `status --json` (launcher/protocol/fields.h). docs/reference/json.md describes them. */
#ifndef LAUNCHER_STATUS_FIELDS_H
#define LAUNCHER_STATUS_FIELDS_H

#include "launcher/protocol/fields.h"

struct status_cluster {
    const char *name, *dir, *connect, *hostnames, *headless, *tls, *attached, *stopped_cause, *stopped_text;
    json_t *dir_hex; /* only if the folder's path is not valid UTF-8, so that `dir` is escaped */
    bool sasl, kerberos, probe, leader_outside;
    int64_t supervisor, sync_limit_ms, leader, epoch, voters, running, needed, joined, stopped_us, stopped_slept_us;
    json_t *servers, *quorum, *faults, *broken;
    json_t *newest_data, *recovery, *lost_writes;
    json_t *services; /* struct status_service of services.h */
    json_t *notes; /* only after `attach` */
    json_t *outside_voters;
};

/* An element of `outside_voters`. */
struct status_outside_voter {
    int64_t id;
    bool connected;
};

/* The field `lost_writes`, and an element of its `losses`. */
struct status_losses {
    int64_t count;
    bool exact, pending;
    json_t *losses;
};

struct status_loss {
    int64_t leader, epoch, count;
    bool exact;
    struct hex first, last;
    const char *cause, *text;
    json_t *paths, *copies;
};

/* An element of `servers`. */
struct status_server {
    const char *name, *engine, *version, *cfg, *working_folder, *log, *client, *admin, *metrics;
    const char *state, *role, *signal, *last, *obstacle;
    bool observer, member, leaving, stale, other_ensemble, force_sync, serving, crashed;
    int64_t id, group, weight, quorum, election, pid, leader, vote, epoch, reach, exit;
    struct hex zxid, logged_zxid;
    json_t *faults, *brief, *weak, *undo, *writes;
    json_t *damage;
};

/* The field `damage` of a server. */
struct status_damage {
    const char *part, *file, *text;
    struct hex intact;
    bool can_copy, can_move, can_salvage;
};

/* The field `quorum`, and an element of its `groups`. */
struct status_quorum {
    const char *counted;
    int64_t all, running, joined, needed;
    json_t *groups;
};

struct status_group {
    int64_t group, weight, running;
    json_t *voters;
};

/* The field `newest_data`. */
struct status_newest_data {
    json_t *servers, *rivals, *abandoned;
    bool can_win;
    int64_t source;
    bool conflict;
    json_t *copy;
};

/* The field `copy` of `newest_data`. */
struct status_copy {
    int64_t server;
    const char *folder, *script;
};

/* The field `recovery`, and an element of its `steps`. */
struct status_recovery {
    json_t *steps, *paths, *unusable;
    const char *loss;
    int64_t count, source, rival;
    struct hex zxid;
    bool possible;
};

struct status_step {
    int64_t server;
    const char *step;
    bool by_hand;
};

/* An element of `broken`. */
struct status_broken {
    const char *cause, *verb, *what;
    const char *brief; /* only inside the supervisor */
    json_t *servers;
};

/* The field `faults` of a server. The supervisor stores the faults in this form, with some private fields. */
struct status_faults {
    json_t *cut_in, *cut_out;
    int64_t parted;
    const char *isolated;
    int64_t delay_us, jitter_us, clock_ms;
    bool refuses_clients, cuts_clients;
    int64_t cuts_share;
    json_t *clients, *blocked, *slowed;
    const char *disk;
    int64_t disk_slow_us;
    const char *certificate, *quorum_certificate;
    const char *dies_at;
    bool dies_powerless, leaderless;
    json_t *at_step;
    bool nameless;
    bool kdc_down;
    const char *kdc_problem;
    int64_t kdc_clock_ms;
};

/* An element of `blocked` or `slowed`. */
struct status_client {
    const char *client;
    struct hex session;
    int64_t pid;
    json_t *spared;
    bool cut, refuse;
};

/* An element of `endings` in the answer to `flush`. */
struct status_ending {
    const char *verb;
    const char *client; /* the one client that the fault follows, or "" */
    int64_t due_us;     /* by the clock of events */
};

/* The field `at_step`. */
struct status_at_step {
    const char *at, *fault, *as;
    bool after_vote;
};

#endif
