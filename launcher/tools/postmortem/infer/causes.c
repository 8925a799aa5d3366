/* Finds out from a server's own log why the others have lost it, and which of these servers have caused an outage.
 *
 * Apache ZooKeeper logs nothing when it is killed, so the end of its lines is the only sign. A server that is cut off
 * logs its own timeout when the others log theirs. A frozen one logs nothing until later, and then processes votes that
 * have waited for it. If the rules in claims.c reject such a cause, the finding states only the lost connection, and
 * the answer shows the lines around it. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/tools/postmortem/infer/claims.h"

static const char rollover_reason[] = "the zxid counter of its epoch was exhausted";

/* A server that others have lost. */
struct suspect {
    const struct story *story;
    int id; /* 0: unknown */
    struct loss loss;
    const struct log_activity *lines;
    const struct log_record *start; /* its next start, or NULL */
};

/* Sets the cause and takes ownership of the text. Returns true. */
static bool conclude(struct finding *f, enum cause cause, char *text)
{
    f->cause = cause;
    f->text = text;
    return true;
}

/* --- one server --- */

/* Returns the time from which a line of the server may belong to the loss. Clocks differ by up to margin_us, but a line
 * from before the end of its last election cannot belong to it. */
static int64_t earliest_reaction(const struct suspect *x, int64_t margin_us)
{
    int64_t since_us = x->loss.since_us - margin_us;
    const struct log_record *r = story_last(x->story, LINE_STATE, x->id, since_us, x->loss.since_us);
    return r ? r->at_us : since_us;
}

/* Returns true if the server has logged that it has lost the others, so that it was still running. */
static bool has_gone_on(const struct suspect *x)
{
    static const enum line_kind kinds[] = {LINE_ELECTION, LINE_LOST_LEADER, LINE_LEADER_STOP};
    int64_t since_us = earliest_reaction(x, CLOCK_ERROR_US), until_us = x->start ? x->start->at_us - 1 : FOREVER;
    for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
        if (story_first(x->story, kinds[k], x->id, since_us, until_us)) return true;
    return false;
}

static bool has_ended(const struct suspect *x)
{
    int64_t next_us = activity_next(x->lines, x->loss.seen_us + (x->start ? EXIT_US : LAST_LINES_US));
    return !has_gone_on(x) && next_us >= (x->start ? x->start->at_us - JVM_START_US : FOREVER);
}

static bool find_crash(const struct suspect *x, struct finding *f)
{
    /* The error of a second process has not ended the first one. Neither has an error before its last join. */
    int64_t from_us = later_us(x->loss.since_us - DECAY_US, activity_last(&x->story->joins[x->id], x->loss.since_us));
    const struct log_record *second =
        story_last(x->story, LINE_BLOCKED_START, x->id, from_us - START_US, x->loss.since_us);
    if (second) from_us = later_us(from_us, story_start_error(x->story, second)->at_us + 1);
    struct record_list errors =
        story_lines(x->story, LINE_FATAL, x->id, from_us,
                    earlier_us(x->loss.seen_us + EXIT_US, x->start ? x->start->at_us : FOREVER));
    const struct log_record *error = errors.n && has_ended(x) ? errors.all[0] : NULL;
    for (size_t i = errors.n; i-- > 0;)
        if (failure_is_of_resource(errors.all[i]->line.failure)) error = errors.all[i];
    if (!error) return false;
    f->failure = error->line.failure;
    cite(&f->evidence, error);
    if (error->at_us > f->since_us - EXIT_US) f->since_us = earlier_us(f->since_us, error->at_us);

    /* A leader logs a rollover as a fatal error, but its process continues. */
    if (f->failure == FAILURE_ROLLOVER)
        return conclude(f, CAUSE_STEPDOWN, xasprintf("stepped down at %s: %s", CLOCK(f->since_us), rollover_reason));

    if (has_ended(x)) f->until_us = x->start ? x->start->at_us : FOREVER;
    return conclude(f, CAUSE_CRASHED,
                    xasprintf("failed at %s with %s", CLOCK(error->at_us), QUOTE(x->story, QUOTE_ERROR, error)));
}

