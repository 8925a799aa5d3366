/* The paths of a cluster's own configurations. These are confs/zooN.cfg, unless the user has given other files to `up`.
 * CONF_FILES_NOTE then lists those files, and marks the folder as that of a cluster. */
#ifndef LAUNCHER_CONF_FILES_H
#define LAUNCHER_CONF_FILES_H

#include "launcher/cluster/cluster.h"

/* The folder of the configurations, and the one for copies if the user has written the former. */
#define OWN_CONFS    "confs"
#define COPIED_CONFS "run/confs"

/* This file contains the folder of the current configurations and their number: "confs 3". */
#define MEMBERS_NOTE "run/members"
/* First line of each configuration that the launcher has written. A file without this line belongs to the user and is
 * never overwritten. */
#define CONF_MARK "# Written by pseudo-cluster, which writes it anew; remove this line to keep it as you edit it."

/* If the ids are 1 to N, the first line is "format 1", and each further line is the path for the next id. Otherwise the
 * first line is "format 2", and each further line is an id, a blank and a path. */
#define CONF_FILES_NOTE "run/conf-files"

/* The working folders other than the cluster's folder. The first line is "format 1". Each further pair of lines is the
 * path of a configuration, and the folder in which its server starts. */
#define WORKING_FOLDERS_NOTE "run/working-folders"

struct conf_files {
    int ids[MEMBERS_MOST];       /* in ascending order */
    char *paths[MEMBERS_MOST];   /* relative to the cluster's folder, or absolute */
    size_t n;                    /* 0: the files are in OWN_CONFS */
    char *folders[MEMBERS_MOST]; /* for each path, the working folder of its server: start_place.folder */
    char *const *operands;       /* the files and folders as the user has typed them, for advice; borrowed */
    int n_operands;
};

/* Returns the files of this command (cluster.files), or else the stored ones. Call conf_files_free() afterwards. */
struct conf_files conf_files_of(const struct cluster *c);
void conf_files_free(struct conf_files *files);

/* Returns true if this command names other files than the previous start. */
bool conf_files_are_new(const struct cluster *c);
/* Stores the files of this command. The current directory must be the cluster's folder. Returns false with *why on
 * failure. */
bool conf_files_store(const struct cluster *c, char **why);
/* Does the same for MEMBERS_NOTE (last_start.c). */
bool members_note_store(const char *dir, size_t n, char **why);

/* Returns the id of the server at this position, from 0. The ids of the files come first, and the next higher numbers
 * follow. Without files, the ids begin at 1. The result can exceed SERVER_ID_MOST. */
int conf_files_id(const struct conf_files *files, size_t position);
/* Returns conf_files_id() for the files of the cluster. */
int cluster_id_at(const struct cluster *c, size_t position);

/* Returns the path for an id, which the caller frees. Returns NULL if the files contain none for this id. */
char *conf_files_path(const struct conf_files *files, int id);
/* Returns the working folder for one of the paths, which is borrowed. Returns NULL for the cluster's folder. */
const char *conf_files_folder(const struct conf_files *files, const char *path);
/* Returns the place in which the server with this id starts, which the caller frees. at: the cluster's folder, "." or
 * an absolute path. is_generated: the launcher has generated the server's configuration. Such a server runs in the
 * cluster's folder, with the variables of the first file. */
struct start_place conf_files_place(const struct conf_files *files, const char *at, int id, bool is_generated);
/* Does the same for the files of the cluster, and the server that starts with the configuration `cfg`. */
struct start_place cluster_start_place(const struct cluster *c, const char *at, int id, const char *cfg);

/* Returns a name of all files for messages, such as "confs/". The caller frees it. */
char *cluster_confs_name(const struct cluster *c);

/* Returns conf_files_path() for the files of the cluster, as an absolute path. */
char *cluster_own_conf(const struct cluster *c, int id);
/* Returns true if the server has a configuration that the user has written or has given to `up`. */
bool cluster_has_users_conf(const struct cluster *c, int id);
/* Returns true if the server's configuration of the last start in this folder is a generated one (last_start.c). */
bool conf_was_generated(const char *dir, int id);
/* Returns true if this path of a member's configuration is in COPIED_CONFS. */
bool conf_is_in_copies(const char *path);

/* Returns the text of a configuration, which the caller frees; "" if it cannot be read. */
char *conf_text(const char *path);
/* Returns the folder of a configuration, or "." if its path has none. The caller frees it. */
char *conf_folder(const char *cfg);
/* Deletes the lists of members that a server has written next to its configuration. */
void conf_drop_lists(const char *cfg);
/* Returns true if <dir>/zoo<id>.cfg exists. *ours: the launcher has written it. */
bool conf_exists(const char *dir, int id, bool *ours);

#endif
