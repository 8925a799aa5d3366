/* The implementation of platform.h for Linux. It is empty on other systems. */
#ifdef __linux__
#define _GNU_SOURCE /* sched_getaffinity() */
#include "launcher/system/platform.h"

#include <ctype.h>
#include <errno.h>
#include <limits.h>
#include <netinet/in.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/inotify.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <unistd.h>

#include <linux/inet_diag.h>
#include <linux/netlink.h>
#include <linux/sock_diag.h>

#include "base/xalloc.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/process/platform.h"
#include "os/process/socket_owner.h"

void platform_die_with_parent(pid_t parent)
{
    prctl(PR_SET_PDEATHSIG, SIGKILL);
    /* The parent may have exited before prctl() took effect. */
    if (getppid() != parent) _exit(1);
}

void platform_watch_parent(pid_t parent)
{
    (void)parent;
}

bool platform_adopt_orphans(void)
{
    return prctl(PR_SET_CHILD_SUBREAPER, 1) == 0;
}

bool platform_process_exists(pid_t pid, const char *name)
{
    char line[256], real_name[32] = "", state = 0;
    int threads = 0;
    snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
    FILE *f = fopen(line, "re");
    if (!f) return kill(pid, 0) == 0 || errno != ESRCH;

    while (fgets(line, sizeof line, f)) {
        sscanf(line, "Name:\t%31[^\n]", real_name);
        sscanf(line, "State: %c", &state);
        sscanf(line, "Threads: %d", &threads);
    }
    fclose(f);

    /* The first thread can exit before the others. */
    bool is_zombie = state == 'Z' && threads <= 1;
    return !is_zombie && (!name || strcmp(name, real_name) == 0);
}

bool platform_process_is_killed(pid_t pid)
{
    static const char key[] = "ShdPnd:"; /* the pending signals of the whole process */
    char line[256];
    unsigned long long pending = 0;
    snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
    FILE *f = fopen(line, "re");
    while (f && fgets(line, sizeof line, f))
        if (strncmp(line, key, strlen(key)) == 0) pending = strtoull(line + strlen(key), NULL, 16);
    if (f) fclose(f);
    return (pending & (1ULL << (SIGKILL - 1))) != 0;
}

pid_t platform_parent_of(pid_t pid)
{
    char line[256];
    int parent = 0;
    snprintf(line, sizeof line, "/proc/%d/status", (int)pid);
    FILE *f = fopen(line, "re");
    while (f && fgets(line, sizeof line, f) && sscanf(line, "PPid: %d", &parent) != 1) continue;
    if (f) fclose(f);
    return parent;
}

/* Like platform_descendants(), but reads the parent of each process of the machine. */
static size_t scan_for_descendants(pid_t root, pid_t **pids)
{
    struct folder_list proc = folder_list("/proc");
    struct {
        pid_t pid, parent;
    } *all = xcalloc(proc.n + 1, sizeof *all);
    size_t n = 0, found = 0;
    for (size_t i = 0; i < proc.n; i++) {
        if (!isdigit((unsigned char)*proc.names[i])) continue;
        all[n].pid = (pid_t)strtol(proc.names[i], NULL, 10);
        all[n].parent = platform_parent_of(all[n].pid);
        n++;
    }
    folder_list_free(&proc);

    *pids = xcalloc(n + 1, sizeof **pids);
    for (size_t searched = 0; searched <= found; searched++) {
        pid_t parent = searched == 0 ? root : (*pids)[searched - 1];
        for (size_t i = 0; i < n && found < n; i++)
            if (all[i].parent == parent) (*pids)[found++] = all[i].pid;
    }
    free(all);
    return found;
}

/* Appends the children of a process to a list of n pids, and returns the new length. Each thread has its own children.
 */
static size_t add_children(pid_t parent, pid_t **pids, size_t n)
{
    char *folder = xasprintf("/proc/%d/task", (int)parent);
    struct folder_list threads = folder_list(folder);
    for (size_t i = 0; i < threads.n; i++) {
        char *path = xasprintf("%s/%s/children", folder, threads.names[i]);
        FILE *f = fopen(path, "re");
        for (int child; f && fscanf(f, "%d", &child) == 1;) {
            *pids = xrealloc(*pids, (n + 1) * sizeof **pids);
            (*pids)[n++] = child;
        }
        if (f) fclose(f);
        free(path);
    }
    folder_list_free(&threads);
    free(folder);
    return n;
}

