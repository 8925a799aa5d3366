/* Turns the findings of relayed_frames.h into events and records, and searches for the processes of the clients. */
#include "launcher/cluster/network/relayed_sessions.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/text/typed.h"
#include "base/xalloc.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/protocol/fields.h"
#include "os/clock.h"
#include "os/files/text.h"
#include "os/names/address.h"
#include "os/process/owner_records.h"
#include "os/process/platform.h"

enum {
    SEARCH_STEP_US = 1000, /* the supervisor's other work waits at most this long for the search */
    HOLD_MOST_MS = 4000    /* for a client that requests a very long session timeout, or none */
};

/* The search for the process of a client. It can outlast the connection. */
struct owner_lookup {
    struct list link; /* first, so that a pointer to it converts to the struct */
    struct socket_query query;
    struct session_tap *tap; /* NULL after the end of the connection */
    int64_t session;         /* 0 until the client has received it */
    int64_t held_until_us;
};

struct relayed_sessions {
    struct relayed_host host;
    int server;
    struct list taps, lookups;
    struct socket_search *search; /* NULL before the first lookup */
    struct event *next_step;
    pid_t last_pid;       /* see owner_records_add() */
    struct bytes records; /* that are not in the file yet */
    json_t *delayed;      /* the events that wait for the end of a pause */
    int64_t cut_us;       /* see relayed_sessions_take_answer() */
};

/* --- records --- */

static void add_record(void *sessions, struct usage_record record, struct slice text)
{
    usage_record_put(&((struct relayed_sessions *)sessions)->records, record, text);
}

