/* Writes the votes, the steps and the result of an election. */
#include <ctype.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/cards/card_private.h"
#include "launcher/history/incidents/election.h"
#include "launcher/protocol/fields.h"

/* The votes of a server in one round. Each vote is better than the previous one, so there are few. */
enum { VOTES_MOST = 8 };

/* --- votes --- */

/* The votes of one server since it has last voted for itself. */
struct ballot {
    const struct event_line *own, *last; /* own: its vote for itself, or NULL */
    int64_t candidates[VOTES_MOST];
    size_t n;
    bool is_closed; /* the server serves, so a further vote belongs to another election */
};

static void take_vote(struct ballot *b, const struct event_line *vote)
{
    int64_t candidate = FIELD(vote, TRACE_VOTE, leader);
    if (candidate == vote->sid) *b = (struct ballot){.own = vote};
    if (b->n > 0 && b->candidates[b->n - 1] == candidate) return;

    if (b->n == VOTES_MOST) b->n--;
    b->candidates[b->n++] = candidate;
    b->last = vote;
}

static void find_ballots(struct ballot all[MODEL_SIDS], const struct card_story *s)
{
    int64_t elected_us = s->is_elected ? s->incident->marks[MARK_ELECTED] : INT64_MAX;
    for (const struct event_line *e = s->first; e < s->end && e->at_us <= s->until_us; e++) {
        if (!card_is_of_server(e) || !(s->has_election || s->recovering.has[e->sid])) continue;
        struct ballot *b = &all[e->sid];
        if (e->kind == TRACE_VOTE && !b->is_closed) take_vote(b, e);
        if (e->kind == TRACE_SERVING && e->at_us >= elected_us) b->is_closed = true;
        if (e->kind == TRACE_EXITED && e->at_us < elected_us) *b = (struct ballot){0};
    }
}

static void put_candidates(struct bytes *text, const struct ballot *b, const char *prefix, const char *between)
{
    for (size_t k = 0; k < b->n; k++) bytes_printf(text, "%s%s%" PRId64, k ? between : "", prefix, b->candidates[k]);
}

/* Returns true if the epochs of the candidates differ. Otherwise the epoch cannot decide, and is omitted. */
static bool has_several_epochs(const struct ballot all[MODEL_SIDS])
{
    const struct event_line *first = NULL;
    for (const struct ballot *b = all; b < all + MODEL_SIDS; b++) {
        if (!first) first = b->own;
        if (b->own && FIELD(b->own, TRACE_VOTE, epoch) != FIELD(first, TRACE_VOTE, epoch)) return true;
    }
    return false;
}

void card_add_votes(struct card *c, const struct card_story *s, const char *arrow)
{
    struct ballot *all = xcalloc(MODEL_SIDS, sizeof *all);
    find_ballots(all, s);
    bool needs_epoch = has_several_epochs(all);
    char *wide_arrow = xasprintf(" %s ", arrow);

    struct bytes brief = {0};
    int64_t last_us = 0;
    for (int sid = 0; sid < MODEL_SIDS; sid++) {
        const struct ballot *b = &all[sid];
        if (b->n == 0) continue;
        struct bytes text = {0};
        bytes_printf(&text, "zoo%d ", sid);
        if (b->own) {
            bytes_u8(&text, '(');
            if (needs_epoch) bytes_printf(&text, "epoch %" PRId64 ", ", FIELD(b->own, TRACE_VOTE, epoch));
            bytes_printf(&text, "zxid %s) ", FIELD_TEXT(b->own, TRACE_VOTE, zxid));
        }
        bytes_printf(&text, "votes for ");
        put_candidates(&text, b, "zoo", wide_arrow);
        card_add_line(c, FORM_TERMINAL, "Vote",
                      (struct card_line){.kind = CARD_VOTES, .at_us = b->last->at_us, .text = bytes_text(&text)});

        bytes_printf(&brief, brief.len ? ", zoo%d for " : "zoo%d votes for ", sid);
        put_candidates(&brief, b, "", arrow);
        if (b->last->at_us > last_us) last_us = b->last->at_us;
    }

    int64_t voted_us = s->incident->marks[MARK_VOTED] ? s->incident->marks[MARK_VOTED] : last_us;
    if (brief.len)
        card_add_line(c, FORM_TERMINAL, "Vote",
                      (struct card_line){.kind = CARD_ALL_VOTES, .at_us = voted_us, .text = bytes_text(&brief)});
    free(wide_arrow);
    free(all);
}

