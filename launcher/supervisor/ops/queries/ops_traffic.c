/* Implements `traffic`: receives the samples that the command measures. The event log keeps them, and the commands that
 * have requested samples receive them. The web page starts and stops such a command in the background. */
#include <event2/buffer.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/platform.h"

#define LOG_PATH "logs/traffic.log"

/* Starts `traffic` with a list of its options, as in `run --traffic`. Returns NULL, or an error message that the caller
 * frees. */
static char *start(const struct supervisor *s, const char *options)
{
    char *program = platform_own_path(), *copy = xstrdup(options), *rest = copy, *why = NULL;
    if (!program) {
        free(copy);
        return xstrdup("cannot start `traffic`: the path of the pseudo-cluster executable is unknown");
    }
    char **command = xcalloc(strlen(options) + 6, sizeof *command);
    size_t n = 0;
    command[n++] = program;
    command[n++] = xstrdup("-C");
    command[n++] = xstrdup(s->cluster->dir);
    command[n++] = xstrdup("traffic");
    command[n++] = xstrdup("--quiet");
    for (const char *word; (word = strsep(&rest, ","));)
        if (*word) command[n++] = xasprintf("--%s", word);
    made_expect(".", LOG_PATH);
    child_start(command, LOG_PATH, -1, &why);
    for (size_t i = 0; i < n; i++) free(command[i]);
    free(command);
    free(copy);
    return why;
}

/* Records the samples that a `traffic` command has sent, and passes them on. */
static void take_samples(struct command_client *c)
{
    struct evbuffer *in = bufferevent_get_input(c->wire);
    size_t len;
    for (char *line; (line = evbuffer_readln(in, &len, EVBUFFER_EOL_LF)); free(line)) {
        json_t *sample = json_loadb(line, len, 0, NULL);
        const struct event_line event = event_line_of(sample);
        if (event.kind == TRACE_SAMPLE && event.sid == NO_SERVER) tell(c->of, &event);
        json_decref(sample);
    }
    if (evbuffer_get_length(in) > LINE_MOST) evbuffer_drain(in, evbuffer_get_length(in));
}

/* Closes the connections of all `traffic` commands, which then end. */
static void stop(struct supervisor *s)
{
    list_each_safe(l, &s->clients) {
        struct command_client *c = list_entry(l, struct command_client, link);
        if (c->take_lines == take_samples) client_leave(c);
    }
}

/* Sends the state of the cluster in the first line. From then on, the command sends samples. With `start` or `stop`,
 * starts or ends such a command in the background instead. */
static bool begin_traffic(struct op *o, const json_t *request)
{
    const char *options = FIELD_OR(request, traffic_request, start, NULL);
    bool stops = FIELD(request, traffic_request, stop);
    char *why = options ? start(o->supervisor, options) : NULL;
    if (stops) stop(o->supervisor);
    if (why) {
        op_refuse(o, EXIT_FAILED, why);
        return false;
    }
    if (options || stops) {
        op_nothing(o, NULL);
        return false;
    }
    json_t *now = cluster_json(o->supervisor, 0);
    FIELD_SET(now, any_event, t, o->since_us);
    FIELD_SET(now, any_event, fact, trace_name(TRACE_CLUSTER));
    client_send(o->client, now);
    o->client->take_lines = take_samples;
    return true;
}

const struct op_type traffic_ops[] = {{"traffic", begin_traffic, NULL, .flags = VERB_ALWAYS}, {0}};
