/* The fields of the objects in `status --json` that the launcher reads with FIELD(). docs/json.md describes them. */
#ifndef LAUNCHER_STATUS_FIELDS_H
#define LAUNCHER_STATUS_FIELDS_H

#include "launcher/terminal/fields.h"

struct status_cluster {
    const char *name, *dir, *connect, *headless, *tls, *attached, *stopped_cause;
    bool sasl, kerberos, probe, leader_outside;
    int64_t supervisor, sync_limit_ms, leader, epoch, voters, running, needed, joined, stopped_us;
    json_t *servers, *quorum, *faults, *broken;
};

/* An element of `servers`. */
struct status_server {
    const char *name, *engine, *version, *cfg, *client, *admin, *metrics, *state, *role, *signal, *last, *obstacle;
    bool observer, member, stale, other_ensemble, force_sync, serving;
    int64_t id, group, weight, quorum, election, pid, leader, epoch, zxid, reach, exit;
    json_t *faults, *weak, *undo;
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

/* An element of `broken`. */
struct status_broken {
    const char *cause, *verb, *what;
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
    bool kdc_down;
    const char *kdc_problem;
    int64_t kdc_clock_ms;
};

/* An element of `blocked` or `slowed`. */
struct status_client {
    const char *client;
    int64_t session, pid;
    json_t *spared;
    bool cut, refuse;
};

/* The field `at_step`. */
struct status_at_step {
    const char *at, *fault, *as;
    bool after_vote;
};

#endif
