/* Fires the watches of a service with writes that leave its data as they are. */
#ifndef LAUNCHER_ZNODE_CHANGES_H
#define LAUNCHER_ZNODE_CHANGES_H

#include "launcher/tools/drill/sampler.h"

/* Returns the watches of the last look that a write can fire without harm. pattern: of their paths; NULL for all. The
 * caller calls usage_list_free(). */
struct usage_list watches_to_fire(const struct sampler *s, const char *pattern);

/* Fires these watches, and removes those that watches_fire() omits. */
void watches_trigger(struct testbed *t, struct usage_list *watches);

/* Waits for the reads that follow the events. The routine then expects only the watches whose paths were read, because
 * a cache can set its watch again much later. It expects none whose path the service polls. lost: a session whose read
 * was lost, or 0. */
void watches_await_reads(const struct sampler *s, const struct usage_list *fired, int64_t lost,
                         struct routine *routine);

#endif
