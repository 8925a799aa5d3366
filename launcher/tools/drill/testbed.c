/* Starts and ends the ensemble and the instances of a testbed, and sends commands to them. */
#include "launcher/tools/drill/testbed.h"

#include <errno.h>
#include <poll.h>
#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/map.h"
#include "base/text/base64.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cli/access.h"
#include "launcher/cli/fault_command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/cluster/running.h"
#include "launcher/protocol/services.h"
#include "launcher/system/text.h"
#include "launcher/testing/harness/guard.h"
#include "launcher/testing/services/service_log.h"
#include "launcher/testing/services/service_ready.h"
#include "launcher/tools/drill/instance_ports.h"
#include "launcher/tools/drill/load.h"
#include "launcher/tools/drill/testbed_driver.h"
#include "os/clock.h"
#include "os/files/folder.h"
#include "os/files/text.h"
#include "os/process/child.h"

#define SHARED_FOLDER "shared"

enum {
    COMMAND_WITHIN_MS = 300 * 1000, /* a start of Apache ZooKeeper on a busy machine needs much of this */
    COMMAND_WORDS_MOST = 8,

    KEEPERS_END_WITHIN_US = 10 * US_PER_S, /* a keeper needs at most 4 s, with SIGTERM and SIGKILL */
    KEEPERS_POLL_MS = 20
};

bool testbed_fail(struct testbed *t, int exit, char *problem)
{
    if (t->problem) {
        free(problem);
    } else {
        t->exit = exit;
        t->problem = problem;
    }
    return false;
}

void testbed_check_servers(struct testbed *t, const struct cluster_status *status)
{
    json_t *end = status || !t->is_open ? NULL : cluster_handle_status(&t->ensemble);
    const struct cluster_status now = status ? *status : cluster_status_in(end);
    servers_each(server, &now) {
        if (server->state != SERVER_CRASHED) continue;

        free(t->problem);
        t->exit = EXIT_NO_ENSEMBLE;
        t->problem = xasprintf("the ensemble has failed, because %s has %s%s%s", server->name, server->state_text,
                               *server->last_words ? ": " : "", server->last_words);
        break;
    }
    json_decref(end);
}

int64_t testbed_now_us(const struct testbed *t)
{
    return t->driver->now_us();
}

void testbed_report(const struct testbed *t, json_t *line)
{
    if (line) t->driver->report(line);
}

void testbed_report_step(const struct testbed *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *step = xvasprintf(format, args);
    va_end(args);

    testbed_report(t, OBJECT(drill_private_line, (waiting, step)));
    free(step);
}

/* --- commands --- */

/* The parser of the command gives the request its defaults, and the name that messages use for the fault. */
static json_t *request_line(struct testbed *t, const char *line)
{
    char *copy = xstrdup(line), *rest = copy, *argv[COMMAND_WORDS_MOST + 1] = {0};
    int argc = 0, exit = EXIT_DONE;
    while (rest && argc < COMMAND_WORDS_MOST) argv[argc++] = strsep(&rest, " ");

    command_restart_options();
    json_t *request = fault_parse(command_find(argv[0]), &t->globals, argc, argv, &exit);
    free(copy);
    if (!request) abort();

    if (!strstr(line, "--timeout")) FIELD_SET(request, any_request, timeout_ms, COMMAND_WITHIN_MS);
    client_processes_note_killed(t->ensemble.cluster.dir);
    return cluster_handle_request(&t->ensemble, request, NULL);
}

json_t *testbed_request(struct testbed *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *line = xvasprintf(format, args);
    va_end(args);

    json_t *end = request_line(t, line);
    free(line);
    return end;
}

