/* Lists, names and selects the cells. */
#include "launcher/tools/torture/recovery/recovery_cell.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/rnd.h"
#include "base/xalloc.h"

#define BIT(n) (UINT32_C(1) << (n))

static const char *const kind_names[KIND_COUNT] = {
    [KIND_DIFF] = "DIFF",       [KIND_CAUGHT_UP] = "caught-up", [KIND_TRUNC] = "TRUNC",
    [KIND_SNAP] = "SNAP",       [KIND_EMPTY] = "empty",         [KIND_REJOIN] = "rejoin",
    [KIND_DIFFERS] = "differs", [KIND_OBSERVER] = "observer",   [KIND_BLACKOUT] = "blackout",
    [KIND_LARGE] = "large",     [KIND_RECONFIG] = "reconfig",   [KIND_SLOW_DISK] = "slow-disk",
    [KIND_BUSY] = "busy"};

const char *kind_name(enum recovery_kind kind)
{
    return kind_names[kind];
}

bool kind_joins_leader(enum recovery_kind kind)
{
    return kind == KIND_REJOIN || kind == KIND_DIFFERS || kind == KIND_OBSERVER || kind == KIND_BUSY;
}

const char *cell_role(enum recovery_kind kind, enum recovery_side side)
{
    return side == SIDE_LEADER ? "leader" : kind == KIND_OBSERVER ? "observer" : "follower";
}

/* A server has no role when it votes, so that step is tried only for the member that recovers. */
static bool role_has_step(enum recovery_side side, enum recovery_step step)
{
    struct recovery_trigger trigger = recovery_step_trigger(step, side);
    return trigger.timing != TIMING_NEVER && !(trigger.sign == SIGN_VOTE && side == SIDE_LEADER);
}

bool kind_has_step(enum recovery_kind kind, enum recovery_side side, enum recovery_step step)
{
    struct recovery_trigger trigger = recovery_step_trigger(step, side);
    if (!role_has_step(side, step)) return false;
    /* The pause at this step is what makes the transfer last. */
    if (kind == KIND_BUSY) return side == SIDE_LEARNER && step == STEP_SYNC_HALF;
    /* Before its snapshot, this member is like any other. Its leader has a quorum again only with its ACK. */
    if (kind == KIND_DIFFERS) return step >= STEP_SYNC_SENT;
    if (trigger.sign == SIGN_LOG_CUT) return kind == KIND_TRUNC;
    /* The size of the data matters only from the transfer until the snapshot is on disk. */
    if (kind == KIND_LARGE) return step >= STEP_SYNC_HALF && step <= STEP_NEWLEADER_ACKED;
    /* The leader of these kinds has no newer transaction. */
    if (trigger.sign == SIGN_HALF) return kind != KIND_TRUNC && kind != KIND_BLACKOUT;
    /* A leader that serves has passed the steps of an election, and has only the steps for one learner. */
    bool of_election = step == STEP_ELECTED || step == STEP_EPOCH_ACCEPTED || step == STEP_QUORUM_SYNCED;
    return !(side == SIDE_LEADER && of_election && kind_joins_leader(kind));
}

/* Only a power failure shows what a slow disk has not stored yet. A server keeps its configuration during a pause or
 * an isolation, so those faults add nothing to KIND_DIFF. */
static bool kind_has_fault(enum recovery_kind kind, enum step_fault fault)
{
    if (kind == KIND_BLACKOUT || kind == KIND_SLOW_DISK) return fault == STRIKE_POWER_LOSS;
    if (kind == KIND_BUSY) return fault == STRIKE_PAUSE;
    return kind != KIND_RECONFIG || fault == STRIKE_KILL || fault == STRIKE_POWER_LOSS;
}

static void put_trap(struct bytes *b, enum recovery_kind kind, struct step_trap trap)
{
    bytes_printf(b, " %s %s %s", cell_role(kind, trap.side), recovery_step_name(trap.step),
                 step_fault_name(trap.fault));
}

void cell_put_name(struct bytes *b, const struct cell *c)
{
    bytes_printf(b, "%s", kind_name(c->kind));
    put_trap(b, c->kind, c->first);
    if (c->second.step == STEP_NONE) return;
    bytes_printf(b, " then");
    put_trap(b, KIND_DIFF, c->second);
}

/* --- selection --- */

/* Each field is a set of bits. An empty set selects all. */
struct selection {
    uint32_t kinds, sides, steps, faults;
};

static bool is_in(uint32_t set, unsigned n)
{
    return !set || (set & BIT(n));
}

/* Returns false if the word is unknown. `observer` names a kind and its role, and selects the kind only, so that its
 * leader can be selected. Given twice, it selects both. */
static bool select_word(struct selection *s, const char *word)
{
    enum recovery_step step = recovery_step_named(slice_str(word));
    enum step_fault fault = step_fault_named(slice_str(word));
    enum recovery_kind kind = 0;
    while (kind < KIND_COUNT && strcasecmp(word, kind_names[kind]) != 0) kind++;
    if (strcmp(word, "follower") == 0 || (kind == KIND_OBSERVER && (s->kinds & BIT(kind))))
        s->sides |= BIT(SIDE_LEARNER);
    else if (strcmp(word, "leader") == 0)
        s->sides |= BIT(SIDE_LEADER);
    else if (kind < KIND_COUNT)
        s->kinds |= BIT(kind);
    else if (step != STEP_NONE)
        s->steps |= BIT(step);
    else if (fault < STRIKE_COUNT)
        s->faults |= BIT(fault);
    else
        return false;
    return true;
}

