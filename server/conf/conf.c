/* Reads zoo.cfg according to the option table, and checks the options as a whole. */
#include "conf/conf.h"

#include <ctype.h>
#include <inttypes.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/dynamic.h"
#include "conf/portability.h"
#include "conf/slips.h"
#include "conf/table.h"
#include "os/files/text.h"
#include "wire/properties.h"

struct conf_reader {
    struct conf *c;
    const char *from; /* the name of the source for messages */
    char **why;
    const struct properties *props; /* the content of the file */
    int *lines;                     /* the line of each option; 0 if it is not set, -1 if it comes from a variable */
};

/* --- single entries --- */

/* Returns a line such as "zoo.cfg:3: tickTime: ...", or "JVMFLAGS: ..." for an entry without a line number. The caller
 * frees it. */
static char *entry_text(const struct conf_reader *r, int line, const char *key, const char *text)
{
    return line > 0 ? xasprintf("%s:%d: %s: %s", r->from, line, key, text)
                    : xasprintf("%s: %s: %s", r->from, key, text);
}

/* Sets the error to a text about an entry and returns -1. */
__attribute__((format(printf, 4, 5))) static int fail(struct conf_reader *r, int line, const char *key,
                                                      const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);
    char *entry = entry_text(r, line, key, text);
    fail_with(r->why, "%s", entry);
    free(entry);
    free(text);
    return -1;
}

/* Keys and values may contain line ends, which are written as \n in the file. */
static void make_one_line(char *text)
{
    for (; *text; text++)
        if ((unsigned char)*text < ' ') *text = '?';
}

static void add_line(char ***lines, size_t *n, char *line)
{
    make_one_line(line);
    if ((*n & (*n - 1)) == 0) *lines = xrealloc(*lines, (2 * *n + 1) * sizeof **lines); /* at each power of two */
    (*lines)[(*n)++] = line;
}

void conf_warn(struct conf *c, char *line)
{
    add_line(&c->warnings, &c->n_warnings, line);
}

static void warn(struct conf_reader *r, int line, const char *key, const char *text)
{
    conf_warn(r->c, entry_text(r, line, key, text));
}

static int set_option(struct conf_reader *r, const struct conf_option *o, const struct property *p)
{
    size_t n;
    char *problem = NULL, *doubt = NULL;
    r->lines[o - conf_options(&n)] = p->line;
    bool remark = strstr(p->value, " #") != NULL;
    int rc = conf_option_set(r->c, o, p->value, &problem, &doubt);
    if (rc != 0) fail(r, p->line, p->key, "%s%s", problem, remark ? "; a comment needs its own line" : "");
    if (doubt) warn(r, p->line, p->key, doubt);
    free(problem);
    free(doubt);
    return rc;
}

static void note_option(struct conf_reader *r, const struct conf_option *o, const struct property *p)
{
    bool apache = o->type == CONF_APACHE;
    char *text = xasprintf(apache ? "ignored: it configures an implementation detail of Apache ZooKeeper (%s)"
                                  : "has no effect: %s",
                           o->help);
    if (apache)
        add_line(&r->c->notes, &r->c->n_notes, entry_text(r, p->line, p->key, text));
    else if (strcasecmp(p->value, o->fallback) != 0)
        warn(r, p->line, p->key, text);
    free(text);
}

static void warn_unknown(struct conf_reader *r, const struct property *p)
{
    enum { SUGGESTIONS_MOST = 100 }; /* each compares the key with all settings */
    const char *similar = r->c->n_warnings < SUGGESTIONS_MOST ? conf_similar_key(p->key) : NULL;
    char *text = similar ? xasprintf("unknown setting, ignored; did you mean %s?", similar)
                         : xstrdup("unknown setting, ignored; check the spelling");
    warn(r, p->line, p->key, text);
    free(text);
}

static int read_entry(struct conf_reader *r, const struct property *p)
{
    int taken = conf_member_add(r->c, p->key, p->value, p->line, r->why);
    if (taken != 1) return taken;
    const struct conf_option *o = conf_option_find(p->key);
    if (o && o->type == CONF_REFUSED && strcasecmp(p->value, o->fallback) != 0)
        return fail(r, p->line, p->key, "not supported: %s", o->help);
    if (!o)
        warn_unknown(r, p);
    else if (o->type >= CONF_UNUSED)
        note_option(r, o, p);
    else
        return set_option(r, o, p);
    return 0;
}

