/* Explains the result of an election. Pure. */
#ifndef LAUNCHER_ELECTION_H
#define LAUNCHER_ELECTION_H

#include <stdbool.h>

#include "base/bytes.h"
#include "launcher/history/events/events.h"
#include "launcher/history/incidents/incidents.h"

/* Appends a sentence without a period: "zoo3 was elected: it has the highest zxid (0x100000004)". It is based on the
 * recorded votes (election.md 4). Returns false and appends nothing if there was no election, or if the event log does
 * not contain enough votes. */
bool election_reason(struct bytes *b, const struct incident *i, const struct events_log *log);

/* Returns the id that a server has in the logs of `postmortem`. It differs from `sid` only if it is not in 1 to 255. */
int64_t logged_id(const struct events_log *log, int64_t sid);
/* Returns true if `stepdown --to` has chosen the winner of the incident's election. */
bool election_is_chosen(const struct incident *i, const struct events_log *log);

#endif
