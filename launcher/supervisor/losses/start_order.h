/* The facts with which the core applies the rule for starts (history/losses/start_rule.h), and with which the plan
 * finds the way back to all data. */
#ifndef LAUNCHER_START_ORDER_H
#define LAUNCHER_START_ORDER_H

#include "launcher/history/losses/recovery_plan.h"
#include "launcher/supervisor/process/children.h"

/* Returns "zoo1, zoo2", which the caller frees. */
char *servers_text(const struct supervisor *s, member_set set);
/* Returns the ids as a new array. */
json_t *servers_json(const struct supervisor *s, member_set set);

struct ensemble_facts start_order_ensemble(struct supervisor *s);
/* Reads the disks, and delivers the facts to the core. */
void start_order_read(struct supervisor *s, bool with_ends);
/* Returns what the core would decide about the request, and changes no server. A job that is submitted next with this
 * request does not read the disks again. */
struct start_preview start_order_preview(struct supervisor *s, struct start_request *request);

/* Returns the ensemble as it will be after the steps of a plan without a leader, just before the wanted servers start.
 */
struct start_scene start_order_after_plan(struct supervisor *s, const struct recovery_plan *plan, member_set wanted);

/* Implements the hook `execute` (process/hooks.h). */
void start_order_execute(struct supervisor *s, const struct lifecycle_output *out);

/* Describes the ensemble to recovery_plan_starts(). */
struct start_repair start_order_repair(struct supervisor *s);

/* Returns the id of the server with which the ensemble can return to the lost writes, or NO_SERVER. */
int start_order_source(const struct supervisor *s, const struct lineage_sides *sides);
/* Returns true if there is no leader, and only a copy has the last write. */
bool start_order_has_rescue(struct supervisor *s);
/* Returns true if a disk must be rebuilt or restored before the servers return. `why` has these commands. */
bool start_order_needs_why(struct supervisor *s);

/* Returns the field `newest_data` of the status, a new reference. Returns NULL if no start can lose a write. */
json_t *start_order_status(struct supervisor *s);

#endif
