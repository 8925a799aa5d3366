/* Restores the lists of members in the user's configurations, and warns if listed servers have no data. With
 * reconfigEnabled=true, the servers move these lists to dynamic files, and write each `add` and `remove` there. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/change.h"
#include "conf/dynamic.h"
#include "launcher/cluster/setup/clean/clean_private.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/system/text.h"
#include "os/files/text.h"
#include "store/server_files.h"
#include "wire/proto.h"

/* Returns the line of a server in its own file, or NULL if the server is not part of the user's ensemble. A removed
 * server keeps the last list that contained it. A file that no server has used can be a spare one for `add`. */
static const struct membership_server *own_line(const struct site *s, int id)
{
    if (!site_is_users(s, id) || s->own[id].problem) return NULL;
    bool is_listed = membership_find(&s->list, id) || membership_find(&s->lists[site_first_users(s)], id);
    bool is_member = is_listed || s->lists[id].version != 0;
    return is_member ? membership_find(&s->lists[id], id) : NULL;
}

static void put_server(struct bytes *b, const struct membership_server *line)
{
    /* The line of the version follows that of the server. */
    struct membership_server copy = *line;
    char *text = membership_text(&(struct membership){.servers = &copy, .n_servers = 1});
    bytes_printf(b, "%.*s\n", (int)strcspn(text, "\n"), text);
    free(text);
}

/* Appends the lines group.N and weight.N if the servers have groups. */
static void put_groups(struct bytes *b, const struct site *s)
{
    bool is_listed[SERVER_IDS] = {false};
    for (int first = 0; first < SERVER_IDS; first++) {
        if (!own_line(s, first) || own_line(s, first)->group < 0) continue;
        int64_t group = s->own[first].group;
        bytes_printf(b, "weight.%d=%" PRId64 "\n", first, s->own[first].weight);
        if (is_listed[first]) continue;

        bytes_printf(b, "group.%" PRId64 "=%d", group, first);
        for (int id = first + 1; id < SERVER_IDS; id++) {
            if (!own_line(s, id) || own_line(s, id)->group < 0 || s->own[id].group != group) continue;
            bytes_printf(b, ":%d", id);
            is_listed[id] = true;
        }
        bytes_u8(b, '\n');
    }
}

/* Returns the list of the user's servers, which the caller frees. */
static char *users_list(const struct site *s)
{
    struct bytes b = {0};
    for (int id = 0; id < SERVER_IDS; id++)
        if (own_line(s, id)) put_server(&b, own_line(s, id));
    put_groups(&b, s);
    return bytes_text(&b);
}

/* Returns the version for the restored list. A server adopts each change in its log that has a higher version. Without
 * data, the list must be older than the first change of the next ensemble. */
static int64_t restored_version(const struct cluster *c, const struct site *s)
{
    int64_t version = zxid_make(1, 0);
    for (int id = 0; id < SERVER_IDS; id++) {
        if (!own_line(s, id)) continue;
        char *data = cluster_path(c, s->own[id].data_dir), *log = cluster_path(c, s->own[id].log_dir);
        bool has_log = server_files_exist(log, FILES_DATA | FILES_APACHE);
        if (has_log && s->list.version > version) version = s->list.version;

        const int64_t last = has_log ? disk_summarize((struct disk_place){data, log, DISK_ANY_FORMAT}).extent.last : 0;
        if (last > version) version = last;
        free(data);
        free(log);
    }
    return version;
}

/* Keeps the original of a file that no server has rewritten, as a server would. */
static bool back_up(const char *path, struct failure *f)
{
    struct bytes text;
    char *backup = xasprintf("%s.bak", path);
    bool ok = text_read(&text, path, "zoo.cfg", &f->text) == 0;
    if (ok) ok = text_replace(backup, bytes_slice(&text), path, &f->text) == 0;
    text_free(&text);
    free(backup);
    return ok;
}

static bool restore_list(const struct member *m, const char *members, int64_t version, struct failure *f)
{
    const char *path = m->cfg;
    struct conf conf;
    struct bytes list = {0};
    bool ok = start_place_read(&m->place, &conf, path, &f->text) == 0;
    if (ok) ok = conf_take_id(&conf, m->id, &f->text) == 0;
    if (ok) conf_put_list(&conf, slice_str(members), false, &list);

    /* The list is empty if the servers' lines do not fit together, and the present one is better than none. */
    char *proposed = xasprintf("%s" CONF_NEXT, path);
    if (list.len && !*conf.dynamic_file) ok = back_up(path, f);
    if (list.len && ok) ok = write_dynamic_list(&conf, &list, version, f);
    if (list.len && ok) ok = text_remove(proposed, &f->text) == 0;

    free(proposed);
    bytes_free(&list);
    conf_free(&conf);
    return ok;
}

static bool has_changed_members(const struct cluster *c)
{
    struct topology t;
    topology_load(&t, c->dir);
    bool has = t.n_members > 0;
    topology_free(&t);
    return has;
}

bool restore_lists(const struct cluster *c, json_t *notes, struct failure *f)
{
    if (!has_changed_members(c)) return true;

    struct site *s = xmalloc(sizeof *s);
    site_read(s, c, c->dir);
    char *members = users_list(s);
    int64_t version = restored_version(c, s);

    bool ok = true, has_rewritten = false;
    for (int id = 0; id < SERVER_IDS && ok; id++) {
        if (!own_line(s, id)) continue;

        /* After changes in copies of the files, the server would take the changed list from its log. */
        bool has_changes_in_log = s->own[id].reconfigures && version > zxid_make(1, 0);
        if (s->lists[id].version == 0 && !has_changes_in_log) continue;

        ok = restore_list(&s->own[id], members, version, f);
        has_rewritten = true;
    }
    if (ok && has_rewritten)
        json_array_append_new(notes, json_string("the dynamic files of your configurations list your own servers "
                                                 "again, without the changes of `add` and `remove`"));

    free(members);
    site_free(s);
    free(s);
    return ok;
}

/* --- servers without data --- */

static bool has_data(const struct cluster *c, const struct member *m)
{
    char *data = cluster_path(c, m->data_dir), *log = cluster_path(c, m->log_dir);
    const unsigned kinds = FILES_DATA | FILES_APACHE;
    bool has = server_files_exist(data, kinds) || server_files_exist(log, kinds);
    free(data);
    free(log);
    return has;
}

char *empty_servers_warning(const struct cluster *c)
{
    struct site *s = xmalloc(sizeof *s);
    site_read(s, c, c->dir);

    int empty[SERVER_IDS], filled[SERVER_IDS];
    size_t n_empty = 0, n_filled = 0;
    for (int id = 0; id < SERVER_IDS; id++) {
        if (!own_line(s, id)) continue;
        if (has_data(c, &s->own[id]))
            filled[n_filled++] = id;
        else
            empty[n_empty++] = id;
    }
    site_free(s);
    free(s);
    if (!n_empty || !n_filled) return NULL;

    struct bytes b = {0};
    bytes_printf(&b, "warning: your configurations list ");
    put_server_names(&b, empty, n_empty);
    bytes_printf(&b, ", which %s no data. Only ", n_empty == 1 ? "has" : "have");
    put_server_names(&b, filled, n_filled);
    bytes_printf(&b,
                 " %s data. If you start the servers by hand, a quorum of empty servers can replace these data. Start "
                 "your configurations with `up`, which gives the data precedence",
                 n_filled == 1 ? "has" : "have");
    return bytes_text(&b);
}
