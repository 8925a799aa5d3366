/* Runs the extension that a tool has registered, and passes its requests to it. */
#include <event2/util.h>
#include <string.h>
#include <sys/socket.h>

#include "launcher/supervisor/extension.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/status.h"

static const struct extension *extension;

/* Connects the extension like a command. Returns its end of the connection, or -1 with errno. */
static int connect_extension(void *supervisor)
{
    int ends[2];
    if (socketpair(AF_UNIX, SOCK_STREAM, 0, ends) != 0) return -1;
    evutil_make_socket_closeonexec(ends[1]);
    client_add(supervisor, ends[0], false);
    return ends[1];
}

static const char *admin_of(void *supervisor, long id)
{
    const struct server *v = server_by_id(supervisor, id);
    return v && v->state == SERVER_UP ? v->view.admin : "";
}

static struct extension_host host_of(struct supervisor *s)
{
    return (struct extension_host){s->base, s->cluster->dir, s->cluster->call, connect_extension, admin_of, s};
}

/* Sends the answer of the extension in a line before the last one. */
static bool begin_request(struct op *o, const json_t *request)
{
    const struct extension_host host = host_of(o->supervisor);
    char *why = NULL;
    json_t *answer = extension->answer(&host, request, &why);
    if (answer)
        client_send(o->client, answer);
    else
        op_refuse(o, EXIT_FAILED, why);
    return answer != NULL;
}

static struct op_type of_extension = {NULL, begin_request, op_at_once,
                                      .flags = VERB_QUIET | VERB_ALWAYS | VERB_FOREIGN};

void extension_register(const struct extension *e)
{
    extension = e;
    of_extension.name = e->request;
}

const struct op_type *extension_op(const char *name)
{
    return extension && strcmp(name, extension->request) == 0 ? &of_extension : NULL;
}

void extension_begin(struct supervisor *s)
{
    const struct extension_host host = host_of(s);
    if (extension) extension->begin(&host);
}

void extension_reap(pid_t pid, int wait_status)
{
    if (extension) extension->reap(pid, wait_status);
}

void extension_end(void)
{
    if (extension) extension->end();
}
