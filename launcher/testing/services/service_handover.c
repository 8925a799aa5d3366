/* Writes and reads the results of services, as one line of JSON for each. */
#include "launcher/testing/services/service_handover.h"

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/running.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/services.h"
#include "os/files/file.h"
#include "os/files/text.h"

struct handed_result {
    const char *name, *text, *block;
    int64_t exit;
};

static void write_results(int fd, const struct service_results *results)
{
    for (const struct service_result *one = results->all; one < results->all + results->n; one++) {
        json_t *line =
            OBJECT(handed_result, (name, one->name), (exit, one->exit), (text, one->text), (block, one->block));
        char *text = json_dumps(line, JSON_COMPACT);
        if (text) dprintf(fd, "%s\n", text);
        free(text);
        json_decref(line);
    }
}

void service_handover_write(const char *dir)
{
    int fd = running_open_owner(dir);
    if (fd < 0) return;

    struct cluster_handle ensemble;
    char *why = NULL;
    if (cluster_handle_open_folder(&ensemble, dir, &why) == 0) {
        struct service_results results =
            services_wait(&ensemble, &(struct services_wait){.only_exits = true, .ends = true});
        write_results(fd, &results);
        service_results_free(&results);
        cluster_handle_close(&ensemble);
    }
    free(why);
    close(fd);
}

static char *copy_unless_empty(const char *text)
{
    return *text ? xstrdup(text) : NULL;
}

void service_handover_read(struct service_results *results, int owner_fd)
{
    struct bytes stored = {0};
    if (owner_fd >= 0) file_read_from(&stored, owner_fd, FILE_ANY_SIZE);

    for (struct slice rest = bytes_slice(&stored), text; text_line(&rest, &text);) {
        json_t *line = json_loadb((const char *)text.p, (size_t)text.len, 0, NULL);
        if (!line) continue;

        results->all = xrealloc(results->all, (results->n + 1) * sizeof *results->all);
        results->all[results->n++] =
            (struct service_result){.name = xstrdup(FIELD(line, handed_result, name)),
                                    .exit = (int)FIELD(line, handed_result, exit),
                                    .text = copy_unless_empty(FIELD(line, handed_result, text)),
                                    .block = copy_unless_empty(FIELD(line, handed_result, block))};
        json_decref(line);
    }
    bytes_free(&stored);
}

void service_handover_read_log(struct service_results *results, const struct events_log *log)
{
    json_t *seen = json_object();
    for (size_t i = log->n_events; i > 0; i--) {
        const struct event_line *event = &log->events[i - 1];
        const char *name = event->kind == TRACE_SERVICE ? FIELD(event, TRACE_SERVICE, service) : NULL;
        if (!name || json_object_get(seen, name)) continue;
        json_object_set_new(seen, name, json_true());
        bool is_crash = service_change_of(event->line) == CHANGE_EXITED && service_event_is_crash(event->line);
        if (!is_crash || FIELD(event, TRACE_SERVICE, restarts)) continue;

        struct bytes text = {0};
        service_put_event(&text, event->line);
        results->all = xrealloc(results->all, (results->n + 1) * sizeof *results->all);
        results->all[results->n++] =
            (struct service_result){.name = xstrdup(name), .exit = EXIT_FAILED, .text = xstrdup(bytes_text(&text))};
        bytes_free(&text);
    }
    json_decref(seen);
}
