/* Refuses servers whose files are valid one by one, but that would not start as the ensemble that the user means. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "conf/slips.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/cluster/setup/read/conf_search.h"
#include "os/names/address.h"

/* --- the user's configurations must describe one ensemble --- */

static bool is_comparable(const struct site *s, int id)
{
    return site_has_conf(&s->own[id]) && !s->own[id].problem;
}

/* Hosts are not compared, because a server may have 0.0.0.0 in its own line. */
static bool same_line(const struct membership_server *a, const struct membership_server *b)
{
    return a && b && a->quorum_port == b->quorum_port && a->election_port == b->election_port &&
           a->observer == b->observer && a->weight == b->weight && a->group == b->group;
}

/* Returns the id of a server whose line differs or is missing in one of the lists, or -1. */
static int64_t differing_line(const struct membership *a, const struct membership *b)
{
    for (size_t i = 0; i < a->n_servers; i++)
        if (!same_line(&a->servers[i], membership_find(b, a->servers[i].sid))) return a->servers[i].sid;
    for (size_t i = 0; i < b->n_servers; i++)
        if (!membership_find(a, b->servers[i].sid)) return b->servers[i].sid;
    return -1;
}

/* Returns the id of a configuration with the most frequent list of servers, or NO_SERVER if none has a list. */
static int usual_conf(const struct site *s, int last)
{
    int usual = NO_SERVER, most = 0;
    for (int id = 0; id <= last; id++) {
        int alike = 0;
        for (int other = 0; other <= last && is_comparable(s, id) && !s->own[id].standalone; other++)
            alike += is_comparable(s, other) && differing_line(&s->lists[id], &s->lists[other]) < 0;
        if (alike > most) usual = id;
        if (alike > most) most = alike;
    }
    return usual;
}

static const char *difference_text(const struct membership_server *here, const struct membership_server *there)
{
    if (!here) return "is missing";
    if (!there) return "is only in the first file";
    if (here->quorum_port != there->quorum_port || here->election_port != there->election_port)
        return "has other ports";
    return "has another role, group or weight";
}

static bool check_list(const struct site *s, int id, int usual, struct failure *f)
{
    if (s->own[id].standalone)
        return failure_set(
            f, EXIT_FAILED,
            "%s does not belong to the ensemble of %s: the first file lists no other servers, so zoo%d would be a "
            "standalone server with its own data; copy the server.N lines from the second file",
            s->paths[id], s->paths[usual], id);

    /* After a reconfiguration, a server that was down has an older list, which its leader replaces. */
    const struct membership *own = &s->lists[id], *others = &s->lists[usual];
    int64_t sid = own->version || others->version ? -1 : differing_line(own, others);
    if (sid < 0) return true;

    const char *how = difference_text(membership_find(own, sid), membership_find(others, sid));
    return failure_set(f, EXIT_FAILED,
                       "%s does not belong to the ensemble of %s: server.%" PRId64
                       " %s; use the same list of servers in all files",
                       s->paths[id], s->paths[usual], sid, how);
}

bool plan_check_listed(const struct site *s, int id, int by, struct failure *f)
{
    if (site_has_conf(&s->own[id])) return true;
    if (!s->paths[id])
        return failure_set(f, EXIT_FAILED,
                           "%s lists server.%d, which has no file yet; run `up` with the folder or all files",
                           s->paths[by], id);
    return failure_set(f, EXIT_FAILED, "%s is missing, but %s lists server.%d; create the file", s->paths[id],
                       s->paths[by], id);
}

/* Checks that each server in the list of this configuration has one itself, and that the ids in OWN_CONFS are
 * 1 to N. */
static bool check_ids(const struct site *s, int id, struct failure *f)
{
    const struct membership *list = &s->lists[id];
    for (size_t i = 0; i < list->n_servers && !list->version; i++) {
        int64_t sid = list->servers[i].sid;
        if (s->files.n == 0 && sid != (int64_t)i + 1)
            return failure_set(f, EXIT_FAILED,
                               "%s lists server.%" PRId64
                               ", but the ids must be 1 to %zu unless you name the folder: `up " OWN_CONFS "/`",
                               s->paths[id], sid, list->n_servers);
        if (sid > SERVER_ID_MOST)
            return failure_set(f, EXIT_FAILED, "%s lists server.%" PRId64 ", but the highest possible id is %d",
                               s->paths[id], sid, SERVER_ID_MOST);
        if (!plan_check_listed(s, (int)sid, id, f)) return false;
    }
    return true;
}

/* Compares the configurations with the ids up to `last`. */
static bool check_lists(const struct site *s, int last, struct failure *f)
{
    int usual = usual_conf(s, last);
    if (usual == NO_SERVER) {
        char *folder = conf_folder(s->paths[site_id(s, 0)]);
        failure_set(f, EXIT_FAILED,
                    "no configuration in %s/ lists other servers, so each server would run standalone with its own "
                    "data; add the same server.N=127.0.0.1:PORT:PORT lines to every file",
                    folder);
        free(folder);
        return false;
    }

    for (int id = 0; id <= last; id++)
        if (is_comparable(s, id) && !check_list(s, id, usual, f)) return false;
    return check_ids(s, usual, f);
}

