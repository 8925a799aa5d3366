/* Compares the files of a member with its record, and describes the differences. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/client_port.h"
#include "launcher/cluster/changes/restart.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "wire/properties.h"

/* --- settings --- */

/* Returns true if a start gives the server the source's value of this key. effective: the settings that it gets. */
static bool is_applied(const struct cluster *c, const struct member *m, const json_t *now, const json_t *effective,
                       const char *key)
{
    if (client_port_key(CLIENT_PLAIN, key) && !member_follows_port(c, m)) return false;

    /* Apache ZooKeeper writes its list of members into the file that would have to be replaced. */
    if (m->run_cfg && c->reconfigures) return false;
    return settings_agree(now, effective, key);
}

/* Returns the settings of the member's next start, as a new reference. */
static json_t *effective_settings(const struct cluster *c, const struct member *m, json_t *now)
{
    if (!m->own) return json_incref(now);

    struct bytes text = {0};
    char *users_text = conf_text(m->own);
    conf_put(&text, c, (size_t)(m - c->members), users_text);
    json_t *settings = settings_parse(bytes_slice(&text));
    text_free(&text);
    free(users_text);

    /* A restart takes the port from the source before it writes the copy. */
    json_object_set(settings, "clientPort", json_object_get(now, "clientPort"));
    if (!c->topology.listen) json_object_set(settings, "clientPortAddress", json_object_get(now, "clientPortAddress"));
    return settings;
}

/* Reports the edited keys that a restart does not apply, and removes them from `edited`. */
static void put_ignored(struct bytes *b, const struct cluster *c, const struct member *m, json_t *now, json_t *edited)
{
    if (json_object_size(edited) == 0) return;

    json_t *effective = effective_settings(c, m, now), *ignored = json_object();
    settings_each_key(key, edited)
        if (!is_applied(c, m, now, effective, key)) json_object_set_new(ignored, key, json_true());
    settings_each_key(key, ignored) json_object_del(edited, key);

    if (json_object_size(ignored) > 0) {
        bytes_printf(b, "warning: zoo%d does not take ", m->id);
        settings_put_keys(b, ignored);
        bytes_printf(b, " from %s, because an option overrides the value or it cannot change while the cluster runs; ",
                     member_source(m));
        struct advice again = advice_new(c->call, "down");
        advice_then(&again, c->call, "up --defaults");
        advice_put_line(b, "to apply it", again);
    }
    json_decref(effective);
    json_decref(ignored);
}

/* Reports an edited list of servers in a running cluster. keeps: the server runs with the previous list. */
static void put_list(struct bytes *b, const struct cluster *c, const struct member *m, json_t *edited, bool keeps)
{
    if (json_object_size(edited) == 0) return;

    bytes_printf(b, "warning: the list of servers in %s has changed (", member_source(m));
    settings_put_keys(b, edited);
    bytes_printf(b, "), but %s the previous list; ", keeps ? "the server keeps" : "`status` and `why` use");
    struct advice again = advice_new(c->call, "down");
    advice_then(&again, c->call, "up");
    advice_put_line(b, "to apply it", again);

    /* Different lists are no error here, because a rolling change edits one file after the other. */
    struct site site;
    site_read(&site, c, ".");
    struct failure f = failure_new();
    if (!plan_check_ensemble(&site, site.listed, &f)) bytes_printf(b, "warning: %s\n", f.text);
    failure_clear(&f);
    site_free(&site);
}

/* --- folders --- */

static bool has_data(const char *data_dir, const char *log_dir)
{
    return store_has_own(data_dir, log_dir) || store_has_apache(data_dir, log_dir);
}

static void put_former_owner(struct bytes *b, const struct cluster *c, const struct member *m)
{
    for (int id = 0; id < SERVER_IDS; id++) {
        const char *folder = start_record_of(c, id)->data_dir;
        if (id != m->id && folder && member_same_folder(m, folder, m->data_dir))
            bytes_printf(b, "warning: the dataDir of zoo%d, %s, was last used by zoo%d\n", m->id, m->data_dir, id);
    }
}

static void put_folders(struct bytes *b, const struct cluster *c, const struct member *m)
{
    const struct start_record *r = start_record_of(c, m->id);
    if (!r->data_dir || !r->log_dir) return;

    bool same_data = member_same_folder(m, r->data_dir, m->data_dir);
    bool same_log = member_same_folder(m, r->log_dir, m->log_dir);
    /* The plan reports the folders that --import has copied. */
    bool is_imported = c->topology.imports && m->own && !store_has_own(r->data_dir, r->log_dir);
    if (!same_data && is_imported) return;

    if (!same_data && has_data(r->data_dir, r->data_dir))
        bytes_printf(b, "warning: zoo%d does not use its data in %s, because its dataDir is now %s\n", m->id,
                     r->data_dir, m->data_dir);
    else if (!same_log && has_data(r->log_dir, r->log_dir))
        bytes_printf(b, "warning: zoo%d does not use a transaction log in %s, because its dataLogDir is now %s\n",
                     m->id, r->log_dir, m->log_dir);
    else if (!has_data(m->data_dir, m->log_dir))
        bytes_printf(b, "zoo%d starts empty, because the data of its last start are not in %s\n", m->id, m->log_dir);

    if (!same_data) put_former_owner(b, c, m);
}