/* Returns the time by which a server has exited. If it has logged the loss itself, it was still running then. */
static int64_t exited_by_us(const struct suspect *x, int64_t start_us)
{
    if (!x->loss.line || x->loss.line->author != x->id) return x->loss.seen_us;

    int64_t from_us = x->loss.seen_us - ONE_ACTION_US;
    const struct log_record *sign =
        record_earlier(story_about(x->story, LINE_BROKEN, x->id, from_us, start_us), x->start);
    sign = record_earlier(sign, story_first(x->story, LINE_LOST_LEADER, ANY_AUTHOR, from_us, start_us));
    return sign ? sign->at_us : x->loss.seen_us;
}

/* Returns true if a line, which may be NULL, shows that the leader has exited with unread data. */
static bool is_reset_by_leader(const struct log_record *r)
{
    return r && r->line.kind == LINE_LOST_LEADER && r->line.failure == FAILURE_RESET;
}

static bool find_death(const struct suspect *x, struct finding *f)
{
    /* If it has returned without a start in its log, the log is incomplete. */
    int64_t start_us = x->start ? x->start->at_us : FOREVER;
    if (x->loss.is_silent || !has_ended(x) || x->loss.back_us < start_us - JVM_START_US) return false;

    /* A leader that is frozen logs the loss late. The other servers log the end of their connections for elections. */
    int64_t last_us = x->start ? story_last_line_before_start(x->story, x->start) : activity_last(x->lines, FOREVER);
    const struct log_record *broken =
        story_about(x->story, LINE_BROKEN, x->id, later_us(last_us + CLOCK_ERROR_US, f->since_us - LONGEST_PAUSE_US),
                    f->since_us - CLOCK_ERROR_US);
    if (broken) f->since_us = broken->at_us;
    cite(&f->evidence, broken);

    f->until_us = start_us;
    cite(&f->evidence, x->start ? x->start : story_refusal(x->story, x->id, f->since_us - REACTION_US, FOREVER));
    bool may_have_paused = last_us < f->since_us - REACTION_US &&
                           (is_reset_by_leader(x->loss.line) || is_reset_by_leader(x->loss.other_end));
    f->unknown =
        xasprintf("why the process exited%s. To find out, run `journalctl -k | grep -i oom`, or read the events "
                  "of the server's Kubernetes pod",
                  may_have_paused ? ", and whether writes had stopped earlier because it was paused" : "");
    struct bytes text = {0};
    if (x->start && last_us > later_us(f->since_us, x->loss.seen_us) + ONE_ACTION_US) {
        /* The process has outlived the lost connection, so that does not show when it exited. */
        f->since_us = last_us;
        bytes_printf(&text, "exited between %s and %s", CLOCK(last_us), CLOCK(start_us));
    } else {
        bytes_printf(&text, "exited %s", MOMENT(f->since_us, exited_by_us(x, start_us)));
    }
    bytes_printf(&text, ": it was killed or stopped, or it crashed without logging a recognised error");
    if (x->start) bytes_printf(&text, ". It was started again at %s", CLOCK(start_us));
    return conclude(f, CAUSE_DIED, bytes_text(&text));
}

void finding_take_delay(struct finding *f, const struct log_record *delay)
{
    cite(&f->evidence, delay);
    f->is_stated = true;
    f->since_us = earlier_us(f->since_us, delay_begin_us(delay));
    f->until_us = delay->at_us;
    f->amount_us = delay->at_us - delay_begin_us(delay);

    if (delay->line.kind == LINE_FSYNC)
        conclude(f, CAUSE_DISK,
                 xasprintf("had a slow disk, or its process or machine was paused: one fsync took %s, until %s",
                           SPAN(f->amount_us), CLOCK(f->until_us)));
    else
        conclude(f, CAUSE_FROZEN,
                 xasprintf("was frozen for %s, until %s: its JVM logged the pause. The cause was a garbage "
                           "collection or a pause of the whole machine",
                           SPAN(f->amount_us), CLOCK(f->until_us)));
}

