/* Fires the watches of a service with writes that leave its data as they are. */
#ifndef LAUNCHER_ZNODE_CHANGES_H
#define LAUNCHER_ZNODE_CHANGES_H

#include "launcher/tools/drill/sampler.h"

/* Returns the watches of the last look that a write can fire without harm. pattern: of their paths; NULL for all. The
 * caller calls usage_list_free(). */
struct usage_list watches_to_fire(const struct sampler *s, const char *pattern);

/* Fires these watches, and removes those that watches_fire() omits. Returns their number. */
size_t watches_trigger(struct testbed *t, struct usage_list *watches);

/* Waits for the reads that follow the events. *fired and the routine then have only the watches whose paths were read,
 * because a cache can set its watch again much later. lost: a session whose read was lost, or 0. */
void watches_await_reads(const struct sampler *s, struct usage_list *fired, int64_t lost, struct routine *routine);

/* A session that still reads the data or the children without its watch polls them, and sees each change. Waits for
 * such reads, and removes the differences of these watches. due: the result of watches_await_reads(). */
void watches_excuse_polled(const struct sampler *s, const struct usage_list *due, struct routine_differences *d);

#endif
