/* Runs the steps of the analysis, and answers their questions about the lines. */
#include "launcher/tools/postmortem/infer/story.h"

#include <assert.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

void record_list_add(struct record_list *list, const struct log_record *r)
{
    list->all = array_room(list->all, list->n, sizeof(const struct log_record *));
    list->all[list->n++] = r;
}

const struct log_record *record_earlier(const struct log_record *a, const struct log_record *b)
{
    return !a || (b && b < a) ? b : a;
}

int64_t delay_begin_us(const struct log_record *r)
{
    return r->at_us - r->line.number * 1000;
}

const char *record_text(const struct log_record *r)
{
    return (const char *)r->line.text.p;
}

const char *record_failure_text(const struct log_record *r)
{
    return r->line.failure == FAILURE_OTHER && r->reason ? r->reason : line_failure_text(r->line.failure);
}

struct short_text placeholder(const struct story *s, enum placeholder_kind kind, const struct log_record *r)
{
    struct short_text t;
    snprintf(t.text, sizeof t.text, "%c%c%td;", PLACEHOLDER_MARK, kind, r - s->logs->records);
    return t;
}

void cite(struct evidence *e, const struct log_record *r)
{
    for (size_t i = 0; i < e->n; i++)
        if (e->lines[i] == r) return;
    if (r && e->n < EVIDENCE_MOST) e->lines[e->n++] = r;
}

static uint64_t index_key(enum line_kind kind, int author)
{
    return (uint64_t)(author - ANY_CLIENT) * LINE_KINDS + kind;
}

static void index_record(struct story *s, const struct log_record *r, enum line_kind kind, int author)
{
    struct record_list *list = map_get(&s->index, index_key(kind, author));
    if (!list) map_put(&s->index, index_key(kind, author), list = xcalloc(1, sizeof *list));
    record_list_add(list, r);
}

/* Returns how many records of the list are earlier than this time. */
static size_t count_before(const struct record_list *list, int64_t at_us)
{
    size_t low = 0, high = list->n;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (list->all[middle]->at_us < at_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low;
}

struct record_list story_lines(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                               int64_t until_us)
{
    const struct record_list *list = map_get(&s->index, index_key(kind, author));
    if (!list || since_us > until_us) return (struct record_list){0};
    size_t first = count_before(list, since_us);
    return (struct record_list){list->all + first, count_before(list, until_us + 1) - first};
}

const struct log_record *story_first(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                                     int64_t until_us)
{
    struct record_list list = story_lines(s, kind, author, since_us, until_us);
    return list.n ? list.all[0] : NULL;
}

const struct log_record *story_last(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                                    int64_t until_us)
{
    struct record_list list = story_lines(s, kind, author, since_us, until_us);
    return list.n ? list.all[list.n - 1] : NULL;
}

bool story_has_log(const struct story *s, int server)
{
    return s->logs->authors[server].files != NULL;
}

bool story_log_begins_by(const struct story *s, int server, int64_t at_us)
{
    return activity_next(&s->logs->authors[server].activity, 0) <= at_us;
}

bool story_log_covers(const struct story *s, int server, int64_t at_us)
{
    return story_log_begins_by(s, server, at_us) && activity_next(&s->logs->authors[server].activity, at_us) < FOREVER;
}

bool story_logs_cover(const struct story *s, int except, int64_t at_us)
{
    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id] && id != except && !story_log_covers(s, id, at_us)) return false;
    return true;
}

const struct log_record *story_about(const struct story *s, enum line_kind kind, int peer, int64_t since_us,
                                     int64_t until_us)
{
    struct record_list lines = story_lines(s, kind, ANY_AUTHOR, since_us, until_us);
    for (size_t i = 0; i < record_list_head(lines); i++)
        if (lines.all[i]->line.peer == peer) return lines.all[i];
    return NULL;
}

const struct log_record *story_refusal(const struct story *s, int server, int64_t since_us, int64_t until_us)
{
    const struct log_record *r = story_about(s, LINE_NO_CHANNEL, server, since_us, until_us);
    return r && r->line.failure == FAILURE_REFUSED ? r : NULL;
}