bool testbed_run(struct testbed *t, const char *format, ...)
{
    va_list args;
    va_start(args, format);
    char *line = xvasprintf(format, args);
    va_end(args);

    json_t *end = request_line(t, line);
    bool is_done = FIELD_OR(end, result_line, exit, EXIT_FAILED) == EXIT_DONE;
    if (!is_done)
        testbed_fail(
            t, EXIT_NO_ENSEMBLE,
            xasprintf("`%s` has failed: %s", line, FIELD_OR(end, result_line, error, "the ensemble has stopped")));
    json_decref(end);
    free(line);
    return is_done;
}

void testbed_order(struct testbed *t, const char *verb, int instance)
{
    if (strcmp(verb, "start") == 0) t->instances[instance].started_us = clock_us();

    /* The verdict reports an exit, which is the only reason for a refusal. */
    json_t *end = testbed_request(t, "%s " SERVICE_PREFIX INSTANCE_NAME, verb, instance);
    int64_t exit = FIELD_OR(end, result_line, exit, EXIT_FAILED);
    if (exit != EXIT_DONE && exit != EXIT_REFUSED)
        testbed_fail(t, EXIT_NO_ENSEMBLE,
                     xasprintf("cannot %s instance %d: %s", verb, instance,
                               FIELD_OR(end, result_line, error, "the ensemble has stopped")));
    json_decref(end);
}

/* --- variables --- */

/* Creates a folder of the service. Returns its path, which the caller frees, or NULL after testbed_fail(). */
static char *create_folder(struct testbed *t, const char *name)
{
    /* Root can become any user, so its folders are open like /tmp. */
    char *path = xasprintf("%s/%s", t->folders, name);
    if (mkdir(path, 0700) == 0 && chmod(path, geteuid() == 0 ? 01777 : 0700) == 0) return path;

    testbed_fail(t, EXIT_NO_ENSEMBLE, xasprintf("cannot create the folder %s: %s", path, strerror(errno)));
    free(path);
    return NULL;
}

/* A service can change its user, so its folders do not lie in the private folder of the cluster. */
static bool create_folders(struct testbed *t)
{
    const char *dir = t->owner.cluster.dir;
    t->folders = running_create_beside(dir);
    if (t->folders)
        free(create_folder(t, SHARED_FOLDER));
    else
        testbed_fail(t, EXIT_NO_ENSEMBLE, xasprintf("cannot create a folder beside %s: %s", dir, strerror(errno)));
    return !t->problem;
}

/* Returns the variables of an instance, or those of --setup for the number 0; a new reference. Returns NULL after
 * testbed_fail(). */
static json_t *make_variables(struct testbed *t, int number)
{
    struct instance *instance = &t->instances[number];
    if (number && !instance->port) instance->port = instance_ports_take(&t->port_locks, hash_u64((uint64_t)getpid()));
    if (number && !instance->port) {
        testbed_fail(t, EXIT_NO_ENSEMBLE, xasprintf("cannot find ten free ports for $PORT: %s", strerror(errno)));
        return NULL;
    }

    char *name = xasprintf("%d", number), *folder = create_folder(t, name);
    free(name);
    if (!folder) return NULL;

    char *own[] = {xasprintf("TMPDIR=%s", folder), xasprintf("PSEUDO_CLUSTER_SHARED=%s/" SHARED_FOLDER, t->folders),
                   xstrdup("PYTHONUNBUFFERED=1"), number ? xasprintf("PSEUDO_CLUSTER_INSTANCE=%d", number) : NULL,
                   number ? xasprintf("PORT=%d", instance->port) : NULL};
    json_t *variables = json_array(), *given = t->options->service.variables;
    for (size_t i = 0; i < sizeof own / sizeof *own && own[i]; i++) {
        bool is_given = false;
        for (size_t k = 0; k < json_array_size(given); k++)
            is_given |= strncmp(json_string_value(json_array_get(given, k)), own[i], strcspn(own[i], "=") + 1) == 0;
        if (is_given)
            free(own[i]);
        else
            service_add_variable(variables, own[i]);
    }
    json_array_extend(variables, given);
    free(folder);
    return variables;
}

/* --- --setup --- */

