/* A command of pseudo-cluster that a key of `watch` runs in the background, such as `traffic`. */
#ifndef LAUNCHER_WATCH_CHILD_H
#define LAUNCHER_WATCH_CHILD_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"

/* It is zero if no command runs. */
struct watch_child {
    pid_t pid;
    int output; /* the pipe of its output and its errors, for poll() */
    struct bytes unread;
};

/* Starts a command line, such as "traffic --quiet", for the cluster in this folder. Returns false with *why on
 * failure. */
bool watch_child_begin(struct watch_child *c, const char *dir, const char *line, char **why);

/* Returns the next line that the command has printed, which the caller frees, or NULL if there is none now. Never waits
 * for output. After the last line, *c is zero. */
char *watch_child_line(struct watch_child *c);

/* Asks the command to exit, and returns at once. */
void watch_child_stop(const struct watch_child *c);

/* Stops the command, if one runs, and waits until it has exited. It is killed if it takes more than a few seconds. */
void watch_child_end(struct watch_child *c);

#endif