static char *unknown_word(const char *word)
{
    struct bytes b = {0};
    bytes_printf(&b, "unknown word '%s' in --only; the valid kinds of recovery are", word);
    for (enum recovery_kind k = 0; k < KIND_COUNT; k++) bytes_printf(&b, " %s", kind_names[k]);
    bytes_printf(&b, "; the roles are follower leader; the steps are" RECOVERY_STEP_NAMES "; the faults are");
    for (enum step_fault f = 0; f < STRIKE_COUNT; f++) bytes_printf(&b, " %s", step_fault_name(f));
    return bytes_text(&b);
}

/* Fills the selections for the first and the second fault. Sets *pairs if the text has a second part. */
static bool parse_only(const char *only, struct selection s[2], bool *pairs, char **why)
{
    char *copy = xstrdup(only), *rest = copy;
    size_t part = 0;
    for (char *word; !*why && (word = strsep(&rest, " ,\t"));) {
        if (strcmp(word, "then") == 0 && part == 0)
            part = 1;
        else if (*word && !select_word(&s[part], word))
            *why = unknown_word(word);
    }
    if (!*why && s[1].kinds)
        *why = xstrdup("in --only, put the kind of recovery (such as DIFF) before `then`. You cannot choose the kind "
                       "of the second recovery, because it results from the first fault");
    *pairs |= part == 1;
    free(copy);
    return !*why;
}

/* --- lists --- */

enum { TRAPS_MOST = (int)STRIKE_COUNT * SIDE_COUNT * STEP_COUNT };

/* Returns the number of selected traps with this fault. kind: KIND_COUNT if it is not known. */
static size_t list_traps(struct step_trap *to, const struct selection *s, enum recovery_kind kind,
                         enum step_fault fault)
{
    size_t n = 0;
    for (enum recovery_side side = SIDE_LEARNER; side <= SIDE_LEADER && is_in(s->faults, fault); side++)
        for (enum recovery_step step = STEP_NONE + 1; step < STEP_COUNT; step++) {
            bool exists = kind < KIND_COUNT ? kind_has_step(kind, side, step) : role_has_step(side, step);
            if (exists && is_in(s->sides, side) && is_in(s->steps, step))
                to[n++] = (struct step_trap){.step = step, .fault = fault, .side = side};
        }
    return n;
}

/* Returns the place of a single fault in the order. A run with Apache ZooKeeper is long, so the cells that show most
 * come first: kills, and among them those beside a disk operation, in each kind. The kinds with an observer come last,
 * because they need other ensembles. */
static int rank_of(const struct cell *c)
{
    enum recovery_sign sign = recovery_step_trigger(c->first.step, c->first.side).sign;
    bool is_on_disk = sign == SIGN_LOG_CUT || sign == SIGN_CURRENT_EPOCH;
    int ensemble = (c->kind == KIND_OBSERVER) + 2 * (c->kind == KIND_RECONFIG);
    int group = ((int)c->first.fault * 3 + ensemble) * 2 + !is_on_disk;
    return ((group * STEP_COUNT + (int)c->first.step) * SIDE_COUNT + (int)c->first.side) * KIND_COUNT + (int)c->kind;
}

static int by_rank(const void *a, const void *b)
{
    return rank_of(a) - rank_of(b);
}

static void shuffle(struct cells *cells, uint64_t seed)
{
    struct rnd rnd = {seed};
    for (size_t left = cells->n; left > 1; left--) {
        size_t other = (size_t)rnd_below(&rnd, left);
        const struct cell last = cells->all[left - 1];
        cells->all[left - 1] = cells->all[other];
        cells->all[other] = last;
    }
}

bool cells_choose(struct cells *cells, struct cell_choice choice, char **why)
{
    const char *only = choice.only;
    bool pairs = choice.pairs;
    struct selection s[2] = {{0}, {0}};
    struct step_trap firsts[TRAPS_MOST], seconds[TRAPS_MOST] = {{0}};
    *cells = (struct cells){0};
    if (only && !parse_only(only, s, &pairs, why)) return false;
    size_t n_seconds = pairs ? 0 : 1;
    for (enum step_fault fault = 0; fault < STRIKE_COUNT && pairs; fault++)
        n_seconds += list_traps(seconds + n_seconds, &s[1], KIND_COUNT, fault);
    for (enum step_fault fault = 0; fault < STRIKE_COUNT; fault++)
        for (enum recovery_kind kind = 0; kind < KIND_COUNT; kind++) {
            bool is_wanted = is_in(s[0].kinds, kind) && kind_has_fault(kind, fault);
            if ((kind == KIND_DIFFERS || kind == KIND_SLOW_DISK) && choice.has_jvm) is_wanted = false;
            size_t n = is_wanted ? list_traps(firsts, &s[0], kind, fault) * n_seconds : 0;
            if (n) cells->all = xrealloc(cells->all, (cells->n + n) * sizeof *cells->all);
            for (size_t i = 0; i < n; i++)
                cells->all[cells->n++] = (struct cell){kind, firsts[i / n_seconds], seconds[i % n_seconds]};
        }
    if (pairs) shuffle(cells, choice.seed);
    if (!pairs && cells->n) qsort(cells->all, cells->n, sizeof *cells->all, by_rank);
    if (cells->n == 0)
        *why = xasprintf("no trial matches '%s' with this --engine; remove the kind of recovery (such as DIFF) or the "
                         "role (such as leader) from --only",
                         only);
    return cells->n > 0;
}
