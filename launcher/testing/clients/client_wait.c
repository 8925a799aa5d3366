/* Polls the clients that are away, and describes those that have not returned. */
#include "launcher/testing/clients/client_wait.h"

#include <inttypes.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/history/incidents/incidents.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "launcher/testing/clients/away_clients.h"
#include "launcher/testing/clients/crashed_clients.h"
#include "launcher/testing/clients/selected_clients.h"
#include "os/clock.h"

enum {
    VERDICT_WAIT_MS = 3000, /* Apache's Java client needs up to 2 s to reconnect */
    POLL_PAUSE_MS = 40,     /* each poll makes the servers write their reports */
    WARNED_MOST = 5         /* the number of clients that a warning names */
};

/* Leaves at least half of the time to the servers and the clients. */
static void pause_after(const struct away_clients *away, int64_t until_us)
{
    int64_t pause_ms = (clock_us() - away->at_us) / US_PER_MS, left_ms = (until_us - clock_us()) / US_PER_MS + 1;
    if (pause_ms < POLL_PAUSE_MS) pause_ms = POLL_PAUSE_MS;
    if (left_ms > 0) poll(NULL, 0, (int)(left_ms < pause_ms ? left_ms : pause_ms));
}

/* Returns true if a server has answered the client that its session has ended. A correct service may then stop. */
static bool was_refused(const struct away_client *client)
{
    return client->state == AWAY_ENDED && client->trail->refused_us;
}

/* Returns true if the clients must be read once more, because this is the first reading with an exit that needs a
 * message. A client can have returned and closed its session between the reading of the events and its exit. */
static bool has_new_exit(const struct away_clients *away, bool needs_each_exit, bool *has_seen_exit)
{
    if (*has_seen_exit) return false;

    char *warning = crashed_clients_warning(away);
    *has_seen_exit = warning || (needs_each_exit && away->n_exited > 0);
    free(warning);
    return *has_seen_exit;
}

/* --- messages --- */

/* Returns the last fault that began during the client's last connection, or from which it was returning; or NULL. */
static const struct incident *fault_of(const struct away_client *client, const struct incidents *in,
                                       const struct events_log *log)
{
    int64_t since_us = client->earlier_us ? client->earlier_us : client->trail->last.connected_us;
    return last_fault_between(in, log, since_us, client->lost_us);
}

static void put_client(struct bytes *b, const struct away_client *client, const struct incident *fault)
{
    const struct session_trail *trail = client->trail;
    bytes_printf(b, "Session 0x%" PRIx64 " of ", (uint64_t)trail->session);
    if (client->pid)
        bytes_printf(b, "process %" PRId64 " (%s)", client->pid, client->process);
    else
        bytes_printf(b, "an unknown process");
    if (client->state == AWAY_RECONNECTED) {
        bytes_printf(b, " has only just reconnected to zoo%" PRId64, trail->last.server);
        return;
    }

    bytes_printf(b, client->state == AWAY_ENDED ? " has ended" : " has not reconnected");
    if (was_refused(client) && client->pid)
        bytes_printf(b, ". A server has reported this to the client, which has opened no new session");
    else if (client->state == AWAY_ENDED && client->pid)
        bytes_printf(b, ", and no new session of at least %d ms has replaced it", BACK_AFTER_MS);
    if (client->earlier_us) bytes_printf(b, ". The client had returned, but too briefly to be back");
    if (trail->last.server != NO_SERVER) bytes_printf(b, ". Its last server was zoo%" PRId64, trail->last.server);
    if (fault)
        bytes_printf(b, ". The fault was: %s", fault->what);
    else
        bytes_printf(b, ". No fault began during its connection");

    if (client->access == ACCESS_BLOCKED) bytes_printf(b, ". An active fault keeps it away");
    if (client->access == ACCESS_BLOCKED_TIMED) bytes_printf(b, ". A fault keeps it away until the end of --for");
}

/* Appends "2 clients are away", and the sentences about the first `most` of them. */
static void put_clients(struct bytes *b, const struct away_clients *away, size_t most)
{
    struct incidents in;
    incidents_find(&in, &away->log);
    bytes_printf(b, "%zu %s away", away->n, away->n == 1 ? "client is" : "clients are");
    for (size_t i = 0; i < away->n && i < most; i++) {
        bytes_printf(b, ". ");
        put_client(b, &away->all[i], fault_of(&away->all[i], &in, &away->log));
    }
    bytes_printf(b, ". A client that was closed while it was disconnected looks away until its process exits");
    incidents_free(&in);
}

/* --- `wait clients` --- */

/* Returns false with *why if no wait can show that a client is back. */
static bool can_recognise_returns(const struct away_clients *away, char **why)
{
    away_each(client, away) {
        if (client->state != AWAY_ENDED || client->pid) continue;
        *why = xasprintf("the session 0x%" PRIx64 " has ended, and its process is unknown. Wait for a znode of that "
                         "client instead, or select another client with session:ID",
                         (uint64_t)client->trail->session);
        return false;
    }
    return true;
}

