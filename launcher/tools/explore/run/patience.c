/* Remembers the hangs for which waiting was useless. */
#include "launcher/tools/explore/run/patience.h"

/* A client that waits for nothing visible may be blocked anywhere, so only the same request identifies its hang. */
static uint64_t key_of(const struct request_log *l)
{
    const struct logged *wait = finding_wait(l), *hit = request_log_lost(l);
    if (wait) return hash_without_numbers(1, slice_str(logged_place(wait)));
    return hash_without_numbers(2, slice_str(hit ? hit->name : ""));
}

/* Splitting a run shows the result of each fault sooner than waiting does. */
int64_t patience_for(const struct patience *p, const struct request_log *l, bool can_be_split)
{
    bool is_known = p->is_costly ? p->hangs.count > 0 && !p->has_timers : map_get(&p->hangs, key_of(l)) != NULL;
    return is_known || can_be_split ? 0 : PATIENCE_US;
}

void patience_note_hang(struct patience *p, const struct request_log *l)
{
    static char yes;
    map_put(&p->hangs, key_of(l), &yes);
}

void patience_free(struct patience *p)
{
    map_free(&p->hangs);
}
