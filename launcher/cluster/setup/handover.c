/* Copies the newest data of the previous voters to the servers that need them. */
#include "launcher/cluster/setup/handover.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/history_end.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/plan_apply.h"
#include "launcher/system/text.h"
#include "store/apache/apache_files.h"
#include "store/dir.h"
#include "store/layout.h"
#include "store/links.h"
#include "store/server_files.h"
#include "store/store.h"

/* --- the previous members --- */

/* Returns the member that has the same dataDir, or NULL. */
static const struct member *find_by_data(const struct cluster *c, const struct member *m)
{
    for (size_t i = 0; i < c->n; i++)
        if (strcmp(c->members[i].data_dir, m->data_dir) == 0) return &c->members[i];
    return NULL;
}

static bool has_data(const struct member *m)
{
    /* After an edit of the configuration, the log and the snapshots can be in each other's folder. */
    return server_files_exist(m->data_dir, FILES_DATA) || server_files_exist(m->log_dir, FILES_DATA) ||
           store_has_apache(m->data_dir, m->log_dir);
}

static bool votes_alike(const struct member *a, const struct member *b)
{
    if (a->observer || b->observer) return a->observer == b->observer;
    return a->group == b->group && (a->group == 0 || a->weight == b->weight);
}

/* Returns true if the quorums are the same as before, and no server brings data from an earlier start. */
static bool is_unchanged(const struct cluster *c, const struct cluster *before)
{
    for (size_t i = 0; i < before->n; i++)
        if (!before->members[i].observer && !find_by_data(c, &before->members[i])) return false;

    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i], *was = find_by_data(before, m);
        bool is_empty_observer = !was && m->observer && !has_data(m);
        if (!is_empty_observer && !(was && votes_alike(m, was))) return false;
    }
    return true;
}

/* Returns true if the members have the dataDirs that the launcher chooses. */
static bool has_usual_folders(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        char usual[32];
        snprintf(usual, sizeof usual, "data/zoo%d", c->members[i].id);
        if (strcmp(c->members[i].data_dir, usual) != 0) return false;
    }
    return true;
}

static bool runs_apache(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        bool has_its_files = store_has_apache(m->data_dir, m->log_dir) && !store_has_own(m->data_dir, m->log_dir);
        if (m->engine == ENGINE_APACHE || has_its_files) return true;
    }
    return false;
}

/* Returns the voter with the newest history, and its end. Returns NULL if no voter has a transaction. */
static const struct member *find_newest(const struct cluster *before, struct history_end *end)
{
    const struct member *newest = NULL;
    *end = (struct history_end){0};
    for (size_t i = 0; i < before->n; i++) {
        if (before->members[i].observer) continue;
        struct history_end its = history_end_read(&before->members[i]);
        if (its.zxid == 0 || !history_end_is_newer(its, *end)) continue;
        newest = &before->members[i];
        *end = its;
    }
    return newest;
}

/* Returns the members that need a copy of the newest history. */
static member_set choose_receivers(const struct cluster *c, const struct cluster *before, struct history_end newest)
{
    member_set returning = 0, behind = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (!find_by_data(before, m) && has_data(m))
            returning |= member_bit((int)i);
        else if (history_end_is_newer(newest, history_end_read(m)))
            behind |= member_bit((int)i);
    }

    /* A leader synchronises the servers that are only behind, unless they can elect one of their own. */
    struct quorum q;
    members_quorum(&q, c->members, c->n);
    return is_quorum(&q, behind) ? returning | (behind & q.voters) : returning;
}

/* --- copying --- */

/* Replaces the data of a member by the snapshots and the log of the source (docs/storage.md). */
static bool copy_data(const struct cluster *c, const struct member *source, const struct member *m, char **why)
{
    if (has_data(m) && !member_move_data_aside(m, why)) return false;
    bool ok = member_make_folders(m, why) && folder_make(m->log_dir, why);
    ok = ok && layout_make("dataDir", m->data_dir, why) == 0 && dir_sync(m->data_dir, why) == 0;

    /* Links and indexes can remain from data that the user has deleted. */
    ok = ok && server_files_delete(m->log_dir, FILES_DATA | FILES_SCRATCH, why) == 0;
    ok = ok && server_files_copy(source->data_dir, FILES_SNAPSHOT, m->data_dir, why) == 0;

    /* After an interruption, a log without its write-ahead log would look complete. */
    ok = ok && server_files_copy(source->log_dir, FILES_WAL, m->log_dir, why) == 0;
    ok = ok && server_files_copy(source->log_dir, FILES_LOG, m->log_dir, why) == 0;

    /* An incomplete copy would look like damaged data. */
    char *ignored = NULL;
    if (!ok) member_drop_data(c, m, &ignored);
    free(ignored);
    return ok;
}

