/* The options of reports: their rows, the check of their paths, their files, and the line after `again:`. */
#ifndef LAUNCHER_REPORT_OPTIONS_H
#define LAUNCHER_REPORT_OPTIONS_H

#include "launcher/cli/command.h"
#include "launcher/testing/scenario/scenario.h"

struct again;

/* --- the options --- */

struct report_options {
    const char *html, *junit; /* paths, or NULL */
    bool tap;
};

enum report_format { REPORT_PAGE, REPORT_JUNIT, REPORT_RECORDING };
/* The first bytes of a recording of `explore`. */
#define RECORDING_HEAD "{\"is\":\"recording\","

/* The rows of the options that name a web page, a JUnit report or a recording. TO is a const char **. */
/* clang-format off */
#define OPT_FORMAT(NAME, FORMAT, TO, HELP) {NAME, NULL, PARAM_FILE, "FILE", HELP, .take = report_take_path, .to = (TO), .code = (FORMAT)}
#define OPT_REPORT(NAME, TO, HELP)         OPT_FORMAT(NAME, REPORT_PAGE, TO, HELP)
#define OPT_JUNIT(TO, HELP)                OPT_FORMAT("junit", REPORT_JUNIT, TO, HELP)
#define OPT_RECORDING(TO, HELP)            OPT_FORMAT("record", REPORT_RECORDING, TO, HELP)
/* clang-format on */
/* Refuses a regular file whose content has another format, unless it is the command's own output. */
char *report_take_path(const struct option_row *row, const char *value);

/* The rows of a tool that has one test for each fault. */
#define FAULT_REPORT_ROWS(O, PAGE_HELP)                                                                                \
    OPT_REPORT("report", &(O).html, PAGE_HELP),                                                                        \
        OPT_FLAG("tap", &(O).tap,                                                                                      \
                 "print a TAP 13 report, with one test for each fault; other output goes to standard error"),          \
        OPT_JUNIT(&(O).junit, "write a JUnit XML report, with one test for each fault")

/* Checks that a file can be written, if its path is not NULL. Returns 0, or EXIT_USAGE after printing the error. */
int report_check_path(const char *path);
/* Does the same for the reports. */
int report_options_check(const struct report_options *o);

/* Writes a file if its path is not NULL, and frees the text. Returns NULL, or an error that the caller frees. */
char *report_write(const char *path, struct bytes *text);
/* Writes the tests as JUnit XML and prints them as TAP, as far as the options ask for that. again: the origin of
 * their lines after `again:`. The other parameters are those of scenario_junit(). The result is that of report_write().
 */
char *report_write_tests(const struct report_options *o, const struct again *again, const char *name,
                         const char *engine, int64_t took_us, const struct scenario_test *tests, size_t n);
/* Prints and frees such a result. Returns true if it is NULL. */
bool report_is_written(char *why);

/* --- the line after `again:` --- */

/* The command line that repeats a result. It works in dash, bash and zsh, and has no line feed. */
struct again {
    /* Set by the caller. */
    const char *omitted; /* the long names of the options that it does not repeat, each between blanks */
    bool joins_values;   /* each value follows a '=', however it was typed */
    bool selects_first;  /* the options that select the result come before the repeated ones */

    /* Set by again_parse(). */
    const char *start;    /* the program and the name of the tool, unless the caller has set it */
    struct bytes options; /* each after a blank */
    struct bytes masked_options;
    char *const *command; /* the operands, terminated by NULL */
};

/* Does the same as command_parse(), and stores the options as they were given. Call it before PATH changes. */
bool again_parse(struct again *a, const struct command *c, struct globals *g, int argc, char **argv, int *exit);
/* Returns the line, which the caller frees. selection: the options that select one result, each after a blank. */
char *again_line(const struct again *a, const char *selection);
/* Returns the form for a report of a text that contains such lines, which the caller frees: the words of each line were
 * masked before they were joined (system/secrets.h). Returns NULL for NULL. */
char *again_masked(const struct again *a, const char *text);
void again_free(struct again *a);

#endif
