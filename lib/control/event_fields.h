/* Declares the fields that events have in JSON (field_types.h). Each row of trace_rows.h becomes a struct whose tag is
 * the kind, such as struct TRACE_VOTE. */
#ifndef CONTROL_EVENT_FIELDS_H
#define CONTROL_EVENT_FIELDS_H

#include "control/field_types.h"

/* clang-format off */
#define VALUE(type, name) MEMBER_OF_##type name;
#define KEY(type, name)   MEMBER_OF_##type name;
#define UNPRINTED(name)
#define EVENT(kind, name, level, source, fields, ...) struct kind { int64_t t, sid, within_us; const char *fact; fields };
/* clang-format on */
#include "control/trace_rows.h"
#undef VALUE
#undef KEY
#undef UNPRINTED
#undef EVENT

/* The fields that an event of any kind can have. */
struct any_event {
    int64_t t, sid;
    const char *fact;
    bool of_server; /* `sid` 0 is zoo0, and not the whole ensemble */
    int64_t op;     /* the command that has caused it, with the next two fields */
    const char *verb, *command;
    const char *test;              /* the test that has run this command */
    const char *says;              /* its sentence */
    int64_t within_us;             /* in an attached ensemble: how much earlier it may have happened */
    struct json_t *now, *ensemble; /* the state after it, as a server and a cluster of the status */

    /* These have the same meaning in each kind that declares them. */
    struct hex session, zxid;
    int64_t epoch;
    const char *reason;
};

/* An element of the field `writes` of an event. */
struct listed_write {
    struct hex zxid, session;
    int64_t cxid;
    const char *type, *path, *error;
    bool waiting, committed;
    bool lost; /* in `truncated`: a leader had applied it */
};

#endif
