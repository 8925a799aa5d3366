/* Words the routine, and the result of a fault with its evidence and its remedy. */
#include "launcher/tools/drill/result_line.h"

#include <inttypes.h>
#include <stdlib.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/system/text.h"
#include "launcher/testing/output/client_error.h"
#include "launcher/testing/services/service_text.h"
#include "launcher/tools/drill/drill_plan.h"
#include "launcher/tools/drill/routine_text.h"
#include "os/files/text.h"
#include "wire/proto.h"

enum {
    DIFFERENCES_SHOWN = 8,
    DIFFERENCES_LISTED = 1000,
    IGNORES_SHOWN = 3,
    FINDING_LINES = 3,
    SHORT_TICK_TIMEOUT_US = 10 * US_PER_S
};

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

#define LOST_DELETE "request-lost:delete "

/* A mistake of the service: what it does wrong, and what to change. */
struct diagnosis {
    const char *headline, *remedy;
};

static const struct diagnosis hang = {
    "the client hangs after it has connected",
    "Do not wait for a reply in a listener or a watcher. Send the request from another thread."};

static const char *remedy_for_error(const struct drill_fault *fault, int32_t error)
{
    bool is_new = fault->strikes == STRIKES_PROCESS;
    switch (error) {
    case ZK_NO_AUTH: return "Send the credentials on each new connection, and give them to each new client.";
    case ZK_NO_NODE:
        return "Handle NoNode. Another session or an earlier attempt can have deleted the znode, and so can an expiry.";
    case ZK_BAD_VERSION: return "Read the version again after a write whose result is unknown, and after BadVersion.";
    case ZK_NODE_EXISTS: return client_causes[is_new ? CAUSE_OLD_EPHEMERAL : CAUSE_NODE_EXISTS].remedy;
    default: return "Handle this error, instead of sending the same request again.";
    }
}

static struct diagnosis diagnose_routine(const struct drill_fault *fault, const struct routine_difference *d)
{
    bool has_more = d->found > d->expected;
    enum client_cause lost = fault->strikes == STRIKES_PROCESS ? CAUSE_OLD_EPHEMERAL : CAUSE_LOST_SESSION;
    switch (d->item->rule) {
    case RULE_SILENT: return hang;
    case RULE_SESSIONS:
        if (has_more)
            return (struct diagnosis){"the service keeps more sessions than before",
                                      "Keep one client, which reconnects by itself, or close the old client before you "
                                      "create a new one."};
        return (struct diagnosis){"the service does not reconnect", NULL};
    case RULE_NAME:
    case RULE_EPHEMERALS:
        if (has_more)
            return (struct diagnosis){"the service keeps more ephemeral znodes than before",
                                      client_causes[CAUSE_SEQUENTIAL].remedy};
        return (struct diagnosis){"the service does not restore its ephemeral znode", client_causes[lost].remedy};
    case RULE_RESULTS:
        return (struct diagnosis){"the requests of the service are refused", remedy_for_error(fault, d->error)};
    case RULE_WATCH:
    case RULE_WATCHERS:
        return (struct diagnosis){"the service does not set its watch again", client_causes[CAUSE_LOST_WATCH].remedy};
    case RULE_TURNS:
        return (struct diagnosis){"two instances do the work of one", client_causes[CAUSE_TWO_OWNERS].remedy};
    default:
        return (struct diagnosis){"the service does not resume its regular work",
                                  client_causes[CAUSE_NOT_CAUGHT].remedy};
    }
}

/* Returns the server's error that the output names last, or 0 if there is none or a lost connection follows it. */
static int32_t rejection_in(const char *output)
{
    static const int32_t codes[] = {ZK_NODE_EXISTS, ZK_NO_NODE, ZK_BAD_VERSION};
    int32_t found = 0;
    for (struct slice rest = slice_str(output ? output : ""), line; text_line(&rest, &line);) {
        struct slice type = slice_of(line.p, 0);
        while (type.len < line.len && line.p[type.len] != ':') type.len++;
        if (client_error_of_type(type) || client_error_of_text(line)) found = 0;
        for (size_t i = 0; i < sizeof codes / sizeof *codes; i++)
            if (client_error_is_rejection(line, codes[i])) found = codes[i];
    }
    return found;
}

static struct diagnosis diagnose(const struct drill_trial *trial, const struct trial_judgement *j)
{
    const struct drill_fault *fault = trial->fault;
    if (j->kind == JUDGED_EXITED && rejection_in(j->output))
        return (struct diagnosis){"the service exits", remedy_for_error(fault, rejection_in(j->output))};
    if (j->kind == JUDGED_EXITED)
        return (struct diagnosis){"the service exits",
                                  fault->remedy ? fault->remedy : client_causes[fault->after_exit].remedy};
    if (j->kind == JUDGED_HUNG) return hang;
    if (j->kind == JUDGED_CHECK)
        return (struct diagnosis){"the check of the service fails",
                                  "If the service needs more time to recover, use --within."};

    struct diagnosis found = {"the service does not reconnect", NULL};
    if (j->kind == JUDGED_ROUTINE) found = diagnose_routine(fault, &j->differences.all[0]);

    const struct routine_difference *first = j->kind == JUDGED_ROUTINE ? j->differences.all : NULL;
    bool is_lack = !first || (!first->error && first->found <= first->expected);
    if (fault->remedy && is_lack) found.remedy = fault->remedy;
    if (first && strncmp(trial->name, LOST_DELETE, strlen(LOST_DELETE)) == 0)
        found.remedy = client_causes[CAUSE_KEPT_LOCK].remedy;

