/* Reserves the ports of a plan and writes its files. */
#include "launcher/cluster/setup/plan_apply.h"

#include <assert.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/text/quote.h"
#include "base/xalloc.h"
#include "conf/change.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/changes/member_start.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/running.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/handover.h"
#include "launcher/cluster/setup/own_lists.h"
#include "launcher/cluster/setup/owner_data.h"
#include "launcher/cluster/setup/plan_notice.h"
#include "launcher/cluster/setup/plan_outline.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/start_check.h"
#include "launcher/system/platform.h"
#include "launcher/system/program.h"
#include "os/files/text.h"
#include "os/names/names.h"
#include "store/dir.h"
#include "store/reader.h"
#include "wire/membership.h"
#include "wire/proto.h"

/* --- the list of members from the previous run --- */

/* Apache ZooKeeper starts with its copy of a configuration, whose list has no version. A leader with that list rejects
 * servers with a version. */
static bool any_apache(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].engine == ENGINE_APACHE && c->members[i].membership != MEMBER_GONE) return true;
    return false;
}

/* Returns true if a quorum has accepted the epoch of this version. Later lists then have higher versions. */
static bool has_history(const struct cluster *c, int64_t version)
{
    member_set have = 0;
    for (size_t i = 0; i < c->n; i++) {
        struct store_reader *r = reader_open(c->members[i].data_dir, c->members[i].log_dir, NULL);
        if (r && reader_extent(r)->accepted_epoch >= zxid_epoch(version)) have |= member_bit((int)i);
        reader_close(r);
    }
    return is_quorum(&c->quorum, have);
}

/* Returns the highest zxid in the data of the members; 0 if they have none. */
static int64_t highest_zxid(const struct cluster *c)
{
    int64_t highest = 0;
    for (size_t i = 0; i < c->n; i++) {
        struct store_reader *r = reader_open(c->members[i].data_dir, c->members[i].log_dir, NULL);
        if (r && reader_extent(r)->last > highest) highest = reader_extent(r)->last;
        reader_close(r);
    }
    return highest;
}

static bool lists_the_same(const struct conf *conf, const struct membership *former, struct bytes *list)
{
    struct bytes old = {0};
    char *text = membership_text(former), *now = membership_text(&conf->membership);
    conf_put_list(conf, slice_str(text), false, &old);
    conf_put_list(conf, slice_str(now), false, list);
    bool same = slice_equal(bytes_slice(&old), bytes_slice(list));
    free(text);
    free(now);
    bytes_free(&old);
    return same;
}

/* Gives the new lists a version if the servers have written one before. Skips this if the servers' data have been
 * deleted, because their next list would then have a lower version. Returns false with *why on failure. */
static bool former_list_keep(const struct cluster *c, const struct membership *former, char **why)
{
    if (former->version == 0 || any_apache(c)) return true;
    int64_t of_same = has_history(c, former->version) ? former->version : 0;

    /* Another list needs a version above all changes in the log. A server would otherwise return to the list of a
     * change that it processes again at its start. */
    int64_t of_other = highest_zxid(c);

    bool ok = true;
    for (size_t i = 0; ok && i < c->n; i++) {
        const struct member *m = &c->members[i];
        struct conf conf;
        struct bytes list = {0};
        bool is_read = start_place_read(&m->place, &conf, m->cfg, NULL) == 0 && conf_take_id(&conf, m->id, NULL) == 0;
        bool needs_version = is_read && conf.core.reconfig && !conf.core.standalone && conf.membership.version == 0;

        int64_t version = 0;
        if (needs_version && lists_the_same(&conf, former, &list))
            version = of_same;
        else if (needs_version && m->conf != PLAN_CONF_KEEP)
            version = of_other;
        if (version) ok = conf_name_list(&conf, &list, version, why);
        bytes_free(&list);
        conf_free(&conf);
    }
    return ok;
}

/* --- ports --- */

/* Returns true if a member of the cluster in this folder has the port. */
static bool cluster_has_port(const char *dir, uint16_t port)
{
    struct cluster c = {.dir = xstrdup(dir), .call = xstrdup("")};
    char *why = NULL;
    bool has = false;
    if (!attached_is(&c)) cluster_read_members(&c, &why);
    for (const struct member *m = c.members; m && m < c.members + c.n; m++)
        has |= m->client_port == port || m->quorum_port == port || m->election_port == port;
    cluster_free(&c);
    free(why);
    return has;
}

