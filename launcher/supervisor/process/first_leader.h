/* Makes the voter with the highest id the first leader of servers with equal data, so that each test starts alike.
 *
 * That voter wins an election if its vote arrives in time. On a busy machine, the others can decide first. So some
 * servers are held back before their first vote, until the rest have voted for that voter. The rest have no quorum
 * without it, and a vote only changes to a better one, so no other server can win. The election has no rule for this:
 * a held server looks like a slow one. */
#ifndef LAUNCHER_FIRST_LEADER_H
#define LAUNCHER_FIRST_LEADER_H

#include "launcher/supervisor/process/children.h"

/* Returns true for a voter with a weight. */
bool member_can_lead(const struct member *m);

/* Chooses the servers to hold back. Call it before all servers start. newest: the voters with the newest data. It has
 * no effect on an ensemble with other engines than zkserver. */
void first_leader_begin(struct supervisor *s, member_set newest);

/* Appends the control message that holds a new process back, if the server is one of those. */
void first_leader_put_message(struct bytes *b, struct server *v);

/* Releases the held servers when the others have voted, or cannot vote any more. */
void first_leader_end_iteration(struct supervisor *s);

#endif