size_t platform_descendants(pid_t root, pid_t **pids)
{
    /* The kernel lists children only if it was built with CONFIG_PROC_CHILDREN. */
    if (access("/proc/thread-self/children", R_OK) != 0) return scan_for_descendants(root, pids);

    *pids = NULL;
    size_t n = add_children(root, pids, 0);
    for (size_t i = 0; i < n; i++) n = add_children((*pids)[i], pids, n);
    return n;
}

long platform_processors(void)
{
    cpu_set_t allowed;
    long n = sched_getaffinity(0, sizeof allowed, &allowed) == 0 ? CPU_COUNT(&allowed) : sysconf(_SC_NPROCESSORS_ONLN);
    return n > 0 ? n : 0;
}

/* Some emulations of Linux report only zeros in /proc/stat. */
bool platform_load(int64_t *busy_us, int64_t *memory)
{
    char line[256];
    long long user, nice, system, irq, softirq, stolen, ticks = 0, kilobytes = 0;
    FILE *f = fopen("/proc/stat", "re");
    if (f &&
        fscanf(f, "cpu %lld %lld %lld %*s %*s %lld %lld %lld", &user, &nice, &system, &irq, &softirq, &stolen) == 6)
        ticks = user + nice + system + irq + softirq + stolen;
    if (f) fclose(f);
    f = fopen("/proc/meminfo", "re");
    while (f && fgets(line, sizeof line, f) && sscanf(line, "MemAvailable: %lld", &kilobytes) != 1) continue;
    if (f) fclose(f);
    *busy_us = ticks * (1000000 / sysconf(_SC_CLK_TCK));
    *memory = kilobytes * 1024;
    return ticks > 0 && kilobytes > 0;
}

static const char own_program[] = "/proc/self/exe";

char *platform_own_program(void)
{
    return access(own_program, X_OK) == 0 ? xstrdup(own_program) : platform_own_path();
}

/* Without /proc, as in a plain chroot, the kernel's copy of the path from execve() remains. */
char *platform_own_path(void)
{
    char path[PATH_MAX];
    ssize_t n = readlink(own_program, path, sizeof path - 1);
    const char *executed = n <= 0 ? (const char *)getauxval(AT_EXECFN) : NULL;
    if (n <= 0) return executed ? realpath(executed, NULL) : NULL;
    path[n] = '\0';
    return xstrdup(path);
}

/* --- owners of TCP sockets --- */

enum { TCP_STATE_ESTABLISHED = 1, TCP_STATE_LISTEN = 10 };

struct tcp_socket {
    unsigned long inode;
    uint16_t port, remote_port;
    uid_t user;
};

/* Sorted by inode. */
struct tcp_sockets {
    struct tcp_socket *list;
    size_t n, cap;
};

static int by_inode(const void *a, const void *b)
{
    const struct tcp_socket *x = a, *y = b;
    return (x->inode > y->inode) - (x->inode < y->inode);
}

static void add_socket(struct tcp_sockets *s, struct tcp_socket one)
{
    if (s->n == s->cap) s->list = xrealloc(s->list, (s->cap = 2 * s->cap + 64) * sizeof *s->list);
    s->list[s->n++] = one;
}

static void read_table(struct tcp_sockets *s, const char *path, unsigned wanted)
{
    FILE *f = fopen(path, "re");
    char line[512];
    while (f && fgets(line, sizeof line, f)) {
        unsigned local, remote, state, user;
        unsigned long inode;
        int fields = sscanf(line, " %*d: %*[0-9A-F]:%x %*[0-9A-F]:%x %x %*s %*s %*s %u %*s %lu", &local, &remote,
                            &state, &user, &inode);
        if (fields == 5 && state == wanted)
            add_socket(s, (struct tcp_socket){inode, (uint16_t)local, (uint16_t)remote, user});
    }
    if (f) fclose(f);
}

