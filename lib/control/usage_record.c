/* Encodes and decodes the records of what clients cost. */
#include "control/usage_record.h"

#include <stddef.h>

#include "wire/proto.h"

enum { ALIGNMENT = 8 };

size_t usage_record_size(size_t len)
{
    return sizeof(struct usage_record) + (len + ALIGNMENT - 1) / ALIGNMENT * ALIGNMENT;
}

void usage_record_put(struct bytes *b, struct usage_record r, struct slice text)
{
    static const uint8_t padding[ALIGNMENT];
    r.len = text.len > 0 ? (uint32_t)text.len : 0;
    bytes_put(b, &r, sizeof r);
    bytes_put(b, text.p, r.len);
    bytes_put(b, padding, usage_record_size(r.len) - sizeof r - r.len);
}

bool usage_record_next(struct slice *rest, struct usage_record *r, struct slice *text)
{
    return usage_record_next_in(COUNTS_FORMAT, rest, r, text);
}

int counts_format_of(struct slice start)
{
    struct usage_record first;
    struct slice text;
    bool has_format = usage_record_next_in(0, &start, &first, &text) && first.kind == USAGE_MARKS;
    return has_format ? first.type : COUNTS_FORMAT;
}

bool usage_record_next_in(int format, struct slice *rest, struct usage_record *r, struct slice *text)
{
    const size_t header = format == 0 ? offsetof(struct usage_record, successes) : sizeof *r;
    if (rest->len < (int32_t)header) return false;
    *r = (struct usage_record){0};
    memcpy(r, rest->p, header);
    if (r->kind == USAGE_END || r->len > (uint32_t)rest->len) return false;

    size_t size = usage_record_size(r->len) - sizeof *r + header;
    if (size > (size_t)rest->len) return false;
    *text = slice_of(rest->p + header, r->len);
    *rest = slice_of(rest->p + size, (size_t)rest->len - size);
    return true;
}

bool usage_part_next(struct slice *rest, int type, struct usage_part *part)
{
    if (rest->len <= 0) return false;
    if (type != OP_MULTI && type != OP_MULTI_READ) {
        *part = (struct usage_part){type, *rest};
        rest->len = 0;
        return true;
    }

    const uint8_t *path = rest->p + 1, *end = memchr(path, 0, (size_t)rest->len - 1);
    if (!end) return false;
    *part = (struct usage_part){*rest->p, slice_of(path, (size_t)(end - path))};
    *rest = slice_of(end + 1, (size_t)(rest->len - part->path.len - 2));
    return true;
}
