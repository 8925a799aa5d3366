/* Implements `pseudo-cluster diff`. */
#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"
#include "launcher/tools/data/differences.h"
#include "launcher/tools/data/selection.h"
#include "launcher/znodes/remote.h"
#include "launcher/znodes/znode_text.h"

/* The transactions of the other server that a server lacks. */
struct missing {
    const char *name;           /* NULL: it lacks none */
    int64_t count, first, last; /* their number and range */
};

struct lag {
    struct missing behind;  /* the server can still receive them */
    struct missing skipped; /* the server has begun a later epoch without them, so it will never receive them */
    int64_t later_epoch;    /* that epoch */
    bool is_leader;         /* that server is the leader */
};

enum { EXIT_EQUAL = EXIT_DONE, EXIT_DIFFERS = EXIT_FAILED };

static struct {
    bool common, newest;
    int64_t at;
    struct remote_auth auth;
} given = {.at = STATE_NEWEST};

static const struct option_row option_rows[] = {
    OPT_FLAG("common", &given.common, "compare at the highest zxid that both servers have (default)"),
    OPT_TYPED("at", PARAM_ZXID, "ZXID", command_take_zxid, &given.at, "compare at this zxid"),
    OPT_FLAG("newest", &given.newest, "compare the newest state of each server"),
    OPT_LIST("auth", "CRED", command_take_auth, &given.auth,
             "authenticate to an attached ensemble; CRED is SCHEME:CREDENTIAL, or @FILE with one credential per line "
             "(default: $PSEUDO_CLUSTER_AUTH)"),
    {0}};

/* --- a second reading, which excludes changes in progress --- */

/* Returns the rows whose path is not valid UTF-8. JSON cannot represent such a path, so it cannot be read again. */
static json_t *unfit_rows(const json_t *rows)
{
    json_t *unfit = json_array();
    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        if (strstr(field_string(row, "path"), "\xef\xbf\xbd")) json_array_append(unfit, row);
    }
    return unfit;
}

/* Compares the znodes of rows again. Returns those that still differ, a new reference; NULL with *why on failure. */
static json_t *look(json_t *rows, const struct side *a, const struct side *b, char **why)
{
    size_t n = json_array_size(rows);
    char **paths = xcalloc(n + 1, sizeof *paths);
    struct side sides[2] = {{.name = a->name}, {.name = b->name}};
    json_t *differ = NULL, *found = NULL;
    for (size_t i = 0; i < n; i++) paths[i] = xstrdup(field_string(json_array_get(rows, i), "path"));
    if (remote_read_again(a->state.remote, &sides[0].state, paths, n, why) == 0 &&
        remote_read_again(b->state.remote, &sides[1].state, paths, n, why) == 0)
        differ = differences(&sides[0], &sides[1], why);
    if (differ) found = json_incref(json_object_get(differ, "znodes"));
    json_t *unfit = found ? unfit_rows(rows) : NULL;
    if (unfit) json_array_extend(found, unfit);
    json_decref(unfit);
    json_decref(differ);
    for (int i = 0; i < 2; i++) state_free(&sides[i].state);
    for (size_t i = 0; i < n; i++) free(paths[i]);
    free(paths);
    return found;
}

/* Reads the znodes in `all`, which differences() has returned, again from both servers, several times within about a
 * second. Keeps only those that still differ, with their current values. *settled is the number of the others. Returns
 * an exit code, with *why on failure. */
static int recheck(json_t *all, const struct side *a, const struct side *b, size_t *settled, char **why)
{
    /* Delay before each attempt in milliseconds. A follower normally lags behind by a few milliseconds only. */
    static const int waits[] = {0, 100, 700};
    json_t *rows = json_object_get(all, "znodes");
    size_t before = json_array_size(rows);
    for (size_t i = 0; i < sizeof waits / sizeof *waits && json_array_size(rows); i++) {
        if (waits[i]) poll(NULL, 0, waits[i]);
        json_t *now = look(rows, a, b, why);
        if (!now) return EXIT_REFUSED;
        FIELD_SET(all, diff_object, znodes, now);
        rows = now;
    }
    size_t after = json_array_size(rows);
    *settled = before > after ? before - after : 0;
    FIELD_SET(all, diff_object, equal, after == 0);
    return 0;
}

/* --- the command --- */

static void count_record(void *arg, int64_t zxid, struct slice record)
{
    struct missing *missing = arg;
    (void)record;
    if (!missing->count++) missing->first = zxid;
    missing->last = zxid;
}

