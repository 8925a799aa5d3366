/* A single znode: allocation, data, stat and path. */
#include "tree/znode.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "tree/java_set.h"
#include "wire/proto.h"

enum { ROOM_MIN = sizeof(uint8_t *), ROOM_MAX = UINT8_MAX };

/* --- data --- */

static uint8_t *room_of(const struct znode *n)
{
    return (uint8_t *)n->name + n->name_len;
}

/* Returns the data if it has its own allocation, otherwise NULL. */
static uint8_t *data_apart(const struct znode *n)
{
    uint8_t *apart = NULL;
    if (n->data_len > n->room) memcpy(&apart, room_of(n), sizeof apart);
    return apart;
}

struct slice znode_data(const struct znode *n)
{
    const uint8_t *apart = data_apart(n);
    return (struct slice){apart ? apart : room_of(n), n->data_len};
}

void znode_data_put(struct znode *n, struct slice data)
{
    uint8_t *former = data_apart(n);
    if (data.len > n->room) {
        uint8_t *apart = xmemdup(data.p, (size_t)data.len);
        memcpy(room_of(n), &apart, sizeof apart);
    } else if (data.len > 0) {
        memcpy(room_of(n), data.p, (size_t)data.len);
    }
    n->data_len = data.len;
    free(former);
}

/* --- stat and path --- */

/* A container has only the sign bit. A TTL znode has ff in the high byte and a zero feature id in bits 40 to 55. */
bool owner_is_session(int64_t owner)
{
    return owner != 0 && owner != OWNER_CONTAINER && (uint64_t)owner >> 40 != 0xff0000;
}

void znode_stat(const struct znode *n, struct zk_stat *s)
{
    int32_t children = znode_child_count(n);
    *s = (struct zk_stat){
        .czxid = n->czxid,
        .mzxid = n->mzxid,
        .ctime = n->ctime,
        .mtime = n->mtime,
        .version = n->version,
        /* Each creation and each deletion counts one, and existing children were only created. It overflows like
         * Java's. */
        .cversion = (int32_t)((uint32_t)znode_cversion(n) * 2 - (uint32_t)children),
        .aversion = znode_aversion(n),
        .ephemeral_owner = znode_is_ephemeral(n) ? znode_owner(n) : 0,
        .data_length = znode_data_size(n),
        .num_children = children,
        .pzxid = znode_pzxid(n),
    };
}

struct stored_stat znode_stored_stat(const struct znode *n)
{
    return (struct stored_stat){
        .czxid = n->czxid,
        .mzxid = n->mzxid,
        .ctime = n->ctime,
        .mtime = n->mtime,
        .version = n->version,
        .cversion = znode_cversion(n),
        .aversion = znode_aversion(n),
        .ephemeral_owner = znode_owner(n),
        .pzxid = znode_pzxid(n),
    };
}

size_t znode_path_len(const struct znode *n)
{
    if (!n->parent) return 1;
    size_t len = 0;
    for (; n->parent; n = n->parent) len += 1 + (size_t)n->name_len;
    return len;
}

void znode_path(const struct znode *n, struct bytes *b)
{
    if (!n->parent) {
        bytes_u8(b, '/');
        return;
    }
    size_t len = znode_path_len(n);
    uint8_t *at = bytes_room(b, len) + len;
    for (; n->parent; n = n->parent) {
        at -= n->name_len;
        memcpy(at, n->name, n->name_len);
        *--at = '/';
    }
    bytes_grew(b, len);
}

void znode_path_put(const struct znode *n, struct bytes *b)
{
    if (!n->parent) {
        bytes_i32(b, 0);
        return;
    }
    bytes_i32(b, (int32_t)znode_path_len(n));
    znode_path(n, b);
}

void znode_children_put(const struct znode *n, struct bytes *b)
{
    bytes_i32(b, znode_child_count(n));
    for (const struct znode *child = znode_first_child(n); child; child = child->sibling_next) {
        jute_put_string(b, znode_name(child));
    }
}

void znode_children_put_hashed(const struct znode *n, struct bytes *b)
{
    size_t count = (size_t)znode_child_count(n), at = count;
    if (count < 2) {
        znode_children_put(n, b);
        return;
    }

    struct java_key *keys = xmalloc(count * sizeof *keys);
    for (const struct znode *child = znode_first_child(n); child; child = child->sibling_next)
        keys[--at] = java_key_of(znode_name(child));
    java_keys_sort(keys, count, n->more->child_bits);
    java_keys_put(keys, count, b);
    free(keys);
}

/* --- creation and deletion --- */

static size_t room_for(struct slice data)
{
    return data.len > ROOM_MIN && data.len <= ROOM_MAX ? (size_t)data.len : ROOM_MIN;
}

static bool stat_is_fresh(const struct stored_stat *stat)
{
    return stat->pzxid == stat->czxid && stat->cversion == 0 && stat->aversion == 0;
}

struct znode *znode_new(struct znode *parent, struct slice name, struct slice data, uint32_t acl,
                        const struct stored_stat *stat)
{
    size_t room = room_for(data), size = offsetof(struct znode, name) + (size_t)name.len + room;
    struct znode_more *more = NULL;
    struct znode *n;
    if (stat->ephemeral_owner != 0) {
        more = xmalloc(sizeof *more + size);
        *more = (struct znode_more){.owner = stat->ephemeral_owner, .child_bits = JAVA_BITS_CHILDREN};
        list_init(&more->of_owner);
        n = (struct znode *)(more + 1);
    } else {
        n = xmalloc(size);
    }
    *n = (struct znode){.more = more,
                        .czxid = stat->czxid,
                        .mzxid = stat->mzxid,
                        .ctime = stat->ctime,
                        .mtime = stat->mtime,
                        .version = stat->version,
                        .data_len = -1,
                        .acl = acl,
                        .parent = parent,
                        .name_len = (uint32_t)name.len,
                        .room = (uint8_t)room};
    if (more || !stat_is_fresh(stat)) {
        more = znode_more(n);
        more->pzxid = stat->pzxid;
        more->cversion = stat->cversion;
        more->aversion = stat->aversion;
    }
    if (name.len > 0) memcpy(n->name, name.p, (size_t)name.len);
    znode_data_put(n, data);
    return n;
}

void znode_free(struct znode *n)
{
    struct znode_more *more = n->more;
    free(data_apart(n));
    if (znode_owner(n) == 0) free(n);
    free(more); /* if there is an owner, both share this allocation */
}

struct znode_more *znode_more(struct znode *n)
{
    if (n->more) return n->more;
    n->more = xmalloc(sizeof *n->more);
    *n->more = (struct znode_more){.pzxid = n->czxid, .child_bits = JAVA_BITS_CHILDREN};
    list_init(&n->more->of_owner);
    return n->more;
}
