/* The options of the faults at one request, and what is stored about one that is armed. */
#include "launcher/cluster/faults/common/at_request.h"

#include "launcher/protocol/fields.h"

const struct option_row at_request_params[] = {
    {"path", "path", PARAM_PATH, .value = "PATH",
     .help = "affect only this znode. '/orders/*' selects all descendants of /orders"},
    {"session", "session", PARAM_SESSION, .value = "SESSION",
     .help = "affect only this session; `sessions` lists the ids"},
    {"no-wait", "no_wait", PARAM_FLAG,
     .help = "return as soon as the fault is armed, so that the same script can then trigger it. `heal` cancels the "
             "fault. `run` fails if the fault is never triggered"},
    {0}};

const struct fault *at_request_armed(const json_t *faults)
{
    for (size_t i = 0; fault_list[i]; i++)
        if (fault_list[i]->at_request && fault_is_in(fault_list[i], faults)) return fault_list[i];
    return NULL;
}

void at_request_put_aim(struct bytes *b, const struct fault *f, const json_t *options)
{
    const char *path = FIELD(options, armed_request, path), *session = FIELD_TEXT(options, armed_request, session);
    bytes_printf(b, "the next %s", f->hits);
    if (FIELD(options, exact_request, opened_after_us)) bytes_printf(b, " of a new session");
    if (*path) bytes_printf(b, " of %s", path);
    if (*session) bytes_printf(b, " of session %s", session);
}

/* The control message `lose`; see server/faults/request/at_request.c. */
struct lose_message {
    const char *fault;
    json_t *path, *session, *kinds;
    int64_t op, opened_after_us, needs_success, stalls;
};

void at_request_aim(json_t *message, const struct fault *f, const json_t *options)
{
    FIELD_SET(message, lose_message, fault, f ? f->at_request : "");
    if (!f) return;
    FIELD_SET(message, lose_message, path, text_hex_json(FIELD(options, armed_request, path)));
    FIELD_SET(message, lose_message, session, text_hex_json(FIELD_TEXT(options, armed_request, session)));
    FIELD_SET(message, lose_message, op, FIELD(options, armed_request, op));
    if (!FIELD_HAS(options, exact_request, kinds)) return;

    FIELDS_SET(message, lose_message, (kinds, text_hex_json(FIELD(options, exact_request, kinds))),
               (opened_after_us, FIELD(options, exact_request, opened_after_us)),
               (needs_success, (int64_t)FIELD(options, exact_request, needs_success)),
               (stalls, (int64_t)FIELD(options, exact_request, stalls)));
}

void at_request_store(json_t *faults, const json_t *request)
{
    json_t *options = fault_options_of(at_request_params, request);
    json_object_del(options, "no_wait");
    if (FIELD_HAS(request, armed_request, op)) FIELD_SET(options, armed_request, op, FIELD(request, armed_request, op));
    json_object_set_new(faults, FIELD(request, any_request, cmd), options);
}

void at_request_describe(json_t *lines, const json_t *faults)
{
    const struct fault *f = at_request_armed(faults);
    struct bytes b = {0};
    bytes_printf(&b, "`%s` will affect ", f->verb.name);
    at_request_put_aim(&b, f, json_object_get(faults, f->verb.name));
    fault_line_take(lines, "armed", &b);
}

void at_request_put(json_t *message, const json_t *faults)
{
    const struct fault *f = at_request_armed(faults);
    at_request_aim(message, f, f ? json_object_get(faults, f->verb.name) : NULL);
}
