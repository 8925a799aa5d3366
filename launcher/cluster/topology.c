/* Parses, stores and loads the topology options. */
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
#include "launcher/cluster/setup/release.h"
#include "launcher/system/exits.h"
#include "launcher/system/limits.h"
#include "launcher/system/text.h"
#include "launcher/terminal/fields.h"
#include "os/files/text.h"
#include "os/names/names.h"

#define PORT_AND_PORTS "--port and --ports both choose the client ports; give one of them"

enum { OBSERVERS_MOST = 60, PORT_BASE_MOST = 65000, TICK_MOST_MS = 60000 };

/* --- groups and weights --- */

enum { WEIGHT_MOST = 1000000 };

/* Parses a number up to `most` and the following separator, which must be one of these; '\0' at the end of the text.
 * Returns false if there is no such number. */
static bool take_number(const char **p, const char *separators, long most, long *n, char *separator)
{
    char word[12];
    size_t len = strspn(*p, "0123456789");
    if (len == 0 || len >= sizeof word || ((*p)[len] && !strchr(separators, (*p)[len]))) return false;
    memcpy(word, *p, len);
    word[len] = '\0';
    *separator = (*p)[len];
    *p += len + (*separator != '\0');
    return parse_number(word, 0, most, n);
}

/* Parses the next server of "1:2:3,4:5" and its group, from 1. Before the first call, *group must be 1. */
static bool next_grouped(const char **p, long *id, long *group, char *separator)
{
    if (*separator == ',') ++*group;
    return take_number(p, ":,", 64, id, separator);
}

static bool is_groups(const char *text)
{
    long id, group = 1;
    char separator = ':';
    while (separator != '\0')
        if (!next_grouped(&text, &id, &group, &separator) || id == 0) return false;
    return true;
}

/* Parses the next element of "3,1,5=2": the weight of a server, which is identified by its position or by an id. */
static bool next_weight(const char **p, long *place, long *id, long *weight, char *separator)
{
    if (!take_number(p, ",=", WEIGHT_MOST, weight, separator)) return false;
    *id = ++*place;
    if (*separator != '=') return true;
    *id = *weight;
    return take_number(p, ",", WEIGHT_MOST, weight, separator) && *id > 0;
}

static bool is_weights(const char *text)
{
    long place = 0, id, weight;
    char separator = ',';
    while (separator != '\0')
        if (!next_weight(&text, &place, &id, &weight, &separator)) return false;
    return true;
}

void topology_vote(const struct topology *t, int id, int64_t *group, int64_t *weight)
{
    long place = 0, its = 1, whose, what;
    *group = t->groups || t->weights ? 1 : 0;
    *weight = 1;
    const char *p = t->groups;
    for (char separator = ':'; p && separator != '\0' && next_grouped(&p, &whose, &its, &separator);)
        if (whose == id) *group = its;
    p = t->weights;
    for (char separator = ','; p && separator != '\0' && next_weight(&p, &place, &whose, &what, &separator);)
        if (whose == id) *weight = what;
}

bool topology_fits(const struct topology *t, size_t voters, char **why)
{
    if (t->port_step && !t->first_port) {
        *why = xstrdup("--port-step needs --port");
        return false;
    }

    bool grouped[65] = {false};
    long id, group = 1, place = 0, weight;
    int64_t all = 0;
    const char *p = t->groups;
    for (char separator = ':'; p && separator != '\0' && next_grouped(&p, &id, &group, &separator);) {
        if (id <= (long)voters && !grouped[id]) {
            grouped[id] = true;
            continue;
        }
        *why = id > (long)voters ? xasprintf("--groups contains zoo%ld, but there are only %zu voters", id, voters)
                                 : xasprintf("--groups contains zoo%ld twice; a server can be in only one group", id);
        return false;
    }
    for (size_t i = 1; t->groups && i <= voters; i++) {
        if (grouped[i]) continue;
        *why = xasprintf("--groups does not contain zoo%zu; each voter needs a group", i);
        return false;
    }
    p = t->weights;
    for (char separator = ','; p && separator != '\0' && next_weight(&p, &place, &id, &weight, &separator);) {
        if (id <= (long)voters) continue;
        *why = xasprintf("--weights contains zoo%ld, but there are only %zu voters", id, voters);
        return false;
    }
    for (size_t i = 1; i <= voters; i++) {
        int64_t its, what;
        topology_vote(t, (int)i, &its, &what);
        all += what;
    }
    if (all == 0) *why = xstrdup("--weights gives all voters a weight of 0; at least one voter needs a higher weight");
    return all > 0;
}

