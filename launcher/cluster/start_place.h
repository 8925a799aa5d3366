/* The surroundings in which a server starts: its working folder, and the variables of zookeeper-env.sh and java.env.
 * Both change the meaning of its configuration. So the launcher reads a member's configuration only through this file,
 * and gets the values that `zkserver start FILE` would get in that folder. */
#ifndef LAUNCHER_START_PLACE_H
#define LAUNCHER_START_PLACE_H

#include <stdbool.h>

#include "base/slice.h"

struct conf;
struct deployment_env;

/* Zero-initialised: the server runs in the current directory, without such files. Both folders are relative to `base`,
 * or absolute. */
struct start_place {
    char *base;       /* the cluster's folder: "." or an absolute path */
    char *folder;     /* the working folder, without symbolic links; NULL: `base` */
    char *env_folder; /* the folder of zookeeper-env.sh and java.env, which need not exist */
};

/* Returns a place with copies of the texts. The caller calls start_place_free(). */
struct start_place start_place_new(const char *base, const char *folder, const char *env_folder);
struct start_place start_place_copy(const struct start_place *p);
void start_place_free(struct start_place *p);

/* --- paths; the caller frees each result --- */

/* Converts a path that is relative to `base` to one for the calling process. */
char *start_place_from_base(const struct start_place *p, const char *path);
/* Converts a path in the server's configuration to one for the launcher, which is relative to `base` or absolute. */
char *start_place_resolve(const struct start_place *p, const char *path);
/* Does the opposite: returns the path by which the server reaches a file of the launcher. */
char *start_place_path(const struct start_place *p, const char *path);

/* --- variables --- */

/* Returns the path of an existing file with variables, relative to `base` or absolute, which the caller frees. Returns
 * NULL if there is no such file. name: one of assignments_files. */
char *start_place_env_file(const struct start_place *p, const char *name);
/* Reads the variables. The caller calls deployment_env_free(). */
void start_place_variables(const struct start_place *p, struct deployment_env *env);

/* --- configurations --- */

/* These work like conf_read() and conf_parse() in the server's process. `path` is a path of the calling process. */
int start_place_read(const struct start_place *p, struct conf *conf, const char *path, char **why);
int start_place_parse(const struct start_place *p, struct conf *conf, const char *path, struct slice text, char **why);

/* --- processes --- */

/* Returns true if a server needs nothing but the folder and the environment of the supervisor. */
bool start_place_is_plain(const struct start_place *p);
/* Gives the working folder and the variables to the calling process, which is about to become the server. Returns false
 * with errno if the folder cannot be entered. */
bool start_place_enter(const struct start_place *p);

#endif
