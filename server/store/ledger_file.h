/* The file of a ledger (control/ledger.h). Several processes can append to it at the same time. */
#ifndef STORE_LEDGER_FILE_H
#define STORE_LEDGER_FILE_H

#include "control/ledger.h"
#include "os/files/mapped.h"

/* No state of the file ends a process. An open struct must not move. */
struct ledger_file {
    struct ledger *ledger; /* NULL if it is not open */
    bool is_shared;        /* the ledger is the mapped file, and not a copy in the memory of this process */
    bool is_marked;        /* this process has set `missed` in the file */
    struct mapped_guard map;
};

/* Maps an existing file. Returns 0, or -1 with errno, which is EINVAL if the file is no ledger of a known format. */
int ledger_file_open(struct ledger_file *f, const char *path);

/* Returns false if a shared ledger is damaged, or if a process could not append an entry. */
bool ledger_file_is_intact(const struct ledger_file *f);
/* Returns a copy in memory, which the caller frees. The copy is empty if the file is damaged or not open. */
struct ledger *ledger_file_copy(const struct ledger_file *f);
/* Replaces a shared ledger by such a copy. */
void ledger_file_unshare(struct ledger_file *f);
/* Replaces the file by the ledger in memory, and maps it. No other process may use the file. Returns 0, or -1 with
 * errno. After a failure, the ledger stays in memory. */
int ledger_file_share(struct ledger_file *f, const char *path);

/* Makes the file durable. Returns false on failure, or if the ledger is only in memory. */
bool ledger_file_sync(const struct ledger_file *f);

/* Has no effect if the file is not open. */
void ledger_file_close(struct ledger_file *f);

/* Appends an entry, and returns its number. Returns 0 if the file cannot be written, and sets `missed`. */
int64_t ledger_file_append(struct ledger_file *f, const struct ledger_entry *e);

/* Appends an entry that belongs to no term to the ledger in a cluster's folder. Has no effect if there is none.
 * LEDGER_DATA_RESET deletes a file that is not intact. */
void ledger_file_note(const char *cluster_dir, enum ledger_kind kind);

#endif
