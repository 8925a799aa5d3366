/* What `restart` changes while a server is down: settings, the engine, and the address for clients.
 *
 * Settings and engines are stored with the members in run/topology.json, so the next `up` keeps them. A configuration
 * that the user has written is not changed: the server gets a copy.
 *
 * zkserver and Apache ZooKeeper cannot read each other's files. A server that changes between them starts without data
 * and synchronises with the leader. Its previous data are moved aside, to DATADIR.previous. */
#ifndef LAUNCHER_MEMBER_CHANGE_H
#define LAUNCHER_MEMBER_CHANGE_H

#include "base/bytes.h"
#include "launcher/cluster/cluster.h"

/* Zero-initialised: nothing changes. */
struct member_change {
    struct setting_map settings;
    bool has_engine, has_release; /* has_release: the engine is a release, such as apache@3.10.0 */
    enum engine engine;
    char *home; /* with has_engine: the folder of Apache ZooKeeper; NULL: that of the cluster */
    bool moves; /* to the next loopback address */
};

/* Reads the fields "set", "engine", "home" and "new_address" of a request. Returns false with *why if one is invalid.
 * Call member_change_free() in both cases. */
bool member_change_read(struct member_change *change, const json_t *request, char **why);
void member_change_free(struct member_change *change);

/* Returns why the change is impossible for this member, or NULL. The caller frees the text. */
char *member_change_refusal(const struct cluster *c, const struct member *m, const struct member_change *change);
/* Returns true if the member starts without data after the change. */
bool member_change_empties(const struct member *m, const struct member_change *change);
/* Adds the settings that restore the present ones after the change. For a key that an earlier change has set without
 * success, the older value stays. */
void member_change_add_undo(struct setting_map *undo, const struct member *m, const struct member_change *change);

/* Changes the files, ports and relays of a member without a process. The current directory must be the cluster's
 * folder. */
bool member_change_apply(struct cluster *c, size_t at, const struct member_change *change, struct ports *ports,
                         struct failure *f);

#endif