void topology_adapt(struct topology *t, size_t voters)
{
    char *why = NULL;
    if (voters == 1) t->observers = 0;
    if (topology_fits(t, voters, &why)) return;

    free(why);
    free(t->groups);
    free(t->weights);
    t->groups = t->weights = NULL;
}

/* --- the settings of a cluster --- */

/* value: that of the option, or NULL. */
static bool take_tls(struct topology *t, const char *value)
{
    for (enum tls_mode m = TLS_MODE_OPTIONAL; m <= TLS_MODE_REQUIRED; m++) {
        if (value && strcmp(value, tls_mode_name(m)) != 0) continue;
        t->tls = m;
        return true;
    }
    return false;
}

static bool is_address(const char *text)
{
    struct addresses at;
    return *text && !strpbrk(text, " \t\r\n=#") && names_listen(&at, text, 0) == 0;
}

/* Returns true if the launcher itself sets this key, so the user cannot. */
static bool is_launchers(const char *key, size_t len)
{
    static const char *const keys[] = {"dataDir", "dataLogDir", "clientPort", "clientPortAddress"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (strlen(keys[i]) == len && strncmp(keys[i], key, len) == 0) return true;
    return strncmp(key, "server.", 7) == 0 || strncmp(key, "group.", 6) == 0 || strncmp(key, "weight.", 7) == 0;
}

char *topology_line_problem(const char *line)
{
    const char *equals = strchr(line, '=');
    if (!equals || equals == line || strpbrk(line, "\n\r") || *line == '#' || *line == '!')
        return xasprintf("--set takes KEY=VALUE, not '%s'", line);
    if (!is_launchers(line, (size_t)(equals - line))) return NULL;
    return xasprintf("--set cannot change %.*s, because pseudo-cluster manages this key; use the matching option "
                     "instead: --port, --listen, -C, --name, --observers, --groups or --weights",
                     (int)(equals - line), line);
}

static bool add_line(struct topology *t, const char *line, char **why)
{
    if ((*why = topology_line_problem(line))) return false;
    bytes_printf(&t->sets, "%s\n", line);
    return true;
}

char *topology_take(const struct option_row *row, const char *value)
{
    struct topology *t = row->to;
    char *why = NULL;
    int64_t us;
    switch (row->code) {
    case 'o':
        if (parse_number(value, 0, OBSERVERS_MOST, &t->observers)) break;
        return xasprintf("--observers takes a number up to %d, not '%s'", OBSERVERS_MOST, value);
    case 'T':
        if (parse_duration(value, US_PER_MS, &us) && us >= 1000 && us <= (int64_t)TICK_MOST_MS * 1000) {
            t->tick_ms = (long)(us / 1000);
            break;
        }
        return xasprintf("--tick takes a time from 1ms to 60s, not '%s'", value);
    case 'p':
        if (t->port_base) return xstrdup(PORT_AND_PORTS);
        if (parse_number(value, 1, UINT16_MAX, &t->first_port)) break;
        return xasprintf("--port takes a port from 1 to %d, not '%s'", UINT16_MAX, value);
    case 's':
        if (parse_number(value, 1, UINT16_MAX, &t->port_step)) break;
        return xasprintf("--port-step takes a number from 1 to %d, not '%s'", UINT16_MAX, value);
    case 'P':
        if (t->first_port) return xstrdup(PORT_AND_PORTS);
        if (strcmp(value, "auto") == 0) {
            t->port_base = PORTS_AUTO;
            break;
        }
        if (parse_number(value, 1, PORT_BASE_MOST, &t->port_base)) break;
        return xasprintf("--ports takes auto or a port from 1 to %d, not '%s'", PORT_BASE_MOST, value);
    case 'L':
        if (is_address(value)) {
            free(t->listen);
            t->listen = xstrdup(value);
            break;
        }
        return xasprintf("--listen takes an address of this machine, or 0.0.0.0 for all of them, not '%s'", value);
    case 'S':
        if (!add_line(t, value, &why)) return why;
        break;
    case 'R': topology_reconfigure(t); break;
    case 'Z': topology_restrict_words(t); break;
    case 'G':
        if (is_groups(value)) {
            free(t->groups);
            t->groups = xstrdup(value);
            break;
        }
        return xasprintf("--groups takes server ids such as 1:2:3,4:5:6,7:8:9, not '%s'", value);
    case 'W':
        if (is_weights(value)) {
            free(t->weights);
            t->weights = xstrdup(value);
            break;
        }
        return xasprintf(
            "--weights takes one weight per server, such as 3,1,1, or ID=WEIGHT pairs, such as 2=0,4=3, not '%s'",
            value);
    case 'X':
        if (take_tls(t, value)) break;
        return xasprintf("--tls: invalid value '%s'; write --tls or --tls=required", value);
    case 'H': t->hostnames = true; break;
    case 'Y': t->sasl = true; break;
    case 'K': t->kerberos = true; break;
    default: break;
    }
    t->said = true;
    return NULL;
}

const char *tls_mode_name(enum tls_mode mode)
{
    static const char *const names[] = {
        [TLS_MODE_NONE] = NULL, [TLS_MODE_OPTIONAL] = "optional", [TLS_MODE_REQUIRED] = "required"};
    return names[mode];
}

void topology_drop_requirements(struct topology *t)
{
    if (topology_sets(t, "forceSync") || topology_sets(t, "zookeeper.forceSync")) return;
    bytes_printf(&t->sets, "forceSync=no\n");
    t->said = true;
}

/* A server of Apache ZooKeeper waits for 200 ms after a quorum has agreed, and for 100 ms if the leader refuses the
 * first connection. An observer waits for up to 200 ms, elects the former leader in 200 ms, tries to connect to it for
 * 400 ms, and waits again for up to 200 ms. The rest of the time is the work of the JVM, measured on an idle machine
 * (tests/e2e/test_next_leader.py compares both). */
void topology_slow_elections(struct topology *t)
{
    enum { ELECTION_MS = 480, JOIN_MS = 300, START_MS = 1100, OBSERVER_MS = 850 };
    if (!topology_sets(t, "electionWait")) bytes_printf(&t->sets, "electionWait=%d\n", ELECTION_MS);
    if (!topology_sets(t, "joinWait")) bytes_printf(&t->sets, "joinWait=%d\n", JOIN_MS);
    if (!topology_sets(t, "observerWait")) bytes_printf(&t->sets, "observerWait=%d\n", OBSERVER_MS);
    if (!topology_sets(t, "startWait")) bytes_printf(&t->sets, "startWait=%d\n", START_MS);
    t->said = true;
}

void topology_restrict_words(struct topology *t)
{
    if (topology_sets(t, "4lw.commands.whitelist")) return;
    bytes_printf(&t->sets, "4lw.commands.whitelist=srvr," SESSION_WORDS "\n");
    t->said = true;
}

void topology_reconfigure(struct topology *t)
{
    if (topology_sets(t, "reconfigEnabled")) return;
    bytes_printf(&t->sets, "reconfigEnabled=true\n");
    t->said = true;
}

bool topology_exceeds_port(const struct topology *t)
{
    return t->observers || t->tick_ms || t->port_base || t->sets.len || t->groups || t->weights || t->listen ||
           t->tls || t->sasl || t->kerberos || t->hostnames;
}

bool topology_reconfigures(const struct topology *t)
{
    static const char line[] = "reconfigEnabled=true\n";
    size_t len = sizeof line - 1;
    for (size_t at = 0; at + len <= t->sets.len; at++) {
        const char *p = (const char *)t->sets.data + at;
        if ((at == 0 || p[-1] == '\n') && strncasecmp(p, line, len) == 0) return true;
    }
    return false;
}

void topology_put_doubts(struct bytes *b, const struct topology *t)
{
    struct conf conf;
    if (!t->sets.len) return;
    conf_parse(&conf, "set", (const char *)t->sets.data, t->sets.len, NULL);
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
    size_t len = strlen(key);
    if (!t->sets.len) return false;
    const char *p = (const char *)t->sets.data, *end = p + t->sets.len;
    while (p < end) {
        if ((size_t)(end - p) > len && strncmp(p, key, len) == 0 && p[len] == '=') return true;
        const char *next = memchr(p, '\n', (size_t)(end - p));
        p = next ? next + 1 : end;
    }
    return false;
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
        json_int_t id = json_integer_value(json_object_get(m, "id"));
        const char *engine = json_string_value(json_object_get(m, "engine"));
        if (id < 1 || id > 64 || t->n_members == 64) continue;
        t->members[t->n_members++] = (struct member){.id = (int)id,
                                                     .observer = json_is_true(json_object_get(m, "observer")),
                                                     .standalone = json_is_true(json_object_get(m, "standalone")),
                                                     .ours = FIELD(m, topology_note_member, generated),
                                                     .sets = copy_field(m, "set"),
                                                     .home = copy_field(m, "apache_home"),
                                                     .engine = engine_named(engine ? engine : ""),
                                                     .group = json_integer_value(json_object_get(m, "group")),
                                                     .weight = json_integer_value(json_object_get(m, "weight"))};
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
        if (m->sets) FIELD_SET(row, topology_note_member, set, m->sets);
        if (m->home) FIELD_SET(row, topology_note_member, apache_home, m->home);
    }
    return all;
}

