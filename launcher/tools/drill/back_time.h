/* Finds the time at which a service was back after a fault, among the differences that its jobs cause. Pure.
 *
 * A job can add or remove a znode again and again, and the wait for a pause between two jobs is no recovery. So only
 * the first period in which an item differs can count. It counts if the item was missing right after the fault, or if
 * the period has lasted for a whole routine and no second one follows. */
#ifndef LAUNCHER_BACK_TIME_H
#define LAUNCHER_BACK_TIME_H

#include "launcher/tools/drill/routine.h"

/* Zero-initialised is valid and empty. */
struct back_time {
    struct map periods;        /* the id of an item -> its first period */
    int64_t first_us, last_us; /* the first and the last look */
};

/* Takes the differences of the next look. is_early: the service may still be reacting to the fault. */
void back_time_take(struct back_time *b, const struct routine_differences *d, int64_t at_us, bool is_early);
/* Returns the first look after all periods that count, or 0 if there was no look. Empties *b. */
int64_t back_time_end(struct back_time *b);

#endif
