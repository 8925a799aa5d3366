/* Implements `pseudo-cluster log`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/targets.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/data/log_columns.h"
#include "launcher/tools/data/selection.h"
#include "launcher/tools/data/txn_text.h"
#include "launcher/znodes/state.h"
#include "launcher/znodes/znode_text.h"
#include "os/clock.h"
#include "store/layout.h"

struct log_options {
    struct txn_filter filter;
    int64_t since;
    int64_t above; /* only transactions with a higher zxid */
    const char *server;
    bool following;
    long lines, tail;
    long ends; /* for the web page: the number of transactions at the end of each log */
};

static struct log_options given = {.above = -1, .tail = -1};

static char *take_session(const struct option_row *row, const char *value)
{
    return parse_session(value, &given.filter.session)
               ? NULL
               : xasprintf("--%s takes an id like 0x100000f3a5d0000, not '%s'", row->name, value);
}

static const struct option_row option_rows[] = {
    {"path", NULL, PARAM_PATH, "PATH", "show only changes to this znode or its descendants",
     .text = &given.filter.path},
    OPT_TYPED("session", PARAM_SESSION, "ID", take_session, NULL, "show only transactions of this session"),
    OPT_TYPED("since", PARAM_ZXID, "ZXID", command_take_zxid, &given.since,
              "show only transactions with this zxid or a higher one"),
    OPT_NUMBER("n,lines", "N", &given.lines, 0, 999999999,
               "show only the last N of the selected transactions; 0 shows all (default: 0)"),
    OPT_NUMBER("tail", "N", &given.tail, 0, 999999999, "the same as --lines, but 0 shows no old transactions"),
    OPT_FLAG("f,follow", &given.following, "print new transactions until Ctrl-C"),
    OPT_SERVER("server", "TARGET", &given.server,
               "read the log of this server (default: of those with the highest zxid, the one with the longest log). "
               "`all` or a list shows the logs side by side. TARGET can be the path of a "
               "dataDir (zkserver or Apache ZooKeeper); then no cluster is needed"),
    OPT_NUMBER("ends", "N", &given.ends, 1, 100, NULL),
    {0}};

static struct log_range range_of(const struct log_options *opts)
{
    struct log_range range = {opts->filter, opts->above, opts->lines > 0 ? opts->lines : LOG_RANGE_ALL};
    if (opts->tail >= 0) range.last = opts->tail;
    return range;
}

struct log_printing {
    const struct globals *g;
    const struct txn_filter *filter;
    struct bytes out;
    int64_t shown; /* the zxid of the last transaction that was read */
    int64_t skipped; /* the number of matching transactions that are still to be omitted */
    struct log_snapshots snapshots;
    int64_t shown_snapshot; /* the zxid of the last printed one, or -1 */
    bool shows_snapshots;
    bool awaits_match;      /* no snapshot is printed until a transaction matches */
};

static void print_snapshots(struct log_printing *p, int64_t before)
{
    if (!p->shows_snapshots || p->awaits_match) return;

    for (; log_snapshots_peek(&p->snapshots) < before; p->snapshots.next++) {
        p->shown_snapshot = log_snapshots_peek(&p->snapshots);
        bytes_printf(&p->out, "0x%" PRIx64 "  (snapshot)\n", (uint64_t)p->shown_snapshot);
    }
}

static void count_record(void *arg, int64_t zxid, struct slice record)
{
    struct log_printing *p = arg;
    (void)zxid;
    p->skipped += txn_matches(p->filter, record);
}

static void print_record(void *arg, int64_t zxid, struct slice record)
{
    struct log_printing *p = arg;
    p->shown = zxid;
    if (!txn_matches(p->filter, record)) return;
    if (p->skipped > 0) {
        p->skipped--;
        log_snapshots_skip(&p->snapshots, zxid);
        return;
    }

    p->awaits_match = false;
    print_snapshots(p, zxid);
    if (p->g->json) {
        json_t *line = txn_json(record);
        talk_json(line);
        json_decref(line);
        return;
    }
    txn_put(&p->out, record);
    if (p->out.len > 1 << 16) talk_data(&p->out);
}

/* Returns the zxid before the first transaction of a log, or 0 if the log begins with the history. */
static int64_t beginning_of(const struct disk_summary *disk)
{
    bool is_first_epoch = disk->extent.oldest == 0 && disk->extent.base == zxid_make(1, 0);
    if (is_first_epoch) return 0;
    return disk->extent.base > 0 ? disk->extent.base : disk->extent.oldest;
}

