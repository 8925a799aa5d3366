/* Requests the kept evidence, and merges it with the event log and the counts. */
#include "launcher/testing/clients/kept_evidence.h"

#include <stdlib.h>
#include <string.h>

#include "base/map.h"
#include "base/xalloc.h"
#include "launcher/protocol/services.h"

bool event_is_of_reset(const struct event_line *event)
{
    return event->kind != TRACE_SERVICE && strcmp(FIELD(event, any_event, verb), "reset") == 0;
}

/* --- events --- */

static uint64_t key_of(const struct event_line *event)
{
    return hash_u64(hash_u64((uint64_t)FIELD(event, any_event, session)) + (uint64_t)event->at_us) + event->kind;
}

/* Until the merge, `run` is the position in the answer, so that events with the same time keep their order. */
static int by_time(const void *a, const void *b)
{
    const struct event_line *x = a, *y = b;
    if (x->at_us != y->at_us) return x->at_us < y->at_us ? -1 : 1;
    return (x->run > y->run) - (x->run < y->run);
}

/* Merges from the end. The log takes the lines. */
static void merge_events(struct events_log *log, const struct event_line *added, size_t n_added)
{
    size_t n_old = log->n_events, run = log->n_runs - 1;
    log->n_events += n_added;
    log->events = xrealloc(log->events, (log->n_events + 1) * sizeof *log->events);
    while (n_added > 0) {
        struct event_line *to = &log->events[n_old + n_added - 1];
        const struct event_line *old = n_old > 0 ? &log->events[n_old - 1] : NULL;
        if (old && old->run == run && old->at_us > added[n_added - 1].at_us) {
            *to = log->events[--n_old];
        } else {
            *to = added[--n_added];
            to->run = run;
        }
    }
}

static void restore_events(struct events_log *log, const json_t *services)
{
    json_t *kept = json_array();
    for (size_t i = 0; i < json_array_size(services); i++)
        json_array_extend(kept, FIELD(json_array_get(services, i), kept_evidence, events));

    struct map present = {0};
    for (const struct event_line *event = log->events; event < log->events + log->n_events; event++)
        if (trace_is_traffic(event->kind)) map_put(&present, key_of(event), &present);

    /* An event that is newer than the log would precede the events about its cause. */
    int64_t last_us = log->n_events > 0 ? log->events[log->n_events - 1].at_us : 0;
    struct event_line *added = xcalloc(json_array_size(kept) + 1, sizeof *added);
    size_t n = 0;
    for (size_t i = 0; i < json_array_size(kept); i++) {
        struct event_line event = event_line_of(json_array_get(kept, i));
        if (event.at_us > last_us || map_get(&present, key_of(&event))) continue;

        event.run = i;
        json_incref(event.line);
        added[n++] = event;
    }
    qsort(added, n, sizeof *added, by_time);
    merge_events(log, added, n);

    free(added);
    map_free(&present);
    json_decref(kept);
}

/* --- counts --- */

static void restore_counts(struct request_counts *counts, const json_t *services)
{
    for (size_t i = 0; i < json_array_size(services); i++) {
        const json_t *kept = FIELD(json_array_get(services, i), kept_evidence, counts);
        for (size_t k = 0; k < json_array_size(kept); k++) {
            const json_t *one = json_array_get(kept, k);
            struct usage_list *list = request_counts_list(counts, (enum usage_kind)FIELD(one, kept_count, kind));
            const struct usage_item item = {NO_SERVER, FIELD(one, kept_count, session), FIELD(one, kept_count, number),
                                            .text = slice_str(FIELD(one, kept_count, text))};
            if (list) usage_list_add(list, item);
        }
    }
    request_counts_merge(counts);
}

/* The event log can also have deleted the events of the reset. */
static bool may_have_reset(const struct events_log *log)
{
    for (size_t n = log->n_events; n > 0 && log->events[n - 1].run + 1 == log->n_runs; n--)
        if (event_is_of_reset(&log->events[n - 1])) return true;
    return log->pruned;
}

bool kept_evidence_restore(struct events_log *log, struct request_counts *counts, struct cluster_handle *ensemble,
                           char **why)
{
    bool needs_events = log->traffic_pruned_us != 0, needs_counts = counts && may_have_reset(log);
    if (!needs_events && !needs_counts) return true;

    json_t *request = OBJECT(kept_sessions_request, (cmd, "kept-sessions"), (events, needs_events));
    json_t *end = cluster_handle_request(ensemble, request, NULL);
    const json_t *services = FIELD(end, kept_sessions_answer, kept);
    bool is_answered = services != NULL;
    if (!is_answered) *why = xstrdup(FIELD_OR(end, result_line, error, "the cluster has stopped"));

    if (needs_events) restore_events(log, services);
    if (needs_counts) restore_counts(counts, services);
    json_decref(end);
    return is_answered;
}
