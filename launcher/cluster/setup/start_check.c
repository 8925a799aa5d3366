/* Checks the folders and ports of a member against those of the other members. */
#include "launcher/cluster/setup/start_check.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/owner_data.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "os/names/address.h"
#include "store/dir.h"

enum { MEMBER_PORTS = 3 };

struct member_port {
    const char *name, *host;
    uint16_t number;
};

/* Returns the absolute path without "." and repeated slashes, which the caller frees. */
static char *tidy_path(const struct cluster *c, const char *inside)
{
    struct bytes b = {0};
    char *path = cluster_path(c, inside), *rest = path;
    for (char *name; (name = strsep(&rest, "/"));)
        if (*name && strcmp(name, ".") != 0) bytes_printf(&b, "/%s", name);
    free(path);
    return bytes_text(&b);
}

bool cluster_same_folder(const struct cluster *c, const char *a, const char *b)
{
    char *first = tidy_path(c, a), *second = tidy_path(c, b);
    bool same = strcmp(first, second) == 0 || dir_same(first, second);
    free(first);
    free(second);
    return same;
}

static bool uses_folder(const struct cluster *c, const struct member *m, const char *folder)
{
    if (cluster_same_folder(c, m->data_dir, folder)) return true;
    return strcmp(m->log_dir, m->data_dir) != 0 && cluster_same_folder(c, m->log_dir, folder);
}

static struct member_port port_of(const struct member *m, size_t i)
{
    const struct member_port ports[MEMBER_PORTS] = {{"client port", m->client_host, m->client_port},
                                                    {"quorum port", m->quorum_host, m->quorum_port},
                                                    {"election port", m->quorum_host, m->election_port}};
    return ports[i];
}

static const char *plain_host(const char *host)
{
    return strcmp(host, "localhost") == 0 ? "127.0.0.1" : reachable_host(host);
}

static bool uses_port(const struct member *m, struct member_port port)
{
    for (size_t i = 0; i < MEMBER_PORTS && port.number; i++) {
        struct member_port own = port_of(m, i);
        if (own.number != port.number) continue;
        if (address_is_wildcard(own.host) || address_is_wildcard(port.host)) return true;
        if (strcmp(plain_host(own.host), plain_host(port.host)) == 0) return true;
    }
    return false;
}

/* Returns the first resource of m that the other member has: "dataDir data/zoo1". The caller frees it. */
static char *shared_resource(const struct cluster *c, const struct member *m, const struct member *other, bool ports)
{
    for (size_t i = 0; ports && i < MEMBER_PORTS; i++) {
        struct member_port port = port_of(m, i);
        if (uses_port(other, port)) return xasprintf("%s %u", port.name, port.number);
    }

    if (uses_folder(c, other, m->data_dir)) return xasprintf("dataDir %s", m->data_dir);
    bool has_log_dir = strcmp(m->log_dir, m->data_dir) != 0;
    return has_log_dir && uses_folder(c, other, m->log_dir) ? xasprintf("dataLogDir %s", m->log_dir) : NULL;
}

static char *sharing_problem(const struct cluster *c, const struct member *m, const struct member *other, bool ports)
{
    if (other->id == m->id || other->membership == MEMBER_GONE) return NULL;
    char *resource = shared_resource(c, m, other, ports);
    if (!resource) return NULL;

    char *problem = xasprintf("%s: zoo%d has the same %s (%s); give each server its own ports and folders",
                              member_source(m), other->id, resource, member_source(other));
    free(resource);
    return problem;
}

/* now: the member as its source describes it. */
static char *edit_problem(const struct cluster *c, const struct member *m, struct member *now)
{
    if (now->standalone && !m->standalone && !m->own)
        return xasprintf("%s lists no other servers, so zoo%d would be a standalone server with its own data; restore "
                         "the server.N lines",
                         m->cfg, m->id);

    /* The launcher replaces these ports in a copy. */
    if (!member_follows_port(c, m)) now->client_port = 0;
    if (m->own) now->quorum_port = now->election_port = 0;

    char *problem = NULL;
    for (size_t i = 0; i < c->n && !problem; i++) problem = sharing_problem(c, now, &c->members[i], true);
    return problem ? problem : owner_data_moved(c, now);
}

/* Returns false with *why if the source is invalid. Call member_free() in both cases. */
static bool read_source(const struct cluster *c, struct member *now, const struct member *m, char **why)
{
    bool ok = member_read(now, member_source(m), m->id, &m->place, why) == 0;
    now->engine = m->engine;
    if (ok && m->own) owner_data_redirect(c, now);
    return ok;
}

bool member_follows_port(const struct cluster *c, const struct member *m)
{
    if (m->run_cfg) return false;
    if (!m->own) return true;
    return m->ports == PLAN_PORTS_CONF && !c->reconfigures && !c->topology.hostnames;
}

bool member_owns_folders(const struct cluster *c, const struct member *m)
{
    const struct start_record *r = start_record_of(c, m->id);
    if (r->data_dir && !cluster_same_folder(c, r->data_dir, m->data_dir)) return false;
    if (r->log_dir && !cluster_same_folder(c, r->log_dir, m->log_dir)) return false;

    for (const struct member *other = c->members; other < c->members + c->n; other++) {
        bool shares = uses_folder(c, other, m->data_dir) || uses_folder(c, other, m->log_dir);
        if (shares && other->id != m->id) return false;
    }
    return true;
}

char *start_check_plan(const struct cluster *c, size_t first)
{
    char *problem = NULL;
    for (size_t i = first; i < c->n && !c->attached; i++) {
        const struct member *m = &c->members[i];
        for (const struct member *other = c->members; other < m && !problem; other++) {
            bool are_generated = m->conf == PLAN_CONF_WRITE && other->conf == PLAN_CONF_WRITE;
            if (!are_generated) problem = sharing_problem(c, m, other, m->exact_ports && other->exact_ports);
        }
        if (!problem) problem = owner_data_moved(c, m);
    }

    bool is_boot = first == 0 && !c->attached;
    return !problem && is_boot ? owner_data_unreadable(c) : problem;
}

char *start_check_edits(const struct cluster *c, const struct member *m)
{
    struct member now;
    char *invalid = NULL;
    char *problem = read_source(c, &now, m, &invalid) ? edit_problem(c, m, &now) : NULL;
    member_free(&now);
    free(invalid);
    return problem;
}

char *start_check_files(const struct cluster *c, const struct member *m)
{
    struct member now;
    char *problem = NULL;
    if (read_source(c, &now, m, &problem)) problem = edit_problem(c, m, &now);
    if (!problem) member_check_data(&now, &problem);
    member_free(&now);
    return problem;
}
