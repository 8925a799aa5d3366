/* Checks, stores and loads a topology. */
#include "launcher/cluster/topology.h"

#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/release.h"
#include "launcher/cluster/topology_options.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/limits.h"
#include "launcher/system/text.h"
#include "os/files/text.h"

/* --- groups and weights --- */

bool topology_has_groups(const struct topology *t)
{
    return t->groups.n > 0 || t->weights.n > 0;
}

void topology_vote(const struct topology *t, int id, int64_t *group, int64_t *weight)
{
    *group = topology_has_groups(t) ? vote_list_get(&t->groups, id) : 0;
    *weight = vote_list_get(&t->weights, id);
}

static bool is_voter(const struct topology *t, size_t voters, long id)
{
    for (size_t i = 0; i < t->n_members; i++)
        if (t->members[i].id == id) return !t->members[i].observer;
    return t->n_members == 0 && id >= 1 && id <= (long)voters;
}

/* Returns false with *why if the list of this option contains a server that is not a voter. */
static bool lists_only_voters(const struct topology *t, size_t voters, const struct vote_list *list, const char *option,
                              char **why)
{
    for (size_t i = 0; i < list->n; i++) {
        long id = list->items[i].id;
        if (is_voter(t, voters, id)) continue;
        *why = t->n_members
                   ? xasprintf(
                         "%s contains zoo%ld, which is not a voter; to number the servers from 1 again, add --defaults",
                         option, id)
                   : xasprintf("%s contains zoo%ld, but there are only %zu voters", option, id, voters);
        return false;
    }
    return true;
}

/* Returns false with *why unless the voter is in exactly one group. */
static bool has_one_group(const struct vote_list *groups, int id, char **why)
{
    size_t n = 0;
    for (size_t i = 0; i < groups->n; i++) n += groups->items[i].id == id;
    if (n == 0) *why = xasprintf("--groups does not contain zoo%d; each voter needs a group", id);
    if (n > 1) *why = xasprintf("--groups contains zoo%d twice; a server can be in only one group", id);
    return n == 1;
}

bool topology_fits(const struct topology *t, size_t voters, char **why)
{
    if (t->port_step && !t->first_port) {
        *why = xstrdup("--port-step needs --port");
        return false;
    }
    if (!lists_only_voters(t, voters, &t->groups, "--groups", why)) return false;

    long total = 0;
    for (int id = 0; id < SERVER_IDS; id++) {
        if (!is_voter(t, voters, id)) continue;
        if (t->groups.n && !has_one_group(&t->groups, id, why)) return false;
        total += vote_list_get(&t->weights, id);
    }

    if (!lists_only_voters(t, voters, &t->weights, "--weights", why)) return false;
    if (total == 0)
        *why = xstrdup("--weights gives all voters a weight of 0; at least one voter needs a higher weight");
    return total > 0;
}

void topology_adapt(struct topology *t, size_t voters)
{
    char *why = NULL;
    if (voters == 1) t->observers = 0;
    if (topology_fits(t, voters, &why)) return;

    free(why);
    vote_list_free(&t->groups);
    vote_list_free(&t->weights);
}

/* --- the settings of a cluster --- */

const char *tls_mode_name(enum tls_mode mode)
{
    static const char *const names[] = {
        [TLS_MODE_NONE] = NULL, [TLS_MODE_OPTIONAL] = "optional", [TLS_MODE_REQUIRED] = "required"};
    return names[mode];
}

void topology_set(struct topology *t, const char *key, const char *value, enum setting_origin origin)
{
    setting_map_set(&t->settings, key, value, origin, "given to `up`");
    t->said = true;
}

void topology_set_number(struct topology *t, const char *key, int value, enum setting_origin origin)
{
    char *text = xasprintf("%d", value);
    topology_set(t, key, text, origin);
    free(text);
}

void topology_drop_requirements(struct topology *t)
{
    topology_set(t, "forceSync", "no", ORIGIN_IMPLIED);
}

