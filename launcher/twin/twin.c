/* Decides which settings of an ensemble its local twin has. */
#include "launcher/twin/twin.h"

#include <assert.h>
#include <ctype.h>
#include <fnmatch.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "conf/portability.h"
#include "conf/slips.h"
#include "launcher/system/limits.h"
#include "launcher/system/secrets.h"
#include "wire/membership.h"

#define NO_TLS  "keys and certificates are not copied; `up --tls` creates new ones"
#define NO_SASL "passwords and plug-ins are not copied; `up --sasl` creates new users"
#define HERE    "only clients on this machine can connect; use `up --listen` to allow other machines"
#define PORT    "all servers run on this machine, so each server picks a free port"

#define WORDS     "four-letter words were added because `pseudo-cluster sessions` needs them"
#define NOT_PLAIN "the line contains characters that are not allowed in a setting"
#define NO_PATH   "the twin does not use the files and folders of the original ensemble"

/* Settings that a twin cannot have. The first row whose pattern matches the key is used. */
static const struct {
    const char *key, *twin, *reason; /* twin: "" if the setting is left out */
} rules[] = {
    {"dataDir", "data/zooN", "the twin has its own folders"},
    {"dataLogDir", "data/zooN", "the twin has its own folders"},
    {"clientPort", "its own ports", "the twin does not use the ports of the original ensemble"},
    {"clientPortAddress", "", HERE},
    {"quorumListenOnAllIPs", "", HERE},
    {"peerType", "", "the server.N lines already define which servers are observers"},
    {"dynamicConfigFile", "its own list", "the twin has its own list of servers, which is based on this file"},
    {"admin.serverPort", "0", PORT},
    {"admin.serverAddress", "", HERE},
    {"observerMasterPort", "", "all servers run on this machine, so they cannot have the same port"},
    {"metricsProvider.httpHost", "", HERE},
    {"secureClientPort*", "", NO_TLS},
    {"ssl.*", "", NO_TLS},
    {"sslQuorum*", "", NO_TLS},
    {"portUnification", "", NO_TLS},
    {"client.portUnification", "", NO_TLS},
    {"client.certReload", "", NO_TLS},
    {"X509AuthenticationProvider*", "", NO_TLS},
    {"admin.forceHttps", "", NO_TLS},
    {"admin.needClientAuth", "", NO_TLS},
    {"admin.portUnification", "", NO_TLS},
    {"authProvider*", "", NO_SASL},
    {"java.security.*", "", NO_SASL},
    {"jaas*", "", NO_SASL},
    {"kerberos.*", "", NO_SASL},
    {"quorum.auth.*", "", NO_SASL},
    {"sasl.*", "", NO_SASL},
    {"SASLAuthenticationProvider*", "", NO_SASL},
    {"superUser*", "", NO_SASL},
    {"letAnySaslUserDoX", "", NO_SASL},
    {"allowSaslFailedClients", "", NO_SASL},
    {"requireClientAuthScheme", "", NO_SASL},
    {"sessionRequireClientSASLAuth", "", NO_SASL},
    {"metricsProvider.ssl.*", "", NO_TLS},
    {"metricsProvider.httpsPort", "", NO_TLS},
    {"*[dD]ir", "", NO_PATH},
    {"*[fF]ile", "", NO_PATH},
    {"*[pP]ath", "", NO_PATH},
    {"*[lL]ocation", "", NO_PATH},
    {"kinit", "", NO_PATH},
};

/* --- the table of differences --- */

void twin_note(struct twin *t, enum twin_cause cause, char *place, char *line, char *twin, const char *reason)
{
    if (!t->noted) t->noted = json_object();
    json_object_set_new_nocheck(t->noted, line, json_true());
    if (t->n == t->cap) t->rows = xrealloc(t->rows, (t->cap = 2 * t->cap + 16) * sizeof *t->rows);
    t->rows[t->n++] = (struct twin_row){cause, place, line, twin, xstrdup(reason)};
    t->unknown += cause == TWIN_UNKNOWN;
    t->defaults += cause == TWIN_DEFAULT;
}

