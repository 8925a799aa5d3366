/* Prints the results of `explore`. */
#include "launcher/tools/explore/report/explore_output.h"

#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/program.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "launcher/testing/scenario/test_report.h"
#include "os/clock.h"

enum {
    FAULTS_LISTED = 8,                /* of one defect */
    OTHERS_LISTED = 3,                /* symptoms and causes of one defect, besides those of its first fault */
    ANNOUNCE_AFTER_US = 30 * 1000000, /* a shorter exploration prints its defects only at the end */
    LOG_EVERY_US = 60 * 1000000,      /* without a terminal, the progress is printed as lines */
};

/* The result of one fault in --json and --steps. */
struct explored_fields {
    const char *name, *result, *reported, *reason, *error, *mistake, *rule, *text, *again;
    int64_t took_us, defect, runs, failures;
    bool finding, known;
    json_t *cause;
};

/* --- printing --- */

/* Prints text, and frees it. */
static void print_bytes(FILE *to, struct bytes *text)
{
    flockfile(stderr);
    progress_hide();
    terminal_text(to, text->data, text->len);
    fflush(to);
    funlockfile(stderr);
    bytes_free(text);
}

/* The same with lines that fit a terminal. */
static void print_wrapped(FILE *to, struct bytes *text)
{
    struct bytes lines = {0};
    wrap_lines(&lines, bytes_text(text));
    bytes_free(text);
    print_bytes(to, &lines);
}

void explore_print_message(char *message)
{
    struct bytes b = {0};
    bytes_printf(&b, "pseudo-cluster: %s\n", message);
    print_wrapped(stderr, &b);
    free(message);
}

void explore_print_json(json_t *line)
{
    flockfile(stderr);
    progress_hide();
    talk_json(line);
    fflush(stdout);
    funlockfile(stderr);
    json_decref(line);
}

/* --- the text of a finding --- */

/* Appends the options that choose the faults of a finding, each after a blank. */
static void put_fault_options(struct bytes *b, const struct explored *x)
{
    bytes_printf(b, " --only ");
    put_quoted(b, x->name);
    for (size_t i = 0; i < x->finding.n_with; i++) {
        bytes_printf(b, " --with ");
        put_quoted(b, x->finding.with[i]);
    }
}

/* Returns the command line that repeats a finding, which the caller frees. */
static char *repeating_command(const struct explore_output *o, const struct explored *x)
{
    struct bytes options = {0};
    put_fault_options(&options, x);
    char *command = again_line(&o->again, bytes_text(&options));
    bytes_free(&options);
    return command;
}

/* Appends "set /visits, reply lost: the command fails". The name stays in one line, so that --known can take it. */
static void put_headline(struct bytes *b, const struct explored *x, const char *subject, size_t columns)
{
    struct bytes result = {0};
    size_t begin = b->len;
    point_put_title(b, x->point);
    finding_put_result(&result, &x->finding, subject);
    bytes_printf(b, ":%s%s\n", b->len - begin + 2 + result.len > columns ? "\n  " : " ", bytes_text(&result));
    bytes_free(&result);
}

/* Returns the description of a finding with lines of any length, which the caller frees. */
static char *finding_text(const struct explored *x, const char *subject)
{
    struct bytes b = {0};
    put_headline(&b, x, subject, SIZE_MAX);
    finding_put_body(&b, &x->finding);
    return bytes_text(&b);
}

/* Appends the other faults of a defect. */
static void put_other_faults(struct bytes *b, const struct defect *d)
{
    size_t others = d->n_members - 1;
    if (others > 0) bytes_printf(b, "  The same defect appears with %zu other fault%s:\n", others, plural(others));
    for (size_t i = 1; i <= others && i <= FAULTS_LISTED; i++) {
        bytes_printf(b, "    ");
        point_put_title(b, &d->members[i].point);
        bytes_u8(b, '\n');
    }
    if (others > FAULTS_LISTED) bytes_printf(b, "    and %zu more\n", others - FAULTS_LISTED);
}

static void put_another(struct bytes *b, const char *what, const struct defect_member *m)
{
    bytes_printf(b, "  Another %s, for \"", what);
    point_put_title(b, &m->point);
    bytes_printf(b, "\": ");
}

