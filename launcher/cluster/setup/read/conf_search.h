/* Finds the configurations of an ensemble in the user's folders. A tutorial puts them into one folder, or gives each
 * server its own folder or installation. `up FOLDER` and the hint of a plain `up` use this one search. */
#ifndef LAUNCHER_CONF_SEARCH_H
#define LAUNCHER_CONF_SEARCH_H

#include <stdbool.h>
#include <stddef.h>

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
void conf_search_free(struct conf_search *s);

/* Returns true for the name of the folder in which an installation has its configuration. */
bool conf_search_is_usual_folder(const char *name);
/* Returns the last number in a text, such as 2 for conf/zoo2.cfg. Returns -1 if there is none. */
long conf_last_number(const char *text);

#endif
