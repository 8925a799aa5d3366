/* Finds the outages. Writes stop when fewer servers than a quorum are connected to the leader. They work again when a
 * leader has a quorum. */
#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

/* The losses of a term, and who is connected to its leader. */
struct quorum_watch {
    size_t first; /* the index of the first loss; the others follow up to the last one of the story */
    int needed;
    bool is_known;                 /* the log of the leader shows all its followers */
    int64_t since_us[APACHE_SIDS]; /* by server: from when on it is connected; FOREVER: never */
    int64_t lost_us[APACHE_SIDS];  /* by server: its last loss, or 0 */
};

static void watch_begin(const struct story *s, const struct term *t, struct quorum_watch *w)
{
    /* Only the leader's log since its election shows which servers have not joined. */
    bool is_known = t->supporters && *t->supporters && story_first(s, LINE_ELECTED, t->leader, 0, t->since_us);
    int supporters = 0;
    w->is_known = is_known;
    for (int id = 0; id < APACHE_SIDS; id++) {
        bool votes = s->is_member[id] && !s->is_observer[id];
        w->since_us[id] = !votes ? FOREVER : is_known ? activity_next(&s->joins[id], t->since_us - FIRST_QUORUM_US) : 0;
    }
    for (char *rest = (char *)(is_known ? t->supporters : ""); *rest;) {
        long id = strtol(rest, &rest, 10);
        supporters += w->since_us[id] != 0;
        w->since_us[id] = 0;
    }
    /* The first quorum is a smallest one. Voters that the logs do not mention count as connected. */
    w->needed = is_known ? supporters : s->quorum - (story_voters(s) - s->voters);
}

/* Returns the time at which the leader has a quorum, from this time on; FOREVER if it has none again. */
static int64_t quorum_from(const struct quorum_watch *w, int64_t at_us)
{
    while (at_us < FOREVER) {
        int connected = 0;
        int64_t next_us = FOREVER;
        for (int id = 1; id < APACHE_SIDS; id++) {
            connected += w->since_us[id] <= at_us;
            if (w->since_us[id] > at_us) next_us = earlier_us(next_us, w->since_us[id]);
        }
        if (connected >= w->needed) break;
        at_us = next_us;
    }
    return at_us;
}

/* Counts a voter as connected if it may have joined the leader after the logs of both have ended. */
static void assume_unseen_joins(const struct story *s, const struct term *t, struct quorum_watch *w, int64_t at_us)
{
    if (story_log_covers(s, t->leader, at_us)) return;

    for (int id = 1; id < APACHE_SIDS; id++) {
        bool is_voter = s->is_member[id] && !s->is_observer[id];
        bool is_seen = w->lost_us[id] > at_us - QUORUM_CHECK_US || story_log_covers(s, id, at_us);
        if (is_voter && !is_seen) w->since_us[id] = earlier_us(w->since_us[id], at_us);
    }
}

/* Adds the outage if its claim passes the rules, and else an open question. */
static void add_outage(struct story *s, struct outage o)
{
    if (s->n_outages) o.since_us = later_us(o.since_us, s->outages[s->n_outages - 1].until_us);
    if (o.since_us >= o.until_us) return;
    o.sure_us = later_us(o.sure_us, o.since_us);

    struct claim claim = {.type = CLAIM_OUTAGE,
                          .server = o.term == NO_TERM ? 0 : s->terms[o.term].leader,
                          .since_us = o.since_us,
                          .until_us = o.until_us,
                          .line = o.evidence.n ? o.evidence.lines[0] : NULL,
                          .outage = &o};
    const struct claim_rule *rule = claim_check(s, &claim);
    if (rule) {
        story_add_undecided(s, &claim, rule);
        activity_add(&s->unproven, o.since_us, o.until_us);
        return;
    }
    s->outages = array_room(s->outages, s->n_outages, sizeof *s->outages);
    s->outages[s->n_outages++] = o;
}

