/* Chooses the ports of the members. A configuration of the user keeps its ports, unless an option replaces them. A
 * generated one gets those of the previous start, so that a connect string stays valid, or else those of a scheme. A
 * port that remains 0 becomes a free port in write/reserve.c. */
#include "launcher/cluster/setup/plan/plan.h"

bool plan_has_port_scheme(const struct cluster *c)
{
    const struct topology *t = &c->topology;
    return t->first_port || t->port_base > 0 || (t->port_base == PORTS_USUAL && c->fixed);
}

static long port_number(const struct plan *p, const struct topology *t, int id)
{
    return t->first_port + (id - site_id(&p->site, 0)) * (t->port_step ? t->port_step : 1);
}

bool plan_check_port(const struct plan *p, const struct cluster *c, int id, struct failure *f)
{
    if (port_number(p, &c->topology, id) <= UINT16_MAX) return true;
    return failure_set(f, EXIT_USAGE, "--port %ld leaves no port for zoo%d; the highest port is %d",
                       c->topology.first_port, id, UINT16_MAX);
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

void plan_ports(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former)
{
    m->exact_ports = plan_has_port_scheme(c);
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

void plan_ports_of_copy(const struct plan *p, const struct cluster *c, struct member *m, const struct member *former)
{
    const struct topology *t = &c->topology;
    if (t->port_base == PORTS_AUTO) {
        bool were_free = former->client_port != m->client_port;
        m->client_port = m->quorum_port = m->election_port = 0;
        m->ports = PLAN_PORTS_FREE;
        plan_ports(p, c, m, were_free ? former : NULL);
    } else if (t->port_base || t->first_port) {
        plan_ports(p, c, m, NULL);
    }
}
