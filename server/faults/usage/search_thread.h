/* Searches for the owners of sockets on a thread. A read in /proc can block, and on an overloaded machine the search
 * would use up the processor time that the event loop needs for its heartbeats. */
#ifndef FAULTS_SEARCH_THREAD_H
#define FAULTS_SEARCH_THREAD_H

#include <stdatomic.h>

#include "net/loop.h"
#include "os/process/platform.h"
#include "os/process/socket_owner.h"

/* Zero-initialised, it has ended without an owner. */
struct search_job {
    struct list link;       /* first, so that a pointer to it converts to the struct */
    atomic_bool is_pending; /* while it is true, the other members belong to the thread */
    struct peer_socket socket;
    struct socket_query query; /* has the result */
};

struct search_thread;

/* The thread starts with its first job. It starts an iteration of the loop when jobs have ended. */
struct search_thread *search_thread_new(struct loop *loop);
/* Stops the thread, and abandons the pending jobs. t may be NULL. */
void search_thread_free(struct search_thread *t);

/* Begins the job for job->socket. If the system refuses a thread or a pipe, the job ends without an owner. */
void search_thread_add(struct search_thread *t, struct search_job *job);

#endif
