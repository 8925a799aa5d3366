/* The copy of a stopped server's files that the launcher makes. store.h has the function that moves them. */
#ifndef STORE_QUARANTINE_H
#define STORE_QUARANTINE_H

#include <stdbool.h>

/* The name of a copy while it is incomplete. */
#define QUARANTINE_DRAFT "damaged.tmp"

struct store;

/* Returns the first name damaged-N that is free in both folders. The caller frees it. */
char *quarantine_next_name(const char *data_dir, const char *log_dir);

/* Copies the files of either engine, byte for byte and durably, to a subfolder with this name in both folders. An
 * incomplete copy never has that name. Does not use SQLite. Returns 0, or -1 with a line in *why. */
int quarantine_copy_stopped(const char *data_dir, const char *log_dir, const char *name, char **why);
/* Deletes the files that an interrupted copy has left. */
void quarantine_drop_drafts(const char *data_dir, const char *log_dir);

/* Sets whether the data already have a copy, so that DISK_KEEP makes none. */
void quarantine_set_copied(struct store *s, bool is_copied);

#endif
