/* Keeps a copy of lost writes before their server starts or is removed. */
#include "launcher/supervisor/losses/last_copy.h"

#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/jobs.h"
#include "launcher/supervisor/process/starts.h"
#include "os/files/folder.h"
#include "store/quarantine.h"
#include "store/server_files.h"

/* A copy that this supervisor has made. Its files cannot prove their content if the writes are only in a snapshot. */
struct own_copy {
    char *name;            /* NULL if there is none */
    struct ledger_end end; /* of the original */
    int64_t losses;        /* losses_count() at that time */
};

/* Only one copy is in progress at a time, because it can make the copy for the next server unnecessary. */
struct last_copies {
    struct server *source; /* of the copy that is in progress, or NULL */
    struct runner_task *task;
    member_set waiting; /* their copy follows */

    struct own_copy made[MEMBERS_MOST];
    member_set secured;
};

static struct last_copies *copies_of(const struct supervisor *s)
{
    return s->losses ? s->losses->copies : NULL;
}

/* --- an existing copy --- */

/* Returns true if the copy has each lost write of the disk. A log that has a transaction also has its history. */
static bool covers(const struct ledger_verdicts *v, const struct disk_reader *copy, const struct disk_reader *disk)
{
    if (!disk_is_known(&copy->summary) || !disk_is_known(&disk->summary)) return false;

    const uint64_t end = disk_last_txn(disk);
    if (end && disk_find(copy, disk->summary.extent.last, end) == PRESENCE_YES) return true;

    for (int64_t k = v->n_losses - 1; k >= v->first_loss && k >= v->n_losses - LEDGER_LOSSES; k--) {
        const struct ledger_loss *loss = &v->losses[(uint64_t)k % LEDGER_LOSSES];
        if (loss->first.zxid && disk_find(disk, loss->first.zxid, loss->first.txn) == PRESENCE_NO) continue;
        if (!loss->last.zxid || disk_find(copy, loss->last.zxid, loss->last.txn) != PRESENCE_YES) return false;
    }
    return true;
}

/* Returns a damaged-N of the member that covers the disk, or NULL. The caller frees the path. */
static char *search_beside(const struct supervisor *s, const struct member *m, const struct disk_reader *disk)
{
    char *found = NULL;
    struct folder_list list = folder_list(m->log_dir);
    for (size_t i = 0; i < list.n && !found; i++) {
        if (!file_name_matches("damaged-#", list.names[i])) continue;

        char *data = xasprintf("%s/%s", m->data_dir, list.names[i]),
             *log = xasprintf("%s/%s", m->log_dir, list.names[i]);
        struct disk_reader copy;
        disk_open(&copy, (struct disk_place){data, log, DISK_ANY_FORMAT}, DISK_BOUNDED, NULL);
        bool has_base = copy.summary.extent.base == 0 || copy.summary.extent.snapshot >= 0;
        if (has_base && covers(&ledger_of(s)->verdicts, &copy, disk)) found = xstrdup(log);
        disk_close(&copy);
        free(data);
        free(log);
    }
    folder_list_free(&list);
    return found;
}

static char *find_own_copy(const struct server *v)
{
    const struct own_copy *own = &copies_of(v->of)->made[server_index(v)];
    if (!own->name || own->losses != losses_count(v->of)) return NULL;

    struct ledger_end now;
    member_read_end(v->member, &now);
    if (now.zxid != own->end.zxid || now.txn != own->end.txn) return NULL;

    char *data = xasprintf("%s/%s", v->member->data_dir, own->name),
         *log = xasprintf("%s/%s", v->member->log_dir, own->name);
    bool exists = access(data, F_OK) == 0 && access(log, F_OK) == 0;
    free(data);
    if (exists) return log;
    free(log);
    return NULL;
}

/* Returns the folder that has the lost writes of the server, or NULL. The caller frees the path. */
static char *find_copy(const struct server *v)
{
    const struct supervisor *s = v->of;
    char *found = find_own_copy(v);
    if (found) return found;

    struct disk_reader disk;
    disk_open(&disk, DISK_OF(v->member), DISK_BOUNDED, NULL);
    for (size_t i = 0; i < s->n && !found; i++)
        if (s->servers[i].member->log_dir) found = search_beside(s, s->servers[i].member, &disk);
    disk_close(&disk);
    return found;
}

