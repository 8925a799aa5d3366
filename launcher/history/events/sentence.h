/* Describes an event in a sentence: "votes for zoo2 (epoch 1, zxid 0x100000004)". Pure. */
#ifndef LAUNCHER_SENTENCE_H
#define LAUNCHER_SENTENCE_H

#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/protocol/event_line.h"

enum detail {
    DETAIL_TIMELINE, /* events that are important when a leader fails */
    DETAIL_INCIDENT, /* also actions and the steps of each epoch */
    DETAIL_ALL,      /* all events except those about sessions */
    DETAIL_SESSIONS, /* all events */
};

/* Appends the number of members in a reconfig or reconfigured event: "3 voters and 1 observer". */
void members_put(struct bytes *b, const json_t *event);
/* Returns true if the event reports a change of the members. The first leader of an ensemble also reports them, without
 * a change. */
bool trace_changes_members(const struct event_line *event);

/* Appends the sentence of an event, without its server and time. leading: the server is the leader, or about to be.
 * Returns false and appends nothing if the event is not shown at this detail. */
bool trace_sentence(struct bytes *b, const struct event_line *event, bool leading, enum detail detail);

/* Appends the sentence of the event `missed` without its subject: "had no effect, because ...". */
void put_missed(struct bytes *b, const json_t *event);

/* Append the sentences of the events weak and session-full (weak_text.c). */
void put_weak(struct bytes *b, const json_t *event);
void put_session_full(struct bytes *b, const json_t *event);

/* Appends the sentence of one server in the form for several: "vote for zoo2" for "votes for zoo2". */
void trace_plural(struct bytes *b, const char *sentence);

/* Adds the field `says` with the event's sentence to its line. leading: by server, whether it is the leader or about to
 * be; all false at first, and updated by each call. */
enum { SENTENCE_SIDS = 256 };
void trace_explain(json_t *line, bool leading[SENTENCE_SIDS]);
/* Updates `leading` from an event. Returns true if the event's server is the leader, or about to be. */
bool trace_follow_leader(const struct event_line *event, bool leading[SENTENCE_SIDS]);

/* The severity of an event, for coloured output. */
enum severity { SEVERITY_PLAIN, SEVERITY_GOOD, SEVERITY_WARN, SEVERITY_BAD, SEVERITY_LEAD, SEVERITY_MINOR };
enum severity trace_severity(const struct event_line *event);

#endif
