/* Follows the log of a running Apache ZooKeeper member, and sends its events to the supervisor. */
#ifndef LAUNCHER_APACHE_TAIL_H
#define LAUNCHER_APACHE_TAIL_H

#include <event2/bufferevent.h>

struct apache_tail;

/* Begins at the present end of the file, which need not exist yet. Borrows the path. */
struct apache_tail *apache_tail_open(const char *path, int id, bool reports_expiries);
void apache_tail_close(struct apache_tail *t);

/* Sends the events of the lines since the last call. voters: their present number. */
void apache_tail_read(struct apache_tail *t, struct bufferevent *channel, int voters);
/* Returns the logged time at which a quorum has accepted this server's epoch, by the clock of events. Returns 0 if no
 * such line has been read since the previous call. */
int64_t apache_tail_take_acceptance(struct apache_tail *t);

#endif
