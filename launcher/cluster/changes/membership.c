/* Adds and removes members. */
#include "launcher/cluster/changes/membership.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/plan_apply.h"
#include "launcher/terminal/advice.h"
#include "store/server_files.h"

/* --- quorum --- */

const struct member *cluster_first(const struct cluster *c)
{
    size_t i = 0;
    while (i + 1 < c->n && c->members[i].membership != MEMBER_IN) i++;
    return &c->members[i];
}

int cluster_read_quorum(struct cluster *c, char **why)
{
    struct conf conf;
    struct core_peer peers[MEMBERS_MOST];
    int64_t weights[MEMBERS_MAX];
    if (start_place_read(&cluster_first(c)->place, &conf, cluster_first(c)->cfg, why) != 0) {
        conf_free(&conf);
        return -1;
    }
    for (size_t g = 0; g < conf.membership.n_groups; g++) weights[g] = conf.membership.groups[g].weight;
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        peers[i] = (struct core_peer){m->id, m->observer || m->membership != MEMBER_IN, -1, m->weight};
        for (size_t g = 0; g < conf.membership.n_groups; g++)
            if (conf.membership.groups[g].id == m->group) peers[i].group = (int)g;
    }
    c->grouped = conf.membership.n_groups > 0;
    c->reconfigures = conf.core.reconfig && !conf.core.standalone;
    quorum_make(&c->quorum, peers, c->n, c->grouped ? weights : NULL, conf.membership.n_groups);
    conf_free(&conf);
    return 0;
}

void members_quorum(struct quorum *q, const struct member *members, size_t n)
{
    struct core_peer peers[MEMBERS_MOST];
    int64_t ids[MEMBERS_MAX], weights[MEMBERS_MAX] = {0};
    size_t n_groups = 0;
    bool grouped = false;
    for (size_t i = 0; i < n; i++) {
        const struct member *m = &members[i];
        peers[i] = (struct core_peer){m->id, m->observer || m->membership != MEMBER_IN, -1, m->weight};
        if (peers[i].observer) continue;
        size_t g = 0;
        while (g < n_groups && ids[g] != m->group) g++;
        if (g == n_groups) ids[n_groups++] = m->group;
        peers[i].group = (int)g;
        weights[g] += m->weight;
        grouped |= m->group != 0;
    }
    quorum_make(q, peers, n, grouped ? weights : NULL, n_groups);
}

/* --- loading and storing --- */

/* Reads MEMBERS_NOTE. Returns the number of servers, and the folder of their configurations; 0 if there is no note. */
static size_t read_note(const struct cluster *c, char dir[32])
{
    size_t n = 0;
    char *note = cluster_path(c, MEMBERS_NOTE);
    FILE *f = fopen(note, "r");
    if (f && fscanf(f, "%31s %zu", dir, &n) != 2) n = 0;
    if (f) fclose(f);
    free(note);
    return n;
}

size_t cluster_restart_voters(const struct cluster *c)
{
    char dir[32];
    size_t n = read_note(c, dir);
    if (n == 0) return 0;

    /* Without a number, `up` would start the servers of the user's configurations. */
    struct topology t;
    topology_load(&t, c->dir);
    size_t voters = n - (size_t)t.observers;
    bool needs_number = strcmp(dir, COPIED_CONFS) == 0 && t.n_members == 0 && voters != cluster_conf_count(c);
    topology_free(&t);
    return needs_number ? voters : 0;
}

char *cluster_restart_words(const struct cluster *c)
{
    char dir[32];
    if (read_note(c, dir) == 0) return NULL;
    size_t voters = cluster_restart_voters(c);
    return voters ? xasprintf("up %zu", voters) : xstrdup("up");
}

bool cluster_replaces_users_confs(const struct cluster *c)
{
    char dir[32];
    if (read_note(c, dir) == 0 || strcmp(dir, COPIED_CONFS) != 0) return false;

    struct topology t;
    topology_load(&t, c->dir);
    bool replaces = false;
    for (size_t i = 0; i < t.n_members; i++) replaces |= t.members[i].ours;

    char *copies = cluster_path(c, COPIED_CONFS);
    if (t.n_members == 0) conf_exists(copies, cluster_id_at(c, 0), &replaces);
    free(copies);
    topology_free(&t);
    return replaces;
}

/* Returns the path of a member's configuration at the last start, which the caller frees. dir is that of MEMBERS_NOTE.
 */
