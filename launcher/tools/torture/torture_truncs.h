/* Checks that no zkserver has sent a TRUNC of applied transactions. The receiver replaces its data with a snapshot, so
 * the trees agree afterwards, and only the events show the mistake. An Apache leader can send such a TRUNC without a
 * loss, so only the histories of the clients judge that leader. A loss that the supervisor has reported is a
 * violation with each engine, because `torture` deletes no data. */
#ifndef LAUNCHER_TORTURE_TRUNCS_H
#define LAUNCHER_TORTURE_TRUNCS_H

#include "launcher/cluster/cluster.h"
#include "launcher/tools/torture/verdict/verdict.h"

/* Adds a violation for the first such TRUNC or loss since since_us, a time of clock_us(). Returns false with *why if
 * the events of the running cluster cannot be read. */
bool truncs_check(struct verdict *v, const struct cluster *cluster, int64_t since_us, char **why);

#endif