/* Finds the last transactions of a lagging server that are not in the history of the server that is ahead. The state of
 * that server must have been read as of the lagging one's zxid. */
static int find_skipped(const struct side *ahead, const struct side *lagging, struct lag *lag, char **why)
{
    const struct disk_reader *disk = &lagging->state.disk;
    const int64_t common = ahead->state.zxid, end = lagging->state.zxid;
    if (common >= end || disk->summary.extent.oldest > common || disk->summary.covered > common) return 0;
    if (disk_records(disk, common, end, count_record, &lag->skipped, why) != DISK_OK) return EXIT_FAILED;

    if (lag->skipped.count) lag->skipped.name = ahead->name;
    lag->later_epoch = ahead->state.disk.summary.extent.current_epoch;
    return 0;
}

/* Reads the state of the server with the higher zxid again, as of the other's zxid. Checks first whether the other one
 * has received these transactions in the meantime; if not, it is reported as lagging. */
static int go_back(struct side *sides, const struct source *const *from, struct lag *lag, char **why)
{
    int ahead = sides[0].state.zxid > sides[1].state.zxid ? 0 : 1;
    int64_t newest = sides[ahead].state.zxid, both = sides[!ahead].state.zxid;
    const struct disk_reader *disk = &sides[ahead].state.disk;
    /* If the log does not reach back to that zxid, the current states are compared. */
    if (disk->summary.extent.oldest > both || disk->summary.covered > both) return 0;
    const struct disk_summary other = source_summarize(from[!ahead], NULL);
    const int64_t reached = other.extent.last > both ? other.extent.last : both;
    if (disk_is_known(&other) && reached < newest) {
        struct missing missing = {.name = sides[!ahead].name};
        if (disk_records(disk, reached, newest, count_record, &missing, why) != DISK_OK) return EXIT_FAILED;

        /* The histories have diverged, so an earlier state would hide the difference. */
        if (missing.count && other.extent.current_epoch > zxid_epoch(missing.last)) {
            lag->skipped = missing;
            lag->later_epoch = other.extent.current_epoch;
            return 0;
        }
        lag->behind = missing;
    }
    state_free(&sides[ahead].state);
    const int exit = state_read(&sides[ahead].state, from[ahead], both, why);
    return exit ? exit : find_skipped(&sides[ahead], &sides[!ahead], lag, why);
}

/* Reads both states. lag: if not NULL, the comparison uses the newest zxid that both servers have. */
static int read_both(struct side *sides, const struct source *const *from, int64_t at, struct lag *lag, char **why)
{
    for (int i = 0; i < 2; i++) {
        sides[i].name = from[i]->name;
        int exit = state_read(&sides[i].state, from[i], at, why);
        if (exit == EXIT_FAILED) source_advise_repair(from[i], why);
        if (exit) return exit;
    }
    return lag && sides[0].state.zxid != sides[1].state.zxid ? go_back(sides, from, lag, why) : 0;
}

/* Adds the fields for attached servers. */
static void set_summary(json_t *all, const struct side *sides, size_t settled)
{
    FIELD_SET(all, diff_object, settled, settled);
    FIELD_SET(all, diff_object, unreadable,
              json_pack("{s:i, s:i}", sides[0].name, (int)sides[0].state.n_unreadable, sides[1].name,
                        (int)sides[1].state.n_unreadable));
}

static void put_side(struct bytes *out, const struct side *side)
{
    const struct state *s = &side->state;
    size_t sessions = tree_session_count(s->tree);
    bytes_printf(out, "%-6s zxid 0x%" PRIx64 ", %zu znodes", side->name, (uint64_t)s->zxid, state_znodes(s));
    if (!s->remote) bytes_printf(out, ", %zu session%s", sessions, plural(sessions));
    if (s->n_unreadable) bytes_printf(out, ", %zu of them unreadable (use --auth)", s->n_unreadable);
    bytes_printf(out, "\n");
}

/* The field `behind`. */
struct diff_lag {
    const char *server;
    int64_t transactions;
    struct hex first, last;
};

static json_t *lag_json(const struct missing *lag)
{
    if (!lag->name) return json_null();
    return OBJECT(diff_lag, (server, lag->name), (transactions, lag->count), (first, lag->first), (last, lag->last));
}

