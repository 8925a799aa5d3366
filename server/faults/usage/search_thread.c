/* Passes jobs from the event loop to one search, and wakes the loop for their results. */
#include "faults/usage/search_thread.h"

#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/clock.h"

enum { STEP_US = 1000 }; /* after this time, the thread reports its results and takes new jobs */

struct search_thread {
    int wake_pipe[2];
    struct waiter *woken; /* NULL if there is no pipe */
    bool is_running;
    pthread_t thread;

    pthread_mutex_t lock; /* for the following members; it is never held during the search */
    pthread_cond_t changed;
    struct list added; /* struct search_job */
    bool must_stop;
};

/* --- on the thread --- */

/* Adds the new jobs to the search and to `active`. Waits while there is no job. Returns false if the thread must stop.
 */
static bool take_jobs(struct search_thread *t, struct socket_search *search, struct list *active)
{
    const struct list *last_old = active->prev;
    pthread_mutex_lock(&t->lock);
    while (list_empty(active) && list_empty(&t->added) && !t->must_stop) pthread_cond_wait(&t->changed, &t->lock);
    list_each_safe(l, &t->added) {
        list_remove(l);
        list_append(active, l);
    }
    bool must_stop = t->must_stop;
    pthread_mutex_unlock(&t->lock);
    if (must_stop) return false;

    for (struct list *l = last_old->next; l != active; l = l->next) {
        struct search_job *job = (struct search_job *)l;
        socket_search_add(search, &job->query, job->socket.inode, job->socket.user);
    }
    return true;
}

static void return_ended_jobs(struct search_thread *t, struct list *active)
{
    bool has_results = false;
    list_each_safe(l, active) {
        struct search_job *job = (struct search_job *)l;
        if (job->query.is_pending) continue;
        list_remove(l);
        atomic_store(&job->is_pending, false);
        has_results = true;
    }

    /* If the pipe is full, the loop wakes in any case. */
    while (has_results && write(t->wake_pipe[1], "", 1) < 0 && errno == EINTR) continue;
}

static void *run_search(void *thread)
{
    struct socket_search *search = socket_search_new();
    struct list active;
    list_init(&active);
    while (take_jobs(thread, search, &active)) {
        socket_search_run(search, clock_us() + STEP_US);
        return_ended_jobs(thread, &active);
    }
    socket_search_free(search);
    return NULL;
}

/* --- on the loop --- */

static void drain_pipe(void *thread)
{
    const struct search_thread *t = thread;
    char bytes[256];
    while (read(t->wake_pipe[0], bytes, sizeof bytes) == sizeof bytes) continue;
}

/* The loop's thread handles the signals. */
static void start_thread(struct search_thread *t)
{
    sigset_t all, before;
    sigfillset(&all);
    pthread_sigmask(SIG_SETMASK, &all, &before);
    t->is_running = pthread_create(&t->thread, NULL, run_search, t) == 0;
    pthread_sigmask(SIG_SETMASK, &before, NULL);
}

struct search_thread *search_thread_new(struct loop *loop)
{
    struct search_thread *t = xcalloc(1, sizeof *t);
    pthread_mutex_init(&t->lock, NULL);
    pthread_cond_init(&t->changed, NULL);
    list_init(&t->added);
    if (pipe(t->wake_pipe) != 0) return t;

    for (int i = 0; i < 2; i++) {
        fcntl(t->wake_pipe[i], F_SETFL, O_NONBLOCK);
        fcntl(t->wake_pipe[i], F_SETFD, FD_CLOEXEC);
    }
    t->woken = waiter_read(loop, t->wake_pipe[0], drain_pipe, t);
    waiter_on(t->woken);
    return t;
}

void search_thread_free(struct search_thread *t)
{
    if (!t) return;
    pthread_mutex_lock(&t->lock);
    t->must_stop = true;
    pthread_mutex_unlock(&t->lock);
    pthread_cond_signal(&t->changed);
    if (t->is_running) pthread_join(t->thread, NULL);

    if (t->woken) {
        waiter_free(t->woken);
        for (int i = 0; i < 2; i++) close(t->wake_pipe[i]);
    }
    pthread_cond_destroy(&t->changed);
    pthread_mutex_destroy(&t->lock);
    free(t);
}

void search_thread_add(struct search_thread *t, struct search_job *job)
{
    if (t->woken && !t->is_running) start_thread(t);
    if (!t->is_running) return;

    atomic_store(&job->is_pending, true);
    pthread_mutex_lock(&t->lock);
    list_append(&t->added, &job->link);
    pthread_mutex_unlock(&t->lock);
    pthread_cond_signal(&t->changed);
}
