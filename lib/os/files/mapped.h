/* Files that several processes map: the index of SQLite's write-ahead log, and store/applied.h. */
#ifndef FILES_MAPPED_H
#define FILES_MAPPED_H

#include <signal.h>
#include <stdbool.h>
#include <stddef.h>

/* Returns true if processes can share a writable map of the file fd. Folders that a virtual machine shares with its
 * host (vboxsf, 9p, virtiofs) and some FUSE file systems cannot do this, and SQLite's write-ahead log needs it. */
bool file_is_mappable(int fd);

/* A file system that copies on write, such as btrfs, needs free space for each write to a mapped page. If the disk is
 * full, the writing thread gets SIGBUS, which it must not block. A program chooses one of two reactions. Any other
 * SIGBUS has its usual effect. */

/* Makes the process write `message` to standard error and exit. The message is borrowed until then. */
void mapped_exit_when_full(const char *message, int exit_code);
/* Makes the process continue with a private copy of the page, which other processes do not see. */
void mapped_copy_when_full(void);
/* Returns how often the calling thread has continued with a private copy. */
int mapped_copies(void);

/* A map of a whole file that the process can do without. If an access fails for any reason, the process continues with
 * a private page, which has the content of the file or zeros. */
struct mapped_guard {
    void *begin;
    size_t size;
    int fd;
    volatile sig_atomic_t has_failed;
    struct mapped_guard *next;
};

/* The caller sets the first three fields. The struct must not move between these calls. One thread uses all guards. */
void mapped_guard_begin(struct mapped_guard *g);
void mapped_guard_end(struct mapped_guard *g);

#endif
