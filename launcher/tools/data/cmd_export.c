/* Implements `pseudo-cluster export`. */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

#include "base/text/utf8.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/cli/path_operand.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/output_file.h"
#include "launcher/system/text.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/data/selection.h"
#include "launcher/znodes/apache.h"
#include "launcher/znodes/masked_acls.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/znode_file.h"
#include "launcher/znodes/znode_text.h"

struct export_options {
    const char *server, *apache, *path;
    int64_t at;
    bool ephemerals;
    struct remote_auth auth;
};

static struct export_options given = {.at = STATE_NEWEST, .path = "/"};

static const struct option_row option_rows[] = {
    OPT_FLAG("ephemerals", &given.ephemerals, "include ephemeral znodes, with the id of their session"),
    OPT_FILE("apache", "DIR", &given.apache,
             "write a dataDir for Apache ZooKeeper, with sessions and ephemeral znodes"),
    OPT_TYPED("at", PARAM_ZXID, "ZXID", command_take_zxid, &given.at,
              "export the data as they were at this zxid (default: the last committed zxid). A purged zxid cannot "
              "be exported"),
    OPT_SERVER("server", "TARGET", &given.server,
               "export the data of this server (default: the one with the highest zxid). TARGET can be the path of a "
               "dataDir (zkserver or Apache ZooKeeper); then no cluster is needed"),
    OPT_LIST("auth", "CRED", command_take_auth, &given.auth,
             "authenticate to an attached ensemble; CRED is SCHEME:CREDENTIAL, or @FILE with one credential per line "
             "(default: $PSEUDO_CLUSTER_AUTH)"),
    {0}};

/* The output of --json. */
struct export_result {
    const char *file;
    struct hex zxid;
    const char *from;
    int64_t znodes, ephemerals_left_out, unreadable_left_out, masked_acls;
};

/* Prints to standard error, because standard output may contain the export or JSON. */
static void warn_of_masked_acls(const struct masked_acls *masked)
{
    struct bytes b = {0};
    masked_acls_put(&b, masked);
    talk_warning("export", "%s. No password matches a masked digest; use --auth with the permission ADMIN",
                 bytes_text(&b));
    bytes_free(&b);
}

static void count_ttl(void *count, const struct znode *n)
{
    if (znode_owner(n) != OWNER_CONTAINER) ++*(size_t *)count;
}

static void warn_of_ttl_znodes(const struct tree *tree)
{
    size_t n = 0;
    tree_each_expiring(tree, count_ttl, &n);
    if (n > 0)
        talk_warning("export",
                     "the data contain %zu TTL znode%s. Set extendedTypesEnabled=true in each zoo.cfg, or Apache "
                     "ZooKeeper treats TTL znodes as ephemeral",
                     n, plural(n));
}