struct setup_surroundings {
    struct access access;
    const json_t *variables;
};

static void enter_setup(const void *surroundings)
{
    const struct setup_surroundings *s = surroundings;
    access_export(&s->access);
    for (size_t i = 0; i < json_array_size(s->variables); i++)
        putenv((char *)json_string_value(json_array_get(s->variables, i)));
}

static char *describe_failed_setup(bool has_exited, int status, const char *log)
{
    struct bytes b = {0};
    if (!has_exited)
        bytes_printf(&b, "--setup has not exited within the time of --timeout.");
    else if (WIFSIGNALED(status))
        bytes_printf(&b, "--setup was killed by signal %d.", WTERMSIG(status));
    else
        bytes_printf(&b, "--setup exited with %d.", WEXITSTATUS(status));

    char *output = service_log_read_end(log);
    if (*output) bytes_printf(&b, " Its output ends with:");
    for (struct slice rest = slice_str(output), line; text_line(&rest, &line);)
        bytes_printf(&b, "\n  | %.*s", SLICE_ARG(line));
    free(output);
    return bytes_text(&b);
}

static bool run_setup(struct testbed *t)
{
    const struct drill_options *o = t->options;
    json_t *variables = make_variables(t, 0);
    if (!variables) return false;

    testbed_report_step(t, "running --setup");
    const struct setup_surroundings surroundings = {{t->ensemble.cluster.dir, t->owner.connect}, variables};
    char *log = cluster_path(&t->ensemble.cluster, "logs/setup.log"), *why = NULL;
    const struct spawn shell = {.argv = (char *[]){"/bin/sh", "-c", (char *)o->setup, NULL},
                                .dir = o->service.spec.folder,
                                .log = log,
                                .prepare = enter_setup,
                                .arg = &surroundings};
    if (!guard_begin(&t->setup, &shell, GUARD_KEEPS_GROUP, &why)) testbed_fail(t, EXIT_NO_ENSEMBLE, why);
    if (t->setup.pid) worker_report_helper(t->setup.pid);
    json_decref(variables);

    int status = 0;
    bool has_exited = guard_await(&t->setup, (int)o->service.timeout_ms, &status);
    if (!has_exited || status != 0) testbed_fail(t, EXIT_REFUSED, describe_failed_setup(has_exited, status, log));
    free(log);
    return !t->problem;
}

/* --- instances --- */

int testbed_instance_of(const struct testbed *t, int64_t id)
{
    int number = (int)t->options->instances;
    while (number > 0 && t->instances[number].id != id) number--;
    return number;
}

/* Adds the variables of the instance to an array. */
static bool launch_instance(struct testbed *t, int number, json_t *all_variables)
{
    struct service_options service = t->options->service;
    service.variables = make_variables(t, number);
    if (!service.variables) return false;
    json_array_append(all_variables, service.variables);

    char *name = xasprintf(INSTANCE_NAME, number), *why = NULL;
    service.spec.name = name;
    service.spec.keeps_stdin = service.spec.is_drilled = true;
    t->instances[number].started_us = clock_us();
    int exit = service_launch(&t->ensemble, &service, &t->instances[number].id, &why);
    json_decref(service.variables);
    free(name);
    return exit == EXIT_DONE || testbed_fail(t, EXIT_REFUSED, why);
}

