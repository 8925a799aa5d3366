/* Asks a running ensemble for its configuration. */
#include <event2/event.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "conf/portability.h"
#include "launcher/cluster/members/fourletter.h"
#include "launcher/twin/read/original_read.h"
#include "launcher/znodes/remote.h"

enum { WITHIN_MS = 3000 };

/* The response of one server to a request. One of the texts is NULL. */
struct word_reply {
    char *text, *problem;
    bool forbidden; /* the server runs, but its whitelist does not contain the word */
};

static void on_answer(void *arg, const struct fourletter_answer *a)
{
    struct word_reply *h = arg;
    h->forbidden = a->not_allowed;
    if (a->text && !a->not_allowed)
        h->text = xstrdup(a->text);
    else
        h->problem = xstrdup(a->not_allowed ? "it is not in 4lw.commands.whitelist" : a->problem);
}

/* Sends a text and returns what the server sends until it closes the connection. */
static struct word_reply ask(const char *host, uint16_t port, const char *words)
{
    struct word_reply h = {0};
    struct event_base *base = event_base_new();
    fourletter_send(base, NULL, host, port, words, WITHIN_MS, on_answer, &h);
    event_base_dispatch(base);
    event_base_free(base);
    return h;
}

static void heard_free(struct word_reply *h)
{
    free(h->text);
    free(h->problem);
    *h = (struct word_reply){0};
}

static uint16_t port_of(const struct host *h)
{
    return (uint16_t)strtoul(h->port, NULL, 10);
}

/* --- conf --- */

/* Returns true for lines of `conf` that are no settings, or have the value of a setting that is not set. */
static bool is_information(const char *key, const char *value)
{
    static const char *const keys[] = {"dataDirSize", "dataLogSize", "serverId",   "electionPort",
                                       "quorumPort",  "peerType",    "membership", "version"};
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++)
        if (strcmp(keys[i], key) == 0) return true;
    return strcmp(value, "-1") == 0;
}

/* Adds the settings that are not known yet, and the list of servers. */
static void put_conf(struct original_conf *to, const char *text, const char *name)
{
    struct original all = {0};
    struct original_conf *c = original_add(&all);
    char *why = NULL;
    original_put_text(c, slice_str(text), name, false, &why);
    for (size_t i = 0; i < c->n; i++) {
        const struct original_line *l = &c->lines[i];
        bool member = strncmp(l->key, "server.", 7) == 0 || strncmp(l->key, "group.", 6) == 0 ||
                      strncmp(l->key, "weight.", 7) == 0;
        if (member || (!is_information(l->key, l->value) && !original_find(to, l->key)))
            original_put(to, l->key, l->value, xstrdup(l->place));
    }
    free(why);
    original_free(&all);
}

/* Adds a server line from the response to `conf` of a server before 3.5, which does not contain the members. Returns
 * false if the server is standalone. */
static bool put_itself(struct original_conf *to, const char *text, const struct host *h)
{
    struct original all = {0};
    struct original_conf *c = original_add(&all);
    char *why = NULL;
    original_put_text(c, slice_str(text), "conf", false, &why);
    const struct original_line *id = original_find(c, "serverId"), *type = original_find(c, "peerType");
    bool member = id && original_find(c, "quorumPort");
    char *key = member ? xasprintf("server.%s", id->value) : NULL;
    char *value = xasprintf("%s:1:2%s", h->name, type && strcmp(type->value, "1") == 0 ? ":observer" : "");
    if (member) original_put(to, key, value, xasprintf("conf of %s:%s", h->name, h->port));
    free(key);
    free(value);
    free(why);
    original_free(&all);
    return member;
}

static size_t count_servers(const struct original_conf *c)
{
    size_t n = 0;
    for (size_t i = 0; i < c->n; i++) n += strncmp(c->lines[i].key, "server.", 7) == 0;
    return n;
}

static bool has_servers(const struct original_conf *c)
{
    return count_servers(c) > 0;
}

