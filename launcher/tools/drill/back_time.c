/* Follows the first period in which each item of a routine differs. */
#include "launcher/tools/drill/back_time.h"

#include <stdlib.h>

#include "base/xalloc.h"

struct period {
    int64_t began_us, differed_us; /* the first and the last look with the difference */
    int64_t ended_us;              /* the look after that, as soon as there is one */
    bool is_early_lack, has_recurred;
};

void back_time_take(struct back_time *b, const struct routine_differences *d, int64_t at_us, bool is_early)
{
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&b->periods, &at));) {
        struct period *p = slot->value;
        if (p->differed_us == b->last_us) p->ended_us = at_us;
    }

    for (const struct routine_difference *one = d->all; one < d->all + d->n; one++) {
        if (!one->is_present) continue;

        struct period *p = map_get(&b->periods, one->item->id);
        if (!p) {
            p = xmalloc(sizeof *p);
            *p = (struct period){at_us, at_us, at_us, .is_early_lack = is_early && one->found < one->expected};
            map_put(&b->periods, one->item->id, p);
        } else if (p->differed_us == b->last_us) {
            p->differed_us = at_us;
        } else {
            p->has_recurred = true;
        }
    }

    if (!b->first_us) b->first_us = at_us;
    b->last_us = at_us;
}

int64_t back_time_end(struct back_time *b)
{
    int64_t back_us = b->first_us;
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&b->periods, &at));) {
        struct period *p = slot->value;
        bool is_single_and_long = !p->has_recurred && p->ended_us - p->began_us >= ROUTINE_US;
        if ((p->is_early_lack || is_single_and_long) && p->ended_us > back_us) back_us = p->ended_us;
        free(p);
    }
    map_free(&b->periods);
    *b = (struct back_time){0};
    return back_us;
}