static void note_line(struct twin *t, enum twin_cause cause, const struct original_line *l, const char *twin,
                      const char *reason)
{
    char *line = xasprintf("%s=%s", l->key, setting_is_secret(l->key) ? SECRET_MASK : l->value);
    if (json_object_get(t->noted, line))
        free(line);
    else
        twin_note(t, cause, xstrdup(l->place), line, xstrdup(twin), reason);
}

/* Adds a row, unless another file has the same line. */
static void note(struct twin *t, const struct original_line *l, const char *twin, const char *reason)
{
    note_line(t, TWIN_DIFFERS, l, twin, reason);
}

/* Does the same for a line that is not certain. Returns false for any other line. */
static bool note_uncertain(struct twin *t, const struct original_conf *c, const struct original_line *l,
                           const char *twin)
{
    static const char *const causes[] = {
        [LINE_DOUBTFUL] = "the container's start script may change or skip these lines",
        [LINE_UNKNOWN] = "only the running container has these values, so they cannot be copied"};
    if (l->certainty == LINE_CERTAIN) return false;
    assert(c->remedy);
    char *reason = xasprintf("%s; %s", causes[l->certainty], c->remedy);
    note_line(t, TWIN_UNKNOWN, l, twin, reason);
    free(reason);
    return true;
}

void twin_free(struct twin *t)
{
    for (size_t i = 0; i < t->n; i++) {
        free(t->rows[i].place);
        free(t->rows[i].line);
        free(t->rows[i].twin);
        free(t->rows[i].reason);
    }
    free(t->rows);
    json_decref(t->noted);
    bytes_free(&t->warnings);
    *t = (struct twin){0};
}

/* Returns true if a key can be written to zoo.cfg as it is. A server removes blanks and control characters around a
 * key, which would turn it into a key that the rules leave out. */
static bool is_plain_key(const char *key)
{
    const char *p = key;
    while (isalnum((unsigned char)*p) || (*p && strchr("._-:", *p))) p++;
    return p > key && !*p;
}

/* --- servers --- */

static void add_member(struct twin *t, struct topology *topology, int id, bool observer, int64_t group, int64_t weight)
{
    topology->members = xrealloc(topology->members, (topology->n_members + 1) * sizeof *topology->members);
    topology->members[topology->n_members++] =
        (struct member){.id = id, .observer = observer, .group = group, .weight = weight};
    topology->observers += observer;
    t->servers++;
    t->observers += observer;
}

/* Appends a server line in a form that membership_get() accepts: only id and role matter. */
static void put_server(struct bytes *b, const struct original_line *l)
{
    static const char role[] = ":observer";
    size_t len = strcspn(l->value, "; \t\""), n = sizeof role - 1;
    bool observer = len > n && strncasecmp(l->value + len - n, role, n) == 0;
    bytes_printf(b, "%s=127.0.0.1:1:2:%s\n", l->key, observer ? "observer" : "participant");
}

/* Returns true if the line cannot add another one to the list of servers. */
static bool is_plain_member(const struct original_line *l)
{
    bool server = strncmp(l->key, "server.", 7) == 0;
    return is_plain_key(l->key) && (server || !l->value[strspn(l->value, "0123456789: \t\"-")]);
}

