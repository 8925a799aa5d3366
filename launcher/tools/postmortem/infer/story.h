/* The facts about an ensemble that its logs prove. Each step builds on the ones before it:
 *
 *   holes      the periods with missing lines or an unknown order          missing_lines.c
 *   terms      who was the leader, and when                                terms.c
 *   losses     when a leader and a follower lost their connection          losses.c
 *   outages    when a leader had no quorum, until the next one had one     outages.c
 *   findings   why the servers were lost                                   causes.c
 *              stalled disks, which add and extend outages                 disk_stalls.c
 *              what the logs of clients show                               clients.c
 *              problems that lines state themselves                        episodes.c
 *              restarts, lost data and repeated reconnections              troubles.c
 *   sessions   why they ended                                              session_ends.c
 *   warnings   those that no finding explains                              unexplained.c
 *
 * Each outage, finding and blame is a claim that must pass the rules in claims.c. A rejected claim becomes an open
 * question. story_finish() inserts the texts of the lines, or their aliases. story_events() turns the result into an
 * event log, from which all output is made. Pure. */
#ifndef LAUNCHER_STORY_H
#define LAUNCHER_STORY_H

#include "launcher/history/events/events.h"
#include "launcher/tools/postmortem/infer/cause.h"
#include "launcher/tools/postmortem/read/logs.h"

/* The lines on which a claim rests. */
enum { EVIDENCE_MOST = 5 };
struct evidence {
    const struct log_record *lines[EVIDENCE_MOST];
    size_t n;
};

/* Adds a line, unless it is NULL, is there already, or has no room. */
void cite(struct evidence *e, const struct log_record *r);

struct claim_rule;

/* A question that the logs raise but do not decide. */
struct undecided {
    enum question_kind { ABOUT_OUTAGE, ABOUT_CAUSE, ABOUT_SESSION } kind;
    int server; /* 0: unknown */
    int64_t at_us, logged_us;      /* the begin of the claim; the time of `line`, or that begin without one */
    const struct log_record *line; /* the line that raises it, or NULL */
    const struct claim_rule *rule; /* the rule that has rejected the claim */
    int64_t until_us;              /* the end of the claim */
};

/* The time of one leader. */
struct term {
    int leader;    /* 0: unknown */
    int32_t epoch; /* 0: unknown */
    int64_t since_us;
    bool is_first_known;            /* it began before the logs */
    bool is_late;                   /* it may have begun before since_us */
    const char *supporters;         /* the first quorum, as in LINE_QUORUM; NULL if the leader's log lacks it */
    int quorum;                     /* the number of these supporters, or 0 */
    const struct log_record *begun; /* the line that shows its begin, or NULL */
    const struct log_record *stop;  /* the line that shows its end in the leader's log, or NULL */
};

/* The end of the connection between a leader and a follower. */
struct loss {
    size_t term;
    int server;                         /* the follower; 0: unknown */
    int64_t since_us, seen_us, back_us; /* the last packet, the first line about it, the next connection or FOREVER */
    bool has_left;                      /* that next connection is to another leader */
    bool is_silent;                     /* it was detected by a timeout */
    bool is_reset;                      /* the kernel of the other end has reset the connection */
    bool is_explained;                  /* by a finding about an outage */
    const struct log_record *line, *other_end; /* the lines about it; either may be NULL */
};

struct outage {
    int64_t since_us, until_us; /* until_us: FOREVER if the logs end before */
    size_t term;                /* NO_TERM before the first one */
    size_t first_loss;          /* the index of the first loss of its term */
    int64_t sure_us;            /* it has begun by this time; later than since_us only if that is a bound */
    bool may_be_shorter, may_be_longer;
    bool may_begin_earlier; /* since_us is only its first sign in these logs */
    bool is_unbounded;      /* the lines give neither an upper nor a lower bound of its length */
    bool assumes_timeout;   /* its begin is computed from the default of syncLimit */
    bool has_lost_quorum;   /* the leader was lost, and not only the connection of one follower */
    bool has_silent_leader; /* its only sign is a leader that logs nothing during the election of another server */
    struct evidence evidence;
};

#define NO_TERM SIZE_MAX

