/* Implements `pseudo-cluster tree`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cli/path_operand.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/data/selection.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/state.h"
#include "launcher/znodes/znode_text.h"

static struct {
    const char *server;
    int64_t at;
    struct remote_auth auth;
} given = {.at = STATE_NEWEST};

static const struct option_row option_rows[] = {
    OPT_TYPED("at", PARAM_ZXID, "ZXID", command_take_zxid, &given.at,
              "show the znodes as they were at this zxid (default: the newest zxid). A purged zxid cannot be shown"),
    OPT_SERVER("server", "TARGET", &given.server,
               "read the data of this server (default: the one with the highest zxid). TARGET can be the path of a "
               "dataDir (zkserver or Apache ZooKeeper); then no cluster is needed"),
    OPT_LIST("auth", "CRED", command_take_auth, &given.auth,
             "authenticate to an attached ensemble; CRED is SCHEME:CREDENTIAL, or @FILE with one credential per line "
             "(default: $PSEUDO_CLUSTER_AUTH)"),
    {0}};

struct tree_listing {
    const struct state *state;
    struct slice top; /* the path of the first row */
    size_t n;
    struct bytes out;
};

static void put_row(void *arg, const struct znode *n, int depth)
{
    struct tree_listing *l = arg;
    struct bytes *b = &l->out;
    progress_at(++l->n, 0);
    bytes_printf(b, "%*s", 2 * depth, "");
    stored_text_put(b, depth == 0 ? l->top : znode_name(n));
    bytes_printf(b, "  ");
    bool unreadable = state_unreadable(l->state, n);
    if (unreadable)
        bytes_printf(b, "unreadable");
    else
        value_put(b, znode_data(n), VALUE_SHOWN);
    if (znode_is_ephemeral(n)) bytes_printf(b, "  ephemeral of 0x%" PRIx64, (uint64_t)znode_owner(n));
    if (znode_owner(n) == OWNER_CONTAINER) bytes_printf(b, "  container");
    if (znode_ttl(n)) bytes_printf(b, "  ttl %" PRId64 " ms", znode_ttl(n));
    if (!znode_acl_is_open(n)) {
        bytes_printf(b, "  acl ");
        stored_acl_put(b, znode_acl(l->state->tree, n));
    }
    bytes_u8(b, '\n');
    if (b->len > 1 << 16) talk_data(b);
}

/* The field that --json adds to the result of znode_json(). */
struct tree_row {
    bool unreadable;
};

static void put_line(void *arg, const struct znode *n, int depth)
{
    struct tree_listing *l = arg;
    (void)depth;
    progress_at(++l->n, 0);
    json_t *row = znode_json(l->state->tree, n);
    if (state_unreadable(l->state, n)) {
        FIELD_SET(row, tree_row, unreadable, true);
        json_object_del(row, "data");
        json_object_del(row, "acl");
    }
    talk_json(row);
    json_decref(row);
}

/* Returns the number of znodes that were read. A client reads only the subtree. */
static size_t count_read(const struct state *s, const char *path)
{
    return s->remote && path[1] ? (size_t)tree_descendants(s->tree, slice_str(path)) + 1 : state_znodes(s);
}

/* Appends the header for an attached server. The data can change while they are read. */
static void put_remote_head(struct bytes *b, const struct state *s, const struct source *from, size_t n)
{
    bytes_printf(b, "%s, read by a client: zxid 0x%" PRIx64, from->name, (uint64_t)s->read_from);
    if (s->zxid != s->read_from) bytes_printf(b, " to 0x%" PRIx64 " (the data changed meanwhile)", (uint64_t)s->zxid);
    bytes_printf(b, ", %zu znode%s", n, plural(n));
    if (s->n_unreadable) bytes_printf(b, ", %zu of them unreadable (use --auth)", s->n_unreadable);
    bytes_printf(b, "\n");
}

