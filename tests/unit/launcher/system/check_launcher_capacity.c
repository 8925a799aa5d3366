/* Tests of the limits of control groups, and of the number of usable and of spare processors. */
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/system/capacity.h"
#include "launcher/system/control_groups.h"
#include "tests/lib/unit.h"

CASE("capacity", NULL, NULL)

/* The groups of a process, the files and folders (without a text) of the control groups, and their limits; 0: none. */
static const struct {
    const char *groups, *files[4][2];
    int64_t quota, memory;
} rows[] = {
    {"0::/\n", {{"cpu.max", "max 100000\n"}}, 0, 0},
    {"0::/\n", {{"cpu.max", "150000 100000\n"}}, 2, 0},
    {"0::/\n", {{"cpu.max", "1000 0\n"}}, 0, 0},
    {"0::/a/b\n", {{"a"}, {"a/b"}, {"a/cpu.max", "100000 100000\n"}, {"a/b/cpu.max", "400000 100000\n"}}, 1, 0},
    {"5:memory:/x\n4:cpu:/outside\n",
     {{"cpu"}, {"cpu/cpu.cfs_quota_us", "300000\n"}, {"cpu/cpu.cfs_period_us", "100000\n"}},
     3,
     0},
    {"4:cpu:/\n", {{"cpu"}, {"cpu/cpu.cfs_quota_us", "-1\n"}, {"cpu/cpu.cfs_period_us", "100000\n"}}, 0, 0},
    {"nonsense", {{NULL}}, 0, 0},
    {"0::/\n", {{"memory.max", "max\n"}, {"memory.current", "100\n"}}, 0, 0},
    {"0::/\n", {{"memory.max", "1000\n"}, {"memory.current", "100\n"}}, 0, 900},
    {"0::/\n",
     {{"memory.max", "1000\n"},
      {"memory.current", "990\n"},
      {"memory.stat", "file 900\nshmem 100\ninactive_file 500\nactive_file 300\n"}},
     0,
     810},
    {"5:memory:/\n",
     {{"memory"},
      {"memory/memory.limit_in_bytes", "50\n"},
      {"memory/memory.usage_in_bytes", "48\n"},
      {"memory/memory.stat", "inactive_file 1\ntotal_inactive_file 30\ntotal_active_file 10\n"}},
     0,
     42},
    {"5:memory:/\n",
     {{"memory"}, {"memory/memory.limit_in_bytes", "50\n"}, {"memory/memory.usage_in_bytes", "8\n"}},
     0,
     42},
};

static void write_text(const char *path, const char *text)
{
    FILE *f = fopen(path, "w");
    ck_assert(f && fputs(text, f) >= 0 && fclose(f) == 0);
}

TEST_LOOP(limits_of_control_groups, 0, sizeof rows / sizeof *rows)
{
    char *root = xasprintf("%s/processors-XXXXXX", getenv("TMPDIR") ? getenv("TMPDIR") : "/tmp"), *paths[5];
    size_t n = 1;
    ck_assert_ptr_nonnull(mkdtemp(root));
    paths[0] = xasprintf("%s/groups", root);
    write_text(paths[0], rows[_i].groups);
    for (; n <= 4 && rows[_i].files[n - 1][0]; n++) {
        const char *text = rows[_i].files[n - 1][1];
        paths[n] = xasprintf("%s/%s", root, rows[_i].files[n - 1][0]);
        if (text) write_text(paths[n], text);
        if (!text) ck_assert_int_eq(mkdir(paths[n], 0700), 0);
    }
    const struct control_groups groups = {paths[0], root};
    ck_assert_int_eq(control_groups_processors(&groups), rows[_i].quota ? rows[_i].quota : NO_GROUP_LIMIT);
    ck_assert_int_eq(control_groups_free_memory(&groups), rows[_i].memory ? rows[_i].memory : NO_GROUP_LIMIT);
    while (n-- > 0) {
        remove(paths[n]);
        free(paths[n]);
    }
    rmdir(root);
    free(root);
}

TEST(not_more_than_the_machine_has)
{
    ck_assert_int_ge(processors_usable(), 1);
    ck_assert_int_le(processors_usable(), sysconf(_SC_NPROCESSORS_ONLN));
}

/* The work of four processors in one second, and the free gigabytes of 16 at the start. */
static const struct {
    int64_t busy_ms, gigabytes;
    long spare;
} loads[] = {{0, 16, 3}, {1500, 16, 2}, {2900, 8, 1}, {3000, 16, 0}, {64000, 16, 0}, {0, 7, 0}, {0, 0, 0}};

TEST_LOOP(spare_processors, 0, sizeof loads / sizeof *loads)
{
    const struct load first = {.memory = (int64_t)16 << 30};
    const struct load now = {1000000, 1000 * loads[_i].busy_ms, loads[_i].gigabytes << 30};
    ck_assert_int_eq(load_spare_processors(&first, &first, &now, 4), loads[_i].spare);
}

UNIT("launcher_capacity")
