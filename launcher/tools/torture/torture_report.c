/* Computes and prints the results of a torture run. */
#include "launcher/tools/torture/torture_report.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"

/* An interval without acknowledged writes is an outage from this length on, in microseconds. */
enum { OUTAGE_US = 200000 };

/* --- counting --- */

static void count_answers(struct tally *t, const struct client_history *h)
{
    for (size_t i = 0; i < h->n_ops; i++) {
        switch (h->ops[i].outcome) {
        case HISTORY_OK: t->acknowledged++; break;
        case HISTORY_FAILED: t->refused++; break;
        default: t->unknown++; break;
        }
    }
}

/* Stores pointers to the names of the kinds, which are static. */
static void count_faults(struct tally *t, const struct client_history *h)
{
    for (size_t i = 0; i < h->n_faults; i++) {
        size_t k = 0;
        while (k < t->n_kinds && strcmp(t->faults[k].kind, h->faults[i].kind) != 0) k++;
        if (k == RANDOM_FAULTS_MOST) continue;
        if (k == t->n_kinds) t->faults[t->n_kinds++].kind = h->faults[i].kind;
        t->faults[k].done += !h->faults[i].refused;
    }
}

static int by_size(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;
    return (x > y) - (x < y);
}

/* Adds all outages, and sorts them by length. */
static void count_outages(struct tally *t, const struct client_history *h, int64_t began_us, int64_t ended_us)
{
    int64_t last = began_us;
    for (size_t i = 0; i < h->n_answers; i++) {
        const struct history_op *o = &h->ops[h->answers[i]];
        bool write = o->outcome == HISTORY_OK && history_is_write(o);
        if (!write || o->ended_us < began_us) continue;
        if (o->ended_us - last >= OUTAGE_US) {
            t->outages = xrealloc(t->outages, (t->n_outages + 1) * sizeof *t->outages);
            t->outages[t->n_outages++] = o->ended_us - last;
        }
        last = o->ended_us;
        if (last > ended_us) break;
    }
    if (t->n_outages) qsort(t->outages, t->n_outages, sizeof *t->outages, by_size);
}

static int64_t median(const struct tally *t)
{
    return t->n_outages ? (t->outages[(t->n_outages - 1) / 2] + t->outages[t->n_outages / 2]) / 2 : 0;
}

/* --- printing --- */

static void put_faults(struct bytes *b, const struct tally *t)
{
    bytes_printf(b, "  faults      %zu", tally_faults(t));
    const char *comma = ": ";
    for (size_t i = 0; i < t->n_kinds; i++) {
        if (!t->faults[i].done) continue;
        bytes_printf(b, "%s%s %zu", comma, t->faults[i].kind, t->faults[i].done);
        comma = ", ";
    }
    bytes_printf(b, "\n");
}

static void put_outages(struct bytes *b, const struct tally *t)
{
    bytes_printf(b, "  outages     %zu", t->n_outages);
    if (t->n_outages) {
        bytes_printf(b, ": longest ");
        put_duration(b, t->outages[t->n_outages - 1]);
        bytes_printf(b, ", median ");
        put_duration(b, median(t));
    }
    bytes_printf(b, " (an outage is 200 ms or more with no acknowledged write)\n");
}

static void put_rules(struct bytes *b, const struct torture_report *r)
{
    int tested = 0;
    for (enum rule rule = 0; rule < RULE_COUNT; rule++) tested += r->tally->occasions[rule] > 0;
    bytes_printf(b, "  rules       %d of %d tested\n", tested, RULE_COUNT);

    const char *label = "not tested";
    for (enum rule rule = 0; tested > 0 && rule < RULE_COUNT; rule++) {
        if (r->tally->occasions[rule] > 0) continue;
        bool has_option = rule == RULE_MAJORITY_SERVES && !r->file;
        bytes_printf(b, "  %-11s %s%s\n", label, rule_name(rule),
                     has_option ? " (needs --lasting and a long round, such as --seconds 60)" : "");
        label = "";
    }
}

static json_t *faults_json(const struct tally *t)
{
    json_t *out = json_object();
    for (size_t i = 0; i < t->n_kinds; i++)
        json_object_set_new(out, t->faults[i].kind, json_integer((json_int_t)t->faults[i].done));
    return out;
}

/* --- public functions --- */

void tally_add(struct tally *t, const struct client_history *h, const struct verdict *verdict, int64_t began_us,
               int64_t ended_us)
{
    t->rounds++;
    t->operations += h->n_ops;
    t->sessions += h->n_sessions;
    t->faulty_us += ended_us - began_us;
    count_answers(t, h);
    count_faults(t, h);
    count_outages(t, h, began_us, ended_us);
    if (!verdict) return;
    t->writes += verdict->writes;
    t->reads += verdict->reads;
    t->watches += verdict->watches;
    t->trees = h->n_trees;
    t->deposed_syncs += verdict->deposed_syncs;
    t->early_syncs += verdict->early_syncs;
    t->violations += verdict->count;
    for (enum rule rule = 0; rule < RULE_COUNT; rule++) {
        t->occasions[rule] += verdict->occasions[rule];
        t->violations_of[rule] += verdict->violations[rule];
    }
}

size_t tally_faults(const struct tally *t)
{
    size_t n = 0;
    for (size_t i = 0; i < t->n_kinds; i++) n += t->faults[i].done;
    return n;
}

void tally_free(struct tally *t)
{
    free(t->outages);
    *t = (struct tally){0};
}

