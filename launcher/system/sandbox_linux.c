/* The implementation of sandbox.h for Linux. It is empty on other systems. Source: namespaces(7), user_namespaces(7),
 * pid_namespaces(7).
 *
 * A sandbox has two processes of its own. The holder creates the namespaces. Its child has the pid 1 in them: it mounts
 * the folders, adopts orphans, and waits for the end of a socket. When it exits, the kernel kills all others. */
#ifdef __linux__
#define _GNU_SOURCE /* unshare(), setns() */
#include "launcher/system/sandbox.h"

#include <arpa/inet.h>
#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <net/if.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include <linux/netlink.h>
#include <linux/rtnetlink.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/process/child.h"
#include "os/process/platform.h"

/* TMPDIR is not /tmp itself: a command that empties $TMPDIR must not delete the entries that stay visible. */
#define OWN_TMPDIR "/tmp/pseudo-cluster.tmp"
#define OWN_HOSTS  "/tmp/.pseudo-cluster-hosts"
/* An address that no real network uses (RFC 5737). */
#define OWN_ADDRESS "192.0.2.1"

static const char *const private_folders[] = {"/tmp", "/var/tmp", "/dev/shm"};

/* --- why the system refuses --- */

/* The settings that forbid user namespaces, with the value that does so. */
static const struct setting {
    const char *path, *name;
    char forbids;
} settings[] = {
    {"/proc/sys/kernel/apparmor_restrict_unprivileged_userns", "kernel.apparmor_restrict_unprivileged_userns", '1'},
    {"/proc/sys/kernel/unprivileged_userns_clone", "kernel.unprivileged_userns_clone", '0'},
    {"/proc/sys/user/max_user_namespaces", "user.max_user_namespaces", '0'},
    {"/proc/sys/user/max_net_namespaces", "user.max_net_namespaces", '0'},
};

/* The setting that forbids a sandbox, or NULL. It is read before the first attempt, because a new user namespace has
 * its own values. */
static const struct setting *forbidding;

static void read_settings(void)
{
    for (size_t i = 0; !forbidding && i < sizeof settings / sizeof *settings; i++) {
        FILE *f = fopen(settings[i].path, "re");
        if (f && fgetc(f) == settings[i].forbids) forbidding = &settings[i];
        if (f) fclose(f);
    }
}

/* Sets *why from errno, or from the setting that is the cause. Returns -1. */
static int refuse(const char *action, char **why)
{
    int error = errno;
    bool is_container = access("/.dockerenv", F_OK) == 0 || access("/run/.containerenv", F_OK) == 0;
    if (forbidding && (error == EPERM || error == EACCES || error == ENOSPC))
        *why = xasprintf("cannot %s, because the sysctl %s is %c", action, forbidding->name, forbidding->forbids);
    else
        *why = xasprintf("cannot %s: %s%s", action, strerror(error),
                         is_container && error == EPERM ? " (a container forbids this by default)" : "");
    return -1;
}

/* --- the network --- */

static int write_setting(const char *path, const char *text)
{
    int fd = open(path, O_WRONLY | O_CLOEXEC);
    if (fd < 0) return -1;
    int result = write(fd, text, strlen(text)) < 0 ? -1 : 0;
    close(fd);
    return result;
}

/* Maps each id that this process can have to itself, in the user namespace of another process. name: "uid_map" or
 * "gid_map". A container may have only some ranges of ids. */
static void map_all_ids(pid_t pid, const char *name)
{
    char *own = xasprintf("/proc/self/%s", name), *other = xasprintf("/proc/%d/%s", (int)pid, name);
    struct bytes map = {0};
    FILE *f = fopen(own, "re");
    for (unsigned long first, outside, count; f && fscanf(f, "%lu %lu %lu", &first, &outside, &count) == 3;)
        bytes_printf(&map, "%lu %lu %lu\n", first, first, count);
    if (f) fclose(f);

    write_setting(other, bytes_text(&map));
    bytes_free(&map);
    free(other);
    free(own);
}

/* Creates a user namespace for root. In a container, root lacks the capability for other namespaces, but works on files
 * of other users, such as a mounted project. It keeps that right only for mapped ids, and only a process outside the
 * namespace can map them. */