/* The file is opened each time, because `reset` deletes it. */
static void write_records(struct relayed_sessions *s)
{
    if (s->records.len == 0) return;

    char *path = xasprintf(USAGE_FOLDER "/%d" USAGE_OF_RELAY, s->server);
    int fd = open(path, O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    bool is_written = fd >= 0 && write(fd, s->records.data, s->records.len) == (ssize_t)s->records.len;
    if (!is_written) usage_mark_uncounted(s->server, false);

    if (fd >= 0) close(fd);
    free(path);
    bytes_clear(&s->records);
}

/* --- processes --- */

static void end_hold(struct session_tap *tap)
{
    if (!tap || !tap->is_held) return;
    tap->is_held = false;
    tap->release(tap->arg);
}

static void on_search_step([[maybe_unused]] evutil_socket_t fd, [[maybe_unused]] short what, void *sessions)
{
    struct relayed_sessions *s = sessions;
    if (socket_search_run(s->search, clock_us() + SEARCH_STEP_US)) evtimer_add(s->next_step, &(struct timeval){0});

    list_each_safe(l, &s->lookups) {
        struct owner_lookup *lookup = (struct owner_lookup *)l;
        struct session_tap *tap = lookup->tap;
        if (lookup->query.is_pending) {
            if (clock_us() >= lookup->held_until_us) end_hold(tap);
            continue;
        }

        if (lookup->session) owner_records_add(lookup->session, &lookup->query.owner, &s->last_pid, add_record, s);
        if (tap) {
            tap->owner = lookup->query.owner;
            tap->lookup = NULL;
        }
        list_remove(l);
        free(lookup);
        end_hold(tap);
    }
    write_records(s);
}

/* Begins the search for the process, if its socket is on this machine. */
static void begin_lookup(struct session_tap *tap)
{
    struct relayed_sessions *s = tap->of;
    struct peer_socket peer = {0};
    int diag = -1;
    platform_peer_socket(&diag, tap->fd, &peer);
    if (diag >= 0) close(diag);
    if (peer.inode == 0) return;

    if (!s->search) s->search = socket_search_new();
    tap->lookup = xcalloc(1, sizeof *tap->lookup);
    tap->lookup->tap = tap;
    list_append(&s->lookups, &tap->lookup->link);
    socket_search_add(s->search, &tap->lookup->query, peer.inode, peer.user);
    evtimer_add(s->next_step, &(struct timeval){0});
}

/* --- findings --- */

static void take_connect(struct session_tap *tap)
{
    const struct relayed_frames *f = &tap->frames;
    if (f->is_reconnect || f->is_of_launcher) return;
    begin_lookup(tap);
    if (!tap->lookup) return;

    int64_t hold_ms = f->timeout_ms / OWNER_HOLD_PARTS;
    if (f->timeout_ms <= 0 || hold_ms > HOLD_MOST_MS) hold_ms = HOLD_MOST_MS;
    tap->lookup->held_until_us = clock_us() + (hold_ms * US_PER_MS);
    tap->is_held = true;
}

static void take_acceptance(struct session_tap *tap)
{
    struct relayed_sessions *s = tap->of;
    const struct relayed_frames *f = &tap->frames;
    int64_t now_us = clock_us();
    add_record(s, (struct usage_record){USAGE_RELAYED, .session = f->session, .number = now_us}, SLICE_OF(""));
    if (f->is_of_launcher) add_record(s, (struct usage_record){USAGE_OWN_SESSION, .session = f->session}, SLICE_OF(""));

    /* A process can pass its session to another one. Refused attempts during an election need no search. */
    if (f->is_reconnect) begin_lookup(tap);
    if (tap->lookup) tap->lookup->session = f->session;
    owner_records_add(f->session, &tap->owner, &s->last_pid, add_record, s);

    json_t *event = f->is_reconnect
                        ? EVENT_OBJECT(TRACE_SESSION_RESUMED, (session, f->session), (timeout, f->timeout_ms))
                        : EVENT_OBJECT(TRACE_SESSION_OPENED, (session, f->session), (timeout, f->timeout_ms));
    s->host.send(s->host.arg, event, now_us);
}

static void take_refusal(const struct session_tap *tap)
{
    const struct relayed_frames *f = &tap->frames;
    if (!f->is_reconnect) return;

    const char *reason = reason_text(f->has_wrong_password ? REASON_PASSWORD : REASON_SESSION_GONE);
    tap->of->host.send(tap->of->host.arg, EVENT_OBJECT(TRACE_SESSION_REFUSED, (session, f->session), (reason, reason)),
                       clock_us());
}

static void take_first_request(const struct session_tap *tap)
{
    const struct relayed_frames *f = &tap->frames;
    add_record(tap->of, (struct usage_record){USAGE_REQUESTS, .session = f->session}, SLICE_OF(""));
    if (f->is_reconnect)
        add_record(tap->of, (struct usage_record){USAGE_ACTIVE, .session = f->session, .number = clock_us()},
                   SLICE_OF(""));
}

/* Gives each new finding its effect. Those about requests wait until the client has its session. A client that has
 * abandoned its attempt never gets one. */
static void take_findings(struct session_tap *tap)
{
    struct relayed_sessions *s = tap->of;
    const struct relayed_frames *f = &tap->frames;
    unsigned news = f->seen & ~tap->handled;
    if (!(f->seen & SEEN_ACCEPTANCE)) news &= SEEN_CONNECT | SEEN_REFUSAL;
    if (!news || (tap->has_client_ended && !(tap->handled & SEEN_ACCEPTANCE))) return;
    tap->handled |= news;

    if (news & SEEN_CONNECT) take_connect(tap);
    if (news & SEEN_REFUSAL) take_refusal(tap);
    if (news & SEEN_ACCEPTANCE) take_acceptance(tap);
    if (news & SEEN_REQUEST) take_first_request(tap);
    if (news & SEEN_STATE) add_record(s, (struct usage_record){USAGE_STATEFUL, .session = f->session}, SLICE_OF(""));
    if (news & SEEN_CLOSE)
        s->host.send(s->host.arg, EVENT_OBJECT(TRACE_SESSION_CLOSED, (session, f->session)), clock_us());
    write_records(s);
}

/* --- one connection --- */

static bool has_session(const struct session_tap *tap)
{
    bool has_ended = tap->has_client_ended || tap->has_server_ended || (tap->handled & SEEN_CLOSE);
    return tap->of && (tap->handled & SEEN_ACCEPTANCE) && !has_ended;
}

void session_tap_begin(struct session_tap *tap, struct relayed_sessions *s, int fd, void (*release)(void *arg),
                       void *arg)
{
    *tap = (struct session_tap){.of = s, .fd = fd, .release = release, .arg = arg};
    list_append(&s->taps, &tap->link);
}

void session_tap_take_requests(struct session_tap *tap, struct slice bytes)
{
    if (!tap->of) return;
    relayed_frames_take_requests(&tap->frames, bytes);
    take_findings(tap);
}

void session_tap_take_replies(struct session_tap *tap, struct slice bytes)
{
    if (!tap->of) return;
    relayed_frames_take_replies(&tap->frames, bytes);
    take_findings(tap);
}

void session_tap_take_client_end(struct session_tap *tap, enum reason reason)
{
    bool had_session = has_session(tap);
    tap->has_client_ended = true;
    if (!had_session) return;

    /* A paused server detects the end only when it continues. The verdict relies on that order. */
    struct relayed_sessions *s = tap->of;
    json_t *event = EVENT_OBJECT(TRACE_SESSION_LEFT, (session, tap->frames.session), (reason, reason_text(reason)));
    if (s->host.is_paused(s->host.arg))
        json_array_append_new(s->delayed, event);
    else
        s->host.send(s->host.arg, event, clock_us());
}

void session_tap_take_server_end(struct session_tap *tap)
{
    if (has_session(tap) && !tap->of->cut_us) tap->of->cut_us = clock_us();
    tap->has_server_ended = true;
}

void session_tap_free(struct session_tap *tap)
{
    if (tap->of) list_remove(&tap->link);
    if (tap->lookup) tap->lookup->tap = NULL;
    relayed_frames_free(&tap->frames);
    *tap = (struct session_tap){0};
}

/* --- all connections --- */

struct relayed_sessions *relayed_sessions_new(struct event_base *base, int server, struct relayed_host host)
{
    struct relayed_sessions *s = xmalloc(sizeof *s);
    *s = (struct relayed_sessions){
        .host = host, .server = server, .next_step = evtimer_new(base, on_search_step, s), .delayed = json_array()};
    list_init(&s->taps);
    list_init(&s->lookups);
    return s;
}

void relayed_sessions_free(struct relayed_sessions *s)
{
    if (!s) return;
    list_each_safe(l, &s->taps) session_tap_free((struct session_tap *)l);
    socket_search_free(s->search);
    list_each_safe(l, &s->lookups) free(l);

    event_free(s->next_step);
    bytes_free(&s->records);
    json_decref(s->delayed);
    free(s);
}

static void put_connection(struct bytes *records, const struct session_tap *tap)
{
    const struct relayed_frames *f = &tap->frames;
    struct address peer = {.len = sizeof peer.v6};
    char text[ADDRESS_TEXT_MAX];
    const char *from = getpeername(tap->fd, &peer.any, &peer.len) == 0 ? address_text(&peer, text) : "";
    const struct usage_record connection = {USAGE_CONNECTION, f->is_of_launcher ? USAGE_OF_LAUNCHER : 0,
                                            .session = f->session, .number = f->timeout_ms};
    usage_record_put(records, connection, slice_str(from));

    /* A process in a sandbox has two pids. A command finds the one that is valid in its own namespace. */
    const struct usage_record process = {USAGE_PROCESS, .session = f->session, .number = tap->owner.pid};
    if (tap->owner.pid && tap->owner.pid == tap->owner.inner_pid)
        usage_record_put(records, process, slice_str(tap->owner.name));
}

bool relayed_sessions_report(const struct relayed_sessions *s, uint16_t inner_port)
{
    struct bytes records = {0};
    usage_record_put(&records, (struct usage_record){USAGE_INNER_PORT, .number = inner_port}, SLICE_OF(""));
    list_each(l, &s->taps) {
        const struct session_tap *tap = (const struct session_tap *)l;
        if (has_session(tap)) put_connection(&records, tap);
    }

    char *path = xasprintf(USAGE_FOLDER "/%d" USAGE_REPORT, s->server);
    bool is_written = file_replace_concurrently(path, bytes_text(&records), records.len, 0600);
    int error = errno;
    free(path);
    bytes_free(&records);
    errno = error;
    return is_written;
}

int64_t relayed_sessions_take_answer(struct relayed_sessions *s)
{
    if (!s->host.is_paused(s->host.arg)) {
        for (size_t i = 0; i < json_array_size(s->delayed); i++)
            s->host.send(s->host.arg, json_incref(json_array_get(s->delayed, i)), clock_us());
        json_array_clear(s->delayed);
    }

    int64_t cut_us = s->cut_us;
    s->cut_us = 0;
    return cut_us;
}
