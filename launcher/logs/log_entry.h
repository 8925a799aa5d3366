/* The parts that the entries of all logs have, whatever their message is: a level, and an exception with its stack
 * trace. Any prefix may precede them. Pure. */
#ifndef LAUNCHER_LOG_ENTRY_H
#define LAUNCHER_LOG_ENTRY_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* In the order of severity. LEVEL_INFO includes DEBUG and TRACE. */
enum line_level { LEVEL_NONE, LEVEL_INFO, LEVEL_WARNING, LEVEL_ERROR, LEVEL_FATAL };

/* The meaning of an exception or of an error of the system. */
enum line_failure {
    FAILURE_NONE,
    /* connections */
    FAILURE_TIMEOUT,
    FAILURE_SESSION_TIMEOUT,
    FAILURE_CLOSED,
    FAILURE_RESET,
    FAILURE_REFUSED,
    FAILURE_NO_ROUTE,
    FAILURE_UNKNOWN_HOST,
    /* resources */
    FAILURE_NO_SPACE,
    FAILURE_NO_MEMORY,
    FAILURE_NO_FILES,
    FAILURE_DEVICE,
    /* the start of a server */
    FAILURE_PORT_IN_USE,
    FAILURE_FOREIGN_ADDRESS,
    FAILURE_ADMIN_SERVER,
    FAILURE_PERMISSION,
    FAILURE_BIND, /* one of the above, in another language */
    FAILURE_MYID,
    FAILURE_NO_SNAPSHOT,
    FAILURE_CHECKSUM,
    FAILURE_EPOCH_FILE,
    /* a leader */
    FAILURE_ROLLOVER,
    /* the wording of a message sets these */
    FAILURE_NO_TIME,
    FAILURE_DATABASE,
    FAILURE_LISTENER,
    FAILURE_OLD_EPHEMERAL,
    FAILURE_WATCHER,
    FAILURE_OTHER,
    FAILURES
};

/* Returns the level of a line, and sets *message to the text after it, or to the whole line if it has no level. */
enum line_level line_level_in(struct slice line, struct slice *message);
/* Returns "warning", "error", ... */
const char *line_level_name(enum line_level level);

/* Returns the first name of a class with its package, such as "o.e.j.s.Server", or an empty text. */
struct slice logger_in(struct slice layout);

/* Returns a line from the class of an exception on, or an empty text if the line names none. */
struct slice exception_in(struct slice line);
/* Returns true for a line such as "at org.apache.Class.method(Class.java:12)". */
bool is_stack_frame(struct slice line);

/* Returns FAILURE_NONE if the text has none of the known wordings. */
enum line_failure failure_in(struct slice text);
/* Returns "timeout", "connection closed", ... */
const char *line_failure_text(enum line_failure failure);
/* Returns true if the machine could not provide memory, files or a disk. */
bool failure_is_of_resource(enum line_failure failure);

/* Returns the first occurrence of a string in a text, or NULL. */
const uint8_t *slice_find(struct slice text, const char *part);

/* Returns a text from a position on; an empty one if the text is shorter. */
static inline struct slice slice_from(struct slice s, int32_t at)
{
    return at < s.len ? slice_of(s.p + at, (size_t)(s.len - at)) : SLICE_OF("");
}

static inline struct slice slice_head(struct slice s, int32_t most)
{
    return (struct slice){s.p, s.len < most ? s.len : most};
}

static inline bool slice_begins(struct slice s, const char *prefix)
{
    return s.len >= (int32_t)strlen(prefix) && memcmp(s.p, prefix, strlen(prefix)) == 0;
}

#endif
