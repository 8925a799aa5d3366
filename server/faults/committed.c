/* The control message that reads a znode of the leader (control/committed_fields.h). */
#include "base/text/base64.h"
#include "control/committed_fields.h"
#include "faults/messages.h"
#include "tree/tree.h"

static void put_data(struct json_writer *w, const struct znode *n, int64_t offset)
{
    int64_t left = znode_data_size(n) - offset;
    if (offset < 0 || left <= 0) return;

    struct bytes text = {0};
    size_t len = (size_t)(left < COMMITTED_PART_BYTES ? left : COMMITTED_PART_BYTES);
    base64_put(&text, slice_of(znode_data(n).p + offset, len));
    FIELD_PUT(w, committed_answer, data, bytes_text(&text));
    bytes_free(&text);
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

    struct bytes path = {0};
    message_hex(line, FIELD_KEY(committed_request, path), &path);
    const struct tree *tree = zab_tree(core_zab(o->core));
    const struct znode *n = tree_find(tree, slice_str(bytes_text(&path)));
    bytes_free(&path);

    struct json_writer *w = message_answer(o, message_id(line));
    FIELD_PUT(w, committed_answer, zxid, tree_zxid(tree));
    FIELD_PUT(w, committed_answer, exists, n != NULL);
    if (n) {
        FIELD_PUT(w, committed_answer, mzxid, n->mzxid);
        FIELD_PUT(w, committed_answer, children, znode_child_count(n));
        FIELD_PUT(w, committed_answer, size, znode_data_size(n));
        put_data(w, n, message_number(line, FIELD_KEY(committed_request, offset), -1));
    }
    control_end(w);
}

const struct message committed_messages[] = {{"committed", read_committed, false}, {0}};
