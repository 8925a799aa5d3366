/* The plan of a cluster: its members with their roles, ports, settings and files, each with the reason. Pure. The
 * caller reads the folder before (site_read()), and carries out the plan afterwards (plan_apply.h).
 *
 * `up`, `add`, `remove`, `attach` and the temporary ensembles of `run` and `torture` use the same plan. `up --dry-run`
 * prints it.
 *
 * The ports of the previous start are reserved first, so that no server gets one of them as a free port. If another
 * program uses one of them, the server gets other ports, unless its ports are fixed. */
#ifndef LAUNCHER_PLAN_H
#define LAUNCHER_PLAN_H

#include "launcher/cluster/cluster.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "wire/membership.h"

/* --- the configurations in a cluster's folder, from which a plan is computed (site.c) --- */

struct site {
    struct conf_files files;
    char *paths[SERVER_IDS];                                       /* by id: conf_files_path() */
    struct member own[SERVER_IDS], copies[SERVER_IDS];             /* by id: in `paths`, COPIED_CONFS */
    struct membership lists[SERVER_IDS];                           /* by id: the servers that `own` lists */
    const char *at;                                                /* the argument of site_read(); borrowed */
    bool has_copies;                                               /* the folder COPIED_CONFS exists */
    size_t listed;          /* number of servers in the list of the first file, at least 1; 0 if it cannot be read */
    struct membership list; /* the newest list that the servers have written; version 0 if there is none */
};

/* Reads the configurations in the cluster's folder `at`, "." or an absolute path. */
void site_read(struct site *s, const struct cluster *c, const char *at);
void site_free(struct site *s);
/* Returns the id of the server at this position, from 0 (conf_files_id()). */
int site_id(const struct site *s, size_t position);
/* Returns true if an element of `own` or `copies` has a configuration, even an invalid one. */
bool site_has_conf(const struct member *element);
/* Returns true if the user has written the configuration of this server. */
bool site_is_users(const struct site *s, int id);

/* Returns the lowest id whose configuration the user has written, or NO_SERVER (own_confs.c). */
int site_first_users(const struct site *s);
/* Returns the error for a server without a configuration, which that of `by` lists. The caller frees it. */
char *site_missing_text(const struct site *s, int id, int by);
/* Returns why the user's configurations cannot be started as n servers of one ensemble, or NULL. The caller frees the
 * text. */
char *site_problem(const struct site *s, size_t n);

/* --- the plan (plan.c) --- */

struct plan {
    /* Input. Both are borrowed. */
    const struct site *site;
    const char *client_host; /* address for clients of new members, as names_listen() accepts it */
    /* Result */
    size_t first;    /* index of the first new member; the others exist already */
    const char *dir; /* folder of the configurations that are written */
    /* A member whose removal was interrupted. Its files are deleted. cfg: NULL if there is none. */
    struct member leaving;
    bool leaving_keeps_data;
};

/* The facts that decide the number of servers, apart from the topologies. */
struct plan_request {
    size_t voters;   /* the number in the command, or 0 */
    bool has_engine; /* the command has the option --engine */
    /* The number of servers that the user's configurations list, or else the generated ones. The other one is 0. */
    size_t users_servers, generated_servers;
};

/* Chooses between the options of a command and those of the previous start, which are freed. Returns the number of
 * servers, including observers. Returns 0 with *why if the options do not fit the previous voters. */
size_t plan_choose(struct topology *options, struct topology *former, const struct plan_request *r, char **why);

/* Plans a cluster of n servers for its topology. Sets the members in c. Returns false with *why and *exit if it is
 * impossible. */
bool plan_cluster(struct plan *p, struct cluster *c, size_t n, char **why, int *exit);
/* Plans one more member, with the lowest id above all others, and adds it to c. */
bool plan_newcomer(struct plan *p, struct cluster *c, const struct member *wanted, char **why);
/* Plans new lists of servers in the configurations of all current members, which have changed. */
void plan_lists(struct plan *p, struct cluster *c);
/* Returns true if the server runs with the user's own file and rewrites it, as Apache ZooKeeper does. */
bool plan_lets_rewrite(const struct member *m);
/* Returns true if the launcher has written a configuration of this server, which is not a member. */
bool plan_drops_conf(const struct plan *p, const struct cluster *c, int id);
void plan_free(struct plan *p);

#endif
