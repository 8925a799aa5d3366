/* Detects that the disk of a stopped server has been emptied or replaced.
 *
 * Only the content decides, because a copy, a query or chmod changes the metadata of a disk that keeps its history. A
 * change of all disks excuses a loss, so a disk counts as unchanged unless its content proves the change. After a
 * crash of the supervisor, there is nothing to compare. A disk then counts as changed if it lacks the last write.
 *
 * A rebuild or a salvage gives up writes, so it excuses nothing. It has left a new damaged-N. */
#include "launcher/disks/disk_repair.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/status.h"

static struct ledger_disk *disk_of(const struct server *v)
{
    return &ledger_of(v->of)->verdicts.disks[(unsigned)v->member->id % LEDGER_SERVERS];
}

/* --- the content of a disk --- */

static bool is_changed(const struct server *v)
{
    return member_disk_is_changed(v->of->lineage, v->member);
}

/* The ledger of an earlier release has 0 in this field, which proves nothing. */
static void record_set_aside(const struct server *v)
{
    enum { NO_FOLDER = 2 };
    const uint32_t stamp = disk_set_aside_stamp(DISK_OF(v->member));
    disk_of(v)->set_aside = stamp ? stamp : NO_FOLDER;
}

/* Returns true if `zkserver rebuild` has run since the server's last start or exit. */
static bool is_rebuilt(const struct server *v)
{
    const uint32_t stamp = disk_set_aside_stamp(DISK_OF(v->member));
    return stamp != 0 && disk_of(v)->set_aside != 0 && stamp != disk_of(v)->set_aside;
}

static bool has_grown(const struct server *v, const struct disk_traces *traces)
{
    return traces->end.zxid >= disk_of(v)->end.zxid && lineage_has_grown(v->of->lineage, v->member->id, traces);
}

bool disk_is_reduced(const struct server *v, const struct disk_traces *traces)
{
    if (disk_of(v)->awaits_leader == LEDGER_WAIT_REPLACED || is_rebuilt(v)) return true;
    return is_changed(v) && !has_grown(v, traces);
}

bool disks_were_replaced(const struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        if (v->member->membership != MEMBER_IN || disk_of(v)->state == LEDGER_DISK_NEW) continue;
        if (disk_of(v)->awaits_leader == LEDGER_WAIT_REPLACED || is_rebuilt(v) || is_changed(v)) return true;
    }
    return false;
}

bool disk_lacks_last_write(const struct server *v)
{
    const struct ledger_entry *write = lineage_last_write(v->of->lineage);
    if (!write) return false;

    struct disk_reader reader;
    disk_open(&reader, DISK_OF(v->member), DISK_BOUNDED, NULL);
    const enum presence presence = disk_find(&reader, write->zxid, write->txn);
    disk_close(&reader);
    return presence == PRESENCE_NO;
}

static enum loss_excuse find_excuse(const struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (v->member->membership == MEMBER_IN && disk_of(v)->state == LEDGER_DISK_IN_USE) return EXCUSE_NONE;

    enum loss_excuse excuse = EXCUSE_CHANGED;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        if (v->member->membership != MEMBER_IN) continue;
        if (is_rebuilt(v)) return EXCUSE_NONE;
        if (is_changed(v)) continue;
        if (disk_of(v)->state != LEDGER_DISK_UNKNOWN || !disk_lacks_last_write(v)) return EXCUSE_NONE;
        excuse = EXCUSE_UNPROVEN;
    }
    return excuse;
}

bool disks_begin_new_history(const struct supervisor *s)
{
    return find_excuse(s) != EXCUSE_NONE;
}

static uint32_t *commit_stamp_of(const struct server *v)
{
    return &ledger_of(v->of)->verdicts.commit_stamps[(unsigned)v->member->id % LEDGER_STAMPS];
}

static void read_end(const struct server *v)
{
    struct ledger_disk *disk = disk_of(v);
    if (disk->state != LEDGER_DISK_EXITED) return;
    record_set_aside(v);

    /* A clean stop leaves no record of the commits, and 0 would prove nothing. */
    enum { NO_RECORD = 2 };
    const uint32_t stamp = disk_commit_stamp(DISK_OF(v->member));
    *commit_stamp_of(v) = stamp ? stamp : NO_RECORD;

    /* A disk that is already empty at the exit must not count as emptied by the user afterwards. */
    const int64_t former = disk->end.zxid;
    if (member_has_no_log(v->member))
        disk->state = LEDGER_DISK_DELETED;
    else
        disk->state = member_read_end(v->member, &disk->end) ? LEDGER_DISK_READ : LEDGER_DISK_UNKNOWN;

    /* The signs beyond a damage must not count as growth afterwards. */
    if (disk->state == LEDGER_DISK_UNKNOWN && disk->end.zxid < former) disk->end.zxid = former;
}

void disks_read_ends(struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) read_end(v);
}

/* --- starts, exits and deletions --- */

