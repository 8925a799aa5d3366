/* Computes each format from the same lines, so that all of them agree. */
#include "launcher/tools/drill/drill_output.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/page/report.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"
#include "launcher/testing/scenario/test_report.h"
#include "launcher/testing/services/service_text.h"
#include "os/clock.h"
#include "os/files/text.h"

enum {
    SUMMARY_COLUMN = 24,
    FAULT_LEAST_US = 8 * US_PER_S, /* for an estimate; the first faults are the shortest ones */
    LONG_WAIT_US = 60 * US_PER_S
};

#define NOT_TRIED "the drill stopped before this fault had a result"

static bool has_result(const json_t *line, const char *result)
{
    return strcmp(FIELD(line, drill_result_line, result), result) == 0;
}

static const char *name_at(const struct drill_output *o, size_t index)
{
    return FIELD(json_array_get(o->plan, index), planned_trial, trial);
}

/* Returns o->n if the plan has no such trial. */
static size_t index_of(const struct drill_output *o, const char *name)
{
    size_t i = 0;
    while (i < o->n && strcmp(name_at(o, i), name) != 0) i++;
    return i;
}

static const char *title_of(const json_t *result)
{
    return drill_trial_title(FIELD(result, drill_result_line, trial));
}

/* With --tap, the standard output belongs to that format. Frees the text. */
static void print_text(const struct drill_output *o, struct bytes *text)
{
    if (!o->options->globals->json) terminal_write(o->options->reports.tap ? stderr : stdout, text->data, text->len);
    fflush(stdout);
    bytes_free(text);
}

/* --- while the drill runs --- */

static void put_notes(struct bytes *b, const json_t *notes)
{
    for (size_t i = 0; i < json_array_size(notes); i++) {
        char *text = xasprintf("note: %s", json_string_value(json_array_get(notes, i)));
        put_wrapped(b, text, 0, 2);
        free(text);
    }
}

static void put_routine(struct bytes *b, const json_t *routine)
{
    char *text = xasprintf("routine: %s", FIELD(routine, drill_routine_line, routine));
    put_wrapped(b, text, 0, 2);
    free(text);
    put_notes(b, FIELD(routine, drill_routine_line, notes));
}

static void put_row(struct bytes *b, const json_t *result)
{
    const char *word = has_result(result, DRILL_SURVIVED) ? "ok" : "skip";
    const char *summary = FIELD(result, drill_result_line, summary);
    size_t before = b->len;
    bytes_printf(b, "%-6s%-16s  ", has_result(result, DRILL_FAILED) ? "FAIL" : word, title_of(result));
    if (b->len - before > SUMMARY_COLUMN && width_of_output()) bytes_printf(b, "\n%*s", SUMMARY_COLUMN, "");
    wrap_in_column(b, summary, SUMMARY_COLUMN, width_of_output());

    /* The folder is kept before the run without a fault has decided. */
    if (FIELD_HAS(result, drill_result_line, kept) && !has_result(result, DRILL_FAILED))
        bytes_printf(b, "%*sthe folder was kept: %s\n", SUMMARY_COLUMN, "", FIELD(result, drill_result_line, kept));
}

static void put_remaining_time(struct bytes *b, struct drill_output *o)
{
    int64_t n_done = 0, n_left = 0, took_us = 0;
    for (size_t i = 0; i < o->n; i++) {
        n_done += o->results[i] != NULL;
        n_left += !o->results[i];
        took_us += FIELD(o->results[i], drill_result_line, took_us);
    }

    int64_t each_us = took_us > n_done * FAULT_LEAST_US ? took_us / n_done : FAULT_LEAST_US;
    bool is_long = n_left > o->options->jobs && n_left * each_us / o->options->jobs > LONG_WAIT_US;
    if (!is_long || o->has_named_jobs) return;

    o->has_named_jobs = true;
    bytes_printf(b, "note: more than a minute remains. To try the faults at once, use -j %" PRId64 "\n",
                 n_done + n_left < 16 ? n_done + n_left : 16);
}

