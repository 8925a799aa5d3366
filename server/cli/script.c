/* zkserver under the name zkServer.sh, so that the commands of tutorials and scripts work unchanged: the configuration
 * is in conf/ next to bin/, the log in logs/, and exit codes are those of the script. Source: bin/zkServer.sh (3.9);
 * docs/apache/admin.md 5. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "cli/verbs.h"
#include "control/exit_code.h"
#include "os/files/deployment.h"
#include "os/files/text.h"
#include "runtime/call.h"
#include "runtime/log.h"

static char *top; /* the folder that contains bin/; NULL if the program has another name */

void script_set_log(void)
{
    if (!top || !deployment_is_complete(top)) return;
    char host[256] = "", *dir = xasprintf("%s/logs", top);
    const char *user = getenv("USER");
    gethostname(host, sizeof host - 1);
    char *name = xasprintf("zookeeper-%s-server-%s.out", user ? user : "", host);
    setenv(LOG_FOLDER_VARIABLE, dir, 0);
    setenv(LOG_FILE_VARIABLE, name, 0);
    free(name);
    free(dir);
}

/* Returns true if a line of zkEnv.sh assigns another folder for the log than Apache's own file does. */
static bool changes_log_folder(struct slice line)
{
    /* Without these characters, NAME="${A}/b" and ${NAME:=$A/b} have the same form. */
    struct bytes plain = {0};
    for (size_t i = 0; i < (size_t)line.len && line.p[i] != '#'; i++)
        if (!strchr("\"'{}:", line.p[i])) bytes_u8(&plain, line.p[i]);

    char *assignment = strstr(bytes_text(&plain), LOG_FOLDER_VARIABLE "=");
    if (assignment) assignment[strcspn(assignment, "; \t\r")] = '\0';
    bool changes = assignment && strcmp(assignment, LOG_FOLDER_VARIABLE "=$ZOOKEEPER_PREFIX/logs") != 0;
    bytes_free(&plain);
    return changes;
}

void script_check_env_file(void)
{
    if (!top) return;
    char *path = xasprintf("%s/bin/zkEnv.sh", top);
    struct bytes text = {0};
    if (text_read(&text, path, "zkEnv.sh", NULL) == 0) {
        int number = 1;
        for (struct slice rest = bytes_slice(&text), line; text_line(&rest, &line); number++) {
            if (!changes_log_folder(line)) continue;
            fprintf(stderr,
                    "%s:%d: " LOG_FOLDER_VARIABLE " is ignored, because zkserver does not run this script; move the "
                    "setting to %s/zookeeper-env.sh\n",
                    path, number, getenv(DEPLOYMENT_FOLDER));
        }
    }
    text_free(&text);
    free(path);
}

void script_begin(const char *argv0)
{
    free(top);
    top = deployment_of(argv0, "zkServer");
    if (!top) return;

    deployment_enter(top);
    log_note_script();
}

bool script_called(void)
{
    return top != NULL;
}

/* The script ends with 0 after this line. */
int script_usage(const char *argv0)
{
    fprintf(stderr, "Usage: %s [--config <conf-dir>] {start|start-foreground|stop|version|restart|status|print-cmd}\n",
            argv0);
    return EXIT_FINISHED;
}

int script_print_command(const char *path)
{
    struct bytes b = {0};
    char *command = call_text("start-foreground", NULL);
    put_word(&b, path);
    printf("%s %.*s\n", command, SLICE_ARG(bytes_slice(&b)));
    bytes_free(&b);
    free(command);
    return EXIT_FINISHED;
}

int script_print_class_path(const char *path)
{
    (void)path;
    const char *classes = getenv("CLASSPATH");
    printf("CLASSPATH=%s\n", classes ? classes : "");
    return EXIT_FINISHED;
}

/* Only the server itself has other exit codes than 0 and 1. */
int script_exit_code(const char *verb, int code)
{
    return code == EXIT_FINISHED || strcmp(verb, "start-foreground") == 0 ? code : EXIT_UNEXPECTED;
}
