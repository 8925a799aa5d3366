/* The values with which conditions compare, for assertion.c. A word that no real value can equal is rejected, because
 * `!=` would always be true for it. Pure. */
#ifndef LAUNCHER_ASSERTION_VALUE_H
#define LAUNCHER_ASSERTION_VALUE_H

#include "launcher/cluster/cluster_status.h"

/* The word for a znode that does not exist. */
#define VALUE_ABSENT "absent"

/* The comments give the meaning of value.number. */
enum value_type {
    VALUE_NUMBER,
    VALUE_DURATION, /* microseconds */
    VALUE_WRITES,   /* 1 if they are available, else 0 */
    VALUE_LEADER,   /* its id; NO_SERVER: there is none */
    VALUE_STATE,    /* enum server_state */
    VALUE_ROLE,     /* enum role */
    VALUE_DATA      /* unused; the text is the data of a znode */
};

struct value {
    int64_t number;
    bool is_absent; /* VALUE_DATA: the text is VALUE_ABSENT */
    /* VALUE_STATE: how the process has ended, if the text has this detail. */
    long exit;       /* -1: any */
    char signal[16]; /* "": any */
};

/* Parses a value. Returns NULL, or an error message that the caller frees. */
char *value_parse(struct value *v, enum value_type type, const char *text);
/* Returns the word for a value.number below VALUE_WORDS_MOST. Returns NULL if a status never has this value, or if the
 * type is no enum. */
enum { VALUE_WORDS_MOST = SERVER_STATES };
const char *value_word(enum value_type type, int number);
/* Returns a valid text for an error message. */
const char *value_example(enum value_type type);
/* Returns true if the server has this state, with the details that the value names. */
bool value_is_state_of(const struct value *v, const struct server_status *server);

/* Returns "available" or "unavailable". */
const char *writes_name(bool are_available);

#endif
