/* Turns the lines in the log of one Apache ZooKeeper server into events that polling cannot provide: votes, results of
 * elections, slow fsyncs, pauses of the JVM, and members that it cannot reach. Pure. */
#ifndef LAUNCHER_APACHE_EVENTS_H
#define LAUNCHER_APACHE_EVENTS_H

#include <jansson.h>

#include "launcher/logs/apache_lines.h"

enum { APACHE_SIDS = 256 };

/* The state between two lines. Set `id` and `voters`, and all other fields to zero. */
struct apache_events {
    int32_t id, voters;
    struct apache_line own_vote;
    int32_t votes[APACHE_SIDS];   /* by server: 1 + its choice in the present election; 0: none */
    int32_t settled;              /* 1 + the leader that other servers already follow; 0: none */
    uint8_t failure[APACHE_SIDS]; /* by server: 1 + the reason why it has been unreachable; 0: it has been reached */
};

/* Returns the event for a line, without `t` and `sid`; a new reference. Returns NULL if the line has no event, or if it
 * repeats the last one. The line must already have its failure. */
json_t *apache_events_take(struct apache_events *e, const struct apache_line *line);

#endif
