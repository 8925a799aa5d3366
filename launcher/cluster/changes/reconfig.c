/* Follows changes of the members while the servers run, and prepares requests for such changes. */
#include "launcher/cluster/changes/reconfig.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/changes/membership.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "wire/membership.h"

/* --- changes by the servers --- */

static int64_t group_of(const struct membership *list, const struct membership_server *s)
{
    return s->group >= 0 ? list->groups[s->group].id : 0;
}

static void read_quorum(struct cluster *c, const struct membership *list)
{
    struct member all[MEMBERS_MOST];
    size_t strange = MEMBERS_MOST;
    for (size_t i = 0; i < MEMBERS_MOST; i++)
        all[i] = i < c->n ? c->members[i] : (struct member){.membership = MEMBER_GONE};
    c->unlisted = 0;
    for (size_t i = 0; i < list->n_servers; i++) {
        const struct membership_server *s = &list->servers[i];
        size_t k = 0;
        while (k < c->n && (c->members[k].id != s->sid || c->members[k].membership == MEMBER_GONE)) k++;
        if (k < c->n || s->observer || strange == c->n) continue;
        all[--strange] = (struct member){.group = group_of(list, s), .weight = s->weight};
        c->unlisted |= member_bit((int)strange);
        c->unlisted_ids[strange] = s->sid;
    }
    c->grouped = list->n_groups > 0;
    members_quorum(&c->quorum, all, MEMBERS_MOST);
}

/* Reads the list of this version from the server's files. A server that was removed keeps the last list that contains
 * it; the newer one is in a separate file. */
static bool read_list(const struct member *m, int64_t version, struct membership *list, char **why)
{
    struct conf conf;
    struct membership_problem wrong;
    bool ok = start_place_read(&m->place, &conf, m->run_cfg ? m->run_cfg : m->cfg, why) == 0;
    if (ok && version != conf.membership.version && conf.core.next_text &&
        membership_version(slice_str(conf.core.next_text)) == version) {
        ok = membership_get(list, slice_str(conf.core.next_text), &wrong) == 0;
        if (!ok) *why = xasprintf("%s.dynamic.next: %s", m->cfg, wrong.text);
    } else if (ok) {
        *list = conf.membership;
        conf.membership = (struct membership){0};
        ok = list->version >= version;
        if (!ok)
            *why =
                xasprintf("%s: this file has an outdated member list; the ensemble's configuration version is %" PRIx64,
                          m->cfg, (uint64_t)version);
    }
    conf_free(&conf);
    return ok;
}

/* Reserves a changed port. If another program uses it, the server cannot listen there either, so the previous port
 * remains. */
static bool take_port(uint16_t *have, uint16_t port, const char *host, struct ports *ports)
{
    if (port == 0 || *have == port) return false;
    if (!ports_reserve(ports, host, port)) return false;
    ports_give_up(ports, *have);
    *have = port;
    return true;
}

/* Updates a host. A line without a host means all addresses, and other servers receive it as 0.0.0.0; the server itself
 * then uses the address in its configuration. */
static bool take_host(char **have, const char *host)
{
    if (!host || strcmp(host, "0.0.0.0") == 0 || strcmp(*have, host) == 0) return false;
    if (!**have && strcmp(host, "127.0.0.1") == 0) return false;
    free(*have);
    *have = xstrdup(host);
    return true;
}

static bool follow(struct member *m, const struct membership *list, struct ports *ports)
{
    const struct membership_server *s = membership_find(list, m->id);
    enum member_stay before = m->membership;
    if (!s) {
        if (before != MEMBER_JOINING) m->membership = MEMBER_OUT;
        if (before == MEMBER_LEAVING) m->dismissed = true;
        return m->membership != before;
    }
    if (before != MEMBER_LEAVING) m->membership = MEMBER_IN;
    int64_t group = group_of(list, s);
    bool changed = m->membership != before || m->observer != s->observer || m->group != group || m->weight != s->weight;
    m->observer = s->observer;
    m->group = group;
    m->weight = s->weight;
    if (strcmp(m->quorum_host, "0.0.0.0") != 0) changed |= take_host(&m->quorum_host, s->host);
    changed |= take_host(&m->client_host, s->client_host);
    changed |= take_port(&m->quorum_port, s->quorum_port, m->quorum_host, ports);
    changed |= take_port(&m->election_port, s->election_port, m->quorum_host, ports);
    changed |= take_port(&m->client_port, s->client_port, m->client_host, ports);
    return changed;
}