static bool find_logged_delay(const struct suspect *x, struct finding *f)
{
    static const enum line_kind kinds[] = {LINE_PAUSE, LINE_FSYNC};
    const struct story *s = x->story;
    for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++) {
        struct record_list delays =
            story_lines(s, kinds[k], x->id, x->loss.since_us - QUORUM_CHECK_US, x->loss.seen_us + LONGEST_PAUSE_US);
        for (size_t i = 0; i < delays.n; i++) {
            const struct log_record *r = delays.all[i];
            bool is_long = r->at_us - delay_begin_us(r) >= s->timeout_us / 2;
            if (!is_long || delay_begin_us(r) > x->loss.seen_us) continue;

            finding_take_delay(f, r);
            return true;
        }
    }
    return false;
}

/* Returns true if the server has logged a vote in this interval that another server has logged seconds earlier. */
static bool reads_old_votes(const struct suspect *x, int64_t since_us, int64_t until_us)
{
    struct record_list own = story_lines(x->story, LINE_VOTE, x->id, since_us, until_us);
    struct record_list all = story_lines(x->story, LINE_VOTE, ANY_AUTHOR, x->loss.since_us, since_us - STALE_VOTE_US);
    for (size_t i = 0; i < record_list_head(own); i++) {
        for (size_t k = 0; k < record_list_head(all); k++) {
            const struct apache_line *a = &own.all[i]->line, *b = &all.all[k]->line;
            bool is_same_vote = a->state == LOGGED_LOOKING && a->peer == b->peer && a->round == b->round;
            if (is_same_vote && all.all[k]->author != x->id) return true;
        }
    }
    return false;
}

/* Returns true if the server has logged a timeout of its own when the others have logged theirs. */
static bool has_timed_out_too(const struct suspect *x)
{
    int64_t margin_us = x->story->tick_ms * 1000 + CLOCK_ERROR_US;
    for (int k = 0; k < 2; k++) {
        struct record_list own = story_lines(x->story, k ? LINE_HANDLER_ERROR : LINE_LOST_LEADER, x->id,
                                             x->loss.seen_us - margin_us, x->loss.seen_us + margin_us);
        for (size_t i = 0; i < own.n; i++)
            if (own.all[i]->line.failure == FAILURE_TIMEOUT) return true;
    }
    return false;
}

static bool find_freeze(const struct suspect *x, struct finding *f)
{
    /* The last packet may precede the freeze by half a tick. */
    int64_t resumed_us = activity_next(x->lines, x->loss.since_us + x->story->tick_ms * 500 + ONE_ACTION_US);
    if (resumed_us - x->loss.since_us < x->story->timeout_us / 2 || has_timed_out_too(x)) return false;
    bool is_proven = reads_old_votes(x, resumed_us, resumed_us + QUORUM_CHECK_US);
    bool has_left = story_first(x->story, LINE_ELECTION, x->id, resumed_us, resumed_us + x->story->timeout_us);
    bool is_late = x->loss.is_silent && resumed_us >= x->loss.seen_us + SCHEDULING_US && has_left;
    if (!is_proven && !is_late) return false;

    /* A server that has served again since the loss was frozen only afterwards. */
    if (times_overlap(&x->story->serves[x->id], x->loss.seen_us + 1, resumed_us - 1)) return false;

    f->since_us = later_us(f->since_us, activity_last(x->lines, resumed_us - 1));
    f->until_us = resumed_us;
    cite(&f->evidence, story_last(x->story, ANY_KIND, x->id, 0, resumed_us - 1));
    cite(&f->evidence,
         story_first(x->story, is_proven ? LINE_VOTE : ANY_KIND, x->id, resumed_us, resumed_us + QUORUM_CHECK_US));
    return conclude(
        f, CAUSE_FROZEN,
        xasprintf("was frozen from about %s to %s: it logged nothing%s. Its JVM, container or machine was paused",
                  CLOCK(f->since_us), CLOCK(resumed_us),
                  is_proven ? ", and then processed votes that were sent during the pause" : ""));
}

