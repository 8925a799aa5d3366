/* Reads the limits of control groups. Source: Documentation/admin-guide/cgroup-v2.rst, cgroup-v1/memory.rst and
 * scheduler/sched-bwc.rst of Linux. */
#include "launcher/system/control_groups.h"

#include <inttypes.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "os/process/proc_folder.h"

const struct control_groups own_control_groups = {PROC_FOLDER "/self/cgroup", "/sys/fs/cgroup"};

/* --- one group --- */

/* Returns the limit of the group in this folder, or NO_GROUP_LIMIT. */
typedef int64_t limit_fn(const char *folder);

/* Reads the numbers at the start of a file. Returns how many of the two it has. */
static int read_numbers(const char *folder, const char *name, int64_t *first, int64_t *second)
{
    char *path = xasprintf("%s/%s", folder, name);
    FILE *f = fopen(path, "re");
    int n = f ? fscanf(f, "%18" SCNd64 " %18" SCNd64, first, second) : 0;
    if (f) fclose(f);
    free(path);
    return n;
}

static bool read_number(const char *folder, const char *name, int64_t *number)
{
    int64_t unused;
    return read_numbers(folder, name, number, &unused) > 0;
}

/* A group without a quota has the word "max" in version 2, and -1 in version 1. */
static int64_t processors_of(const char *folder)
{
    int64_t quota = 0, period = 0;
    bool known = read_numbers(folder, "cpu.max", &quota, &period) == 2 ||
                 (read_number(folder, "cpu.cfs_quota_us", &quota) && read_number(folder, "cpu.cfs_period_us", &period));
    return known && quota > 0 && period > 0 ? (quota - 1) / period + 1 : NO_GROUP_LIMIT;
}

/* Returns the size of the group's page cache, which the kernel frees on demand. It does not include the files of a
 * tmpfs. prefix: of the keys that include the groups below this one. */
static int64_t cache_of(const char *folder, const char *prefix)
{
    char *path = xasprintf("%s/memory.stat", folder), key[64];
    FILE *f = fopen(path, "re");
    int64_t cache = 0;
    for (int64_t size; f && fscanf(f, "%63s %" SCNd64, key, &size) == 2;) {
        const char *name = strncmp(key, prefix, strlen(prefix)) == 0 ? key + strlen(prefix) : "";
        if (strcmp(name, "inactive_file") == 0 || strcmp(name, "active_file") == 0) cache += size;
    }
    if (f) fclose(f);
    free(path);
    return cache;
}

/* A group without a limit has the word "max" in version 2, and a huge number in version 1. */
static int64_t free_memory_of(const char *folder)
{
    int64_t most = 0, used = 0;
    if (read_number(folder, "memory.max", &most) && read_number(folder, "memory.current", &used))
        used -= cache_of(folder, "");
    else if (read_number(folder, "memory.limit_in_bytes", &most) && read_number(folder, "memory.usage_in_bytes", &used))
        used -= cache_of(folder, "total_");
    else
        return NO_GROUP_LIMIT;

    if (used < 0) used = 0; /* the files are read at different times */
    return most > used ? most - used : 0;
}

/* --- all groups of a process --- */

static int64_t lower(int64_t a, int64_t b)
{
    return a < b ? a : b;
}

/* The limits of all parents apply. A container may have its own group as the root, and lack the other folders. */
static int64_t lowest_of_path(const char *root, const char *controllers, char *path, limit_fn *limit_of)
{
    int64_t lowest = NO_GROUP_LIMIT;
    for (char *end = path + strlen(path); end; end = strrchr(path, '/')) {
        *end = '\0';
        char *folder = xasprintf("%s/%s%s", root, controllers, path);
        lowest = lower(lowest, limit_of(folder));
        free(folder);
    }
    return lowest;
}

static int64_t lowest_limit(const struct control_groups *g, limit_fn *limit_of)
{
    FILE *f = fopen(g->list, "re");
    char line[4096]; /* "0::/path" or "4:cpu,cpuacct:/path" */
    int64_t lowest = NO_GROUP_LIMIT;
    while (f && fgets(line, sizeof line, f)) {
        char *rest = line;
        strsep(&rest, ":");
        const char *controllers = strsep(&rest, ":");
        if (rest) lowest = lower(lowest, lowest_of_path(g->root, controllers, strsep(&rest, "\n"), limit_of));
    }
    if (f) fclose(f);
    return lowest;
}

int64_t control_groups_processors(const struct control_groups *g)
{
    return lowest_limit(g, processors_of);
}

int64_t control_groups_free_memory(const struct control_groups *g)
{
    return lowest_limit(g, free_memory_of);
}
