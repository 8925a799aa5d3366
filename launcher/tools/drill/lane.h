/* A lane: a process that tries one fault after the other, on one ensemble at a time. */
#ifndef LAUNCHER_LANE_H
#define LAUNCHER_LANE_H

#include "launcher/tools/drill/drill.h"

/* Reads one byte for each fault from the queue, until that is empty, and prints the lines of drill.h. It never returns.
 * If it is killed, its supervisor ends the instances. */
__attribute__((noreturn)) void lane_run(struct drill_options *options, int queue);

#endif
