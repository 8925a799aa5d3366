/* Implements `pseudo-cluster status`. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/status_numbers.h"
#include "control/weak.h"
#include "launcher/cli/command.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cli/older_programs.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/targets.h"
#include "launcher/cluster/view.h"
#include "launcher/history/losses/loss_text.h"
#include "launcher/history/why/why_damage.h"
#include "launcher/protocol/services.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/terminal/talk.h"

/* Appends the weak guarantees of a server, unless they are the usual ones. `child-order` explains no failure under a
 * fault, so it is omitted unless it is the only one. server: its name with ": ", or "". */
static void put_weak_names(struct bytes *b, const json_t *weak, const char *server)
{
    struct bytes names = {0}, usual = {0};
    struct slice wrong;
    uint32_t set;
    weak_parse(SLICE_OF("apache,-child-order"), &set, &wrong);
    weak_put(&usual, set);
    for (size_t i = 0; i < json_array_size(weak); i++) {
        const char *name = json_string_value(json_array_get(weak, i));
        bool is_omitted = json_array_size(weak) > 1 && strcmp(name, weak_behaviours[WEAK_CHILD_ORDER].name) == 0;
        if (!is_omitted) bytes_printf(&names, "%s%s", names.len > 0 ? "," : "", name);
    }
    if (!slice_equal(bytes_slice(&names), bytes_slice(&usual)))
        bytes_printf(b, "weak     %s%.*s\n", server, names.len > 0 ? (int)names.len : 4,
                     names.len > 0 ? (const char *)names.data : "none");
    bytes_free(&names);
    bytes_free(&usual);
}

static void put_guarantees(struct bytes *b, const struct cluster_status *cluster)
{
    bool all_alike = true;
    servers_each(server, cluster) all_alike &= json_equal(server->weak, cluster->servers[0].weak) != 0;

    servers_each(server, cluster) {
        char *name = all_alike ? xstrdup("") : xasprintf("%s: ", server->name);
        if (server->weak) put_weak_names(b, server->weak, name);
        free(name);
        if (all_alike) break;
    }
}

/* Removes the servers that the target does not select. `object` is the source of `status`. Returns an exit code. */
static int select_servers(struct cluster_status *status, json_t *object, const char *target, uint64_t seed)
{
    struct candidate all[MEMBERS_MOST];
    char *why = NULL;
    int wrong = targets_choose_in_status(target, status, all, &(struct rnd){seed}, &why);
    if (wrong) return talk_fail(wrong == -1 ? EXIT_USAGE : EXIT_REFUSED, why);

    for (size_t n = status->n; n-- > 0;)
        if (!all[n].chosen) json_array_remove(FIELD(object, status_cluster, servers), n);
    *status = cluster_status_of(object);
    return EXIT_DONE;
}

/* Prints the status. The statistics of a server that cannot answer become null, because they are those of an earlier
 * request, and a program would take them for current ones. */
static void print_json(json_t *object)
{
    const struct cluster_status status = cluster_status_of(object);
    for (size_t i = 0; i < status.n; i++) {
        if (status.servers[i].state != SERVER_PAUSED && status.servers[i].state != SERVER_SILENT) continue;
        json_t *row = json_array_get(FIELD(object, status_cluster, servers), i);
#define SET_NULL(name, member, help) json_object_set_new(row, #name, json_null());
        STATUS_NUMBERS(SET_NULL)
    }
    talk_json(object);
}

/* Prints the servers of a target, without the headline of the ensemble. Returns an exit code. */
static int print_target(const struct cluster *c, const struct globals *g, json_t *object, const char *target)
{
    char *why = NULL, *servers = whose_server(c, target, &why);
    if (!servers) return talk_fail(EXIT_REFUSED, why);

    struct cluster_status status = cluster_status_of(object);
    int exit = select_servers(&status, object, servers, (uint64_t)g->started_us);
    free(servers);
    if (exit) return exit;

    struct bytes b = {0};
    if (g->json)
        print_json(object);
    else
        servers_put(&b, &status);
    talk_print(&b);
    return EXIT_DONE;
}

