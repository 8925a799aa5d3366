/* The rules that each claim must pass. A rule finds either a line that contradicts the claim, or the lack of a line
 * that the claim needs. tests/outages has an input for each rule. */
#include "launcher/tools/postmortem/infer/claims.h"

#include <assert.h>
#include <stdlib.h>

#include "control/trace_event.h"

/* --- all claims --- */

static bool lacks_lines(const struct story *s, const struct claim *c)
{
    return times_overlap(&s->gaps, c->since_us - s->timeout_us, c->until_us);
}

static bool log_begins_late(const struct story *s, const struct claim *c)
{
    return story_has_log(s, c->server) && !story_log_begins_by(s, c->server, c->since_us - CLOCK_ERROR_US);
}

/* While the state of the ensemble is not known, a lost connection or session may be only an effect. */
static bool follows_unproven_outage(const struct story *s, const struct claim *c)
{
    int64_t until_us = c->loss && c->loss->line ? c->since_us : c->until_us;
    return times_overlap(&s->unproven, c->since_us - AFTERMATH_US, until_us + REACTION_US);
}

/* --- outages --- */

/* A cause rests on the steps of its own server. The lines at both ends of an outage prove it, unless the state of a
 * server between them is unknown for long enough to hide an election. */
static bool has_unknown_order(const struct story *s, const struct claim *c)
{
    if (!c->outage) return times_overlap(&s->doubts[c->server], c->since_us - s->timeout_us, c->until_us);
    for (int id = 1; id < APACHE_SIDS; id++)
        for (const struct log_span *d = s->doubts[id].spans; d && d < s->doubts[id].spans + s->doubts[id].n; d++)
            if (earlier_us(d->until_us, c->until_us) - later_us(d->from_us, story_detected_us(s, c->since_us)) >
                ELECTION_US)
                return true;
    return false;
}

static bool has_only_silent_leader(const struct story *s, const struct claim *c)
{
    (void)s;
    return c->outage->has_silent_leader;
}

static bool lacks_witnesses(const struct story *s, const struct claim *c)
{
    (void)s;
    return !c->outage->has_lost_quorum;
}

/* A leader that has a log shows there whether it had a quorum. Of any other leader, only its votes are known. */
static bool votes_name_leader(const struct story *s, const struct claim *c)
{
    struct record_list votes =
        story_lines(s, LINE_VOTE, ANY_AUTHOR, story_detected_us(s, c->since_us), c->until_us - ELECTION_US);
    for (size_t i = 0; i < record_list_head(votes); i++) {
        const struct log_record *r = votes.all[i];
        if (r->line.state != LOGGED_LOOKING && !story_log_covers(s, r->line.leader, r->at_us - CLOCK_ERROR_US))
            return true;
    }
    return false;
}

/* A new session is a write, and only a leader can renew an old one or let a follower serve. */
static bool serves_clients(const struct story *s, const struct claim *c)
{
    int64_t until_us = c->until_us - FIRST_QUORUM_US;
    return story_first(s, LINE_ESTABLISHED, ANY_AUTHOR, story_detected_us(s, c->since_us), until_us) ||
           story_first(s, LINE_SERVING, ANY_AUTHOR, c->since_us + ONE_ACTION_US, until_us);
}

/* A follower that has begun a short synchronisation, and has not left that leader, may have served since then. */
static bool joins_unlogged_leader(const struct story *s, const struct claim *c)
{
    struct record_list syncs =
        story_lines(s, LINE_SYNCED, ANY_AUTHOR, c->since_us + REACTION_US, c->until_us - ELECTION_US);
    for (size_t i = 0; i < record_list_head(syncs); i++) {
        const struct log_record *r = syncs.all[i];
        bool has_left = story_first(s, LINE_ELECTION, r->author, r->at_us, c->until_us) ||
                        story_first(s, LINE_SYNC_FAILED, r->author, r->at_us, c->until_us);
        if (r->line.number != SYNC_SNAP && !has_left) return true;
    }
    return false;
}

static bool has_no_bound(const struct story *s, const struct claim *c)
{
    (void)s;
    return c->outage->is_unbounded;
}