/* A conclusion. If several causes fit the lines, its text names them all. */
struct finding {
    enum cause cause;
    int server;                        /* 0: several or unknown ones */
    int64_t since_us, until_us;        /* until_us: FOREVER if it has not ended */
    size_t outage;                     /* number of the outage that it belongs to, from 1; 0: none */
    char *text;                        /* without the name of the server */
    char *unknown;                     /* what the logs do not show, and what would show it; or NULL */
    enum line_failure failure;         /* selects the advice */
    int client;                        /* the author, if the log of a client shows it; else 0 */
    int64_t amount_us;                 /* the longest delay; 0 if there is none */
    int64_t session;                   /* 0 unless it is about one */
    struct loss loss;                  /* the lost connection that it explains, if there is one */
    const struct claim_rule *rejected; /* the rule that has rejected a more specific cause, or NULL */
    bool was_leader;
    bool is_stated;      /* its lines state it, although its cause usually rests on absent lines */
    bool may_be_shorter; /* since_us is only the last sign that the server ran */
    bool is_effect;      /* of a client: another finding is its cause */
    bool has_expired;    /* of a client: it has lost its session */
    struct evidence evidence;
};

struct record_list {
    const struct log_record **all;
    size_t n;
};

/* Equal warnings of one author. */
struct warning_group {
    const struct log_record *first, *last;
    size_t n;
    bool is_explained; /* a finding accounts for them, or they are harmless */
};

enum blame { BLAME_UNKNOWN, BLAME_CLIENT, BLAME_ENSEMBLE };

/* A session whose lines become events. */
struct session_verdict {
    int64_t id;
    struct record_list lines;
    const struct log_record *end; /* the line that is explained; NULL if the session has not ended against its client */
    enum cause cause;
    enum blame blame;
    struct evidence evidence;
    char *text;
    size_t outage; /* as in a finding */
};

enum { DEFAULT_TICK_MS = 2000, DEFAULT_SYNC_LIMIT = 5 };

struct story {
    struct logs *logs;
    struct map index; /* record lists by kind and author */
    int64_t begin_us, end_us;
    struct log_span interval; /* the time that the user asks about; all by default */
    bool is_member[APACHE_SIDS], is_observer[APACHE_SIDS]; /* an observer at the end of the logs */
    int64_t promoted_us[APACHE_SIDS]; /* when a former observer first logged the role of a voter, or 0 */
    int voters, observers, quorum;
    int release;      /* such as 30508 for 3.5.8; 0: unknown */
    bool has_servers; /* there is a log of a server */
    int64_t complete_us; /* from this time on, each server of an ensemble has a log without gaps; or FOREVER */
    bool has_fractions; /* the timestamps of all servers are finer than seconds */
    bool was_stopped; /* all logs end with the loss of the leader, which is not reported as an outage */
    int64_t tick_ms, sync_limit;
    bool has_sync_limit;                 /* the logs or the options contain it; otherwise it is the default */
    int64_t timeout_us;                  /* after which a leader or a follower gives up a silent connection */
    struct log_activity gaps;            /* the times at which any log lacks lines */
    const struct log_record *first_gap[APACHE_SIDS]; /* by server: the first line that shows a gap, or NULL */
    struct log_activity doubts[APACHE_SIDS];         /* by server: the times at which its steps have an unknown order */
    struct term *terms;
    struct loss *losses;
    struct outage *outages;
    struct finding *findings;
    struct warning_group *warnings;
    struct undecided *undecided;
    size_t n_terms, n_losses, n_outages, n_findings, n_warnings, n_undecided;
    bool *is_explained;  /* by record: a finding accounts for it */
    struct map reported; /* by cause and server: the times of the first n_indexed findings */
    size_t n_indexed;
    struct map last_disconnections; /* by session: 1 + the index of the last finding from the log of its client */
    struct map sessions;            /* by id */
    /* Sets of times. By server: it connected to a leader; it began to serve; it had no leader; it still acted as the
     * leader after it had lost its quorum. For the ensemble: writes were unavailable; they may have been; a server or
     * the leader was lost shortly before. */
    struct log_activity joins[APACHE_SIDS], serves[APACHE_SIDS], away[APACHE_SIDS], deposed[APACHE_SIDS], unavailable,
        unproven, disturbed;
};

/* Each field may be 0. */
struct story_options {
    int64_t session;          /* a session whose lines become events in any case */
    long tick_ms, sync_limit; /* replace the values in the logs */
};

