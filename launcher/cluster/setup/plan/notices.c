/* Reports what the plan takes over from the previous start and from the user's files, and what it leaves out. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/system/secrets.h"
#include "os/files/text.h"

/* A twin can have dozens of settings. */
enum { OPTIONS_SHOWN = 8 };

/* --- options --- */

/* Options are the keys of a JSON object. Each value is the text that follows the option's name. */
static void add_flag(json_t *options, const char *name)
{
    json_object_set_new(options, name, json_string(""));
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
    json_t *o = topology_options_typed(t);
    bool only_ids = planned->keeps_only_ids, has_list = t->n_members && !only_ids;
    bool observers_are_listed = has_list && planned->n_members;
    if (observers_are_listed) json_object_del(o, "--observers");
    if (t->apaches) json_object_set_new(o, "--engine", json_string(" apache"));

    if (has_list)
        add_flag(o, t->has_twin_members ? "the servers of the twin" : "the changes of `add`, `remove` and `restart`");
    if (only_ids && has_restart_changes(t)) add_flag(o, "the changes of `restart`");
    if (t->is_twin && t->settings.n) add_flag(o, "the settings of the twin");
    for (size_t i = 0; i < t->settings.n && !t->is_twin; i++) add_setting(o, &t->settings.items[i]);
    return o;
}

void plan_repeat_options(struct advice *up, struct bytes *omitted, const struct topology *t)
{
    json_t *options = options_of(t, t);
    settings_each_key(name, options) {
        const char *value = settings_get(options, name);
        if (strchr(name, ' '))
            bytes_printf(omitted, "%s%s", omitted->len ? ", " : "", name);
        else if (*value == ' ')
            advice_add(up, "%s %s", name, value + 1);
        else
            advice_add(up, "%s%s", name, value);
    }
    json_decref(options);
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

/* Adds the user's line for this key, with a secret masked. */
static void add_line(json_t *lines, const json_t *settings, const char *key)
{
    const char *value = settings_get(settings, key);
    if (value && setting_is_secret(key)) value = SECRET_MASK;

    char *line = value ? setting_line(&(struct setting){.key = (char *)key, .value = (char *)value})
                       : xasprintf("the removal of %s", key);
    json_object_set_new_nocheck(lines, line, json_true());
    free(line);
}

/* Adds the settings that the user has written in the member's source, and that have another value in the plan. A file
 * of the user remains, so its keys suffice. A generated file is overwritten, so its whole lines are added. */
static void add_unused(json_t *keys, const struct cluster *c, size_t at, const struct member_facts *facts)
{
    if (json_object_size(facts->settings) == 0) return;

    struct bytes text = {0};
    conf_put(&text, c, at, facts->users_text);
    json_t *planned = settings_parse(bytes_slice(&text));
    json_t *edited = settings_edited(facts->generated, facts->settings, PART_SETTINGS);
    json_t *servers = settings_edited(facts->generated, facts->settings, PART_SERVERS);
    if (facts->generated) json_object_update(edited, servers);
    json_decref(servers);

    settings_each_key(key, edited) {
        if (settings_agree(facts->settings, planned, key)) continue;
        if (c->members[at].own)
            json_object_set_new(keys, key, json_true());
        else
            add_line(keys, facts->settings, key);
    }

    text_free(&text);
    json_decref(planned);
    json_decref(edited);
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
        add_unused(m->own ? overridden : overwritten, c, i, &p->survey.members[i]);
    }

    const char *name = p->site.name;
    char *override = xasprintf("the options override these settings in %s: ", name);
    if (!takes_users && site_is_users(&p->site, site_id(&p->site, 0))) {
        begin_clause(b, name);
        bytes_printf(b, " is not used, because it describes %zu server%s", p->site.listed, plural(p->site.listed));
    }
    if (are_rewritten)
        begin_clause(b,
                     "with reconfigEnabled=true, the servers rewrite your configurations, and keep the server.N lines "
                     "in dynamic files beside them");
    put_keys(b, override, overridden);
    put_keys(b, "your edits of generated files are overwritten (remove the first line of a file to keep them): ",
             overwritten);
    free(override);
}

static bool is_member(const struct cluster *c, int id)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].id == id && c->members[i].membership != MEMBER_GONE) return true;
    return false;
}

void plan_put_omitted(struct bytes *b, const struct site *s, const struct cluster *c)
{
    /* Another notice reports a cluster that uses none of the user's files. */
    size_t used = 0;
    while (used < c->n && (c->members[used].conf == PLAN_CONF_WRITE || c->members[used].membership != MEMBER_IN))
        used++;
    if (used == c->n) return;

    int first = c->members[used].id;
    for (int id = 0; id < SERVER_IDS; id++) {
        if (!site_is_users(s, id) || is_member(c, id)) continue;

        bytes_printf(b, "warning: %s is not started, because ", s->paths[id]);
        if (!membership_find(&s->lists[first], id))
            bytes_printf(b, "%s does not list server.%d; to start it, add that line to the lists of all servers\n",
                         s->paths[first], id);
        else
            bytes_printf(b,
                         "zoo%d is not among the members that `add` and `remove` have left; `up --defaults` starts a "
                         "stopped cluster with your own servers\n",
                         id);
    }
}

static void add_omitted(const struct plan *p, struct cluster *c)
{
    struct bytes b = {0};
    plan_put_omitted(&b, &p->site, c);
    for (struct slice rest = bytes_slice(&b), line; text_line(&rest, &line);)
        cluster_add_notice(c, xasprintf("%.*s", SLICE_ARG(line)));
    bytes_free(&b);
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

static void add_env_files(struct cluster *c, const struct survey *s)
{
    for (struct slice rest = bytes_slice(&s->env_problems), line; text_line(&rest, &line);)
        cluster_add_notice(c, xasprintf("warning: %.*s", SLICE_ARG(line)));

    struct slice files = bytes_slice(&s->env_files);
    if (files.len > 0) cluster_add_notice(c, xasprintf("the servers get the variables of %.*s", SLICE_ARG(files)));
}

/* These are no warnings, because the user may never give the files to Apache ZooKeeper. */
static void add_differences(struct cluster *c, json_t *differences)
{
    settings_each_key(text, differences)
        cluster_add_notice(c, xasprintf("note: %s: %s", settings_get(differences, text), text));
}

void plan_add_notices(const struct plan *p, struct cluster *c)
{
    json_t *previous = options_of(&p->survey.previous.topology, &c->topology);
    json_t *present = options_of(&c->topology, &c->topology);

    struct bytes b = {0};
    if (c->topology.keeps_only_ids) begin_clause(&b, "the voters are those that `add` and `remove` have left");
    size_t kept = c->topology.said ? 0 : put_options(&b, "kept from the previous `up`: ", previous, present, true);
    put_options(&b, "dropped from the previous `up`: ", previous, present, false);
    put_confs(&b, c, p);
    if (kept) bytes_printf(&b, "; `up --defaults` starts without the kept options");
    if (b.len) cluster_add_notice(c, bytes_text(&b));
    json_decref(previous);
    json_decref(present);

    /* A further file in confs/ can be a spare one for `add`, unless the user has named it. */
    if (c->files || p->site.files.n) add_omitted(p, c);
    add_working_folders(c);
    add_env_files(c, &p->survey);
    add_differences(c, p->survey.differences);
}
