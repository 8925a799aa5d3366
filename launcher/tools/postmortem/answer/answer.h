/* The output of `postmortem`. It is made from a finished story, and from its event log by the functions of `why` and
 * `timeline`. It is limited to the interval of the story. Pure. */
#ifndef LAUNCHER_ANSWER_H
#define LAUNCHER_ANSWER_H

#include <jansson.h>

#include "launcher/history/why/why.h"
#include "launcher/tools/postmortem/infer/story.h"

struct question {
    bool lists_sessions;
    const char *again; /* the commands that repeat the outage, or NULL */
};

/* Appends the most important outages, problems, messages and limits, on two screens. */
void answer_text(struct bytes *b, const struct story *s, const struct events_log *log, const struct question *q);
/* Appends a table of the sessions that have ended, unless there is none. */
void answer_sessions(struct bytes *b, const struct story *s, const struct events_log *log);
/* Returns the whole answer as an object; a new reference. docs/tools/postmortem.md lists its fields. */
json_t *answer_json(const struct story *s, const struct events_log *log);
/* Appends a web page with the answer, a picture and a replay. The events must contain the quoted lines. */
void answer_page(struct bytes *b, const struct story *s, const struct events_log *log, const struct question *q);

/* Appends the answer about a session, as text or as one line of JSON. Returns false if the logs do not mention it. */
bool answer_session(struct bytes *b, const struct story *s, const struct events_log *log, int64_t session, bool json);

struct why_scene answer_scene(const struct events_log *log);
/* Returns the first outage that does not end before the interval, or NULL. why_outages_find() begins with it. */
const struct outage *answer_first_outage(const struct story *s);
/* Sets the indexes of at most `most` of the n_outages from that one on, with the longest first. Returns their number.
 */
size_t answer_longest(const struct story *s, size_t n_outages, size_t *indexes, size_t most);

#define NO_EXPIRY_TEXT "the logs show no expired session"
/* Returns true if the answer has that sentence. */
bool answer_denies_expiry(const struct story *s, const struct question *q);

/* Appends a note on a line of its own. */
void answer_put_note(struct bytes *b, const struct logs *logs, size_t index);

#endif
