/* Prints events as lines of text. Pure.
 *
 *   +0.4 ms  zoo1, zoo2  lost the leader: connection reset
 *   +1.9 ms  zoo2        elected by 2 of 3 */
#ifndef LAUNCHER_TIMELINE_H
#define LAUNCHER_TIMELINE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/history/events/sentence.h"
#include "launcher/protocol/event_line.h"

/* Width of the column with the servers' names. */
enum { NAMES_COLUMN = 10 };

/* Collects events from several processes, which can arrive out of order. Sorts them and merges identical ones. */
struct timeline;

/* Creates a timeline. Its times are relative to zero_us, by the monotonic clock. */
struct timeline *timeline_new(int64_t zero_us);
void timeline_free(struct timeline *t);
/* Sets the detail for the following events. The default is DETAIL_TIMELINE. */
void timeline_detail(struct timeline *t, enum detail detail);

/* Makes timeline_print() wrap each sentence within its column, in lines of this width. The default is 0: no wrapping. */
void timeline_width(struct timeline *t, size_t width);

/* Adds an event, which the caller keeps. */
void timeline_add(struct timeline *t, const struct event_line *event);

/* Appends all events up to until_us and removes them from the timeline. */
void timeline_print(struct timeline *t, int64_t until_us, struct bytes *out);

/* The same with a callback for each line. */
typedef void timeline_line(void *arg, int64_t at_us, const char *names, const char *text, enum severity severity);
void timeline_lines(struct timeline *t, int64_t until_us, timeline_line *line, void *arg);

#endif
