/* Each server of the launcher has the fault layer below its store. Without a fault, the layer must pass each sync to
 * the system. The other tests see only the reports of the layer, so this one counts the system calls. It also
 * tests which changes of names a sync protects, and when a store must expect a fault. */
#ifdef __linux__

#include <sys/wait.h>

#include "faults/disk/power.h"
#include "store/faults.h"
#include "tests/lib/store_folder.h"

static int file_syncs, folder_syncs; /* the threads of a store never sync at the same time here */

static int count_sync(int fd)
{
    struct stat st;
    if (fstat(fd, &st) != 0) return -1;
    if (S_ISDIR(st.st_mode))
        folder_syncs++;
    else
        file_syncs++;
    return 0;
}

int fsync(int fd)
{
    return count_sync(fd);
}

int fdatasync(int fd)
{
    return count_sync(fd);
}

static void use_the_real_disk(bool relaxed)
{
    config.relaxed = relaxed;
    fault_set(&(struct fault_plan){.room = -1});
    file_syncs = folder_syncs = 0;
}

CASE("syncs", setup, teardown)

TEST_LOOP(each_append_is_synced_unless_the_store_is_relaxed, 0, 2)
{
    enum { APPENDS = 5 };
    use_the_real_disk(_i);
    struct store *s = open_store();
    for (int zxid = 1; zxid <= APPENDS; zxid++) {
        int before = file_syncs;
        append_now(s, zxid);
        ck_assert_int_eq(file_syncs > before, !_i);
    }
    store_close(s);
}

TEST(a_snapshot_and_its_name_are_synced)
{
    store_close(open_store());
    use_the_real_disk(false);
    ck_works(write_snapshot(data, 2));
    ck_assert_int_gt(file_syncs, 0);

    folder_syncs = 0;
    ck_works(dir_sync(data, &why));
    ck_assert_int_eq(folder_syncs, 1);
}

TEST(each_kind_of_fault_counts_as_planned)
{
    const struct fault_plan plans[] = {
        {.room = 0}, {.room = -1, .sync_ms = 1}, {.room = -1, .fail_at[FAULT_WRITE] = 1}};
    for (size_t i = 0; i < sizeof plans / sizeof *plans; i++) {
        fault_set(&plans[i]);
        ck_assert(disk_faults->planned());
    }
    fault_set(&(struct fault_plan){.room = -1});
    ck_assert(!disk_faults->planned());
}

/* A power failure blocks the disk of its process for good, so it happens in a child. */
TEST_LOOP(a_power_failure_undoes_the_names_of_a_folder_that_is_not_synced, 0, 2)
{
    put_file(data, "old", SLICE_OF("x"));
    put_file(data, "deleted", SLICE_OF("x"));
    char *deleted = xasprintf("%s/data/deleted", folder);

    pid_t child = fork();
    if (child == 0) {
        struct power_loss loss;
        sqlite3_vfs *vfs = sqlite3_vfs_find(disk_faults->vfs);
        alarm(20);
        power_watch();
        bool is_done = disk_faults->rename("data/old", "data/new") == 0 && vfs->xDelete(vfs, deleted, 0) == SQLITE_OK;
        if (_i) is_done &= dir_sync(data, &why) == 0;
        power_lose(1, &loss);
        _exit(!is_done || loss.names != (_i ? 0 : 2));
    }

    int status;
    ck_assert_int_eq(waitpid(child, &status, 0), child);
    ck_assert_int_eq(status, 0);
    ck_assert_int_eq(access("data/new", F_OK) == 0, _i);
    ck_assert_int_eq(access("data/old", F_OK) == 0, !_i);
    ck_assert_int_eq(access(deleted, F_OK) == 0, !_i);
    free(deleted);
}

UNIT("fault_sync")

#else

/* Other systems do not let a program replace the system calls of SQLite. */
int main(void)
{
    return 77;
}

#endif