static void take_result(struct drill_output *o, size_t index, json_t *line)
{
    struct bytes text = {0};
    o->results[index] = json_incref(line);
    if (!json_object_get(o->withdrawn, name_at(o, index))) put_row(&text, line);
    put_remaining_time(&text, o);
    if (o->options->globals->json) talk_json(line);
    print_text(o, &text);
}

void drill_output_plan(struct drill_output *o, const json_t *plan, size_t n_begun)
{
    if (!o->plan) o->plan = json_array();
    while (o->n > n_begun) json_array_remove(o->plan, --o->n);
    for (size_t i = 0; i < json_array_size(plan); i++) {
        json_t *trial = json_array_get(plan, i);
        if (index_of(o, FIELD(trial, planned_trial, trial)) == o->n) json_array_append(o->plan, trial);
        o->n = json_array_size(o->plan);
    }

    /* The result after the last one is that of a trial that the plan lacks. */
    o->results = (json_t **)xrealloc((void *)o->results, (o->n + 1) * sizeof(json_t *));
    for (size_t i = n_begun; i <= o->n; i++) o->results[i] = NULL;
}

void drill_output_extend(struct drill_output *o)
{
    const struct drill_fault *fault = drill_trial_named("reply-lost").fault;
    for (size_t i = 0; i < o->n; i++)
        if (drill_trial_named(name_at(o, i)).fault == fault && !has_result(o->results[i], DRILL_OMITTED)) return;
    if (!drill_plan_is_whole(o->options, fault)) return;

    json_t *plan = json_pack("[o]", OBJECT(planned_trial, (trial, fault->name)));
    drill_output_plan(o, plan, o->n);
    json_decref(plan);
}

bool drill_output_omit(struct drill_output *o, size_t index)
{
    const struct drill_trial trial = drill_trial_named(name_at(o, index));
    const char *needed = trial.fault->needs_survived;
    const char *planned = FIELD(json_array_get(o->plan, index), planned_trial, omitted);
    bool would_repeat = needed && has_result(o->results[index_of(o, needed)], DRILL_FAILED);
    if (!*planned && !would_repeat) return false;

    char *why = would_repeat ? xasprintf("%s has failed", needed) : xstrdup(planned);
    json_t *line = OBJECT(drill_result_line, (fault, trial.fault->name), (trial, trial.name), (result, DRILL_OMITTED),
                          (summary, why), (instance, NULL_UNLESS(false, 0)), (took_us, 0),
                          (back_us, NULL_UNLESS(false, 0)), (dropped, json_array()));
    take_result(o, index, line);
    json_decref(line);
    free(why);
    return true;
}

void drill_output_withdraw(struct drill_output *o, const char *trial)
{
    if (!o->withdrawn) o->withdrawn = json_object();
    json_object_set_new_nocheck(o->withdrawn, trial, json_true());
}

void drill_output_take(struct drill_output *o, json_t *line)
{
    /* With -j, the failure that omits a trial can arrive while that trial runs. */
    size_t index = index_of(o, FIELD(line, drill_result_line, trial));
    if (index < o->n && !drill_output_omit(o, index)) take_result(o, index, line);

    /* Each lane reports its first routine, and one that it has learned again. */
    bool is_newer = FIELD(line, drill_routine_line, relearned) && !FIELD(o->routine, drill_routine_line, relearned);
    if (index < o->n || (o->routine && !is_newer)) return;

    struct bytes text = {0};
    if (o->routine) bytes_printf(&text, "note: the service had not finished its start. The fault is repeated\n");
    json_decref(o->routine);
    o->routine = json_incref(line);
    put_routine(&text, line);
    bytes_printf(&text, "\n");
    if (o->options->globals->json) talk_json(line);
    print_text(o, &text);
}

void drill_output_stop(struct drill_output *o, int exit, const char *problem)
{
    if (o->problem) return;
    o->exit = exit;
    o->problem = xstrdup(problem);
}

void drill_output_name_folder(struct drill_output *o, const char *folder)
{
    if (!o->problem) return;
    for (size_t i = 0; i < o->n; i++)
        if (strcmp(FIELD(o->results[i], drill_result_line, kept), folder) == 0) return;

    char *problem = xasprintf("%s\nThe folder was kept: %s", o->problem, folder);
    free(o->problem);
    o->problem = problem;
}