/* A leader that continues after a pause finds its connections closed, and logs the same as if its followers had just
 * ended. A follower confirms the time with its own line, with its next start, or with a closed port. */
static bool leader_may_have_been_frozen(const struct story *s, const struct claim *c)
{
    const struct log_activity *lines = &s->logs->authors[c->server].activity;
    if (times_overlap(lines, c->since_us - s->timeout_us * 2 / 3, c->since_us - CLOCK_ERROR_US)) return false;

    bool is_logged_by_leader = false;
    for (size_t i = c->outage->first_loss; i < s->n_losses; i++) {
        const struct loss *l = &s->losses[i];
        if (llabs(l->since_us - c->since_us) >= REACTION_US) continue;
        bool has_restarted = story_first(s, LINE_START, l->server, l->seen_us - CLOCK_ERROR_US, FOREVER) != NULL;
        bool has_exited = story_refusal(s, l->server, l->seen_us, story_detected_us(s, l->seen_us)) != NULL;
        if (l->is_silent || l->line->author != c->server || l->other_end || has_restarted || has_exited) return false;
        is_logged_by_leader = true;
    }
    return is_logged_by_leader;
}

/* An elected server has connections to followers before it has a quorum. */
static bool leader_had_no_quorum(const struct story *s, const struct claim *c)
{
    if (!c->server) return false;
    return story_first(s, LINE_INIT_LIMIT, c->server, s->terms[c->outage->term].since_us, c->since_us + REACTION_US);
}

/* The logs may lack the lines about the first quorum. A follower that loses its leader may have been part of it. */
static bool loses_unlogged_leader(const struct story *s, const struct claim *c)
{
    return c->outage->term == NO_TERM && story_first(s, LINE_LOST_LEADER, ANY_AUTHOR, c->since_us, c->until_us);
}

/* --- causes --- */

/* A server that starts or elects has no connection between a leader and a follower that it could lose. */
static bool was_in_election(const struct story *s, const struct claim *c)
{
    const struct log_record *state = story_last(s, LINE_STATE, c->server, 0, c->since_us);
    const struct log_record *start = story_last(s, LINE_START, c->server, 0, c->since_us);
    if (!state) return start && !times_overlap(&s->serves[c->server], start->at_us, c->since_us);
    return state->line.state == LOGGED_LOOKING && state->at_us < c->since_us - REACTION_US;
}

static bool has_voted_meanwhile(const struct story *s, const struct claim *c)
{
    return story_about(s, LINE_VOTE, c->server, c->since_us + REACTION_US, c->until_us - REACTION_US) != NULL;
}

static bool has_started_meanwhile(const struct story *s, const struct claim *c)
{
    int64_t until_us = c->cause == CAUSE_FROZEN ? c->until_us + JVM_START_US : c->loss->seen_us + s->timeout_us / 2;
    /* A process logs its release only once, before its first role. */
    return record_earlier(story_first(s, LINE_START, c->server, c->since_us, until_us),
                          story_first(s, LINE_VERSION, c->server, c->since_us, until_us)) != NULL;
}

/* The end of a log proves nothing, because the file may be an excerpt. A process that has ended refuses connections,
 * and does not replace its closed connections for elections. */
static bool lacks_proof_of_end(const struct story *s, const struct claim *c)
{
    int64_t from_us = c->since_us - REACTION_US;
    if (c->until_us < FOREVER || story_refusal(s, c->server, from_us, FOREVER)) return false;

    bool is_replaced = story_leader_at(s, c->since_us) == c->server && story_leader_at(s, s->end_us) != c->server;
    bool stays_away = is_replaced || s->end_us >= story_detected_us(s, c->since_us);
    return !stays_away || !story_about(s, LINE_BROKEN, c->server, from_us, c->since_us + REACTION_US);
}