/* Analyses aligned logs, which it borrows and adds notes to. At least one author must have a log. */
void story_find(struct story *s, struct logs *logs, const struct story_options *o);
/* Groups the warnings in an interval, and marks those that no finding explains. */
void story_find_unexplained(struct story *s, struct log_span interval);
/* Ends the analysis: hides private values if the options of the logs ask for that, and replaces the placeholders in the
 * findings. If it hides, it replaces *session by its alias, unless that is 0. */
void story_finish(struct story *s, int64_t *session);
void story_free(struct story *s);
/* Creates the event log, with one run. The caller frees it with events_log_free(). quotes: the events contain the cited
 * lines themselves, for a page. */
void story_events(const struct story *s, struct events_log *log, bool quotes);

/* --- for the steps --- */

void story_find_holes(struct story *s);
void story_find_terms(struct story *s);
void story_find_losses(struct story *s, size_t term);
void story_find_outages(struct story *s);
void story_find_causes(struct story *s);
void story_find_disk_stalls(struct story *s);
void story_find_clients(struct story *s);
void story_find_episodes(struct story *s);
void story_find_restarts(struct story *s);
void story_find_moves(struct story *s);
void story_find_absent(struct story *s);
void story_find_sessions(struct story *s, int64_t wanted);

/* ANY_AUTHOR selects all servers, and ANY_CLIENT all clients. ANY_KIND needs one author. */
enum { ANY_AUTHOR = 0, ANY_CLIENT = -1 };
#define ANY_KIND  LINE_OTHER
#define ANY_CAUSE CAUSES

/* Return the lines of a kind in an interval with both ends; the first of them or NULL; the last of them or NULL. */
struct record_list story_lines(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                               int64_t until_us);
const struct log_record *story_first(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                                     int64_t until_us);
const struct log_record *story_last(const struct story *s, enum line_kind kind, int author, int64_t since_us,
                                    int64_t until_us);
/* Returns how many lines of a list a search reads, so that its cost does not grow with the logs. */
static inline size_t record_list_head(struct record_list list)
{
    enum { READ_MOST = 500 };
    return list.n < READ_MOST ? list.n : READ_MOST;
}
void record_list_add(struct record_list *list, const struct log_record *r);
/* Returns the earlier one of two records, each of which may be NULL. */
const struct log_record *record_earlier(const struct log_record *a, const struct log_record *b);
/* Returns the begin of an fsync or a pause, which is logged at its end. */
int64_t delay_begin_us(const struct log_record *r);
const char *record_text(const struct log_record *r);
/* Returns its failure in words, or its exception if that has no words. */
const char *record_failure_text(const struct log_record *r);

/* The steps copy no text of a log into a finding. They write a placeholder, which story_finish() replaces. */
enum { PLACEHOLDER_MARK = '\1' }; /* no text of a log contains it, because these texts are printable */
enum placeholder_kind {
    QUOTE_TEXT = 't',    /* record_text() */
    QUOTE_FAILURE = 'f', /* record_failure_text() */
    QUOTE_ERROR = 'q',   /* the wording of the line and its exception, in quotation marks */
    QUOTE_SESSION = 's'  /* the session of the finding; the record is not used */
};
struct short_text placeholder(const struct story *s, enum placeholder_kind kind, const struct log_record *r);
#define QUOTE(s, kind, r) (placeholder(s, kind, r).text)

/* Returns the id that a server has in the logs. */
static inline int story_id(const struct story *s, int server)
{
    return s->logs->ids[server];
}
/* Returns true if an interval overlaps the time that the user asks about. */
static inline bool story_is_asked(const struct story *s, int64_t since_us, int64_t until_us)
{
    return since_us <= s->interval.until_us && until_us >= s->interval.from_us;
}
/* Returns the length of an outage up to the end of the logs. */
static inline int64_t outage_length_us(const struct story *s, const struct outage *o)
{
    return earlier_us(o->until_us, s->end_us) - o->since_us;
}
bool story_has_log(const struct story *s, int server);
/* Returns the time of the last line up to a time that is known to be of the running server, or 0. */
int64_t story_last_line_us(const struct story *s, int server, int64_t until_us);
/* Likewise for the process before a start. Its log may have later lines that either process has written. */
int64_t story_last_line_before_start(const struct story *s, const struct log_record *start);
/* Returns true if the server has a log whose first line is not later than this time. */
bool story_log_begins_by(const struct story *s, int server, int64_t at_us);
/* Returns true if the server has a log that begins by this time and does not end before it. */
bool story_log_covers(const struct story *s, int server, int64_t at_us);
/* Likewise for all members but one, which may be 0. */
bool story_logs_cover(const struct story *s, int except, int64_t at_us);
/* Returns one of the first lines of a kind in an interval that any server has logged about this peer, or NULL. */
const struct log_record *story_about(const struct story *s, enum line_kind kind, int peer, int64_t since_us,
                                     int64_t until_us);
