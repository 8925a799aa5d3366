/* Copies ACLs and extended attributes, which POSIX does not define. */
#include "os/files/permissions.h"

#if defined __linux__

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/xattr.h>

#include "base/xalloc.h"

#define ACL_ATTRIBUTE "system.posix_acl_access"

/* Linux limits each value, and the list of names, to this number of bytes. */
enum { ATTRIBUTE_MOST = 64 * 1024 };

bool permissions_copy_extended(const char *from, int to)
{
    bool has_inherited = fgetxattr(to, ACL_ATTRIBUTE, NULL, 0) > 0;
    if (has_inherited && fremovexattr(to, ACL_ATTRIBUTE) != 0) return false;

    char *names = xcalloc(1, ATTRIBUTE_MOST), *value = xcalloc(1, ATTRIBUTE_MOST);
    ssize_t len = listxattr(from, names, ATTRIBUTE_MOST);
    bool ok = len >= 0 || errno == ENOTSUP;
    for (ssize_t at = 0; at < len; at += (ssize_t)strlen(names + at) + 1) {
        ssize_t size = getxattr(from, names + at, value, ATTRIBUTE_MOST);
        if (size < 0 || fsetxattr(to, names + at, value, (size_t)size, 0) != 0) ok = false;
    }

    free(names);
    free(value);
    return ok;
}

#elif defined __APPLE__

#include <copyfile.h>
#include <fcntl.h>
#include <stddef.h>
#include <unistd.h>

bool permissions_copy_extended(const char *from, int to)
{
    int fd = open(from, O_RDONLY | O_CLOEXEC);
    if (fd < 0) return false;

    bool ok = fcopyfile(fd, to, NULL, COPYFILE_ACL | COPYFILE_XATTR) == 0;
    close(fd);
    return ok;
}

#else

bool permissions_copy_extended(const char *from, int to)
{
    (void)from;
    (void)to;
    return false;
}

#endif
