/* The control messages about what clients cost: the server counts their requests, and reports their watches and
 * ephemeral znodes. Both go to files (control/usage_record.h), because they can be too large for the channel. */
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "control/znode_owner.h"
#include "faults/messages.h"
#include "faults/usage/count_file.h"
#include "net/conn.h"
#include "os/clock.h"
#include "os/process/socket_owner.h"
#include "tree/tree.h"
#include "tree/watch.h"
#include "wire/client_records.h"

/* The searches for the processes of clients take at most one part in SEARCH_SHARE of the server's time, after a first
 * SEARCH_BURST_US. If clients connect and leave faster, their processes stay unknown. */
enum { SEARCH_SHARE = 100, SEARCH_BURST_US = 30 * 1000, SEARCH_PAUSE_US = 2 * 1000 };

/* A client connection. */
struct usage_link {
    enum {
        LINK_IS_NEW,       /* its next frame is the connect request */
        LINK_IS_CONNECTED, /* it has sent no request that counts */
        LINK_IS_COUNTED
    } state;
    bool is_own;   /* of the launcher */
    bool is_first; /* it has created its session */
    bool is_restoring; /* see USAGE_RESTORING */
    int64_t active_us; /* while it is restoring: the time of its last frame */
    bool is_withheld;  /* see USAGE_WITHHELD */
    bool is_recorded;  /* record_client() has been called */
    int64_t session;
    struct socket_search search; /* for its process; after record_client() */
};

enum { OPCODES = 128 };

struct usage {
    int8_t ops[OPCODES]; /* request_op() by opcode; 0 until the first such request */
    char *prefix;
    struct count_file counts;
    struct usage_link *links; /* by id */
    size_t n_links;
    struct bytes opening;        /* the ids of the links whose clients have not received their new sessions */
    struct waiter *search_timer; /* NULL until the first search; on while a search has not ended */
    int64_t searches_paid_us;    /* when the past searches have used only their share of the time */
    struct socket_owner owner;   /* the result of the last search */
};

static struct usage_link *link_at(struct usage *u, int64_t id)
{
    if ((size_t)id >= u->n_links) {
        size_t n = 2 * (size_t)id + 16;
        u->links = xrealloc(u->links, n * sizeof *u->links);
        memset(u->links + u->n_links, 0, (n - u->n_links) * sizeof *u->links);
        u->n_links = n;
    }
    return &u->links[id];
}

/* --- the processes of clients, by which requests are attributed after their connection has closed --- */

static void record_process(struct usage *u, int64_t session)
{
    struct usage_record record = {USAGE_PROCESS, .session = session, .number = u->owner.pid};
    count_file_append(&u->counts, record, slice_str(u->owner.name));
    record.number = u->owner.inner_pid;
    if (u->owner.inner_pid != u->owner.pid) count_file_append(&u->counts, record, slice_str(u->owner.name));
}

/* Returns the time until the next step of a search is within its share; at most 0 if it is now. */
static int64_t search_delay_us(const struct usage *u)
{
    return u->searches_paid_us - SEARCH_BURST_US * SEARCH_SHARE - clock_us();
}

/* Makes one step of a search. The newest connection comes first, because its client may exit soon. */
static void search_process(void *messages)
{
    struct messages *o = messages;
    struct usage *u = o->usage;
    const struct conn *newest = NULL;
    if (!o->net) return;

    list_each(l, &o->net->conns[CONN_UP]) {
        const struct conn *c = list_entry(l, struct conn, of_state);
        const struct usage_link *link = c->kind == LINK_CLIENT && c->id >= 0 ? link_at(u, c->id) : NULL;
        if (link && link->is_recorded && !link->is_own && !link->search.has_ended) newest = c;
    }
    if (!newest) return;

    struct usage_link *link = link_at(u, newest->id);
    if (socket_search_step(&link->search, newest->fd, &u->owner)) record_process(u, link->session);
    if (u->searches_paid_us < clock_us()) u->searches_paid_us = clock_us();
    u->searches_paid_us += link->search.took_us * SEARCH_SHARE;
    waiter_after(u->search_timer, search_delay_us(u) > SEARCH_PAUSE_US ? search_delay_us(u) : SEARCH_PAUSE_US);
}

