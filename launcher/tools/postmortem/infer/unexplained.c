/* Groups all warnings and errors, and finds those that nothing explains, so that the answer never denies a problem
 * above them. */
#include <stdlib.h>

#include "launcher/tools/postmortem/infer/story.h"

enum line_role {
    ROLE_NEEDS_CAUSE,
    ROLE_HARMLESS, /* a healthy process logs it, or the answer has it in another form */
    ROLE_EFFECT    /* any finding at the same time explains it */
};

static const uint8_t roles[LINE_KINDS] = {
    [LINE_ROUTINE] = ROLE_HARMLESS,    [LINE_STANDALONE] = ROLE_HARMLESS,     [LINE_FIRST_PROPOSAL] = ROLE_HARMLESS,
    [LINE_SYNCED] = ROLE_HARMLESS,     [LINE_LEFT] = ROLE_HARMLESS,           [LINE_CLIENT_TRIES] = ROLE_HARMLESS,
    [LINE_EFFECT] = ROLE_EFFECT,       [LINE_BROKEN] = ROLE_EFFECT,           [LINE_HANDLER_ERROR] = ROLE_EFFECT,
    [LINE_LOST_LEARNER] = ROLE_EFFECT, [LINE_LOST_LEADER] = ROLE_EFFECT,      [LINE_LEADER_STOP] = ROLE_EFFECT,
    [LINE_NO_CHANNEL] = ROLE_EFFECT,   [LINE_CONNECTION_ERROR] = ROLE_EFFECT, [LINE_NOT_JOINED] = ROLE_EFFECT,
};

/* Returns the times at which a server had a finding or was starting. The caller frees the spans. */
static struct log_activity troubled_times(const struct story *s)
{
    struct log_activity times = {0}, found = {0};
    struct record_list starts = story_lines(s, LINE_START, ANY_AUTHOR, 0, FOREVER);
    if (s->logs->is_timeless) return times;
    for (const struct finding *f = s->findings; f && f < s->findings + s->n_findings; f++)
        if (!f->client) activity_add(&found, f->since_us - REACTION_US, f->until_us + AFTERMATH_US);
    activity_sort(&found);
    for (size_t i = 0; i < found.n; i++) activity_add(&times, found.spans[i].from_us, found.spans[i].until_us);
    for (size_t i = 0; i < starts.n; i++) activity_add(&times, starts.all[i]->at_us, starts.all[i]->at_us + START_US);
    for (size_t i = 0; i < s->disturbed.n; i++) {
        /* The warnings about a loss without a finding are the only hint. */
        struct log_span span = s->disturbed.spans[i];
        bool is_stop = s->was_stopped && i + 1 == s->disturbed.n;
        if (is_stop || times_overlap(&found, span.from_us, span.until_us))
            activity_add(&times, span.from_us, span.until_us);
    }
    activity_sort(&times);
    activity_free(&found);
    return times;
}

/* A line without a wording has the role of its meaning. An exception that is not understood needs a cause. */
static enum line_role role_of(const struct log_record *r)
{
    const struct meaning *m = record_meaning(r);
    if (r->message.exception == EXCEPTION_UNKNOWN) return ROLE_NEEDS_CAUSE;

    enum line_role role = roles[r->line.kind];
    if (role == ROLE_HARMLESS && m && m->severity == MEANING_PROBLEM) return ROLE_NEEDS_CAUSE;
    if (r->line.kind != LINE_WARNING || !m) return role;
    if (m->severity == MEANING_HARMLESS) return ROLE_HARMLESS;
    return m->severity == MEANING_EFFECT && !is_of_client(r) ? ROLE_EFFECT : ROLE_NEEDS_CAUSE;
}

