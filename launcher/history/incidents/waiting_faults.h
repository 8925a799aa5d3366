/* The faults that do not act when they are requested, but wait for a step of a write or recovery (--at), for a
 * request of a client (drop-reply and the like), or for a write to a broken disk. The events show whether they have
 * struck. Pure. */
#ifndef LAUNCHER_WAITING_FAULTS_H
#define LAUNCHER_WAITING_FAULTS_H

#include "launcher/history/events/events.h"

enum waiting_for { WAITS_FOR_RECOVERY, WAITS_FOR_WRITE, WAITS_FOR_REQUEST, WAITS_FOR_DISK };

enum waiting_state {
    FAULT_WAITS,    /* until the end of the log */
    FAULT_STRUCK,   /* the fault has acted */
    FAULT_CANCELLED /* by `heal`, `reset`, another fault for the same server, or the exit of the server */
};

struct waiting_fault {
    enum waiting_for waits_for;
    enum waiting_state state;
    const struct event_line *request; /* its event `fault` in the log */
    int64_t server;                   /* NO_SERVER: the first of the targets that gets there */
};

/* Zero-initialised is valid and empty. */
struct waiting_faults {
    struct waiting_fault *all; /* in the order of the requests */
    size_t n, cap;
    int64_t first_strike_us; /* when the first fault of any kind has acted; 0: none has */
};

/* Fills *w from the events after since_us. The log must outlive it. */
void waiting_faults_find(struct waiting_faults *w, const struct events_log *log, int64_t since_us);
void waiting_faults_free(struct waiting_faults *w);

/* Returns true if the test has had this fault, although this instance has not struck. That is the case if it has struck
 * in another target of the same request, or if it still waits and an earlier request has struck: a loop that runs as
 * long as the test always leaves a fault behind. */
bool waiting_fault_is_covered(const struct waiting_faults *w, const struct waiting_fault *f);

#endif
