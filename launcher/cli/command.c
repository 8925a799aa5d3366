/* The table of commands, and the parsing of their command lines. */
#include "launcher/cli/command.h"

#include <assert.h>
#include <ctype.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/help_screen.h"
#include "launcher/cluster/topology.h"
#include "launcher/system/program.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/operands.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/verb.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/state.h"
#include "os/screen.h"

enum { ENTRIES_MOST = 64, VERBS_MOST = 48 };
const struct command *commands[ENTRIES_MOST + VERBS_MOST];
const struct command_group *command_groups[ENTRIES_MOST + VERBS_MOST];
static struct command of_verbs[VERBS_MOST];

/* Creates a command from a verb. Its usage is never freed. */
static void describe(struct command *c, const struct verb *v)
{
    struct bytes usage = {0};
    verb_put_usage(&usage, v);
    *c = (struct command){.name = v->name,
                          .args = bytes_text(&usage),
                          .summary = v->summary,
                          .help = v->help,
                          .options = verb_rows(v),
                          .left = v->left,
                          .undo = v->undo,
                          .operands = OPERANDS_MANY,
                          .operand_rows = verb_operand_rows(v),
                          .run = verb_command_run};
}

void commands_begin(void)
{
    size_t n = 0, n_verbs = 0;
    const struct command_entry *entries = command_entries;
    for (size_t i = 0; entries[i].group || entries[i].command || entries[i].verbs; i++) {
        assert(i < ENTRIES_MOST);
        if (entries[i].group) command_groups[n] = entries[i].group;
        if (entries[i].command) commands[n++] = entries[i].command;
        for (size_t k = 0; entries[i].verbs && verb_table[k]; k++) {
            if ((verb_table[k]->group ? verb_table[k]->group : VERBS_FAULTS) != (enum verb_group)entries[i].verbs)
                continue;
            assert(n_verbs < VERBS_MOST);
            describe(&of_verbs[n_verbs], verb_table[k]);
            commands[n++] = &of_verbs[n_verbs++];
        }
    }
}

enum {
    OPTION_NAME = 1000,
    OPTION_JSON,
    OPTION_HELP,
    OPTION_VERSION,
    OPTIONS_MOST = OPTION_ROWS_MOST + 4,
    SHORTS_MOST = 32
};

void command_put_details(struct bytes *b, const struct command *c)
{
    bytes_printf(b, "%s", c->help);
    if (c->put_rows) c->put_rows(b);
    if (!c->options) return;

    if (*c->help || c->put_rows) bytes_u8(b, '\n');
    options_put_help(b, c->options);
    bytes_u8(b, '\n');
    const struct verb *verb = verb_find(c->name);
    if (verb)
        verb_put_notes(b, verb);
    else
        bytes_printf(b, "%s", c->notes);
}

const struct command *command_find(const char *name)
{
    for (size_t i = 0; commands[i]; i++) {
        if (strcmp(commands[i]->name, name) == 0) return commands[i];
    }
    return NULL;
}

/* Resets getopt(), because it would otherwise continue in the mode of the first scan, which ended at the verb. */
void command_restart_options(void)
{
#ifdef __APPLE__
    optind = optreset = 1;
#else
    optind = 0;
#endif
}

/* Processes a global option. Returns 1 if it was one, 0 if the command must exit, -1 if it is an option of the
 * command. */
static int take_global(const struct command *c, struct globals *g, int o, char **argv, int *exit)
{
    switch (o) {
    case 'C': g->dir = optarg; return 1;
    case OPTION_NAME: g->name = optarg; return 1;
    case OPTION_JSON: g->json = true; return 1;
    case 'h':
    case OPTION_HELP:
        help_screen_print(c);
        *exit = EXIT_DONE;
        return 0;
    case OPTION_VERSION:
        command_restart_options();
        const struct command *version = command_find("version");
        *exit = version->run(version, g, 1, (char *[]){argv[0], NULL});
        return 0;
    default: return -1;
    }
}

int command_option(const struct command *c, struct globals *g, int argc, char **argv, const char *shorts,
                   const struct option *longs, int *exit)
{
    struct option all[OPTIONS_MOST] = {{"name", required_argument, NULL, OPTION_NAME},
                                       {"json", no_argument, NULL, OPTION_JSON},
                                       {"help", no_argument, NULL, OPTION_HELP}};
    char letters[SHORTS_MOST];
    size_t n = 3;
    if (!c) all[n++] = (struct option){"version", no_argument, NULL, OPTION_VERSION};
    while (longs && longs->name) {
        assert(n + 1 < OPTIONS_MOST);
        all[n++] = *longs++;
    }
    bool first_operand_ends = *shorts == '+';
    /* The leading ':' makes getopt_long() distinguish missing arguments from unknown options. */
    snprintf(letters, sizeof letters, "%s:C:h%s", first_operand_ends ? "+" : "", shorts + first_operand_ends);
    for (;;) {
        char *wrong = NULL;
        int o = options_next(argc, argv, letters, all, &wrong);
        if (o == -1) return -1;
        if (wrong) {
            *exit = command_usage(c, "%s%s", wrong,
                                  c || o == ':' ? "" : " (write a command's options after the command name)");
            free(wrong);
            return 0;
        }
        int taken = take_global(c, g, o, argv, exit);
        if (taken <= 0) return taken ? o : 0;
    }
}

