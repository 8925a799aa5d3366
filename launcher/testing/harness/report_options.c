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
#include "launcher/terminal/talk.h"

/* --- the options --- */

static bool begins_as_report(const char *path)
{
    static const char *const beginnings[] = {"<?xml", "<!DOCTYPE", "<html", "<testsuite"};
    char head[sizeof "<testsuite"] = "";
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    bool is_read = fd >= 0 && read(fd, head, sizeof head - 1) > 0;
    if (fd >= 0) close(fd);

    for (size_t i = 0; is_read && i < sizeof beginnings / sizeof *beginnings; i++)
        if (strncasecmp(head, beginnings[i], strlen(beginnings[i])) == 0) return true;
    return false;
}

char *report_take_path(const struct option_row *row, const char *value)
{
    *(const char **)row->to = value;
    if (!output_file_replaces_content(value) || begins_as_report(value)) return NULL;
    return xasprintf("--%s would replace %s, which is no HTML or XML report. Name another file, or delete this one",
                     row->name, value);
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

char *report_write_tests(const struct report_options *o, const char *name, const char *engine, int64_t took_us,
                         const struct scenario_test *tests, size_t n)
{
    struct bytes text = {0};
    if (o->tap) {
        scenario_tap(&text, tests, n);
        talk_data(&text);
    }
    if (o->junit) scenario_junit(&text, name, engine, took_us, tests, n);
    return report_write(o->junit, &text);
}

bool report_is_written(char *why)
{
    return !why || talk_fail(EXIT_FAILED, why) == EXIT_DONE;
}

/* --- the line after `again:` --- */

static void note_option(void *arg, const struct given_option *o)
{
    struct again *a = arg;
    char *name = xasprintf(" %s ", o->name);
    bool is_omitted = strstr(a->omitted, name) != NULL;
    free(name);
    if (is_omitted) return;

    if (o->letter)
        bytes_printf(&a->options, " -%c", o->letter);
    else
        bytes_printf(&a->options, " --%s", o->name);
    if (!o->value) return;

    bytes_u8(&a->options, !o->letter && (o->is_joined || a->joins_values) ? '=' : ' ');
    put_portable_word(&a->options, o->value);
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

char *again_line(const struct again *a, const char *selection)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s%s%.*s%s", a->start, a->selects_first ? selection : "", SLICE_ARG(bytes_slice(&a->options)),
                 a->selects_first ? "" : selection);
    for (char *const *word = a->command; word && *word; word++) {
        bytes_printf(&b, word == a->command ? " -- " : " ");
        put_portable_word(&b, *word);
    }
    return bytes_text(&b);
}
