/* Decodes one recorded request with its reply, and prints it. Pure. */
#include <string.h>

#include "base/text/utf8.h"
#include "launcher/history/requests/request_log.h"
#include "launcher/znodes/znode_text.h"
#include "wire/proto.h"

enum { STAT_SIZE = 68 };

bool logged_answer(const struct logged *r, struct reply_header *h, struct cursor *body)
{
    *body = cursor_slice(bytes_slice(&r->answer));
    return r->answer.len > 0 && reply_header_get(body, h);
}

/* In a multi that fails, each operation has an error: 0 before the failed one, and a placeholder behind it. */
int32_t logged_error(const struct logged *r)
{
    return reply_error(bytes_slice(&r->answer), r->op);
}

bool logged_succeeded(const struct logged *r)
{
    return r->answer.len > 0 && logged_error(r) == 0;
}

/* --- the operations of a write --- */

struct logged_ops logged_ops(const struct logged *r)
{
    struct logged_ops ops = {.request = request_parts(bytes_slice(&r->frame)), .succeeded = logged_succeeded(r)};
    struct reply_header h;
    ops.request.ended = !r->writes;
    logged_answer(r, &h, &ops.answer);
    return ops;
}

bool logged_op_next(struct logged_ops *ops, struct request_part *op)
{
    bool several = ops->request.type == OP_MULTI;
    struct multi_header answered = {0};
    if (!request_part_next(&ops->request, op)) return false;
    if (!ops->succeeded || (several && !multi_header_get(&ops->answer, &answered))) return true;
    struct slice created = SLICE_NULL;
    if (op->op == OP_CREATE) jute_get_string(&ops->answer, &created);
    if (created.len > 0 && !ops->answer.bad) op->path = created;
    bool has_stat = op->op == OP_SET_DATA || (op->op == OP_CREATE && answered.type != OP_CREATE);
    for (int i = 0; i < STAT_SIZE / 4 && several && has_stat; i++) cursor_i32(&ops->answer);
    return true;
}

bool logged_is_same(const struct logged *a, const struct logged *b)
{
    struct logged_ops of_a = logged_ops(a), of_b = logged_ops(b);
    for (struct request_part x, y;;) {
        bool has_x = logged_op_next(&of_a, &x), has_y = logged_op_next(&of_b, &y);
        if (!has_x || !has_y) return has_x == has_y;
        if (x.op != y.op || !slice_equal(x.data, y.data)) return false;
    }
}

bool logged_creates_sequential(const struct logged *r, bool only_ephemeral)
{
    struct request_part op;
    for (struct logged_ops ops = logged_ops(r); logged_op_next(&ops, &op);)
        if (op.is_sequential && (op.is_ephemeral || !only_ephemeral)) return true;
    return false;
}

/* --- reads --- */

bool logged_watches(const struct logged *r, bool of_znode)
{
    struct request_parts parts = request_parts(bytes_slice(&r->frame));
    struct request_part part;
    if (!request_part_next(&parts, &part) || !part.watches) return false;
    return !of_znode || r->op == OP_EXISTS || r->op == OP_GET_DATA;
}

/* Returns true if the request has this opcode and has succeeded. The cursor is then behind the header of the reply. */
static bool has_result(const struct logged *r, int32_t op, struct cursor *answer)
{
    struct reply_header h;
    return r->op == op && logged_answer(r, &h, answer) && h.err == 0;
}

int32_t logged_children(const struct logged *r)
{
    struct cursor answer;
    int32_t n = 0;
    if (!has_result(r, OP_GET_CHILDREN, &answer)) return 0;
    jute_get_int32(&answer, &n);
    return answer.bad ? 0 : n;
}

bool logged_data(const struct logged *r, struct slice *data)
{
    struct cursor answer;
    if (!has_result(r, OP_GET_DATA, &answer)) return false;
    jute_get_string(&answer, data);
    return !answer.bad;
}

int32_t logged_version(const struct logged *r)
{
    struct cursor answer;
    struct slice data;
    struct zk_stat stat;
    if (has_result(r, OP_GET_DATA, &answer))
        jute_get_buffer(&answer, &data);
    else if (!has_result(r, OP_SET_DATA, &answer))
        return -1;
    jute_get_zk_stat(&answer, &stat);
    return answer.bad ? -1 : stat.version;
}

bool logged_sets_any_version(const struct logged *r)
{
    struct cursor c = cursor_slice(bytes_slice(&r->frame));
    struct request_header header;
    struct set_data_request set;
    if (r->op != OP_SET_DATA || !request_header_get(&c, &header)) return false;
    return set_data_request_get(&c, &set) && set.version == -1;
}

struct slice logged_path(const struct logged *r)
{
    struct cursor answer;
    struct slice created = SLICE_NULL;
    if (r->is_event) return event_path(bytes_slice(&r->frame));
    if (r->op == OP_MULTI || r->op == OP_MULTI_READ) return SLICE_NULL;
    if (!has_result(r, OP_CREATE, &answer)) return request_path(bytes_slice(&r->frame));
    jute_get_string(&answer, &created);
    return answer.bad ? SLICE_NULL : created;
}

/* --- text --- */

void data_put(struct bytes *b, struct slice data)
{
    bool number = data.len > 0 && data.len <= VALUE_SHOWN;
    for (int32_t i = 0; i < data.len && number; i++) number = data.p[i] >= '0' && data.p[i] <= '9';
    if (number)
        bytes_put(b, data.p, (size_t)data.len);
    else
        value_put(b, data, VALUE_SHOWN);
}

static void put_value(struct bytes *b, struct slice data)
{
    bytes_printf(b, " = ");
    data_put(b, data);
}

static void put_op(struct bytes *b, const struct request_part *op)
{
    bytes_printf(b, "%s%s ", request_op_word(op->op), op->is_ephemeral ? " -e" : "");
    line_put(b, op->path.p, (size_t)op->path.len);
    if (op->op == OP_SET_DATA || op->data.len > 0) put_value(b, op->data);
}

void logged_put(struct bytes *b, const struct logged *r)
{
    enum { OPS_SHOWN = 4 };
    struct logged_ops ops = logged_ops(r);
    struct request_part op;
    bool several = r->op == OP_MULTI;
    size_t n = 0;
    for (; logged_op_next(&ops, &op); n++) {
        if (n >= OPS_SHOWN) continue;
        if (several) bytes_printf(b, n == 0 ? "multi (" : ", ");
        put_op(b, &op);
    }
    if (n > OPS_SHOWN) bytes_printf(b, " and %zu more", n - OPS_SHOWN);
    if (n > 0 && several) bytes_u8(b, ')');
    if (n > 0) return;
    struct slice path = logged_path(r);
    bytes_put(b, r->name, slice_is_null(path) ? strlen(r->name) : strcspn(r->name, " ") + 1);
    if (path.len > 0) line_put(b, path.p, (size_t)path.len);
}

void logged_put_answer(struct bytes *b, const struct logged *r)
{
    struct slice data;
    if (logged_error(r) != 0)
        bytes_printf(b, ": %s", zk_error_name(logged_error(r)));
    else if (logged_data(r, &data))
        put_value(b, data);
}
