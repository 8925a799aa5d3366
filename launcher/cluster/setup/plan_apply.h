/* Carries out the plan of a cluster: reserves ports and writes files. Paths are relative to the cluster's folder, which
 * must be the current directory. */
#ifndef LAUNCHER_PLAN_APPLY_H
#define LAUNCHER_PLAN_APPLY_H

#include "launcher/cluster/setup/plan.h"

/* Returns the address for clients of new members, which the caller frees: the one of --listen, --set or the
 * environment, or "" for loopback. */
char *plan_client_host(const struct cluster *c);

/* Reserves a port of the member, unless it is 0. what: "client", "quorum" or "election". Returns false with *why on
 * failure, and with *exit if the port is in use. */
bool member_reserve_port(struct ports *ports, const struct member *m, const char *what, const char *host, uint16_t port,
                         char **why, int *exit);

/* Reserves the ports of the new members, writes their configurations and creates their dataDirs. Returns false with
 * *why and *exit on failure. */
bool plan_apply_members(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit);
/* Writes the planned configurations of the other members. Returns false with *why on failure. */
bool plan_apply_lists(struct cluster *c, const struct plan *p, char **why);

/* Returns true if commands may delete all of its data: data_folder_is_managed(). */
bool member_has_managed_data(const struct member *m);
/* Deletes the data of a member that is not running, if member_has_managed_data(). Returns false with *why on
 * failure. */
bool member_drop_data(const struct cluster *c, const struct member *m, char **why);
/* Deletes the files of a removed member: its configuration, unless the user has written it, its certificates, and its
 * data unless keep_data. Returns false with *why on failure. */
bool member_drop_files(const struct cluster *c, const struct member *m, bool keep_data, char **why);

/* Stores the folder of the configurations and the number of servers, for cluster_read_members(). Returns false with
 * *why on failure. */
bool note_members(const char *dir, size_t n, char **why);

/* Creates the files and relays of a stopped member whose engine has changed. Returns false with *why on failure. */
bool plan_apply_engine(struct cluster *c, size_t at, struct ports *ports, char **why);
/* Reads the configuration that was just written, so that settings from --set apply to the launcher as well, and errors
 * are reported before a server starts. Returns false with *why on failure. */
bool member_read_back(struct member *m, char **why);

#endif
