/* Matches the processes of sessions with the processes of services. */
#include "launcher/cluster/members/service_sessions.h"

#include "launcher/cluster/members/client_processes.h"
#include "launcher/protocol/services.h"

void service_sessions_find(struct map *names, const struct sessions *sessions, const struct request_counts *counts)
{
    for (size_t i = 0; i < json_array_size(sessions->services); i++) {
        const char *name = FIELD(json_array_get(sessions->services, i), status_service, name);
        struct client_processes own =
            client_processes_find((struct client_word){CLIENT_BY_SERVICE, name}, sessions, counts);

        connections_each(c, sessions)
            if (client_processes_contain(&own, c->pid, c->process)) map_put(names, (uint64_t)c->session, (void *)name);
        usage_each(process, &counts->processes)
            if (client_processes_contain(&own, process->number, (const char *)process->text.p))
                map_put(names, (uint64_t)process->session, (void *)name);
        client_processes_free(&own);
    }
}
