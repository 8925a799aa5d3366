/* The last writes in the logs of the servers, as far as recorded events show them. Pure.
 *
 * A server reports its last committed write, and those that are not committed, when it stops serving. When it serves
 * again, it has the history of the leader. */
#ifndef LAUNCHER_LAST_WRITES_H
#define LAUNCHER_LAST_WRITES_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "launcher/protocol/event_line.h"

enum { LAST_WRITES = 3 };

/* Oldest first. Zero-initialised: unknown. */
struct last_writes {
    size_t n;
    struct {
        int64_t zxid;
        bool committed;
        const json_t *what; /* the object of the event that describes it, which is borrowed; or NULL */
    } all[LAST_WRITES];
};

/* Updates the writes of the event's server. leader: those of the present leader, or NULL. */
void last_writes_update(struct last_writes *w, const struct event_line *event, const struct last_writes *leader);

/* Returns those that are committed. */
struct last_writes last_writes_committed(const struct last_writes *w);

/* Returns [{"zxid", "type", "path", "committed"}]; a new reference. */
json_t *last_writes_json(const struct last_writes *w);

#endif
