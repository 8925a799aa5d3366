/* `drill`: the options, and the lines that its lanes send. README.md in this folder describes the parts. */
#ifndef LAUNCHER_DRILL_H
#define LAUNCHER_DRILL_H

#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/testing/harness/report_options.h"
#include "launcher/testing/services/service_launch.h"

/* The parsed command line. Its texts are borrowed. */
struct drill_options {
    const struct globals *globals;
    struct cluster_handle_options ensemble;
    struct service_options service; /* without a name */
    long instances, jobs;
    long within_ms;
    const char *setup;      /* a shell command, or NULL */
    const char *load;       /* a shell command, or NULL */
    json_t *ignored;        /* the patterns of --ignore, or NULL */
    json_t *only, *skipped; /* the names of --only and of --skip (drill_plan.h), or NULL */
    bool has_short_tick;    /* the user has not chosen the tick */

    bool keep;
    struct report_options reports;
    struct again again;
};

/* --- the lines of a lane; docs/reference/json.md describes those that --json prints --- */

/* The routine before the first fault. */
struct drill_routine_line {
    const char *routine;
    int64_t sessions, ephemerals, watches;
    json_t *notes;
    const char *idle; /* why no work was seen, or NULL */
    bool relearned;   /* a run without a fault has shown that the start was unfinished */
};

#define DRILL_SURVIVED "survived"
#define DRILL_FAILED   "failed"
#define DRILL_OMITTED  "omitted"

/* The result of a trial. */
struct drill_result_line {
    const char *fault, *trial, *result, *summary;
    int64_t instance, took_us, back_us;
    json_t *dropped;         /* struct drill_difference */
    int64_t untried_watches; /* only if there are any */

    /* Only after a failure. */
    const char *headline, *evidence, *remedy, *before, *after, *again, *kept;
    const char *finding; /* a hash, which is equal for failures that one explanation covers */
    json_t *differences; /* struct drill_difference */
};

struct drill_difference {
    const char *rule, *path, *text;
    int64_t expected, found;
};

/* The lines that are not printed. */
struct drill_private_line {
    const char *waiting; /* the step that the lane has begun */
    json_t *plan;        /* the trials for its routine */
    bool replaces_plan;  /* that routine is more complete than the first one */
    bool is_idle;        /* the lane waits for a struct lane_order */
    const char *keeps;   /* a folder that --keep keeps */

    const char *keeps_base64; /* the same path, without the escapes for bytes that are not UTF-8 */

    json_t *untried;         /* the name of a fault -> why it is not tried, if no line of a result has that reason */
    const char *withdrawn;   /* a trial whose request has not come again; its result follows */
    bool has_survived_reset; /* `reply-lost` has lost no reply, and the service has survived the reset instead */
    const char *note;        /* with `topic`, an enum drill_topic of drill_notes.h */
    int64_t topic;
    bool has_load_succeeded;

    const char *problem; /* why the lane has stopped, with `exit`; "" if it has printed the reason */
    int64_t exit;
};

/* The last line. */
struct drill_end_line {
    int64_t faults, survived, failed, omitted;
    json_t *notes;
};

#endif
