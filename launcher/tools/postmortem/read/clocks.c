/* Aligns the clocks of the logs by events that two of them contain: votes, and new sessions. As with NTP, each such
 * event gives a bound, because nothing arrives before it was sent. Detects logs that do not belong to the others. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/tools/postmortem/read/logs.h"

/* In microseconds. LOGGED_LATE_US: the sender may log an event this much later than it has sent it. AGREE_US: bounds
 * that are this close confirm each other. */
enum { LOGGED_LATE_US = 250000, AGREE_US = 100000 };
/* Sessions that are compared for each log, at most approximately. */
enum { SESSIONS_COMPARED = 20000 };

/* Time zones differ by multiples of ZONE_STEP_US. An offset that is this close to one is taken for a zone. */
#define ZONE_STEP_US  (15 * 60 * SECOND_US)
#define ZONE_ERROR_US (30 * SECOND_US)

/* An event in one log, at its first occurrence. */
struct shared_event {
    int64_t at_us;
    int sender;     /* the server that has logged it first, or 0 if this log does not show that */
    bool is_unique; /* false for votes without a transaction, which are the same in all new ensembles */
    bool is_commit; /* all servers that are connected to the leader log it */
    bool is_vote;
};

struct author_clock {
    struct map events;
    bool is_placed;
    int64_t shift_us; /* is added to its times */
};

/* By how much the clock of a second log is ahead of that of a first one. */
struct clock_offset {
    int64_t least_us, most_us; /* -FOREVER and FOREVER without a bound */
    size_t n, n_unique;
};

static uint64_t key_of(const struct apache_line *l)
{
    int64_t fields[] = {l->peer, l->leader, l->round, l->epoch, l->zxid};
    return l->kind == LINE_VOTE ? hash_bytes(0, fields, sizeof fields) : (uint64_t)l->session;
}

static void collect_events(const struct logs *logs, struct author_clock *clocks)
{
    bool leads[APACHE_SIDS] = {false}, has_voted[APACHE_SIDS] = {false}, has_joined[APACHE_SIDS] = {false};
    uint64_t every = logs->n_records / (10 * SESSIONS_COMPARED) + 1;
    for (size_t i = 0; i < logs->n_records; i++) {
        const struct log_record *r = &logs->records[i];
        const struct apache_line *l = &r->line;
        bool is_vote = l->kind == LINE_VOTE && l->state == LOGGED_LOOKING, is_commit = l->kind == LINE_COMMITTED;
        if (l->kind == LINE_STATE && r->author < FIRST_CLIENT) leads[r->author] = l->state == LOGGED_LEADING;
        if (l->kind == LINE_ELECTION && r->author < FIRST_CLIENT) has_voted[r->author] = true;
        /* A server repeats its vote, so the first one is missing if its log begins during the election. */
        if (is_vote && l->peer == r->author && !has_voted[r->author]) continue;
        /* A server that has lost its data repeats the votes of the first election. */
        if ((l->kind == LINE_SYNCED || l->kind == LINE_QUORUM) && r->author < FIRST_CLIENT)
            has_joined[r->author] = true;
        if (is_vote && l->zxid == 0 && r->author < FIRST_CLIENT && has_joined[r->author]) continue;
        if (!r->author || (!is_vote && !l->has_session) ||
            (!is_vote && !is_commit && l->kind != LINE_ESTABLISHED && l->kind != LINE_CLIENT_CONNECTED))
            continue;
        struct author_clock *c = &clocks[r->author];
        if ((!is_vote && hash_u64(key_of(l)) % every) || map_get(&c->events, key_of(l))) continue;
        /* Another server logs "Established session" when the client moves, which may be much later. */
        if (l->kind == LINE_ESTABLISHED && l->peer != r->author) continue;
        bool is_first = l->kind == LINE_ESTABLISHED || (is_commit && (leads[r->author] || l->state == LOGGED_LEADING));
        struct shared_event *e = xmalloc(sizeof *e);
        *e = (struct shared_event){r->at_us,
                                   is_vote    ? l->peer
                                   : is_first ? r->author
                                              : 0,
                                   !is_vote || (uint32_t)l->zxid != 0, is_commit, is_vote};
        map_put(&c->events, key_of(l), e);
    }
}

