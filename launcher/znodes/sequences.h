/* Keeps imported queues, locks and ids working. The next sequence number below a parent is the parent's counter of
 * created children, so an import gives each parent the counter that the file states.
 *
 * A zkserver leader sets the counter with the creation of a child (wire/counter_mark.h). If the import creates no child
 * of a parent, a passing child carries the mark. An Apache leader ignores the marks. The import then raises the counter
 * only above the imported children, with a passing child for each missing number. */
#ifndef LAUNCHER_SEQUENCES_H
#define LAUNCHER_SEQUENCES_H

#include "launcher/znodes/import.h"

/* The most numbers that one import skips without marks. Each takes two operations. */
enum { SEQUENCES_MISSING_MOST = 1000 * 1000 };

/* What the ensemble has at the path of a znode of the file. */
struct present_znode {
    bool exists;
    bool is_unreadable;        /* an ACL hides its Stat */
    int32_t counter, children; /* 0 if they are unknown */
};

/* A parent whose counter the file states or implies. */
struct sequence {
    const char *path;               /* borrowed */
    const struct file_znode *znode; /* NULL for the root, if the file does not contain it */
    int32_t counter;                /* the counter in the file */
    int32_t next;                   /* one above the highest imported sequential child; 0 if there is none */
    bool is_guessed;                /* `counter` follows from the names of the children */

    /* Set by sequences_plan() */
    struct present_znode present;
    size_t created;   /* the number of its children that the import creates */
    int64_t expected; /* the counter after the import, unless the passing children fail */
    size_t passing;   /* the number of passing children */
    int32_t mark;     /* their mark, or COUNTER_UNMARKED */
    char *child;      /* their path; NULL if there are none */
    bool is_optional; /* the import continues if the servers reject a passing child */
    bool is_closed;   /* the parent is new, and needs the open ACL until its passing children are deleted */

    bool is_rejected; /* set by the writer: an optional passing child has failed */
};

/* Zero-initialised is valid and empty. */
struct sequences {
    struct sequence *list;
    size_t n;
    struct sequence_child *children; /* for each znode of the file; NULL if it has no counters */
};

/* Returns the counter of a znode that has these fields in its Stat. */
int32_t sequence_of_stat(int32_t cversion, int32_t children);
/* Returns true if the name ends with ten digits that are below the counter of its parent. */
bool sequence_is_in_name(struct slice name, int32_t counter);
/* Returns what a reply to `exists` reports. */
struct present_znode present_znode_of(const struct zk_reply *reply);

/* Plans the marks and the passing children. present has an entry for each znode of the file; NULL means that the import
 * creates all znodes except the root. Returns an exit code, with *why if too many numbers are missing without marks.
 * Call sequences_free() in both cases. */
int sequences_plan(struct sequences *s, struct zk *zk, const struct znode_file *f, const struct import *im,
                   const struct import_rules *rules, const struct present_znode *present, char **why);
/* Returns the mark for the creation of the znode with this index in the file. The creations must have the order of the
 * file. */
int32_t sequences_mark(const struct sequences *s, size_t index);
/* Return the two operations for a passing child. They must be neighbours in one multi. */
struct zk_op sequence_create_op(const struct sequence *q);
struct zk_op sequence_delete_op(const struct sequence *q);
/* Returns the message for a failed operation on a passing child, which the caller frees. Returns NULL for another path.
 */
char *sequences_failure(const struct sequences *s, const char *path, int32_t err);
/* Reads the counters after the import, and stores in im->lower which of them are lower than in the file. */
void sequences_verify(const struct sequences *s, struct zk *zk, struct import *im);
/* Appends to the message of a failed import the parents whose counters have not passed an imported child, and the
 * repair. A parent that cannot be checked is named as uncertain. zk is NULL if the servers have stopped replying. */
void sequences_put_low(struct bytes *b, const struct sequences *s, struct zk *zk, const struct znode_file *f);
void sequences_free(struct sequences *s);

/* Raises the counters in a tree that contains the imported znodes, and is about to be written as a snapshot. Sets
 * im->lower. */
void sequences_raise_in(struct tree *t, const struct znode_file *f, struct import *im);

#endif
