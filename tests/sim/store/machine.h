/* A simulated server with the real store: the program sim_store.
 *
 * It runs the seeds of the simulator with server/store and server/runtime/iteration.c in place of the model of a disk.
 * Their sources are unchanged, and SQLite is the real library. The parts, from the lowest:
 *
 *   fs.c         a file system that loses unsynced data and names in a power failure
 *   process.c    calls of the file system that take time, stall and fail
 *   threads.c    the log thread and the snapshot writer as coroutines, in an order that the seed determines
 *   system.c     the calls of the system, to which redirect.h leads the store
 *   vfs.c        the calls of SQLite
 *   durable.c    the check that the store keeps what it has reported
 *   runtime.c    the network and the event loop that iteration.c expects
 *   outer.c      the files in an older layout
 *   machine.c    starts and crashes
 *
 * No other program opens the files, so readers of log.db are left to the unit tests. */
#ifndef SIM_STORE_MACHINE_H
#define SIM_STORE_MACHINE_H

#include "tests/sim/store/durable.h"
#include "tests/sim/store/process.h"

#define MACHINE_DATA      "/zoo/data"
#define MACHINE_SNAPSHOTS MACHINE_DATA "/version-2"

struct runtime;

enum sync_habit { SYNCS_ALWAYS, SYNCS_NEVER, SYNCS_SOMETIMES }; /* forceSync at the starts of a server */

struct machine {
    struct process process;
    struct durable *durable;
    struct runtime *runtime; /* NULL while the server is down */

    /* settings, which the seed chooses */
    struct store_tuning tuning;
    const char *data_dir, *log_dir;
    enum sync_habit habit;
    int purge_keep;

    bool unforced; /* a relaxed store has written the files, so a power failure may damage them */
    bool has_started; /* the last start has succeeded, so all files are in version-2 */
};

/* --- outer.c --- */

/* Rearranges the files of a server that is down into layout 1 or 2. Their unsynced content stays unsynced. */
void outer_arrange(struct machine *m);
/* Replaces the links to the log with copies of its files, as `cp -L` does. */
void outer_copy(struct machine *m);

/* --- runtime.c --- */

/* Starts the threads of a loaded store, and takes ownership of it. */
void runtime_open(struct machine *m, struct store *store);
/* Runs an iteration of the event loop, unless one is running. The server may be down afterwards. */
void runtime_iterate(struct machine *m);
/* Ends the threads of a dead process, and frees its store. */
void runtime_close(struct machine *m);

#endif
