/* Finds the sessions of a filter among the connections and in the counts of requests. */
#include "launcher/testing/clients/selected_clients.h"

#include <inttypes.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/client_processes.h"
#include "launcher/terminal/advice.h"

/* Records whether a session belongs to the selected process. Returns true if it does. */
static bool learn_process(struct selected_clients *s, const struct client_processes *selected, int64_t session,
                          int64_t pid, const char *name)
{
    bool is_selected = client_processes_contain(selected, pid, name);
    if (is_selected || (pid && !map_get(&s->of_process, (uint64_t)session)))
        map_put(&s->of_process, (uint64_t)session, (void *)(uintptr_t)(is_selected ? MATCH_YES : MATCH_NO));
    return is_selected;
}

bool selected_clients_find(struct selected_clients *s, struct client_word word, const struct sessions *sessions,
                           const struct request_counts *counts)
{
    bool exists = false;
    *s = (struct selected_clients){word, .session = client_word_session(word, sessions)};

    struct client_processes selected = client_processes_find(word, sessions, counts);
    connections_each(connection, sessions)
        exists |= learn_process(s, &selected, connection->session, connection->pid, connection->process) ||
                  connection->session == s->session;
    usage_each(process, &counts->processes)
        exists |= learn_process(s, &selected, process->session, process->number, (const char *)process->text.p);
    client_processes_free(&selected);
    if (!s->session) return exists;

    return exists || usage_list_of(&counts->requests, s->session).n > 0 ||
           usage_list_of(&sessions->ephemerals, s->session).n > 0 || usage_list_of(&sessions->live, s->session).n > 0;
}

void selected_clients_free(struct selected_clients *s)
{
    map_free(&s->of_process);
}

enum match selected_clients_match(const struct selected_clients *s, int64_t session)
{
    if (client_word_is_of_process(s->word)) return (enum match)(uintptr_t)map_get(&s->of_process, (uint64_t)session);
    return !s->session || session == s->session ? MATCH_YES : MATCH_NO;
}

char *selected_clients_missing(struct client_word word, const char *call, bool suggests_wait)
{
    char *problem = client_word_problem(word, call);
    if (problem) return problem;

    if (word.by == CLIENT_BY_SERVICE)
        return xasprintf("no session of the service %s is known. `status` lists the services", word.value);
    if (word.by == CLIENT_BY_PROCESS) {
        const char *others = word.value[strspn(word.value, "0123456789")] ? "" : " or of its descendants";
        if (!suggests_wait)
            return advice_after(
                xasprintf("no session of the process %s%s is known; list the clients", word.value, others),
                advice_new(call, "sessions"));

        return advice_after(xasprintf("no session of the process %s%s is known. `sessions` lists the clients. To wait "
                                      "for the first session of this process, run",
                                      word.value, others),
                            advice_new(call, "wait requests client:%s >= 0", word.value));
    }

    const char *what = word.by == CLIENT_BY_SESSION ? "no session" : "no owner of";
    return advice_after(xasprintf("%s %s is known; list the clients", what, word.value), advice_new(call, "sessions"));
}

char *selected_clients_doubt(int64_t session)
{
    return xasprintf("the process of the session 0x%" PRIx64 " is unknown; select the client with session:ID",
                     (uint64_t)session);
}