static int unshare_as_root(void)
{
    int ready[2];
    pid_t parent = getpid();
    if (pipe2(ready, O_CLOEXEC) != 0) return -1;

    pid_t mapper = fork();
    if (mapper == 0) {
        char c;
        close(ready[1]);
        if (read(ready[0], &c, 1) != 1) _exit(0);
        map_all_ids(parent, "uid_map");
        map_all_ids(parent, "gid_map");
        _exit(0);
    }

    /* The read end stays open until here, so that the write cannot raise SIGPIPE. */
    int result = unshare(CLONE_NEWUSER), error = errno;
    if (result == 0 && write(ready[1], "", 1) != 1) result = -1;
    close(ready[0]);
    close(ready[1]);
    child_wait(mapper);
    errno = error;
    return result;
}

/* Maps the one id of this process, unless the file has a map already. */
static int map_own_id(const char *path, unsigned id)
{
    struct bytes map = {0};
    bool is_mapped = file_read(&map, path, FILE_ANY_SIZE) == 0 && map.len > 0;
    bytes_free(&map);
    if (is_mapped) return 0;

    char line[64];
    snprintf(line, sizeof line, "%u %u 1", id, id);
    return write_setting(path, line);
}

/* Enters a user namespace, in which this process has all capabilities until exec, and keeps its user and group. */
static int enter_own_user(void)
{
    uid_t user = geteuid();
    gid_t group = getegid();
    if ((user == 0 ? unshare_as_root() : unshare(CLONE_NEWUSER)) != 0) return -1;

    /* A process may map its own group only after this write. The kernel rejects it if the groups are mapped. */
    write_setting("/proc/self/setgroups", "deny");
    return map_own_id("/proc/self/uid_map", user) == 0 ? map_own_id("/proc/self/gid_map", group) : -1;
}

static int link_up(int fd, const char *name)
{
    struct ifreq r = {0};
    snprintf(r.ifr_name, sizeof r.ifr_name, "%s", name);
    if (ioctl(fd, SIOCGIFFLAGS, &r) != 0) return -1;
    r.ifr_flags |= IFF_UP;
    return ioctl(fd, SIOCSIFFLAGS, &r);
}

/* Asks the kernel for a pair of virtual interfaces, which it names veth0 and veth1. Source: rtnetlink(7). */
static void add_interfaces(void)
{
    struct {
        struct nlmsghdr header;
        struct ifinfomsg link;
        struct rtattr info, kind;
        char name[4];
    } m = {.header = {.nlmsg_len = sizeof m, .nlmsg_type = RTM_NEWLINK, .nlmsg_flags = NLM_F_REQUEST | NLM_F_CREATE},
           .info = {RTA_LENGTH(RTA_LENGTH(sizeof m.name)), IFLA_LINKINFO},
           .kind = {RTA_LENGTH(sizeof m.name), IFLA_INFO_KIND},
           .name = {'v', 'e', 't', 'h'}};
    int fd = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    if (fd < 0) return;
    send(fd, &m, sizeof m, 0);
    close(fd);
}

/* Some services refuse to start on a machine that has only loopback addresses. A kernel without virtual interfaces is
 * no error, because all other commands work. */
static void add_address(int fd)
{
    struct ifreq r = {.ifr_name = "veth0"};
    struct sockaddr_in address = {.sin_family = AF_INET};
    inet_pton(AF_INET, OWN_ADDRESS, &address.sin_addr);
    memcpy(&r.ifr_addr, &address, sizeof address);
    add_interfaces();
    if (ioctl(fd, SIOCSIFADDR, &r) == 0 && link_up(fd, "veth1") == 0) link_up(fd, "veth0");
}

/* Root needs no user namespace, and without one its commands can still change to other users. */
int sandbox_enter_network(char **why)
{
    read_settings();
    if (unshare(CLONE_NEWNET) != 0) {
        bool was_writable = access(".", W_OK) == 0;
        if (enter_own_user() != 0) return refuse("create a user namespace", why);
        if (was_writable && access(".", W_OK) != 0)
            return fail_with(why, "the current folder belongs to another user, and would be read-only in a user "
                                  "namespace; run the command as the folder's owner (docker run --user)");
        if (unshare(CLONE_NEWNET) != 0) return refuse("create a network namespace", why);
    }
    int fd = socket(AF_INET, SOCK_DGRAM | SOCK_CLOEXEC, 0);
    int result = fd >= 0 && link_up(fd, "lo") == 0 ? 0 : refuse("start the loopback interface", why);
    if (result == 0) add_address(fd);
    if (fd >= 0) close(fd);
    return result;
}