/* Takes ownership of the warning. */
static void warn_of_list(struct conf *c, char *warning)
{
    conf_warn(c, warning);
    if (!c->list_slip) c->list_slip = warning;
}

/* Warns about an entry that has no effect because its key contains an invisible character. Returns false for any other
 * entry. */
static bool warn_if_hidden(struct conf_reader *r, const struct property *p)
{
    char *problem = conf_invisible_problem(p->key);
    if (!problem) return false;

    char *key = conf_visible_key(p), *warning = entry_text(r, p->line, *key ? key : "empty line", problem);
    bool is_of_list = strncmp(key, "server.", strlen("server.")) == 0 || strcmp(key, "dynamicConfigFile") == 0;
    if (is_of_list)
        warn_of_list(r->c, warning);
    else
        conf_warn(r->c, warning);
    free(key);
    free(problem);
    return true;
}

void conf_warn_of_repeats(struct conf *c, const char *path, const struct properties *props)
{
    for (const struct property *p = props->replaced; p < props->replaced + props->n_replaced; p++) {
        if (strncmp(p->key, "server.", strlen("server.")) != 0) continue;
        warn_of_list(c,
                     xasprintf("%s:%d: %s: line %d has the same key, and ZooKeeper uses only the last one; give each "
                               "server its own id",
                               path, properties_find(props, p->key)->line, p->key, p->line));
    }
}

/* Returns true if an invisible character in the value needs a warning. check_folder() reports the folders, and a
 * password can contain any character. */
static bool is_plain_setting(const struct property *p)
{
    const struct conf_option *o = conf_option_find(p->key);
    bool is_folder = strcmp(p->key, "dataDir") == 0 || strcmp(p->key, "dataLogDir") == 0;
    return o && o->type < CONF_UNUSED && !(o->flags & CONF_SECRET) && !is_folder;
}

static int read_entries(struct conf_reader *r, const struct properties *props)
{
    int rc = 0;
    conf_warn_of_repeats(r->c, r->from, props);

    /* Lines with the same invisible indentation and a blank after it have the same key, and replace each other. */
    for (size_t i = 0; i < props->n_replaced; i++) warn_if_hidden(r, &props->replaced[i]);

    for (size_t i = 0; i < props->count && rc == 0; i++) {
        const struct property *p = &props->items[i];
        if (warn_if_hidden(r, p)) continue;

        rc = read_entry(r, p);
        char *problem = conf_invisible_problem(p->value);
        if (problem && rc != 0) fail(r, p->line, p->key, "%s", problem);
        if (problem && rc == 0 && is_plain_setting(p)) warn(r, p->line, p->key, problem);
        free(problem);
    }
    return rc;
}

/* --- the text for display --- */

/* Settings that zkserver ignores can contain passwords, for example those of the JVM and misspelt ones. */
static bool names_password(const char *text)
{
    return strstr(text, "password") || strstr(text, "Password");
}

static bool is_secret(const char *key)
{
    const struct conf_option *o = conf_option_find(key);
    bool ignored = !o || o->type >= CONF_UNUSED;
    return ignored ? names_password(key) : (o->flags & CONF_SECRET) != 0;
}

static bool has_secret(const char *text, const struct properties *props)
{
    size_t n;
    const struct conf_option *options = conf_options(&n);
    for (size_t i = 0; i < n; i++)
        if ((options[i].flags & CONF_SECRET) != 0 && strstr(text, options[i].key)) return true;
    for (size_t i = 0; i < props->count; i++)
        if (is_secret(props->items[i].key)) return true;
    return names_password(text);
}

/* Returns the text unchanged unless it contains a secret, even in a comment. Otherwise returns the parsed entries with
 * secrets masked. */
static char *text_to_show(const char *text, size_t len, const struct properties *props)
{
    struct bytes b = {0};
    bytes_put(&b, text, len);
    bytes_u8(&b, 0);
    if (!has_secret((const char *)b.data, props)) return (char *)b.data;
    bytes_clear(&b);
    for (size_t i = 0; i < props->count; i++) {
        const struct property *p = &props->items[i];
        bytes_printf(&b, "%s=%s\n", p->key, is_secret(p->key) ? "***" : p->value);
    }
    return bytes_text(&b);
}

