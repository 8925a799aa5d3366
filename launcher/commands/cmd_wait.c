/* Implements `pseudo-cluster wait`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/clients/client_wait.h"
#include "launcher/testing/scenario/assertion.h"
#include "launcher/testing/scenario/assertion_usage.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/testing/services/service_failures.h"
#include "launcher/testing/services/service_wait.h"
#include "os/clock.h"
#include "os/screen.h"

static long limit_ms = 30000; /* 0: no limit */
static bool has_limit;        /* --timeout is given */
static struct condition_options options = {.is_awaited = true};

/* --- conditions of `assert` --- */

/* Checks the condition until it is true, at increasing intervals. Returns an exit code. If it is not EXIT_DONE, *why is
 * the reason, or NULL if a message was printed. */
static int repeat_check(struct condition *w, struct globals *g, long timeout_ms, struct assertion *a, char **why)
{
    enum { FIRST_US = 2000, LONGEST_US = 50000 };
    int64_t until_us = timeout_ms ? clock_us() + timeout_ms * US_PER_MS : INT64_MAX;
    const int64_t default_us = until_us;
    struct failure_lookout lookout = {0};
    for (int64_t pause_us = FIRST_US;; pause_us = pause_us * 2 < LONGEST_US ? pause_us * 2 : LONGEST_US) {
        char *reason = NULL;
        int exit = condition_check(w, g, until_us, a, &reason);
        if (exit == EXIT_DONE && a->holds) return exit;
        if (exit == EXIT_DONE) reason = assertion_failure(a);
        int64_t extended_us = has_limit ? 0 : default_us + (a->former_owner_ms * US_PER_MS);
        if (extended_us > until_us) until_us = extended_us;
        bool is_final = a->is_final;
        assertion_free(a);
        int64_t left_us = until_us - clock_us();
        /* The deadline may have cut off the last check, so the reason is that of the one before. */
        if (left_us > 0 || !*why || is_final) {
            free(*why);
            *why = reason;
        } else {
            free(reason);
        }
        if (is_final) return EXIT_FAILED;
        if (exit != EXIT_DONE && (exit != EXIT_FAILED || !*why)) return exit;
        if (left_us <= 0) return EXIT_TIMEOUT;
        if (service_failure_decides(&lookout, g)) {
            char *unmet = *why;
            *why = xasprintf("the wait has ended early, because a service has failed: %s", unmet);
            free(unmet);
            return EXIT_FAILED;
        }
        struct timespec pause = {.tv_nsec = (long)(left_us < pause_us ? left_us : pause_us) * 1000};
        nanosleep(&pause, NULL);
    }
}

static void print_condition(const struct globals *g, const struct assertion *a)
{
    assertion_warn(a);
    if (g->json) {
        json_t *line = assertion_json(a);
        talk_json(line);
        json_decref(line);
    } else {
        terminal_line(stdout, "%s (%s)", a->text, a->is);
    }
}

static int wait_for_condition(const struct command *self, struct globals *g, int argc, char **argv, long timeout_ms)
{
    char *why = NULL;
    bool role = argc == 3 && strcmp(argv[0], "role") == 0 && !relation_parse(argv[1], &(enum relation){0});
    struct condition *w = role ? NULL : condition_parse(argc, argv, options, &why);
    if (!w) {
        int exit = command_usage(self, "%s", why ? why : "ROLE is leader, follower, observer, standalone or looking");
        free(why);
        return exit;
    }
    struct assertion a = {0};
    char *text = condition_text(w);
    command_interruptible(self, g, "");
    progress_begin("waiting for %s", text);
    int exit = repeat_check(w, g, timeout_ms, &a, &why);
    progress_end();
    interrupt_release();
    if (exit == EXIT_DONE)
        print_condition(g, &a);
    else if (why)
        talk_fail(exit, xasprintf("%s%s", exit == EXIT_TIMEOUT ? "timeout: " : "", why));
    free(why);
    free(text);
    assertion_free(&a);
    condition_free(w);
    return exit;
}

/* --- results --- */

/* Prints the active faults, because they can delay or prevent the expected state. */
static void print_broken(const struct cluster_status *cluster)
{
    const json_t *faults = cluster->faults;
    struct bytes list = {0};
    for (size_t i = 0; i < json_array_size(faults); i++)
        bytes_printf(&list, "%s%s", i ? "; " : "", json_string_value(json_array_get(faults, i)));
    if (list.len > 0) screen_print(stderr, "pseudo-cluster: active faults: %s\n", bytes_text(&list));
    bytes_free(&list);
}

