/* Recognises exceptions in the output of commands. */
#include "launcher/testing/output/error_text.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/testing/output/error_private.h"

/* --- lines --- */

static struct text_lines split(struct slice text)
{
    struct text_lines l = {0};
    size_t cap = 0;
    while (text.len > 0) {
        const uint8_t *end = memchr(text.p, '\n', (size_t)text.len);
        size_t len = end ? (size_t)(end - text.p) : (size_t)text.len;
        if (l.n == cap) l.line = xrealloc(l.line, (cap = cap ? 2 * cap : 64) * sizeof *l.line);
        l.line[l.n++] = slice_of(text.p, len);
        size_t used = len + (end != NULL);
        text = slice_of(text.p + used, (size_t)text.len - used);
    }
    return l;
}

/* Lines that tools print after the error. */
static bool is_noise(struct slice line)
{
    static const char *const all[] = {"exit status", "FAIL\t",    "FAILED (", "--- FAIL", "note: run with", "make: ",
                                      "make[",       "Node.js v", "------",   "======",   "npm ",           NULL};
    bool is_result = slice_equal(trimmed(line), SLICE_OF("FAIL")) || (starts(line, "Ran ") && has(line, " test"));
    return trimmed(line).len <= 0 || is_result || starts_any(line, all);
}

/* Returns true if the command has printed something of its own from this line on. */
static bool continues(const struct text_lines *l, size_t from)
{
    while (from < l->n && (is_noise(l->line[from]) || line_is_log(l->line[from]))) from++;
    return from < l->n;
}

/* --- Python --- */

/* Returns true if one of these lines links the exception above to the one below. */
static bool is_chained(const struct text_lines *l, size_t from, size_t to)
{
    for (size_t i = from; i < to; i++)
        if (line_is_link(l->line[i])) return true;
    return false;
}

/* Returns true if the traceback that begins with this line is one of the main thread. */
static bool is_of_main(const struct text_lines *l, size_t at)
{
    return at + 1 < l->n && (has(l->line[at + 1], "in <module>") || has(l->line[at + 1], "runpy"));
}

/* Returns the lines without the errors of other threads and tasks that follow the exception of the main thread. */
static struct text_lines until_main_ends(const struct text_lines *l)
{
    static const char *const others[] = {"Exception in thread ", "Exception ignored ", "Task exception was never ",
                                         "Future exception was never ", NULL};
    size_t end = l->n;
    for (size_t i = l->n; i-- > 0;) {
        if (starts_any(l->line[i], others)) end = i;
        if (has(l->line[i], PYTHON_TRACEBACK) && is_of_main(l, i)) return (struct text_lines){l->line, end};
    }
    return *l;
}

static bool find_python(const struct text_lines *all, struct error_text *e)
{
    const struct text_lines lines = until_main_ends(all), *l = &lines;
    size_t last = l->n, first, end, message = l->n;
    while (last > 0 && !has(l->line[last - 1], PYTHON_TRACEBACK)) last--;
    if (last == 0) return false;
    first = --last;
    for (size_t i = last; i-- > 0;) {
        if (!has(l->line[i], PYTHON_TRACEBACK)) continue;
        if (!is_chained(l, i, first)) break;
        first = i;
    }
    struct reading r = {0};
    for (end = first; end < l->n; end++) {
        struct slice line = l->line[end];
        if (end > message && (line.len == 0 || line_is_log(line))) break;
        if (end <= message) reading_take_python_line(&r, line, true);
        if (line_names_exception(line) && end > last && end < message) message = end;
    }
    bool is_logged = first > 0 && line_is_log(l->line[first - 1]);
    bool of_main = is_of_main(l, last);
    *e = r.e;
    e->trace = span(l, first, end);
    if (!e->reported) e->reported = error_of_aiozk(e);
    e->ends_main = of_main && !is_logged && !continues(l, end);
    /* The program has printed the client's error, and has failed later for another reason. */
    return of_main || !e->reported || !continues(l, message + 1);
}

/* --- Java, JavaScript, C#, Ruby --- */

/* Returns true for the first line of an exception: "java.io.IOException: ...", "TypeError [CODE]: ...". */
static bool is_header(struct slice line)
{
    struct slice word = trimmed(line);
    int32_t len = 0;
    while (len < word.len && word.p[len] != ':' && word.p[len] != ' ') len++;
    word.len = len;
    return line_is_cause(line) || has(word, "Error") || has(word, "Exception");
}

