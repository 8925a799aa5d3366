/* The parts of events that show on what an answer rests: its lines and its limits.
 * Each result is a new reference. Pure. */
#ifndef LAUNCHER_EVIDENCE_H
#define LAUNCHER_EVIDENCE_H

#include "launcher/tools/postmortem/infer/story.h"

/* The lines about roles and connections of all servers, in the order of time. */
struct log_timeline {
    struct timeline_step {
        const struct log_record *first, *last;
        char *text;
    } * steps;
    size_t n;
};

/* An element of `logs`. The elements of the other lists name their author in the same way. */
struct listed_log {
    int64_t server, client, from, until;
    const char *files;
};

/* Returns the timeline, which is empty unless the logs leave open whether there was an outage, or why. */
struct log_timeline log_timeline_find(const struct story *s);
void log_timeline_free(struct log_timeline *t);

/* Returns an array of objects with `file` and `line`, oldest first. quotes: each has the line itself as `text`. */
json_t *evidence_json(const struct story *s, const struct evidence *e, bool quotes);
/* Return the open questions in the interval of the story, and its timeline, as arrays. docs/tools/postmortem.md lists
 * their fields.
 */
json_t *undecided_json(const struct story *s, bool quotes);
json_t *timeline_json(const struct story *s, bool quotes);
/* Returns sentences about what the given logs cannot show, as an array. */
json_t *limits_json(const struct story *s);
/* Returns true if a rule has rejected a claim, or if a log ends in an election. The answer has no all-clear then. */
bool leaves_question_open(const struct story *s);
/* Returns true if the log of a known leader could show a loss at each finding, and no question is open. */
bool shows_leader_throughout(const struct story *s);
/* Returns true if any line is about an expired session. */
bool shows_expiry(const struct story *s);
/* Returns true for a member and for a known client. The other files are named in notes. */
bool is_listed_author(const struct story *s, int author);
/* Returns the last release in the logs, such as "3.8.0", or an empty text. */
struct slice release_text(const struct story *s);
/* Orders elements for qsort() that begin with a pointer to a record. */
int compare_by_line(const void *a, const void *b);

#endif
