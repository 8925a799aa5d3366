/* Reads the event log after `heal --armed`, and reports the faults that were missed and the writes that were lost. */
#include "launcher/cli/fault_verdict.h"

#include <stdlib.h>

#include "launcher/cli/recorded.h"
#include "launcher/history/incidents/missed_faults.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/terminal/talk.h"

/* Prints the warnings, and appends the errors. */
static void judge(struct bytes *errors, const struct events_log *log, const json_t *end, bool allows_missed)
{
    char *gap = events_gap(log);
    if (gap) talk_warning(NULL, "cannot check whether all faults were triggered: %s", gap);
    free(gap);

    /* Earlier runs belong to no test of this supervisor, and may have had another clock. */
    struct events_log present = *log;
    while (present.n_events > 0 && events_run_of(log, present.events) != &log->runs[log->n_runs - 1]) {
        present.events++;
        present.n_events--;
    }

    struct missed_faults faults =
        missed_faults_find(&present, FIELD(end, result_line, judged_us), FIELD(end, result_line, deferred));
    for (size_t i = 0; i < faults.n; i++) {
        const struct missed_fault *f = &faults.all[i];
        if (f->fails && !allows_missed)
            bytes_printf(errors, "%s%s: %s", errors->len ? "; " : "", f->name, f->reason);
        else
            talk_warning(NULL, "%s: %s", f->name, f->reason);
    }
    missed_faults_free(&faults);

    /* A loss is no failure, because the test may intend it. */
    for (const struct event_line *event = present.events; event < present.events + present.n_events; event++) {
        bool is_of_test = event->at_us > FIELD(end, result_line, judged_us) ||
                          fault_periods_contain(FIELD(end, result_line, deferred), event->at_us);
        if (event->kind == TRACE_WRITES_LOST && is_of_test)
            talk_warning(NULL, "%s", FIELD(event, TRACE_WRITES_LOST, text));
    }
}

void fault_verdict_add(json_t *end, const struct globals *g, bool allows_missed)
{
    struct bytes errors = {0};
    struct cluster_handle ensemble;
    struct events_log log;
    if (FIELD(end, result_line, undisturbed)) {
        /* Most tests inject no fault, and need no event log. */
    } else if (recorded_open(g, &ensemble, &log, 0) != EXIT_DONE) {
        bytes_printf(&errors, "cannot check whether all faults were triggered");
    } else {
        judge(&errors, &log, end, allows_missed);
        events_log_free(&log);
        cluster_handle_close(&ensemble);
    }

    json_object_del(end, FIELD_KEY(result_line, undisturbed));
    json_object_del(end, FIELD_KEY(result_line, judged_us));
    json_object_del(end, FIELD_KEY(result_line, deferred));
    if (errors.len > 0)
        FIELDS_SET(end, result_line, (exit, EXIT_FAILED), (error, bytes_text(&errors)));
    else if (!*FIELD(end, result_line, note))
        FIELD_SET(end, result_line, note, "no fault of the test is armed");
    bytes_free(&errors);
}
