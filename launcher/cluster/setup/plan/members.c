/* Decides which servers run, and how each one gets its configuration. There are three cases:
 *
 *   plan_listed()      `add`, `remove` or `restart` has changed the members, so the topology lists them
 *   plan_users()       the user's configurations describe the requested servers
 *   plan_generated()   the launcher generates all configurations */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/cluster/topology_options.h"

/* --- one member --- */

/* Returns the launcher's previous configuration of a server. */
static const struct member *former_conf(const struct plan *p, int id)
{
    return strcmp(p->dir, COPIED_CONFS) == 0 ? &p->site.copies[id] : &p->site.own[id];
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
        .place = conf_files_place(&p->site.files, p->site.at, id, true),
        .client_host = c->topology.hostnames ? hostnames_first_address(id) : xstrdup(p->site.client_host),
        .quorum_host = xstrdup(alone ? "" : "127.0.0.1"),
        .tick_ms = tick_ms ? (int)tick_ms : 2000,
        .init_limit = 10,
        .sync_limit = 5,
        .reconfigures = c->reconfigures || topology_reconfigures(&c->topology),
        .conf = PLAN_CONF_WRITE,
    };
}

/* Initialises a server from the user's configuration. */
static bool take_users(const struct plan *p, struct member *m, int id, struct failure *f)
{
    const struct member *own = &p->site.own[id];
    if (own->problem) return failure_set(f, EXIT_FAILED, "%s", own->problem);
    if (!plan_check_listed(&p->site, id, site_id(&p->site, 0), f)) return false;

    member_copy(m, own);
    m->ports = PLAN_PORTS_CONF;
    m->exact_ports = true;
    return true;
}

/* Replaces the user's configuration by a copy, which can have other settings and another list of servers. */
static void use_copy(struct member *m, const char *dir)
{
    m->own = m->cfg;
    m->cfg = xasprintf("%s/zoo%d.cfg", dir, m->id);
    m->conf = PLAN_CONF_COPY;
}

/* Applies the options for folders, addresses and ports to a member with a copy of the user's configuration.
 * conf_add_settings() applies the other options. */
static void take_options(const struct plan *p, const struct cluster *c, struct member *m)
{
    const struct topology *t = &c->topology;
    if (t->tick_ms) m->tick_ms = (int)t->tick_ms;
    m->reconfigures |= topology_reconfigures(t);
    plan_import_folders(c, m);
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
    plan_ports_of_copy(p, c, m, former_conf(p, m->id));
}

/* --- a number of servers, whose order determines their roles --- */

/* Returns the index of the first of n servers that runs Apache ZooKeeper. */
static size_t apaches_from(const struct cluster *c, size_t n)
{
    return c->apaches == ENGINE_ALL || (size_t)c->apaches > n ? 0 : n - (size_t)c->apaches;
}

