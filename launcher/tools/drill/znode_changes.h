/* Fires the watches of a service with writes that leave its data as they are. */
#ifndef LAUNCHER_ZNODE_CHANGES_H
#define LAUNCHER_ZNODE_CHANGES_H

#include "launcher/tools/drill/sampler.h"

/* Returns the watches of the last look that a write can fire without harm. pattern: of their paths; NULL for all. The
 * caller calls usage_list_free(). */
struct usage_list watches_to_fire(const struct sampler *s, const char *pattern);

/* Returns true if watches_to_fire() omits a watch, only because the servers could not count each path of the writes. */
bool watches_are_limited(const struct sampler *s);

/* Fires these watches, and removes those that watches_fire() omits. Returns their number. */
size_t watches_trigger(struct testbed *t, struct usage_list *watches);

/* Waits for the reads that follow the events. *fired and the routine then have only the watches whose paths were read,
 * because a cache can set its watch again much later. lost: a session whose read was lost, or 0. */
void watches_await_reads(const struct sampler *s, struct usage_list *fired, int64_t lost, struct routine *routine);

/* A session that still reads what its missing watch would report polls the path, and finds each change. Removes the
 * differences of such watches, by the reads that the sampler has followed. due: the result of watches_await_reads().
 * Returns true if it has removed one. */
bool watches_excuse_polled(const struct sampler *s, const struct usage_list *due, struct routine_differences *d);

#endif
