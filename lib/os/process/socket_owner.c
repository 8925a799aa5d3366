/* Searches /proc for the processes that have sockets.
 *
 * A desktop has tens of thousands of descriptors, and each costs a system call. So a pass tries likely places first:
 * 1. the recent owners, upwards from their last sockets, because a new socket gets the lowest free descriptor
 * 2. all descriptors of the last owner
 * 3. all processes, the new and small ones first
 * A query fails only after a whole pass that has begun after it. */
#include "os/process/socket_owner.h"

#include <assert.h>
#include <dirent.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "os/clock.h"
#include "os/process/proc_folder.h"

enum {
    RECENT_MOST = 64,     /* owners */
    GAP_MOST = 8,         /* a visit upwards ends after so many free descriptors in a row */
    VISIT_COST = 8,       /* the time to open a process, in descriptors */
    SEEN_SLOTS = 1 << 15, /* the kernel numbers its sockets in sequence, so recent ones rarely share a slot */
    ALL_DESCRIPTORS = -1
};

struct descriptor {
    pid_t pid;
    int fd;
};

/* The examination of one process. */
struct visit {
    struct descriptor next; /* fd can be ALL_DESCRIPTORS */
    int64_t cost;           /* in descriptors */
    int64_t order;
};

struct socket_search {
    struct list queries; /* the pending ones, the oldest first */
    struct map by_inode;

    /* The present pass. */
    uint64_t pass;
    enum { PASS_NONE, PASS_RECENT, PASS_LISTING, PASS_ALL } stage;
    struct visit *visits;
    size_t n_visits, cap_visits, at;
    DIR *folder; /* /proc in PASS_LISTING; otherwise the descriptors of visits[at], or NULL */
    int gap;

    /* The last owner of this run, so that a thousand sockets need one description. */
    struct socket_owner described;
    pid_t parent;

    struct descriptor recent[RECENT_MOST]; /* the last socket of each owner, the newest first */
    struct descriptor seen[SEEN_SLOTS];    /* by inode: the sockets that had no query yet */
};

/* --- one process --- */

static bool may_examine(uid_t user)
{
    return geteuid() == 0 || geteuid() == user;
}

/* Returns false if the descriptor is not open. *inode is 0 unless it is a socket. */
static bool read_descriptor(int folder, const char *name, unsigned long *inode)
{
    static const char prefix[] = "socket:[";
    char target[32] = "";
    bool is_open = readlinkat(folder, name, target, sizeof target - 1) > 0;
    *inode = strncmp(target, prefix, strlen(prefix)) == 0 ? strtoul(target + strlen(prefix), NULL, 10) : 0;
    return is_open;
}

static bool is_socket(struct descriptor d, unsigned long inode)
{
    char path[64];
    unsigned long found;
    snprintf(path, sizeof path, PROC_FOLDER "/%ld/fd/%d", (long)d.pid, d.fd);
    return d.pid > 0 && read_descriptor(AT_FDCWD, path, &found) && found == inode;
}

bool socket_owner_describe(pid_t pid, struct socket_owner *described, pid_t *its_parent)
{
    char line[256];
    snprintf(line, sizeof line, PROC_FOLDER "/%ld/status", (long)pid);
    FILE *status = fopen(line, "re");
    if (!status) return false;

    int parent = -1;
    struct socket_owner owner = {.pid = pid, .inner_pid = pid};
    while (fgets(line, sizeof line, status)) {
        sscanf(line, "Name:\t%31[^\n]", owner.name);
        sscanf(line, "PPid:\t%d", &parent);
        if (strncmp(line, "NSpid:\t", strlen("NSpid:\t")) != 0) continue;
        owner.inner_pid = (pid_t)strtol(strrchr(line, '\t'), NULL, 10);
        break;
    }
    fclose(status);
    if (parent < 0) return false;

    *described = owner;
    *its_parent = parent;
    return true;
}

/* Sets s->described and s->parent. Returns false and changes nothing if the process has exited. */
static bool describe(struct socket_search *s, pid_t pid)
{
    return s->described.pid == pid || socket_owner_describe(pid, &s->described, &s->parent);
}

/* --- queries --- */

static struct socket_query *oldest_query(const struct socket_search *s)
{
    return list_empty(&s->queries) ? NULL : list_first(&s->queries, struct socket_query, link);
}

static void query_end(struct socket_search *s, struct socket_query *query)
{
    assert(query->is_pending);
    query->is_pending = false;
    list_remove(&query->link);
    map_del(&s->by_inode, query->inode);
}

/* Ends a query whose socket is this descriptor. Returns false if that process has exited, as a forked child may. */
static bool query_answer(struct socket_search *s, struct socket_query *query, struct descriptor d)
{
    if (!describe(s, d.pid)) return false;
    while (is_socket((struct descriptor){s->parent, d.fd}, query->inode) && describe(s, s->parent)) continue;
    query->owner = s->described;
    query_end(s, query);
    return true;
}

static void take_socket(struct socket_search *s, struct descriptor d, unsigned long inode)
{
    struct socket_query *query = map_get(&s->by_inode, inode);
    if (!query) s->seen[inode % SEEN_SLOTS] = d;
    if (!query || !query_answer(s, query, d)) return;

    size_t at = 0;
    while (at + 1 < RECENT_MOST && s->recent[at].pid != query->owner.pid) at++;
    memmove(s->recent + 1, s->recent, at * sizeof *s->recent);
    s->recent[0] = (struct descriptor){query->owner.pid, d.fd};
}

/* --- visits --- */

static void close_folder(struct socket_search *s)
{
    if (s->folder) closedir(s->folder);
    s->folder = NULL;
}

