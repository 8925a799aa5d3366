/* The second stage of `up` decides everything from the facts in read.h: the members with their roles, ports and
 * settings, the origin of their data, and all refusals and warnings. Pure. `up --dry-run` prints the result.
 *
 * The plan of each member is part of its struct member, and the warnings are in cluster.notice. The sections of this
 * file have the order of the decisions. */
#ifndef LAUNCHER_PLAN_H
#define LAUNCHER_PLAN_H

#include "launcher/cluster/setup/read/read.h"

/* The data with which a member starts. */
enum data_origin {
    DATA_IN_PLACE,       /* the content of its folders, which may be empty */
    DATA_IMPORT,         /* a new, converted copy of Apache ZooKeeper's data */
    DATA_EARLIER_IMPORT, /* the copy of an earlier --import */
    DATA_HANDOVER,       /* a copy of the data of plan.donor */
};

/* Zero-initialised is valid and empty. */
struct plan {
    /* The facts */
    struct site site;
    struct survey survey;

    /* The decisions */
    size_t first;          /* index of the first new member; the others are running */
    const char *dir;       /* folder of the configurations that are written */
    struct member leaving; /* a member whose interrupted removal is completed; without `cfg` if there is none */
    bool leaving_keeps_data;
    enum data_origin origins[MEMBERS_MOST]; /* by the index in the cluster */
    bool needs_handover;                    /* the voters have changed, so plan_handover() must follow */
    const struct member *donor; /* for DATA_HANDOVER: the member of survey.previous with the newest history */
    int64_t donor_zxid;
};

void plan_free(struct plan *p);

/* --- which options apply (options.c) --- */

/* The facts that decide the number of servers, apart from the topologies. */
struct plan_request {
    size_t voters;   /* the number in the command, or 0 */
    bool has_engine; /* the command has the option --engine */
    /* The number of servers that the user's configurations list, or else the generated ones. The other one is 0. */
    size_t users_servers, generated_servers;
    size_t former_number;   /* cluster_restart_voters() */
    const char *confs_name; /* cluster_confs_name() */
};

/* Chooses between the cluster's options and those of the previous start, which are freed. Sets *n to the number of
 * servers, including observers. */
bool plan_options(struct cluster *c, struct topology *former, const struct plan_request *r, size_t *n,
                  struct failure *f);
/* Fails if an option conflicts with another one, or with a planned member. */
bool plan_check_options(const struct cluster *c, struct failure *f);

/* --- which servers run, and with which files (members.c) --- */

/* Plans n servers, and sets them as the members of c. */
bool plan_members(struct plan *p, struct cluster *c, size_t n, struct failure *f);
/* Plans one more member, with the lowest id above all others, and adds it to c. */
bool plan_newcomer(struct plan *p, struct cluster *c, const struct member *wanted, struct failure *f);
/* Plans new lists of servers in the configurations of all current members, which have changed. */
void plan_lists(struct plan *p, struct cluster *c);
/* Returns true if the server runs with the user's own file and rewrites it, as Apache ZooKeeper does. */
bool plan_lets_rewrite(const struct member *m);
/* Returns true if the launcher has written a configuration of this server, which is not a member. */
bool plan_drops_conf(const struct plan *p, const struct cluster *c, int id);

/* --- their ports (ports.c) --- */

/* Chooses the ports of a member with a generated configuration. former: the configuration whose ports it keeps, or
 * NULL. */
void plan_ports(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former);
/* Applies --port and --ports to a member with a copy of the user's configuration. former: the previous copy. */
void plan_ports_of_copy(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former);
/* Returns true if the ports follow from the ids. */
bool plan_has_port_scheme(const struct cluster *c);
/* Fails if --port leaves no port for this id. */
bool plan_check_port(const struct plan *p, const struct cluster *c, int id, struct failure *f);

/* --- the text of their configurations (zoo_cfg.c) --- */

/* Computes the configuration of c->members[at] into an empty buffer, from all origins in setting_map.h. users_text: the
 * content of member.own, if it has one. Peers behind a relay have the relay's address. */
