/* The exit codes of pseudo-cluster; `pseudo-cluster help exit` prints them from this list. */
#ifndef LAUNCHER_EXITS_H
#define LAUNCHER_EXITS_H

#define EXITS(X)                                                                                                       \
    X(EXIT_DONE, 0, "done")                                                                                            \
    X(EXIT_FAILED, 1, "failed; the message gives the reason")                                                          \
    X(EXIT_USAGE, 2, "wrong command line")                                                                             \
    X(EXIT_NO_CLUSTER, 3, "the cluster is not running")                                                                \
    X(EXIT_REFUSED, 4, "there is no such target, or its state does not allow the command")                             \
    X(EXIT_TIMEOUT, 5, "timeout")                                                                                      \
    X(EXIT_PORT_BUSY, 6, "a port is used by another program")                                                          \
    X(EXIT_NO_ENSEMBLE, 125, "`run` could not start the ensemble")                                                     \
    X(EXIT_NO_EXEC, 126, "the command given to `run` or `spawn` cannot be executed")                                   \
    X(EXIT_NO_COMMAND, 127, "the command of `run` or `spawn` was not found (128+n means that signal n killed it)")     \
    X(EXIT_INTERRUPTED, 130, "interrupted by Ctrl-C; the message says what was already done")

#define EXIT_ENUM(name, code, text) name = code,
enum exit_code { EXITS(EXIT_ENUM) };

#endif
