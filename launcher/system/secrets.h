/* Hides secrets. The value of each --env and the credential of each --auth are secret because of their place. The value
 * of a --set is secret if its key is. */
#ifndef LAUNCHER_SECRETS_H
#define LAUNCHER_SECRETS_H

#include <jansson.h>
#include <stdbool.h>

#include "base/bytes.h"

#define SECRET_MASK "***"

/* Returns true if this key of a zoo.cfg has a secret value. The table of settings decides for the keys that it lists.
 * Another key is secret if it contains password, passwd, secret, digest or token, in any case. */
bool setting_is_secret(const char *key);

/* Returns a copy of one word of a command, with SECRET_MASK instead of its secret. The caller frees it. before: the
 * previous word, or NULL. Mask the words before they are quoted and joined, because only then their ends are certain.
 */
char *secrets_masked_word(const char *before, const char *word);
/* Appends that copy, quoted by a function of base/text/quote.h. */
typedef void put_word_fn(struct bytes *b, const char *word);
void secrets_put_word(struct bytes *b, const char *before, const char *word, put_word_fn *put);

/* Masks any other text, such as the output of a program. A mask ends with its word, or with the quote
 * around that word, and never leaves its line. Equal text elsewhere stays. Call this before the text is escaped for
 * HTML, XML or JSON, and before it is shortened. */
char *secrets_masked(const char *text);
/* Does the same for each string in a JSON value. The strings of an array count as the words of a command. Returns a new
 * reference, which shares the unchanged parts with the original. */
json_t *secrets_masked_json(json_t *value);

/* Returns a copy of the arguments of main(), which is valid until the process exits. Overwrites the values of --set,
 * --env and --auth in the originals, which each user of the machine can read with `ps`. */
char **secrets_hide_arguments(int argc, char **argv);

#endif
