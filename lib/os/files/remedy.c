/* The advice for each errno of a file operation. */
#include "os/files/remedy.h"

#include <errno.h>

const char *file_remedy(int error)
{
    switch (error) {
    case ENOSPC:
    case EDQUOT: return "free space on its disk";
    case EACCES:
    case EPERM: return "check the owner of the file and its folder, and make them readable and writable for this user";
    case EROFS: return "mount the file system read-write";
    case EMFILE:
    case ENFILE: return "raise the limit on open files (ulimit -n)";
    case EISDIR: return "a folder has the name of this file: move or rename that folder";
    case ENOTDIR: return "a file has the name of a folder in this path: move or rename that file";
    case ENOENT:
    case ELOOP:
    case ENAMETOOLONG: return "check the path";
    case ENOLCK: return "use a file system that supports locks";
    default: return "check the disk";
    }
}