static bool parse(const struct command *c, struct globals *g, int argc, char **argv, json_t *request,
                  const struct option_listener *l, int *exit)
{
    static const struct option_row none[] = {{0}};
    const struct option_row *rows = c->options ? c->options : none;
    struct option longs[OPTION_ROWS_MOST];
    char letters[OPTION_LETTERS_MOST + 1] = "+";
    options_tables(rows, longs, letters + 1);
    const char *shorts = letters + (c->operands < OPERANDS_COMMAND);
    for (int o; (o = command_option(c, g, argc, argv, shorts, longs, exit)) != -1;) {
        if (o == 0) return false;
        char *why = options_take(rows, o, optarg, request);
        if (why) {
            *exit = command_usage(c, "%s", why);
            free(why);
            return false;
        }

        const struct option_row *row = options_row(rows, o);
        if (option_takes_milliseconds(row)) talk_milliseconds(optarg, row->name);
        const struct given_option given = {.name = row->name[1] == ',' ? row->name + 2 : row->name,
                                           .letter = (char)(o <= CHAR_MAX ? o : 0),
                                           .value = row->value ? optarg : NULL,
                                           .is_joined = optarg != argv[optind - 1]};
        if (l) l->take(l->arg, &given);
    }
    if (argc - optind <= c->operands) return true;
    *exit = command_usage(c, "unexpected argument '%s'", argv[optind + c->operands]);
    return false;
}

bool command_parse(const struct command *c, struct globals *g, int argc, char **argv, int *exit)
{
    return parse(c, g, argc, argv, NULL, NULL, exit);
}

bool command_parse_request(const struct command *c, struct globals *g, int argc, char **argv, json_t *request,
                           int *exit)
{
    return parse(c, g, argc, argv, request, NULL, exit);
}

bool command_parse_noting(const struct command *c, struct globals *g, int argc, char **argv,
                          const struct option_listener *l, int *exit)
{
    return parse(c, g, argc, argv, NULL, l, exit);
}

bool command_parse_target(const struct command *c, struct globals *g, int argc, char **argv, char **target, int *exit)
{
    *target = NULL;
    if (!command_parse(c, g, argc, argv, exit)) return false;
    if (optind == argc) return true;

    char *why = NULL;
    *target = target_of_operands((size_t)(argc - optind), argv + optind, &why);
    if (why) *exit = command_usage(c, "%s", why);
    free(why);
    return *target != NULL;
}

char *command_take_zxid(const struct option_row *row, const char *value)
{
    return parse_zxid(value, row->to) ? NULL
                                      : xasprintf("--%s takes a zxid like 0x100000004, not '%s'", row->name, value);
}

char *command_take_auth(const struct option_row *row, const char *value)
{
    char *why = NULL;
    remote_auth_take(row->to, value, &why);
    return why;
}

void command_interruptible(const struct command *c, const struct globals *g, const char *call)
{
    const char *left =
        g->for_ms ? "the fault stays active for the time given with --for; to revert the fault at once" : c->left;
    assert(left);
    char *message = xasprintf("interrupted; %s", left);
    interrupt_report(c->undo ? advice_after(message, advice_parse(call, c->undo)) : message);
}

int command_usage(const struct command *c, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *problem = xvasprintf(format, args);
    va_end(args);
    terminal_line(stderr, "pseudo-cluster%s%s: %s", c ? " " : "", c ? c->name : "", problem);
    free(problem);

    if (c) screen_print(stderr, "usage: pseudo-cluster %s %s\n", c->name, c->args);
    command_more("more", c);
    return EXIT_USAGE;
}

void command_doubt_settings(const struct command *c, const struct topology *t, const char *engine)
{
    if (engine && strncmp(engine, "apache", 6) == 0) return;
    struct bytes doubts = {0};
    topology_put_doubts(&doubts, t);
    char *rest = bytes_text(&doubts);
    for (char *line; (line = strsep(&rest, "\n"));)
        if (*line) talk_warning(c->name, "--set %s", line);
    bytes_free(&doubts);
}

void command_more(const char *label, const struct command *c)
{
    char *program = program_call("pseudo-cluster");
    screen_print(stderr, "%s: %s help%s%s\n", label, program, c ? " " : "", c ? c->name : "");
    free(program);
}
