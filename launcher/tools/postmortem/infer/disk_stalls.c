/* Finds the times in which stalled disks have blocked all writes. A voter acknowledges no write during an fsync, but it
 * answers pings. The leader therefore ends its term only after a timeout, and never if its own disk has stalled.
 *
 * Such a stall is an outage of its own, or extends one. This step follows causes.c, which explains the end of a term by
 * the lines from the time of that end. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

/* Returns the line about the fsync that a server was waiting for at this time, or NULL. */
static const struct log_record *fsync_at(const struct story *s, int server, int64_t at_us)
{
    const struct log_record *r = story_first(s, LINE_FSYNC, server, at_us + 1, FOREVER);
    return r && delay_begin_us(r) <= at_us ? r : NULL;
}

/* Returns the first time from at_us on at which a server is connected to the leader of a term, or FOREVER. */
static int64_t connected_from(const struct story *s, const struct term *t, int server, int64_t at_us)
{
    if (server == t->leader) return at_us;

    /* A log that contains the leader's election names each follower that has joined it. */
    const struct log_record *elected = t->quorum ? story_last(s, LINE_ELECTED, t->leader, 0, t->since_us) : NULL;
    bool has_joined = !elected || times_overlap(&s->joins[server], elected->at_us, at_us);
    bool is_connected = has_joined && !times_overlap(&s->away[server], at_us, at_us);
    return is_connected ? at_us : activity_next(&s->joins[server], at_us);
}

/* Returns how long a write of this time had to wait for a quorum. The evidence is empty unless it waited for a disk. */
static struct outage wait_of_write(const struct story *s, size_t term, int64_t at_us)
{
    const struct term *t = &s->terms[term];
    struct outage o = {.since_us = at_us, .sure_us = at_us, .term = term, .first_loss = s->n_losses};

    int64_t ready_us[APACHE_SIDS];
    bool shows_absences = true;
    for (int id = 1; id < APACHE_SIDS; id++) {
        ready_us[id] = FOREVER;
        if (!s->is_member[id] || !story_may_vote(s, id, at_us)) continue;

        ready_us[id] = connected_from(s, t, id, at_us);
        if (ready_us[id] > at_us)
            shows_absences &= story_log_covers(s, t->leader, at_us) || story_log_covers(s, id, at_us);

        /* The disk of a connected server may have stalled before its log begins. */
        const struct log_record *fsync = fsync_at(s, id, at_us);
        bool was_connected = connected_from(s, t, id, at_us - REACTION_US) <= at_us;
        o.may_begin_earlier |= was_connected && !fsync && !story_log_begins_by(s, id, at_us);

        if (fsync) ready_us[id] = later_us(ready_us[id], fsync->at_us);
        cite(&o.evidence, fsync);
    }

    /* A follower that the leader drops has withheld its acknowledgement since an earlier time. */
    if (story_first(s, LINE_LAGGING, ANY_AUTHOR, at_us - REACTION_US, at_us + REACTION_US)) o.may_begin_earlier = true;
    o.may_be_longer = o.may_begin_earlier;

    /* Without the leader's count, a voter that no line mentions is assumed to have acknowledged the write. */
    int unmentioned = story_voters(s) - s->voters;
    int needed = t->quorum ? t->quorum : story_majority(s, at_us) - unmentioned;
    o.until_us = earlier_us(quorum_from(ready_us, needed, at_us), story_next_term_us(s, term));

    /* The votes of an election name all running voters. A `reconfig` changes the quorum by an unknown number. */
    bool knows_voters = t->quorum || s->quorum == 1 || story_first(s, LINE_ELECTION, ANY_AUTHOR, 0, FOREVER);
    bool has_changed = story_first(s, LINE_RECONFIG, ANY_AUTHOR, t->quorum ? t->since_us : 0, at_us) != NULL;
    o.has_lost_quorum = shows_absences && knows_voters && !has_changed;

    /* The time after the last fsync is a matter of lost connections, which outages.c has examined. */
    int64_t flushed_us = at_us;
    for (size_t i = 0; i < o.evidence.n; i++) flushed_us = later_us(flushed_us, o.evidence.lines[i]->at_us);
    o.until_us = earlier_us(o.until_us, flushed_us);
    return o;
}

