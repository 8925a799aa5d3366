/* Decides whether a run shows a defect. */
#include "launcher/tools/explore/judge/finding.h"

#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/testing/output/source_line.h"
#include "launcher/testing/output/test_output.h"
#include "launcher/tools/explore/judge/renumbering.h"
#include "launcher/tools/explore/plan/races.h"
#include "wire/proto.h"

#define RESULT_ROW(name, text, finding, title) {text, title, finding},
static const struct {
    const char *name, *title;
    bool is_finding;
} results[] = {RESULTS(RESULT_ROW)};

const char *result_name(enum result r)
{
    return results[r].name;
}

bool result_is_finding(enum result r)
{
    return results[r].is_finding;
}

const char *result_title(enum result r)
{
    return results[r].title;
}

void evidence_free(struct evidence *e)
{
    request_log_free(&e->log);
    bytes_free(&e->output);
    bytes_free(&e->record);
    contents_free(&e->contents);
    *e = (struct evidence){0};
}

const struct logged *evidence_hit(const struct evidence *e)
{
    return fault_effect(e->point->fault) == DELAYS_REQUEST ? request_log_late(&e->log) : request_log_lost(&e->log);
}

void baseline_free(struct baseline *usual)
{
    for (size_t i = 0; i < usual->n_logs; i++) request_log_free(&usual->logs[i]);
    for (size_t i = 0; i < usual->n_contents; i++) contents_free(&usual->contents[i]);
    if (usual->twice) evidence_free(usual->twice);
    free(usual->twice);
    free(usual->contents);
    map_free(&usual->test_requests);
}

bool baseline_is_steady(const struct baseline *usual, const struct logged *write)
{
    for (size_t i = 0; i < usual->n_logs; i++) {
        const struct logged *same = request_log_find(&usual->logs[i], write->name, write->nth);
        if (!same || !logged_is_same(same, write)) return false;
    }
    return true;
}

/* --- the persistent znodes --- */

bool baseline_ignores(const struct baseline *usual, const char *pattern)
{
    for (struct slice lines = usual->ignored; lines.len > 0;)
        if (wildcard_matches(slice_take_line(&lines), slice_str(pattern))) return true;
    return false;
}

static bool sets_data(const struct logged *r, const char *pattern)
{
    for (size_t i = 0; i < r->n_places; i++)
        if (r->places[i].op == OP_SET_DATA && strcmp(r->places[i].pattern, pattern) == 0) return true;
    return false;
}

/* Returns true if a znode is set only by a multi that creates a lasting ephemeral znode. Such a znode is the epoch of a
 * leader, and each fault may cause another election. */
static bool baseline_has_epoch(const struct baseline *usual, const char *pattern)
{
    const struct request_log *l = &usual->logs[0];
    bool is_set = false;
    for (size_t at = 0; at < l->n; at++) {
        if (!logged_succeeded(&l->list[at]) || !sets_data(&l->list[at], pattern)) continue;
        if (!finding_creates_ephemeral(l, &l->list[at], true)) return false;
        is_set = true;
    }
    return is_set;
}

/* Returns true if a marked teardown changes the data, so that those at the end of the run prove nothing. */
static bool cleans_up(const struct request_log *l)
{
    for (const struct logged *r = request_log_write_after(l, 1); r && r < l->list + l->n; r++)
        if (r->in_fixture && r->writes) return true;
    return false;
}

void baseline_add_gaps(const struct baseline *usual, struct gaps *gaps)
{
    static char seen;
    const struct request_log *l = &usual->logs[0];
    if (usual->is_test && l->phase < PHASE_TEST)
        gaps_add(gaps, GAP_UNMARKED,
                 l->phase == PHASE_IGNORED ? "the marked tests overlap, or the work lies outside the marks"
                                           : "the test has no marks, and no hook could attach to its runner");

    struct comparison c = {.usual = usual->contents, .n_usual = usual->n_contents};
    struct map patterns = {0};
    for (size_t u = 0; u < usual->n_contents; u++)
        for (size_t i = 0; i < usual->contents[u].n; i++) {
            const char *pattern = usual->contents[u].list[i].pattern;
            c.test = usual->contents[u].list[i].test;
            if (map_put(&patterns, hash_bytes(c.test, pattern, strlen(pattern)), &seen)) continue;
            if (baseline_ignores(usual, pattern)) continue;
            if (!contents_are_steady(&c, pattern))
                gaps_add(gaps, GAP_UNSTEADY, pattern);
            else if (baseline_has_epoch(usual, pattern))
                gaps_add(gaps, GAP_EPOCH, pattern);
        }
    map_free(&patterns);
}

