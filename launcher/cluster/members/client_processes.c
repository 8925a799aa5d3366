/* Finds the descendants of a process in the records of the servers, and among the running processes. */
#include "launcher/cluster/members/client_processes.h"

#include <stdlib.h>

#include "base/xalloc.h"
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

    /* The records include the processes that have exited, but Apache ZooKeeper with TLS has none. */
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

/* --- the index --- */

struct process_link {
    int64_t id; /* a pid or a session */
    const struct process_link *next;
};

static void add_link(struct process_index *index, struct map *lists, int64_t pid, int64_t id)
{
    struct process_link *link = &index->links[index->n_links++];
    link->id = id;
    link->next = map_put(lists, (uint64_t)pid, link);
}

struct process_index process_index_build(const struct sessions *sessions, const struct request_counts *counts)
{
    struct process_index index = {0};
    index.links = xcalloc(counts->ancestors.n + counts->processes.n + sessions->n + 1, sizeof *index.links);
    usage_each(ancestor, &counts->ancestors) add_link(&index, &index.descendants, ancestor->number, ancestor->session);
    usage_each(process, &counts->processes) add_link(&index, &index.sessions, process->number, process->session);
    connections_each(c, sessions)
        if (c->pid) add_link(&index, &index.sessions, c->pid, c->session);
    return index;
}

void process_index_free(struct process_index *index)
{
    map_free(&index->descendants);
    map_free(&index->sessions);
    free(index->links);
    *index = (struct process_index){0};
}

void process_index_find(const struct process_index *index, const json_t *service, struct map *found, const void *value)
{
    int64_t keeper = FIELD(service, status_service, keeper);
    if (!keeper) return;

    struct map pids = {0};
    for (const struct process_link *link = map_get(&index->descendants, (uint64_t)keeper); link; link = link->next)
        map_put(&pids, (uint64_t)link->id, &pids);

    /* Apache ZooKeeper with TLS has no records of ancestors. */
    pid_t *running = NULL;
    bool is_alive = FIELD_HAS(service, status_service, state) && service_state_is_alive(service_state_of(service));
    size_t n = is_alive ? platform_descendants((pid_t)keeper, &running) : 0;
    for (size_t i = 0; i < n; i++) map_put(&pids, (uint64_t)running[i], &pids);
    free(running);

    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&pids, &at));)
        for (const struct process_link *link = map_get(&index->sessions, slot->key); link; link = link->next)
            map_put(found, (uint64_t)link->id, (void *)value);
    map_free(&pids);
}

void service_sessions_find(struct map *names, const struct sessions *sessions, const struct request_counts *counts)
{
    if (json_array_size(sessions->services) == 0) return;

    struct process_index index = process_index_build(sessions, counts);
    for (size_t i = 0; i < json_array_size(sessions->services); i++) {
        const json_t *service = json_array_get(sessions->services, i);
        process_index_find(&index, service, names, FIELD(service, status_service, name));
    }
    process_index_free(&index);
}

/* --- killed processes --- */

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
