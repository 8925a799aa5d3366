/* Implements `pseudo-cluster save`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/advice.h"
#include "launcher/terminal/progress.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/data/selection.h"
#include "launcher/znodes/saves.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"

static struct {
    bool listing;
    const char *gone;
} given;

static const struct option_row option_rows[] = {
    OPT_FLAG("list", &given.listing, "list the saves"), OPT_TEXT("delete", "NAME", &given.gone, "delete a save"), {0}};

/* The output of --json. */
struct save_result {
    const char *name;
    struct hex zxid;
    int64_t znodes;
    const char *from;
    int64_t sessions;
    bool replaced, deleted;
};

static int save(const struct globals *g, const struct cluster *c, const struct sources *sources, const char *name)
{
    static struct state s; /* not freed, because the process exits, which is faster with a million znodes */
    char *why = NULL;
    bool replaced = save_exists(c, name);
    const struct source *from = sources_newest(sources, DISK_TO_COPY_TREE, true, &why);
    int exit = from ? state_read_committed(&s, sources, from, &why) : EXIT_FAILED;
    size_t sessions = exit ? 0 : tree_session_count(s.tree);
    progress_begin("saving %s", name);
    if (!exit) state_close_sessions(&s);
    if (!exit && save_write(c, name, &s, from->name, &why) != 0) exit = EXIT_FAILED;
    progress_end();
    if (exit) {
        state_free(&s);
        return talk_fail(exit, why);
    }
    if (g->json) {
        json_t *line = OBJECT(save_result, (name, name), (zxid, s.zxid), (znodes, state_znodes(&s)), (from, from->name),
                              (sessions, sessions), (replaced, replaced));
        talk_json(line);
        json_decref(line);
    } else {
        struct bytes b = {0};
        bytes_printf(&b, "%s %s in ", replaced ? "replaced" : "saved", name);
        put_duration(&b, clock_us() - g->started_us);
        bytes_printf(&b, ": %zu znodes, zxid 0x%" PRIx64 ", from %s", state_znodes(&s), (uint64_t)s.zxid, from->name);
        if (sessions) bytes_printf(&b, "; %zu session%s left out", sessions, plural(sessions));
        advice_put_line(&b, "\nrestore it", advice_new(c->call, "reset %s", name));
        talk_print(&b);
    }
    return EXIT_DONE;
}

static int delete (const struct globals *g, const struct cluster *c, const char *name)
{
    if (!save_name_is_valid(name) || !save_exists(c, name)) return talk_fail(EXIT_REFUSED, save_missing(c, name));
    if (!save_delete(c, name)) return talk_fail(EXIT_FAILED, xasprintf("cannot remove %s/saves/%s", c->dir, name));
    if (g->json) {
        json_t *line = OBJECT(save_result, (name, name), (deleted, true));
        talk_json(line);
        json_decref(line);
    } else {
        printf("deleted %s\n", name);
    }
    return EXIT_DONE;
}

static int list(const struct globals *g, const struct cluster *c)
{
    json_t *all = saves_list(c);
    struct bytes b = {0};
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *row = json_array_get(all, i);
        if (g->json) {
            talk_json(row);
            continue;
        }
        bytes_printf(&b, "%-20s  %-14s  %7" PRId64 " znodes  ", field_string(row, "name"), field_string(row, "zxid"),
                     field_number(row, "znodes", 0));
        time_put(&b, field_number(row, "time", 0));
        bytes_u8(&b, '\n');
    }
    if (!g->json && !json_array_size(all))
        advice_put_line(&b, "there are no saved states; to save the current znodes, run",
                        advice_new(c->call, "save NAME"));
    talk_print(&b);
    json_decref(all);
    return EXIT_DONE;
}

static int run_save(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    const char *name = optind < argc ? argv[optind] : NULL;
    if (!!name + given.listing + !!given.gone != 1)
        return command_usage(self, "specify exactly one of these: NAME, --list or --delete NAME");
    if (name && !save_name_is_valid(name))
        return command_usage(
            self, "'%s' is not a valid name; use letters, digits, '.', '_' and '-', and no dot at the beginning", name);
    if ((exit = cluster_refuse_attached(g, "save"))) return exit;
    struct selection all = {0};
    char *why = NULL;
    if ((exit = selection_open(&all, g, &why))) return talk_fail(exit, why);
    command_interruptible(self, g, all.sources.cluster.call);
    exit = given.listing ? list(g, &all.sources.cluster)
           : given.gone  ? delete (g, &all.sources.cluster, given.gone)
                         : save(g, &all.sources.cluster, &all.sources, name);
    interrupt_release();
    selection_close(&all);
    return exit;
}

const struct command cmd_save = {
    .name = "save",
    .args = "NAME | --list | --delete NAME",
    .summary = "Save all znodes, so that `reset` can restore them.",
    .help =
        "Writes or replaces saves/NAME in the cluster's folder, while the servers keep running. The saved state "
        "contains all acknowledged writes, with ACLs and stats. It contains neither sessions nor ephemeral znodes.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster save before-test\n"
             "  pseudo-cluster reset before-test\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 4 there is no such saved state.\n",
    .operands = 1,
    .left = "the znodes may not have been saved; to check, list the saved states",
    .undo = "save --list",
    .operand_rows = OPERAND_ROWS(OPTIONAL_OPERAND("name", PARAM_TEXT)),
    .run = run_save,
};