/* --- checks of the whole configuration --- */

static int line_of(const struct conf_reader *r, const char *key)
{
    size_t n;
    return r->lines[conf_option_find(key) - conf_options(&n)];
}

static int32_t ticks_ms(int32_t tick_ms, int32_t n)
{
    int64_t ms = (int64_t)tick_ms * n;
    return ms > INT32_MAX ? INT32_MAX : (int32_t)ms;
}

static int check_timeouts(struct conf_reader *r)
{
    struct conf *c = r->c;
    if (c->core.min_session_ms == -1) c->core.min_session_ms = ticks_ms(c->core.tick_ms, 2);
    if (c->core.max_session_ms == -1) c->core.max_session_ms = ticks_ms(c->core.tick_ms, 20);
    if (c->core.min_session_ms <= c->core.max_session_ms) return 0;
    int line = line_of(r, "minSessionTimeout");
    return fail(r, line > 0 ? line : line_of(r, "maxSessionTimeout"), "minSessionTimeout",
                "%d is larger than maxSessionTimeout (%d); decrease it or increase maxSessionTimeout",
                c->core.min_session_ms, c->core.max_session_ms);
}

/* Fails if one of the entries would have this key without its invisible characters. */
static int check_not_hidden(struct conf_reader *r, const char *key, const struct property *entries, size_t n)
{
    int rc = 0;
    for (size_t i = 0; i < n && rc == 0; i++) {
        char *problem = conf_invisible_problem(entries[i].key), *visible = conf_visible_key(&entries[i]);
        if (problem && strcmp(visible, key) == 0) rc = fail(r, entries[i].line, key, "%s", problem);
        free(visible);
        free(problem);
    }
    return rc;
}

/* Writes an error about a required key. If the file has a similar key that is unknown, the error is about that line. */
static int missing(struct conf_reader *r, const char *key, const char *remedy)
{
    if (check_not_hidden(r, key, r->props->items, r->props->count) != 0) return -1;
    if (check_not_hidden(r, key, r->props->replaced, r->props->n_replaced) != 0) return -1;

    for (size_t i = 0; i < r->props->count; i++) {
        const struct property *p = &r->props->items[i];
        const char *similar = !conf_option_find(p->key) ? conf_similar_key(p->key) : NULL;
        if (similar && strcmp(similar, key) == 0)
            return fail(r, p->line, p->key, "unknown setting; did you mean %s?", key);
    }
    return fail(r, 0, key, "%s", remedy);
}

/* A standalone server does not use these limits, so any number is valid there. */
static int check_ticks(struct conf_reader *r, const char *key, int32_t ticks, int usual)
{
    char remedy[80];
    snprintf(remedy, sizeof remedy, "missing, but required in an ensemble; add %s=%d", key, usual);
    if (line_of(r, key) == 0) return missing(r, key, remedy);
    if (ticks > 0) return 0;
    return fail(r, line_of(r, key), key, "invalid value '%" PRId32 "'; use a number of ticks, for example %d", ticks,
                usual);
}