/* Returns false with *why if a receiver has data that the launcher may not move. */
static bool can_replace(const struct cluster *c, member_set receivers, const struct member *source, char **why)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (!(receivers & member_bit((int)i)) || !has_data(m) || member_has_managed_data(m)) continue;
        *why = xasprintf("the set of voters has changed, and zoo%d may be missing acknowledged writes that are stored "
                         "on zoo%d. Move the data out of %s, so that `up` can copy the newer data from %s",
                         m->id, source->id, m->data_dir, source->data_dir);
        return false;
    }
    return true;
}

static bool hand_over(struct cluster *c, member_set receivers, const struct member *source, int64_t zxid, char **why)
{
    /* A server that was started by hand could change the files during the copy. */
    int lock = can_replace(c, receivers, source, why) ? dir_lock("dataDir", source->data_dir, why) : -1;
    if (lock < 0) return false;

    int ids[MEMBERS_MOST];
    size_t n = 0;
    struct bytes aside = {0};
    bool ok = true;
    for (size_t i = 0; ok && i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (!(receivers & member_bit((int)i))) continue;
        char *previous = data_folder_previous(m->data_dir);
        if (has_data(m)) bytes_printf(&aside, "%s%s", aside.len ? ", " : "; the replaced data are in ", previous);
        free(previous);
        ids[n++] = m->id;
        ok = copy_data(c, source, m, why);
    }
    close(lock);

    struct bytes text = {0};
    bytes_printf(&text, "the voters have changed, so ");
    put_server_names(&text, ids, n);
    bytes_printf(&text, " got a copy of the newest data from zoo%d (zxid 0x%" PRIx64 ")%s", source->id, (uint64_t)zxid,
                 bytes_text(&aside));
    cluster_add_notice(c, bytes_text(&text));
    bytes_free(&aside);
    return ok;
}

static void add_store_report(void *cluster, const char *line)
{
    cluster_add_notice(cluster, xstrdup(line));
}

/* Does what the start of each previous voter would do with its folders. A log that cannot be found may be the newest,
 * so the result is false with *why if that start would fail. */
static bool open_layouts(struct cluster *c, const struct cluster *before, char **why)
{
    bool ok = true;
    for (const struct member *m = before->members; m < before->members + before->n && ok; m++) {
        if (m->observer || !has_data(m)) continue;
        const struct store_config config = {
            .data_dir = m->data_dir, .data_log_dir = m->log_dir, .relaxed = true, .listener = {add_store_report, c}};
        struct layout_locks locks;
        char *warning;
        ok = layout_open(&config, &locks, &warning, why) == 0;
        if (ok) links_close_log(m->log_dir);
        layout_unlock(&locks);
        free(warning);
    }
    return ok;
}

/* Does the work of handover_data() if the voters differ from the previous ones. */
static bool follow_change(struct cluster *c, const struct cluster *before, char **why)
{
    bool had_data = false, shares_data = false;
    for (size_t i = 0; i < before->n; i++) {
        had_data |= has_data(&before->members[i]);
        shares_data |= find_by_data(c, &before->members[i]) != NULL;
    }
    if (!had_data) return true;

    /* If the user has configured other folders, they contain another ensemble, whose data must not be replaced. */
    if (!shares_data && !(has_usual_folders(c) && has_usual_folders(before))) {
        cluster_add_notice(c, xasprintf("the dataDirs have changed since the last start, so the servers start without "
                                        "the znodes that are stored in %s",
                                        before->members[0].data_dir));
        return true;
    }
    if (runs_apache(c) || runs_apache(before)) {
        cluster_add_notice(
            c, xstrdup("acknowledged writes may be lost, because the voters have changed and `up` cannot copy data "
                       "between Apache ZooKeeper servers; to change the members safely, use `add` and `remove`"));
        return true;
    }

    if (!open_layouts(c, before, why)) return false;
    struct history_end end;
    const struct member *source = find_newest(before, &end);
    member_set receivers = source ? choose_receivers(c, before, end) : 0;
    return !receivers || hand_over(c, receivers, source, end.zxid, why);
}

bool handover_data(struct cluster *c, char **why)
{
    struct cluster before = {.dir = xstrdup(c->dir), .call = xstrdup(c->call)};
    char *unknown = NULL; /* this is the first start, or the user has deleted the configurations */
    bool changed = cluster_read_members(&before, &unknown) == 0 && !is_unchanged(c, &before);
    bool ok = !changed || follow_change(c, &before, why);
    cluster_free(&before);
    free(unknown);
    return ok;
}
