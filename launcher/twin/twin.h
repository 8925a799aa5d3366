/* The local twin of another ensemble: the topology that `up --like` and `run --like` start, and its differences from
 * the original.
 *
 * The feature is called "twin", and the other ensemble is its "original". Only the option and its JSON key say "like".
 * original.h reads the other ensemble into lines with their places. This file decides which lines the twin takes over,
 * and adds them to the topology. Each other line, and each part that the files do not show, becomes a row. Pure. */
#ifndef LAUNCHER_TWIN_H
#define LAUNCHER_TWIN_H

#include "launcher/cluster/topology.h"
#include "launcher/twin/read/original.h"

enum twin_cause {
    TWIN_DIFFERS, /* the twin cannot have the line */
    TWIN_UNKNOWN, /* the files do not show what the original has */
    TWIN_DEFAULT  /* the original has no such line, so the twin has the default of ZooKeeper */
};

/* A line of the original that was changed or left out. */
struct twin_row {
    enum twin_cause cause;
    char *place; /* file and line */
    char *line;  /* "dataDir=/data"; secrets are masked */
    char *twin;  /* what the twin has instead; "" if the line was left out */
    char *reason;
};

/* Zero-initialised is valid and empty. */
struct twin {
    size_t servers, observers;
    size_t kept;     /* number of settings that were taken over unchanged */
    size_t unknown;  /* number of rows with TWIN_UNKNOWN */
    size_t defaults; /* number of rows with TWIN_DEFAULT */
    struct twin_row *rows;
    size_t n, cap;
    json_t *noted; /* its keys are the lines of the rows */
    /* One line for each line of the original that the twin accepts, and that Apache ZooKeeper ignores or rejects. One
     * line for each setting that requires authentication, and that the twin leaves out. */
    struct bytes warnings;
};

/* Adds the members and settings of the original to the topology, which contains the options of the command. Options
 * take precedence. Returns false with *why if the original cannot be used. */
bool twin_plan(struct twin *t, const struct original *o, struct topology *topology, char **why);
/* Adds a row and takes ownership of the first three texts. */
void twin_note(struct twin *t, enum twin_cause cause, char *place, char *line, char *twin, const char *reason);
void twin_free(struct twin *t);

/* --- twin_text.c --- */

enum twin_rows { TWIN_ROWS_ALL, TWIN_ROWS_UNKNOWN };

/* Appends a line with the numbers of servers, unchanged settings and rows. */
void twin_put_summary(struct bytes *b, const struct twin *t, const struct twin_source *source);
/* Appends a table for each reason. Unknown parts come first. */
void twin_put_rows(struct bytes *b, const struct twin *t, enum twin_rows which);
/* Prints the warnings to standard error. command: "up" or "run". */
void twin_print_warnings(const struct twin *t, const char *command);
/* Returns {"servers", "observers", "kept", "unknown", "changes": [{"place", "line", "twin" (null if left out),
 * "reason", "unknown"}], "defaults": [line]}; a new reference. */
json_t *twin_json(const struct twin *t);

#endif