/* Reports a log that begins too late: for --since as a refusal, else as a notice. Returns an exit code. */
static int check_beginning(const struct log_options *opts, const struct source *from, int64_t base)
{
    if (base <= 0 || opts->above >= base) return EXIT_DONE;
    char *text = xasprintf("the log of %s begins after zxid 0x%" PRIx64
                           ": earlier transactions were purged, or a snapshot has replaced them",
                           from->name, (uint64_t)base);
    if (opts->above >= 0) return talk_fail(EXIT_REFUSED, text);
    terminal_line(stderr, "pseudo-cluster: %s", text);
    free(text);
    return EXIT_DONE;
}

/* The line of --json for transactions that the server has deleted. */
struct rolled_back_line {
    const char *type;
    struct hex above;
};

/* Reports truncated transactions, because they have already been printed. */
static void print_rolled_back(const struct log_printing *p, int64_t last)
{
    if (p->g->json) {
        json_t *line = OBJECT(rolled_back_line, (type, "taken back"), (above, last));
        talk_json(line);
        json_decref(line);
    } else {
        printf("(transactions after 0x%" PRIx64 " were truncated)\n", (uint64_t)last);
    }
}

/* Waits for new transactions. They become readable shortly after the file has changed, and this causes no further
 * notification. So after a change, the file is read several times at short intervals. */
static void wait_for_more(int watch, int *looks)
{
    enum { IDLE_MS = 1000, SOON_MS = 10, LOOKS = 20 };
    int64_t from_us = clock_us();
    int wait_ms = *looks > 0 ? SOON_MS : IDLE_MS;
    platform_folder_wait(watch, wait_ms);
    bool changed = clock_us() - from_us < (int64_t)wait_ms * 1000;
    *looks = changed ? LOOKS : *looks > 0 ? *looks - 1 : 0;
}

static int follow(struct disk_reader *r, struct log_printing *p, const struct source *from, char **why)
{
    char *inner = layout_folder(from->log_dir);
    int watch = platform_folder_watch(access(inner, F_OK) == 0 ? inner : from->log_dir), looks = 0;
    free(inner);
    for (;;) {
        int64_t last = r->summary.extent.last;
        if (last < p->shown) {
            print_rolled_back(p, last);
            p->shown = last;
            if (p->shown_snapshot > last) p->shown_snapshot = last;
        }

        /* If the server has started meanwhile, the next read continues with its lock. */
        const enum disk_status status = disk_records(r, p->shown, INT64_MAX, print_record, p, why);
        if (status == DISK_OK) print_snapshots(p, LOG_NO_SNAPSHOT);
        talk_data(&p->out);
        if (status != DISK_OK && status != DISK_CHANGED) return -1;
        disk_rest(r);
        wait_for_more(watch, &looks);
        if (!disk_refresh(r, why)) return -1;
        log_snapshots_free(&p->snapshots);
        p->snapshots = log_snapshots_read(r, p->shown_snapshot);
    }
}

static int fail_to_read(const struct source *from, char *why)
{
    source_advise_repair(from, &why);
    return talk_fail(EXIT_FAILED, why);
}

static int print_log(const struct globals *g, const struct log_options *opts, const struct source *from,
                     struct disk_reader *r)
{
    const struct disk_summary *disk = &r->summary;
    if (disk->format == DISK_APACHE && opts->following)
        return talk_fail(EXIT_REFUSED, xstrdup("--follow cannot read the logs of Apache ZooKeeper; remove --follow"));
    if (check_beginning(opts, from, beginning_of(disk)) != EXIT_DONE) return EXIT_REFUSED;
    if (disk_is_known(disk) && disk->covered > beginning_of(disk) && disk->covered > opts->above)
        terminal_line(stderr,
                      "pseudo-cluster: a snapshot has the transactions up to zxid 0x%" PRIx64
                      ", so the log of %s may lack some of them",
                      (uint64_t)disk->covered, from->name);

    /* Programs take each line of --json for a transaction, and each line of a selection for a match. */
    struct log_printing p = {.g = g, .filter = &opts->filter, .shown_snapshot = -1};
    struct log_range range = range_of(opts);
    p.awaits_match = log_range_is_selective(&range);
    bool is_whole = !p.awaits_match && range.last == LOG_RANGE_ALL;
    p.shows_snapshots = !g->json && (is_whole || isatty(STDOUT_FILENO));

    /* A failure during the count occurs again during the output, which reports it. */
    if (range.last != LOG_RANGE_ALL) {
        log_range_narrow(&range, r, disk->extent.last);
        disk_records(r, range.above, INT64_MAX, count_record, &p, NULL);
        p.skipped -= range.last;
    }
    p.snapshots = log_snapshots_read(r, -1);
    log_snapshots_skip(&p.snapshots, range.above);

    char *why = NULL;
    p.shown = range.above < disk->extent.last ? range.above : disk->extent.last;
    bool ok = opts->following ? follow(r, &p, from, &why) == 0
                              : disk_records(r, range.above, INT64_MAX, print_record, &p, &why) == DISK_OK;
    if (ok) print_snapshots(&p, LOG_NO_SNAPSHOT);
    talk_data(&p.out);
    log_snapshots_free(&p.snapshots);
    return ok ? EXIT_DONE : fail_to_read(from, why);
}