/* A timeout looks the same whether the network has failed or the other end is frozen. */
static bool lacks_other_end(const struct story *s, const struct claim *c)
{
    int leader = story_leader_at(s, c->since_us);
    int64_t from_us = c->since_us + s->timeout_us / 2, until_us = story_detected_us(s, c->since_us);
    if (leader != c->server) return !times_overlap(&s->logs->authors[leader].activity, from_us, until_us);

    struct record_list lost = story_lines(s, LINE_LOST_LEADER, ANY_AUTHOR, from_us, until_us);
    for (size_t i = 0; i < lost.n; i++)
        if (lost.all[i]->line.failure == FAILURE_TIMEOUT) return false;
    return true;
}

/* A follower that continues after a pause finds its connection closed. */
static bool follower_may_have_been_frozen(const struct story *s, const struct claim *c)
{
    bool is_alone = !c->loss->other_end && story_leader_at(s, c->since_us) != c->server;
    const struct log_activity *lines = &s->logs->authors[c->server].activity;
    return is_alone && !times_overlap(lines, c->since_us - s->timeout_us, c->since_us - CLOCK_ERROR_US);
}

static bool lacks_other_log(const struct story *s, const struct claim *c)
{
    return !story_logs_cover(s, story_leader_at(s, c->since_us), c->since_us + REACTION_US);
}

/* Only the server itself and the leader log a return. */
static bool lacks_log_of_return(const struct story *s, const struct claim *c)
{
    return !story_log_covers(s, c->server, c->since_us) &&
           !story_log_covers(s, story_leader_at(s, c->since_us), c->since_us);
}

/* --- sessions --- */

/* A former leader expires sessions until it detects that it has lost its quorum. These expiries have no effect. */
static bool leader_may_be_deposed(const struct story *s, const struct claim *c)
{
    int leader = c->line->author;
    int64_t until_us = c->until_us + REACTION_US;
    if (s->quorum == 1 || c->line->line.kind != LINE_EXPIRED) return false;

    /* If nothing else explains the silence, the leader may have been cut off since it began. */
    bool is_only_silence = c->cause == CAUSE_UNKNOWN || c->cause == CAUSE_CLIENT_SILENT;
    int64_t known_us = later_us(until_us, is_only_silence ? story_detected_us(s, c->since_us) : 0);
    return !story_log_covers(s, leader, known_us) || story_first(s, LINE_LOST_LEARNER, leader, c->until_us, until_us);
}

static bool lacks_log_of_session(const struct story *s, const struct claim *c)
{
    return !story_has_log(s, c->server);
}

static bool loses_unnamed_follower(const struct story *s, const struct claim *c)
{
    return times_overlap(&s->away[0], c->since_us - s->tick_ms * 1000, c->until_us);
}

/* A server gives each session a new timeout when it starts or becomes the leader. */
static bool follows_start(const struct story *s, const struct claim *c)
{
    int leader = c->line->author;
    int64_t from_us = c->since_us - s->tick_ms * 1000 - ELECTION_US;
    if (!story_log_begins_by(s, leader, from_us) || story_first(s, LINE_START, leader, from_us, c->since_us))
        return true;

    /* The leader's log may lack its election, so the lines of all servers count. */
    return record_earlier(story_first(s, LINE_ELECTION, ANY_AUTHOR, from_us, c->until_us),
                          story_first(s, LINE_SYNCED, ANY_AUTHOR, from_us, c->until_us)) != NULL;
}

/* A leader closes an expired session with the same line as a client's request, directly after its line about the
 * expiry. Only a log that continues from the begin of its role can show that this line is absent. */
static bool may_follow_expiry(const struct story *s, const struct claim *c)
{
    return !times_overlap(&s->serves[c->line->author], 0, c->until_us - REACTION_US);
}

/* A server that runs expires the session of a frozen client after one timeout, and not when that client continues. */
static bool expires_late(const struct story *s, const struct claim *c)
{
    (void)s;
    return c->client_frozen_us >= 2 * (c->until_us - c->since_us) + AFTERMATH_US;
}

/* --- the table --- */

#define BIT(cause) (UINT64_C(1) << (cause))
static_assert(CAUSES <= 64, "each cause has a bit");