/* --- warnings of the server --- */

/* Reads the entries of a file with their line numbers. Call properties_free() afterwards. */
static struct properties read_entries(const char *path)
{
    struct properties entries = {0};
    char *text = conf_text(path);
    properties_parse(&entries, text, strlen(text));
    free(text);
    return entries;
}

/* Returns the problem of a setting with its origin, which the caller frees. Returns NULL if the origin is m->cfg. */
static char *with_origin(const struct cluster *c, const struct member *m, const char *key, const char *problem)
{
    if (setting_map_find(&m->changes, key) || topology_sets(&c->topology, key)) return xasprintf("--set %s", problem);
    if (!m->own) return NULL;

    struct properties own = read_entries(m->own);
    const struct property *entry = properties_find(&own, key);
    char *text = entry ? xasprintf("%s:%d: %s", m->own, entry->line, problem) : NULL;
    properties_free(&own);
    return text;
}

/* --- public functions --- */

void start_report_changes(struct bytes *b, const struct cluster *c, const struct member *m, json_t *now,
                          bool is_planned)
{
    json_t *before = start_record_settings(c, m);
    if (before && json_object_size(now) > 0) {
        json_t *edited = settings_edited(before, now, PART_SETTINGS),
               *list = settings_edited(before, now, PART_SERVERS);
        if (is_planned) {
            json_object_update(edited, list);
        } else {
            put_ignored(b, c, m, now, edited);
            put_list(b, c, m, list, m->own != NULL);
        }

        if (json_object_size(edited) > 0) {
            bytes_printf(b, "%s has changed since the last start: ", member_source(m));
            settings_put_edits(b, edited, before, now);
            bytes_u8(b, '\n');
        }
        json_decref(edited);
        json_decref(list);
    }

    put_folders(b, c, m);
}

void start_report_pending(struct bytes *b, const struct cluster *c, const struct member *m)
{
    /* After `up` with another number of servers, no edit of the user's files has an effect. */
    if (conf_is_in_copies(member_source(m)) && m->id == cluster_id_at(c, 0) && cluster_has_users_conf(c, m->id)) {
        char *name = cluster_confs_name(c);
        bytes_printf(b, "%s is not used; the servers run with the files in " COPIED_CONFS "/\n", name);
        free(name);
    }

    if (m == cluster_first(c)) {
        struct site site;
        site_read(&site, c, ".");
        if (c->files || site.files.n) plan_put_omitted(b, &site, c);
        site_free(&site);
    }

    /* A restart writes a deleted file again if the launcher has generated it. */
    json_t *before = start_record_settings(c, m);
    if (!before || (m->conf == PLAN_CONF_WRITE && access(m->cfg, F_OK) != 0)) return;

    struct failure f = failure_new();
    if (!member_check_files(c, m, &f)) {
        char *problem = failure_take_message(&f);
        bytes_printf(b, "warning: zoo%d still runs, but could not restart with its changed files: %s\n", m->id,
                     problem);
        free(problem);
        return;
    }

    json_t *now = settings_read(m);
    json_t *edited = settings_edited(before, now, PART_SETTINGS), *list = settings_edited(before, now, PART_SERVERS);
    put_ignored(b, c, m, now, edited);
    put_list(b, c, m, list, true);
    if (json_object_size(edited) > 0) {
        bytes_printf(b, "warning: zoo%d runs without the edits in %s: ", m->id, member_source(m));
        settings_put_edits(b, edited, before, now);
        advice_put_line(b, "; to apply them", advice_new(c->call, "restart zoo%d", m->id));
    }
    json_decref(edited);
    json_decref(list);
    json_decref(now);
}

char *start_report_warning(const struct cluster *c, const struct member *m, const char *warning)
{
    /* A warning about a setting has the form "PATH:LINE: PROBLEM". */
    const char *place = strstr(warning, m->cfg), *after = place ? place + strlen(m->cfg) : "";
    char *rest = NULL;
    long line = *after == ':' ? strtol(after + 1, &rest, 10) : 0;
    if (line <= 0 || strncmp(rest, ": ", 2) != 0) return xasprintf("zoo%d: %s", m->id, warning);

    char *text = NULL;
    struct properties entries = read_entries(m->cfg);
    for (size_t i = 0; i < entries.count && !text; i++)
        if (entries.items[i].line == line) text = with_origin(c, m, entries.items[i].key, rest + 2);
    properties_free(&entries);
    return text ? text : xstrdup(place);
}
