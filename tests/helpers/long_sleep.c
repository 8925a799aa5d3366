/* A library for LD_PRELOAD that imitates a Linux machine that has slept. While the file $HAS_SLEPT exists, each clock
 * that continues during a sleep is 14 hours ahead. */
#define _GNU_SOURCE
#include <stdbool.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

enum { SLEEP_S = 14 * 3600 };

int clock_gettime(clockid_t clock, struct timespec *t)
{
    if (syscall(SYS_clock_gettime, clock, t) != 0) return -1;

    const char *name = getenv("HAS_SLEPT");
    bool continues = clock == CLOCK_REALTIME || clock == CLOCK_BOOTTIME;
    if (continues && name && access(name, F_OK) == 0) t->tv_sec += SLEEP_S;
    return 0;
}
