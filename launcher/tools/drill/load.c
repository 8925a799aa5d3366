/* One shell script runs all loops. After each run, it creates the file INSTANCE.STATUS in a folder of the testbed. */
#include "launcher/tools/drill/load.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/protocol/services.h"
#include "launcher/system/exits.h"
#include "launcher/testing/services/service_log.h"
#include "launcher/tools/drill/drill_notes.h"
#include "os/files/text.h"

#define STATUS_FOLDER "%s/load-statuses"

enum { STATUSES = 256 };

/* The arguments of the script are the folder, and then the variables in which the instances differ, with "" after those
 * of each instance. The variables of --env are the same for all, so they appear in no command line. */
static char script[] = "load_folder=$1 load_number=1; shift; for word; do if [ \"$word\" ]; then export \"$word\"; else"
                       " while :; do /bin/sh -c \"$0\"; true >\"$load_folder/$load_number.$?\"; sleep 0.1; done &"
                       " load_number=$((load_number + 1)); fi; done; wait";

void load_launch(struct testbed *t, const json_t *all_variables)
{
    char *folder = xasprintf(STATUS_FOLDER, t->folders);
    if (mkdir(folder, 0700) != 0) {
        testbed_fail(t, EXIT_NO_ENSEMBLE, xasprintf("cannot create the folder %s: %s", folder, strerror(errno)));
        free(folder);
        return;
    }

    json_t *first = json_array_get(all_variables, 0);
    char **argv = (char **)xcalloc((json_array_size(all_variables) * (json_array_size(first) + 1)) + 6, sizeof *argv);
    size_t n = 0;
    argv[n++] = "/bin/sh";
    argv[n++] = "-c";
    argv[n++] = script;
    argv[n++] = (char *)t->options->load;
    argv[n++] = folder;
    for (size_t i = 0; i < json_array_size(all_variables); i++) {
        for (size_t k = 0; k < json_array_size(first); k++) {
            const json_t *variable = json_array_get(json_array_get(all_variables, i), k);
            if (!json_equal(variable, json_array_get(first, k))) argv[n++] = (char *)json_string_value(variable);
        }
        argv[n++] = "";
    }

    const struct service_options load = {.spec = {LOAD_NAME, argv, t->options->service.spec.folder, .is_lazy = true},
                                         .variables = first};
    int64_t id = 0;
    char *why = NULL;
    if (service_launch(&t->ensemble, &load, &id, &why) != EXIT_DONE) testbed_fail(t, EXIT_NO_ENSEMBLE, why);
    free((void *)argv);
    free(folder);
}

/* The runs that have ended so far. */
struct load_runs {
    bool has_succeeded; /* any of them */
    bool has_started;   /* the shell could start the command of any of them */
    int failure;        /* one status of a failure; 0 unless each loop has had one */
};

static struct load_runs read_runs(const struct testbed *t)
{
    struct load_runs runs = {0};
    bool has_each_failed = true;
    for (int instance = 1; instance <= t->options->instances; instance++) {
        bool has_failed = false;
        for (int status = 0; status < STATUSES; status++) {
            char *path = xasprintf(STATUS_FOLDER "/%d.%d", t->folders, instance, status);
            bool has_occurred = access(path, F_OK) == 0;
            free(path);
            if (!has_occurred) continue;

            runs.has_succeeded |= status == 0;
            runs.has_started |= status != EXIT_NO_EXEC && status != EXIT_NO_COMMAND;
            has_failed |= status != 0;
            runs.failure = status;
        }
        has_each_failed &= has_failed;
    }
    if (!has_each_failed) runs.failure = 0;
    return runs;
}

/* Returns the last line of the output of all runs, which borrows from *output. The caller frees that text. */
static struct slice read_last_line(const struct testbed *t, char **output)
{
    char *name = xasprintf(SERVICE_LOG, LOAD_NAME), *path = cluster_path(&t->ensemble.cluster, name);
    *output = service_log_read_end(path);
    free(path);
    free(name);

    struct slice last = SLICE_OF("");
    for (struct slice rest = slice_str(*output), line; text_line(&rest, &line);)
        if (line.len > 0) last = line;
    return last;
}

void load_require_start(struct testbed *t)
{
    if (!t->options->load) return;
    const struct load_runs runs = read_runs(t);
    if (!runs.failure || runs.has_started) return;

    char *output;
    const struct slice last = read_last_line(t, &output);
    const char *cause = runs.failure == EXIT_NO_EXEC ? "a file is not executable. Use `chmod +x`"
                                                     : "a program was not found. Install it, or give its path";
    testbed_fail(t, EXIT_REFUSED,
                 xasprintf("the command of --load cannot run. It has exited with %d, so %s%s%.*s", runs.failure, cause,
                           last.len > 0 ? "\n  | " : "", SLICE_ARG(last)));
    free(output);
}

void load_report(struct testbed *t)
{
    if (!t->options->load || !t->has_instances) return;
    const struct load_runs runs = read_runs(t);
    if (runs.has_succeeded) {
        testbed_report(t, OBJECT(drill_private_line, (has_load_succeeded, true)));
    } else if (runs.failure) {
        char *output;
        testbed_report(t, note_of_failed_load(runs.failure, read_last_line(t, &output)));
        free(output);
    }
}
