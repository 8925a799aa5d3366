/* Chooses the way back for the servers with damaged data. `damage`, `heal`, `status` and `why` share it. Pure. */
#ifndef LAUNCHER_DAMAGE_REMEDY_H
#define LAUNCHER_DAMAGE_REMEDY_H

#include "launcher/history/why/data_choice.h"

enum remedy_kind {
    REMEDY_NONE,    /* no server is damaged, or the other servers need a repair first */
    REMEDY_HEAL,    /* `heal` brings back all servers */
    REMEDY_COPY,    /* other commands let the damaged servers copy the data of the present leader */
    REMEDY_SALVAGE, /* the commands continue with the remaining data, and can lose acknowledged writes */
};

struct damage_remedy {
    enum remedy_kind kind;
    struct advice commands;
    char *effect; /* the words before the commands, with the writes that they can lose; NULL without commands */
};

/* The caller frees the result. */
struct damage_remedy damage_remedy_of(const struct data_choice *c);
void damage_remedy_free(struct damage_remedy *remedy);

/* Appends a line that suggests `heal` if that is enough, or else `why`. Returns false if no server is damaged. */
bool damage_remedy_put(struct bytes *b, const struct cluster_status *cluster, const char *call);

#endif