/* --- the end --- */

/* Appends the lines of a text with an indentation. The lines that the service has printed are not broken. */
static void put_indented(struct bytes *b, const char *text)
{
    for (struct slice rest = slice_str(text), line; text_line(&rest, &line);) {
        char *one = xasprintf("%.*s", SLICE_ARG(line));
        bytes_printf(b, "  ");
        if (*one == ' ')
            bytes_printf(b, "%s\n", one);
        else
            put_wrapped(b, one, 2, *one == '-' ? 4 : 2);
        free(one);
    }
}

static void put_kept(struct bytes *b, const json_t *result)
{
    if (FIELD_HAS(result, drill_result_line, kept))
        bytes_printf(b, "  the folder was kept: %s\n", FIELD(result, drill_result_line, kept));
}

static void put_failure(struct bytes *b, const json_t *result)
{
    bytes_printf(b, "%s: %s\n", title_of(result), FIELD(result, drill_result_line, headline));
    put_indented(b, FIELD(result, drill_result_line, evidence));
    put_indented(b, FIELD(result, drill_result_line, remedy));
    put_kept(b, result);
    bytes_printf(b, "  again: %s\n", FIELD(result, drill_result_line, again));
}

static bool have_same_finding(const json_t *a, const json_t *b)
{
    return strcmp(FIELD(a, drill_result_line, finding), FIELD(b, drill_result_line, finding)) == 0;
}

/* Explains each finding once, with the first fault that has it. */
static void put_failures(struct bytes *b, const struct drill_output *o)
{
    for (size_t i = 0; i < o->n; i++) {
        bool is_explained = !has_result(o->results[i], DRILL_FAILED);
        for (size_t k = 0; k < i; k++) is_explained |= have_same_finding(o->results[k], o->results[i]);
        if (is_explained) continue;

        bytes_printf(b, "\n");
        put_failure(b, o->results[i]);

        struct bytes others = {0}, folders = {0};
        for (size_t k = i + 1; k < o->n; k++) {
            if (!have_same_finding(o->results[k], o->results[i])) continue;
            bytes_printf(&others, "%s%s", others.len ? ", " : "The same finding: ", title_of(o->results[k]));
            put_kept(&folders, o->results[k]);
        }
        put_indented(b, bytes_text(&others));
        bytes_printf(b, "%s", bytes_text(&folders));
        bytes_free(&others);
        bytes_free(&folders);
    }
}

/* Returns why no trial of a fault was tried. Returns NULL if one was, if the options do not select the fault, or if the
 * note about withdrawn trials names it. The text also omits a fault that has a row, or that needs --hostnames. */
static const char *explain_untried(const struct drill_output *o, const struct drill_fault *fault, bool is_text)
{
    if (is_text && fault->needs_hostnames) return NULL;

    const char *why = json_string_value(json_object_get(o->untried, fault->name));
    for (size_t i = 0; i < o->n; i++) {
        if (drill_trial_named(name_at(o, i)).fault != fault) continue;
        if (is_text || !has_result(o->results[i], DRILL_OMITTED)) return NULL;
        if (json_object_get(o->withdrawn, name_at(o, i))) return NULL;
        if (!why) why = FIELD(o->results[i], drill_result_line, summary);
    }
    return why;
}

/* Returns an array with the note about untried faults and the other notes, a new reference. */
static json_t *make_notes(const struct drill_output *o, json_t *others, bool is_text)
{
    /* After an early stop, the sum has the number of the remaining faults. */
    json_t *reasons = json_object();
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS && !o->problem; f++) {
        const char *why = explain_untried(o, f, is_text);
        if (why) json_object_set_new(reasons, f->name, json_string_nocheck(why));
    }

    json_t *notes = json_copy(others);
    char *untried = note_of_untried_faults(reasons);
    if (untried) json_array_insert_new(notes, 0, json_string_nocheck(untried));
    free(untried);
    json_decref(reasons);
    return notes;
}

