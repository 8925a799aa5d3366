/* The output of `explore`: text, JSON, TAP, JUnit, the web page, and the file of accepted findings. */
#ifndef LAUNCHER_EXPLORE_OUTPUT_H
#define LAUNCHER_EXPLORE_OUTPUT_H

#include <jansson.h>
#include <stdio.h>

#include "launcher/testing/harness/report_options.h"
#include "launcher/tools/explore/explore.h"
#include "launcher/tools/explore/judge/defects.h"
#include "launcher/tools/explore/judge/known.h"

/* --- the protocol of `explore --steps` (explore_steps.c) --- */

struct steps {
    size_t planned;  /* number of faults in the plan */
    int64_t runs;    /* number of runs so far */
    struct bytes in; /* what the fixture has sent */
};

/* Returns the runner that lets a fixture run the test. It borrows the state. */
struct test_runner steps_runner(struct steps *s);

/* --- the summary (explore_summary.c) --- */

/* The last line of --json. --steps adds `end` and `exit`. */
struct explore_summary_fields {
    int64_t requests, faults, handled, reported, findings, defects, known, not_judged, not_reached, not_tried;
    int64_t runs, took_us, exit;
    const char *no_kills, *end;
    json_t *faults_us, *gaps;
};

/* Appends "35 faults in 3.1 s: 30 survived, 2 broken, 3 not checked". */
void summary_put_counts(struct bytes *b, const struct explore_summary *s, enum search search);
/* Appends the main reasons why faults or data were not checked, each with a line feed in front. */
void summary_put_gaps(struct bytes *b, const struct explore_summary *s);
/* Returns the last line of --json, a new reference. */
json_t *summary_json(const struct explore_summary *s, size_t defects);
/* Appends a duration with the precision of an estimate: "25 s", "4 min". */
void estimate_put(struct bytes *b, int64_t us);

/* --- the web page of `explore --report` (explore_report.c) --- */

/* The finished parts of the page, as page/report.h describes them. Zero-initialised: none. */
struct explore_report {
    json_t *findings, *results;
};

/* The end of an exploration. */
struct explore_ending {
    const char *command;
    const struct explore_summary *summary;
    const char *counts; /* the summary as text */
    int exit;           /* the result of explore() */
    const char *why;    /* the same, or NULL */
};

/* Adds the verdict of a defect, and returns its number. again: the command that repeats it. */
size_t explore_report_finding(struct explore_report *r, const struct explored *x, const char *again);
/* Adds a result. finding: the number of its verdict, or 0. */
void explore_report_result(struct explore_report *r, const struct explored *x, size_t finding);
/* Appends the page, and empties the report. */
void explore_report_end(struct bytes *page, struct explore_report *r, const struct explore_ending *e);

/* --- the output (explore_output.c) --- */

/* The content of standard output. */
enum explore_format {
    FORMAT_TEXT,
    FORMAT_ONE_FAULT, /* text, with all output of the command */
    FORMAT_JSON,
    FORMAT_STEPS,
};

struct explore_output {
    /* Set by the caller. */
    struct explore_options *options;
    enum explore_format format;
    struct report_options reports;
    bool is_replay;                       /* there is no plan to announce */
    const char *new_known;                /* a file, or NULL */
    struct again again;
    struct known known;
    struct known kept; /* the present lines of the file of --write-known, which accept nothing */
    struct steps fixture;
    /* Private. */
    FILE *stream; /* for people: standard output, unless it contains TAP */
    struct defects defects;
    struct defects announced;    /* those that were found, which can be long before their place in the plan */
    struct bytes unannounced;    /* the announcements that are not printed yet */
    size_t n_announced;          /* of those that are not accepted */
    struct scenario_test *tests; /* for TAP and JUnit */
    size_t n_tests;
    int64_t began_us, printed_us; /* the second: when the last line about the progress was printed */
    struct explore_report report;
};

/* Prints a message on standard error, and frees it. */
void explore_print_message(char *message);
/* Prints one line on standard output. Steals the reference. */
void explore_print_json(json_t *line);
/* Sets options->to. */
void explore_output_begin(struct explore_output *o);
/* Prints the end. exit and why: the result of explore(); takes ownership of why. Returns the exit code. */
int explore_output_end(struct explore_output *o, const struct explore_summary *s, int exit, char *why);

#endif