/* The znodes that may differ in one run, besides epochs and those of --ignore. */
struct tolerance {
    enum {
        TOLERATES_NOTHING,
        TOLERATES_SECOND_START, /* the znodes that a second start of the command changes */
        TOLERATES_BOTH_WRITES,  /* those that the killed process and the new one have written */
    } rule;
    bool has_leftovers; /* temporary znodes with a random name may differ, whatever the rule is */
    const struct request_log *log;
    const struct comparison *comparison;
    const struct baseline *usual;
    struct renumbering renumbering;
    const char *renumbered, *parent; /* see struct differences */
};

static bool has_changed(const struct logged *r, const char *pattern)
{
    return r->writes && logged_succeeded(r) && logged_concerns(r, pattern);
}

/* Returns true if one of these requests has written a znode with this pattern. */
static bool has_written(const struct logged *from, const struct logged *to, const char *pattern)
{
    for (const struct logged *r = from; r < to; r++)
        if (has_changed(r, pattern)) return true;
    return false;
}

static bool is_leftover(const struct baseline *usual, const char *pattern)
{
    const struct request_log *l = &usual->logs[0];
    return strchr(pattern, '*') && has_written(l->list, l->list + l->n, pattern) &&
           !contents_differ(&usual->contents[0], &(struct contents){0}, pattern);
}

static bool has_created_child(const struct request_log *l, const char *pattern)
{
    for (const struct logged *r = l->list; r < l->list + l->n; r++)
        for (const struct logged_place *p = r->places; p && p < r->places + r->n_places; p++)
            if (p->op == OP_CREATE && pattern_is_parent(slice_str(pattern), slice_str(p->pattern))) return true;
    return false;
}

/* Code that runs only after a fault creates the parents of its znodes, and rarely deletes them. A child that remains is
 * a difference of its own. */
static bool is_new_parent(const struct tolerance *t, const char *pattern)
{
    const struct request_log *usual = &t->usual->logs[0];
    return contents_have_empty(t->comparison->run, t->comparison->test, pattern) &&
           has_created_child(t->log, pattern) && !has_written(usual->list, usual->list + usual->n, pattern);
}

static bool follows_rule(const struct tolerance *t, const char *pattern)
{
    const struct request_log *l = t->log;
    if (baseline_ignores(t->usual, pattern) || baseline_has_epoch(t->usual, pattern)) return true;
    if (request_log_completes(l, &t->usual->logs[0], t->comparison->test, pattern)) return true;
    if (t->has_leftovers && is_leftover(t->usual, pattern)) return true;
    if (t->rule == TOLERATES_SECOND_START)
        return contents_differ(&t->usual->contents[0], &t->usual->twice->contents, pattern);
    return t->rule == TOLERATES_BOTH_WRITES && has_written(l->list, l->list + l->hit, pattern) &&
           has_written(l->list + l->hit, l->list + l->n, pattern);
}

static bool tolerates(void *arg, const char *pattern)
{
    struct tolerance *t = arg;
    if (follows_rule(t, pattern)) return true;
    if (renumbering_explains(&t->renumbering, pattern))
        t->renumbered = pattern;
    else if (is_new_parent(t, pattern))
        t->parent = pattern;
    else
        return false;
    return true;
}

/* Returns true if a process has ended, and no run without a fault shows the right result of its restart. That is so
 * for a service, and for a command that does not exit. */
static bool has_unknown_restart(const struct evidence *e, const struct baseline *usual)
{
    return !usual->twice && (e->killed || e->log.restart);
}

/* Returns the number of the test at whose end the data are compared: the one that the fault has hit. Returns 0 for the
 * end of the run. A test that was killed repeats its work without a teardown, so only its final data are comparable. */
static size_t compared_test(const struct evidence *e, const struct baseline *usual, const struct logged *hit)
{
    size_t test = hit->tests_ended + (!(hit->in_fixture || hit->is_overdue) || hit->tests_ended == 0);
    bool has_ended = test <= e->log.tests_ended && test <= usual->logs[0].tests_ended;
    bool is_killed = e->killed && !e->has_service;
    bool hides_data = usual->has_unmarked_end || cleans_up(&e->log) || cleans_up(&usual->logs[0]);
    return has_ended && !is_killed && hides_data ? test : 0;
}