/* --- steps --- */

/* Adds a step if it has a time, and frees the phrase. The page gets the phrase as a sentence. */
static void add_step(struct card *c, const struct card_story *s, const char *name, enum incident_mark mark,
                     char *phrase)
{
    int64_t at_us = s->incident->marks[mark];
    if (at_us) {
        char *text = xasprintf("%s%s", phrase, s->form == FORM_PAGE ? "." : "");
        if (s->form == FORM_PAGE && strncmp(text, "zoo", 3) != 0) *text = (char)toupper((unsigned char)*text);
        card_add_line(c, s->form, name, (struct card_line){.kind = CARD_STEP, .at_us = at_us, .text = text});
    }
    free(phrase);
}

/* A terminal names the event that has ended the phase. The page names the first server that has lost its leader. */
static bool is_detection(const struct card_story *s, const struct event_line *e)
{
    if (s->form == FORM_PAGE) return e->kind == TRACE_LOST_LEADER;

    bool is_loss = e->kind == TRACE_LOST_LEADER || e->kind == TRACE_LOST_QUORUM || e->kind == TRACE_NOT_SERVING;
    return is_loss && e->at_us == s->incident->marks[MARK_DETECTED];
}

static char *detection_text(const struct card_story *s)
{
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (!is_detection(s, e)) continue;
        struct bytes b = {0};
        bytes_printf(&b, "zoo%" PRId64 " ", e->sid);
        trace_sentence(&b, e, false, DETAIL_ALL);
        return bytes_text(&b);
    }
    return xstrdup("a server detects the failure");
}

void card_add_detection(struct card *c, const struct card_story *s)
{
    add_step(c, s, "Detect", MARK_DETECTED, detection_text(s));
}

static char *quorum_text(const struct card_story *s)
{
    const struct incident *i = s->incident;
    struct server_set voters = {0};
    bool has_others = false;
    voters.has[i->leader_after] = true;
    for (const struct event_line *e = s->first; e < s->end && e->at_us <= i->marks[MARK_ELECTED]; e++) {
        if (e->kind != TRACE_VOTE || !card_is_of_server(e) || e->sid == i->leader_after) continue;
        if (FIELD(e, TRACE_VOTE, leader) == i->leader_after) voters.has[e->sid] = has_others = true;
    }

    struct bytes b = {0};
    bytes_printf(&b, "a quorum votes for zoo%" PRId64 "%s", i->leader_after, has_others ? ": " : "");
    if (has_others) card_put_names(&b, s->form, &voters);
    return bytes_text(&b);
}

/* Returns true if the new leader sends its history in this event. A terminal omits the servers that join late, because
 * it lists their events. */
static bool is_synchronisation(const struct card_story *s, const struct event_line *e)
{
    if (e->kind != TRACE_SYNC_SENT || e->sid != s->incident->leader_after) return false;
    return s->form == FORM_PAGE || (e->at_us >= s->incident->marks[MARK_ELECTED] && e->at_us <= s->until_us);
}

/* Appends the servers that the leader has synchronised in this mode, if there are any. */
static void put_mode(struct bytes *b, const struct card_story *s, const char *mode)
{
    struct server_set peers = {0};
    bool has_peer = false;
    for (const struct event_line *e = s->first; e < s->end; e++) {
        if (!is_synchronisation(s, e) || strcmp(FIELD(e, TRACE_SYNC_SENT, mode), mode) != 0) continue;
        int64_t peer = FIELD(e, TRACE_SYNC_SENT, peer);
        if (peer >= 0 && peer < MODEL_SIDS) peers.has[peer] = has_peer = true;
    }
    if (!has_peer) return;

    if (b->len && s->form == FORM_TERMINAL)
        bytes_printf(b, ", and %s to ", mode);
    else
        bytes_printf(b, "%szoo%" PRId64 " sends %s to ", b->len ? ". " : "", s->incident->leader_after, mode);
    card_put_names(b, s->form, &peers);
}

