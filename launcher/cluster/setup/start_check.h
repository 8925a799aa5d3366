/* The checks that `up` and `restart` apply to the files of a member. They change nothing. Each function returns the
 * problem and its fix as a text that the caller frees, or NULL if there is none. */
#ifndef LAUNCHER_START_CHECK_H
#define LAUNCHER_START_CHECK_H

#include "launcher/cluster/cluster.h"

/* Checks that no planned member from the index `first` on has a folder or a port of another member. */
char *start_check_plan(const struct cluster *c, size_t first);

/* Applies the same check to the present file of a member of a running cluster. Also checks that the server would still
 * belong to the ensemble. The current directory must be the cluster's folder. */
char *start_check_edits(const struct cluster *c, const struct member *m);
/* Like start_check_edits(), but also checks the syntax of the file, and the myid in its dataDir. */
char *start_check_files(const struct cluster *c, const struct member *m);

/* Returns true if the member takes its client port from its source, even while the cluster runs. */
bool member_follows_port(const struct cluster *c, const struct member *m);

/* Returns false if the member last started with other folders, or if another member has one of its folders. */
bool member_owns_folders(const struct cluster *c, const struct member *m);

/* Returns true if two paths, relative to the cluster's folder, lead to one folder. It need not exist. */
bool cluster_same_folder(const struct cluster *c, const char *a, const char *b);

#endif
