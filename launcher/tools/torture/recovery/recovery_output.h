/* The output of `torture --recovery`: findings while they arrive, progress, the table, JSON, JUnit and the web page. */
#ifndef LAUNCHER_RECOVERY_OUTPUT_H
#define LAUNCHER_RECOVERY_OUTPUT_H

#include "launcher/tools/torture/recovery/recovery_run.h"
#include "launcher/tools/torture/recovery/recovery_trial.h"

/* Returns the result of a cell with the fields of docs/reference/json.md; a new reference. kept: its folder, or
 * NULL. */
json_t *trial_json(const struct cell *c, const struct trial *t, int64_t took_us, const char *kept);

/* Returns the description of a failed trial in one line, which the caller frees. */
char *trial_failure_text(const struct cell *c, const struct trial *t);

struct recovery_output;

/* Prints what will be tried. o is borrowed. */
struct recovery_output *output_new(const struct recovery_options *o);
/* Takes the result of the cell with this index, and steals the reference. */
void output_add(struct recovery_output *out, size_t index, json_t *result);
/* Returns true if one of the results so far is a failure. */
bool output_has_failure(const struct recovery_output *out);
/* Updates the progress line. */
void output_progress(struct recovery_output *out);
/* Prints the summary, writes the reports, and frees the output. is_broken: an ensemble did not start. Returns the exit
 * code. */
int output_end(struct recovery_output *out, bool is_broken);

#endif
