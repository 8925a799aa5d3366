/* Computes the plan of a cluster. */
#include "launcher/cluster/setup/plan.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/owner_data.h"
#include "launcher/terminal/advice.h"

/* --- ports --- */

static bool has_scheme(const struct cluster *c)
{
    const struct topology *t = &c->topology;
    return t->first_port || t->port_base > 0 || (t->port_base == PORTS_USUAL && c->fixed);
}

static long port_number(const struct plan *p, const struct topology *t, int id)
{
    return t->first_port + (id - site_id(p->site, 0)) * (t->port_step ? t->port_step : 1);
}

/* Returns false with *why if --port leaves no port for the server with this id. */
static bool has_port_for(const struct plan *p, const struct topology *t, int id, char **why)
{
    if (port_number(p, t, id) <= UINT16_MAX) return true;
    *why = xasprintf("--port %ld leaves no port for zoo%d; the highest port is %d", t->first_port, id, UINT16_MAX);
    return false;
}

static void take_scheme(const struct plan *p, const struct cluster *c, struct member *m)
{
    enum { QUORUM_ABOVE = 100, ELECTION_ABOVE = 200 };
    int base = (int)c->topology.port_base;
    if (c->topology.first_port) { /* the other ports are free ones, because no client depends on them */
        m->client_port = (uint16_t)port_number(p, &c->topology, m->id);
        return;
    }
    m->client_port = (uint16_t)((base ? base : CLIENT_PORT_BASE) + m->id);
    if (m->standalone) return;
    m->quorum_port = (uint16_t)((base ? base + QUORUM_ABOVE : QUORUM_PORT_BASE) + m->id);
    m->election_port = (uint16_t)((base ? base + ELECTION_ABOVE : ELECTION_PORT_BASE) + m->id);
}

/* Chooses the ports of the previous start, so that a connect string stays valid, else those of the scheme. former: the
 * previous configuration, or NULL. */
static void plan_ports(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former)
{
    m->exact_ports = has_scheme(c);
    if (former && former->client_port && (m->standalone || former->quorum_port)) {
        m->client_port = former->client_port;
        m->quorum_port = m->standalone ? 0 : former->quorum_port;
        m->election_port = m->standalone ? 0 : former->election_port;
        m->ports = PLAN_PORTS_FORMER;
    } else if (m->exact_ports) {
        take_scheme(p, c, m);
        m->ports = PLAN_PORTS_SCHEME;
    }
}

/* --- the user's own configurations --- */

/* Returns false with *why if the user's configuration of this server cannot be used. */
static bool take_users(const struct plan *p, struct member *m, int id, char **why)
{
    const struct member *own = &p->site->own[id];
    if (site_has_conf(own) && !own->problem) {
        member_copy(m, own);
        m->ports = PLAN_PORTS_CONF;
        m->exact_ports = true;
        return true;
    }
    *why = own->problem ? xstrdup(own->problem) : site_missing_text(p->site, id, site_id(p->site, 0));
    return false;
}

/* Replaces the user's configuration by a copy, which can have other settings and another list of servers. */
static void use_copy(struct member *m, const char *dir)
{
    m->own = m->cfg;
    m->cfg = xasprintf("%s/zoo%d.cfg", dir, m->id);
    m->conf = PLAN_CONF_COPY;
}

/* Applies the options for addresses and ports to a member with a copy of the user's configuration. former: the previous
 * copy. conf_add_settings() applies the other options. */
static void take_options(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former)
{
    const struct topology *t = &c->topology;
    if (t->tick_ms) m->tick_ms = (int)t->tick_ms;
    m->reconfigures |= topology_reconfigures(t);
    owner_data_redirect(c, m);
    if (t->hostnames || t->listen) {
        free(m->client_host);
        m->client_host = t->hostnames ? hostnames_first_address(m->id) : xstrdup(t->listen);
    }

    /* A standalone configuration has no address for other servers, so it gets free ports for them. */
    if (m->standalone) m->quorum_port = m->election_port = 0;
    if (!m->standalone && !*m->quorum_host) {
        free(m->quorum_host);
        m->quorum_host = xstrdup("127.0.0.1");
    }

    /* The free ports of the previous start keep a connect string valid. */
    if (t->port_base == PORTS_AUTO) {
        bool were_free = former->client_port != m->client_port;
        m->client_port = m->quorum_port = m->election_port = 0;
        m->ports = PLAN_PORTS_FREE;
        plan_ports(p, c, m, were_free ? former : NULL);
    } else if (t->port_base || t->first_port) {
        plan_ports(p, c, m, NULL);
    }
}

