/* The topology of an ensemble, except for the number of voters: options of `up` and `run` for the configurations that
 * the launcher writes. It is stored with the cluster, and an `up` without these options uses it again.
 * topology_options.h has a row for each option. */
#ifndef LAUNCHER_TOPOLOGY_H
#define LAUNCHER_TOPOLOGY_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/cluster/member.h"
#include "launcher/cluster/vote_list.h"
#include "launcher/terminal/options.h"

#define TOPOLOGY_NOTE "run/topology.json"

enum { PORTS_USUAL = 0, PORTS_AUTO = -1 };

/* TLS_MODE_OPTIONAL: the client ports accept clients with and without TLS. TLS_MODE_REQUIRED: they accept only TLS with
 * a client certificate. */
enum tls_mode { TLS_MODE_NONE, TLS_MODE_OPTIONAL, TLS_MODE_REQUIRED };

/* Zero-initialised: default values. */
struct topology {
    bool said;      /* an option was given */
    bool resets;    /* --defaults: the ids of the previous members are not reused */
    long observers; /* number of observers; they are the last members */
    long tick_ms;   /* 0: the default */
    /* PORTS_*, or the base: client ports are this number plus i, quorum ports are 100 higher, election ports 200
     * higher */
    long port_base;
    long first_port; /* client port of the first server; the next servers have the next ports. 0: port_base applies */
    long port_step;         /* the distance between these ports; 0: 1 */
    struct setting_map settings;      /* for all configurations */
    struct vote_list groups, weights; /* both empty: a majority decides */
    char *listen; /* address for clients; NULL: as defined by `settings` or the environment, else loopback */
    enum tls_mode tls;
    bool sasl;      /* clients can authenticate with SASL DIGEST-MD5 */
    bool kerberos;  /* clients can authenticate with Kerberos, and the cluster has a KDC */
    bool hostnames; /* clients connect to host names (network/hostnames.h) */
    bool imports;   /* the user's servers run on a converted copy of Apache ZooKeeper's data (setup/plan/import.c) */
    int apaches;    /* cluster.apaches of the start */
    char *release;  /* version of Apache ZooKeeper; NULL: the installed one */
    /* After `add`, `remove` or a `restart` with a change, these are the members, with id, role, engine, group, weight
     * and changes. */
    struct member *members;
    size_t n_members;
    bool keeps_only_ids; /* the members have the ids of the previous voters, but the properties of the options */
    bool is_twin;        /* `up --like` has copied the settings */
    bool has_twin_members; /* it has copied the members, and no command has changed them */
    uint64_t client_port_ids; /* the servers whose lines have a client port, as in the original of a twin */
    bool has_leaving;    /* the removal of a member was interrupted */
    int leaving;         /* its id */
    bool leaving_keeps_data;
};

/* Returns the bit of a server in client_port_ids. The ids begin with 1. */
static inline uint64_t topology_id_bit(int id)
{
    return id >= 1 && id <= 64 ? UINT64_C(1) << (id - 1) : 0;
}

/* Add a setting for all servers, as setting_map_set() does. */
void topology_set(struct topology *t, const char *key, const char *value, enum setting_origin origin);
void topology_set_number(struct topology *t, const char *key, int value, enum setting_origin origin);
/* Disables fsync (forceSync=no). */
void topology_drop_requirements(struct topology *t);
/* Makes elections and starts take as long as those of Apache ZooKeeper (electionWait, joinWait, observerWait,
 * startWait). */
void topology_slow_elections(struct topology *t);
/* The four-letter words with which `sessions` lists the clients. */
#define SESSION_WORDS "cons,dump,wchc"
/* Allows only these four-letter words and srvr, the only one that Apache ZooKeeper allows by default. */
void topology_restrict_words(struct topology *t);
/* Enables changes of the members without restarts (reconfigEnabled=true). */
void topology_reconfigure(struct topology *t);
/* Returns true if `settings` enables changes without restarts. */
bool topology_reconfigures(const struct topology *t);
/* Returns "optional" or "required"; NULL without TLS. */
const char *tls_mode_name(enum tls_mode mode);
/* Returns true if `settings` contains this key. */
bool topology_sets(const struct topology *t, const char *key);

/* Appends a line for each setting in `settings` that has no effect: "tickTme: unknown setting, ignored; did you mean
 * tickTime?". Invalid values are reported when the servers are configured. */
void topology_put_doubts(struct bytes *b, const struct topology *t);

/* Returns true if --groups or --weights defines the quorums. */
bool topology_has_groups(const struct topology *t);
/* Returns false with *why if the groups and weights do not fit the voters. These are the voters in `members`, or else
 * the ids from 1 to `voters`. */
bool topology_fits(const struct topology *t, size_t voters, char **why);
/* Removes the options of a previous start that do not fit this number of voters: groups, weights and observers. */
void topology_adapt(struct topology *t, size_t voters);
/* Sets the group, from 1, and the weight of a voter. The group is 0 if a majority decides. */
void topology_vote(const struct topology *t, int id, int64_t *group, int64_t *weight);

/* Load and store run/topology.json in dir. If the file cannot be read, the result has the default values. */
void topology_load(struct topology *t, const char *dir);
bool topology_store(const struct topology *t, const char *dir, char **why);
/* Frees the members, so that the topology has none. */
void topology_drop_members(struct topology *t);
void topology_free(struct topology *t);

#endif
