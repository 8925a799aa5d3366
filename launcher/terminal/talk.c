/* The output of commands: text, JSON and errors. */
#include "launcher/terminal/talk.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/protocol/fields.h"
#include "os/files/text.h"

int talk_fail(int code, char *why)
{
    fflush(stdout);
    terminal_line(stderr, "pseudo-cluster: %s", why);
    free(why);
    return code;
}

bool talk_mark_warning(const char *text)
{
    const char *form = getenv(WARNINGS_VARIABLE);
    if (!form || strcmp(form, "json") != 0) return false;

    /* The escaped text is valid UTF-8. One write keeps the line whole if other processes share the stream. */
    struct bytes safe = {0};
    terminal_put(&safe, text, strlen(text));
    json_t *fields = json_pack("{s:s}", "warning", bytes_text(&safe));
    char *line = json_dumps(fields, JSON_COMPACT | JSON_ENSURE_ASCII);
    fprintf(stderr, "%s\n", line);

    free(line);
    json_decref(fields);
    bytes_free(&safe);
    return true;
}

void talk_warning(const char *command, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *text = xvasprintf(format, args);
    va_end(args);

    if (!talk_mark_warning(text))
        terminal_line(stderr, "pseudo-cluster%s%s: warning: %s", command ? " " : "", command ? command : "", text);
    free(text);
}

void talk_milliseconds(const char *time, const char *option)
{
    bool has_unit = time[strspn(time, "0123456789.")] != '\0';
    bool is_zero = time[strspn(time, "0.")] == '\0';
    bool is_wanted = isatty(STDERR_FILENO) || (option && strcmp(option, "outage") == 0);
    if (has_unit || is_zero || !is_wanted) return;
    terminal_line(stderr, "pseudo-cluster: note: %s has no unit, so it means milliseconds here: %sms", time, time);
}

void talk_notice(json_t *end)
{
    static const char label[] = "warning: ";
    const char *command = FIELD(end, result_line, end);
    for (struct slice rest = slice_str(FIELD(end, result_line, notice)), line; text_line(&rest, &line);) {
        char *text = xasprintf("%.*s", SLICE_ARG(line));
        bool has_label = strncmp(text, label, strlen(label)) == 0;

        /* Each notice about the first start can invalidate a test. */
        bool is_warning = has_label || strcmp(command, "up") == 0;
        if (!is_warning || !talk_mark_warning(has_label ? text + strlen(label) : text))
            terminal_line(stderr, "pseudo-cluster %s: %s", command, text);
        free(text);
    }
    json_object_del(end, FIELD_KEY(result_line, notice));
}

int talk_end(json_t *end)
{
    if (!end)
        return talk_fail(EXIT_FAILED,
                         xstrdup("the supervisor closed the connection without an answer; see logs/supervisor.log"));
    talk_notice(end);
    int code = (int)FIELD_OR(end, result_line, exit, EXIT_FAILED);
    const json_t *lines = FIELD(end, result_line, error_lines);
    const char *error = json_string_value(json_array_get(lines, 0));
    if (!error) error = FIELD(end, result_line, error);
    if (code) talk_fail(code, xstrdup(*error ? error : "failed"));
    for (size_t i = 1; code && json_is_string(json_array_get(lines, i)); i++)
        terminal_line(stderr, "%s", json_string_value(json_array_get(lines, i)));
    json_decref(end);
    return code;
}

void talk_json(const json_t *v)
{
    json_dumpf(v, stdout, JSON_COMPACT | (terminal_is(stdout) ? JSON_ENSURE_ASCII : 0));
    putchar('\n');
    fflush(stdout);
}

void talk_print(struct bytes *text)
{
    terminal_text(stdout, text->data, text->len);
    fflush(stdout);
    bytes_free(text);
}

void talk_data(struct bytes *text)
{
    terminal_write(stdout, text->data, text->len);
    fflush(stdout);
    bytes_free(text);
}

int talk_failure(struct failure *f)
{
    char *message = failure_take_message(f);
    return talk_fail(f->exit, message);
}
