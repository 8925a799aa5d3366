/* Implements `pseudo-cluster reset`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/fault_command.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/terminal/progress.h"
#include "launcher/testing/services/check_before_reset.h"
#include "launcher/tools/data/reset.h"
#include "launcher/znodes/saves.h"

static struct {
    long timeout_ms;
} given = {.timeout_ms = 30000};

static const struct option_row option_rows[] = {
    OPT_MS("timeout", &given.timeout_ms,
           "wait at most this time for the ensemble to serve clients again (default: 30s)"),
    {0}};

static int run_reset(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    const char *name = optind < argc ? argv[optind] : "";
    if (*name && !save_name_is_valid(name))
        return command_usage(self, "'%s' is not a valid name for a saved state", name);
    if ((exit = cluster_refuse_attached(g, "reset"))) return exit;
    struct cluster_handle ensemble;
    char *why = NULL;
    if ((exit = cluster_handle_locate(&ensemble, g))) return exit;
    struct reset r = {.cluster = &ensemble.cluster, .name = name, .timeout_ms = given.timeout_ms};
    command_interruptible(self, g, ensemble.cluster.call);
    services_check_before_reset(&ensemble);
    exit = reset_cluster(&r, &why);
    interrupt_release();
    exit = exit ? talk_fail(exit, why) : reset_print(g, &r);
    reset_free(&r);
    cluster_handle_close(&ensemble);
    return exit;
}

const struct command cmd_reset = {
    .name = "reset",
    .args = "[NAME]",
    .summary = "Reset all servers to a saved state, or to an empty tree.",
    .help = "All servers restart with the saved data in a new epoch, on the same ports. Faults are removed, and "
            "sessions expire. A cluster that is down stays down. If `reset` must wait for another command, such as "
            "`add`, it runs `heal --all` first. Before it replaces the data, it repeats the --check of the test's "
            "services for up to 3 s (`help wait`).\n"
            "\n"
            "If a fault has occurred since the last successful --check of a service, and no fault is still active, "
            "that check gets the default time of `wait services`, even for a shared service. If it fails, each later "
            "verdict about that service fails. This rule ignores `lose-data`, and the faults before an earlier reset. "
            "A process that has been killed is no active fault.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster reset                     # an empty tree\n"
             "  pseudo-cluster reset before-test\n"
             "\n"
             "Exit codes: 0 the ensemble serves, 1 failed, 2 usage, 4 there is no such saved state or the data cannot "
             "be replaced, 5 timeout.\n",
    .operands = 1,
    .left = "the reset may have left servers down; start them, and repeat the reset",
    .undo = "up",
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("name", PARAM_TEXT)),
    .run = run_reset,
};
