/* Passes the trials to the lanes, takes their lines, and shows their progress. */
#include "launcher/tools/drill/lanes.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/text/base64.h"
#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/terminal/progress.h"
#include "launcher/testing/harness/worker.h"
#include "launcher/tools/drill/testbed_driver.h"
#include "os/clock.h"

enum { PROGRESS_AFTER_US = 1 * US_PER_S };

struct lanes {
    struct drill_options *options;
    struct drill_output *output;
    struct worker_pool pool;
    char *steps[WORKERS_MOST]; /* for which each lane waits, or NULL */
    size_t next;               /* the index of the first trial that no lane has received */
    bool has_plan;             /* a lane has sent it */
    json_t *kept;              /* the lines about the folders that --keep has kept */
};

static void assign(struct lanes *lanes, const struct worker *lane)
{
    struct drill_output *output = lanes->output;
    progress_hide();
    drill_output_extend(output);
    while (lanes->next < output->n && drill_output_omit(output, lanes->next)) lanes->next++;
    if (lanes->next == output->n) {
        worker_dismiss(lane);
        return;
    }

    struct lane_order order = {0};
    const json_t *planned = json_array_get(output->plan, lanes->next++);
    const json_t *next = json_array_get(output->plan, lanes->next);
    snprintf(order.trial, sizeof order.trial, "%s", FIELD(planned, planned_trial, trial));
    order.is_last = lanes->options->jobs > 1 || !next || *FIELD(next, planned_trial, omitted) ||
                    drill_trial_named(FIELD(next, planned_trial, trial)).fault->strikes == STRIKES_PROCESS;
    worker_send(lane, &order, sizeof order);
}

static void take_line(void *arg, size_t lane, json_t *line)
{
    struct lanes *lanes = arg;
    if (FIELD_HAS(line, drill_private_line, plan)) {
        if (!lanes->has_plan || FIELD(line, drill_private_line, replaces_plan)) {
            drill_output_plan(lanes->output, FIELD(line, drill_private_line, plan), lanes->next);
            json_decref(lanes->output->untried);
            lanes->output->untried = json_incref(FIELD(line, drill_private_line, untried));
        }
        lanes->has_plan = true;
    } else if (FIELD(line, drill_private_line, is_idle)) {
        assign(lanes, &lanes->pool.all[lane]);
    } else if (FIELD_HAS(line, drill_private_line, waiting)) {
        free(lanes->steps[lane]);
        lanes->steps[lane] = xstrdup(FIELD(line, drill_private_line, waiting));
    } else if (FIELD_HAS(line, drill_private_line, keeps)) {
        json_array_append(lanes->kept, line);
    } else if (FIELD_HAS(line, drill_private_line, problem)) {
        drill_output_stop(lanes->output, (int)FIELD(line, drill_private_line, exit),
                          FIELD(line, drill_private_line, problem));
    } else if (FIELD_HAS(line, drill_private_line, withdrawn)) {
        drill_output_withdraw(lanes->output, FIELD(line, drill_private_line, withdrawn));
    } else if (FIELD(line, drill_private_line, has_survived_reset)) {
        lanes->output->has_survived_reset = true;
    } else if (!drill_notes_take(&lanes->output->notes, line)) {
        progress_hide();
        drill_output_take(lanes->output, line);
    }
}

static void take_exit(void *arg, size_t lane, int status)
{
    struct lanes *lanes = arg;
    free(lanes->steps[lane]);
    lanes->steps[lane] = NULL;
    if (status != 0)
        drill_output_stop(lanes->output, EXIT_NO_ENSEMBLE, "a process of `drill` has exited before its result");
}

static void show_progress(const struct lanes *lanes)
{
    const char *step = NULL;
    size_t n_others = 0;
    for (size_t i = 0; i < lanes->pool.n; i++) {
        n_others += step && lanes->steps[i];
        if (!step) step = lanes->steps[i];
    }

    int64_t took_us = clock_us() - lanes->options->globals->started_us;
    if (!step || took_us < PROGRESS_AFTER_US) return;

    double took_s = (double)took_us / (double)US_PER_S;
    if (n_others)
        progress_show("%.0f s  %s (and %zu more)", took_s, step, n_others);
    else
        progress_show("%.0f s  %s", took_s, step);
}

static void run_lane(void *options)
{
    lane_run(options, &live_driver);
}

static void add_lanes(struct lanes *lanes, size_t n_trials)
{
    const struct worker_spec lane = {.run = run_lane, .arg = lanes->options, .reports_errors = true};
    while (!lanes->output->problem && lanes->pool.n < n_trials && lanes->pool.n < (size_t)lanes->options->jobs) {
        char *why = NULL;
        if (!worker_pool_add(&lanes->pool, &lane, &why)) drill_output_stop(lanes->output, EXIT_NO_ENSEMBLE, why);
        free(why);
    }
}

/* A reported folder can be missing. Its supervisor deletes it if the lane is aborted just after the report, and a lane
 * deletes it when it repeats the trial. */
static void name_folder_if_it_exists(struct drill_output *output, const json_t *line)
{
    const char *encoded = FIELD(line, drill_private_line, keeps_base64);
    struct bytes path = {0};
    if (base64_get(&path, encoded, strlen(encoded)) && access(bytes_text(&path), F_OK) == 0)
        drill_output_name_folder(output, FIELD(line, drill_private_line, keeps));
    bytes_free(&path);
}

void lanes_run(struct drill_options *options, struct drill_output *output)
{
    struct lanes lanes = {options, output, {take_line, take_exit, .arg = &lanes}, .kept = json_array()};
    const volatile sig_atomic_t *interrupts = interrupts_catch();

    /* Only the first routine shows the number of trials. */
    json_t *usual = drill_plan_new(options, NULL, NULL);
    drill_output_plan(output, usual, 0);
    json_decref(usual);
    add_lanes(&lanes, drill_plan_estimate(options));
    do {
        if (lanes.has_plan) add_lanes(&lanes, output->n);
        if (*interrupts)
            drill_output_stop(output, EXIT_INTERRUPTED, "interrupted; the remaining faults were not tried");
        if (output->problem) worker_pool_abort(&lanes.pool);
        show_progress(&lanes);
    } while (worker_pool_serve(&lanes.pool));

    worker_pool_end(&lanes.pool);
    progress_hide();
    interrupts_release();
    for (size_t i = 0; i < json_array_size(lanes.kept); i++)
        name_folder_if_it_exists(output, json_array_get(lanes.kept, i));
    json_decref(lanes.kept);
}
