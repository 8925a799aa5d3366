/* The servers' zoo.cfg files: reads existing ones and writes the others. */
#ifndef LAUNCHER_CONFS_H
#define LAUNCHER_CONFS_H

#include "launcher/cluster/cluster.h"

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

/* Reads a file as the configuration of server id, which starts in this place. Returns -1 with *why on failure. */
int member_read(struct member *m, const char *cfg, int id, const struct start_place *place, char **why);
/* Does the same for a configuration that start_place_read() has read. */
struct conf;
int member_take(struct member *m, struct conf *conf, int id, const struct start_place *place, char **why);

/* Adds the settings that `up` gives to c->members[at], except for the list of servers. */
void conf_add_settings(struct setting_map *s, const struct cluster *c, size_t at);
/* Adds the stores of --tls for TLS between servers, if sslQuorum or portUnification is set for the member. */
void conf_add_quorum_tls(struct setting_map *s, const struct topology *t, const struct member *self);
/* Returns the key of the address for clients. */
const char *conf_address_key(const struct topology *t);

/* Computes the configuration of c->members[at] into an empty buffer, from all origins in setting_map.h. Peers behind a
 * relay have the relay's address. Returns false with *why if it is a copy, and the original cannot be read. */
struct bytes;
bool conf_put(struct bytes *b, const struct cluster *c, size_t at, char **why);

/* Appends the value of the line server.N for this member. with_client: the list includes the client ports, because
 * clients can request it. */
void conf_put_server(struct bytes *b, const struct member *m, bool with_client);
/* Appends the list of servers from the view of c->members[at], and the groups and weights if there are any. */
void conf_put_servers(struct bytes *b, const struct cluster *c, size_t at);

/* Applies these settings to the text of a configuration. Its comments and its other entries stay. */
void conf_change(struct bytes *text, const struct setting_map *changes);
/* Adds the settings that revert this change of the text. A key that is already in `undo` keeps its older value. */
void conf_add_undo(struct setting_map *undo, struct slice text, const struct setting_map *changes);

/* A key belongs to the list of servers, or to the other settings. */
enum conf_part { PART_SERVERS, PART_SETTINGS };
enum conf_part conf_part_of(const char *key);
/* Appends the text of a configuration, but with the list of servers of another one. */
void conf_put_with_list(struct bytes *b, struct slice text, struct slice list_from);
/* Returns the text of a configuration, which the caller frees; "" if it cannot be read. */
char *conf_text(const char *path);

/* --- member_files.c --- */

/* Returns false with *why if the dataDir belongs to another server or to the other engine. */
bool member_check_data(const struct member *m, char **why);
/* Checks the dataDir in this way, and creates it and its myid file. Returns -1 with *why on failure. */
int member_make(const struct member *m, char **why);
/* Creates the dataDir and the dataLogDir, and records the new ones. Returns false with *why on failure. */
bool member_make_folders(const struct member *m, char **why);
/* Moves the files of a member to DIR.previous, where they replace earlier ones. Returns false with *why on failure.
 */
bool member_move_data_aside(const struct member *m, char **why);
/* Creates a folder and its parents, and records the new ones (made.h). Returns false with *why on failure. */
bool folder_make(const char *path, char **why);
/* Writes a file atomically, and records it if it is new. Returns false with *why on failure. */
bool file_write(const char *path, const struct bytes *text, char **why);

/* Returns the folder of a configuration, or "." if its path has none. The caller frees it. */
char *conf_folder(const char *cfg);
/* Deletes the lists of members that a server has written next to its configuration. */
void conf_drop_lists(const char *cfg);

/* Returns true if <dir>/zoo<id>.cfg exists. *ours: the launcher has written it. */
bool conf_exists(const char *dir, int id, bool *ours);

#endif
