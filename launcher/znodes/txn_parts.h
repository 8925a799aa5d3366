/* Decodes the body of a transaction, and the operations of a multi. Pure. */
#ifndef LAUNCHER_TXN_PARTS_H
#define LAUNCHER_TXN_PARTS_H

#include "wire/txn_records.h"

/* A decoded transaction, or a part of a multi. It points into the encoded one. Fields that it does not have are null.
 */
struct txn_part {
    int32_t type;
    struct slice path, data;
    struct vector acl, paths, ops;
    bool ephemeral;
    int32_t version;         /* the version, a timeout or an error code; -1 if there is none */
    int32_t parent_cversion; /* of a create: how many children its parent has ever had; -1 if it is missing */
    int64_t ttl;
};

/* Decodes the body of a transaction of this type. Returns false if it is malformed, or if the type is unknown. */
bool txn_part_get(struct cursor *c, int32_t type, struct txn_part *w);
/* Decodes the next operation of a multi. Begin with vector_elements(multi.ops). Returns false if it is malformed. */
bool txn_part_next(struct cursor *at, struct txn_part *w);
/* Returns the header and the body. The digest behind them depends on the settings of each server. */
struct slice txn_without_digest(struct slice record);

#endif