static void put_diverged(struct bytes *out, const struct side *sides, const struct lag *lag)
{
    const struct missing *m = &lag->skipped;
    if (!m->name) return;
    const char *other = sides[m->name == sides[0].name].name;
    bytes_printf(out, "%s has %" PRId64 " transaction%s that %s%s lacks; %s has begun epoch %" PRId64 " without %s\n",
                 other, m->count, plural(m->count), lag->is_leader ? "the leader " : "", m->name, m->name,
                 lag->later_epoch, m->count == 1 ? "it" : "them");
}

static void put_lag(struct bytes *out, const struct missing *lag)
{
    if (!lag->name) return;
    bytes_printf(out, "%s is behind", lag->name);
    if (lag->count)
        bytes_printf(out, " by %" PRId64 " transaction%s: 0x%" PRIx64 " to 0x%" PRIx64, lag->count, plural(lag->count),
                     (uint64_t)lag->first, (uint64_t)lag->last);
    bytes_printf(out, "; compared at the highest zxid that both have\n");
}

/* is_one_of_many: equal data get only one line. */
static int show(const struct globals *g, const struct side *sides, const struct lag *lag, bool is_one_of_many)
{
    char *why = NULL;
    size_t settled = 0;
    bool told = sides[0].state.remote && sides[1].state.remote;
    json_t *all = differences(&sides[0], &sides[1], &why);
    if (!all) return talk_fail(EXIT_REFUSED, why);
    if (told && recheck(all, &sides[0], &sides[1], &settled, &why) != 0) {
        json_decref(all);
        return talk_fail(EXIT_REFUSED, why);
    }
    bool equal = json_is_true(json_object_get(all, "equal"));
    if (g->json) {
        FIELD_SET(all, diff_object, zxids,
                  json_pack("{s:o, s:o}", sides[0].name, hex_json(sides[0].state.zxid), sides[1].name,
                            hex_json(sides[1].state.zxid)));
        if (told)
            set_summary(all, sides, settled);
        else
            FIELD_SET(all, diff_object, behind, lag_json(&lag->behind));
        talk_json(all);
    } else {
        struct bytes out = {0};
        for (int i = 0; i < 2 && !(equal && is_one_of_many); i++) put_side(&out, &sides[i]);
        put_lag(&out, &lag->behind);
        put_diverged(&out, sides, lag);
        differences_put(&out, all, sides[0].name, sides[1].name);
        if (settled)
            bytes_printf(&out, "%zu znode%s differed at first, but matched when read again\n", settled,
                         plural(settled));
        if (!is_one_of_many)
            bytes_printf(&out, "%s\n", equal ? "equal" : "different");
        else if (equal)
            bytes_printf(&out, "%s equals %s at zxid 0x%" PRIx64 "\n", sides[1].name, sides[0].name,
                         (uint64_t)sides[1].state.zxid);
        else
            bytes_printf(&out, "%s differs from %s\n", sides[1].name, sides[0].name);
        talk_data(&out);
    }
    json_decref(all);
    return equal ? EXIT_EQUAL : EXIT_DIFFERS;
}

/* Returns true if a state precedes the first transaction of an ensemble, and has only the built-in znodes. */
static bool has_no_data(const struct state *s)
{
    if (s->zxid != 0 && s->zxid != zxid_make(1, 0)) return false;

    struct state fresh = {.tree = tree_new(1)};
    bool is_empty = state_znodes(s) <= state_znodes(&fresh);
    state_free(&fresh);
    return is_empty;
}

/* Returns an exit code, with *why if a comparison would cover no data. */
static int require_data(const struct side *sides, const struct lag *lag, char **why)
{
    const struct side *empty = has_no_data(&sides[1].state) ? &sides[1] : &sides[0];
    if (!has_no_data(&empty->state)) return 0;

    /* The state of the server that is ahead has been read at the other's zxid. */
    fail_with(why, "%s has no data%s", lag->behind.name ? lag->behind.name : empty->name,
              given.at == STATE_NEWEST ? "" : " at that zxid");
    return EXIT_REFUSED;
}

