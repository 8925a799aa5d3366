/* Finds the places in a script that can have run an assertion. A shell does not tell a command how its result is used,
 * so only the text shows that the assertion is a condition. */
#ifndef LAUNCHER_ASSERTION_PLACES_H
#define LAUNCHER_ASSERTION_PLACES_H

/* A condition stands on the line of `if`, `elif`, `while` or `until`, before `then` or `do`, and its first argument is
 * literal. An assertion after `if !` is no condition. */
struct assertion_places {
    bool condition;    /* a condition has these arguments, up to its first one that is not literal */
    bool same_program; /* a condition has exactly these arguments, and follows the word `pseudo-cluster` */
    bool elsewhere;    /* another place can have them, such as an `eval` */
};

/* words: the arguments of `assert`, each followed by a space. */
[[nodiscard]] struct assertion_places assertion_places_find(const char *script, const char *words);

#endif
