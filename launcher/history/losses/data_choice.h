/* The commands with which the user chooses the data of an ensemble. No command deletes data. Pure. */
#ifndef LAUNCHER_DATA_CHOICE_H
#define LAUNCHER_DATA_CHOICE_H

#include "launcher/cluster/cluster_status.h"
#include "launcher/terminal/advice.h"

/* All pointers are borrowed. */
struct data_choice {
    const struct cluster_status *cluster;
    const char *call, *zkserver;
};

/* The caller frees each result. `ids` and `abandoned` are arrays of server ids. */

/* Stops these servers, and runs zkserver with a verb for each of them. */
struct advice choice_run_zkserver(const struct data_choice *c, const json_t *ids, const char *verb);
/* Gives all servers the data of one. */
struct advice choice_return(const struct data_choice *c, int64_t source);
/* Gives all servers the data of a copy (struct status_copy). */
struct advice choice_restore(const struct data_choice *c, const json_t *copy);

/* Return a line with the effect and the command: for the present history, and for that of `source`. */
char *choice_keep_text(const struct data_choice *c, const json_t *abandoned);
char *choice_return_text(const struct data_choice *c, int64_t source);

#endif
