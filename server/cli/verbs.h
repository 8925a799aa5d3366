/* The command line of zkserver, for main.c and the files of its verbs: start, stop, restart and status as in
 * zkServer.sh, purge as in zkCleanup.sh, rebuild and import. Source: bin/zkServer.sh, PurgeTxnLog.java (3.8.0);
 * docs/apache/admin.md 5. */
#ifndef SERVER_VERBS_H
#define SERVER_VERBS_H

#include <stdbool.h>

struct conf;

/* Folder and name of the log of a background server. */
#define LOG_FOLDER_VARIABLE "ZOO_LOG_DIR"
#define LOG_FILE_VARIABLE   "ZOO_LOG_FILE"

/* Each takes the path of a zoo.cfg and returns the exit code. */
int verb_start(const char *path);
int verb_start_foreground(const char *path);
int verb_stop(const char *path);
int verb_restart(const char *path);
int verb_status(const char *path);
/* Deletes old snapshots of a stopped server. Keeps the newest ones, and the log since the oldest of these. */
int verb_purge(const char *path, int keep);
/* Moves the data of a stopped member to another folder, so that the member synchronises with the others when it
 * starts. salvages: the server keeps the intact beginning of its damaged data. */
int verb_rebuild(const char *path, bool salvages);
/* Imports Apache ZooKeeper's data from the same folders, which are not changed. The server must be stopped and have no
 * data. no_logs: accept a snapshot without a complete log. */
int verb_import(const char *path, bool no_logs);

/* --- the verb status (status.c) --- */

/* Prints the port and the mode of the server. Returns an exit code; EXIT_FINISHED if the server has answered. */
int status_show(const struct conf *c);
/* Returns the client port of the configuration if it accepts no connection. Returns 0 if it does, or is not fixed. */
int status_closed_port(const struct conf *c);

/* --- the variables of the container image `zookeeper` (container.c) --- */

/* Prepares the files, then replaces this process by a command, like the entry point. Returns the exit code if that
 * fails, or -1 if the command is empty. */
int container_run(char *const *command);

/* --- zkserver under the names of Kafka's scripts (kafka_script.c) --- */

/* Runs the script that argv[0] names. Returns its exit code, or -1 if the program has another name. */
int kafka_script_run(int argc, char **argv);

/* --- zkserver under the name zkServer.sh (script.c) --- */

/* Determines from argv[0] whether the program was called as zkServer.sh, and sets the folder of the configuration. */
void script_begin(const char *argv0);
bool script_called(void);

/* Sets folder and name of the log as the script does, unless the environment contains them. */
void script_set_log(void);
/* Warns on standard error if the user has set the folder of the log in bin/zkEnv.sh. */
void script_check_env_file(void);

/* Prints the usage of the script, and returns its exit code. */
int script_usage(const char *argv0);
/* Prints a shell command that runs the server. Returns 0. */
int script_print_command(const char *path);
/* Runs the verb print-classpath, which scripts for Apache ZooKeeper 3.10 may use. */
int script_print_class_path(const char *path);
/* Returns the exit code of the script for a command. */
int script_exit_code(const char *verb, int code);

#endif