static bool find_drop(const struct suspect *x, struct finding *f)
{
    const struct log_record *dropped =
        story_first(x->story, LINE_LAGGING, ANY_AUTHOR, x->loss.seen_us - REACTION_US, x->loss.seen_us + REACTION_US);
    if (!dropped || dropped->author == x->id) return false;

    cite(&f->evidence, dropped);
    return conclude(
        f, CAUSE_LAGGING,
        xasprintf("was dropped by the leader at %s, because the leader had processed no acknowledgement of a write "
                  "within syncLimit",
                  CLOCK(f->since_us)));
}

/* A server that logs while the others wait for it is neither frozen nor dead. */
static bool find_network_failure(const struct suspect *x, struct finding *f)
{
    const struct story *s = x->story;
    int64_t from_us = x->loss.since_us + (x->loss.is_silent ? s->timeout_us / 2 : -BOTH_ENDS_US);
    const struct log_record *sign = story_first(s, ANY_KIND, x->id, from_us, x->loss.seen_us + s->timeout_us / 2);
    if (!sign) return false;

    /* Old votes that arrive at the moment of a timeout suggest the end of a pause, and show a working network. */
    if (x->loss.is_silent && reads_old_votes(x, x->loss.seen_us, x->loss.seen_us + SCHEDULING_US)) return false;

    cite(&f->evidence, sign);
    const char *peers = story_leader_at(s, f->since_us) == x->id ? "its followers" : "the leader";
    if (x->loss.is_silent && story_was_quiet(s, x->id, x->loss.since_us, x->loss.seen_us) &&
        story_was_quiet(s, x->loss.line->author, x->loss.since_us, x->loss.seen_us))
        return conclude(
            f, CAUSE_CUT,
            xasprintf("lost contact with %s at about %s or earlier. Possible causes: the network between it and %s "
                      "failed, or the servers were paused together, for example on a suspended machine",
                      peers, CLOCK(f->since_us), peers));
    if (x->loss.is_silent)
        return conclude(f, CAUSE_CUT,
                        xasprintf("kept running, but the network between it and %s delivered no packets from about %s",
                                  peers, CLOCK(f->since_us)));

    return conclude(
        f, CAUSE_CLOSED,
        xasprintf("kept running, but its connections were closed %s", MOMENT(f->since_us, x->loss.seen_us)));
}

/* States only the lost connection. */
static void state_lost_connection(const struct suspect *x, struct finding *f)
{
    /* By timeout, and by whether the server itself has logged the loss. */
    static const char *const texts[2][2] = {
        {"was disconnected at or before", "found its connection closed at"},
        {"stopped answering at about", "received nothing on its connection after about"}};
    bool is_silent = x->loss.is_silent, is_own = x->loss.line && x->loss.line->author == x->id;
    const char *bound = !is_own && is_silent && loss_may_follow_pause(x->story, &x->loss) ? " or earlier" : "";
    conclude(f, is_silent ? CAUSE_SILENT : CAUSE_GONE,
             xasprintf("%s %s%s", texts[is_silent][is_own],
                       CLOCK(is_silent ? f->since_us : later_us(f->since_us, x->loss.seen_us)), bound));

    if (x->id && !story_has_log(x->story, x->id))
        f->unknown = xasprintf(
            "why the connection to zoo%d was lost. To find out, add that server's log for the period %.5s to %.5s",
            story_id(x->story, x->id), CLOCK(x->loss.since_us - ASKED_BEFORE_US),
            CLOCK(x->loss.seen_us + ASKED_AFTER_US));
}

