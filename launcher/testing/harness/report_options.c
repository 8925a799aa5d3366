/* Checks and writes the files of reports, and builds the command line that repeats a result. */
#include "launcher/testing/harness/report_options.h"

#include <fcntl.h>
#include <stdlib.h>
#include <strings.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/system/output_file.h"
#include "launcher/system/program.h"
#include "launcher/system/secrets.h"
#include "launcher/terminal/talk.h"

/* --- the options --- */

static bool is_page(const char *head)
{
    /* The first release has another title. */
    bool has_title = strstr(head, "<title>pseudo-cluster</title>") || strstr(head, "<title>timeline of ");
    return strncasecmp(head, "<!doctype html>", strlen("<!doctype html>")) == 0 && has_title;
}

/* The first element decides. A declaration and comments can precede it. */
static bool is_junit(const char *head)
{
    const char *tag = head + strspn(head, "\xef\xbb\xbf \t\r\n");
    while (tag && (strncmp(tag, "<?", 2) == 0 || strncmp(tag, "<!", 2) == 0)) tag = strchr(tag + 1, '<');
    return tag && strncmp(tag, "<testsuite", strlen("<testsuite")) == 0;
}

static bool is_recording(const char *head)
{
    return strncmp(head, RECORDING_HEAD, strlen(RECORDING_HEAD)) == 0;
}

char *report_take_path(const struct option_row *row, const char *value)
{
    static const struct {
        bool (*matches)(const char *head);
        const char *name;
    } formats[] = {[REPORT_PAGE] = {is_page, "web page of pseudo-cluster"},
                   [REPORT_JUNIT] = {is_junit, "JUnit report"},
                   [REPORT_RECORDING] = {is_recording, "recording of `explore`"}};
    *(const char **)row->to = value;
    if (!output_file_replaces_content(value)) return NULL;

    char head[1024] = "";
    int fd = open(value, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, head, sizeof head - 1) > 0;
    if (fd >= 0) close(fd);

    if (is_read && formats[row->code].matches(head)) return NULL;
    return xasprintf("--%s would replace %s, which is no %s. Name another file, or delete this one", row->name, value,
                     formats[row->code].name);
}

int report_check_path(const char *path)
{
    char *why = NULL;
    return path && output_file_check(path, OUTPUT_FOLDERS_CREATE, &why) != 0 ? talk_fail(EXIT_USAGE, why) : EXIT_DONE;
}

int report_options_check(const struct report_options *o)
{
    return report_check_path(o->junit) || report_check_path(o->html) ? EXIT_USAGE : EXIT_DONE;
}

char *report_write(const char *path, struct bytes *text)
{
    char *why = NULL;
    if (path) output_file_write(path, OUTPUT_FOLDERS_CREATE, text, &why);
    bytes_free(text);
    return why;
}

char *report_write_tests(const struct report_options *o, const struct again *again, const char *name,
                         const char *engine, int64_t took_us, const struct scenario_test *tests, size_t n)
{
    struct bytes text = {0};
    if (o->tap) {
        scenario_tap(&text, tests, n);
        talk_data(&text);
    }
    if (!o->junit) return report_write(NULL, &text);

    struct scenario_test *masked = xcalloc(n + 1, sizeof *masked);
    for (size_t i = 0; i < n; i++) {
        masked[i] = tests[i];
        masked[i].why = again_masked(again, tests[i].why);
        masked[i].details = again_masked(again, tests[i].details);
    }
    scenario_junit(&text, name, engine, took_us, masked, n);

    for (size_t i = 0; i < n; i++) {
        free((char *)masked[i].why);
        free((char *)masked[i].details);
    }
    free(masked);
    return report_write(o->junit, &text);
}

bool report_is_written(char *why)
{
    return !why || talk_fail(EXIT_FAILED, why) == EXIT_DONE;
}

/* --- the line after `again:` --- */

/* Appends the name of an option, and the sign before its value. */
static void put_name(struct bytes *b, const struct again *a, const struct given_option *o)
{
    if (o->letter)
        bytes_printf(b, " -%c", o->letter);
    else
        bytes_printf(b, " --%s", o->name);
    if (o->value) bytes_u8(b, !o->letter && (o->is_joined || a->joins_values) ? '=' : ' ');
}

static void note_option(void *arg, const struct given_option *o)
{
    struct again *a = arg;
    char *name = xasprintf(" %s ", o->name);
    bool is_omitted = strstr(a->omitted, name) != NULL;
    free(name);
    if (is_omitted) return;

    put_name(&a->options, a, o);
    put_name(&a->masked_options, a, o);
    if (!o->value) return;

    char *option = xasprintf("--%s", o->name);
    put_portable_word(&a->options, o->value);
    secrets_put_word(&a->masked_options, option, o->value, put_portable_word);
    free(option);
}

bool again_parse(struct again *a, const struct command *c, struct globals *g, int argc, char **argv, int *exit)
{
    if (!command_parse_noting(c, g, argc, argv, &(struct option_listener){note_option, a}, exit)) return false;
    a->command = argv + optind;
    if (a->start) return true;

    struct bytes start = {0};
    char *call = program_call("pseudo-cluster"), *program = take_word(&(const char *){call});
    put_portable_word(&start, program);
    bytes_printf(&start, " %s", c->name);
    a->start = bytes_text(&start);
    free(program);
    free(call);
    return true;
}

/* Returns the operands, each after a blank. The caller frees the text. */
static char *command_text(const struct again *a, bool masks)
{
    struct bytes b = {0};
    for (char *const *word = a->command; word && *word; word++) {
        bytes_printf(&b, word == a->command ? " -- " : " ");
        if (masks)
            secrets_put_word(&b, word == a->command ? NULL : word[-1], *word, put_portable_word);
        else
            put_portable_word(&b, *word);
    }
    return bytes_text(&b);
}

char *again_line(const struct again *a, const char *selection)
{
    char *command = command_text(a, false);
    char *line = xasprintf("%s%s%.*s%s%s", a->start, a->selects_first ? selection : "",
                           SLICE_ARG(bytes_slice(&a->options)), a->selects_first ? "" : selection, command);
    free(command);
    return line;
}

/* Returns the text with `masked` instead of each occurrence of `whole`. Frees all three arguments. */
static char *replace_part(char *text, char *whole, char *masked)
{
    struct bytes b = {0};
    const char *rest = text;
    for (const char *at; *whole && (at = strstr(rest, whole)); rest = at + strlen(whole))
        bytes_printf(&b, "%.*s%s", (int)(at - rest), rest, masked);
    bytes_printf(&b, "%s", rest);
    free(text);
    free(whole);
    free(masked);
    return bytes_text(&b);
}

char *again_masked(const struct again *a, const char *text)
{
    if (!text) return NULL;

    char *options = xasprintf("%.*s", SLICE_ARG(bytes_slice(&a->options)));
    char *half = replace_part(xstrdup(text), options, xasprintf("%.*s", SLICE_ARG(bytes_slice(&a->masked_options))));
    return replace_part(half, command_text(a, false), command_text(a, true));
}

void again_free(struct again *a)
{
    bytes_free(&a->options);
    bytes_free(&a->masked_options);
}
