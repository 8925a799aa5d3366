/* A library for LD_PRELOAD that blocks each fsync while the file $STALLED_DISK exists. It never flushes the real disk,
 * so that a busy machine adds no fault of its own. */
#include <stdlib.h>
#include <time.h>
#include <unistd.h>

int fsync(int fd)
{
    (void)fd;
    const struct timespec interval = {.tv_nsec = 20000000};
    const char *marker = getenv("STALLED_DISK");
    while (marker && access(marker, F_OK) == 0) nanosleep(&interval, NULL);
    return 0;
}

int fdatasync(int fd)
{
    return fsync(fd);
}
