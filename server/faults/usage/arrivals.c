/* Follows each connection from its connect request until its client is recorded and has received its session. */
#include "faults/usage/arrivals.h"

#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "faults/usage/search_thread.h"
#include "net/conn.h"
#include "os/clock.h"
#include "os/process/owner_records.h"
#include "os/process/platform.h"
#include "wire/client_records.h"

enum { CONNECT_RESPONSE_BYTES = 40 };

struct arrival {
    struct list link; /* first, so that a pointer to it converts to the struct */
    enum { ARRIVAL_OWN, ARRIVAL_NEW, ARRIVAL_RECONNECT } kind;
    int64_t id;      /* of its link, which a later connection can reuse */
    int64_t session; /* 0 until it is open */
    int64_t held_until_us;
    struct search_job job;
    bool is_searching; /* a copy of job.is_pending, so that the record and the release follow from the same value */
    bool is_recorded;
    bool is_withheld; /* see USAGE_WITHHELD */
};

struct link_client {
    struct arrival *arrival; /* NULL before and after it */
    struct socket_owner owner;
};

struct arrivals {
    struct count_file *counts;
    struct list pending;       /* struct arrival */
    struct link_client *links; /* by id */
    size_t n_links;
    struct search_thread *search; /* NULL before the first connect request, like `timer` */
    int diag;                     /* see platform_peer_socket(); open only while an arrival is pending */
    struct waiter *timer;         /* starts an iteration when the next hold reaches its limit */
    pid_t last_pid;               /* of the last process whose ancestors were recorded */
};

static struct link_client *link_at(struct arrivals *all, int64_t id)
{
    if ((size_t)id >= all->n_links) {
        size_t n = (2 * (size_t)id) + 16;
        all->links = xrealloc(all->links, n * sizeof *all->links);
        memset(all->links + all->n_links, 0, (n - all->n_links) * sizeof *all->links);
        all->n_links = n;
    }
    return &all->links[id];
}

/* Returns NULL if the connection has ended. */
static struct conn *conn_of(struct arrivals *all, const struct net *net, const struct arrival *a)
{
    struct conn *conn = link_at(all, a->id)->arrival == a ? net_find(net, LINK_CLIENT, a->id) : NULL;
    return conn && conn->state == CONN_UP ? conn : NULL;
}

/* Adds the socket of the client to the search. Returns true if it is one of this user, in this network namespace. */
static bool begin_search(struct arrivals *all, struct arrival *a, const struct conn *conn)
{
    platform_peer_socket(&all->diag, conn->fd, &a->job.socket);
    if (a->job.socket.inode == 0) return false;

    search_thread_add(all->search, &a->job);
    return a->job.socket.user == geteuid();
}

/* --- records --- */

/* The session needs a record, because it cannot be recognised when it reconnects or expires. */
static void record_own(struct count_file *counts, int64_t session)
{
    const struct usage_record own = {USAGE_OWN_SESSION, .session = session};
    int fd = usage_file_open(counts->prefix, USAGE_OWN, O_WRONLY | O_APPEND);
    if (fd < 0 || write(fd, &own, sizeof own) != sizeof own) count_file_append(counts, own, SLICE_OF(""));
    if (fd >= 0) close(fd);
}

static void append_record(void *counts, struct usage_record record, struct slice text)
{
    count_file_append(counts, record, text);
}

/* Records the client when its session is open and its search has ended. conn can be NULL. */
static void record_client(struct arrivals *all, struct arrival *a, const struct conn *conn)
{
    struct core_client_status client;
    if (!a->session && conn && core_client_status(conn->net->config.core, a->id, &client)) {
        a->session = client.session;

        /* A process can pass its session to another one. Refused attempts during an election need no search. */
        if (a->session && a->kind == ARRIVAL_RECONNECT) begin_search(all, a, conn);
    }
    a->is_searching = atomic_load(&a->job.is_pending);
    if (!a->session || a->is_searching || a->is_recorded) return;

    a->is_recorded = true;
    if (a->kind == ARRIVAL_OWN) record_own(all->counts, a->session);
    owner_records_add(a->session, &a->job.query.owner, &all->last_pid, append_record, all->counts);
    if (conn) link_at(all, a->id)->owner = a->job.query.owner;
}

static void record_withheld(struct arrivals *all, struct arrival *a, const struct conn *conn)
{
    bool is_withheld = a->session && a->kind != ARRIVAL_RECONNECT && conn->total_sent < CONNECT_RESPONSE_BYTES;
    const struct usage_record change = {USAGE_WITHHELD, .session = a->session, .number = is_withheld ? 1 : -1};
    if (is_withheld != a->is_withheld) count_file_append(all->counts, change, SLICE_OF(""));
    a->is_withheld = is_withheld;
}

