/* The state of the whole ensemble, computed from the states of its servers. */
#ifndef LAUNCHER_STATUS_H
#define LAUNCHER_STATUS_H

#include "launcher/cluster/server_state.h"
#include "launcher/history/events/model.h"
#include "launcher/supervisor/process/children.h"

/* Returns the leader that serves, or NULL. A standalone server is its own leader. */
struct server *leader_now(struct supervisor *s);
/* The id and epoch of a leader that another program runs; NO_SERVER if there is none. Servers here follow it. */
int64_t leader_outside(const struct supervisor *s, int64_t *epoch);
/* Returns the unlisted voters that lead a server of this launcher, or that follow one. */
member_set unlisted_connected(const struct supervisor *s);
/* Returns the field `outside_voters` of the status, as a new reference. */
json_t *unlisted_json(const struct supervisor *s);
/* Returns true if attached servers follow a leader that is not attached. */
bool leader_is_unattached(struct supervisor *s);
/* The id of the leader, even if another program runs it; NO_SERVER if there is none. */
int64_t leader_id(struct supervisor *s);
bool has_leader(struct supervisor *s);
/* availability_now() if no server here leads. */
struct availability availability_outside(struct supervisor *s);
/* The leader, the epoch and the present outage. */
struct ensemble_now ensemble_now(struct supervisor *s);
struct server *server_by_id(struct supervisor *s, int64_t id);
size_t servers_in(const struct supervisor *s); /* members that are not leaving */
/* Running voters, and voters needed for a quorum; in weight or groups if these decide (votes.h). */
size_t voters_running(const struct supervisor *s); /* includes servers that are restarting */
size_t voters_needed(const struct supervisor *s);
/* How many running voters exchange packets with this server, itself included; in the same unit. */
size_t server_reach(const struct server *v);
/* How many running voters can form an ensemble (voters_that_can_elect()). */
size_t voters_joined(const struct supervisor *s);
/* Adds voters, running, needed (null where groups or weights decide) and quorum, see votes_json(). These numbers and
 * voters_known_joined() count an unlisted voter only while it is connected. The functions above always count it,
 * because it is invisible during an election. */
void set_votes(const struct supervisor *s, json_t *to);
size_t voters_known_joined(const struct supervisor *s);
/* Appends "2 of 3 voters", or the same in weight or groups. */
void put_votes(struct bytes *b, const struct supervisor *s, size_t n);
/* Appends "1 of 3 voters run and 2 are needed". */
void put_running_and_needed(struct bytes *b, const struct supervisor *s);
/* Whether all running servers that exchange packets with the leader serve. */
bool all_running_serve(const struct supervisor *s);
/* Returns the same, but ignores each server that is cut off from so many followers that it cannot join them. */
bool all_connected_serve(const struct supervisor *s);
/* Whether clients can write, computed from the state of servers, network and disks. */
struct availability availability_now(struct supervisor *s);
/* Whether no injected fault makes the server's disk fail, and the servers whose disks fail. */
bool server_disk_works(const struct server *v);
member_set failing_disks(const struct supervisor *s);
/* Whether the server has its role and accepts clients. */
bool server_serves(const struct server *v);
/* Whether the leader has a quorum, or enough connected voters run to elect one. */
bool quorum_is_possible(struct supervisor *s);
bool none_serves(const struct supervisor *s);
/* Returns the state for a message, such as "serving", "damaged" or "crashed (exit 1)". The caller frees it. */
char *server_state_text(const struct server *v);
/* Returns the state of its process for a message, without details: "up", "damaged", "crashed", ... */
const char *server_state_word(const struct server *v);
/* Returns the message that reports why the server has crashed, which is borrowed; `otherwise` if there is none. */
const char *server_exit_reason(const struct server *v, const char *otherwise);
/* "zoo1 is electing; zoo2 is starting": running servers that do not serve yet; "" if there are none. The caller frees
 * it. */
char *not_serving_text(const struct supervisor *s);
/* Sets the ids of the servers, by index; NO_SERVER for one that has been removed. */
void member_ids(const struct supervisor *s, int ids[MEMBERS_MOST]);
/* A server as `status --json` prints it; a new reference. silent: the server did not answer. */
json_t *server_json(const struct server *v, bool silent);

#endif
