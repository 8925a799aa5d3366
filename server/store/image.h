/* Replaces the data of stopped servers with a complete state, which is written once and installed in any number of
 * servers. */
#ifndef STORE_IMAGE_H
#define STORE_IMAGE_H

#include "store/store.h"

/* Writes the snapshot at zxid into the folder dir; it is complete and durable on return. `more` appends whole elements
 * (wire/snap_stream.h) and returns false with the last ones. It is called on another thread, while the calling thread
 * writes. Returns 0, or -1 with a line in *why. */
typedef bool image_more_fn(void *arg, struct bytes *b);
int image_write(const char *dir, int64_t zxid, image_more_fn *more, void *arg, char **why);

/* Verifies the snapshot that image_write() has written. Returns 0, or -1 with a line in *why. No other thread may use a
 * store meanwhile. */
int image_verify(const char *dir, int64_t zxid, char **why);

struct image {
    const char *dir;     /* the folder given to image_write(); NULL: a state without user znodes */
    int64_t zxid;        /* zxid of the snapshot */
    struct slice record; /* the transaction with which the log begins */
    int64_t record_zxid;
    int64_t epoch;    /* the accepted and the current epoch */
    bool relaxed;     /* for servers that do not sync; image_force() must not be used for it */
    struct bytes log; /* the bytes of log.db for all servers, from image_log(); the caller frees them */
};

/* Creates image->log. Returns 0, or -1 with a line in *why. */
int image_log(struct image *image, char **why);
/* Writes the new log beside a server's log, and creates missing folders. The server may be running. *file is an open
 * descriptor for image_force(). Returns 0, or -1 with a line in *why. */
int image_draft(const struct image *image, const char *data_dir, const char *log_dir, int *file, char **why);
/* Deletes the draft of image_draft(). */
void image_drop_draft(const char *log_dir);
/* Deletes a server's log and snapshots and installs the image with its draft. Files of other programs stay in the
 * folders. Fails while a server has the folders open. Returns 0, or -1 with a line in *why: the folders may then have
 * files of both states, and both calls must be repeated. The caller syncs each folder and its version-2. */
int image_place(const struct image *image, const char *data_dir, const char *log_dir, char **why);

/* A file or folder to sync. */
struct image_part {
    const char *path;
    int file; /* open descriptor; -1: path is a folder */
};
/* Syncs all parts together, so that the file system writes its journal once instead of once for each. Closes the files.
 * Returns 0, or -1 with a line in *why. */
int image_force(const struct image_part *parts, size_t n, char **why);

#endif
