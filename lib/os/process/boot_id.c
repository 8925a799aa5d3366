/* Reads the UUID that the kernel chooses at each boot. */
#include "os/process/boot_id.h"

#include <fcntl.h>
#include <unistd.h>
#ifdef __APPLE__
#include <sys/sysctl.h>
#endif

/* Returns the length of the text, or -1. */
static ssize_t read_uuid(char *text, size_t size)
{
#ifdef __APPLE__
    return sysctlbyname("kern.bootsessionuuid", text, &size, NULL, 0) == 0 ? (ssize_t)size : -1;
#else
    int fd = open("/proc/sys/kernel/random/boot_id", O_RDONLY | O_CLOEXEC);
    if (fd < 0) return -1;
    ssize_t len = read(fd, text, size);
    close(fd);
    return len;
#endif
}

uint64_t boot_id(void)
{
    char text[64];
    ssize_t len = read_uuid(text, sizeof text);

    uint64_t id = 0;
    for (ssize_t i = 0; i < len; i++) id = id * 131 + (uint8_t)text[i];
    return id;
}
