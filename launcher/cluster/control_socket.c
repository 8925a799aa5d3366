/* Creates the socket in the cluster's folder, or in the user's private folder. */
#include "launcher/cluster/control_socket.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/crc32.h"
#include "base/xalloc.h"
#include "launcher/cluster/cluster.h"
#include "launcher/cluster/protocol_number.h"
#include "os/files/remedy.h"
#include "os/process/home.h"

enum { BACKLOG = 64 };

static int make_socket(void)
{
    int fd = socket(AF_UNIX, SOCK_STREAM, 0);
    if (fd >= 0) fcntl(fd, F_SETFD, FD_CLOEXEC);
    return fd;
}

static bool set_path(struct sockaddr_un *a, const char *path)
{
    *a = (struct sockaddr_un){.sun_family = AF_UNIX};
    if (strlen(path) >= sizeof a->sun_path) return false;
    strcpy(a->sun_path, path);
    return true;
}

/* Returns true if only the owner has access. Some file systems ignore chmod() or reject it. */
static bool make_private(const char *path)
{
    struct stat st;
    return chmod(path, 0600) == 0 && stat(path, &st) == 0 && (st.st_mode & 077) == 0;
}

/* Returns the descriptor, or -1 with errno. */
static int listen_at(const char *path)
{
    struct sockaddr_un a;
    errno = ENAMETOOLONG;
    int fd = set_path(&a, path) ? make_socket() : -1;
    if (fd < 0) return -1;
    errno = 0;
    if (bind(fd, (struct sockaddr *)&a, sizeof a) == 0 && make_private(path) && listen(fd, BACKLOG) == 0) return fd;
    int error = errno ? errno : EPERM;
    close(fd);
    unlink(path);
    errno = error;
    return -1;
}

/* Returns the path in the private folder in $TMPDIR, or in /tmp if the first is too long for a socket. The caller frees
 * it. Returns NULL without such a folder. */
static char *path_elsewhere(void)
{
    char dir[PATH_MAX], *home = home_private();
    if (home && strlen(home) > sizeof((struct sockaddr_un *)NULL)->sun_path / 2) {
        free(home);
        home = home_private_in("/tmp");
    }
    bool ok = home && getcwd(dir, sizeof dir);
    char *path = ok ? xasprintf("%s/control-%08" PRIx32 ".sock", home, crc32_add(0, dir, strlen(dir))) : NULL;
    free(home);
    return path;
}

static bool write_path(const char *path)
{
    int fd = open(SOCKET_PATH, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    bool ok = fd >= 0 && write(fd, path, strlen(path)) == (ssize_t)strlen(path);
    if (fd >= 0) close(fd);
    return ok;
}

int control_socket_listen(char **why)
{
    if (!protocol_number_write())
        return fail_with(why, "cannot write " PROTOCOL_PATH " in the cluster's folder: %s; %s", strerror(errno),
                         file_remedy(errno));

    int fd = listen_at(SOCKET_PATH), error = errno;
    if (fd >= 0) return fd;
    char *path = path_elsewhere();
    if (path) unlink(path);
    if (path) fd = listen_at(path);
    if (fd >= 0 && !write_path(path)) {
        close(fd);
        fd = -1;
    }
    if (fd < 0)
        *why = xasprintf(
            "cannot create the control socket in the cluster's folder (%s) or at %s; choose another folder with -C DIR",
            strerror(error), path ? path : "$TMPDIR");
    free(path);
    return fd;
}

/* Reads the path of a socket that is elsewhere. */
static bool read_path(char *path, size_t size)
{
    struct stat st;
    if (lstat(SOCKET_PATH, &st) != 0 || !S_ISREG(st.st_mode)) return false;
    int fd = open(SOCKET_PATH, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, path, size - 1) : -1;
    if (fd >= 0) close(fd);
    path[n > 0 ? n : 0] = '\0';
    return n > 0;
}

int control_socket_connect(void)
{
    struct sockaddr_un a;
    char path[sizeof a.sun_path] = SOCKET_PATH;
    read_path(path, sizeof path);
    int fd = set_path(&a, path) ? make_socket() : -1;
    if (fd >= 0 && connect(fd, (struct sockaddr *)&a, sizeof a) != 0) {
        close(fd);
        fd = -1;
    }
    return fd;
}

bool control_socket_is_lost(void)
{
    char path[sizeof((struct sockaddr_un *)NULL)->sun_path];
    return read_path(path, sizeof path) && access(path, F_OK) != 0 && errno == ENOENT;
}

void control_socket_remove(void)
{
    char path[sizeof((struct sockaddr_un *)NULL)->sun_path];
    /* path_elsewhere() creates the private folder, which most clusters do not need. */
    char *elsewhere = read_path(path, sizeof path) ? path_elsewhere() : NULL;
    /* Only this program's own socket, whatever the file contains. */
    if (elsewhere && strcmp(path, elsewhere) == 0) unlink(path);
    free(elsewhere);
    unlink(SOCKET_PATH);
    unlink(PROTOCOL_PATH);
}
