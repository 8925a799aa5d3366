/* The process of a simulated server, as the store sees it: threads, and calls that take time and can fail.
 *
 * Threads are coroutines. A thread runs until it sleeps in a call or waits for a condition, and a timer of the world
 * continues it. So the seed determines the order of all steps. The event loop runs on the world's own stack. Its calls
 * can fail, but take no time; while it waits, the other threads run without delays.
 *
 * A process that has died continues to run, but all its calls fail without an effect. In that way, its threads end and
 * SQLite frees its memory. */
#ifndef SIM_STORE_PROCESS_H
#define SIM_STORE_PROCESS_H

#include "tests/sim/sim_world.h"
#include "tests/sim/store/fs.h"

enum { DESCRIPTORS_MAX = 16 };

/* The kinds of calls. CALL_NAME changes a folder. CALL_READ stands for all calls that change nothing, except the
 * listing of a folder. */
enum call { CALL_READ, CALL_LIST, CALL_WRITE, CALL_NAME, CALL_SYNC, CALL_KINDS };

struct descriptor {
    struct inode *inode; /* NULL: unused */
    size_t offset;
};

struct process {
    struct sim_server *server;
    struct fs *fs;
    struct descriptor descriptors[DESCRIPTORS_MAX];
    struct timer woken;                  /* the event loop's next iteration; set by process_wake() */
    void (*on_death)(struct process *p); /* called by the world after the process has died on one of its threads */

    bool lacks_hard_links, lacks_symlinks; /* properties of the file system */

    /* faults */
    bool dead;
    bool faultless;          /* no call fails or stalls */
    int64_t fail_odds;       /* while the disk is failing, one of this many calls fails */
    int fail_in;             /* the number of calls until one fails; 0: none */
    int failures;            /* the number of calls that have failed */
    bool stalls[CALL_KINDS]; /* the next call of this kind on a thread stalls, also after a restart */

    /* threads */
    struct list threads;
    struct thread *running;  /* NULL: the event loop */
    const void *loop_awaits; /* the condition for which the event loop waits, or NULL */
    bool hurried;            /* the event loop waits, so threads do not sleep */
    int locks;               /* the number of mutexes that are locked */
};

/* The process whose code runs, or NULL. All functions below apply to it. */
extern struct process *current;

/* Begins a call of the file system: lets its time pass, and decides its result. Returns 0, or the error number, which
 * is also in errno. */
int process_call(enum call call);
/* Syncs a file or a folder. Returns like process_call(). */
int process_sync(struct inode *i);
/* Writes to a file. A write that fails may have written some bytes. Returns like process_call(). */
int process_write(struct inode *file, const void *from, size_t len, size_t at);
/* A point at which the process dies if server_kill_midway() has chosen it. Returns whether the process is dead. */
bool process_dies_here(void);
/* Schedules an iteration of the event loop. */
void process_wake(void);

/* --- threads.c --- */

/* Suspends the running thread for this time. Returns immediately in the event loop. */
void thread_sleep(int64_t us);
/* Returns whether the running thread was started with this function. */
bool thread_runs(void *(*run)(void *arg));

/* --- vfs.c --- */

/* Makes the file system of the current process the default VFS of SQLite. */
void vfs_install(void);

#endif
