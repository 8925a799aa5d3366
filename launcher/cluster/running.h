/* The user's running clusters in all folders. The list is a folder in the user's state folder, with a file for each
 * supervisor. */
#ifndef LAUNCHER_RUNNING_H
#define LAUNCHER_RUNNING_H

#include "launcher/cluster/cluster.h"

/* Called by a supervisor: add it to the list, and remove it. Without a state folder there is no list. */
void running_note(const struct cluster *c);
void running_remove(void);
/* Called by a supervisor, whose current folder is the cluster's. If that folder has been renamed, updates c->dir and
 * the list. */
void running_follow(struct cluster *c);

/* Makes this process the owner of the folder. When both the owner and the supervisor have exited, running_list()
 * deletes the folder. Returns a descriptor, or -1. Closing it has the same effect as the exit of this process. */
int running_own(const char *folder);
/* Gives up the ownership, so that the folder is never deleted automatically. */
void running_release(const char *folder);
/* Opens the file that the owner of a folder keeps open, for appending. Returns -1 if the folder has no owner, so its
 * ensemble is not temporary. */
int running_open_owner(const char *folder);

/* The folder of a temporary ensemble is private, so files that other users must reach lie beside it, below a random
 * name that they cannot list. Creates that folder, and returns its path, which the caller frees; NULL with errno. */
char *running_create_beside(const char *folder);
/* Moves that folder to `tmp` in the folder of the ensemble, so that it is kept. */
void running_keep_beside(const char *folder, const char *beside);
/* Deletes the files beside the folder, if they belong to this user. */
void running_remove_beside(const char *folder);
/* Deletes the folder of a temporary ensemble that has ended, and the files beside it. */
void running_discard(const char *folder);

/* Returns the folders of all running clusters, sorted and terminated by NULL. The caller frees them with
 * running_free(). Removes killed supervisors from the list, and deletes their folders if the owner has exited. */
char **running_list(void);
void running_free(char **list);

#endif