/* Returns the most specific cause of a loss that passes the rules. id: the lost server, or 0 if it is unknown. */
static struct finding cause_of_loss(const struct story *s, int id, struct loss loss)
{
    static bool (*const finders[])(const struct suspect *, struct finding *) = {
        find_crash, find_death, find_logged_delay, find_freeze, find_drop, find_network_failure};
    struct finding plain = {.server = id, .since_us = loss.since_us, .until_us = loss.back_us, .loss = loss};
    cite(&plain.evidence, loss.line);
    cite(&plain.evidence, loss.other_end);
    struct suspect x = {s, id, loss, &s->logs->authors[id].activity, NULL};
    int64_t from_us = earliest_reaction(&x, SCHEDULING_US);
    x.start = record_earlier(story_first(s, LINE_START, id, from_us, FOREVER),
                             story_first(s, LINE_BLOCKED_START, id, from_us, FOREVER));

    struct finding f = plain;
    bool is_found = false;
    for (size_t i = 0; story_has_log(s, id) && !is_found && i < sizeof finders / sizeof *finders; i++)
        is_found = finders[i](&x, &f);
    if (is_found) {
        struct claim claim = claim_of_finding(&f);
        plain.rejected = claim_check(s, &claim);
        if (!plain.rejected) return f;
        finding_free(&f);
    }

    /* The leader's reason for dropping a server is known even if the log of that server proves nothing. */
    if (!find_drop(&x, &plain)) state_lost_connection(&x, &plain);
    return plain;
}

/* --- outages --- */

void story_add_with_role(struct story *s, struct finding f, size_t outage)
{
    char *text = f.text;
    f.outage = outage;
    if (!f.server)
        f.text = xasprintf("%s %s", f.was_leader ? "the leader" : "a follower", text);
    else
        f.text = xasprintf("%s%s", f.was_leader && s->quorum > 1 ? "was the leader, and " : "", text);
    free(text);
    story_add(s, f);
}

/* Replaces the finding if the leader has ended its term for a reason of its own. */
static void find_step_down(const struct story *s, const struct outage *o, struct finding *f)
{
    const struct term *t = &s->terms[o->term];
    int64_t from_us = o->since_us - EXIT_US, to_us = o->since_us + QUORUM_CHECK_US;
    const struct log_record *rollover = story_first(s, LINE_ROLLOVER, ANY_AUTHOR, from_us, to_us);
    const struct log_record *error = story_first(s, LINE_FATAL, f->server, from_us, to_us);
    if (error && error->line.failure == FAILURE_ROLLOVER) rollover = error;

    /* A leader that loses its quorum by a `reconfig` detects that in its next tick. */
    if (term_has_starved(t)) from_us = o->since_us - s->tick_ms * 1000 - REACTION_US;
    const struct log_record *r = rollover ? rollover : story_first(s, LINE_RECONFIG, ANY_AUTHOR, from_us, to_us);
    const char *reason = rollover ? rollover_reason : "the members were changed";
    struct short_text stated;
    if (!r) {
        r = t->stop;
        if (!r || r->line.text.len <= 0 || r->at_us > to_us) return;
        stated = placeholder(s, QUOTE_TEXT, r);
        reason = stated.text;
    }
    finding_free(f);
    *f = (struct finding){.server = f->server,
                          .since_us = o->since_us,
                          .until_us = o->until_us,
                          .failure = rollover ? FAILURE_ROLLOVER : FAILURE_NONE};
    cite(&f->evidence, r);
    conclude(f, CAUSE_STEPDOWN, xasprintf("stepped down %s: %s", MOMENT(o->since_us, o->sure_us), reason));
}

/* Returns when two servers other than the leader first exchanged votes, or 0 if the logs do not show that they tried.
 */
static int64_t first_contact(const struct story *s, const struct outage *o, int leader, int64_t seen_us)
{
    struct record_list votes = story_lines(s, LINE_VOTE, ANY_AUTHOR, seen_us, o->until_us);
    int first = 0;
    bool are_two = false;
    for (size_t i = 0; i < votes.n; i++) {
        const struct log_record *r = votes.all[i];
        if (r->author == leader || r->line.peer == leader) continue;
        if (r->line.peer != r->author) return are_two ? r->at_us : 0;
        if (!first) first = r->author;
        are_two |= r->author != first;
    }
    return are_two ? earlier_us(o->until_us, s->end_us) : 0;
}

