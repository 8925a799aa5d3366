/* Runs the stages of `up` in their order. */
#include "launcher/cluster/setup/setup.h"

#include <stdlib.h>

#include "launcher/cluster/apache/release.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/security/foreign_files.h"
#include "launcher/cluster/setup/clean/clean.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"

/* The stages that read and plan. */
static bool make_plan(struct plan *p, struct cluster *c, size_t n, const char *at, struct failure *f)
{
    /* The configurations and the options determine the members. */
    c->has_secure_ports = release_has_secure_ports(c->topology.release);
    start_records_new(c);
    site_read(&p->site, c, at);
    if (!plan_members(p, c, n, f)) return false;

    /* The members determine which data folders matter. */
    survey_read(&p->survey, c, &p->leaving);
    survey_compare_engines(&p->survey, c);
    survey_read_previous(&p->survey, c);
    survey_read_imports(&p->survey, c, &p->site);

    if (!plan_check_members(p, c, f)) return false;
    if (!confs_verify(c, p, f)) return false;
    plan_add_notices(p, c);
    cluster_warn_of_original(c);
    plan_previous_data(p, c);
    return plan_import(p, c, f);
}

static void read_histories(struct survey *s, const struct cluster *c, find_abandoned_fn *find)
{
    survey_read_histories(s, c);
    const struct abandoned_disks before = find(&s->previous);
    s->previous_abandoned = before.outranking | before.conflicting;
    s->previous_conflicting = before.conflicting;
    s->with_lost = find(c).with_lost;
}

/* The servers of an attached ensemble have no files here, so they need no plan. */
static bool prepare_attached(struct cluster *c, struct failure *f)
{
    start_records_new(c);
    made_renew(".", NULL, 0);
    modes_protect_made(NULL, 0);
    for (size_t i = 0; i < c->n; i++) c->members[i].ports = PLAN_PORTS_THEIRS;
    members_quorum(&c->quorum, c->members, c->n);

    if (!folder_make("logs", &f->text)) return false;
    return attached_store(c, &f->text);
}

static bool spare_users_files(const struct cluster *c, struct failure *f)
{
    return foreign_files_check(c, &f->text) || failure_set_exit(f, EXIT_REFUSED);
}

bool cluster_prepare(struct cluster *c, size_t n, find_abandoned_fn *find, struct ports *ports, struct failure *f)
{
    if (c->attached) return prepare_attached(c, f);

    /* A refusal in these steps has changed no file. */
    bool ok = false;
    struct plan plan = {0};
    if (!make_plan(&plan, c, n, ".", f)) goto out;
    if (!spare_users_files(c, f)) goto out;
    if (!reserve_ports(c, &plan, ports, f)) goto out;

    /* Other voters need the newest history. A log in an older layout is readable only after its migration. */
    if (plan.needs_handover) {
        if (!write_migrations(c, &plan, f)) goto out;
        read_histories(&plan.survey, c, find);
        if (!plan_handover(&plan, c, f)) goto out;
    }

    /* The data change while the files still describe the previous members, so a crash only repeats these steps. */
    made_renew(".", c->members, c->n);
    modes_protect_made(c->members, c->n);
    if (!clean_leaving(c, &plan, f)) goto out;
    if (!write_imports(c, &plan, f)) goto out;
    if (!write_handover(c, &plan, f)) goto out;

    /* From here on, the files describe the new members. */
    if (!write_members(c, &plan, ports, f)) goto out;
    clean_unused_confs(c, &plan);
    if (!write_records(c, &plan, f)) goto out;
    if (!write_list_versions(c, &plan, f)) goto out;
    ok = true;

out:
    plan_free(&plan);
    return ok;
}

bool cluster_plan(struct cluster *c, size_t n, find_abandoned_fn *find, struct plan_outline *outline, struct failure *f)
{
    /* The supervisor would have relays, and Apache's servers then get copies of their configurations. */
    struct relays relays = {0};
    c->relays = &relays;

    struct plan plan = {0};
    bool ok = make_plan(&plan, c, n, c->dir, f);
    if (ok && plan.needs_handover) {
        read_histories(&plan.survey, c, find);
        ok = plan_handover(&plan, c, f);
    }
    if (ok) *outline = plan_outline_new(&plan, c);

    c->relays = NULL;
    plan_free(&plan);
    return ok;
}

bool cluster_prepare_newcomer(struct cluster *c, const struct member *wanted, struct ports *ports, struct failure *f)
{
    bool ok = false;
    size_t at = c->n;
    struct plan plan = {0};
    site_read(&plan.site, c, ".");
    if (!plan_newcomer(&plan, c, wanted, f)) {
        failure_set_exit(f, EXIT_REFUSED);
        goto out;
    }

    survey_read(&plan.survey, c, &plan.leaving);
    if (!plan_check_members(&plan, c, f)) goto out;
    if (!confs_verify(c, &plan, f)) goto out;
    if (!spare_users_files(c, f)) goto out;
    if (!reserve_ports(c, &plan, ports, f)) goto out;

    ok = write_members(c, &plan, ports, f);
    if (!ok) member_drop_confs(c, &c->members[at]);

out:
    if (!ok && c->n > at) {
        member_free(&c->members[at]);
        c->members[--c->n] = (struct member){0};
    }
    plan_free(&plan);
    return ok;
}

bool cluster_choose(struct cluster *c, size_t voters, bool has_engine, size_t *n, struct failure *f)
{
    struct topology former;
    topology_load(&former, c->dir);
    char *confs_name = cluster_confs_name(c);
    struct plan_request request = {.voters = voters,
                                   .has_engine = has_engine,
                                   .former_number = cluster_restart_voters(c),
                                   .confs_name = confs_name};
    if (cluster_has_users_conf(c, cluster_id_at(c, 0)))
        request.users_servers = cluster_conf_count(c);
    else
        request.generated_servers = cluster_conf_count(c);

    bool ok = plan_options(c, &former, &request, n, f);
    free(confs_name);
    return ok;
}
