/* Quoting of words for a shell command. */
#ifndef BASE_QUOTE_H
#define BASE_QUOTE_H

#include "base/bytes.h"

/* Appends one word. It is quoted only if a shell would change it otherwise. */
void put_word(struct bytes *b, const char *text);
/* Does the same in a form that dash also reads: a word with control characters is the output of printf. */
void put_portable_word(struct bytes *b, const char *text);
/* Appends the text in single quotes, which sh and fish both accept. */
void put_quoted(struct bytes *b, const char *text);

/* Reverses put_word() for the next word of *text, and moves *text behind it. Returns the word, which the caller frees,
 * or NULL at the end of the text. */
char *take_word(const char **text);

#endif