static bool take_list(struct twin *t, const struct original_conf *c, struct topology *topology, char **why)
{
    struct bytes text = {0};
    struct membership m;
    struct membership_problem wrong;
    for (size_t i = 0; i < c->n; i++) {
        const struct original_line *l = &c->lines[i];
        if (setting_is_member_key(l->key) && !is_plain_member(l))
            note_line(t, TWIN_UNKNOWN, l, "", NOT_PLAIN);
        else if (strncmp(l->key, "server.", 7) == 0)
            put_server(&text, l);
        else if (membership_groups_key(l->key))
            bytes_printf(&text, "%s=%s\n", l->key, l->value);
    }
    bool ok = membership_get(&m, bytes_slice(&text), &wrong) == 0;
    if (!ok || !m.n_servers) fail_with(why, "%s: %s", c->lines[0].place, ok ? NOT_PLAIN : wrong.text);
    ok = ok && m.n_servers > 0;
    const struct original_line *alone = original_find(c, "standaloneEnabled");
    bool ensemble = ok && (m.n_servers > 1 || (alone && strcasecmp(alone->value, "false") == 0));
    bool fits = ok && m.servers[0].sid > 0 && m.servers[m.n_servers - 1].sid <= MEMBERS_MOST;
    for (size_t i = 0; ensemble && i < m.n_servers; i++) {
        const struct membership_server *s = &m.servers[i];
        add_member(t, topology, fits ? (int)s->sid : (int)i + 1, s->observer, s->group >= 0 ? m.groups[s->group].id : 0,
                   s->weight);
    }
    for (size_t i = 0; ok && i < m.n_servers; i++) {
        char *key = xasprintf("server.%" PRId64, m.servers[i].sid);
        char *twin = xasprintf("zoo%d", fits && ensemble ? (int)m.servers[i].sid : (int)i + 1);
        const struct original_line *l = original_find(c, key);
        if (l && !note_uncertain(t, c, l, twin))
            note(t, l, twin,
                 fits ? "all servers of the twin run on 127.0.0.1, with different ports"
                      : "the servers get new ids from 1 to 64, and run on 127.0.0.1");
        free(key);
        free(twin);
    }
    for (size_t i = 0; ok && i < c->n; i++) {
        const struct original_line *l = &c->lines[i];
        if (membership_groups_key(l->key) && !note_uncertain(t, c, l, l->value) && !fits)
            note(t, l, "the same servers", "their ids have changed");
    }
    if (ok && !ensemble) t->servers = 1;
    membership_free(&m);
    bytes_free(&text);
    return ok;
}

static bool take_servers(struct twin *t, const struct original *o, struct topology *topology, char **why)
{
    const struct original_conf *list = NULL;
    for (size_t i = 0; i < o->n; i++) {
        if (!original_lists_servers(&o->confs[i])) continue;
        if (!list) list = &o->confs[i];
        if (original_same_ids(list, &o->confs[i])) continue;
        *why = xasprintf("%s and %s belong to different ensembles; give only one of the files to --like",
                         list->lines[0].place, o->confs[i].lines[0].place);
        return false;
    }
    if (list) return take_list(t, list, topology, why);
    if (o->replicas > 1) {
        for (size_t i = 1; i <= o->replicas && i <= MEMBERS_MOST; i++) add_member(t, topology, (int)i, false, 0, 1);
        if (o->replicas > MEMBERS_MOST)
            *why = xasprintf("the ensemble has %zu servers, but --like can copy at most %d", o->replicas, MEMBERS_MOST);
        return !*why;
    }
    if (o->missing) {
        *why = xasprintf("the list of servers is in %s, but that file is missing; copy it next to zoo.cfg", o->missing);
        return false;
    }
    for (size_t i = 0; i < o->n_gaps && o->replicas != 1; i++) {
        const struct original_gap *g = &o->gaps[i];
        if (!g->decisive) continue;
        *why = xasprintf("%s: there is no list of servers, and %s is unknown; %s", g->file, g->what, g->remedy);
        return false;
    }
    if (o->n > 1) {
        *why = xasprintf("there are %zu standalone servers; choose the file of one of them", o->n);
        return false;
    }
    t->servers = 1;
    return true;
}

/* --- settings --- */

/* Returns the value without surrounding quotes, which the caller frees. */
static char *unquoted(const char *value)
{
    size_t len = strlen(value);
    bool quoted = len >= 2 && (*value == '"' || *value == '\'') && value[len - 1] == *value;
    return quoted ? xasprintf("%.*s", (int)len - 2, value + 1) : xstrdup(value);
}

/* Returns true if the enforced schemes need SASL or TLS. */
static bool enforces_more(const struct original_conf *c, const char *key)
{
    const struct original_line *l = original_find(c, "enforce.auth.schemes");
    return strncmp(key, "enforce.auth.", 13) == 0 && l && (strstr(l->value, "sasl") || strstr(l->value, "x509"));
}

/* Returns the line of the first configuration that has the same key, or NULL. */
static const struct original_line *earlier(const struct original *o, size_t at, const char *key)
{
    for (size_t i = 0; i < at; i++) {
        const struct original_line *l = original_find(&o->confs[i], key);
        if (l && l->certainty != LINE_UNKNOWN) return l;
    }
    return NULL;
}

/* Returns true if a server has the same value without this line. */
static bool is_default(const char *key, const char *value)
{
    const struct conf_option *o = conf_option_find(key);
    return !*value || (o && strcasecmp(o->fallback, value) == 0);
}

