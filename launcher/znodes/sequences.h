/* Keeps imported queues and locks working: the next sequence number below a parent must exceed the number of each
 * imported sequential child. That number is the parent's counter of created children. A client cannot set the counter,
 * but raises it by creating and deleting a child. */
#ifndef LAUNCHER_SEQUENCES_H
#define LAUNCHER_SEQUENCES_H

#include "launcher/znodes/import.h"

/* The most numbers that one import skips as a client. Each takes two operations. */
enum { SEQUENCES_MISSING_MOST = 1000 * 1000 };

/* A parent of sequential children. */
struct sequence {
    const char *path;               /* borrowed */
    const struct file_znode *znode; /* NULL for the root, if the file does not contain it */
    size_t first, end;              /* the range of its descendants in the file */
    int32_t next;                   /* the least counter that is right */

    /* Set by sequences_plan() */
    bool exists;    /* the ensemble has the parent, and the import keeps it */
    bool is_closed; /* the parent is new, and its ACL forbids the client to delete a child */
    size_t missing; /* the numbers that the creation of the imported children does not use up */
    char *filler;   /* the path of the child that is created and deleted */
};

/* Zero-initialised is valid and empty. The parents have the order of the file. */
struct sequences {
    struct sequence *list;
    size_t n;
};

/* What the ensemble has at the path of a znode of the file. */
struct present_znode {
    bool exists;
    int32_t counter; /* 0 if it is unknown */
};

/* Returns the counter of a znode that has these fields in its Stat. */
int32_t sequence_of_stat(int32_t cversion, int32_t children);
/* Returns true if the name ends with ten digits that are below the counter of its parent. */
bool sequence_is_in_name(struct slice name, int32_t counter);

/* Finds the parents whose counters a client must raise. present has an entry for each znode of the file; NULL means
 * that the import creates all znodes except the root. Returns an exit code, with *why if too many numbers are missing.
 * Call sequences_free() in both cases. */
int sequences_plan(struct sequences *s, struct zk *zk, const struct znode_file *f, const struct import *im,
                   const struct import_rules *rules, const struct present_znode *present, char **why);
/* Returns the operation that creates the filler. Each must be followed by the other one, in the same multi. */
struct zk_op sequence_create_op(const struct sequence *q);
struct zk_op sequence_delete_op(const struct sequence *q);
/* Returns the message for a failed operation on a filler, which the caller frees. Returns NULL for another path. */
char *sequences_failure(const struct sequences *s, const char *path, int32_t err);
void sequences_free(struct sequences *s);

/* Raises the counters in a tree that contains the imported znodes, and is about to be written as a snapshot. */
void sequences_raise_in(struct tree *t, const struct znode_file *f, const struct import *im);

#endif