/* Returns the first line of the message that ends with this line. A message can have empty lines. */
static size_t message_begin(const struct text_lines *l, size_t last)
{
    enum { LINES_MOST = 60 };
    size_t header = l->n;
    for (size_t i = last + 1; i-- > 0 && last - i < LINES_MOST;) {
        struct slice line = l->line[i];
        if (line_is_frame(line) || (i < last && line_is_log(line)) || (header < l->n && trimmed(line).len <= 0)) break;
        if (i < last && starts(trimmed(line), "^")) break; /* Node.js quotes the source code above this mark */
        if (is_header(line)) header = i;
        if (line_is_cause(line) || starts(line, JAVA_THREAD)) break;
    }
    return header < l->n ? header : last;
}

/* Returns the first line of the exception to which this frame belongs. */
static size_t stack_begin(const struct text_lines *l, size_t at)
{
    for (;;) {
        while (at > 0 && line_is_frame(l->line[at])) at--;
        at = message_begin(l, at);
        if (at == 0 || !line_is_cause(l->line[at])) return at;
        at--;
    }
}

/* Returns the line behind the last frame of the main thread's exception, or else of the output; 0 if there is none. */
static size_t stack_end(const struct text_lines *l)
{
    size_t of_main = l->n, end = l->n;
    while (of_main > 0 && !starts(l->line[of_main - 1], JAVA_MAIN_THREAD)) of_main--;
    for (size_t i = of_main + 1; of_main > 0 && i < end; i++) {
        bool behind_frames = line_is_frame(l->line[i - 1]) && !line_is_frame(l->line[i]);
        if (behind_frames && !line_is_cause(l->line[i])) end = i;
    }
    while (end > 0 && !line_is_frame(l->line[end - 1])) end--;
    return end;
}

static struct error_text read_stack(const struct text_lines *l, size_t begin, size_t end)
{
    struct reading r = {0};
    for (size_t i = begin; i < end; i++)
        if (!line_is_frame(l->line[i])) reading_take_line(&r, l->line[i], true);
    r.e.trace = span(l, begin, end);
    return r.e;
}

/* Replaces the client's error by an assertion that has failed without it: in another thread, or in another test of a
 * runner whose report is unknown. */
static void prefer_assertion(const struct text_lines *l, struct error_text *e)
{
    for (size_t begin = 0; begin < l->n && e->reported; begin++) {
        if (!has(line_type(l->line[begin]), "Assert") || !is_header(l->line[begin])) continue;
        size_t end = begin + 1;
        while (end < l->n && !line_is_frame(l->line[end]) && !is_header(l->line[end])) end++;
        if (end == l->n || !line_is_frame(l->line[end]) || line_is_cause(l->line[begin])) continue;
        while (end < l->n && (line_is_frame(l->line[end]) || line_is_cause(l->line[end]))) end++;
        struct error_text assertion = read_stack(l, begin, end);
        assertion.ends_main = e->ends_main;
        if (!assertion.reported) *e = assertion;
        begin = end - 1;
    }
}

static bool find_stack(const struct text_lines *l, struct error_text *e)
{
    size_t end = stack_end(l);
    if (end == 0) return false;
    size_t begin = stack_begin(l, end - 1);
    /* Node.js prints the fields of an error behind the stack. */
    while (end < l->n && (starts(l->line[end], "  ") || starts(l->line[end], "}"))) end++;
    bool ends_main = starts(l->line[begin], JAVA_MAIN_THREAD);
    bool is_logged = line_is_log(l->line[begin]) || (begin > 0 && line_is_log(l->line[begin - 1]));
    if (is_logged && !ends_main && continues(l, end)) return false;
    *e = read_stack(l, begin, end);
    e->ends_main = ends_main;
    prefer_assertion(l, e);
    return true;
}

/* --- Go --- */

static bool find_go_panic(const struct text_lines *l, struct error_text *e)
{
    size_t begin = l->n;
    while (begin > 0 && !starts(l->line[begin - 1], "panic: ")) begin--;
    if (begin-- == 0) return false;
    struct reading r = {0};
    for (size_t i = begin; i < l->n && !starts(l->line[i], "goroutine "); i++) reading_take_line(&r, l->line[i], true);
    *e = r.e;
    e->trace = span(l, begin, l->n);
    return true;
}

/* --- other outputs --- */

