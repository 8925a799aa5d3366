/* Implements `pseudo-cluster attach`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/hosts.h"
#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/control_client.h"
#include "launcher/cluster/members/roster.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/launch.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/znodes/remote.h"

static struct {
    bool probe;
} given;

static const struct option_row option_rows[] = {
    OPT_FLAG("probe", &given.probe,
             "measure outages as a client sees them: open a session every 10 s, and more often during an election. If "
             "the four-letter word `conf` is not whitelisted, also read the member list from /zookeeper/config"),
    {0}};

struct attaching {
    struct globals *g;
    const char *named; /* the addresses as the user typed them */
    struct cluster cluster;
    struct roster roster;
    struct control control;
    json_t *notes; /* additional lines of output */
};

/* --- identification of the servers --- */

static int report_none(const struct attaching *a)
{
    struct bytes b = {0};
    bytes_printf(&b, "no server answers");
    for (size_t i = 0; i < a->roster.n; i++) {
        const struct member *m = &a->roster.list[i].member;
        bytes_printf(&b, "%s %s:%u: %s", i ? ";" : ":", m->client_host, m->client_port, m->problem);
    }
    return talk_fail(EXIT_FAILED, bytes_text(&b));
}

/* Reads the membership with a client session, from the first server that grants one. */
static void look_into_config(struct attaching *a)
{
    for (size_t i = 0; i < a->roster.n && !a->roster.membership.n_servers; i++) {
        const struct member *m = &a->roster.list[i].member;
        char *text = m->problem ? NULL : remote_config(m->client_host, m->client_port);
        if (text) roster_take_membership(&a->roster, text);
        free(text);
    }
}

static void note(struct attaching *a, char *text)
{
    json_array_append_new(a->notes, json_string(text));
    free(text);
}

static void note_roster(struct attaching *a, char *twice)
{
    struct roster *r = &a->roster;
    struct bytes unnamed = {0};
    bool ordered = false;
    for (size_t i = 0; i < r->n; i++) {
        const struct member *m = &r->list[i].member;
        bool is_guess = r->n > 1 && r->list[i].from == ROSTER_OF_ORDER;
        ordered |= is_guess && !m->problem;
        if (is_guess && m->problem)
            note(a, xasprintf("%s:%u does not answer, so its id is unknown; it is shown as zoo%d", m->client_host,
                              m->client_port, m->id));
        if (!r->list[i].named) bytes_printf(&unnamed, "%szoo%d", unnamed.len ? ", " : "", r->list[i].member.id);
    }
    if (ordered)
        note(a, xstrdup("some server ids are guessed from the order of the addresses; add `conf` to "
                        "4lw.commands.whitelist to get the real ids"));
    if (unnamed.len)
        note(a, xasprintf("also monitoring these members of the ensemble: %.*s", (int)unnamed.len,
                          (const char *)unnamed.data));
    bytes_free(&unnamed);
    char *unknown = roster_unknown(r);
    if (unknown)
        note(a, xasprintf("these members are not monitored, because their client port is unknown: %s; add their "
                          "addresses to the command",
                          unknown));
    free(unknown);
    if (twice) note(a, twice);
}

static void take_members(struct attaching *a)
{
    struct cluster *c = &a->cluster;
    c->members = xcalloc(a->roster.n, sizeof *c->members);
    for (c->n = 0; c->n < a->roster.n; c->n++) member_copy(&c->members[c->n], &a->roster.list[c->n].member);
}

static int identify(struct attaching *a)
{
    char *twice = NULL;
    size_t answered = member_probe(&a->roster, 0);
    if (!answered) return report_none(a);
    if (a->cluster.probes && !a->roster.membership.n_servers) look_into_config(a);
    roster_complete(&a->roster, &twice);
    note_roster(a, twice);
    a->cluster.attached = xstrdup(a->named);
    take_members(a);
    return 0;
}

/* --- monitoring --- */

static int start(struct attaching *a, json_t **end)
{
    char *why = NULL;
    struct supervisor_options o = {.cluster = &a->cluster, .n = a->cluster.n};
    if (cluster_make_dir(&a->cluster, &why) != 0) return talk_fail(EXIT_FAILED, why);
    int fd = supervisor_launch(&o, &why);
    if (fd < 0) return talk_fail(EXIT_FAILED, why);
    control_take_socket(&a->control, fd);
    *end = control_await(&a->control, NULL);
    return 0;
}

