/* The verbs: commands that act on a running ensemble. Each is described once, most of them in launcher/cluster/faults.
 * Pure.
 *
 * This description is the source of the command line with its help and completion, the manual, the requests to the
 * supervisor, the shell functions of scenarios, the buttons of the web page, the table of requests in
 * docs/reference/json.md, and the generated methods of the fixtures. A verb that does more than to inject a fault also
 * needs its operation in a file below supervisor/ops. After a change, run `make update`. */
#ifndef LAUNCHER_VERB_H
#define LAUNCHER_VERB_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/terminal/options.h"

/* Interfaces of the verbs, in addition to the command line. */
enum interface {
    IN_PAGE = 1,    /* the web page may send it */
    IN_FIXTURES = 2 /* the fixtures have a method for it */
};

/* Conditions for a button of the web page, about the selected server or link. */
enum page_button_when {
    WHEN_ALIVE = 1,
    WHEN_GONE = 2,
    WHEN_PAUSED = 4,
    WHEN_NOT_PAUSED = 8,
    WHEN_LEADER = 16,
    WHEN_PEERS = 32,
    WHEN_FAULTS = 64,
    WHEN_FOLLOWER = 128,
    WHEN_TLS = 256,
    WHEN_KERBEROS = 512,
    WHEN_JOINED = 1024, /* packets pass the link in both directions */
    WHEN_HOSTNAMES = 2048,
    /* For something else than a server: the ensemble, which is shown when nothing is selected, a link, or a session */
    WHEN_ENSEMBLE = 4096,
    WHEN_LINK = 8192,
    WHEN_SESSION = 16384
};

struct page_button {
    const char *group, *label; /* label: NULL terminates a list */
    const char *words; /* command line after the verb; $ is replaced by the id of the selected server or session */
    int when;          /* all of these conditions must hold */
};

/* A key of `watch`. */
struct watch_key {
    char key;          /* 0 terminates a list */
    const char *words; /* command line after the verb; "$": the servers for which `when` holds */
    const char *help;  /* NULL if another verb with this key has it */
    const char *brief; /* for the bottom of the screen; or NULL */
    /* The key has this effect only if such a server exists: WHEN_GONE, WHEN_PAUSED; or if none is paused:
     * WHEN_NOT_PAUSED */
    int when;
};

/* Groups in the list of commands. */
enum verb_group { VERBS_FAULTS = 1, VERBS_MEMBERS, VERBS_DATA };

struct verb {
    const char *name;
    enum verb_group group; /* default: VERBS_FAULTS */
    const char *operands;  /* as in the usage; "" if there are none; default: "TARGET" */
    const char *summary;   /* the effect, in the imperative */
    const char *help;      /* details; complete lines, or "" */
    /* One command line on each line, without the program's name and followed by "  # explanation" */
    const char *examples;
    /* Parses the operands into the request. Returns NULL, or an error message that the caller frees. Default:
     * take_target() */
    char *(*take)(json_t *request, size_t n, char *const *words);
    const char *takes; /* the fields that take() adds, separated by blanks; default: "target" */
    /* The types of the operands; NULL if `operands` is "", "TARGET" or "[TARGET]". Completion offers their `choices`.
     */
    const struct option_row *operand_rows;
    /* Options of other tools that state its default, such as -9, and are skipped. NULL if there are none. */
    const char *const *redundant;
    /* Checks and completes options that depend on each other. Returns NULL, or an error message. */
    const char *(*check)(json_t *request);
    const struct option_row *params;   /* NULL if there are none */
    int timeout_s;                     /* default of --timeout; 0: 30 */
    const char *reverts_by;            /* the verb that reverts it after --for; NULL: it has no --for */
    bool blocks;                       /* it waits for the reaction of the ensemble, so it has --no-wait */
    int not_in;                        /* the interfaces that do not offer it, enum interface */
    const struct page_button *buttons; /* NULL if there are none */
    const struct watch_key *keys;      /* the same */
    bool gentle;                       /* the page does not show it as a failure */
    /* For a verb that deletes data: the question that the page asks first; else NULL */
    const char *asks;
    /* Printed after Ctrl-C while the command waits: the resulting state, and the command that reverts or completes
     * it. */
    const char *left, *undo;
};

extern const struct verb *const verb_table[]; /* terminated by NULL; defined in fault_list.c */
extern const struct verb verb_add, verb_remove, verb_snapshot;
const struct verb *verb_find(const char *name); /* returns NULL if there is none */

/* The members of a verb whose fault lasts until `heal`. */
#define VERB_UNTIL_HEAL .reverts_by = "heal", .left = "the fault stays; remove it", .undo = "heal"
/* Values of `left` and `undo`. */
#define LEFT_RUNNING    "the operation continues in the background; check the state of the servers", .undo = "status"
#define LEFT_DOWN       "a server may still be down; to start it", .undo = "up"
#define LEFT_INCOMPLETE "the membership change may be incomplete; to complete it", .undo = "up"

/* Lists in a description, with the element that terminates them. */
#define LIST_OF(type, ...) ((const type[]){__VA_ARGS__, {0}})
#define PARAMS(...)        LIST_OF(struct option_row, __VA_ARGS__)
#define PAGE_BUTTONS(...)  LIST_OF(struct page_button, __VA_ARGS__)
#define WATCH_KEYS(...)    LIST_OF(struct watch_key, __VA_ARGS__)

/* --- parsing --- */

/* Returns all its options: `params`, --for, --no-wait and --timeout. The rows are never freed. */
const struct option_row *verb_rows(const struct verb *v);

/* Returns the rows of its operands. */
const struct option_row *verb_operand_rows(const struct verb *v);

/* Returns the default value of an option in the request: a new reference, or NULL if there is none. */
json_t *param_preset(const struct option_row *p);
/* Returns a request with all default values; a new reference. */
json_t *verb_request(const struct verb *v);
/* Parses the operands, followed by `negative` unless it is NULL, and checks the request. Returns NULL, or an error
 * message that the caller frees. */
char *verb_take_operands(const struct verb *v, json_t *request, size_t n, char *const *words, char *negative);

/* Removes the redundant options of the verb from the words. */
void verb_skip_redundant(const struct verb *v, int *argc, char **argv);
/* Removes the first operand that looks like an option, such as -5s, from the words and returns it. Returns NULL if
 * there is none. */
char *verb_take_negative(int *argc, char **argv);

/* Parses a command line such as "isolate 2 --one-way in", as the web page sends it. Returns the request, or NULL with
 * *why, which the caller frees. */
json_t *verb_parse(const char *line, char **why);

/* --- help --- */

/* Appends the operands and options: "TARGET [--power-loss] [--at STEP]". */
void verb_put_usage(struct bytes *b, const struct verb *v);
/* Appends the help text that follows the options. */
void verb_put_notes(struct bytes *b, const struct verb *v);
/* Returns the description for generators and the web page; a new reference. */
json_t *verb_json(const struct verb *v);

#endif
