/* Reads the reports of test runners. The first failed test decides, because later tests may fail on the znodes that it
 * has left. The client's error in a later test therefore excuses nothing, and a later failure proves nothing. */
#include "base/map.h"
#include "launcher/testing/output/error_private.h"
#include "launcher/testing/output/test_output.h"

/* --- the roles of lines --- */

/* The part of a line in the report of an error. */
enum line_role { LINE_OTHER, LINE_BEGINS, LINE_MESSAGE, LINE_BEGINS_MESSAGE, LINE_ENDS };

/* Each of these functions returns the role of a line, and removes what is no part of a message. */
typedef enum line_role role_fn(struct slice *line);

/* Each member of a group of Python has a title "+---- 1 ----", and its lines start with "| ". */
static enum line_role role_in_group(struct slice *line)
{
    *line = trimmed(*line);
    if (starts(*line, "+-")) return has(*line, "- ") ? LINE_BEGINS : LINE_ENDS;
    if (!starts(*line, "| ") || starts(*line, "|  ") || has(*line, "sub-exception")) return LINE_OTHER;
    *line = behind(*line, 2);
    return LINE_MESSAGE;
}

/* Each test has a title with a bullet. The source code around the error has a bar in each line. */
static enum line_role role_in_jest(struct slice *line)
{
    struct slice s = trimmed(*line);
    if (starts(s, "● Console") || starts(s, "Test Suites:")) return LINE_ENDS;
    if (starts(s, "● ")) return LINE_BEGINS;
    bool is_source = starts(s, "|") || (has(s, " |") && (starts(s, "> ") || isdigit(*s.p)));
    return is_source || line_is_frame(*line) ? LINE_OTHER : LINE_MESSAGE;
}

/* The test runner of Node.js prints the error in YAML below "not ok". */
static enum line_role role_in_tap(struct slice *line)
{
    static const char *const others[] = {"---", "duration_ms:", "type:", "location:", "failureType:", "error: |", NULL};
    static const char *const ends[] = {"stack:", "...", "failureType: 'subtestsFailed'", "exitCode:", "ok ", "#",
                                       "1..",    NULL};
    if (starts(trimmed(*line), "not ok ")) return LINE_BEGINS;
    return starts_any(*line, ends) ? LINE_ENDS : starts_any(*line, others) ? LINE_OTHER : LINE_MESSAGE;
}

/* A panic has its message in the same line or in the next ones. A test or a program may also return an error. */
static enum line_role role_in_rust(struct slice *line)
{
    static const char *const ends[] = {
        "stack backtrace:", "Stack backtrace:", "note: ", "failures:", "test ", "---- ", NULL};
    if (has(*line, "Any { .. }")) return LINE_ENDS; /* it only passes on the panic of another thread */
    if (starts(*line, "thread '") && has(*line, " panicked at "))
        return has(*line, " at '") ? LINE_BEGINS_MESSAGE : LINE_BEGINS;
    if (starts(*line, "Error: ")) return LINE_BEGINS_MESSAGE;
    return starts_any(*line, ends) || line_is_log(*line) ? LINE_ENDS : LINE_MESSAGE;
}

/* Returns true for "2) name", with any indentation. */
static bool is_numbered(struct slice line)
{
    struct slice s = trimmed(line);
    int32_t digits = 0;
    while (digits < s.len && isdigit(s.p[digits])) digits++;
    return digits > 0 && starts(behind(s, (size_t)digits), ") ");
}

static bool is_exception(struct slice line)
{
    return has(line_type(line), "Error") || has(line_type(line), "Exception");
}

/* The runners of the JVM print a title, and below it the exception with its stack trace. */
static enum line_role role_below_title(struct slice line, bool is_title)
{
    return is_title ? LINE_BEGINS : line_is_frame(line) ? LINE_OTHER : line_is_log(line) ? LINE_ENDS : LINE_MESSAGE;
}

static enum line_role role_in_surefire(struct slice *line)
{
    bool is_title = has(*line, "<<< FAILURE!") || has(*line, "<<< ERROR!");
    return !is_title && starts(*line, "[") ? LINE_ENDS : role_below_title(*line, is_title);
}

static enum line_role role_in_junit4(struct slice *line)
{
    return role_below_title(*line, is_numbered(*line));
}

static enum line_role role_in_testng(struct slice *line)
{
    return role_below_title(*line, starts(*line, "FAILED: ") || starts(*line, "FAILED CONFIGURATION: "));
}