static bool is_unexplained(const struct story *s, const struct log_record *r, const struct log_activity *troubled)
{
    /* A pasted line may have lost its level. */
    const struct apache_line *l = &r->line;
    bool is_pasted_warning = r->level == LEVEL_NONE && (r->reason || roles[l->kind] == ROLE_EFFECT);
    bool is_alarming = r->level >= LEVEL_WARNING || l->kind == LINE_FATAL || is_pasted_warning;
    if (!is_alarming || story_is_explained(s, r)) return false;

    enum line_role role = role_of(r);
    if (role != ROLE_EFFECT) return role == ROLE_NEEDS_CAUSE;

    /* The start of a server explains lost connections, but no problem that a line states. */
    const struct meaning *m = record_meaning(r);
    bool states_problem = m && m->severity == MEANING_PROBLEM;
    bool is_mere_effect = l->kind == LINE_EFFECT || l->kind == LINE_NOT_JOINED;
    bool has_odd_failure = l->failure == FAILURE_OTHER && r->message.exception != EXCEPTION_KNOWN;
    bool has_own_reason = is_mere_effect ? states_problem && s->n_findings == 0 : states_problem || has_odd_failure;
    return has_own_reason || !times_overlap(troubled, r->at_us, r->at_us);
}

static uint64_t group_key(const struct log_record *r, bool is_explained)
{
    const struct record_message *m = &r->message;
    const uint64_t parts[] = {r->has_no_author ? 0 : (uint64_t)r->author,
                              (uint64_t)r->line.peer,
                              r->level,
                              is_explained,
                              (uintptr_t)m->meaning,
                              m->text ? m->likeness : r->line.wording,
                              m->text ? m->reason_likeness : text_likeness(r->reason)};
    return hash_bytes(0, parts, sizeof parts);
}

/* Unexplained groups are ordered by their level. The others are ordered by their meaning, with unknown ones first. */
static int group_rank(const struct warning_group *g)
{
    const struct log_record *r = g->first;
    if (!g->is_explained) return r->line.kind == LINE_FATAL ? LEVEL_FATAL : r->level;

    const struct meaning *m = record_meaning(r);
    return m && m->severity != MEANING_VAGUE ? (int)m->severity : MEANING_PROBLEM + 1;
}

/* The most severe group is first, and then the earliest. Explained groups with one meaning stay together. */
static int compare_warnings(const void *a, const void *b)
{
    const struct warning_group *x = a, *y = b;
    if (x->is_explained != y->is_explained) return x->is_explained - y->is_explained;
    if (group_rank(x) != group_rank(y)) return group_rank(y) - group_rank(x);

    const struct meaning *of_x = record_meaning(x->first), *of_y = record_meaning(y->first);
    if (x->is_explained && of_x != of_y) return strcmp(of_x ? of_x->code : "", of_y ? of_y->code : "");
    return (x->first > y->first) - (x->first < y->first);
}

void story_find_unexplained(struct story *s, struct log_span interval)
{
    struct log_activity troubled = troubled_times(s);
    struct map numbers = {0}; /* by key: 1 + the index of the group */
    for (size_t i = 0; i < s->logs->n_records; i++) {
        const struct log_record *r = &s->logs->records[i];
        if (r->at_us < interval.from_us || r->at_us > interval.until_us) continue;

        bool is_explained = !is_unexplained(s, r, &troubled);
        bool is_notable = r->message.text && (r->level >= LEVEL_WARNING || record_meaning(r));
        if (is_explained && !is_notable) continue;

        uint64_t key = group_key(r, is_explained);
        if (!map_get(&numbers, key)) {
            s->warnings = array_room(s->warnings, s->n_warnings, sizeof *s->warnings);
            s->warnings[s->n_warnings++] = (struct warning_group){.first = r, .is_explained = is_explained};
            map_put(&numbers, key, (void *)(uintptr_t)s->n_warnings);
        }
        struct warning_group *g = &s->warnings[(uintptr_t)map_get(&numbers, key) - 1];
        g->last = r;
        g->n += 1 + r->repeats;
    }

    if (s->n_warnings) qsort(s->warnings, s->n_warnings, sizeof *s->warnings, compare_warnings);
    map_free(&numbers);
    activity_free(&troubled);
}
