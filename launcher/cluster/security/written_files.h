/* The list of the files that the launcher has written in `security`. It lies in that folder, so it also covers a folder
 * behind a link, and outlasts run/. `down --clean` does not read it.
 *
 * The list is the JSON object {"format": 1, "files": {NAME: SHA-256}}. Because of the digest, a file that the user puts
 * under a listed name does not inherit the entry. The current directory must be the cluster's folder. */
#ifndef LAUNCHER_WRITTEN_FILES_H
#define LAUNCHER_WRITTEN_FILES_H

#include "base/bytes.h"

#define WRITTEN_FILES_LIST "pseudo-cluster-files.json"

/* Lists a file that the caller has just written, such as "zoo1.pem". It ignores a failure, whose only result is that
 * `up` can refuse to replace the file. */
void written_files_add(const char *name, struct slice content);
/* Returns true if the file is listed, and still has the listed content. */
[[nodiscard]] bool written_files_contain(const char *name);

#endif