/* Returns true if the events that the log has deleted can hide the loss of this session. */
static bool may_hide_loss(struct away_clients *away, const struct selected_clients *selected, int64_t session)
{
    const struct session_trail *trail = session_history_get(&away->trails, session);
    bool is_known = trail->opened_us || trail->closed_us || map_get(&away->connections, (uint64_t)session);
    return !is_known && !trail->is_own && !trail->service && selected_clients_match(selected, session) != MATCH_NO;
}

/* Returns false with *why if the log has deleted events of the current test about a selected client. The supervisor
 * keeps those of services. */
static bool has_all_events(struct away_clients *away, struct client_word word, char **why)
{
    int64_t pruned_us = away->log.traffic_pruned_us;
    bool is_pruned = pruned_us > away->sessions.test_began_us && pruned_us > away->sessions.origin_us;
    if (!is_pruned || word.by == CLIENT_BY_SERVICE) return true;

    struct selected_clients selected;
    selected_clients_find(&selected, word, &away->sessions, &away->counts);
    bool may_hide = false;
    usage_each(item, &away->counts.processes) may_hide = may_hide || may_hide_loss(away, &selected, item->session);
    usage_each(item, &away->counts.requests) may_hide = may_hide || may_hide_loss(away, &selected, item->session);
    selected_clients_free(&selected);

    if (may_hide)
        *why =
            xasprintf("the event log keeps only the last %d events about sessions, so it is unknown whether a client "
                      "is away. Start the client with `spawn` and select it with service:NAME, or wait for one of "
                      "its znodes",
                      EVENTS_TRAFFIC_KEPT);
    return !may_hide;
}

/* Judges the selected clients whose processes have exited. Returns EXIT_FAILED with *why if one of them was away then.
 * If the exit itself may have ended the connection, *why is only a warning. So it is for client:NAME, because another
 * process can take over. */
static int judge_exits(const struct away_clients *away, struct client_word selected, char **why)
{
    bool is_name = selected.by == CLIENT_BY_PROCESS && selected.value[strspn(selected.value, "0123456789")];
    bool has_successor = (is_name || selected.by == CLIENT_BY_SERVICE) && away->n_connected > 0;
    if (!selected.by || away->n_exited == 0 || has_successor) return EXIT_DONE;

    struct incidents in;
    incidents_find(&in, &away->log);
    const struct away_client *client = NULL;
    bool was_away = false;
    for (size_t i = away->n_exited; i-- > 0 && !was_away;) {
        client = &away->exited[i];
        was_away = !client->was_back || fault_of(client, &in, &away->log);
    }

    struct bytes b = {0};
    if (was_away) {
        bytes_printf(&b, "a selected client has exited while it was away. ");
        put_client(&b, client, fault_of(client, &in, &away->log));
    } else {
        bytes_printf(&b, "process %" PRId64 " (%s) has exited without closing its session", client->pid,
                     client->process);
    }
    bytes_printf(&b, ". If the test intends this exit, select another client or none");
    if (was_away || !is_name) *why = xstrdup(bytes_text(&b));
    bytes_free(&b);
    incidents_free(&in);
    return was_away && !is_name ? EXIT_FAILED : EXIT_DONE;
}

int clients_wait(struct cluster_handle *ensemble, struct client_word selected, int64_t until_us, char **why)
{
    struct away_clients away;
    char *unknown = NULL;
    bool has_seen_exit = false;
    while (away_clients_read(&away, ensemble, selected, BRIEF_RETURN_ANY, &unknown) &&
           has_all_events(&away, selected, &unknown) && can_recognise_returns(&away, &unknown)) {
        bool is_new_exit = has_new_exit(&away, selected.by != CLIENT_NONE, &has_seen_exit);
        bool is_done = away.n == 0 && !crashed_clients_known_us(&away);
        if (!is_new_exit && (is_done || away.at_us >= until_us)) break;
        pause_after(&away, until_us);
        away_clients_free(&away);
    }

    int exit = EXIT_DONE;
    if (unknown) {
        *why = xasprintf("cannot wait for the clients, because %s", unknown);
        exit = EXIT_FAILED;
    } else if (away.n > 0) {
        struct bytes b = {0};
        bytes_printf(&b, "timeout: ");
        put_clients(&b, &away, away.n);
        bytes_printf(&b, ". To wait for one client, add client:PID or session:ID");
        *why = bytes_text(&b);
        exit = EXIT_TIMEOUT;
    } else {
        exit = judge_exits(&away, selected, why);
        if (!*why) *why = crashed_clients_warning(&away);
    }
    free(unknown);
    away_clients_free(&away);
    return exit;
}

/* --- the hint of a false condition --- */

bool clients_may_be_recovering(struct cluster_handle *ensemble, int64_t since_us)
{
    /* The files show without a request to the servers whether there can be any evidence. */
    struct request_counts counts;
    request_counts_read_clients(&counts, ensemble->cluster.dir);
    bool has_clients = counts.uncounted.n == 0 && counts.requests.n + counts.processes.n > 0;
    request_counts_free(&counts);
    if (!has_clients) return false;

    struct away_clients away;
    char *unknown = NULL;
    away_clients_read(&away, ensemble, (struct client_word){.by = CLIENT_NONE}, BRIEF_RETURN_ANY, &unknown);
    bool may_be = away.n_connected > 0 && away.last_back_us && away.last_back_us >= since_us;
    away_each(client, &away) may_be |= client->access == ACCESS_OPEN;
    free(unknown);
    away_clients_free(&away);
    return may_be;
}