/* Returns the role that a server reports, such as "follower", or NULL. The caller frees it. */
static char *role_of(const struct host *h)
{
    static const char key[] = "\nMode: ";
    struct word_reply heard = ask(h->name, port_of(h), "srvr");
    const char *at = heard.text ? strstr(heard.text, key) : NULL;
    char *role = at ? xasprintf("%.*s", (int)strcspn(at + sizeof key - 1, "\r\n"), at + sizeof key - 1) : NULL;
    heard_free(&heard);
    return role;
}

/* Looks for servers that belong to an ensemble although no other member is known: a follower has a leader, and an
 * ensemble before 3.5 has at least two servers. Returns an error message, or NULL. */
static char *missing_members(const struct original_conf *c, const struct hosts *hosts, bool only_themselves)
{
    char *why = NULL;
    for (size_t i = 0; i < hosts->count && !why && count_servers(c) < 2; i++) {
        const struct host *h = &hosts->list[i];
        char *role = role_of(h);
        if (role && (strcmp(role, "follower") == 0 || strcmp(role, "observer") == 0 ||
                     (only_themselves && strcmp(role, "leader") == 0)))
            why = xasprintf(
                "%s:%s is the %s of an ensemble, but does not report the other members; give the addresses of "
                "all members, HOST:PORT,HOST:PORT,...",
                h->name, h->port, role);
        free(role);
    }
    return why;
}

/* Asks the servers for `conf`, until one tells the members. *only_themselves: they report no others. Returns a server
 * that runs but does not answer `conf`, if no server answers it; else NULL. */
static const struct host *read_confs(struct original_conf *c, const struct hosts *hosts, struct twin *t,
                                     bool *only_themselves, char **problem)
{
    const struct host *silent = NULL;
    size_t first = hosts->count;
    for (size_t i = 0; i < hosts->count && !(first < hosts->count && has_servers(c)); i++) {
        const struct host *h = &hosts->list[i];
        struct word_reply heard = ask(h->name, port_of(h), "conf");
        char *name = xasprintf("conf of %s:%s", h->name, h->port);
        if (heard.text && first == hosts->count) first = i;
        if (heard.text) put_conf(c, heard.text, name);
        if (heard.forbidden && !silent) silent = h;
        if (heard.problem && !*problem) *problem = xasprintf("%s: %s", name, heard.problem);
        if (heard.problem)
            twin_note(t, TWIN_UNKNOWN, xasprintf("%s:%s", h->name, h->port), xstrdup("conf"), xstrdup(""),
                      heard.problem);
        free(name);
        heard_free(&heard);
    }
    /* Servers before 3.5 report only themselves. */
    bool member = !has_servers(c);
    for (size_t i = first; i < hosts->count && member; i++) {
        struct word_reply heard = ask(hosts->list[i].name, port_of(&hosts->list[i]), "conf");
        if (heard.text) member = put_itself(c, heard.text, &hosts->list[i]);
        heard_free(&heard);
    }
    *only_themselves = first < hosts->count && member;
    if (*only_themselves && has_servers(c))
        twin_note(
            t, TWIN_UNKNOWN, xasprintf("conf of %s:%s", hosts->list[first].name, hosts->list[first].port),
            xstrdup("server.*"), xasprintf("%zu servers", count_servers(c)),
            "versions before 3.5 do not report the other members, so only the servers given to --like are copied");
    return first == hosts->count ? silent : NULL;
}

/* --- admin pages --- */

/* Returns the JSON object of an admin page, a new reference, or NULL with *problem. */
static json_t *read_page(const char *host, uint16_t port, const char *page, char **problem)
{
    char *request = xasprintf("GET /commands/%s HTTP/1.0\r\nHost: %s\r\n\r\n", page, host);
    struct word_reply h = ask(host, port, request);
    const char *body = h.text ? strstr(h.text, "\r\n\r\n") : NULL;
    json_t *all = body ? json_loads(body + 4, 0, NULL) : NULL;
    if (!all && !*problem)
        *problem = xstrdup(h.problem ? h.problem : "the reply on this port is not from ZooKeeper's AdminServer");
    heard_free(&h);
    free(request);
    return all;
}

