/* Prints the results of the cells, and writes the reports. */
#include "launcher/tools/torture/recovery/recovery_output.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/page/report.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/wrap.h"
#include "os/clock.h"

/* The fields of a trial in the output of --json. */
struct trial_object {
    const char *fact, *cell, *kind, *result, *violation, *text, *detail, *again, *kept, *repeated_after;
    int64_t acknowledged, took_us, slowest_recovery_us;
    json_t *faults;
};

static const struct {
    const char *name;
    char mark; /* in the table */
} results[TRIAL_RESULTS] = {[TRIAL_PASSED] = {"passed", '.'},
                            [TRIAL_FAILED] = {"failed", 'X'},
                            [TRIAL_NOT_REACHED] = {"not-reached", '-'},
                            [TRIAL_UNTRIED] = {"untried", '?'}};

struct recovery_output {
    const struct recovery_options *o;
    json_t **cells; /* the results by the index of the cell; NULL if it was not tried */
    size_t counts[TRIAL_RESULTS], n_done, n_repeated;
    const json_t *slowest; /* the cell with the longest recovery, or NULL */
    json_t *findings; /* the set of failures that have been printed */
    int64_t began_us, shown_us;
};

/* --- the result of a cell --- */

static void put_fault(struct bytes *b, int victim, const char *role, struct step_trap trap)
{
    bytes_printf(b, "zoo%d (%s) %s at %s", victim, role, step_fault_done(trap.fault), recovery_step_name(trap.step));
}

/* Appends "zoo3 (follower, DIFF) killed at history-stored: it cannot start again". */
static void put_finding(struct bytes *b, const struct cell *c, const struct trial *t)
{
    char role[40];
    int last = t->victims[1] ? t->victims[1] : t->victims[0];
    snprintf(role, sizeof role, "%s, %s", cell_role(c->kind, c->first.side), kind_name(c->kind));
    if (t->victims[0])
        put_fault(b, t->victims[0], c->kind == KIND_OBSERVER ? cell_role(c->kind, c->first.side) : role, c->first);
    else
        bytes_printf(b, "during the recovery (%s), before the fault was injected", kind_name(c->kind));
    if (t->victims[1]) bytes_printf(b, ", then ");
    if (t->victims[1]) put_fault(b, t->victims[1], cell_role(KIND_DIFF, c->second.side), c->second);
    bytes_printf(b, ": ");
    if (t->problem.server && t->problem.server == last) bytes_printf(b, "it ");
    if (t->problem.server && t->problem.server != last) bytes_printf(b, "zoo%d ", t->problem.server);
    bytes_printf(b, "%s", t->problem.text);
}

char *trial_failure_text(const struct cell *c, const struct trial *t)
{
    struct bytes b = {0};
    put_finding(&b, c, t);
    bytes_printf(&b, " (%s)", t->problem.detail);
    return bytes_text(&b);
}

/* An element of `faults` in a trial. */
struct trap_object {
    const char *role, *step, *fault;
    int64_t server;
};

static json_t *trap_json(const char *role, struct step_trap trap, int victim)
{
    return OBJECT(trap_object, (role, role), (step, recovery_step_name(trap.step)),
                  (fault, step_fault_name(trap.fault)), (server, NULL_UNLESS(victim, victim)));
}

json_t *trial_json(const struct cell *c, const struct trial *t, int64_t took_us, const char *kept)
{
    struct bytes name = {0}, text = {0};
    bool failed = t->result == TRIAL_FAILED;
    json_t *faults = json_pack("[o]", trap_json(cell_role(c->kind, c->first.side), c->first, t->victims[0]));
    if (c->second.step)
        json_array_append_new(faults, trap_json(cell_role(KIND_DIFF, c->second.side), c->second, t->victims[1]));
    cell_put_name(&name, c);
    if (failed) put_finding(&text, c, t);
    if (t->result == TRIAL_NOT_REACHED) bytes_printf(&text, "%s", t->missed);
    json_t *all = OBJECT(trial_object, (fact, "recovery-cell"), (cell, bytes_text(&name)), (kind, kind_name(c->kind)),
                         (faults, faults), (result, results[t->result].name),
                         (violation, NULL_UNLESS(failed, violation_name(t->problem.kind))), (text, bytes_text(&text)),
                         (detail, failed ? t->problem.detail : ""), (acknowledged, t->acknowledged), (took_us, took_us),
                         (kept, kept));
    if (t->slowest_us > 0) FIELD_SET(all, trial_object, slowest_recovery_us, t->slowest_us);
    if (t->stall) FIELD_SET(all, trial_object, repeated_after, t->stall);
    bytes_free(&name);
    bytes_free(&text);
    return all;
}

