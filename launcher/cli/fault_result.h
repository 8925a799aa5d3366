/* The text with which a fault command ends: the state of the ensemble, and the commands that repair it. */
#ifndef LAUNCHER_FAULT_RESULT_H
#define LAUNCHER_FAULT_RESULT_H

#include <jansson.h>

#include "base/bytes.h"
#include "launcher/cluster/cluster.h"

/* Appends the result of a verb that has succeeded. end: the last line of the answer. for_ms: the value of --for, or 0.
 * If there is no quorum, the function requests the status from the supervisor. */
void fault_result_put(struct bytes *b, const char *verb, const json_t *end, const struct cluster *c, int64_t for_ms);

#endif