bool members_follow(struct cluster *c, size_t at, int64_t version, struct ports *ports, char **why)
{
    struct membership list = {0};
    bool ok = read_list(&c->members[at], version, &list, why), changed = false;
    for (size_t i = 0; ok && i < c->n; i++)
        if (c->members[i].membership != MEMBER_GONE) changed |= follow(&c->members[i], &list, ports);
    if (ok) read_quorum(c, &list);
    if (changed) ok = membership_store(c, why);
    membership_free(&list);
    return ok;
}

/* --- requests for changes --- */

static void leave_groups(struct membership *m, int64_t sid)
{
    for (size_t g = 0; g < m->n_groups; g++) {
        struct membership_group *in = &m->groups[g];
        size_t kept = 0;
        for (size_t i = 0; i < in->n; i++)
            if (in->sids[i] != sid) in->sids[kept++] = in->sids[i];
        in->n = kept;
        if (kept > 0) continue;
        free(in->sids);
        memmove(in, in + 1, (--m->n_groups - g) * sizeof *in);
        g--;
    }
    size_t kept = 0;
    for (size_t i = 0; i < m->n_weights; i++)
        if (m->weights[i].sid != sid) m->weights[kept++] = m->weights[i];
    m->n_weights = kept;
}

static void join_group(struct membership *m, const struct member *who)
{
    for (size_t g = 0; g < m->n_groups; g++) {
        struct membership_group *in = &m->groups[g];
        if (in->id != who->group) continue;
        in->sids = xrealloc(in->sids, (in->n + 1) * sizeof *in->sids);
        in->sids[in->n++] = who->id;
    }
    if (who->weight == 1) return;
    m->weights = xrealloc(m->weights, (m->n_weights + 1) * sizeof *m->weights);
    m->weights[m->n_weights++] = (struct membership_weight){who->id, who->weight, 0};
}

static bool join(struct membership *m, const struct member *who, char **why)
{
    const char *problem;
    struct bytes line = {0};
    char *key = xasprintf("server.%d", who->id);
    conf_put_server(&line, who, true);
    bytes_u8(&line, 0);
    bool ok = membership_take(m, key, (char *)line.data, 0, &problem) == 0;
    if (!ok) *why = xasprintf("%s=%s: %s", key, (char *)line.data, problem);
    if (ok && m->n_groups > 0 && !who->observer) join_group(m, who);
    bytes_free(&line);
    free(key);
    return ok;
}

/* Reads the newest list of all members. Some may have been down during the last change. */
static bool read_newest(const struct cluster *c, struct membership *newest, char **why)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        struct membership list = {0};
        if (m->membership != MEMBER_IN && m->membership != MEMBER_LEAVING) continue;
        free(*why);
        *why = NULL;
        if (!read_list(m, 0, &list, why)) continue;
        bool newer = newest->n_servers == 0 || list.version > newest->version;
        membership_free(newer ? newest : &list);
        if (newer) *newest = list;
    }
    if (newest->n_servers == 0) return false;
    free(*why);
    *why = NULL;
    return true;
}

char *members_requested_list(const struct cluster *c, size_t at, bool with, int64_t *version, char **why)
{
    struct membership m = {0};
    const struct member *who = &c->members[at];
    bool ok = read_newest(c, &m, why);
    *version = m.version;
    if (ok) membership_leave(&m, who->id);
    if (ok) leave_groups(&m, who->id);
    ok = ok && (!with || join(&m, who, why));
    char *text = ok ? membership_text(&m) : NULL;
    for (char *p = text; p && *p; p++)
        if (*p == '\n') *p = ',';
    membership_free(&m);
    return text;
}
