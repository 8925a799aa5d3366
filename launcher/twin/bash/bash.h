/* Determines the files and variables with which the start script of a container starts the server. No program is
 * started, and no file is written.
 *
 * The reader evaluates the constructs that README.md lists, like bash. Everything else is unknown, in one of three
 * ways:
 *
 *   a text        that only the container has, such as the output of `hostname`, is a mark in variables and files.
 *   a condition   with an unknown result has two outcomes. The caller repeats the run for each combination of outcomes,
 *                 and compares the results.
 *   a command     that is not in the list can change anything. It becomes the doubt of the run.
 *
 * Source: POSIX, "Shell Command Language"; the manual of bash. */
#ifndef LAUNCHER_BASH_H
#define LAUNCHER_BASH_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

/* A mark is this byte, followed by letters that encode the index of its place. */
#define BASH_MARK "\x7f"
enum { BASH_MARK_BYTES = 6, BASH_WORK_MOST = 32 << 20 };

/* The command that causes an unknown text, condition or effect. */
struct bash_place {
    char *where; /* FILE:LINE */
    char *text;  /* only its first word, because the others may contain a password */
};

enum bash_role {
    BASH_ROLE_UNKNOWN,
    BASH_ROLE_SETUP, /* a program of the image whose effect the caller knows */
    BASH_ROLE_SERVER,
    BASH_ROLE_WRAPPER /* an unknown program whose arguments start the server */
};

/* A container. Everything is borrowed. */
struct bash_host {
    const char *name;          /* for the places in its command */
    const json_t *environment; /* texts by name */
    const json_t *hidden;      /* its keys are variables with unknown values; or NULL */
    const json_t *defaults;    /* the variables of the image, texts by name; or NULL */
    /* Returns the content of a file, which the caller frees, or NULL if it is unknown. */
    char *(*read_file)(const void *arg, const char *path);
    enum bash_role (*role)(const json_t *words);
    const void *arg;
};

/* The order is that of the value for the caller. */
enum bash_end { BASH_END_FAILS, BASH_END_EXITS, BASH_END_STARTS };

struct bash {
    size_t *work; /* bytes that were read or created, by all runs; each run ends at BASH_WORK_MOST */
    /* The result of the present run */
    json_t *files;       /* the texts that the script has written, by path; null: deleted */
    json_t *programs;    /* the words of each program with a role; the server is the last one */
    json_t *environment; /* the exported variables at the start of the server, or else of the container; null: unset */
    size_t doubt;        /* the place of the first unknown command; 0: none */
    size_t fork;         /* the place of the first condition whose outcome differs from the last used run */
    /* For all runs */
    struct bash_place *places; /* from index 1 */
    size_t n_places;
    struct bash_state *state;
};

/* Prepares the first run. */
void bash_begin(struct bash *s, size_t *work);
/* Reads the command line of a container, an array of texts. A run can have several containers, which share files. */
enum bash_end bash_read(struct bash *s, const struct bash_host *host, const json_t *words);
/* Prepares the next run. used: the caller has used the result of this one. Returns false if there is no other
 * combination of outcomes, or if the limit of work is reached. */
bool bash_next(struct bash *s, bool used);
void bash_end(struct bash *s);

/* Returns the place of the first mark in a text, or 0 if the text is known. */
size_t bash_unknown_at(const struct bash *s, const char *text);

/* Splits a command line at blanks and removes quotes, without expansions. Returns an array of texts, a new
 * reference. */
json_t *bash_split(const char *line);

#endif