/* A server of Apache ZooKeeper waits for 200 ms after a quorum has agreed, and for 100 ms if the leader refuses the
 * first connection. An observer waits for up to 200 ms, elects the former leader in 200 ms, tries to connect to it for
 * 400 ms, and waits again for up to 200 ms. The rest of the time is the work of the JVM, measured on an idle machine
 * (tests/e2e/faults/test_next_leader.py compares both). */
void topology_slow_elections(struct topology *t)
{
    enum { ELECTION_MS = 480, JOIN_MS = 300, START_MS = 1100, OBSERVER_MS = 850 };
    topology_set_number(t, "electionWait", ELECTION_MS, ORIGIN_IMPLIED);
    topology_set_number(t, "joinWait", JOIN_MS, ORIGIN_IMPLIED);
    topology_set_number(t, "observerWait", OBSERVER_MS, ORIGIN_IMPLIED);
    topology_set_number(t, "startWait", START_MS, ORIGIN_IMPLIED);
}

void topology_restrict_words(struct topology *t)
{
    topology_set(t, "4lw.commands.whitelist", "srvr," SESSION_WORDS, ORIGIN_IMPLIED);
}

void topology_reconfigure(struct topology *t)
{
    topology_set(t, "reconfigEnabled", "true", ORIGIN_IMPLIED);
}

bool topology_reconfigures(const struct topology *t)
{
    const struct setting *s = setting_map_find(&t->settings, "reconfigEnabled");
    return s && strcasecmp(s->value, "true") == 0;
}

void topology_put_doubts(struct bytes *b, const struct topology *t)
{
    if (!t->settings.n) return;

    struct conf conf;
    struct bytes lines = {0};
    setting_map_put(&lines, &t->settings);
    conf_parse(&conf, "set", (const char *)lines.data, lines.len, NULL);
    text_free(&lines);

    for (size_t i = 0; i < conf.n_warnings; i++) {
        const char *text = conf.warnings[i];
        unsigned line;
        int used = 0;
        if (sscanf(text, "set:%u: %n", &line, &used) == 1 && used) bytes_printf(b, "%s\n", text + used);
    }
    conf_free(&conf);
}

bool topology_sets(const struct topology *t, const char *key)
{
    return setting_map_find(&t->settings, key) != NULL;
}

/* --- run/topology.json --- */

/* Returns a copy of a text in an object, or NULL. */
static char *copy_field(const json_t *object, const char *key)
{
    const char *text = json_string_value(json_object_get(object, key));
    return text ? xstrdup(text) : NULL;
}

/* An element of `members` in the stored topology. */
struct topology_note_member {
    int64_t id;
    bool observer;
    const char *engine;
    int64_t group, weight;
    bool standalone;
    bool generated; /* it runs with a generated configuration, although the user has written one */
    const char *set, *apache_home;
};

static void load_members(struct topology *t, const json_t *members)
{
    size_t i;
    json_t *m;
    t->members = xcalloc(json_array_size(members) + 1, sizeof *t->members);
    json_array_foreach(members, i, m)
    {
        json_int_t id = FIELD_SERVER(m, topology_note_member, id);
        const char *engine = json_string_value(json_object_get(m, "engine"));
        if (id < 0 || id > SERVER_ID_MOST || t->n_members == MEMBERS_MOST) continue;
        t->members[t->n_members++] = (struct member){.id = (int)id,
                                                     .observer = json_is_true(json_object_get(m, "observer")),
                                                     .standalone = json_is_true(json_object_get(m, "standalone")),
                                                     .ours = FIELD(m, topology_note_member, generated),
                                                     .home = copy_field(m, "apache_home"),
                                                     .engine = engine_named(engine ? engine : ""),
                                                     .group = json_integer_value(json_object_get(m, "group")),
                                                     .weight = json_integer_value(json_object_get(m, "weight"))};
        setting_map_parse(&t->members[t->n_members - 1].changes, slice_str(FIELD(m, topology_note_member, set)),
                          ORIGIN_RESTART, NULL);
    }
}

