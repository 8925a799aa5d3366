/* Events, as lines of JSON contain them. They come from servers, from the supervisor or from the event log. Pure. */
#ifndef LAUNCHER_EVENT_LINE_H
#define LAUNCHER_EVENT_LINE_H

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

#include "control/trace_event.h"
#include "launcher/system/server_id.h"

/* An event whose most used fields are parsed once, when its line is received. */
struct event_line {
    enum trace_kind kind; /* TRACE_KINDS: not an event, or a kind that only a later version knows */
    int64_t at_us, sid;   /* sid: id of the server; NO_SERVER: the whole ensemble */
    size_t run;           /* index of the run in the event log; only for recorded events */
    json_t *line;         /* all fields */
};

/* Parses a line. The result borrows it. */
struct event_line event_line_of(const json_t *line);

/* Read and write the server of an event. In JSON and in the event log, `sid` is 0 for the whole ensemble. The events
 * of zoo0 therefore have the additional field `of_server`. */
int64_t event_sid(const json_t *line);
void event_set_sid(json_t *line, int64_t sid);
/* Returns the number that `sid` has in JSON and in the event log. */
int64_t sid_as_written(int64_t sid);

/* Return a field of any JSON object, for a key that is computed or belongs to another program. FIELD() of fields.h
 * checks the key. A number may be an integer or a string such as "0x100000002". A missing text is "". */
int64_t field_number(const json_t *object, const char *key, int64_t missing);
int64_t field_number_or_zero(const json_t *object, const char *key);
const char *field_string(const json_t *object, const char *key);
const char *field_string_or(const json_t *object, const char *key, const char *missing);
bool field_flag(const json_t *object, const char *key);

/* Returns true if the array contains the number. */
bool numbers_contain(const json_t *array, int64_t number);
/* Returns a command line argument or a path as a JSON string; a new reference. Bytes that are not valid UTF-8 are
 * escaped: "caf\xe9". */
json_t *word_json(const char *text);
/* Returns a text in hexadecimal, as control messages contain paths and names; a new reference. */
json_t *text_hex_json(const char *text);

#endif
