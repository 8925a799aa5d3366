/* The shell's main program: options, then one command or many. */
#include "config.h"

#include <errno.h>
#include <langinfo.h>
#include <locale.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/secure.h"
#include "client/shell/terminal.h"
#include "client/shell/zkcli.h"
#include "os/files/deployment.h"
#include "os/process/process.h"
#include "secure/sasl.h"
#include "secure/tls.h"

/* The first three servers of a pseudo-cluster. */
static const char default_hosts[] = "127.0.0.1:2182,127.0.0.1:2183,127.0.0.1:2184";
enum { DEFAULT_TIMEOUT = 30000 };

/* --- the program under the name zkCli.sh. Source: bin/zkCli.sh, ZooKeeperMain.java (3.9) --- */

/* Returns true if the program was called as zkCli.sh. The variables of the deployment then apply. */
static bool script_begin(const char *argv0)
{
    char *top = deployment_of(argv0, "zkCli");
    if (!top) return false;
    deployment_enter(top);
    deployment_variables(getenv(DEPLOYMENT_FOLDER));
    free(top);
    return true;
}

/* Converts the arguments of Kafka's zookeeper-shell.sh to those of zkCli.sh, which is the same program. Returns them,
 * or NULL if the server is missing. They stay allocated. */
static char **kafka_arguments(int argc, char **argv)
{
    static char **words;
    if (argc < 2) return NULL;
    words = xcalloc((size_t)argc + 2, sizeof *words);
    words[0] = argv[0];
    words[1] = "-server";
    memcpy(words + 2, argv + 1, (size_t)(argc - 1) * sizeof *argv);
    if (argc > 2 && strcmp(words[3], "-zk-tls-config-file") == 0) words[3] = "-client-configuration";
    return words;
}

static void script_greet(const struct shell *sh)
{
    printf("Connecting to %s\n", sh->hosts);
    if (sh->reads_lines) printf("Welcome to ZooKeeper!\n");
    fflush(stdout);
}

static void shell_free(struct shell *sh)
{
    for (size_t i = 0; i < sh->history_count; i++) free(sh->history[i]);
    free(sh->history);
    free(sh->server);
    free(sh->hosts);
    zk_secure_free(sh->secure);
    tls_context_free(sh->tls);
    sasl_free(sh->sasl);
}

/* --- main --- */

/* Sets the character encoding for the line editor from the locale, or to UTF-8 if the locale has none. */
static void letters_init(void)
{
    bool named = setlocale(LC_CTYPE, "") && strcmp(nl_langinfo(CODESET), "ANSI_X3.4-1968") != 0;
    if (!named && !setlocale(LC_CTYPE, "C.UTF-8")) setlocale(LC_CTYPE, "en_US.UTF-8");
}

static void hint(const char *program)
{
    struct bytes b = {0};
    put_word(&b, program);
    terminal_line(stderr, "for options and commands, run: %.*s --help", SLICE_ARG(bytes_slice(&b)));
    bytes_free(&b);
}

/* Parses an option with a value. Returns the same as options_take(). */
static int value_take(struct shell *sh, const char *option, const char *value)
{
    static const char *const known[] = {"-server", "-timeout", "-client-configuration"};
    size_t which = 0;
    while (which < 3 && strcmp(option, known[which]) != 0) which++;
    if (which == 3) terminal_line(stderr, "%s: unknown option", option);
    if (which < 3 && !value) terminal_line(stderr, "Error: no argument found for option %s", option);
    if (which == 3 || !value) return STATUS_USAGE;
    int64_t us;
    if (which == 0) {
        free(sh->hosts);
        sh->hosts = xstrdup(value);
    } else if (which == 1) {
        if (!parse_duration(value, US_PER_MS, &us) || us < US_PER_MS) {
            terminal_line(stderr,
                          "-timeout: invalid value '%s'; use a number of ms, or a time such as 5s or 2m, up to one day",
                          value);
            return STATUS_USAGE;
        }
        sh->timeout = (int32_t)(us / US_PER_MS);
    } else {
        /* Properties that only a JVM needs are ignored. */
        char *why = NULL;
        if (secure_take_file(sh->secure, value, &why) == 0) return -1;
        terminal_line(stderr, "%s", why);
        free(why);
        return STATUS_USAGE;
    }
    return -1;
}

