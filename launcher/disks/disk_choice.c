/* Compares the disks of several servers. */
#include "launcher/disks/disk_choice.h"

#include "wire/proto.h"

struct history_end history_end_of(const struct disk_summary *s)
{
    if (!disk_is_known(s)) return (struct history_end){.is_unknown = true};

    const struct store_extent *e = &s->extent;
    struct history_end end = {.epoch = zxid_epoch(e->last), .zxid = e->last, .committed = e->committed};
    if (e->current_epoch > end.epoch) end.epoch = e->current_epoch;
    return end;
}

bool history_end_is_newer(struct history_end a, struct history_end b)
{
    return a.epoch != b.epoch ? a.epoch > b.epoch : a.zxid > b.zxid;
}

int disk_choose_newest(const struct history_end *ends, member_set among)
{
    int best = -1;
    for (int i = 0; i < MEMBERS_MAX; i++) {
        if (!(among & member_bit(i)) || ends[i].is_unknown) continue;
        if (best < 0 || history_end_is_newer(ends[i], ends[best])) best = i;
    }
    return best;
}

/* No transaction has the counter 0. Such a zxid names the state at the beginning of its epoch. */
static bool reaches(const struct disk_summary *s, int64_t zxid)
{
    bool has_epoch = zxid_counter(zxid) == 0 && s->extent.current_epoch >= zxid_epoch(zxid);
    return disk_is_known(s) && (s->extent.last >= zxid || has_epoch);
}

bool disk_covers(const struct disk_summary *s, int64_t from, int64_t upto)
{
    return reaches(s, upto) && s->extent.oldest <= from && s->covered <= from;
}

static bool covers_better(const struct disk_summary *a, const struct disk_summary *b, int64_t from, int64_t upto)
{
    const bool covers = disk_covers(a, from, upto);
    if (covers != disk_covers(b, from, upto)) return covers;

    /* Apache's log can have the zxid before a gap. */
    const bool begins_early = a->extent.oldest <= from;
    if (begins_early != (b->extent.oldest <= from)) return begins_early;
    if (!covers && a->covered != b->covered) return a->covered < b->covered;
    return history_end_is_newer(history_end_of(a), history_end_of(b));
}

int disk_choose_covering(const struct disk_summary *disks, member_set among, int64_t from, int64_t upto)
{
    int best = -1;
    for (int i = 0; i < MEMBERS_MAX; i++) {
        if (!(among & member_bit(i)) || !reaches(&disks[i], upto)) continue;
        if (best < 0 || covers_better(&disks[i], &disks[best], from, upto)) best = i;
    }
    return best;
}