/* Returns who uses a port of the member, and how to free it. The caller frees the text. */
static char *port_holder_text(const struct member *m, uint16_t port, const char *program)
{
    struct bytes b = {0};
    char **dirs = running_list();
    for (char **dir = dirs; *dir && !b.len; dir++) {
        if (dir_same(*dir, ".") || !cluster_has_port(*dir, port)) continue;
        bytes_printf(&b, "the cluster in %s; stop that cluster (%s -C ", *dir, program);
        put_word(&b, *dir);
        bytes_printf(&b, " down)");
    }
    running_free(dirs);
    if (b.len) return bytes_text(&b);

    char name[64];
    long server = member_folder_user(m), other = platform_listener(port, name, sizeof name);
    if (server > 0 && (!other || other == server))
        return xasprintf("a server that was started by hand; stop that server (kill %ld)", server);
    return other ? xasprintf("another program, %s (pid %ld); stop that program", name, other)
                 : xstrdup("another program; stop that program");
}

bool member_reserve_port(struct ports *ports, const struct member *m, const char *what, const char *host, uint16_t port,
                         char **why, int *exit)
{
    if (port == 0 || ports_reserve(ports, host, port)) return true;
    if (errno != EADDRINUSE) {
        *why = xasprintf("%s: cannot use %s:%u as %s port: %s", m->cfg, host, port, what,
                         errno == ENOENT ? "unknown host name; see /etc/hosts" : strerror(errno));
        return false;
    }

    char *program = program_call("pseudo-cluster"), *holder = port_holder_text(m, port, program);
    *exit = EXIT_PORT_BUSY;
    *why = xasprintf("%s port %u of %s is used by %s, change the port, or start a cluster on free ports: %s --name "
                     "other up",
                     what, port, m->own && m->ports == PLAN_PORTS_CONF ? m->own : m->cfg, holder, program);
    free(program);
    free(holder);
    return false;
}

static bool reserve(struct ports *ports, const struct member *m, char **why, int *exit)
{
    if (!member_reserve_port(ports, m, "client", m->client_host, m->client_port, why, exit)) return false;
    if (m->standalone) return true;
    return member_reserve_port(ports, m, "quorum", m->quorum_host, m->quorum_port, why, exit) &&
           member_reserve_port(ports, m, "election", m->quorum_host, m->election_port, why, exit);
}

/* Chooses a free port for each port of the member that is 0. */
static bool reserve_free(struct ports *ports, struct member *m, char **why, int *exit)
{
    if (!m->client_port) m->client_port = ports_reserve(ports, m->client_host, 0);
    if (!m->standalone && !m->quorum_port) m->quorum_port = ports_reserve(ports, m->quorum_host, 0);
    if (!m->standalone && !m->election_port) m->election_port = ports_reserve(ports, m->quorum_host, 0);
    if (m->client_port && (m->standalone || (m->quorum_port && m->election_port))) return true;
    *why = xasprintf("no free port for zoo%d on %s: %s", m->id, m->client_host, strerror(errno));
    *exit = EXIT_PORT_BUSY;
    return false;
}

/* Reserves the port of the name for all servers at the address of each new member. It is the client port of the first
 * member. */
static bool reserve_common(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    if (!c->topology.hostnames) return true;
    if (!c->common_port) c->common_port = c->members[0].client_port;
    for (size_t i = p->first; i < c->n; i++) {
        const struct member *m = &c->members[i];
        bool is_own = m->client_port == c->common_port;
        if (!is_own && !member_reserve_port(ports, m, "client", m->client_host, c->common_port, why, exit))
            return false;
    }
    return true;
}

/* Calls reserve_common(). If the first member may have any port, replaces one that another cluster uses at the address
 * of a further member. */
static bool choose_common(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    enum { TRIES = 16 };
    struct member *first = &c->members[0];
    bool is_free = !c->common_port && !first->exact_ports;
    int failed = *exit;

    for (int tries = 1; !reserve_common(c, p, ports, why, exit); tries++) {
        if (!is_free || *exit != EXIT_PORT_BUSY || tries == TRIES) return false;
        *exit = failed;
        free(*why);
        *why = NULL;

        c->common_port = first->client_port = 0;
        if (!reserve_free(ports, first, why, exit)) return false;
    }
    return true;
}

/* Reserves the known ports first, so that no member gets one of them as a free port. */
static bool reserve_all(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    for (size_t i = p->first; i < c->n; i++) {
        struct member *m = &c->members[i];
        int before = ports->count, failed = *exit;
        if (!m->client_port || reserve(ports, m, why, exit)) continue;
        if (m->exact_ports) return false;
        ports_release_above(ports, before);
        m->client_port = m->quorum_port = m->election_port = 0;
        *exit = failed;
        free(*why);
        *why = NULL;
    }
    for (size_t i = p->first; i < c->n; i++)
        if (!reserve_free(ports, &c->members[i], why, exit)) return false;
    return choose_common(c, p, ports, why, exit);
}

