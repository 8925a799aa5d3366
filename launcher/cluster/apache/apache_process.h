/* The process of a member that runs Apache ZooKeeper. */
#ifndef LAUNCHER_APACHE_PROCESS_H
#define LAUNCHER_APACHE_PROCESS_H

#include <stdbool.h>
#include <stdint.h>

#include "launcher/cluster/cluster.h"

/* --- its command line (apache_command.c) --- */

/* Returns the command line for a server that starts with the file conf in this place. It uses the folder home, or else
 * $ZOOKEEPER_HOME or Debian's package, and the JVM from $JAVA_HOME or $PATH. Like zkServer.sh, it adds $SERVER_JVMFLAGS
 * and $JVMFLAGS; if neither is set, it uses flags that suit several servers on one machine. variables: two environment
 * variables, or NULL. The caller frees the result with command_free(). Returns NULL with *why if a program is missing.
 */
char **apache_command(const char *conf, const struct start_place *place, const char *home, char *const variables[2],
                      char **why);

/* --- its wall clock, and the detours of its connections (apache_clock.c) --- */

/* Prepares the clock for a process that is about to start: creates a clock file with offset 0 and the
 * server's detours. Sets two environment variables, NAME=VALUE, which the caller frees. Returns false if the clock of
 * the process cannot be changed; the process can start nevertheless. */
bool apache_clock_prepare(const struct member *m, char *variables[2]);
/* Adds the detours of m after the first n to the file of its running process. */
void apache_clock_add_detours(const struct member *m, size_t n);
/* Returns the path of that file, which the caller frees. */
char *apache_clock_path(int id);
/* Returns true if the process of this server uses such a clock. */
bool apache_clock_there(int id);
/* Sets the offset of the clock in milliseconds. Returns false if the process has no such clock. */
bool apache_clock_shift(int id, int64_t ms);

/* --- its log (apache_log.c) --- */

/* Returns why the server has ended, according to its log, or the last line of the log. The caller frees the text.
 * Returns NULL if the log is empty. */
char *apache_log_reason(const char *path);
/* Returns true if the last exception of the last process was thrown while it loaded its data. */
bool apache_log_failed_to_load(const char *path);
/* Returns true if, in addition, neither the JVM nor the system nor a setting has caused that exception. */
bool apache_log_refused_files(const char *path);

#endif
