/* Reads the data of a server that another program started, with the client protocol.
 *
 * This opens a session with that server. Unless the server has local sessions, this causes two transactions in the
 * ensemble: one creates the session, one closes it. A server that is read-only because it has no quorum grants only
 * local sessions. There are no other writes, no watches and no syncs. */
#ifndef LAUNCHER_REMOTE_H
#define LAUNCHER_REMOTE_H

#include <stdint.h>

#include "launcher/znodes/state.h"

struct remote;

/* Credentials for all servers, as in `addauth`. Zero-initialised is valid and empty. */
struct remote_auth {
    struct remote_credential {
        char *scheme, *secret;
    } * list;
    size_t n;
};
/* Adds a credential such as "digest:joe:secret"; @FILE adds each line of a file. Returns false with *why, which does
 * not contain the credential. */
bool remote_auth_take(struct remote_auth *a, const char *text, char **why);
/* Adds the credentials from $PSEUDO_CLUSTER_AUTH, if it is set. Returns false with *why if they are malformed. */
bool remote_auth_from_env(struct remote_auth *a, char **why);
void remote_auth_free(struct remote_auth *a);

/* Opens a session. auth is borrowed and may be NULL. Returns NULL with *why if there is no session before the
 * timeout. */
struct remote *remote_open(const char *name, const char *host, uint16_t port, const struct remote_auth *auth,
                           char **why);
/* Limits the number of znodes that are read in a second; 0: no limit. */
void remote_limit(struct remote *r, long rate);
/* Reads the znode `top` and its descendants. In the resulting tree, its ancestors exist but are empty. A concurrent
 * change may or may not be included; s->read_from and s->zxid are the zxids at the beginning and at the end. Returns an
 * exit code, with *why on failure. */
int remote_read(struct remote *r, struct state *s, const char *top, char **why);
/* Reads only these znodes again. In the resulting tree, their ancestors exist but are empty. Returns an exit code, with
 * *why on failure. */
int remote_read_again(struct remote *r, struct state *s, char *const *paths, size_t n, char **why);
void remote_close(struct remote *r);

/* Returns the content of /zookeeper/config, which the caller frees; NULL if it cannot be read. */
char *remote_config(const char *host, uint16_t port);

#endif
