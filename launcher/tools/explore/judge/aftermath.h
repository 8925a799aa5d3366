/* The requests of a client after one fault, as the rules of mistake.h read them. Pure.
 *
 * A rule returns true if the requests show its mistake. It then has set the cause. It may also replace the request,
 * which is at first the failed one, or else the one that the fault hit. */
#ifndef LAUNCHER_AFTERMATH_H
#define LAUNCHER_AFTERMATH_H

#include "launcher/tools/explore/judge/finding.h"

struct aftermath {
    const struct evidence *evidence;
    const struct baseline *usual;
    const struct judgement *judgement; /* its result, error, differences and stall are set */
    const struct request_log *log;     /* that of the evidence */
    const struct logged *end;          /* behind its last request */
    enum point_fault fault;
    const struct logged *hit; /* the request or event of the fault */
    /* The request whose caller has got an error; NULL if there is none. If the connection broke between two requests,
     * the server has not received it. It is then the request that follows in a run without a fault. */
    const struct logged *failed;
    bool is_received; /* `failed` is in `log` */
    bool is_applied;  /* it is a write that has changed the data */
    /* The same request in a run without a fault, or NULL. If there is one, `twin_log` is the log of that run. */
    const struct logged *twin;
    const struct request_log *twin_log;
};

struct aftermath aftermath_of(const struct evidence *e, const struct baseline *usual, const struct judgement *j,
                              const struct logged *hit);

/* Returns the next request after `from` of the client that the fault hit, or NULL. The client's new sessions count.
 * Events, `close` and the requests of the client library do not. */
const struct logged *aftermath_next(const struct aftermath *a, const struct logged *from);
/* Returns the client's first request after the fault that has the name of the failed one, or NULL. */
const struct logged *aftermath_repetition(const struct aftermath *a);
/* Returns true if this request of the run has changed the data, even if its reply is not recorded. */
bool aftermath_applied(const struct aftermath *a, const struct logged *r);

/* Returns the next request of the same session in its log, or NULL. It skips what aftermath_next() skips. */
const struct logged *session_next_request(const struct request_log *l, const struct logged *r);
/* Returns the next write of the same session, or NULL. */
const struct logged *session_next_write(const struct request_log *l, const struct logged *r);
/* Returns true if two requests have the same operation and path, apart from ids and sequence numbers. */
bool requests_are_alike(const struct logged *a, const struct logged *b);
/* Returns the first operation of a write; its path is null for any other request. */
struct request_part first_operation(const struct logged *r);

typedef bool mistake_rule(const struct aftermath *a, struct mistake *m);

/* mistake_request.c: the client misreads the result of one request. */
mistake_rule rule_double_work, rule_double_write, rule_skipped_writes, rule_own_write, rule_ignored_write,
    rule_denied_write, rule_ignored_read, rule_blind_update, rule_lost_data, rule_half_retried;
mistake_rule rule_hidden_duplicate, rule_hidden_increment, rule_hidden_delete;

/* mistake_order.c: the client relies on an order that ZooKeeper does not guarantee. */
mistake_rule rule_assumed_order;

/* mistake_session.c: the client does not renew or release the state of its session or process. */
mistake_rule rule_own_lock, rule_kept_lock, rule_dropped_release, rule_slow_reconnect, rule_old_ephemeral,
    rule_two_owners, rule_expired_lock, rule_lost_ephemeral, rule_lost_watch, rule_no_new_session, rule_gave_up;
mistake_rule rule_no_takeover, rule_repeated_call, rule_left_behind, rule_half_written;

#endif