/* Makes the search begin after the reply to the present request. */
static void search_soon(struct messages *o)
{
    struct usage *u = o->usage;
    if (!u->search_timer) u->search_timer = waiter_timer(o->net->config.loop, search_process, o);
    waiter_after(u->search_timer, search_delay_us(u) > 0 ? search_delay_us(u) : 0);
}

/* --- counting --- */

static void take_connect(struct usage_link *link, struct slice frame)
{
    struct connect_request connect = {0};
    struct cursor c = cursor_slice(frame);
    connect_request_get(&c, &connect);
    *link = (struct usage_link){.state = LINK_IS_CONNECTED,
                                .is_own = connect_is_of_launcher(frame),
                                .is_first = connect.session_id == 0,
                                .is_restoring = connect.session_id != 0,
                                .active_us = clock_us(),
                                .session = connect.session_id};
}

/* Takes a frame of a client that has reconnected. Clients restore their watches before they send anything else, except
 * for their credentials. They divide a long list into frames of 128 kB, so a short frame is the last one. */
static void follow_restoring(struct usage_link *link, struct slice frame)
{
    enum { LONG_FRAME = 64 << 10 };
    struct request_header header = {0};
    struct cursor c = cursor_slice(frame);
    request_header_get(&c, &header);

    bool has_credentials = header.type == OP_AUTH || header.type == OP_SASL;
    bool has_watches = header.type == OP_SET_WATCHES || header.type == OP_SET_WATCHES2;
    link->is_restoring = has_credentials || (has_watches && frame.len >= LONG_FRAME);
    link->active_us = clock_us();
}

/* The session needs a record, because it cannot be recognised when it reconnects or expires. */
static void record_own(struct usage *u, int64_t session)
{
    const struct usage_record own = {USAGE_OWN_SESSION, .session = session};
    int fd = usage_file_open(u->prefix, USAGE_OWN, O_WRONLY | O_APPEND);
    if (fd < 0 || write(fd, &own, sizeof own) != sizeof own) count_file_append(&u->counts, own, SLICE_OF(""));
    if (fd >= 0) close(fd);
}

/* Records who the client of a session is: the launcher, or a process. */
static void record_client(struct messages *o, struct usage_link *link)
{
    if (link->is_recorded) return;
    link->is_recorded = true;
    if (link->is_own)
        record_own(o->usage, link->session);
    else
        search_soon(o);
}

/* Handles the first request of a connection that counts. */
static void begin_counting(struct messages *o, struct usage_link *link, int64_t id)
{
    struct core_client_status client;
    if (core_client_status(o->core, id, &client)) link->session = client.session;
    link->state = LINK_IS_COUNTED;
    record_client(o, link);
}

/* A session can expire without a request, so its client is recorded as soon as the session is open. Returns true while
 * the client waits for its session. */
static bool follow_opening(struct messages *o, int64_t id)
{
    enum { CONNECT_RESPONSE_BYTES = 40 };
    struct usage_link *link = link_at(o->usage, id);
    const struct conn *conn = (size_t)id < o->net->clients.cap ? o->net->clients.conns[id] : NULL;
    struct core_client_status client;
    if (!conn || link->state != LINK_IS_CONNECTED || !core_client_status(o->core, id, &client)) return false;
    if (!client.session) return true;

    link->session = client.session;
    record_client(o, link);

    bool is_withheld = conn->total_sent < CONNECT_RESPONSE_BYTES;
    const struct usage_record change = {USAGE_WITHHELD, .session = link->session, .number = is_withheld ? 1 : -1};
    if (is_withheld != link->is_withheld) count_file_append(&o->usage->counts, change, SLICE_OF(""));
    link->is_withheld = is_withheld;
    return is_withheld;
}

void usage_end_iteration(struct messages *o)
{
    struct bytes *opening = o->usage && o->core ? &o->usage->opening : NULL;
    if (!opening || opening->len == 0) return;

    size_t kept = 0;
    for (struct cursor ids = cursor_slice(bytes_slice(opening)); cursor_left(&ids) > 0;) {
        int64_t id = cursor_i64(&ids);
        if (!follow_opening(o, id)) continue;
        be64_put(opening->data + kept, (uint64_t)id);
        kept += sizeof id;
    }
    opening->len = kept;
}