/* The first line of --json. */
struct tree_heading {
    const char *server;
    struct hex zxid;
    bool committed;
    int64_t znodes, sessions;
    struct hex zxid_from;
    int64_t unreadable;
};

static int show(const struct globals *g, const struct state *s, const struct source *from, const char *path)
{
    struct tree_listing l = {.state = s, .top = slice_str(path)};
    const struct znode *top = tree_find(s->tree, slice_str(path));
    bool sure = s->zxid <= s->extent.committed;
    if (!top) {
        return talk_fail(EXIT_REFUSED,
                         xasprintf("%s has no znode %s at 0x%" PRIx64, from->name, path, (uint64_t)s->zxid));
    }
    /* On a terminal, the output itself shows the progress. */
    if (!isatty(STDOUT_FILENO)) progress_begin("writing znodes");
    if (g->json) {
        json_t *first =
            OBJECT(tree_heading, (server, from->name), (zxid, s->zxid), (committed, sure),
                   (znodes, count_read(s, path)), (sessions, NULL_UNLESS(!s->remote, tree_session_count(s->tree))));
        if (s->remote) FIELD_SET(first, tree_heading, zxid_from, s->read_from);
        if (s->remote) FIELD_SET(first, tree_heading, unreadable, s->n_unreadable);
        talk_json(first);
        json_decref(first);
        znode_walk(top, put_line, &l);
        progress_end();
        return EXIT_DONE;
    }
    if (s->remote)
        put_remote_head(&l.out, s, from, count_read(s, path));
    else
        bytes_printf(&l.out, "%s, from its files: zxid 0x%" PRIx64 ", epoch %" PRId64 ", %zu znodes, %zu session%s\n",
                     from->name, (uint64_t)s->zxid, zxid_epoch(s->zxid), state_znodes(s), tree_session_count(s->tree),
                     plural(tree_session_count(s->tree)));
    if (!sure)
        bytes_printf(&l.out, "transactions above zxid 0x%" PRIx64 " are logged but may not be committed\n",
                     (uint64_t)s->extent.committed);
    bytes_printf(&l.out, "\n");
    znode_walk(top, put_row, &l);
    progress_end();
    talk_data(&l.out);
    return EXIT_DONE;
}

static int run_tree(const struct command *self, struct globals *g, int argc, char **argv)
{
    char *why = NULL;
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    const char *path = optind < argc ? argv[optind] : "/";
    if (optind < argc && !operand_take_subtree(self, argv[optind])) return EXIT_USAGE;
    struct selection chosen = {.names = {given.server}, .n = 1, .auth = &given.auth, .top = path};
    struct state *s = &chosen.states[0];
    exit = selection_open(&chosen, g, &why);
    if (!exit) exit = selection_read(&chosen, given.at, &why);
    if (!exit && s->extent.committed < s->zxid && chosen.from[0]->id != NO_SERVER) {
        int64_t agreed = sources_agreed(&chosen.sources, s->extent.current_epoch);
        if (agreed > s->extent.committed) s->extent.committed = agreed;
    }
    exit = exit ? talk_fail(exit, why) : show(g, s, chosen.from[0], path);
    selection_close(&chosen);
    return exit;
}

const struct command cmd_tree = {
    .name = "tree",
    .args = "[PATH] [--at ZXID] [--server TARGET] [--auth CRED]",
    .summary = "Show the znodes in a server's files, now or at an earlier zxid.",
    .help = "Works while the server runs or is down, and ignores ACLs. The output warns you if some transactions may "
            "be uncommitted. With an attached ensemble, the command connects as a client, so ACLs apply.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster tree /app\n"
             "  pseudo-cluster tree / --at 0x100000004 --server 2\n"
             "  pseudo-cluster tree --server /backup/zookeeper\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 4 there is no such znode, server or zxid.\n",
    .operands = 1,
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("path", PARAM_PATH)),
    .run = run_tree,
};
