/* The configuration of an ensemble that `up --like` copies. It is read from files, which are never changed: zoo.cfg, or
 * YAML of Docker Compose and Kubernetes. */
#ifndef LAUNCHER_ORIGINAL_H
#define LAUNCHER_ORIGINAL_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>

#include "base/bytes.h"
#include "launcher/twin/source.h"

enum certainty {
    LINE_CERTAIN,
    LINE_DOUBTFUL, /* the original may have another value, or none */
    LINE_UNKNOWN   /* a part of the value is unknown, and is replaced by '?' */
};

/* The system property of the JVM that Apache ZooKeeper reads for the setting of a line. */
enum jvm_property {
    PROPERTY_NONE,
    PROPERTY_SAME, /* it has the value of the line */
    PROPERTY_OTHER
};

/* A line of zoo.cfg, or a variable that has the same meaning. */
struct original_line {
    char *key, *value;
    char *place;        /* "zoo.cfg:12", "compose.yaml, zoo1: ZOO_TICK_TIME" */
    const char *unused; /* why it is not a setting of ZooKeeper, or NULL */
    enum certainty certainty;
    enum jvm_property property;
};

#define DROPPED_BY_LATER_LINE "a later line has the same key, and ZooKeeper uses only the last one"

/* The reason to believe that a configuration belongs to a server. */
enum evidence {
    EVIDENCE_FILE,       /* the user has named it, or a container mounts or writes it */
    EVIDENCE_VARIABLES,  /* a container starts a server, whose image converts variables */
    EVIDENCE_CONFIG_MAP, /* a ConfigMap has the content of a zoo.cfg */
    EVIDENCE_NAMES       /* a container has the image or variables of ZooKeeper, but starts an unknown program */
};

/* The configuration of one server, or of all. */
struct original_conf {
    struct original_line *lines;
    size_t n, cap;
    json_t *index; /* the positions of the lines by their keys */
    /* Lines that have no effect in the original, such as the first of two with the same key. `unused` is the reason. */
    struct original_line *dropped;
    size_t n_dropped;
    char *owner;  /* the Compose service or Kubernetes object; NULL: a file */
    char *remedy; /* how to get the real file if a line is not certain; NULL: all lines are certain */
    enum evidence evidence;
    size_t pods;       /* the replicas of its workload; 0: it has none */
    size_t count;      /* the number of servers according to a variable or an option; 0: unknown */
    bool list_unknown; /* a start script computes a list of servers, and its length is unknown */
};

/* Zero-initialised is valid and empty. */
struct original {
    struct original_conf *confs;
    size_t n;
    size_t replicas; /* number of servers if no configuration lists them; 0 if it is unknown */
    char *missing;   /* the file with the list of servers that does not exist; NULL if there is none */
    char *doubt;     /* why a YAML file in the folder was skipped; NULL if there is none */
    bool skips_usual; /* the folder has a zoo.cfg, but other files describe its ensemble */
    struct original_gap *gaps;
    size_t n_gaps;
    /* While files are read */
    const char *owner;  /* of new configurations and gaps, or NULL */
    const json_t *maps; /* the ConfigMaps of all files in the folder, or NULL */
    json_t *streams;    /* the texts of the pipes of --like by their paths, or NULL */
    size_t work;        /* of all containers and their scripts, up to BASH_WORK_MOST */
};

/* A part of the original that cannot be read, such as a variable without a value. */
struct original_gap {
    char *file, *what;
    char *remedy;  /* the command that resolves it */
    char *owner;   /* NULL: it concerns all servers */
    bool decisive; /* it may contain the list of servers */
};

/* Reads files, or all configurations in a folder. Returns false with *why on failure. */
bool original_read(struct original *o, const struct twin_source *source, char **why);
void original_free(struct original *o);

/* Keeps the configurations of one ensemble, and sets `replicas` (original_choose.c). service: the name of one of its
 * members, or NULL if there must be only one. Returns false with *why on failure. */
bool original_choose(struct original *o, const char *service, char **why);
/* Returns true if the configuration has a complete list of servers. */
bool original_lists_servers(const struct original_conf *c);
/* Returns true if both configurations list the same ids. */
bool original_same_ids(const struct original_conf *a, const struct original_conf *b);

/* Adds a gap. Copies the texts. */
void original_add_gap(struct original *o, const char *file, const char *what, const char *remedy, bool decisive);
void original_gap_free(struct original_gap *g);
/* Adds an empty configuration. It is valid until the next one is added. */
struct original_conf *original_add(struct original *o);
void original_conf_free(struct original_conf *c);
/* Adds a line, and takes ownership of place. A later line with the same key replaces it. */
struct original_line *original_put(struct original_conf *c, const char *key, const char *value, char *place);
/* Sets `property` of the lines with this key, with or without the prefix. The first call for a line takes precedence.
 */
void original_confirm(struct original_conf *c, const char *key, const char *value);
/* Adds those of the lines "KEY=VALUE KEY=VALUE ..." whose key the configuration does not have. */
void original_put_defaults(struct original_conf *c, const char *lines, const char *place);
/* Adds a line that has no effect, and takes ownership of place. The reason is a constant. */
void original_drop(struct original_conf *c, const char *key, const char *value, char *place, const char *reason);
/* Moves the dropped lines of another configuration to this one. */
void original_take_dropped(struct original_conf *c, struct original_conf *from);
/* Returns the line with exactly this key, or NULL. */
struct original_line *original_line_of(const struct original_conf *c, const char *key);
/* Adds the lines of another configuration, and frees it. */
void original_take_lines(struct original_conf *c, struct original_conf *from);
/* Adds the lines of a zoo.cfg. name: for places. numbered: it is a file, so that places contain the line. Returns false
 * with *why on failure. */
bool original_put_text(struct original_conf *c, struct slice text, const char *name, bool numbered, char **why);
/* Adds the zoo.cfg in `path` with its dynamicConfigFile. Returns false with *why on failure. */
bool original_put_file(struct original *o, struct original_conf *c, const char *path, const char *name, char **why);
/* Works like text_read(), but can read a pipe of --like several times. */
int original_read_text(const struct original *o, struct bytes *text, const char *path, const char *kind, char **why);
/* Returns the line with this key, with or without the prefix "zookeeper.", or NULL. */
const struct original_line *original_find(const struct original_conf *c, const char *key);
/* Returns the folder of a file, which the caller frees. The folder of a pipe is the current one. */
char *original_folder_of(const char *path);

/* --- original_flags.c --- */

/* Adds the options -Dzookeeper.KEY=VALUE of a JVM command line. A line that the configuration has already takes
 * precedence, as zoo.cfg does in ZooKeeper. name: for places. */
void original_put_flags(struct original_conf *c, const char *flags, const char *name);

/* Returns the text of the file with this name next to zoo.cfg, which the caller frees, or NULL. */
typedef char *original_neighbour(const void *arg, const char *name);
/* Adds the options that zookeeper-env.sh and java.env give to the JVM of a server, and a gap for each line that only a
 * shell can evaluate. prefix: precedes the names of the files in places. */
void original_put_java_env(struct original *o, struct original_conf *c, const char *prefix, original_neighbour *read,
                           const void *arg);

#endif
