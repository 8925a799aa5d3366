/* Prints the help: of a command, of a topic, and the overviews. */
#include <stdio.h>
#include <string.h>

#include "launcher/cli/command.h"
#include "launcher/cli/help_screen.h"
#include "launcher/terminal/reflow.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"

const struct option_row command_global_options[] = {
    OPT_HEADING("Options of every command"),
    OPT_SHOWN("C", "DIR", "use the cluster in this folder"),
    OPT_SHOWN("name", "NAME",
              "use the cluster with this name. Named clusters are stored in your state folder (see below)"),
    OPT_SHOWN("json", NULL, "print one JSON object per line; docs/reference/json.md lists the fields"),
    OPT_SHOWN("help", NULL, "print this help"),
    {0}};

static const char cluster_help[] =
    "Without -C and --name, the cluster is in $PSEUDO_CLUSTER_DIR. If that is not set, the cluster is in the current "
    "folder\nor the nearest parent that contains confs/zoo1.cfg, or in which you ran `up FOLDER`. If no such folder "
    "exists, the cluster named `default` "
    "is used.\n"
    "Your state folder is $XDG_STATE_HOME/pseudo-cluster (~/.local/state/pseudo-cluster).\n";

static void print_wrapped(struct bytes *text)
{
    struct bytes shown = {0};
    reflow(&shown, bytes_text(text));
    fwrite(shown.data, 1, shown.len, stdout);
    bytes_free(text);
    bytes_free(&shown);
}

static void put_introduction(struct bytes *b)
{
    bytes_printf(b, "pseudo-cluster runs a ZooKeeper ensemble on this machine, injects faults, and shows how the "
                    "servers react.\n\n"
                    "usage: pseudo-cluster [-C DIR | --name NAME] [--json] COMMAND ...\n\n"
                    "Examples\n"
                    "  pseudo-cluster up 3                 # start three servers\n"
                    "  pseudo-cluster kill leader          # watch the election\n"
                    "  pseudo-cluster restart down         # start the killed server again\n"
                    "  pseudo-cluster ui                   # see the ensemble in a browser\n"
                    "  pseudo-cluster down                 # stop the servers\n"
                    "  pseudo-cluster drill -- ./service   # does your service survive faults?\n"
                    "  pseudo-cluster run -- pytest        # test against a temporary ensemble\n"
                    "  pseudo-cluster explore -- pytest    # repeat the tests with faults\n"
                    "  pseudo-cluster postmortem *.log     # explain an outage from its logs\n");
}

/* Returns the index after the group that begins with commands[first]. */
static size_t group_end(size_t first)
{
    size_t end = first + 1;
    while (commands[end] && !command_groups[end]) end++;
    return end;
}

static void put_group(struct bytes *b, size_t first)
{
    bytes_printf(b, "%s\n", command_groups[first]->title);
    for (size_t i = first; i < group_end(first); i++)
        bytes_printf(b, "  %-13s %s\n", commands[i]->name, commands[i]->summary);
}

static void put_names(struct bytes *b, size_t first)
{
    const struct command_group *group = command_groups[first];
    bytes_printf(b, "%s", group->title);
    if (group->topic) bytes_printf(b, " (help %s)", group->topic);
    bytes_u8(b, '\n');
    size_t line = b->len;
    for (size_t i = first; i < group_end(first); i++) {
        if (b->len - line + strlen("  ") + strlen(commands[i]->name) > WRAP_COLUMNS) {
            bytes_u8(b, '\n');
            line = b->len;
        }
        bytes_printf(b, "  %s", commands[i]->name);
    }
    bytes_u8(b, '\n');
}

static void put_options(struct bytes *b)
{
    options_put_help(b, command_global_options);
    bytes_printf(b,
                 "  --version     print the version\n\n%s\n"
                 "Write options in full: abbreviations are rejected.\n\n"
                 "TIME is a number with a unit, such as 500ms, 5s, 2m or 1h. A number without a unit means "
                 "milliseconds for latencies, ticks and `kill --outage`, and seconds for all other times.\n",
                 cluster_help);
}

static void put_exits(struct bytes *b)
{
    bytes_printf(b, "Exit codes\n");
#define EXIT_LINE(name, code, text) bytes_printf(b, "  %3d  %s\n", code, text);
    EXITS(EXIT_LINE)
}

static void put_all(struct bytes *b)
{
    put_introduction(b);
    for (size_t i = 0; commands[i]; i = group_end(i)) {
        bytes_u8(b, '\n');
        put_group(b, i);
    }
    bytes_printf(b, "\n`pseudo-cluster help COMMAND` shows the options of a command, with examples.\n\n");
    put_options(b);
    bytes_u8(b, '\n');
    put_exits(b);
}

void command_help(const struct command *c)
{
    struct bytes text = {0};
    if (c) {
        bytes_printf(&text, "usage: pseudo-cluster %s%s%s\n\n%s\n\n", c->name, *c->args ? " " : "", c->args,
                     c->summary);
        command_put_details(&text, c);
        bytes_u8(&text, '\n');
        options_put_help(&text, command_global_options);
    } else {
        put_all(&text);
    }
    print_wrapped(&text);
}

void command_help_short(void)
{
    if (width_of_output() > 0) {
        help_screen_print(NULL);
        return;
    }

    struct bytes text = {0};
    put_introduction(&text);
    print_wrapped(&text);
    bytes_u8(&text, '\n');
    for (size_t i = 0; commands[i]; i = group_end(i)) put_names(&text, i);
    bytes_printf(&text, "\n`pseudo-cluster help COMMAND` shows the options of a command, with examples.\n"
                        "Further topics are `help options`, `help exit` and `help all`.\n");
    fwrite(text.data, 1, text.len, stdout);
    bytes_free(&text);
}

bool command_help_topic(const char *topic)
{
    struct bytes text = {0};
    if (strcmp(topic, "all") == 0) put_all(&text);
    if (strcmp(topic, "options") == 0) put_options(&text);
    if (strcmp(topic, "exit") == 0) put_exits(&text);
    for (size_t i = 0; commands[i]; i = group_end(i))
        if (command_groups[i]->topic && strcmp(topic, command_groups[i]->topic) == 0) put_group(&text, i);
    if (text.len == 0) return false;
    print_wrapped(&text);
    return true;
}
