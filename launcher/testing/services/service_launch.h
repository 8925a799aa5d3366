/* The options of a service, and its start, for `spawn` and for each other command that starts services.
 *
 * service_launch() does not wait, so a command can start several services before it waits for the first one:
 *
 *   ready_list_sessions()    once, before the starts
 *   service_launch()         for each service
 *   services_await_ready()   for each service; it runs the check
 *   services_wait()          the verdict; it runs the check again */
#ifndef LAUNCHER_SERVICE_LAUNCH_H
#define LAUNCHER_SERVICE_LAUNCH_H

#include "launcher/terminal/options.h"
#include "launcher/testing/services/keeper.h"

struct service_options {
    struct service_spec spec; /* its `variables` are not used */
    json_t *variables;        /* of --env, as in struct service_spec; or NULL */
    long timeout_ms;          /* the caller applies the default, READY_WITHIN_MS */
};

/* The rows of the options, for a struct service_options with static storage. */
/* clang-format off */
#define SERVICE_OPTION_ROWS(O)                                                                                         \
    OPT_TEXT("ready", "CONDITION", &(O).spec.ready,                                                                    \
             "return when this condition of `assert` is true, such as 'znode /workers/a', and do not wait for a "      \
             "session"),                                                                                               \
    OPT_TEXT("check", "COMMAND", &(O).spec.check,                                                                      \
             "a shell command that succeeds when the service works. The start and the verdict wait for it"),           \
    OPT_FLAG("lazy", &(O).spec.is_lazy,                                                                                \
             "the service connects only on demand: wait for no session, and accept each exit with 0"),                 \
    OPT_FLAG("restart", &(O).spec.restarts,                                                                            \
             "start the service again after a failed exit, at most three times. Such an exit does not fail the test"), \
    OPT_FLAG("stdin", &(O).spec.keeps_stdin, "keep the standard input open, for a program that exits at its end"),     \
    OPT_FILE("cwd", "FOLDER", &(O).spec.folder, "run the command in this folder (default: the current one)"),          \
    OPT_LIST("env", "NAME=VALUE", service_take_variable, &(O).variables, "set a further variable; can be repeated"),   \
    OPT_MS("timeout", &(O).timeout_ms, "kill the service if it is not ready after this time (default: 60s)")
/* clang-format on */

/* The function `take` of --env. */
char *service_take_variable(const struct option_row *row, const char *value);
/* Appends a word to an array of variables, and frees the word. It need not be UTF-8. */
void service_add_variable(json_t *variables, char *word);

/* Returns NULL if the values of --ready and --check are valid. Otherwise returns an error, which the caller frees. */
char *service_options_problem(const struct service_options *options);

/* Starts a service with the variables of `env` and then those of the options. Returns 0 with the id of the service as
 * soon as its process exists. Otherwise returns an exit code with *why, which the caller frees. */
int service_launch(struct cluster_handle *ensemble, const struct service_options *options, int64_t *id, char **why);

/* Gives services the three restarts of --restart again. ids: an array, or NULL for all services. Returns false if a
 * keeper or the supervisor has not confirmed it. */
bool services_reset_restarts(struct cluster_handle *ensemble, const json_t *ids);

#endif
