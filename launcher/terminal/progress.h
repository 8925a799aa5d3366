/* Progress and interruption of long operations. After one second, a progress line appears on the terminal. Ctrl-C can
 * be deferred to a point where the operation can stop and report what was done. A process can have only one such
 * operation at a time. */
#ifndef LAUNCHER_PROGRESS_H
#define LAUNCHER_PROGRESS_H

#include <stdbool.h>
#include <stddef.h>

/* Starts a progress line on standard error, if that is a terminal. It appears after one second: "3 s  reading zoo2:
 * 120000 of 1000000 znodes". Another call during the same operation replaces the description. */
void progress_begin(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Sets the progress in znodes. total is 0 if it is unknown. It is cheap enough to call for each znode. */
void progress_at(size_t done, size_t total);
/* Returns true if a progress line was started. */
bool progress_on(void);
/* Removes the progress line. Call it before printing anything else. It has no effect without progress_begin(). */
void progress_end(void);

/* Replaces the progress line now, if standard error is a terminal. It is for an operation with a loop of its own, which
 * needs no progress_begin(). */
void progress_show(const char *format, ...) __attribute__((format(printf, 1, 2)));
/* Erases the progress line if one is visible, without ending it. */
void progress_hide(void);

/* Makes Ctrl-C (or SIGTERM) print words and exit immediately with EXIT_INTERRUPTED. For the time before an operation
 * has changed anything. words is borrowed. */
void interrupt_print(const char *words);
/* Makes Ctrl-C (or SIGTERM) print words and end the process by the same signal, so that a shell stops the calling
 * script. For a command that waits while another process does the work. Takes ownership of words. An ignored signal
 * stays ignored. */
void interrupt_report(char *words);
/* Blocks SIGINT, SIGTERM, SIGHUP and SIGUSR1 until the next call of interrupt_report() or interrupt_deliver(). */
void interrupt_defer(void);
void interrupt_deliver(void);
/* Replaces the words of interrupt_report() by a constant text. NULL restores them. */
void interrupt_replace(const char *words);
/* Makes the first Ctrl-C only set interrupted(), so that the operation can end cleanly. The second one ends the
 * process. */
void interrupt_note(void);
void interrupt_release(void);
bool interrupted(void);

#endif
