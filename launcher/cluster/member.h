/* A server of a cluster. */
#ifndef LAUNCHER_MEMBER_H
#define LAUNCHER_MEMBER_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "launcher/cluster/engine.h"
#include "launcher/cluster/network/detour.h"
#include "launcher/cluster/setting_map.h"
#include "launcher/cluster/start_place.h"
#include "launcher/terminal/failure.h"

/* The source of a member's ports. */
enum plan_ports {
    PLAN_PORTS_FREE,   /* free ones, which are chosen when the plan is carried out; the numbers are 0 until then */
    PLAN_PORTS_CONF,   /* the user's own configuration */
    PLAN_PORTS_SCHEME, /* --port, --ports, or the fixed numbers of the default cluster and of a checkout */
    PLAN_PORTS_FORMER, /* the previous start */
    PLAN_PORTS_THEIRS, /* a running ensemble of other people */
};

/* The way in which a member gets its configuration. */
enum plan_conf {
    PLAN_CONF_KEEP,  /* nothing is written: the user has written it, or the ensemble is attached */
    PLAN_CONF_WRITE, /* the launcher writes it */
    PLAN_CONF_COPY,  /* the launcher copies that of the user, but for the list of servers */
};

/* MEMBER_LEAVING: the server is being removed; if this requires restarts, the other servers' configurations no longer
 * list it. MEMBER_GONE: it has been removed, but keeps its index while the supervisor runs. Only if members change
 * without restarts: MEMBER_JOINING and MEMBER_OUT: the server runs, but the others do not list it. */
enum member_stay { MEMBER_IN, MEMBER_LEAVING, MEMBER_GONE, MEMBER_JOINING, MEMBER_OUT };

/* A server. Paths are relative to the cluster's folder, or absolute. Each source sets only the fields that it contains:
 * run/topology.json (topology.h), a zoo.cfg (site.c), or a server that another program has started (roster.h). */
struct member {
    int id;
    bool observer, standalone;
    enum engine engine;
    enum member_stay membership;
    bool dismissed;        /* MEMBER_OUT because of `remove`, which has not stopped the server yet */
    int64_t group, weight; /* group: 0 if a majority decides */
    /* Configuration file of the user of which cfg is a copy with another list of servers; or NULL */
    char *own;
    char *cfg, *data_dir, *log;
    char *log_dir; /* folder of its transaction log: dataLogDir or data_dir */
    /* The working folder of its process, and the files with its variables */
    struct start_place place;
    /* Address for clients, as names_listen() accepts it; "" for loopback only */
    char *client_host;
    char *quorum_host;                                /* the same for other servers; "" if standalone */
    uint16_t client_port, quorum_port, election_port; /* quorum_port and election_port: 0 if standalone */
    /* Client port of the process if a relay listens on client_port; else 0 */
    uint16_t inner_port;
    /* Configuration file for the process if it is not cfg; else NULL */
    char *run_cfg;
    int tick_ms, init_limit, sync_limit;
    bool relaxed;      /* forceSync=no */
    uint32_t weak;     /* the weak guarantees (control/weak.h) */
    bool reconfigures; /* reconfigEnabled=true */
    /* Relays for its connections to other servers, if their addresses cannot be in its configuration (detour.h) */
    struct detour *detours;
    size_t n_detours;
    char *problem;       /* why its configuration cannot be used, or why it does not answer; NULL if neither is known */
    bool other_ensemble; /* attached: its list of servers has no line in common with that of most others */
    /* The changes of `restart` (member_change.h): settings, and the folder of Apache ZooKeeper or NULL */
    struct setting_map changes;
    char *home;
    bool ours; /* the launcher has written its configuration */
    /* Its part of the plan (plan.h) */
    enum plan_ports ports;
    bool exact_ports; /* if another program uses one of the ports, the start fails; otherwise free ones are chosen */
    enum plan_conf conf;
};

void member_free(struct member *m);
/* Copies a server with its texts. */
void member_copy(struct member *m, const struct member *from);
/* Copies what `restart` has changed, to a member without such changes. */
void member_take_changes(struct member *m, const struct member *from);
/* Copies tickTime, initLimit, syncLimit and forceSync. */
void member_take_pace(struct member *m, const struct member *from);

/* Returns the path of the configuration that the user edits for this member. */
const char *member_source(const struct member *m);
/* Returns true if the user has written that file. */
bool member_has_users_conf(const struct member *m);
/* Returns one of the member's paths as a path for the calling process. The caller frees it. */
char *member_path(const struct member *m, const char *path);

/* Computes the definition of a quorum from the groups and weights of the members. The quorum refers to them by
 * index. */
struct quorum;
void members_quorum(struct quorum *q, const struct member *members, size_t n);

/* Reads a file as the configuration of server id, which starts in this place. Call member_free() in both cases. */
bool member_read(struct member *m, const char *cfg, int id, const struct start_place *place, struct failure *f);
/* Does the same for a configuration that start_place_read() has read. */
bool member_take(struct member *m, struct conf *conf, int id, const struct start_place *place, struct failure *f);

#endif
