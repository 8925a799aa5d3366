/* Joins the beginning of the last stack trace with the end of an output. */
#include "launcher/testing/services/service_excerpt.h"

#include "base/bytes.h"
#include "base/text/utf8.h"
#include "launcher/system/text.h"
#include "launcher/testing/output/error_text.h"
#include "os/files/text.h"

enum {
    /* The end has room for a short traceback. */
    END_BYTES = 2000,
    END_LINES = 12,

    /* A trace gets its first lines, and the lines on both sides of its cause. These name the place of the error. */
    FIRST_LINES = 4,
    AROUND_CAUSE = 3,
    LINE_BYTES = 400
};

/* Returns the beginning of the last lines. It lies inside a line if they are too long. */
static const uint8_t *find_end(struct slice text)
{
    int32_t begin = text.len;
    for (int lines = 0; begin > 0 && text.len - begin < END_BYTES; begin--)
        if (text.p[begin - 1] == '\n' && ++lines == END_LINES) break;
    return text.p + begin;
}

static void put_gap(struct bytes *b, int64_t n_lines)
{
    if (n_lines > 0) bytes_printf(b, "[%d line%s omitted]\n", (int)n_lines, plural(n_lines));
}

/* Appends the important lines of a trace that begin before `end`. */
static void put_trace(struct bytes *b, struct slice text, struct trace_place trace, const uint8_t *end)
{
    int64_t cause = 0, number = 0, n_omitted = 0;
    for (const uint8_t *p = trace.first; p < trace.cause; p++) cause += *p == '\n';

    /* A cause that the end contains needs no lines here. */
    bool shows_cause = trace.cause < end;
    struct slice rest = slice_of(trace.first, (size_t)(text.p + text.len - trace.first)), line;
    for (; rest.p < end && text_line(&rest, &line); number++) {
        bool is_near_cause = shows_cause && number >= cause - AROUND_CAUSE && number <= cause + AROUND_CAUSE;
        if (number >= FIRST_LINES && !is_near_cause) {
            n_omitted++;
            continue;
        }

        put_gap(b, n_omitted);
        n_omitted = 0;
        terminal_put(b, line.p, line.len < LINE_BYTES ? (size_t)line.len : LINE_BYTES);
        bytes_printf(b, "%s\n", line.len > LINE_BYTES ? "..." : "");
    }
    put_gap(b, n_omitted);
}

char *service_excerpt(struct slice output)
{
    struct bytes b = {0};
    while (output.len > 0 && (output.p[output.len - 1] == '\n' || output.p[output.len - 1] == '\r')) output.len--;
    if (output.len <= 0) return bytes_text(&b);

    const uint8_t *end = find_end(output);
    const struct trace_place trace = error_text_last_trace(output);
    if (trace.first && trace.first < end) put_trace(&b, output, trace, end);
    terminal_put(&b, end, (size_t)(output.p + output.len - end));
    return bytes_text(&b);
}