/* Adds the outages that have ended within the term. Returns when the leader has lost its quorum for good, or FOREVER.
 */
static int64_t watch_quorum(struct story *s, size_t term, struct quorum_watch *w)
{
    const struct term *t = &s->terms[term];
    /* A follower joins the next leader shortly before that one has its quorum. */
    int64_t end_us = earlier_us(story_next_term_us(s, term) - ELECTION_US, t->stop ? t->stop->at_us : FOREVER);
    for (size_t i = w->first; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (s->is_observer[l->server]) continue;
        w->since_us[l->server] = l->has_left ? FOREVER : l->back_us;
        w->lost_us[l->server] = l->since_us;
        assume_unseen_joins(s, t, w, l->since_us);
        int64_t again_us = quorum_from(w, l->since_us);
        if (again_us == l->since_us) continue;
        if (again_us >= end_us) return l->since_us;

        /* Only the leader's log shows that its quorum has returned, and that it had no further follower. */
        const struct log_record *back = story_first(s, LINE_LEARNER, t->leader, again_us, again_us + REACTION_US);
        struct outage o = {l->since_us,
                           again_us,
                           term,
                           w->first,
                           .is_unbounded = !back,
                           .has_lost_quorum = w->is_known,
                           .assumes_timeout = l->is_silent && !s->has_sync_limit};
        cite(&o.evidence, l->line);
        cite(&o.evidence, back);
        add_outage(s, o);
    }
    return FOREVER;
}

/* Returns the last loss after which the follower has not returned to this leader, or NULL. */
static const struct loss *last_open_loss(const struct story *s, const struct outage *o)
{
    for (size_t i = s->n_losses; i-- > o->first_loss;) {
        const struct loss *l = &s->losses[i];
        bool is_open = l->has_left || l->back_us >= o->until_us - ELECTION_US;
        if (is_open && !s->is_observer[l->server]) return l;
    }
    return NULL;
}

/* Sets the begin of the outage at the end of a term whose followers have not all logged it. Leaves it at FOREVER if no
 * line suggests an outage. */
static void find_begin(const struct story *s, struct outage *o)
{
    const struct term *t = &s->terms[o->term];
    const struct log_record *stop = t->stop && t->stop->at_us <= o->until_us ? t->stop : NULL;
    const struct loss *lost = last_open_loss(s, o);
    o->has_lost_quorum = stop != NULL;

    /* A leader with too few followers gives up at most one tick after it has detected the last loss. */
    if (stop && stop->line.kind == LINE_LEADER_STOP) {
        bool has_loss = lost && lost->seen_us > stop->at_us - s->tick_ms * 1000 - REACTION_US;
        o->since_us = has_loss ? lost->since_us : stop->at_us;
        o->is_unbounded = !has_loss && term_has_starved(t);
        return;
    }

    /* The lines of a leader that was frozen or cut off may continue until after the next election. */
    int64_t before_us = lost ? lost->since_us : o->until_us - s->timeout_us;
    if (stop) before_us = stop->at_us - JVM_START_US;
    int64_t sign_us = later_us(later_us(t->since_us, s->begin_us), story_last_line_us(s, t->leader, before_us));
    bool has_ended = stop || o->until_us < FOREVER;
    /* A closed connection that only the leader has logged does not show when that leader has ended. */
    bool is_last_act = lost && !lost->is_silent && !lost->other_end && lost->line->author == t->leader && stop &&
                       stop->line.kind == LINE_START;
    if (lost && !is_last_act && lost->seen_us >= sign_us - REACTION_US) {
        /* If the log of the leader continues with its role, only the follower was lost. */
        bool has_kept_role =
            story_log_covers(s, t->leader, lost->since_us + s->timeout_us / 2) ||
            (t->leader && story_first(s, LINE_LOST_LEARNER, t->leader, lost->since_us - REACTION_US, FOREVER));
        if (has_ended || !has_kept_role) o->since_us = lost->since_us;
    } else if (has_ended) {
        o->since_us = sign_us;
        o->sure_us = stop ? stop->at_us : o->until_us;
        o->may_be_shorter = true;
        /* The lines of a server prove that it was the leader only if its log shows its election. */
        bool has_restarted = stop && stop->line.kind == LINE_START;
        o->is_unbounded = s->quorum > 1 && !(has_restarted && t->supporters);
    }
}

