/* The condition `expirations`: counts the sessions of clients that have expired. It uses the event log, because the
 * transaction of an expiry can be equal to that of a close. */
#ifndef LAUNCHER_EXPIRATIONS_H
#define LAUNCHER_EXPIRATIONS_H

#include "launcher/history/events/events.h"
#include "launcher/testing/past/counterexample.h"
#include "launcher/testing/scenario/assertion_usage.h"

/* Reads the events about the ensemble and about the sessions with an expiry. Returns like recorded_read(). */
bool expiries_read(struct events_log *log, struct cluster_handle *ensemble, char **why);

/* Counts the expired sessions of the selected clients. *first is the first expiry, if there is any; it has no zxid.
 * Returns an exit code with *why. In each case, the caller calls usage_count_free() and counterexample_free(). */
int expirations_count(struct usage_count *count, struct counterexample *first, const struct past *past,
                      struct client_word client, char **why);
/* Sets the zxid of an expiry, if a server has the transactions since the mark. */
void expiry_find_zxid(struct counterexample *expiry, const struct past *past);

#endif