/* Returns a line in an interval about a refused connection to the election port of a server, or NULL. */
const struct log_record *story_refusal(const struct story *s, int server, int64_t since_us, int64_t until_us);
/* Returns the number of voters. An ensemble has at least three, although an excerpt may mention fewer. */
int story_voters(const struct story *s);
/* Returns false if the server is known to have been an observer at this time. */
bool story_may_vote(const struct story *s, int server, int64_t at_us);
/* Returns the majority of the known voters at a time. */
int story_majority(const struct story *s, int64_t at_us);
/* Returns the first time from at_us on at which `needed` servers are ready, or FOREVER. ready_us: by server. */
int64_t quorum_from(const int64_t *ready_us, int needed, int64_t at_us);
/* Returns the begin of the term after this one, or FOREVER. */
int64_t story_next_term_us(const struct story *s, size_t term);
/* Returns the time by which all servers have detected a loss, and a leader without a quorum has stepped down. */
int64_t story_detected_us(const struct story *s, int64_t lost_us);
/* Returns the leader at a time, or 0. */
int story_leader_at(const struct story *s, int64_t at_us);
/* Returns the leader after an outage. Returns 0 if it is unknown, or if the outage may have continued. */
int story_leader_after(const struct story *s, const struct outage *o);
/* Returns the number of the last outage that overlaps an interval, from 1; 0 if there is none. If the begin of an
 * outage is only bounded, the time long before its latest begin does not count. */
size_t story_outage_in(const struct story *s, int64_t since_us, int64_t until_us);
/* Returns true if a server has logged nothing between the last packet of a connection and a line about its loss. */
bool story_was_quiet(const struct story *s, int server, int64_t since_us, int64_t seen_us);
/* Returns true if both ends may have been paused. Servers that share a suspended machine log their timeouts together
 * when it resumes, as they do after a failure of the network. */
bool loss_may_follow_pause(const struct story *s, const struct loss *l);
/* Returns true if the leader has logged that it has too few followers. */
bool term_has_starved(const struct term *t);
/* Returns true if a line about a synchronisation is the only sign that its server has joined a leader. */
bool story_sync_is_join(const struct story *s, const struct log_record *sync);
/* Returns the error with which a process has exited before it served, or NULL. first: one of its first lines. */
const struct log_record *story_start_error(const struct story *s, const struct log_record *first);
/* Returns true if two consecutive lines of the kind LINE_START are of the same process. */
bool story_is_same_start(const struct story *s, const struct log_record *first, const struct log_record *second);
/* Adds a finding if its claim passes the rules, and else an open question. Takes ownership of its texts. */
void story_add(struct story *s, struct finding f);
/* Likewise, and assigns it to an outage that it overlaps, or that begins before the trouble is over. */
void story_add_trouble(struct story *s, struct finding f);
/* Like story_add(), and puts the server's role before the text. outage: as in a finding. */
void story_add_with_role(struct story *s, struct finding f, size_t outage);
/* Makes a logged fsync or pause the cause of a finding. */
void finding_take_delay(struct finding *f, const struct log_record *delay);
/* Frees the texts of a finding that is not added. */
void finding_free(struct finding *f);
/* Adds the new findings to the index that story_is_reported() uses. */
void story_index_findings(struct story *s);
/* Returns true if a finding about a server, or about any one (0), overlaps an interval. */
bool story_is_reported(const struct story *s, enum cause cause, int server, int64_t since_us, int64_t until_us);
void story_explain(struct story *s, const struct log_record *r);
bool story_is_explained(const struct story *s, const struct log_record *r);
/* Returns true if a set of times overlaps an interval. */
bool times_overlap(const struct log_activity *set, int64_t since_us, int64_t until_us);

#endif