static void note_replaced(const struct server *v)
{
    lineage_take_replaced(v->of->lineage, v->member->id);
}

void losses_server_starts(struct server *v)
{
    struct supervisor *s = v->of;
    if (!ledger_of(s)) return;

    /* The new process may truncate the log from which the verdict on an Apache leader is read. */
    if (s->losses->transcript.leader) losses_judge_if_due(s);
    proof_check_disk(v);

    const enum ledger_disk_state state = disk_of(v)->state;
    bool has_changed = is_changed(v), was_rebuilt = is_rebuilt(v);
    const uint8_t standing = disk_of(v)->standing;
    if ((has_changed && state != LEDGER_DISK_NEW) || was_rebuilt) {
        const struct disk_traces traces = disk_traces_read(DISK_OF(v->member));
        const bool is_reduced = disk_is_reduced(v, &traces);
        note_replaced(v);
        if (!is_reduced) disk_of(v)->awaits_leader = LEDGER_WAIT_GROWN;
    }

    /* A copy of the cluster's folder also has new times, and a salvage keeps a part of the same history. */
    if (!has_changed && !member_has_no_log(v->member)) disk_of(v)->standing = standing;
    if (was_rebuilt) disk_of(v)->is_salvaged = !member_has_no_log(v->member);

    const enum loss_excuse excuse = has_changed || state == LEDGER_DISK_UNKNOWN ? find_excuse(s) : EXCUSE_NONE;
    struct ledger_entry note = {.kind = LEDGER_DATA_CHANGED, .flags = excuse == EXCUSE_UNPROVEN ? LEDGER_UNPROVEN : 0};
    if (excuse) ledger_file_append(&s->losses->file, &note);
    disk_of(v)->state = LEDGER_DISK_IN_USE;
    *commit_stamp_of(v) = 0;
    record_set_aside(v);
}

void losses_server_exited(struct server *v, int64_t applied)
{
    if (!ledger_of(v->of)) return;
    lineage_take_exit(v->of->lineage, v->member->id, applied);
    disk_of(v)->state = LEDGER_DISK_EXITED;
    v->of->losses->is_due = true;
}

void losses_expect_deletion(struct server *v)
{
    if (ledger_of(v->of)) note_replaced(v);
}

void losses_before_deletion(struct server *v)
{
    const struct losses *losses = v->of->losses;
    if (!losses) return;
    if (losses->transcript.leader) losses_judge_if_due(v->of);
    proof_check_disk(v);
    read_end(v);
}

void losses_after_deletion(struct server *v)
{
    if (!ledger_of(v->of)) return;
    note_replaced(v);
    disk_of(v)->state = LEDGER_DISK_DELETED;
    v->of->losses->described_us = 0;
}

void losses_after_damage(struct server *v)
{
    if (!ledger_of(v->of)) return;
    const uint8_t standing = disk_of(v)->standing;
    losses_after_deletion(v);
    disk_of(v)->standing = standing;
}

void losses_after_salvage(struct server *v)
{
    disk_of(v)->is_salvaged = true;
}

void losses_after_copy(struct server *v)
{
    record_set_aside(v);
}

/* --- the verdict that is still to come --- */

static bool is_replaced_in_term(const struct server *v)
{
    const struct ledger_disk *disk = disk_of(v);
    if (disk->awaits_leader && disk->replaced_at >= ledger_of(v->of)->verdicts.term) return true;
    return disk->state != LEDGER_DISK_NEW && is_changed(v);
}

bool disks_await_verdict(struct supervisor *s)
{
    if (!ledger_of(s)->verdicts.tip) return false;

    /* The running servers come first, because a quorum of them makes it unnecessary to read the other disks. */
    const struct server *leader = leader_now(s);
    member_set intact = 0;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (disk_of(v)->state == LEDGER_DISK_IN_USE && !is_replaced_in_term(v))
            intact |= member_bit((int)server_index(v));

    bool is_leader_intact = leader && intact & member_bit((int)server_index(leader));
    if (is_leader_intact && is_quorum(&s->cluster->quorum, intact)) return false;

    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (s->cluster->quorum.voters & member_bit((int)server_index(v)) && is_replaced_in_term(v)) return true;
    return false;
}

/* --- the disks of an abandoned history --- */

struct lineage_sides disks_sort(struct supervisor *s)
{
    if (!lineage_may_have_forked(s->lineage)) return (struct lineage_sides){0};

    /* The newest writes of an Apache leader are only in its log. */
    s->losses->is_due = true;
    losses_judge(s);

    member_set listed = 0, voters = 0;
    for (size_t i = 0; i < s->n; i++) {
        if (s->servers[i].member->membership == MEMBER_IN) listed |= member_bit((int)i);
        if (member_can_lead(s->servers[i].member)) voters |= member_bit((int)i);
    }
    return voters ? member_disks_sort(s->lineage, s->cluster->members, listed, voters) : (struct lineage_sides){0};
}
