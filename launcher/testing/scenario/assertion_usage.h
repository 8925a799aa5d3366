/* The conditions `watches`, `ephemerals`, `requests` and `sessions`, for assertion.c: their filters, and what they
 * count. */
#ifndef LAUNCHER_ASSERTION_USAGE_H
#define LAUNCHER_ASSERTION_USAGE_H

#include "launcher/cluster/members/sessions.h"
#include "launcher/supervisor/cluster_handle.h"

/* Set `counts` and `accepted`, and initialise the other members with zeros, which selects everything. The texts are
 * borrowed. */
struct usage_filter {
    enum usage_kind counts; /* USAGE_WATCH, USAGE_EPHEMERAL, USAGE_REQUESTS or USAGE_CONNECTION */
    unsigned accepted;      /* a set of FILTER_BIT() */
    int64_t server;         /* USAGE_CONNECTION: its id */
    const char *path;       /* this znode and its descendants */
    struct client_word client;
    uint32_t types;   /* a bit for each index of filter_type_at() */
    const char *mark; /* only the time after this mark */
    const char *lock;
};

/* Returns true if the word has the form of a filter: a path, or NAME:VALUE. */
bool is_usage_filter(const char *word);
/* Adds such a word to the filter of the condition `what`. Returns NULL, or an error message that the caller frees. */
char *usage_filter_take(struct usage_filter *f, const char *what, const char *word);

/* The result of counting. The true number is from `least` to `most`. */
struct usage_count {
    int64_t least, most; /* most is INT64_MAX if it has no known limit */
    char *doubt;         /* why the two differ, or NULL */
    bool is_transient;   /* each reason for that can end in a moment */
    const char *hint;    /* why a correct client may have the counted items, or NULL */
    const char *warning; /* why the number may prove less than the test intends, or NULL */
    char *examples;      /* the most frequent of the counted items: "get /a: 10, list /b: 2"; or NULL */
};

/* Counts what the filter selects. Returns an exit code. If it is not EXIT_DONE, *why is the reason. In each case, the
 * caller calls usage_count_free(). */
int usage_count(struct usage_count *count, const struct usage_filter *f, struct cluster_handle *ensemble,
                const struct cluster_status *status, char **why);
void usage_count_free(struct usage_count *count);

#endif
