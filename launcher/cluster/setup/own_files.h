/* The names of the files that the launcher and its children write in run/, in a save and in security/kdc/. The list
 * applies only to a folder that the record permits (made.h). The rows for logs/, saves/ and security/ serve records of
 * format 1, which lack these files. */
#ifndef LAUNCHER_OWN_FILES_H
#define LAUNCHER_OWN_FILES_H

/* Deletes the launcher's files below `folder`, which is relative to the cluster's folder `dir`. Removes the folders
 * that are empty afterwards, and follows no link. Returns 0, or -1 with *why. */
int own_files_delete(const char *dir, const char *folder, char **why);
/* Does the same for one entry of `folder`. */
int own_files_delete_entry(const char *dir, const char *folder, const char *name, char **why);

#endif
