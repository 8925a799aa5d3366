/* Masked ACLs. A server shows each digest as "USER:x" to a client without the permission ADMIN. No password matches
 * such an entry, so a copy of the ACL locks out the owner of the znode. */
#ifndef LAUNCHER_MASKED_ACLS_H
#define LAUNCHER_MASKED_ACLS_H

#include "launcher/znodes/remote.h"
#include "launcher/znodes/znode_file.h"

/* Zero-initialised is valid and empty. */
struct masked_acls {
    size_t n;   /* the number of znodes with a masked ACL */
    char *path; /* the first of them, or NULL */

    /* Set by masked_acls_open(): those of them that the world may not read, and the first of these, or NULL. */
    size_t n_closed;
    char *closed_path;
    char *opened_path; /* the first of the others, or NULL */
};

/* Counts a znode if its ACL is masked. */
void masked_acls_note(struct masked_acls *m, const struct tree *t, const struct znode *n);
/* Counts the znodes of a file. ephemerals: the ephemeral ones are included. */
void masked_acls_note_file(struct masked_acls *m, const struct znode_file *f, bool ephemerals);
/* Counts the znodes of a state. Those that the world may read get the open ACL. */
void masked_acls_open(struct masked_acls *m, struct state *s);
/* Replaces the remaining masked entries of a state: their permissions go to each digest identity in auth. Without such
 * an identity, the entries stay. algorithm: the hash function of the servers (wire/user_digest.h), or NULL. */
void masked_acls_grant(struct state *s, const struct remote_auth *auth, const char *algorithm);
/* Appends "2 ACLs are masked, such as that of /app". */
void masked_acls_put(struct bytes *b, const struct masked_acls *m);
void masked_acls_free(struct masked_acls *m);

#endif