static int check_ensemble(struct conf_reader *r)
{
    struct conf *c = r->c;
    const struct membership *m = &c->membership;
    size_t voters = membership_voters(m);
    struct membership_problem wrong, doubt;
    r->from = c->list;
    int completed = membership_complete(&c->membership, &wrong, &doubt);
    if (*doubt.text != '\0') conf_warn(c, xasprintf("%s:%d: %s", c->list, doubt.line, doubt.text));
    if (completed != 0) return fail_with(r->why, "%s:%d: %s", c->list, wrong.line, wrong.text);
    if (m->n_servers > MEMBERS_MAX)
        return fail(r, m->servers[MEMBERS_MAX].line, "server",
                    "%zu servers are listed, but the maximum is %d; remove some", m->n_servers, MEMBERS_MAX);
    if (voters == 0 && m->n_servers > 0)
        return fail(r, m->servers[0].line, "server", "all servers are observers; make at least one a participant");
    c->core.standalone = voters == 0 || (voters == 1 && c->standalone_enabled);
    c->core.lone_voter = !c->standalone_enabled;
    c->core.observer_masters = c->observer_port > 0;
    c->core.local_sessions = c->local_sessions && !c->core.standalone;
    c->core.digest_off = !c->digest_enabled;
    if (c->core.standalone && m->n_servers > 1)
        return fail(r, m->servers[0].line, "server",
                    "with only one participant, the server runs standalone and cannot have observers; set "
                    "standaloneEnabled=false or add participants");
    c->filed_version = m->version;
    c->core.config_text = c->core.standalone ? xstrdup("") : membership_text(m);
    r->from = c->path;
    if (c->core.standalone) return 0;
    char *doubt_next = NULL;
    if (c->core.reconfig && conf_next_read(c, &doubt_next) != 0)
        conf_warn(c, xasprintf("%s; the reconfiguration that was in progress is ignored", doubt_next));
    free(doubt_next);
    if (check_ticks(r, "initLimit", c->core.init_limit, 10) != 0 ||
        check_ticks(r, "syncLimit", c->core.sync_limit, 5) != 0)
        return -1;
    if (c->core.read_only && !c->local_sessions)
        warn(r, line_of(r, "readonlymode.enabled"), "readonlymode.enabled",
             "in read-only mode, only clients with existing sessions can connect; add localSessionsEnabled=true to "
             "allow new sessions");
    return 0;
}

static bool ends_with(const char *text, const char *end)
{
    size_t n = strlen(text), m = strlen(end);
    return n >= m && strcmp(text + n - m, end) == 0;
}

static int check_enforced(struct conf_reader *r, const char *key, const char *names)
{
    struct conf *c = r->c;
    int line = line_of(r, key);
    char *schemes = xstrdup(names), *at = NULL;
    int rc = 0;
    for (char *s = strtok_r(schemes, ", \t", &at); s && rc == 0; s = strtok_r(NULL, ", \t", &at)) {
        if (strcmp(s, "sasl") == 0 && !c->knows_sasl)
            rc = fail(r, line, key, "the scheme sasl is not enabled; add authProvider.1=%s",
                      "org.apache.zookeeper.server.auth.SASLAuthenticationProvider");
        else if (strcmp(s, "digest") == 0 && !c->knows_digest)
            rc = fail(r, line, key, "the scheme digest is disabled; remove DigestAuthenticationProvider.enabled=false");
        else if (strcmp(s, "x509") == 0 && !c->knows_x509)
            rc = fail(r, line, key, "the scheme x509 is not enabled; add secureClientPort");
        else if (strcmp(s, "digest") != 0 && strcmp(s, "ip") != 0 && strcmp(s, "sasl") != 0 && strcmp(s, "x509") != 0)
            rc = fail(r, line, key, "unknown scheme '%s'; use digest, ip, sasl or x509", s);
        else
            conf_list_add(&c->enforced, s);
    }
    free(schemes);
    if (rc == 0 && c->enforced.n == 0)
        rc = fail(r, line, key, "missing, but required by enforce.auth.enabled; use digest, ip, sasl or x509");
    return rc;
}

/* Checks that a setting for SASL between servers, if it is true, comes with another one. */
static int check_needs(struct conf_reader *r, const char *key, bool value, const char *other, bool there)
{
    if (!value || there) return 0;
    return fail(r, line_of(r, key), key, "requires %s=true; add that setting, or remove this one", other);
}

static int check_quorum_sasl(struct conf_reader *r)
{
    static const char enable[] = "quorum.auth.enableSasl", learner[] = "quorum.auth.learnerRequireSasl",
                      server[] = "quorum.auth.serverRequireSasl";
    const struct conf *c = r->c;
    if (check_needs(r, server, c->quorum_sasl_required, enable, c->quorum_sasl) != 0) return -1;
    if (check_needs(r, learner, c->quorum_sasl_learner, enable, c->quorum_sasl) != 0) return -1;
    return check_needs(r, server, c->quorum_sasl_required, learner, c->quorum_sasl_learner);
}

