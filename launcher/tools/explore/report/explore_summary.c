/* The summary of an exploration, as text and as JSON. Pure. */
#include "launcher/protocol/fields.h"
#include "launcher/tools/explore/report/explore_output.h"

void estimate_put(struct bytes *b, int64_t us)
{
    enum { SECONDS_MOST = 100, MINUTES_MOST = 100 };
    double seconds = us < 1000000 ? 1 : (double)us / 1e6;
    if (seconds < (double)SECONDS_MOST)
        bytes_printf(b, "%.0f s", seconds);
    else if (seconds < 60 * MINUTES_MOST)
        bytes_printf(b, "%.0f min", seconds / 60);
    else
        bytes_printf(b, "%.1f h", seconds / 3600);
}

static size_t count_unchecked(const struct explore_summary *s)
{
    return s->faults - s->results[RESULT_HANDLED] - s->findings - s->accepted;
}

void summary_put_counts(struct bytes *b, const struct explore_summary *s, enum search search)
{
    bytes_printf(b, "%zu %s%s in %.1f s", s->faults, search == SEARCH_RACES ? "order" : "fault", plural(s->faults),
                 (double)s->took_us / 1e6);
    if (s->faults == 0) return;

    bytes_printf(b, ": %zu survived, %zu broken", s->results[RESULT_HANDLED], s->findings + s->accepted);
    if (s->accepted > 0) bytes_printf(b, " (%zu known)", s->accepted);
    bytes_printf(b, ", %zu not checked", count_unchecked(s));
    bool reaches_none = s->results[RESULT_NOT_REACHED] == s->faults && !s->has_one_order;
    if (reaches_none) bytes_printf(b, " (fault%s not reached)", plural(s->faults));
    if (s->runs == 0) bytes_printf(b, ". No run with a fault was completed");
    if (s->has_one_order) bytes_printf(b, ". The sessions do not overlap, so their requests cannot be reordered");
}

/* --- what was not checked --- */

static void put_names(struct bytes *b, const struct gap_list *list, size_t most)
{
    size_t shown = 0;
    for (; shown < list->n_names && shown < most; shown++)
        bytes_printf(b, "%s%s", shown > 0 ? "; " : "", list->names[shown]);
    if (shown < list->n_names || list->has_more) bytes_printf(b, "; and more");
}

/* Appends the reasons for the faults of the plan that were not checked. */
static void put_reasons(struct bytes *b, const struct explore_summary *s)
{
    if (count_unchecked(s) == 0 || s->has_one_order) return;
    bytes_printf(b, "\nNot checked:");

    if (s->results[RESULT_REPORTED] > 0)
        bytes_printf(b,
                     "\n    %zu reported %s and stopped. Your program gave up after the fault, so the rest of the "
                     "run was not checked. If your program must keep running, add --strict.",
                     s->results[RESULT_REPORTED], s->reported ? s->reported : "the client's error");

    for (enum gap gap = GAP_NONE + 1; gap < GAP_COUNT; gap++) {
        const struct gap_row *row = &gap_rows[gap];
        const struct gap_list *list = &s->gaps.of[gap];
        if (row->group == GAPS_OF_RUN && list->n > 0)
            bytes_printf(b, "\n    %zu %s. %s Example: %s", list->n, row->words, row->advice, list->names[0]);
    }
}

void summary_put_gaps(struct bytes *b, const struct explore_summary *s)
{
    enum { NAMES_SHOWN = 3 };
    put_reasons(b, s);
    if (s->no_kills) bytes_printf(b, "\nNo process was killed, because %s. " SERVICE_HINT ".", s->no_kills);

    for (enum gap gap = GAP_NONE + 1; gap < GAP_COUNT; gap++) {
        const struct gap_row *row = &gap_rows[gap];
        const struct gap_list *list = &s->gaps.of[gap];
        if (list->n == 0) continue;

        if (row->group == GAPS_OF_NOTE) {
            bytes_printf(b, "\n%s: ", row->words);
            put_names(b, list, NAMES_SHOWN);
            bytes_printf(b, ".%s%s", *row->advice ? " " : "", row->advice);
        } else if (row->group == GAPS_OF_ZNODE) {
            bytes_printf(b, "\nNot compared, because the znode %s: ", row->words);
            put_names(b, list, NAMES_SHOWN);
        } else if (row->group == GAPS_OF_OPTION) {
            bytes_printf(b, "\nLeft out %s (%zu): ", row->words, list->n);
            put_names(b, list, gap == GAP_NO_PLACE ? GAP_NAMES_MOST : NAMES_SHOWN);
        }
    }
}

/* --- JSON --- */

static const char *name_in_times(enum point_fault f)
{
    return f == POINT_NONE ? "no fault" : fault_name(f);
}

json_t *summary_json(const struct explore_summary *s, size_t defects)
{
    json_t *times = json_object();
    for (enum point_fault f = POINT_NONE; f < POINT_FAULT_COUNT; f++)
        if (s->fault_us[f] > 0) json_object_set_new(times, name_in_times(f), json_integer(s->fault_us[f]));

    json_t *line =
        OBJECT(explore_summary_fields, (requests, s->requests), (faults, s->faults),
               (handled, s->results[RESULT_HANDLED]), (reported, s->results[RESULT_REPORTED]), (findings, s->findings),
               (defects, defects), (known, s->accepted), (not_judged, s->results[RESULT_NOT_JUDGED]),
               (not_reached, s->results[RESULT_NOT_REACHED]), (not_tried, s->results[RESULT_NOT_TRIED]));
    return FIELDS_SET(line, explore_summary_fields, (runs, s->runs), (took_us, s->took_us), (faults_us, times),
                      (gaps, gaps_json(&s->gaps)), (no_kills, s->no_kills));
}
