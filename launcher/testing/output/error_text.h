/* Finds the error that ended a command in the command's output, and whether the ZooKeeper client has reported a lost
 * connection by it. Pure. */
#ifndef LAUNCHER_ERROR_TEXT_H
#define LAUNCHER_ERROR_TEXT_H

#include <stdbool.h>

#include "base/slice.h"

struct error_text {
    struct slice headline; /* the line that says most, without the name of the thread; it points into the output */
    struct slice trace;    /* all lines of the error, with its causes and its stack trace; the same */
    /* The client's error for a lost connection or an expired session (client_error.h), if that is the type of the error
     * or of one of its explicit causes. Otherwise NULL. */
    const char *reported;
    struct slice doubtful; /* the place of an earlier message of a failed Go test, "a_test.go:9"; it may be a failure */
    bool is_exception;     /* otherwise it is a guess from the last lines */
    bool is_count;         /* that guess only counts the failed tests */
    bool is_crash;         /* it has a type, which is neither an assertion nor a timeout */
    bool in_handler;       /* it was raised while the client's error was being handled */
    bool ends_main;        /* nothing has caught the exception in the main thread */
};

/* Reads the last exception in a plain output (capture_plain()) with its causes, or the last lines if there is none. Log
 * lines do not count, because clients log each reconnect. Knows the exceptions of Python, Java, JavaScript, C#, Ruby,
 * Go and Rust. Of several failed tests, the first one applies (error_runners.c). In a group of exceptions, each one
 * must be an error that the client has reported. */
struct error_text error_text_find(struct slice output);

/* The places of a stack trace in an output. Both point to the beginning of a line. */
struct trace_place {
    const uint8_t *first; /* NULL if the output has no stack trace */
    const uint8_t *cause; /* the exception of Python, or the last cause in another language; otherwise `first` */
};

/* Finds the last stack trace, even if the program has logged it and has continued. */
struct trace_place error_text_last_trace(struct slice output);

#endif