static void keep_line(struct twin *t, const struct original_conf *c, const struct original_line *l, const char *key,
                      struct topology *topology)
{
    char *value = unquoted(l->value), *why = NULL;
    const struct conf_option *o = conf_option_find(key);
    if (o && conf_option_check(o, value, &why) != 0) {
        char *reason = xasprintf("zkserver rejects it: %s", why);
        note(t, l, "", reason);
        free(reason);
    } else {
        topology_set(topology, key, value, ORIGIN_OPTION);
        bool certain = !note_uncertain(t, c, l, value), same = strcmp(value, l->value) == 0;
        t->kept += certain && same;
        if (certain && !same) note(t, l, value, "the quotes around the value were removed");
    }
    free(why);
    free(value);
}

/* Without a port, all servers would use the default one. */
static void take_metrics(struct twin *t, const struct original *o, struct topology *topology)
{
    static const char key[] = "metricsProvider.httpPort";
    if (!topology_sets(topology, "metricsProvider.className") || topology_sets(topology, key)) return;
    const struct original_line *l = earlier(o, o->n, "metricsProvider.className");
    topology_set(topology, key, "0", ORIGIN_OPTION);
    if (l) twin_note(t, TWIN_DIFFERS, xstrdup(l->place), xasprintf("%s (default: 7000)", key), xstrdup("0"), PORT);
}

static bool is_set(const struct topology *topology, const char *key)
{
    return topology_sets(topology, key) || (topology->tick_ms && strcmp(key, "tickTime") == 0);
}

static void take_line(struct twin *t, const struct original *o, size_t at, const struct original_line *l,
                      const struct topology *options, struct topology *topology)
{
    static const char prefix[] = "zookeeper.";
    const char *key = l->key;
    while (strncmp(key, prefix, sizeof prefix - 1) == 0) key += sizeof prefix - 1;
    size_t i = 0, n = sizeof rules / sizeof *rules;
    if (setting_is_member_key(key) || strcmp(key, "version") == 0) return; /* the version of a list of servers */
    while (i < n && fnmatch(rules[i].key, key, 0) != 0) i++;
    const struct original_line *first = earlier(o, at, key);
    if (l->unused) {
        if (*l->unused) note(t, l, "", l->unused);
    } else if (!is_plain_key(key)) {
        char *problem = conf_invisible_problem(key);
        note(t, l, "", problem ? problem : NOT_PLAIN);
        free(problem);
    } else if (i < n) {
        bool same = strcmp(rules[i].twin, l->value) == 0 || (!*rules[i].twin && is_default(key, l->value));
        if (!same) note(t, l, rules[i].twin, rules[i].reason);
    } else if (setting_is_secret(key)) {
        note(t, l, "", "secrets are not copied; set your own with `up --set`");
    } else if (enforces_more(&o->confs[at], key)) {
        note(t, l, "", NO_SASL);
    } else if (l->certainty == LINE_UNKNOWN && strcmp(key, "metricsProvider.httpPort") != 0) {
        note_uncertain(t, &o->confs[at], l, "");
    } else if (first) {
        if (strcmp(first->value, l->value) != 0)
            note(t, l, first->value, "the original servers have different values; the first server's value is used");
    } else if (is_set(options, key)) {
        note(t, l, "the option of this command", "the options on the command line override these settings");
    } else if (strcmp(key, "metricsProvider.httpPort") == 0) {
        topology_set(topology, key, "0", ORIGIN_OPTION);
        note(t, l, "0", PORT);
    } else if (strcmp(key, "4lw.commands.whitelist") == 0 && !strchr(l->value, '*')) {
        char *words = xasprintf("%s," SESSION_WORDS, l->value);
        topology_set(topology, key, words, ORIGIN_OPTION);
        if (!note_uncertain(t, &o->confs[at], l, words)) note(t, l, words, WORDS);
        free(words);
    } else {
        keep_line(t, &o->confs[at], l, key, topology);
    }
}

/* --- lines that Apache ZooKeeper ignores or rejects --- */

/* Takes ownership of the text, which may be NULL. *n counts the warnings. */
static void warn(struct twin *t, size_t *n, const struct original_line *l, char *text)
{
    if (text && (*n)++ < CONF_DIFFERENCES_MOST) {
        char *line = xasprintf("%s: %s: %s", l->place, l->key, text);
        line_put(&t->warnings, line, strlen(line));
        bytes_u8(&t->warnings, '\n');
        free(line);
    }
    free(text);
}

