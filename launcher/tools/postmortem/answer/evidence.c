/* Describes the evidence of an answer. */
#include "launcher/tools/postmortem/answer/evidence.h"

#include <inttypes.h>
#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/tools/postmortem/infer/claims.h"

/* A line that is not kept, or must be hidden, is written again from its record. */
static json_t *quote_json(const struct story *s, const struct log_record *r)
{
    struct bytes b = {0};
    if (r->quote) {
        bytes_printf(&b, "%s", r->quote);
    } else {
        if (!s->logs->is_timeless && r->time_source == TIME_OWN) bytes_printf(&b, "%s ", CLOCK(r->at_us));
        record_put(&b, s->logs, r);
    }
    if (r->reason && !strstr(bytes_text(&b), r->reason)) bytes_printf(&b, "\n%s", r->reason);
    json_t *text = json_string(bytes_text(&b));
    bytes_free(&b);
    return text;
}

int compare_by_line(const void *a, const void *b)
{
    const struct log_record *x = *(const struct log_record *const *)a, *y = *(const struct log_record *const *)b;
    return (x > y) - (x < y);
}

/* An element of `lines`. */
struct cited_line {
    const char *file;
    int64_t line;
    json_t *text;
};

json_t *evidence_json(const struct story *s, const struct evidence *e, bool quotes)
{
    json_t *lines = json_array();
    struct evidence sorted = *e;
    qsort(sorted.lines, sorted.n, sizeof(const struct log_record *), compare_by_line);
    for (size_t i = 0; i < sorted.n; i++) {
        const struct log_record *r = sorted.lines[i];
        if (i > 0 && sorted.lines[i - 1]->file == r->file && sorted.lines[i - 1]->number == r->number) continue;
        json_array_append_new(lines, OBJECT(cited_line, (file, s->logs->files[r->file]), (line, r->number),
                                            (text, quotes ? quote_json(s, r) : NULL)));
    }
    return lines;
}

static bool is_asked(const struct story *s, const struct undecided *u)
{
    return story_is_asked(s, u->logged_us, u->logged_us);
}

/* An element of `undecided`. */
struct undecided_fields {
    const char *question, *rule, *text;
    int64_t server, at;
    json_t *lines;
};

json_t *undecided_json(const struct story *s, bool quotes)
{
    enum { UNDECIDED_MOST = 1000 };
    static const char *const kinds[] = {
        [ABOUT_OUTAGE] = "outage", [ABOUT_CAUSE] = "cause", [ABOUT_SESSION] = "session"};
    json_t *all = json_array();
    for (size_t i = 0; i < s->n_undecided && json_array_size(all) < UNDECIDED_MOST; i++) {
        const struct undecided *u = &s->undecided[i];
        if (!is_asked(s, u)) continue;
        struct bytes text = {0};
        claim_put_reason(&text, s, u->rule, u->at_us);
        json_t *lines = evidence_json(s, &(struct evidence){{u->line}, u->line != NULL}, quotes);
        json_array_append_new(all,
                              OBJECT(undecided_fields, (question, kinds[u->kind]), (rule, u->rule->name),
                                     (server, u->server), (at, u->at_us), (text, bytes_text(&text)), (lines, lines)));
        bytes_free(&text);
    }
    return all;
}

/* Adds the first time at which an outage is possible but not proven, with the number of further ones. */
static void add_unproven_outages(json_t *limits, const struct story *s)
{
    const struct undecided *first = NULL;
    size_t n = 0;
    for (size_t i = 0; i < s->n_undecided; i++) {
        if (s->undecided[i].kind != ABOUT_OUTAGE || !is_asked(s, &s->undecided[i])) continue;
        if (n++ == 0 || s->undecided[i].logged_us < first->logged_us) first = &s->undecided[i];
    }
    if (!first) return;

    struct bytes text = {0};
    bool has_proven_end = times_overlap(&s->unavailable, first->until_us - 1, first->until_us - 1);
    bytes_printf(&text, "%s how long writes were unavailable around %s", has_proven_end ? "for" : "whether and for",
                 CLOCK(first->logged_us));
    if (n > 1) bytes_printf(&text, " (and at %zu later time%s)", n - 1, plural(n - 1));
    bytes_printf(&text, ", because ");
    claim_put_reason(&text, s, first->rule, first->at_us);
    json_array_append_new(limits, json_string(bytes_text(&text)));
    bytes_free(&text);
}

/* Adds the servers whose logs have only warnings, and those whose logs lack other lines. */
static void add_holes(json_t *limits, const struct story *s)
{
    enum { OLDEST_RELEASE = 30400 };
    for (int id = 1; id < APACHE_SIDS; id++) {
        const struct log_record *sign = s->first_gap[id];
        if (s->logs->authors[id].is_wrapped)
            json_array_append_new(limits,
                                  json_sprintf("everything that happened on zoo%d, because long lines in its log were "
                                               "wrapped, for example by a terminal. Pass the original log file",
                                               story_id(s, id)));
        else if (story_has_log(s, id) && author_lacks_info(&s->logs->authors[id]))
            json_array_append_new(
                limits, json_sprintf("when zoo%d started or took part in elections, because its log has no INFO lines",
                                     story_id(s, id)));
        else if (sign && s->release && s->release < OLDEST_RELEASE)
            json_array_append_new(limits, json_sprintf("everything that happened on zoo%d, because the log messages of "
                                                       "releases before 3.4 are not supported",
                                                       story_id(s, id)));
        else if (sign)
            json_array_append_new(
                limits,
                json_sprintf("everything that happened on zoo%d, because its log seems to lack lines near %s:%" PRIu32,
                             story_id(s, id), s->logs->files[sign->file], sign->number));
    }
}