static struct clock_offset compare_clocks(const struct author_clock *clocks, int a, int b)
{
    struct clock_offset o = {.least_us = -FOREVER, .most_us = FOREVER};
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&clocks[b].events, &at));) {
        const struct shared_event *x = map_get(&clocks[a].events, slot->key), *y = slot->value;
        if (!x) continue;
        int64_t later_us = y->at_us - x->at_us;
        if (x->sender == a && later_us < o.most_us) o.most_us = later_us;
        if (y->sender == b && later_us > o.least_us) o.least_us = later_us;
        o.n++;
        o.n_unique += y->is_unique;
    }
    return o;
}

/* Returns true if events that are at least a second apart have this offset. A single delay cannot explain them. */
static bool is_confirmed(const struct author_clock *clocks, int a, int b, int64_t offset_us)
{
    int64_t first_us = FOREVER, last_us = 0;
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&clocks[b].events, &at));) {
        const struct shared_event *x = map_get(&clocks[a].events, slot->key), *y = slot->value;
        if (!x || llabs(y->at_us - x->at_us - offset_us) > AGREE_US) continue;
        if (x->at_us < first_us) first_us = x->at_us;
        if (x->at_us > last_us) last_us = x->at_us;
    }
    return last_us - first_us >= SECOND_US;
}

static int64_t nearest_multiple(int64_t us, int64_t step_us)
{
    return (us + (us < 0 ? -step_us : step_us) / 2) / step_us * step_us;
}

/* Returns the offset of an event that a third server has sent to both logs; the smallest one has the least delay. */
static int64_t offset_by_third(const struct author_clock *clocks, int a, int b)
{
    int64_t best_us = FOREVER;
    size_t at = 0;
    for (struct map_slot *slot; (slot = map_next(&clocks[b].events, &at));) {
        const struct shared_event *x = map_get(&clocks[a].events, slot->key), *y = slot->value;
        if (x && llabs(y->at_us - x->at_us) < llabs(best_us)) best_us = y->at_us - x->at_us;
    }
    return best_us;
}

/* Bounds contradict each other if a log lacks the first copy of a repeated vote. The bound that several events confirm
 * then replaces the other one. Otherwise either of them may be wrong, so the offset can be anywhere between them. */
static void reconcile_bounds(const struct author_clock *clocks, int a, int b, struct clock_offset *o)
{
    const int64_t least_us = o->least_us, most_us = o->most_us;
    if (least_us <= most_us) return;

    bool keeps_least = is_confirmed(clocks, a, b, least_us), keeps_most = is_confirmed(clocks, a, b, most_us);
    bool is_decided = least_us > most_us + LOGGED_LATE_US && keeps_least != keeps_most;
    o->least_us = is_decided && keeps_least ? least_us : most_us;
    o->most_us = is_decided && keeps_most ? most_us : least_us;
}

/* Returns the offset that the bounds require or that several events confirm, else 0. Sets its precision, or 0 if that
 * is unknown. */
static int64_t estimate_offset(const struct author_clock *clocks, int a, int b, struct clock_offset *o,
                               int64_t *within_us)
{
    reconcile_bounds(clocks, a, b, o);
    bool has_least = o->least_us > -FOREVER, has_most = o->most_us < FOREVER;
    *within_us = has_least && has_most ? (o->most_us - o->least_us) / 2 + 1000 : 0;
    if (has_least && has_most) {
        /* Correct clocks differ by whole time zones, so such an offset is preferred if the bounds allow it. */
        int64_t middle_us = (o->least_us + o->most_us) / 2, zone_us = nearest_multiple(middle_us, ZONE_STEP_US);
        if (o->least_us < LOGGED_LATE_US && o->most_us > -LOGGED_LATE_US) return 0;
        return o->least_us < zone_us + LOGGED_LATE_US && o->most_us > zone_us - LOGGED_LATE_US ? zone_us : middle_us;
    }
    int64_t bound_us = has_least ? o->least_us : has_most ? o->most_us : offset_by_third(clocks, a, b);
    bool is_required = has_least ? bound_us > 0 : has_most && bound_us < 0;
    if (llabs(bound_us) < LOGGED_LATE_US) return 0;
    return is_required || is_confirmed(clocks, a, b, bound_us) ? bound_us : nearest_multiple(bound_us, ZONE_STEP_US);
}

