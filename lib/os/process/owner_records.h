/* Produces the records about the process of a session (control/usage_record.h), for zkserver and for the relays. */
#ifndef PROCESS_OWNER_RECORDS_H
#define PROCESS_OWNER_RECORDS_H

#include "control/usage_record.h"
#include "os/process/socket_owner.h"

/* The reply with a new session waits for the search of its process for at most this fraction of the session timeout.
 * Clients divide that timeout by the number of servers to limit one attempt, so this suits up to nine servers. */
enum { OWNER_HOLD_PARTS = 10 };

typedef void owner_record_fn(void *arg, struct usage_record record, struct slice text);

/* Calls `add` for the records USAGE_ANCESTOR and USAGE_PROCESS, unless the owner is unknown. *last_pid is the last
 * process whose ancestors the caller has recorded, or 0. They are not repeated. */
void owner_records_add(int64_t session, const struct socket_owner *owner, pid_t *last_pid, owner_record_fn *add,
                       void *arg);

#endif
