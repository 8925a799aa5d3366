/* pseudo-cluster: starts, controls and monitors a ZooKeeper ensemble on one machine. Parses the global options and runs
 * the command. */
#include <errno.h>
#include <event2/event.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cli/guesses.h"
#include "launcher/system/program.h"
#include "launcher/system/secrets.h"
#include "launcher/terminal/talk.h"
#include "launcher/testing/scenario/scenario.h"
#include "launcher/tools/ui/ui.h"
#include "os/clock.h"
#include "os/files/mapped.h"
#include "os/process/loan.h"
#include "os/process/process.h"
#include "os/screen.h"

static int unknown_verb(const char *verb)
{
    talk_fail(EXIT_USAGE, guess_unknown_command(verb));
    command_more("all commands", NULL);
    return EXIT_USAGE;
}

/* Sets *call as scenario_call_begin() returns it. */
static int run_command(int argc, char **argv, json_t **call)
{
    struct globals g = {.started_us = clock_us()};
    program_begin(argv[0]);
    commands_begin();
    script_join();
    extension_register(&ui_extension);
    json_set_alloc_funcs(xmalloc, free);
    event_set_mem_functions(xmalloc, xrealloc, free);
    int exit = EXIT_DONE;
    for (int o; (o = command_option(NULL, &g, argc, argv, "+", NULL, &exit)) != -1;) {
        if (o == 0) return exit;
    }
    if (optind == argc) {
        command_help_short();
        return EXIT_USAGE;
    }
    const struct command *c = command_find(argv[optind]);
    if (!c) return unknown_verb(argv[optind]);
    argc -= optind;
    argv += optind;
    command_restart_options();

    /* The command changes its arguments while it parses them. */
    *call = scenario_call_begin(argv);
    const char *advice = guess_advice_for_arguments(argc, argv);
    exit = c->run(c, &g, argc, argv);
    if (exit == EXIT_USAGE && advice) screen_print(stderr, "hint: %s\n", advice);
    return exit;
}

int main(int argc, char **argv)
{
    process_begin();
    process_raise_file_limit();
    loan_take_variable();
    mapped_copy_when_full();
    json_t *call = NULL;
    int exit = run_command(argc, secrets_hide_arguments(argc, argv), &call);
    if (!process_flush()) {
        screen_print(stderr, "pseudo-cluster: the output is incomplete: cannot write to standard output: %s\n",
                     strerror(errno));
        if (exit == EXIT_DONE) exit = EXIT_FAILED;
    }
    scenario_call_end(call, exit);
    return exit;
}