/* After a kill, the data of two starts are right as well. */
static struct differences compare_test(const struct evidence *e, const struct baseline *usual, size_t test,
                                       bool has_leftovers)
{
    struct comparison c = {&e->contents, usual->contents, usual->n_contents, tolerates, .test = test};
    struct tolerance t = {.has_leftovers = has_leftovers, .log = &e->log, .comparison = &c, .usual = usual};
    c.arg = &t;
    /* A command may process children in any order, so its data may differ. */
    if (fault_effect(e->point->fault) == REORDERS_CHILDREN) return (struct differences){0};
    if (has_unknown_restart(e, usual))
        t.rule = TOLERATES_BOTH_WRITES;
    else if (e->killed && (!e->log.restart || !contents_mix(&c, &usual->twice->contents)))
        t.rule = TOLERATES_SECOND_START;
    renumbering_find_numbers(&t.renumbering, &e->log, &usual->logs[0]);
    struct contents run = contents_of_test(&e->contents, test), once = contents_of_test(&usual->contents[0], test);
    renumbering_compare(&t.renumbering, &run, &once);
    struct differences found = contents_compare(&c);
    found.renumbered = t.renumbered;
    found.parent = t.parent;
    renumbering_free(&t.renumbering);
    return found;
}

/* One run can have faults in several tests. */
static struct differences compare_data(const struct evidence *e, const struct baseline *usual, bool has_leftovers)
{
    const struct logged *last = evidence_hit(e);
    for (const struct logged *hit = e->log.list; hit < last; hit++) {
        size_t test = hit->lost && hit->tests_ended < last->tests_ended ? compared_test(e, usual, hit) : 0;
        struct differences found = test ? compare_test(e, usual, test, has_leftovers) : (struct differences){0};
        if (found.n > 0) return found;
    }
    return compare_test(e, usual, compared_test(e, usual, last), has_leftovers);
}

bool evidence_has_other_data(const struct evidence *e, const struct baseline *usual)
{
    struct registration ephemeral = registration_check(e, usual);
    return e->log.lingers || ephemeral.pattern || ephemeral.gap != GAP_NONE || compare_data(e, usual, false).n > 0;
}

/* Returns true if a run lacks the last write that a run without a fault makes to these znodes. */
static bool lacks_last_write(const struct request_log *l, const struct request_log *usual, const char *pattern)
{
    for (size_t i = usual->n; i-- > 0;) {
        const struct logged *r = &usual->list[i];
        if (!has_changed(r, pattern)) continue;
        const struct logged *same = request_log_find(l, r->name, r->nth);
        return !same || same->answer.len == 0;
    }
    return false;
}

/* A test that starts a server often kills it at its end. Each write that a fault has delayed in the background is then
 * missing, and so is a registration for which the znode of an old session was in the way. */
static bool is_unfinished(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    const struct request_log *l = &e->log;
    const struct differences *all = &j->differences;
    if (e->has_service || l->list[l->n - 1].op == OP_CLOSE_SESSION) return false;
    if (all->n == 0) return j->registration.flaw == REGISTRATION_MISSING && l->has_seen;
    for (size_t i = 0; i < all->n && i < DIFFERENCES_KEPT; i++)
        if (!lacks_last_write(l, &usual->logs[0], all->first[i].pattern)) return false;
    return true;
}

/* --- the judgement --- */

bool error_is_excused(const struct error_text *error, enum point_fault fault, bool is_strict)
{
    return error->reported && fault_has(fault, POINT_DISCONNECTS) && !is_strict;
}

/* Returns true for an error that no time limit explains. */
static bool is_bug(const struct error_text *error)
{
    return error->is_crash || error->in_handler;
}

static bool is_reached(const struct evidence *e)
{
    if (!fault_has(e->point->fault, POINT_RECURS)) return evidence_hit(e) != NULL;
    size_t hits = 0;
    for (size_t i = 0; i < e->log.hit; i++) hits += e->log.list[i].lost;
    return hits > 1;
}

static enum gap why_not_reached(const struct evidence *e)
{
    if (!is_reached(e)) return e->exit == 0 ? GAP_NOT_SENT : GAP_FAILED_EARLIER;
    return fault_has(e->point->fault, POINT_KILLS) && !e->killed ? GAP_NOT_KILLED : GAP_NONE;
}

static bool ends_in_long_outage(const struct evidence *e)
{
    return e->log.is_cut && fault_has(e->point->fault, POINT_OUTLASTS_RETRIES);
}

