/* Compares a plan with the previous start and with the files in confs/. */
#include "launcher/cluster/setup/plan_notice.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/settings.h"
#include "launcher/system/text.h"
#include "os/files/assignments.h"
#include "os/files/deployment.h"
#include "os/files/text.h"

/* A twin can have dozens of settings. */
enum { OPTIONS_SHOWN = 8 };

/* --- options --- */

/* Options are the keys of a JSON object. Each value is the text that follows the option's name. */
static void add_flag(json_t *options, const char *name)
{
    json_object_set_new(options, name, json_string(""));
}

/* Takes ownership of the value. Does nothing if it is NULL. */
static void add_option(json_t *options, const char *name, char *value)
{
    if (value) json_object_set_new(options, name, json_sprintf(" %s", value));
    free(value);
}

/* Adds the option that gives this setting. The value of --set is left out, because it can be a password. */
static void add_setting(json_t *options, const struct setting *s)
{
    static const struct {
        const char *key, *value, *option;
    } known[] = {{"forceSync", "no", "--fast"},
                 {"reconfigEnabled", "true", "--reconfig"},
                 {"4lw.commands.whitelist", "srvr," SESSION_WORDS, "--production"}};
    const char *key = setting_plain_key(s->key);
    for (size_t i = 0; i < sizeof known / sizeof *known; i++) {
        if (strcmp(key, known[i].key) != 0 || strcmp(s->value, known[i].value) != 0) continue;
        add_flag(options, known[i].option);
        return;
    }

    char *name = xasprintf("--set %s", key);
    add_flag(options, name);
    free(name);
}

static bool has_restart_changes(const struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++)
        if (t->members[i].changes.n) return true;
    return false;
}

/* Returns the options of a topology, as a new reference. If the plan keeps only the ids of the previous voters,
 * the other properties of the members are listed separately. */
static json_t *options_of(const struct topology *t, const struct topology *planned)
{
    json_t *o = json_object();
    bool only_ids = planned->keeps_only_ids, has_list = t->n_members && !only_ids;
    bool observers_are_listed = has_list && planned->n_members;
    if (t->observers && !observers_are_listed) add_option(o, "--observers", xasprintf("%ld", t->observers));
    if (t->first_port) add_option(o, "--port", xasprintf("%ld", t->first_port));
    if (t->port_base == PORTS_AUTO) add_option(o, "--ports", xstrdup("auto"));
    if (t->port_base > 0) add_option(o, "--ports", xasprintf("%ld", t->port_base));
    if (t->tick_ms) add_option(o, "--tick", xasprintf("%ldms", t->tick_ms));
    add_option(o, "--groups", vote_list_groups_text(&t->groups));
    add_option(o, "--weights", vote_list_weights_text(&t->weights));
    if (t->listen) add_option(o, "--listen", xstrdup(t->listen));
    if (t->hostnames) add_flag(o, "--hostnames");
    if (t->tls) json_object_set_new(o, "--tls", json_string(t->tls == TLS_MODE_REQUIRED ? "=required" : ""));
    if (t->imports) add_flag(o, "--import");
    if (t->sasl) add_flag(o, "--sasl");
    if (t->kerberos) add_flag(o, "--kerberos");
    if (t->apaches) add_option(o, "--engine", xstrdup("apache"));

    if (has_list) add_flag(o, "the changes of `add`, `remove` and `restart`");
    if (only_ids && has_restart_changes(t)) add_flag(o, "the changes of `restart`");
    for (size_t i = 0; i < t->settings.n; i++) add_setting(o, &t->settings.items[i]);
    return o;
}

static void begin_clause(struct bytes *b, const char *words)
{
    bytes_printf(b, "%s%s", b->len ? "; " : "", words);
}

/* Appends a clause with the previous options that are among the present ones, or with those that are not. Returns their
 * number. */
static size_t put_options(struct bytes *b, const char *words, json_t *previous, const json_t *present, bool among)
{
    size_t n = 0;
    settings_each_key(name, previous) {
        bool is_present = json_object_get(present, name) != NULL;
        if (is_present != among || n++ >= OPTIONS_SHOWN) continue;
        if (n == 1) begin_clause(b, words);
        bytes_printf(b, "%s%s%s", n > 1 ? ", " : "", name, json_string_value(json_object_get(previous, name)));
    }
    if (n > OPTIONS_SHOWN) bytes_printf(b, " and %zu more", n - OPTIONS_SHOWN);
    return n;
}

/* --- confs/ --- */

/* Adds the keys that the user has set in the member's source, and that have another value in the plan. generated: the
 * settings that the launcher has written into that file, or NULL. */