/* By default, Gradle prints only the types of an exception and its causes. They are indented. */
static enum line_role role_in_gradle(struct slice *line)
{
    if (has(*line, " > ") && has(*line, " FAILED")) return LINE_BEGINS;
    return isspace(*line->p) ? role_below_title(*line, false) : LINE_ENDS;
}

/* The frames of the console launcher of JUnit 5 have no mark. */
static enum line_role role_in_junit5(struct slice *line)
{
    if (!starts(trimmed(*line), "=> ")) return line_is_cause(*line) ? LINE_MESSAGE : LINE_OTHER;
    *line = behind(trimmed(*line), 3);
    return LINE_BEGINS_MESSAGE;
}

/* A title has one line for each level of its suite, so only the lines of exceptions are read. */
static enum line_role role_in_mocha(struct slice *line)
{
    return is_numbered(*line) ? LINE_BEGINS : is_exception(*line) ? LINE_MESSAGE : LINE_OTHER;
}

/* The test runner of Node.js, with its reporter "spec". */
static enum line_role role_in_node(struct slice *line)
{
    return starts(*line, "✖ ") ? LINE_BEGINS : is_exception(*line) ? LINE_MESSAGE : LINE_OTHER;
}

static enum line_role role_in_vitest(struct slice *line)
{
    bool is_title =
        starts(*line, " FAIL ") || has(*line, "⎯ Unhandled Rejection") || has(*line, "⎯ Uncaught Exception");
    return is_title ? LINE_BEGINS : is_exception(*line) ? LINE_MESSAGE : LINE_OTHER;
}

/* "Failure/Error:" quotes the source code. The values of a failed expectation must excuse nothing. */
static enum line_role role_in_rspec(struct slice *line)
{
    static const char *const others[] = {"Failure/Error:", "# ", NULL};
    if (is_numbered(*line)) return LINE_BEGINS;
    if (!isspace(*line->p) || starts(trimmed(*line), "got: ")) return LINE_ENDS;
    return starts_any(*line, others) ? LINE_OTHER : LINE_MESSAGE;
}

/* The name of a test, "Class#test_name", has its own line. */
static enum line_role role_in_minitest(struct slice *line)
{
    if (is_numbered(*line)) return has(*line, ") Skipped") ? LINE_ENDS : LINE_BEGINS;
    return has(*line, "#test_")                               ? LINE_OTHER
           : isspace(*line->p) || has(*line, " assertions, ") ? LINE_ENDS
                                                              : LINE_MESSAGE;
}

/* With --tb=line or --tb=no, pytest prints only "FAILED name - error". */
static enum line_role role_in_pytest_summary(struct slice *line)
{
    struct slice s = *line;
    if (!starts(s, "FAILED ") && !starts(s, "ERROR ")) return LINE_ENDS;
    while (s.len > 0 && !starts(s, " - ")) s = behind(s, 1);
    if (s.len > 0) *line = behind(s, 3);
    return LINE_BEGINS_MESSAGE;
}

static void take_python_exception(struct reading *r, struct slice line, bool is_headline)
{
    (void)is_headline;
    reading_take_python_exception(r, line);
}

/* --- reports that list their errors --- */

struct output_format {
    const char *mark;  /* a line of the output contains it */
    bool follows_mark; /* the errors come after that line */
    role_fn *role_of;
    void (*take)(struct reading *r, struct slice line, bool is_headline);
    bool is_unordered; /* the errors are not listed by their time, so each of them needs its own excuse */
};

static const struct output_format formats[] = {
    {"+-+------", false, role_in_group, reading_take_python_line, true},
    {"● ", false, role_in_jest, reading_take_line, false},
    {"TAP version", false, role_in_tap, reading_take_line, false},
    {" panicked at ", false, role_in_rust, reading_take_line, true},
    {"test result: FAILED", false, role_in_rust, reading_take_line, true},
    {"Stack backtrace:", false, role_in_rust, reading_take_line, true},
    {" <<< ", false, role_in_surefire, reading_take_line, false},
    {" 1 failure:", true, role_in_junit4, reading_take_line, false},
    {" failures:", true, role_in_junit4, reading_take_line, false},
    {"Failures (", true, role_in_junit5, reading_take_line, false},
    {"Total tests run: ", false, role_in_testng, reading_take_line, true},
    {"BUILD FAILED", false, role_in_gradle, reading_take_line, false},
    {" failing", true, role_in_mocha, reading_take_line, false},
    {"✖ failing tests:", true, role_in_node, reading_take_line, false},
    {"⎯ Failed Tests ", true, role_in_vitest, reading_take_line, false},
    {"Failed examples:", false, role_in_rspec, reading_take_line, false},
    {" runs/s, ", true, role_in_minitest, reading_take_line, false},
};

