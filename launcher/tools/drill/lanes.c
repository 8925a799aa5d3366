/* Starts the lanes, reads their lines, shows their progress, and waits for the end of their ensembles. */
#include "launcher/tools/drill/lanes.h"

#include <errno.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "client/shell/terminal.h"
#include "launcher/system/platform.h"
#include "launcher/system/spawn.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/drill/lane.h"
#include "os/clock.h"
#include "os/process/child.h"

enum {
    POLL_MS = 200,
    EXIT_POLL_MS = 10,
    CHUNK_BYTES = 16 << 10,
    PROGRESS_AFTER_US = 1 * US_PER_S,
    SUPERVISOR_ENDS_WITHIN_US = 15 * US_PER_S /* it gives its keepers 8 s */
};

struct lane_process {
    pid_t pid;
    pid_t supervisor, setup_group; /* as it has reported them, or 0 */
    int fd;                        /* its standard output and error; -1 after it has exited */
    struct bytes unread;
    char *step;
};

struct lanes {
    struct drill_options *options;
    struct drill_output *output;
    int queue;
    struct lane_process all[DRILL_FAULTS];
    size_t n;
    json_t *kept;    /* the folders that --keep has kept */
    json_t *printed; /* the messages of the lanes, as keys; each lane has the same ones */
};

/* --- lines --- */

static void take_line(struct lanes *lanes, struct lane_process *lane, struct slice text)
{
    json_t *line = json_loadb((const char *)text.p, (size_t)text.len, 0, NULL);
    if (!json_is_object(line)) {
        char *message = xasprintf("%.*s", SLICE_ARG(text));
        progress_hide();
        if (!json_object_get(lanes->printed, message)) terminal_line(stderr, "%s", message);
        json_object_set_new_nocheck(lanes->printed, message, json_true());
        free(message);
    } else if (FIELD_HAS(line, drill_private_line, waiting)) {
        free(lane->step);
        lane->step = xstrdup(FIELD(line, drill_private_line, waiting));
    } else if (FIELD_HAS(line, drill_private_line, supervisor)) {
        lane->supervisor = (pid_t)FIELD(line, drill_private_line, supervisor);
    } else if (FIELD_HAS(line, drill_private_line, setup_group)) {
        lane->setup_group = (pid_t)FIELD(line, drill_private_line, setup_group);
    } else if (FIELD_HAS(line, drill_private_line, keeps)) {
        json_array_append_new(lanes->kept, json_string_nocheck(FIELD(line, drill_private_line, keeps)));
    } else if (FIELD_HAS(line, drill_private_line, problem)) {
        drill_output_stop(lanes->output, (int)FIELD(line, drill_private_line, exit),
                          FIELD(line, drill_private_line, problem));
    } else {
        progress_hide();
        drill_output_take(lanes->output, line);
    }
    json_decref(line);
}

static void end_lane(struct lanes *lanes, struct lane_process *lane)
{
    close(lane->fd);
    lane->fd = -1;
    if (lane->setup_group > 1) kill(-lane->setup_group, SIGKILL);
    if (child_wait(lane->pid) != 0)
        drill_output_stop(lanes->output, EXIT_NO_ENSEMBLE, "a process of `drill` has exited before its result");
}

static void read_lane(struct lanes *lanes, struct lane_process *lane)
{
    ssize_t n = read(lane->fd, bytes_room(&lane->unread, CHUNK_BYTES), CHUNK_BYTES);
    if (n == 0 || (n < 0 && errno != EINTR)) end_lane(lanes, lane);
    if (n <= 0) return;

    bytes_grew(&lane->unread, (size_t)n);
    for (;;) {
        const struct slice rest = bytes_slice(&lane->unread);
        const uint8_t *end = rest.p ? memchr(rest.p, '\n', (size_t)rest.len) : NULL;
        if (!end) return;
        take_line(lanes, lane, slice_of(rest.p, (size_t)(end - rest.p)));
        bytes_consume(&lane->unread, (size_t)(end - rest.p) + 1);
    }
}

/* --- processes --- */

static void become_lane(const void *arg)
{
    const struct lanes *lanes = arg;
    for (size_t i = 0; i < lanes->n; i++) close(lanes->all[i].fd);
    lane_run(lanes->options, lanes->queue);
}

/* A lane has its own process group, so that only this process receives Ctrl-C. */
static bool start_lane(struct lanes *lanes, char **why)
{
    int ends[2];
    if (!spawn_pipe(ends, why)) return false;

    struct lane_process *lane = &lanes->all[lanes->n++];
    lane->fd = ends[0];
    lane->pid = spawn(&(struct spawn){.in = SPAWN_DEV_NULL,
                                      .out = ends[1],
                                      .err = ends[1],
                                      .own_group = true,
                                      .dies_with_parent = true,
                                      .needs_watcher = true,
                                      .prepare = become_lane,
                                      .arg = lanes},
                      why);
    close(ends[1]);
    if (lane->pid < 0) close(lanes->all[--lanes->n].fd);
    return lane->pid > 0;
}

