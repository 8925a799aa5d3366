/* Keeps with each service the ephemeral znodes of its expired sessions, and what has become of them
 * (history/sessions/znode_return.h). The leader reports these znodes at each expiry. Only until they are back, the
 * supervisor reads the znodes under their parents regularly. A leader of Apache ZooKeeper reports nothing. */
#ifndef LAUNCHER_LOST_ZNODES_H
#define LAUNCHER_LOST_ZNODES_H

#include <event2/event.h>
#include <jansson.h>

#include "launcher/history/sessions/znode_return.h"

struct service;
struct supervisor;

/* The comparisons of one service. */
struct service_znodes {
    struct znode_return open; /* it has no znodes if no comparison is in progress */
    json_t *ended;            /* the latest struct lost_znodes, oldest first */
    struct event *timer;
};

void service_znodes_init(struct service *service);
void service_znodes_free(struct service *service);

/* Ends the comparison if the process that has exited lacked znodes. A pending one continues for the next process. */
void lost_znodes_take_exit(struct service *service);
/* Applies the answer of a server if it is a report of ephemeral znodes. Returns false for any other answer. */
bool lost_znodes_take_answer(struct supervisor *s, const json_t *answer);

/* Returns the last comparison as a struct lost_znodes, a new reference; NULL if there is none. */
[[nodiscard]] json_t *lost_znodes_json(const struct service *service);
/* Returns the latest comparisons, oldest first, as a new array. */
[[nodiscard]] json_t *lost_znodes_history(const struct service *service);

#endif
