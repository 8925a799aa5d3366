/* The shell script of a scenario: the shell that runs it, and the functions that it gets. */
#ifndef LAUNCHER_SCRIPT_H
#define LAUNCHER_SCRIPT_H

#include <stdbool.h>

#include "base/bytes.h"

enum { SCRIPT_SHELL_WORDS_MOST = 8 };

/* The functions and the alias `pseudo-cluster` set this variable for the program that they start. Its value is
 * "LINE FILE" in bash, and "0" in other shells. */
#define SCRIPT_CALL_VARIABLE "PSEUDO_CLUSTER_CALL_PLACE"
/* This variable is not empty while the function `try` runs. */
#define SCRIPT_TRY_VARIABLE "PSEUDO_CLUSTER_TRY"

struct script {
    char *path;                               /* absolute; for a pipe, unchanged */
    struct bytes text;                        /* with Unix line ends, and a zero byte after its end */
    bool needs_copy;                          /* it is a pipe, or its encoding or its line ends were converted */
    char *shell[SCRIPT_SHELL_WORDS_MOST + 1]; /* the path of the shell and its options, terminated by NULL */
    bool has_other_engine;                    /* set by the caller: the function needs_zkserver skips the script */
};

/* Reads a script and chooses its shell. Returns false with *why if the script cannot be read, contains a NUL byte or
 * no command, or needs an interpreter that is missing or is no shell. The memory is never freed. */
bool script_read(struct script *s, const char *file, char **why);

/* Returns the path from which the shell reads the script, which the caller frees. folder: that of the ensemble. */
char *script_path_in(const struct script *s, const char *folder);

/* Writes the files that the script needs to the folder of the ensemble. Returns the command line that runs the script,
 * for script_argv_free(); NULL with *why on failure. */
char **script_prepare(const struct script *s, const char *folder, char **why);
void script_argv_free(char **argv);

/* Returns why the function needs_zkserver has skipped the script, which the caller frees; NULL if it has not. */
char *script_skip_reason(const char *folder);

/* Makes this process exit with its parent if a function of a script has started it. The pid in `$!` is that of the
 * subshell that runs the function, so `kill $!` would not reach this process otherwise. */
void script_join(void);

#endif