/* --- the wait of a condition --- */

/* Removes the clients for which a verdict neither waits nor warns. */
static void keep_uncovered(struct away_clients *away, const struct pending_verdict *verdict)
{
    size_t kept = 0;
    away_each(client, away) {
        bool is_covered = client->state == AWAY_ENDED && verdict->covers_ended;
        if (!is_covered && client->access != ACCESS_BLOCKED) away->all[kept++] = *client;
    }
    away->n = kept;
}

/* Removes the clients that have had their chance to react, for which a verdict waits but does not warn. */
static void remove_refused(struct away_clients *away)
{
    size_t kept = 0;
    away_each(client, away)
        if (!was_refused(client)) away->all[kept++] = *client;
    away->n = kept;
}

/* Identifies the last connection of a client. */
static uint64_t connection_key(int64_t session, int64_t connected_us)
{
    return hash_u64((uint64_t)session) ^ (uint64_t)connected_us;
}

/* Adds the connection_key() of each lost connection for which an earlier command has waited in vain. */
static void read_awaited(struct map *awaited, const char *dir)
{
    struct usage_list list = {0};
    usage_file_read(dir, USAGE_AWAITED, NO_SERVER, (struct usage_list *[USAGE_KINDS]){[USAGE_CONNECTION] = &list});
    usage_each(item, &list) map_put(awaited, connection_key(item->session, item->number), awaited);
    usage_list_free(&list);
}

/* Returns how long a verdict waits for a client. The wait itself must not let the session expire. */
static int64_t patience_us(const struct away_client *client, const struct map *awaited)
{
    const struct session_trail *trail = client->trail;
    if (client->state == AWAY_RECONNECTED) return (int64_t)VERDICT_WAIT_MS * US_PER_MS;
    if (client->access != ACCESS_OPEN || map_get(awaited, connection_key(trail->session, trail->last.connected_us)))
        return 0;

    int64_t half_ms = trail->timeout_ms / 2;
    return (half_ms > 0 && half_ms < VERDICT_WAIT_MS ? half_ms : VERDICT_WAIT_MS) * US_PER_MS;
}

/* Records the lost connections that have had their whole time. After a failure, the next command only waits again. */
static void write_awaited(const struct away_clients *away, const struct map *awaited, int64_t began_us)
{
    away_each(client, away) {
        int64_t patience = patience_us(client, awaited);
        bool was_lost_before = client->state != AWAY_RECONNECTED && client->trail->last.connected_us < began_us;
        if (!was_lost_before || patience == 0 || away->at_us < began_us + patience) continue;

        const struct usage_record record = {USAGE_CONNECTION, .session = client->trail->session,
                                            .number = client->trail->last.connected_us};
        usage_awaited_add(away->status.dir, record);
    }
}

bool clients_wait_for_verdict(struct cluster_handle *ensemble, const struct pending_verdict *verdict, char **warning,
                              char **crashes)
{
    struct map awaited = {0};
    read_awaited(&awaited, ensemble->cluster.dir);

    struct away_clients away;
    char *unknown = NULL;
    int64_t began_us = clock_us();
    bool has_waited = false, has_seen_exit = false;
    while (away_clients_read(&away, ensemble, verdict->selected, BRIEF_RETURN_WITH_REQUEST, &unknown)) {
        keep_uncovered(&away, verdict);

        /* A client that loses one request after another must not prolong the wait without a limit. */
        int64_t until_us = crashed_clients_known_us(&away);
        int64_t latest_us = began_us + ((int64_t)2 * VERDICT_WAIT_MS * US_PER_MS);
        if (until_us > latest_us) until_us = latest_us;
        away_each(client, &away) {
            int64_t limit_us = began_us + patience_us(client, &awaited);
            if (limit_us > until_us) until_us = limit_us;
        }
        if (until_us > verdict->until_us) until_us = verdict->until_us;
        if (!has_new_exit(&away, false, &has_seen_exit) && away.at_us >= until_us) break;

        has_waited = true;
        pause_after(&away, until_us);
        away_clients_free(&away);
    }

    if (away.n > 0) write_awaited(&away, &awaited, began_us);
    remove_refused(&away);
    if (unknown) {
        *warning = xasprintf("it does not cover clients that have yet to reconnect, because %s", unknown);
    } else if (away.n > 0) {
        struct bytes b = {0};
        bytes_printf(&b, "it does not cover each client: ");
        put_clients(&b, &away, WARNED_MOST);
        bytes_printf(&b, ". To wait longer, use `wait clients` first");
        *warning = bytes_text(&b);
    }
    *crashes = crashed_clients_warning(&away);

    /* A client can have returned during a long check. */
    bool is_outdated = has_waited || away.last_back_us > verdict->checked_us;
    free(unknown);
    away_clients_free(&away);
    map_free(&awaited);
    return is_outdated;
}
