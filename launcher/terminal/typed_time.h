/* Parses a point in time that the user has typed, or has copied from the output of a command. */
#ifndef LAUNCHER_TYPED_TIME_H
#define LAUNCHER_TYPED_TIME_H

#include <stdbool.h>
#include <stdint.h>

/* Unix times in microseconds. A time of day recurs, so the caller chooses its day. Other forms give three equal times.
 */
struct typed_time {
    int64_t at_us, day_before_us, day_after_us;
};

/* Accepts @UNIX_TIME, 2026-01-31, 14:30, 14:30:05, or a date and a time with a blank or T between them. The time may
 * have a fraction. It is local, unless a date precedes it and Z or an offset such as +01:00 follows. Without a date,
 * at_us lies on the same day as `day_us`. Returns false for any other text, and for a date that does not exist. */
bool typed_time_parse(const char *text, int64_t day_us, struct typed_time *t);

#endif