/* --- servers that run Apache ZooKeeper --- */

/* Redirects the connections of a server to a relay, because its configuration contains the real address. */
static bool add_detour(struct member *m, const char *host, uint16_t port, uint16_t relay, char **why)
{
    struct addresses found;
    int error = names_find(&found, host, port);
    if (error != 0 || found.n == 0) {
        *why = xasprintf("%s: the host %s: %s", m->cfg, host, names_problem(error));
        return false;
    }
    assert(m->n_detours < DETOURS_MOST);
    m->detours = xrealloc(m->detours, (m->n_detours + 1) * sizeof *m->detours);
    return detour_set(&m->detours[m->n_detours++], &found.list[0].any, relay);
}

/* is_started: the process of `from` may be running with a configuration that has the real address of `to`. */
static bool add_relays(struct cluster *c, size_t from, size_t to, bool is_started, char **why)
{
    if (relays_port(c->relays, RELAY_QUORUM, from, to)) return true;
    const struct member *m = &c->members[to];
    const char *host = reachable_host(m->quorum_host);
    uint16_t quorum = relays_add(c->relays, RELAY_QUORUM, from, to, host, m->quorum_port);
    uint16_t election = quorum ? relays_add(c->relays, RELAY_ELECTION, from, to, host, m->election_port) : 0;
    if (!election) {
        *why = xasprintf("no free port for the proxy that carries the traffic from zoo%d to zoo%d: %s",
                         c->members[from].id, m->id, strerror(errno));
        return false;
    }
    struct member *by = &c->members[from];
    return (!by->reconfigures && !is_started) ||
           (add_detour(by, host, m->quorum_port, quorum, why) && add_detour(by, host, m->election_port, election, why));
}

/* Lends the ports of a server that runs Apache ZooKeeper to Java, which cannot bind reserved ports otherwise, and adds
 * relays between it and the other such servers before the index `end`. Does nothing for other servers. */
static bool lend(struct cluster *c, size_t at, size_t end, struct ports *ports, char **why)
{
    struct member *m = &c->members[at];
    if (m->engine != ENGINE_APACHE) return true;
    ports_share(ports, m->client_port);
    if (!m->standalone) ports_share(ports, m->quorum_port);
    if (!m->standalone) ports_share(ports, m->election_port);
    for (size_t k = 0; k < end && c->relays; k++) {
        const struct member *other = &c->members[k];
        if (k == at || other->engine != ENGINE_APACHE || other->membership == MEMBER_GONE) continue;
        if (!add_relays(c, at, k, false, why) || !add_relays(c, k, at, end > at, why)) return false;
    }
    return true;
}

/* --- files --- */

/* Returns false with *why if the member could not start with its configuration or its dataDir. Changes nothing. */
static bool check_member(const struct cluster *c, size_t at, char **why)
{
    const struct member *m = &c->members[at];
    if (!member_check_data(m, why)) return false;
    if (m->conf == PLAN_CONF_KEEP) return true;

    struct bytes text = {0};
    bool ok = conf_put(&text, c, at, why);
    if (ok) {
        struct conf conf;
        struct member parsed = {0};
        ok = start_place_parse(&m->place, &conf, m->cfg, bytes_slice(&text), why) == 0 &&
             member_take(&parsed, &conf, m->id, &m->place, why) == 0;
        member_free(&parsed);
        conf_free(&conf);
    }
    bytes_free(&text);
    return ok;
}

static bool write_conf(const struct cluster *c, size_t at, char **why)
{
    const struct member *m = &c->members[at];
    struct bytes text = {0};
    char *dir = conf_folder(m->cfg);
    bool ok = folder_make(dir, why) && conf_put(&text, c, at, why) && file_write(m->cfg, &text, why);
    if (ok) conf_drop_lists(m->cfg);
    if (ok) start_record_generated(c, m, bytes_slice(&text));
    bytes_free(&text);
    free(dir);
    return ok;
}

bool member_read_back(struct member *m, char **why)
{
    struct member read;
    bool ok = member_read(&read, m->cfg, m->id, &m->place, why) == 0;
    if (ok) member_take_pace(m, &read);
    member_free(&read);
    return ok;
}

static void drop_conf(const char *dir, int id)
{
    char *path = xasprintf("%s/zoo%d.cfg", dir, id);
    unlink(path);
    free(path);
}

bool member_has_managed_data(const struct member *m)
{
    return data_folder_is_managed(m->data_dir) && data_folder_is_managed(m->log_dir);
}

