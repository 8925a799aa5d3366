/* Describes the disks of the members to the lineage. */
#include "launcher/history/disks/member_disks.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/znodes/state.h"
#include "os/process/boot_id.h"
#include "store/apache/apache_files.h"
#include "store/ledger_file.h"
#include "store/server_files.h"

static const struct ledger_disk *disk_of(const struct lineage *h, const struct member *m)
{
    return &h->ledger->verdicts.disks[(unsigned)m->id % LEDGER_SERVERS];
}

/* --- the content of a disk --- */

bool member_has_no_log(const struct member *m)
{
    char *log = xasprintf("%s/" VERSION_2 "/" LOG_FILE, m->log_dir);
    bool is_absent = access(log, F_OK) != 0 && errno == ENOENT;
    free(log);
    return is_absent && !store_has_apache(m->data_dir, m->log_dir);
}

bool member_read_end(const struct member *m, struct ledger_end *end)
{
    struct disk_reader reader;
    disk_open(&reader, DISK_OF(m), DISK_BOUNDED, NULL);
    bool is_read = disk_is_known(&reader.summary);
    *end = (struct ledger_end){reader.summary.extent.last, disk_last_txn(&reader), reader.summary.extent.current_epoch};
    disk_close(&reader);
    return is_read;
}

static bool has_other_end(const struct lineage *h, const struct member *m)
{
    const struct ledger_disk *disk = disk_of(h, m);
    struct ledger_end now;
    if (disk->state != LEDGER_DISK_READ || !member_read_end(m, &now)) return false;

    bool has_other_txn = now.txn && disk->end.txn && now.txn != disk->end.txn;
    bool has_other_epoch = now.epoch >= 0 && disk->end.epoch >= 0 && now.epoch != disk->end.epoch;
    return now.zxid != disk->end.zxid || has_other_txn || has_other_epoch;
}

bool member_disk_is_changed(const struct lineage *h, const struct member *m)
{
    enum ledger_disk_state state = disk_of(h, m)->state;
    if (state == LEDGER_DISK_IN_USE || state == LEDGER_DISK_DELETED) return false;
    return member_has_no_log(m) || has_other_end(h, m);
}

/* --- the disks of an abandoned history --- */

static enum presence disk_contains(void *readers, size_t i, int64_t zxid, uint64_t txn)
{
    return disk_find((struct disk_reader *)readers + i, zxid, txn);
}

struct lineage_sides member_disks_sort(const struct lineage *h, const struct member *members, member_set among,
                                       member_set voters)
{
    struct disk_reader *readers = xcalloc(MEMBERS_MOST, sizeof *readers);
    struct lineage_disks disks = {.voters = voters, .arg = readers, .contains = disk_contains};
    for (int i = 0; i < MEMBERS_MOST; i++) {
        if (!(among & member_bit(i))) continue;

        disk_open(&readers[i], DISK_OF(&members[i]), DISK_BOUNDED, NULL);
        disks.n = (size_t)i + 1;
        disks.ids[i] = members[i].id;
        disks.ends[i] = history_end_of(&readers[i].summary);
        if (member_disk_is_changed(h, &members[i])) disks.changed |= member_bit(i);
    }

    const struct lineage_sides sides = lineage_sort(h, &disks);
    for (size_t i = 0; i < disks.n; i++) disk_close(&readers[i]);
    free(readers);
    return sides;
}

enum presence member_has_lost_writes(const struct lineage *h, const struct member *m)
{
    if (h->ledger->verdicts.lost == 0) return PRESENCE_NO;
    if (member_disks_sort(h, m, member_bit(0), 0).with_lost) return PRESENCE_YES;
    if (disk_of(h, m)->standing != LEDGER_EARLIER) return PRESENCE_NO;

    const struct disk_summary summary = disk_summarize(DISK_OF(m));
    return history_end_of(&summary).is_unknown ? PRESENCE_UNKNOWN : PRESENCE_NO;
}

/* --- outside the supervisor --- */

/* Returns a private copy, which the caller frees, or NULL if the cluster has no valid ledger or only one history. */
static struct ledger *read_ledger(const struct cluster *c)
{
    struct ledger_file file = {0};
    struct ledger *copy = NULL;
    char *path = cluster_path(c, LEDGER_PATH);
    if (ledger_file_open(&file, path) == 0 && lineage_may_have_forked(&(struct lineage){.ledger = file.ledger}))
        copy = ledger_file_copy(&file);
    ledger_file_close(&file);
    free(path);
    return copy;
}