int story_voters(const struct story *s)
{
    return s->quorum > 1 && s->voters < 3 ? 3 : s->voters;
}

bool story_may_vote(const struct story *s, int server, int64_t at_us)
{
    /* A `reconfig` may have made an observer a voter. */
    bool is_voter = !s->is_observer[server] && s->promoted_us[server] <= at_us;
    return is_voter || story_first(s, LINE_RECONFIG, ANY_AUTHOR, 0, at_us);
}

int story_majority(const struct story *s, int64_t at_us)
{
    int voters = s->voters;
    for (int id = 1; id < APACHE_SIDS; id++) voters -= !s->is_observer[id] && s->promoted_us[id] > at_us;

    /* An excerpt may mention fewer servers than the ensemble has. */
    if (voters == 1 && story_first(s, LINE_STANDALONE, ANY_AUTHOR, 0, FOREVER)) return 1;
    return voters < 3 ? 2 : voters / 2 + 1;
}

int64_t quorum_from(const int64_t *ready_us, int needed, int64_t at_us)
{
    while (at_us < FOREVER) {
        int ready = 0;
        int64_t next_us = FOREVER;
        for (int id = 1; id < APACHE_SIDS; id++) {
            ready += ready_us[id] <= at_us;
            if (ready_us[id] > at_us) next_us = earlier_us(next_us, ready_us[id]);
        }
        if (ready >= needed) break;
        at_us = next_us;
    }
    return at_us;
}

/* Returns the last timestamp up to a time that is known to stand in the log of a server, or 0. Among lines that follow
 * each other closely, only the first one, the last one and those with a record keep their times. */
static int64_t last_timestamp(const struct story *s, int server, int64_t until_us)
{
    int64_t end_us = activity_last_end(&s->logs->authors[server].activity, until_us);
    const struct log_record *r = story_last(s, ANY_KIND, server, end_us, until_us);
    return r && end_us ? r->at_us : end_us;
}

int64_t story_last_line_us(const struct story *s, int server, int64_t until_us)
{
    int64_t last_us = last_timestamp(s, server, until_us);
    for (const struct log_record *r; (r = story_last(s, LINE_BLOCKED_START, server, last_us - START_US, last_us));)
        last_us = last_timestamp(s, server, r->at_us - JVM_START_US);
    return last_us;
}

int64_t story_last_line_before_start(const struct story *s, const struct log_record *start)
{
    /* A new process, or the program that contains it, may log these lines before it reads its configuration. */
    static const bool may_precede_start[LINE_KINDS] = {
        [LINE_WARNING] = true, [LINE_ROUTINE] = true,    [LINE_VERSION] = true,
        [LINE_TICK] = true,    [LINE_SYNC_LIMIT] = true, [LINE_STANDALONE] = true};
    int64_t until_us = start->at_us - JVM_START_US;
    struct record_list recent = story_lines(s, ANY_KIND, start->author, until_us, start->at_us);
    for (size_t i = recent.n; i-- > 0;) {
        const struct log_record *r = recent.all[i];
        if (r < start && !may_precede_start[r->line.kind]) return story_last_line_us(s, start->author, r->at_us);
    }
    return story_last_line_us(s, start->author, until_us);
}

int64_t story_next_term_us(const struct story *s, size_t term)
{
    return term + 1 < s->n_terms ? s->terms[term + 1].since_us : FOREVER;
}

int64_t story_detected_us(const struct story *s, int64_t lost_us)
{
    return lost_us + s->timeout_us + s->tick_ms * 1000 + REACTION_US;
}

