/* The folder for the user's files. */
#include "os/process/home.h"

#include <errno.h>
#include <pwd.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"

char *home_folder(void)
{
    const char *home = getenv("HOME");
    if (home && *home == '/') return xstrdup(home);
    const struct passwd *user = getpwuid(geteuid());
    struct stat st;
    if (user && user->pw_dir && *user->pw_dir == '/' && stat(user->pw_dir, &st) == 0 && S_ISDIR(st.st_mode) &&
        access(user->pw_dir, W_OK | X_OK) == 0)
        return xstrdup(user->pw_dir);
    return home_private();
}

char *home_private(void)
{
    const char *tmp = getenv("TMPDIR");
    return home_private_in(tmp && *tmp == '/' ? tmp : "/tmp");
}

/* lstat() also rejects a symlink, through which another user could choose the folder. */
char *home_private_in(const char *tmp)
{
    char *path = xasprintf("%s/pseudo-cluster-home-%ld", tmp, (long)geteuid());
    struct stat st;
    bool there = mkdir(path, 0700) == 0 || errno == EEXIST;
    if (there && lstat(path, &st) == 0 && S_ISDIR(st.st_mode) && st.st_uid == geteuid() && (st.st_mode & 0777) == 0700)
        return path;
    free(path);
    return NULL;
}