/* Parses the options; *rest is the command after them. Returns -1 to continue, or the exit code. */
static int options_take(struct shell *sh, char **argv, char ***rest)
{
    const char *program = *argv++, *flags = getenv("CLIENT_JVMFLAGS"); /* as in zkCli.sh */
    if (flags) secure_take_flags(sh->secure, flags);
    flags = sh->script ? getenv("JVMFLAGS") : NULL; /* zkCli.sh uses both */
    if (flags) secure_take_flags(sh->secure, flags);
    for (; *argv && (*argv)[0] == '-'; argv++) {
        int taken = secure_take_option(sh->secure, *argv, argv[1]);
        if (taken > 0) {
            argv += taken - 1;
            continue;
        }
        if (taken < 0) {
            terminal_line(stderr, "Error: no argument found for option %s", *argv);
            return STATUS_USAGE;
        }
        const char *option = *argv + ((*argv)[1] == '-' ? 1 : 0); /* --server equals -server */
        if (strcmp(option, "-h") == 0 || strcmp(option, "-help") == 0) {
            shell_usage(sh);
            return STATUS_OK;
        }
        if (strcmp(option, "-version") == 0) {
            printf("zkcli, version %s\n", PACKAGE_VERSION);
            return STATUS_OK;
        }
        if (strcmp(option, "-r") == 0 || strcmp(option, "-readonly") == 0) {
            sh->read_only = true;
        } else if (strcmp(option, "-waitforconnection") == 0) {
            sh->patient = true;
        } else if (strcmp(option, "-json") == 0) {
            sh->json = true;
        } else {
            int status = value_take(sh, option, argv[1]);
            if (status >= 0) {
                hint(program);
                return status;
            }
            argv++;
        }
    }
    *rest = argv;
    return -1;
}

/* Returns -1 to continue, or the exit code. */
static int secure_begin(struct shell *sh)
{
    char *why = NULL;
    if (secure_open(sh->secure, &sh->tls, &sh->sasl, &why) == 0) return -1;
    terminal_line(stderr, "%s", why);
    free(why);
    return STATUS_USAGE;
}

static const char *hosts_default(bool script)
{
    const char *hosts = getenv("ZOOKEEPER_CONNECT");
    return hosts && hosts[0] != '\0' ? hosts : script ? "localhost:2181" : default_hosts;
}

int main(int argc, char **argv)
{
    process_begin();
    deployment_take_script(argv);
    const char *program = argv[0];
    bool kafka = deployment_is_called(program, "zookeeper-shell"), script = kafka || script_begin(program);
    if (kafka && !(argv = kafka_arguments(argc, argv))) {
        printf("USAGE: %s zookeeper_host:port[/path] [-zk-tls-config-file file] [args...]\n", program);
        return STATUS_FAILED;
    }
    struct shell sh = {
        .hosts = xstrdup(hosts_default(script)), .timeout = DEFAULT_TIMEOUT, .script = script, .print_watches = true};
    char **command;
    sh.secure = zk_secure_new();
    int status = options_take(&sh, argv, &command);
    if (status < 0) status = secure_begin(&sh);
    if (status >= 0) {
        shell_free(&sh);
        return status;
    }
    sh.reads_lines = !*command;
    sh.interactive = sh.reads_lines && isatty(STDIN_FILENO);
    if (sh.interactive) letters_init();
    signals_init(&sh);
    if (script && !sh.json) script_greet(&sh);
    if (!shell_connect(&sh))
        sh.status = STATUS_USAGE;
    else if (sh.reads_lines)
        shell_lines(&sh);
    else
        shell_run(&sh, command);
    shell_disconnect(&sh);
    status = script && sh.status == STATUS_NO_SERVER ? STATUS_FAILED : sh.status;
    shell_free(&sh);
    if (!process_flush()) {
        fprintf(stderr, "zkcli: standard output: %s\n", strerror(errno));
        return status == STATUS_OK ? STATUS_FAILED : status;
    }
    return status;
}
