/* Finds the descendants of a process in the records of the servers, and among the running processes. */
#include "launcher/cluster/members/client_processes.h"

#include <stdlib.h>

#include "launcher/protocol/services.h"
#include "launcher/system/platform.h"
#include "launcher/system/text.h"

static bool has_session(struct client_word word, const struct sessions *sessions, const struct request_counts *counts)
{
    connections_each(c, sessions)
        if (client_word_names(word, c->pid, c->process)) return true;
    usage_each(process, &counts->processes)
        if (client_word_names(word, process->number, (const char *)process->text.p)) return true;
    return false;
}

struct client_processes client_processes_find(struct client_word word, const struct sessions *sessions,
                                              const struct request_counts *counts)
{
    struct client_processes p = {.word = word};

    /* Each process descends from the pid 1, so that pid is more likely a mistake, such as the id of a server. */
    long root = 0;
    bool is_pid = word.by == CLIENT_BY_PROCESS && parse_number(word.value, 2, INT32_MAX, &root);
    if (word.by == CLIENT_BY_SERVICE)
        root = (long)FIELD(service_find(sessions->services, word.value), status_service, keeper);
    else if (!is_pid || has_session(word, sessions, counts))
        return p;
    if (!root) return p;

    /* The records include the processes that have exited, but Apache ZooKeeper writes none. */
    usage_each(ancestor, &counts->ancestors)
        if (ancestor->number == root) map_put(&p.descendants, (uint64_t)ancestor->session, (void *)word.value);

    pid_t *running = NULL;
    size_t n = platform_descendants((pid_t)root, &running);
    for (size_t i = 0; i < n; i++) map_put(&p.descendants, (uint64_t)running[i], (void *)word.value);
    free(running);
    return p;
}

void client_processes_free(struct client_processes *p)
{
    map_free(&p->descendants);
}

bool client_processes_contain(const struct client_processes *p, int64_t pid, const char *name)
{
    return client_word_names(p->word, pid, name) || (pid && map_get(&p->descendants, (uint64_t)pid));
}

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

void client_processes_note_killed(const char *dir)
{
    struct map seen = {0};
    client_processes_read_killed(&seen, dir);

    struct request_counts counts;
    request_counts_read_clients(&counts, dir);
    usage_each(process, &counts.processes) {
        bool is_new = !map_put(&seen, (uint64_t)process->number, &seen);
        if (is_new && platform_process_is_killed((pid_t)process->number))
            usage_awaited_add(dir, (struct usage_record){USAGE_PROCESS, .number = process->number});
    }
    request_counts_free(&counts);
    map_free(&seen);
}

void client_processes_read_killed(struct map *pids, const char *dir)
{
    struct usage_list killed = {0};
    usage_file_read(dir, USAGE_AWAITED, NO_SERVER, (struct usage_list *[USAGE_KINDS]){[USAGE_PROCESS] = &killed});
    usage_each(process, &killed) map_put(pids, (uint64_t)process->number, pids);
    usage_list_free(&killed);
}