int story_leader_at(const struct story *s, int64_t at_us)
{
    size_t low = 0, high = s->n_terms;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (s->terms[middle].since_us <= at_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low ? s->terms[low - 1].leader : 0;
}

int story_leader_after(const struct story *s, const struct outage *o)
{
    bool ends_in_term = o->term != NO_TERM && o->until_us < story_next_term_us(s, o->term);
    bool may_continue = ends_in_term && times_overlap(&s->unproven, o->until_us, o->until_us);
    return o->until_us == FOREVER || may_continue ? 0 : story_leader_at(s, o->until_us);
}

size_t story_outage_in(const struct story *s, int64_t since_us, int64_t until_us)
{
    size_t low = 0, high = s->n_outages;
    while (low < high) {
        size_t middle = (low + high) / 2;
        if (later_us(s->outages[middle].since_us, s->outages[middle].sure_us - AFTERMATH_US) <= until_us)
            low = middle + 1;
        else
            high = middle;
    }
    return low && s->outages[low - 1].until_us >= since_us ? low : 0;
}

bool term_has_starved(const struct term *t)
{
    return t->stop && t->stop->line.kind == LINE_LEADER_STOP && t->stop->line.number == STOP_NO_QUORUM;
}

const struct log_record *story_start_error(const struct story *s, const struct log_record *first)
{
    struct record_list errors = story_lines(s, LINE_FATAL, first->author, first->at_us, first->at_us + START_US);
    for (size_t i = 0; i < record_list_head(errors); i++) {
        const struct log_record *r = errors.all[i];
        if (r->line.writer != BY_SERVER) continue;
        return story_lines(s, LINE_STANDALONE, r->author, first->at_us, r->at_us).n <= 1 ? r : NULL;
    }
    return NULL;
}

bool story_is_same_start(const struct story *s, const struct log_record *first, const struct log_record *second)
{
    return second->at_us - first->at_us < START_US &&
           !story_first(s, LINE_FATAL, first->author, first->at_us, second->at_us) &&
           !story_first(s, LINE_TICK, first->author, first->at_us, second->at_us - 1);
}

void story_explain(struct story *s, const struct log_record *r)
{
    s->is_explained[r - s->logs->records] = true;
}

bool story_is_explained(const struct story *s, const struct log_record *r)
{
    return s->is_explained[r - s->logs->records];
}

void finding_free(struct finding *f)
{
    free(f->text);
    free(f->unknown);
}

void story_add(struct story *s, struct finding f)
{
    assert(f.text && f.outage <= s->n_outages && !(f.server && f.client) && f.server < FIRST_CLIENT);
    f.until_us = later_us(f.since_us, f.until_us);

    struct claim claim = claim_of_finding(&f);
    const struct claim_rule *rule = claim_check(s, &claim);
    if (rule || f.rejected) story_add_undecided(s, &claim, rule ? rule : f.rejected);
    if (rule) {
        finding_free(&f);
        return;
    }

    s->findings = array_room(s->findings, s->n_findings, sizeof *s->findings);
    s->findings[s->n_findings++] = f;

    /* A line may be cited only for its time, so only an error or an fsync that the text quotes is explained. */
    for (size_t i = 0; i < f.evidence.n; i++) {
        const struct log_record *r = f.evidence.lines[i];
        bool is_its_error = f.failure && r->line.failure == f.failure;
        bool is_its_fsync = f.cause == CAUSE_DISK && r->line.kind == LINE_FSYNC;
        if (is_its_error || is_its_fsync) story_explain(s, r);
    }
}

/* Returns the last time up to the end of an outage at which a trouble is known to have lasted. The lines of one finding
 * may be minutes apart, with the whole outage between two of them. */
static int64_t last_sign_us(const struct story *s, const struct finding *f, const struct outage *o)
{
    enum line_kind kind = cause_row(f->cause)->evidence;
    if (!kind || f->until_us <= o->until_us) return f->until_us;

    int author = f->evidence.lines[0]->author;
    const struct log_record *next = story_first(s, kind, author, o->until_us, f->until_us);
    if (next && f->amount_us && delay_begin_us(next) <= o->until_us) return o->until_us;
    const struct log_record *last = story_last(s, kind, author, f->since_us, o->until_us);
    return last ? last->at_us : f->since_us;
}

/* Returns true if a trouble was not over when an outage began. */
static bool lasts_until_outage(const struct story *s, const struct finding *f, const struct outage *o)
{
    int64_t sign_us = last_sign_us(s, f, o);
    if (sign_us >= o->since_us) return true;

    /* If the server that logged the error serves again, it has a quorum without the unreachable server. */
    bool is_unreachable = f->cause == CAUSE_NO_CHANNEL && !f->client;
    if (is_unreachable && story_first(s, LINE_SERVING, f->evidence.lines[0]->author, sign_us + 1, o->since_us))
        return false;

    bool has_rejoined = f->server && (times_overlap(&s->serves[f->server], sign_us + 1, o->since_us) ||
                                      times_overlap(&s->joins[f->server], sign_us + 1, o->since_us));
    bool ends_by_itself = cause_row(f->cause)->ends_with_line;
    if (has_rejoined && !ends_by_itself) return false;
    return o->since_us - sign_us <= (ends_by_itself && !o->may_begin_earlier ? REACTION_US : s->timeout_us);
}

void story_add_trouble(struct story *s, struct finding f)
{
    f.outage = story_outage_in(s, f.since_us, f.until_us + s->timeout_us);
    if (f.outage && !lasts_until_outage(s, &f, &s->outages[f.outage - 1])) {
        /* It may still belong to the outage before. */
        size_t earlier = story_outage_in(s, f.since_us, s->outages[f.outage - 1].since_us - 1);
        f.outage = earlier && lasts_until_outage(s, &f, &s->outages[earlier - 1]) ? earlier : 0;
    }
    f.was_leader = f.server && story_leader_at(s, f.since_us) == f.server;
    story_add(s, f);
}

static uint64_t reported_key(enum cause cause, int server)
{
    return (uint64_t)server * (CAUSES + 1) + cause;
}

static void index_finding(struct story *s, const struct finding *f, enum cause cause, int server)
{
    struct log_activity *times = map_get(&s->reported, reported_key(cause, server));
    if (!times) map_put(&s->reported, reported_key(cause, server), times = xcalloc(1, sizeof *times));
    activity_add(times, f->since_us, f->until_us);
}

void story_index_findings(struct story *s)
{
    for (; s->n_indexed < s->n_findings; s->n_indexed++) {
        const struct finding *f = &s->findings[s->n_indexed];
        if (!f->client) index_finding(s, f, f->cause, 0);
        if (f->server) index_finding(s, f, f->cause, f->server);
        if (f->server) index_finding(s, f, ANY_CAUSE, f->server);
    }
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->reported, &at));) activity_sort(slot->value);
}