static json_t *members_json(const struct topology *t)
{
    json_t *all = json_array();
    for (size_t i = 0; i < t->n_members; i++) {
        const struct member *m = &t->members[i];
        json_array_append_new(all, OBJECT(topology_note_member, (id, m->id), (observer, m->observer),
                                          (engine, engine_name(m->engine)), (group, m->group), (weight, m->weight)));
        json_t *row = json_array_get(all, i);
        if (m->standalone) FIELD_SET(row, topology_note_member, standalone, true);
        if (m->ours) FIELD_SET(row, topology_note_member, generated, true);
        if (m->home) FIELD_SET(row, topology_note_member, apache_home, m->home);

        struct bytes lines = {0};
        setting_map_put(&lines, &m->changes);
        if (lines.len) FIELD_SET(row, topology_note_member, set, bytes_text(&lines));
        bytes_free(&lines);
    }
    return all;
}

void topology_load(struct topology *t, const char *dir)
{
    char *path = xasprintf("%s/" TOPOLOGY_NOTE, dir);
    json_t *note = json_load_file(path, 0, NULL);
    *t = (struct topology){0};
    bool good = topology_options_load(t, note);
    const char *release = json_string_value(json_object_get(note, "apache_release"));
    if (good && release && release_named(release)) t->release = xstrdup(release);
    json_int_t apaches = json_integer_value(json_object_get(note, "apaches"));
    if (good && apaches >= ENGINE_ALL && apaches <= MEMBERS_MOST) t->apaches = (int)apaches;
    if (good) load_members(t, json_object_get(note, "members"));
    t->is_twin = good && json_is_true(json_object_get(note, "twin"));
    t->has_twin_members = good && json_is_true(json_object_get(note, "twin_members"));
    t->client_port_ids = good ? (uint64_t)json_integer_value(json_object_get(note, "client_port_ids")) : 0;
    t->has_leaving = json_is_integer(json_object_get(note, "leaving"));
    t->leaving = (int)json_integer_value(json_object_get(note, "leaving"));
    t->leaving_keeps_data = json_is_true(json_object_get(note, "leaving_keeps_data"));
    json_decref(note);
    free(path);
}

/* The fields of the stored topology beside those of topology_options_json(). */
struct topology_note {
    int64_t apaches;
    const char *apache_release;
    json_t *members;
    bool twin, twin_members;
    int64_t client_port_ids, leaving;
    bool leaving_keeps_data;
};

bool topology_store(const struct topology *t, const char *dir, char **why)
{
    char *path = xasprintf("%s/" TOPOLOGY_NOTE, dir);
    json_t *note = topology_options_json(t);
    if (t->apaches) FIELD_SET(note, topology_note, apaches, t->apaches);
    if (t->release) FIELD_SET(note, topology_note, apache_release, t->release);
    if (t->n_members) FIELD_SET(note, topology_note, members, members_json(t));
    if (t->is_twin) FIELD_SET(note, topology_note, twin, true);
    if (t->has_twin_members) FIELD_SET(note, topology_note, twin_members, true);
    if (t->client_port_ids) FIELD_SET(note, topology_note, client_port_ids, (int64_t)t->client_port_ids);
    if (t->has_leaving) FIELD_SET(note, topology_note, leaving, t->leaving);
    if (t->has_leaving) FIELD_SET(note, topology_note, leaving_keeps_data, t->leaving_keeps_data);
    char *text = json_dumps(note, JSON_COMPACT);
    bool ok = text && file_replace(path, text, strlen(text), 0666);
    if (!ok) *why = xasprintf("cannot write %s: %s", path, strerror(errno));
    free(text);
    json_decref(note);
    free(path);
    return ok;
}

void topology_drop_members(struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++) {
        setting_map_free(&t->members[i].changes);
        free(t->members[i].home);
    }
    free(t->members);
    t->members = NULL;
    t->n_members = 0;
    t->has_twin_members = false;
}

void topology_free(struct topology *t)
{
    setting_map_free(&t->settings);
    vote_list_free(&t->groups);
    vote_list_free(&t->weights);
    free(t->listen);
    free(t->release);
    topology_drop_members(t);
    *t = (struct topology){0};
}
