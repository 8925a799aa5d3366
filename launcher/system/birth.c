/* Reads birth and modification times on Linux and macOS. */
#include "launcher/system/birth.h"

#include <fcntl.h>
#include <stdbool.h>
#include <sys/stat.h>
#include <unistd.h>
#if __has_include(<sys/syscall.h>)
#include <sys/syscall.h>
#endif

enum { NS_PER_S = 1000 * 1000 * 1000 };

int64_t modified_ns(const char *path)
{
    struct stat st;
    if (lstat(path, &st) != 0 || st.st_mtime <= 0 || st.st_mtime >= INT64_MAX / NS_PER_S) return 0;
#ifdef __APPLE__
    return (int64_t)st.st_mtime * NS_PER_S + st.st_mtimespec.tv_nsec;
#else
    return (int64_t)st.st_mtime * NS_PER_S + st.st_mtim.tv_nsec;
#endif
}

#if defined(__APPLE__)

int64_t birth_ns(const char *path)
{
    struct stat st;
    if (lstat(path, &st) != 0 || st.st_birthtimespec.tv_sec <= 0) return 0;
    return (int64_t)st.st_birthtimespec.tv_sec * NS_PER_S + st.st_birthtimespec.tv_nsec;
}

#elif defined(SYS_statx)

/* The kernel's struct statx. musl before 1.2.5 does not declare it. */
struct kernel_statx {
    uint32_t mask;
    uint8_t before[76];
    int64_t birth_s;
    uint32_t birth_ns;
    uint8_t after[164];
};
_Static_assert(sizeof(struct kernel_statx) == 256, "the kernel fills the whole struct");

int64_t birth_ns(const char *path)
{
    enum { HAS_BIRTH = 0x800 };
    struct kernel_statx st = {0};
    if (syscall(SYS_statx, AT_FDCWD, path, AT_SYMLINK_NOFOLLOW, HAS_BIRTH, &st) != 0) return 0;

    bool is_valid = (st.mask & HAS_BIRTH) && st.birth_s > 0 && st.birth_s < INT64_MAX / NS_PER_S;
    return is_valid ? st.birth_s * NS_PER_S + st.birth_ns : 0;
}

#else

int64_t birth_ns(const char *path)
{
    (void)path;
    return 0;
}

#endif