static void print_end(const struct globals *g, const json_t *end)
{
    const json_t *cluster = FIELD(end, result_line, cluster);
    if (g->json) {
        if (cluster) talk_json(cluster);
        return;
    }

    const struct cluster_status status = cluster_status_of(cluster);
    print_broken(&status);
    if (FIELD_OR(end, result_line, exit, EXIT_FAILED) != EXIT_DONE || status.leader == NO_SERVER) return;
    printf("leader zoo%" PRId64 ", epoch %" PRId64 "\n", status.leader, status.epoch);
}

/* Reads the filters that follow `subject` on the command line. Returns 0, or reports a usage error and returns its exit
 * code. */
static int take_filters(const struct command *self, struct usage_filter *filter, const char *subject, int n_filters,
                        char **filters)
{
    char *why = NULL;
    for (int i = 0; i < n_filters && !why; i++) why = usage_filter_take(filter, subject, filters[i]);
    int exit = why ? command_usage(self, "%s", why) : 0;
    free(why);
    return exit;
}

/* --- clients --- */

static int wait_for_clients(const struct command *self, struct globals *g, int n_filters, char **filters)
{
    struct usage_filter filter = {.accepted = CLIENT_FILTERS};
    struct cluster_handle ensemble;
    int exit = take_filters(self, &filter, "clients", n_filters, filters);
    if (!exit) exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;

    char *why = NULL;
    command_interruptible(self, g, ensemble.cluster.call);
    progress_begin("waiting for the clients that are away");
    exit = clients_wait(&ensemble, filter.client, limit_ms ? clock_us() + limit_ms * US_PER_MS : INT64_MAX, &why);
    progress_end();
    interrupt_release();

    if (exit == EXIT_DONE && why) {
        talk_warning(NULL, "%s", why);
        free(why);
        why = NULL;
    }

    json_t *end = cluster_handle_status(&ensemble);
    if (g->json) {
        print_end(g, end);
    } else {
        const struct cluster_status status = cluster_status_in(end);
        print_broken(&status);
        if (exit == EXIT_DONE) printf("no %sclient is away\n", filter.client.by ? "selected " : "");
    }
    json_decref(end);
    cluster_handle_close(&ensemble);
    return why ? talk_fail(exit, why) : exit;
}

/* --- services --- */

/* Returns the ids of the services with this name, as a new array; NULL with *why if there is none. */
static json_t *find_services(struct cluster_handle *ensemble, const char *name, char **why)
{
    json_t *listing = services_list(ensemble, NULL), *ids = NULL;
    const json_t *all = FIELD(listing, result_line, services);
    for (size_t i = 0; i < json_array_size(all); i++) {
        if (strcmp(FIELD(json_array_get(all, i), status_service, name), name) != 0) continue;
        if (!ids) ids = json_array();
        json_array_append(ids, FIELD_JSON(json_array_get(all, i), status_service, id));
    }
    if (!ids) *why = service_missing_text(all, name);
    json_decref(listing);
    return ids;
}

static int print_verdict(const struct globals *g, struct cluster_handle *ensemble,
                         const struct service_results *results)
{
    json_t *verdict = OBJECT(result_line, (exit, EXIT_DONE)), *end = cluster_handle_status(ensemble);
    service_results_report(results, verdict);
    if (g->json) {
        print_end(g, end);
    } else if (FIELD(verdict, result_line, exit) == EXIT_DONE) {
        printf(results->n ? "no service has failed\n" : "there is no service; `spawn` starts one\n");
    }
    if (results->note) terminal_line(g->json ? stderr : stdout, "%s", FIELD(verdict, result_line, note));

    json_decref(end);
    return talk_end(verdict);
}

static int wait_for_services(const struct command *self, struct globals *g, int n_filters, char **filters)
{
    struct usage_filter filter = {.accepted = FILTER_BIT(FILTER_SERVICE)};
    struct cluster_handle ensemble;
    int exit = take_filters(self, &filter, "services", n_filters, filters);
    if (!exit) exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;

    char *why = NULL;
    json_t *ids = filter.client.by ? find_services(&ensemble, filter.client.value, &why) : NULL;
    if (why) {
        cluster_handle_close(&ensemble);
        return talk_fail(EXIT_REFUSED, why);
    }

    struct services_wait wait = {.ids = ids};
    if (has_limit) wait.until_us = limit_ms ? clock_us() + limit_ms * US_PER_MS : INT64_MAX;
    command_interruptible(self, g, ensemble.cluster.call);
    struct service_results results = services_wait(&ensemble, &wait);
    interrupt_release();

    exit = print_verdict(g, &ensemble, &results);
    services_after_condition(g, exit, &results);
    service_results_free(&results);
    json_decref(ids);
    cluster_handle_close(&ensemble);
    return exit;
}

