/* Finds the configurations of an ensemble in the user's folders. A tutorial puts them into one folder, or gives each
 * server its own folder or installation. `up FOLDER`, `up --like FOLDER` and the hint of a plain `up` use this one
 * search. */
#ifndef LAUNCHER_CONF_SEARCH_H
#define LAUNCHER_CONF_SEARCH_H

#include "launcher/cluster/setup/records/conf_files.h"

/* --- the files (conf_search.c) --- */

enum found_kind {
    FOUND_MEMBER,     /* it lists servers */
    FOUND_TEMPLATE,   /* it lists servers, but has no dataDir */
    FOUND_STANDALONE, /* it lists none, or cannot be read */
    FOUND_SAMPLE,     /* it is named like zoo_sample.cfg */
};

struct found_conf {
    char *path; /* relative to the current directory, or absolute */
    enum found_kind kind;
    char *data_dir; /* as written; "" if there is none */
    size_t listed;  /* the number of its server.N lines */
    char *problem;  /* why no server can start with it, according to conf_choose(); or NULL */
};

/* Zero-initialised is valid and empty. */
struct conf_search {
    struct found_conf *items;
    size_t n, n_members;
    /* The user has not requested the search, so it omits large folders and ends early in a large tree. */
    bool is_for_hint;
    size_t n_listings; /* the folders that have been listed */
};

/* Adds one file, unless it has been added before. */
void conf_search_add_file(struct conf_search *s, const char *path);
/* Adds the files of these places, until each listed server can have one: the folder, its subfolder conf, confs or
 * config, the same places in all of its subfolders, and then such a group of subfolders one level further down. */
void conf_search_add_folder(struct conf_search *s, const char *folder);
/* Returns the number of members that a complete ensemble needs; SIZE_MAX if no member was found. */
size_t conf_search_needed(const struct conf_search *s);
void conf_search_free(struct conf_search *s);

/* Returns true for the name of the folder in which an installation has its configuration. */
bool conf_search_is_usual_folder(const char *name);
/* Returns the last number in a text, such as 2 for conf/zoo2.cfg. Returns -1 if there is none. */
long conf_last_number(const char *text);

/* --- the server of each file (conf_choice.c) --- */

/* Chooses one file and the working folder for each server, and checks that the servers can run on this machine. `found`
 * must contain a file that lists servers, or only the file of a standalone server. Its invalid files get their
 * `problem`, which is an error only if a server needs the file.
 *
 * A failure names a file and the cause. The plan compares the files with each other later. Call
 * conf_files_free() in both cases. */
bool conf_choose(struct conf_files *files, struct conf_search *found, const struct cluster *c, struct failure *f);

/* Puts a conf.list_slip, which may be NULL, before the text of a failure, because it is the probable cause. Returns
 * false. */
bool conf_blame_slip(const char *slip, struct failure *f);

/* --- the folder in which the owner starts a server (working_folder.c) ---
 *
 * No file states this folder, but the relative paths of the configuration lead to existing files only from there. */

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
