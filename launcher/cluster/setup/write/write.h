/* The third stage of `up` carries out a finished plan. Paths are relative to the cluster's folder, which must be the
 * current directory. Each new file and folder gets an entry in records/made.h. */
#ifndef LAUNCHER_SETUP_WRITE_H
#define LAUNCHER_SETUP_WRITE_H

#include "conf/conf.h"
#include "launcher/cluster/setup/plan/plan.h"

/* --- ports (reserve.c) --- */

/* Reserves the ports of the new members. A planned port of 0 becomes a free one. So does a port that another program
 * uses, unless the member has `exact_ports`. */
bool reserve_ports(struct cluster *c, const struct plan *p, struct ports *ports, struct failure *f);
/* Reserves one port of a member, unless it is 0. what: "client", "quorum" or "election". */
bool reserve_port(struct ports *ports, const struct member *m, const char *what, const char *host, uint16_t port,
                  struct failure *f);
/* Lends the ports of a server that runs Apache ZooKeeper to Java, which cannot bind reserved ports otherwise, and adds
 * relays between it and the other such servers before the index `end`. Does nothing for other servers. */
bool reserve_for_apache(struct cluster *c, size_t at, size_t end, struct ports *ports, struct failure *f);

/* --- data folders (data.c) ---
 *
 * The files of a server are those in store/server_files.h. They change only while their folder is locked, so a server
 * that was started with `zkserver start` keeps its files. */

struct data_locks {
    int *fds;
    size_t n;
};

/* Adds the lock of a dataDir or dataLogDir, if it exists. Fails if a server uses the folder. The caller calls
 * data_locks_release() in both cases. */
bool data_locks_take(struct data_locks *l, const char *folder, struct failure *f);
void data_locks_release(struct data_locks *l);
/* Returns the process id of a server that uses the member's folders; 0 if none does, and -1 if its id is unknown. */
long member_folder_user(const struct member *m);
/* Returns the process id of a server that uses the member's folders without a lock, as Apache ZooKeeper does. Returns 0
 * if the system shows none. */
long member_unlocked_user(const struct member *m);

/* Deletes the files of a server in both folders. The folders, their myid and the data that were set aside stay. */
bool data_folders_empty(const char *data_dir, const char *log_dir, struct failure *f);
/* Moves the files of a member to DIR.previous, where they replace those of an earlier move. Call plan_check_aside()
 * first. */
bool member_move_data_aside(const struct member *m, struct failure *f);
/* Creates the member's folders and its myid, if they are missing. For Apache ZooKeeper, it deletes the barrier
 * (store/apache/apache_files.h) from folders without data of zkserver. */
bool write_folders(const struct member *m, struct failure *f);

/* Does what the start of each previous voter would do with its folders. Fails if that start would fail, because a log
 * that cannot be found may be the newest. */
bool write_migrations(struct cluster *c, const struct plan *p, struct failure *f);
/* These create the data for DATA_IMPORT and for DATA_HANDOVER, and report them in a notice. After a failure, the
 * previous members can still be started. */
bool write_imports(struct cluster *c, const struct plan *p, struct failure *f);
bool write_handover(struct cluster *c, const struct plan *p, struct failure *f);

/* --- configurations and records (confs.c) --- */

/* Gives the text of each new configuration to the server's parser. Writes nothing, and works in any directory. */
bool confs_verify(const struct cluster *c, const struct plan *p, struct failure *f);
/* Calls conf_put() with the present content of the user's file. */
bool conf_compose(struct bytes *b, const struct cluster *c, size_t at, struct failure *f);
/* Writes the configuration of c->members[at]. */
bool write_conf(const struct cluster *c, size_t at, struct failure *f);
/* Reads the configuration that was just written, so that its timeouts also apply to the launcher. */
bool member_read_back(struct member *m, struct failure *f);

/* Writes the certificates, the configuration and the folders of each new member. */
bool write_members(struct cluster *c, const struct plan *p, struct ports *ports, struct failure *f);
/* Stores the files, members and options of this start, for later commands. */
bool write_records(struct cluster *c, const struct plan *p, struct failure *f);

/* Gives the new lists of servers a version if the servers have written one before. */
bool write_list_versions(const struct cluster *c, const struct plan *p, struct failure *f);
/* Writes a list to a dynamic file and names that file in the configuration, as a server does after a change of the
 * members. */
bool write_dynamic_list(const struct conf *conf, const struct bytes *list, int64_t version, struct failure *f);

#endif
