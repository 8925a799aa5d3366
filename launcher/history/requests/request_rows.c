/* Converts recorded requests to the rows of a report. */
#include "launcher/history/requests/request_rows.h"

#include "launcher/protocol/fields.h"
#include "launcher/znodes/znode_text.h"
#include "wire/proto.h"

struct request_row_fields {
    const char *kind, *key, *fault, *broken;
    json_t *text, *answer;
    int64_t session;
};

struct request_table_fields {
    const char *usual_title, *faulty_title;
    json_t *usual, *faulty;
};

void rows_add_text(json_t *rows, const char *kind, const char *text)
{
    json_array_append_new(rows, OBJECT(request_row_fields, (kind, kind), (text, word_json(text))));
}

/* Returns "ok", "3", "NONODE" or "no reply"; a new reference. */
static json_t *answer_json(const struct logged *r)
{
    struct bytes text = {0};
    struct slice data;
    if (logged_error(r) != 0)
        bytes_printf(&text, "%s", zk_error_name(logged_error(r)));
    else if (logged_data(r, &data))
        data_put(&text, data);
    else
        bytes_printf(&text, "%s", r->is_event ? "event" : r->answer.len > 0 ? "ok" : "no reply");
    json_t *answer = text_json(bytes_slice(&text));
    bytes_free(&text);
    return answer;
}

json_t *rows_add_logged(json_t *rows, const struct request_log *l, const struct logged *r)
{
    struct bytes text = {0};
    logged_put(&text, r);
    json_t *row = OBJECT(request_row_fields, (kind, r->is_event ? "event" : "request"), (key, r->name),
                         (text, text_json(bytes_slice(&text))), (answer, answer_json(r)));
    if (l->n_sessions > 1) FIELD_SET(row, request_row_fields, session, r->session);
    json_array_append_new(rows, row);
    bytes_free(&text);
    return row;
}

void rows_add_range(json_t *rows, const struct request_log *l, size_t first, size_t end)
{
    for (size_t i = first; i < end && i < l->n; i++) rows_add_logged(rows, l, &l->list[i]);
}

void rows_add_before(json_t *rows, const struct request_log *l, size_t end)
{
    if (end > ROWS_BEFORE) rows_add_text(rows, "gap", "earlier requests");
    rows_add_range(rows, l, end > ROWS_BEFORE ? end - ROWS_BEFORE : 0, end);
}

void row_mark_hit(json_t *row, const char *fault, const char *broken)
{
    FIELDS_SET(row, request_row_fields, (fault, fault), (broken, broken));
}

json_t *rows_side_by_side(const char *usual_title, json_t *usual, const char *faulty_title, json_t *faulty)
{
    return OBJECT(request_table_fields, (usual_title, usual_title), (usual, usual), (faulty_title, faulty_title),
                  (faulty, faulty));
}
