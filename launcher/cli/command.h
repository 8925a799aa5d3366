/* The description of a command. Each command is implemented in its own file; help, usage and suggestions are derived
 * from the table of commands. */
#ifndef LAUNCHER_COMMAND_H
#define LAUNCHER_COMMAND_H

#include <stdbool.h>
#include <stdint.h>

#include "launcher/system/exits.h"
#include "launcher/terminal/globals.h"
#include "launcher/terminal/options.h"

struct command {
    const char *name;
    const char *args;                 /* as in "kill TARGET"; "" if there are none */
    const char *summary;              /* one line */
    const char *help;                 /* details; complete lines, or "" */
    const struct option_row *options; /* NULL if there are none; see command_parse() */
    const char *notes;                /* printed after the options: examples and exit codes; complete lines, or NULL */
    int operands;                     /* the highest number of operands */
    const struct option_row *operand_rows; /* their names and types; NULL if there are none */
    /* Printed after Ctrl-C while the command waits: the resulting state, and the command that reverts or completes it
     * (NULL: none). */
    const char *left, *undo;
    /* For a command with rows of its own: appends their help to `help`, and adds them to its object of `help --json`.
     * Both may be NULL. */
    void (*put_rows)(struct bytes *b);
    void (*describe_rows)(json_t *object);
    /* Runs the command. argv[0] is the verb. Returns an exit code. */
    int (*run)(const struct command *self, struct globals *g, int argc, char **argv);
};

/* A part of the overview. */
struct command_group {
    const char *topic; /* `help TOPIC` lists its commands; NULL: it is too small for a topic */
    const char *title;
};

/* An entry of the overview. One field is set. */
struct command_entry {
    const struct command_group *group; /* begins the group of the entries that follow */
    const struct command *command;
    int verbs; /* an enum verb_group: all verbs of this group */
};
/* The overview (launcher/commands/overview.c), terminated by an empty entry. */
extern const struct command_entry command_entries[];
/* The function `run` of each verb (launcher/commands/verb_command.c). */
int verb_command_run(const struct command *self, struct globals *g, int argc, char **argv);

/* All commands in the order of the help, terminated by NULL. commands_begin() creates the table and must be called
 * first. */
extern const struct command *commands[];
/* The group that begins with commands[i], or NULL. */
extern const struct command_group *command_groups[];
void commands_begin(void);
const struct command *command_find(const char *name);
/* Appends the help that follows the summary: details, options and notes. */
void command_put_details(struct bytes *b, const struct command *c);

/* The options that all commands have, for help and completion. */
extern const struct option_row command_global_options[];

/* Prints usage and help of a command; NULL: the complete overview of all commands and options. */
void command_help(const struct command *c);
/* Prints the short overview for new users. */
void command_help_short(void);
/* Prints a topic, such as `faults` or `exit`. Returns false if there is none with this name. */
bool command_help_topic(const char *topic);

/* Calls getopt_long() and processes the global options. Returns the letter of an option; -1 at the end, with optind at
 * the first operand; 0 if the command must return *exit, after --help or an error that has been printed. If shorts
 * begins with '+', the options end at the first operand. */
int command_option(const struct command *c, struct globals *g, int argc, char **argv, const char *shorts,
                   const struct option *longs, int *exit);
/* Stores the values of the options in the places that their rows name. Afterwards, optind is the index of the first
 * operand. Returns false if the command must return *exit, after --help or an error that has been printed. */
bool command_parse(const struct command *c, struct globals *g, int argc, char **argv, int *exit);
/* The same for a verb, whose options are stored in its request. */
bool command_parse_request(const struct command *c, struct globals *g, int argc, char **argv, json_t *request,
                           int *exit);
/* An option as the user has typed it. The texts are borrowed. */
struct given_option {
    const char *name;  /* the long name of its row, or else the letter */
    char letter;       /* 0 if the long name was typed */
    const char *value; /* NULL for a flag */
    bool is_joined;    /* the value is part of the same word */
};
struct option_listener {
    void (*take)(void *arg, const struct given_option *o);
    void *arg;
};
/* The same as command_parse(), and passes each option of a row to the listener. */
bool command_parse_noting(const struct command *c, struct globals *g, int argc, char **argv,
                          const struct option_listener *l, int *exit);
/* The same as command_parse() for a command whose operands are a TARGET. *target becomes that TARGET, which the caller
 * frees, or NULL if there is no operand. */
bool command_parse_target(const struct command *c, struct globals *g, int argc, char **argv, char **target, int *exit);
/* OPERANDS_MANY: any number. OPERANDS_COMMAND: the first operand begins another command line, whose options are not
 * parsed. */
enum { OPERANDS_MANY = 1000000, OPERANDS_COMMAND };
/* Values of rows: a zxid (int64_t), and credentials for an attached ensemble (struct remote_auth). */
char *command_take_zxid(const struct option_row *row, const char *value);
char *command_take_auth(const struct option_row *row, const char *value);
/* Prepares for parsing the options of another command line. */
void command_restart_options(void);

/* Makes Ctrl-C print `left` and `undo` of the command and end the process, until interrupt_release() is called
 * (terminal/progress.h). call: the command line prefix for suggested commands. */
void command_interruptible(const struct command *c, const struct globals *g, const char *call);

/* Prints an error in the command line, and the usage. Returns EXIT_USAGE. */
int command_usage(const struct command *c, const char *format, ...) __attribute__((format(printf, 2, 3)));
struct topology;
/* Warns on standard error about settings of --set that have no effect. engine: value of --engine, or NULL. Does nothing
 * with Apache ZooKeeper, which passes unknown settings to its plug-ins. */
void command_doubt_settings(const struct command *c, const struct topology *t, const char *engine);
/* Prints where to find the help of a command; NULL: that of all commands. */
void command_more(const char *label, const struct command *c);

#endif