/* The queue is a pipe with a byte for each fault, so each lane takes the next one when it is free. */
static void start_lanes(struct lanes *lanes)
{
    uint8_t faults[DRILL_FAULTS];
    size_t n = 0;
    for (size_t i = 0; i < DRILL_FAULTS; i++)
        if (lanes->options->chosen & 1U << i) faults[n++] = (uint8_t)i;

    int ends[2];
    char *why = NULL;
    if (spawn_pipe(ends, &why)) {
        if (write(ends[1], faults, n) != (ssize_t)n) why = xstrdup("cannot write to a pipe");
        close(ends[1]);
        lanes->queue = ends[0];
        while (!why && lanes->n < n && lanes->n < (size_t)lanes->options->jobs) start_lane(lanes, &why);
        close(ends[0]);
    }
    if (why) drill_output_stop(lanes->output, EXIT_NO_ENSEMBLE, why);
    free(why);
}

static void show_progress(const struct lanes *lanes)
{
    const char *step = NULL;
    size_t n_others = 0;
    for (const struct lane_process *lane = lanes->all; lane < lanes->all + lanes->n; lane++) {
        if (lane->fd < 0 || !lane->step) continue;
        n_others += step != NULL;
        if (!step) step = lane->step;
    }

    int64_t took_us = clock_us() - lanes->options->globals->started_us;
    if (!step || took_us < PROGRESS_AFTER_US) return;

    double took_s = (double)took_us / (double)US_PER_S;
    if (n_others)
        progress_show("%.0f s  %s (and %zu more)", took_s, step, n_others);
    else
        progress_show("%.0f s  %s", took_s, step);
}

/* Waits for a moment. Returns false if all lanes have exited. */
static bool serve(struct lanes *lanes)
{
    struct pollfd fds[DRILL_FAULTS];
    bool is_one_running = false;
    for (size_t i = 0; i < lanes->n; i++) {
        fds[i] = (struct pollfd){lanes->all[i].fd, POLLIN, 0};
        is_one_running |= lanes->all[i].fd >= 0;
    }
    if (!is_one_running) return false;

    poll(fds, (nfds_t)lanes->n, POLL_MS);
    for (size_t i = 0; i < lanes->n; i++)
        if (fds[i].revents) read_lane(lanes, &lanes->all[i]);
    show_progress(lanes);
    return true;
}

/* The supervisor of a lane that has been killed still has to end the instances, and to delete its folder. */
static void await_supervisors(const struct lanes *lanes)
{
    int64_t until_us = clock_us() + SUPERVISOR_ENDS_WITHIN_US;
    for (const struct lane_process *lane = lanes->all; lane < lanes->all + lanes->n; lane++)
        while (lane->supervisor && platform_process_exists(lane->supervisor, NULL) && clock_us() < until_us)
            poll(NULL, 0, EXIT_POLL_MS);
}

/* A closed terminal ends the drill as Ctrl-C does, so that the processes of --setup end with it. */
static volatile sig_atomic_t has_hung_up;

static void take_hangup(int number)
{
    (void)number;
    has_hung_up = 1;
}

void lanes_run(struct drill_options *options, struct drill_output *output)
{
    struct lanes lanes = {.options = options, .output = output, .kept = json_array(), .printed = json_object()};
    interrupt_note();
    start_lanes(&lanes);
    void (*at_hangup)(int) = signal(SIGHUP, SIG_IGN);
    if (at_hangup != SIG_IGN) signal(SIGHUP, take_hangup);

    bool is_stopping = false;
    do {
        if (interrupted() || has_hung_up)
            drill_output_stop(output, EXIT_INTERRUPTED, "interrupted; the remaining faults were not tried");
        for (size_t i = 0; i < lanes.n && output->problem && !is_stopping; i++)
            if (lanes.all[i].fd >= 0) kill(lanes.all[i].pid, SIGKILL);
        is_stopping = output->problem != NULL;
    } while (serve(&lanes));

    await_supervisors(&lanes);
    progress_hide();
    interrupt_release();
    signal(SIGHUP, at_hangup);
    for (size_t i = 0; i < json_array_size(lanes.kept); i++)
        drill_output_name_folder(output, json_string_value(json_array_get(lanes.kept, i)));

    for (size_t i = 0; i < lanes.n; i++) {
        bytes_free(&lanes.all[i].unread);
        free(lanes.all[i].step);
    }
    json_decref(lanes.kept);
    json_decref(lanes.printed);
}
