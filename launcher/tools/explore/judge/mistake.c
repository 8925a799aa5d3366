/* The list of rules. The first one that fits a run names its mistake. */
#include "launcher/tools/explore/judge/mistake.h"

#include "launcher/tools/explore/judge/aftermath.h"

#define MISTAKE_ROW(id, key, scope, headline) {key, scope, headline},
const struct mistake_row mistakes[MISTAKE_COUNT] = {MISTAKES(MISTAKE_ROW)};

/* --- rules that need no requests --- */

/* The client's error has ended the process, and --strict makes that a finding. */
static bool rule_not_caught(const struct aftermath *a, struct mistake *m)
{
    m->cause = CAUSE_NOT_CAUGHT;
    return a->judgement->result == RESULT_FAILED && error_is_excused(&a->judgement->error, a->fault, false);
}

/* The handler of the client's error has failed before it sent a request. */
static bool rule_broken_handler(const struct aftermath *a, struct mistake *m)
{
    m->cause = CAUSE_BROKEN_HANDLER;
    return a->judgement->error.in_handler && !aftermath_next(a, a->hit);
}

/* --- the lists --- */

struct rule {
    const char *name; /* tests/explore/expected.txt has a recording for each */
    enum mistake_kind kind;
    mistake_rule *fits;
};

/* A mistake often causes others: a client that waits for its own lock also skips its next write. Therefore the rules
 * with the most specific evidence come first. */
static const struct rule after_symptom[] = {{"not-caught", MISTAKE_UNHANDLED_ERROR, rule_not_caught},
                                            {"broken-handler", MISTAKE_UNHANDLED_ERROR, rule_broken_handler},
                                            {"own-lock", MISTAKE_KEPT_LOCK, rule_own_lock},
                                            {"kept-lock", MISTAKE_KEPT_LOCK, rule_kept_lock},
                                            {"dropped-release", MISTAKE_KEPT_LOCK, rule_dropped_release},
                                            {"slow-reconnect", MISTAKE_NO_RECONNECT, rule_slow_reconnect},
                                            {"old-ephemeral", MISTAKE_OLD_SESSION, rule_old_ephemeral},
                                            {"two-owners", MISTAKE_LOST_LOCK, rule_two_owners},
                                            {"blind-update", MISTAKE_BLIND_UPDATE, rule_blind_update},
                                            {"assumed-order", MISTAKE_ASSUMED_ORDER, rule_assumed_order},
                                            {"lost-data", MISTAKE_SPLIT_WRITES, rule_lost_data},
                                            /* A process was killed. */
                                            {"no-takeover", MISTAKE_NO_RESUME, rule_no_takeover},
                                            {"repeated-call", MISTAKE_NO_RESUME, rule_repeated_call},
                                            {"left-behind", MISTAKE_NO_RESUME, rule_left_behind},
                                            {"half-written", MISTAKE_SPLIT_WRITES, rule_half_written},
                                            /* A request has failed, or a session has ended. */
                                            {"double-work", MISTAKE_DOUBLE_WORK, rule_double_work},
                                            {"double-write", MISTAKE_DOUBLE_WRITE, rule_double_write},
                                            {"half-retried", MISTAKE_SPLIT_WRITES, rule_half_retried},
                                            {"skipped-writes", MISTAKE_IGNORED_WRITE, rule_skipped_writes},
                                            {"own-write", MISTAKE_OWN_WRITE, rule_own_write},
                                            {"expired-lock", MISTAKE_LOST_LOCK, rule_expired_lock},
                                            {"lost-ephemeral", MISTAKE_LOST_EPHEMERAL, rule_lost_ephemeral},
                                            {"lost-watch", MISTAKE_LOST_WATCH, rule_lost_watch},
                                            {"ignored-write", MISTAKE_IGNORED_WRITE, rule_ignored_write},
                                            {"ignored-read", MISTAKE_IGNORED_READ, rule_ignored_read},
                                            {"denied-write", MISTAKE_DENIED_WRITE, rule_denied_write},
                                            {"gave-up", MISTAKE_NO_RECONNECT, rule_gave_up},
                                            {"no-new-session", MISTAKE_NO_RECONNECT, rule_no_new_session},
                                            {0}};

/* The test has passed, and its teardown has deleted the wrong data. */
static const struct rule after_pass[] = {{"hidden-duplicate", MISTAKE_DOUBLE_WRITE, rule_hidden_duplicate},
                                         {"hidden-increment", MISTAKE_DOUBLE_WRITE, rule_hidden_increment},
                                         {"hidden-delete", MISTAKE_IGNORED_READ, rule_hidden_delete},
                                         {0}};

/* The program has stopped with the client's error, so a new process must be able to continue. */
static const struct rule after_report[] = {{"lost-data", MISTAKE_SPLIT_WRITES, rule_lost_data}, {0}};

static struct mistake apply_rules(const struct rule *rules, const struct aftermath *a)
{
    for (const struct rule *rule = rules; rule->name; rule++) {
        struct mistake m = {.kind = rule->kind, .rule = rule->name, .request = a->failed ? a->failed : a->hit};
        if (rule->fits(a, &m)) return m;
    }
    return (struct mistake){0};
}

struct mistake mistake_find(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    /* If one run has many faults, the mistake need not follow the last one. */
    const struct logged *last = evidence_hit(e);
    for (const struct logged *hit = last + 1; hit-- > e->log.list;) {
        if (hit != last && !hit->lost) continue;
        struct aftermath a = aftermath_of(e, usual, j, hit);
        struct mistake m = apply_rules(after_symptom, &a);
        if (m.rule) return m;
    }
    return (struct mistake){.cause = CAUSE_NO_MISTAKE, .request = last};
}

struct mistake mistake_find_hidden(const struct evidence *e, const struct baseline *usual, const struct judgement *j)
{
    /* One run can have many faults, and a run that passes is not split. */
    for (const struct logged *hit = e->log.list; hit < e->log.list + e->log.n; hit++) {
        if (!hit->lost) continue;
        struct aftermath a = aftermath_of(e, usual, j, hit);
        struct mistake m = apply_rules(j->result == RESULT_REPORTED ? after_report : after_pass, &a);
        if (m.rule && !baseline_ignores(usual, logged_place(m.damaging))) return m;
    }
    return (struct mistake){0};
}
