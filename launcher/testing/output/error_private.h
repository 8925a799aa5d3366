/* The parts of error_text.h: the lines of an output, the reading of one error, and the reports of test runners. */
#ifndef LAUNCHER_ERROR_PRIVATE_H
#define LAUNCHER_ERROR_PRIVATE_H

#include <ctype.h>
#include <stddef.h>

#include "launcher/testing/output/error_text.h"

#define JAVA_THREAD      "Exception in thread \""
#define JAVA_MAIN_THREAD JAVA_THREAD "main\""
#define PYTHON_TRACEBACK "Traceback (most recent call last)"

/* --- text --- */

struct text_lines {
    struct slice *line;
    size_t n;
};

static inline bool starts(struct slice s, const char *with)
{
    size_t len = strlen(with);
    return s.len >= 0 && (size_t)s.len >= len && memcmp(s.p, with, len) == 0;
}

static inline bool has(struct slice s, const char *what)
{
    size_t len = strlen(what);
    for (int32_t i = 0; i >= 0 && (size_t)i + len <= (size_t)(s.len > 0 ? s.len : 0); i++)
        if (s.p[i] == (uint8_t)*what && memcmp(s.p + i, what, len) == 0) return true;
    return false;
}

static inline struct slice trimmed(struct slice s)
{
    while (s.len > 0 && isspace(*s.p)) s = slice_of(s.p + 1, (size_t)s.len - 1);
    while (s.len > 0 && isspace(s.p[s.len - 1])) s.len--;
    return s;
}

static inline bool starts_any(struct slice line, const char *const *words)
{
    while (*words && !starts(trimmed(line), *words)) words++;
    return *words != NULL;
}

static inline struct slice behind(struct slice line, size_t n)
{
    return n > 0 ? slice_of(line.p + n, (size_t)line.len - n) : line;
}

/* Returns the lines from `from` up to, but without, `to`. */
static inline struct slice span(const struct text_lines *l, size_t from, size_t to)
{
    return slice_of(l->line[from].p, (size_t)(l->line[to - 1].p + l->line[to - 1].len - l->line[from].p));
}

/* --- one line (error_reading.c) --- */

/* Returns true for "2026-12-22 17:19:10,123 INFO ..." and "WARNING:kazoo.client:...". */
bool line_is_log(struct slice line);
/* Returns true for a frame of Java, JavaScript, C# ("   at f()") or Ruby ("\tfrom file:1"). */
bool line_is_frame(struct slice line);
/* Returns true if a line begins a cause or a suppressed exception, in any language except Python. */
bool line_is_cause(struct slice line);
/* Returns true for the sentence that Python prints between two chained exceptions. */
bool line_is_link(struct slice line);
/* Returns true if a line begins with the name of a class, alone or before a colon. Another thread can print a log line
 * in the middle of a traceback, and even in the middle of a line. */
bool line_names_exception(struct slice line);
/* Returns the name with which a line begins, if it can be the type of an exception; otherwise an empty slice. */
struct slice line_type(struct slice line);

/* --- one error with its causes (error_reading.c) --- */

/* The state while the lines of an error are read. */
struct reading {
    struct error_text e;
    bool in_message;    /* the next lines continue the message of an exception with a type, so they excuse nothing */
    bool in_suppressed; /* Java: the next indented causes belong to a suppressed exception */
    /* Python. */
    bool awaits_type;                                  /* the next line without an indentation names an exception */
    enum { LINK_NONE, LINK_CAUSE, LINK_CONTEXT } link; /* between the last exception and the next one */
    bool is_check;                                     /* the last exception is a failed assertion */
    bool is_final;                                     /* later exceptions do not change the result */
};

/* Reads a line of an error in any language except Python. is_headline: the line can be the headline. */
void reading_take_line(struct reading *r, struct slice line, bool is_headline);
/* Reads the line that names an exception of Python. Its cause comes before it. "During handling of the above exception"
 * names no cause (PEP 3134): the handler has failed. Of unrelated exceptions, the first without an excuse counts. */
void reading_take_python_exception(struct reading *r, struct slice line);
/* Reads a line of Python's report of an error. */
void reading_take_python_line(struct reading *r, struct slice line, bool is_headline);
/* Returns the report of aiozk in an error, or NULL. aiozk repeats a request until the connection is back, and
 * passes on a timeout or the error of its socket. */
const char *error_of_aiozk(const struct error_text *e);

/* --- several errors (error_runners.c) --- */

/* Finds the error of the first failed test, or of a group of exceptions. Returns false if there is no such report. */
bool runners_find_error(const struct text_lines *l, struct error_text *e);

#endif