/* Returns true if all servers have a log, and all logs end where the outage begins. */
static bool is_end_of_logs(const struct story *s, int64_t seen_us)
{
    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id] && (!story_has_log(s, id) || activity_last(&s->logs->authors[id].activity, FOREVER) >
                                                              seen_us + STOPPED_TOGETHER_US))
            return false;
    return s->voters >= 3;
}

static void find_outages_of_term(struct story *s, size_t term)
{
    const struct term *t = &s->terms[term], *next = term + 1 < s->n_terms ? t + 1 : NULL;
    struct quorum_watch w = {.first = s->n_losses};
    story_find_losses(s, term);
    watch_begin(s, t, &w);

    struct outage o = {watch_quorum(s, term, &w), story_next_term_us(s, term), term, w.first, .has_lost_quorum = true};
    if (o.since_us == FOREVER) find_begin(s, &o);
    if (o.since_us == FOREVER) return;
    if (t->stop) o.since_us = earlier_us(o.since_us, t->stop->at_us);
    o.since_us = later_us(o.since_us, t->since_us + 1);

    const struct loss *lost = last_open_loss(s, &o);
    if (!next && lost && !lost->is_silent && is_end_of_logs(s, lost->seen_us)) {
        s->was_stopped = true;
        logs_note(
            s->logs, "end",
            xasprintf(
                "a connection to the leader was lost at about %s, and no log continues for more than %s after that. "
                "Either the servers were stopped, or the later lines are missing",
                CLOCK(lost->seen_us), SPAN(STOPPED_TOGETHER_US)));
        for (size_t i = s->n_losses; i-- > 0 && s->losses[i].seen_us > lost->seen_us - STOPPED_TOGETHER_US;)
            s->losses[i].is_explained = true;
        return;
    }

    /* A leader that is still running may close its connections up to one timeout after it has lost its quorum. */
    bool is_timed_out = lost && lost->is_silent;
    /* A log that begins with the end of the role does not show whether the leader had a quorum until then. */
    bool shows_role = story_log_begins_by(s, t->leader, o.since_us - ONE_ACTION_US);
    bool has_unseen_begin = !is_timed_out && s->quorum > 1 && !shows_role &&
                            !story_refusal(s, t->leader, o.since_us, o.since_us + REACTION_US);
    /* A follower logs the begin of a snapshot, whose transfer may take much longer. */
    bool has_unseen_end = !next || (!next->is_late && next->begun->line.number == SYNC_SNAP);
    o.may_begin_earlier = has_unseen_begin;
    o.may_be_longer |= has_unseen_begin || has_unseen_end;
    o.may_be_shorter |= next && next->is_late;
    o.is_unbounded |= o.may_be_shorter && has_unseen_begin;

    /* The begin depends on syncLimit if the timeout of any follower was running then. */
    for (size_t i = w.first; i < s->n_losses; i++)
        is_timed_out |=
            s->losses[i].is_silent && s->losses[i].since_us <= o.since_us && s->losses[i].seen_us > o.since_us;
    o.assumes_timeout = is_timed_out && !s->has_sync_limit;

    for (size_t i = w.first; i < s->n_losses && !o.evidence.n; i++)
        if (s->losses[i].since_us >= o.since_us) cite(&o.evidence, s->losses[i].line);
    if (!o.evidence.n) cite(&o.evidence, t->stop);
    if (next) cite(&o.evidence, next->begun);
    add_outage(s, o);
}