static void set_engines(struct cluster *c)
{
    for (size_t i = apaches_from(c, c->n); i < c->n; i++) c->members[i].engine = ENGINE_APACHE;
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

/* Fails if --groups or --weights do not fit the first servers of the site. */
static bool check_votes(const struct plan *p, const struct topology *t, size_t voters, struct failure *f)
{
    struct topology listed = *t;
    struct member members[MEMBERS_MOST] = {0};
    bool is_from_1 = site_id(&p->site, 0) == 1 && site_id(&p->site, voters - 1) == (int)voters;
    if (!is_from_1) {
        for (size_t i = 0; i < voters; i++) members[i].id = site_id(&p->site, i);
        listed.members = members;
        listed.n_members = voters;
    }

    if (!topology_fits(&listed, voters, &f->text)) return failure_set_exit(f, EXIT_USAGE);
    return true;
}

/* Plans the servers that the user has configured, and further observers up to the number n. */
static bool plan_users(struct plan *p, struct cluster *c, size_t n, struct failure *f)
{
    struct topology *t = &c->topology;
    if (!t->said && !topology_exceeds_port(t)) t->first_port = t->port_step = 0; /* the user's ports apply again */
    bool has_options = t->first_port || topology_exceeds_port(t);
    size_t voters = n - (size_t)t->observers;
    p->dir = has_options ? COPIED_CONFS : OWN_CONFS;

    for (c->n = 0; c->n < p->site.listed; c->n++) {
        struct member *m = &c->members[c->n];
        if (!take_users(p, m, site_id(&p->site, c->n), f)) return false;
        if (!has_options) continue;
        use_copy(m, COPIED_CONFS);
        m->observer |= c->n >= voters;
        m->standalone &= !topology_reconfigures(t);
        if (topology_has_groups(t)) topology_vote(t, m->id, &m->group, &m->weight);
        take_options(p, c, m);
        c->reconfigures |= m->reconfigures && !m->standalone && !topology_sets(t, "reconfigEnabled");
    }

    for (; c->n < n; c->n++) {
        struct member *m = &c->members[c->n];
        init_member(p, c, m, site_id(&p->site, c->n), false);
        member_take_pace(m, &c->members[0]);
        m->observer = true;
        plan_ports(p, c, m, plan_has_port_scheme(c) ? NULL : former_conf(p, m->id));
    }

    set_engines(c);
    for (size_t i = 0; i < n && !has_options && needs_relays(c); i++) use_copy(&c->members[i], COPIED_CONFS);
    return true;
}

static void plan_generated(const struct plan *p, struct cluster *c, size_t n)
{
    const struct topology *t = &c->topology;
    bool keeps_ports = !plan_has_port_scheme(c) && p->site.listed == n;
    for (c->n = 0; c->n < n; c->n++) {
        struct member *m = &c->members[c->n];
        int id = site_id(&p->site, c->n);
        init_member(p, c, m, id, n == 1 && !topology_reconfigures(t));
        m->observer = c->n + (size_t)t->observers >= n;
        if (!m->observer) topology_vote(t, id, &m->group, &m->weight);
        plan_ports(p, c, m, keeps_ports ? former_conf(p, id) : NULL);
    }
    set_engines(c);
}

static bool plan_counted(struct plan *p, struct cluster *c, size_t n, struct failure *f)
{
    const struct site *s = &p->site;
    size_t voters = n - (size_t)c->topology.observers;
    int first = site_first_users(s), highest = site_id(s, n - 1);
    if (highest > SERVER_ID_MOST)
        return failure_set(f, EXIT_FAILED, "%zu servers would need the id %d, but the highest possible id is %d", n,
                           highest, SERVER_ID_MOST);

    /* A configuration that cannot be used must not be replaced silently. */
    bool has_users = first != NO_SERVER && first <= highest;
    const char *problem = s->own[site_id(s, 0)].problem;
    if (has_users && problem) return failure_set(f, EXIT_FAILED, "%s", problem);
    if (!plan_check_ensemble(s, n, f)) return false;
    if (voters < n && !plan_check_ensemble(s, voters, f)) return false;
    if (!check_votes(p, &c->topology, voters, f)) return false;

    bool lists_them = s->listed == n || s->listed == voters;
    if (has_users && lists_them) return plan_users(p, c, n, f);

    /* Another number of servers must not overwrite the user's files. */
    if (has_users) c->fixed = true;
    p->dir = has_users ? COPIED_CONFS : OWN_CONFS;
    plan_generated(p, c, n);
    return true;
}

/* --- members by their ids --- */

static bool any_users(const struct plan *p, const struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++)
        if (site_is_users(&p->site, t->members[i].id)) return true;
    return site_is_users(&p->site, site_id(&p->site, 0));
}

/* Plans the end of a removal that was interrupted. */
static void plan_leaving(struct plan *p, struct topology *t)
{
    int id = t->leaving;
    if (!t->has_leaving || id < 0 || id > SERVER_ID_MOST) return;
    t->has_leaving = false;

    bool copied = p->site.has_copies && !site_is_users(&p->site, id);
    for (size_t i = 0; i < t->n_members; i++) copied |= t->members[i].ours; /* the user's files are not in use */
    const struct member *conf = copied ? &p->site.copies[id] : &p->site.own[id];
    if (site_has_conf(conf) && !conf->problem) member_copy(&p->leaving, conf);
    p->leaving_keeps_data = t->leaving_keeps_data;
}

