/* Implements `pseudo-cluster cli`. */
#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/cli/access.h"
#include "launcher/cli/command.h"
#include "launcher/cli/help_screen.h"
#include "launcher/cluster/attached.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/security/kerberos.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/targets.h"
#include "launcher/cluster/view.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/program.h"
#include "launcher/terminal/talk.h"

/* Appends the options for TLS and SASL if the servers accept them. Returns the end of the list. */
static const char **put_security(const char **end, const struct cluster *c)
{
    struct topology t;
    topology_load(&t, c->dir);
    if (t.tls != TLS_MODE_NONE) {
        *end++ = "-tls-ca";
        *end++ = cluster_path(c, SECURITY_FOLDER "/ca.pem");
        *end++ = "-tls-cert";
        *end++ = cluster_path(c, SECURITY_FOLDER "/client.pem");
    }
    if (t.kerberos) {
        char *service = kerberos_service(c->dir);
        *end++ = xasprintf("-Djava.security.krb5.conf=%s/" KERBEROS_CONF, c->dir);
        *end++ = xasprintf("-Djava.security.auth.login.config=%s/" KERBEROS_CLIENT_JAAS, c->dir);
        *end++ = xasprintf("-Dzookeeper.server.principal=%s", service);
        free(service);
    }
    if (t.sasl) *end++ = xasprintf("-Djava.security.auth.login.config=%s/" SECURITY_FOLDER "/client-jaas.conf", c->dir);
    topology_free(&t);
    return end;
}

/* Parses only the launcher's own options, without getopt_long(), because the others belong to zkcli. Returns the index
 * of the first other argument; 0 after --help. */
static int take_own(const struct command *self, struct globals *g, int argc, char **argv)
{
    int at = 1;
    for (; at < argc; at++) {
        const char *a = argv[at];
        if (strcmp(a, "--help") == 0 || strcmp(a, "-h") == 0) {
            help_screen_print(self);
            return 0;
        }
        if (strcmp(a, "--json") == 0)
            g->json = true;
        else if (strncmp(a, "--name=", 7) == 0)
            g->name = a + 7;
        else if (strcmp(a, "--name") == 0 && at + 1 < argc)
            g->name = argv[++at];
        else if (strcmp(a, "-C") == 0 && at + 1 < argc)
            g->dir = argv[++at];
        else
            break;
    }
    return at;
}

/* Returns the place of the value of zkcli's last option with this name, or NULL. */
static char **option_value(char **words, const char *name)
{
    char **value = NULL;
    for (bool follows_option = false; *words && (**words == '-' || follows_option); words++) {
        follows_option = **words == '-';
        if (strcmp(*words, name) == 0 && words[1]) value = words + 1;
    }
    return value;
}

/* Returns the words for zkcli with its own spelling of --server and --server=TARGET. The list is never freed. */
static char **respell_server(char *const *words, size_t n)
{
    static char server[] = "-server";
    char **result = xcalloc(2 * n + 1, sizeof *result), **end = result;
    bool is_command = false;
    for (size_t i = 0; i < n; i++) {
        bool follows_option = i > 0 && *words[i - 1] == '-' && !strchr(words[i - 1], '=');
        is_command |= *words[i] != '-' && !follows_option;

        bool has_value = !is_command && strncmp(words[i], "--server=", strlen("--server=")) == 0;
        bool is_option = has_value || (!is_command && strcmp(words[i], "--server") == 0);
        *end++ = is_option ? server : words[i];
        if (has_value) *end++ = words[i] + strlen("--server=");
    }
    return result;
}

/* Replaces a TARGET in *value by the addresses of its servers. A chroot can follow it. Returns an exit code. */
static int resolve_server(char **value, const struct cluster_status *status, uint64_t seed)
{
    const char *chroot = *value + strcspn(*value, "/");
    char *target = xasprintf("%.*s", (int)(chroot - *value), *value), *why = NULL;
    struct candidate all[MEMBERS_MOST];
    int wrong = targets_choose_in_status(target, status, all, &(struct rnd){seed}, &why);
    free(target);

    /* A text that is no TARGET is an address for zkcli. */
    if (wrong == -1) {
        free(why);
        return EXIT_DONE;
    }
    if (wrong) return talk_fail(EXIT_REFUSED, why);

    struct bytes hosts = {0};
    for (size_t i = 0; i < status->n; i++)
        if (all[i].chosen) bytes_printf(&hosts, "%s%s", hosts.len ? "," : "", status->servers[i].client);
    bytes_printf(&hosts, "%s", chroot);
    *value = bytes_text(&hosts);
    return EXIT_DONE;
}