/* clang-format off */
static const struct claim_rule rules[] = {
    {"missing-lines", CLAIM_OUTAGE | CLAIM_CAUSE | CLAIM_BLAME, 0, lacks_lines,
     "some log lines from that time are missing", "unfiltered logs that include INFO lines and exceptions"},
    {"unknown-order", CLAIM_OUTAGE | CLAIM_CAUSE | CLAIM_BLAME, ~(BIT(CAUSE_SILENT) | BIT(CAUSE_GONE)), has_unknown_order,
     "a server changed its role in an order that `postmortem` does not recognise", "the system log of its machine"},

    {"leader-was-silent", CLAIM_OUTAGE, 0, has_only_silent_leader,
     "the leader logged nothing while another server had no leader. The leader may have been paused, so writes may "
     "have been unavailable",
     "the logs of the clients"},
    {"too-few-witnesses", CLAIM_OUTAGE, 0, lacks_witnesses,
     "the other servers may have had a quorum", "the logs of the other servers"},
    {"votes-name-a-leader", CLAIM_NO_LEADER, 0, votes_name_leader,
     "later votes of other servers show that a leader existed", "the log of that leader"},
    {"clients-were-served", CLAIM_NO_LEADER, 0, serves_clients,
     "a server served clients during that time", "the logs of all servers"},
    {"follower-synchronised", CLAIM_NO_LEADER, 0, joins_unlogged_leader,
     "a server began to synchronise with a leader during that time", "the complete logs of all servers"},
    {"leader-may-have-been-frozen", CLAIM_OUTAGE, 0, leader_may_have_been_frozen,
     "the leader may have been frozen: it logged nothing for some time, and no other log shows a lost connection to "
     "the leader",
     "the log of a follower"},
    {"leader-had-no-quorum", CLAIM_OUTAGE, 0, leader_had_no_quorum,
     "the elected server never had a quorum, so the outage began before that election", "the previous log files"},
    {"first-quorum-not-logged", CLAIM_NO_LEADER, 0, loses_unlogged_leader,
     "a follower later reported the loss of a leader, but the logs do not show whether that leader ever had a quorum",
     "the complete log of that leader"},
    {"no-bound", CLAIM_OUTAGE, 0, has_no_bound,
     "the logs do not show when the quorum was lost or when it was restored", "the logs of all servers"},

    {"late-log", CLAIM_CAUSE | CLAIM_BLAME, ~(BIT(CAUSE_SILENT) | BIT(CAUSE_GONE)), log_begins_late,
     "the log of the affected server begins only after the problem started", "its previous log file"},
    {"unproven-outage", CLAIM_CAUSE | CLAIM_BLAME, ~(BIT(CAUSE_DIED) | BIT(CAUSE_FROZEN)), follows_unproven_outage,
     "the ensemble may have had an outage", "the logs of all servers"},
    {"was-in-an-election", CLAIM_CAUSE, BIT(CAUSE_FROZEN) | BIT(CAUSE_CUT) | BIT(CAUSE_DIED) | BIT(CAUSE_CLOSED),
     was_in_election, "the server's own log shows that it was starting or in an election at that time", "its unfiltered log"},
    {"voted-meanwhile", CLAIM_CAUSE, BIT(CAUSE_FROZEN) | BIT(CAUSE_DIED), has_voted_meanwhile,
     "the server was still sending votes to another server during that time", "its unfiltered log"},
    {"restarted-meanwhile", CLAIM_CAUSE, BIT(CAUSE_FROZEN) | BIT(CAUSE_CUT) | BIT(CAUSE_CLOSED), has_started_meanwhile,
     "the server's log shows a restart, so the server may have been down at that time", "the system log of its machine"},
    {"log-only-ends", CLAIM_CAUSE, BIT(CAUSE_DIED), lacks_proof_of_end,
     "the server's log ends, but that does not prove that its process exited",
     "the server's next log file, or the logs of the other servers"},
    {"other-end-unknown", CLAIM_CAUSE, BIT(CAUSE_CUT), lacks_other_end,
     "the logs do not show whether the server at the other end of the connection was running", "the log of the server at the other end"},
    {"follower-may-have-been-frozen", CLAIM_CAUSE, BIT(CAUSE_CLOSED), follower_may_have_been_frozen,
     "the follower may have been frozen: it logged nothing for some time, and no other log shows a lost connection to "
     "that follower",
     "the log of the leader"},
    {"log-of-a-voter-missing", CLAIM_CAUSE, BIT(CAUSE_PARTITION) | BIT(CAUSE_NO_VOTES) | BIT(CAUSE_SLOW), lacks_other_log,
     "the log of a server is missing for that time", "the logs of all servers"},
    {"return-not-logged", CLAIM_CAUSE, BIT(CAUSE_AWAY), lacks_log_of_return,
     "the server may have rejoined the ensemble", "that server's log or the leader's log"},

    {"leader-may-be-deposed", CLAIM_BLAME, 0, leader_may_be_deposed,
     "the logs do not show whether the server that expired the session was still the leader",
     "the later part of that server's log"},
    {"server-of-client-unknown", CLAIM_BLAME, BIT(CAUSE_CLIENT_SILENT), lacks_log_of_session,
     "the log of the client's server is missing", "the log of that server"},
    {"unnamed-follower-lost", CLAIM_BLAME, BIT(CAUSE_CLIENT_SILENT), loses_unnamed_follower,
     "the leader lost a follower, and the client may have been connected to that follower", "the logs of the followers"},
    {"timeout-began-at-start", CLAIM_BLAME, BIT(CAUSE_CLIENT_SILENT), follows_start,
     "a restart or an election may have reset the session's expiry timer", "the log of the client"},
    {"expiry-may-precede-log", CLAIM_BLAME, BIT(CAUSE_CLOSED_BY_OTHER), may_follow_expiry,
     "the log may lack an earlier line about the expiry of the session",
     "the leader's log since its election"},
    {"expired-late", CLAIM_STATED, BIT(CAUSE_CLIENT_FROZEN), expires_late,
     "the session expired only after the frozen client had resumed, so the server may have been frozen at the same "
     "time",
     "the system log of the machine"},
};
/* clang-format on */