/* --- held replies --- */

/* Ends the hold if the core has replied. An earlier end would let the reply overtake the record, which needs the id of
 * the session. */
static void release_reply(struct arrivals *all, const struct arrival *a, struct conn *conn)
{
    const struct bytes *reply = core_output(conn->net->config.core, LINK_CLIENT, a->id);
    if (!reply || bytes_waiting(reply) == 0) return;

    const struct usage_record late = {USAGE_RELEASED, .session = a->session, .number = clock_us()};
    if (a->is_withheld) count_file_append(all->counts, late, SLICE_OF(""));
    conn->is_held = false;
    conn_flush(conn);

    /* This iteration has already handled the failed and the paused connections. */
    if (conn->state != CONN_UP || !list_empty(&conn->of_paused)) net_iterate_again(conn->net);
}

/* --- all arrivals --- */

static void arrival_free(struct arrivals *all, struct arrival *a)
{
    if (link_at(all, a->id)->arrival == a) link_at(all, a->id)->arrival = NULL;
    list_remove(&a->link);
    free(a);

    if (!list_empty(&all->pending) || all->diag < 0) return;
    close(all->diag);
    all->diag = -1;
}

/* The end of the iteration does the work. */
static void wake_loop(void *unused)
{
    (void)unused;
}

struct arrivals *arrivals_new(struct count_file *counts)
{
    struct arrivals *all = xmalloc(sizeof *all);
    *all = (struct arrivals){.counts = counts, .diag = -1};
    list_init(&all->pending);
    return all;
}

void arrivals_free(struct arrivals *all)
{
    search_thread_free(all->search);
    list_each_safe(l, &all->pending) arrival_free(all, (struct arrival *)l);
    waiter_free(all->timer);
    free(all->links);
    free(all);
}

void arrivals_take_link(struct arrivals *all, int64_t id)
{
    *link_at(all, id) = (struct link_client){0};
}

void arrivals_take_connect(struct arrivals *all, struct net *net, int64_t id, struct slice frame)
{
    struct connect_request connect;
    struct core_client_status client;
    struct cursor c = cursor_slice(frame);
    struct conn *conn = net_find(net, LINK_CLIENT, id);
    if (!conn || !connect_request_get(&c, &connect) || !core_client_status(net->config.core, id, &client)) return;
    if (client.timeout_ms == 0) return; /* the core has refused the client */

    if (!all->search) {
        all->search = search_thread_new(net->config.loop);
        all->timer = waiter_timer(net->config.loop, wake_loop, NULL);
    }

    struct arrival *a = xmalloc(sizeof *a);
    *a = (struct arrival){.kind = connect.session_id ? ARRIVAL_RECONNECT : ARRIVAL_NEW, .id = id};
    if (connect_is_of_launcher(frame)) a->kind = ARRIVAL_OWN;
    list_append(&all->pending, &a->link);
    link_at(all, id)->arrival = a;
    if (a->kind != ARRIVAL_NEW || !begin_search(all, a, conn)) return;

    /* Until the reply, the client applies the timeout that it has requested. */
    bool wants_less = connect.timeout > 0 && connect.timeout < client.timeout_ms;
    int64_t timeout_ms = wants_less ? connect.timeout : client.timeout_ms;
    a->held_until_us = clock_us() + (timeout_ms * 1000 / OWNER_HOLD_PARTS);
    conn->is_held = true;
}

void arrivals_take_request(struct arrivals *all, struct net *net, int64_t id)
{
    struct arrival *a = link_at(all, id)->arrival;
    if (a) record_client(all, a, conn_of(all, net, a));
}

void arrivals_end_iteration(struct arrivals *all, struct net *net)
{
    if (list_empty(&all->pending)) return;

    int64_t now_us = clock_us(), next_limit_us = INT64_MAX;
    list_each_safe(l, &all->pending) {
        struct arrival *a = (struct arrival *)l;
        struct conn *conn = conn_of(all, net, a);
        record_client(all, a, conn);

        if (conn && conn->is_held) {
            if (!a->is_searching || now_us >= a->held_until_us)
                release_reply(all, a, conn);
            else if (a->held_until_us < next_limit_us)
                next_limit_us = a->held_until_us;
        }
        if (conn) record_withheld(all, a, conn);

        bool lacks_session = conn && (!a->session || conn->is_held || a->is_withheld);
        if (!a->is_searching && !lacks_session) arrival_free(all, a);
    }

    if (next_limit_us < INT64_MAX)
        waiter_after(all->timer, next_limit_us - now_us);
    else
        waiter_off(all->timer);
}

struct socket_owner arrivals_owner(struct arrivals *all, int64_t id)
{
    return link_at(all, id)->owner;
}