static void add_leader(struct story *s, size_t number, struct finding f, int64_t seen_us)
{
    const struct outage *o = &s->outages[number - 1];
    int64_t contact_us = first_contact(s, o, f.server, seen_us);
    f.was_leader = true;
    if (contact_us - seen_us < ELECTION_US) {
        story_add_with_role(s, f, number);
        return;
    }

    /* The followers could not reach each other either. */
    struct finding apart = {CAUSE_PARTITION, 0, o->since_us, contact_us, .outage = number, .evidence = f.evidence};
    cite(&apart.evidence, story_first(s, LINE_VOTE, ANY_AUTHOR, contact_us, contact_us));
    struct claim claim = claim_of_finding(&apart);
    if (f.cause == CAUSE_CUT && !claim_check(s, &claim)) {
        apart.text =
            xasprintf("all servers kept running, but the network between them delivered no packets from about %s to %s",
                      CLOCK(o->since_us), CLOCK(contact_us));
        finding_free(&f);
    } else {
        apart.cause = CAUSE_NO_VOTES;
        apart.text = xasprintf("the other servers received no votes from each other until %s", CLOCK(contact_us));
        story_add_with_role(s, f, number);
    }
    story_add(s, apart);
}

/* The losses that were open during an outage. */
struct outage_losses {
    struct loss *all[APACHE_SIDS];
    size_t n;
    bool has_recent;       /* one of them was logged at its begin or later */
    struct loss of_leader; /* as the followers have seen it */
};

static void collect_losses(struct story *s, const struct outage *o, struct outage_losses *l)
{
    const struct term *t = &s->terms[o->term];
    l->n = 0;
    int64_t timed_out_us = FOREVER;
    l->of_leader = (struct loss){.term = o->term, .since_us = o->since_us, .seen_us = FOREVER, .back_us = FOREVER};
    for (size_t i = o->first_loss; i < s->n_losses && s->losses[i].since_us < o->until_us; i++) {
        struct loss *x = &s->losses[i];
        if (x->back_us < o->since_us || l->n == APACHE_SIDS) continue;
        l->all[l->n++] = x;
        if (x->seen_us < o->since_us - REACTION_US || o->sure_us > o->since_us) continue;
        if (!l->of_leader.line)
            l->of_leader.line = x->line;
        else if (!l->of_leader.other_end)
            l->of_leader.other_end = x->line;
        if (x->is_silent && x->since_us > o->since_us - REACTION_US)
            timed_out_us = earlier_us(timed_out_us, x->seen_us);
        l->of_leader.seen_us = earlier_us(l->of_leader.seen_us, x->seen_us);
    }

    /* A follower may exit while the others wait for the leader. Only their timeout shows how long it had to answer. */
    l->of_leader.is_silent = timed_out_us < FOREVER;
    if (l->of_leader.is_silent) l->of_leader.seen_us = timed_out_us;
    l->has_recent = l->of_leader.line != NULL;
    if (!l->has_recent) {
        l->of_leader.line = t->stop;
        l->of_leader.seen_us = o->since_us;
    }
    l->of_leader.back_us = activity_next(&s->joins[t->leader], o->since_us);
    if (story_leader_at(s, o->until_us) == t->leader)
        l->of_leader.back_us = earlier_us(l->of_leader.back_us, o->until_us);
}

/* Adds the followers that have failed by themselves. If the leader has kept running, adds those without a log as well.
 * Returns true if the leader has kept running, and has no quorum without them. */