bool story_is_reported(const struct story *s, enum cause cause, int server, int64_t since_us, int64_t until_us)
{
    const struct log_activity *times = map_get(&s->reported, reported_key(cause, server));
    return times && times_overlap(times, since_us, until_us);
}

bool times_overlap(const struct log_activity *set, int64_t since_us, int64_t until_us)
{
    int64_t next_us = activity_next(set, since_us);
    return next_us < FOREVER && next_us <= until_us;
}

/* --- the ensemble --- */

static void find_members(struct story *s)
{
    for (size_t i = 0; i < s->logs->n_records; i++) {
        const struct log_record *r = &s->logs->records[i];
        const struct apache_line *l = &r->line;
        if (is_of_client(r) || l->has_session) continue;
        s->is_member[l->peer] = s->is_member[l->leader] = true;
        char *rest = (char *)record_text(r);
        while (l->kind == LINE_QUORUM && *rest) s->is_member[strtol(rest, &rest, 10)] = true;

        /* The last role of a server applies. */
        bool takes_voting_role = l->kind == LINE_STATE && (l->state == LOGGED_FOLLOWING || l->state == LOGGED_LEADING);
        if (l->state == LOGGED_OBSERVING) {
            s->is_observer[l->peer ? l->peer : r->author] = true;
        } else if (takes_voting_role && s->is_observer[r->author]) {
            s->is_observer[r->author] = false;
            s->promoted_us[r->author] = r->at_us;
        }
    }
    s->is_member[0] = false;

    s->has_fractions = true;
    for (int id = 1; id < APACHE_SIDS; id++) {
        /* A process that has only rejected its own id has never been a member. */
        const struct log_record *error = story_last(s, LINE_FATAL, id, 0, FOREVER);
        bool is_unlisted = error && error->line.failure == FAILURE_MYID && !story_first(s, LINE_STATE, id, 0, FOREVER);
        s->is_member[id] |= story_has_log(s, id) && !is_unlisted;
        s->has_servers |= story_has_log(s, id);
        s->has_fractions &= !story_has_log(s, id) || s->logs->authors[id].has_fractions;
        s->voters += s->is_member[id] && !s->is_observer[id];
        s->observers += s->is_member[id] && s->is_observer[id];
    }
    s->quorum = story_majority(s, FOREVER);
}