const struct claim_rule *claim_check(const struct story *s, const struct claim *c)
{
    for (const struct claim_rule *rule = rules; rule < rules + sizeof rules / sizeof *rules; rule++) {
        bool is_about_cause = !rule->causes || (rule->causes & BIT(c->cause)) != 0;
        if (rule->types & c->type && is_about_cause && rule->rejects(s, c)) return rule;
    }
    return NULL;
}

void claim_put_reason(struct bytes *b, const struct story *s, const struct claim_rule *rule, int64_t at_us)
{
    bytes_printf(b, "%s", rule->reason);
    if (at_us < s->complete_us) bytes_printf(b, ". To find out, add %s", rule->decides);
}

struct claim claim_of_outage(const struct story *s, const struct outage *o)
{
    return (struct claim){.type = CLAIM_OUTAGE,
                          .server = o->term == NO_TERM ? 0 : s->terms[o->term].leader,
                          .since_us = o->since_us,
                          .until_us = o->until_us,
                          .line = o->evidence.n ? o->evidence.lines[0] : NULL,
                          .outage = o};
}

struct claim claim_of_finding(const struct finding *f)
{
    bool is_inferred = cause_row(f->cause)->rests_on_absence && !f->is_stated;
    return (struct claim){.type = is_inferred ? CLAIM_CAUSE : CLAIM_STATED,
                          .cause = f->cause,
                          .server = f->server,
                          .since_us = f->since_us,
                          .until_us = f->until_us,
                          .line = f->evidence.n ? f->evidence.lines[0] : NULL,
                          .loss = &f->loss};
}

void story_add_undecided(struct story *s, const struct claim *c, const struct claim_rule *rule)
{
    enum question_kind kind = c->loss ? ABOUT_CAUSE : ABOUT_SESSION;
    if (c->outage) kind = ABOUT_OUTAGE;
    s->undecided = array_room(s->undecided, s->n_undecided, sizeof *s->undecided);
    s->undecided[s->n_undecided++] = (struct undecided){
        kind, c->server, c->since_us, c->line ? c->line->at_us : c->since_us, c->line, rule, c->until_us};
}