static int export(const struct globals *g, const struct export_options *opts, const struct state *s,
                  const struct source *from, const char *file)
{
    char *why = NULL;
    size_t n = state_znodes(s), left_out = 0;
    struct masked_acls masked = {0};
    interrupt_note();
    if (opts->apache) progress_begin("writing %s", opts->apache);
    int exit = opts->apache ? apache_write(s, opts->apache, &why)
                            : znode_file_write(file, s, from->name, opts->path, opts->ephemerals, &n, &left_out,
                                               s->remote ? &masked : NULL, &why);
    progress_end();
    interrupt_release();
    size_t n_masked = masked.n;
    if (!exit && n_masked > 0) warn_of_masked_acls(&masked);
    masked_acls_free(&masked);
    if (exit) return talk_fail(exit, why);
    if (opts->apache) warn_of_ttl_znodes(s->tree);

    /* Standard output contains the export, so a summary goes to standard error, and only if it reports a gap. */
    bool is_piped = file && strcmp(file, "-") == 0, has_changed = s->remote && s->read_from != s->zxid;
    if (is_piped && !left_out && !s->n_unreadable && !has_changed) return EXIT_DONE;

    if (g->json && !is_piped) {
        json_t *line =
            OBJECT(export_result, (file, file ? file : opts->apache), (zxid, s->zxid), (from, from->name), (znodes, n),
                   (ephemerals_left_out, left_out), (unreadable_left_out, s->n_unreadable), (masked_acls, n_masked));
        talk_json(line);
        json_decref(line);
        return EXIT_DONE;
    }
    struct bytes b = {0};
    const char *to = file ? file : opts->apache;
    if (is_piped) to = "standard output";
    bytes_printf(&b, "%zu znode%s at zxid 0x%" PRIx64 " of %s written to ", n, plural(n), (uint64_t)s->zxid,
                 from->name);
    line_put(&b, to, strlen(to));
    if (!file) bytes_printf(&b, "/version-2");
    if (left_out)
        bytes_printf(&b, "; %zu ephemeral%s left out (--ephemerals includes them)", left_out, plural(left_out));
    if (s->n_unreadable)
        bytes_printf(&b, "; %zu znode%s left out because an ACL denies read access (use --auth)", s->n_unreadable,
                     plural(s->n_unreadable));
    if (has_changed)
        bytes_printf(&b, "; the data changed during the export, which began at zxid 0x%" PRIx64,
                     (uint64_t)s->read_from);
    if (opts->apache) bytes_printf(&b, "; %zu sessions", tree_session_count(s->tree));
    if (is_piped) {
        terminal_line(stderr, "pseudo-cluster export: %s", bytes_text(&b));
        bytes_free(&b);
    } else {
        bytes_u8(&b, '\n');
        talk_print(&b);
    }
    return EXIT_DONE;
}

static int run_export(const struct command *self, struct globals *g, int argc, char **argv)
{
    const char *file = NULL;
    char *why = NULL;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    if (!given.apache && optind < argc) file = argv[optind++];
    if (!given.apache && optind < argc) {
        if (!operand_take_subtree(self, argv[optind])) return EXIT_USAGE;
        given.path = argv[optind++];
    }
    if (optind < argc || (!file && !given.apache))
        return command_usage(self, "either a file or --apache DIR is needed");
    bool folder = given.server && source_is_folder(given.server);
    if (given.apache && !folder && (exit = cluster_refuse_attached(g, "export --apache"))) return exit;
    if (file && output_file_check(file, OUTPUT_FOLDERS_EXIST, &why) != 0) return talk_fail(EXIT_FAILED, why);
    const enum disk_use use = given.apache ? DISK_TO_COPY_LOG : DISK_TO_COPY_TREE;
    struct selection chosen = {.names = {given.server}, .n = 1, .use = use, .auth = &given.auth, .top = given.path};
    exit = selection_open(&chosen, g, &why);
    if (!exit) exit = selection_read(&chosen, given.at, &why);
    exit = exit ? talk_fail(exit, why) : export(g, &given, &chosen.states[0], chosen.from[0], file);
    selection_close(&chosen);
    return exit;
}

const struct command cmd_export = {
    .name = "export",
    .args = "FILE.json [PATH] [--auth CRED] | --apache DIR",
    .summary = "Export all znodes to JSON or to Apache ZooKeeper's data files.",
    .help = "Reads the files of a local server directly, so ACLs do not restrict the export. PATH selects a subtree. "
            "FILE.json can be - for standard output. docs/reference/import.md describes the formats.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster export all.json\n"
             "  pseudo-cluster export - /app | jq .znodes\n"
             "  pseudo-cluster export --apache /tmp/zookeeper\n"
             "  pseudo-cluster export backup.json --server /backup/zookeeper\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 4 there is no such znode, server or zxid, or DIR already contains "
             "data, 130 interrupted.\n",
    .operands = 2,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("file", PARAM_FILE), OPTIONAL_OPERAND("path", PARAM_PATH)),
    .run = run_export,
};
