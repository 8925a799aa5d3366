/* The parts of `drop-clients` and `slow-clients` for a fault that follows one client. Pure.
 *
 * A request names the client by --session, --owner or --client. The supervisor finds its process
 * (supervisor/ops/faults/ops_client.c), and adds the result to the request as "chosen":
 *
 *   {"client":"session 0x1f (python3, pid 4711)","session":"0x1f","pid":4711,"spared":["0x20"]}
 *
 * "client" is the text for people, and identifies the client among the faults. process/chosen_client.h explains the
 * other fields. Each server stores a list of such objects, with the options of the fault added. */
#ifndef LAUNCHER_ONE_CLIENT_H
#define LAUNCHER_ONE_CLIENT_H

#include "launcher/cluster/faults/fault.h"
#include "os/process/chosen_client.h"

#define ONE_CLIENT_OPERANDS "[TARGET]"
#define ONE_CLIENT_PARAMS                                                                                              \
    {"session", "session", PARAM_SESSION, .value = "SESSION", .help = "affect only the client of this session"},       \
        {"owner", "owner", PARAM_PATH, .value = "PATH",                                                                \
         .help = "affect only the client that owns the ephemeral znode PATH, or that holds the lock at PATH"},         \
        {"client",                                                                                                     \
         "pid",                                                                                                        \
         PARAM_NUMBER,                                                                                                 \
         .value = "PID",                                                                                               \
         .least = 1,                                                                                                   \
         .most = INT32_MAX,                                                                                            \
         .preset = PARAM_ABSENT,                                                                                       \
         .takes_service = true,                                                                                        \
         .help = "affect only the clients in the process PID, or in service:NAME"}
#define ONE_CLIENT_HELP                                                                                                \
    "With --session, --owner or --client, the fault affects only the selected client, on every server in TARGET "      \
    "(default: all servers). Sessions that the client's process opens later are also affected. Only --client also "    \
    "affects the other sessions that the process already has.\n"

/* Returns true if the request names a client. */
bool one_client_is_named(const json_t *request);
/* The function `take` of the verbs: the target is optional if the request names a client. */
char *one_client_take(json_t *request, size_t n, char *const *words);
/* Returns NULL, or an error message if the options that select connections do not fit together. */
const char *one_client_check(const json_t *request);
/* Appends the client of a request, and the targets: "process 4711 (python3) on zoo1-3". */
void one_client_put(struct bytes *b, const json_t *request, const char *who);

/* Limits the reset in a control message to the connections that exist now. The servers get the message at different
 * times, so a client could otherwise move to a server that resets it again. With --refuse, it must not stay there. */
void one_client_limit_reset(json_t *message, const json_t *request, int64_t now_us);

/* Replaces the fault of the request's client in the list `field`. Steals the reference to the options; NULL removes the
 * fault. */
void one_client_store(json_t *faults, const char *field, const json_t *request, json_t *options);
/* Removes the fault of the client with this text from the list `field`. Returns true if there was one. */
bool one_client_remove(json_t *faults, const char *field, const char *client);
/* Returns the rule for the connections of a list's element, or of "chosen". */
struct chosen_client one_client_rule(const json_t *chosen);

#endif