/* Appends the symptoms and the remedies of the other faults of a defect, if they differ from those of the first one. */
static void put_variations(struct bytes *b, const struct defect *d)
{
    struct bytes text = {0};
    for (size_t i = 1, n = 0; i < d->n_members && n < OTHERS_LISTED; i++) {
        if (!defect_has_new_symptom(d, i)) continue;
        put_another(&text, "symptom", &d->members[i]);
        bytes_printf(&text, "%s\n", d->members[i].brief);
        n++;
    }
    for (size_t i = 1, n = 0; i < d->n_members && n < OTHERS_LISTED; i++) {
        if (!defect_has_new_cause(d, i)) continue;
        put_another(&text, "cause", &d->members[i]);
        client_cause_put(&text, d->members[i].cause);
        bytes_u8(&text, '\n');
        n++;
    }
    wrap_lines(b, bytes_text(&text));
    bytes_free(&text);
}

static void put_again(struct bytes *b, const struct explore_output *o, const struct defect *d)
{
    char *again = again_line(&o->again, (const char *)d->options.data);
    bytes_printf(b, "  again: %s\n", again);
    free(again);
}

/* --- the formats --- */

static void print_plan(const struct explore_output *o, const struct plan *p, int64_t estimate_us, struct slice output)
{
    struct bytes b = {0};
    bool races = o->options->search == SEARCH_RACES;
    (void)output;
    bytes_printf(&b, "%zu request%s; ", p->requests, plural(p->requests));
    if (races && p->n_all == 0) {
        bytes_printf(&b, "no two sessions use the same znode, so the order of their requests does not matter");
    } else {
        bytes_printf(&b, "%zu %s%s", p->n, races ? "order" : "fault", plural(p->n));
        if (p->n != 1) bytes_printf(&b, " in %zu run%s", plan_runs(p), plural(plan_runs(p)));
        bytes_printf(&b, ", about ");
        estimate_put(&b, estimate_us);
    }
    if (o->options->all_us && estimate_us > o->options->all_us) {
        bytes_printf(&b, "; the time limit is ");
        estimate_put(&b, o->options->all_us);
    }
    bytes_u8(&b, '\n');
    print_wrapped(o->stream, &b);
}

/* Prints the output of a run without a fault, and the heading for that of the run with the fault. */
static void print_headings(const struct explore_output *o, const struct plan *p, int64_t estimate_us,
                           struct slice output)
{
    struct bytes b = {0};
    (void)estimate_us;
    progress_end();
    if (output.len > 0) {
        bytes_printf(&b, "--- without a fault\n");
        bytes_put(&b, output.p, (size_t)output.len);
        if (output.p[output.len - 1] != '\n') bytes_u8(&b, '\n');
    }
    bytes_printf(&b, "--- ");
    point_put(&b, &p->list[0].point);
    bytes_u8(&b, '\n');
    print_bytes(o->stream, &b);
}

/* Returns true if the first defect is more important: it has a known mistake, or else more faults. */
static bool precedes(const struct defect *a, const struct defect *b)
{
    bool is_named = a->mistake != MISTAKE_NONE;
    return is_named != (b->mistake != MISTAKE_NONE) ? is_named : a->n_members > b->n_members;
}

static void print_defects(const struct explore_output *o)
{
    const struct defect **sorted = xcalloc(o->defects.n + 1, sizeof *sorted);
    for (size_t i = 0; i < o->defects.n; i++) {
        size_t at = i;
        for (; at > 0 && precedes(&o->defects.list[i], sorted[at - 1]); at--) sorted[at] = sorted[at - 1];
        sorted[at] = &o->defects.list[i];
    }

    for (const struct defect **d = sorted; *d; d++) {
        if ((*d)->n_members == 0) continue;
        struct bytes b = {0};
        bytes_printf(&b, "\n%.*s", SLICE_ARG(bytes_slice(&(*d)->text)));
        put_other_faults(&b, *d);
        put_variations(&b, *d);
        if (o->format == FORMAT_TEXT && o->options->setup.command) put_again(&b, o, *d);
        print_bytes(o->stream, &b);
    }
    free(sorted);
}

