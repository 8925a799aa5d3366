/* Detects that the machine has slept, by comparing clocks. */
#include "launcher/system/awake.h"

#include "os/clock.h"

/* SLEPT_LEAST_US: shorter times can be caused by the load of the machine. MOVED_LEAST_US: smaller corrections of the
 * wall clock do not matter to users. */
enum { SLEPT_LEAST_US = 5000000, MOVED_LEAST_US = 1000000 };

/* Systems without this clock have a monotonic clock that continues while they sleep. */
#ifdef CLOCK_BOOTTIME
#define STEADY_CLOCK CLOCK_BOOTTIME
#else
#define STEADY_CLOCK CLOCK_MONOTONIC
#endif

struct awake_clocks awake_clocks(void)
{
    /* A pause between two readings would look like a clock that has stopped or moved. */
    struct awake_clocks now;
    do {
        now.steady_us = clock_read_us(STEADY_CLOCK);
        now.event_us = clock_us();
        now.wall_us = clock_read_us(CLOCK_REALTIME);
    } while (clock_read_us(STEADY_CLOCK) - now.steady_us >= MOVED_LEAST_US / 2);
    return now;
}

struct awake awake_begin(struct awake_clocks now)
{
    return (struct awake){.last = now, .offset_us = now.wall_us - now.event_us};
}

struct awake_change awake_check(struct awake *a, struct awake_clocks now)
{
    struct awake_change c = {0};
    int64_t passed_us = now.steady_us - a->last.steady_us, missed_us = passed_us - (now.event_us - a->last.event_us);
    int64_t moved_us = now.wall_us - now.event_us - a->offset_us;
    a->last = now;
    if (passed_us >= SLEPT_LEAST_US) {
        c.slept_us = passed_us;
        c.missed_us = missed_us >= MOVED_LEAST_US ? missed_us : 0;
    }
    if (moved_us >= MOVED_LEAST_US || moved_us <= -MOVED_LEAST_US) {
        c.moved_us = moved_us;
        a->offset_us += moved_us;
    }
    return c;
}