void topology_load(struct topology *t, const char *dir)
{
    char *path = xasprintf("%s/" TOPOLOGY_NOTE, dir);
    json_t *note = json_load_file(path, 0, NULL);
    const json_t *sets = json_object_get(note, "set");
    *t = (struct topology){.observers = (long)json_integer_value(json_object_get(note, "observers")),
                           .tick_ms = (long)json_integer_value(json_object_get(note, "tick_ms")),
                           .port_base = (long)json_integer_value(json_object_get(note, "port_base")),
                           .first_port = (long)json_integer_value(json_object_get(note, "first_port")),
                           .port_step = (long)json_integer_value(json_object_get(note, "port_step"))};
    bool good = t->observers >= 0 && t->observers <= OBSERVERS_MOST && t->tick_ms >= 0 && t->tick_ms <= TICK_MOST_MS &&
                t->port_base >= PORTS_AUTO && t->port_base <= PORT_BASE_MOST && t->first_port >= 0 &&
                t->first_port <= UINT16_MAX && t->port_step >= 0 && t->port_step <= UINT16_MAX;
    if (!good) *t = (struct topology){0};
    const char *groups = json_string_value(json_object_get(note, "groups")),
               *weights = json_string_value(json_object_get(note, "weights"));
    if (good && groups && is_groups(groups)) t->groups = xstrdup(groups);
    if (good && weights && is_weights(weights)) t->weights = xstrdup(weights);
    const char *listen = json_string_value(json_object_get(note, "listen"));
    if (good && listen && is_address(listen)) t->listen = xstrdup(listen);
    const char *release = json_string_value(json_object_get(note, "apache_release"));
    if (good && release && release_named(release)) t->release = xstrdup(release);
    const char *tls = json_string_value(json_object_get(note, "tls"));
    if (good && tls) take_tls(t, tls);
    t->sasl = good && json_is_true(json_object_get(note, "sasl"));
    t->kerberos = good && json_is_true(json_object_get(note, "kerberos"));
    t->hostnames = good && json_is_true(json_object_get(note, "hostnames"));
    json_int_t apaches = json_integer_value(json_object_get(note, "apaches"));
    if (good && apaches >= ENGINE_ALL && apaches <= MEMBERS_MOST) t->apaches = (int)apaches;
    if (good) load_members(t, json_object_get(note, "members"));
    t->leaving = (int)json_integer_value(json_object_get(note, "leaving"));
    t->leaving_keeps_data = json_is_true(json_object_get(note, "leaving_keeps_data"));
    for (size_t i = 0; good && i < json_array_size(sets); i++) {
        const char *line = json_string_value(json_array_get(sets, i));
        char *why = NULL;
        if (line && !add_line(t, line, &why)) free(why);
    }
    json_decref(note);
    free(path);
}

