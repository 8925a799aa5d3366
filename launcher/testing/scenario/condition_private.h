/* A parsed condition. condition_parse.c creates it, and assertion.c checks it. */
#ifndef LAUNCHER_CONDITION_PRIVATE_H
#define LAUNCHER_CONDITION_PRIVATE_H

#include "launcher/testing/scenario/assertion.h"
#include "launcher/testing/scenario/assertion_usage.h"

struct condition {
    enum condition_id id;
    const struct condition_row *kind;
    struct condition_options options;
    const char *what, *of; /* borrowed; of: a path or a server, if the kind needs one; else NULL */
    enum relation relation;
    const char *text; /* of the value; borrowed; NULL if it was not given */
    struct value value;
    struct bytes data; /* VALUE_DATA: the expected bytes */
    int64_t until_us;  /* deadline of condition_check() */
    struct znode_reader znode;
    struct usage_filter filter;
    char **filters; /* borrowed: the words of the filter */
    int n_filters;
    bool is_always;
    const char *last_filter; /* borrowed: since:NAME after the value, or NULL */
};

/* Returns the message for a condition without its server, which the caller frees. The example in it keeps the user's
 * relation and value if they are valid. */
char *condition_needs_server(const struct condition_row *kind, enum relation relation, const char *text);

#endif
