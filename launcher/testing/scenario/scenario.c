/* Runs the script of a scenario, and records its assertions and its failures. */
#include "launcher/testing/scenario/scenario.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/spawn.h"
#include "launcher/system/text.h"
#include "launcher/testing/scenario/test_report.h"
#include "os/clock.h"
#include "os/screen.h"

#define REPORT_VARIABLE "PSEUDO_CLUSTER_REPORT"
#define REPORT_FD_VARIABLE "PSEUDO_CLUSTER_REPORT_FD"

/* The record of a failed command. */
struct scenario_failure_object {
    const char *command;
    const char *text;  /* the command, with its arguments for `assert` and `wait` */
    const char *place; /* the value of SCRIPT_CALL_VARIABLE */
    int64_t exit;
    bool is_about_servers;
};

/* --- recording --- */

static bool is_call_about_servers;

/* Returns the number of a descriptor, and the identity of its file. The caller frees the text. */
static char *describe_descriptor(int fd)
{
    struct stat st;
    return fstat(fd, &st) == 0 ? xasprintf("%d %ju:%ju", fd, (uintmax_t)st.st_dev, (uintmax_t)st.st_ino) : xstrdup("");
}

/* Returns a new descriptor of the report, or -1. If `down` has deleted the file, only the descriptor that the script
 * has inherited leads to it. The script may use that number for another file. */
static int open_report(const char *path)
{
    int fd = open(path, O_WRONLY | O_APPEND | O_CLOEXEC);
    const char *inherited = getenv(REPORT_FD_VARIABLE);
    if (fd >= 0 || !inherited || !*inherited) return fd;

    char *present = describe_descriptor(atoi(inherited));
    bool is_report = strcmp(present, inherited) == 0;
    free(present);
    return is_report ? dup(atoi(inherited)) : -1;
}

/* Appends a record to the report, and frees it. */
static void append(json_t *record)
{
    const char *path = getenv(REPORT_VARIABLE), *tries = getenv(SCRIPT_TRY_VARIABLE);
    bool is_recorded = path && *path && !(tries && *tries);
    int fd = is_recorded ? open_report(path) : -1;
    if (fd >= 0) {
        char *dumped = json_dumps(record, JSON_COMPACT), *text = xasprintf("%s\n", dumped);
        /* A single write(), because several commands can run at the same time. */
        if (write(fd, text, strlen(text)) < 0)
            screen_print(stderr, "pseudo-cluster: cannot write %s: %s\n", path, strerror(errno));
        free(dumped);
        free(text);
        close(fd);
    }
    json_decref(record);
}

void scenario_report(const char *name, bool passed, const char *is)
{
    append(OBJECT(scenario_check_object, (name, name), (passed, passed), (is, is), (t, clock_us())));
}

json_t *scenario_call_begin(char **argv)
{
    const char *place = getenv(SCRIPT_CALL_VARIABLE), *command = argv[0];
    bool is_condition = strcmp(command, "assert") == 0 || strcmp(command, "wait") == 0;
    bool must_succeed =
        is_condition || strcmp(command, "every") == 0 || strcmp(command, "spawn") == 0 || fault_find(command);

    json_t *call = NULL;
    if (place && must_succeed) {
        /* The arguments of the other commands can be secret. */
        struct bytes text = {0};
        test_command_put(&text, is_condition ? argv : (char *[]){argv[0], NULL});
        call = OBJECT(scenario_failure_object, (command, command), (text, bytes_text(&text)), (place, place));
        bytes_free(&text);
    }
    unsetenv(SCRIPT_CALL_VARIABLE);
    return call;
}

void scenario_call_mark_servers(void)
{
    is_call_about_servers = true;
}

void scenario_call_end(json_t *call, int exit)
{
    /* An interruption is no failure, because `kill $!` causes one. */
    if (call && exit != EXIT_DONE && exit != EXIT_INTERRUPTED)
        append(FIELDS_SET(call, scenario_failure_object, (exit, exit), (is_about_servers, is_call_about_servers)));
    else
        json_decref(call);
}

/* --- starting --- */

/* The report stays open for scenario_read(), because `down` deletes the folder of a temporary ensemble. */
static int report_fd = -1;

/* Creates the empty report, and opens it. Returns false with *why on failure. */
static bool create_report(const char *path, char **why)
{
    if (!file_write(path, &(struct bytes){0}, why)) return false;

    report_fd = open(path, O_RDONLY | O_CLOEXEC);
    if (report_fd < 0) *why = xasprintf("cannot read %s: %s", path, strerror(errno));
    return report_fd >= 0;
}