/* Compares two sources, and prints the result or the failure. Returns an exit code. */
static int compare(const struct globals *g, const struct sources *all, const struct source *const *from,
                   bool is_one_of_many)
{
    for (int i = 0; i < 2; i++)
        if (from[i]->host && (given.common || given.newest))
            return talk_fail(EXIT_REFUSED, source_has_no_past(from[i]));

    char *why = NULL;
    struct side sides[2] = {{0}};
    struct lag lag = {0};
    bool files = !from[0]->host && !from[1]->host;
    int exit = read_both(sides, from, given.at, files && !given.newest ? &lag : NULL, &why);
    const struct source *leader = lag.skipped.name && all->n ? sources_leader(all) : NULL;
    lag.is_leader = leader && leader->name == lag.skipped.name;
    if (!exit && is_one_of_many) exit = require_data(sides, &lag, &why);
    if (exit && is_one_of_many) fail_with(&why, "cannot compare %s with %s: %s", from[1]->name, from[0]->name, why);
    exit = exit ? talk_fail(exit == EXIT_USAGE ? exit : EXIT_REFUSED, why) : show(g, sides, &lag, is_one_of_many);
    for (int i = 0; i < 2; i++) state_free(&sides[i].state);
    return exit;
}

/* Compares each server with the leader, or else with the default server of the selection. A difference takes precedence
 * over a server that cannot be read. */
static int compare_all(const struct globals *g, const struct selection *chosen)
{
    const struct sources *all = &chosen->sources;

    const struct source *leader = sources_leader(all), *reference = leader ? leader : chosen->from[0];
    if (!g->json) {
        struct bytes out = {0};
        const char *without_leader = all->attached ? "is serving without a leader" : "has the newest data";
        if (all->n == 1)
            bytes_printf(&out, "%s is the only server, so there is nothing to compare\n", reference->name);
        else
            bytes_printf(&out, "comparing each server with %s, which %s\n", reference->name,
                         leader ? "is the leader" : without_leader);
        talk_print(&out);
    }

    char *why = NULL;
    bool differs = false, has_failed = !leader && selection_confirm(chosen, &why) != 0;
    if (has_failed) talk_fail(EXIT_REFUSED, why);
    for (const struct source *other = all->list; other < all->list + all->n; other++) {
        if (other == reference) continue;
        const struct source *const pair[] = {reference, other};
        const int exit = compare(g, all, pair, true);
        differs |= exit == EXIT_DIFFERS;
        has_failed |= exit != EXIT_DIFFERS && exit != EXIT_EQUAL;
    }
    if (differs) return EXIT_DIFFERS;
    return has_failed ? EXIT_REFUSED : EXIT_EQUAL;
}

static int run_diff(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    bool is_all = argc - optind == 1 && strcmp(argv[optind], "all") == 0;
    if (argc - optind < 2 && !is_all)
        return command_usage(self, "two servers are needed, for example: diff leader 1. `diff all` compares all");
    if (given.common + given.newest + (given.at != STATE_NEWEST) > 1)
        return command_usage(self, "--at, --common and --newest cannot be combined");

    struct selection chosen = {.n = 1, .auth = &given.auth};
    if (!is_all) chosen = (struct selection){.names = {argv[optind], argv[optind + 1]}, .n = 2, .auth = &given.auth};

    char *why = NULL;
    exit = selection_open(&chosen, g, &why);
    if (exit)
        exit = talk_fail(exit == EXIT_USAGE ? exit : EXIT_REFUSED, why);
    else
        exit = is_all ? compare_all(g, &chosen) : compare(g, &chosen.sources, chosen.from, false);
    selection_close(&chosen);
    return exit;
}

const struct command cmd_diff = {
    .name = "diff",
    .args = "SERVER SERVER | all [--at ZXID | --newest]",
    .summary = "Show the differences between the data of two servers.",
    .help = "Compares znodes (data, ACL, stat), sessions and transaction logs. Ignores /zookeeper/config. SERVER is an "
            "id, a name, a role, or the dataDir of zkserver or of a stopped Apache ZooKeeper. In an attached ensemble, "
            "only znodes "
            "are compared.\n"
            "\n"
            "`all` compares each server with the leader, or else with the newest disk. A server that is only behind "
            "counts as equal, except with --newest. A server without data makes the exit code 4.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster diff all\n"
             "  pseudo-cluster diff leader 1\n"
             "  pseudo-cluster diff 1 /backup/zookeeper/data\n"
             "  pseudo-cluster diff /backup/monday /backup/tuesday\n"
             "\n"
             "Exit codes: 0 equal, 1 different, 2 usage, 4 the data cannot be read.\n",
    .operands = 2,
    .operand_rows = OPERAND_ROWS(OPERAND("first", PARAM_SERVER), OPERAND("second", PARAM_SERVER)),
    .run = run_diff,
};
