/* Partitions the network between groups of servers. */
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/faults/fault.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

/* Joins words without the blanks around commas and slashes. Returns false if only a blank separates two targets,
 * because "1 2" could also mean zoo12. */
static bool join_words(struct bytes *joined, size_t n, char *const *words)
{
    for (size_t i = 0; i < n; i++) {
        bool apart =
            joined->len && *words[i] && !strchr(",/", joined->data[joined->len - 1]) && !strchr(",/", *words[i]);
        if (apart) return false;
        bytes_printf(joined, "%s", words[i]);
    }
    return true;
}

static char *take(json_t *request, size_t n, char *const *words)
{
    struct bytes joined = {0};
    bool ok = join_words(&joined, n, words);
    json_t *sides = json_array();
    char *rest = bytes_text(&joined);
    for (char *side; (side = strsep(&rest, "/"));) json_array_append_new(sides, word_json(side));
    bytes_free(&joined);
    FIELD_SET(request, partition_request, groups, sides);
    if (!ok) return xstrdup("separate the servers of one side with commas, not with spaces, for example 1,2 / 3");
    return json_array_size(sides) >= 2 ? NULL
                                       : xstrdup("at least two sides are needed, separated by /, for example 1 / 2,3");
}

/* The supervisor selects the sides, and sets "parted": it has a bit for the index of each server on another side. */
static void store(json_t *faults, const json_t *request)
{
    fault_put_number(faults, FIELD_KEY(status_faults, parted),
                     FIELD(faults, status_faults, parted) | FIELD(request, partition_request, parted));
}

static void forget(json_t *faults, size_t healed)
{
    fault_put_number(faults, FIELD_KEY(status_faults, parted),
                     FIELD(faults, status_faults, parted) & ~(int64_t)(UINT64_C(1) << healed));
}

static void affect(struct links *l, size_t server, const json_t *faults)
{
    uint64_t parted = (uint64_t)FIELD(faults, status_faults, parted);
    for (size_t i = 0; i < l->n; i++) l->parted[server][i] = parted >> i & 1;
}

static int cuts(const json_t *request)
{
    (void)request;
    return 2;
}

static void headline(struct bytes *b, const char *who, const json_t *request)
{
    (void)request;
    bytes_printf(b, "partition: %s", who);
}

/* --- description --- */

/* Pairs of servers that are partitioned and not described yet. */
struct pairs {
    bool at[MEMBERS_MOST][MEMBERS_MOST];
    size_t n;
};

static size_t partners(const struct pairs *p, size_t a)
{
    size_t count = 0;
    for (size_t b = 0; b < p->n; b++) count += p->at[a][b];
    return count;
}

static void put_names(struct bytes *out, const bool *named, const int *ids, size_t n)
{
    int chosen[MEMBERS_MOST];
    size_t count = 0;
    for (size_t i = 0; i < n; i++)
        if (named[i]) chosen[count++] = ids[i];
    put_server_names(out, chosen, count);
}

static bool same_cuts(const struct pairs *p, size_t a, size_t b)
{
    return memcmp(p->at[a], p->at[b], sizeof p->at[a]) == 0;
}

/* Returns true if all partitioned servers are on sides, each of which is cut from all others. */
static bool has_sides(const struct pairs *p)
{
    for (size_t a = 0; a < p->n; a++)
        for (size_t b = 0; b < p->n; b++) {
            if (partners(p, a) > 0 && partners(p, b) > 0 && p->at[a][b] == same_cuts(p, a, b)) return false;
        }
    return true;
}

/* Describes a partition with three or more sides. Returns false if it has another form. */
static bool report_sides(const struct pairs *p, const int *ids, json_t *lines)
{
    bool described[MEMBERS_MOST] = {false};
    int sides = 0;
    struct bytes what = {0};
    for (size_t a = 0; a < p->n; a++) {
        bool side[MEMBERS_MOST] = {false};
        if (described[a] || partners(p, a) == 0) continue;
        for (size_t b = 0; b < p->n; b++) {
            side[b] = same_cuts(p, a, b);
            described[b] |= side[b];
        }
        bytes_printf(&what, "%s", sides++ ? " | " : "partition: ");
        put_names(&what, side, ids, p->n);
    }
    bool found = sides > 2 && has_sides(p);
    if (found) fault_line_all(lines, "cut", bytes_text(&what), described, ids);
    bytes_free(&what);
    return found;
}

/* Describes one partition: on its left side are the server with the most cut links and all servers with the same cut
 * links. Removes these pairs from p. Returns false if none are left. */
static bool report_common(struct pairs *p, const int *ids, json_t *lines)
{
    size_t most = 0;
    for (size_t a = 1; a < p->n; a++)
        if (partners(p, a) > partners(p, most)) most = a;
    if (partners(p, most) == 0) return false;
    bool left[MEMBERS_MOST] = {false}, right[MEMBERS_MOST];
    memcpy(right, p->at[most], sizeof right);
    for (size_t a = 0; a < p->n; a++) left[a] = memcmp(p->at[a], right, sizeof right) == 0;
    for (size_t a = 0; a < p->n; a++)
        for (size_t b = 0; b < p->n; b++) {
            if (left[a] && right[b]) p->at[a][b] = p->at[b][a] = false;
        }
    struct bytes what = {0};
    bytes_printf(&what, "partition: ");
    put_names(&what, left, ids, p->n);
    bytes_printf(&what, " | ");
    put_names(&what, right, ids, p->n);

    for (size_t a = 0; a < p->n; a++) left[a] |= right[a];
    fault_line_all(lines, "cut", bytes_text(&what), left, ids);
    bytes_free(&what);
    return true;
}

static void describe_all(json_t *lines, const struct links *l, const int *ids)
{
    struct pairs parted = {.n = l->n};
    memcpy(parted.at, l->parted, sizeof parted.at);
    if (report_sides(&parted, ids, lines)) return;
    while (report_common(&parted, ids, lines)) continue;
}

const struct fault fault_partition = {
    .verb = {.name = "partition",
             .operands = "SIDE / SIDE [/ SIDE ...]",
             .take = take,
             .takes = "groups",
             .operand_rows = OPERAND_ROWS(OPERAND("sides", PARAM_TARGET, .repeats = true)),
             .summary = "Partition the network between groups of servers, until `heal`.",
             .help = "A SIDE is a group of servers, with the same syntax as a TARGET. Packets between the sides are "
                     "dropped, and the servers detect this after syncLimit. Client connections are not blocked, and "
                     "servers that belong to no side keep all their links. If one side has a quorum, the command waits "
                     "until a write is acknowledged.\n",
             .examples = "partition 1 / 2,3             # cut zoo1 off from the others\n"
                         "partition leader / follower   # cut only one link\n",
             .timeout_s = 60,
             .blocks = true,
             VERB_UNTIL_HEAL,
             .buttons = PAGE_BUTTONS({"", "Partition", "$ / $", WHEN_LINK | WHEN_JOINED})},
    .fields = "parted",
    .store = store,
    .forget = forget,
    .describe_all = describe_all,
    .headline = headline,
    .ends_sessions = fault_cuts_sessions,
    .message = "",
    .affect = affect,
    .cuts = cuts,
    .again = "this partition exists already",
    .at_random =
        RANDOM_FAULTS({"partition", "parted", .hits = HITS_SIDES, .deposes = true, .least_ms = 200, .most_ms = 5000}),
};
