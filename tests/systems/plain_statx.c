/* A library for LD_PRELOAD that removes AT_NO_AUTOMOUNT from statx(), because older releases of gVisor reject that
 * flag. tests/systems/run compiles it. */
#include <sys/syscall.h>
#include <unistd.h>

int statx(int folder, const char *path, int flags, unsigned mask, void *result);

int statx(int folder, const char *path, int flags, unsigned mask, void *result)
{
    enum { NO_AUTOMOUNT = 0x800 };
    return (int)syscall(SYS_statx, folder, path, flags & ~NO_AUTOMOUNT, mask, result);
}
