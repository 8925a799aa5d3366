/* The persistent znodes at the end of a run and of each marked test, in a form in which runs can be compared: paths are
 * patterns (see path_pattern_put()), because ids and sequence numbers differ. Pure. */
#ifndef LAUNCHER_CONTENTS_H
#define LAUNCHER_CONTENTS_H

#include "base/bytes.h"
#include "tree/tree.h"

/* A znode. */
struct content {
    size_t test; /* it existed at the end of this test, from 1; 0: at the end of the run */
    char *path, *pattern;
    struct bytes data;
    uint64_t acl; /* a hash of its ACL */
    bool is_null;
    bool is_time; /* the data are the Unix time of their write, in seconds or milliseconds */
};

struct contents {
    struct content *list; /* sorted by test, pattern, data and ACL */
    size_t n;
};

/* Adds the znodes of a tree. Call contents_rename() after the last tree. */
void contents_add(struct contents *c, const struct tree *t, size_t test);
/* Returns the znodes of one test, which are borrowed. */
struct contents contents_of_test(const struct contents *c, size_t test);
/* Makes the patterns with these aliases, and sorts the znodes. */
void contents_rename(struct contents *c, struct slice aliases);
void contents_free(struct contents *c);

/* The data of a run, and those of the runs without a fault. */
struct comparison {
    const struct contents *run, *usual;
    size_t n_usual;
    /* Returns true if the znodes with this pattern may differ. NULL: none may. */
    bool (*skips)(void *arg, const char *pattern);
    void *arg;
    size_t test; /* the part that is compared */
};

/* The znodes with one pattern differ. The pointers are borrowed from the contents. */
struct difference {
    enum { DIFFERS_IN_NUMBER, DIFFERS_AS_MISSING, DIFFERS_AS_EXTRA, DIFFERS_IN_DATA, DIFFERS_IN_ACL } kind;
    const char *pattern;
    size_t n_run, n_usual;             /* number of these znodes */
    const struct content *run, *usual; /* the first ones that differ; NULL if there is no such znode */
};

enum { DIFFERENCES_KEPT = 5 };

struct differences {
    struct difference first[DIFFERENCES_KEPT];
    size_t n;         /* of all differences */
    const char *time; /* the pattern of a znode that differs, but was left out because it contains a time; or NULL */
    /* The same for a renumbered znode (renumbering.h), and for an additional empty parent; set by the caller. */
    const char *renumbered, *parent;
};

/* Compares the data. Znodes that differ between the runs without a fault are left out. */
struct differences contents_compare(const struct comparison *c);
/* Returns true if the znodes with this pattern differ at the end of two runs. */
bool contents_differ(const struct contents *a, const struct contents *b, const char *pattern);
/* Returns true if there is exactly one znode with this pattern, and it has no data. */
bool contents_have_empty(const struct contents *c, size_t test, const char *pattern);
/* Returns true if the znodes with this pattern are the same in all runs without a fault. */
bool contents_are_steady(const struct comparison *c, const char *pattern);
/* Looks at the znodes that a second start of the command changes. Returns true if some are as after one start, and all
 * others as after two. Values in between show work that may be interrupted anywhere. */
bool contents_mix(const struct comparison *c, const struct contents *twice);

#endif
