/* The topology of an ensemble, except for the number of voters: options of `up` and `run` for the configurations that
 * the launcher writes. It is stored with the cluster, and an `up` without these options uses it again. */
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

/* The rows for a command's options. TAKE: topology_take(), or a function that calls it. TO: the topology.
 * The help follows VALUE, and further members may follow the help. SERVER_OPTIONS is the part that also suits a single
 * server. */
#define TOPOLOGY_ROW(TAKE, TO, CODE, TYPE, NAME, VALUE, ...)                                                           \
    {                                                                                                                  \
        NAME, NULL, TYPE, VALUE, __VA_ARGS__, .take = (TAKE), .to = (TO), .code = (CODE)                               \
    }
#define PACE_OPTION(TAKE, TO)                                                                                          \
    TOPOLOGY_ROW(TAKE, TO, 'A', PARAM_TEXT, "pace", "apache",                                                          \
                 "slow down startup, elections and joining the leader to the speed of Apache ZooKeeper 3.9.6 "         \
                 "(startWait=1100, electionWait=480, joinWait=300, observerWait=850)")
#define MEMBERS_OPTIONS(TAKE, TO)                                                                                      \
    TOPOLOGY_ROW(TAKE, TO, 'o', PARAM_NUMBER, "observers", "M", "number of additional observers (default: 0)"),        \
        TOPOLOGY_ROW(TAKE, TO, 'p', PARAM_NUMBER, "port", "PORT",                                                      \
                     "client port of zoo1, for example 2181; zoo2 gets PORT+1, and so on"),                            \
        TOPOLOGY_ROW(TAKE, TO, 's', PARAM_NUMBER, "port-step", "N", "with --port: give zoo2 PORT+N, and so on"),       \
        TOPOLOGY_ROW(TAKE, TO, 'P', PARAM_TEXT, "ports", "BASE|auto",                                                  \
                     "give server N the client port BASE+N, the quorum port BASE+100+N and the election port "         \
                     "BASE+200+N; auto chooses free ports"),                                                           \
        TOPOLOGY_ROW(                                                                                                  \
            TAKE, TO, 'H', PARAM_FLAG, "hostnames", NULL,                                                              \
            "give each server its own host name and loopback address. `restart --new-address` and `drop-name` need "   \
            "this option. To resolve the names, a program needs the variables that `env` prints"),                     \
        TOPOLOGY_ROW(                                                                                                  \
            TAKE, TO, 'R', PARAM_FLAG, "reconfig", NULL,                                                               \
            "allow membership changes without restarts (reconfigEnabled=true). To run `reconfig`, a client must be a " \
            "super user, unless you add --set skipACL=yes"),                                                           \
        TOPOLOGY_ROW(                                                                                                  \
            TAKE, TO, 'G', PARAM_TEXT, "groups", "1:2:3,4:5:6,7:8:9",                                                  \
            "use hierarchical quorums with these groups of server ids. A quorum needs the votes of more than half of " \
            "the groups. A group's vote needs more than half of the voting weight in that group"),                     \
        TOPOLOGY_ROW(TAKE, TO, 'W', PARAM_TEXT, "weights", "3,1,1",                                                    \
                     "voting weights of zoo1, zoo2, ..., or ID=WEIGHT pairs such as 2=0,4=3 (default: 1). A server "   \
                     "with weight 0 cannot become leader")
#define SERVER_OPTIONS(TAKE, TO) SERVER_OPTIONS_WITH_TICK(TAKE, TO, "2000ms")
#define SERVER_OPTIONS_WITH_TICK(TAKE, TO, TICK)                                                                       \
    TOPOLOGY_ROW(TAKE, TO, 'T', PARAM_TIME, "tick", "TIME", "set tickTime, for example 200ms (default: " TICK ")"),    \
        TOPOLOGY_ROW(TAKE, TO, 'S', PARAM_TEXT, "set", "KEY=VALUE",                                                    \
                     "add this line to the zoo.cfg of every server; can be repeated", .repeats = true),                \
        TOPOLOGY_ROW(TAKE, TO, 'Z', PARAM_FLAG, "production", NULL,                                                    \
                     "reject four-letter words such as ruok and mntr, as Apache ZooKeeper does by default. "           \
                     "4lw.commands.whitelist then contains only srvr and the words that the `sessions` command "       \
                     "needs. Without this option, all four-letter words are allowed"),                                 \
        TOPOLOGY_ROW(                                                                                                  \
            TAKE, TO, 'L', PARAM_TEXT, "listen", "ADDRESS",                                                            \
            "listen for clients on this address; 0.0.0.0 also accepts clients in containers and on other machines "    \
            "(default: this machine only)"),                                                                           \
        TOPOLOGY_ROW(TAKE, TO, 'X', PARAM_CHOICE, "tls", "[=required]",                                                \
                     "create certificates, and accept clients with and without TLS on the same ports. --tls=required " \
                     "accepts only TLS clients with a certificate. With --set sslQuorum=true, the servers also use "   \
                     "TLS with each other. `env --client LANGUAGE` prints the settings of a client",                   \
                     .choices = "required"),                                                                           \
        TOPOLOGY_ROW(TAKE, TO, 'Y', PARAM_FLAG, "sasl", NULL,                                                          \
                     "create the users `client` and `super` for SASL DIGEST-MD5, for ACLs such as sasl:client:cdrwa. " \
                     "`env` prints the password of `client`. The servers also authenticate to each other"),            \
        TOPOLOGY_ROW(TAKE, TO, 'K', PARAM_FLAG, "kerberos", NULL,                                                      \
                     "run a Kerberos KDC for the realm PSEUDO-CLUSTER.TEST, with the principal "                       \
                     "client@PSEUDO-CLUSTER.TEST. `env` prints the settings of a client. The servers also "            \
                     "authenticate to each other. Needs MIT Kerberos (Debian: krb5-admin-server)")

/* Parses the value of such a row. Returns NULL, or an error message that the caller frees. */
char *topology_take(const struct option_row *row, const char *value);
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
/* Returns true if the topology differs from the default in more than first_port. */
bool topology_exceeds_port(const struct topology *t);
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

/* Returns the options as they are stored, without the engine and the members; a new reference. */
json_t *topology_options_json(const struct topology *t);
/* Load and store run/topology.json in dir. If the file cannot be read, the result has the default values. */
void topology_load(struct topology *t, const char *dir);
bool topology_store(const struct topology *t, const char *dir, char **why);
/* Frees the members, so that the topology has none. */
void topology_drop_members(struct topology *t);
void topology_free(struct topology *t);

#endif