/* Checks the options for TLS and authentication. Source: QuorumPeerConfig.java, AuthenticationHelper.java. */
static int check_security(struct conf_reader *r)
{
    struct conf *c = r->c;
    if (check_quorum_sasl(r) != 0) return -1;
    if (*c->secure_address && !c->serves_secure)
        return fail(r, line_of(r, "secureClientPortAddress"), "secureClientPortAddress",
                    "requires secureClientPort; add that setting, or remove this one");
    c->knows_x509 = c->serves_secure || c->port_unification || membership_has_secure_ports(&c->membership);
    for (size_t i = 0; i < c->providers.n; i++) {
        const char *class = c->providers.items[i];
        bool sasl = ends_with(class, ".SASLAuthenticationProvider"),
             x509 = ends_with(class, ".X509AuthenticationProvider"),
             digest = ends_with(class, ".DigestAuthenticationProvider");
        c->knows_digest |= digest; /* as in Apache, although DigestAuthenticationProvider.enabled is false */
        c->knows_sasl |= sasl;
        c->knows_x509 |= x509;
        if (!sasl && !x509 && !digest && !ends_with(class, ".IPAuthenticationProvider"))
            warn(r, 0, "authProvider",
                 "this authentication provider is not supported, so its ACL scheme is not available");
    }
    if (c->require_sasl) return check_enforced(r, "sessionRequireClientSASLAuth", "sasl");
    return c->enforce_auth ? check_enforced(r, "enforce.auth.schemes", c->enforce_schemes) : 0;
}

/* Returns what is wrong with a path that a shell or another system would understand, or NULL. */
static const char *path_mistake(const char *path)
{
    size_t len = strlen(path);
    if (*path == '~') return "~ is not expanded to the home folder";
    if (*path == '$') return "variables are not expanded here";
    if (*path == '"' || *path == '\'') return "quotes are not removed from the value";
    if (len > 2 && isalpha((unsigned char)path[0]) && path[1] == ':') return "this is a Windows path";
    return NULL;
}

/* The server creates a folder with exactly this name. */
static void check_folder(struct conf_reader *r, const char *key, const char *path)
{
    char *slip = conf_path_slip(path);
    const char *mistake = path_mistake(path) ? path_mistake(path) : slip;
    char *here = mistake ? getcwd(NULL, 0) : NULL;
    if (!here) {
        free(slip);
        return;
    }
    const char *above = *path != '/' ? here : "", *slash = *path != '/' ? "/" : "";
    char *text =
        xasprintf("%s, so the server uses the folder %s%s%s; write a plain absolute path", mistake, above, slash, path);
    warn(r, line_of(r, key), key, text);
    free(text);
    free(here);
    free(slip);
}

static void check_max_buffer(struct conf_reader *r)
{
    enum { USUAL_MIN = 1024 };
    int32_t max = r->c->max_buffer;
    if (max >= USUAL_MIN) return;
    char *text = xasprintf("this value is very small: clients can only send requests of up to %" PRId32 " bytes", max);
    warn(r, line_of(r, "jute.maxbuffer"), "jute.maxbuffer", text);
    free(text);
}

static int check_guarantees(struct conf_reader *r)
{
    struct slice wrong;
    r->c->core.ephemerals_max = 2 * (int64_t)r->c->max_buffer;
    if (weak_parse(slice_str(r->c->guarantees), &r->c->core.weak, &wrong)) return 0;
    struct bytes names = {0};
    weak_put(&names, UINT32_MAX);
    int rc = fail(r, line_of(r, "guarantees"), "guarantees",
                  "unknown word '%.*s'; use apache, strict, or a list of these words: %.*s", SLICE_ARG(wrong),
                  SLICE_ARG(bytes_slice(&names)));
    bytes_free(&names);
    return rc;
}

static void replace_invalid_limits(struct conf *c)
{
    int32_t *const times[] = {&c->admin_idle_ms, &c->sessionless_ms, &c->connect_ms};
    for (size_t i = 0; i < sizeof times / sizeof *times; i++)
        if (*times[i] < 1) *times[i] = INT32_MAX;
    if (c->core.min_session_ms < -1) c->core.min_session_ms = 0;
    if (c->purge_keep < 3) c->purge_keep = 3;
}

