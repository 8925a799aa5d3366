/* Describes a process and its ancestors. A process in a sandbox has a second record with its inner pid. */
#include "os/process/owner_records.h"

enum { ANCESTORS_MOST = 16 }; /* for each process; a build tool and its scripts need about six */

/* A test may know only the pid of the script that has started a client, and select it after both have exited. */
static void add_ancestors(pid_t pid, pid_t *last_pid, owner_record_fn *add, void *arg)
{
    struct socket_owner process;
    pid_t parent = 0;
    if (pid == *last_pid || !socket_owner_describe(pid, &process, &parent)) return;
    *last_pid = pid;

    for (int n = 0; n < ANCESTORS_MOST && parent > 1 && socket_owner_describe(parent, &process, &parent); n++) {
        struct usage_record record = {USAGE_ANCESTOR, .session = pid, .number = process.pid};
        add(arg, record, SLICE_OF(""));
        record.number = process.inner_pid;
        if (process.inner_pid != process.pid) add(arg, record, SLICE_OF(""));
    }
}

void owner_records_add(int64_t session, const struct socket_owner *owner, pid_t *last_pid, owner_record_fn *add,
                       void *arg)
{
    if (!owner->pid) return;

    /* In this order, a reader that finds the process also finds its ancestors. */
    add_ancestors(owner->pid, last_pid, add, arg);

    struct usage_record record = {USAGE_PROCESS, .session = session, .number = owner->pid};
    add(arg, record, slice_str(owner->name));
    record.number = owner->inner_pid;
    if (owner->inner_pid != owner->pid) add(arg, record, slice_str(owner->name));
}