static enum trial_result result_of(const json_t *cell)
{
    enum trial_result r = 0;
    while (r < TRIAL_UNTRIED && strcmp(FIELD(cell, trial_object, result), results[r].name) != 0) r++;
    return r;
}

/* --- while the cells are tried --- */

static bool has_pairs(const struct recovery_output *out)
{
    return out->o->cells.all[0].second.step != STEP_NONE;
}

/* A terminal gets one line that is updated. A log of CI gets a line now and then. */
void output_progress(struct recovery_output *out)
{
    enum { TERMINAL_US = 1000 * 1000, LOG_US = 60 * TERMINAL_US };
    const struct recovery_options *o = out->o;
    bool is_terminal = isatty(STDERR_FILENO);
    int64_t now_us = clock_us(), spent_us = now_us - out->began_us;
    if (o->rig.g->json || now_us - out->shown_us < (is_terminal ? TERMINAL_US : LOG_US)) return;
    struct bytes b = {0};
    int64_t left_us = out->n_done ? spent_us / (int64_t)out->n_done * (int64_t)(o->cells.n - out->n_done) : INT64_MAX;
    if (o->limit_us && o->limit_us - spent_us < left_us) left_us = o->limit_us - spent_us;
    bytes_printf(&b, "%zu of %zu trials, %zu failed", out->n_done, o->cells.n, out->counts[TRIAL_FAILED]);
    if (left_us > 0 && left_us < INT64_MAX) {
        bytes_printf(&b, "; about ");
        put_duration(&b, (left_us / TERMINAL_US + 1) * TERMINAL_US);
        bytes_printf(&b, " left");
    }
    if (is_terminal)
        progress_show("%s", bytes_text(&b));
    else
        fprintf(stderr, "pseudo-cluster: %s\n", bytes_text(&b));
    bytes_free(&b);
    out->shown_us = now_us;
}

/* Counts a failure. Returns true for the first one with this violation and this evidence, apart from numbers. Lost
 * writes are one finding for each kind of recovery, because their evidence does not show a cause. */
static bool is_new_finding(struct recovery_output *out, const json_t *cell)
{
    struct bytes key = {0};
    const char *violation = FIELD(cell, trial_object, violation);
    bool is_exit = strcmp(violation, violation_name(VIOLATED_START)) == 0 ||
                   strcmp(violation, violation_name(VIOLATED_NO_CRASH)) == 0;
    bytes_printf(&key, "%s ", violation);
    for (const char *p = field_string(cell, is_exit ? "detail" : "kind"); *p && *p != '/'; p++)
        if (*p < '0' || *p > '9') bytes_u8(&key, (uint8_t)*p);
    bool is_new = !json_object_get(out->findings, bytes_text(&key));
    json_object_set_new(out->findings, bytes_text(&key), json_true());
    bytes_free(&key);
    return is_new;
}

static void put_indented(struct bytes *b, const char *lines)
{
    char *copy = xstrdup(lines), *rest = copy;
    for (char *line; (line = strsep(&rest, "\n"));) {
        if (*line) bytes_printf(b, "    ");
        put_wrapped(b, line, 4, 6);
    }
    free(copy);
}

static void print_finding(const json_t *cell)
{
    struct bytes b = {0};
    put_wrapped(&b, FIELD(cell, trial_object, text), 0, 2);
    put_indented(&b, FIELD(cell, trial_object, detail));
    bytes_printf(&b, "  again: %s\n", FIELD(cell, trial_object, again));
    if (*FIELD(cell, trial_object, kept)) bytes_printf(&b, "  kept: %s\n", FIELD(cell, trial_object, kept));
    talk_print(&b);
    fflush(stdout);
}

void output_add(struct recovery_output *out, size_t index, json_t *cell)
{
    enum trial_result result = result_of(cell);
    if (result == TRIAL_UNTRIED) {
        json_decref(cell);
        return;
    }
    char *only = xasprintf(" --only '%s'", FIELD(cell, trial_object, cell)), *again = again_line(out->o->again, only);
    FIELD_SET(cell, trial_object, again, again);
    free(again);
    free(only);
    out->cells[index] = cell;
    out->counts[result]++;
    out->n_done++;
    out->n_repeated += *FIELD(cell, trial_object, repeated_after) != '\0';
    if (FIELD(cell, trial_object, slowest_recovery_us) > FIELD(out->slowest, trial_object, slowest_recovery_us))
        out->slowest = cell;
    bool is_news = result == TRIAL_FAILED && is_new_finding(out, cell);
    if (out->o->rig.g->json) {
        json_t *line = json_copy(cell);
        json_object_del(line, "incidents");
        talk_json(line);
        fflush(stdout);
        json_decref(line);
    } else if (is_news || *FIELD(cell, trial_object, kept)) {
        progress_hide();
        print_finding(cell);
    }
}

