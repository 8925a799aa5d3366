/* Collects the results of clients in an interval. */
#include "launcher/tools/traffic/sample.h"

#include "client/zk.h"
#include "control/trace_event.h"
#include "launcher/protocol/fields.h"

static void add_errors(struct sample *s, int32_t err, int64_t n)
{
    size_t i = 0;
    while (i < s->n_errors && s->errors[i].err != err) i++;
    if (i == SAMPLE_ERRORS_MOST) i--;
    if (i == s->n_errors) {
        s->errors[i].err = err;
        s->errors[i].n = 0;
        s->n_errors++;
    }
    s->errors[i].n += n;
}

void sample_add_error(struct sample *s, int32_t err)
{
    add_errors(s, err, 1);
}

void sample_add_outage(struct sample *s, struct client_outage o)
{
    if (o.until_us - o.since_us > s->outage.until_us - s->outage.since_us) s->outage = o;
}

void sample_merge(struct sample *s, const struct sample *more)
{
    if (!s->since_us) s->since_us = more->since_us;
    s->at_us = more->at_us;
    s->reads += more->reads;
    s->writes += more->writes;
    s->locks += more->locks;
    s->notifications += more->notifications;
    latencies_merge(&s->latencies, &more->latencies);
    for (size_t i = 0; i < more->n_errors; i++) add_errors(s, more->errors[i].err, more->errors[i].n);
    s->waiting_us = more->waiting_us;
    sample_add_outage(s, more->outage);
}

int64_t sample_operations(const struct sample *s)
{
    return s->reads + s->writes + s->locks;
}

int64_t sample_errors(const struct sample *s)
{
    int64_t n = 0;
    for (size_t i = 0; i < s->n_errors; i++) n += s->errors[i].n;
    return n;
}

/* Returns {"ConnectionLoss": 3, ...}; a new reference. */
static json_t *sample_errors_json(const struct sample *s)
{
    json_t *errors = json_object();
    for (size_t i = 0; i < s->n_errors; i++)
        json_object_set_new(errors, zk_error_text(s->errors[i].err), json_integer((json_int_t)s->errors[i].n));
    return errors;
}

json_t *sample_json(const struct sample *s, int64_t client)
{
    const struct latencies *l = &s->latencies;
    bool outage = s->outage.until_us > 0;
    json_t *line = OBJECT(TRACE_SAMPLE, (t, s->at_us), (sid, 0), (fact, trace_name(TRACE_SAMPLE)), (client, client),
                          (span_us, s->at_us - s->since_us), (operations, sample_operations(s)), (reads, s->reads),
                          (writes, s->writes), (locks, s->locks), (notifications, s->notifications));
    FIELD_SET(line, TRACE_SAMPLE, median_us, NULL_UNLESS(l->n, latencies_quantile(l, 500)));
    FIELD_SET(line, TRACE_SAMPLE, p99_us, NULL_UNLESS(l->n, latencies_quantile(l, 990)));
    FIELD_SET(line, TRACE_SAMPLE, max_us, NULL_UNLESS(l->n, l->max_us));
    FIELD_SET(line, TRACE_SAMPLE, waiting_us, s->waiting_us);
    FIELD_SET(line, TRACE_SAMPLE, errors, sample_errors_json(s));
    FIELD_SET(line, TRACE_SAMPLE, outage_since, NULL_UNLESS(outage, s->outage.since_us));
    FIELD_SET(line, TRACE_SAMPLE, outage_until, NULL_UNLESS(outage, s->outage.until_us));
    return line;
}
