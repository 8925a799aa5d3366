/* Finds the configurations of an ensemble in the user's folders. A tutorial puts them into one folder, or gives each
 * server its own folder or installation. */
#ifndef LAUNCHER_CONF_SEARCH_H
#define LAUNCHER_CONF_SEARCH_H

#include <stdbool.h>
#include <stddef.h>

enum found_kind {
    FOUND_MEMBER,     /* it lists servers */
    FOUND_STANDALONE, /* it lists none, or cannot be read */
    FOUND_SAMPLE,     /* it is named like zoo_sample.cfg */
};

struct found_conf {
    char *path; /* relative to the current directory, or absolute */
    enum found_kind kind;
};

/* Zero-initialised is valid and empty. */
struct conf_search {
    struct found_conf *items;
    size_t n, n_members;
    /* The search for a hint omits large folders. It omits ./confs/zooN.cfg, because a plain `up` uses these files. */
    bool is_for_hint;
};

/* Adds one file, unless it has been added before. */
void conf_search_add_file(struct conf_search *s, const char *path);
/* Adds the files of the first place that contains a member: the folder, its subfolder conf, confs or config, or the
 * same places in all of its subfolders. */
void conf_search_add_folder(struct conf_search *s, const char *folder);
void conf_search_free(struct conf_search *s);

#endif
