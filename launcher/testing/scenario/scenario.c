/* Runs the script of a scenario, and records its assertions. */
#include "launcher/testing/scenario/scenario.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text.h"
#include "os/clock.h"
#include "os/screen.h"

#define REPORT_VARIABLE "PSEUDO_CLUSTER_REPORT"

/* An assertion of a scenario in a report. */
struct scenario_check_object {
    const char *name;
    bool passed;
    const char *is;
    int64_t t;
};

void scenario_report(const char *name, bool passed, const char *is)
{
    const char *path = getenv(REPORT_VARIABLE);
    int fd = path && *path ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (fd < 0) return;
    json_t *line = OBJECT(scenario_check_object, (name, name), (passed, passed), (is, is), (t, clock_us()));
    char *dumped = json_dumps(line, JSON_COMPACT), *text = xasprintf("%s\n", dumped);
    /* A single write(), because several assertions can run at the same time. */
    if (write(fd, text, strlen(text)) < 0)
        screen_print(stderr, "pseudo-cluster: cannot write %s: %s\n", path, strerror(errno));
    free(dumped);
    free(text);
    json_decref(line);
    close(fd);
}

static char *report_path(const char *folder)
{
    return xasprintf("%s/run/report.jsonl", folder);
}

static void enter_capture(const void *outputs)
{
    if (outputs) capture_enter(outputs);
}

pid_t scenario_start(const struct script *script, const char *folder, pid_t pid_of_command,
                     const struct capture *outputs, char **why)
{
    char *report = report_path(folder), number[24] = "";
    char **argv = file_write(report, &(struct bytes){0}, why) ? script_prepare(script, folder, why) : NULL;
    pid_t pid = -1;
    if (argv) {
        if (pid_of_command) snprintf(number, sizeof number, "%ld", (long)pid_of_command);
        setenv("PSEUDO_CLUSTER_COMMAND", number, 1);
        setenv(REPORT_VARIABLE, report, 1);
        /* Standard output belongs to the command or the report. */
        pid = spawn(
            &(struct spawn){
                .argv = argv, .out = STDERR_FILENO, .dies_with_parent = true, .prepare = enter_capture, .arg = outputs},
            why);
        script_argv_free(argv);
    }
    free(report);
    return pid;
}

/* --- results --- */

json_t *scenario_read(const char *folder)
{
    char *path = report_path(folder), *line = NULL;
    size_t room = 0;
    json_t *all = json_array();
    FILE *f = fopen(path, "r");
    while (f && getline(&line, &room, f) > 0) {
        json_t *test = json_loads(line, 0, NULL);
        if (json_is_object(test))
            json_array_append_new(all, test);
        else
            json_decref(test);
    }
    if (f) fclose(f);
    free(line);
    free(path);
    return all;
}
