/* Decides which of the user's files belongs to which server. */
#ifndef LAUNCHER_CONF_CHOICE_H
#define LAUNCHER_CONF_CHOICE_H

#include "launcher/cluster/setup/conf_files.h"
#include "launcher/cluster/setup/conf_search.h"

/* Chooses one file for each server, and checks that the servers can run in this cluster's folder. `found` must contain
 * a member, or only the file of a standalone server. Returns false with *why, which names a file and the cause. The
 * plan compares the files with each other later. Call conf_files_free() in both cases. */
bool conf_choose(struct conf_files *files, const struct conf_search *found, const struct cluster *c, char **why);

#endif