/* Explains in advance why zkcli will wait. The command continues, because the servers may return. */
static void warn_without_quorum(const struct cluster_status *status, const char *hosts, const char *call)
{
    /* The quorum can include voters whose connections the launcher cannot see. */
    if (status->outside_voters && !status->stopped_us) return;

    struct bytes text = {0};
    if (votes_too_few_run(&status->votes) || votes_too_few_joined(&status->votes)) {
        bytes_printf(&text, "there is no quorum: ");
        votes_put_shortage(&text, &status->votes);
    }
    servers_each(server, status) {
        bool is_cut_off = !server_is_gone(server) && !server->observer && server->reach < status->votes.needed;
        if (text.len == 0 && is_cut_off && strcmp(server->client, hosts) == 0)
            bytes_printf(&text, "%s cannot reach a quorum", server->name);
    }
    if (text.len == 0) return;

    bytes_printf(&text, "; for the cause");
    char *line = advice_after(bytes_text(&text), advice_new(call, "why"));
    talk_warning("cli", "%s", line);
    free(line);
}

/* Lets zkcli skip the servers that have no process, because their ports may be silent instead of refusing. */
static void export_servers_down(const struct cluster_status *status)
{
    struct bytes hosts = {0};
    servers_each(server, status)
        if (server_is_down(server)) bytes_printf(&hosts, "%s%s", hosts.len ? "," : "", server->client);
    setenv(ZK_DOWN_VARIABLE, bytes_text(&hosts), 1);
    bytes_free(&hosts);
}

static int run_cli(const struct command *self, struct globals *g, int argc, char **argv)
{
    int at = take_own(self, g, argc, argv);
    if (at == 0) return EXIT_DONE;
    int refused = cluster_refuse_attached(g, "cli");
    if (refused) return refused;
    struct cluster_handle ensemble;
    int exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;

    const struct cluster_status status = cluster_status_in(cluster_handle_status(&ensemble));
    char **given = respell_server(argv + at, (size_t)(argc - at));
    char **server = option_value(given, "-server"), **timeout = option_value(given, "--timeout");
    if (timeout) talk_milliseconds(*timeout, "timeout");
    if (server && (exit = resolve_server(server, &status, (uint64_t)g->started_us))) return exit;
    warn_without_quorum(&status, server ? *server : status.connect, ensemble.cluster.call);

    char *program = program_beside("zkcli");
    if (!program) program = program_on_path("zkcli");
    if (!program)
        return talk_fail(EXIT_FAILED,
                         xstrdup("cannot find zkcli; install it in the folder of pseudo-cluster or on PATH"));
    const char **words = xcalloc(2 * (size_t)(argc - at) + 16, sizeof *words), **end = words;
    *end++ = program;
    *end++ = "-server";
    *end++ = status.connect;
    end = put_security(end, &ensemble.cluster);
    access_forget();
    export_servers_down(&status);
    if (g->json) *end++ = "-json";
    while (*given) *end++ = *given++;
    execv(program, (char **)words);
    return talk_fail(EXIT_FAILED, xasprintf("cannot run %s: %s", program, strerror(errno)));
}

const struct command cmd_cli = {
    .name = "cli",
    .args = "[OPTION]... [COMMAND]",
    .summary = "Open a zkcli shell on this cluster, or run one zkcli command.",
    .help = "`zkcli --help` lists the options and commands. After `up` with --tls, --sasl or --kerberos, the shell "
            "uses the client credentials that `up` created. `--server` takes an address, or a server of this cluster, "
            "such as leader, zoo2 or 2.\n"
            "\n"
            "Examples\n"
            "  pseudo-cluster cli                       # a shell\n"
            "  pseudo-cluster cli create /app data\n"
            "  pseudo-cluster cli --server leader get /app\n"
            "\n"
            "Exit codes: those of zkcli; 1 zkcli cannot be started, 2 usage, 3 the cluster is not running, 4 there is "
            "no such server.\n",
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("command", PARAM_TEXT, .repeats = true)),
    .run = run_cli,
};
