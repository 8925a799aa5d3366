/* Implements `pseudo-cluster help`. */
#include <stdio.h>
#include <stdlib.h>

#include "launcher/cli/command.h"
#include "launcher/cli/guesses.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/verb.h"

/* A command in the output of --json. */
struct command_object {
    const char *name, *args, *summary;
    json_t *operands, *options;
    const char *help;
    json_t *verb;
};

static void print_object(const struct command *c, bool whole)
{
    json_t *object = OBJECT(command_object, (name, c->name), (args, c->args), (summary, c->summary));
    const struct verb *v = verb_find(c->name);
    FIELD_SET(object, command_object, operands, options_json(c->operand_rows));
    FIELD_SET(object, command_object, options, options_json(c->options));
    if (c->describe_rows) c->describe_rows(object);
    if (whole) {
        struct bytes help = {0};
        command_put_details(&help, c);
        FIELD_SET(object, command_object, help, bytes_text(&help));
        bytes_free(&help);
    }
    if (v) FIELD_SET(object, command_object, verb, verb_json(v));
    talk_json(object);
    json_decref(object);
}

static int run_help(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    const struct command *c = optind < argc ? command_find(argv[optind]) : NULL;
    if (optind < argc && !c) {
        if (!g->json && command_help_topic(argv[optind])) return EXIT_DONE;
        char *why = guess_unknown_command(argv[optind]);
        exit = command_usage(self, "%s", why);
        free(why);
        return exit;
    }

    /* `start` is both a topic and a command. */
    if (c && !g->json && command_help_topic(c->name)) putchar('\n');
    if (!g->json && !c)
        command_help_short();
    else if (!g->json)
        command_help(c);
    else if (c)
        print_object(c, true);
    else
        for (size_t i = 0; commands[i]; i++) print_object(commands[i], false);
    return EXIT_DONE;
}

const struct command cmd_help = {
    .name = "help",
    .args = "[COMMAND | TOPIC]",
    .summary = "Show an overview, or the help of a command or a topic.",
    .help = "The topics `start`, `tests`, `faults`, `explain` and `data` each list a group of commands. `options` "
            "lists the common options, and `exit` lists the exit codes. `all` prints every topic.\n"
            "\n"
            "On a terminal, --help prints a short form that fits the screen. In a pipe, it prints the complete help.\n"
            "\n"
            "Examples\n"
            "  pseudo-cluster help kill\n"
            "  pseudo-cluster help faults\n"
            "\n"
            "Exit codes: 0 done, 2 there is no such command or topic.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("command", PARAM_TEXT)),
    .run = run_help,
};
