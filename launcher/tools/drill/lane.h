/* A lane: a process that tries one fault after the other, on one ensemble at a time. */
#ifndef LAUNCHER_LANE_H
#define LAUNCHER_LANE_H

#include "launcher/tools/drill/drill_plan.h"

/* The answer to a lane that is idle. */
struct lane_order {
    char trial[TRIAL_NAME_SIZE];
    bool is_last; /* no further trial is sure to watch the present processes of the service */
};

/* Requests one trial after the other from the driver, and reports the lines of drill.h to it. */
void lane_run(struct drill_options *o, const struct testbed_driver *driver);

#endif
