/* The notes at the end of a drill, about the limits of its result. They never change the exit code. */
#ifndef LAUNCHER_DRILL_NOTES_H
#define LAUNCHER_DRILL_NOTES_H

#include "launcher/tools/drill/trial.h"

/* The notes in their order. Each topic has at most one, and the two about the size are printed as one. */
enum drill_topic {
    TOPIC_WITHDRAWN,
    TOPIC_SIZE_OF_RULES,
    TOPIC_SIZE_OF_WATCHES,
    TOPIC_FEWER_WATCHES,
    TOPIC_FURTHER_SESSION,
    TOPIC_STACK_TRACE,
    TOPIC_LOAD,
    DRILL_TOPICS
};

/* --- in a lane: each function returns a struct drill_private_line, a new reference; or NULL if there is no note --- */

json_t *note_of_uncounted_requests(const struct sampler *s);
json_t *note_of_unfired_watches(const struct sampler *s);
json_t *note_of_fewer_watches(const struct strike *strike, const struct trial_judgement *j);
/* Names the newest session of an instance, which is 0 if it is unknown. */
json_t *note_of_further_session(const struct strike *strike, int instance);
/* line: the one that names the exception. */
json_t *note_of_stack_trace(const struct drill_options *o, int instance, struct slice line);
/* line: the last one of its output, or an empty one. */
json_t *note_of_failed_load(int status, struct slice line);

/* --- in the command --- */

/* Zero-initialised is valid and empty. */
struct drill_notes {
    char *texts[DRILL_TOPICS];
    bool has_load_succeeded;
};

/* Takes a line of a lane. Returns false if it is not about a note. */
bool drill_notes_take(struct drill_notes *notes, const json_t *line);
/* Returns the note about the faults that were not tried, which the caller frees, or NULL if there are none. reasons: an
 * object with the reason for each of their names. This note precedes the others, and depends on the format. */
char *note_of_untried_faults(json_t *reasons);
/* Sets the note about the trials whose requests have not come again. trials: an object with their names, or NULL. */
void drill_notes_set_withdrawn(struct drill_notes *notes, json_t *trials);
/* Returns the array of the texts, a new reference, and frees the content. */
json_t *drill_notes_end(struct drill_notes *notes);

#endif
