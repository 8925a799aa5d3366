/* Shared by the files that convert requests to transactions. A request is checked against the tree as it will be after
 * all earlier proposals. */
#ifndef REQUEST_PREP_H
#define REQUEST_PREP_H

#include "request/core_private.h"

/* A request that is being converted to a transaction. */
struct prep {
    struct core *c;
    const struct tree *tree;
    int64_t zxid, session, owner;
    struct vector ids;
    int32_t session_err;   /* the error for any write in this session, or 0 */
    int32_t ephemeral_err; /* the error for creating an ephemeral, or 0 */

    /* The mark of the current operation of a multi (wire/counter_mark.h), and the operations after it. */
    int32_t counter_mark;
    struct cursor following;
};

/* Appends the body of the transaction to out. *txn_type is the opcode of the request and becomes the type of the
 * transaction. Returns 0 or an error; after an error the content of out is undefined. */
typedef int32_t prepare_fn(struct prep *p, struct cursor body, struct bytes *out, int32_t *txn_type);

prepare_fn prep_create_session, prep_close_session, prep_reconfig;

bool prep_allows(const struct prep *p, const struct node_view *v, int32_t perms);

/* Returns the pending state of a path for modification. Call prep_made() afterwards. */
struct change *prep_touch(const struct prep *p, struct slice path);
void prep_made(const struct prep *p, struct change *ch);

/* Remove a znode and update its parent, or do one of the two. */
void prep_remove(struct prep *p, struct slice path, struct slice parent);
void prep_remove_path(struct prep *p, struct slice path);
void prep_parent_loses(struct prep *p, struct slice parent, int32_t children);

#endif