/* Returns true for the lines that kazoo and go-zookeeper log by default. They look like messages of the program. */
static bool is_client_log(struct slice line)
{
    static const char *const parts[] = {
        "Connection dropped: ", "Connection time-out: ",    "Transition to CONNECTING",   "Session has expired",
        " loop terminated: ",   " authentication failed: ", " failed to connect to 127.", " connected to 127.",
        " authenticated: id=",  " re-submitting `",         " to set previous watches"};
    for (size_t i = 0; i < sizeof parts / sizeof *parts; i++)
        if (has(line, parts[i])) return true;
    return false;
}

/* Returns true for a summary such as "Total tests run: 3, Failures: 1, Skips: 0". */
static bool is_count_of_tests(struct slice line)
{
    return (has(line, "ests run: ") || has(line, " passed, ")) && (has(line, "Failures: ") || has(line, " failed"));
}

/* Only the last line can be the client's error: the command may have survived an earlier one. */
static bool find_last_lines(const struct text_lines *l, struct error_text *e)
{
    enum { LINES = 3 };
    size_t seen = 0;
    struct reading r = {0};
    for (size_t i = l->n; i-- > 0 && seen < LINES;) {
        struct slice line = l->line[i], above = i > 0 ? l->line[i - 1] : SLICE_NULL;
        bool of_stack = line_is_frame(line) || (starts(above, "  ") && !starts(line, " "));
        if (seen > 0 && of_stack) break; /* an exception that the command has survived */
        if (is_noise(line) || is_client_log(line) || (seen > 0 && line_is_log(line))) continue;
        if (seen++ == 0) reading_take_line(&r, line, true);
        r.e.trace = span(l, i, l->n);
    }
    *e = r.e;
    e->is_count = is_count_of_tests(e->headline);
    return seen > 0;
}

struct error_text error_text_find(struct slice output)
{
    static bool (*const finders[])(const struct text_lines *, struct error_text *) = {find_python, find_go_panic,
                                                                                      find_stack, find_last_lines};
    struct error_text e = {.headline = SLICE_NULL};
    struct text_lines l = split(output);
    bool found = runners_find_error(&l, &e);
    if (found && e.reported) find_go_panic(&l, &e); /* a later test has crashed */
    e.is_exception = found;
    for (size_t i = 0; i < sizeof finders / sizeof *finders && !found; i++) {
        e = (struct error_text){.headline = SLICE_NULL};
        found = finders[i](&l, &e);
        e.is_exception = finders[i] != find_last_lines;
    }
    free(l.line);
    return e;
}

/* --- the last stack trace --- */

/* Returns the last line for which a test is true, or l->n. */
static size_t find_last(const struct text_lines *l, bool (*test)(struct slice line))
{
    for (size_t i = l->n; i-- > 0;)
        if (test(l->line[i])) return i;
    return l->n;
}

/* Python, Go and Rust begin a stack trace with fixed words. */
static bool is_announcement(struct slice line)
{
    bool is_of_go = starts(line, "panic: ") || starts(line, "fatal error: ");
    bool is_of_rust = starts(line, "thread '") && has(line, " panicked at ");
    return is_of_go || is_of_rust || has(line, PYTHON_TRACEBACK);
}

/* Returns the first line after an announcement that is not part of its frames, or l->n. */
static size_t announced_end(const struct text_lines *l, size_t first)
{
    size_t at = first + 1;
    for (size_t i = at; i < l->n && i <= first + 2; i++)
        if (starts(l->line[i], "stack backtrace:")) at = i + 1;
    while (at < l->n && (starts(l->line[at], " ") || line_is_log(l->line[at]))) at++;
    return at;
}

struct trace_place error_text_last_trace(struct slice output)
{
    struct text_lines l = split(output);
    size_t first = find_last(&l, is_announcement), cause = first, frame = find_last(&l, line_is_frame);

    /* A line of source code in Python, and a frame of Rust, can look like a frame of Java. */
    size_t end = first < l.n ? announced_end(&l, first) : 0;
    if (frame < l.n && frame >= end) {
        first = cause = stack_begin(&l, frame);
        for (size_t i = first; i < frame; i++)
            if (starts(l.line[i], "Caused by: ")) cause = i;
    } else if (end < l.n && first < l.n && has(l.line[first], PYTHON_TRACEBACK)) {
        cause = end;
    }

    struct trace_place place = {0};
    if (first < l.n) place = (struct trace_place){l.line[first].p, l.line[cause].p};
    free(l.line);
    return place;
}
