/* The shell script of a scenario: the shell that runs it, and the functions that it gets. */
#ifndef LAUNCHER_SCRIPT_H
#define LAUNCHER_SCRIPT_H

#include <stdbool.h>

#include "base/bytes.h"

enum { SCRIPT_SHELL_WORDS_MOST = 8 };

/* Files in the folder `run` of the ensemble. */
#define SCRIPT_COPY     "scenario.sh"
#define SCRIPT_FAILURES "failures"
/* The name of a failed command in that file if it is part of a list with &&, and is none of our functions. */
#define SCRIPT_LIST "&&"

/* The lines that the functions append to the report (scenario.h) after a failed assertion. */
#define SCRIPT_MARK_FAILED  "-assert" /* a function has run it */
#define SCRIPT_MARK_HANDLED "+assert" /* the script has tested its result */

struct script {
    char *path;                               /* absolute; for a pipe, unchanged */
    struct bytes text;                        /* with Unix line ends, and a zero byte after its end */
    char *checked;                            /* the result of and_lists_add_checks(), or NULL */
    bool needs_copy;                          /* it is a pipe, or the shell must read another text */
    char *shell[SCRIPT_SHELL_WORDS_MOST + 1]; /* the path of the shell and its options, terminated by NULL */
    bool has_other_engine;                    /* set by the caller: the function needs_zkserver skips the script */
};

/* Reads a script and chooses its shell. Returns false with *why if the script cannot be read, contains a NUL byte or
 * no command, or needs an interpreter that is missing or is no shell. The memory is never freed. */
bool script_read(struct script *s, const char *file, char **why);

/* Returns true if the script can read another file with `.` or `source`. */
bool script_may_read_file(const struct script *s);

/* Writes the files that the script needs to the folder of the ensemble. Returns the command line that runs the script,
 * for script_argv_free(); NULL with *why on failure. */
char **script_prepare(const struct script *s, const char *folder, char **why);
void script_argv_free(char **argv);

/* Checks a script that has exited with 0. A shell ignores a failure in a background job or inside a pipeline. If an
 * assertion, a fault, `wait` or `every` has failed there, prints a message and returns EXIT_FAILED; else returns
 * EXIT_DONE. */
int script_check_failures(const char *folder);

/* Returns why the function needs_zkserver has skipped the script, which the caller frees; NULL if it has not. */
char *script_skip_reason(const char *folder);

/* Makes this process exit with its parent if a function of a script has started it. The pid in `$!` is that of the
 * subshell that runs the function, so `kill $!` would not reach this process otherwise. */
void script_join(void);

#endif