static struct drill_end_line count_results(const struct drill_output *o)
{
    struct drill_end_line counts = {.faults = (int64_t)o->n};
    for (size_t i = 0; i < o->n; i++) {
        counts.survived += has_result(o->results[i], DRILL_SURVIVED);
        counts.failed += has_result(o->results[i], DRILL_FAILED);
        counts.omitted += has_result(o->results[i], DRILL_OMITTED);
    }
    return counts;
}

/* Returns "6 of 10 faults survived", which the caller frees. It counts only the faults that were tried. */
static char *sum_text(const struct drill_end_line *counts, const char *idle)
{
    struct bytes b = {0};
    int64_t tried = counts->survived + counts->failed, untried = counts->faults - tried - counts->omitted;
    if (tried)
        bytes_printf(&b, "%" PRId64 " of %" PRId64 " fault%s survived", counts->survived, tried, plural(tried));
    else
        bytes_printf(&b, "no fault was tried");
    if (counts->omitted) bytes_printf(&b, ", %" PRId64 " omitted", counts->omitted);
    if (untried) bytes_printf(&b, ", %" PRId64 " not tried", untried);
    if (*idle) bytes_printf(&b, ", but %s", idle);
    return bytes_text(&b);
}

/* Takes ownership of the error, which is NULL if the report was written. */
static void note_report(struct drill_output *o, char *why)
{
    if (why) drill_output_stop(o, EXIT_FAILED, why);
    free(why);
}

/* Writes TAP and JUnit XML. A problem is a further test, so that no reader takes the rest for a success. */
static void write_tests(struct drill_output *o, const json_t *notes)
{
    struct scenario_test *tests = xcalloc(o->n + 1, sizeof *tests);
    struct bytes *details = xcalloc(o->n + 1, sizeof *details);
    size_t n = 0;
    for (size_t i = 0; i < o->n; i++) {
        const json_t *result = o->results[i];
        const char *untried = FIELD_OR(json_array_get(o->plan, i), planned_trial, omitted, NOT_TRIED);
        const char *summary = FIELD_OR(result, drill_result_line, summary, untried);
        bool has_failed = has_result(result, DRILL_FAILED),
             is_skipped = !has_failed && !has_result(result, DRILL_SURVIVED);
        if (has_failed) put_failure(&details[i], result);
        tests[n++] = (struct scenario_test){.name = name_at(o, i),
                                            .passed = !has_failed,
                                            .why = summary,
                                            .took_us = FIELD(result, drill_result_line, took_us),
                                            .details = bytes_text(&details[i]),
                                            .skipped = is_skipped ? summary : NULL};
    }
    if (o->problem)
        tests[n++] = (struct scenario_test){.name = "drill", .why = *o->problem ? o->problem : "no ensemble started"};

    struct bytes lines = {0};
    for (size_t i = 0; i < json_array_size(notes); i++)
        bytes_printf(&lines, "note: %s\n", json_string_value(json_array_get(notes, i)));
    if (lines.len > 0 && n > 0) tests[n - 1].notes = bytes_text(&lines);

    int64_t took_us = clock_us() - o->options->globals->started_us;
    note_report(o, report_write_tests(&o->options->reports, &o->options->again, "drill", o->options->ensemble.engine,
                                      took_us, tests, n));
    for (size_t i = 0; i < o->n; i++) bytes_free(&details[i]);
    bytes_free(&lines);
    free(details);
    free(tests);
}

/* The field `explored` of a report, and an element of its `results`. */
struct drill_page {
    const char *tool, *summary;
    json_t *findings, *results;
};

struct drill_page_row {
    const char *name, *result;
    int64_t finding;
};

static json_t *failure_verdict(const struct drill_output *o, const json_t *result)
{
    char *again = again_masked(&o->options->again, FIELD(result, drill_result_line, again));
    char *headline = xasprintf("%s: %s", title_of(result), FIELD(result, drill_result_line, headline));
    json_t *verdict =
        report_verdict_json(&(struct report_verdict){.headline = headline,
                                                     .details = FIELD(result, drill_result_line, evidence),
                                                     .remedy = FIELD(result, drill_result_line, remedy),
                                                     .again = again});
    free(again);
    free(headline);
    return FIELDS_SET(verdict, drill_result_line, (before, FIELD(result, drill_result_line, before)),
                      (after, FIELD(result, drill_result_line, after)));
}