/* Returns shift_us if more events of log b fit it than usual_us. Otherwise returns usual_us. An estimate rests on the
 * extreme events of two logs, and a busy machine can delay any single line. is_one_sided is true if the estimate lacks
 * an upper or a lower bound. */
static int64_t verify_shift(const struct author_clock *clocks, int b, int64_t shift_us, int64_t usual_us,
                            bool is_one_sided)
{
    int64_t error_us = shift_us - usual_us, support = 0;

    /* An observer only receives votes, and requests them after a delay. A small shift may be only that delay. */
    bool may_be_delay = is_one_sided && llabs(error_us) < CLOCK_ERROR_US;
    for (int a = 1; a < FIRST_CLIENT && error_us; a++) {
        size_t at = 0;
        for (struct map_slot *slot; clocks[a].is_placed && (slot = map_next(&clocks[b].events, &at));) {
            const struct shared_event *x = map_get(&clocks[a].events, slot->key), *y = slot->value;
            if (!x) continue;

            int64_t earlier_by_us = x->at_us + clocks[a].shift_us - y->at_us - usual_us;
            bool precedes_sending =
                error_us > 0 ? x->sender == a && earlier_by_us > 0 : y->sender == b && earlier_by_us < 0;
            bool fits = llabs(earlier_by_us - error_us) <= AGREE_US && !(y->is_vote && may_be_delay);
            support += llabs(earlier_by_us) <= AGREE_US ? -1 : precedes_sending || fits;
        }
    }
    return support > 0 ? shift_us : usual_us;
}

/* Returns 0 or other_us, plus whole time zones, whichever is nearer to shift_us. 0 wins if both are about as near. */
static int64_t usual_shift(int64_t shift_us, int64_t other_us)
{
    int64_t like_reference_us = nearest_multiple(shift_us, ZONE_STEP_US);
    int64_t like_other_us = other_us + nearest_multiple(shift_us - other_us, ZONE_STEP_US);
    return llabs(shift_us - like_other_us) + AGREE_US < llabs(shift_us - like_reference_us) ? like_other_us
                                                                                            : like_reference_us;
}

/* --- logs that do not belong together --- */

static struct log_span range_of(const struct log_author *a, int64_t shift_us)
{
    return (struct log_span){activity_next(&a->activity, 0) + shift_us,
                             activity_last(&a->activity, FOREVER) + shift_us};
}

static size_t commits_in(const struct author_clock *c, struct log_span range, int64_t shift_us)
{
    size_t n = 0, at = 0;
    for (struct map_slot *slot; (slot = map_next(&c->events, &at));) {
        const struct shared_event *e = slot->value;
        n += e->is_commit && e->at_us + shift_us >= range.from_us && e->at_us + shift_us <= range.until_us;
    }
    return n;
}

/* Returns true if two servers, with the second one shifted, commit only different sessions at the same time. */
static bool commit_apart(const struct logs *logs, const struct author_clock *clocks, int a, int b, int64_t shift_us)
{
    return commits_in(&clocks[a], range_of(&logs->authors[b], shift_us), 0) > 1 &&
           commits_in(&clocks[b], range_of(&logs->authors[a], 0), shift_us) > 1;
}

/* Keeps a log that does not fit the others. If it is that of a server, no conclusion can be drawn from the logs. Takes
 * ownership of the reason. */
static void note_conflict(struct logs *logs, int author, const char *code, char *reason)
{
    logs_note(logs, code, xasprintf("%s %s", logs->authors[author].files, reason));
    logs->has_conflict |= author < FIRST_CLIENT;
    free(reason);
}

/* Places a log that shares no event with the others by its own clock. */
static void place_alone(struct logs *logs, struct author_clock *clocks, int reference, int b, struct log_span all)
{
    const int64_t far_us = 2 * ZONE_STEP_US;
    struct log_author *author = &logs->authors[b];
    struct log_span own = range_of(author, 0);
    if (author->has_dates != logs->authors[reference].has_dates)
        clocks[b].shift_us = nearest_multiple(all.from_us - own.from_us, DAY_US);
    own = range_of(author, clocks[b].shift_us);
    int64_t gap_us = own.from_us > all.until_us ? own.from_us - all.until_us : all.from_us - own.until_us;
    bool has_dates = author->has_dates && logs->authors[reference].has_dates;
    if (gap_us > far_us && !logs->is_timeless && (has_dates || b < FIRST_CLIENT))
        note_conflict(logs, b, "other-day",
                      xasprintf("has no event in common with the other logs, and a gap of %s separates it from those "
                                "logs. This log comes from another period, time zone or ensemble",
                                SPAN(gap_us)));
    else if (b < FIRST_CLIENT && reference < FIRST_CLIENT && !logs->is_timeless)
        logs_note(logs, "clock-unknown",
                  xasprintf("the clock of zoo%d is assumed to be correct. This clock cannot be compared with the "
                            "others, because the server's log shares no vote or session with another log",
                            logs->ids[b]));
}

