/* Implements `up --dry-run`: prints the servers, files and settings of a plan. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/setup/plan/plan.h"
#include "launcher/cluster/setup/setup.h"
#include "launcher/commands/up_private.h"
#include "launcher/history/disks/member_disks.h"
#include "launcher/terminal/talk.h"

/* A free port is 0 until the plan is carried out. */
static char *port_cell(uint16_t port)
{
    return port ? xasprintf("%u", port) : xstrdup("-");
}

static void put_table(struct bytes *b, struct text_table *table)
{
    if (text_table_end(table, b)) bytes_u8(b, '\n');
}

static void put_servers(struct bytes *b, const struct plan_outline *plan)
{
    struct text_table table = text_table_begin("ID ROLE ENGINE CLIENT QUORUM ELECTION PORTS");
    for (const struct member *m = plan->members; m < plan->members + plan->n_members; m++) {
        text_table_add(&table, xasprintf("%d", m->id));
        text_table_add(&table, xstrdup(plan_role_name(m)));
        text_table_add(&table, xstrdup(engine_name(m->engine)));
        text_table_add(&table, port_cell(m->client_port));
        text_table_add(&table, port_cell(m->quorum_port));
        text_table_add(&table, port_cell(m->election_port));
        text_table_add(&table, xstrdup(plan_ports_reason(m)));
    }
    put_table(b, &table);
}

static void put_working_folders(struct bytes *b, const struct plan_outline *plan)
{
    struct text_table table = text_table_begin("ID WORKING-FOLDER DATA");
    for (const struct member *m = plan->members; m < plan->members + plan->n_members; m++) {
        if (!m->place.folder) continue;
        text_table_add(&table, xasprintf("%d", m->id));
        text_table_add(&table, xstrdup(m->place.folder));
        text_table_add(&table, xstrdup(m->data_dir));
    }
    put_table(b, &table);
}

static void put_files(struct bytes *b, const struct plan_outline *plan)
{
    struct text_table table = text_table_begin("PATH ACTION REASON");
    for (size_t i = 0; i < plan->n_files; i++) {
        text_table_add(&table, xstrdup(plan->files[i].path));
        text_table_add(&table, xstrdup(plan->files[i].action));
        text_table_add(&table, xstrdup(plan->files[i].reason));
    }
    put_table(b, &table);
}

static void put_settings(struct bytes *b, const struct plan_outline *plan)
{
    struct text_table table = text_table_begin("LINE REASON");
    for (size_t i = 0; i < plan->settings.n; i++) {
        text_table_add(&table, setting_line(&plan->settings.items[i]));
        text_table_add(&table, xstrdup(plan->settings.items[i].reason));
    }
    put_table(b, &table);
}

static void print_text(const struct plan_outline *plan, const char *dir)
{
    struct bytes b = {0};
    bytes_printf(&b, "nothing was started; this is the plan for %s:\n\n", dir);
    put_servers(&b, plan);
    put_working_folders(&b, plan);
    put_files(&b, plan);
    put_settings(&b, plan);
    talk_print(&b);
}

static void print_json(const struct plan_outline *plan, json_t *fields)
{
    json_t *object = plan_outline_json(plan);
    if (fields) json_object_update(object, fields);
    talk_json(object);
    json_decref(object);
}

int up_dry_run(const struct globals *g, const struct up *up)
{
    const struct boot *boot = &up->boot;
    size_t n = 0;
    int exit = boot_choose_servers(boot, &n);
    if (exit) return exit;

    struct plan_outline plan;
    struct failure f = failure_new();
    if (!cluster_plan(boot->cluster, n, cluster_find_abandoned, &plan, &f)) return talk_failure(&f);

    up_print_notices(boot->cluster);
    if (g->json)
        print_json(&plan, up->fields);
    else
        print_text(&plan, boot->cluster->dir);
    plan_outline_free(&plan);
    return EXIT_DONE;
}
