/* Words the routine, and the result of a fault with its evidence. */
#include "launcher/tools/drill/result_line.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/tools/drill/drill_plan.h"
#include "launcher/tools/drill/remedy.h"
#include "launcher/tools/drill/routine_text.h"

enum { DIFFERENCES_SHOWN = 8, DIFFERENCES_LISTED = 1000, FINDING_LINES = 3, SHORT_TICK_TIMEOUT_US = 10 * US_PER_S };

#define WORK_IS_UNKNOWN "the servers do not report whether the service sends requests. To verify its work, use --check"

/* --- the routine --- */

static void add_note(json_t *notes, const char *note)
{
    json_array_append_new(notes, json_string(note));
}

static json_t *make_notes(const struct sampler *o, const char *idle)
{
    const struct drill_options *options = o->testbed->options;
    json_t *notes = json_array();
    if (idle) add_note(notes, idle);

    bool may_be_shortened = o->has_other_servers && o->timeout_us == SHORT_TICK_TIMEOUT_US;
    if (options->has_short_tick && o->is_shortened)
        add_note(notes, "the tick of 500 ms has shortened a session timeout to 10 s. To keep it, use --tick");
    else if (options->has_short_tick && may_be_shortened)
        add_note(notes, "the tick of 500 ms may have shortened a session timeout to 10 s. To keep it, use --tick");

    if (o->has_other_servers)
        add_note(notes, "Apache ZooKeeper reports neither requests nor watches on children. So the rules for regular "
                        "requests, for regular writes, for writes in turns and for these watches are omitted");
    else if (o->lacks_requests)
        add_note(notes, "the servers cannot count all requests, so the rules for requests and writes are omitted");

    bool lacks_instance = false;
    for (size_t i = 0; i < o->n_connected; i++) lacks_instance |= o->connected[i].instance == 0;
    if (lacks_instance)
        add_note(notes, "the processes of sessions are unknown. So the rule for writes in turns is omitted, and a "
                        "fault of one instance may miss the one that leads");
    return notes;
}

json_t *routine_line_new(const struct sampler *o, const struct routine *routine, bool is_relearned)
{
    struct bytes text = {0}, idleness = {0};
    routine_put_brief(&text, routine);
    routine_put_idleness(&idleness, routine, o->testbed->options->load != NULL);
    const char *idle = bytes_text(&idleness);

    /* Without the counts of requests, a busy service can have an empty routine. */
    if (o->lacks_requests) idle = o->testbed->options->service.spec.check ? NULL : WORK_IS_UNKNOWN;
    if (routine_has_work(routine)) idle = NULL;
    json_t *line =
        OBJECT(drill_routine_line, (routine, bytes_text(&text)), (sessions, routine_total(routine, RULE_SESSIONS)),
               (ephemerals, routine_total(routine, RULE_EPHEMERALS)), (watches, routine_total(routine, RULE_WATCH)),
               (notes, make_notes(o, idle)), (idle, idle));
    if (is_relearned) FIELD_SET(line, drill_routine_line, relearned, true);
    bytes_free(&idleness);
    bytes_free(&text);
    return line;
}

/* --- the parts of a failure --- */

static void put_difference(struct bytes *b, const struct trial_record *r, const struct routine_difference *d)
{
    routine_put_difference(b, d, r->before, &r->judgement->after, r->strike->has_killed);
}

static json_t *list_differences(const struct trial_record *r, const struct routine_differences *differences)
{
    json_t *all = json_array();
    for (size_t i = 0; i < differences->n && i < DIFFERENCES_LISTED; i++) {
        const struct routine_difference *d = &differences->all[i];
        struct bytes text = {0};
        put_difference(&text, r, d);
        json_array_append_new(all, OBJECT(drill_difference, (rule, routine_rule_name(d->item->rule)),
                                          (path, NULL_UNLESS(*d->item->key, d->item->key)), (expected, d->expected),
                                          (found, d->found), (text, bytes_text(&text))));
        bytes_free(&text);
    }
    return all;
}