/* A long fsync of the leader may be a pause of its process. If it began during a wait, the leader may not have
 * committed the write at the end of that wait, and a new write has to wait in any case. So the next wait continues the
 * first. */
static void continue_wait(const struct story *s, struct outage *o)
{
    const struct log_record *fsync = fsync_at(s, s->terms[o->term].leader, o->until_us);
    bool is_long = fsync && fsync->at_us - delay_begin_us(fsync) >= STALLED_DISK_US;
    if (!is_long || o->until_us == o->since_us || fsync_at(s, s->terms[o->term].leader, o->since_us)) return;

    const struct outage next = wait_of_write(s, o->term, o->until_us);
    if (next.until_us <= o->until_us) return;

    o->until_us = next.until_us;
    o->has_lost_quorum &= next.has_lost_quorum;
    for (size_t i = 0; i < next.evidence.n; i++) cite(&o->evidence, next.evidence.lines[i]);
}

/* Returns true if a wait adds a proven time to the known outages. Adds an open question if it is not proven. */
static bool accept_wait(struct story *s, struct outage *o)
{
    /* The wait may continue in an outage that is an open question. */
    int64_t doubt_us = activity_next(&s->unproven, o->since_us);
    o->may_be_longer |= doubt_us < o->until_us;
    o->until_us = earlier_us(o->until_us, doubt_us);

    size_t known = story_outage_in(s, o->since_us, o->since_us);
    bool is_known = known && s->outages[known - 1].until_us >= o->until_us;
    if (is_known || o->until_us - o->since_us < REACTION_US) return false;

    /* A short wait is only a slow write, unless it leads into an outage or all its disks have stalled for longer. */
    int64_t shortest_us = FOREVER;
    for (size_t i = 0; i < o->evidence.n; i++)
        shortest_us = earlier_us(shortest_us, o->evidence.lines[i]->at_us - delay_begin_us(o->evidence.lines[i]));
    bool has_stalled = later_us(shortest_us, o->until_us - o->since_us) >= STALLED_DISK_US;
    if (!has_stalled && !times_overlap(&s->unavailable, o->since_us + 1, o->until_us - 1)) return false;

    struct claim claim = claim_of_outage(s, o);
    const struct claim_rule *rule = claim_check(s, &claim);
    if (rule) story_add_undecided(s, &claim, rule);
    return !rule;
}

