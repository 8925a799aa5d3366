/* Reads the fields of the launcher's own JSON: events, requests, results and the status. Pure.
 *
 * A struct declares the fields of each kind of object, with their types. Such a struct is never instantiated. The
 * macros take its tag and the name of a member, so a wrong key does not compile:
 *
 *   int64_t zxid = FIELD(event, TRACE_VOTE, zxid);
 *   const char *step = FIELD(request, kill_request, at);
 *
 * The first argument is a json_t or a struct event_line. A json_t may be NULL. Texts and JSON values are borrowed. */
#ifndef LAUNCHER_FIELDS_H
#define LAUNCHER_FIELDS_H

#include "launcher/terminal/event_line.h"

/* clang-format off */

/* Returns the field with the type of its member. A missing field is 0, "", false or NULL. */
#define FIELD(from, tag, key)                                                                                          \
    _Generic(((struct tag *)0)->key,                                                                                   \
             int64_t: field_number_or_zero, const char *: field_string, bool: field_flag, json_t *: json_object_get)   \
    (OBJECT_OF(from), #key)

/* Returns a number or a text, or `missing` if the object does not have it. */
#define FIELD_OR(from, tag, key, missing)                                                                              \
    _Generic(((struct tag *)0)->key, int64_t: field_number, const char *: field_string_or)                             \
    (OBJECT_OF(from), #key, missing)

/* Returns the name of a field, as a string. */
#define FIELD_KEY(tag, key) _Generic(((struct tag *)0)->key, default: #key)

#define OBJECT_OF(from)                                                                                                \
    _Generic(from, struct event_line *: event_object, const struct event_line *: event_object,                         \
             default: plain_object)(from)

/* clang-format on */

/* Returns the JSON value of a field of any type, or NULL. */
#define FIELD_JSON(from, tag, key) json_object_get(OBJECT_OF(from), FIELD_KEY(tag, key))
#define FIELD_HAS(from, tag, key)  (FIELD_JSON(from, tag, key) != NULL)
/* Returns a zxid or a session id as it is written: "0x1f". */
#define FIELD_TEXT(from, tag, key) field_string(OBJECT_OF(from), FIELD_KEY(tag, key))

static inline const json_t *event_object(const struct event_line *event)
{
    return event->line;
}

static inline const json_t *plain_object(const json_t *object)
{
    return object;
}

/* --- events and requests, from their rows --- */

#define MEMBER_OF_NUMBER    int64_t
#define MEMBER_OF_HEX       int64_t
#define MEMBER_OF_FLAG      bool
#define MEMBER_OF_JSON      json_t *
#define MEMBER_OF_TEXT      const char *
#define MEMBER_OF_STATE     const char *
#define MEMBER_OF_SYNC_MODE const char *
#define MEMBER_OF_REASON    const char *
#define MEMBER_OF_LINK      const char *
#define MEMBER_OF_WEAK      const char *

/* clang-format off */
#define VALUE(type, name) MEMBER_OF_##type name;
#define KEY(type, name)   MEMBER_OF_##type name;
#define EVENT(kind, name, level, source, fields, meaning) struct kind { fields };
#define REQUEST(tag, names, fields) struct tag { fields };
/* clang-format on */
#include "control/trace_rows.h"
#include "launcher/terminal/request_rows.h"
#undef VALUE
#undef KEY
#undef EVENT
#undef REQUEST

/* The fields that an event of any kind can have. */
struct any_event {
    int64_t t, sid;
    const char *fact;
    int64_t op; /* the command that has caused it, with the next two fields */
    const char *verb, *command;
    int64_t within_us;      /* in an attached ensemble: how much earlier it may have happened */
    json_t *now, *ensemble; /* the state after it, as a server and a cluster of the status */

    /* These have the same meaning in each kind that declares them. */
    int64_t session, epoch, zxid;
    const char *reason;
};

/* The further fields of an event that `postmortem` has derived from logs. */
struct inferred_event {
    const char *inferred, *brief; /* the conclusion as a sentence, and in a few words */
    const char *finding, *unknown, *doubt;
    json_t *lines, *advice;
    int64_t client; /* the number of the client that it is about */

    /* An outage, or a finding that lasts. */
    int64_t outage, until, leader, assumed_timeout_us;
    bool certain, guess, lacks_lines, may_be_shorter, may_be_longer, may_begin_earlier;
    json_t *leader_lines;

    /* The end of a session. */
    const char *blame, *cause, *text;
};

/* An element of the field `writes` of an event. */
struct listed_write {
    int64_t zxid, session, cxid;
    const char *type, *path, *error;
    bool waiting, committed;
};

/* --- the supervisor's answer to a request --- */

/* A line that reports what the request still waits for. */
struct progress_line {
    const char *waiting;
    int64_t since_us;
};

/* The last line. docs/json.md describes the fields that users see. */
struct result_line {
    const char *end, *error, *outcome, *note;
    const char *notice; /* of the first start of a cluster */
    int64_t exit, took_us, unavailable_us, notice_ms;
    int64_t leader, voters;
    json_t *targets, *servers;
    json_t *cluster; /* the status */
    int64_t unwritten; /* after `flush`: the number of events that the event log lacks */
    const char *write_error;
    bool undisturbed;
    json_t *reported; /* after `usage`: the ids of the servers that have written their reports */
    int64_t usage_format; /* after `usage` and `counts`: the USAGE_FORMAT of the supervisor */
};

#endif