/* The stored topology. The request `up` contains its options. */
struct topology_note {
    int64_t observers, tick_ms, port_base;
    json_t *set;
    int64_t first_port, port_step;
    const char *groups, *weights, *listen, *tls;
    bool sasl, kerberos, hostnames;
    int64_t apaches;
    const char *apache_release;
    json_t *members;
    int64_t leaving;
    bool leaving_keeps_data;
};

json_t *topology_options_json(const struct topology *t)
{
    json_t *sets = json_array();
    const char *p = t->sets.len ? (const char *)t->sets.data : "", *end = p + t->sets.len;
    for (const char *next; p < end; p = next + 1) {
        next = memchr(p, '\n', (size_t)(end - p));
        json_array_append_new(sets, json_stringn(p, (size_t)(next - p)));
    }
    json_t *note =
        OBJECT(topology_note, (observers, t->observers), (tick_ms, t->tick_ms), (port_base, t->port_base), (set, sets));
    if (t->first_port) FIELD_SET(note, topology_note, first_port, t->first_port);
    if (t->port_step) FIELD_SET(note, topology_note, port_step, t->port_step);
    if (t->groups) FIELD_SET(note, topology_note, groups, t->groups);
    if (t->weights) FIELD_SET(note, topology_note, weights, t->weights);
    if (t->listen) FIELD_SET(note, topology_note, listen, t->listen);
    if (t->tls) FIELD_SET(note, topology_note, tls, tls_mode_name(t->tls));
    if (t->sasl) FIELD_SET(note, topology_note, sasl, true);
    if (t->kerberos) FIELD_SET(note, topology_note, kerberos, true);
    if (t->hostnames) FIELD_SET(note, topology_note, hostnames, true);
    return note;
}

bool topology_store(const struct topology *t, const char *dir, char **why)
{
    char *path = xasprintf("%s/" TOPOLOGY_NOTE, dir);
    json_t *note = topology_options_json(t);
    if (t->apaches) FIELD_SET(note, topology_note, apaches, t->apaches);
    if (t->release) FIELD_SET(note, topology_note, apache_release, t->release);
    if (t->n_members) FIELD_SET(note, topology_note, members, members_json(t));
    if (t->leaving) FIELD_SET(note, topology_note, leaving, t->leaving);
    if (t->leaving) FIELD_SET(note, topology_note, leaving_keeps_data, t->leaving_keeps_data);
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
        free(t->members[i].sets);
        free(t->members[i].home);
    }
    free(t->members);
    t->members = NULL;
    t->n_members = 0;
}

void topology_free(struct topology *t)
{
    bytes_free(&t->sets);
    free(t->groups);
    free(t->weights);
    free(t->listen);
    free(t->release);
    topology_drop_members(t);
    *t = (struct topology){0};
}
