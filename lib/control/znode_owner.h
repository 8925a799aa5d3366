/* Finds the session that a user means by "the owner of a znode". Pure.
 *
 * The owner of an ephemeral znode is its session. A lock or an election of the usual recipes is a persistent znode
 * with a sequential ephemeral child for each contender. Its owner is the session of the child with the lowest sequence
 * number, which has the lock or is the elected leader. */
#ifndef CONTROL_ZNODE_OWNER_H
#define CONTROL_ZNODE_OWNER_H

#include "base/bytes.h"

enum {
    NO_SEQUENCE = -1,
    CREATED_UNKNOWN = -1,
};

/* Returns the sequence number at the end of a path or name, or NO_SEQUENCE. created: the number of children that were
 * ever created in the parent (znode_cversion()), or CREATED_UNKNOWN. A server takes the sequence number from that
 * counter, so a higher number, such as the end of a timestamp, is none. If the counter is unknown, a number that
 * can be a timestamp is none. */
int64_t znode_sequence(struct slice path, int32_t created);

/* Set `path`, which is borrowed, and initialise the other members with zeros. */
struct owner_search {
    struct slice path;
    int64_t session;     /* the owner; 0 if there is none so far */
    struct bytes znode;  /* the ephemeral znode that makes it the owner */
    int64_t sequence;    /* of that znode; -1 if it is `path` itself */
    size_t n_others;     /* number of ephemeral znodes below the path that are no sequential children */
    struct bytes others; /* the first of their paths, separated by commas */
};

/* Adds an ephemeral znode of the tree to the search. The order of the znodes does not matter. created: see
 * znode_sequence(). */
void owner_search_add(struct owner_search *s, struct slice ephemeral, int64_t session, int32_t created);
/* Returns the error message for a search without an owner, which the caller frees. */
char *owner_search_problem(const struct owner_search *s);
void owner_search_free(struct owner_search *s);

#endif
