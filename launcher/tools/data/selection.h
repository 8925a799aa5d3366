/* The servers or folders that a data command reads. */
#ifndef LAUNCHER_SELECTION_H
#define LAUNCHER_SELECTION_H

#include "launcher/znodes/remote.h"
#include "launcher/znodes/state.h"

enum { SELECTION_MOST = 2 };

struct selection {
    /* Set by the caller; the other fields begin as zero. */
    const char *names[SELECTION_MOST]; /* as the user typed them; NULL: the server with the latest data */
    size_t n;
    enum disk_use use;        /* for a copy, the default server must have each acknowledged write */
    struct remote_auth *auth; /* the values of --auth, which are freed with the selection; may be NULL */
    const char *top;          /* an attached server reads only this subtree; may be NULL */
    /* Result */
    const struct source *from[SELECTION_MOST];
    struct state states[SELECTION_MOST]; /* for the caller; they are freed with the selection */
    struct sources sources;              /* empty if all names are folders */
    struct source folders[SELECTION_MOST];
};

/* Finds the cluster and the source of each name. Returns an exit code, with *why on failure. The caller closes the
 * selection in both cases. */
int selection_open(struct selection *s, const struct globals *g, char **why);
/* Returns an exit code, with *why if no server was named, and a damaged disk may have writes that from[0] lacks. */
int selection_confirm(const struct selection *s, char **why);
/* Reads states[0] at a zxid or at STATE_NEWEST. If the default server lacks that zxid, from[0] becomes one that has it.
 * Returns an exit code, with *why on failure. */
int selection_read(struct selection *s, int64_t at, char **why);
void selection_close(struct selection *s);

#endif
