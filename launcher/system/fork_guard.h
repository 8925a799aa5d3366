/* Keeps other threads out of SQLite while this process forks a child that uses SQLite without an exec. Such a child
 * would inherit a locked mutex, which no thread ever unlocks. */
#ifndef LAUNCHER_FORK_GUARD_H
#define LAUNCHER_FORK_GUARD_H

/* A thread calls these before and after it uses SQLite. */
void fork_guard_enter(void);
void fork_guard_leave(void);

/* The main thread calls these before and after the fork. The first one waits for the other threads. */
void fork_guard_close(void);
void fork_guard_open(void);

#endif
