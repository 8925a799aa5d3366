/* The verb `import`: takes over the data that Apache ZooKeeper left in the same dataDir. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "cli/verbs.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "os/screen.h"
#include "runtime/call.h"
#include "store/apache/apache_files.h"
#include "store/store.h"

static void remark(const char *text)
{
    screen_print(stderr, "%s\n", text);
}

static void suggest(const char *before, const char *verb, const struct conf *c)
{
    char *command = call_text(verb, c);
    screen_print(stderr, "%s: %s\n", before, command);
    free(command);
}

static int import(const struct conf *c, bool no_logs)
{
    char *why = NULL;
    struct takeover t = {.data_dir = c->data_dir,
                         .log_dir = c->data_log_dir,
                         .member = !c->core.standalone,
                         .no_logs = no_logs,
                         .remark = remark};
    if (!store_has_apache(c->data_dir, c->data_log_dir)) {
        screen_print(
            stderr,
            "no snapshots or logs of Apache ZooKeeper in %s/version-2; set dataDir and dataLogDir in %s to the "
            "folders that contain them\n",
            c->data_dir, c->path);
        return EXIT_DATA_DIR;
    }

    if (store_take_over(&t, &why) != 0) {
        screen_print(stderr, "%s\n", why);
        free(why);
        if (t.unlogged && !no_logs)
            suggest("Set dataLogDir to the folder with the logs. If there are no logs, import only the snapshot",
                    "import --no-logs", c);
        return EXIT_DATA_DIR;
    }
    char *start = call_text("start", c);
    if (t.znodes > 0)
        printf("imported %zu znodes and %zu sessions from %s/version-2 (none of Apache's files were deleted); last "
               "zxid 0x%" PRIx64 "\n",
               t.znodes, t.sessions, c->data_dir, (uint64_t)t.zxid);
    else
        printf("completed an import that was interrupted\n");
    printf("The new files are in version-2: keep that folder\n");
    if (apache_disable_purge(c->data_dir, &why) != 0)
        screen_print(stderr, "do not run Apache's zkCleanup.sh, which would delete the new log: %s\n", why);
    free(why);
    printf("Start the server: %s\n", start);
    free(start);
    return EXIT_FINISHED;
}

int verb_import(const char *path, bool no_logs)
{
    struct conf c;
    char *why = NULL;
    int code = EXIT_CONF;
    screen_print(stderr, "Using config: %s\n", path);
    if (conf_read(&c, path, &why) == 0)
        code = import(&c, no_logs);
    else
        screen_print(stderr, "%s\n", why);
    free(why);
    conf_free(&c);
    return code;
}