/* Like ask_for_sockets(), for one address family. Source: sock_diag(7). */
static bool ask_for_family(struct tcp_sockets *s, int netlink, uint8_t family, unsigned state)
{
    struct {
        struct nlmsghdr header;
        struct inet_diag_req_v2 filter;
    } request = {
        {.nlmsg_len = sizeof request, .nlmsg_type = SOCK_DIAG_BY_FAMILY, .nlmsg_flags = NLM_F_REQUEST | NLM_F_DUMP},
        {.sdiag_family = family, .sdiag_protocol = IPPROTO_TCP, .idiag_states = 1u << state}};
    if (send(netlink, &request, sizeof request, 0) < 0) return false;

    uint32_t replies[2048];
    for (ssize_t len; (len = recv(netlink, replies, sizeof replies, 0)) > 0;) {
        for (size_t at = 0; at < (size_t)len;) {
            const struct nlmsghdr *h = (const void *)((const char *)replies + at);
            const void *payload = h + 1;
            if (h->nlmsg_type == NLMSG_DONE) return *(const int *)payload == 0;
            if (h->nlmsg_type != SOCK_DIAG_BY_FAMILY) return false;

            const struct inet_diag_msg *m = payload;
            add_socket(s, (struct tcp_socket){m->idiag_inode, ntohs(m->id.idiag_sport), ntohs(m->id.idiag_dport),
                                              m->idiag_uid});
            at += NLMSG_ALIGN(h->nlmsg_len);
        }
    }
    return false;
}

/* Adds the sockets in this state, in the network of this process. Returns false if the kernel does not provide them. */
static bool ask_for_sockets(struct tcp_sockets *s, unsigned state)
{
    int netlink = socket(AF_NETLINK, SOCK_DGRAM | SOCK_CLOEXEC, NETLINK_SOCK_DIAG);
    if (netlink < 0) return false;

    bool is_complete = ask_for_family(s, netlink, AF_INET, state) && ask_for_family(s, netlink, AF_INET6, state);
    close(netlink);
    return is_complete;
}

/* Returns the sockets in this state, in the network of a process; 0: of this one. The caller frees the list.
 * /proc/net/tcp is the second choice, because each read takes milliseconds. */
static struct tcp_sockets read_sockets(pid_t member, unsigned state)
{
    struct tcp_sockets s = {0};
    if (member || !ask_for_sockets(&s, state)) {
        s.n = 0;
        for (int v6 = 0; v6 <= 1; v6++) {
            char *path = member ? xasprintf("/proc/%d/net/tcp%s", (int)member, v6 ? "6" : "")
                                : xasprintf("/proc/net/tcp%s", v6 ? "6" : "");
            read_table(&s, path, state);
            free(path);
        }
    }
    if (s.n > 1) qsort(s.list, s.n, sizeof *s.list, by_inode);
    return s;
}

/* Returns the socket with this inode, or NULL. */
static const struct tcp_socket *socket_with(const struct tcp_sockets *s, unsigned long inode)
{
    if (s->n == 0) return NULL;
    const struct tcp_socket key = {.inode = inode};
    return bsearch(&key, s->list, s->n, sizeof *s->list, by_inode);
}

static int by_ports(const void *a, const void *b)
{
    const struct tcp_client *x = a, *y = b;
    return x->port != y->port ? x->port - y->port : x->server_port - y->server_port;
}

static struct tcp_client *client_of(const struct tcp_socket *s, struct tcp_client *all, size_t n)
{
    const struct tcp_client key = {.port = s->port, .server_port = s->remote_port};
    return bsearch(&key, all, n, sizeof *all, by_ports);
}

/* Returns an answered query for each socket. The caller frees the array. */
static struct socket_query *find_owners(const struct tcp_sockets *s)
{
    struct socket_search *search = socket_search_new();
    struct socket_query *queries = xcalloc(s->n + 1, sizeof *queries);
    for (size_t i = 0; i < s->n; i++) socket_search_add(search, &queries[i], s->list[i].inode, s->list[i].user);
    socket_search_run(search, INT64_MAX);
    socket_search_free(search);
    return queries;
}