bool output_has_failure(const struct recovery_output *out)
{
    return out->counts[TRIAL_FAILED] > 0;
}

struct recovery_output *output_new(const struct recovery_options *o)
{
    struct recovery_output *out = xcalloc(1, sizeof *out);
    *out =
        (struct recovery_output){.o = o, .cells = xcalloc(o->cells.n, sizeof *out->cells), .findings = json_object()};
    out->began_us = out->shown_us = clock_us();
    if (o->rig.g->json) return out;
    fprintf(stderr, "pseudo-cluster: %zu trial%s on %d servers of %s", o->cells.n, plural((int64_t)o->cells.n),
            o->rig.voters, o->rig.engine ? o->rig.engine : "zkserver");
    if (has_pairs(out)) fprintf(stderr, ", in the order of seed %" PRIu64, o->seed);
    fputc('\n', stderr);
    return out;
}

/* --- the table --- */

/* One mark for each first fault; 0 if no such cell was selected. */
typedef char table_marks[SIDE_COUNT][STEP_COUNT][KIND_COUNT][STRIKE_COUNT];

/* Several pairs share a mark, which shows the most significant result. */
static void fill_marks(table_marks marks, const struct recovery_output *out)
{
    static const char by_significance[] = "?-.X";
    for (size_t i = 0; i < out->o->cells.n; i++) {
        const struct cell *c = &out->o->cells.all[i];
        char *mark = &marks[c->first.side][c->first.step][c->kind][c->first.fault];
        char own = results[result_of(out->cells[i])].mark;
        if (!*mark || strchr(by_significance, own) > strchr(by_significance, *mark)) *mark = own;
    }
}

static bool has_marks(const void *marks, size_t size)
{
    for (size_t i = 0; i < size; i++)
        if (((const char *)marks)[i]) return true;
    return false;
}

static void end_line(struct bytes *b)
{
    while (b->data[b->len - 1] == ' ') b->len--;
    bytes_u8(b, '\n');
}

static int column_width(enum recovery_kind kind)
{
    int name = (int)strlen(kind_name(kind));
    return (name > STRIKE_COUNT ? name : STRIKE_COUNT) + 1;
}

static bool kind_has_marks(table_marks marks, enum recovery_side side, enum recovery_kind kind)
{
    for (enum recovery_step step = 0; step < STEP_COUNT; step++)
        if (has_marks(marks[side][step][kind], STRIKE_COUNT)) return true;
    return false;
}

/* The first faults of the selected cells. A column of the table has one mark for each of them. */
struct table_faults {
    enum step_fault all[STRIKE_COUNT];
    int n;
};

static struct table_faults selected_faults(const struct recovery_output *out)
{
    bool is_selected[STRIKE_COUNT] = {false};
    for (size_t i = 0; i < out->o->cells.n; i++) is_selected[out->o->cells.all[i].first.fault] = true;

    struct table_faults faults = {0};
    for (enum step_fault f = 0; f < STRIKE_COUNT; f++)
        if (is_selected[f]) faults.all[faults.n++] = f;
    return faults;
}

/* Has a column for each kind that was selected. */
static void put_table(struct bytes *b, table_marks marks, const struct table_faults *faults, enum recovery_side side)
{
    enum { STEP_COLUMN = 18 };
    if (!has_marks(marks[side], sizeof marks[side])) return;
    int widths[KIND_COUNT];
    for (enum recovery_kind k = 0; k < KIND_COUNT; k++)
        widths[k] = kind_has_marks(marks, side, k) ? column_width(k) : 0;

    bytes_printf(b, "\n%-*s", STEP_COLUMN, side == SIDE_LEADER ? "leader" : "follower");
    for (enum recovery_kind k = 0; k < KIND_COUNT; k++) bytes_printf(b, "%-*.*s", widths[k], widths[k], kind_name(k));
    end_line(b);

    for (enum recovery_step step = STEP_NONE + 1; step < STEP_COUNT; step++) {
        if (!has_marks(marks[side][step], sizeof marks[side][step])) continue;
        bytes_printf(b, "  %-*s", STEP_COLUMN - 2, recovery_step_name(step));
        for (enum recovery_kind k = 0; k < KIND_COUNT; k++)
            for (int i = 0; i < widths[k]; i++) {
                uint8_t mark = i < faults->n ? (uint8_t)marks[side][step][k][faults->all[i]] : 0;
                bytes_u8(b, mark ? mark : ' ');
            }
        end_line(b);
    }
}

