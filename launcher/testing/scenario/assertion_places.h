/* Finds the places in a script that can have run an assertion. A shell does not tell a command how its result is used,
 * so only the text shows that the assertion is a condition. */
#ifndef LAUNCHER_ASSERTION_PLACES_H
#define LAUNCHER_ASSERTION_PLACES_H

/* Returns true if a condition has exactly these arguments, and no other place of the script can have them. A condition
 * stands on the line of `if`, `elif`, `while` or `until`, before `then` or `do`, and does not follow `if !`.
 * Returns false if the script contains `eval`, `else` or `exit`, or if the condition's body has a jump or an
 * assignment.
 *
 * words: the arguments of `assert`, each followed by a space.
 * has_held_later: the same assertion was true later. The condition of a loop counts only then. */
[[nodiscard, gnu::nonnull]] bool assertion_is_only_condition(const char *script, const char *words,
                                                             bool has_held_later);

#endif