/* A killed supervisor has not read the last writes of the present term. */
static void advance_tip(struct ledger *l)
{
    for (int64_t number = l->last; l->verdicts.term && number > l->verdicts.read && number > l->last - LEDGER_ENTRIES;
         number--) {
        const struct ledger_entry *e = ledger_entry(l, number);
        if (!e || e->term != l->verdicts.term) continue;
        l->verdicts.tip = number;
        return;
    }
}

/* `reset` of a stopped cluster only appends a note. */
static bool has_unread_reset(struct ledger *l)
{
    for (int64_t number = l->last; number > l->verdicts.read && number > l->last - LEDGER_ENTRIES; number--) {
        const struct ledger_entry *e = ledger_entry(l, number);
        if (e && e->kind == LEDGER_DATA_RESET) return true;
    }
    return false;
}

struct abandoned_disks cluster_find_abandoned(const struct cluster *c)
{
    const struct lineage h = {.ledger = read_ledger(c)};
    if (!h.ledger || has_unread_reset(h.ledger)) {
        free(h.ledger);
        return (struct abandoned_disks){0};
    }
    advance_tip(h.ledger);

    struct member *members = xcalloc(MEMBERS_MOST, sizeof *members);
    member_set all = 0, voters = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        members[i] = (struct member){
            .id = m->id, .data_dir = member_path(m, m->data_dir), .log_dir = member_path(m, m->log_dir)};
        all |= member_bit((int)i);
        if (!m->observer) voters |= member_bit((int)i);
    }

    const struct lineage_sides sides = member_disks_sort(&h, members, all, voters);
    for (size_t i = 0; i < c->n; i++) {
        free(members[i].data_dir);
        free(members[i].log_dir);
    }
    free(members);
    free(h.ledger);
    return (struct abandoned_disks){sides.outranking, sides.with_lost, sides.conflicting};
}

/* A server leaves its lock file, which the deletion of version-2 spares. The ledger outlasts the whole folders. */
static bool has_never_run(const struct sources *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (server_files_exist(s->list[i].data_dir, FILES_LOCK | FILES_DATA | FILES_QUARANTINED)) return false;

    struct ledger_file file = {0};
    char *path = cluster_path(&s->cluster, LEDGER_PATH);
    bool is_unused = ledger_file_open(&file, path) == 0 ? file.ledger->last == 0 : access(path, F_OK) != 0;
    ledger_file_close(&file);
    free(path);
    return is_unused;
}

/* Sets the last write, unless the ledger may lack later ones. */
static void read_last_write(struct sources *s)
{
    struct ledger_file file = {0};
    char *path = cluster_path(&s->cluster, LEDGER_PATH);
    bool is_intact = ledger_file_open(&file, path) == 0 && ledger_file_is_intact(&file);
    const struct lineage h = {.ledger = is_intact ? ledger_file_copy(&file) : NULL};
    ledger_file_close(&file);
    free(path);
    if (!h.ledger) return;

    struct ledger_evidence evidence = {.boot = boot_id(), .n = s->n};
    for (size_t i = 0; i < s->n; i++) {
        evidence.ids[i] = s->cluster.members[i].id;
        evidence.traces[i] = disk_traces_read(DISK_OF(&s->list[i]));
    }

    advance_tip(h.ledger);
    const struct ledger_entry *write = lineage_cover(&h, &evidence) == COVER_COMPLETE ? lineage_last_write(&h) : NULL;
    if (write) {
        s->last_write_zxid = write->zxid;
        s->last_write_txn = write->txn;
    }
    free(h.ledger);
}

int sources_with_lineage(struct sources *s, const struct globals *g, char **why)
{
    if (sources_of_cluster(s, g, why) != 0) return -1;
    if (s->attached) return 0;

    s->may_lack_files = has_never_run(s);
    read_last_write(s);

    const struct abandoned_disks found = cluster_find_abandoned(&s->cluster);
    s->abandoned = found.outranking | found.conflicting;

    /* The next start can still return to lost writes, unless the running servers continue without them. */
    if (found.with_lost & ~s->abandoned && sources_have_running_quorum(s)) s->abandoned |= found.with_lost;
    return 0;
}
