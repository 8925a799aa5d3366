/* Functions of the system that POSIX does not define. */
#include "os/process/platform.h"

#include <fcntl.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif

#include "base/xalloc.h"
#include "os/files/folder.h"
#include "os/process/proc_folder.h"

#ifdef __linux__
int platform_reopen_pipe(int fd)
{
    static const char unnamed[] = "pipe:";
    char path[32], target[sizeof unnamed] = "";
    snprintf(path, sizeof path, "/proc/self/fd/%d", fd);
    if (readlink(path, target, sizeof target - 1) < 0 || strcmp(target, unnamed) != 0) return -1;
    return open(path, (fd == STDIN_FILENO ? O_RDONLY : O_WRONLY) | O_NONBLOCK | O_CLOEXEC);
}

/* Recent versions report the number as the size of the folder. */
static int64_t folder_size(void)
{
    struct stat st;
    return stat("/proc/self/fd", &st) == 0 ? st.st_size : 0;
}
#else
int platform_reopen_pipe(int fd)
{
    (void)fd;
    return -1;
}

static int64_t folder_size(void)
{
    return 0;
}
#endif

int64_t platform_files_open(void)
{
    if (folder_size() > 0) return folder_size();

    struct folder_list fds = folder_list("/dev/fd");
    int64_t n = (int64_t)fds.n - 1; /* the listing has needed a descriptor itself */
    folder_list_free(&fds);
    return n;
}

size_t platform_socket_inodes(pid_t pid, unsigned long **inodes)
{
    char path[64];
    snprintf(path, sizeof path, PROC_FOLDER "/%ld/fd", (long)pid);
    struct folder_list fds = folder_list(path);

    size_t n = 0;
    *inodes = xcalloc(fds.n + 1, sizeof **inodes);
    for (size_t i = 0; i < fds.n; i++) {
        char target[64] = "";
        snprintf(path, sizeof path, PROC_FOLDER "/%ld/fd/%s", (long)pid, fds.names[i]);
        if (readlink(path, target, sizeof target - 1) > 0) n += sscanf(target, "socket:[%lu]", &(*inodes)[n]) == 1;
    }
    folder_list_free(&fds);
    return n;
}

void platform_close_from(int fd)
{
#ifdef SYS_close_range
    if (syscall(SYS_close_range, fd, ~0U, 0) == 0) return; /* Linux 5.9 */
#endif
    enum { MOST = 65536 };
    struct folder_list fds = folder_list("/dev/fd"); /* /proc/self/fd on Linux */
    for (size_t i = 0; i < fds.n; i++)
        if (atoi(fds.names[i]) >= fd) close(atoi(fds.names[i]));

    /* Without the list, each number has to be tried. */
    if (fds.error != 0) {
        long limit = sysconf(_SC_OPEN_MAX);
        for (int i = fd; i < (limit > 0 && limit < MOST ? limit : MOST); i++) close(i);
    }
    folder_list_free(&fds);
}
