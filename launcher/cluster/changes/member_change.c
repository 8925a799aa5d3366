/* Checks and applies the changes of a restart. */
#include "launcher/cluster/changes/member_change.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/protocol/fields.h"
#include "os/files/text.h"

/* --- the request --- */

/* Returns why `restart` cannot apply these settings, or NULL. The caller frees the text. */
static char *fixed_key_problem(const struct setting_map *settings)
{
    /* The supervisor depends on these keys to follow the members and to reach the servers. */
    static const char *const fixed[] = {"reconfigEnabled", "dynamicConfigFile", "standaloneEnabled", "peerType"};
    for (size_t i = 0; i < sizeof fixed / sizeof *fixed; i++)
        if (setting_map_find(settings, fixed[i]))
            return xasprintf("`restart` cannot change %s; stop the cluster, and change it with `up --set`", fixed[i]);
    return NULL;
}

static bool read_engine(struct member_change *change, const char *engine, const char *home, char **why)
{
    char *release = NULL;
    int apaches;
    bool ok = !strchr(engine, ':') && engine_parse(engine, &apaches, &release, NULL);
    if (!ok) *why = xasprintf("--engine takes zkserver, apache, or a release such as apache@3.9.6, not '%s'", engine);
    if (ok && release && !*home)
        *why = xstrdup("a release of Apache ZooKeeper can be downloaded only from the command line; run "
                       "the command in a terminal");
    change->has_release = release != NULL;
    free(release);
    if (*why) return false;
    change->has_engine = true;
    change->engine = apaches ? ENGINE_APACHE : ENGINE_ZKSERVER;
    change->home = apaches && *home ? xstrdup(home) : NULL;
    return true;
}

bool member_change_read(struct member_change *change, const json_t *request, char **why)
{
    const json_t *lines = FIELD(request, restart_request, set);
    const char *engine = FIELD(request, restart_request, engine);
    *change = (struct member_change){.moves = FIELD(request, restart_request, new_address)};
    for (size_t i = 0; i < json_array_size(lines) && !*why; i++) {
        const char *line = json_string_value(json_array_get(lines, i));
        *why = setting_map_take_option(&change->settings, line ? line : "", ORIGIN_RESTART);
    }
    if (!*why) *why = fixed_key_problem(&change->settings);
    return !*why && (!*engine || read_engine(change, engine, FIELD(request, restart_request, home), why));
}

void member_change_free(struct member_change *change)
{
    setting_map_free(&change->settings);
    free(change->home);
}

/* --- checks before a server is stopped --- */

bool member_change_empties(const struct member *m, const struct member_change *change)
{
    return change->has_engine && change->engine != m->engine;
}

/* Returns why the server would not start with these settings, or NULL. */
static char *settings_problem(const struct member *m, const struct setting_map *sets)
{
    struct bytes text;
    struct conf conf;
    char *why = NULL;
    if (text_read(&text, m->cfg, "zoo.cfg", &why) == 0) {
        conf_change(&text, sets);
        if (start_place_parse(&m->place, &conf, m->cfg, bytes_slice(&text), &why) == 0)
            conf_take_id(&conf, m->id, &why);
        conf_free(&conf);
    }
    text_free(&text);
    return why;
}

static char *engine_problem(const struct cluster *c, const struct member *m, enum engine engine)
{
    char *why = NULL;
    if (c->reconfigures)
        return xstrdup("with reconfigEnabled=true, a server cannot change between zkserver and Apache ZooKeeper; add "
                       "a server with `add --engine`, and remove the old server");
    if (!member_has_managed_data(m))
        return xasprintf("cannot change the engine of zoo%d: the new engine needs an empty dataDir. `restart` cannot "
                         "move the old data away, because %s is outside the cluster's folder",
                         m->id, m->data_dir);
    security_takes(c, engine, &why);
    return why;
}

char *member_change_refusal(const struct cluster *c, const struct member *m, const struct member_change *change)
{
    if (change->moves && !c->topology.hostnames)
        return xstrdup("--new-address needs host names; start the cluster with `up --hostnames` or `run --hostnames`");
    char *why = member_change_empties(m, change) ? engine_problem(c, m, change->engine) : NULL;
    return why || !change->settings.n ? why : settings_problem(m, &change->settings);
}

void member_change_add_undo(struct setting_map *undo, const struct member *m, const struct member_change *change)
{
    struct bytes text = {0};
    if (change->settings.n && text_read(&text, m->cfg, "zoo.cfg", NULL) == 0)
        conf_add_undo(undo, bytes_slice(&text), &change->settings);
    text_free(&text);
}

/* --- settings --- */

/* Changes lines of a file, and writes the result to `to`. The rest stays as it is, because a server writes the name of
 * its list of members into this file. */
static bool change_file(const char *from, const char *to, const struct setting_map *sets, char **why)
{
    struct bytes text;
    bool ok = text_read(&text, from, "zoo.cfg", why) == 0;
    if (ok) conf_change(&text, sets);
    ok = ok && conf_file_write(to, &text, why);
    text_free(&text);
    return ok;
}