/* Returns true if a stack trace ends before this line. Later causes then belong to an exception in a log. */
static bool is_behind_stack(const struct text_lines *l, size_t at)
{
    struct slice line = l->line[at];
    return at > 0 && starts(l->line[at - 1], "\t") && line_is_frame(l->line[at - 1]) && !line_is_frame(line) &&
           !line_is_cause(line);
}

static enum line_role role_at(const struct text_lines *l, size_t at, role_fn *role_of, struct slice *line)
{
    if (at == l->n) return LINE_ENDS;
    *line = l->line[at];
    enum line_role role = trimmed(*line).len > 0 ? role_of(line) : LINE_OTHER;
    return (role == LINE_OTHER || role == LINE_MESSAGE) && is_behind_stack(l, at) ? LINE_ENDS : role;
}

static bool find_each(const struct text_lines *l, const struct output_format *format, struct error_text *e)
{
    struct reading one = {0};
    size_t mark = 0, begin = l->n; /* l->n: outside of an error */
    while (mark < l->n && !has(l->line[mark], format->mark)) mark++;
    if (mark == l->n) return false;
    for (size_t i = format->follows_mark ? mark + 1 : 0; i <= l->n; i++) {
        struct slice line = SLICE_NULL;
        enum line_role role = role_at(l, i, format->role_of, &line);
        bool ends = role != LINE_OTHER && role != LINE_MESSAGE;
        if (ends && one.e.headline.len > 0) {
            *e = one.e;
            e->trace = span(l, begin, i);
            if (!e->reported || !format->is_unordered) return true;
        }
        if (ends) {
            one = (struct reading){.awaits_type = true};
            begin = role == LINE_ENDS ? l->n : i;
        }
        if (begin < l->n && (role == LINE_MESSAGE || role == LINE_BEGINS_MESSAGE)) format->take(&one, line, true);
    }
    return e->headline.len > 0;
}

/* --- pytest, unittest and testtools --- */

/* Returns true for the title of a failed test: "____ test_name ____" of pytest, or "ERROR: test_name" of unittest. */
static bool is_python_title(const struct text_lines *l, size_t at)
{
    struct slice line = l->line[at];
    if (starts(line, "ERROR: ") || starts(line, "FAIL: ")) return at > 0 && starts(l->line[at - 1], "======");
    return starts(line, "_") && has(line, "_ ") && has(line, " _") && !starts(line, "_ _ ") &&
           trimmed(line).p[trimmed(line).len - 1] == '_';
}

/* Reads one failed test, and returns the line behind it. pytest marks an exception with "E   ". For testtools and
 * unittest, the report contains plain tracebacks. */
static size_t read_python_test(const struct text_lines *l, size_t at, struct reading *r)
{
    for (at++; at < l->n && !is_python_title(l, at); at++) {
        struct slice line = l->line[at];
        if (starts(line, "====") || (starts(line, "---") && (r->e.headline.len > 0 || has(line, " Captured ")))) break;
        if (!starts(line, "E   "))
            reading_take_python_line(r, line, true);
        else if (!starts(l->line[at - 1], "E"))
            reading_take_python_exception(r, behind(line, 4));
    }
    return at;
}

/* These runners list all errors before all failures, so `explore` stops them after the first failed test. The error of
 * a fixture applies only if there is no other one. */
static bool find_python_tests(const struct text_lines *l, struct error_text *e)
{
    for (size_t at = 0; at < l->n; at++) {
        if (!is_python_title(l, at)) continue;
        struct reading r = {0};
        size_t end = read_python_test(l, at, &r);
        if (r.e.headline.len <= 0) continue;
        r.e.trace = span(l, at, end);
        if (!r.e.reported) r.e.reported = error_of_aiozk(&r.e);
        bool is_of_fixture = test_output_origin(r.e.trace) == ORIGIN_FIXTURE;
        if (!is_of_fixture || e->headline.len <= 0) *e = r.e;
        if (!is_of_fixture && !e->reported) return true;
        at = end - 1;
    }
    return e->headline.len > 0;
}

