/* Compares the user's own configurations with each other. Each of them can be valid although they do not describe one
 * ensemble. Pure. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/plan.h"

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

static char *list_problem(const struct site *s, int id, int usual)
{
    const struct membership *own = &s->lists[id], *others = &s->lists[usual];
    if (s->own[id].standalone)
        return xasprintf("%s does not belong to the ensemble of %s"
                         ": the first file lists no other servers, so zoo%d would be a standalone server "
                         "with its own data; copy the server.N lines from the second file",
                         s->paths[id], s->paths[usual], id);
    /* After a reconfiguration, a server that was down has an older list, which its leader replaces. */
    int64_t sid = own->version || others->version ? -1 : differing_line(own, others);
    if (sid < 0) return NULL;
    const struct membership_server *here = membership_find(own, sid), *there = membership_find(others, sid);
    const char *how = !here    ? "is missing"
                      : !there ? "is only in the first file"
                      : here->quorum_port != there->quorum_port || here->election_port != there->election_port
                          ? "has other ports"
                          : "has another role, group or weight";
    return xasprintf("%s does not belong to the ensemble of %s: server.%" PRId64
                     " %s; use the same list of servers in all files",
                     s->paths[id], s->paths[usual], sid, how);
}

char *site_missing_text(const struct site *s, int id, int by)
{
    if (!s->paths[id])
        return xasprintf("%s lists server.%d, which has no file yet; run `up` with the folder or all files",
                         s->paths[by], id);
    return xasprintf("%s is missing, but %s lists server.%d; create the file", s->paths[id], s->paths[by], id);
}

/* Checks that each server in the list of this configuration has one itself, and that the ids in OWN_CONFS are
 * 1 to N. */
static char *ids_problem(const struct site *s, int id)
{
    const struct membership *list = &s->lists[id];
    for (size_t i = 0; i < list->n_servers && !list->version; i++) {
        int64_t sid = list->servers[i].sid;
        if (s->files.n == 0 && sid != (int64_t)i + 1)
            return xasprintf("%s lists server.%" PRId64
                             ", but the ids must be 1 to %zu unless you name the folder: `up " OWN_CONFS "/`",
                             s->paths[id], sid, list->n_servers);
        if (sid > SERVER_ID_MOST)
            return xasprintf("%s lists server.%" PRId64 ", but the highest possible id is %d", s->paths[id], sid,
                             SERVER_ID_MOST);
        if (!site_has_conf(&s->own[sid])) return site_missing_text(s, (int)sid, id);
    }
    return NULL;
}

static char *all_standalone_text(const struct site *s)
{
    char *folder = conf_folder(s->paths[site_id(s, 0)]);
    char *text = xasprintf("no configuration in %s/ lists other servers, so each server would run standalone with its "
                           "own data; add the same server.N=127.0.0.1:PORT:PORT lines to every file",
                           folder);
    free(folder);
    return text;
}

static char *ensemble_problem(const struct site *s, int last)
{
    int usual = usual_conf(s, last);
    if (usual == NO_SERVER) return all_standalone_text(s);
    char *problem = NULL;
    for (int id = 0; id <= last && !problem; id++)
        if (is_comparable(s, id)) problem = list_problem(s, id, usual);
    return problem ? problem : ids_problem(s, usual);
}

int site_first_users(const struct site *s)
{
    for (int id = 0; id < SERVER_IDS; id++)
        if (site_is_users(s, id)) return id;
    return NO_SERVER;
}

char *site_problem(const struct site *s, size_t n)
{
    int first = site_first_users(s), lowest = site_id(s, 0), last = site_id(s, n - 1);
    if (first == NO_SERVER) return NULL;
    if (!site_has_conf(&s->own[lowest])) {
        /* A configuration with a higher id may be one for `add`. */
        const struct membership *list = &s->lists[first];
        if (first > last && (!list->n_servers || membership_find(list, lowest))) return NULL;
        char *problem = ids_problem(s, first);
        return problem ? problem
                       : xasprintf("%s is missing, but %s exists; create it", s->paths[lowest], s->paths[first]);
    }
    if (first > last || s->own[lowest].problem) return NULL;
    if (s->own[lowest].standalone) {
        size_t files = 1;
        while (site_is_users(s, site_id(s, files))) files++;
        return files > 1 ? ensemble_problem(s, site_id(s, files - 1)) : NULL;
    }
    /* For another number of servers, the launcher writes configurations itself. */
    int second = site_id(s, 1);
    bool lists_them = s->listed == n || (second < SERVER_IDS && s->lists[second].n_servers == n);
    return lists_them ? ensemble_problem(s, last) : NULL;
}
