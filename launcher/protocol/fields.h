/* Reads and writes the fields of the launcher's own JSON: events, requests, results and the status. Pure.
 *
 * A struct declares the fields of each kind of object, with their types (control/field_types.h). The macros take its
 * tag and the name of a member, so a wrong key or type does not compile:
 *
 *   int64_t zxid = FIELD(event, TRACE_VOTE, zxid);
 *   json_t *request = OBJECT(kill_request, (cmd, "kill"), (target, "leader"));
 *   if (step) FIELD_SET(request, kill_request, at, step);
 *
 * Declare the struct of a new object in the file that writes it, or in that file's header if others read it. */
#ifndef LAUNCHER_FIELDS_H
#define LAUNCHER_FIELDS_H

#include "control/event_fields.h"
#include "launcher/protocol/event_line.h"

/* --- reading --- */

/* `from` is a json_t, which may be NULL, or a struct event_line. Texts and JSON values are borrowed. */

/* clang-format off */

/* Returns the field with the type of its member. A missing field is 0, "", false or NULL. */
#define FIELD(from, tag, key)                                                                                          \
    _Generic(FIELD_MEMBER(tag, key), int64_t: field_number_or_zero, struct hex: field_number_or_zero,                  \
             const char *: field_string, bool: field_flag, json_t *: json_object_get)                                  \
    (OBJECT_OF(from), #key)

/* Returns a number or a text, or `missing` if the object does not have it. */
#define FIELD_OR(from, tag, key, missing)                                                                              \
    _Generic(FIELD_MEMBER(tag, key), int64_t: field_number, struct hex: field_number, const char *: field_string_or)   \
    (OBJECT_OF(from), #key, missing)

#define OBJECT_OF(from)                                                                                                \
    _Generic(from, struct event_line *: event_object, const struct event_line *: event_object,                         \
             default: plain_object)(from)

/* clang-format on */

/* Returns the JSON value of a field of any type, or NULL. */
#define FIELD_JSON(from, tag, key) json_object_get(OBJECT_OF(from), FIELD_KEY(tag, key))
/* Returns the id of a server, or NO_SERVER if the field is null or missing. */
#define FIELD_SERVER(from, tag, key) FIELD_OR(from, tag, key, NO_SERVER)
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

/* --- writing --- */

/* Fields appear in the order in which they are written, and 0, false and "" are written like other values. A text or a
 * json_t that is NULL leaves the object unchanged. A text is copied as by word_json(). The reference to a json_t is
 * stolen. Each value is evaluated once, in no particular order. */

/* Sets one field. The last argument is its value. */
#define FIELD_SET(to, tag, key, ...) FIELDS_SET(to, tag, (key, __VA_ARGS__))
/* Sets up to 12 fields, each given as (key, value). Returns `to`. */
#define FIELDS_SET(to, tag, ...) fields_set(to, (const struct field_pair[]){FIELD_PAIRS(tag, __VA_ARGS__), {0}})
/* Returns a new object with up to 12 fields. */
#define OBJECT(tag, ...) FIELDS_SET(json_object(), tag, __VA_ARGS__)
/* Returns a new event that has its kind in the first field, and no time or server yet. */
#define EVENT_OBJECT(kind, ...) OBJECT(kind, (fact, trace_name(kind)), __VA_ARGS__)
/* Stands for a value that is JSON's null unless the condition is true. The value is evaluated only in that case. */
#define NULL_UNLESS(condition, value) value, condition
/* Stands for the id of a server, which is null for NO_SERVER. The id is evaluated twice. */
#define SERVER_OR_NULL(id) NULL_UNLESS((id) != NO_SERVER, id)

/* Returns a zxid or a session id as a string; a new reference. */
json_t *hex_json(int64_t value);

/* The rest of this section serves only the macros above. */

struct field_pair {
    const char *key; /* NULL terminates a list */
    json_t *value;
};
json_t *fields_set(json_t *object, const struct field_pair *pairs);
json_t *field_from_flag(bool flag);
json_t *field_from_text(const char *text);
json_t *field_from_json(json_t *value);

/* clang-format off */
#define FIELD_ENCODE(tag, key, value)                                                                                  \
    _Generic(FIELD_MEMBER(tag, key), int64_t: json_integer, struct hex: hex_json, bool: field_from_flag,               \
             const char *: field_from_text, json_t *: field_from_json)                                                 \
    (FIELD_CHECK_TYPE(tag, key, value))

/* Turns (key, value) into a struct field_pair. The condition is `true` unless NULL_UNLESS() has supplied one. */
#define FIELD_PAIR_IF(tag, key, value, condition, ...) {#key, (condition) ? FIELD_ENCODE(tag, key, value) : json_null()}
#define FIELD_PAIR(...)   FIELD_PAIR_IF(__VA_ARGS__, true, )
#define FIELD_UNWRAP(...) __VA_ARGS__

/* The preprocessor has no loops, so each number of pairs has a macro. */
#define FIELD_PAIRS(tag, ...) FIELD_PAIRS_N(__VA_ARGS__, 12, 11, 10, 9, 8, 7, 6, 5, 4, 3, 2, 1, )(tag, __VA_ARGS__)
#define FIELD_PAIRS_N(a, b, c, d, e, f, g, h, i, j, k, l, n, ...) FIELD_PAIRS_##n
#define FIELD_PAIRS_1(tag, pair)       FIELD_PAIR(tag, FIELD_UNWRAP pair)
#define FIELD_PAIRS_2(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_1(tag, __VA_ARGS__)
#define FIELD_PAIRS_3(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_2(tag, __VA_ARGS__)
#define FIELD_PAIRS_4(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_3(tag, __VA_ARGS__)
#define FIELD_PAIRS_5(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_4(tag, __VA_ARGS__)
#define FIELD_PAIRS_6(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_5(tag, __VA_ARGS__)
#define FIELD_PAIRS_7(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_6(tag, __VA_ARGS__)
#define FIELD_PAIRS_8(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_7(tag, __VA_ARGS__)
#define FIELD_PAIRS_9(tag, pair, ...)  FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_8(tag, __VA_ARGS__)
#define FIELD_PAIRS_10(tag, pair, ...) FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_9(tag, __VA_ARGS__)
#define FIELD_PAIRS_11(tag, pair, ...) FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_10(tag, __VA_ARGS__)
#define FIELD_PAIRS_12(tag, pair, ...) FIELD_PAIRS_1(tag, pair), FIELD_PAIRS_11(tag, __VA_ARGS__)
/* clang-format on */

/* --- requests and events --- */

/* clang-format off */
#define KEY(type, name) MEMBER_OF_##type name;
#define REQUEST(tag, names, fields) struct tag { const char *cmd, *line, *call; int64_t timeout_ms; fields };
/* clang-format on */
#include "launcher/protocol/request_rows.h"
#undef KEY
#undef REQUEST

/* The further fields of an event that `postmortem` has derived from logs. */
struct inferred_event {
    const char *inferred, *brief; /* the conclusion as a sentence, and in a few words */
    const char *finding, *unknown, *doubt;
    json_t *lines, *advice;
    int64_t client; /* the number of the client that it is about */

    /* An outage, or a finding that lasts. */
    int64_t outage, until, leader_before, leader, assumed_timeout_us;
    bool certain, guess, lacks_lines, may_be_shorter, may_be_longer, may_begin_earlier;
    json_t *leader_lines;

    /* The end of a session. */
    const char *blame, *cause, *text;

    /* A finding. */
    bool was_leader;
    const char *detail;
    int64_t lasted_us;

    /* These have the same meaning as in the events of a running cluster. */
    struct hex session;
    const char *state, *verb;
    int64_t epoch, timeout, unavailable_us;
};

/* --- the supervisor's answer to a request --- */

/* A line that reports what the request still waits for. */
struct progress_line {
    const char *waiting;
    int64_t since_us;
    bool awaits_owner; /* the request is dropped if the command exits now */
};

/* The last line. docs/reference/json.md describes the fields that users see. */
struct result_line {
    const char *end, *error, *outcome, *note;
    const char *notice; /* of the first start of a cluster */
    int64_t exit, took_us, unavailable_us, notice_ms;
    int64_t leader, voters, joined;
    json_t *targets, *servers;
    json_t *cluster; /* the status */
    json_t *lost_writes; /* the losses during the command, as in the status */
    json_t *error_lines; /* `error` as several lines, for a terminal */
    json_t *commands;  /* those that `error` suggests (advice.h) */
    int64_t unwritten; /* after `flush`: the number of events that the event log lacks */
    const char *write_error;
    bool undisturbed;
    bool is_stopping; /* after `flush`: the cluster is stopping */
    json_t *reported; /* after `usage`: the ids of the servers that have written their reports */
    int64_t judged_us;    /* after `flush` and `heal --armed`: the time of the previous `heal --armed`, or 0 */
    json_t *deferred;     /* after the same: the earlier periods that need a verdict (struct fault_period) */
    json_t *endings;      /* after `flush`: the faults whose --for has not ended (struct status_ending) */
    int64_t test_began_us; /* after `usage`: the start of the current test on a shared ensemble, or 0 */
    json_t *checking;     /* after `certificate revoked`: the ids of the servers that check revocation */
    json_t *recovered;    /* after `up`: the ids of the servers that it has started with existing data */
    struct hex recovered_zxid; /* the highest zxid of these data */
    json_t *services;          /* after `services` and `end-services`: struct status_service */
    json_t *service_ids;       /* the services that a command has changed, or whose test has ended */
    json_t *steps;        /* of a rolling restart */
    json_t *sessions;     /* of the one client that the fault follows */
    int64_t dropped, expired; /* the numbers of connections and sessions */
};

/* An element of the field `servers` of the last line. */
struct result_server {
    int64_t id;
    const char *role, *state;
    bool has_lost_writes;
};

#endif