/* Returns true if the configurations cannot be used as they are: servers are connected by relays, whose addresses must
 * be in the configurations, or clients are, whose ports must not be in the common list of members. */
static bool needs_relays(const struct cluster *c)
{
    size_t apaches = 0;
    for (size_t i = 0; i < c->n && c->relays; i++) {
        if (c->members[i].engine != ENGINE_APACHE) continue;
        if (apaches++ > 0 || c->members[i].reconfigures) return true;
    }
    return false;
}

/* Returns the index of the first of n servers that runs Apache ZooKeeper. */
static size_t apaches_from(const struct cluster *c, size_t n)
{
    return c->apaches == ENGINE_ALL || (size_t)c->apaches > n ? 0 : n - (size_t)c->apaches;
}

static void set_engines(struct cluster *c)
{
    for (size_t i = apaches_from(c, c->n); i < c->n; i++) c->members[i].engine = ENGINE_APACHE;
}

/* --- members --- */

/* Returns the launcher's previous configuration of a server. */
static const struct member *former_conf(const struct plan *p, int id)
{
    return strcmp(p->dir, COPIED_CONFS) == 0 ? &p->site->copies[id] : &p->site->own[id];
}

bool plan_drops_conf(const struct plan *p, const struct cluster *c, int id)
{
    /* A server that a client has removed keeps its configuration. */
    bool same = c->topology.n_members && !c->topology.said;
    bool needed = same || c->n == 0 || c->members[0].conf != PLAN_CONF_WRITE || !former_conf(p, id)->ours;
    for (size_t i = 0; i < c->n; i++) needed |= c->members[i].id == id;
    return !needed;
}

bool plan_lets_rewrite(const struct member *m)
{
    return m->conf == PLAN_CONF_KEEP && m->reconfigures && !m->standalone;
}

/* Initialises a server with the launcher's defaults, without ports. alone: it is standalone. */
static void init_member(const struct plan *p, const struct cluster *c, struct member *m, int id, bool alone)
{
    long tick_ms = c->topology.tick_ms ? c->topology.tick_ms : c->tick_ms;
    *m = (struct member){
        .id = id,
        .standalone = alone,
        .cfg = xasprintf("%s/zoo%d.cfg", p->dir, id),
        .data_dir = xasprintf("data/zoo%d", id),
        .log_dir = xasprintf("data/zoo%d", id),
        .log = xasprintf("logs/zoo%d.log", id),
        .place = conf_files_place(&p->site->files, p->site->at, id, true),
        .client_host = c->topology.hostnames ? hostnames_first_address(id) : xstrdup(p->client_host),
        .quorum_host = xstrdup(alone ? "" : "127.0.0.1"),
        .tick_ms = tick_ms ? (int)tick_ms : 2000,
        .init_limit = 10,
        .sync_limit = 5,
        .reconfigures = c->reconfigures || topology_reconfigures(&c->topology),
        .conf = PLAN_CONF_WRITE,
    };
}

/* Returns false with *why if --groups or --weights do not fit the first servers of the site. */
static bool options_fit(const struct plan *p, const struct topology *t, size_t voters, char **why)
{
    bool is_from_1 = site_id(p->site, 0) == 1 && site_id(p->site, voters - 1) == (int)voters;
    if (is_from_1) return topology_fits(t, voters, why);

    struct member members[MEMBERS_MOST] = {0};
    for (size_t i = 0; i < voters; i++) members[i].id = site_id(p->site, i);
    struct topology listed = *t;
    listed.members = members;
    listed.n_members = voters;
    return topology_fits(&listed, voters, why);
}

/* Plans the servers that the user has configured, and further observers up to the number n. */
static bool plan_users(struct plan *p, struct cluster *c, size_t n, char **why, int *exit)
{
    struct topology *t = &c->topology;
    if (!t->said && !topology_exceeds_port(t)) t->first_port = t->port_step = 0; /* the user's ports apply again */
    bool has_options = t->first_port || topology_exceeds_port(t);
    size_t voters = n - (size_t)t->observers;
    p->dir = has_options ? COPIED_CONFS : OWN_CONFS;
    if (!options_fit(p, t, voters, why)) {
        *exit = EXIT_USAGE;
        return false;
    }

    for (c->n = 0; c->n < p->site->listed; c->n++) {
        struct member *m = &c->members[c->n];
        if (!take_users(p, m, site_id(p->site, c->n), why)) return false;
        if (!has_options) continue;
        use_copy(m, COPIED_CONFS);
        m->observer |= c->n >= voters;
        m->standalone &= !topology_reconfigures(t);
        if (topology_has_groups(t)) topology_vote(t, m->id, &m->group, &m->weight);
        take_options(p, c, m, former_conf(p, m->id));
        c->reconfigures |= m->reconfigures && !m->standalone && !topology_sets(t, "reconfigEnabled");
    }
    for (; c->n < n; c->n++) {
        struct member *m = &c->members[c->n];
        init_member(p, c, m, site_id(p->site, c->n), false);
        member_take_pace(m, &c->members[0]);
        m->observer = true;
        plan_ports(p, c, m, has_scheme(c) ? NULL : former_conf(p, m->id));
    }

    set_engines(c);
    for (size_t i = 0; i < n && !has_options && needs_relays(c); i++) use_copy(&c->members[i], COPIED_CONFS);
    return true;
}

