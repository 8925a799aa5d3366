/* The folders and variables of an Apache ZooKeeper deployment: bin/ with zkServer.sh and zkCli.sh, conf/ with zoo.cfg,
 * zookeeper-env.sh and java.env. Source: bin/zkEnv.sh (3.9); docs/apache/admin.md 5. */
#ifndef FILES_DEPLOYMENT_H
#define FILES_DEPLOYMENT_H

#include <stdbool.h>

#include "base/bytes.h"

/* The folder of the configuration, and the name of zoo.cfg in it. */
#define DEPLOYMENT_FOLDER "ZOOCFGDIR"
#define DEPLOYMENT_CONF   "ZOOCFG"

/* If an installed script such as zkServer.sh has started this program, replaces argv[0] with the path of that script.
 * Call it before other functions get argv[0]. */
void deployment_take_script(char **argv);

/* Returns the folder above the one that contains this program, without following links. The caller frees it. */
char *deployment_around(const char *argv0);

/* Returns the folder of the deployment if this program was called as `script`, with or without .sh: the one
 * that contains bin/, or the current folder if only that has a conf/. Symbolic links are not followed, so that a link
 * in bin/ belongs to the deployment around it. Returns NULL if the program was called by another name. The caller frees
 * the result. */
char *deployment_of(const char *argv0, const char *script);

/* Returns true if this program was called by this name, with or without .sh. */
bool deployment_is_called(const char *argv0, const char *name);

/* Returns true if `top` contains a folder with this name. */
bool deployment_has_folder(const char *top, const char *name);
/* Returns true if the folder contains conf/. */
bool deployment_is_complete(const char *top);

/* Sets $ZOOCFGDIR unless it is set: to conf/ in `top`, or to the current folder if there is none. */
void deployment_enter(const char *top);

/* Variables on top of the environment of this process. Zero-initialised is valid and empty. */
struct deployment_env {
    struct deployment_variable {
        char *name, *value;
    } *items;
    size_t n;
    struct bytes problems; /* one line for each unreadable file, and for each line that only a shell can run */
};

/* Adds the variables of zookeeper-env.sh and java.env in a folder. */
void deployment_env_read(struct deployment_env *e, const char *folder);
/* Returns the value in e, or else in the environment; NULL if the variable is not set. The value is borrowed. */
const char *deployment_env_get(const struct deployment_env *e, const char *name);
void deployment_env_set(struct deployment_env *e, const char *name, const char *value);
/* Sets the variables in the environment of this process, and prints the problems on standard error. */
void deployment_env_export(const struct deployment_env *e);
void deployment_env_free(struct deployment_env *e);

/* Reads the variables in a folder, and exports them. */
void deployment_variables(const char *folder);

#endif