/* Returns true if the server needs no new copy. */
static bool is_safe(struct server *v)
{
    struct supervisor *s = v->of;
    losses_judge(s);
    copies_of(s)->secured &= ~server_bit(v);
    const enum presence presence = member_has_lost_writes(s->lineage, v->member);
    if (presence == PRESENCE_NO) return true;

    char *folder = find_copy(v);
    if (!folder) return false;

    char *path = cluster_path(s->cluster, folder);
    starts_notify_all(s, xasprintf("zoo%d %s lost writes; a copy of them is in %s", v->member->id,
                                   presence == PRESENCE_YES ? "contains" : "may contain", path));
    copies_of(s)->secured |= server_bit(v);
    free(path);
    free(folder);
    return true;
}

/* --- a new copy --- */

static json_t *copy_files(const void *server, char **why)
{
    const struct server *v = server;
    const char *name = copies_of(v->of)->made[server_index(v)].name;
    return quarantine_copy_stopped(v->member->data_dir, v->member->log_dir, name, why) == 0 ? json_object() : NULL;
}

/* Removes the traces of a copy that has not succeeded. */
static void copy_discard(struct server *v)
{
    struct own_copy *own = &copies_of(v->of)->made[server_index(v)];
    quarantine_drop_drafts(v->member->data_dir, v->member->log_dir);
    free(own->name);
    own->name = NULL;
}

/* Frees the cause. */
static void copy_fail(struct server *v, char *cause)
{
    copy_discard(v);
    server_report_copy(
        v, xasprintf("zoo%d stays as it is, because its lost writes cannot be copied: %s", v->member->id, cause));
    free(cause);
}

static void copy_next(struct supervisor *s);

static void take_copy(void *server, const json_t *result, char *why)
{
    struct server *v = server;
    struct supervisor *s = v->of;
    copies_of(s)->source = NULL;
    s->losses->described_us = 0;
    losses_after_copy(v);

    if (!result)
        copy_fail(v, why);
    else
        last_copy_begin(v); /* it finds the copy, unless further writes have been lost meanwhile */
    copy_next(s);
}

static void copy_begin(struct last_copies *c, struct server *v)
{
    struct own_copy *own = &c->made[server_index(v)];
    free(own->name);
    own->name = quarantine_next_name(v->member->data_dir, v->member->log_dir);
    own->losses = losses_count(v->of);
    member_read_end(v->member, &own->end);

    char *why = NULL;
    c->task = runner_begin(v->of, copy_files, take_copy, v, &why);
    if (c->task)
        c->source = v;
    else
        copy_fail(v, why);
}

static void copy_next(struct supervisor *s)
{
    struct last_copies *c = copies_of(s);
    for (struct server *v = s->servers; v < s->servers + s->n && !c->source; v++) {
        if (!(c->waiting & server_bit(v))) continue;
        c->waiting &= ~server_bit(v);
        last_copy_begin(v);
    }
}

/* --- public functions --- */

void last_copy_begin(struct server *v)
{
    struct supervisor *s = v->of;
    if (!s->losses->copies) s->losses->copies = xcalloc(1, sizeof *s->losses->copies);

    struct last_copies *c = copies_of(s);
    if (is_safe(v))
        server_report_copy(v, NULL);
    else if (c->source)
        c->waiting |= server_bit(v);
    else
        copy_begin(c, v);
}

static void end_task(struct last_copies *c)
{
    runner_abort(c->task);
    copy_discard(c->source);
    c->source = NULL;
}

void last_copy_abort(struct server *v)
{
    struct last_copies *c = copies_of(v->of);
    c->waiting &= ~server_bit(v);
    if (c->source != v) return;

    end_task(c);
    copy_next(v->of);
}

bool last_copy_exists(const struct server *v)
{
    const struct last_copies *c = copies_of(v->of);
    return c && ledger_of(v->of)->verdicts.lost > 0 && c->secured & server_bit(v);
}

void last_copy_close(struct supervisor *s)
{
    struct last_copies *c = copies_of(s);
    if (!c) return;

    if (c->source) end_task(c);
    for (size_t i = 0; i < MEMBERS_MOST; i++) free(c->made[i].name);
    free(c);
    s->losses->copies = NULL;
}
