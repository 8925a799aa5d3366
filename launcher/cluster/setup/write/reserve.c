/* Reserves the ports of a plan, and opens the relays between servers that run Apache ZooKeeper. */
#include <assert.h>
#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/running.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/system/platform.h"
#include "launcher/system/program.h"
#include "os/names/names.h"
#include "store/dir.h"

/* --- one port --- */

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
    if (server == 0) server = member_unlocked_user(m);
    if (server > 0 && (!other || other == server))
        return xasprintf("a server that was started by hand; stop that server (kill %ld)", server);
    return other ? xasprintf("another program, %s (pid %ld); stop that program", name, other)
                 : xstrdup("another program; stop that program");
}

bool reserve_port(struct ports *ports, const struct member *m, const char *what, const char *host, uint16_t port,
                  struct failure *f)
{
    if (port == 0 || ports_reserve(ports, host, port)) return true;
    if (errno != EADDRINUSE)
        return failure_set(f, EXIT_FAILED, "%s: cannot use %s:%u as %s port: %s", m->cfg, host, port, what,
                           errno == ENOENT ? "unknown host name; see /etc/hosts" : strerror(errno));

    char *program = program_call("pseudo-cluster"), *holder = port_holder_text(m, port, program);
    failure_set(f, EXIT_PORT_BUSY, "%s port %u of %s is used by %s, change the port, or start a cluster on free ports",
                what, port, m->ports == PLAN_PORTS_CONF ? member_source(m) : m->cfg, holder);
    failure_advise(f, advice_new(program, "--name other up"));
    free(program);
    free(holder);
    return false;
}

/* --- the ports of the members --- */

static bool reserve_planned(struct ports *ports, const struct member *m, struct failure *f)
{
    if (!reserve_port(ports, m, "client", m->client_host, m->client_port, f)) return false;
    if (m->standalone) return true;
    if (!reserve_port(ports, m, "quorum", m->quorum_host, m->quorum_port, f)) return false;
    return reserve_port(ports, m, "election", m->quorum_host, m->election_port, f);
}

/* Chooses a free port for each port of the member that is 0. */
static bool reserve_free(struct ports *ports, struct member *m, struct failure *f)
{
    if (!m->client_port) m->client_port = ports_reserve(ports, m->client_host, 0);
    if (!m->standalone && !m->quorum_port) m->quorum_port = ports_reserve(ports, m->quorum_host, 0);
    if (!m->standalone && !m->election_port) m->election_port = ports_reserve(ports, m->quorum_host, 0);
    if (m->client_port && (m->standalone || (m->quorum_port && m->election_port))) return true;
    return failure_set(f, EXIT_PORT_BUSY, "no free port for zoo%d on %s: %s", m->id, m->client_host, strerror(errno));
}

/* Reserves the port of the name for all servers at the address of each new member. It is the client port of the first
 * member. */
static bool reserve_common(struct cluster *c, const struct plan *p, struct ports *ports, struct failure *f)
{
    if (!c->topology.hostnames) return true;
    if (!c->common_port) c->common_port = c->members[0].client_port;
    for (size_t i = p->first; i < c->n; i++) {
        const struct member *m = &c->members[i];
        bool is_own = m->client_port == c->common_port;
        if (!is_own && !reserve_port(ports, m, "client", m->client_host, c->common_port, f)) return false;
    }
    return true;
}