/* Returns the first line up to a time that shows that a server has no leader, or NULL. */
static const struct log_record *first_search(const struct story *s, int author, int64_t until_us)
{
    struct record_list votes = story_lines(s, LINE_VOTE, author, 0, until_us);
    const struct log_record *vote = NULL;
    for (size_t i = 0; i < votes.n && !vote; i++)
        if (votes.all[i]->line.peer == author) vote = votes.all[i];
    return record_earlier(vote, record_earlier(story_first(s, LINE_ELECTION, author, 0, until_us),
                                               story_first(s, LINE_WAITING, author, 0, until_us)));
}

/* Adds the time before the first leader, unless it is the usual start of an ensemble. */
static void find_first_outage(struct story *s)
{
    const struct log_record *looks = NULL;
    for (int id = 1; id < APACHE_SIDS; id++) looks = record_earlier(looks, first_search(s, id, FOREVER));
    int64_t until_us = s->n_terms ? s->terms[0].since_us : FOREVER;
    /* If the logs begin at the end of an election, the first quorum is its only sign. */
    looks = record_earlier(looks, story_first(s, LINE_QUORUM, ANY_AUTHOR, 0, FOREVER));
    if (!looks || looks->at_us > until_us) return;

    int looking = 0, started = 0, searching = 0;
    for (int id = 1; id < APACHE_SIDS; id++) {
        const struct log_record *own = first_search(s, id, until_us);
        if (!own) continue;
        /* A server may have had a leader before its log begins, unless it was started then. */
        bool has_started = story_first(s, LINE_START, id, 0, own->at_us) != NULL;
        looking += has_started || story_log_begins_by(s, id, looks->at_us + ELECTION_US);
        started += has_started;
        searching++;
    }
    bool has_failure = story_first(s, LINE_INIT_LIMIT, ANY_AUTHOR, 0, until_us) ||
                       story_first(s, LINE_LOST_LEADER, ANY_AUTHOR, 0, until_us);
    bool is_usual = started > 0 && started == searching && !has_failure;
    if (is_usual && earlier_us(until_us, s->end_us) - looks->at_us < BOOT_US) return;

    /* Two servers in an election may belong to an ensemble of any size. */
    bool knows_voters = s->voters >= 3;
    struct outage o = {earlier_us(looks->at_us, until_us - 1),
                       until_us,
                       NO_TERM,
                       .may_be_longer = true,
                       .may_begin_earlier = true,
                       .is_unbounded = s->n_terms && s->terms[0].is_late,
                       .has_lost_quorum = knows_voters && s->voters - looking < s->quorum};
    cite(&o.evidence, looks);
    if (s->n_terms) cite(&o.evidence, s->terms[0].begun);
    add_outage(s, o);
}

static void collect_times(struct story *s)
{
    for (size_t i = 0; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        activity_add(&s->away[l->server], l->since_us, earlier_us(l->back_us, story_next_term_us(s, l->term)));
        activity_add(&s->disturbed, l->since_us - QUORUM_CHECK_US, l->seen_us + AFTERMATH_US);
    }
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        const struct term *t = o->term == NO_TERM ? NULL : &s->terms[o->term];
        activity_add(&s->unavailable, o->since_us, o->until_us);
        activity_add(&s->disturbed, o->since_us - QUORUM_CHECK_US, o->until_us + AFTERMATH_US);
        if (!t || o->may_be_shorter || o->until_us < story_next_term_us(s, o->term)) continue;
        activity_add(&s->deposed[t->leader], o->since_us,
                     t->stop ? t->stop->at_us + BOTH_ENDS_US : o->until_us + AFTERMATH_US);
    }
    activity_sort(&s->unproven);
    activity_sort(&s->disturbed);
    for (int id = 0; id < APACHE_SIDS; id++) activity_sort(&s->away[id]);
}

void story_find_outages(struct story *s)
{
    find_first_outage(s);
    for (size_t term = 0; term < s->n_terms; term++) find_outages_of_term(s, term);
    collect_times(s);
}
