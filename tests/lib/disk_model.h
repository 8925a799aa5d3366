/* Records all operations on the files of one folder, and computes the state of the folder after a power failure at any
 * of them.
 *
 * The rules are the worst case that POSIX allows: a write is durable only after a sync of the file, and a new,
 * renamed or deleted name only after a sync of the folder. Changes of names reach the disk in order, and writes in
 * any order, by sectors of 512 bytes.
 *
 * After a failed sync, the rules are those of Linux: the pages written since the last sync can still be read, later
 * syncs succeed, and the disk never gets these pages of the file. Folders differ: a file system that cannot write
 * its journal accepts no more changes until it is mounted again, and then shows the state on the disk. */
#ifndef UNIT_DISK_MODEL_H
#define UNIT_DISK_MODEL_H

#include "base/rnd.h"
#include "faults/disk/disk.h"

/* A disk operation, or a note between operations. */
struct journal_step {
    bool note, failed, forgone;
    int what;        /* enum fault_op, or the kind of the note */
    char *name, *to; /* names without the folder */
    uint8_t *data;
    size_t len;
    int64_t at; /* as in struct fault_step, or the value of the note */
};

struct journal {
    struct journal_step *steps;
    size_t n, cap;
};

/* An observer for struct fault_plan; arg is the journal. It may be called on any thread. */
void journal_observe(void *arg, const struct fault_step *step);
void journal_note(struct journal *j, int what, int64_t value);
/* Returns the current number of operations, while other threads may add more. */
size_t journal_length(const struct journal *j);
void journal_free(struct journal *j);

struct disk_model;
struct disk_model *disk_model_new(void);
/* Creates a model with the current content of the folder, which counts as synced. */
struct disk_model *disk_model_of(const char *folder);
void disk_model_free(struct disk_model *m);
void disk_model_apply(struct disk_model *m, const struct journal_step *step);

/* The unsynced changes that the power failure loses. */
enum loss {
    LOSS_ALL,  /* all */
    LOSS_DATA, /* the content of files, but not the changes of names */
    LOSS_TORN, /* only the end of the last write */
    LOSS_SOME, /* some of the last changes of names, and random sectors */
    LOSSES,
    LOSS_NONE = LOSSES /* no power failure: the state after a killed process */
};
/* Replaces the files in the folder with those that the disk would have. */
void disk_model_lose_power(const struct disk_model *m, enum loss loss, struct rnd *rnd, const char *folder);

#endif
