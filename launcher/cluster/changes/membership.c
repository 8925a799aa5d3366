/* Adds and removes members. */
#include "launcher/cluster/changes/membership.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/setup/setup.h"
#include "launcher/cluster/setup/write/write.h"

/* --- storing --- */

/* Returns true if the member has a generated configuration in place of the user's, as after `up` with another number of
 * servers. The next `up` must not switch to the user's file, whose dataDir can contain older data. */
static bool replaces_users_conf(const struct cluster *c, const struct member *m)
{
    return !m->own && conf_is_in_copies(m->cfg) && cluster_has_users_conf(c, m->id);
}

/* Copies the present members to the topology. */
static void list_members(struct cluster *c)
{
    struct topology *t = &c->topology;
    topology_drop_members(t);
    t->members = xcalloc(c->n + 1, sizeof *t->members);
    t->observers = 0;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (m->membership != MEMBER_IN) continue;
        t->observers += m->observer;
        t->members[t->n_members] = (struct member){.id = m->id,
                                                   .standalone = m->standalone,
                                                   .ours = replaces_users_conf(c, m),
                                                   .observer = m->observer,
                                                   .engine = m->engine,
                                                   .group = m->group,
                                                   .weight = m->weight};
        member_take_changes(&t->members[t->n_members++], m);
    }
}

bool membership_store_changes(struct cluster *c, char **why)
{
    list_members(c);
    return topology_store(&c->topology, ".", why);
}

static bool store_member(struct cluster *c, size_t leaving, bool keep_data, char **why)
{
    struct topology *t = &c->topology;
    list_members(c);
    t->has_leaving = leaving != SIZE_MAX;
    if (t->has_leaving) t->leaving = c->members[leaving].id;
    t->leaving_keeps_data = keep_data;
    const char *dir = conf_is_in_copies(cluster_first(c)->cfg) ? COPIED_CONFS : OWN_CONFS;
    return members_note_store(dir, t->n_members, why) && topology_store(t, ".", why);
}

bool membership_store(struct cluster *c, char **why)
{
    size_t moving = 0;
    while (moving < c->n && c->members[moving].membership != MEMBER_LEAVING &&
           c->members[moving].membership != MEMBER_JOINING)
        moving++;
    return store_member(c, moving < c->n ? moving : SIZE_MAX, moving < c->n && c->topology.leaving_keeps_data, why);
}

/* --- changes --- */

bool membership_add(struct cluster *c, const struct member *wanted, struct ports *ports, struct failure *f)
{
    if (!cluster_prepare_newcomer(c, wanted, ports, f)) return false;
    if (membership_update(c, &f->text)) return true;

    char *again = NULL;
    c->members[c->n - 1].membership = MEMBER_GONE;
    membership_update(c, &again);
    free(again);
    return false;
}

bool membership_write(struct cluster *c, size_t leaving, bool keep_data, char **why)
{
    struct plan p = {0};
    site_read(&p.site, c, ".");
    plan_lists(&p, c);
    plan_free(&p);

    struct failure f = failure_new();
    for (size_t i = 0; i < c->n; i++) {
        if (c->members[i].conf == PLAN_CONF_KEEP || write_conf(c, i, &f)) continue;
        *why = failure_take_message(&f);
        return false;
    }

    if (!apache_confs_again(c, why)) return false;
    if (!store_member(c, leaving, keep_data, why)) return false;
    return cluster_read_quorum(c, why) == 0;
}

bool membership_update(struct cluster *c, char **why)
{
    return c->reconfigures ? membership_store(c, why) : membership_write(c, SIZE_MAX, false, why);
}
