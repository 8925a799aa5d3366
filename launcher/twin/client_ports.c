/* Decides which server lines of a twin have a client port. */
#include "launcher/twin/client_ports.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/engine.h"

#define READERS "Curator reads the client ports from /zookeeper/config, "

static bool is_server_line(const struct original_line *l)
{
    return strncmp(l->key, "server.", strlen("server.")) == 0;
}

static long long id_of(const struct original_line *l)
{
    return strtoll(l->key + strlen("server."), NULL, 10);
}

/* The line HOST:2888:3888;;2281 has only a port for TLS. */
static bool has_client_port(const struct original_line *l)
{
    const char *client = strchr(l->value, ';');
    return client && strcspn(client + 1 + strspn(client + 1, " \t"), ";\"") > 0;
}

/* Returns the twin's id for a server line. Its members have the order of the original's ids. */
static int twin_id(const struct original_conf *c, const struct original_line *l, const struct topology *topology)
{
    size_t before = 0;
    for (const struct original_line *other = c->lines; other < c->lines + c->n; other++)
        before += is_server_line(other) && id_of(other) < id_of(l);
    return before < topology->n_members ? topology->members[before].id : 0;
}

static bool has_apache(const char *engine)
{
    int apaches = 0;
    char *release = NULL, *why = NULL; /* the start reports a wrong value */
    if (engine) engine_parse(engine, &apaches, &release, &why);
    free(release);
    free(why);
    return apaches != 0;
}

/* Returns why a client must not use the addresses that the lines would contain, or NULL. */
static const char *obstacle_of(const struct topology *topology)
{
    const char *variable = getenv(CONF_LISTEN);
    if (topology->listen || topology_sets(topology, "clientPortAddress") || (variable && *variable))
        return READERS "but with --listen they would lead remote clients to 127.0.0.1";
    if (topology->hostnames) return READERS "but with --hostnames the address of a server can change";
    if (topology->tls == TLS_MODE_REQUIRED) return READERS "but with --tls=required the servers have no plain port";
    return NULL;
}

void twin_plan_client_ports(struct twin *t, const struct original *o, struct topology *topology, const char *engine)
{
    const struct original_conf *c = o->confs;
    while (c < o->confs + o->n && !original_lists_servers(c)) c++;
    if (c == o->confs + o->n || topology->n_members == 0) return;

    const struct original_line *with = NULL, *without = NULL;
    uint64_t ids = 0;
    for (const struct original_line *l = c->lines; l < c->lines + c->n; l++) {
        if (!is_server_line(l)) continue;
        int id = has_client_port(l) ? twin_id(c, l, topology) : 0;
        if (id > 0) ids |= topology_id_bit(id);
        if (id > 0 && !with) with = l;
        if (id == 0 && !without) without = l;
    }

    /* The lines of zkserver always have the ports if the members can change without a restart. */
    const char *obstacle = topology_reconfigures(topology) ? NULL : obstacle_of(topology);
    if (has_apache(engine)) obstacle = READERS "but a member that runs Apache ZooKeeper has a relay at its client port";
    if (with && obstacle)
        twin_note(t, TWIN_DIFFERS, xstrdup(with->place), xstrdup("the client ports in the server lines"), xstrdup(""),
                  obstacle);
    else if (without && !obstacle && topology_reconfigures(topology))
        twin_note(t, TWIN_DIFFERS, xstrdup(without->place), xstrdup("no client port in the server line"),
                  xstrdup("its own port"), READERS "and a twin with reconfigEnabled=true always lists them");

    /* If all lines have a port, the line of a server that is added later has one. */
    if (!obstacle) topology->client_port_ids = without ? ids : UINT64_MAX;
}
