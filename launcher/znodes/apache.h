/* Data directories (dataDir) of Apache ZooKeeper. Their server must not run. */
#ifndef LAUNCHER_APACHE_H
#define LAUNCHER_APACHE_H

#include "launcher/znodes/state.h"

/* Returns the directory of the logs, which the caller frees. It is the dataLogDir of a zoo.cfg in dir, next to it or in
 * conf/ next to it, if that file refers to this dataDir; otherwise it is dir. */
char *apache_log_dir(const char *dir);

/* Writes a state to version-2 in dir: a snapshot, a log with the transactions that still exist, and the epoch files.
 * Creates dir if it does not exist. It must not contain data, or be a dataDir of zkserver. Returns an exit code, with
 * *why on failure. */
int apache_write(const struct state *s, const char *dir, char **why);

#endif
