/* Creates and applies transactions for tests. */
#ifndef UNIT_TXN_MAKE_H
#define UNIT_TXN_MAKE_H

#include "tree/acl.h"
#include "tree/tree.h"

/* The current transaction: a header and one body. */
struct txn_maker {
    struct bytes bytes;
    int64_t session, zxid, time;
};

/* Each function creates a transaction with the next zxid and returns it, valid until the next call. */
struct slice make_create(struct txn_maker *m, const char *path, struct slice data, struct vector acl, bool ephemeral,
                         int32_t parent_cversion);
struct slice make_delete(struct txn_maker *m, const char *path);
struct slice make_set_data(struct txn_maker *m, const char *path, struct slice data, int32_t version);
struct slice make_set_acl(struct txn_maker *m, const char *path, struct vector acl, int32_t version);
struct slice make_create_session(struct txn_maker *m, int64_t session, int32_t timeout);
struct slice make_close_session(struct txn_maker *m, int64_t session, struct vector paths);
struct slice make_error(struct txn_maker *m, int32_t err);
/* Creates only the header; the caller appends the body to m->bytes. */
void make_header(struct txn_maker *m, int32_t type);

/* Returns a vector with one ACL entry, which is stored in b. */
struct vector make_acl(struct bytes *b, int32_t perms, const char *scheme, const char *id);

/* Applies a transaction, which must be valid. */
void must_apply(struct tree *t, struct slice txn);
/* Creates a persistent znode with these data and the ACL world:anyone:31. Missing parents are not created. */
void must_create(struct tree *t, struct txn_maker *m, const char *path, const char *data);

#endif
