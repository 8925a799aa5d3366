/* Classifies the lines of an output, and reads one error with its causes. */
#include "launcher/testing/output/client_error.h"
#include "launcher/testing/output/error_private.h"

/* --- one line --- */

static struct slice without_thread(struct slice line)
{
    if (!starts(line, JAVA_THREAD)) return line;
    struct slice rest = behind(line, strlen(JAVA_THREAD));
    const uint8_t *quote = memchr(rest.p, '"', (size_t)rest.len);
    return quote ? trimmed(behind(rest, (size_t)(quote - rest.p) + 1)) : line;
}

bool line_is_log(struct slice line)
{
    static const char *const levels[] = {"DEBUG", "INFO", "WARN", "ERROR", "TRACE", "debug", "info", "warn", "error"};
    struct slice s = trimmed(line);
    int32_t digits = 0;
    if (s.len > 0 && (*s.p == '[' || *s.p == '(')) s = slice_of(s.p + 1, (size_t)s.len - 1);
    while (digits < s.len && digits < 8 && (isdigit(s.p[digits]) || (digits > 1 && strchr("-/:.", s.p[digits]))))
        digits++;
    if (digits == 8 || has(s, "] WARN ") || has(s, "] INFO ") || has(s, "] ERROR ") || has(s, "] DEBUG ")) return true;
    for (size_t i = 0; i < sizeof levels / sizeof *levels; i++) {
        size_t len = strlen(levels[i]);
        if (!starts(s, levels[i])) continue;
        if (starts(slice_of(s.p + len, (size_t)s.len - len), "ING")) len += 3;
        struct slice rest = slice_of(s.p + len, (size_t)s.len - len);
        return rest.len > 1 && strchr(":]", *rest.p) && !isspace(rest.p[1]);
    }
    return false;
}

bool line_is_frame(struct slice line)
{
    static const char *const words[] = {"at ", "from ", "... ", NULL};
    return line.len > 0 && isspace(*line.p) && starts_any(line, words);
}

bool line_is_cause(struct slice line)
{
    static const char *const words[] = {"Caused by: ", "Suppressed: ", "---> ", "[cause]: ", NULL};
    return starts_any(line, words);
}

bool line_is_link(struct slice line)
{
    return has(line, "The above exception was the direct cause") || has(line, "During handling of the above exception");
}

/* A class of Python can be named "my-app.f.<locals>.Error[int]". A call, and the marks below it, are no names. */
static bool is_of_name(uint8_t c)
{
    return !isspace(c) && !strchr(":()^~", c);
}

bool line_names_exception(struct slice line)
{
    int32_t len = 0;
    while (len < line.len && is_of_name(line.p[len])) len++;
    return len > 0 && (len == trimmed(line).len || line.p[len] == ':') && !line_is_log(line);
}

struct slice line_type(struct slice line)
{
    static const char *const prefixes[] = {"Caused by: ", "---> ", "[cause]: ", "=> ", "Unhandled exception. ", NULL};
    struct slice s = without_thread(trimmed(line));
    for (const char *const *p = prefixes; *p; p++)
        if (starts(s, *p)) s = behind(s, strlen(*p));
    int32_t len = 0;
    while (len < s.len && s.p[len] && (isalnum(s.p[len]) || strchr("._$+", s.p[len]))) len++;
    struct slice rest = behind(s, (size_t)len);
    bool ends = rest.len == 0 || starts(rest, ":") || starts(rest, " [") || starts(rest, " (") ||
                (starts(rest, " at ") && has(slice_of(s.p, (size_t)len), ".")); /* Gradle */
    return slice_of(s.p, ends ? (size_t)len : 0);
}

static bool is_assertion(struct slice type)
{
    return has(type, "Assert") || has(type, "Mismatch") || has(type, "Comparison") ||
           slice_equal(type, SLICE_OF("Failed"));
}

/* --- one error --- */

void reading_take_line(struct reading *r, struct slice line, bool is_headline)
{
    struct slice type = line_type(line);
    bool is_plain = slice_equal(type, SLICE_OF("Error")) || slice_equal(type, SLICE_OF("Exception"));
    bool is_typed = !is_plain && (has(type, "Error") || has(type, "Exception") || has(type, "Failure"));
    r->in_suppressed = starts(trimmed(line), "Suppressed: ") || (r->in_suppressed && !starts(line, "Caused by: "));
    if (r->in_suppressed) return;
    if (starts(trimmed(line), "[cause]: ")) r->in_message = false;
    bool of_cause = type.p != trimmed(line).p;
    const char *report = NULL;
    if (is_typed && (of_cause || !r->in_message))
        report = client_error_of_type(type);
    else if (!r->in_message)
        report = client_error_of_text(line);
    r->in_message |= is_typed;
    if (!r->e.reported) r->e.reported = report;
    if (!is_headline || r->e.headline.len > 0) return;
    r->e.headline = without_thread(trimmed(line));
    r->e.is_crash = (is_typed && !is_assertion(type) && !has(type, "Timeout")) || has(line, "panic: runtime error");
}

void reading_take_python_exception(struct reading *r, struct slice line)
{
    struct slice type = line_type(line);
    struct error_text before = r->e;
    bool is_first = before.headline.len <= 0;
    r->is_final |= !is_first && r->link == LINK_NONE && !before.reported;
    r->is_final |= r->link == LINK_CONTEXT && r->is_check && !before.reported; /* a clean-up must not hide it */
    if (r->is_final) return;
    r->is_check = is_assertion(type) || starts(trimmed(line), "assert ");
    r->e.headline = trimmed(line);
    r->e.is_crash = type.len > 0 && !r->is_check && !has(type, "Timeout");
    r->e.reported = client_error_of_type(type);
    if (!r->e.reported && r->link == LINK_CAUSE) r->e.reported = before.reported;
    r->e.in_handler = r->link != LINK_NONE && !r->e.reported && (before.reported || before.in_handler);
    r->link = LINK_NONE;
    r->awaits_type = false;
}

void reading_take_python_line(struct reading *r, struct slice line, bool is_headline)
{
    (void)is_headline;
    if (line_is_link(line)) {
        r->link = has(line, "direct cause") ? LINK_CAUSE : LINK_CONTEXT;
    } else if (has(line, PYTHON_TRACEBACK)) {
        r->awaits_type = true;
    } else if (r->awaits_type && line_names_exception(line)) {
        reading_take_python_exception(r, line);
    }
}

const char *error_of_aiozk(const struct error_text *e)
{
    struct slice type = line_type(e->headline);
    if (has(type, "TimeoutError") && has(e->trace, "aiozk/session.py")) return "TimeoutError";
    bool of_socket = starts(type, "ConnectionReset") || starts(type, "ConnectionAborted") || starts(type, "BrokenPipe");
    return of_socket && has(e->trace, "aiozk/") ? "ConnectionReset" : NULL;
}