/* Returns true if a test has failed before all its clients could recover from a long outage. A blocked call returns
 * when the first client has reconnected, and the deadline of the test has expired by then. */
static bool fails_before_recovery(const struct evidence *e)
{
    enum { RECONNECT_US = 3 * 1000000 };
    const struct request_log *l = &e->log;
    size_t clients = 0;
    if (!fault_has(e->point->fault, POINT_OUTLASTS_RETRIES)) return false;
    if (l->is_cut || l->test_ended_in_cut) return true;
    for (const struct logged_session *s = l->sessions; s && s < l->sessions + l->n_sessions; s++)
        clients += !s->is_new && (s->closed_us == 0 || s->closed_us > evidence_hit(e)->at_us);
    return clients > 1 && (l->test_ended_us ? l->test_ended_us : l->ended_us) - l->healed_us < RECONNECT_US;
}

static void judge_success(struct judgement *j, const struct evidence *e, const struct baseline *usual)
{
    const struct request_log *l = &e->log;
    if (has_unknown_restart(e, usual) && request_log_is_silent(l, l->restart ? l->restart : l->hit))
        j->gap = GAP_NOT_BACK;
    if (e->has_service && ends_in_long_outage(e)) j->gap = GAP_ENDED_IN_OUTAGE;
    if (j->gap != GAP_NONE) {
        j->result = RESULT_NOT_JUDGED;
        return;
    }
    j->registration = registration_check(e, usual);
    j->differences = compare_data(e, usual, false);
    j->is_unfinished = is_unfinished(e, usual, j);
    j->result = j->differences.n > 0 || j->registration.pattern ? RESULT_WRONG_DATA : RESULT_HANDLED;
    /* Many tests work in a folder with a random name, which nobody can delete if their cleanup does not run. */
    bool lacks_cleanup = (e->killed && !e->has_service) || j->is_unfinished;
    if (j->differences.n > 0 && !j->registration.pattern && lacks_cleanup && compare_data(e, usual, true).n == 0)
        *j = (struct judgement){.result = RESULT_NOT_JUDGED, .gap = GAP_LEFTOVER};
    if (j->result != RESULT_HANDLED) return;

    /* A new process that has accepted a znode of the old session loses it only when that session ends. */
    j->gap = has_unknown_restart(e, usual) && l->lingers ? GAP_OLD_SESSION : j->registration.gap;
    if (j->gap != GAP_NONE) j->result = RESULT_NOT_JUDGED;
}

/* Returns true if only a fixture has failed, and the data were already wrong at the end of the test. */
static bool teardown_hides_data(struct judgement *j, const struct evidence *e, const struct baseline *usual)
{
    bool is_of_fixture = !e->of_service && test_output_origin(j->error.trace) == ORIGIN_FIXTURE;
    if (is_of_fixture && compared_test(e, usual, evidence_hit(e))) j->differences = compare_data(e, usual, false);
    return j->differences.n > 0;
}

static void judge_failure(struct judgement *j, const struct evidence *e, const struct baseline *usual)
{
    j->error = error_text_find(bytes_slice(&e->output));
    bool may_be_limit_of_test = !e->of_service && !is_bug(&j->error) && !usual->is_strict;

    /* A process whose main thread has failed may keep running, because of its other threads. */
    if (e->hung && !j->error.ends_main) {
        if (!j->error.is_exception) j->error = (struct error_text){0};
        j->result = RESULT_HUNG;
    } else if (teardown_hides_data(j, e, usual)) {
        j->result = RESULT_WRONG_DATA;
    } else if (error_is_excused(&j->error, e->point->fault, usual->is_strict)) {
        j->result = RESULT_REPORTED;
        j->reported = j->error.reported;
    } else if (fails_before_recovery(e) && may_be_limit_of_test) {
        /* No program can pass a test whose time limit is shorter than the outage. */
        j->result = RESULT_NOT_JUDGED;
        j->gap = GAP_ENDED_IN_OUTAGE;
    } else {
        j->result = RESULT_FAILED;
    }
}

/* Appends an error without its paths and ids, which differ between the instances of one kind of object. */
static void put_without_paths(struct bytes *b, struct slice error)
{
    struct bytes words = {0};
    for (int32_t i = 0; i < error.len; i++) {
        bool begins_path = error.p[i] == '/' && (i == 0 || strchr(" '\"=(", error.p[i - 1]));
        while (begins_path && i + 1 < error.len && error.p[i + 1] != ' ') i++;
        if (!begins_path) bytes_u8(&words, error.p[i]);
    }
    path_pattern_put(b, bytes_slice(&words), SLICE_NULL);
    bytes_free(&words);
}

