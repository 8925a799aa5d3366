/* Each server of the launcher has the fault layer below its store. Without a fault, the layer must pass each sync to
 * the system. The other tests see only the reports of the layer, so this one counts the system calls. */
#ifdef __linux__

#include "tests/unit/store_folder.h"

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

UNIT("fault_sync")

#else

/* Other systems do not let a program replace the system calls of SQLite. */
int main(void)
{
    return 77;
}

#endif
