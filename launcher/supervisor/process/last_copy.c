/* Keeps a copy of lost writes before their server starts or is removed. */
#include "launcher/supervisor/process/last_copy.h"

#include <assert.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/history/losses/member_disks.h"
#include "launcher/supervisor/process/losses.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/system/spawn.h"
#include "os/files/folder.h"
#include "os/process/child.h"
#include "os/process/platform.h"
#include "store/quarantine.h"
#include "store/server_files.h"

/* The child's message fits into a pipe, so the supervisor can read it after the exit. */
enum { MESSAGE_MOST = 2048 };

/* A copy that this supervisor has made. Its files cannot prove their content if the writes are only in a snapshot. */
struct own_copy {
    char *name;            /* NULL if there is none */
    struct ledger_end end; /* of the original */
    int64_t losses;        /* losses_count() at that time */
};

/* Only one copy is in progress at a time, because it can make the copy for the next server unnecessary. */
struct last_copies {
    struct server *source; /* of the copy that is in progress or has just failed; or NULL */
    pid_t pid;             /* 0 after a failure */
    int pipe;
    char *error;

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

/* --- a new copy --- */

/* Runs in the child, whose standard output is the pipe. */
static void copy_and_exit(const void *server)
{
    const struct server *v = server;
    const char *name = copies_of(v->of)->made[server_index(v)].name;
    platform_close_from(STDERR_FILENO + 1);

    char *why = NULL;
    if (quarantine_copy_stopped(v->member->data_dir, v->member->log_dir, name, &why) == 0) _exit(EXIT_SUCCESS);
    dprintf(STDOUT_FILENO, "%.*s", MESSAGE_MOST, why);
    _exit(EXIT_FAILURE);
}

static void copy_begin(struct last_copies *c, struct server *v)
{
    assert(!c->source);
    struct own_copy *own = &c->made[server_index(v)];
    free(own->name);
    own->name = quarantine_next_name(v->member->data_dir, v->member->log_dir);
    own->losses = losses_count(v->of);
    member_read_end(v->member, &own->end);
    c->source = v;

    int ends[2];
    if (!spawn_pipe(ends, &c->error)) return;
    const struct spawn child = {.out = ends[1], .dies_with_parent = true, .prepare = copy_and_exit, .arg = v};
    const pid_t pid = spawn(&child, &c->error);
    close(ends[1]);
    if (pid < 0) {
        close(ends[0]);
        return;
    }
    c->pid = pid;
    c->pipe = ends[0];
}

/* Removes the traces of a copy whose process has not succeeded. */
static void copy_discard(struct last_copies *c)
{
    struct own_copy *own = &c->made[server_index(c->source)];
    quarantine_drop_drafts(c->source->member->data_dir, c->source->member->log_dir);
    supervisor_end_iteration_soon(c->source->of);
    free(own->name);
    free(c->error);
    own->name = c->error = NULL;
    c->source = NULL;
}

/* --- public functions --- */

enum last_copy_state last_copy_secure(struct server *v, char **why)
{
    struct supervisor *s = v->of;
    if (!s->losses || !lineage_may_have_forked(&s->lineage)) return LAST_COPY_SAFE;
    if (!s->losses->copies) s->losses->copies = xcalloc(1, sizeof *s->losses->copies);

    struct last_copies *c = copies_of(s);
    if (c->source != v) {
        losses_judge(s);
        c->secured &= ~member_bit((int)server_index(v));
        const enum presence presence = member_has_lost_writes(&s->lineage, v->member);
        if (presence == PRESENCE_NO) return LAST_COPY_SAFE;

        char *folder = find_copy(v);
        if (folder) {
            char *path = cluster_path(s->cluster, folder);
            starts_notify_all(s, xasprintf("zoo%d %s lost writes; a copy of them is in %s", v->member->id,
                                           presence == PRESENCE_YES ? "contains" : "may contain", path));
            c->secured |= member_bit((int)server_index(v));
            free(path);
            free(folder);
            return LAST_COPY_SAFE;
        }
        if (!c->source && !s->ending && !s->resetting) copy_begin(c, v);
    }
    if (c->source != v || !c->error) return LAST_COPY_PENDING;

    *why = xasprintf("zoo%d stays as it is, because its lost writes cannot be copied: %s", v->member->id, c->error);
    copy_discard(c);
    return LAST_COPY_FAILED;
}

bool last_copy_exists(const struct server *v)
{
    const struct last_copies *c = copies_of(v->of);
    return c && ledger_of(v->of)->verdicts.lost > 0 && c->secured & member_bit((int)server_index(v));
}

void last_copy_cancel(struct server *v)
{
    struct last_copies *c = copies_of(v->of);
    if (!c || c->source != v || !c->pid) return;

    kill(c->pid, SIGKILL);
    child_wait(c->pid);
    close(c->pipe);
    c->pid = 0;
    copy_discard(c);
}

void last_copy_reap(struct supervisor *s, pid_t pid, int status)
{
    struct last_copies *c = copies_of(s);
    if (!c || c->pid != pid) return;

    char message[MESSAGE_MOST];
    const ssize_t len = read(c->pipe, message, sizeof message);
    close(c->pipe);
    c->pid = 0;

    if (WIFEXITED(status) && WEXITSTATUS(status) == EXIT_SUCCESS)
        c->source = NULL;
    else
        c->error =
            len > 0 ? xasprintf("%.*s", (int)len, message) : xstrdup("the copying process was killed; try again");
    s->losses->described_us = 0;
    supervisor_end_iteration_soon(s);
}

void last_copy_end_iteration(struct supervisor *s)
{
    struct last_copies *c = copies_of(s);
    if (c && c->error) copy_discard(c);
}

void last_copy_close(struct supervisor *s)
{
    struct last_copies *c = copies_of(s);
    if (!c) return;

    if (c->source) last_copy_cancel(c->source);
    for (size_t i = 0; i < MEMBERS_MOST; i++) free(c->made[i].name);
    free(c->error);
    free(c);
    s->losses->copies = NULL;
}
