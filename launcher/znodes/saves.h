/* Saved states of a cluster, in saves/NAME/. Restoring one replaces the data of all servers.
 *
 * A save is one snapshot, which all servers get, so they have the same data afterwards. Sessions are not saved. A
 * client that has seen higher zxids than that of the snapshot would refuse to connect. So the new logs begin with a
 * transaction that changes nothing, in a higher epoch than any server has accepted.
 *
 * A reset kills the servers and writes a new log next to each old log. After the last server has exited, it deletes
 * the logs and snapshots, links the snapshot of the save into each dataDir, and renames the new logs. Meanwhile
 * run/reset contains the name of the save and the epoch, so that the next `up` can repeat an interrupted reset. */
#ifndef LAUNCHER_SAVES_H
#define LAUNCHER_SAVES_H

#include <jansson.h>

#include "launcher/cluster/cluster.h"
#include "launcher/znodes/state.h"

/* The name of a temporary save that contains all writes of the stopped servers. A reset to it keeps the count of lost
 * writes. */
#define SAVE_CONTINUED ".continued"

/* Returns true if users can choose this name for a save. Names that begin with '.' are reserved for the launcher. */
bool save_name_is_valid(const char *name);
bool save_exists(const struct cluster *c, const char *name);

/* Writes a state to a save, which replaces an existing one with the same name. from: where the state was read, for
 * display. Returns -1 with *why on failure. */
int save_write(const struct cluster *c, const char *name, const struct state *s, const char *from, char **why);

/* Returns [{"name", "zxid", "znodes", "from", "time" (ms)}], sorted by name; a new reference. */
json_t *saves_list(const struct cluster *c);
/* Returns an error message that lists the existing saves: "there is no save 'x'; there are: a, b". The caller frees
 * it. */
char *save_missing(const struct cluster *c, const char *name);
/* Returns the reason why the servers of this cluster cannot be reset, which the caller frees; NULL if they can. */
char *save_mismatch(const struct cluster *c);
/* Returns why this save ("": an empty tree) cannot replace the data of the cluster, which the caller frees; NULL if it
 * can. Verifies the checksum of the save. Call it before any server is stopped or changed. */
char *save_refusal(const struct cluster *c, const char *name);
/* Returns false if the save does not exist; also on an error, with errno. */
bool save_delete(const struct cluster *c, const char *name);

/* Replaces the data of all servers by the save ("": an empty tree). The servers must not run. The new epoch is higher
 * than floor. If the reset is interrupted, save_finish_reset() completes it. Returns -1 with *why on failure. */
int save_reset(const struct cluster *c, const char *name, int64_t floor, char **why);

/* The same in several steps, for servers that are still running or are exiting. */
struct replacement;
/* Writes the new files next to the existing ones. known: the current epoch according to the servers' events, or 0. If
 * it is correct, the reset does not wait until the servers' files have been read. Returns NULL with *why on failure.
 * From here on, a crash of the launcher leads to the new state. */
struct replacement *replacement_begin(const struct cluster *c, const char *name, int64_t floor, int64_t known,
                                      char **why);
/* Installs the new files. The servers must have exited. Returns -1 with *why on failure. */
int replacement_install(struct replacement *r, char **why);
/* Frees the replacement. If it was not installed, all data stay as they were. Files that are no longer needed are
 * deleted; with `apart`, in a separate thread. NULL is allowed. */
void replacement_end(struct replacement *r, bool apart);

/* Completes a reset that was interrupted, if there is one. Returns -1 with *why on failure. */
int save_finish_reset(const struct cluster *c, char **why);

/* Makes the next start of the cluster replace the data of all servers by the save. The cluster's folder must exist.
 * Returns -1 with *why on failure. */
int save_begin_with(const struct cluster *c, const char *name, char **why);

/* Calls save_reset() from a command while no supervisor runs, and locks the cluster's folder in the meantime. Returns
 * an exit code, with *why on failure. */
int save_reset_stopped(const struct cluster *c, const char *name, int64_t floor, char **why);

#endif
