/* The rule for the last copy: before a command starts or removes a stopped server that has lost writes, its files are
 * copied to damaged-N. A child process makes the copy, so that the event loop continues. */
#ifndef LAUNCHER_LAST_COPY_H
#define LAUNCHER_LAST_COPY_H

#include "launcher/supervisor/process/children.h"

enum last_copy_state {
    LAST_COPY_SAFE,    /* the server has no lost writes, or a damaged-N has them */
    LAST_COPY_PENDING, /* the caller must ask again in each loop iteration */
    LAST_COPY_FAILED,  /* the files of the server must stay as they are */
};

/* Begins a copy if one is needed, and names the folder in a notice when it exists. The server must have no process.
 * After a failure, *why is a line that the caller frees. */
enum last_copy_state last_copy_secure(struct server *v, char **why);
/* Returns true if the last such call has found the server's lost writes in a damaged-N. */
bool last_copy_exists(const struct server *v);

/* Aborts the copy of this server's files, if one is in progress. */
void last_copy_cancel(struct server *v);
/* Takes the exit of any child process. */
void last_copy_reap(struct supervisor *s, pid_t pid, int status);
/* Discards a failure for which no command has asked. */
void last_copy_end_iteration(struct supervisor *s);
void last_copy_close(struct supervisor *s);

#endif