/* Appends "448 cells in 21 s: 446 passed, 2 failed". */
static void put_counts(struct bytes *b, const struct recovery_output *out)
{
    size_t untried = out->o->cells.n - out->n_done;
    bytes_printf(b, "%zu trial%s in ", out->n_done, plural((int64_t)out->n_done));
    put_duration(b, clock_us() - out->began_us);
    bytes_printf(b, ": %zu passed, %zu failed", out->counts[TRIAL_PASSED], out->counts[TRIAL_FAILED]);
    if (out->counts[TRIAL_NOT_REACHED]) bytes_printf(b, ", %zu not reached", out->counts[TRIAL_NOT_REACHED]);
    if (out->n_repeated) bytes_printf(b, "; %zu repeated alone", out->n_repeated);
    if (untried) bytes_printf(b, "; %zu not tried", untried);
}

static void put_misses(struct bytes *b, const struct recovery_output *out)
{
    enum { SHOWN = 3 };
    for (size_t i = 0, n = 0; i < out->o->cells.n && n < SHOWN; i++) {
        const json_t *cell = out->cells[i];
        if (result_of(cell) != TRIAL_NOT_REACHED) continue;
        char *line = xasprintf("not reached: %s: %s", FIELD(cell, trial_object, cell), FIELD(cell, trial_object, text));
        put_wrapped(b, line, 0, 2);
        free(line);
        n++;
    }
}

static void put_repetitions(struct bytes *b, const struct recovery_output *out)
{
    for (size_t i = 0; i < out->o->cells.n; i++) {
        const char *stall = FIELD(out->cells[i], trial_object, repeated_after);
        if (!*stall) continue;
        char *line = xasprintf("repeated alone: %s: %s", FIELD(out->cells[i], trial_object, cell), stall);
        put_wrapped(b, line, 0, 2);
        free(line);
    }
}

static void print_summary(const struct recovery_output *out)
{
    struct bytes b = {0};
    table_marks marks = {{{{0}}}};
    fill_marks(marks, out);
    struct table_faults faults = selected_faults(out);
    put_table(&b, marks, &faults, SIDE_LEARNER);
    put_table(&b, marks, &faults, SIDE_LEADER);
    bytes_printf(&b, "\nEach table cell shows one result per %sfault, in this order:", has_pairs(out) ? "first " : "");
    for (int i = 0; i < faults.n; i++) bytes_printf(&b, "%s %s", i ? "," : "", step_fault_name(faults.all[i]));
    bytes_printf(&b, ".\n. passed   X failed   - step not reached   ? not tried\n\n");
    put_misses(&b, out);
    put_repetitions(&b, out);
    if (out->slowest) {
        bytes_printf(&b, "slowest recovery: ");
        put_duration(&b, FIELD(out->slowest, trial_object, slowest_recovery_us));
        bytes_printf(&b, ", in %s\n", FIELD(out->slowest, trial_object, cell));
    }
    put_counts(&b, out);
    bytes_u8(&b, '\n');
    talk_print(&b);
}

/* The last line of --json. */
struct recovery_summary_line {
    const char *fact, *engine, *slowest_cell;
    int64_t servers, seed, passed, failed, not_reached, untried, repeated;
    int64_t took_us, slowest_recovery_us;
};

static void print_summary_json(const struct recovery_output *out)
{
    const struct recovery_options *o = out->o;
    json_t *all =
        OBJECT(recovery_summary_line, (fact, "recovery-summary"), (engine, o->rig.engine ? o->rig.engine : "zkserver"),
               (servers, o->rig.voters), (seed, o->seed), (passed, out->counts[TRIAL_PASSED]),
               (failed, out->counts[TRIAL_FAILED]), (not_reached, out->counts[TRIAL_NOT_REACHED]),
               (untried, o->cells.n - out->n_done), (repeated, out->n_repeated), (took_us, clock_us() - out->began_us));
    if (out->slowest)
        FIELDS_SET(all, recovery_summary_line, (slowest_cell, FIELD(out->slowest, trial_object, cell)),
                   (slowest_recovery_us, FIELD(out->slowest, trial_object, slowest_recovery_us)));
    talk_json(all);
    json_decref(all);
}

