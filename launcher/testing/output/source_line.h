/* Finds the line of the user's own code in the stack traces of a command. */
#ifndef LAUNCHER_SOURCE_LINE_H
#define LAUNCHER_SOURCE_LINE_H

#include <stdbool.h>
#include <stddef.h>

#include "base/slice.h"

struct source_line {
    struct slice file; /* as the trace names it; it points into the output */
    long number;       /* from 1 */
};

/* Finds the innermost frame that belongs to no library and no runtime, in the last stack trace that has such a frame.
 * Reads the traces of Python, pytest, Java, Node.js, Go and Rust. Returns false if there is none. Pure. */
bool source_line_find(struct source_line *found, struct slice output);
/* The same, and stores the next outer frame of the user's code; its number is 0 if there is none. */
bool source_line_find_call(struct source_line *found, struct source_line *caller, struct slice output);
/* Returns the number of frames of the user's code in an error and its causes. A frame that repeats the previous one is
 * left out. An installed Python package that the user's code calls is included, unless it is a ZooKeeper client. */
size_t source_line_count(struct slice trace);

/* Returns the text of the line without its indentation, which the caller frees. Returns NULL unless the file is a
 * regular one in or below the current folder, because a report must not contain other files. */
char *source_line_read(const struct source_line *l);
/* Returns the name of the file, relative to the current folder if it is below it. The caller frees it. */
char *source_line_name(const struct source_line *l);

#endif
