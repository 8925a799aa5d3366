/* Reads the variables that a shell script sets, without running it: zookeeper-env.sh and java.env, which zkServer.sh
 * sources. Only assignments count, with and without `export`: NAME=VALUE, NAME+=VALUE. A value may contain quotes,
 * backslashes, $NAME, ${NAME}, ${NAME:-WORD} and ${NAME:+WORD}. */
#ifndef FILES_ASSIGNMENTS_H
#define FILES_ASSIGNMENTS_H

#include "base/bytes.h"

/* Called for each part that is not an assignment, with its first line, from 1. text is that line, without blanks at its
 * beginning. */
typedef void assignments_skipped(void *arg, int line, struct slice text);

/* The variables that a script reads and sets. All functions get `arg`. */
struct assignments_scope {
    const char *(*get)(void *arg, const char *name); /* NULL if the variable is not set */
    void (*set)(void *arg, const char *name, const char *value);
    assignments_skipped *skipped;
    void *arg;
};

/* The files that zkEnv.sh reads in the folder of the configuration, in its order. Terminated by NULL. */
extern const char *const assignments_files[];

/* Sets the variables in the scope. A compound command such as `if` is skipped as a whole. After the variables have
 * expanded to 16 MiB in all, each further assignment with a variable is skipped. */
void assignments_read(struct slice text, const struct assignments_scope *scope);

#endif
