/* Opens the event log of a cluster. */
#include "launcher/cli/recorded.h"

#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"

bool recorded_read(struct events_log *log, struct cluster_handle *e, struct recorded_query query, char **why)
{
    json_t *request = OBJECT(flush_request, (cmd, "flush"), (if_disturbed, query.if_disturbed));
    json_t *flushed = cluster_handle_request(e, request, NULL);

    *log = (struct events_log){0};
    char *path = cluster_path(&e->cluster, EVENTS_PATH);
    bool is_needed = !FIELD(flushed, result_line, undisturbed);
    bool ok = !is_needed || events_read(log, path, query.traffic, query.session, why);
    events_take_flush(log, flushed);
    free(path);
    return ok;
}

bool recorded_read_aside(struct events_log *log, const struct cluster *cluster, struct recorded_query query, char **why)
{
    /* The handle borrows the cluster, and the request closes its connection. */
    struct cluster_handle second = {.cluster = *cluster, .link = HANDLE_UNCONNECTED};
    return recorded_read(log, &second, query, why);
}

int recorded_open(const struct globals *g, struct cluster_handle *e, struct events_log *log, int64_t session)
{
    int exit = cluster_handle_locate(e, g);
    if (exit) return exit;

    char *why = NULL;
    if (recorded_read(log, e, (struct recorded_query){.traffic = true, .session = session}, &why)) return 0;
    events_log_free(log);
    cluster_handle_close(e);
    return talk_fail(EXIT_FAILED, why);
}