/* Returns request_op(), which is too slow to call for each request. */
static int32_t op_of(struct usage *u, struct slice frame)
{
    enum { HEADER = 8 };
    if (frame.len < HEADER) return OP_ERROR;
    uint32_t xid = be32_get(frame.p), opcode = be32_get(frame.p + 4);
    if (xid > INT32_MAX || opcode >= OPCODES) return request_op(frame);
    if (u->ops[opcode] == 0) u->ops[opcode] = (int8_t)request_op(frame);
    return u->ops[opcode];
}

void usage_take_event(struct messages *o, const struct event *e)
{
    bool is_relevant = (e->type == EV_LINK_FRAME || e->type == EV_LINK_UP) && e->kind == LINK_CLIENT;
    if (!is_relevant || !o->usage) return;

    struct usage_link *link = link_at(o->usage, e->id);
    if (e->type == EV_LINK_UP) {
        *link = (struct usage_link){.state = LINK_IS_NEW};
        return;
    }
    if (link->state == LINK_IS_NEW) {
        take_connect(link, e->frame);
        if (link->is_first) bytes_i64(&o->usage->opening, e->id);
        return;
    }
    if (link->is_restoring) follow_restoring(link, e->frame);

    int32_t op = op_of(o->usage, e->frame);
    if (op == OP_ERROR || op == OP_CLOSE_SESSION) return;
    if (link->state == LINK_IS_CONNECTED) begin_counting(o, link, e->id);
    if (!link->is_own) count_file_add_request(&o->usage->counts, link->session, op, e->frame);
}

void usage_free(struct messages *o)
{
    if (!o->usage) return;
    count_file_close(&o->usage->counts);
    waiter_free(o->usage->search_timer);
    free(o->usage->links);
    bytes_free(&o->usage->opening);
    free(o->usage->prefix);
    free(o->usage);
    o->usage = NULL;
}

/* {"cmd":"count","prefix":"72756e2f31","id":1}
 * Starts to count requests. prefix is the path of the files without their suffix, in hexadecimal. The supervisor sends
 * the message before the process starts. */
static void count_requests(struct messages *o, struct slice line)
{
    struct bytes prefix = {0};
    message_hex(line, "prefix", &prefix);
    usage_free(o);
    o->usage = xcalloc(1, sizeof *o->usage);
    o->usage->counts.prefix = o->usage->prefix = bytes_text(&prefix);
    message_done(o, line);
}

/* --- the report --- */

struct report {
    struct bytes records;
    struct bytes path; /* reused */
    int64_t session;   /* whose watches are being added */
};

static void put_watch(void *report, struct slice path, unsigned data_modes, unsigned child_modes)
{
    struct report *r = report;
    const bool has[WATCH_KINDS] = {[WATCH_KIND_DATA] = data_modes & WATCH_ONCE,
                                   [WATCH_KIND_CHILD] = child_modes & WATCH_ONCE,
                                   [WATCH_KIND_PERSISTENT] = (data_modes | child_modes) & WATCH_PERSISTENT,
                                   [WATCH_KIND_RECURSIVE] = data_modes & WATCH_PERSISTENT_RECURSIVE};
    for (int16_t kind = 0; kind < WATCH_KINDS; kind++)
        if (has[kind])
            usage_record_put(&r->records, (struct usage_record){USAGE_WATCH, .type = kind, .session = r->session},
                             path);
}

static uint8_t connection_flags(const struct usage_link *link, const struct core_client_status *client)
{
    enum { IDLE_US = 1000 * 1000 };
    uint8_t flags = (uint8_t)((link->is_first ? USAGE_FIRST_CONNECTION : 0) | (link->is_own ? USAGE_OF_LAUNCHER : 0));

    /* A frame with watches may have arrived, and still wait for its execution. */
    bool has_queued_watches = !link->is_first && link->state == LINK_IS_CONNECTED && client->queued > 0;
    if (link->is_restoring || has_queued_watches) flags |= USAGE_RESTORING;
    if (client->queued == 0 && clock_us() - link->active_us >= IDLE_US) flags |= USAGE_IDLE;
    return flags;
}