/* Returns the last value of a setting, or 0 if the logs contain none up to `most`. */
static int64_t setting_of(const struct story *s, enum line_kind kind, int64_t most)
{
    const struct log_record *r = story_last(s, kind, ANY_AUTHOR, 0, FOREVER);
    return r && r->line.number <= most ? r->line.number : 0;
}

static void find_settings(struct story *s, const struct story_options *o)
{
    enum { TICK_MOST_MS = 600000, SYNC_LIMIT_MOST = 100000 };
    int64_t tick_ms = setting_of(s, LINE_TICK, TICK_MOST_MS), limit = setting_of(s, LINE_SYNC_LIMIT, SYNC_LIMIT_MOST);
    s->tick_ms = o->tick_ms ? o->tick_ms : tick_ms ? tick_ms : DEFAULT_TICK_MS;
    s->sync_limit = o->sync_limit ? o->sync_limit : limit ? limit : DEFAULT_SYNC_LIMIT;
    s->has_sync_limit = o->sync_limit || limit;
    s->timeout_us = s->tick_ms * s->sync_limit * 1000;
    const struct log_record *version = story_last(s, LINE_VERSION, ANY_AUTHOR, 0, FOREVER);
    int major, minor, patch;
    if (version && sscanf(record_text(version), "%2d.%2d.%2d", &major, &minor, &patch) == 3)
        s->release = major * 10000 + minor * 100 + patch;
}

static void note_assumed_settings(struct story *s)
{
    bool is_used = false;
    for (size_t i = 0; i < s->n_losses; i++) is_used |= s->losses[i].is_silent;
    if (!is_used || s->has_sync_limit) return;
    logs_note(s->logs, "sync-limit",
              xasprintf("the logs do not contain syncLimit, so syncLimit * tickTime is assumed to be %s. If the real "
                        "value differs, the problem began earlier or later than reported. Use --sync-limit and --tick "
                        "to pass the real values",
                        SPAN(s->timeout_us)));
}

/* A process that finds its port in use proves neither the end of the process before it nor a new one. */
static bool is_blocked_start(const struct story *s, const struct log_record *r)
{
    const struct log_record *error = story_start_error(s, r);
    bool may_be_in_use = error && (error->line.failure == FAILURE_PORT_IN_USE || error->line.failure == FAILURE_BIND);
    return may_be_in_use && !story_first(s, LINE_STATE, r->author, r->at_us, error->at_us);
}

/* After a `reconfig`, a server logs its next role with the phase of its last one, directly before it takes that role.
 */
static bool has_stale_phase(const struct story *s, const struct log_record *r)
{
    const struct log_record *role = story_first(s, LINE_STATE, r->author, r->at_us, r->at_us + REACTION_US);
    return role && role > r && role->line.state == r->line.state;
}

/* A thread logs an "unrecoverable error" if it finds the connection to the leader closed. The server continues. */
static bool is_closed_connection(const struct story *s, const struct log_record *r)
{
    (void)s;
    return r->line.writer == BY_ANY && (r->line.failure == FAILURE_CLOSED || r->line.failure == FAILURE_RESET);
}

