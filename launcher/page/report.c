/* Creates a report. */
#include "launcher/page/report.h"

#include <stdlib.h>
#include <string.h>

#include "base/text/typed.h"
#include "launcher/logs/log_time.h"
#include "launcher/page/pages.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/secrets.h"
#include "launcher/testing/output/source_line.h"
#include "os/clock.h"

/* Appends JSON so that no text in it can end its element: '<' occurs only in strings, and is escaped there. */
static void put_data(struct bytes *b, json_t *data)
{
    json_t *masked = secrets_masked_json(data);
    char *text = json_dumps(masked, JSON_COMPACT);
    json_decref(masked);

    for (const char *rest = text; *rest;) {
        size_t len = strcspn(rest, "<");
        bytes_put(b, rest, len);
        rest += len;
        if (*rest) bytes_printf(b, "\\u003c");
        if (*rest) rest++;
    }
    free(text);
}

/* Returns a time as Unix time, or unchanged without a run. */
static int64_t page_time_us(const struct events_run *run, int64_t at_us)
{
    return run ? events_wall_us(run, at_us) : at_us;
}

/* run: NULL for times by the clock of events. */
static json_t *sample_object(const struct events_run *run, const struct events_sample *s)
{
    json_t *o = OBJECT(TRACE_SAMPLE, (t, page_time_us(run, s->at_us)), (span_us, s->span_us), (client, s->client),
                       (operations, s->operations), (waiting_us, s->waiting_us));
    if (s->max_us >= 0) {
        FIELD_SET(o, TRACE_SAMPLE, median_us, s->median_us);
        FIELD_SET(o, TRACE_SAMPLE, p99_us, s->p99_us);
        FIELD_SET(o, TRACE_SAMPLE, max_us, s->max_us);
    }
    if (s->outage_since_us) {
        FIELD_SET(o, TRACE_SAMPLE, outage_since, page_time_us(run, s->outage_since_us));
        FIELD_SET(o, TRACE_SAMPLE, outage_until, page_time_us(run, s->outage_until_us));
    }
    if (json_object_size(s->errors)) FIELD_SET(o, TRACE_SAMPLE, errors, json_incref(s->errors));
    return o;
}

json_t *report_samples(const struct events_log *log, int64_t since_us, int64_t until_us, bool converted)
{
    json_t *all = json_array();
    for (size_t i = 0; i < log->n_samples; i++) {
        const struct events_sample *s = &log->samples[i];
        const struct events_run *run = &log->runs[s->run];
        int64_t at_us = events_wall_us(run, s->at_us);
        if (at_us >= since_us && at_us <= until_us)
            json_array_append_new(all, sample_object(converted ? run : NULL, s));
    }
    return all;
}

static json_t *optional_text(const char *text)
{
    return text && *text ? word_json(text) : NULL;
}

/* The field `source` of a verdict. */
struct page_source {
    const char *file;
    int64_t line;
    json_t *code;
};

/* Returns the line of the user's own code in the output of a command, a new reference; NULL if there is none. */
static json_t *source_json(struct slice output)
{
    struct source_line line;
    if (!source_line_find(&line, output)) return NULL;
    char *name = source_line_name(&line), *code = source_line_read(&line);
    json_t *all = OBJECT(page_source, (file, name), (line, line.number), (code, optional_text(code)));
    free(name);
    free(code);
    return all;
}

json_t *report_verdict_json(const struct report_verdict *v)
{
    json_t *all = OBJECT(page_verdict, (good, v->is_good), (headline, v->headline), (text, optional_text(v->text)),
                         (remedy, optional_text(v->remedy)), (error, optional_text(v->error)),
                         (details, optional_text(v->details)), (source, source_json(v->output)),
                         (again, optional_text(v->again)), (requests, v->requests));
    if (v->incident) FIELD_SET(all, page_verdict, incident, v->incident);
    return all;
}

int64_t report_zone_seconds(int64_t at_us)
{
    int64_t seconds = at_us / US_PER_S;
    return seconds - log_time_local(seconds);
}

/* The data that the scripts of a report read. */
struct page_data {
    const char *name;
    json_t *verdict, *incidents, *samples, *test, *explored, *recovery;
    int64_t zone; /* the seconds by which the local times in the texts of a test are ahead of UTC */
};

void report_page_put(struct bytes *b, const struct report *r)
{
    json_t *data = OBJECT(page_data, (name, r->name), (verdict, NULL_UNLESS(r->verdict, json_incref(r->verdict))),
                          (incidents, json_incref(r->incidents)), (samples, json_incref(r->samples)),
                          (test, NULL_UNLESS(r->test, json_incref(r->test))),
                          (explored, NULL_UNLESS(r->explored, json_incref(r->explored))));
    if (r->recovery) FIELD_SET(data, page_data, recovery, json_incref(r->recovery));
    if (r->test) FIELD_SET(data, page_data, zone, report_zone_seconds(clock_read_us(CLOCK_REALTIME)));
    bytes_put(b, report_parts[0].data, report_parts[0].len);
    put_data(b, data);
    bytes_put(b, report_parts[1].data, report_parts[1].len);
    json_decref(data);
}
