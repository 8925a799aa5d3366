/* Starts other programs. All of them begin with the same signals: none is blocked or handled, and only those are
 * ignored that the user's shell or nohup has made this process ignore. */
#ifndef LAUNCHER_SPAWN_H
#define LAUNCHER_SPAWN_H

#include <stdbool.h>
#include <sys/types.h>

enum { SPAWN_INHERIT = 0, SPAWN_DEV_NULL = -1 };

/* Only `argv` is required, unless `prepare` does the work and exits. All pointers are borrowed. */
struct spawn {
    char *const *argv;   /* terminated by NULL */
    const char *program; /* the file to execute; NULL: argv[0], which is searched on PATH */
    const char *dir;     /* its current directory, or NULL */
    int in, out, err;    /* descriptors, SPAWN_INHERIT or SPAWN_DEV_NULL. The caller still closes them */
    const char *log;     /* a file to which its output and its errors are appended, or NULL */
    bool own_group;      /* it leads a new process group, which exists when spawn() returns */
    bool ignores_none;   /* it does not inherit ignored signals: those of the supervisor are not the user's */
    bool dies_with_parent;
    bool needs_watcher; /* with dies_with_parent: the program cannot detect the exit of its parent */
    pid_t sandbox; /* the holder of the sandbox in which it runs (sandbox.h), or 0; excludes dies_with_parent */
    void (*prepare)(const void *arg); /* called in the new process directly before exec, or NULL */
    const void *arg;
};

/* Returns the pid of the new process; -1 with *why if there is none. If the program cannot be executed, the process
 * prints the reason and exits with EXIT_NO_COMMAND or EXIT_NO_EXEC, as a shell does. */
pid_t spawn(const struct spawn *s, char **why);

/* Creates a pipe whose ends are closed on exec. Returns false with *why on failure. */
bool spawn_pipe(int ends[2], char **why);

/* Writes to a new socket pair whose reader has not started yet, and enlarges the buffer if necessary. Never waits.
 * Returns false with errno if the data do not fit. */
bool spawn_preload(int fd, const void *data, size_t len);

#endif
