/* Opens the event log of a cluster. */
#include "launcher/cli/recorded.h"

#include <stdlib.h>

#include "launcher/protocol/fields.h"
#include "launcher/terminal/talk.h"

int recorded_open(const struct globals *g, struct cluster_handle *e, struct events_log *log, int64_t session)
{
    int exit = cluster_handle_locate(e, g);
    if (exit) return exit;
    json_t *flushed = cluster_handle_request(e, OBJECT(flush_request, (cmd, "flush")), NULL);
    char *why = NULL, *path = cluster_path(&e->cluster, EVENTS_PATH);
    bool ok = events_read(log, path, true, session, &why);
    if (ok) events_take_flush(log, flushed);
    json_decref(flushed);
    free(path);
    if (ok) return 0;
    cluster_handle_close(e);
    return talk_fail(EXIT_FAILED, why);
}
