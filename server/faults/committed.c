/* The control message that reads a znode of the leader (control/committed_fields.h). */
#include <stdlib.h>

#include "base/text/base64.h"
#include "base/xalloc.h"
#include "control/committed_fields.h"
#include "faults/messages.h"
#include "tree/tree.h"

/* An interrupted command leaves its copy behind. A new copy replaces the oldest one if there are this many. */
enum { COPIES_MOST = 32 };

/* A znode at one zxid. */
struct znode_state {
    int64_t zxid, mzxid, owner, n_children;
    struct slice path, data;
};

/* The state of a znode with long data, from the first answer to the last one. */
struct znode_copy {
    struct znode_copy *older;
    struct znode_state state; /* its slices point to `bytes` */
    uint8_t bytes[];
};

static void remove_copy(struct znode_copy **at)
{
    struct znode_copy *copy = *at;
    *at = copy->older;
    free(copy);
}

static void add_copy(struct messages *o, struct znode_state state)
{
    size_t path_len = (size_t)state.path.len, data_len = (size_t)state.data.len;
    struct znode_copy *copy = xmalloc(sizeof *copy + path_len + data_len);
    copy->older = o->copies;
    copy->state = state;
    copy->state.path.p = memcpy(copy->bytes, state.path.p, path_len);
    copy->state.data.p = memcpy(copy->bytes + path_len, state.data.p, data_len);
    o->copies = copy;

    struct znode_copy **at = &o->copies;
    for (int i = 0; *at && i < COPIES_MOST; i++) at = &(*at)->older;
    if (*at) remove_copy(at);
}

/* Returns the pointer to the copy in the list, or NULL. */
static struct znode_copy **find_copy(struct messages *o, struct slice path, int64_t mzxid)
{
    for (struct znode_copy **at = &o->copies; *at; at = &(*at)->older)
        if ((*at)->state.mzxid == mzxid && slice_equal((*at)->state.path, path)) return at;
    return NULL;
}

/* Adds a znode to the answer, with a part of its data unless the offset is negative. Returns true if more follows. */
static bool put_znode(struct json_writer *w, const struct znode_state *state, int64_t offset)
{
    int64_t size = state->data.len > 0 ? state->data.len : 0, left = size - offset;
    FIELD_PUT(w, committed_answer, mzxid, state->mzxid);
    if (state->owner) FIELD_PUT(w, committed_answer, owner, state->owner);
    FIELD_PUT(w, committed_answer, children, state->n_children);
    FIELD_PUT(w, committed_answer, size, size);
    if (offset < 0 || left <= 0) return false;

    struct bytes text = {0};
    size_t len = (size_t)(left < COMMITTED_PART_BYTES ? left : COMMITTED_PART_BYTES);
    base64_put(&text, slice_of(state->data.p + offset, len));
    FIELD_PUT(w, committed_answer, data, bytes_text(&text));
    bytes_free(&text);
    return left > COMMITTED_PART_BYTES;
}

/* {"cmd":"committed","path":"2f61","offset":0,"id":9}
 * The leader applies a transaction when it commits it, so its tree contains each write that any server has
 * acknowledged. */
static void read_committed(struct messages *o, struct slice line)
{
    struct core_status now;
    core_status(o->core, &now);
    if (now.state != PEER_LEADING || now.service != SERVICE_FULL) {
        message_refuse(o, line, "it is not the leader");
        return;
    }

    struct bytes text = {0};
    message_hex(line, FIELD_KEY(committed_request, path), &text);
    const struct slice path = slice_str(bytes_text(&text));
    int64_t offset = message_number(line, FIELD_KEY(committed_request, offset), -1);
    int64_t mzxid = message_number(line, FIELD_KEY(committed_request, mzxid), 0);
    bool reads_all = message_says(line, FIELD_KEY(committed_request, reads_all), SLICE_OF("true"));

    const struct tree *tree = zab_tree(core_zab(o->core));
    const struct znode *n = tree_find(tree, path);
    struct znode_copy **copy = offset > 0 ? find_copy(o, path, mzxid) : NULL;
    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, committed_answer, zxid, copy ? (*copy)->state.zxid : tree_zxid(tree));
    FIELD_PUT(w, committed_answer, exists, copy || n);
    if (copy) {
        if (!put_znode(w, &(*copy)->state, offset)) remove_copy(copy);
    } else if (n) {
        int64_t owner = znode_is_ephemeral(n) ? znode_owner(n) : 0;
        const struct znode_state state = {tree_zxid(tree), n->mzxid, owner, znode_child_count(n), path, znode_data(n)};
        if (put_znode(w, &state, offset) && reads_all && offset == 0) add_copy(o, state);
    }
    control_end(w);
    bytes_free(&text);
}

void znode_copies_free(struct messages *o)
{
    while (o->copies) remove_copy(&o->copies);
}

const struct message committed_messages[] = {{"committed", read_committed, false}, {0}};
