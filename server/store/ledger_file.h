/* The file of a ledger (control/ledger.h). Several processes can append to it at the same time. */
#ifndef STORE_LEDGER_FILE_H
#define STORE_LEDGER_FILE_H

#include "control/ledger.h"

struct ledger_file {
    struct ledger *ledger; /* NULL if the file is not open */
    int fd;
};

/* Maps an existing file. Returns 0, or -1 with errno, which is EINVAL if the file is no ledger of this format. */
int ledger_file_open(struct ledger_file *f, const char *path);
/* Replaces the file by an empty ledger, and maps it. Returns 0, or -1 with errno. */
int ledger_file_create(struct ledger_file *f, const char *path);
/* Has no effect if the file is not open. */
void ledger_file_close(struct ledger_file *f);

/* Appends an entry, and returns its number. Returns 0 if the disk is full, and counts that in the ledger. */
int64_t ledger_file_append(struct ledger_file *f, const struct ledger_entry *e);

/* Appends an entry that belongs to no term to the ledger in a cluster's folder. Has no effect if there is none. */
void ledger_file_note(const char *cluster_dir, enum ledger_kind kind);

#endif
