/* Searches the disks of the servers, and the copies beside their data, for lost writes. */
#include <fnmatch.h>
#include <stdlib.h>
#include <sys/stat.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/history/losses/loss_text.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/process/first_leader.h"
#include "launcher/supervisor/process/status.h"
#include "store/server_files.h"
#include "store/start/advice.h"

struct search {
    const struct cluster *cluster;
    const struct server *leader; /* the leader of the last verdict, or NULL */
    const struct ledger_loss *loss;
    struct loss_copies found;
    json_t *visited; /* the keys identify the searched folders */
};

/* Returns true if the record of a lost write is damaged. This runs in the supervisor's loop, so it omits Apache's logs,
 * which can only be read from their start, and the rest of a large loss. */
static bool has_damaged_record(const struct disk_reader *reader, const struct ledger_loss *loss)
{
    enum { RECORDS_MOST = 10000 };
    if (reader->summary.format != DISK_SQLITE) return false;

    char *why = NULL;
    int64_t zxid = 0, end = reader->summary.extent.last;
    enum disk_status status =
        disk_seek(reader, loss->first.zxid - 1, loss->last.zxid < end ? loss->last.zxid : end, &why);
    for (int n = 0; status == DISK_OK && n < RECORDS_MOST; n++) {
        struct slice txn;
        status = disk_next(reader, &zxid, &txn, &why);
        if (slice_is_null(txn)) break;
    }
    free(why);
    return status == DISK_DAMAGED;
}

/* Searches the present data of a server, or a copy in one folder if `v` is NULL. */
static void search_in(struct search *s, const char *data_dir, const char *log_dir, const struct server *v)
{
    struct disk_reader reader;
    disk_open(&reader, (struct disk_place){data_dir, log_dir, DISK_ANY_FORMAT}, DISK_BOUNDED, NULL);
    enum presence first = disk_find(&reader, s->loss->first.zxid, s->loss->first.txn);
    enum presence last = disk_find(&reader, s->loss->last.zxid, s->loss->last.txn);
    if (s->loss->first.zxid == 0) first = last = reader.summary.extent.last > 0 ? PRESENCE_UNKNOWN : PRESENCE_NO;
    bool is_certain = first == PRESENCE_YES || last == PRESENCE_YES;
    bool is_damaged = is_certain && has_damaged_record(&reader, s->loss);
    disk_close(&reader);

    /* The snapshot of a server that serves is one of the leader's history. */
    bool is_possible = first == PRESENCE_UNKNOWN && !(v && v->view.serving);
    if (!is_certain && !is_possible) return;

    char *folder = *log_dir == '/' ? xstrdup(log_dir) : cluster_path(s->cluster, log_dir);
    struct bytes *places = is_certain ? &s->found.certain : &s->found.possible;
    if (places->len > 0) bytes_printf(places, " and ");
    if (v) {
        bytes_printf(places, "on the disk of zoo%d", v->member->id);
    } else {
        bytes_printf(places, "in ");
        put_word(places, folder);
    }
    if (is_damaged) bytes_printf(places, " (with a damaged write)");
    if (is_certain && last == PRESENCE_NO) bytes_printf(places, " (without the last write)");
    if (is_certain) json_array_append_new(s->found.folders, word_json(folder));
    s->found.is_complete |= last == PRESENCE_YES && !is_damaged;
    s->found.has_returned |= last == PRESENCE_YES && v && v == s->leader;
    free(folder);
}

static bool is_copy(const char *name)
{
    return fnmatch("damaged-*", name, 0) == 0 || fnmatch("replaced-*", name, 0) == 0 ||
           fnmatch("removed-*", name, 0) == 0;
}

static void search_copies(struct search *s, const char *dir)
{
    struct folder_list list = folder_list(dir);
    for (size_t i = 0; i < list.n; i++) {
        if (!is_copy(list.names[i])) continue;
        char *folder = xasprintf("%s/%s", dir, list.names[i]);
        search_in(s, folder, folder, NULL);
        free(folder);
    }
    folder_list_free(&list);
}

/* Returns true at the first call for an existing folder. A new member can have the folder of a removed one. */
static bool visit(struct search *s, const char *dir)
{
    struct stat st;
    if (stat(dir, &st) != 0) return false;

    char *key = xasprintf("%ju:%ju", (uintmax_t)st.st_dev, (uintmax_t)st.st_ino);
    bool is_new = !json_object_get(s->visited, key);
    json_object_set_new(s->visited, key, json_true());
    free(key);
    return is_new;
}

