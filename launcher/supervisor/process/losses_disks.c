/* Detects that the disk of a stopped server has been emptied or replaced.
 *
 * Only the content decides, because a copy, a query or chmod changes the metadata of a disk that keeps its history. A
 * change of all disks excuses a loss, so a disk counts as unchanged unless its content proves the change. */
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/history/losses/loss_verdict.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/znodes/log_index.h"
#include "store/apache/apache_files.h"
#include "store/server_files.h"

static struct ledger_disk *disk_of(const struct server *v)
{
    return &ledger_of(v->of)->verdicts.disks[(unsigned)v->member->id % LEDGER_SERVERS];
}

/* --- the content of a disk --- */

static bool has_no_log(const struct member *m)
{
    char *log = xasprintf("%s/" VERSION_2 "/" LOG_FILE, m->log_dir);
    bool is_absent = access(log, F_OK) != 0 && errno == ENOENT;
    free(log);
    return is_absent && !store_has_apache(m->data_dir, m->log_dir);
}

/* Returns false if the files cannot be read. */
static bool read_end(const struct member *m, struct ledger_end *end)
{
    struct log_index index;
    log_index_open(&index, m->data_dir, m->log_dir);
    bool is_read = index.covered != INT64_MAX;
    *end = (struct ledger_end){index.last, log_index_last_txn(&index), index.epoch};
    log_index_close(&index);
    return is_read;
}

static bool has_other_end(const struct server *v)
{
    const struct ledger_disk *disk = disk_of(v);
    struct ledger_end now;
    if (disk->state != LEDGER_DISK_READ || !read_end(v->member, &now)) return false;

    bool has_other_txn = now.txn && disk->end.txn && now.txn != disk->end.txn;
    bool has_other_epoch = now.epoch >= 0 && disk->end.epoch >= 0 && now.epoch != disk->end.epoch;
    return now.zxid != disk->end.zxid || has_other_txn || has_other_epoch;
}

/* Returns true if the user has emptied or replaced the disk since the server's exit. */
static bool is_changed(const struct server *v)
{
    enum ledger_disk_state state = disk_of(v)->state;
    if (state == LEDGER_DISK_IN_USE || state == LEDGER_DISK_DELETED) return false;
    return has_no_log(v->member) || has_other_end(v);
}

static bool are_others_changed(const struct server *one)
{
    const struct supervisor *s = one->of;
    for (const struct server *v = s->servers; v < s->servers + s->n; v++)
        if (v != one && v->member->membership == MEMBER_IN && !is_changed(v)) return false;
    return true;
}

void disks_read_ends(struct supervisor *s)
{
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        struct ledger_disk *disk = disk_of(v);
        if (disk->state != LEDGER_DISK_EXITED) continue;

        /* A disk that is already empty at the exit must not count as emptied by the user afterwards. */
        if (has_no_log(v->member))
            disk->state = LEDGER_DISK_DELETED;
        else
            disk->state = read_end(v->member, &disk->end) ? LEDGER_DISK_READ : LEDGER_DISK_UNKNOWN;
    }
}

/* --- starts, exits and deletions --- */

static void note_replaced(const struct server *v)
{
    disk_of(v)->replaced_at = ledger_of(v->of)->last;
    disk_of(v)->awaits_leader = true;
}

void losses_server_starts(struct server *v)
{
    struct supervisor *s = v->of;
    if (!ledger_of(s)) return;

    /* The new process may truncate the log from which the verdict on an Apache leader is read. */
    if (s->losses->transcript.leader) losses_judge_if_due(s);

    if (is_changed(v)) {
        if (disk_of(v)->state != LEDGER_DISK_NEW) note_replaced(v);
        if (are_others_changed(v))
            ledger_file_append(&s->losses->file, &(struct ledger_entry){.kind = LEDGER_DATA_CHANGED});
    }
    disk_of(v)->state = LEDGER_DISK_IN_USE;
}

void disks_server_serves(const struct server *v)
{
    bool has_leader = v->view.role == ROLE_FOLLOWER || v->view.role == ROLE_OBSERVER || view_leads(&v->view, NULL);
    if (has_leader) disk_of(v)->awaits_leader = false;
}

void losses_server_exited(struct server *v)
{
    if (!ledger_of(v->of)) return;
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
    if (losses && losses->transcript.leader) losses_judge_if_due(v->of);
}

void losses_after_deletion(struct server *v)
{
    if (!ledger_of(v->of)) return;
    note_replaced(v);
    disk_of(v)->state = LEDGER_DISK_DELETED;
    v->of->losses->described_us = 0;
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

/* A second history can begin without a lost write, if the first one had only elections and sessions. */
static bool may_have_two_histories(const struct ledger_verdicts *v)
{
    for (int id = 0; id < LEDGER_SERVERS; id++)
        if (v->disks[id].replaced_at) return true;
    return v->lost > 0;
}

struct last_write disks_find_last_write(struct supervisor *s)
{
    struct ledger *ledger = ledger_of(s);
    if (!ledger || !may_have_two_histories(&ledger->verdicts)) return (struct last_write){0};
    const struct ledger_entry *write = loss_last_write(ledger);
    if (!write) return (struct last_write){0};

    struct last_write found = {.zxid = write->zxid};
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        struct log_index index;
        log_index_open(&index, v->member->data_dir, v->member->log_dir);
        const enum presence presence = log_index_find(&index, write->zxid, write->txn);
        log_index_close(&index);

        if (presence == PRESENCE_YES) found.having |= member_bit((int)server_index(v));
        if (presence == PRESENCE_NO) found.lacking |= member_bit((int)server_index(v));
    }
    return found;
}