/* --- files --- */

/* Returns as report_write() does. */
static char *write_junit(const struct recovery_output *out)
{
    struct scenario_test *tests = xcalloc(out->n_done + 1, sizeof *tests);
    size_t n = 0;
    for (size_t i = 0; i < out->o->cells.n; i++) {
        const json_t *cell = out->cells[i];
        if (!cell) continue;
        tests[n++] = (struct scenario_test){
            .name = FIELD(cell, trial_object, cell),
            .passed = result_of(cell) != TRIAL_FAILED,
            .skipped = result_of(cell) == TRIAL_NOT_REACHED ? FIELD(cell, trial_object, text) : NULL,
            .is = "",
            .why = xasprintf("%s\n%s\nagain: %s", FIELD(cell, trial_object, text), FIELD(cell, trial_object, detail),
                             FIELD(cell, trial_object, again)),
            .took_us = FIELD(cell, trial_object, took_us)};
    }
    char *why = report_write_tests(&out->o->reports, out->o->again, "torture --recovery", NULL,
                                   clock_us() - out->began_us, tests, n);
    while (n > 0) free((char *)tests[--n].why);
    free(tests);
    return why;
}

/* Returns the verdict of the page: the first failure, or that there is none. A new reference. */
static json_t *verdict_json(const struct recovery_output *out, bool is_good, const char *counts)
{
    struct report_verdict v = {.is_good = is_good,
                               .headline = is_good ? "The ensemble survived each injected fault"
                                                   : "No failure was found, but the run is incomplete",
                               .text = counts};
    for (size_t i = out->o->cells.n; i-- > 0;) {
        const json_t *cell = out->cells[i];
        if (result_of(cell) != TRIAL_FAILED) continue;
        v.headline = FIELD(cell, trial_object, text);
        v.error = FIELD(cell, trial_object, detail);
        v.again = FIELD(cell, trial_object, again);
    }
    return report_verdict_json(&v);
}

/* The field `recovery` in the data of a report. */
struct page_recovery {
    json_t *steps, *kinds, *cells;
};

static char *write_page(const struct recovery_output *out, bool is_good)
{
    struct bytes b = {0}, counts = {0};
    json_t *cells = json_array(), *steps = json_object(), *kinds = json_array();
    for (size_t i = 0; i < out->o->cells.n; i++)
        if (out->cells[i]) json_array_append(cells, out->cells[i]);
    for (enum recovery_step step = STEP_NONE + 1; step < STEP_COUNT; step++)
        json_object_set_new(steps, recovery_step_name(step), json_string(recovery_step_text(step)));
    for (enum recovery_kind k = 0; k < KIND_COUNT; k++) json_array_append_new(kinds, json_string(kind_name(k)));
    put_counts(&counts, out);
    char *title = xasprintf("Recovery of %s", out->o->rig.engine ? out->o->rig.engine : "zkserver");
    json_t *verdict = verdict_json(out, is_good, bytes_text(&counts));
    json_t *recovery = OBJECT(page_recovery, (steps, steps), (kinds, kinds), (cells, cells));
    report_page_put(&b, &(struct report){.name = title, .verdict = verdict, .recovery = recovery});
    json_decref(recovery);
    json_decref(verdict);
    bytes_free(&counts);
    free(title);
    return report_write(out->o->reports.html, &b);
}

/* --- the end --- */

/* Ctrl-C is a regular end for pairs, because there are too many to try them all. */
static int exit_code(const struct recovery_output *out, bool is_broken)
{
    if (out->counts[TRIAL_FAILED] > 0) return EXIT_FAILED;
    if (is_broken) return EXIT_NO_ENSEMBLE;
    if (*out->o->rig.interrupts && !has_pairs(out)) return EXIT_INTERRUPTED;
    return out->counts[TRIAL_PASSED] > 0 ? EXIT_DONE : EXIT_FAILED;
}

int output_end(struct recovery_output *out, bool is_broken)
{
    const struct recovery_options *o = out->o;
    int exit = exit_code(out, is_broken);
    progress_hide();
    if (o->rig.g->json)
        print_summary_json(out);
    else if (out->n_done > 0 || !is_broken)
        print_summary(out);
    bool is_written = report_is_written(write_junit(out));
    if (o->reports.html) is_written &= report_is_written(write_page(out, exit == EXIT_DONE));
    for (size_t i = 0; i < o->cells.n; i++) json_decref(out->cells[i]);
    json_decref(out->findings);
    free(out->cells);
    free(out);
    return is_written || exit ? exit : EXIT_FAILED;
}