/* Returns true if a property has its default value. zkserver lists such properties as well. */
static bool is_default(const char *key, const char *value)
{
    const struct conf_option *o = conf_option_find(key);
    return !*value || (o && strcasecmp(o->fallback, value) == 0);
}

/* Adds the content of zoo.cfg at the start of the server, and the options of its JVM. */
static bool read_admin(struct original_conf *c, const struct host *h, uint16_t port, char **problem)
{
    static const char prefix[] = "zookeeper.";
    char *why = NULL, *place = xasprintf("zoo.cfg of %s", h->name);
    json_t *first = read_page(h->name, port, "initial_configuration", problem), *v;
    const char *text = json_string_value(json_object_get(first, "initial_configuration")), *key;
    if (text) original_put_text(c, slice_str(text), place, false, &why);
    json_t *all = first ? read_page(h->name, port, "system_properties", problem) : NULL;
    json_object_foreach(all, key, v)
    {
        bool ours = strncmp(key, prefix, sizeof prefix - 1) == 0 && strncmp(key, "zookeeper.log", 13) != 0 &&
                    strcmp(key, "zookeeper.root.logger") != 0;
        if (ours && json_is_string(v) && !is_default(key, json_string_value(v)) &&
            !original_find(c, key + sizeof prefix - 1))
            original_put(c, key + sizeof prefix - 1, json_string_value(v), xasprintf("JVM of %s: %s", h->name, key));
    }
    json_object_foreach(all, key, v)
    {
        const char *plain = conf_plain_key(key);
        bool is_read = conf_is_bare_property(plain) == (plain == key);
        if (is_read && json_is_string(v)) original_confirm(c, plain, json_string_value(v));
    }
    bool ok = first != NULL;
    json_decref(first);
    json_decref(all);
    free(place);
    free(why);
    return ok;
}

/* --- four-letter words --- */

/* Adds the four-letter words that a server answers, for a server whose whitelist cannot be read. */
static void put_words(struct original_conf *c, const struct host *h)
{
    static const char *const words[] = {"srvr", "ruok", "mntr", "stat", "conf", "isro", "envi"};
    struct bytes allowed = {0};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        struct word_reply heard = ask(h->name, port_of(h), words[i]);
        if (heard.text && *heard.text) bytes_printf(&allowed, "%s%s", allowed.len > 0 ? "," : "", words[i]);
        heard_free(&heard);
    }
    bytes_u8(&allowed, 0);
    if (allowed.len > 1)
        original_put(c, "4lw.commands.whitelist", (char *)allowed.data,
                     xasprintf("answers of %s:%s", h->name, h->port));
    bytes_free(&allowed);
}

/* --- all together --- */

bool original_running(struct original *o, struct twin *t, const struct running *r, char **why)
{
    struct original_conf *c = original_add(o);
    char *problem = NULL, *silent = NULL;
    bool admin = false, only_themselves = false;
    for (size_t i = 0; i < r->hosts->count && !admin; i++)
        admin = read_admin(c, &r->hosts->list[i], r->admin_port, &problem);
    if (!admin) {
        char *reason = xasprintf("the admin pages could not be read (%s); settings that the four-letter word `conf` "
                                 "does not show get their default values",
                                 problem);
        twin_note(t, TWIN_UNKNOWN, xasprintf("%s:%u", r->hosts->list[0].name, r->admin_port), xstrdup("zoo.cfg"),
                  xstrdup(""), reason);
        free(reason);
    }
    const struct host *asked = read_confs(c, r->hosts, t, &only_themselves, &silent);
    if (!has_servers(c) && r->config) put_conf(c, r->config, "/zookeeper/config");
    if (!has_servers(c) && asked && r->opens_session) {
        char *config = remote_config(asked->name, port_of(asked));
        if (config) put_conf(c, config, "/zookeeper/config");
        free(config);
    }
    if (c->n > 0 && !admin) put_words(c, &r->hosts->list[0]);
    if (c->n == 0)
        *why = xasprintf("the configuration cannot be read: %s", silent ? silent : "no server answers");
    else
        *why = missing_members(c, r->hosts, only_themselves);
    free(problem);
    free(silent);
    return !*why;
}
