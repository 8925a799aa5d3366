/* The clients of `traffic`, as `watch` shows them in two lines. Pure. Times are in microseconds, by the clock of
 * events. */
#include <inttypes.h>
#include <string.h>

#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/tools/watch/watch.h"

enum { SECOND_US = 1000000, ERRORS_US = 10 * SECOND_US };

void watch_traffic_take(struct watch_traffic *t, const json_t *line)
{
    int64_t max_us = FIELD_OR(line, TRACE_SAMPLE, max_us, -1), waiting_us = FIELD(line, TRACE_SAMPLE, waiting_us);
    struct watch_sample s = {.at_us = FIELD(line, any_event, t),
                             .span_us = FIELD(line, TRACE_SAMPLE, span_us),
                             .operations = FIELD(line, TRACE_SAMPLE, operations),
                             .median_us = FIELD_OR(line, TRACE_SAMPLE, median_us, -1),
                             .longest_us = waiting_us > max_us ? waiting_us : max_us};
    const char *name;
    json_t *number;
    json_object_foreach(FIELD(line, TRACE_SAMPLE, errors), name, number) s.errors += json_integer_value(number);
    if (t->n == WATCH_SAMPLES) memmove(t->samples, t->samples + 1, --t->n * sizeof *t->samples);
    t->samples[t->n++] = s;
}

bool watch_traffic_runs(const struct watch_traffic *t, int64_t now_us)
{
    return t->n && now_us - t->samples[t->n - 1].at_us < SECOND_US;
}

void watch_traffic_text(const struct watch_traffic *t, int64_t now_us, struct bytes *b)
{
    int64_t operations = 0, errors = 0, median_us = -1, longest_us = 0, since_us = now_us, until_us = now_us;
    for (size_t i = 0; i < t->n; i++) {
        const struct watch_sample *s = &t->samples[i];
        if (now_us - s->at_us < ERRORS_US) errors += s->errors;
        if (now_us - s->at_us >= SECOND_US) continue;
        operations += s->operations;
        median_us = s->median_us;
        if (s->longest_us > longest_us) longest_us = s->longest_us;
        if (s->at_us - s->span_us < since_us) since_us = s->at_us - s->span_us;
        until_us = s->at_us;
    }
    bytes_printf(b, "%" PRId64 " operations/s   ",
                 until_us > since_us ? operations * SECOND_US / (until_us - since_us) : 0);
    if (median_us >= 0) bytes_printf(b, "median ");
    if (median_us >= 0) put_duration(b, median_us);
    bytes_printf(b, "%smax ", median_us >= 0 ? "   " : "");
    put_duration(b, longest_us);
    if (errors) bytes_printf(b, "   %" PRId64 " error%s in %d s", errors, plural(errors), ERRORS_US / SECOND_US);
}

int64_t watch_traffic_bars(const struct watch_traffic *t, int64_t now_us, struct watch_bar *bars, size_t n)
{
    int64_t first = now_us / WATCH_BAR_US - (int64_t)n, most = 0;
    memset(bars, 0, n * sizeof *bars);
    for (size_t i = 0; i < t->n; i++) {
        int64_t at = t->samples[i].at_us / WATCH_BAR_US - first;
        if (at < 0 || at >= (int64_t)n) continue;
        bars[at].any = true;
        bars[at].operations += t->samples[i].operations;
        bars[at].errors += t->samples[i].errors;
        if (bars[at].operations > most) most = bars[at].operations;
    }
    return most;
}