/* Plans n servers, whose order determines their roles. */
static bool plan_counted(struct plan *p, struct cluster *c, size_t n, char **why, int *exit)
{
    const struct topology *t = &c->topology;
    size_t observers = (size_t)t->observers;
    int first = site_first_users(p->site), highest = site_id(p->site, n - 1);
    if (highest > SERVER_ID_MOST) {
        *why = xasprintf("%zu servers would need the id %d, but the highest possible id is %d", n, highest,
                         SERVER_ID_MOST);
        return false;
    }

    bool users = first != NO_SERVER && first <= highest;
    const char *problem = p->site->own[site_id(p->site, 0)].problem;
    /* A configuration that cannot be used must not be replaced silently. */
    *why = users && problem ? xstrdup(problem) : site_problem(p->site, n);
    if (!*why && observers) *why = site_problem(p->site, n - observers);
    if (*why) return false;
    bool lists_them = p->site->listed == n || p->site->listed == n - observers;
    if (users && lists_them) return plan_users(p, c, n, why, exit);
    if (users) c->fixed = true;
    p->dir = users ? COPIED_CONFS : OWN_CONFS;
    if (!options_fit(p, t, n - observers, why)) {
        *exit = EXIT_USAGE;
        return false;
    }
    bool again = !has_scheme(c) && p->site->listed == n;
    for (c->n = 0; c->n < n; c->n++) {
        struct member *m = &c->members[c->n];
        int id = site_id(p->site, c->n);
        init_member(p, c, m, id, n == 1 && !topology_reconfigures(t));
        m->observer = c->n + observers >= n;
        if (!m->observer) topology_vote(t, id, &m->group, &m->weight);
        plan_ports(p, c, m, again ? former_conf(p, id) : NULL);
    }
    set_engines(c);
    return true;
}

/* --- members by their ids --- */

static bool any_users(const struct plan *p, const struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++)
        if (site_is_users(p->site, t->members[i].id)) return true;
    return site_is_users(p->site, site_id(p->site, 0));
}

/* Plans the end of a removal that was interrupted. */
static void plan_leaving(struct plan *p, struct topology *t)
{
    int id = t->leaving;
    if (!t->has_leaving || id < 0 || id > SERVER_ID_MOST) return;
    t->has_leaving = false;
    bool copied = p->site->has_copies && !site_is_users(p->site, id);
    for (size_t i = 0; i < t->n_members; i++) copied |= t->members[i].ours; /* the user's files are not in use */
    const struct member *conf = copied ? &p->site->copies[id] : &p->site->own[id];
    if (site_has_conf(conf) && !conf->problem) member_copy(&p->leaving, conf);
    p->leaving_keeps_data = t->leaving_keeps_data;
}

/* Returns true if members change without restarts according to a configuration of the user. It then applies to the
 * members that the launcher has added. */
static bool user_allows_reconfig(const struct plan *p, const struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++) {
        int id = t->members[i].id;
        if (site_is_users(p->site, id) && !t->members[i].ours && p->site->own[id].reconfigures) return true;
    }
    return false;
}

/* Adds a member to c. */
static bool plan_member(struct plan *p, struct cluster *c, const struct member *t, char **why)
{
    struct member *m = &c->members[c->n];
    if (site_is_users(p->site, t->id) && !t->ours) {
        if (!take_users(p, m, t->id, why)) return false;
        use_copy(m, p->dir);
        m->standalone = t->standalone;
        take_options(p, c, m, former_conf(p, t->id));
    } else {
        const struct member *former = former_conf(p, t->id);
        init_member(p, c, m, t->id, t->standalone);

        /* Options of this command replace the previous ports and settings. */
        plan_ports(p, c, m, c->topology.said && has_scheme(c) ? NULL : former);
        if (site_has_conf(former) && !former->problem && !c->topology.said) member_take_pace(m, former);
    }
    c->n++;
    m->observer = t->observer;
    m->engine = t->engine;
    member_take_changes(m, t);
    m->group = t->group;
    m->weight = t->weight;
    return true;
}