/* --- the folders --- */

/* Returns true if the text contains this path, and not only a longer name that begins with it. */
static bool mentions(const char *text, const char *path)
{
    for (const char *at = text; (at = strstr(at, path)); at++) {
        unsigned char next = (unsigned char)at[strlen(path)];
        if (!isalnum(next) && next != '-' && next != '_' && next != '.') return true;
    }
    return false;
}

/* Mounts an entry of the covered folder at its former path. An entry that has been deleted meanwhile is left out. */
static int keep_visible(int covered, const char *name, const char *path)
{
    struct stat about;
    char source[PATH_MAX];
    snprintf(source, sizeof source, "/proc/self/fd/%d/%s", covered, name);
    if (stat(source, &about) != 0) return 0;
    if ((S_ISDIR(about.st_mode) ? mkdir(path, 0700) : mknod(path, S_IFREG | 0600, 0)) != 0) return -1;
    return mount(source, path, NULL, MS_BIND | MS_REC, NULL) == 0 || errno == ENOENT ? 0 : -1;
}

/* Covers a folder with an empty one. If it is the current folder, all of its entries stay visible, because the command
 * may use any relative path. */
static int cover(const char *folder, const char *mentioned, const char *cwd)
{
    int covered = open(folder, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
    if (covered < 0) return 0;

    struct folder_list entries = folder_list(folder);
    int result = mount("tmpfs", folder, "tmpfs", MS_NOSUID | MS_NODEV, "mode=1777");
    for (char **name = entries.names; result == 0 && *name; name++) {
        char path[PATH_MAX];
        snprintf(path, sizeof path, "%s/%s", folder, *name);
        if (strcmp(cwd, folder) == 0 || mentions(mentioned, path)) result = keep_visible(covered, *name, path);
    }

    int error = errno;
    folder_list_free(&entries);
    close(covered);
    errno = error;
    return result;
}

/* Resolves the name of the machine to the loopback address: its real address and DNS are out of reach. */
static void resolve_own_name(void)
{
    char name[256] = "";
    FILE *from = fopen("/etc/hosts", "re"), *to = from ? fopen(OWN_HOSTS, "wxe") : NULL;
    if (to && gethostname(name, sizeof name - 1) == 0) fprintf(to, "127.0.0.1 localhost %s\n", name);
    for (int c; to && (c = fgetc(from)) != EOF;) fputc(c, to);
    if (from) fclose(from);
    if (!to) return;
    fchmod(fileno(to), 0644);
    if (fclose(to) == 0) mount(OWN_HOSTS, "/etc/hosts", NULL, MS_BIND, NULL);
}

/* Returns all texts in which a path keeps an entry visible, one in each line. The caller frees the result. */
static char *mentioned_paths(char *const *words, const char *cwd)
{
    struct bytes b = {0};
    char *own = platform_own_path();
    /* The third line is the private folder of process/home.h, which can contain the socket of a supervisor. */
    bytes_printf(&b, "%s\n%s\n/tmp/pseudo-cluster-home-%u\n", cwd, own ? own : "", geteuid());
    for (char *const *word = words; *word; word++) bytes_printf(&b, "%s\n", *word);
    for (char **variable = environ; *variable; variable++) bytes_printf(&b, "%s\n", *variable);
    free(own);
    return bytes_text(&b);
}

static int mount_all(char *const *words, char **why)
{
    char cwd[PATH_MAX];
    if (!getcwd(cwd, sizeof cwd)) return refuse("find the current folder", why);
    if (mount(NULL, "/", NULL, MS_REC | MS_SLAVE, NULL) != 0) return refuse("change mounts", why);
    if (mount("proc", "/proc", "proc", MS_NOSUID | MS_NODEV | MS_NOEXEC, NULL) != 0) return refuse("mount /proc", why);
    char *mentioned = mentioned_paths(words, cwd);
    int result = 0;
    for (size_t i = 0; result == 0 && i < sizeof private_folders / sizeof *private_folders; i++)
        if (cover(private_folders[i], mentioned, cwd) != 0) result = refuse("mount a temporary folder", why);
    free(mentioned);
    if (result != 0) return result;
    if (mkdir(OWN_TMPDIR, 0700) == 0) chmod(OWN_TMPDIR, 01777);
    resolve_own_name();
    return 0;
}

json_t *sandbox_discarded(const struct sandbox *s, char *const *words)
{
    json_t *paths = json_array();
    char cwd[PATH_MAX];
    if (s->holder <= 0 || !getcwd(cwd, sizeof cwd)) return paths;

    char *mentioned = mentioned_paths(words, cwd);
    for (size_t i = 0; i < sizeof private_folders / sizeof *private_folders; i++) {
        const char *folder = private_folders[i];
        char *inside = xasprintf("/proc/%d/root%s", (int)s->holder, folder);
        struct folder_list entries = folder_list(inside);
        for (char **name = entries.names; *name; name++) {
            /* A mentioned entry that exists on the machine has been visible, so it is not lost. */
            char *path = xasprintf("%s/%s", folder, *name);
            bool is_own = strcmp(path, OWN_TMPDIR) == 0 || strcmp(path, OWN_HOSTS) == 0;
            bool is_wanted = strcmp(cwd, folder) == 0 || mentions(mentioned, path);
            if (is_wanted && !is_own && access(path, F_OK) != 0)
                json_array_append_new(paths, json_string_nocheck(path));
            free(path);
        }
        folder_list_free(&entries);
        free(inside);
    }
    free(mentioned);
    return paths;
}

void sandbox_set_variables(void)
{
    setenv("TMPDIR", OWN_TMPDIR, 1);
    setenv(SANDBOX_VARIABLE, "1", 1);
}

/* --- process ids --- */

/* Returns the pid that a process has in its own namespace, which is the last number of NSpid; 0 if it is unknown. */
static pid_t innermost_pid(const char *process)
{
    struct bytes status = {0};
    char *path = xasprintf("/proc/%s/status", process);
    const char *at = file_read(&status, path, FILE_ANY_SIZE) == 0 ? strstr(bytes_text(&status), "\nNSpid:") : NULL;
    const char *last = at ? memrchr(at + 1, '\t', strcspn(at + 1, "\n")) : NULL;
    pid_t pid = last ? (pid_t)strtol(last, NULL, 10) : 0;
    bytes_free(&status);
    free(path);
    return pid;
}

/* gVisor has no NSpid, and gives the same namespace another inode in each process. */
int64_t sandbox_pid_space(void)
{
    struct stat space;
    return innermost_pid("self") && stat("/proc/self/ns/pid", &space) == 0 ? (int64_t)space.st_ino : 0;
}

pid_t sandbox_outer_pid(int64_t space, pid_t pid)
{
    if (space == 0 || space == sandbox_pid_space()) return pid;

    pid_t outer = 0;
    struct folder_list all = folder_list("/proc");
    for (char **name = all.names; *name && !outer; name++) {
        struct stat own;
        char *path = xasprintf("/proc/%s/ns/pid", *name);
        bool is_inside = isdigit((unsigned char)**name) && stat(path, &own) == 0 && (int64_t)own.st_ino == space;
        if (is_inside && innermost_pid(*name) == pid) outer = (pid_t)strtol(*name, NULL, 10);
        free(path);
    }
    folder_list_free(&all);
    return outer;
}

/* --- the processes --- */

enum { OWNER_FD = 3 };

/* Sends the result of sandbox_open() to the owner: the reason of a failure, or an empty text. */
static void answer(const char *why)
{
    send(OWNER_FD, why ? why : "", (why ? strlen(why) : 0) + 1, SEND_FLAGS);
}

__attribute__((noreturn)) static void be_first_process(char *const *words)
{
    char *why = NULL, c;
    int result = mount_all(words, &why);
    signal(SIGCHLD, SIG_IGN); /* the kernel reaps the orphans */
    answer(why);
    while (result == 0 && read(OWNER_FD, &c, 1) < 0 && errno == EINTR) continue;
    _exit(0);
}

__attribute__((noreturn)) static void hold(int fd, char *const *words)
{
    sigset_t all;
    char *why = NULL;
    sigfillset(&all);
    sigprocmask(SIG_SETMASK, &all, NULL); /* Ctrl-C reaches the whole process group, and only the owner handles it */
    if (fd != OWNER_FD) dup2(fd, OWNER_FD);
    platform_close_from(OWNER_FD + 1);
    pid_t first = unshare(CLONE_NEWPID | CLONE_NEWNS | CLONE_NEWIPC) == 0 ? fork() : -1;
    if (first == 0) be_first_process(words);
    if (first < 0) {
        refuse("create namespaces for processes and mounts", &why);
        answer(why);
    }
    close(OWNER_FD);
    child_wait(first);
    _exit(0);
}

int sandbox_open(struct sandbox *s, char *const *words, char **why)
{
    char reason[512] = "";
    int pair[2];
    ssize_t n;
    *s = (struct sandbox){0};
    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) != 0) return refuse("create a socket", why);
    fflush(NULL);
    pid_t holder = fork();
    if (holder == 0) {
        close(pair[0]);
        hold(pair[1], words);
    }
    if (holder < 0) refuse("start a process", why);
    close(pair[1]);
    if (holder < 0) {
        close(pair[0]);
        return -1;
    }
    *s = (struct sandbox){holder, pair[0]};
    while ((n = read(s->fd, reason, sizeof reason - 1)) < 0 && errno == EINTR) continue;
    if (n > 0 && !*reason) return 0;
    *why = xstrdup(n > 0 ? reason : "the init process of the new PID namespace was killed");
    sandbox_close(s);
    return -1;
}