static void put_connections(struct report *r, struct messages *o)
{
    list_each(l, &o->net->conns[CONN_UP]) {
        const struct conn *c = list_entry(l, struct conn, of_state);
        struct core_client_status client;
        if (c->kind != LINK_CLIENT || !core_client_status(o->core, c->id, &client) || !client.session) continue;

        char from[ADDRESS_TEXT_MAX];
        const struct usage_record record = {USAGE_CONNECTION, connection_flags(link_at(o->usage, c->id), &client),
                                            .session = client.session, .number = client.timeout_ms};
        usage_record_put(&r->records, record, slice_str(address_text(&c->from, from)));
        r->session = client.session;
        watch_each_of_client(core_watches(o->core), c->id, put_watch, r);
    }
}

static void put_ephemeral(void *report, const struct znode *n)
{
    struct report *r = report;
    bytes_clear(&r->path);
    znode_path(n, &r->path);

    bool is_sequential = znode_sequence(bytes_slice(&r->path), znode_cversion(n->parent)) != NO_SEQUENCE;
    const struct usage_record record = {USAGE_EPHEMERAL, is_sequential ? USAGE_SEQUENTIAL : USAGE_NOT_SEQUENTIAL,
                                        .session = znode_owner(n)};
    usage_record_put(&r->records, record, bytes_slice(&r->path));
}

static void put_ephemerals(struct report *r, const struct tree *t)
{
    int64_t session;
    int32_t timeout_ms;
    for (size_t at = 0; tree_session_next(t, &at, &session, &timeout_ms);)
        tree_each_ephemeral(t, session, put_ephemeral, r);
    for (size_t at = 0; tree_dead_session_next(t, &at, &session);) tree_each_ephemeral(t, session, put_ephemeral, r);
}

static void put_sessions(struct report *r, const struct core *core, const struct tree *t)
{
    struct usage_record record = {.kind = USAGE_SESSION};
    int32_t timeout_ms;
    for (size_t at = 0; tree_session_next(t, &at, &record.session, &timeout_ms);)
        usage_record_put(&r->records, record, SLICE_OF(""));

    record.flags = USAGE_LOCAL;
    for (size_t at = 0; core_local_session_next(core, &at, &record.session);)
        usage_record_put(&r->records, record, SLICE_OF(""));
}

/* Replaces the file in one step, because another command may be reading it. Returns false with errno on failure. */
static bool write_report(const char *prefix, const struct bytes *records)
{
    int fd = usage_file_open(prefix, USAGE_REPORT ".part", O_WRONLY | O_TRUNC);
    if (fd < 0) return false;
    errno = ENOSPC; /* the cause of a short write */
    bool is_written = records->len == 0 || write(fd, records->data, records->len) == (ssize_t)records->len;
    close(fd);

    char *part = xasprintf("%s" USAGE_REPORT ".part", prefix), *path = xasprintf("%s" USAGE_REPORT, prefix);
    is_written = is_written && rename(part, path) == 0;
    free(part);
    free(path);
    return is_written;
}

/* {"cmd":"counts","id":7}
 * Answers with an error if requests are missing in the files, and the file USAGE_UNCOUNTED cannot show this. */
static void confirm_counts(struct messages *o, struct slice line)
{
    if (o->usage && count_file_report_failure(&o->usage->counts))
        message_done(o, line);
    else
        message_refuse(o, line, "some requests were not counted");
}

/* {"cmd":"usage","id":7}
 * Writes the file USAGE_REPORT, and then answers. */
static void report_usage(struct messages *o, struct slice line)
{
    if (!o->usage) {
        message_refuse(o, line, "the control message \"count\" must come first");
        return;
    }
    struct report r = {0};
    put_connections(&r, o);
    put_sessions(&r, o->core, zab_tree(core_zab(o->core)));
    put_ephemerals(&r, zab_tree(core_zab(o->core)));

    if (count_file_report_failure(&o->usage->counts) && write_report(o->usage->prefix, &r.records))
        message_done(o, line);
    else
        message_refuse(o, line, strerror(errno));
    bytes_free(&r.records);
    bytes_free(&r.path);
}

const struct message usage_messages[] = {
    {"count", count_requests, true}, {"counts", confirm_counts, false}, {"usage", report_usage, false}, {0}};
