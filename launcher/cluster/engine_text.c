/* Names the engine of a cluster, and warns about the variable of the fixtures. */
#include "launcher/cluster/engine_text.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/cluster/engine.h"
#include "launcher/terminal/talk.h"

size_t engine_count_apaches(const struct cluster_status *status)
{
    size_t n = 0;
    servers_each(server, status) n += engine_named(server->engine) == ENGINE_APACHE;
    return n;
}

void engine_put_line(struct bytes *b, const struct cluster_status *status)
{
    size_t n = engine_count_apaches(status), n_named = 0;
    if (n == 0) return;

    bytes_printf(b, "engine: Apache ZooKeeper");
    servers_each(server, status) {
        if (n < status->n && engine_named(server->engine) == ENGINE_APACHE)
            bytes_printf(b, "%s %s", n_named++ ? "," : " on", server->name);
    }
    bytes_u8(b, '\n');
}

void engine_warn_of_variable(const char *command)
{
    const char *engine = getenv("PSEUDO_CLUSTER_ENGINE");
    if (!engine || !*engine || strcmp(engine, engine_name(ENGINE_ZKSERVER)) == 0) return;

    talk_warning(NULL, "`%s` ignores PSEUDO_CLUSTER_ENGINE and uses zkserver; add --engine %s", command, engine);
}
