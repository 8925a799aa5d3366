/* The order in which a java.util.HashSet returns strings. Apache ZooKeeper stores children, ephemeral znodes and
 * watched paths in such sets. Source: java.util.HashMap and String.hashCode() (JDK 25).
 *
 * A set has a table of 2^bits buckets, which grows with the set and never shrinks. It returns its strings bucket by
 * bucket, and those of one bucket in the order of their insertion. So the owner of a set stores only `bits`, and sorts
 * the strings when it lists them. Java treats a bucket with more than 8 strings specially, which is not reproduced. */
#ifndef TREE_JAVA_SET_H
#define TREE_JAVA_SET_H

#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "base/slice.h"

/* The initial values of `bits`. */
enum {
    JAVA_BITS_CLONE = 0,    /* clone() sizes its table for the present strings */
    JAVA_BITS_CHILDREN = 3, /* DataNode.java */
    JAVA_BITS_DEFAULT = 4,
};

/* Returns `bits` after the set has grown to this number of strings. A table is at most three quarters full. */
static inline uint8_t java_bits_grown(uint8_t bits, size_t count)
{
    while (4 * (uint64_t)count > UINT64_C(3) << bits) bits++;
    return bits;
}

/* A string of a set. It borrows its text. */
struct java_key {
    const uint8_t *p;
    int32_t len;
    uint32_t hash; /* its lowest bits are the bucket */
};

struct java_key java_key_of(struct slice text);

static inline struct slice java_key_text(const struct java_key *key)
{
    return (struct slice){key->p, key->len};
}

/* Sorts keys from the order of their insertion into the order of a set with 2^bits buckets. A second call gives the
 * order of a copy of that set. The time is linear in n, whatever the size of the table. */
void java_keys_sort(struct java_key *keys, size_t n, uint8_t bits);
/* Appends the keys as vector<ustring>. */
void java_keys_put(const struct java_key *keys, size_t n, struct bytes *b);

/* Paths that are collected and then sorted. Zero-initialised is valid and empty. */
struct path_list {
    struct bytes text; /* the caller appends each path as a ustring, and increments n */
    size_t n;
    struct java_key *keys; /* NULL before path_list_index() */
};

/* Creates the keys. No path may be added afterwards. serials: a number for each path that gives the order of insertion,
 * or NULL if the paths were collected in that order. */
void path_list_index(struct path_list *l, const uint32_t *serials);
/* Frees the memory. The list is then empty. */
void path_list_free(struct path_list *l);

#endif