void conf_put(struct bytes *b, const struct cluster *c, size_t at, const char *users_text);
/* Adds the settings that `up` gives to c->members[at], except for the list of servers. */
void conf_add_settings(struct setting_map *s, const struct cluster *c, size_t at);
/* Adds the stores of --tls for TLS between servers, if sslQuorum or portUnification is set for the member. */
void conf_add_quorum_tls(struct setting_map *s, const struct topology *t, const struct member *self);
/* Returns the key of the address for clients. */
const char *conf_address_key(const struct topology *t);
/* Appends the value of the line server.N for this member. with_client: the list includes the client ports, because
 * clients can request it. */
void conf_put_server(struct bytes *b, const struct member *m, bool with_client);
/* Appends the list of servers from the view of c->members[at], and the groups and weights if there are any. */
void conf_put_servers(struct bytes *b, const struct cluster *c, size_t at);

/* --- whether they can start (refusals.c) --- */

/* Fails unless the user's configurations can be started as n servers of one ensemble. */
bool plan_check_ensemble(const struct site *s, size_t n, struct failure *f);
/* Fails if the server has no configuration, although that of the server `by` lists it. */
bool plan_check_listed(const struct site *s, int id, int by, struct failure *f);

/* Applies the following checks to each new member. */
bool plan_check_members(const struct plan *p, const struct cluster *c, struct failure *f);
/* These fail if two members have a port or a folder in common. */
bool plan_check_own_ports(const struct member *m, const struct member *other, struct failure *f);
bool plan_check_own_folders(const struct member *m, const struct disk *d, const struct member *other,
                            const struct disk *others, struct failure *f);
/* Fails if the member's data have moved away with their project. */
bool plan_check_moved(const struct member *m, const struct disk *d, struct failure *f);
/* Fails if the dataDir belongs to another server or to the other engine, or if a remark has changed its name. */
bool plan_check_disk(const struct member *m, const struct disk *d, struct failure *f);

/* --- the origin of their data (import.c, handover.c) --- */

/* Replaces the member's folders by the one for the converted data, if the cluster has the option --import. */
void plan_import_folders(const struct cluster *c, struct member *m);
/* Fails if a configuration of the user leads zkserver to the data of Apache ZooKeeper. */
bool plan_check_import_needed(const struct plan *p, const struct cluster *c, struct failure *f);
/* Decides which members get a converted copy. */
bool plan_import(struct plan *p, struct cluster *c, struct failure *f);

/* Decides about the data of the previous members: sets `leaving_keeps_data` and `needs_handover`. */
void plan_previous_data(struct plan *p, struct cluster *c);
/* Chooses the donor, and the members that get its data. Needs survey_read_histories(). */
bool plan_handover(struct plan *p, const struct cluster *c, struct failure *f);

/* Fails if a move of the member's data to DIR.previous could replace data of the user. Needs disk_read_aside(). */
bool plan_check_aside(const struct member *m, const struct disk *d, struct failure *f);

/* --- the plan for the user (notices.c, outline.c) --- */

/* Reports the options that are kept or dropped, and the user's files and settings that are not used. */
void plan_add_notices(const struct plan *p, struct cluster *c);
/* Adds the options of a topology to a suggested `up`. Lists in `omitted` what the user must repeat, such as each --set,
 * whose value can be a password. */
void plan_repeat_options(struct advice *up, struct bytes *omitted, const struct topology *t);
/* Appends a line for each configuration of the user whose server is no member, with the reason. */
void plan_put_omitted(struct bytes *b, const struct site *s, const struct cluster *c);

struct outline_file {
    char *path;
    const char *action, *reason;
};

/* The servers, files and settings that `up --dry-run` prints, each with its reason. */
struct plan_outline {
    const struct member *members; /* borrowed from the cluster */
    size_t n_members;
    struct outline_file *files;
    size_t n_files;
    struct setting_map settings; /* those that the launcher writes for all servers */
};

/* Returns the outline, which the caller frees with plan_outline_free(). */
struct plan_outline plan_outline_new(const struct plan *p, const struct cluster *c);
void plan_outline_free(struct plan_outline *o);

/* Returns "voter", "observer" or "standalone". */
const char *plan_role_name(const struct member *m);
/* Returns the source of the member's ports, in words. */
const char *plan_ports_reason(const struct member *m);

/* Returns the object of `up --dry-run --json` (docs/reference/json.md), as a new reference. */
json_t *plan_outline_json(const struct plan_outline *o);

#endif