static void note_shift(struct logs *logs, int reference, int b, int64_t shift_us, int64_t within_us, size_t n)
{
    const struct log_author *author = &logs->authors[b];
    if (author->has_dates != logs->authors[reference].has_dates) shift_us -= nearest_multiple(shift_us, DAY_US);
    if (llabs(shift_us) < LOGGED_LATE_US / 2) return;
    struct bytes text = {0};
    if (b < FIRST_CLIENT)
        bytes_printf(&text, "the clock of zoo%d", logs->ids[b]);
    else
        bytes_printf(&text, "the clock of %s", author->files);
    bytes_printf(&text, " was about %s %s that of zoo%d (", SPAN(shift_us), shift_us < 0 ? "ahead of" : "behind",
                 logs->ids[reference]);
    if (within_us) bytes_printf(&text, "within %s, ", SPAN(within_us));
    bytes_printf(&text,
                 "based on %zu event%s that two logs have in common). This report shifts the timestamps to remove that "
                 "difference",
                 n, plural(n));
    json_array_append_new(logs->notes,
                          OBJECT(note_fields, (note, "clock"), (text, bytes_text(&text)),
                                 (server, NULL_UNLESS(b < FIRST_CLIENT, logs->ids[b])), (ahead_us, -shift_us)));
    bytes_free(&text);
}

/* Places log b by the placed log a, with which it shares events. Returns false if these events prove nothing. */
static bool place_by(struct logs *logs, struct author_clock *clocks, int reference, int a, int b)
{
    struct clock_offset o = compare_clocks(clocks, a, b);
    int64_t within_us = 0, offset_us = o.n ? estimate_offset(clocks, a, b, &o, &within_us) : 0;
    if (b < FIRST_CLIENT && o.n_unique == 0 && commit_apart(logs, clocks, a, b, -offset_us)) {
        note_conflict(logs, b, "other-ensemble",
                      xasprintf("does not come from the same ensemble or the same run as %s: for the same period, the "
                                "two logs list different committed sessions",
                                logs->authors[a].files));
        return true;
    }
    bool is_zone = llabs(offset_us - nearest_multiple(offset_us, ZONE_STEP_US)) < ZONE_ERROR_US &&
                   (llabs(offset_us) < DAY_US * 2 / 3 || logs->authors[a].has_dates != logs->authors[b].has_dates);
    if (o.n == 0 || (o.n_unique == 0 && !is_zone && llabs(offset_us) > ZONE_STEP_US / 3)) return false;
    int64_t shift_us = clocks[a].shift_us - offset_us, usual_us = usual_shift(shift_us, clocks[a].shift_us);
    clocks[b].shift_us = b < FIRST_CLIENT ? verify_shift(clocks, b, shift_us, usual_us, within_us == 0) : shift_us;
    note_shift(logs, reference, b, clocks[b].shift_us, within_us, o.n);
    return true;
}

/* --- all logs --- */

static size_t weight_of(const struct clock_offset *o)
{
    return o->n + 100 * o->n_unique;
}

/* Returns the server that belongs together with most others and has the same clock as most of them. Returns 0 if there
 * are no logs. */
static int choose_reference(const struct logs *logs, const struct author_clock *clocks)
{
    int best = 0, best_score = -1;
    for (int a = 1; a < logs->n_authors && (a < FIRST_CLIENT || !best); a++) {
        if (!logs->authors[a].files || logs->authors[a].is_timeless != logs->is_timeless) continue;
        int score = logs->authors[a].has_dates ? 3 * APACHE_SIDS : 0;
        for (int b = 1; b < FIRST_CLIENT && a < FIRST_CLIENT; b++) {
            if (b == a || !logs->authors[b].files) continue;
            struct clock_offset o = compare_clocks(clocks, a, b);
            struct log_span x = range_of(&logs->authors[a], 0), y = range_of(&logs->authors[b], 0);
            int64_t within_us;
            score += o.n_unique ? 2 + !estimate_offset(clocks, a, b, &o, &within_us)
                                : x.from_us < y.until_us + ZONE_STEP_US && y.from_us < x.until_us + ZONE_STEP_US;
        }
        if (score <= best_score) continue;
        best = a;
        best_score = score;
    }
    return best;
}

