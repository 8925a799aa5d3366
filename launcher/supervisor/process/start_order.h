/* Starts and resumes servers as start_rule.h decides.
 *
 * Each start leads through the state SERVER_DEFERRED, and only this module releases a server from it. So the rule works
 * for each engine, and changes no file. */
#ifndef LAUNCHER_START_ORDER_H
#define LAUNCHER_START_ORDER_H

#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/start_rule.h"

/* The servers that a command brings back, by index. */
struct start_plan {
    member_set start;  /* a server that has a process is restarted */
    member_set resume; /* paused servers */
    enum start_policy policy;
    bool awaits_choice; /* servers stay down if their history conflicts with the present one */

    /* The results of start_order_plan(). */
    struct start_decision decision;
    bool has_data; /* a complete voter runs, or is part of the plan */
};

/* Reads the disks if the plan can cause an election, and sets its results. Changes no server. */
void start_order_plan(struct supervisor *s, struct start_plan *plan);

/* Starts, resumes or defers the servers. A server that the rule refuses stays down, with a notice. Returns the servers
 * whose state has allowed the request. */
member_set start_order_apply(struct supervisor *s, const struct start_plan *plan);

/* Plans and applies the start of these servers. */
member_set start_order_run(struct supervisor *s, member_set servers, enum start_policy policy);

/* Starts servers that have all received the same data, without reading their disks. */
void start_order_run_equal(struct supervisor *s, member_set servers);

/* Returns true if a disk must be rebuilt or restored before the servers return. `why` has these commands. */
bool start_order_needs_why(struct supervisor *s);

/* Returns the end of an error message, which suggests how to start this server without a loss. The caller frees it. */
char *start_order_advice(struct op *o, const struct server *v);

/* Returns why a command must refuse the plan as a whole, or NULL: the only complete voters stay down or paused. The
 * caller frees the text. */
char *start_order_refusal(struct op *o, const struct start_plan *plan);

/* Returns an error message if the rule has left this server down or paused, else NULL. The caller frees it. */
char *start_order_failure(struct op *o, const struct server *v);

/* Adds a notice with one command for each history, if a server has stayed down because of a conflict. */
void start_order_offer_choice(struct op *o);

/* Returns true if the server stays paused until the rule allows it to resume. */
bool start_order_will_resume(const struct server *v);

/* Returns the field `newest_data` of the status, a new reference. Returns NULL if no start can lose a write. */
json_t *start_order_status(struct supervisor *s);

/* Decides again about the deferred servers. */
void start_order_end_iteration(struct supervisor *s);

#endif
