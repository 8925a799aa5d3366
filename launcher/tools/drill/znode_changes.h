/* Fires the watches of a service with writes that leave its data as they are. */
#ifndef LAUNCHER_ZNODE_CHANGES_H
#define LAUNCHER_ZNODE_CHANGES_H

#include "launcher/tools/drill/sampler.h"

/* Returns the watches of the last look that a write can fire without harm. pattern: of their paths; NULL for all. The
 * caller calls usage_list_free(). */
struct usage_list watches_to_fire(const struct sampler *s, const char *pattern);

/* Fires these watches, and removes those that watches_fire() omits. Returns their number. */
size_t watches_trigger(struct testbed *t, struct usage_list *watches);

/* Waits for the reads that follow the events. The routine then expects only the watches whose paths were read, because
 * a cache can set its watch again much later. lost: a session whose read was lost, or 0. */
void watches_await_reads(const struct sampler *s, const struct usage_list *fired, int64_t lost,
                         struct routine *routine);

/* Call this after a judgement. A session that still reads a path without having its watch polls it, and sees each
 * change. Waits for such reads. Returns true if the routine then expects fewer watches. */
bool watches_excuse_polled(const struct sampler *s, const struct usage_list *fired, struct routine *routine);

#endif
