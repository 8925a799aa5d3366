/* Reads the original of `up --like`. */
#ifndef LAUNCHER_ORIGINAL_READ_H
#define LAUNCHER_ORIGINAL_READ_H

#include "client/hosts.h"
#include "launcher/twin/read/original.h"
#include "launcher/twin/twin.h"
#include "launcher/znodes/masked_acls.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/state.h"

/* --- the configuration of a running ensemble (original_running.c) --- */

struct running {
    const struct hosts *hosts;
    uint16_t admin_port; /* of the admin pages */
    const char *config;  /* the content of /zookeeper/config if it is known, or NULL */
    /* A session may be opened to read /zookeeper/config, if no server tells its members otherwise. */
    bool opens_session;
};

/* Reads the response to `conf`, the admin pages, and /zookeeper/config. Adds a row to the twin for each source that
 * could not be read. Returns false with *why if the members are unknown. */
bool original_running(struct original *o, struct twin *t, const struct running *r, char **why);

/* --- the znodes, for `up --like --data` (original_data.c) --- */

struct original_data {
    const struct hosts *hosts;       /* a running ensemble; NULL: files */
    const char *path;                /* a dataDir, znodes as `import` reads them, or a file or folder of the ensemble */
    const struct original *original; /* its configurations, which contain the dataDir; NULL: path is the data itself */
    long rate;                       /* maximum number of znodes that are read from a server in a second; 0: no limit */
    const struct remote_auth *auth;
    bool ephemerals; /* ephemeral znodes become persistent; otherwise they are left out */
    /* Result */
    char *name; /* the source of the data; the caller frees it */
    size_t left_out, unreadable;
    struct masked_acls masked; /* the result of masked_acls_open(); the caller frees it */
    bool is_from_client;       /* a client may have read the znodes, so their ACLs may be masked */
};

/* Reads the latest state. It has no sessions. Returns an exit code, with *why on failure. */
int original_data_read(struct state *s, struct original_data *d, char **why);

#endif
