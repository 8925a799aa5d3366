/* The log of a service: a file with a limited size, and the end of its text for messages. */
#ifndef LAUNCHER_SERVICE_LOG_H
#define LAUNCHER_SERVICE_LOG_H

#include <stdbool.h>
#include <sys/types.h>

#include "base/bytes.h"

struct service_log {
    int fd;
    off_t size;
    off_t start;         /* the bytes before it belong to a file that the launcher has not made, and always stay */
    struct bytes recent; /* the end of the output since service_log_take_end() */
};

/* Opens or creates the log of a service in the cluster's folder `dir`, and keeps its content. Returns false with *why,
 * which the caller frees. */
bool service_log_open(struct service_log *log, const char *dir, const char *service, char **why);
/* Deletes the output of earlier services. */
void service_log_clear(struct service_log *log);
/* Appends output, and keeps at least the last 10 MB. It drops the output if the disk is full, so that the service
 * continues. */
void service_log_add(struct service_log *log, struct slice output);
/* Appends the output that waits in a non-blocking pipe, in chunks of 64 KB. Linux lets a process enlarge a pipe to
 * 1 MB, so CHUNKS_IN_PIPE_MOST empties it. */
enum { CHUNKS_IN_PIPE_MOST = 16 };
void service_log_copy(struct service_log *log, int fd, int chunks_most);

/* Return the excerpt of the output (service_excerpt.h), which the caller frees. The first function covers only output
 * that is newer than its previous call. */
char *service_log_take_end(struct service_log *log);
char *service_log_read_end(const char *path);

#endif