static int check(struct conf_reader *r)
{
    struct conf *c = r->c;
    if (*c->data_dir == '\0') return missing(r, "dataDir", "missing; add dataDir=<folder>");
    check_folder(r, "dataDir", c->data_dir);
    if (*c->data_log_dir != '\0') check_folder(r, "dataLogDir", c->data_log_dir);
    check_max_buffer(r);
    replace_invalid_limits(c);
    if (*c->data_log_dir == '\0') {
        free(c->data_log_dir);
        c->data_log_dir = xstrdup(c->data_dir);
    }
    c->serves_plain = line_of(r, "clientPort") != 0;
    c->serves_secure = line_of(r, "secureClientPort") != 0;
    bool own_port = c->serves_plain || c->serves_secure;
    for (size_t i = 0; i < c->membership.n_servers && !own_port; i++)
        own_port = c->membership.servers[i].client_port != 0 || c->membership.servers[i].secure_port != 0;
    if (!own_port) return missing(r, "clientPort", "missing; add clientPort=2181");
    c->peer_type_line = line_of(r, "peerType");
    c->admin_port_given = line_of(r, "admin.serverPort") != 0;
    c->metrics_port_given = line_of(r, "metricsProvider.httpPort") != 0;
    if (*c->admin_url != '/')
        return fail(r, line_of(r, "admin.commandURL"), "admin.commandURL",
                    "'%s' does not begin with a slash; use a path such as /commands", c->admin_url);
    if (check_guarantees(r) != 0) return -1;
    return check_timeouts(r) != 0 || check_security(r) != 0 ? -1 : check_ensemble(r);
}

/* --- differences from Apache ZooKeeper --- */

/* Takes ownership of the text, which may be NULL. */
static void add_difference(struct conf *c, int line, const char *key, char *text)
{
    if (text && line > 0 && c->n_differences < CONF_DIFFERENCES_MOST) {
        char *entry = xasprintf("%s: %s", key, text);
        make_one_line(entry);
        c->differences[c->n_differences++] = (struct conf_difference){line, entry};
    }
    free(text);
}

/* Returns true if Apache ZooKeeper gets the same value from another line or from an option of the JVM. */
static bool has_equivalent(const struct conf_reader *r, const struct properties *flags, const struct property *p)
{
    const char *plain = conf_plain_key(p->key);
    bool is_bare = conf_is_bare_property(plain);
    const struct property *other = is_bare ? NULL : properties_find(r->props, plain);

    /* A later line replaces this one in zkserver. */
    if (other && other->line > p->line) return true;
    if (!other) other = properties_find(flags, is_bare ? plain : p->key);
    return other && strcmp(other->value, p->value) == 0;
}

static void find_differences(const struct conf_reader *r, const struct properties *flags)
{
    struct conf *c = r->c;
    if (!c->standalone_enabled && c->membership.n_servers == 0)
        add_difference(c, line_of(r, "standaloneEnabled"), "standaloneEnabled", xstrdup(CONF_APACHE_NEEDS_SERVERS));
    if (!c->serves_plain)
        add_difference(c, line_of(r, "clientPortAddress"), "clientPortAddress", xstrdup(CONF_APACHE_NEEDS_PORT));

    for (size_t i = 0; i < r->props->count; i++) {
        const struct property *p = &r->props->items[i];
        add_difference(c, p->line, p->key, conf_rejected_by_apache(p->key, p->value));

        bool is_applied = conf_option_find(p->key) != NULL;
        if (is_applied && !has_equivalent(r, flags, p))
            add_difference(c, p->line, p->key, conf_ignored_by_apache(p->key));
    }
}

/* --- public functions --- */

/* Returns the key that zoo.cfg uses, or NULL if the property does not concern the server. */
static const char *key_of_flag(const char *key)
{
    const char *plain = conf_plain_key(key);
    return plain != key || conf_is_bare_property(key) ? plain : NULL;
}

static bool is_in_file(const struct properties *props, const char *key)
{
    char *long_key = xasprintf("zookeeper.%s", key);
    bool there = properties_find(props, key) || properties_find(props, long_key);
    free(long_key);
    return there;
}