static void put_outside_voters(struct bytes *b, const json_t *voters)
{
    for (size_t i = 0; i < json_array_size(voters); i++) {
        const json_t *voter = json_array_get(voters, i);
        bytes_printf(b, "%szoo%" PRId64 " is a voter that pseudo-cluster has not started; it is %sconnected\n",
                     i == 0 ? "\n" : "", FIELD(voter, status_outside_voter, id),
                     FIELD(voter, status_outside_voter, connected) ? "" : "not known to be ");
    }
}

static void put_services(struct bytes *b, const json_t *services)
{
    if (!services) return;

    struct text_table table = text_table_begin("SERVICE STATE PID RESTARTS");
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *service = json_array_get(services, i);
        int64_t pid = FIELD(service, status_service, pid);
        text_table_add(&table, xstrdup(FIELD(service, status_service, name)));
        text_table_add(&table, service_state_text(service));
        text_table_add(&table, pid ? xasprintf("%" PRId64, pid) : xstrdup("-"));
        text_table_add(&table, xasprintf("%" PRId64, FIELD(service, status_service, restarts)));
    }
    bytes_printf(b, "\n");
    text_table_end(&table, b);
}

static void print_status(const struct cluster_status *cluster, const char *call)
{
    struct bytes b = {0};
    headline_put(&b, cluster);
    losses_put(&b, cluster);
    bytes_printf(&b, "\n");
    servers_put(&b, cluster);
    put_outside_voters(&b, cluster->outside_voters);
    put_services(&b, cluster->services);
    recovery_advice_put(&b, cluster, call);
    addresses_put(&b, cluster);
    put_guarantees(&b, cluster);
    talk_print(&b);
}

/* Prints the servers of the target, or the whole ensemble if it is NULL. Returns an exit code. */
static int show_status(const struct globals *g, const char *target)
{
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;
    json_t *end = cluster_handle_status(&ensemble);
    json_t *all = FIELD(end, result_line, cluster);
    const struct cluster_status status = cluster_status_of(all);
    if (all && target)
        exit = print_target(&ensemble.cluster, g, all, target);
    else if (all && g->json)
        print_json(all);
    else if (all)
        print_status(&status, ensemble.cluster.call);
    older_programs_warn(&ensemble.cluster, end);
    cluster_handle_close(&ensemble);

    int ended = talk_end(end);
    return ended ? ended : exit;
}

static int run_status(const struct command *self, struct globals *g, int argc, char **argv)
{
    g->accepts_any_protocol = true;
    int exit = EXIT_DONE;
    char *target;
    if (command_parse_target(self, g, argc, argv, &target, &exit)) exit = show_status(g, target);
    free(target);
    return exit;
}

#define HELP(name, member, help) #name help ", "
const struct command cmd_status = {
    .name = "status",
    .args = "[TARGET] [--json]",
    .summary = "Show the role, state, ports, PID and zxid of every server.",
    .help =
        "The state of a server is starting, electing, synchronising, stopping, paused, down, or one of these:\n"
        "  serving           it has joined the ensemble and accepts clients\n"
        "  clients blocked   it has joined the ensemble, but a fault blocks its clients\n"
        "  read-only         it has no leader, and answers only reads\n"
        "  silent            it has not answered within 1 s, so the values shown are old\n"
        "  crashed (exit N)  it has exited, although no command stopped it\n"
        "  damaged           it cannot start, because its data are damaged\n"
        "  unreachable       it belongs to an attached ensemble, and does not answer\n"
        "\n"
        "Examples\n"
        "  pseudo-cluster status --json | jq .leader\n"
        "  pseudo-cluster status follower    # only the first follower\n"
        "\n"
        "With --json, each server has the statistics " STATUS_NUMBERS(
            HELP) "and the other fields of docs/reference/json.md.\n"
                  "\n"
                  "Exit codes: 0 done, 1 failed, 2 usage, 3 the cluster is not running, 4 there is no such target.\n",
    .operands = OPERANDS_MANY,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("target", PARAM_TARGET)),
    .run = run_status,
};
