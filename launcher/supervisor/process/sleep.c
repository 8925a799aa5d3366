/* Records that the machine has slept. Otherwise the log would show lost leaders and expired sessions without a cause.
 */
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/outage.h"

/* A server may run a moment before the supervisor after a sleep. Its events must follow the event `slept`. */
enum { BEFORE_US = 1000000 };
/* A larger difference between the movement of the wall clock and the length of the sleep means that it was set. */
enum { SET_LEAST_US = 1000000 };

void sleep_observe(struct supervisor *s)
{
    const int64_t before_us = s->awake.last.event_us;
    const struct awake_clocks now = awake_clocks();
    const struct awake_change c = awake_check(&s->awake, now);
    const struct op *acting = supervisor_act_for(s, NULL); /* no command has caused this */
    if (outage_since(s)) s->outage_slept_us += c.missed_us;
    if (c.slept_us) {
        int64_t at_us = now.event_us - BEFORE_US > before_us ? now.event_us - BEFORE_US : before_us;
        json_t *more = OBJECT(TRACE_SLEPT, (lasted_us, c.slept_us), (missed_us, c.missed_us));
        if (c.moved_us) FIELD_SET(more, TRACE_SLEPT, wall_us, now.wall_us - now.event_us + at_us);
        send_own(s, TRACE_SLEPT, at_us, NO_SERVER, more);
    }
    int64_t set_us = c.moved_us - c.missed_us;
    if (c.moved_us && (set_us >= SET_LEAST_US || set_us <= -SET_LEAST_US))
        SEND_EVENT(s, TRACE_CLOCK_SET, now.event_us, NO_SERVER, (by_us, set_us), (wall_us, now.wall_us));
    supervisor_act_for(s, acting);
}