static int read_flags(struct conf_reader *r, const struct properties *flags, const struct properties *props)
{
    int rc = 0;
    r->from = CONF_SERVER_FLAGS " or " CONF_FLAGS;
    for (size_t i = 0; i < flags->count && rc == 0; i++) {
        const char *key = key_of_flag(flags->items[i].key);
        if (!key || is_in_file(props, key)) continue;
        struct property p = {xstrdup(key), flags->items[i].value, -1};
        rc = read_entry(r, &p);
        free(p.key);
    }
    r->from = r->c->path;
    return rc;
}

static int read_members(struct conf_reader *r, const struct properties *props, const char *folder)
{
    struct conf *c = r->c;
    if (*c->dynamic_file == '\0') return 0;
    for (size_t i = 0; i < props->count; i++) {
        const struct property *p = &props->items[i];
        if (strncmp(p->key, "server.", 7) == 0 || membership_groups_key(p->key))
            return fail(r, p->line, p->key, "not allowed here, because dynamicConfigFile is set; move the line to %s",
                        c->dynamic_file);
    }

    if (folder && *c->dynamic_file != '/') {
        char *path = xasprintf("%s/%s", folder, c->dynamic_file);
        free(c->dynamic_file);
        c->dynamic_file = path;
    }
    c->list = c->dynamic_file;
    return conf_dynamic_read(c, r->why);
}

int conf_parse_for(struct conf *c, const char *path, struct slice text, const struct conf_process *p, char **why)
{
    struct properties flags = {0};
    if (p->server_flags) properties_take_flags(&flags, p->server_flags);
    if (p->flags) properties_take_flags(&flags, p->flags);

    *c = (struct conf){.path = xstrdup(path), .listen = p->listen ? xstrdup(p->listen) : NULL};
    c->list = c->path;
    size_t n;
    const struct conf_option *options = conf_options(&n);
    struct conf_reader r = {.c = c, .from = c->path, .why = why, .lines = xcalloc(n, sizeof *r.lines)};
    for (size_t i = 0; i < n; i++)
        if (*options[i].fallback || options[i].type != CONF_INT)
            conf_option_set(c, &options[i], options[i].fallback, NULL, NULL);
    struct properties props = {0};
    r.props = &props;
    int bad = properties_parse(&props, (const char *)text.p, (size_t)text.len), rc = -1;
    if (bad != 0)
        fail(&r, bad, "\\u", "invalid escape sequence; write four hexadecimal digits after \\u");
    else if (read_flags(&r, &flags, &props) == 0 && read_entries(&r, &props) == 0 &&
             read_members(&r, &props, p->folder) == 0)
        rc = check(&r);
    if (rc == 0) find_differences(&r, &flags);
    c->text = text_to_show((const char *)text.p, (size_t)text.len, &props);
    properties_free(&props);
    properties_free(&flags);
    free(r.lines);
    return rc;
}

int conf_read_for(struct conf *c, const char *path, const struct conf_process *p, char **why)
{
    struct bytes text;
    int rc = text_read(&text, path, "zoo.cfg", why);
    if (rc == 0)
        rc = conf_parse_for(c, path, bytes_slice(&text), p, why);
    else
        *c = (struct conf){.path = xstrdup(path)};
    text_free(&text);
    return rc;
}

int conf_read(struct conf *c, const char *path, char **why)
{
    const struct conf_process self = {.server_flags = getenv(CONF_SERVER_FLAGS), .flags = getenv(CONF_FLAGS)};
    return conf_read_for(c, path, &self, why);
}

int conf_parse(struct conf *c, const char *path, const char *text, size_t len, char **why)
{
    return conf_parse_for(c, path, slice_of(text, len), &(struct conf_process){0}, why);
}

void conf_free(struct conf *c)
{
    conf_options_free(c);
    conf_list_free(&c->enforced);
    for (size_t i = 0; i < c->n_warnings; i++) free(c->warnings[i]);
    for (size_t i = 0; i < c->n_notes; i++) free(c->notes[i]);
    for (size_t i = 0; i < c->n_differences; i++) free(c->differences[i].text);
    membership_free(&c->membership);
    membership_free(&c->former);
    free((char *)c->core.next_text);
    free(c->warnings);
    free(c->notes);
    free((char *)c->core.config_text);
    free(c->listen);
    free(c->text);
    free(c->path);
    *c = (struct conf){0};
}
