/* Finds the places in a script that can have run an assertion. A shell does not tell a command how its result is used,
 * so only the text shows that the assertion is a condition. */
#ifndef LAUNCHER_ASSERTION_PLACES_H
#define LAUNCHER_ASSERTION_PLACES_H

/* A condition stands on the line of `if`, `elif`, `while` or `until`, before `then` or `do`, and its first argument is
 * literal. */
struct assertion_places {
    bool same_condition;    /* a condition has exactly these arguments */
    bool similar_condition; /* a condition has them up to its first argument that is not literal */
    bool elsewhere;         /* another place can have them */
};

/* words: the arguments of `assert`, each followed by a space. */
[[nodiscard]] struct assertion_places assertion_places_find(const char *script, const char *words);

#endif