static void search_server(struct search *s, const char *data_dir, const char *log_dir, const struct server *v)
{
    bool is_new_data = visit(s, data_dir), is_new_log = visit(s, log_dir);
    if (is_new_data || is_new_log) search_in(s, data_dir, log_dir, v);
    if (is_new_data) search_copies(s, data_dir);
    if (is_new_log) search_copies(s, log_dir);
}

/* Removed members keep their folders, and so do those that an `up` with fewer servers has left out. */
static void search_former_members(struct search *s, const struct supervisor *of)
{
    for (const struct server *v = of->servers; v < of->servers + of->n; v++)
        if (v->member->data_dir && v->member->log_dir) search_server(s, v->member->data_dir, v->member->log_dir, v);

    char *data = cluster_path(s->cluster, "data");
    struct folder_list list = folder_list(data);
    for (size_t i = 0; i < list.n; i++) {
        char *folder = xasprintf("%s/%s", data, list.names[i]);
        if (file_name_matches("zoo#", list.names[i])) search_server(s, folder, folder, NULL);
        free(folder);
    }
    folder_list_free(&list);
    free(data);
}

/* A replaced leader can still serve for a while, but its history is not that of the ensemble. */
static const struct server *judged_leader(struct supervisor *s)
{
    const struct server *v = server_by_id(s, lineage_leader(s->lineage));
    return v && view_leads(&v->view, NULL) ? v : NULL;
}

json_t *loss_describe(struct supervisor *s, const struct ledger_loss *loss)
{
    struct search search = {s->cluster, judged_leader(s), loss, {.folders = json_array()}, json_object()};
    for (const struct server *v = s->servers; v < s->servers + s->n; v++) {
        const struct member *m = v->member;
        if (!m->data_dir || !m->log_dir || m->membership == MEMBER_GONE) continue;
        search_server(&search, m->data_dir, m->log_dir, v);
    }
    search_former_members(&search, s);
    json_decref(search.visited);

    json_t *described = loss_json(loss, &search.found);
    json_decref(search.found.folders);
    bytes_free(&search.found.certain);
    bytes_free(&search.found.possible);
    return described;
}

/* --- a copy that prevents a loss --- */

/* Returns a struct status_copy if the folder has the write and can be restored, else NULL. */
static json_t *rescue_from(const struct server *v, const char *folder, const struct ledger_entry *write)
{
    struct disk_reader reader;
    disk_open(&reader, (struct disk_place){folder, folder, DISK_ANY_FORMAT}, DISK_BOUNDED, NULL);
    bool has_write =
        reader.summary.format == DISK_SQLITE && disk_find(&reader, write->zxid, write->txn) == PRESENCE_YES;
    char *script = has_write
                       ? restoring_script(v->member->data_dir, v->member->log_dir, folder, reader.summary.extent.base)
                       : NULL;
    disk_close(&reader);
    if (!script) return NULL;

    char *path = *folder == '/' ? xstrdup(folder) : cluster_path(v->of->cluster, folder);
    json_t *copy = OBJECT(status_copy, (server, v->member->id), (folder, path), (script, script));
    free(path);
    free(script);
    return copy;
}

static bool can_lead(const struct server *v)
{
    return member_can_lead(v->member) || v->member->standalone;
}

json_t *loss_find_rescue(struct supervisor *s)
{
    const struct ledger_entry *write = lineage_last_write(s->lineage);
    json_t *copy = NULL;
    for (const struct server *v = s->servers; write && !copy && v < s->servers + s->n; v++) {
        if (!can_lead(v) || member_kind(v->member->engine)->speak) continue;

        struct folder_list list = folder_list(v->member->log_dir);
        for (size_t i = 0; i < list.n && !copy; i++) {
            char *folder = xasprintf("%s/%s", v->member->log_dir, list.names[i]);
            if (is_copy(list.names[i])) copy = rescue_from(v, folder, write);
            free(folder);
        }
        folder_list_free(&list);
    }

    /* Copies are rare, so the disks are read last. */
    for (const struct server *v = s->servers; copy && v < s->servers + s->n; v++) {
        if (!can_lead(v) || disk_lacks_last_write(v)) continue;
        json_decref(copy);
        copy = NULL;
    }
    return copy;
}