static void add_unused(json_t *keys, const struct cluster *c, size_t at, json_t *generated)
{
    json_t *file = settings_read(&c->members[at]);
    json_t *edited = json_object_size(file) ? settings_edited(generated, file, PART_SETTINGS) : NULL;

    struct bytes text = {0};
    char *why = NULL;
    if (json_object_size(edited) && conf_put(&text, c, at, &why)) {
        json_t *planned = settings_parse(bytes_slice(&text));
        settings_each_key(key, edited)
            if (!settings_agree(file, planned, key)) json_object_set_new(keys, key, json_true());
        json_decref(planned);
    }

    text_free(&text);
    json_decref(edited);
    json_decref(file);
    free(why);
}

/* Frees the keys. */
static void put_keys(struct bytes *b, const char *words, json_t *keys)
{
    if (json_object_size(keys)) begin_clause(b, words);
    settings_put_keys(b, keys);
    json_decref(keys);
}

static void put_confs(struct bytes *b, const struct cluster *c, const struct plan *p)
{
    json_t *overridden = json_object(), *overwritten = json_object();
    bool takes_users = false, are_rewritten = false;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        takes_users |= m->conf != PLAN_CONF_WRITE;
        are_rewritten |= plan_lets_rewrite(m);
        json_t *generated = start_record_settings(c, m) ? start_record_of(c, m->id)->generated : NULL;
        if (m->conf == PLAN_CONF_COPY) add_unused(overridden, c, i, NULL);
        if (m->conf == PLAN_CONF_WRITE && generated) add_unused(overwritten, c, i, generated);
    }

    char *name = cluster_confs_name(c), *override = xasprintf("the options override these settings in %s: ", name);
    if (!takes_users && site_is_users(p->site, site_id(p->site, 0))) {
        begin_clause(b, name);
        bytes_printf(b, " is not used, because it describes %zu server%s", p->site->listed, plural(p->site->listed));
    }
    if (are_rewritten)
        begin_clause(b,
                     "with reconfigEnabled=true, the servers rewrite your configurations, and keep the server.N lines "
                     "in dynamic files beside them");
    put_keys(b, override, overridden);
    put_keys(b, "your edits of generated files are overwritten (remove the first line of a file to keep them): ",
             overwritten);
    free(override);
    free(name);
}

/* --- working folders and variables --- */

static void add_working_folders(struct cluster *c)
{
    struct bytes b = {0};
    for (const struct member *m = c->members; m < c->members + c->n; m++)
        if (m->place.folder)
            bytes_printf(&b, "%szoo%d in %s", b.len ? ", " : "the relative paths show where the servers run: ", m->id,
                         m->place.folder);
    if (b.len) cluster_add_notice(c, bytes_text(&b));
}

static bool has_new_env_folder(const struct cluster *c, const struct member *m)
{
    for (const struct member *other = c->members; other < m; other++)
        if (strcmp(other->place.env_folder, m->place.env_folder) == 0) return false;
    return true;
}

/* Names the files with variables, and each line of them that has no effect. */
static void add_env_files(struct cluster *c)
{
    struct bytes files = {0};
    for (const struct member *m = c->members; m < c->members + c->n; m++) {
        if (!has_new_env_folder(c, m)) continue;

        for (const char *const *name = assignments_files; *name; name++) {
            char *path = start_place_env_file(&m->place, *name);
            if (path) bytes_printf(&files, "%s%s", files.len ? ", " : "the servers get the variables of ", path);
            free(path);
        }

        struct deployment_env env;
        start_place_variables(&m->place, &env);
        for (struct slice rest = bytes_slice(&env.problems), line; text_line(&rest, &line);)
            cluster_add_notice(c, xasprintf("warning: %.*s", SLICE_ARG(line)));
        deployment_env_free(&env);
    }
    if (files.len) cluster_add_notice(c, bytes_text(&files));
}

void plan_add_notice(struct cluster *c, const struct plan *p)
{
    struct topology former;
    topology_load(&former, ".");
    json_t *previous = options_of(&former, &c->topology), *present = options_of(&c->topology, &c->topology);

    struct bytes b = {0};
    if (c->topology.keeps_only_ids) begin_clause(&b, "the voters are those that `add` and `remove` have left");
    size_t kept = c->topology.said ? 0 : put_options(&b, "kept from the previous `up`: ", previous, present, true);
    put_options(&b, "dropped from the previous `up`: ", previous, present, false);
    put_confs(&b, c, p);
    if (kept) bytes_printf(&b, "; `up --defaults` starts without the kept options");
    if (b.len) cluster_add_notice(c, bytes_text(&b));

    add_working_folders(c);
    add_env_files(c);

    topology_free(&former);
    json_decref(previous);
    json_decref(present);
}
