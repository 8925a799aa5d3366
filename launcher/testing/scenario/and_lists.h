/* Makes a line such as `wait znode /worker && kill 1` fail the script, which the option -e of a shell does not. Pure.
 *
 * The rule covers a line that
 * 1. is not indented, and begins with `wait`, `assert` or a fault;
 * 2. is complete: it continues no other line, and needs no further one;
 * 3. has the operator && but not ||;
 * 4. does not end with `break`, `continue` or `return`;
 * 5. is outside of functions, here-documents, quotes and substitutions.
 *
 * A call of AND_LIST_CHECK follows each list of such a line, and returns the status of that list. The shell then
 * applies -e to that call, so a condition is not affected. The lines keep their numbers.
 *
 * Source: POSIX, "Shell Command Language", 2.3 and 2.10. */
#ifndef LAUNCHER_AND_LISTS_H
#define LAUNCHER_AND_LISTS_H

/* The function that gets the status of a list. */
#define AND_LIST_CHECK "pseudo_cluster_check_list"
/* The variable that shows whether the `kill` at the start of a list, as in `kill $x && ...`, was the command of the
 * shell. It is emptied before that list, and its value is the second argument of the check. */
#define AND_LIST_KILL "pseudo_cluster_kill"
/* The variable that replaces BASH_SOURCE, because the shell reads the result from another folder. */
#define AND_LIST_SOURCE "pseudo_cluster_source"

/* Returns the script with the checks, which the caller frees; NULL if the rule covers no line. */
[[nodiscard]] char *and_lists_add_checks(const char *script);

#endif