static bool check_ensemble(const struct site *s, size_t n, struct failure *f)
{
    int first = site_first_users(s), lowest = site_id(s, 0), last = site_id(s, n - 1);
    if (first == NO_SERVER) return true;

    if (!site_has_conf(&s->own[lowest])) {
        /* A configuration with a higher id may be one for `add`. */
        const struct membership *list = &s->lists[first];
        if (first > last && (!list->n_servers || membership_find(list, lowest))) return true;
        if (!check_ids(s, first, f)) return false;
        return failure_set(f, EXIT_FAILED, "%s is missing, but %s exists; create it", s->paths[lowest],
                           s->paths[first]);
    }
    if (first > last || s->own[lowest].problem) return true;

    if (s->own[lowest].standalone) {
        size_t files = 1;
        while (site_is_users(s, site_id(s, files))) files++;
        return files == 1 || check_lists(s, site_id(s, files - 1), f);
    }

    /* For another number of servers, the launcher writes configurations itself. */
    int second = site_id(s, 1);
    bool lists_them = s->listed == n || (second < SERVER_IDS && s->lists[second].n_servers == n);
    return !lists_them || check_lists(s, last, f);
}

bool plan_check_ensemble(const struct site *s, size_t n, struct failure *f)
{
    return check_ensemble(s, n, f) || conf_blame_slip(s->list_slip, f);
}

/* --- each server needs its own ports and folders --- */

#define SHARING_ADVICE "give each server its own ports and folders"

enum { MEMBER_PORTS = 3 };

struct member_port {
    const char *name, *host;
    uint16_t number;
};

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

/* Returns the name under which the member uses this port, or NULL. */
static const char *use_of_port(const struct member *m, struct member_port port)
{
    for (size_t i = 0; i < MEMBER_PORTS && port.number; i++) {
        struct member_port own = port_of(m, i);
        if (own.number != port.number) continue;
        if (address_is_wildcard(own.host) || address_is_wildcard(port.host)) return own.name;
        if (strcmp(plain_host(own.host), plain_host(port.host)) == 0) return own.name;
    }
    return NULL;
}

bool plan_check_own_ports(const struct member *m, const struct member *other, struct failure *f)
{
    for (size_t i = 0; i < MEMBER_PORTS; i++) {
        struct member_port port = port_of(m, i);
        const char *use = use_of_port(other, port);
        if (!use) continue;
        if (strcmp(use, port.name) == 0)
            return failure_set(f, EXIT_FAILED, "%s: zoo%d has the same %s %u (%s); " SHARING_ADVICE, member_source(m),
                               other->id, port.name, port.number, member_source(other));
        return failure_set(f, EXIT_FAILED, "%s: the %s %u is the %s of zoo%d (%s); " SHARING_ADVICE, member_source(m),
                           port.name, port.number, use, other->id, member_source(other));
    }
    return true;
}

bool plan_check_own_folders(const struct member *m, const struct disk *d, const struct member *other,
                            const struct disk *others, struct failure *f)
{
    bool shares_data = disk_has_folder(others, &d->data);
    if (!shares_data && !disk_has_folder(others, &d->log)) return true;

    const char *key = shares_data ? "dataDir" : "dataLogDir", *path = shares_data ? m->data_dir : m->log_dir;
    const char *others_key = disk_has_data_dir(others, shares_data ? &d->data : &d->log) ? "dataDir" : "dataLogDir";
    if (strcmp(key, others_key) != 0)
        return failure_set(f, EXIT_FAILED, "%s: the %s %s is the %s of zoo%d (%s); " SHARING_ADVICE, member_source(m),
                           key, path, others_key, other->id, member_source(other));
    return failure_set(f, EXIT_FAILED, "%s: zoo%d has the same %s %s (%s); " SHARING_ADVICE, member_source(m),
                       other->id, key, path, member_source(other));
}

/* Compares a member with those before it. */
static bool check_sharing(const struct plan *p, const struct cluster *c, size_t at, struct failure *f)
{
    const struct member *m = &c->members[at];
    for (size_t i = 0; i < at; i++) {
        const struct member *other = &c->members[i];
        bool are_generated = m->conf == PLAN_CONF_WRITE && other->conf == PLAN_CONF_WRITE;
        if (are_generated || other->membership == MEMBER_GONE) continue;

        bool are_exact = m->exact_ports && other->exact_ports;
        if (are_exact && !plan_check_own_ports(m, other, f)) return false;
        if (!plan_check_own_folders(m, &p->survey.members[at].disk, other, &p->survey.members[i].disk, f)) return false;
    }
    return true;
}

/* --- a server that does not find its data would serve an empty tree --- */

static bool check_moved(const struct member *m, const char *key, const char *path, const char *moved_to,
                        struct failure *f)
{
    if (!moved_to) return true;
    return failure_set(f, EXIT_FAILED,
                       "%s: the %s %s contains no data, but %s does, as after a rename of the project; correct the "
                       "path in each file. To start without these data, move them away",
                       member_source(m), key, path, moved_to);
}

