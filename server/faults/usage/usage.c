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
#include "faults/usage/arrivals.h"
#include "faults/usage/count_file.h"
#include "net/conn.h"
#include "os/clock.h"
#include "tree/tree.h"
#include "tree/watch.h"
#include "wire/client_records.h"

/* A counted request that has no answer yet. */
struct unanswered {
    int32_t xid, opcode;
    struct usage_record *record;
    bool makes_stateful; /* if it succeeds */
};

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
    bool is_silent;    /* see USAGE_SILENT */
    bool is_stateful;  /* see USAGE_STATEFUL */
    int32_t wanted_ms; /* the session timeout that the client has requested */
    int64_t active_us; /* while it is restoring: the time of its last frame */
    int64_t session;
    struct bytes unanswered; /* struct unanswered, in the order of the answers */
};

enum { OPCODES = 128 };

struct usage {
    int8_t ops[OPCODES]; /* request_op() by opcode; 0 until the first such request */
    char *prefix;
    struct count_file counts;
    struct usage_link *links; /* by id */
    size_t n_links;
    struct arrivals *arrivals;

    /* The core can answer a request in the step in which it arrives, and so before it is counted. */
    struct early_answer {
        bool exists;
        int64_t client;
        int32_t error;
    } early;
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
                                .is_silent = true,
                                .wanted_ms = connect.timeout,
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

/* Returns true for the frames that a library sends by itself while it connects. */
static bool is_handshake(struct slice frame)
{
    struct request_header header = {0};
    struct cursor c = cursor_slice(frame);
    request_header_get(&c, &header);
    return header.type == OP_AUTH || header.type == OP_SASL || header.type == OP_SET_WATCHES ||
           header.type == OP_SET_WATCHES2;
}

/* Handles the first request of a connection that counts. */
static void begin_counting(struct messages *o, struct usage_link *link, int64_t id)
{
    struct core_client_status client;
    if (core_client_status(o->core, id, &client)) link->session = client.session;
    link->state = LINK_IS_COUNTED;
    arrivals_take_request(o->usage->arrivals, o->net, id);

    if (link->is_first || link->is_own) return;
    const struct usage_record active = {USAGE_ACTIVE, .session = link->session, .number = clock_us()};
    count_file_append(&o->usage->counts, active, SLICE_OF(""));
}

void usage_end_iteration(struct messages *o)
{
    if (o->usage && o->net) arrivals_end_iteration(o->usage->arrivals, o->net);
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

static void count_result(struct usage *u, struct usage_link *link, const struct unanswered *request, int32_t error)
{
    bool has_succeeded = count_file_add_result(request->record, error);
    if (!has_succeeded || !request->makes_stateful || link->is_stateful) return;

    link->is_stateful = true;
    count_file_append(&u->counts, (struct usage_record){USAGE_STATEFUL, .session = link->session}, SLICE_OF(""));
}

static void take_answer(void *messages, int64_t client, int32_t xid, int32_t opcode, int32_t error)
{
    struct usage *u = ((struct messages *)messages)->usage;
    if (!u) return;

    struct bytes *unanswered = &link_at(u, client)->unanswered;
    if (bytes_waiting(unanswered) == 0) {
        u->early = (struct early_answer){true, client, error};
        return;
    }

    /* The requests that are not counted, such as pings, are answered in between. */
    struct unanswered first;
    memcpy(&first, bytes_slice(unanswered).p, sizeof first);
    if (first.xid != xid || first.opcode != opcode) return;
    count_result(u, link_at(u, client), &first, error);
    bytes_consume(unanswered, sizeof first);
}

void usage_begin(struct messages *o)
{
    core_observe_answers(o->core, take_answer, o);
}

static void count_request(struct usage *u, struct usage_link *link, int32_t op, struct slice frame,
                          struct early_answer early)
{
    const struct unanswered request = {(int32_t)be32_get(frame.p), (int32_t)be32_get(frame.p + 4),
                                       count_file_add_request(&u->counts, link->session, op, frame),
                                       !link->is_stateful && request_makes_stateful(op, frame)};
    if (!request.record) return;

    if (early.exists)
        count_result(u, link, &request, early.error);
    else
        bytes_put(&link->unanswered, &request, sizeof request);
}

void usage_take_event(struct messages *o, const struct event *e)
{
    if (!o->usage) return;
    struct early_answer early = o->usage->early;
    early.exists &= early.client == e->id;
    o->usage->early.exists = false;

    bool is_relevant = (e->type == EV_LINK_FRAME || e->type == EV_LINK_UP) && e->kind == LINK_CLIENT;
    if (!is_relevant) return;

    struct usage_link *link = link_at(o->usage, e->id);
    if (e->type == EV_LINK_UP) {
        bytes_free(&link->unanswered);
        *link = (struct usage_link){.state = LINK_IS_NEW};
        arrivals_take_link(o->usage->arrivals, e->id);
        return;
    }
    if (link->state == LINK_IS_NEW) {
        take_connect(link, e->frame);
        arrivals_take_connect(o->usage->arrivals, o->net, e->id, e->frame);
        return;
    }
    if (link->is_restoring) follow_restoring(link, e->frame);
    if (link->is_silent) link->is_silent = is_handshake(e->frame);

    int32_t op = op_of(o->usage, e->frame);
    if (op == OP_ERROR || op == OP_CLOSE_SESSION) return;
    if (link->state == LINK_IS_CONNECTED) begin_counting(o, link, e->id);
    if (!link->is_own) count_request(o->usage, link, op, e->frame, early);
}

void usage_free(struct messages *o)
{
    if (!o->usage) return;
    count_file_close(&o->usage->counts);
    arrivals_free(o->usage->arrivals);
    for (size_t i = 0; i < o->usage->n_links; i++) bytes_free(&o->usage->links[i].unanswered);
    free(o->usage->links);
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
    o->usage->arrivals = arrivals_new(&o->usage->counts);
    message_done(o, line);
}

/* --- the report --- */

struct report {
    struct bytes records;
    struct bytes path; /* reused */
    int64_t session;   /* whose watches are being added */
    const struct tree *tree;
};

static void put_watch(void *report, struct slice path, unsigned data_modes, unsigned child_modes)
{
    struct report *r = report;
    const bool has[WATCH_KINDS] = {[WATCH_KIND_DATA] = data_modes & WATCH_ONCE,
                                   [WATCH_KIND_CHILD] = child_modes & WATCH_ONCE,
                                   [WATCH_KIND_PERSISTENT] = (data_modes | child_modes) & WATCH_PERSISTENT,
                                   [WATCH_KIND_RECURSIVE] = data_modes & WATCH_PERSISTENT_RECURSIVE};
    const struct znode *n = tree_find(r->tree, path);
    bool is_persistent = n && (znode_owner(n) == 0 || (znode_owner(n) == OWNER_CONTAINER && znode_child_count(n) > 0));

    struct usage_record record = {USAGE_WATCH, is_persistent ? USAGE_ON_PERSISTENT : 0, .session = r->session};
    for (record.type = 0; record.type < WATCH_KINDS; record.type++)
        if (has[record.type]) usage_record_put(&r->records, record, path);
}

static uint8_t connection_flags(const struct usage_link *link, const struct core_client_status *client)
{
    enum { IDLE_US = 1000 * 1000 };
    uint8_t flags = (uint8_t)((link->is_first ? USAGE_FIRST_CONNECTION : 0) | (link->is_own ? USAGE_OF_LAUNCHER : 0));

    /* A frame with watches may have arrived, and still wait for its execution. */
    bool has_queued_watches = !link->is_first && link->state == LINK_IS_CONNECTED && client->queued > 0;
    if (link->is_restoring || has_queued_watches) flags |= USAGE_RESTORING;
    if (client->queued == 0 && clock_us() - link->active_us >= IDLE_US) flags |= USAGE_IDLE;
    if (link->is_silent) flags |= USAGE_SILENT;
    if (link->wanted_ms > client->timeout_ms) flags |= USAGE_CAPPED;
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

        /* A process in a sandbox has two pids. A command finds the one that is valid in its own namespace. */
        const struct socket_owner owner = arrivals_owner(o->usage->arrivals, c->id);
        const struct usage_record process = {USAGE_PROCESS, .session = client.session, .number = owner.pid};
        if (owner.pid && owner.pid == owner.inner_pid) usage_record_put(&r->records, process, slice_str(owner.name));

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
    struct usage_record record = {USAGE_EPHEMERAL, is_sequential ? USAGE_SEQUENTIAL : USAGE_NOT_SEQUENTIAL,
                                  .session = znode_owner(n)};
    if (znode_data_size(n) == 0) record.flags |= USAGE_WITHOUT_DATA;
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
    struct report r = {.tree = zab_tree(core_zab(o->core))};
    put_connections(&r, o);
    put_sessions(&r, o->core, r.tree);
    put_ephemerals(&r, r.tree);

    if (count_file_report_failure(&o->usage->counts) && write_report(o->usage->prefix, &r.records))
        message_done(o, line);
    else
        message_refuse(o, line, strerror(errno));
    bytes_free(&r.records);
    bytes_free(&r.path);
}

const struct message usage_messages[] = {
    {"count", count_requests, true}, {"counts", confirm_counts, false}, {"usage", report_usage, false}, {0}};