/* Gives the member a copy of its configuration if the user has written it. */
static bool use_copy(const struct cluster *c, struct member *m, char **why)
{
    /* The user may have taken over a generated file by removing its first line. */
    bool is_taken_over = !conf_is_in_copies(m->cfg) && cluster_has_users_conf(c, m->id);
    if (m->conf != PLAN_CONF_KEEP && !is_taken_over) return true;

    char *copy = xasprintf(COPIED_CONFS "/zoo%d.cfg", m->id);
    if (!folder_make(COPIED_CONFS, why) || !change_file(m->cfg, copy, &(struct setting_map){0}, why)) {
        free(copy);
        return false;
    }
    m->own = m->cfg;
    m->cfg = copy;
    m->conf = PLAN_CONF_COPY;
    return true;
}

static bool change_settings(const struct cluster *c, struct member *m, const struct setting_map *sets,
                            struct failure *f)
{
    bool had_certificate = security_covers_quorum(&c->topology, m);
    setting_map_merge(&m->changes, sets);

    /* After --tls, a setting that enables TLS between the servers gets its stores, as it does in `up`. */
    struct setting_map stores = {0}, changes = {0};
    if (!had_certificate) conf_add_quorum_tls(&stores, &c->topology, m);
    for (size_t i = 0; i < stores.n; i++) {
        const struct setting *s = &stores.items[i];
        bool is_in_file = topology_sets(&c->topology, s->key) || setting_map_find(&m->changes, s->key);
        if (!is_in_file) setting_map_set(&changes, s->key, s->value, s->origin, s->reason);
    }
    bool ok = !stores.n || security_issue(m, CERTIFICATE_FOR_SERVERS, CERTIFICATE_RENEWED, &f->text);

    setting_map_merge(&changes, sets);
    ok = ok && change_file(m->cfg, m->cfg, &changes, &f->text);
    if (ok) start_record_changed(c, m, &changes);
    ok = ok && (!m->run_cfg || change_file(m->run_cfg, m->run_cfg, &changes, &f->text));
    setting_map_free(&stores);
    setting_map_free(&changes);
    return ok && member_read_back(m, f);
}

/* --- the engine --- */

/* Makes the clients of a member that leaves Apache ZooKeeper connect to its process instead of a relay. */
static void end_relay(struct cluster *c, size_t at, struct ports *ports)
{
    struct member *m = &c->members[at];
    relays_move_clients(c->relays, at, NULL);
    ports_give_up(ports, m->inner_port);
    m->inner_port = 0;
    free(m->run_cfg);
    m->run_cfg = NULL;
}

static bool change_engine(struct cluster *c, size_t at, enum engine engine, struct ports *ports, struct failure *f)
{
    struct member *m = &c->members[at];
    struct disk d = disk_locate(m);
    disk_read_aside(&d, m);
    bool has_room = plan_check_aside(m, &d, f);
    disk_free(&d);
    if (!has_room) return false;

    if (!member_move_data_aside(m, f)) return false;
    start_record_emptied(c, m->id);
    if (m->run_cfg) end_relay(c, at, ports);
    m->engine = engine;

    if (!reserve_for_apache(c, at, c->n, ports, f)) return false;
    if (!write_conf(c, at, f)) return false;
    if (!write_folders(m, f)) return false;
    return apache_confs(c, ports, &f->text) == 0;
}

/* --- the address --- */

/* Reserves the member's client ports at the next address at which they are free. The previous address stays reserved,
 * so that it refuses connections, and no other cluster gets the clients that still use it. */
static bool reserve_next_address(struct member *m, uint16_t common_port, struct ports *ports, char **why)
{
    enum { TRIES = 16 };
    char *address = hostnames_next_address(m->client_host);
    for (int tries = 1;; tries++) {
        bool has_own = ports_reserve(ports, address, m->client_port);
        if (has_own && (m->client_port == common_port || ports_reserve(ports, address, common_port))) break;
        if (errno != EADDRINUSE || tries == TRIES) {
            *why = xasprintf("cannot use %s:%u for zoo%d: %s", address, m->client_port, m->id, strerror(errno));
            free(address);
            return false;
        }
        char *next = hostnames_next_address(address);
        free(address);
        address = next;
    }
    ports_confirmed(ports);
    free(m->client_host);
    m->client_host = address;
    return true;
}

static bool change_address(struct cluster *c, size_t at, struct ports *ports, char **why)
{
    struct member *m = &c->members[at];
    if (!reserve_next_address(m, c->common_port, ports, why)) return false;
    if (m->run_cfg) relays_move_clients(c->relays, at, m->client_host);

    struct setting_map address = {0};
    setting_map_set(&address, conf_address_key(&c->topology), m->client_host, ORIGIN_RESTART, NULL);
    bool ok = change_file(m->cfg, m->cfg, &address, why) &&
              (!c->topology.tls || security_issue(m, CERTIFICATE_FOR_CLIENTS, CERTIFICATE_RENEWED, why));
    if (ok) start_record_changed(c, m, &address);
    setting_map_free(&address);
    return ok;
}

bool member_change_apply(struct cluster *c, size_t at, const struct member_change *change, struct ports *ports,
                         struct failure *f)
{
    struct member *m = &c->members[at];
    if (change->moves && !change_address(c, at, ports, &f->text)) return false;
    if (!change->settings.n && !change->has_engine) return true;
    if (!use_copy(c, m, &f->text)) return false;
    if (member_change_empties(m, change) && !change_engine(c, at, change->engine, ports, f)) return false;
    if (change->has_engine) {
        free(m->home);
        m->home = change->home ? xstrdup(change->home) : NULL;
    }
    return (!change->settings.n || change_settings(c, m, &change->settings, f)) &&
           membership_store_changes(c, &f->text);
}
