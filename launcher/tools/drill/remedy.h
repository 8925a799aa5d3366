/* Names the mistake behind a failure, and advises a change if the facts support one. Pure. */
#ifndef LAUNCHER_DRILL_REMEDY_H
#define LAUNCHER_DRILL_REMEDY_H

#include "launcher/tools/drill/result_line.h"

/* Appends the remedy for a failed trial to an empty text, which can stay empty. Returns the headline, a literal. */
const char *remedy_put(struct bytes *b, const struct trial_record *r);

#endif
