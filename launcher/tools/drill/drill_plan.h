/* The trials of a drill: their names, the choice of --only and --skip, and those for which a routine has an occasion.
 *
 * The name of a trial is that of its fault. A colon and its aim can follow: a kind of request, the pattern of a watched
 * path, or the number of an instance. */
#ifndef LAUNCHER_DRILL_PLAN_H
#define LAUNCHER_DRILL_PLAN_H

#include "launcher/tools/drill/drill_faults.h"

enum { TRIAL_NAME_SIZE = 4096 }; /* with its zero byte */

/* An element of a plan. */
struct planned_trial {
    const char *trial;
    const char *omitted; /* why it is not tried, if that is known in advance */
};

/* Returns the trial with this name, which it borrows. Its fault is NULL if there is none. */
struct drill_trial drill_trial_named(const char *name);

/* Returns the words with which the output names a trial. */
const char *drill_trial_title(const char *name);

/* Appends the names in the value of an option to *names, an array or NULL. Returns NULL, or an error message that the
 * caller frees. */
char *drill_plan_take_names(json_t **names, const char *option, const char *value);
/* Returns an error in --only and --skip that only the complete command line shows, which the caller frees; or NULL. */
char *drill_plan_problem(const struct drill_options *o);
/* Returns true if the options select each trial of the fault. */
bool drill_plan_is_whole(const struct drill_options *o, const struct drill_fault *f);
/* Returns true if they select the fault, or one of its trials. */
bool drill_plan_selects(const struct drill_options *o, const struct drill_fault *f);
/* Returns true if --only has the name of this very trial. */
bool drill_plan_names(const struct drill_options *o, const struct drill_trial *t);
/* Returns the number of trials that the options select if each fault has one. */
size_t drill_plan_estimate(const struct drill_options *o);

/* Returns the array of the trials in their order, a new reference. Without a sampler and its routine, it contains those
 * that each service gets. */
json_t *drill_plan_new(const struct drill_options *o, const struct sampler *s, const struct routine *routine);
/* Returns an object with the reason for each selected fault that has no trial for this routine, a new reference. */
json_t *drill_plan_untried(const struct drill_options *o, const struct sampler *s, const struct routine *routine);
/* Returns true if the name of the trial and --skip allow this instance, which is 0 if it is unknown. */
bool drill_trial_may_strike(const struct drill_trial *t, const struct drill_options *o, int instance);

#endif
