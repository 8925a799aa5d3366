/* Decides which of the user's files belongs to which server. */
#ifndef LAUNCHER_CONF_CHOICE_H
#define LAUNCHER_CONF_CHOICE_H

#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/cluster/setup/records/conf_files.h"

/* Chooses one file and the working folder for each server, and checks that the servers can run on this machine. `found`
 * must contain a file that lists servers, or only the file of a standalone server. Its invalid files get their
 * `problem`, which is an error only if a server needs the file.
 *
 * Returns false with *why, which names a file and the cause. The plan compares the files with each other later. Call
 * conf_files_free() in both cases. */
bool conf_choose(struct conf_files *files, struct conf_search *found, const struct cluster *c, char **why);

#endif
