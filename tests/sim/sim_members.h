/* Simulates changes of the ensemble's members by an operator, and keeps an independent record of the members. */
#ifndef SIM_MEMBERS_H
#define SIM_MEMBERS_H

#include "tests/sim/sim_client.h"
#include "tests/sim/sim_world.h"
#include "wire/client_records.h"

#define OPERATOR_SUBJECT "CN=operator"

/* Adds spare servers and an operator to the plans of some seeds, or of all if always is true. It has its own random
 * source, so that the plans of other seeds do not change. */
void members_choose(struct sim_plan *p, uint64_t seed, bool always);

/* Returns the configuration for the first start of a server: the ensemble, and the server itself if the ensemble does
 * not include it. */
char *members_first_text(const struct sim_server *s);
/* Replaces the static list of a server that is down. omitted: plan.moving, or 0 for the complete list. */
void members_rewrite(struct sim_server *s, int omitted);
/* Updates the configuration files of a server as its core requests. */
void members_carry_out(struct sim_server *s);
/* To be called before the core of a server is created. */
void members_boot(struct sim_server *s);
void members_forget(struct sim_server *s);

/* Chooses the next reconfiguration, and encodes it as a request. */
void members_next(struct sim_client *c, struct sub *s);
/* Requests these voters, with a bit for each server's index. All other servers become observers. */
void members_whole(struct sub *s, unsigned voters);
/* Requests these voters, and no other members. */
void members_only(struct sub *s, unsigned voters);
void members_put_request(const struct world *w, struct bytes *b, const struct sub *s);
/* Checks that the reply to a reconfiguration is possible. members_apply() checks its transaction. */
void members_judge(struct sim_client *c, int32_t xid, const struct sub *s, int32_t err);

/* A server has applied a reconfiguration as the first one. Its members form the quorums from this zxid on. */
void members_apply(struct world *w, int64_t zxid, struct slice text);
/* Returns whether a transaction is safe if these servers have it. They must be a quorum of the members at its zxid, or
 * of any later members. And no earlier members may be able to elect a leader without them. The configuration files of
 * the servers decide that, whatever the leader has activated. */
bool members_are_quorum(const struct world *w, int64_t zxid, const bool in[SERVERS_MAX]);
/* Returns whether the server is a voter in the newest reconfiguration that any server has applied. */
bool members_vote(const struct world *w, const struct sim_server *s);

#endif