/* Returns the last lines of the output of a failed process or check. */
static struct slice last_lines(const struct trial_judgement *j, int n)
{
    const char *text = j->output ? j->output : "", *end = text + strlen(text);
    while (end > text && strchr(" \r\n", end[-1])) end--;

    const char *start = end;
    while (start > text && (start[-1] != '\n' || --n > 0)) start--;
    return slice_of(start, (size_t)(end - start));
}

static void put_summary(struct bytes *b, const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    if (j->kind != JUDGED_ROUTINE) {
        service_put_brief(b, j->message);
        if (j->kind == JUDGED_CHECK && last_lines(j, 1).len > 0) bytes_printf(b, " %.*s", SLICE_ARG(last_lines(j, 1)));
        return;
    }

    put_difference(b, r, &j->differences.all[0]);
    size_t n_others = j->differences.n - 1;
    if (n_others) bytes_printf(b, ", and %zu more difference%s", n_others, plural(n_others));
}

static void put_differences(struct bytes *b, const struct trial_record *r)
{
    const struct routine_differences *d = &r->judgement->differences;
    if (d->n == 0) return;

    put_duration(b, r->judgement->waited_us);
    bytes_printf(b, " later, the routine had these differences, which a run without a fault does not have:\n");
    for (size_t i = 0; i < d->n && i < DIFFERENCES_SHOWN; i++) {
        bytes_printf(b, "- ");
        put_difference(b, r, &d->all[i]);
        bytes_printf(b, "\n");
    }
    if (d->n > DIFFERENCES_SHOWN) bytes_printf(b, "- and %zu more\n", d->n - DIFFERENCES_SHOWN);
}

static void put_evidence(struct bytes *b, const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    if (r->surplus)
        bytes_printf(b,
                     "The fault had left %" PRId64 " connected sessions instead of %" PRId64 ", so it was repeated.\n",
                     r->surplus->found, r->surplus->expected);
    bytes_printf(b, "%s\n", r->strike->story);
    put_differences(b, r);

    /* The message about a check has the output of the service. */
    if (j->kind == JUDGED_CHECK) {
        bytes_printf(b, "%s\n", j->message);
        return;
    }

    if (j->kind != JUDGED_ROUTINE) {
        service_put_brief(b, j->message);
        bytes_printf(b, ".\n");
    }
    if (j->kind == JUDGED_EXITED && r->previous)
        bytes_printf(b, "The service had passed %s on this ensemble, so that fault can also be the cause.\n",
                     r->previous->name);
    bytes_printf(b, "%s", r->facts->blocks ? r->facts->blocks : "");

    if (r->has_changing_sessions)
        bytes_printf(b, "The number of sessions kept changing afterwards.\n");
    else if (r->has_leak && r->leaker && r->options->instances > 1)
        bytes_printf(b, "When the fault was repeated, instance %d gained sessions a second time.\n", r->leaker);
    else if (r->has_leak)
        bytes_printf(b, "When the fault was repeated, the service gained sessions again.\n");
}

/* Returns the field `finding`, which the caller frees. It omits the ids and times, which differ in each run. */
static char *name_finding(const struct trial_judgement *j, const char *headline, const char *remedy)
{
    const struct slice output = last_lines(j, FINDING_LINES);
    uint64_t hash = hash_bytes(hash_bytes(0, headline, strlen(headline)), remedy, strlen(remedy));
    hash = hash_bytes(hash, output.p, (size_t)output.len);
    for (size_t i = 0; i < j->differences.n; i++)
        hash = hash_u64(hash + j->differences.all[i].item->id + (uint64_t)j->differences.all[i].error);
    return xasprintf("%016" PRIx64, hash);
}

/* Appends the options that repeat the trials on this ensemble. --skip can have changed which instance they strike. */
static void put_selection(struct bytes *b, const struct trial_record *r)
{
    char *names = xasprintf("%s%s", r->earlier, r->strike->trial->name);
    bytes_printf(b, " --only ");
    put_word(b, names);
    free(names);

    for (size_t i = 0; i < json_array_size(r->options->skipped); i++) {
        const char *name = json_string_value(json_array_get(r->options->skipped, i));
        if (drill_trial_named(name).instance) bytes_printf(b, " --skip %s", name);
    }
}