static void put_headline(struct bytes *b, const struct torture_report *r)
{
    const struct tally *t = r->tally;
    if (r->file) {
        bytes_printf(b, "%s\n", r->file);
        return;
    }
    bytes_printf(b, "%zu servers, seed %" PRIu64, r->servers, r->seed);
    if (t->rounds > 1) bytes_printf(b, " to %" PRIu64 " in %zu rounds", r->last_seed, t->rounds);
    bytes_printf(b, ", ");
    put_duration(b, t->faulty_us);
    bytes_printf(b, " of faults\n");
}

static void put_violations(struct bytes *b, const struct torture_report *r)
{
    size_t n = r->tally->violations;
    bytes_printf(b, "  result      %zu violation%s", n, plural(n));
    if (!r->file) bytes_printf(b, ", seed %" PRIu64, r->last_seed);
    bytes_printf(b, "\n");
}

void report_put(struct bytes *b, const struct torture_report *r)
{
    const struct tally *t = r->tally;
    put_headline(b, r);
    bytes_printf(
        b, "  operations  %zu in %zu sessions: %zu acknowledged, %zu rejected, %zu with unknown result (%.1f%%)\n",
        t->operations, t->sessions, t->acknowledged, t->refused, t->unknown,
        t->operations ? 100.0 * (double)t->unknown / (double)t->operations : 0.0);
    put_faults(b, t);
    put_outages(b, t);
    bytes_printf(b, "  checked     %zu writes, %zu reads, %zu watches, the trees of %zu servers\n", t->writes, t->reads,
                 t->watches, t->trees);
    put_rules(b, r);
    if (t->deposed_syncs)
        bytes_printf(b, "  note        %zu `sync` requests were answered by a leader that had already been replaced\n",
                     t->deposed_syncs);
    if (t->early_syncs)
        bytes_printf(b,
                     "  note        Apache's leader answered %zu `sync` request%s before it had applied all "
                     "acknowledged writes\n",
                     t->early_syncs, plural(t->early_syncs));
    if (t->violations)
        put_violations(b, r);
    else if (r->verdict)
        bytes_printf(b, "  result      no violations\n");
    else
        bytes_printf(b, "  result      none%s: %s\n", t->rounds > 1 ? " for the last round" : "", r->no_verdict);
    if (r->verdict && r->verdict->count) verdict_put(b, r->verdict, r->history);
}

/* The last line of --json. */
struct torture_line {
    const char *fact;
    int64_t servers, seed, last_seed, rounds, lasted_us, operations;
    int64_t sessions, acknowledged, refused, unknown;
    json_t *faults, *outages, *judged;
    const char *verdict, *why;
    json_t *violations;
    int64_t deposed_syncs, early_syncs;
    const char *file, *kept;
    json_t *rules;
};

/* Its field `outages`. */
struct torture_outages {
    int64_t count, longest_us, median_us;
};

/* Its field `judged`. */
struct torture_judged {
    int64_t writes, reads, watches, trees;
};

/* An element of its `violations`. */
struct torture_violation {
    const char *rule, *text;
};

/* An element of its `rules`. */
struct torture_rule {
    const char *rule;
    int64_t occasions, violations;
};

static json_t *rules_json(const struct tally *t)
{
    json_t *list = json_array();
    for (enum rule r = 0; r < RULE_COUNT; r++)
        json_array_append_new(list, OBJECT(torture_rule, (rule, rule_name(r)), (occasions, t->occasions[r]),
                                           (violations, t->violations_of[r])));
    return list;
}

json_t *report_json(const struct torture_report *r)
{
    const struct tally *t = r->tally;
    const struct verdict *v = r->verdict;
    json_t *out =
        OBJECT(torture_line, (fact, "torture"), (servers, r->servers), (seed, r->seed), (last_seed, r->last_seed),
               (rounds, t->rounds), (lasted_us, t->faulty_us), (operations, t->operations), (sessions, t->sessions));
    FIELD_SET(out, torture_line, acknowledged, t->acknowledged);
    FIELD_SET(out, torture_line, refused, t->refused);
    FIELD_SET(out, torture_line, unknown, t->unknown);
    FIELD_SET(out, torture_line, faults, faults_json(t));
    FIELD_SET(out, torture_line, outages,
              OBJECT(torture_outages, (count, t->n_outages),
                     (longest_us, t->n_outages ? t->outages[t->n_outages - 1] : 0), (median_us, median(t))));
    FIELD_SET(out, torture_line, judged,
              OBJECT(torture_judged, (writes, t->writes), (reads, t->reads), (watches, t->watches), (trees, t->trees)));
    FIELD_SET(out, torture_line, verdict, t->violations ? "violated" : v ? "clean" : "none");
    if (!v) FIELD_SET(out, torture_line, why, r->no_verdict);
    json_t *list = json_array();
    for (size_t i = 0; v && i < v->kept; i++)
        json_array_append_new(list,
                              OBJECT(torture_violation, (rule, rule_name(v->list[i].rule)), (text, v->list[i].text)));
    FIELD_SET(out, torture_line, violations, list);
    FIELD_SET(out, torture_line, deposed_syncs, t->deposed_syncs);
    if (r->file) FIELD_SET(out, torture_line, file, r->file);
    if (r->kept) FIELD_SET(out, torture_line, kept, r->kept);
    FIELD_SET(out, torture_line, early_syncs, t->early_syncs);
    FIELD_SET(out, torture_line, rules, rules_json(t));
    return out;
}
