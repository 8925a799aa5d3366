/* Decides which faults fail a test, and explains each one. */
#include "launcher/history/incidents/missed_faults.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/history/events/sentence.h"
#include "launcher/history/incidents/waiting_faults.h"
#include "launcher/protocol/fields.h"

static void add(struct missed_faults *m, struct missed_fault fault)
{
    m->all = xrealloc(m->all, (m->n + 1) * sizeof *m->all);
    m->all[m->n++] = fault;
}

/* Returns the cause and the remedy for a fault that has not struck, which the caller frees. */
static char *missed_reason(const struct waiting_fault *f, bool is_covered)
{
    static const char *const remedies[] = {
        [WAITS_FOR_RECOVERY] =
            "Change the test so that an election or a synchronisation reaches this step (docs/reference/recovery.md)",
        [WAITS_FOR_WRITE] = "Send a write from a client after the fault is set up",
        [WAITS_FOR_REQUEST] = "Set up the fault earlier, or check that its options match the intended request or event",
        [WAITS_FOR_DISK] = "Send a write from a client after the fault is set up"};
    struct bytes b = {0};
    bytes_printf(&b, "the fault %s, because ", is_covered ? "was not triggered each time" : "was never triggered");

    if (f->waits_for == WAITS_FOR_REQUEST) {
        bytes_printf(&b, "no matching request or event occurred%s",
                     f->state == FAULT_CANCELLED ? " before it was cancelled" : "");
    } else if (f->waits_for == WAITS_FOR_DISK) {
        bytes_printf(&b, "no server wrote to the faulty disk");
    } else {
        bytes_printf(&b, "%s before ", f->state == FAULT_CANCELLED ? "it was cancelled" : "the test ended");
        if (f->server != NO_SERVER) bytes_printf(&b, "zoo%" PRId64, f->server);
        bytes_printf(&b, "%s reached the step `%s`", f->server != NO_SERVER ? "" : "a server",
                     FIELD(f->request, TRACE_FAULT, at));
    }

    if (!is_covered) bytes_printf(&b, ". %s", remedies[f->waits_for]);
    return bytes_text(&b);
}

static void add_waiting(struct missed_faults *m, const struct waiting_faults *faults, int64_t until_us)
{
    for (size_t i = 0; i < faults->n; i++) {
        const struct waiting_fault *f = &faults->all[i];
        if (f->state == FAULT_STRUCK || f->request->at_us > until_us) continue;
        bool is_covered = waiting_fault_is_covered(faults, f);

        /* A broken disk is a state, which a test may want without a write. So its command gets at most one warning. */
        bool is_disk = f->waits_for == WAITS_FOR_DISK;
        bool is_further_target = i > 0 && f[-1].request == f->request;
        if (is_disk && (is_covered || is_further_target)) continue;

        const char *name = FIELD_OR(f->request, any_event, command, FIELD(f->request, TRACE_FAULT, text));
        add(m, (struct missed_fault){name, missed_reason(f, is_covered), .fails = !is_covered && !is_disk});
    }
}

/* Adds a fault that the supervisor has reported with the event `missed`. */
static void add_reported(struct missed_faults *m, const struct event_line *event)
{
    bool has_failed = FIELD(event, TRACE_MISSED, failed);
    struct bytes reason = {0};
    bytes_printf(&reason, "the fault ");
    put_missed(&reason, event->line);
    if (!has_failed && !FIELD(event, TRACE_MISSED, undetected))
        bytes_printf(&reason, ". Wait until a client has connected");

    const char *name = FIELD_OR(event, any_event, command, FIELD(event, any_event, verb));
    add(m, (struct missed_fault){name, bytes_text(&reason), .fails = has_failed});
}

static bool is_of_test(const struct event_line *event, const char *test)
{
    return strcmp(FIELD(event, any_event, test), test) == 0;
}

/* Adds the faults that a test has requested in a period. They may have struck after it. test can be "". */
static void add_period(struct missed_faults *m, const struct events_log *log, const char *test, int64_t since_us,
                       int64_t until_us)
{
    struct waiting_faults waiting;
    waiting_faults_find(&waiting, log, since_us);
    if (!m->first_strike_us) m->first_strike_us = waiting.first_strike_us;

    /* The strike of another test's fault excuses nothing. */
    size_t kept = 0;
    for (size_t i = 0; i < waiting.n; i++)
        if (is_of_test(waiting.all[i].request, test)) waiting.all[kept++] = waiting.all[i];
    waiting.n = kept;
    add_waiting(m, &waiting, until_us);
    waiting_faults_free(&waiting);

    for (size_t i = 0; i < log->n_events; i++) {
        const struct event_line *event = &log->events[i];
        bool is_in_period = event->at_us > since_us && event->at_us <= until_us;
        if (event->kind == TRACE_MISSED && is_in_period && is_of_test(event, test)) add_reported(m, event);
    }
}

bool fault_periods_contain(const json_t *periods, int64_t at_us)
{
    for (size_t i = 0; i < json_array_size(periods); i++) {
        const json_t *period = json_array_get(periods, i);
        if (*FIELD(period, fault_period, test)) continue;
        if (at_us > FIELD(period, fault_period, since_us) && at_us <= FIELD(period, fault_period, until_us))
            return true;
    }
    return false;
}

bool fault_periods_own(const json_t *periods, int64_t at_us)
{
    for (size_t i = 0; i < json_array_size(periods); i++)
        if (numbers_contain(FIELD(json_array_get(periods, i), fault_period, requests_us), at_us)) return true;
    return false;
}

struct missed_faults missed_faults_find(const struct events_log *log, int64_t since_us, const json_t *deferred)
{
    struct missed_faults m = {0};
    for (size_t i = 0; i < json_array_size(deferred); i++) {
        const json_t *period = json_array_get(deferred, i);
        add_period(&m, log, FIELD(period, fault_period, test), FIELD(period, fault_period, since_us),
                   FIELD(period, fault_period, until_us));
    }
    add_period(&m, log, "", since_us, INT64_MAX);
    return m;
}

void missed_faults_free(struct missed_faults *m)
{
    for (size_t i = 0; i < m->n; i++) free(m->all[i].reason);
    free(m->all);
}
