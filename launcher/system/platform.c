/* Fallbacks for systems without a platform file. */
#include "launcher/system/platform.h"

#include <errno.h>
#include <limits.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "os/process/platform.h"

#ifdef __APPLE__
#include <mach-o/dyld.h>
#elif __has_include(<sys/auxv.h>)
#include <sys/auxv.h>
#endif

const char *platform_clients_problem(void)
{
#ifdef __linux__
    if (access("/proc/self/fd", R_OK) == 0) return NULL;
#endif
    return "only Linux with /proc reports the process of a client";
}

bool platform_descends_from(pid_t pid, pid_t ancestor)
{
    enum { DEPTH_MOST = 64 };
    for (int depth = 0; pid > 1 && depth < DEPTH_MOST; depth++)
        if ((pid = platform_parent_of(pid)) == ancestor) return ancestor != 0;
    return false;
}

#ifndef __linux__

pid_t platform_peer_process(int fd)
{
    (void)fd;
    return 0;
}

void platform_die_with_parent(pid_t parent)
{
    if (getppid() != parent) _exit(1);
}

/* The watcher is a child of the watched process, so getppid() proves that the pid has not been reused. */
void platform_watch_parent(pid_t parent)
{
    enum { INTERVAL_MS = 100 };
    const pid_t watched = getpid();
    if (fork() != 0) return;

    platform_close_from(0);
    while (getppid() == watched && platform_process_exists(parent, NULL)) poll(NULL, 0, INTERVAL_MS);
    if (getppid() == watched) kill(watched, SIGKILL);
    _exit(0);
}

bool platform_adopt_orphans(void)
{
    return false;
}

bool platform_process_exists(pid_t pid, const char *name)
{
    (void)name;
    return kill(pid, 0) == 0 || errno != ESRCH;
}

bool platform_process_is_killed(pid_t pid)
{
    (void)pid;
    return false;
}

pid_t platform_parent_of(pid_t pid)
{
    (void)pid;
    return 0;
}

size_t platform_descendants(pid_t root, pid_t **pids)
{
    (void)root;
    *pids = NULL;
    return 0;
}

long platform_processors(void)
{
    long n = sysconf(_SC_NPROCESSORS_ONLN);
    return n > 0 ? n : 0;
}

bool platform_load(int64_t *busy_us, int64_t *memory)
{
    *busy_us = *memory = 0;
    return false;
}

char *platform_own_path(void)
{
#ifdef __APPLE__
    char path[PATH_MAX];
    uint32_t size = sizeof path;
    return _NSGetExecutablePath(path, &size) == 0 ? realpath(path, NULL) : NULL;
#elif defined(AT_EXECFN)
    return realpath((const char *)getauxval(AT_EXECFN), NULL); /* configure --disable-linux */
#else
    return NULL;
#endif
}

char *platform_own_program(void)
{
    return platform_own_path();
}

void platform_name_clients(struct tcp_client *all, size_t n)
{
    for (size_t i = 0; i < n; i++) all[i].pid = 0;
}

void platform_name_clients_of(pid_t member, struct tcp_client *all, size_t n)
{
    (void)member;
    platform_name_clients(all, n);
}

size_t platform_listening_ports(const pid_t *pids, size_t n, uint16_t *ports, size_t most)
{
    (void)pids;
    (void)n;
    (void)ports;
    (void)most;
    return 0;
}

pid_t platform_listener(uint16_t port, char *name, size_t size)
{
    (void)port;
    (void)name;
    (void)size;
    return 0;
}

char *platform_last_argument_path(pid_t pid)
{
    (void)pid;
    return NULL;
}

int platform_folder_watch(const char *dir)
{
    (void)dir;
    return -1;
}

void platform_folder_wait(int watch, int timeout_ms)
{
    (void)watch;
    poll(NULL, 0, timeout_ms < 0 || timeout_ms > 100 ? 100 : timeout_ms);
}
#endif
