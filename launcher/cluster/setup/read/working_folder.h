/* Finds the folder in which the owner of a configuration starts its server. No file states this folder, but the
 * relative paths of the configuration lead to existing files only from there. */
#ifndef LAUNCHER_WORKING_FOLDER_H
#define LAUNCHER_WORKING_FOLDER_H

#include "launcher/cluster/setup/read/conf_search.h"
#include "launcher/cluster/start_place.h"

/* The question about one file. All members are borrowed. */
struct folder_question {
    const char *base;                /* the cluster's folder, as an absolute path */
    const struct conf_search *found; /* all files of the ensemble */
    const struct found_conf *file;   /* one of them */
    const char *former;              /* the working folder at the previous start, like start_place.folder; or NULL */
    bool has_generated_data;         /* generated configurations have used the folders data/zooN in `base` */
};

/* Returns the place of the file's server, which the caller frees. Its working folder is `base`, unless the files show
 * another one. */
struct start_place working_folder_find(const struct folder_question *q);

/* Returns true if the dataDir of this configuration contains a file myid. */
bool working_folder_has_myid(const struct start_place *p, const struct conf *conf);

/* Returns the path of an existing folder without symbolic links: relative to `base` if it is inside, so that `base` can
 * be moved, or else absolute. The result for `base` itself is ".". The caller frees it. */
char *working_folder_name(const char *base, const char *folder);

#endif
