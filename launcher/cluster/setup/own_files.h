/* The list of the files that the launcher writes in logs/, run/, saves/ and security/ of a cluster's folder. A file
 * that is missing from the list survives `down --clean`, unless file_write() has created it. */
#ifndef LAUNCHER_OWN_FILES_H
#define LAUNCHER_OWN_FILES_H

/* Deletes the launcher's files below `folder`, which is relative to the cluster's folder `dir`. Removes the folders
 * that are empty afterwards, and follows no link. Returns 0, or -1 with *why. */
int own_files_delete(const char *dir, const char *folder, char **why);

#endif