/* Returns true if the twin has the value of this line, and if Apache ZooKeeper has another one without the line. */
static bool makes_difference(const struct original_conf *c, const struct original_line *l,
                             const struct topology *topology)
{
    const char *key = conf_plain_key(l->key);
    char *prefixed = xasprintf(CONF_PREFIX "%s", key);
    const struct original_line *other = original_line_of(c, key == l->key ? prefixed : key);
    free(prefixed);

    /* The twin uses the later of the two spellings of a key. */
    if (other && other->unused) other = NULL;
    if (!topology_sets(topology, key) || (other && other > l)) return false;

    /* Apache prefers the line without the prefix to a JVM option, and that to its default. */
    const bool reads_other = other && key != l->key && !conf_is_bare_property(key);
    if (!reads_other && l->property != PROPERTY_NONE) return l->property == PROPERTY_OTHER;

    char *value = unquoted(l->value);
    const bool is_same = conf_same_value(key, value, reads_other ? other->value : conf_apache_default(key));
    free(value);
    return !is_same;
}

/* Returns why Apache ZooKeeper rejects a line because another one is missing, or NULL. */
static const char *missing_line(const struct original *o, const struct original_conf *c, const struct original_line *l)
{
    /* An image or a start script may add the line. */
    if (o->n_gaps || c->evidence != EVIDENCE_FILE) return NULL;
    if (strcmp(l->key, "clientPortAddress") == 0 && !original_find(c, "clientPort")) return CONF_APACHE_NEEDS_PORT;

    if (strcmp(l->key, "standaloneEnabled") != 0 || strcasecmp(l->value, "false") != 0) return NULL;
    bool may_have_servers = original_lists_servers(c) || c->list_unknown || o->replicas > 1;
    return may_have_servers ? NULL : CONF_APACHE_NEEDS_SERVERS;
}

static void warn_of_differences(struct twin *t, const struct original *o, const struct topology *options,
                                const struct topology *topology)
{
    size_t n = 0;
    for (size_t at = 0; at < o->n; at++) {
        const struct original_conf *c = &o->confs[at];
        for (const struct original_line *l = c->lines; l < c->lines + c->n; l++) {
            const char *key = conf_plain_key(l->key);
            if (l->unused || l->certainty != LINE_CERTAIN || earlier(o, at, key) || is_set(options, key)) continue;

            const char *missing = missing_line(o, c, l);
            if (missing) warn(t, &n, l, xstrdup(missing));
            if (l->property != PROPERTY_SAME) warn(t, &n, l, conf_rejected_by_apache(l->key, l->value));
            if (makes_difference(c, l, topology)) warn(t, &n, l, conf_ignored_by_apache(l->key));
        }
    }
}

/* --- required authentication --- */

/* Returns true unless the line certainly leaves a switch off. */
static bool may_be_true(const struct original_line *l, const char *key)
{
    char *value = unquoted(l->value);
    bool is_true = conf_same_value(key, value, "true");
    free(value);
    return is_true || l->certainty == LINE_UNKNOWN;
}

/* Warns if only the original rejects clients without authentication, because a test of that would be invalid. */
static void warn_of_open_access(struct twin *t, const struct original *o, const struct topology *options,
                                const struct topology *topology)
{
    static const struct {
        const char *key, *options;
    } switches[] = {{"sessionRequireClientSASLAuth", "--sasl --set sessionRequireClientSASLAuth=true"},
                    {"enforce.auth.enabled", "--sasl --set enforce.auth.enabled=true --set enforce.auth.schemes=sasl"}};
    size_t n = 0;
    for (size_t i = 0; i < sizeof switches / sizeof *switches; i++) {
        const char *key = switches[i].key;
        const struct setting *own = setting_map_find(&topology->settings, key);
        if (is_set(options, key) || (own && conf_same_value(key, own->value, "true"))) continue;

        for (size_t at = 0; at < o->n; at++) {
            const struct original_line *l = original_find(&o->confs[at], key);
            if (!l || !may_be_true(l, key)) continue;

            warn(t, &n, l,
                 xasprintf("the twin leaves out this setting, so it can accept clients that the original rejects; to "
                           "require SASL, add %s",
                           switches[i].options));
            break;
        }
    }
}