/* Plans the members that the topology contains. */
static bool plan_listed(struct plan *p, struct cluster *c, char **why)
{
    plan_leaving(p, &c->topology);
    p->dir = any_users(p, &c->topology) ? COPIED_CONFS : OWN_CONFS;
    c->reconfigures |= user_allows_reconfig(p, &c->topology) && !topology_sets(&c->topology, "reconfigEnabled");
    for (size_t i = apaches_from(c, c->topology.n_members); c->apaches && i < c->topology.n_members; i++)
        c->topology.members[i].engine = ENGINE_APACHE;
    for (size_t i = 0; i < c->topology.n_members; i++)
        if (!plan_member(p, c, &c->topology.members[i], why)) return false;
    return true;
}

static int next_id(const struct cluster *c)
{
    int id = 0;
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].membership != MEMBER_GONE && c->members[i].id > id) id = c->members[i].id;
    return id + 1;
}

/* Returns true if `restart --set` has given the same settings to all members. */
static bool have_same_changes(const struct cluster *c)
{
    const struct setting_map *first = &cluster_first(c)->changes;
    for (const struct member *m = c->members; m < c->members + c->n; m++)
        if (m->membership == MEMBER_IN && !setting_map_equal(&m->changes, first)) return false;
    return true;
}

bool plan_newcomer(struct plan *p, struct cluster *c, const struct member *wanted, char **why)
{
    struct member t = *wanted;
    if (have_same_changes(c)) t.changes = cluster_first(c)->changes; /* borrowed */
    t.id = next_id(c);
    int highest = site_id(p->site, MEMBERS_MOST - 1);
    if (highest > SERVER_ID_MOST) highest = SERVER_ID_MOST;
    if (c->n == MEMBERS_MOST || t.id > highest) {
        struct advice again = advice_new(c->call, "down");
        advice_then(&again, c->call, "up --defaults");
        *why = advice_after(
            xasprintf("cannot add zoo%d: the highest possible id is %d; to number the servers from %d again", t.id,
                      highest, site_id(p->site, 0)),
            again);
        return false;
    }
    if (!security_takes(c, t.engine, why) || !has_port_for(p, &c->topology, t.id, why)) return false;
    p->first = c->n;
    p->dir = any_users(p, &c->topology) ? COPIED_CONFS : OWN_CONFS;
    struct member *m = &c->members[c->n];
    if (!plan_member(p, c, &t, why)) return false; /* the user may have written a configuration for it */
    if (!m->own) member_take_pace(m, cluster_first(c));
    if (c->reconfigures) m->membership = MEMBER_JOINING;
    m->reconfigures = c->reconfigures;
    return true;
}

void plan_lists(struct plan *p, struct cluster *c)
{
    p->first = c->n;
    for (size_t i = 0; i < c->n; i++) {
        struct member *m = &c->members[i];
        m->conf = m->membership != MEMBER_IN ? PLAN_CONF_KEEP : m->own ? PLAN_CONF_COPY : PLAN_CONF_WRITE;

        /* The user may have taken over a generated file in OWN_CONFS by removing its first line. */
        bool is_taken_over = site_is_users(p->site, m->id) && !conf_is_in_copies(m->cfg);
        if (m->conf == PLAN_CONF_WRITE && is_taken_over) use_copy(m, COPIED_CONFS);
    }
}

/* --- the whole plan --- */

/* Returns the number of voters for an `up` that does not repeat the previous one. */
static size_t count_voters(const struct plan_request *r, const struct topology *former)
{
    if (r->voters) return r->voters;
    if (r->users_servers) return r->users_servers;

    size_t servers = former->n_members ? former->n_members : r->generated_servers;
    return servers > (size_t)former->observers ? servers - (size_t)former->observers : 3;
}

/* Returns true if the previous voters must be listed by their ids. After `remove 2`, the ids from 1 would bring zoo2
 * back and drop the last server. */
static bool keeps_ids(const struct plan_request *r, const struct topology *options, const struct topology *former,
                      size_t voters)
{
    bool defines_ids = options->resets || voters == r->users_servers || (r->voters && topology_has_groups(options));
    if (defines_ids) return false;

    size_t n = 0;
    bool has_gap = false;
    for (size_t i = 0; i < former->n_members; i++) {
        if (former->members[i].observer) continue;
        n++;
        has_gap |= (size_t)former->members[i].id > voters;
    }
    return n == voters && has_gap;
}

