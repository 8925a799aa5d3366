/* Operands that several verbs have. Each function parses the words and adds them to a request. Returns NULL, or an
 * error message that the caller frees. */
#ifndef LAUNCHER_OPERANDS_H
#define LAUNCHER_OPERANDS_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

char *take_none(json_t *request, size_t n, char *const *words);
char *take_target(json_t *request, size_t n, char *const *words);
char *take_target_or_all(json_t *request, size_t n, char *const *words);

/* Joins operands such as "1" and "2" into the TARGET "1,2", which the caller frees. Returns NULL with *why if a further
 * operand does not have the form of a TARGET, or if ids and words are mixed. */
char *target_of_operands(size_t n, char *const *words, char **why);

/* Returns true if the word is "reset" or begins with a sign and a digit. */
bool is_shift(const char *word);
/* Parses such a word into shift_ms. */
char *take_offset(json_t *request, const char *word);

#endif