/* Changes the kind of lines whose wording misleads, so that no step has to exclude them. */
static void change_kind(struct story *s, enum line_kind from, enum line_kind to,
                        bool (*applies)(const struct story *, const struct log_record *))
{
    for (int author = ANY_AUTHOR; author < APACHE_SIDS; author++) {
        struct record_list *list = map_get(&s->index, index_key(from, author));
        size_t n = 0;
        for (size_t i = 0; list && i < list->n; i++) {
            struct log_record *r = &s->logs->records[list->all[i] - s->logs->records];
            if (applies(s, r)) r->line.kind = (uint8_t)to;
            if (r->line.kind == to)
                index_record(s, r, to, author);
            else
                list->all[n++] = r;
        }
        if (list) list->n = n;
    }
}

void story_find(struct story *s, struct logs *logs, const struct story_options *o)
{
    *s = (struct story){.logs = logs, .begin_us = FOREVER, .is_explained = xcalloc(logs->n_records + 1, sizeof(bool))};
    for (size_t i = 0; i < logs->n_records; i++) {
        const struct log_record *r = &logs->records[i];
        assert(r->line.kind != ANY_KIND && r->author > 0 && (i == 0 || r[-1].at_us <= r->at_us));
        index_record(s, r, r->line.kind, r->author);
        index_record(s, r, ANY_KIND, r->author);
        index_record(s, r, r->line.kind, is_of_client(r) ? ANY_CLIENT : ANY_AUTHOR);
        s->begin_us = earlier_us(s->begin_us, r->at_us);
        s->end_us = later_us(s->end_us, r->at_us);
    }
    for (int i = 0; i < logs->n_authors; i++) {
        s->begin_us = earlier_us(s->begin_us, activity_next(&logs->authors[i].activity, 0));
        s->end_us = later_us(s->end_us, activity_last(&logs->authors[i].activity, FOREVER));
    }
    s->interval = (struct log_span){0, FOREVER};
    change_kind(s, LINE_START, LINE_BLOCKED_START, is_blocked_start);
    change_kind(s, LINE_SERVING, LINE_STALE_PHASE, has_stale_phase);
    change_kind(s, LINE_FATAL, LINE_WARNING, is_closed_connection);
    find_members(s);
    find_settings(s, o);
    story_find_holes(s);

    /* Without times, or with logs that contradict each other, only the causes remain that a line states. */
    bool has_order = !logs->is_timeless && !logs->has_conflict;
    if (has_order) {
        story_find_terms(s);
        story_find_outages(s);
        story_find_causes(s);
        story_find_disk_stalls(s);
        story_find_restarts(s);
        story_find_absent(s);
    }
    story_find_clients(s);
    story_find_episodes(s);
    if (has_order) story_find_moves(s);
    story_find_sessions(s, o->session);
    note_assumed_settings(s);
}

void story_free(struct story *s)
{
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->index, &at));) free(((struct record_list *)slot->value)->all);
    at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->sessions, &at));) {
        struct session_verdict *session = slot->value;
        free(session->lines.all);
        free(session->text);
    }
    for (size_t i = 0; i < s->n_findings; i++) finding_free(&s->findings[i]);
    for (int id = 0; id < APACHE_SIDS; id++) {
        activity_free(&s->doubts[id]);
        activity_free(&s->joins[id]);
        activity_free(&s->serves[id]);
        activity_free(&s->away[id]);
        activity_free(&s->deposed[id]);
    }
    at = 0;
    for (struct map_slot *slot; (slot = map_next(&s->reported, &at));) activity_free(slot->value);
    map_free_values(&s->reported);
    map_free(&s->last_disconnections);
    free(s->is_explained);
    free(s->warnings);
    map_free_values(&s->index);
    map_free_values(&s->sessions);
    activity_free(&s->unavailable);
    activity_free(&s->unproven);
    activity_free(&s->gaps);
    activity_free(&s->disturbed);
    free(s->undecided);
    free(s->terms);
    free(s->losses);
    free(s->outages);
    free(s->findings);
}