static uint64_t hash_line(uint64_t seed, const struct source_line *line)
{
    return hash_without_numbers(seed + (uint64_t)line->number, line->file);
}

/* A crash has its defect in its own line. An assertion or a timeout is often in a helper that many checks share, so its
 * caller counts as well. */
static uint64_t hash_error(const struct error_text *error)
{
    struct source_line line, caller;
    struct bytes text = {0};
    put_without_paths(&text, error->headline);
    uint64_t hash = hash_without_numbers(RESULT_FAILED, bytes_slice(&text));
    bytes_free(&text);
    if (!source_line_find_call(&line, &caller, error->trace)) return hash;
    return error->is_crash ? hash_line(hash, &line) : hash_line(hash_line(hash, &line), &caller);
}

static uint64_t symptom_of(const struct evidence *e, const struct judgement *j)
{
    if (j->result == RESULT_WRONG_DATA) {
        const char *pattern = j->differences.n ? j->differences.first[0].pattern : j->registration.pattern;
        if (!pattern) pattern = logged_place(j->mistake.damaging);
        const char *name = strrchr(pattern, '/');
        return hash_without_numbers(j->result, slice_str(name ? name : pattern));
    }
    if (j->result == RESULT_HUNG) {
        const struct logged *wait = finding_wait(&e->log);
        return wait ? hash_without_numbers(j->result, slice_str(logged_place(wait))) : 0;
    }
    if (j->error.headline.len <= 0) return 0;
    if (j->error.is_count) return hash_u64(hash_u64(j->result) + j->mistake.cause);
    return hash_error(&j->error);
}

/* If a client repeats a rejected write or does not reconnect, the test hangs or exceeds one of its time limits. The
 * requests then identify the defect better than the error does. */
static void note_behaviour(struct judgement *j, const struct evidence *e, const struct baseline *usual)
{
    const struct logged *rejected = finding_rejected_write(&e->log, usual);
    if (rejected)
        j->rejection = hash_without_numbers((uint32_t)logged_error(rejected), slice_str(rejected->name));
    else if (!is_bug(&j->error))
        j->stall = finding_stall(e, usual);
}

struct judgement judge(const struct evidence *e, const struct baseline *usual)
{
    assert(e->point && e->point->fault != POINT_NONE);
    struct judgement j = {.result = RESULT_NOT_REACHED, .gap = why_not_reached(e)};
    if (j.gap == GAP_FAILED_EARLIER) j.error = error_text_find(bytes_slice(&e->output));
    if (j.gap == GAP_NONE) (e->exit == 0 ? judge_success : judge_failure)(&j, e, usual);
    assert((j.gap != GAP_NONE) == (j.result == RESULT_NOT_REACHED || j.result == RESULT_NOT_JUDGED));

    /* A teardown or an early exit can hide the damage, but the requests show it. */
    if (j.result == RESULT_HANDLED || j.result == RESULT_REPORTED) {
        j.mistake = mistake_find_hidden(e, usual, &j);
        if (j.mistake.damage != DAMAGE_NONE)
            j = (struct judgement){.result = RESULT_WRONG_DATA, .error = j.error, .mistake = j.mistake};
        if (j.result == RESULT_HANDLED) return j;
    } else if (result_is_finding(j.result)) {
        if (j.result != RESULT_WRONG_DATA) note_behaviour(&j, e, usual);
        j.mistake = mistake_find(e, usual, &j);
    } else {
        return j;
    }

    enum gap gap = test_code_gap(e, usual, &j);
    if (gap != GAP_NONE) return (struct judgement){.result = RESULT_NOT_JUDGED, .gap = gap, .error = j.error};
    if (j.result != RESULT_REPORTED) j.symptom = symptom_of(e, &j);
    return j;
}

void judgement_note_several(struct judgement *j)
{
    j->mistake.kind = MISTAKE_NONE;
    j->mistake.cause = CAUSE_SEVERAL_FAULTS;
    j->mistake.rule = NULL;
}

bool judgement_may_be_timeout(const struct judgement *j, const struct baseline *usual)
{
    assert(result_is_finding(j->result));
    if (j->result == RESULT_WRONG_DATA) return j->is_unfinished;
    if (j->result == RESULT_HUNG) return true;
    return !usual->is_strict && (j->stall.after || !is_bug(&j->error));
}