static void end_text(const struct explore_output *o, const struct explore_ending *e)
{
    const struct explore_summary *s = e->summary;
    struct bytes b = {0};
    size_t defects = defects_open(&o->defects);
    if (!s->has_run) return;
    print_defects(o);
    bytes_printf(&b, "\n%s", e->counts);
    if (defects > 0 && o->format == FORMAT_TEXT)
        bytes_printf(&b, "\n%zu defect%s. To ignore a defect, copy its first line to FILE and use --known FILE.",
                     defects, plural(defects));
    summary_put_gaps(&b, s);
    bytes_u8(&b, '\n');
    print_wrapped(o->stream, &b);
}

static void end_json(const struct explore_output *o, const struct explore_ending *e)
{
    if (e->summary->has_run) explore_print_json(summary_json(e->summary, defects_open(&o->defects)));
}

static void end_steps(const struct explore_output *o, const struct explore_ending *e)
{
    json_t *line = summary_json(e->summary, defects_open(&o->defects));
    struct bytes end = {0};
    bytes_printf(&end, "%s", e->why ? e->why : e->counts);
    if (e->summary->faults > 0) summary_put_gaps(&end, e->summary);
    FIELDS_SET(line, explore_summary_fields, (end, bytes_text(&end)), (exit, e->exit));
    explore_print_json(line);
    bytes_free(&end);
}

static const struct format {
    const char *subject; /* of a headline */
    /* NULL: nothing is printed before the runs. */
    void (*begin)(const struct explore_output *o, const struct plan *p, int64_t estimate_us, struct slice output);
    bool has_rows; /* each result is a line of JSON */
    bool shows_progress;
    void (*end)(const struct explore_output *o, const struct explore_ending *e);
} formats[] = {
    [FORMAT_TEXT] = {"the command", print_plan, false, true, end_text},
    [FORMAT_ONE_FAULT] = {"the command", print_headings, false, false, end_text},
    [FORMAT_JSON] = {"the command", NULL, true, true, end_json},
    [FORMAT_STEPS] = {"the test", NULL, true, false, end_steps},
};

/* --- single results --- */

/* defect: that of a finding, or NULL. */
static json_t *result_json(const struct explore_output *o, const struct explored *x, const struct defect *defect)
{
    const struct judgement *j = x->finding.judgement;
    json_t *line = OBJECT(explored_fields, (name, x->name), (result, result_name(j->result)), (finding, defect != NULL),
                          (took_us, x->took_us), (reported, j->reported), (reason, gap_rows[j->gap].key));
    if (!defect) return line;
    char *text = finding_text(x, formats[o->format].subject), *again = repeating_command(o, x);
    char *error = xasprintf("%.*s", SLICE_ARG(j->error.trace));
    if (*error) FIELD_SET(line, explored_fields, error, error);
    FIELDS_SET(line, explored_fields, (cause, client_cause_json(j->mistake.cause)),
               (mistake, mistakes[j->mistake.kind].key), (rule, j->mistake.rule), (text, text),
               (defect, defect - o->defects.list + 1), (runs, x->finding.runs), (failures, x->finding.failures));
    if (o->options->setup.command) FIELD_SET(line, explored_fields, again, again);
    free(text);
    free(again);
    free(error);
    return line;
}

/* Adds a finding that is not accepted to its defect. The first one gives the description. */
static void add_finding(struct explore_output *o, struct defect *d, const struct explored *x)
{
    struct bytes body = {0}, brief = {0};
    finding_put_brief(&brief, x->finding.evidence, x->finding.judgement);
    defect_add(d, x->point, x->finding.judgement, bytes_text(&brief));
    if (d->n_members > 1) return;
    char *whole = repeating_command(o, x), *again = again_masked(&o->again, whole);
    free(whole);
    put_fault_options(&d->options, x);
    bytes_u8(&d->options, 0);
    put_headline(&d->text, x, formats[o->format].subject, WRAP_COLUMNS);
    finding_put_body(&body, &x->finding);
    wrap_lines(&d->text, bytes_text(&body));
    if (o->reports.html) d->in_report = explore_report_finding(&o->report, x, again);
    bytes_free(&body);
    free(again);
}