bool member_drop_data(const struct cluster *c, const struct member *m, char **why)
{
    /* A log is useless without its snapshots, so both folders stay if one does. */
    if (!member_has_managed_data(m)) return true;

    char *data = cluster_path(c, m->data_dir), *log = cluster_path(c, m->log_dir);
    bool ok = data_folders_delete((const char *[]){data, log}, 2, why) == 0;
    if (ok) start_record_emptied(c, m->id);
    free(data);
    free(log);
    return ok;
}

/* Removes the folders and the myid of a member without data, if the launcher has created them. */
static void drop_folders(const struct member *m)
{
    struct made_record record = made_read(".");
    bool owns_data = made_is(&record, ".", MADE_DATA, m->data_dir);
    bool owns_log = made_is(&record, ".", MADE_DATA, m->log_dir);

    char *myid = xasprintf("%s/myid", m->data_dir);
    if (made_find(&record, ".", myid)) unlink(myid);
    free(myid);

    /* Each folder can be the parent of the other. */
    for (int round = 0; round < 2; round++) {
        if (owns_data) rmdir(m->data_dir);
        if (owns_log) rmdir(m->log_dir);
    }

    /* A folder remains if it contains files of the user. A new entry shows that no myid is missing. */
    if (owns_data && access(m->data_dir, F_OK) == 0) made_note(".", MADE_DATA, m->data_dir);
    made_free(&record);
}

bool member_drop_files(const struct cluster *c, const struct member *m, bool keep_data, char **why)
{
    if (conf_is_in_copies(m->cfg) || !cluster_has_users_conf(c, m->id)) {
        unlink(m->cfg);
        conf_drop_lists(m->cfg);
    }
    if (m->run_cfg) unlink(m->run_cfg);
    if (m->run_cfg) conf_drop_lists(m->run_cfg);
    security_drop(m);
    if (keep_data || !member_has_managed_data(m)) return true;

    bool ok = member_drop_data(c, m, why);
    if (ok) drop_folders(m);
    return ok;
}

bool note_members(const char *dir, size_t n, char **why)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s %zu\n", dir, n);
    bool ok = file_write(MEMBERS_NOTE, &text, why);
    bytes_free(&text);
    return ok;
}

/* --- carrying out a plan --- */

/* Reserves the ports of the new members and checks them. A failure has changed no file. */
static bool check_members(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    *why = start_check_plan(c, p->first);
    if (*why || !reserve_all(c, p, ports, why, exit)) return false;
    for (size_t i = p->first; i < c->n; i++)
        if (!check_member(c, i, why)) return false;
    return true;
}

static bool write_members(struct cluster *c, const struct plan *p, struct ports *ports, char **why)
{
    if (c->topology.tls && !c->list_port && !(c->list_port = security_reserve_list(ports, why))) return false;
    for (size_t i = p->first; i < c->n; i++)
        if (!lend(c, i, i, ports, why)) return false;
    for (size_t i = p->first; i < c->n; i++) {
        struct member *m = &c->members[i];
        bool writes = m->conf != PLAN_CONF_KEEP;
        if (writes && (!security_make(c, m, why) || !write_conf(c, i, why))) return false;
        if (member_make(m, why) != 0 || (writes && !member_read_back(m, why))) return false;
    }
    return true;
}

static bool note_headless(const struct cluster *c, char **why)
{
    struct bytes line = {0};
    bytes_printf(&line, HOSTNAMES_ALL ":%u\n", c->common_port);
    bool ok = !c->common_port || file_write(HOSTNAMES_HEADLESS_FILE, &line, why);
    bytes_free(&line);
    return ok;
}

/* Completes an interrupted `remove`. After an edit, the folders can contain data that the command did not mean. */
static bool drop_leaving(struct cluster *c, const struct plan *p, char **why)
{
    const struct member *m = &p->leaving;
    bool is_doubtful = !p->leaving_keeps_data && !member_owns_folders(c, m);
    if (is_doubtful)
        cluster_add_notice(
            c,
            xasprintf("the data of the removed zoo%d are kept, because the folders in the configurations have changed",
                      m->id));
    return member_drop_files(c, m, p->leaving_keeps_data || is_doubtful, why);
}