/* --- the states that are no conditions --- */

static const struct state_row {
    const char *name, *usage, *help;
    const struct option_row *operands;
    unsigned filters;      /* a set of FILTER_BIT() */
    bool is_about_servers; /* as in struct condition_row */
} state_rows[] = {
    {"serving", "serving", "all running servers serve, and writes are acknowledged", .is_about_servers = true},
    {"leader", "leader", "there is a leader that is not the target of a pending `kill --at`", .is_about_servers = true},
    {"clients", "clients [FILTER]", "each client that has lost its connection is back", .filters = CLIENT_FILTERS},
    {"services", "services", "no service of `spawn` has failed, and each is connected again",
     .filters = FILTER_BIT(FILTER_SERVICE)},
    {"role", "role ID ROLE", "the server is leader, follower, observer, standalone or looking",
     .operands = OPERAND_ROWS(OPERAND("server", PARAM_SERVER),
                              OPERAND("role", PARAM_CHOICE, .choices = "leader follower observer standalone looking")),
     .is_about_servers = true},
    {"read-only", "read-only ID", "the server answers only reads (readonlymode.enabled)",
     .operands = OPERAND_ROWS(OPERAND("server", PARAM_SERVER)), .is_about_servers = true},
    {0}};

/* Returns true if the state or the condition with this name is about the servers alone. */
static bool is_about_servers(const char *name)
{
    for (const struct state_row *r = state_rows; r->name; r++)
        if (strcmp(r->name, name) == 0) return r->is_about_servers;
    return condition_is_about_servers(name);
}

static void put_states(struct bytes *b)
{
    for (const struct state_row *r = state_rows; r->name; r++) bytes_printf(b, "  %-16s %s\n", r->usage, r->help);
    bytes_printf(b, "  %-16s %s\n", "CONDITION", "a condition of `assert` is true");
}

/* The field that `wait` adds to its object in `help --json`. */
struct wait_help {
    json_t *states;
};

/* An element of `states`. */
struct wait_state_object {
    const char *name, *help;
    json_t *operands, *filters;
};

static void describe_states(json_t *command)
{
    json_t *states = json_array();
    for (const struct state_row *r = state_rows; r->name; r++)
        json_array_append_new(states, OBJECT(wait_state_object, (name, r->name), (help, r->help),
                                             (operands, options_json(r->operands)),
                                             (filters, filters_json(r->filters, USAGE_END))));
    FIELD_SET(command, wait_help, states, states);
    conditions_describe(command);
}

/* --- the command --- */

static char *take_timeout(const struct option_row *row, const char *value)
{
    int64_t us = 0;
    char *why = strcmp(value, "0") == 0 ? NULL : option_parse_time(row, value, &us);
    limit_ms = (long)(us / US_PER_MS);
    has_limit = true;
    return why;
}

static const struct option_row option_rows[] = {
    {"timeout", NULL, PARAM_TIME, "TIME",
     "maximum time to wait for the condition; 0 waits without a limit (default: 30s)", .bare_is_seconds = true,
     .take = take_timeout},
    OPT_VALUE_IS_FILE(&options.value_is_file),
    {0}};

/* Returns the request for a state that the supervisor waits for, or NULL if the arguments are a condition. */
static json_t *make_request(int argc, char **argv, long timeout_ms)
{
    const char *what = argc > 0 ? argv[0] : "";
    json_t *request = OBJECT(wait_request, (cmd, "wait"));
    json_object_set_new(request, "for", word_json(what)); /* a keyword cannot be the name of a member */
    FIELD_SET(request, wait_request, timeout_ms, timeout_ms);
    if (argc == 1 && (strcmp(what, "serving") == 0 || strcmp(what, "leader") == 0)) return request;
    bool role = argc == 3 && strcmp(what, "role") == 0 && role_parse(argv[2]) != ROLE_NONE;
    if (role || (argc == 2 && strcmp(what, "read-only") == 0)) {
        long id;
        const char *digits = strncmp(argv[1], "zoo", 3) == 0 ? argv[1] + 3 : argv[1];
        if (parse_number(digits, 0, SERVER_ID_MOST, &id)) {
            FIELD_SET(request, wait_request, id, id);
            if (role) FIELD_SET(request, wait_request, role, argv[2]);
            return request;
        }
    }
    json_decref(request);
    return NULL;
}