/* Keeps the result for TAP and JUnit. */
static void note_test(struct explore_output *o, const struct explored *x, bool passed)
{
    const struct judgement *j = x->finding.judgement;
    const char *skipped = j->gap != GAP_NONE ? gap_rows[j->gap].words : NULL;
    if (j->result == RESULT_REPORTED) skipped = "stopped the command with the client's error";

    struct bytes why = {0};
    if (!passed) {
        char *text = finding_text(x, formats[o->format].subject), *again = repeating_command(o, x);
        bytes_printf(&why, "%s  again: %s\n", text, again);
        free(text);
        free(again);
    }
    o->tests = xrealloc(o->tests, (o->n_tests + 1) * sizeof *o->tests);
    o->tests[o->n_tests++] = (struct scenario_test){.name = xstrdup(x->name),
                                                    .passed = passed,
                                                    .is = "",
                                                    .why = passed ? NULL : bytes_text(&why),
                                                    .skipped = skipped,
                                                    .took_us = x->took_us};
}

static bool on_result(void *arg, const struct explored *x)
{
    struct explore_output *o = arg;
    const struct judgement *j = x->finding.judgement;
    struct defect *d = result_is_finding(j->result) ? defects_find(&o->defects, j) : NULL;
    enum acceptance known = known_match(&o->known, x->point, d ? KNOWN_FOUND : j->gap ? KNOWN_PLANNED : KNOWN_HANDLED);
    if (d && known == ACCEPTS_DEFECT) d->is_accepted = true;
    bool counts = d && !d->is_accepted && known == ACCEPTS_NOTHING;
    if (counts) add_finding(o, d, x);
    if (o->reports.tap || o->reports.junit) note_test(o, x, !counts);
    if (o->reports.html) explore_report_result(&o->report, x, counts ? d->in_report : 0);
    if (formats[o->format].has_rows) {
        json_t *line = result_json(o, x, d);
        if (d && !counts) FIELD_SET(line, explored_fields, known, true);
        explore_print_json(line);
    }
    return counts;
}

/* --- while the runs take place --- */

static void on_planned(void *arg, const struct plan *p, int64_t estimate_us, struct slice output)
{
    struct explore_output *o = arg;
    o->fixture.planned = p->n;
    for (size_t i = 0; i < p->n_all; i++) known_match(&o->known, &p->list[i].point, KNOWN_PLANNED);
    if (formats[o->format].begin && !o->is_replay) formats[o->format].begin(o, p, estimate_us, output);
    if (!formats[o->format].shows_progress) progress_end();
}

/* The entry of a defect is complete only at the end, so a long exploration names it earlier. */
static void announce(struct explore_output *o)
{
    if (o->unannounced.len > 0 && clock_us() - o->began_us >= ANNOUNCE_AFTER_US) print_wrapped(stderr, &o->unannounced);
}

static void on_found(void *arg, const struct point *p, const struct judgement *j)
{
    struct explore_output *o = arg;
    size_t before = o->announced.n;
    defects_find(&o->announced, j);
    if (o->announced.n == before || known_match(&o->known, p, KNOWN_PLANNED) != ACCEPTS_NOTHING) return;
    o->n_announced++;
    if (o->format == FORMAT_STEPS || o->options->only) return;
    bytes_printf(&o->unannounced, "pseudo-cluster: found after ");
    estimate_put(&o->unannounced, clock_us() - o->began_us);
    bytes_printf(&o->unannounced, ": ");
    point_put_title(&o->unannounced, p);
    bytes_u8(&o->unannounced, '\n');
}

static void on_alone(void *arg, struct slice error)
{
    (void)arg;
    explore_print_message(
        xasprintf("the command fails when several copies run in parallel (%.*s), so `explore` runs one copy at a time",
                  SLICE_ARG(error)));
}