bool plan_check_moved(const struct member *m, const struct disk *d, struct failure *f)
{
    if (!check_moved(m, "dataDir", m->data_dir, d->data.moved_to, f)) return false;
    return check_moved(m, "dataLogDir", m->log_dir, d->log.moved_to, f);
}

/* Continues a refusal with the way to convert the data of zkserver. */
static bool advise_export(const struct disk *d, struct failure *f)
{
    const char *command = d->export_command;
    char *cause = failure_take_message(f);
    failure_set(f, EXIT_FAILED,
                "%s. To keep the data of zkserver, convert them for each server with `export --apache` "
                "(docs/moving-to-apache.md)%s%s",
                cause, command ? ": " : "", command ? command : "");
    free(cause);
    return false;
}

/* After an import, each engine changes only its own files. */
static bool check_newer_data(const struct member *m, const struct disk *d, struct failure *f)
{
    if (d->newer_data == PRESENCE_NO) return true;

    /* Apache's files are often deleted in part after an import, and zkserver then logs a warning. */
    if (m->engine != ENGINE_APACHE)
        return d->newer_data == PRESENCE_UNKNOWN || failure_set(f, EXIT_FAILED, "%s", d->newer_advice);

    const char *finding =
        d->newer_data == PRESENCE_YES ? "have changed since the import" : "cannot be compared with the import";
    failure_set(f, EXIT_FAILED,
                "%s contains data of both engines. The data of zkserver %s, so zoo%d %s serve older znodes with "
                "Apache ZooKeeper; use --engine zkserver. To continue without the data of zkserver, move them to a "
                "subfolder with %s",
                m->data_dir, finding, m->id, d->newer_data == PRESENCE_YES ? "would" : "could", d->newer_advice);
    return advise_export(d, f);
}

bool plan_check_disk(const struct member *m, const struct disk *d, struct failure *f)
{
    if (m->engine == ENGINE_APACHE && d->has_own && !d->has_apache) {
        failure_set(f, EXIT_FAILED,
                    "%s/log.db was written by zkserver, but zoo%d runs Apache ZooKeeper, which cannot read this "
                    "format; use --engine zkserver or another dataDir",
                    m->log_dir, m->id);
        return advise_export(d, f);
    }
    if (!check_newer_data(m, d, f)) return false;
    if (m->engine != ENGINE_APACHE && d->has_apache && !d->has_own)
        return failure_set(f, EXIT_FAILED,
                           "%s/version-2 was written by Apache ZooKeeper, but zoo%d runs zkserver, which cannot read "
                           "this format; use --engine apache or another dataDir, or move the data away. To keep the "
                           "data, import it for each server: %s",
                           m->data_dir, m->id, d->import_command);

    if (d->intended_dir) {
        char *slip = conf_path_slip(m->data_dir);
        failure_set(f, EXIT_FAILED,
                    "%s: dataDir: %s, so the server would use the new folder '%s', although its myid is in %s; write "
                    "only the path",
                    member_source(m), slip, m->data_dir, d->intended_dir);
        free(slip);
        return false;
    }

    switch (d->myid) {
    case MYID_UNREADABLE: return failure_set(f, EXIT_FAILED, "%s", d->myid_error);
    case MYID_INVALID:
        return failure_set(f, EXIT_FAILED,
                           "%s/myid contains no server id; write only the number %d into this file, or delete it",
                           m->data_dir, m->id);
    case MYID_DIFFERS:
        return failure_set(f, EXIT_FAILED,
                           "%s/myid belongs to another server (expected the id %d); choose another dataDir in %s, or "
                           "delete this myid file",
                           m->data_dir, m->id, member_source(m));
    default: return true;
    }
}

/* A server that joins a running ensemble must not bring another history. */
static bool check_empty(const struct cluster *c, const struct member *m, const struct disk *d, struct failure *f)
{
    if (!disk_has_data(d)) return true;

    char *folder = cluster_path(c, d->data.has_data ? m->data_dir : m->log_dir);
    failure_set(f, EXIT_REFUSED, "%s contains the data of an earlier zoo%d; move it away", folder, m->id);
    free(folder);
    return false;
}

bool plan_check_members(const struct plan *p, const struct cluster *c, struct failure *f)
{
    bool is_running = p->first > 0;
    for (size_t i = p->first; i < c->n; i++) {
        const struct disk *d = &p->survey.members[i].disk;
        if (is_running && !check_empty(c, &c->members[i], d, f)) return false;
        if (!check_sharing(p, c, i, f)) return false;
        if (!plan_check_moved(&c->members[i], d, f)) return false;
    }

    /* A shared folder also has the wrong myid, so these checks come last. */
    if (!is_running && !plan_check_import_needed(p, c, f)) return false;
    for (size_t i = p->first; i < c->n; i++)
        if (!plan_check_disk(&c->members[i], &p->survey.members[i].disk, f)) return false;
    return true;
}