static void write_page(struct drill_output *o, const char *sum, const json_t *notes, bool is_good)
{
    json_t *findings = json_array(), *rows = json_array();
    for (size_t i = 0; i < o->n; i++) {
        const json_t *result = o->results[i];
        bool has_failed = has_result(result, DRILL_FAILED);
        if (has_failed) json_array_append_new(findings, failure_verdict(o, result));

        char *text = xasprintf("%s: %s", FIELD_OR(result, drill_result_line, result, DRILL_OMITTED),
                               FIELD_OR(result, drill_result_line, summary, NOT_TRIED));
        json_array_append_new(rows, OBJECT(drill_page_row, (name, drill_trial_title(name_at(o, i))), (result, text),
                                           (finding, has_failed ? json_array_size(findings) : 0)));
        free(text);
    }

    struct bytes routine = {0}, command = {0}, page = {0};
    test_command_put(&command, o->options->again.command);
    if (o->routine) put_routine(&routine, o->routine);
    put_notes(&routine, notes);
    json_t *verdict = report_verdict_json(&(struct report_verdict){
        .is_good = is_good, .headline = sum, .details = bytes_text(&routine), .error = o->problem});
    json_t *drilled = OBJECT(drill_page, (tool, "drill"), (summary, sum), (findings, findings), (results, rows));
    report_page_put(&page, &(struct report){.name = bytes_text(&command), .verdict = verdict, .explored = drilled});
    note_report(o, report_write(o->options->reports.html, &page));

    json_decref(verdict);
    json_decref(drilled);
    bytes_free(&routine);
    bytes_free(&command);
}

int drill_output_end(struct drill_output *o)
{
    drill_notes_set_withdrawn(&o->notes, o->withdrawn);
    json_t *others = drill_notes_end(&o->notes);
    json_t *notes = make_notes(o, others, false), *text_notes = make_notes(o, others, true);
    json_decref(others);

    const struct drill_end_line counts = count_results(o);
    if (counts.survived + counts.failed == 0 && !o->has_survived_reset)
        drill_output_stop(o, EXIT_REFUSED, "each selected fault was omitted");

    struct bytes text = {0};
    char *sum = sum_text(&counts, FIELD(o->routine, drill_routine_line, idle));
    bool has_sum = counts.survived + counts.failed + counts.omitted > 0;
    put_failures(&text, o);
    if (has_sum || json_array_size(text_notes) > 0) bytes_printf(&text, "\n");
    put_notes(&text, text_notes);
    json_decref(text_notes);
    if (has_sum) bytes_printf(&text, "%s\n", sum);
    print_text(o, &text);

    /* A file that cannot be written is a problem, so the page comes before the formats that list problems. */
    if (o->options->reports.html) write_page(o, sum, notes, !o->problem && counts.failed == 0);
    write_tests(o, notes);

    int exit = counts.failed ? EXIT_FAILED : EXIT_DONE;
    if (o->problem) exit = o->exit;
    json_t *end = OBJECT(result_line, (end, "drill"), (exit, exit));
    FIELDS_SET(end, drill_end_line, (faults, counts.faults), (survived, counts.survived), (failed, counts.failed),
               (omitted, counts.omitted), (notes, notes));
    if (*FIELD(o->routine, drill_routine_line, idle))
        FIELD_SET(end, drill_routine_line, idle, FIELD(o->routine, drill_routine_line, idle));
    if (o->problem && *o->problem) result_add_failure(end, o->exit, o->problem);
    if (o->options->globals->json) talk_json(end);
    if (FIELD_HAS(end, result_line, error)) talk_end(json_incref(end));

    for (size_t i = 0; i < o->n; i++) json_decref(o->results[i]);
    free((void *)o->results);
    json_decref(o->plan);
    json_decref(o->untried);
    json_decref(o->withdrawn);
    json_decref(o->routine);
    free(o->problem);
    free(sum);
    json_decref(end);
    return exit;
}