/* Joins the namespaces of the holder, except those that this process shares with it already. Opens all of them first,
 * because /proc is another one afterwards. */
static int join(pid_t holder)
{
    static const char *const kinds[] = {"user", "net", "ipc", "pid_for_children", "mnt"};
    enum { KINDS = sizeof kinds / sizeof *kinds };
    char path[64], cwd[PATH_MAX];
    int fds[KINDS];
    for (size_t i = 0; i < KINDS; i++) {
        struct stat own, other;
        snprintf(path, sizeof path, "/proc/%d/ns/%s", (int)holder, kinds[i]);
        fds[i] = open(path, O_RDONLY | O_CLOEXEC);
        snprintf(path, sizeof path, "/proc/self/ns/%s", kinds[i]);
        if (fds[i] < 0 || fstat(fds[i], &other) != 0 || stat(path, &own) != 0) return -1;
        if (own.st_ino != other.st_ino) continue;
        close(fds[i]);
        fds[i] = -1;
    }
    if (!getcwd(cwd, sizeof cwd)) return -1;
    for (size_t i = 0; i < KINDS; i++)
        if (fds[i] >= 0 && (setns(fds[i], 0) != 0 || close(fds[i]) != 0)) return -1;
    return chdir(cwd);
}

/* Like fork(), but the new process is a child of this process's parent. */
static pid_t fork_sibling(void)
{
#ifdef __s390__
    return (pid_t)syscall(SYS_clone, 0, CLONE_PARENT | SIGCHLD, 0, 0, 0);
#else
    return (pid_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0);
#endif
}

/* A process cannot leave a user namespace, and a namespace of pids applies only to its children. Therefore an
 * intermediate process joins the sandbox and creates the child, whose pid or negative errno it sends to the caller. */
pid_t sandbox_fork(pid_t holder)
{
    int ends[2];
    pid_t child = -ECHILD;
    if (pipe2(ends, O_CLOEXEC) != 0) return -1;
    pid_t intermediate = fork();
    if (intermediate == 0) {
        child = join(holder) == 0 ? fork_sibling() : -1;
        if (child < 0) child = -errno;
        if (child != 0) _exit(write(ends[1], &child, sizeof child) < 0);
    }
    if (intermediate < 0) child = -errno;
    close(ends[1]);
    while (intermediate > 0 && read(ends[0], &child, sizeof child) < 0 && errno == EINTR) continue;
    close(ends[0]);
    child_wait(intermediate);
    if (child >= 0) return child;
    errno = -child;
    return -1;
}

#endif