static bool start_members(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    if (!folder_make("logs", why)) return false;
    if (c->attached) {
        members_quorum(&c->quorum, c->members, c->n);
        return attached_store(c, why);
    }
    if (p->leaving.cfg && !drop_leaving(c, p, why)) return false;

    if (!check_members(c, p, ports, why, exit)) return false;
    plan_add_notice(c, p);
    if (!owner_data_import(c, why)) return false;

    /* The data are handed over while the files still describe the previous members, so a crash only repeats it. */
    if (!handover_data(c, why) || !write_members(c, p, ports, why)) return false;
    if (!note_headless(c, why) || !conf_files_store(c, why)) return false;

    for (int id = 0; id < SERVER_IDS; id++)
        if (plan_drops_conf(p, c, id)) drop_conf(p->dir, id);
    return apache_confs(c, ports, why) == 0 && cluster_read_quorum(c, why) == 0 && note_members(p->dir, c->n, why) &&
           topology_store(&c->topology, ".", why) && former_list_keep(c, &p->site->list, why);
}

int cluster_prepare(struct cluster *c, size_t n, struct ports *ports, char **why, int *exit)
{
    if (!c->attached && !ports_have_loopback()) {
        *why = xasprintf("cannot connect to 127.0.0.1: %s; start the loopback interface: ip link set lo up",
                         strerror(errno));
        return -1;
    }
    struct site site;
    char *client_host = plan_client_host(c);
    site_read(&site, c, ".");
    start_records_new(c);
    made_renew(".");
    struct plan p = {.site = &site, .client_host = client_host};
    bool ok = plan_cluster(&p, c, n, why, exit) && start_members(c, &p, ports, why, exit);
    plan_free(&p);
    site_free(&site);
    free(client_host);
    return ok ? 0 : -1;
}

size_t cluster_choose(struct cluster *c, size_t voters, bool engine, char **why)
{
    struct topology former;
    topology_load(&former, c->dir);

    struct plan_request request = {.voters = voters, .has_engine = engine};
    if (!cluster_has_users_conf(c, cluster_id_at(c, 0)))
        request.generated_servers = cluster_conf_count(c);
    else
        request.users_servers = cluster_conf_count(c);

    /* The other engine could not read the data. After a change of members, each member has its own engine. */
    bool repeats = voters == 0 && !engine && !c->topology.said && former.n_members == 0;
    if (repeats) c->apaches = former.apaches;

    bool had_changes = former.n_members > 0;
    char *again = cluster_restart_words(c);
    size_t n = plan_choose(&c->topology, &former, &request, why);
    bool is_plain = voters == 0 && !c->files && !had_changes && !c->topology.n_members;
    if (is_plain && again && strcmp(again, "up") != 0) {
        char *name = cluster_confs_name(c);
        cluster_add_notice(
            c, xasprintf("without a number, `up` starts the servers of %s; the previous start was `%s`", name, again));
        free(name);
    }
    free(again);
    c->topology.apaches = c->apaches;
    return n;
}

bool cluster_plan(struct cluster *c, size_t n, struct plan_outline *outline, char **why, int *exit)
{
    struct site site;
    struct relays relays = {0};
    char *client_host = plan_client_host(c);
    site_read(&site, c, c->dir);
    struct plan p = {.site = &site, .client_host = client_host};
    c->relays = &relays;
    bool is_planned = plan_cluster(&p, c, n, why, exit);
    if (is_planned) *why = start_check_plan(c, 0);
    bool ok = is_planned && !*why;
    if (ok) *outline = plan_outline_new(&p, c);
    c->relays = NULL;
    plan_free(&p);
    site_free(&site);
    free(client_host);
    return ok;
}

char *plan_client_host(const struct cluster *c)
{
    if (c->topology.listen) return xstrdup(c->topology.listen);
    struct conf conf;
    struct bytes b = {0};
    bytes_printf(&b, "dataDir=data\nclientPort=1\n");
    setting_map_put(&b, &c->topology.settings);
    bool ok = conf_parse(&conf, "", (const char *)b.data, b.len, NULL) == 0 && conf_take_id(&conf, 1, NULL) == 0;
    /* An error is reported when the configurations are read back */
    char *host = xstrdup(ok ? conf.client_address : "");
    conf_free(&conf);
    bytes_free(&b);
    return host;
}

bool plan_apply_members(struct cluster *c, const struct plan *p, struct ports *ports, char **why, int *exit)
{
    return check_members(c, p, ports, why, exit) && write_members(c, p, ports, why);
}

bool plan_apply_engine(struct cluster *c, size_t at, struct ports *ports, char **why)
{
    return lend(c, at, c->n, ports, why) && write_conf(c, at, why) && member_make(&c->members[at], why) == 0 &&
           apache_confs(c, ports, why) == 0;
}

bool plan_apply_lists(struct cluster *c, const struct plan *p, char **why)
{
    bool ok = true;
    for (size_t i = 0; ok && i < p->first; i++) ok = c->members[i].conf == PLAN_CONF_KEEP || write_conf(c, i, why);
    return ok && apache_confs_again(c, why);
}
