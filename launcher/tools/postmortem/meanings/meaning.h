/* Finds the meaning of a warning, an error or an exception. The meanings are rows in meanings_*.c. Unlike a wording
 * (wordings.h), a meaning has no fields and leads to no conclusion. Pure. */
#ifndef LAUNCHER_MEANING_H
#define LAUNCHER_MEANING_H

#include <stdbool.h>
#include <stdint.h>

#include "base/slice.h"

/* A meaning outranks those before it in this order. */
enum meaning_severity {
    MEANING_VAGUE,    /* only its exception shows what has happened */
    MEANING_HARMLESS, /* a healthy process logs it */
    MEANING_EFFECT,   /* it follows the loss of any server or connection, and is harmless if that loss is known */
    MEANING_PROBLEM
};

struct meaning {
    const char *code;
    enum meaning_severity severity;
    /* The messages with this meaning, separated by '|'. A pattern begins at the beginning of a word. '*' skips text,
     * and a final '$' requires the end of a word. If two patterns begin at one place, the longer beginning wins.
     * A harmless pattern has at least four words or a name that is specific to its source. */
    const char *patterns;
    /* The text must be true wherever a program logs one of the patterns, so it names all causes or none. A frequent
     * cause belongs in `check`. Neither field refers to a part of the message, which a line may lack. */
    const char *text;  /* what the message means, in sentences */
    const char *check; /* what an operator should check, or NULL */
};

/* Each table ends with a row of zeros. The rows of the first one apply only to the log of a server, and not to a line
 * that names a logger of another program. */
extern const struct meaning server_meanings[], client_meanings[], common_meanings[];

/* Returns the weightiest meaning in a text, or NULL. If there is one and `begin` is not NULL, *begin is the position of
 * the first pattern that has matched. */
const struct meaning *meaning_find(struct slice text, int32_t *begin);

/* Returns the meaning that describes an entry better; either may be NULL. `later` is that of a later part of the entry,
 * such as its exception. Of two problems the later one wins, because it is the stated reason of the earlier one. */
const struct meaning *meaning_weightier(const struct meaning *earlier, const struct meaning *later);

/* Returns true for a row of server_meanings. */
bool meaning_is_of_server(const struct meaning *m);

/* Returns "vague", "harmless", "effect" or "problem". */
const char *meaning_severity_name(enum meaning_severity severity);

#endif