static bool add_followers(struct story *s, size_t number, const struct outage_losses *l, const struct finding *leader)
{
    bool leader_ran = leader->cause == CAUSE_CLOSED;
    bool has_lost_follower = false;
    for (size_t i = 0; i < l->n; i++) {
        struct loss *loss = l->all[i];
        struct finding f = cause_of_loss(s, loss->server, *loss);
        bool is_earlier = loss->seen_us < s->outages[number - 1].since_us - REACTION_US;
        bool has_failed = cause_row(f.cause)->is_own_fault || is_earlier || (leader_ran && f.cause != CAUSE_CLOSED);
        has_lost_follower |= has_failed && !is_earlier;
        if (has_failed && !loss->is_explained)
            story_add_with_role(s, f, number);
        else
            finding_free(&f);
        loss->is_explained = true;
    }

    bool has_logged_loss = leader->loss.line && leader->loss.line->author == leader->server;
    return has_lost_follower && (leader_ran || (has_logged_loss && cause_row(leader->cause)->is_symptom));
}

static void explain_term_end(struct story *s, size_t number)
{
    struct outage *o = &s->outages[number - 1];
    struct outage_losses losses;
    collect_losses(s, o, &losses);
    struct finding f = cause_of_loss(s, s->terms[o->term].leader, losses.of_leader);
    if (f.cause == CAUSE_CRASHED) o->sure_us = o->since_us = earlier_us(o->since_us, f.since_us);
    if (f.cause == CAUSE_CLOSED) find_step_down(s, o, &f);

    if (o->may_be_shorter && !losses.has_recent && f.cause != CAUSE_CRASHED && !f.amount_us) {
        /* No server has logged the loss, so its time is unknown. story_find_restarts() adds the restarts. */
        finding_free(&f);
        if (s->quorum == 1) return;
        story_add(s, (struct finding){CAUSE_UNKNOWN, 0, o->since_us, o->until_us, number, .evidence = o->evidence,
                                      .text = xasprintf("the logs do not show how the leader was lost %s",
                                                        MOMENT(o->since_us, o->sure_us))});
        return;
    }

    /* "Lost its quorum" repeats the leader's own line. */
    bool has_starved = term_has_starved(&s->terms[o->term]) && o->until_us == story_next_term_us(s, o->term);
    bool has_only_that_line = has_starved && !losses.has_recent && cause_row(f.cause)->is_symptom;
    if (add_followers(s, number, &losses, &f) || has_only_that_line) {
        finding_free(&f);
        if (!has_starved) return;
        f = (struct finding){CAUSE_NO_QUORUM, f.server,           o->since_us,
                             o->until_us,     .was_leader = true, .text = xstrdup("lost its quorum")};
        cite(&f.evidence, s->terms[o->term].stop);
        cite(&f.evidence, losses.of_leader.line);
        story_add_with_role(s, f, number);
        return;
    }
    add_leader(s, number, f, losses.of_leader.seen_us);
}

/* Returns true if the follower has ended the connection before it had joined. Its own line is the finding then. */
static bool is_failed_join(const struct story *s, const struct loss *l)
{
    int64_t from_us = l->seen_us - REACTION_US, to_us = l->seen_us + REACTION_US;
    return story_first(s, LINE_OLD_EPOCH, l->server, from_us, to_us) ||
           story_first(s, LINE_SYNC_FAILED, l->server, from_us, to_us);
}

void story_find_causes(struct story *s)
{
    /* An outage within an open question is only its proven end, and does not begin with the loss of the leader. */
    for (size_t i = 0; i < s->n_outages; i++) {
        const struct outage *o = &s->outages[i];
        bool is_only_end = times_overlap(&s->unproven, o->until_us - 1, o->until_us - 1);
        if (o->term != NO_TERM && !is_only_end) explain_term_end(s, i + 1);
    }

    for (size_t i = 0; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (l->is_explained || is_failed_join(s, l)) continue;
        struct finding f = cause_of_loss(s, l->server, *l);
        char *text = f.text;
        f.text = l->server && l->back_us < FOREVER
                     ? xasprintf("%s. It connected to a leader again at %s", text, CLOCK(l->back_us))
                     : xstrdup(text);
        free(text);
        story_add_with_role(s, f, 0);
    }
}
