/* The modes of the files and folders that can contain a user's data or secrets. Other users of the machine must not
 * read them. All other files, and the folders that the user has created, follow the umask. */
#ifndef LAUNCHER_MODES_H
#define LAUNCHER_MODES_H

#include <stdbool.h>
#include <stddef.h>

#include "launcher/cluster/member.h"

enum { PRIVATE_FOLDER = 0700, PRIVATE_FILE = 0600 };

/* Gives these modes to the data folders, saves and logs of services that the record of the cluster lists (made.h),
 * since an earlier release or the user can have opened them. members: the n members that are about to start. The
 * current directory must be the cluster's folder. A file system without modes is no error. */
void modes_protect_made(const struct member *members, size_t n);

/* Does the same as file_write() for the text of a zoo.cfg. The file is private if it contains a secret. */
bool conf_file_write(const char *path, const struct bytes *text, char **why);

#endif