static char *last_conf(const struct cluster *c, const char *dir, int id, bool has_changes)
{
    char *own = strcmp(dir, COPIED_CONFS) == 0 ? NULL : cluster_own_conf(c, id);

    /* The configuration of a server that was added to a running cluster is in the launcher's folder. Without such
     * changes, a file there belongs to an older start. */
    if (own && (!has_changes || access(own, R_OK) == 0)) return own;
    free(own);
    return xasprintf("%s/" COPIED_CONFS "/zoo%d.cfg", c->dir, id);
}

int cluster_read_members(struct cluster *c, char **why)
{
    char dir[32] = OWN_CONFS;
    struct topology t;
    if (attached_load(c)) return 0;
    size_t n = read_note(c, dir);
    topology_load(&t, c->dir);
    if (t.n_members) n = t.n_members;
    if (n == 0) n = cluster_conf_count(c);
    int result = 0;
    if (n == 0 || n > MEMBERS_MOST) {
        *why = advice_after(xasprintf("there is no cluster in %s; to start a cluster", c->dir),
                            advice_new(c->call, "up 3"));
        result = -1;
    } else {
        c->members = xcalloc(MEMBERS_MOST, sizeof *c->members);
        for (c->n = 0; c->n < n && result == 0; c->n++) {
            int id = t.n_members ? t.members[c->n].id : cluster_id_at(c, c->n);
            char *path = last_conf(c, dir, id, t.n_members > 0);
            struct start_place place = cluster_start_place(c, c->dir, id, path);
            result = member_read(&c->members[c->n], path, id, &place, why);
            start_place_free(&place);
            free(path);
        }
        if (result == 0) result = cluster_read_quorum(c, why);
    }
    topology_free(&t);
    return result;
}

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
    return note_members(dir, t->n_members, why) && topology_store(t, ".", why);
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

/* Returns false with *why if the dataDir or dataLogDir of a new member contains data. */
static bool is_empty(const struct cluster *c, const struct member *m, char **why)
{
    bool has_data = server_files_exist(m->data_dir, FILES_DATA | FILES_APACHE);
    if (!has_data && !server_files_exist(m->log_dir, FILES_DATA | FILES_APACHE)) return true;

    char *folder = cluster_path(c, has_data ? m->data_dir : m->log_dir);
    *why = xasprintf("%s contains the data of an earlier zoo%d; move or delete it", folder, m->id);
    free(folder);
    return false;
}

/* Plans the new member, reserves its ports and creates its files. Returns false with *why and *exit on failure; then
 * the members are unchanged. */
static bool add_member(struct cluster *c, const struct member *wanted, struct ports *ports, char **why, int *exit)
{
    struct site site;
    char *client_host = plan_client_host(c);
    site_read(&site, c, ".");
    struct plan p = {.site = &site, .client_host = client_host};
    struct member *m = &c->members[c->n];
    *exit = EXIT_REFUSED;
    bool planned = plan_newcomer(&p, c, wanted, why), empty = planned && is_empty(c, m, why);
    if (empty) *exit = EXIT_FAILED;
    bool ok = empty && plan_apply_members(c, &p, ports, why, exit);
    if (empty && !ok) {
        char *again = NULL;
        member_drop_files(c, m, true, &again);
        free(again);
    }
    if (planned && !ok) {
        member_free(m);
        *m = (struct member){0};
        c->n--;
    }
    plan_free(&p);
    site_free(&site);
    free(client_host);
    return ok;
}

int membership_add(struct cluster *c, const struct member *wanted, struct ports *ports, char **why, int *exit)
{
    if (!add_member(c, wanted, ports, why, exit)) return -1;
    bool ok = c->reconfigures ? membership_store(c, why) : membership_write(c, SIZE_MAX, false, why);
    if (ok && apache_confs(c, ports, why) == 0) return 0;
    char *again = NULL;
    *exit = EXIT_FAILED;
    c->members[c->n - 1].membership = MEMBER_GONE;
    if (c->reconfigures)
        membership_store(c, &again);
    else
        membership_write(c, SIZE_MAX, false, &again);
    free(again);
    return -1;
}

bool membership_write(struct cluster *c, size_t leaving, bool keep_data, char **why)
{
    struct site site;
    site_read(&site, c, ".");
    struct plan p = {.site = &site};
    plan_lists(&p, c);
    bool ok = plan_apply_lists(c, &p, why);
    site_free(&site);
    return ok && store_member(c, leaving, keep_data, why) && cluster_read_quorum(c, why) == 0;
}

bool membership_drop(const struct cluster *c, size_t at, bool keep_data, char **why)
{
    return member_drop_files(c, &c->members[at], keep_data, why);
}
