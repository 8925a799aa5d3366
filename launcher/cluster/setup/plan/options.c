/* Chooses between the options of this `up` and those of the previous one, and checks them. */
#include "base/xalloc.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/plan/plan.h"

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
static bool complete_list(struct topology *t, struct failure *f)
{
    if (!topology_fits(t, t->n_members, &f->text)) return failure_set_exit(f, EXIT_USAGE);

    int id = 0;
    for (struct member *m = t->members; m < t->members + t->n_members; m++) {
        topology_vote(t, m->id, &m->group, &m->weight);
        if (m->id > id) id = m->id;
    }

    if (id + t->observers > MEMBERS_MOST || t->n_members + (size_t)t->observers > MEMBERS_MOST)
        return failure_set(f, EXIT_USAGE,
                           "the observers would need ids above %d; to number the servers from 1 again, add --defaults",
                           MEMBERS_MOST);
    for (long i = 0; i < t->observers; i++)
        t->members[t->n_members++] = (struct member){.id = ++id, .observer = true, .weight = 1};
    return true;
}

bool plan_options(struct cluster *c, struct topology *former, const struct plan_request *r, size_t *n,
                  struct failure *f)
{
    struct topology *options = &c->topology;
    bool has_options = options->said || r->has_engine, had_changes = former->n_members > 0;

    /* The other engine could not read the data. After a change of members, each member has its own engine. */
    if (!has_options && !had_changes) c->apaches = former->apaches;
    options->apaches = former->apaches = c->apaches;

    /* The changes of `add`, `remove` and `restart` stay, unless the command requests something else. */
    bool has_same_size = r->voters == 0 || r->voters == former->n_members - (size_t)former->observers;
    if (had_changes && has_same_size && !has_options) {
        *options = *former;
        *n = former->n_members;
        return true;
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
    if (is_listed && !complete_list(options, f)) return false;
    *n = options->n_members ? options->n_members : voters + (size_t)options->observers;

    bool names_servers = r->voters || c->files || options->n_members;
    if (!names_servers && r->former_number)
        cluster_add_notice(c,
                           xasprintf("without a number, `up` starts the servers of %s; the previous start was `up %zu`",
                                     r->confs_name, r->former_number));
    return true;
}

bool plan_check_options(const struct cluster *c, struct failure *f)
{
    const struct topology *t = &c->topology;
    if (!security_fits(c, &f->text)) return failure_set_exit(f, EXIT_USAGE);

    /* With --hostnames, each server has its own address, and can change it. */
    const char *obstacle = NULL;
    if (c->reconfigures || topology_reconfigures(t))
        obstacle = "--reconfig, because the dynamic configuration stores the addresses of the servers";
    if (t->kerberos) obstacle = "--kerberos, because all servers share one principal with a single host name";
    if (t->listen) obstacle = "--listen, because --hostnames gives each server its own loopback address";
    if (t->hostnames && obstacle) return failure_set(f, EXIT_USAGE, "--hostnames cannot be combined with %s", obstacle);

    for (const struct member *m = c->members; m < c->members + c->n; m++) {
        if (t->kerberos && m->place.folder)
            return failure_set(f, EXIT_USAGE,
                               "--kerberos needs servers that run in the cluster's folder, but zoo%d runs in %s; use "
                               "absolute paths in %s",
                               m->id, m->place.folder, member_source(m));
        if (t->imports && m->own && m->engine == ENGINE_APACHE)
            return failure_set(f, EXIT_USAGE,
                               "--import converts the data for zkserver, but Apache ZooKeeper reads its own; add "
                               "--defaults to --engine, and leave out --import");
    }
    return true;
}
