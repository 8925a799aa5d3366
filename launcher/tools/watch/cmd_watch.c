/* Implements `pseudo-cluster watch`. */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/cli/command.h"
#include "launcher/cli/table.h"
#include "launcher/cluster/view.h"
#include "launcher/history/events/timeline.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/cluster_handle.h"
#include "launcher/system/text.h"
#include "launcher/terminal/talk.h"
#include "launcher/terminal/width.h"
#include "launcher/terminal/wrap.h"
#include "launcher/tools/watch/watch.h"
#include "launcher/tools/watch/watch_services.h"
#include "os/clock.h"

static struct {
    bool lines;
} given;

static const struct option_row option_rows[] = {
    OPT_FLAG("lines", &given.lines, "print one line per event, even on a terminal"),
    OPT_SHOWN("json", NULL, "print every kind of event; docs/reference/events.md lists them"),
    {0}};

struct line_watcher {
    bool leading[256];
    struct watch_services services;
    int64_t began_us;
};

static void receive_json(void *arg, const json_t *event)
{
    (void)arg;
    talk_json(event);
}

static void print_line(struct line_watcher *w, const json_t *heard)
{
    struct bytes line = {0};
    const struct event_line event = event_line_of(heard);
    int64_t sid = event.sid;
    if (event.kind == TRACE_CLUSTER) {
        const struct cluster_status cluster = cluster_status_of(heard);
        headline_put(&line, &cluster);
        talk_print(&line);
        return;
    }
    put_local_time(&line, event.at_us, 3);
    if (sid != NO_SERVER)
        bytes_printf(&line, "  zoo%-3" PRId64 "  ", sid);
    else
        bytes_printf(&line, "          ");
    struct bytes sentence = {0};
    if (trace_sentence(&sentence, &event, trace_follow_leader(&event, w->leading), DETAIL_ALL)) {
        wrap_in_column(&line, bytes_text(&sentence), line.len, width_of_output());
        talk_print(&line);
    }
    bytes_free(&sentence);
    bytes_free(&line);
}

/* Returns the last line of the response, or NULL if the supervisor has exited. */
static json_t *print_lines(struct cluster_handle *ensemble)
{
    enum { SERVICES_EVERY_MS = 50 };
    if (!cluster_handle_send(ensemble, OBJECT(watch_request, (cmd, "watch")))) return NULL;

    struct line_watcher w = {.services.cluster = &ensemble->cluster, .began_us = clock_us()};
    json_t *line = NULL;
    for (bool timed_out;; json_decref(line)) {
        line = cluster_handle_next(ensemble, w.services.has_sessions ? SERVICES_EVERY_MS : -1, &timed_out);
        if (!timed_out && (!line || FIELD_HAS(line, result_line, end))) break;
        if (line && watch_services_take(&w.services, line)) print_line(&w, line);

        json_t *derived = watch_services_derive(&w.services);
        for (size_t i = 0; i < json_array_size(derived); i++) {
            const json_t *event = json_array_get(derived, i);
            if (FIELD(event, any_event, t) >= w.began_us) print_line(&w, event);
        }
        json_decref(derived);
    }
    watch_services_free(&w.services);
    return line;
}

static int watch_as_lines(const struct globals *g, struct cluster_handle *ensemble)
{
    const struct event_listener listener = {.hear = receive_json};
    json_t *end =
        g->json ? cluster_handle_request(
                      ensemble, OBJECT(watch_request, (cmd, "watch"), (sessions, true), (samples, true)), &listener)
                : print_lines(ensemble);
    return end ? talk_end(end) : EXIT_DONE;
}

static int watch_whole_screen(struct cluster_handle *ensemble)
{
    enum { EVERY_MS = 200 };
    char *why = NULL;
    if (!cluster_handle_send(ensemble, OBJECT(watch_request, (cmd, "watch"), (samples, true), (every_ms, EVERY_MS))))
        return talk_end(NULL);
    int exit = watch_screen(ensemble, &why);
    if (why && exit) return talk_fail(exit, why);
    if (why) printf("%s\n", why);
    free(why);
    return exit;
}

static int run_watch(const struct command *self, struct globals *g, int argc, char **argv)
{
    int exit = EXIT_DONE;
    if (!command_parse(self, g, argc, argv, &exit)) return exit;
    struct cluster_handle ensemble;
    exit = cluster_handle_open(&ensemble, g);
    if (exit) return exit;
    given.lines = given.lines || g->json || !watch_screen_possible();
    exit = given.lines ? watch_as_lines(g, &ensemble) : watch_whole_screen(&ensemble);
    cluster_handle_close(&ensemble);
    return exit;
}

const struct command cmd_watch = {
    .name = "watch",
    .args = "[--lines | --json]",
    .summary = "Show events of all servers live, until Ctrl-C.",
    .help =
        "On a terminal, `watch` shows the servers, the faults, a timeline and the clients of `traffic`. Keys "
        "inject faults. The key w writes once, and t starts or stops traffic, which ends with `watch`. Press ? to list "
        "the keys, "
        "or q to quit. The latest election or recovery stays on the screen with its votes. Up and Down select an "
        "incident, and Left and Right select the target of the keys. In a pipe or with TERM=dumb, "
        "`watch` prints one line per event.\n",
    .options = option_rows,
    .notes = "Examples\n"
             "  pseudo-cluster watch\n"
             "  pseudo-cluster watch --json | jq .fact\n"
             "\n"
             "Exit codes: 0 the cluster was stopped, or you quit, 1 failed, 2 usage, 3 the cluster is not running.\n",
    .run = run_watch,
};
