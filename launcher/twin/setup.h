/* Prepares the twin of `up --like`: reads the original, and stores its data for the first start. */
#ifndef LAUNCHER_TWIN_SETUP_H
#define LAUNCHER_TWIN_SETUP_H

#include "launcher/cli/command.h"
#include "launcher/twin/twin.h"
#include "launcher/znodes/masked_acls.h"
#include "launcher/znodes/remote.h"

/* The options of `up --like`, and the result. Zero-initialised is valid: an ordinary `up`. */
struct twin_setup {
    struct twin_source source; /* files, a folder, or addresses */
    bool data;                 /* copy the znodes */
    const char *data_from;     /* a dataDir, or a file or folder for `import`, with the znodes; NULL: the original */
    bool ephemerals;           /* copy ephemeral znodes, as persistent ones */
    long rate;                 /* maximum number of znodes that are read from a running ensemble in a second */
    long admin_port;           /* port of the admin pages of a running ensemble */
    const char *engine;        /* the value of --engine, or NULL */
    struct remote_auth auth;
    struct twin twin;
    char *data_name; /* where the znodes came from; NULL: nowhere */
    size_t znodes, left_out, unreadable;
    struct masked_acls masked;
};

/* Adds the members and settings of the original to the topology of the cluster, and stores the znodes for its first
 * start. Prints errors. Returns an exit code. */
int twin_setup_prepare(struct twin_setup *setup, struct cluster *c);
/* Appends the differences between the original and the twin. */
void twin_setup_put(struct bytes *b, const struct twin_setup *setup);
/* Returns the same as JSON, a new reference. */
json_t *twin_setup_json(const struct twin_setup *setup);
void twin_setup_free(struct twin_setup *setup);

#endif