static char *synchronisation_text(const struct card_story *s)
{
    static const char *const modes[] = {"DIFF", "TRUNC", "SNAP"};
    enum { MODES = sizeof modes / sizeof *modes };
    struct bytes b = {0};

    /* The page has the modes in the order of their first use. */
    bool is_listed[MODES] = {false};
    for (const struct event_line *e = s->first; e < s->end && s->form == FORM_PAGE; e++) {
        for (size_t m = 0; m < MODES && is_synchronisation(s, e); m++) {
            if (is_listed[m] || strcmp(FIELD(e, TRACE_SYNC_SENT, mode), modes[m]) != 0) continue;
            is_listed[m] = true;
            put_mode(&b, s, modes[m]);
        }
    }
    for (size_t m = 0; m < MODES && s->form == FORM_TERMINAL; m++) put_mode(&b, s, modes[m]);

    if (!b.len) bytes_printf(&b, "a quorum has the history of zoo%" PRId64, s->incident->leader_after);
    return bytes_text(&b);
}

/* Finds the servers that last served as observers, and that have not voted since then. Returns their number. */
static size_t find_observers(struct server_set *observers, const struct card_story *s)
{
    const struct incident *i = s->incident;
    bool is_decided[MODEL_SIDS] = {false};
    size_t n = 0;
    for (size_t at = i->end; at > 0 && events_run_of(s->log, &s->log->events[at - 1]) == i->run; at--) {
        const struct event_line *e = &s->log->events[at - 1];
        if (!card_is_of_server(e) || is_decided[e->sid]) continue;

        /* A server that has stopped before the incident takes no part in it. */
        bool is_observer = e->kind == TRACE_SERVING && i->moments[at - 1].server.role == ROLE_OBSERVER;
        is_decided[e->sid] = e->kind == TRACE_SERVING || e->kind == TRACE_VOTE || e->kind == TRACE_EXITED;
        observers->has[e->sid] = is_observer;
        n += is_observer;
    }
    return n;
}

/* Returns the rule by which the servers have voted, which the caller frees. */
static char *vote_rule_text(const struct card_story *s)
{
    struct bytes b = {0};
    struct server_set observers = {0};
    size_t n_observers = find_observers(&observers, s);
    bytes_printf(&b, "each %s votes for itself, then for ", n_observers ? "voter" : "server");
    if (election_is_chosen(s->incident, s->log))
        bytes_printf(&b, "zoo%" PRId64 ", which the command has chosen", s->incident->leader_after);
    else
        bytes_printf(&b, "a candidate with a higher epoch, zxid or id");
    if (n_observers == 0) return bytes_text(&b);

    bytes_printf(&b, ". ");
    card_put_names(&b, s->form, &observers);
    bytes_printf(&b, " cannot win, because an observer has no vote");
    return bytes_text(&b);
}

void card_add_election_result(struct card *c, const struct card_story *s)
{
    const struct incident *i = s->incident;
    if (s->form == FORM_PAGE) add_step(c, s, "Vote", MARK_VOTED, vote_rule_text(s));
    add_step(c, s, "Elect", MARK_ELECTED, quorum_text(s));
    add_step(
        c, s, "Discover", MARK_ESTABLISHED,
        xasprintf("zoo%" PRId64 " proposes epoch %" PRId64 ", and a quorum accepts it", i->leader_after, i->epoch));
    add_step(c, s, "Synchronise", MARK_SYNCHRONISED, synchronisation_text(s));
    add_step(c, s, "First write", MARK_WRITTEN, xasprintf("zoo%" PRId64 " commits a write", i->leader_after));
}

/* --- the result --- */

void card_put_election_title(struct bytes *b, const struct card_story *s)
{
    bytes_printf(b, "Election of epoch %" PRId64, s->incident->epoch);
}

void card_put_winner(struct bytes *b, const struct card_story *s)
{
    static const char elected[] = " was elected: ";
    struct bytes found = {0};
    if (!election_reason(&found, s->incident, s->log))
        bytes_printf(&found, "zoo%" PRId64 " was elected", s->incident->leader_after);

    const char *reason = bytes_text(&found), *verb = strstr(reason, elected);
    if (verb)
        bytes_printf(b, "%.*s won because %s.", (int)(verb - reason), reason, verb + strlen(elected));
    else
        bytes_printf(b, "%s.", reason);
    bytes_free(&found);
}
