/* The control message that begins a snapshot (control/snapshot_fields.h). */
#include "control/snapshot_fields.h"
#include "faults/messages.h"
#include "tree/tree.h"

/* {"cmd":"snapshot","zxid":4294967301,"id":9} */
static void begin_snapshot(struct messages *o, struct slice line)
{
    const struct zab *zab = core_zab(o->core);
    int64_t needed = message_number(line, FIELD_KEY(snapshot_message, zxid), 0);
    if (zab_zxid(zab) < needed) {
        message_done(o, line);
        return;
    }
    net_step(o->net, &(struct event){.type = EV_SNAPSHOT_NOW});

    /* The first zxid of an epoch belongs to no transaction, so a complete snapshot can have a lower one. */
    int64_t applied = tree_zxid(zab_tree(zab));
    if (applied < needed) needed = applied;

    struct json_writer *answer = message_answer(o, message_id(line));
    struct zab_snapshot snapshot;
    if (zab_writes_snapshot(zab, &snapshot) && snapshot.zxid >= needed) {
        FIELD_PUT(answer, snapshot_answer, zxid, snapshot.zxid);
        FIELD_PUT(answer, snapshot_answer, znodes, (int64_t)snapshot.znodes);
    }
    control_end(answer);
}

const struct message snapshot_messages[] = {{"snapshot", begin_snapshot, false}, {0}};