/* Runs in the new process of the script's shell. */
static void prepare_shell(const void *outputs)
{
    /* Scripts redirect descriptors with low or round numbers. A low limit of descriptors can forbid UNUSUAL_FD. */
    enum { UNUSUAL_FD = 57, LOWEST_FREE_FD = 10 };
    if (outputs) capture_enter(outputs);

    const int fd = open_report(getenv(REPORT_VARIABLE));
    const int copy = fcntl(fd, F_DUPFD, UNUSUAL_FD);
    char *inherited = describe_descriptor(copy >= 0 ? copy : fcntl(fd, F_DUPFD, LOWEST_FREE_FD));
    setenv(REPORT_FD_VARIABLE, inherited, 1);
    free(inherited);
}

pid_t scenario_start(const struct script *script, const char *folder, pid_t pid_of_command,
                     const struct capture *outputs, char **why)
{
    char *report = xasprintf("%s/run/report.jsonl", folder), number[24] = "";
    char **argv = create_report(report, why) ? script_prepare(script, folder, why) : NULL;
    pid_t pid = -1;
    if (argv) {
        if (pid_of_command) snprintf(number, sizeof number, "%ld", (long)pid_of_command);
        setenv("PSEUDO_CLUSTER_COMMAND", number, 1);
        setenv(REPORT_VARIABLE, report, 1);
        /* Standard output belongs to the command or the report. */
        pid = spawn(
            &(struct spawn){
                .argv = argv, .out = STDERR_FILENO, .dies_with_parent = true, .prepare = prepare_shell, .arg = outputs},
            why);
        script_argv_free(argv);
    }
    free(report);
    return pid;
}

/* --- results --- */

/* Returns the place and the command of a failure, which the caller frees. script_path: as the shell has it. */
static char *failure_text(const json_t *failure, const char *script_path)
{
    enum { LONGEST = 200 }; /* an argument can be the whole data of a znode */
    struct bytes b = {0};
    char *file;
    long line = strtol(FIELD(failure, scenario_failure_object, place), &file, 10);
    if (line > 0 && *file == ' ' && *++file) {
        bytes_printf(&b, "line %ld", line);
        const char *slash = strrchr(file, '/');
        if (strcmp(file, script_path) != 0) bytes_printf(&b, " of %s", slash ? slash + 1 : file);
        bytes_printf(&b, ": ");
    }

    const char *text = FIELD(failure, scenario_failure_object, text);
    bytes_printf(&b, "%.*s%s", LONGEST, text, strlen(text) > LONGEST ? "..." : "");
    return bytes_text(&b);
}

/* Returns the message about a script that has continued after this failure, which the caller frees. */
static char *continued_text(const json_t *failure, const char *described)
{
    bool is_assertion = strcmp(FIELD(failure, scenario_failure_object, command), "assert") == 0;
    return xasprintf("the scenario has continued after a failure (%s), but the failure still fails the run. To allow "
                     "it, write `try` before the command.%s",
                     described,
                     is_assertion ? " To expect the opposite, write `!=` or `= absent`; a shell ignores a line that "
                                    "begins with `!`."
                                  : "");
}

struct scenario_results scenario_read(const struct script *script, const char *folder, int shell_exit)
{
    struct scenario_results r = {.assertions = json_array(), .exit = shell_exit};
    json_t *failures = json_array();
    char *line = NULL;
    size_t room = 0;
    FILE *f = lseek(report_fd, 0, SEEK_SET) == 0 ? fdopen(dup(report_fd), "r") : NULL;
    while (f && getline(&line, &room, f) > 0) {
        json_t *record = json_loads(line, 0, NULL);
        bool is_failure = FIELD_HAS(record, scenario_failure_object, exit);
        if (json_is_object(record)) json_array_append(is_failure ? failures : r.assertions, record);
        json_decref(record);
    }
    if (f) fclose(f);
    free(line);

    const json_t *first = json_array_get(failures, 0);
    if (first) {
        char *script_path = script_path_in(script, folder);
        r.failure = failure_text(first, script_path);
        r.exit = (int)FIELD(first, scenario_failure_object, exit);
        free(script_path);

        /* A shell that stops at a failure exits with its code. */
        bool has_continued = shell_exit != r.exit || json_array_size(failures) > 1;
        if (has_continued) r.advice = continued_text(first, r.failure);
    }

    r.is_about_servers = first != NULL;
    for (size_t i = 0; i < json_array_size(failures); i++)
        r.is_about_servers &= FIELD(json_array_get(failures, i), scenario_failure_object, is_about_servers);
    json_decref(failures);
    return r;
}

void scenario_results_free(struct scenario_results *r)
{
    json_decref(r->assertions);
    free(r->failure);
    free(r->advice);
    *r = (struct scenario_results){0};
}