/* Waits for anything except the verdict about services. */
static int wait_for_words(const struct command *self, struct globals *g, int argc, char **argv)
{
    if (argc > 0 && !options.value_is_file && strcmp(argv[0], "clients") == 0)
        return wait_for_clients(self, g, argc - 1, argv + 1);

    json_t *request = options.value_is_file ? NULL : make_request(argc, argv, limit_ms);
    if (!request) return wait_for_condition(self, g, argc, argv, limit_ms);
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) {
        json_decref(request);
        return exit;
    }
    command_interruptible(self, g, ensemble.cluster.call);
    json_t *end = cluster_handle_request(&ensemble, request, NULL);
    interrupt_release();
    if (end) print_end(g, end);
    cluster_handle_close(&ensemble);
    return talk_end(end);
}

static int run_wait(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (optind < argc && !options.value_is_file && strcmp(argv[optind], "services") == 0)
        return wait_for_services(self, g, argc - optind - 1, argv + optind + 1);

    const char *name = optind < argc ? argv[optind] : "";
    exit = wait_for_words(self, g, argc - optind, argv + optind);
    if (is_about_servers(name)) {
        scenario_call_mark_servers();
        services_after_server_condition(g, exit);
    } else {
        services_after_condition(g, exit, NULL);
    }
    return exit;
}

const struct command cmd_wait = {
    .name = "wait",
    .args = "serving | leader | clients | services | role ID ROLE | read-only ID | CONDITION",
    .summary = "Wait for servers, clients, services, or a condition of `assert`.",
    .help = "",
    .put_rows = put_states,
    .describe_rows = describe_states,
    .options = option_rows,
    .notes =
        "A client is away if it has lost its connection in this test without closing its session, and its process "
        "still exists. It is back when that session, or a new one of its process, has been connected for 200 ms. "
        "FILTER is client:PID, service:NAME or session:ID, and the wait fails if that client has exited while it "
        "was away. "
        "If a process has no session, its PID selects its descendants. The wait warns about each process that has "
        "exited after a fault had cut its connection, and that has left ephemeral znodes. `wait clients` does not "
        "wait for a first connection, and refuses Apache ZooKeeper with TLS. It fails if the event log has "
        "deleted events of this test about a client that is no service.\n"
        "\n"
        "`wait services` judges all services, or only service:NAME. An exit fails if its status is not 0, if a "
        "signal caused it, or if a fault had disconnected the service. An exit that a command has caused does not "
        "fail. Each session that a fault has cut must be back within --timeout. The default is the longest of "
        "30 s, the session timeout, and twice the last outage up to 2 minutes. A new session can replace it. "
        "While the old process exists, the new session must be its own. If the lost session had an ephemeral "
        "znode or a watch, a closed session counts only if it had one too, or if its process has exited. "
        "The wait then watches for exits for one more second, counts the sessions again, and "
        "repeats the --check until it succeeds. It waits for the end of a --for, and until the servers have detected a "
        "fault. "
        "It heals nothing. If the service is paused, "
        "or if no server accepts it, only its exits count, with a warning. If the processes of sessions are "
        "unknown, as on macOS or with TLS on Apache ZooKeeper, only statuses and signals count.\n"
        "\n"
        "`reset`, and an `import` that restarts the servers, cut all sessions of a service. If no fault, `spawn`, "
        "`wait` or `assert` follows `reset` in a test, the verdict about the services of that test covers only the "
        "earlier faults and crashes, and runs --check only if it has failed before that `reset`. A "
        "condition about the servers alone, as in `wait serving`, may follow. A service that tests share always "
        "needs a new session.\n"
        "\n"
        "After a new start of a service, `wait znode` does not accept a znode of a disconnected session of its "
        "earlier process. The default limit then grows by that session's timeout.\n"
        "\n"
        "Examples\n"
        "  pseudo-cluster wait serving\n"
        "  pseudo-cluster wait clients client:4711\n"
        "  pseudo-cluster wait services\n"
        "  pseudo-cluster wait role 2 follower --timeout 5s\n"
        "  pseudo-cluster wait znode /workers/w1\n"
        "  pseudo-cluster wait children /workers '>=' 3\n"
        "\n"
        "Active faults are listed on standard error. The wait fails at once if the condition cannot become true "
        "any more, such as `always` after a violation. Under `run`, it also fails when a service of its test "
        "fails by an exit that no command has reported.\n"
        "\n"
        "Exit codes: 0 done, 1 failed, 2 usage, 3 the cluster is not running, 4 there is no such server, service "
        "or mark, "
        "5 timeout.\n",
    .operands = OPERANDS_MANY,
    .left = "nothing was changed",
    .operand_rows = OPERAND_ROWS(OPERAND("condition", PARAM_TEXT, .repeats = true)),
    .run = run_wait,
};