static void add_visit(struct socket_search *s, struct visit visit)
{
    if (s->n_visits == s->cap_visits) {
        s->cap_visits = 2 * s->cap_visits + 64;
        s->visits = xrealloc(s->visits, s->cap_visits * sizeof *s->visits);
    }
    s->visits[s->n_visits++] = visit;
}

/* Examines one descriptor. Returns false at the end of the visit. */
static bool continue_visit(struct socket_search *s, struct visit *visit)
{
    char name[32];
    struct descriptor d = visit->next;
    if (!s->folder) {
        snprintf(name, sizeof name, PROC_FOLDER "/%ld/fd", (long)d.pid);
        s->folder = opendir(name);
        s->gap = 0;
        if (!s->folder) return false;
    }

    if (d.fd == ALL_DESCRIPTORS) {
        const struct dirent *entry = readdir(s->folder);
        if (!entry) return false;
        if (*entry->d_name == '.') return true;
        d.fd = (int)strtol(entry->d_name, NULL, 10);
    } else {
        if (s->gap == GAP_MOST) return false;
        visit->next.fd++;
    }

    unsigned long inode;
    snprintf(name, sizeof name, "%d", d.fd);
    s->gap = read_descriptor(dirfd(s->folder), name, &inode) ? 0 : s->gap + 1;
    if (inode) take_socket(s, d, inode);
    return true;
}

/* Adds the visit for the next entry of /proc. Returns false at the end of that folder. */
static bool continue_listing(struct socket_search *s)
{
    const struct dirent *entry = s->folder ? readdir(s->folder) : NULL;
    if (!entry) return false;

    /* Since Linux 6.2, the size is the number of descriptors. Otherwise it is 0. */
    char path[32];
    struct stat st;
    pid_t pid = (pid_t)strtol(entry->d_name, NULL, 10);
    snprintf(path, sizeof path, "%ld/fd", (long)pid);
    if (pid > 0 && fstatat(dirfd(s->folder), path, &st, 0) == 0 && may_examine(st.st_uid))
        add_visit(s, (struct visit){{pid, ALL_DESCRIPTORS}, .cost = VISIT_COST + st.st_size});
    return true;
}

static int by_order(const void *a, const void *b)
{
    const struct visit *x = a, *y = b;
    return (x->order > y->order) - (x->order < y->order);
}

/* Assumes that the chance of the n-th newest process is proportional to 1/n, and sorts by cost for each chance. */
static void sort_visits(struct socket_search *s)
{
    if (s->n_visits == 0) return;

    /* Pids wrap around, so the highest one need not be the newest. */
    unsigned newest = 0;
    FILE *load = fopen(PROC_FOLDER "/loadavg", "re");
    if (load && fscanf(load, "%*s %*s %*s %*s %u", &newest) != 1) newest = 0;
    if (load) fclose(load);
    for (size_t i = 0; i < s->n_visits; i++) s->visits[i].order = newest - (unsigned)s->visits[i].next.pid;
    qsort(s->visits, s->n_visits, sizeof *s->visits, by_order);

    for (size_t i = 0; i < s->n_visits; i++) s->visits[i].order = (int64_t)(i + 1) * s->visits[i].cost;
    qsort(s->visits, s->n_visits, sizeof *s->visits, by_order);
}

/* --- passes --- */

static void pass_begin(struct socket_search *s)
{
    s->pass++;
    s->stage = PASS_RECENT;
    s->n_visits = s->at = 0;
    for (size_t i = 0; i < RECENT_MOST && s->recent[i].pid; i++) add_visit(s, (struct visit){.next = s->recent[i]});
    if (s->recent[0].pid) add_visit(s, (struct visit){.next = {s->recent[0].pid, ALL_DESCRIPTORS}});
}

/* Returns true if a pending query is older than the present pass. */
static bool pass_is_needed(const struct socket_search *s)
{
    return oldest_query(s) && oldest_query(s)->pass <= s->pass;
}

static void pass_continue(struct socket_search *s)
{
    if (s->stage == PASS_LISTING) {
        if (continue_listing(s)) return;
        close_folder(s);
        sort_visits(s);
        s->stage = PASS_ALL;
    } else if (s->at < s->n_visits) {
        if (continue_visit(s, &s->visits[s->at])) return;
        close_folder(s);
        s->at++;
    } else if (s->stage == PASS_RECENT) {
        s->n_visits = s->at = 0;
        s->folder = opendir(PROC_FOLDER);
        s->stage = PASS_LISTING;
    } else {
        while (pass_is_needed(s)) query_end(s, oldest_query(s));
    }
}

/* --- the search --- */

struct socket_search *socket_search_new(void)
{
    struct socket_search *s = xcalloc(1, sizeof *s);
    list_init(&s->queries);
    return s;
}

void socket_search_free(struct socket_search *s)
{
    if (!s) return;
    close_folder(s);
    map_free(&s->by_inode);
    free(s->visits);
    free(s);
}

void socket_search_add(struct socket_search *s, struct socket_query *query, unsigned long inode, uid_t user)
{
    *query = (struct socket_query){.is_pending = inode != 0 && may_examine(user), .inode = inode, .pass = s->pass + 1};
    if (!query->is_pending) return;

    list_append(&s->queries, &query->link);
    map_put(&s->by_inode, inode, query);
    const struct descriptor seen = s->seen[inode % SEEN_SLOTS];
    if (is_socket(seen, inode)) query_answer(s, query, seen);
}

bool socket_search_run(struct socket_search *s, int64_t until_us)
{
    while (oldest_query(s)) {
        if (s->stage == PASS_NONE) pass_begin(s);
        pass_continue(s);
        if (!pass_is_needed(s)) {
            close_folder(s);
            s->stage = PASS_NONE;
        }
        if (clock_us() >= until_us) break;
    }

    s->described.pid = 0; /* a process can change its name */
    return oldest_query(s) != NULL;
}