    /* A client without its credentials cannot restore anything else. */
    for (size_t i = 0; i < j->differences.n; i++)
        if (j->differences.all[i].error == ZK_NO_AUTH) found = diagnose_routine(fault, &j->differences.all[i]);

    if (!found.remedy && fault->after_absence == CAUSE_NONE)
        found.remedy = "Pass all servers of $ZOOKEEPER_CONNECT to the client.";
    if (!found.remedy) found.remedy = client_causes[fault->after_absence].remedy;
    return found;
}

/* Appends the options with which the user can declare the behaviour as intended. */
static void put_options(struct bytes *b, const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    const struct service_spec *spec = &r->options->service.spec;
    if (j->kind == JUDGED_EXITED && !spec->restarts)
        bytes_printf(b, " If production restarts the service after such an exit, use --restart.");
    if (j->kind == JUDGED_ABSENT && !spec->is_lazy)
        bytes_printf(b, " If the service connects only on demand, use --lazy.");

    /* --ignore would also hide the other differences under its path. */
    bool are_watches = j->differences.n > 0;
    for (size_t i = 0; i < j->differences.n; i++)
        are_watches &=
            j->differences.all[i].item->rule == RULE_WATCH || j->differences.all[i].item->rule == RULE_WATCHERS;
    if (!are_watches) return;

    /* A line that begins with a blank is not wrapped. */
    bytes_printf(b, " If the service sets a watch only on demand, as for a cache, use:\n ");
    for (size_t i = 0; i < j->differences.n && i < IGNORES_SHOWN; i++) {
        /* In --ignore, a '*' matches any text, so this pattern would match the paths of other rules. */
        const struct routine_item *item = j->differences.all[i].item;
        bytes_printf(b, " --ignore ");
        put_word(b, strncmp(item->key, "/*", 2) == 0 ? item->example : item->key);
    }
}

static void put_evidence(struct bytes *b, const struct trial_record *r)
{
    const struct trial_judgement *j = r->judgement;
    bytes_printf(b, "%s\n", r->strike->story);
    if (j->kind == JUDGED_CHECK) {
        bytes_printf(b, "%s\n", j->message);
        return;
    }

    if (j->kind == JUDGED_ROUTINE) {
        put_duration(b, j->waited_us);
        bytes_printf(b, " later, the routine had these differences, which a run without a fault does not have:\n");
    } else {
        service_put_brief(b, j->message);
        bytes_printf(b, ".\n");
    }
    if (j->kind == JUDGED_EXITED && r->previous)
        bytes_printf(b, "The service had passed %s on this ensemble, so that fault can also be the cause.\n",
                     r->previous->name);
    for (size_t i = 0; i < j->differences.n && i < DIFFERENCES_SHOWN; i++) {
        bytes_printf(b, "- ");
        put_difference(b, r, &j->differences.all[i]);
        bytes_printf(b, "\n");
    }
    if (j->differences.n > DIFFERENCES_SHOWN) bytes_printf(b, "- and %zu more\n", j->differences.n - DIFFERENCES_SHOWN);
    bytes_printf(b, "%s", r->blocks ? r->blocks : "");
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
    const struct diagnosis diagnosis = diagnose(r->strike->trial, r->judgement);
    struct bytes evidence = {0}, remedy = {0}, before = {0}, after = {0};
    put_evidence(&evidence, r);
    bytes_printf(&remedy, "%s", diagnosis.remedy);
    put_options(&remedy, r);
    routine_put_lines(&before, r->before);
    routine_put_lines(&after, &r->judgement->after);

    struct bytes selection = {0};
    put_selection(&selection, r);
    char *again = again_line(&r->options->again, bytes_text(&selection));
    char *finding = name_finding(r->judgement, diagnosis.headline, bytes_text(&remedy));
    FIELDS_SET(line, drill_result_line, (finding, finding), (headline, diagnosis.headline),
               (evidence, bytes_text(&evidence)), (remedy, bytes_text(&remedy)),
               (differences, list_differences(r, &r->judgement->differences)), (before, bytes_text(&before)),
               (after, bytes_text(&after)), (again, again));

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
    if (r->options->instances > 1 && r->strike->instance && r->strike->story)
        bytes_printf(&summary, "struck instance %d: ", r->strike->instance);
    if (r->strike->omitted) {
        bytes_printf(&summary, "%s", r->strike->omitted);
    } else if (r->unconfirmed) {
        bytes_printf(&summary, "%s: ", r->unconfirmed);
        put_summary(&summary, r);
    } else if (j->kind == JUDGED_BACK || j->kind == JUDGED_FINISHED) {
        result = DRILL_SURVIVED;
        put_survival(&summary, r);
    } else {
        result = DRILL_FAILED;
        put_summary(&summary, r);
    }

    bool is_back = strcmp(result, DRILL_SURVIVED) == 0 && j->kind == JUDGED_BACK && r->dropped.n == 0;
    json_t *line =
        OBJECT(drill_result_line, (fault, r->fault->name), (trial, r->strike->trial->name), (result, result),
               (summary, bytes_text(&summary)), (instance, NULL_UNLESS(r->strike->instance, r->strike->instance)),
               (took_us, r->took_us), (back_us, NULL_UNLESS(is_back && !j->has_polled_watch, j->back_us)),
               (dropped, list_differences(r, &r->dropped)), (kept, r->kept));
    if (r->strike->n_spared) FIELD_SET(line, drill_result_line, untried_watches, (int64_t)r->strike->n_spared);
    if (strcmp(result, DRILL_FAILED) == 0) add_failure(line, r);
    bytes_free(&summary);
    return line;
}
