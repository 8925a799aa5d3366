/* Searches /proc for the process that has a socket. */
#include "os/process/socket_owner.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "os/clock.h"
#include "os/files/folder.h"
#include "os/process/platform.h"

enum { STEP_US = 2000 };

/* The time of the wall clock would depend on the load of the machine. */
static int64_t processor_us(void)
{
    return clock_read_us(CLOCK_THREAD_CPUTIME_ID);
}

static bool has_socket(pid_t pid, unsigned long inode)
{
    unsigned long *inodes;
    bool found = false;
    for (size_t i = platform_socket_inodes(pid, &inodes); i-- > 0;) found |= inodes[i] == inode;
    free(inodes);
    return found;
}

static int by_descending_pid(const void *a, const void *b)
{
    return *(const pid_t *)b - *(const pid_t *)a;
}

/* Returns the newest process that has the socket, or 0. */
static pid_t search(struct socket_search *s, unsigned long inode)
{
    struct folder_list proc = folder_list("/proc");
    pid_t *pids = xcalloc(proc.n + 1, sizeof *pids), found = 0;
    for (size_t i = 0; i < proc.n; i++) pids[i] = (pid_t)strtol(proc.names[i], NULL, 10);
    qsort(pids, proc.n, sizeof *pids, by_descending_pid);

    const pid_t *pid = pids;
    while (s->below && *pid >= s->below) pid++;
    for (int64_t until_us = processor_us() + STEP_US; *pid > 0 && !found && processor_us() < until_us; pid++) {
        s->below = *pid;
        if (has_socket(*pid, inode)) found = *pid;
    }
    s->has_ended = found || *pid <= 0;

    free(pids);
    folder_list_free(&proc);
    return found;
}

/* Describes a process in *owner. Returns its parent, or 0. */
static pid_t describe(pid_t pid, struct socket_owner *owner)
{
    char line[256];
    int parent = 0;
    *owner = (struct socket_owner){.pid = pid, .inner_pid = pid};
    snprintf(line, sizeof line, "/proc/%ld/status", (long)pid);
    FILE *status = fopen(line, "re");
    if (!status) return 0;

    while (fgets(line, sizeof line, status)) {
        sscanf(line, "Name:\t%31[^\n]", owner->name);
        sscanf(line, "PPid:\t%d", &parent);
        if (strncmp(line, "NSpid:\t", strlen("NSpid:\t")) == 0)
            owner->inner_pid = (pid_t)strtol(strrchr(line, '\t'), NULL, 10);
    }
    fclose(status);
    return parent;
}

bool socket_search_step(struct socket_search *s, int fd, struct socket_owner *owner)
{
    int64_t began_us = processor_us();
    unsigned long inode;
    pid_t found = 0;
    s->has_ended = true;
    if (platform_peer_inode(fd, &inode) && inode != 0) {
        bool is_same_owner = !s->below && owner->pid && has_socket(owner->pid, inode);
        found = is_same_owner ? owner->pid : search(s, inode);
    }

    pid_t parent = found ? describe(found, owner) : 0;
    while (parent > 0 && has_socket(parent, inode)) parent = describe(parent, owner);
    s->took_us = processor_us() - began_us;
    return found != 0;
}
