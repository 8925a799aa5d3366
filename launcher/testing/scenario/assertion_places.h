/* Finds the places in a script that can have run an assertion. A shell does not tell a command how its result is used,
 * so only the text shows that the assertion is a condition. */
#ifndef LAUNCHER_ASSERTION_PLACES_H
#define LAUNCHER_ASSERTION_PLACES_H

struct assertion_places {
    bool in_condition; /* on the line of `if`, `elif`, `while` or `until`, before `then` or `do` */
    bool alone;        /* at the start of an unindented line without a list or a pipeline */
    bool elsewhere;
};

/* words: the arguments of `assert`, each followed by a space. A place counts if its arguments agree with them up to the
 * first one that is not literal. */
[[nodiscard]] struct assertion_places assertion_places_find(const char *script, const char *words);

#endif