/* --- go test --- */

/* Returns the key of the test to which the following messages belong, or `test` if this line names none. */
static uint64_t go_test_after(struct slice line, uint64_t test)
{
    static const char *const titles[] = {
        "=== RUN ", "=== CONT ", "=== NAME ", "--- FAIL: ", "--- PASS: ", "--- SKIP: ", NULL};
    for (const char *const *title = titles; *title; title++) {
        if (!starts(trimmed(line), *title)) continue;
        struct slice name = trimmed(behind(trimmed(line), strlen(*title)));
        const uint8_t *blank = memchr(name.p, ' ', (size_t)name.len);
        return hash_bytes(1, name.p, blank ? (size_t)(blank - name.p) : (size_t)name.len);
    }
    return test;
}

/* Returns "lock_test.go:31" of the first line of a message. */
static struct slice go_message_place(struct slice line)
{
    struct slice s = trimmed(line);
    size_t len = 0;
    while (len < (size_t)s.len && s.p[len] != ' ') len++;
    return slice_of(s.p, len - (len > 0 && s.p[len - 1] == ':'));
}

/* A message begins with "    lock_test.go:31: ", and its other lines are indented. Shared checks are in a file with any
 * name. testify lists further frames by their full paths. */
static bool begins_go_message(struct slice line)
{
    return starts(line, " ") && has(go_message_place(line), ".go:") && !starts(trimmed(line), "/");
}

static struct error_text read_go_message(const struct text_lines *l, size_t begin)
{
    static const char *const places[] = {"Error Trace:", "Test:", "/", NULL}; /* of testify */
    struct reading r = {0};
    size_t end = begin;
    do {
        struct slice s = trimmed(l->line[end]);
        if (s.len > 0 && !starts_any(s, places)) reading_take_line(&r, s, s.p[s.len - 1] != ':');
    } while (++end < l->n && starts(l->line[end], " ") && !begins_go_message(l->line[end]) &&
             !starts(trimmed(l->line[end]), "--- "));
    r.e.trace = span(l, begin, end);
    return r.e;
}

/* Go prints a log and a failure in the same way. The last message of a failed test counts, because t.Fatal() ends the
 * test. So does each failure of testify, which has its own form. Any other message is doubtful. A test continues
 * after testify's `assert`, so its messages after the client's error only show the consequences of that error. */
static bool find_go_tests(const struct text_lines *l, struct error_text *e)
{
    struct map failed = {0}, last = {0}; /* the line of a test's result, and of its last message */
    struct slice doubtful = SLICE_NULL;
    uint64_t test = 0;
    for (struct slice *line = l->line; line && line < l->line + l->n; line++) {
        test = go_test_after(*line, test);
        if (starts(trimmed(*line), "--- FAIL: ")) map_put(&failed, test, line);
        if (begins_go_message(*line)) map_put(&last, test, line);
    }
    for (size_t at = 0; at < l->n && e->headline.len <= 0; at++) {
        test = go_test_after(l->line[at], test);
        if (!begins_go_message(l->line[at]) || !map_get(&failed, test)) continue;
        struct error_text one = read_go_message(l, at);
        bool is_failure = map_get(&last, test) == &l->line[at] || has(one.trace, "Error Trace:");
        if (one.headline.len > 0 && is_failure)
            *e = one;
        else if (!one.reported)
            doubtful = go_message_place(l->line[at]);
    }
    e->doubtful = doubtful;
    map_free(&failed);
    map_free(&last);
    return e->headline.len > 0;
}

/* --- all runners --- */

/* A command may start several runners, so an excused error does not end the search. */
bool runners_find_error(const struct text_lines *l, struct error_text *e)
{
    static const struct output_format summary = {" short test summary info ", true, role_in_pytest_summary,
                                                 take_python_exception, true};
    struct error_text found = {.headline = SLICE_NULL};
    if ((find_python_tests(l, e) || find_each(l, &summary, e)) && !e->reported) return true;
    if (find_go_tests(l, &found)) *e = found;
    for (size_t i = 0; i < sizeof formats / sizeof *formats && (e->headline.len <= 0 || e->reported); i++) {
        found = (struct error_text){.headline = SLICE_NULL};
        if (find_each(l, &formats[i], &found)) *e = found;
    }
    return e->headline.len > 0;
}
