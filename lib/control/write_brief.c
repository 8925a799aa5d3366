/* Describes writes in a few words. */
#include "control/write_brief.h"

#include "control/event_fields.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

bool txn_is_change(struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    return txn_header_get(&c, &h) && h.type > 0;
}

void brief_put_path(struct json_writer *w, struct slice path)
{
    if (path.len > BRIEF_PATH_MAX) {
        path.len = BRIEF_PATH_MAX;
        while (path.len > 0 && (path.p[path.len] & 0xc0) == 0x80) path.len--; /* not inside a character */
    }
    json_put_slice(w, FIELD_KEY(listed_write, path), path);
}

void brief_put_txn(struct json_writer *w, struct slice txn)
{
    struct cursor c = cursor_slice(txn);
    struct txn_header h;
    if (!txn_header_get(&c, &h)) return;
    FIELD_PUT(w, listed_write, zxid, h.zxid);
    FIELD_PUT(w, listed_write, session, h.session);
    FIELD_PUT(w, listed_write, cxid, h.cxid);
    FIELD_PUT(w, listed_write, type, opcode_name(h.type));
    struct slice path = txn_path(txn);
    if (!slice_is_null(path)) brief_put_path(w, path);
}
