/* Implements `pseudo-cluster env`. */
#include <stdlib.h>
#include <string.h>

#include "base/text/quote.h"
#include "launcher/cli/access.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/terminal/talk.h"

static struct {
    const char *shell, *language;
} given;

static const struct option_row option_rows[] = {
    OPT_TEXT("shell", "SHELL", &given.shell,
             "print the variables in the syntax of this shell: sh (also for bash and zsh) or fish (default: $SHELL)"),
    OPT_TEXT("client", "LANGUAGE", &given.language,
             "print client code that connects to the cluster, in this language: java (system properties), python "
             "(kazoo), go (go-zookeeper) or node"),
    {0}};

/* Returns true if the shell accepts `export NAME='value'`. */
static bool is_posix(const char *shell)
{
    static const char *const names[] = {"sh", "bash", "zsh", "dash", "ash", "ksh", "mksh", "busybox"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++)
        if (strcmp(names[i], shell) == 0) return true;
    return false;
}

static const char *base_of(const char *path)
{
    const char *slash = strrchr(path, '/');
    return slash ? slash + 1 : path;
}

/* The output: an object for --json, and the lines for the shell. */
struct output {
    json_t *all;
    struct bytes text;
    bool fish;
};

static void take_variable(void *arg, const char *name, const char *value)
{
    struct output *o = arg;
    if (!value) {
        bytes_printf(&o->text, o->fish ? "set -e %s;\n" : "unset %s\n", name);
        return;
    }
    json_object_set_new(o->all, name, word_json(value));
    bytes_printf(&o->text, o->fish ? "set -gx %s " : "export %s=", name);
    put_quoted(&o->text, value);
    bytes_printf(&o->text, o->fish ? ";\n" : "\n");
}

static void take_property(void *arg, const char *name, const char *value)
{
    json_object_set_new(arg, name, word_json(value));
}

/* The fields that --json prints for a client library. */
struct env_snippet {
    json_t *properties;
    const char *client;
    json_t *code;
};

static void take_snippet(struct output *o, const struct access *a, const char *language)
{
    access_snippet(&o->text, a, language);
    if (strcmp(language, "java") == 0) {
        json_t *properties = json_object();
        access_properties(a, take_property, properties);
        FIELD_SET(o->all, env_snippet, properties, properties);
    }
    FIELD_SET(o->all, env_snippet, client, language);
    FIELD_SET(o->all, env_snippet, code, json_stringn((const char *)o->text.data, o->text.len));
}

static int run_env(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (given.shell && strcmp(base_of(given.shell), "fish") != 0 && !is_posix(base_of(given.shell)))
        return command_usage(self, "--shell takes sh (also bash, zsh, ksh) or fish, not '%s'", given.shell);
    if (given.language && !access_knows(given.language))
        return command_usage(self, "--client takes " ACCESS_LANGUAGES ", not '%s'", given.language);
    if (!given.shell) given.shell = getenv("SHELL");
    struct cluster_handle ensemble;
    exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;
    json_t *end = cluster_handle_status(&ensemble);
    struct output o = {.all = json_object(), .fish = given.shell && strcmp(base_of(given.shell), "fish") == 0};
    const struct access access = {ensemble.cluster.dir, cluster_status_in(end).connect};
    if (given.language)
        take_snippet(&o, &access, given.language);
    else
        access_variables(&access, take_variable, &o);
    if (g->json)
        talk_json(o.all);
    else if (end)
        talk_data(&o.text);
    bytes_free(&o.text);
    json_decref(o.all);
    cluster_handle_close(&ensemble);
    return talk_end(end);
}

const struct command cmd_env = {
    .name = "env",
    .args = "[--shell sh | fish | --client LANGUAGE]",
    .summary = "Print the connection settings for a client, as shell variables or code.",
    .help = "Sets ZOOKEEPER_CONNECT, ZK_HOSTS, ZOOKEEPER_HOSTS and PSEUDO_CLUSTER_DIR. After `up` with --tls, --sasl "
            "or --kerberos, the output also sets the variables that docs/reference/secure-clients.md describes. The "
            "output unsets variables that were set for another cluster.\n"
            "\n"
            "After `up --hostnames`, the connect string contains host names. LD_PRELOAD and GODEBUG let programs "
            "resolve these names. ZOOKEEPER_ADDRESSES contains the current IP addresses. ZOOKEEPER_HEADLESS is a "
            "connect string with one host name, which resolves to all running servers.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  eval \"$(pseudo-cluster env)\"\n"
             "  pseudo-cluster env --client python\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 3 the cluster is not running.\n",
    .run = run_env,
};