static void add_failure(json_t *line, const struct trial_record *r)
{
    struct bytes evidence = {0}, remedy = {0}, before = {0}, after = {0};
    put_evidence(&evidence, r);
    const char *headline = remedy_put(&remedy, r);
    routine_put_lines(&before, r->before);
    routine_put_lines(&after, &r->judgement->after);

    struct bytes selection = {0};
    put_selection(&selection, r);
    char *again = again_line(&r->options->again, bytes_text(&selection));
    char *finding = name_finding(r->judgement, headline, bytes_text(&remedy));
    FIELDS_SET(line, drill_result_line, (finding, finding), (headline, headline), (evidence, bytes_text(&evidence)),
               (remedy, bytes_text(&remedy)), (differences, list_differences(r, &r->judgement->differences)),
               (before, bytes_text(&before)), (after, bytes_text(&after)), (again, again));

    bytes_free(&evidence);
    bytes_free(&remedy);
    bytes_free(&before);
    bytes_free(&after);
    free(again);
    free(finding);
    bytes_free(&selection);
}

/* --- the line --- */

static void put_survival(struct bytes *b, const struct trial_record *r)
{
    if (r->judgement->kind == JUDGED_FINISHED) {
        service_put_brief(b, r->judgement->message);
        bytes_printf(b, ", which --lazy accepts");
    } else if (r->dropped.n > 0) {
        bytes_printf(b, "differs only as it does without a fault: ");
        put_difference(b, r, &r->dropped.all[0]);
    } else if (r->judgement->has_polled_watch) {
        bytes_printf(b, "back, except for a watch on a path that it polls");
    } else if (r->judgement->has_further_session) {
        bytes_printf(b, "back, with a further session");
    } else if (routine_is_empty(r->before)) {
        bytes_printf(b, "still running");
    } else {
        bytes_printf(b, "back after %.1f s", (double)r->judgement->back_us / (double)US_PER_S);
    }

    size_t n = r->strike->n_spared;
    if (n) bytes_printf(b, "; %zu %s not tried", n, n == 1 ? "watch was" : "watches were");
}

json_t *result_line_new(const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    struct bytes summary = {0};
    const char *result = DRILL_OMITTED;
    bool has_survived = j->kind == JUDGED_BACK || j->kind == JUDGED_FINISHED;
    if (r->options->instances > 1 && r->strike->instance && r->strike->story)
        bytes_printf(&summary, "struck instance %d: ", r->strike->instance);
    if (r->strike->omitted) {
        bytes_printf(&summary, "%s", r->strike->omitted);
    } else if (r->unconfirmed) {
        bytes_printf(&summary, "%s: ", r->unconfirmed);
        put_summary(&summary, r);
    } else if (has_survived && r->strike->has_only_reset) {
        bytes_printf(&summary, "no reply was lost; the service has survived a reset of its connections");
        if (!r->options->load) bytes_printf(&summary, ". For regular writes, use --load");
    } else if (has_survived) {
        result = DRILL_SURVIVED;
        put_survival(&summary, r);
    } else {
        result = DRILL_FAILED;
        put_summary(&summary, r);
    }

    bool is_back = strcmp(result, DRILL_SURVIVED) == 0 && j->kind == JUDGED_BACK && r->dropped.n == 0;
    bool has_exception = j->has_polled_watch || j->has_further_session;
    json_t *line =
        OBJECT(drill_result_line, (fault, r->fault->name), (trial, r->strike->trial->name), (result, result),
               (summary, bytes_text(&summary)), (instance, NULL_UNLESS(r->strike->instance, r->strike->instance)),
               (took_us, r->took_us), (back_us, NULL_UNLESS(is_back && !has_exception, j->back_us)),
               (dropped, list_differences(r, &r->dropped)), (kept, r->kept));
    if (r->strike->n_spared) FIELD_SET(line, drill_result_line, untried_watches, (int64_t)r->strike->n_spared);
    if (strcmp(result, DRILL_FAILED) == 0) add_failure(line, r);
    bytes_free(&summary);
    return line;
}