/* Returns true if members change without restarts according to a configuration of the user. It then applies to the
 * members that the launcher has added. */
static bool user_allows_reconfig(const struct plan *p, const struct topology *t)
{
    for (size_t i = 0; i < t->n_members; i++) {
        int id = t->members[i].id;
        if (site_is_users(&p->site, id) && !t->members[i].ours && p->site.own[id].reconfigures) return true;
    }
    return false;
}

/* Adds a member to c. */
static bool plan_member(struct plan *p, struct cluster *c, const struct member *t, struct failure *f)
{
    struct member *m = &c->members[c->n];
    if (site_is_users(&p->site, t->id) && !t->ours) {
        if (!take_users(p, m, t->id, f)) return false;
        use_copy(m, p->dir);
        m->standalone = t->standalone;
        take_options(p, c, m);
    } else {
        const struct member *former = former_conf(p, t->id);
        init_member(p, c, m, t->id, t->standalone);

        /* Options of this command replace the previous ports and settings. */
        plan_ports(p, c, m, c->topology.said && plan_has_port_scheme(c) ? NULL : former);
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
static bool plan_listed(struct plan *p, struct cluster *c, struct failure *f)
{
    plan_leaving(p, &c->topology);
    p->dir = any_users(p, &c->topology) ? COPIED_CONFS : OWN_CONFS;
    c->reconfigures |= user_allows_reconfig(p, &c->topology) && !topology_sets(&c->topology, "reconfigEnabled");

    for (size_t i = apaches_from(c, c->topology.n_members); c->apaches && i < c->topology.n_members; i++)
        c->topology.members[i].engine = ENGINE_APACHE;
    for (size_t i = 0; i < c->topology.n_members; i++)
        if (!plan_member(p, c, &c->topology.members[i], f)) return false;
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

/* --- public functions --- */

bool plan_members(struct plan *p, struct cluster *c, size_t n, struct failure *f)
{
    assert(n > 0 && n <= MEMBERS_MOST);
    c->members = xcalloc(MEMBERS_MOST, sizeof *c->members);
    bool is_planned = c->topology.n_members ? plan_listed(p, c, f) : plan_counted(p, c, n, f);
    if (!is_planned) return false;

    if (!plan_check_options(c, f)) return false;
    return plan_check_port(p, c, next_id(c) - 1, f);
}

bool plan_newcomer(struct plan *p, struct cluster *c, const struct member *wanted, struct failure *f)
{
    struct member t = *wanted;
    if (have_same_changes(c)) t.changes = cluster_first(c)->changes; /* borrowed */
    t.id = next_id(c);

    int highest = site_id(&p->site, MEMBERS_MOST - 1);
    if (highest > SERVER_ID_MOST) highest = SERVER_ID_MOST;
    if (c->n == MEMBERS_MOST || t.id > highest) {
        struct advice again = advice_new(c->call, "down");
        advice_then(&again, c->call, "up --defaults");
        failure_set(f, EXIT_REFUSED,
                    "cannot add zoo%d: the highest possible id is %d; to number the servers from %d again", t.id,
                    highest, site_id(&p->site, 0));
        return failure_advise(f, again);
    }
    if (!security_takes(c, t.engine, &f->text)) return false;
    if (!plan_check_port(p, c, t.id, f)) return false;

    p->first = c->n;
    p->dir = any_users(p, &c->topology) ? COPIED_CONFS : OWN_CONFS;
    struct member *m = &c->members[c->n];
    if (!plan_member(p, c, &t, f)) return false; /* the user may have written a configuration for it */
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
        m->conf = m->own ? PLAN_CONF_COPY : PLAN_CONF_WRITE;
        if (m->membership != MEMBER_IN) m->conf = PLAN_CONF_KEEP;

        /* The user may have taken over a generated file in OWN_CONFS by removing its first line. */
        bool is_taken_over = site_is_users(&p->site, m->id) && !conf_is_in_copies(m->cfg);
        if (m->conf == PLAN_CONF_WRITE && is_taken_over) use_copy(m, COPIED_CONFS);
    }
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

void plan_free(struct plan *p)
{
    site_free(&p->site);
    survey_free(&p->survey);
    member_free(&p->leaving);
}
