/* Reports what `up` takes over from the previous start, and what it leaves out. */
#ifndef LAUNCHER_PLAN_NOTICE_H
#define LAUNCHER_PLAN_NOTICE_H

#include "launcher/cluster/setup/plan.h"

/* Adds one notice with the options that are kept, those that are dropped, and the parts of confs/ that are not used.
 * Adds none if there is nothing to report. Call it in the cluster's folder, before the plan changes any file. */
void plan_add_notice(struct cluster *c, const struct plan *p);

#endif