static int show(const struct globals *g, const struct log_options *opts, const struct source *from)
{
    char *why = NULL;
    struct disk_reader reader;
    int exit = source_open(from, &reader, &why) ? print_log(g, opts, from, &reader) : fail_to_read(from, why);
    disk_close(&reader);
    return exit;
}

static int show_merged(const struct globals *g, const struct log_options *opts, struct log_merge *merge)
{
    struct disk_summary disks[MEMBERS_MOST] = {{0}};
    member_set all = 0;
    for (size_t i = 0; i < merge->n; i++) {
        disks[i] = merge->logs[i].disk.summary;
        all |= member_bit((int)i);
    }

    const int longest = disk_choose_covering(disks, all, DISK_WHOLE_LOG, 1);
    int exit = longest < 0 ? 0 : check_beginning(opts, merge->logs[longest].source, beginning_of(&disks[longest]));
    return exit ? exit : log_columns_print(merge, range_of(opts), g->json);
}

static int show_side_by_side(const struct globals *g, const struct log_options *opts)
{
    struct sources sources;
    struct log_merge merge;
    member_set selected;
    char *why = NULL;
    if (sources_of_cluster(&sources, g, &why) != 0) return talk_fail(EXIT_FAILED, why);
    int exit = sources_select(&sources, opts->server, &selected, &why);
    if (exit) {
        sources_free(&sources);
        return talk_fail(exit, why);
    }

    log_merge_open(&merge, &sources, selected, opts->ends > 0);
    if (opts->ends > 0)
        log_columns_print_ends(&merge, (size_t)opts->ends);
    else
        exit = show_merged(g, opts, &merge);
    log_merge_close(&merge);
    sources_free(&sources);
    return exit;
}

static int show_selected(struct globals *g)
{
    int exit = EXIT_DONE;
    if (given.since) given.above = given.since - 1;
    bool folder = given.server && source_is_folder(given.server);
    if (!folder && (exit = cluster_refuse_attached(g, "log"))) return exit;
    bool is_plural = given.server && !folder && targets_are_plural(given.server);
    if (is_plural && !given.following) return show_side_by_side(g, &given);

    struct selection chosen = {.names = {given.server}, .n = 1};
    char *why = NULL;
    exit = selection_open(&chosen, g, &why);
    if (exit == EXIT_USAGE && is_plural) {
        char *cause = why;
        why = xasprintf("--follow reads the log of one server: %s", cause);
        free(cause);
    }
    if (!exit) exit = selection_confirm(&chosen, &why);
    const struct source *from = chosen.from[0];
    if (!exit && !given.server) from = sources_covering(&chosen.sources, from, DISK_WHOLE_LOG);
    exit = exit ? talk_fail(exit, why) : show(g, &given, from);
    selection_close(&chosen);
    return exit;
}

static int run_log(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    char *target = NULL;
    if (!command_parse_target(self, g, argc, argv, &target, &exit)) return exit;

    if (target && given.server) {
        exit = command_usage(self, "give either TARGET or --server");
    } else if (target && *target == '/' && access(target, F_OK) != 0) {
        exit = command_usage(self, "cannot find the folder %s; to select a znode, use --path", target);
    } else {
        if (target) given.server = target;
        exit = show_selected(g);
    }
    free(target);
    return exit;
}

const struct command cmd_log = {
    .name = "log",
    .args = "[TARGET] [-n N] [--path PATH] [--since ZXID] [-f]",
    .summary = "Show the transaction log of one or all servers.",
    .help = "Prints zxid, time (UTC), session, type, path and value of each transaction. If the log begins after a "
            "purge or a snapshot transfer, standard error names the zxid. The "
            "newest transactions may be uncommitted. Works while the server runs or is down. Each snapshot has a line "
            "at its zxid, except with --json, or if a part of one log goes to a pipe. TARGET is short for --server "
            "TARGET.\n"
            "\n"
            "With several servers, prints each transaction once, with a column for each server. A column shows whether "
            "the transaction is in that log (+), missing (-), or before the beginning of the log (<). Different "
            "transactions with the same zxid get separate lines (!). S marks the servers that have a snapshot. An "
            "unreadable log (?) makes the exit code 1.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster log --path /app -f\n"
             "  pseudo-cluster log all -n 10\n"
             "  pseudo-cluster log 2 --since 0x100000004\n"
             "  pseudo-cluster log --server /backup/zookeeper\n"
             "\n"
             "Exit codes: 0 done, 1 failed, 2 usage, 4 there is no such server, or the log begins after --since.\n",
    .operands = OPERANDS_MANY, /* without a row, because the fixtures use the option */
    .run = run_log,
};
