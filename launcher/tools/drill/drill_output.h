/* Prints the results of a drill as text or JSON, and writes them as TAP, JUnit XML and a web page. */
#ifndef LAUNCHER_DRILL_OUTPUT_H
#define LAUNCHER_DRILL_OUTPUT_H

#include "launcher/tools/drill/drill_notes.h"
#include "launcher/tools/drill/drill_plan.h"

/* The caller sets `options`, and the rest is zero. */
struct drill_output {
    const struct drill_options *options;
    json_t *routine;  /* a struct drill_routine_line, or NULL */
    json_t *plan;     /* see drill_plan_new() */
    json_t **results; /* a struct drill_result_line for each trial of the plan, or NULL while it has none */
    size_t n;

    json_t *untried;         /* see drill_plan_untried(); or NULL */
    json_t *withdrawn;       /* the keys are the trials whose requests have not come again; or NULL */
    bool has_survived_reset; /* see struct drill_private_line */
    struct drill_notes notes;

    bool has_named_jobs; /* the note about the remaining time has been printed */

    /* Why the drill has stopped early. The text is "" if the reason has been printed. */
    int exit;
    char *problem;
};

/* Replaces the trials after the first n_begun ones by the others of this plan. */
void drill_output_plan(struct drill_output *o, const json_t *plan, size_t n_begun);
/* Appends `reply-lost` without an aim if each of its trials was omitted, as happens for the writes of a start. */
void drill_output_extend(struct drill_output *o);
/* Returns true if the trial with this index is omitted, because the plan or an earlier failure says so. It has then
 * printed and stored that result. */
bool drill_output_omit(struct drill_output *o, size_t index);
/* Marks a trial before its result arrives. The text names it in a note, and prints no row for it. */
void drill_output_withdraw(struct drill_output *o, const char *trial);
/* Prints and stores the line of a routine or a result. */
void drill_output_take(struct drill_output *o, json_t *line);
/* Stores the first problem, and copies its text. */
void drill_output_stop(struct drill_output *o, int exit, const char *problem);
/* Adds a kept folder to the problem, if there is one and no result names that folder. */
void drill_output_name_folder(struct drill_output *o, const char *folder);
/* Prints the failures, the notes and the sum, writes the reports, and frees the content. Returns the exit code. */
int drill_output_end(struct drill_output *o);

#endif