/* --- settings that the original does not have --- */

/* Gives the twin the defaults of ZooKeeper where the launcher or zkserver has other ones. */
static void take_defaults(struct twin *t, const struct original *o, struct topology *topology)
{
    static const struct {
        const char *key, *value;
    } defaults[] = {{"tickTime", "3000"}, {"globalOutstandingLimit", "1000"}};
    const char *reason =
        t->unknown ? "ZooKeeper's defaults are used, but the original configuration could not be read completely and "
                     "may set other values"
                   : "the original ensemble does not have these settings, so they get the defaults of ZooKeeper";
    for (size_t i = 0; i < sizeof defaults / sizeof *defaults; i++) {
        if (is_set(topology, defaults[i].key)) continue;
        topology_set(topology, defaults[i].key, defaults[i].value, ORIGIN_OPTION);
        twin_note(t, TWIN_DEFAULT, xstrdup("default"), xstrdup(defaults[i].key), xstrdup(defaults[i].value), reason);
    }

    /* An ensemble of ZooKeeper does not start without these two, so the files are incomplete. */
    static const struct {
        const char *key, *sample;
    } required[] = {{"initLimit", "10"}, {"syncLimit", "5"}};
    for (size_t i = 0; topology->n_members > 0 && i < sizeof required / sizeof *required; i++) {
        if (is_set(topology, required[i].key)) continue;
        topology_set(topology, required[i].key, required[i].sample, ORIGIN_OPTION);
        twin_note(
            t, TWIN_UNKNOWN, xstrdup("missing"), xstrdup(required[i].key), xstrdup(required[i].sample),
            "these required settings were not found, so the values of zoo_sample.cfg are used; change them with --set");
    }

    /* The twin cannot have these two defaults. */
    const struct original_line *admin = earlier(o, o->n, "admin.enableServer");
    bool has_admin = !admin || strcasecmp(admin->value, "false") != 0;
    if (has_admin && !earlier(o, o->n, "admin.serverPort") && !is_set(topology, "admin.serverPort"))
        twin_note(t, TWIN_DIFFERS, xstrdup("default"), xstrdup("admin.serverPort=8080"), xstrdup("0"), PORT);
    if (!is_set(topology, "4lw.commands.whitelist"))
        twin_note(t, TWIN_DIFFERS, xstrdup("default"), xstrdup("4lw.commands.whitelist=srvr"),
                  xstrdup("srvr," SESSION_WORDS), WORDS);
    topology_restrict_words(topology);
}

/* --- the plan for the same ensemble --- */

bool twin_plan(struct twin *t, const struct original *o, struct topology *topology, char **why)
{
    struct topology options = {.tick_ms = topology->tick_ms};
    setting_map_merge(&options.settings, &topology->settings);
    bool ok = take_servers(t, o, topology, why);
    for (size_t i = 0; ok && i < o->n; i++) {
        const struct original_conf *c = &o->confs[i];
        for (size_t k = 0; k < c->n; k++) take_line(t, o, i, &c->lines[k], &options, topology);
        for (size_t k = 0; k < c->n_dropped; k++) note(t, &c->dropped[k], "", c->dropped[k].unused);
    }
    if (ok && o->skips_usual)
        twin_note(t, TWIN_DIFFERS, xstrdup("zoo.cfg"), xstrdup("the whole file"), xstrdup(""),
                  "other files in the folder describe an ensemble; to copy zoo.cfg instead, give that file to --like");
    if (ok) warn_of_differences(t, o, &options, topology);
    if (ok) warn_of_open_access(t, o, &options, topology);
    if (ok) take_metrics(t, o, topology);
    for (size_t i = 0; ok && i < o->n_gaps; i++)
        twin_note(t, TWIN_UNKNOWN, xstrdup(o->gaps[i].file), xstrdup(o->gaps[i].what), xstrdup(""), o->gaps[i].remedy);
    if (ok) take_defaults(t, o, topology);
    topology->said = topology->resets = topology->is_twin = true;
    topology->has_twin_members = topology->n_members > 0;
    topology_free(&options);
    return ok;
}