static int show(struct attaching *a, json_t *end)
{
    json_t *cluster = FIELD(end, result_line, cluster);
    const struct cluster_status status = cluster_status_of(cluster);
    size_t silent = 0;
    servers_each(server, &status) silent += server->state == SERVER_UNREACHABLE;

    if (cluster && a->g->json) {
        FIELD_SET(cluster, status_cluster, notes, json_incref(a->notes));
        talk_json(cluster);
    } else if (cluster) {
        struct bytes b = {0};
        bytes_printf(&b, "attached, read-only: ");
        headline_put(&b, &status);
        bytes_printf(&b, "\n");
        servers_put(&b, &status);
        addresses_put(&b, &status);
        bytes_printf(&b, "try      %1$s watch\n         %1$s tree\n         %1$s timeline\n", a->cluster.call);
        for (size_t i = 0; i < json_array_size(a->notes); i++)
            bytes_printf(&b, "%s%s\n", i ? "" : "\n", json_string_value(json_array_get(a->notes, i)));
        talk_print(&b);
    }
    int exit = talk_end(end);
    control_close(&a->control);
    return exit == EXIT_DONE && silent ? EXIT_REFUSED : exit;
}

/* --- the command --- */

static int take_names(const struct command *self, struct attaching *a)
{
    struct hosts named;
    const char *wrong = hosts_parse(&named, a->named);
    if (!wrong && (wrong = hosts_chroot_doubt(a->named))) hosts_free(&named);
    if (wrong) return command_usage(self, "'%s': %s", a->named, wrong);
    bool fit = true;
    for (size_t i = 0; i < named.count; i++)
        fit = fit && roster_name(&a->roster, named.list[i].name, (uint16_t)strtoul(named.list[i].port, NULL, 10));
    hosts_free(&named);
    return fit ? 0 : command_usage(self, "at most %d servers are supported", ROSTER_MOST);
}

/* Launches a supervisor, or sends the request to a running one. */
static int begin(struct attaching *a, json_t **end)
{
    char *why = NULL;
    a->cluster.probes = given.probe;
    a->notes = json_array();
    int reached = control_reach(&a->control, &a->cluster, NULL, &why);
    if (reached == 0) {
        *end = control_run(&a->control, OBJECT(attach_request, (cmd, "attach"), (to, a->named), (probe, given.probe)),
                           NULL);
        return 0;
    }
    if (reached != EXIT_NO_CLUSTER) return talk_fail(reached, why);
    free(why);
    int exit = identify(a);
    return exit ? exit : start(a, end);
}

/* Locates the cluster's folder. Refuses a folder that contains servers of the launcher. */
static int find_folder(struct attaching *a)
{
    char *why = NULL;
    if (!a->g->dir && !a->g->name) a->g->name = "attached";
    if (cluster_locate(&a->cluster, a->g, &why) != 0) return talk_fail(EXIT_USAGE, why);
    char *note = cluster_path(&a->cluster, MEMBERS_NOTE);
    bool own = access(note, F_OK) == 0 || cluster_conf_count(&a->cluster) > 0;
    free(note);
    if (!own) return 0;
    return talk_fail(
        EXIT_REFUSED,
        xasprintf("%s is already the folder of a local cluster; choose another folder with -C DIR or --name NAME",
                  a->cluster.dir));
}

static int run_attach(const struct command *self, struct globals *g, int argc, char **argv)
{
    struct attaching a = {.g = g};
    json_t *end = NULL;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (optind == argc)
        return command_usage(self, "the addresses of the servers are needed, for example host1:2181,host2:2181");
    a.named = argv[optind];
    interrupt_report(xstrdup("interrupted; nothing was changed"));
    exit = take_names(self, &a);
    if (!exit) exit = find_folder(&a);
    if (!exit) exit = begin(&a, &end);
    interrupt_release();
    if (!exit) exit = show(&a, end);
    roster_free(&a.roster);
    cluster_free(&a.cluster);
    json_decref(a.notes);
    return exit;
}

const struct command cmd_attach = {
    .name = "attach",
    .args = "HOST:PORT,... [--probe]",
    .summary = "Monitor an existing ensemble, read-only.",
    .help = "Works with Apache ZooKeeper 3.4 to 3.10 and zkserver. TLS is not supported. These commands work on an "
            "attached ensemble: `status`, `watch`, `timeline`, `why`, `wait`, `assert`, `tree`, `diff`, `export`, "
            "`env` and `ui`. The ensemble gets the cluster name `attached`, unless you use -C or --name. Commands that "
            "change the ensemble are refused. `down` only ends the monitoring. A chroot suffix is ignored.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster attach zk1:2181,zk2:2181,zk3:2181\n"
             "  pseudo-cluster --name attached watch\n"
             "\n"
             "The servers are polled with four-letter words once a second. Only --probe and commands that read znodes "
             "open sessions. See ATTACHED ENSEMBLES in pseudo-cluster(1).\n"
             "\n"
             "Exit codes: 0 all servers answer, 1 no server answers, 2 usage, 4 some servers do not answer (the others "
             "are monitored), or the cluster name is in use.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPERAND("addresses", PARAM_TEXT)),
    .run = run_attach,
};
