/* The options of a command, from rows: their help, the tables for getopt_long(), and the values. Options that all
 * commands have are in cli/command.c. */
#ifndef LAUNCHER_OPTIONS_H
#define LAUNCHER_OPTIONS_H

#include <getopt.h>
#include <jansson.h>
#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"

/* The types of options and operands, with their names in `help --json`. The fixtures derive their own types from
 * these names. */
#define PARAM_TYPES(X)                                                                                                 \
    X(OTHER, "text")      /* a text that `take` parses; without `take`, the row is only shown */                       \
    X(FLAG, "flag")       /* without a value; true if given */                                                         \
    X(TEXT, "text")       /* any text */                                                                               \
    X(NUMBER, "count")    /* an integer */                                                                             \
    X(TIME, "time")       /* a duration; see `bare_is_seconds` */                                                      \
    X(SHIFT, "shift")     /* +TIME, -TIME or reset; only for operands */                                               \
    X(BYTES, "size")      /* "500", "50KB", "1MB"; "/s" may follow */                                                  \
    X(SHARE, "percent")   /* from 1 to 100; "%" may follow */                                                          \
    X(CHOICE, "word")     /* one of `choices` */                                                                       \
    X(PATH, "znode")      /* path of a znode */                                                                        \
    X(FILE, "file")       /* path of a file or folder */                                                               \
    X(TARGET, "target")   /* one or several servers */                                                                 \
    X(SERVER, "server")   /* a TARGET that is one server */                                                            \
    X(SESSION, "session") /* a session id; stored as "0x1f" */                                                         \
    X(ZXID, "zxid")       /* a zxid, which `take` parses */

#define PARAM_ENUM(NAME, TEXT) PARAM_##NAME,
enum param_type { PARAM_TYPES(PARAM_ENUM) };

/* Value of `preset` if the request does not contain the field by default. */
#define PARAM_ABSENT INT64_MIN

/* An option or operand. The value of a verb's option goes to the field `key` of its request. The macros below create
 * the rows of other commands, whose values go to a variable. */
struct option_row {
    const char *name; /* "follow", "f,follow" with a short option, or only "n"; "": a heading; NULL: the end */
    const char *key;
    enum param_type type;
    const char *value;   /* name of the value in the help; "[=VALUE]" if it is optional; NULL: a flag */
    const char *help;    /* the effect and the default; NULL: the help omits this option */
    /* The range of numbers, bytes, and times in microseconds. A time without `most` is at most a day, and at least
     * 1 ms unless `least` is set. */
    int64_t least, most;
    bool bare_is_seconds; /* a time without a unit is in seconds; false: in milliseconds */
    bool key_is_ms;       /* the request has this time in milliseconds; false: in microseconds */
    bool takes_service;   /* the value can be service:NAME, which sets the field `service` instead of `key` */
    bool repeats;         /* it can be given several times; a request has the values as an array */
    const char *choices; /* separated by blanks; the default, which can be another word, follows after a colon */
    char letter;         /* a short option that the help omits, or 0 */
    bool needed;         /* the command requires it */
    int64_t preset;      /* default value in the request */
    bool *flag;
    const char **text;
    long *number;     /* gets a time in milliseconds */
    int64_t *time_us; /* instead of `number` */
    /* Parses and stores the value, instead of the parser of the type. Returns NULL, or an error message that the caller
     * frees. */
    char *(*take)(const struct option_row *row, const char *value);
    void *to; /* for take() */
    int code; /* for take() */
};