/* Returns the line of the last change of role of a server, if no later line shows that it had a leader. */
static const struct log_record *unfinished_election(const struct story *s, int id)
{
    static const enum line_kind steps[] = {LINE_STATE, LINE_ELECTION, LINE_WAITING, LINE_ELECTED};
    static const enum line_kind successes[] = {LINE_QUORUM,      LINE_SYNCED,    LINE_SERVING, LINE_FIRST_PROPOSAL,
                                               LINE_ESTABLISHED, LINE_COMMITTED, LINE_EXPIRED};
    const struct log_record *last = NULL;
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        const struct log_record *r = story_last(s, steps[i], id, 0, s->interval.until_us);
        if (r && (!last || r > last)) last = r;
    }
    for (size_t i = 0; last && i < sizeof successes / sizeof *successes; i++)
        if (story_first(s, successes[i], id, last->at_us, FOREVER)) return NULL;
    return last;
}

/* Adds the servers whose logs end in an election, unless an outage or the end of all logs accounts for that. */
static void add_unfinished_elections(json_t *limits, const struct story *s)
{
    int ids[APACHE_SIDS];
    size_t n = 0;
    for (int id = 1; id < APACHE_SIDS && !s->was_stopped; id++) {
        const struct log_record *r = unfinished_election(s, id);
        if (r && !times_overlap(&s->unavailable, r->at_us, r->at_us)) ids[n++] = story_id(s, id);
    }
    if (n == 0) return;

    struct bytes names = {0};
    put_server_names(&names, ids, n);
    json_array_append_new(
        limits,
        json_sprintf(
            "whether %s served clients after the last election. If an election never finishes, check that a majority "
            "of the servers is running, and that they can reach each other on the election and quorum ports",
            bytes_text(&names)));
    bytes_free(&names);
}

bool shows_expiry(const struct story *s)
{
    static const enum line_kind kinds[] = {LINE_EXPIRED, LINE_INVALID, LINE_CLIENT_EXPIRED, LINE_CLIENT_GAVE_UP};
    for (size_t k = 0; k < sizeof kinds / sizeof *kinds; k++)
        if (story_first(s, kinds[k], ANY_AUTHOR, 0, FOREVER) || story_first(s, kinds[k], ANY_CLIENT, 0, FOREVER))
            return true;
    return false;
}

bool is_listed_author(const struct story *s, int author)
{
    const struct log_author *a = &s->logs->authors[author];
    bool has_note = a->is_foreign || (a->is_timeless && !s->logs->is_timeless);
    return !has_note && (a->files || (author < FIRST_CLIENT && s->is_member[author]));
}

struct slice release_text(const struct story *s)
{
    const struct log_record *r = story_last(s, LINE_VERSION, ANY_AUTHOR, 0, FOREVER);
    return r ? slice_of(r->line.text.p, strspn(record_text(r), "0123456789.")) : SLICE_OF("");
}

bool leaves_question_open(const struct story *s)
{
    if (s->logs->has_zkserver) return true;
    for (size_t i = 0; i < s->n_undecided; i++)
        if (is_asked(s, &s->undecided[i])) return true;
    for (int id = 1; id < APACHE_SIDS && !s->was_stopped; id++)
        if (unfinished_election(s, id)) return true;

    /* A leader logs the loss of its quorum at the level INFO. Without timestamps, no outage follows from that line. */
    const struct log_record *stop = story_last(s, LINE_LEADER_STOP, ANY_AUTHOR, 0, FOREVER);
    return s->logs->is_timeless && stop && stop->line.number == STOP_NO_QUORUM;
}

bool shows_leader_throughout(const struct story *s)
{
    for (size_t i = 0; i < s->n_findings; i++) {
        int64_t at_us = s->findings[i].since_us;
        int id = story_leader_at(s, at_us);
        if (!story_log_covers(s, id, at_us) || !story_log_covers(s, id, story_detected_us(s, at_us))) return false;
    }
    return !leaves_question_open(s);
}

json_t *limits_json(const struct story *s)
{
    json_t *all = json_array();
    int missing[APACHE_SIDS];
    size_t n = 0;
    for (int id = 1; id < APACHE_SIDS; id++)
        if (s->is_member[id] && !story_has_log(s, id)) missing[n++] = story_id(s, id);
    if (!s->has_servers) {
        json_array_append_new(
            all, json_string("the state of the ensemble, because none of the files is recognised as a server log"));
    } else if (n > 0) {
        struct bytes names = {0};
        put_server_names(&names, missing, n);
        json_array_append_new(
            all, json_sprintf("the state of %s, whose log%s missing", bytes_text(&names), n == 1 ? " is" : "s are"));
        bytes_free(&names);
    } else if (s->voters < 3 && s->observers > 0) {
        json_array_append_new(
            all, json_string("the state of any other voter, because fewer than three of the logs are those of voters"));
    } else if (s->voters < 3 && s->quorum > 1) {
        json_array_append_new(all, json_sprintf("the state of any other server, because the input contains the log%s",
                                                s->voters < 2 ? " of only one server" : "s of only two servers"));
    }
    if (s->logs->is_timeless)
        json_array_append_new(
            all, json_string("outages and durations, because the log lines have no timestamps in a known format"));
    else if (s->logs->has_conflict)
        json_array_append_new(
            all, json_string("outages and their causes, because the files do not belong together "
                             "(see the note below). Pass only logs from the same ensemble and the same period"));
    else
        add_holes(all, s);
    add_unproven_outages(all, s);
    add_unfinished_elections(all, s);
    if (s->logs->lacks_files)
        json_array_append_new(
            all, json_string("what happened in the parts of the input that could not be used (see the notes below)"));
    return all;
}
