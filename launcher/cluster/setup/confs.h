/* The servers' zoo.cfg files: reads existing ones and writes the others. */
#ifndef LAUNCHER_CONFS_H
#define LAUNCHER_CONFS_H

#include "launcher/cluster/cluster.h"

/* This file lists the paths that the launcher has created, one on each line, relative to the cluster's folder. */
#define MADE_LIST "run/made"
/* This file contains the folder of the current configurations and their number: "confs 3". */
#define MEMBERS_NOTE "run/members"
/* First line of each configuration that the launcher has written. A file without this line belongs to the user and is
 * never overwritten. */
#define CONF_MARK "# Written by pseudo-cluster, which writes it anew; remove this line to keep it as you edit it."

void member_free(struct member *m);
/* Copies a server with its texts. */
void member_copy(struct member *m, const struct member *from);
/* Copies what `restart` has changed, to a member without such changes. */
void member_take_changes(struct member *m, const struct member *from);
/* Copies tickTime, initLimit, syncLimit and forceSync. */
void member_take_pace(struct member *m, const struct member *from);

/* Reads <dir>/zoo<id>.cfg as the configuration of server id. Returns -1 with *why on failure. */
int member_read(struct member *m, const char *dir, int id, char **why);
/* Does the same for a configuration that has been read. */
struct conf;
int member_take(struct member *m, struct conf *conf, int id, char **why);

/* Receives a line of a configuration. reason: "--tick", "default", ...; NULL for lines that differ between the servers.
 */
typedef void conf_setting(void *arg, struct slice line, const char *reason);
/* Passes each line of the new configuration of c->members[at] to take(), except for the list of servers. For a copy of
 * the user's configuration, these are only the lines that replace the user's. */
void conf_settings(const struct cluster *c, size_t at, conf_setting *take, void *arg);

/* Computes the configuration of c->members[at] into an empty buffer. Later sources override earlier ones: the user's
 * file or the launcher's defaults, the options of `up`, and the changes of `restart`. Peers behind a relay have the
 * relay's address. Returns false with *why if it is a copy, and the original cannot be read. */
struct bytes;
bool conf_put(struct bytes *b, const struct cluster *c, size_t at, char **why);
/* Appends the lines with the stores for TLS between servers, if the member needs those of --tls. */
void conf_put_quorum_tls(struct bytes *b, const struct topology *t, const struct member *m);

/* Appends the value of the line server.N for this member. with_client: the list includes the client ports, because
 * clients can request it. */
void conf_put_server(struct bytes *b, const struct member *m, bool with_client);
/* Appends the list of servers from the view of c->members[at], and the groups and weights if there are any. */
void conf_put_servers(struct bytes *b, const struct cluster *c, size_t at);

/* Appends the lines of a configuration, except those whose key is in `sets`, which has lines "key=value". */
void conf_put_without(struct bytes *b, struct slice text, const char *sets);
/* Replaces these lines in a configuration. A line "key=" only deletes the key. */
void conf_change(struct bytes *text, const char *sets);
/* Returns the lines that revert this change of a configuration. The caller frees them. */
char *conf_undo(struct slice text, const char *sets);

/* Appends the lines that list the servers, or all others. */
enum conf_part { PART_SERVERS, PART_SETTINGS };
void conf_put_part(struct bytes *b, struct slice text, enum conf_part part);
/* Returns the text of a configuration, which the caller frees; "" if it cannot be read. */
char *conf_text(const char *path);

/* --- member_files.c --- */

/* Returns false with *why if the dataDir belongs to another server or to the other engine. */
bool member_check_data(const struct member *m, char **why);
/* Checks the dataDir in this way, and creates it and its myid file. Returns -1 with *why on failure. */
int member_make(const struct member *m, char **why);
/* Moves the files of a member to DIR.previous, where they replace earlier ones. Returns false with *why on failure.
 */
bool member_move_data_aside(const struct member *m, char **why);
/* Creates a folder and its parents, and adds new ones to MADE_LIST. Returns false with *why on failure. */
bool folder_make(const char *path, char **why);
/* Writes a file atomically. Returns false with *why on failure. */
bool file_write(const char *path, const struct bytes *text, char **why);

/* Deletes the lists of members that a server has written next to its configuration. */
void conf_drop_lists(const char *cfg);

/* Returns true if <dir>/zoo<id>.cfg exists. *ours: the launcher has written it. */
bool conf_exists(const char *dir, int id, bool *ours);

#endif
