/* Runs the lanes of a drill, and collects their lines. */
#ifndef LAUNCHER_LANES_H
#define LAUNCHER_LANES_H

#include "launcher/tools/drill/drill_output.h"

/* Tries the chosen faults, and passes each line to the output. Returns when all processes have exited, also after a
 * problem or Ctrl-C, which it stores in the output. */
void lanes_run(struct drill_options *options, struct drill_output *output);

#endif
