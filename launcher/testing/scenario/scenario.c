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
#include "launcher/testing/scenario/assertion_places.h"
#include "os/clock.h"
#include "os/screen.h"

#define REPORT_VARIABLE "PSEUDO_CLUSTER_REPORT"

void scenario_report(const char *name, bool passed, const char *is, const char *words)
{
    const char *path = getenv(REPORT_VARIABLE);
    int fd = path && *path ? open(path, O_WRONLY | O_APPEND | O_CLOEXEC) : -1;
    if (fd < 0) return;
    json_t *line =
        OBJECT(scenario_check_object, (name, name), (passed, passed), (is, is), (t, clock_us()), (words, words));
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

/* Applies a line of the functions (script.h) to the last failed assertion. `assert` can also fail without a result, so
 * the first mark ignores an assertion that already has one. */
static void take_mark(json_t *failed, const char *line, bool *has_result)
{
    if (strcmp(line, SCRIPT_MARK_FAILED "\n") == 0) *has_result = !FIELD_HAS(failed, scenario_check_object, handled);
    if (failed && *has_result)
        FIELD_SET(failed, scenario_check_object, handled, strcmp(line, SCRIPT_MARK_HANDLED "\n") == 0);
}

/* Returns true if a false assertion was only a condition. In any other case, it can be the cause of the script's
 * failure. Only the script's function `assert` sets `handled`, so no child program is excused. */
static bool was_condition(const json_t *one, const struct script *script, const json_t *held_later)
{
    const char *words = FIELD(one, scenario_check_object, words);
    return FIELD(one, scenario_check_object, handled) && !script_may_read_file(script) &&
           assertion_is_only_condition((const char *)script->text.data, words,
                                       json_object_get(held_later, words) != NULL);
}

static void judge(json_t *all, const struct script *failed_script)
{
    json_t *held_later = json_object(); /* its keys are the words of the true assertions */
    for (size_t i = json_array_size(all); i-- > 0;) {
        json_t *one = json_array_get(all, i);
        if (FIELD(one, scenario_check_object, passed))
            json_object_set_new_nocheck(held_later, FIELD(one, scenario_check_object, words), json_true());
        else
            FIELD_SET(one, scenario_check_object, handled,
                      !failed_script || was_condition(one, failed_script, held_later));
        json_object_del(one, "words");
    }
    json_decref(held_later);
}

json_t *scenario_read(const char *folder, const struct script *failed_script)
{
    char *path = report_path(folder), *line = NULL;
    size_t room = 0;
    json_t *all = json_array(), *failed = NULL;
    bool has_result = false;
    FILE *f = fopen(path, "r");
    while (f && getline(&line, &room, f) > 0) {
        json_t *test = json_loads(line, 0, NULL);
        if (json_is_object(test)) {
            json_array_append(all, test);
            if (!FIELD(test, scenario_check_object, passed)) failed = test;
        } else {
            take_mark(failed, line, &has_result);
        }
        json_decref(test);
    }
    judge(all, failed_script);

    if (f) fclose(f);
    free(line);
    free(path);
    return all;
}

bool scenario_is_unhandled(const json_t *assertion)
{
    return assertion && !FIELD(assertion, scenario_check_object, passed) &&
           !FIELD(assertion, scenario_check_object, handled);
}