/* clang-format off */
#define OPT_FLAG(NAME, TO, HELP)         {NAME, NULL, PARAM_FLAG, NULL, HELP, .flag = (TO)}
#define OPT_TEXT(NAME, VALUE, TO, HELP)  {NAME, NULL, PARAM_TEXT, VALUE, HELP, .text = (TO)}
#define OPT_FILE(NAME, VALUE, TO, HELP)  {NAME, NULL, PARAM_FILE, VALUE, HELP, .text = (TO)}
#define OPT_SERVER(NAME, VALUE, TO, HELP) {NAME, NULL, PARAM_SERVER, VALUE, HELP, .text = (TO)}
/* A time that is stored in milliseconds or microseconds. A number without a unit is in seconds. */
#define OPT_MS(NAME, TO, HELP)           {NAME, NULL, PARAM_TIME, "TIME", HELP, .bare_is_seconds = true, .number = (TO)}
#define OPT_US(NAME, TO, HELP)           {NAME, NULL, PARAM_TIME, "TIME", HELP, .bare_is_seconds = true, .time_us = (TO)}
#define OPT_NUMBER(NAME, VALUE, TO, LEAST, MOST, HELP) {NAME, NULL, PARAM_NUMBER, VALUE, HELP, LEAST, MOST, .number = (TO)}
#define OPT_OTHER(NAME, VALUE, TAKE, TO, HELP)         {NAME, NULL, PARAM_OTHER, VALUE, HELP, .take = (TAKE), .to = (TO)}
/* The same for an option that can be repeated, and for a value of a known type. */
#define OPT_LIST(NAME, VALUE, TAKE, TO, HELP)          {NAME, NULL, PARAM_OTHER, VALUE, HELP, .repeats = true, .take = (TAKE), .to = (TO)}
#define OPT_TYPED(NAME, TYPE, VALUE, TAKE, TO, HELP)   {NAME, NULL, TYPE, VALUE, HELP, .take = (TAKE), .to = (TO)}
/* An option that all commands have. */
#define OPT_SHOWN(NAME, VALUE, HELP)     {.name = (NAME), .value = (VALUE), .help = (HELP)}
#define OPT_HEADING(HELP)                {.name = "", .help = (HELP)}
/* The operands of a command, in their order. These rows describe the operands, and the command parses them. */
#define OPERAND_ROWS(...)                ((const struct option_row[]){__VA_ARGS__, {0}})
#define OPERAND(NAME, ...)               {.name = (NAME), .needed = true, .type = __VA_ARGS__}
#define OPTIONAL_OPERAND(NAME, ...)      {.name = (NAME), .type = __VA_ARGS__}
/* clang-format on */

/* Returns the names and types of the rows, as `help --json` prints them; a new reference. rows may be NULL. */
json_t *options_json(const struct option_row *rows);

/* Appends "Options" and a line for each row. */
void options_put_help(struct bytes *b, const struct option_row *rows);

/* Creates the tables for getopt_long(). longs must have space for OPTION_ROWS_MOST elements, letters for
 * OPTION_LETTERS_MOST. */
enum { OPTION_ROWS_MOST = 64, OPTION_LETTERS_MOST = 16 };
void options_tables(const struct option_row *rows, struct option *longs, char *letters);
/* Calls getopt_long(), but returns '?' for an abbreviation, whose meaning would change with each new option. After '?'
 * or ':', *wrong is an error message that the caller frees. letters must begin with ":" or "+:". */
int options_next(int argc, char **argv, const char *letters, const struct option *longs, char **wrong);
/* Returns true if the row takes a time in which a number without a unit means milliseconds. */
bool option_takes_milliseconds(const struct option_row *row);
/* Returns the row of an option that getopt_long() has returned. */
const struct option_row *options_row(const struct option_row *rows, int option);
/* Stores the value of an option that getopt_long() has returned. request: for rows with a key. Returns NULL, or an
 * error message that the caller frees. */
char *options_take(const struct option_row *rows, int option, const char *value, json_t *request);

/* Parses a value of a row of the type PARAM_TIME, and checks its range. Returns NULL, or an error message that the
 * caller frees. */
char *option_parse_time(const struct option_row *r, const char *value, int64_t *us);

/* Adds the id of a session to a request, as "0x1f". Returns NULL, or an error message that the caller frees. */
char *take_session_id(json_t *request, const char *key, const char *word);

#endif
