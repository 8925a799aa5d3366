/* Copies and frees a member, and reads one from its zoo.cfg. */
#include "launcher/cluster/member.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/security/security.h"

void member_free(struct member *m)
{
    free(m->cfg);
    free(m->own);
    free(m->data_dir);
    free(m->log_dir);
    free(m->log);
    free(m->client_host);
    free(m->quorum_host);
    free(m->run_cfg);
    free(m->detours);
    free(m->problem);
    setting_map_free(&m->changes);
    free(m->home);
    start_place_free(&m->place);
}

static char *copy_text(const char *text)
{
    return text ? xstrdup(text) : NULL;
}

void member_take_changes(struct member *m, const struct member *from)
{
    m->changes = (struct setting_map){0};
    setting_map_merge(&m->changes, &from->changes);
    m->home = copy_text(from->home);
}

void member_copy(struct member *m, const struct member *from)
{
    *m = *from;
    m->cfg = copy_text(from->cfg);
    m->own = copy_text(from->own);
    m->data_dir = copy_text(from->data_dir);
    m->log_dir = copy_text(from->log_dir);
    m->log = copy_text(from->log);
    m->client_host = copy_text(from->client_host);
    m->quorum_host = copy_text(from->quorum_host);
    m->run_cfg = copy_text(from->run_cfg);
    m->problem = copy_text(from->problem);
    m->place = start_place_copy(&from->place);
    member_take_changes(m, from);
    m->detours = NULL;
    m->n_detours = 0;
}

void member_take_pace(struct member *m, const struct member *from)
{
    m->tick_ms = from->tick_ms;
    m->init_limit = from->init_limit;
    m->sync_limit = from->sync_limit;
    m->relaxed = from->relaxed;
    m->weak = from->weak;
}

const char *member_source(const struct member *m)
{
    return m->own ? m->own : m->cfg;
}

bool member_has_users_conf(const struct member *m)
{
    return m->own || m->conf == PLAN_CONF_KEEP;
}

char *member_path(const struct member *m, const char *path)
{
    return start_place_from_base(&m->place, path);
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

/* --- reading --- */

/* Returns true if the server accepts only TLS, with a certificate that the launcher has created. The launcher can then
 * connect to it. */
static bool only_tls(const struct conf *conf, const struct start_place *place)
{
    if (conf->client_port != 0 || conf->secure_port == 0) return false;

    char *ours = start_place_path(place, SECURITY_FOLDER "/zoo");
    bool is_ours = strncmp(conf->tls.key_store, ours, strlen(ours)) == 0;
    free(ours);
    return is_ours;
}

bool member_take(struct member *m, struct conf *conf, int id, const struct start_place *place, struct failure *f)
{
    if (conf_take_id(conf, id, &f->text) != 0) return false;
    bool secure = only_tls(conf, place);
    if (conf->client_port == 0 && !secure)
        return failure_set(
            f, EXIT_FAILED,
            "%s: clientPort: %s, but pseudo-cluster needs a client port to connect to the server; set a port number%s",
            conf->path, conf->serves_plain ? "it is 0" : "it is missing",
            conf->serves_plain ? "" : ", even if secureClientPort is set");

    const struct membership_server *self = conf->core.standalone ? NULL : conf->self;
    const char *quorum_host = "";
    if (self) quorum_host = conf->quorum_on_all_ips ? "0.0.0.0" : self->host;

    *m = (struct member){
        .id = id,
        .observer = self && self->observer,
        .standalone = !self,
        .cfg = xstrdup(conf->path),
        .data_dir = start_place_resolve(place, conf->data_dir),
        .log_dir = start_place_resolve(place, conf->data_log_dir),
        .place = start_place_copy(place),
        .log = xasprintf("logs/zoo%d.log", id),
        .client_host = xstrdup(secure ? conf->secure_address : conf->client_address),
        .client_port = (uint16_t)(secure ? conf->secure_port : conf->client_port),
        .quorum_host = xstrdup(quorum_host),
        .group = self && self->group >= 0 ? conf->membership.groups[self->group].id : 0,
        .weight = self ? self->weight : 1,
        .quorum_port = self ? self->quorum_port : 0,
        .election_port = self ? self->election_port : 0,
        .tick_ms = conf->core.tick_ms,
        .init_limit = conf->core.init_limit,
        .sync_limit = conf->core.sync_limit,
        .relaxed = !conf->force_sync,
        .weak = conf->core.weak,
        .reconfigures = conf->core.reconfig,
    };
    return true;
}

bool member_read(struct member *m, const char *cfg, int id, const struct start_place *place, struct failure *f)
{
    struct conf conf;
    *m = (struct member){.id = id};
    bool ok = start_place_read(place, &conf, cfg, &f->text) == 0;
    if (ok) ok = member_take(m, &conf, id, place, f);
    conf_free(&conf);
    return ok;
}