bool reserve_ports(struct cluster *c, const struct plan *p, struct ports *ports, struct failure *f)
{
    if (!ports_have_loopback()) {
        failure_set(f, EXIT_FAILED, "cannot connect to 127.0.0.1: %s; start the loopback interface", strerror(errno));
        return failure_advise(f, advice_new("ip", "link set lo up"));
    }

    uint16_t planned[MEMBERS_MOST] = {0};
    for (size_t i = p->first; i < c->n; i++) planned[i] = c->members[i].client_port;

    /* The planned ports come first, so that no member gets one of them as a free port. */
    for (struct member *m = c->members + p->first; m < c->members + c->n; m++) {
        int before = ports->count;
        if (!m->client_port || reserve_planned(ports, m, f)) continue;

        /* On other ports, a second server would write to the same files, because no lock prevents it. */
        if (m->exact_ports || (member_folder_user(m) == 0 && member_unlocked_user(m) != 0)) return false;

        failure_clear(f);
        ports_release_above(ports, before);
        m->client_port = m->quorum_port = m->election_port = 0;
    }
    for (size_t i = p->first; i < c->n; i++)
        if (!reserve_free(ports, &c->members[i], f)) return false;

    /* Another cluster can use the first member's free port at the address of a further member. */
    enum { TRIES = 16 };
    struct member *first = &c->members[0];
    bool may_change = !c->common_port && !first->exact_ports;
    for (int tries = 1; !reserve_common(c, p, ports, f); tries++) {
        if (!may_change || f->exit != EXIT_PORT_BUSY || tries == TRIES) return false;

        failure_clear(f);
        c->common_port = first->client_port = 0;
        if (!reserve_free(ports, first, f)) return false;
    }

    for (size_t i = p->first; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (!planned[i] || planned[i] == m->client_port) continue;
        cluster_add_notice(c,
                           xasprintf("warning: the client port of zoo%d has changed from %u to %u, because a port of "
                                     "its last start is in use; give your clients the new connect string",
                                     m->id, planned[i], m->client_port));
    }
    return true;
}

/* --- servers that run Apache ZooKeeper --- */

/* Redirects the connections of a server to a relay, because its configuration contains the real address. */
static bool add_detour(struct member *m, const char *host, uint16_t port, uint16_t relay, struct failure *f)
{
    struct addresses found;
    int error = names_find(&found, host, port);
    if (error != 0 || found.n == 0)
        return failure_set(f, EXIT_FAILED, "%s: the host %s: %s", m->cfg, host, names_problem(error));

    assert(m->n_detours < DETOURS_MOST);
    m->detours = xrealloc(m->detours, (m->n_detours + 1) * sizeof *m->detours);
    return detour_set(&m->detours[m->n_detours++], &found.list[0].any, relay);
}

/* is_started: the process of `from` may be running with a configuration that has the real address of `to`. */
static bool add_relays(struct cluster *c, size_t from, size_t to, bool is_started, struct failure *f)
{
    if (relays_port(c->relays, RELAY_QUORUM, from, to)) return true;

    const struct member *m = &c->members[to];
    const char *host = reachable_host(m->quorum_host);
    uint16_t quorum = relays_add(c->relays, RELAY_QUORUM, from, to, host, m->quorum_port);
    uint16_t election = quorum ? relays_add(c->relays, RELAY_ELECTION, from, to, host, m->election_port) : 0;
    if (!election)
        return failure_set(f, EXIT_FAILED,
                           "no free port for the proxy that carries the traffic from zoo%d to zoo%d: %s",
                           c->members[from].id, m->id, strerror(errno));

    struct member *by = &c->members[from];
    if (!by->reconfigures && !is_started) return true;
    if (!add_detour(by, host, m->quorum_port, quorum, f)) return false;
    return add_detour(by, host, m->election_port, election, f);
}

bool reserve_for_apache(struct cluster *c, size_t at, size_t end, struct ports *ports, struct failure *f)
{
    struct member *m = &c->members[at];
    if (m->engine != ENGINE_APACHE) return true;
    ports_share(ports, m->client_port);
    if (!m->standalone) ports_share(ports, m->quorum_port);
    if (!m->standalone) ports_share(ports, m->election_port);

    for (size_t k = 0; k < end && c->relays; k++) {
        const struct member *other = &c->members[k];
        if (k == at || other->engine != ENGINE_APACHE || other->membership == MEMBER_GONE) continue;
        if (!add_relays(c, at, k, false, f)) return false;
        if (!add_relays(c, k, at, end > at, f)) return false;
    }
    return true;
}
