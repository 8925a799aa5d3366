/* Recognises secrets by their names, and hides the values of --set, --env and --auth. */
#ifndef LAUNCHER_SECRETS_H
#define LAUNCHER_SECRETS_H

#include <jansson.h>
#include <stdbool.h>

#define SECRET_MASK "***"

/* Returns true if this key of a zoo.cfg has a secret value. The table of settings decides for the keys that it lists.
 * Another key is secret if it contains password, passwd, secret, digest or token, in any case. */
bool setting_is_secret(const char *key);
/* Returns true if the name of an environment variable contains one of these words, or key, pass, auth or credential. */
bool variable_is_secret(const char *name);

/* Returns a copy of a text that contains shell commands, which the caller frees. SECRET_MASK replaces the value of each
 * --set and --env with a secret name, and the credential of each --auth. Equal text elsewhere stays. Call this before
 * the text is escaped for HTML, XML or JSON, and before it is shortened. */
char *secrets_masked(const char *text);
/* Does the same for each string in a JSON value, and for arrays that contain the words of a command. Returns a new
 * reference, which shares the unchanged parts with the original. */
json_t *secrets_masked_json(json_t *value);
/* Does the same for the value of one --set, "KEY=VALUE". The caller frees the result. */
char *secrets_masked_setting(const char *line);

/* Returns a copy of the arguments of main(), which is valid until the process exits. Overwrites the values of --set,
 * --env and --auth in the originals, which each user of the machine can read with `ps`. */
char **secrets_hide_arguments(int argc, char **argv);

#endif