/* All instances start before the first wait, because an instance may need the others to become ready. */
static bool start_instances(struct testbed *t)
{
    const struct drill_options *o = t->options;
    char *why = NULL;
    if (request_mark_set(t->ensemble.cluster.dir, SERVICE_MARK, &why) != 0)
        return testbed_fail(t, EXIT_NO_ENSEMBLE, why);

    struct map earlier;
    ready_list_sessions(&earlier, &t->ensemble);
    t->has_instances = true;
    t->globals.started_us = clock_us();
    json_t *variables = json_array();
    for (int number = 1; number <= o->instances && !t->problem; number++) launch_instance(t, number, variables);
    if (o->load && !t->problem) load_launch(t, variables);
    json_decref(variables);

    testbed_report_step(t, "waiting until the service is ready");
    struct ready_wait waits[INSTANCES_MOST];
    for (int number = 1; number <= o->instances; number++)
        waits[number - 1] = (struct ready_wait){.globals = &t->globals,
                                                .earlier = &earlier,
                                                .id = t->instances[number].id,
                                                .must_keep_running = true,
                                                .until_us = clock_us() + (o->service.timeout_ms * US_PER_MS)};
    json_t *end = json_object();
    if (!t->problem) services_await_ready(&t->ensemble, waits, (size_t)o->instances, end);
    if (FIELD(end, result_line, exit)) testbed_fail(t, EXIT_REFUSED, xstrdup(FIELD(end, result_line, error)));
    json_decref(end);

    t->start_took_us = clock_us() - t->globals.started_us;
    map_free(&earlier);
    return !t->problem;
}

/* --- begin and end --- */

static bool start_ensemble(struct testbed *t)
{
    testbed_report_step(t, "starting an ensemble");
    t->options->ensemble.on_launch = worker_report_helper;
    if (cluster_handle_start(&t->owner, t->options->globals, &t->options->ensemble) != 0)
        return testbed_fail(t, EXIT_NO_ENSEMBLE, xstrdup(""));

    /* A keeper cannot be started from a handle that keeps its connection. */
    t->is_open = true;
    t->globals = (struct globals){.dir = t->owner.cluster.dir};
    if (cluster_handle_locate(&t->ensemble, &t->globals) != 0) return testbed_fail(t, EXIT_NO_ENSEMBLE, xstrdup(""));
    return true;
}

bool testbed_open(struct testbed *t)
{
    return start_ensemble(t) && create_folders(t) && (!t->options->setup || run_setup(t)) && start_instances(t);
}

/* A keeper ends its service when its supervisor has exited. All keepers are children of the lane. */
static void await_keepers(void)
{
    int64_t until_us = clock_us() + KEEPERS_END_WITHIN_US;
    for (pid_t pid; (pid = child_poll(CHILD_ANY, NULL)) >= 0 && clock_us() < until_us;)
        if (pid == 0) poll(NULL, 0, KEEPERS_POLL_MS);
}

static void report_kept(const struct testbed *t, const char *folder)
{
    struct bytes exact = {0};
    base64_put(&exact, slice_str(folder));
    testbed_report(t, OBJECT(drill_private_line, (keeps, folder), (keeps_base64, bytes_text(&exact))));
    bytes_free(&exact);
}

char *testbed_close(struct testbed *t, bool has_failed)
{
    if (!t->is_open) return NULL;
    load_report(t);
    t->is_open = t->has_instances = false;
    testbed_report_step(t, "stopping the service");

    /* The services end first, so that they can close their sessions. */
    json_t *end = cluster_handle_request(&t->ensemble, OBJECT(services_request, (cmd, "end-services")), NULL);
    cluster_handle_close(&t->ensemble);
    worker_end(&t->setup, WORKER_NO_LIMIT);
    if (!FIELD_HAS(end, result_line, exit) || FIELD(end, result_line, exit) != EXIT_DONE) await_keepers();
    json_decref(end);

    t->owner.keep = has_failed && t->options->keep;
    char *kept = t->owner.keep ? xstrdup(t->owner.cluster.dir) : NULL;
    if (kept) report_kept(t, kept);
    if (kept && t->folders) running_keep_beside(kept, t->folders);
    running_remove_beside(t->owner.cluster.dir);
    free(t->folders);
    t->folders = NULL;

    t->options->ensemble.topology = t->owner.cluster.topology;
    t->owner.cluster.topology = (struct topology){0};
    cluster_handle_close(&t->owner);

    while (child_poll(CHILD_ANY, NULL) > 0) continue;
    return kept;
}
