/* The state that znodes will have when all proposed transactions are applied. */
#include "request/changes.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "tree/acl.h"
#include "wire/snap_stream.h"

/* The root is both "" and "/". */
static struct slice canonical_path(struct slice path)
{
    return slice_equal(path, SLICE_OF("/")) ? SLICE_OF("") : path;
}

static uint64_t change_key(struct slice path)
{
    return hash_bytes(0, path.p, path.len > 0 ? (size_t)path.len : 0);
}

struct change *changes_find(const struct changes *c, struct slice path)
{
    if (c->by_path.count == 0) return NULL;
    path = canonical_path(path);
    struct change *ch = map_get(&c->by_path, change_key(path));
    while (ch && !slice_equal(ch->path, path)) ch = ch->next_alike;
    return ch;
}

/* Returns true if a pending proposal ends the session that owns the znode. */
static bool will_be_deleted(const struct changes *c, const struct znode *n)
{
    return c->ends.count > 0 && znode_is_ephemeral(n) && changes_session_ends(c, znode_owner(n));
}

static void changes_remove(struct changes *c, struct change *ch)
{
    if (slice_is_null(ch->path)) {
        free(map_del(&c->ends, (uint64_t)ch->stat.ephemeral_owner));
        return;
    }
    uint64_t key = ch->key;
    struct change *head = map_get(&c->by_path, key);
    if (head == ch) {
        if (ch->next_alike)
            map_put(&c->by_path, key, ch->next_alike);
        else
            map_del(&c->by_path, key);
    } else {
        while (head->next_alike != ch) head = head->next_alike;
        head->next_alike = ch->next_alike;
    }
    buf_unref(ch->acl);
    free(ch);
}

static void release_oldest(struct changes *c)
{
    c->acls_size -= c->queue[c->first].acl_size;
    struct change *ch = c->queue[c->first++].change;
    c->count--;
    if (--ch->refs == 0) changes_remove(c, ch);
}

void changes_clear(struct changes *c)
{
    while (c->count > 0) release_oldest(c);
    map_free(&c->by_path);
    map_free(&c->ends);
    free(c->queue);
    free(c->saved);
    *c = (struct changes){0};
}

struct node_view changes_view(const struct changes *c, const struct tree *t, struct slice path)
{
    const struct change *ch = changes_find(c, path);
    const struct znode *n = !ch || (ch->exists && !ch->acl) ? tree_find(t, path) : NULL;
    if (!ch) {
        if (!n || will_be_deleted(c, n)) return (struct node_view){.exists = false};
        return (struct node_view){.exists = true,
                                  .version = n->version,
                                  .cversion = znode_cversion(n),
                                  .aversion = znode_aversion(n),
                                  .n_children = znode_child_count(n),
                                  .data_len = znode_data_size(n),
                                  .owner = znode_owner(n),
                                  .acl = znode_acl(t, n)};
    }
    struct vector acl = VECTOR_EMPTY;
    if (ch->acl)
        acl = vector_trusted(buf_slice(ch->acl));
    else if (n)
        acl = znode_acl(t, n);
    const struct stored_stat *s = &ch->stat;
    int32_t sequence = (int32_t)((uint32_t)s->cversion + ch->overflow);
    return (struct node_view){ch->exists,     s->version,   sequence,           s->aversion,
                              ch->n_children, ch->data_len, s->ephemeral_owner, acl};
}

static struct change *changes_add(struct changes *c, const struct tree *t, struct slice path)
{
    size_t len = path.len > 0 ? (size_t)path.len : 0;
    struct change *ch = xmalloc(sizeof *ch + len);
    const struct znode *n = tree_find(t, path);
    *ch = (struct change){.path = slice_of((uint8_t *)(ch + 1), len), .key = change_key(path)};
    if (len > 0) memcpy(ch + 1, path.p, len);
    if (tree_digests(t)) ch->of_path = digest_path(path);
    if (n && !will_be_deleted(c, n)) {
        ch->exists = true;
        ch->stat = znode_stored_stat(n);
        ch->n_children = znode_child_count(n);
        ch->data_len = znode_data_size(n);
        if (tree_digests(t)) {
            ch->head = digest_data(ch->of_path, znode_data(n));
            ch->part = digest_part(ch->head, &ch->stat);
        }
    }
    ch->next_alike = map_put(&c->by_path, ch->key, ch);
    return ch;
}

static void save(struct changes *c, struct change *ch)
{
    if (c->n_saved == c->cap_saved) {
        c->cap_saved = c->cap_saved ? c->cap_saved * 2 : 16;
        c->saved = xrealloc(c->saved, c->cap_saved * sizeof *c->saved);
    }
    c->saved[c->n_saved++] = (struct change_saved){ch, *ch};
    if (ch->acl) buf_ref(ch->acl);
}

