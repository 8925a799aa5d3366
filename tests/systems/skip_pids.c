/* Uses up the first process ids of a new system, because each thread takes one. tests/systems/run compiles it. */
#include <pthread.h>
#include <stddef.h>

static void *do_nothing(void *arg)
{
    return arg;
}

int main(void)
{
    enum { SKIPPED = 1000 };
    for (int i = 0; i < SKIPPED; i++) {
        pthread_t thread;
        if (pthread_create(&thread, NULL, do_nothing, NULL) != 0 || pthread_join(thread, NULL) != 0) return 1;
    }
    return 0;
}