/* Lists the voters of `former` in t, without their other properties. */
static void list_voters(struct topology *t, const struct topology *former)
{
    t->members = xcalloc(MEMBERS_MOST, sizeof *t->members);
    for (const struct member *m = former->members; m < former->members + former->n_members; m++)
        if (!m->observer) t->members[t->n_members++] = (struct member){.id = m->id, .ours = m->ours};
}

/* Applies --groups and --weights to the listed voters, and adds the observers after them. */
static bool complete_list(struct topology *t, char **why)
{
    if (!topology_fits(t, t->n_members, why)) return false;

    int id = 0;
    for (struct member *m = t->members; m < t->members + t->n_members; m++) {
        topology_vote(t, m->id, &m->group, &m->weight);
        if (m->id > id) id = m->id;
    }

    if (id + t->observers > MEMBERS_MOST || t->n_members + (size_t)t->observers > MEMBERS_MOST) {
        *why = xasprintf("the observers would need ids above %d; to number the servers from 1 again, add --defaults",
                         MEMBERS_MOST);
        return false;
    }
    for (long i = 0; i < t->observers; i++)
        t->members[t->n_members++] = (struct member){.id = ++id, .observer = true, .weight = 1};
    return true;
}

size_t plan_choose(struct topology *options, struct topology *former, const struct plan_request *r, char **why)
{
    bool has_same_size = r->voters == 0 || r->voters == former->n_members - (size_t)former->observers;
    if (former->n_members && has_same_size && !options->said && !r->has_engine) {
        *options = *former;
        return former->n_members;
    }

    size_t voters = count_voters(r, former);
    bool is_listed = keeps_ids(r, options, former, voters);
    if (is_listed) list_voters(options, former);
    topology_drop_members(former);

    /* The options of this command replace all previous ones. */
    if (options->said) {
        topology_free(former);
    } else {
        former->members = options->members;
        former->n_members = options->n_members;
        former->has_leaving = false;
        *options = *former;
        topology_adapt(options, voters);
    }

    options->keeps_only_ids = is_listed;
    if (is_listed && !complete_list(options, why)) return 0;
    return options->n_members ? options->n_members : voters + (size_t)options->observers;
}

/* Returns false with *why if the servers cannot have addresses of their own, or cannot change them. */
static bool hostnames_fit(const struct cluster *c, char **why)
{
    const struct topology *t = &c->topology;
    const char *obstacle = NULL;
    if (c->reconfigures || topology_reconfigures(t))
        obstacle = "--reconfig, because the dynamic configuration stores the addresses of the servers";
    if (t->kerberos) obstacle = "--kerberos, because all servers share one principal with a single host name";
    if (t->listen) obstacle = "--listen, because --hostnames gives each server its own loopback address";
    if (t->hostnames && obstacle) *why = xasprintf("--hostnames cannot be combined with %s", obstacle);
    return !t->hostnames || !obstacle;
}

/* Returns false with *why if an option does not fit a member. */
static bool options_fit_members(const struct cluster *c, char **why)
{
    for (const struct member *m = c->members; m < c->members + c->n && !*why; m++) {
        if (c->topology.kerberos && m->place.folder)
            *why = xasprintf("--kerberos needs servers that run in the cluster's folder, but zoo%d runs in %s; use "
                             "absolute paths in %s",
                             m->id, m->place.folder, m->own ? m->own : m->cfg);
        else if (c->topology.imports && m->own && m->engine == ENGINE_APACHE)
            *why = xstrdup("--import converts the data for zkserver, but Apache ZooKeeper reads its own; add "
                           "--defaults to --engine, and leave out --import");
    }
    return !*why;
}

bool plan_cluster(struct plan *p, struct cluster *c, size_t n, char **why, int *exit)
{
    *exit = EXIT_FAILED;
    if (c->attached) {
        for (size_t i = 0; i < c->n; i++) c->members[i].ports = PLAN_PORTS_THEIRS;
        return true;
    }
    c->members = xcalloc(MEMBERS_MOST, sizeof *c->members);
    if (!(c->topology.n_members ? plan_listed(p, c, why) : plan_counted(p, c, n, why, exit))) return false;

    bool options_fit = security_fits(c, why) && hostnames_fit(c, why) && options_fit_members(c, why);
    if (options_fit && has_port_for(p, &c->topology, next_id(c) - 1, why)) return true;
    *exit = EXIT_USAGE;
    return false;
}

void plan_free(struct plan *p)
{
    member_free(&p->leaving);
}
