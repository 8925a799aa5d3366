/* Publishes the host names of the servers (network/hostnames.h), and carries out `drop-name`. */
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "os/files/text.h"

/* Returns true if the name for all servers has the address of this one: its process has opened its ports. A paused
 * server keeps its address, as a pod does until its readiness probe fails. */
static bool is_endpoint(const struct server *v)
{
    return v->state == SERVER_UP || v->state == SERVER_PAUSED;
}

void hostnames_publish(struct supervisor *s)
{
    if (!s->cluster->topology.hostnames) return;

    /* A reverse lookup finds the first line with an address, which has the server's own name. */
    const struct fault *dropped = fault_find("drop-name");
    struct bytes lines = {0};
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (m->membership == MEMBER_GONE || fault_is_in(dropped, s->faults.faults[i])) continue;
        bytes_printf(&lines, "%s zoo%d" HOSTNAMES_DOMAIN "\n", m->client_host, m->id);
        if (is_endpoint(&s->servers[i])) bytes_printf(&lines, "%s " HOSTNAMES_ALL "\n", m->client_host);
    }

    char *text = bytes_text(&lines);
    bool is_new = !s->hosts || strcmp(text, s->hosts) != 0;
    bool failed = is_new && !file_replace(HOSTNAMES_FILE, text, strlen(text), 0666);
    if (failed && s->hosts) fprintf(stderr, "cannot write " HOSTNAMES_FILE ": %s\n", strerror(errno));

    /* After a failure, the next call tries again. */
    free(s->hosts);
    s->hosts = failed ? NULL : text;
    if (failed) free(text);
}

static bool begin_drop_name(struct op *o, const json_t *request)
{
    if (o->supervisor->cluster->topology.hostnames) return op_begin_fault(o, request);
    op_refuse(o, EXIT_REFUSED,
              xstrdup("the servers have no host names; start the cluster with `up --hostnames` or `run --hostnames`"));
    return false;
}

const struct op_type name_ops[] = {
    {"drop-name", begin_drop_name, op_fault_done, OP_INJECTING, .apply = hostnames_publish}, {0}};