/* Adds a reference from the proposal to the change. */
static void changes_add_reference(struct changes *c, const struct tree *t, struct change *ch, int64_t zxid)
{
    if (c->count == 0) c->digest = tree_digest(t);
    if (c->first + c->count == c->cap) {
        if (c->first > c->cap / 2) {
            memmove(c->queue, c->queue + c->first, c->count * sizeof *c->queue);
            c->first = 0;
        } else {
            c->cap = c->cap ? c->cap * 2 : 64;
            c->queue = xrealloc(c->queue, c->cap * sizeof *c->queue);
        }
    }
    c->queue[c->first + c->count++] = (struct change_ref){.zxid = zxid, .change = ch};
    ch->refs++;
}

struct change *changes_touch(struct changes *c, const struct tree *t, struct slice path, int64_t zxid)
{
    path = canonical_path(path);
    struct change *ch = changes_find(c, path);
    if (!ch) ch = changes_add(c, t, path);
    if (c->saving) save(c, ch);
    changes_add_reference(c, t, ch, zxid);
    return ch;
}

void changes_end_session(struct changes *c, const struct tree *t, int64_t session, uint64_t parts, int64_t zxid)
{
    struct change *ch = map_get(&c->ends, (uint64_t)session);
    if (!ch) {
        ch = xmalloc(sizeof *ch);
        *ch = (struct change){.path = SLICE_NULL, .stat = {.ephemeral_owner = session}};
        map_put(&c->ends, (uint64_t)session, ch);
    }
    changes_add_reference(c, t, ch, zxid);
    c->digest -= parts;
}

bool changes_session_ends(const struct changes *c, int64_t session)
{
    return map_get(&c->ends, (uint64_t)session) != NULL;
}

/* Returns the size of an ACL and its id in a snapshot, which does not list the open ACL. */
static size_t acl_size(struct vector acl)
{
    return slice_equal(acl.raw, ACL_WORLD_ALL.raw) ? 0 : sizeof(int64_t) + (size_t)acl.raw.len;
}

bool changes_have_room(const struct changes *c, const struct tree *t, struct vector acl)
{
    size_t size = acl_size(acl);
    if (size == 0 || sizeof(int32_t) + tree_acls_size(t) + c->acls_size + size <= SNAP_ELEMENT_MAX) return true;
    return tree_has_acl(t, acl);
}

void change_set_acl(struct changes *c, struct change *ch, struct vector acl)
{
    size_t size = acl_size(acl);
    c->queue[c->first + c->count - 1].acl_size += size;
    c->acls_size += size;

    buf_unref(ch->acl);
    ch->acl = buf_new(acl.raw.p, (size_t)acl.raw.len);
}

void change_set_data(struct change *ch, const struct tree *t, struct slice data)
{
    ch->data_len = data.len > 0 ? data.len : 0;
    if (tree_digests(t)) ch->head = digest_data(ch->of_path, data);
}

void change_made(struct changes *c, const struct tree *t, struct change *ch)
{
    if (!tree_digests(t)) return;
    uint32_t part = ch->exists ? digest_part(ch->head, &ch->stat) : 0;
    c->digest += (uint64_t)part - ch->part;
    ch->part = part;
}

uint64_t changes_digest(const struct changes *c, const struct tree *t)
{
    return c->count > 0 ? c->digest : tree_digest(t);
}

void changes_applied(struct changes *c, int64_t zxid)
{
    while (c->count > 0 && c->queue[c->first].zxid <= zxid) release_oldest(c);
    if (c->count == 0) c->first = 0;
}

void changes_begin(struct changes *c)
{
    c->saving = true;
    c->n_saved = 0;
}

void changes_end(struct changes *c, bool keep)
{
    /* Restored in reverse order. The references of the failed multi remain until its error transaction is applied. */
    while (c->n_saved > 0) {
        struct change_saved *s = &c->saved[--c->n_saved];
        struct change *ch = s->change;
        if (keep) {
            buf_unref(s->before.acl);
            continue;
        }
        buf_unref(ch->acl);
        struct change now = *ch;
        c->digest += (uint64_t)s->before.part - ch->part;
        *ch = s->before;
        ch->refs = now.refs;
        ch->next_alike = now.next_alike;
    }
    c->saving = false;
}

void changes_each(const struct changes *c, void (*fn)(void *arg, const struct change *ch), void *arg)
{
    size_t at = 0;
    for (struct map_slot *s; (s = map_next(&c->by_path, &at));) {
        for (const struct change *ch = s->value; ch; ch = ch->next_alike) fn(arg, ch);
    }
}

void changes_each_proposed(const struct changes *c, void (*fn)(void *arg, const struct change *ch), void *arg)
{
    for (size_t i = 0, count = c->count; i < count; i++) fn(arg, c->queue[c->first + i].change);
}