static void place_logs(struct logs *logs, struct author_clock *clocks)
{
    int reference = choose_reference(logs, clocks);
    if (!reference) return;
    struct log_span all = range_of(&logs->authors[reference], 0);
    clocks[reference].is_placed = true;
    if (!logs->authors[reference].has_dates && !logs->is_timeless)
        logs_note(
            logs, "no-dates",
            xstrdup("the log lines have no date in a known format, so each file is assumed to begin on the same day. "
                    "Where a date is required, as in --json, that day is 1971-01-01"));
    for (int b = 1; b < logs->n_authors; b++) {
        if (!logs->authors[b].files || b == reference || logs->authors[b].is_timeless) continue;
        int nearest = reference;
        size_t most = 0;
        for (int a = 1; a < FIRST_CLIENT; a++) {
            struct clock_offset o = clocks[a].is_placed ? compare_clocks(clocks, a, b) : (struct clock_offset){0};
            /* Bounds from both sides are worth more than any number of events. */
            size_t weight = o.n ? weight_of(&o) << ((o.least_us > -FOREVER) + (o.most_us < FOREVER)) * 8 : 0;
            if (weight <= most) continue;
            nearest = a;
            most = weight;
        }
        if (logs->is_timeless || !place_by(logs, clocks, reference, nearest, b))
            place_alone(logs, clocks, reference, b, all);
        clocks[b].is_placed = true;
        struct log_span own = range_of(&logs->authors[b], clocks[b].shift_us);
        if (own.from_us < all.from_us) all.from_us = own.from_us;
        if (own.until_us > all.until_us) all.until_us = own.until_us;
    }
}

static int compare_records(const void *a, const void *b)
{
    const struct log_record *x = a, *y = b;
    if (x->at_us != y->at_us) return x->at_us > y->at_us ? 1 : -1;
    return (x->order > y->order) - (x->order < y->order);
}

/* Returns true if one of the records before it, at the same time, is the same line. Rotated files may overlap. */
static bool is_repeated(const struct log_record *first, const struct log_record *end, const struct log_record *r)
{
    enum { COMPARED = 32 };
    for (const struct log_record *o = end; o > first && end - o < COMPARED && o[-1].at_us == r->at_us; o--) {
        const struct apache_line *x = &o[-1].line, *y = &r->line;
        if (o[-1].file == r->file && (is_of_client(r) || r->level >= LEVEL_WARNING || r->message.text)) continue;
        if (o[-1].author == r->author && x->kind == y->kind && x->state == y->state && x->peer == y->peer &&
            x->leader == y->leader && x->connection == y->connection && x->zxid == y->zxid && x->text.p == y->text.p)
            return true;
    }
    return false;
}

static void sort_records(struct logs *logs, const struct author_clock *clocks)
{
    size_t n = 0;
    for (size_t i = 0; i < logs->n_records; i++) logs->records[i].at_us += clocks[logs->records[i].author].shift_us;
    if (logs->n_records) qsort(logs->records, logs->n_records, sizeof *logs->records, compare_records);
    for (size_t i = 0; i < logs->n_records; i++) {
        const struct log_record *r = &logs->records[i];
        if (logs->authors[r->author].files && !is_repeated(logs->records, logs->records + n, r))
            logs->records[n++] = *r;
    }
    logs->n_records = n;
}

void logs_align(struct logs *logs)
{
    struct author_clock *clocks = xcalloc((size_t)logs->n_authors, sizeof *clocks);
    collect_events(logs, clocks);
    place_logs(logs, clocks);
    sort_records(logs, clocks);
    for (int a = 0; a < logs->n_authors; a++) {
        struct log_activity *activity = &logs->authors[a].activity;
        for (size_t i = 0; i < activity->n; i++) {
            activity->spans[i].from_us += clocks[a].shift_us;
            activity->spans[i].until_us += clocks[a].shift_us;
        }
        map_free_values(&clocks[a].events);
    }
    free(clocks);
}
