/* Checks the options of a service, and starts its keeper. */
#include "launcher/testing/services/service_launch.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/access.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/testing/services/service_ready.h"
#include "launcher/testing/services/service_wait.h"

/* The value never leaves this process as JSON. */
void service_add_variable(json_t *variables, char *word)
{
    json_array_append_new(variables, json_string_nocheck(word));
    free(word);
}

char *service_take_variable(const struct option_row *row, const char *value)
{
    if (*value == '=' || !strchr(value, '=')) return xasprintf("--env takes NAME=VALUE, not '%s'", value);

    json_t **variables = (json_t **)row->to;
    if (!*variables) *variables = json_array();
    service_add_variable(*variables, xstrdup(value));
    return NULL;
}

char *service_options_problem(const struct service_options *options)
{
    /* An empty command would always succeed. It is probably a variable that is not set. */
    const char *check = options->spec.check;
    if (check && !check[strspn(check, " \t\n")]) return xstrdup("--check needs a command, but its value is empty");
    if (!options->spec.ready) return NULL;

    char *why = NULL;
    struct ready_condition condition;
    if (!ready_condition_parse(&condition, options->spec.ready, &why)) fail_with(&why, "--ready: %s", why);
    ready_condition_free(&condition);
    return why;
}

static void add_cluster_variable(void *variables, const char *name, const char *value)
{
    service_add_variable(variables, value ? xasprintf("%s=%s", name, value) : xstrdup(name));
}

int service_launch(struct cluster_handle *ensemble, const struct service_options *options, int64_t *id, char **why)
{
    json_t *status = cluster_handle_status(ensemble), *variables = json_array();
    const struct access access = {ensemble->cluster.dir, cluster_status_in(status).connect};
    access_variables(&access, add_cluster_variable, variables);
    json_array_extend(variables, options->variables);

    struct service_spec spec = options->spec;
    spec.variables = variables;
    int exit = keeper_launch(ensemble, &spec, why);
    json_decref(variables);
    json_decref(status);
    if (exit) return exit;

    json_t *listing = services_list(ensemble, NULL);
    *id = FIELD(service_find(FIELD(listing, result_line, services), spec.name), status_service, id);
    json_decref(listing);
    if (!*id) *why = xasprintf("the keeper process of service %s has exited before it started it", spec.name);
    return *id ? EXIT_DONE : EXIT_FAILED;
}

bool services_reset_restarts(struct cluster_handle *ensemble, const json_t *ids)
{
    json_t *request = OBJECT(services_request, (cmd, "reset-restarts"), (ids, json_deep_copy(ids)));
    json_t *end = cluster_handle_request(ensemble, request, NULL);
    bool is_done = FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE;
    json_decref(end);
    return is_done;
}
