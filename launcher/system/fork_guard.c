/* A lock that the threads share, and that a fork takes alone. */
#include "launcher/system/fork_guard.h"

#include <pthread.h>

static pthread_rwlock_t guard = PTHREAD_RWLOCK_INITIALIZER;

void fork_guard_enter(void)
{
    pthread_rwlock_rdlock(&guard);
}

void fork_guard_leave(void)
{
    pthread_rwlock_unlock(&guard);
}

void fork_guard_close(void)
{
    pthread_rwlock_wrlock(&guard);
}

void fork_guard_open(void)
{
    pthread_rwlock_unlock(&guard);
}