static int compare_times(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Returns the stalls in the order of time, and their number in *n. The caller frees the array. */
static struct outage *find_waits(struct story *s, size_t *n)
{
    /* A stall begins with an fsync, or with the loss of a follower during one. */
    struct record_list fsyncs = story_lines(s, LINE_FSYNC, ANY_AUTHOR, 0, FOREVER);
    size_t n_times = fsyncs.n + s->n_losses;
    int64_t *times = xcalloc(n_times + 1, sizeof *times);
    for (size_t i = 0; i < fsyncs.n; i++) times[i] = delay_begin_us(fsyncs.all[i]);
    for (size_t i = 0; i < s->n_losses; i++) times[fsyncs.n + i] = s->losses[i].since_us;
    qsort(times, n_times, sizeof *times, compare_times);

    struct outage *stalls = NULL;
    int64_t committed_us = 0;
    *n = 0;
    for (size_t i = 0, term = 0; i < n_times; i++) {
        int64_t at_us = later_us(times[i], committed_us);
        while (story_next_term_us(s, term) <= at_us) term++;
        if (at_us < s->terms[term].since_us && !s->terms[term].is_first_known) continue;

        struct outage o = wait_of_write(s, term, at_us);
        if (s->terms[term].leader) continue_wait(s, &o);
        committed_us = o.until_us;
        if (!accept_wait(s, &o)) continue;
        stalls = array_room(stalls, *n, sizeof *stalls);
        stalls[(*n)++] = o;
    }
    free(times);
    return stalls;
}

/* Extends an outage by one that begins before its end. */
static void extend_outage(const struct story *s, struct outage *o, const struct outage *later)
{
    /* The doubt about the later begin is that of one timeout. */
    bool resolves_begin = later->since_us - o->since_us >= s->timeout_us - REACTION_US;
    bool has_unseen_end =
        later->until_us == FOREVER || !story_log_covers(s, story_leader_at(s, later->until_us), later->until_us);
    o->may_begin_earlier |= later->may_begin_earlier && !resolves_begin;
    o->may_be_longer |= later->may_be_longer && (has_unseen_end || !resolves_begin);
    o->may_be_shorter |= later->may_be_shorter;

    o->until_us = later_us(o->until_us, later->until_us);
    for (size_t i = 0; i < later->evidence.n; i++) cite(&o->evidence, later->evidence.lines[i]);
}

/* Merges the stalls into the outages, and renumbers the outages of the findings. */
static void merge_stalls(struct story *s, const struct outage *stalls, size_t n_stalls)
{
    struct outage *all = xcalloc(s->n_outages + n_stalls + 1, sizeof *all);
    size_t *numbers = xcalloc(s->n_outages + 1, sizeof *numbers), n = 0;
    for (size_t known = 0, stall = 0; known < s->n_outages || stall < n_stalls;) {
        int64_t known_us = known < s->n_outages ? s->outages[known].since_us : FOREVER;
        bool is_stall = stall < n_stalls && stalls[stall].since_us < known_us;
        const struct outage *o = is_stall ? &stalls[stall++] : &s->outages[known++];
        if (n > 0 && o->since_us < all[n - 1].until_us)
            extend_outage(s, &all[n - 1], o);
        else
            all[n++] = *o;
        if (!is_stall) numbers[known] = n;
    }

    for (size_t i = 0; i < s->n_findings; i++) s->findings[i].outage = numbers[s->findings[i].outage];
    free(numbers);
    free(s->outages);
    s->outages = all;
    s->n_outages = n;
}

/* Adds each fsync of a stall as a cause of its outage, unless that outage has it as the cause of a lost connection. */
static void add_causes(struct story *s, const struct outage *stall)
{
    size_t number = story_outage_in(s, stall->since_us, stall->since_us);
    for (size_t i = 0; i < stall->evidence.n; i++) {
        const struct log_record *r = stall->evidence.lines[i];
        bool leads_to_next = story_outage_in(s, r->at_us, r->at_us + REACTION_US) > number;
        if (story_is_reported(s, CAUSE_DISK, r->author, r->at_us - 1, r->at_us - 1) && !leads_to_next) continue;

        struct finding f = {
            .server = r->author, .since_us = r->at_us, .was_leader = s->terms[stall->term].leader == r->author};
        finding_take_delay(&f, r);
        story_add_with_role(s, f, number);
    }
}

/* A server that exits during an fsync never logs it. If the disk of another server had stalled before the outage, both
 * may have blocked the writes since then. */
static void doubt_begin_after_exit(struct story *s, const struct finding *f)
{
    struct outage *o = &s->outages[f->outage - 1];
    if (f->since_us < o->since_us - REACTION_US) return;

    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id] && fsync_at(s, id, o->since_us - REACTION_US))
            o->may_begin_earlier = o->may_be_longer = true;
}

void story_find_disk_stalls(struct story *s)
{
    if (s->n_terms == 0 || !story_first(s, LINE_FSYNC, ANY_AUTHOR, 0, FOREVER)) return;

    size_t n;
    struct outage *stalls = find_waits(s, &n);
    merge_stalls(s, stalls, n);

    /* A follower that was lost during a stall belongs to that outage. */
    for (size_t i = 0; i < s->n_findings; i++) {
        struct finding *f = &s->findings[i];
        int64_t until_us = f->cause == CAUSE_DISK ? f->until_us : f->since_us;
        if (!f->outage) f->outage = story_outage_in(s, f->since_us, until_us);

        bool may_have_exited = cause_row(f->cause)->absence == IS_ENDED || f->cause == CAUSE_GONE;
        if (f->outage && may_have_exited) doubt_begin_after_exit(s, f);
    }

    story_index_findings(s);
    for (size_t i = 0; i < n; i++) {
        add_causes(s, &stalls[i]);
        activity_add(&s->unavailable, stalls[i].since_us, stalls[i].until_us);
        activity_add(&s->disturbed, stalls[i].since_us, stalls[i].until_us + AFTERMATH_US);
    }
    activity_sort(&s->unavailable);
    activity_sort(&s->disturbed);
    free(stalls);
}
