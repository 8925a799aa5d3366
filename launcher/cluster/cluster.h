/* A cluster is a folder with confs/, data/, logs/ and run/. This file locates the folder and describes the servers.
 * setup/setup.h creates and deletes their files.
 *
 * The default is the checkout or project folder that contains confs/zoo1.cfg, else a per-user state folder. `-C DIR`
 * and `--name NAME` select another one. Several clusters can run at the same time. */
#ifndef LAUNCHER_CLUSTER_H
#define LAUNCHER_CLUSTER_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "launcher/cluster/network/ports.h"
#include "launcher/cluster/topology.h"
#include "launcher/system/exits.h"
#include "launcher/system/limits.h"
#include "launcher/terminal/globals.h"
#include "os/files/folder.h"
#include "zab/quorum.h"

/* Files in the cluster's folder by which commands find the supervisor. */
#define LOCK_PATH   "run/supervisor.pid"
#define SOCKET_PATH "run/control.sock"
#define PIDS_PATH   "run/pids"

/* Port bases of the fixed scheme: server i uses these numbers plus i. */
enum { CLIENT_PORT_BASE = 2181, QUORUM_PORT_BASE = 2665, ELECTION_PORT_BASE = 3665 };

struct cluster {
    char *dir;  /* absolute path */
    char *name; /* name for messages */
    /* Command line prefix for this cluster, where the result is printed: "pseudo-cluster --name x". With a verb it
     * is a complete command (program.h). */
    char *call;
    bool fixed;  /* the fixed port scheme of a checkout; otherwise free ports */
    bool made;   /* the launcher has created the folder */
    int tick_ms; /* tickTime for new configurations; 0: the default */
    int apaches; /* number of servers that run Apache ZooKeeper, the last ones; or ENGINE_ALL */
    bool is_elsewhere;     /* `call` selects it by default, but `up FOLDER` would select the current folder */
    /* Set by a command that only displays. It waits once for a frozen server or keeper, and at most 1 s. */
    bool only_displays;
    bool has_secure_ports; /* release_has_secure_ports() for its release of Apache ZooKeeper */
    /* Relays for servers that cannot inject network faults themselves; borrowed; NULL: none are created */
    struct relays *relays;
    struct topology topology;
    /* The configurations that this `up` names (setup/records/conf_files.h); borrowed; NULL: those of the previous start */
    const struct conf_files *files;
    char *attached;         /* addresses given to `attach`; NULL if the launcher runs the servers */
    bool probes;            /* only for an attached ensemble: sessions may be opened to test its availability */
    uint16_t list_port;     /* port for the revocation list of --tls; 0 if there is none */
    uint16_t common_port;   /* --hostnames: the port at which all servers accept clients; else 0 */
    char *notice;           /* lines about the start that the user must read; or NULL */
    struct member *members; /* allocated for MEMBERS_MOST */
    size_t n;
    bool reconfigures;    /* reconfigEnabled=true: members change without restarts */
    bool grouped;         /* quorums are based on groups or weights */
    struct quorum quorum; /* of the servers, by index */
    /* Voters that a client has added, and that only another program can run. They use the highest indexes. A command
     * that waits for a quorum assumes that they run. A report counts only those of unlisted_connected(). */
    member_set unlisted;
    int64_t unlisted_ids[MEMBERS_MOST]; /* by the index in `unlisted` */
    struct start_record *records; /* by id (setup/records/start_record.h); NULL before cluster_prepare() */
};

/* Environment variable for commands that another command starts: the command line prefix for suggested commands. */
#define CALL_VARIABLE "PSEUDO_CLUSTER_CALL"

/* Finds the folder: -C, --name, $PSEUDO_CLUSTER_DIR, the nearest parent folder with confs/zoo1.cfg or a start's notes,
 * or `default` in the user's state folder. It may not exist yet. Returns -1 with *why on failure, which the caller
 * frees. A supervisor with another protocol is a failure (protocol_number.h). */
int cluster_locate(struct cluster *c, const struct globals *g, char **why);
/* Does the same, but takes the current folder unless an option or the variable selects one. */
int cluster_locate_here(struct cluster *c, const struct globals *g, char **why);
void cluster_free(struct cluster *c);

/* Appends a line that names the cluster's folder, unless it is the current one. */
void cluster_put_folder(struct bytes *b, const struct cluster *c);

/* Returns a path in the user's state folder, which the caller frees; NULL if the environment defines no such folder. */
char *cluster_state_path(const char *inside);

/* Creates the cluster's folder. Returns -1 with *why on failure. */
int cluster_make_dir(struct cluster *c, char **why);

/* Returns the number of servers in the folder's configuration files; 0 if there are none. */
size_t cluster_conf_count(const struct cluster *c);

/* Returns the first member that the configurations list. */
const struct member *cluster_first(const struct cluster *c);

/* Reads the definition of a quorum from the servers' configurations. Returns -1 with *why on failure. */
int cluster_read_quorum(struct cluster *c, char **why);

/* Loads the servers as they were when the cluster was prepared last, without changing anything. For commands that read
 * the files of a cluster, whether it runs or not. Returns -1 with *why if there are none. */
int cluster_read_members(struct cluster *c, char **why);

/* Adds a line to c->notice. Takes ownership of the text. */
void cluster_add_notice(struct cluster *c, char *line);

/* Returns the command that starts the servers of the previous start again, without the prefix: "up" or "up 5". Returns
 * NULL if there was no start. The caller frees it. */
char *cluster_restart_words(const struct cluster *c);
/* Returns the number in that command; 0 if it needs none. */
size_t cluster_restart_voters(const struct cluster *c);

/* Returns true if the last start had generated configurations in place of the user's, as after `up` with another
 * number. */
bool cluster_replaces_users_confs(const struct cluster *c);

/* Returns the absolute path of a file in the cluster's folder, which the caller frees. */
char *cluster_path(const struct cluster *c, const char *inside);

/* Returns a connect string such as "127.0.0.1:2182,127.0.0.1:2183", which the caller frees. For servers that listen on
 * all addresses, it contains loopback. */
char *cluster_connect_string(const struct cluster *c);

#endif