static void on_progress(void *arg, size_t done, size_t of, int64_t left_us)
{
    struct explore_output *o = arg;
    struct bytes b = {0};
    if (!formats[o->format].shows_progress) return;
    announce(o);
    bytes_printf(&b, "%zu of %zu tried, %zu defect%s, about ", done, of, o->n_announced, plural(o->n_announced));
    estimate_put(&b, left_us);
    bytes_printf(&b, " left");
    progress_begin("%s", bytes_text(&b));
    if (!progress_on() && clock_us() - o->printed_us >= LOG_EVERY_US) {
        o->printed_us = clock_us();
        explore_print_message(xstrdup(bytes_text(&b)));
    }
    bytes_free(&b);
}

void explore_output_begin(struct explore_output *o)
{
    o->options->to = (struct explorer){o, on_planned, on_found, on_result, on_alone, on_progress};
    o->stream = o->reports.tap ? stderr : stdout;
    o->began_us = o->printed_us = clock_us();
    if (o->format != FORMAT_STEPS && !o->is_replay) progress_begin("running the command without a fault");
}

/* --- the end --- */

/* Appends the lines of the file of --write-known, and those that it lacks: the lines of --known, and one for each
 * defect that neither file accepts. */
static void put_known(struct bytes *b, struct explore_output *o)
{
    known_put_union(b, &o->kept, &o->known);
    for (const struct defect *d = o->defects.list; d && d < o->defects.list + o->defects.n; d++) {
        struct bytes line = {0};
        for (size_t i = 0; i < d->n_members; i++) {
            const struct point *p = &d->members[i].point;
            if (known_match(&o->kept, p, KNOWN_FOUND) == ACCEPTS_NOTHING) known_put_name(&line, p);
        }
        if (line.len > 0)
            bytes_printf(b, "%s # %s: %s\n", bytes_text(&line), client_causes[d->members[0].cause].key,
                         d->members[0].brief);
        bytes_free(&line);
    }
}

static bool write_reports(struct explore_output *o, const struct explore_ending *e)
{
    struct bytes html = {0}, known = {0};
    bool ok = true;
    if (e->summary->has_run) {
        put_known(&known, o);
        ok &= report_is_written(
            report_write_tests(&o->reports, &o->again, "explore", NULL, e->summary->took_us, o->tests, o->n_tests));
        ok &= report_is_written(report_write(o->new_known, &known));
    }
    if (o->reports.html) explore_report_end(&html, &o->report, e);
    return report_is_written(report_write(o->reports.html, &html)) && ok;
}

static void print_unused_known(const struct known *k)
{
    static const char *const problems[KNOWN_FOUND + 1] = {
        [KNOWN_UNMATCHED] = "matches no fault", [KNOWN_HANDLED] = "matches only faults that the command survives"};
    for (const struct known_line *line = k->lines; line && line < k->lines + k->n; line++) {
        if (!problems[line->use]) continue;
        terminal_line(stderr, "pseudo-cluster: this line of the --known file %s:", problems[line->use]);
        terminal_line(stderr, "  %s", line->text);
    }
}

static void output_free(struct explore_output *o)
{
    for (size_t i = 0; i < o->n_tests; i++) {
        free((char *)o->tests[i].name);
        free((char *)o->tests[i].why);
    }
    free(o->tests);
    known_free(&o->known);
    known_free(&o->kept);
    defects_free(&o->defects);
    defects_free(&o->announced);
    bytes_free(&o->unannounced);
    again_free(&o->again);
    bytes_free(&o->fixture.in);
}

int explore_output_end(struct explore_output *o, const struct explore_summary *s, int exit, char *why)
{
    struct bytes counts = {0}, command = {0};
    summary_put_counts(&counts, s, o->options->search);
    if (o->options->setup.command) test_command_put(&command, o->options->setup.command);
    const struct explore_ending end = {bytes_text(&command), s, bytes_text(&counts), exit, why};
    progress_end();
    formats[o->format].end(o, &end);
    if (!write_reports(o, &end) && exit == EXIT_DONE) exit = EXIT_FAILED;
    if (s->has_run && !o->options->only) print_unused_known(&o->known);
    if (exit == EXIT_INTERRUPTED && o->format != FORMAT_STEPS) explore_print_message(xstrdup("interrupted"));
    if (why) talk_fail(exit, why);
    bytes_free(&counts);
    bytes_free(&command);
    output_free(o);
    return exit;
}