pid_t platform_peer_process(int fd)
{
    struct peer_socket peer = {0};
    int diag = -1;
    platform_peer_socket(&diag, fd, &peer);
    if (diag >= 0) close(diag);
    if (peer.inode == 0) return 0;

    struct tcp_socket socket = {.inode = peer.inode, .user = peer.user};
    struct socket_query *query = find_owners(&(struct tcp_sockets){.list = &socket, .n = 1});
    pid_t pid = query->owner.pid;
    free(query);
    return pid;
}

void platform_name_clients_of(pid_t member, struct tcp_client *all, size_t n)
{
    struct tcp_sockets s = read_sockets(member, TCP_STATE_ESTABLISHED);
    size_t kept = 0;
    qsort(all, n, sizeof *all, by_ports);
    for (size_t i = 0; i < n; i++) all[i].pid = 0;
    for (size_t i = 0; i < s.n; i++)
        if (client_of(&s.list[i], all, n)) s.list[kept++] = s.list[i];
    s.n = kept;

    struct socket_query *queries = find_owners(&s);
    for (size_t i = 0; i < s.n; i++) {
        struct tcp_client *client = client_of(&s.list[i], all, n);
        if (client->pid) continue;
        client->pid = queries[i].owner.pid;
        snprintf(client->name, sizeof client->name, "%s", queries[i].owner.name);
    }
    free(queries);
    free(s.list);
}

void platform_name_clients(struct tcp_client *all, size_t n)
{
    platform_name_clients_of(0, all, n);
}

size_t platform_listening_ports(const pid_t *pids, size_t n, uint16_t *ports, size_t most)
{
    struct tcp_sockets s = n > 0 ? read_sockets(0, TCP_STATE_LISTEN) : (struct tcp_sockets){0};
    size_t found = 0;
    for (size_t i = 0; i < n; i++) {
        unsigned long *inodes;
        size_t n_inodes = platform_socket_inodes(pids[i], &inodes);
        for (size_t k = 0; k < n_inodes && found < most; k++) {
            const struct tcp_socket *one = socket_with(&s, inodes[k]);
            if (one) ports[found++] = one->port;
        }
        free(inodes);
    }
    free(s.list);
    return found;
}

pid_t platform_listener(uint16_t port, char *name, size_t size)
{
    struct tcp_sockets s = read_sockets(0, TCP_STATE_LISTEN);
    size_t kept = 0;
    for (size_t i = 0; i < s.n; i++)
        if (s.list[i].port == port) s.list[kept++] = s.list[i];
    s.n = kept;

    struct socket_owner found = {0};
    struct socket_query *queries = find_owners(&s);
    for (size_t i = 0; i < s.n && !found.pid; i++) found = queries[i].owner;
    free(queries);
    free(s.list);

    snprintf(name, size, "%s", found.name);
    return found.pid;
}

char *platform_last_argument_path(pid_t pid)
{
    struct bytes line = {0};
    char *file = xasprintf("/proc/%d/cmdline", (int)pid), *path = NULL;

    /* Each argument ends with a zero byte. */
    if (file_read(&line, file, FILE_ANY_SIZE) == 0 && line.len > 1 && line.data[line.len - 1] == '\0') {
        const char *all = (const char *)line.data, *last = all + line.len - 1;
        while (last > all && last[-1] != '\0') last--;
        path = *last == '/' ? xstrdup(last) : xasprintf("/proc/%d/cwd/%s", (int)pid, last);
    }
    free(file);
    bytes_free(&line);
    return path;
}

/* --- folders --- */

int platform_folder_watch(const char *dir)
{
    int watch = inotify_init1(IN_CLOEXEC | IN_NONBLOCK);
    if (watch >= 0 && inotify_add_watch(watch, dir, IN_MODIFY | IN_CREATE | IN_MOVED_TO) < 0) {
        close(watch);
        watch = -1;
    }
    return watch;
}

void platform_folder_wait(int watch, int timeout_ms)
{
    if (watch < 0) {
        poll(NULL, 0, timeout_ms < 0 || timeout_ms > 100 ? 100 : timeout_ms);
        return;
    }
    struct pollfd p = {watch, POLLIN, 0};
    if (poll(&p, 1, timeout_ms) <= 0) return;
    char events[4096] __attribute__((aligned(8)));
    while (read(watch, events, sizeof events) > 0) continue;
}

#endif
