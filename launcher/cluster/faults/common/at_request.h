/* Shared by the faults at one request: drop-request, drop-reply, drop-event, delay-write.
 *
 * Such a fault belongs to the command that waits for it. With --no-wait, it is stored like a fault that lasts, until it
 * is triggered in one of its targets. A server can have only one of them. */
#ifndef LAUNCHER_AT_REQUEST_H
#define LAUNCHER_AT_REQUEST_H

#include "launcher/cluster/faults/fault.h"
#include "launcher/terminal/operands.h"

#define AT_REQUEST_HELP                                                                                                \
    "The fault affects one client of TARGET (default: all servers). Without --no-wait, the command waits until the "   \
    "fault has occurred. A server can wait for only one of drop-request, drop-reply, drop-event and delay-write at a " \
    "time, and rejects a second one.\n"

extern const struct option_row at_request_params[];

/* The members of a verb that all of them have. */
#define AT_REQUEST_VERB                                                                                                \
    .operands = "[TARGET]", .take = take_target_or_all, .params = at_request_params, .not_in = IN_PAGE,                \
    .left = "the fault is cancelled"

/* The members of a fault that all of them have. */
#define AT_REQUEST_FAULT                                                                                               \
    .store = at_request_store, .describe = at_request_describe, .message = "lose", .put = at_request_put,              \
    .not_in_apache =                                                                                                   \
        "only zkserver can inject a fault at a single request; use `drop-clients`, which works with any server"

/* Further fields of a request that waits, for which the command line has no options. server/faults/request/requests.h
 * describes them. The field `sessions` of the result contains the affected session. */
struct exact_request {
    const char *kinds; /* lines of request_kind_put() */
    int64_t opened_after_us;
    bool needs_success, stalls;
};

/* The request has the field "op", the number of the operation. The server repeats it when the fault is triggered. */
void at_request_store(json_t *faults, const json_t *request);
void at_request_describe(json_t *lines, const json_t *faults);
void at_request_put(json_t *message, const json_t *faults);

/* Returns the one of these faults that is stored for a server, or NULL. */
const struct fault *at_request_armed(const json_t *faults);
/* Appends what the fault waits for: "the next write of /a". options: the request, or what is stored. */
void at_request_put_aim(struct bytes *b, const struct fault *f, const json_t *options);
/* Adds the same to the control message "lose". If f is NULL, the message cancels the fault. */
void at_request_aim(json_t *message, const struct fault *f, const json_t *options);

#endif
