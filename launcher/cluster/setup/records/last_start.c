/* Stores and loads the members of a cluster's last start, for the functions in cluster.h. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/made.h"

bool members_note_store(const char *dir, size_t n, char **why)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s %zu\n", dir, n);
    bool ok = file_write(MEMBERS_NOTE, &text, why);
    bytes_free(&text);
    return ok;
}

/* Reads MEMBERS_NOTE. Returns the number of servers, and the folder of their configurations; 0 if there is no note. */
static size_t read_note(const struct cluster *c, char dir[32])
{
    char count[32];
    char *note = cluster_path(c, MEMBERS_NOTE);
    FILE *f = fopen(note, "r");
    bool is_read = f && fscanf(f, "%31s %31s", dir, count) == 2;
    if (f) fclose(f);
    free(note);

    int64_t n = 0;
    return is_read && decimal_get(count, strlen(count), INT32_MAX, &n) ? (size_t)n : 0;
}

size_t cluster_conf_count(const struct cluster *c)
{
    int id = cluster_id_at(c, 0);
    char *path = cluster_own_conf(c, id);
    struct conf conf;
    struct start_place place = cluster_start_place(c, c->dir, id, path);
    bool ok = start_place_read(&place, &conf, path, NULL) == 0;
    start_place_free(&place);

    size_t n = 0;
    if (ok) n = conf.membership.n_servers ? conf.membership.n_servers : 1;
    conf_free(&conf);
    free(path);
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

bool conf_was_generated(const char *dir, int id)
{
    char confs[32] = OWN_CONFS;
    const struct cluster c = {.dir = xstrdup(dir)};
    read_note(&c, confs);
    bool uses_users = strcmp(confs, COPIED_CONFS) != 0 && cluster_has_users_conf(&c, id);

    char *path = last_conf(&c, confs, id, true), *text = conf_text(path);
    bool has_mark = strncmp(text, CONF_MARK, strlen(CONF_MARK)) == 0;
    free(text);
    free(path);
    free(c.dir);
    return has_mark && !uses_users;
}

int cluster_read_members(struct cluster *c, char **why)
{
    if (attached_load(c)) return 0;

    char dir[32] = OWN_CONFS;
    struct topology t;
    topology_load(&t, c->dir);
    size_t n = read_note(c, dir);
    if (t.n_members) n = t.n_members;
    if (n == 0) n = cluster_conf_count(c);

    struct failure f = failure_new();
    bool ok = n > 0 && n <= MEMBERS_MOST;
    if (ok) {
        c->members = xcalloc(MEMBERS_MOST, sizeof *c->members);
    } else {
        failure_set(&f, EXIT_FAILED, "there is no cluster in %s; to start a cluster", c->dir);
        failure_advise(&f, advice_new(c->call, "up 3"));
    }

    for (c->n = 0; ok && c->n < n; c->n++) {
        int id = t.n_members ? t.members[c->n].id : cluster_id_at(c, c->n);
        char *path = last_conf(c, dir, id, t.n_members > 0);
        struct start_place place = cluster_start_place(c, c->dir, id, path);
        ok = member_read(&c->members[c->n], path, id, &place, &f);
        start_place_free(&place);
        free(path);
    }
    topology_free(&t);
    if (ok) return cluster_read_quorum(c, why);

    *why = failure_take_message(&f);
    return -1;
}
