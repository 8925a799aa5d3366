/* The injected faults of a cluster. The supervisor owns them, so they remain when a server's process restarts. Servers
 * are identified by index. Pure. */
#ifndef LAUNCHER_INJECTED_H
#define LAUNCHER_INJECTED_H

#include "launcher/cluster/faults/fault.h"

/* The index of faults that belong to no server. */
enum { WHOLE_CLUSTER = MEMBERS_MOST };

/* Zero-initialised: there are no faults. */
struct injected {
    json_t *faults[MEMBERS_MOST + 1];        /* of each server, see fault.h; or NULL */
    json_t *sent[FAULTS_MOST][MEMBERS_MOST]; /* the last control messages; NULL: none since the process started */
};

/* Carries out a request for a server. Returns false if it has the fault already, with the same options. */
bool injected_request(struct injected *all, const struct fault *f, size_t server, const json_t *request);
/* Removes the fault that this verb injects, except for the clients that it follows; "": all faults of the server. */
void injected_heal(struct injected *all, size_t server, const char *only);
/* Returns true if the server has a fault. */
bool injected_any(const struct injected *all, size_t server);
/* Returns true if each fault of the server affects only the connections of its clients. */
bool injected_only_at_clients(const struct injected *all, size_t server);

/* Returns the control message of this fault, and of those that share the message; a new reference. If the server has
 * received the same one already, returns NULL unless `always`. */
json_t *injected_message(struct injected *all, const struct fault *f, size_t server, bool always);
/* Makes injected_message() return the messages of all active faults again. */
void injected_resend(struct injected *all, size_t server);
/* The process has exited. The next one has received no messages. */
void injected_exited(struct injected *all, size_t server);

/* Sets what the launcher does with the packets that it forwards. */
void injected_affect(const struct injected *all, struct links *l);
/* Sets the cuts of `l` that remain when the faults of some servers are removed. healed: a bit for each index. */
void injected_cut_after(const struct injected *all, uint64_t healed, struct links *l);

/* Returns `faults` of a server in `status --json`, a new reference. ids: by index; NO_SERVER: not a member. */
json_t *injected_status(const struct injected *all, const struct links *l, size_t server, const int *ids);
/* Returns all faults: of each "cause" (as in `why`), "verb", "servers" (ids) and "what", a text that follows the
 * server's name if the fault is of one server. A new reference. */
json_t *injected_report(const struct injected *all, const struct links *l, const int *ids);
/* Returns the same as an array of sentences; a new reference. */
json_t *injected_sentences(const json_t *report);

#endif
