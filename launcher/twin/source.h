/* The options with which `up` and `run` select the original of a twin. */
#ifndef LAUNCHER_TWIN_SOURCE_H
#define LAUNCHER_TWIN_SOURCE_H

#include <stddef.h>

#include "launcher/cluster/topology.h"

enum { TWIN_PATHS_MOST = 32 };

/* Zero-initialised: the command has no original. The texts belong to the command line. */
struct twin_source {
    const char *paths[TWIN_PATHS_MOST]; /* the values of --like, in their order */
    size_t n;
    const char *service; /* a member of the wanted ensemble; NULL: the files must contain one ensemble */
    const char *engine;  /* for run_twin(): the value of --engine, or NULL */
};

/* The rows for a command's options. TO: the source. VALUE and HELP describe --like. */
#define TWIN_OPTIONS(TO, VALUE, HELP)                                                                                  \
    {"like",                                                                                                           \
     NULL,                                                                                                             \
     PARAM_FILE,                                                                                                       \
     VALUE,                                                                                                            \
     HELP ". To merge several Compose files, repeat --like",                                                           \
     .repeats = true,                                                                                                  \
     .take = twin_source_take,                                                                                         \
     .to = (TO)},                                                                                                      \
        OPT_TEXT(                                                                                                      \
            "service", "NAME", &(TO)->service,                                                                         \
            "if --like finds several ensembles, copy the ensemble of this Compose service or Kubernetes workload")

/* Adds the value of --like. Returns NULL, or an error message that the caller frees. */
char *twin_source_take(const struct option_row *row, const char *value);

/* Returns a constant error message if other options contradict the source, else NULL. counted: the command line has a
 * number of servers. */
const char *twin_source_conflict(const struct twin_source *s, const struct topology *t, bool counted);

/* Returns the paths, joined by " + ". The caller frees the result. */
char *twin_source_name(const struct twin_source *s);

#endif
