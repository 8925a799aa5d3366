/* Tests of the network layer with a fake core that records its input: real sockets on loopback, with ports that the
 * system chooses. */
#include "config.h" /* accept4 */

#include <arpa/inet.h>
#include <check.h>
#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/socket.h>
#ifdef __linux__
#include <sys/syscall.h>
#endif
#include <unistd.h>

#include "base/delay.h"
#include "faults/network.h"
#include "faults/request/requests.h"
#include "net/conn.h"
#include "net/net.h"
#include "os/clock.h"
#include "secure/sasl.h"
#include "tests/lib/needs.h"
#include "tests/lib/unit.h"
#include "wire/client_records.h"
#include "wire/proto.h"
#include "zab/metrics.h"

/* --- the fake core --- */

enum { NOTES = 256, LINKS = 64, FRAME_KEPT = 128 };

struct note {
    enum event_type type;
    enum link_kind kind;
    int64_t id;
    enum reason reason;
    int32_t len;
    uint8_t frame[FRAME_KEPT];
};

static struct {
    struct note notes[NOTES];
    size_t n_notes, seen;
    struct bytes outputs[4][LINKS];
    bool unwilling;           /* core_accepts_input() returns false */
    bool sessions;            /* every client has a session */
    bool close_on_frame;      /* sends "bye" and closes the connection */
    bool postpones;           /* the result of core_postpones() */
    int64_t cost;             /* of each frame except "p"; if set, "x" and each packet take a whole iteration */
    const struct link_op *op; /* the link op of the next step */
    int64_t largest_frame;    /* of each client */
    int alive;                /* number of EV_CLIENT_ALIVE, which get no note */
} fake;

static struct loop *loop;

/* Like a client that always has one expensive request waiting. It also uses up a share of postponed work. */
static void use_up_the_iteration(void *arg)
{
    (void)arg;
    int64_t until_us = clock_us() + 1000;
    while (!loop_late_at(loop, clock_us()) || clock_us() < until_us) continue;
}

int64_t core_cost(const struct core *c, int64_t client, struct slice frame)
{
    (void)c;
    (void)client;
    return slice_equal(frame, SLICE_OF("p")) ? 0 : fake.cost;
}

bool core_postpones(const struct core *c, int64_t client, struct slice frame)
{
    (void)c;
    (void)client;
    (void)frame;
    return fake.postpones;
}

void core_step(struct core *c, const struct event *e, struct update *u)
{
    (void)c;
    u->deadline_us = INT64_MAX;
    if (e->type == EV_CLIENT_ALIVE) {
        fake.alive++;
        return;
    }
    ck_assert_uint_lt(fake.n_notes, NOTES);
    struct note *n = &fake.notes[fake.n_notes++];
    *n = (struct note){e->type, e->kind, e->id, e->reason, e->frame.len, {0}};
    if (e->frame.len > 0) memcpy(n->frame, e->frame.p, (size_t)(e->frame.len < FRAME_KEPT ? e->frame.len : FRAME_KEPT));
    bool is_slow = fake.cost > 0 && (e->kind != LINK_CLIENT || slice_equal(e->frame, SLICE_OF("x")));
    if (e->type == EV_LINK_FRAME && is_slow) use_up_the_iteration(NULL);
    if (e->type == EV_LINK_FRAME && fake.close_on_frame) {
        bytes_put(&fake.outputs[e->kind][e->id], "bye", 3);
        update_output(u, e->kind, e->id);
        update_link(u, LINK_CLOSE, e->kind, e->id);
    }
    if (fake.op) update_link(u, fake.op->type, fake.op->kind, fake.op->id);
    fake.op = NULL;
}

struct bytes *core_output(struct core *c, enum link_kind kind, int64_t id)
{
    (void)c;
    return &fake.outputs[kind][id];
}

bool core_more(const struct core *c, enum link_kind kind, int64_t id)
{
    (void)c;
    (void)kind;
    (void)id;
    return false;
}

bool core_accepts_input(const struct core *c, enum link_kind kind, int64_t id)
{
    (void)c;
    (void)kind;
    (void)id;
    return !fake.unwilling;
}

bool core_client_status(const struct core *c, int64_t id, struct core_client_status *s)
{
    (void)c;
    (void)id;
    *s = (struct core_client_status){.session = fake.sessions, .largest_frame = fake.largest_frame};
    return true;
}

const struct zab *core_zab(const struct core *c)
{
    (void)c;
    return NULL;
}

int64_t zab_zxid(const struct zab *z)
{
    (void)z;
    return 0;
}

struct tree *zab_tree(const struct zab *z)
{
    (void)z;
    return NULL;
}

int64_t core_remembered(const struct core *c)
{
    (void)c;
    return -1;
}

void core_status(const struct core *c, struct core_status *s)
{
    (void)c;
    *s = (struct core_status){.leader = -1};
}

struct metrics *core_metrics(struct core *c)
{
    static struct metrics metrics;
    (void)c;
    return &metrics;
}

/* --- replaced system calls, whose results the test chooses --- */

static struct {
    const char *address; /* the address of every name; NULL: unknown */
    int error;           /* returned error; 0: none */
    atomic_int asked;
    pthread_mutex_t silent; /* while it is locked, no name server responds */
} names = {.silent = PTHREAD_MUTEX_INITIALIZER};

int getaddrinfo(const char *host, const char *service, const struct addrinfo *hints, struct addrinfo **found)
{
    (void)host;
    (void)service;
    (void)hints;
    names.asked++;
    pthread_mutex_lock(&names.silent);
    const char *address = names.address;
    pthread_mutex_unlock(&names.silent);
    if (names.error != 0) return names.error;
    if (!address) return EAI_NONAME;
    struct {
        struct addrinfo info;
        struct sockaddr_in at;
    } *one = calloc(1, sizeof *one);
    one->at = (struct sockaddr_in){.sin_family = AF_INET};
    inet_pton(AF_INET, address, &one->at.sin_addr);
    one->info =
        (struct addrinfo){.ai_family = AF_INET, .ai_addr = (struct sockaddr *)&one->at, .ai_addrlen = sizeof one->at};
    *found = &one->info;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    free(list);
}

#ifdef __linux__
static struct {
    int error; /* error instead of a connection; 0: none */
    int times; /* number of times; -1: always */
    int calls;
} accepting;

int accept4(int fd, struct sockaddr *a, socklen_t *len, int flags)
{
    accepting.calls++;
    if (accepting.error == 0 || accepting.times == 0) return (int)syscall(SYS_accept4, fd, a, len, flags);
    if (accepting.times > 0) accepting.times--;
    errno = accepting.error;
    return -1;
}
#endif

/* --- the network layer of server 2 of 3; the test simulates the other servers --- */

static struct net *net;
static int peer_listener[4]; /* 1 and 3: election ports */
static int leader_listener;  /* 3's quorum port */
static int reserved;         /* bound but not listening, so that the quorum port of 1 refuses connections */
static struct net_peer peers[3];
static int offenders, troubles;
static char said[512]; /* the last reported problem */

static struct sasl *accepts, *connects; /* NULL: no SASL between servers */
static bool sasl_required, sasl_asks;
static struct trace_event reported; /* the last event for the supervisor */

static int64_t asker;

/* "stmk" needs eight more bytes, and "wchc" is answered later. */
static enum net_word word(void *arg, int64_t who, struct slice bytes, struct bytes *answer)
{
    (void)arg;
    asker = who;
    if (memcmp(bytes.p, "stmk", 4) == 0 && bytes.len < 12) return WORD_MORE;
    if (memcmp(bytes.p, "wchc", 4) == 0) return WORD_LATER;
    if (memcmp(bytes.p, "ruok", 4) != 0 && memcmp(bytes.p, "stmk", 4) != 0) return WORD_NONE;
    bytes_put(answer, "imok", 4);
    return WORD_ANSWERED;
}

static void peer_rejected(void *arg, enum link_kind kind, int64_t id, enum reason reason, const struct address *from)
{
    (void)arg;
    (void)kind;
    (void)id;
    (void)reason;
    (void)from;
    offenders++;
}

static void trouble(void *arg, const char *text)
{
    (void)arg;
    snprintf(said, sizeof said, "%s", text);
    troubles++;
}

static void event(void *arg, const struct trace_event *e)
{
    (void)arg;
    reported = *e;
}

static uint16_t port_of(int fd)
{
    struct sockaddr_in a;
    socklen_t len = sizeof a;
    getsockname(fd, (struct sockaddr *)&a, &len);
    return ntohs(a.sin_port);
}

/* Returns a socket that is bound to a loopback address and listens if `listening` is true. Port 0 selects a free
 * one. */
static int listener_at(const char *host, uint16_t port, bool listening)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    inet_pton(AF_INET, host, &a.sin_addr);
    ck_assert_int_eq(bind(fd, (struct sockaddr *)&a, sizeof a), 0);
    if (listening) ck_assert_int_eq(listen(fd, 16), 0);
    return fd;
}

static int listener(bool listening)
{
    return listener_at("127.0.0.1", 0, listening);
}

static uint16_t own_port(enum net_port which)
{
    return address_port(net_address(net, which));
}

/* Servers wait for a message for this long before they close a connection. Most tests must not depend on it. */
enum { PATIENCE_MS = 60000, SHORT_MS = 100 };
static int patience_ms = PATIENCE_MS;
static struct conf conf;

static void start(void)
{
    char *why = NULL;
    enum net_port which;
    memset(&fake, 0, sizeof fake);
    offenders = troubles = 0;
    peer_listener[1] = listener(true);
    peer_listener[3] = listener(true);
    leader_listener = listener(true);
    reserved = listener(false);
    peers[0] = (struct net_peer){1, "127.0.0.1", port_of(reserved), port_of(peer_listener[1])};
    peers[1] = (struct net_peer){2, "127.0.0.1", 0, 0};
    peers[2] = (struct net_peer){3, "127.0.0.1", port_of(leader_listener), port_of(peer_listener[3])};
    loop = loop_new();
    conf = (struct conf){.myid = 2,
                         .core.tick_ms = 10 * PATIENCE_MS,
                         .serves_plain = true,
                         .client_address = "",
                         .max_client_cnxns = 5,
                         .max_buffer = JUTE_MAXBUFFER,
                         .connect_ms = patience_ms,
                         .sessionless_ms = patience_ms,
                         .quorum_sasl_required = sasl_required};
    struct net_config config = {.loop = loop,
                                .word = word,
                                .peer_rejected = peer_rejected,
                                .event = event,
                                .quorum_sasl_accept = accepts,
                                .quorum_sasl_connect = connects,
                                .quorum_sasl_asks = sasl_asks,
                                .trouble = trouble};
    net = net_new(&conf, &config);
    net_set_peers(net, peers, 3);
    ck_assert_msg(net_bind(net, &which, &why) == 0, "%s", why);
    ck_assert_int_eq(net_listen(net, &which, &why), 0);
}

/* For tests in which a connection is closed because no message arrives. */
static void start_impatient(void)
{
    patience_ms = SHORT_MS;
    start();
}

static void finish(void)
{
    patience_ms = PATIENCE_MS;
    net_free(net);
    loop_free(loop);
    close(peer_listener[1]);
    close(peer_listener[3]);
    close(leader_listener);
    close(reserved);
    for (int k = 0; k < 4; k++)
        for (int i = 0; i < LINKS; i++) bytes_free(&fake.outputs[k][i]);
}

static void settle(void)
{
    net_go_on(net);
    for (struct update *u; (u = net_take_update(net)); net_go_on(net)) {
        net_carry_out(net, u);
        update_clear(u);
    }
}

static void iterate(bool block)
{
    loop_iterate(loop, block);
    settle();
    loop_iteration_end(loop);
}

/* Waits for the next event of the core and returns it. */
static struct note *next(void)
{
    while (fake.seen == fake.n_notes) iterate(true);
    return &fake.notes[fake.seen++];
}

static void expect(enum event_type type, enum link_kind kind, int64_t id, enum reason reason)
{
    struct note *n = next();
    ck_assert_int_eq(n->type, type);
    ck_assert_int_eq(n->kind, kind);
    ck_assert_int_eq(n->id, id);
    if (type == EV_LINK_DOWN) ck_assert_msg(n->reason == reason, "%s", reason_text(n->reason));
}

/* Requests a link op as the core. */
static void ask(enum link_op_type type, enum link_kind kind, int64_t id)
{
    const struct link_op op = {type, kind, id};
    struct event e = {.type = EV_TIME};
    fake.op = &op;
    net_step(net, &e);
    fake.seen = fake.n_notes;
    settle();
}

/* --- the other servers: blocking sockets, while the event loop of the layer runs --- */

static int connect_to(uint16_t port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_eq(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    return fd;
}

static int client(void)
{
    return connect_to(own_port(PORT_CLIENT));
}

static bool ready(int fd, int ms)
{
    struct pollfd p = {.fd = fd, .events = POLLIN};
    return poll(&p, 1, ms) == 1;
}

/* Runs the event loop until data arrive. */
static void await(int fd)
{
    while (!ready(fd, 1)) iterate(false);
}

static void expect_bytes(int fd, const void *bytes, size_t len)
{
    uint8_t got[256];
    size_t n = 0;
    while (n < len) {
        await(fd);
        ssize_t r = read(fd, got + n, len - n);
        ck_assert_int_gt(r, 0);
        n += (size_t)r;
    }
    ck_assert_mem_eq(got, bytes, len);
}

static void expect_end(int fd)
{
    char c;
    await(fd);
    ck_assert_int_le(read(fd, &c, 1), 0);
    close(fd);
}

static int take(int fd)
{
    await(fd);
    return accept(fd, NULL, NULL);
}

static void put(int fd, const void *p, size_t n)
{
    ck_assert_int_eq(write(fd, p, n), (ssize_t)n);
}

static struct bytes hello_of(int64_t sid, const char *address)
{
    struct bytes b = {0};
    election_hello_put(&b, sid, slice_str(address));
    return b;
}

static int say_hello_at(int64_t sid, const char *address)
{
    int fd = connect_to(own_port(PORT_ELECTION));
    struct bytes b = hello_of(sid, address);
    put(fd, b.data, b.len);
    bytes_free(&b);
    return fd;
}

static int say_hello(int64_t sid)
{
    return say_hello_at(sid, "127.0.0.1:1");
}

static void expect_hello(int fd)
{
    char address[ADDRESS_TEXT_MAX];
    snprintf(address, sizeof address, "127.0.0.1:%u", own_port(PORT_ELECTION));
    struct bytes b = hello_of(2, address);
    expect_bytes(fd, b.data, b.len);
    bytes_free(&b);
}

static const char frame[] = "\0\0\0\3abc";
enum { FRAME = 7 };

/* --- the election port --- */

static int channel_to_1(void)
{
    ask(LINK_OPEN, LINK_ELECTION, 1);
    int fd = take(peer_listener[1]);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    return fd;
}

CASE("net", start, finish)

TEST(we_connect_to_the_smaller)
{
    ask(LINK_OPEN, LINK_ELECTION, 1);
    bytes_put(&fake.outputs[LINK_ELECTION][1], "vote", 4);
    int fd = take(peer_listener[1]);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    ask(LINK_OPEN, LINK_ELECTION, 1); /* the channel exists already, so nothing happens */
    put(fd, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    ck_assert_int_eq(fake.notes[fake.seen - 1].len, 3);
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
}

TEST(we_knock_at_the_larger)
{
    ask(LINK_OPEN, LINK_ELECTION, 3);
    int fd = take(peer_listener[3]);
    expect_hello(fd);
    expect_end(fd);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    fd = say_hello(3);
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    ask(LINK_CLOSE, LINK_ELECTION, 3);
    expect_end(fd);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
}

TEST(a_knock_that_is_not_answered)
{
    conf.connect_ms = 20 * SHORT_MS; /* includes the connection and the hello message */
    ask(LINK_OPEN, LINK_ELECTION, 3);
    int fd = take(peer_listener[3]);
    expect_hello(fd);
    expect_end(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_TIMEOUT);
}

TEST(a_knock_that_nobody_took)
{
    ask(LINK_OPEN, LINK_ELECTION, 3);
    await(peer_listener[3]);
    iterate(false);
    shutdown(peer_listener[3], SHUT_RDWR); /* like a process that ends with connections in its backlog */
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_RESET);
}

TEST(refused)
{
    close(peer_listener[1]);
    close(peer_listener[3]);
    for (int64_t sid = 1; sid <= 3; sid += 2) {
        ask(LINK_OPEN, LINK_ELECTION, sid);
        expect(EV_LINK_DOWN, LINK_ELECTION, sid, REASON_REFUSED);
    }
    peer_listener[1] = listener(true);
    peer_listener[3] = listener(true);
}

TEST(the_larger_replaces_its_channel)
{
    int old = say_hello(3);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    int fd = say_hello(3);
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_CLOSED);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    expect_end(old);
    put(fd, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    close(fd);
}

/* A server that requests a connection waits for a vote. The layer makes the core send it: the core receives a
 * notification without a vote. */
static void expect_question(int64_t sid)
{
    struct notification n;
    expect(EV_LINK_FRAME, LINK_ELECTION, sid, 0);
    const struct note *last = &fake.notes[fake.seen - 1];
    ck_assert(notification_get(slice_of(last->frame, (size_t)last->len), &n));
    ck_assert_int_eq(n.state, PEER_LOOKING);
    ck_assert_int_eq(n.leader, INT64_MIN);
}

TEST(the_smaller_knocks)
{
    expect_end(say_hello(1));
    int fd = take(peer_listener[1]);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    expect_question(1);
    /* A connect-back request immediately afterwards has crossed our connection, so the channel stays ... */
    struct peer *smaller = peer_find(net, 1);
    smaller->channel->since_us += PATIENCE_MS * INT64_C(1000); /* however long this test takes */
    expect_end(say_hello(1));
    ck_assert(!ready(peer_listener[1], 0));
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    /* ... unless it breaks: then the request was meant for it. */
    ck_assert_int_ne(smaller->crossed_us, 0);
    smaller->crossed_us += PATIENCE_MS * INT64_C(1000);
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    fd = take(peer_listener[1]);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    close(fd);
}

/* A listener with a full queue is silent, like a closed port in WSL2. */
TEST_IF(a_request_replaces_an_unanswered_attempt, machine_refuses_at_bound_port(), NO_REFUSAL)
{
    ck_assert_int_eq(listen(peer_listener[1], 0), 0);
    int queued = connect_to(port_of(peer_listener[1]));
    await(peer_listener[1]);
    ask(LINK_OPEN, LINK_ELECTION, 1);
    struct peer *smaller = peer_find(net, 1);
    while (!smaller->attempt || smaller->attempt->fd < 0) iterate(false);
    int unanswered = dup(smaller->attempt->fd); /* keeps its port from the next attempt */

    expect_end(say_hello(1));
    ck_assert_uint_ne(port_of(smaller->attempt->fd), port_of(unanswered));
    close(unanswered);
    close(queued);
}

TEST(old_hello)
{
    static const uint8_t sid[8] = {0, 0, 0, 0, 0, 0, 0, 3};
    int fd = connect_to(own_port(PORT_ELECTION));
    put(fd, sid, sizeof sid);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    close(fd);
}

CASE("silence", start_impatient, finish)

TEST(strangers_disturb_nobody)
{
    int fd = say_hello(3);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    expect_end(say_hello_at(0, "nowhere")); /* a smaller sid with an unknown address to connect back to */
    expect_end(say_hello(2));
    expect_end(say_hello(INT64_MAX));
    expect_end(say_hello(-3));
    int malformed = connect_to(own_port(PORT_ELECTION));
    put(malformed, "\xff\xff\xff\xff\xff\xff\xff\xff", 8);
    expect_end(malformed);
    ck_assert_int_eq(offenders, 5);
    int silent = connect_to(own_port(PORT_ELECTION));
    put(silent, "\xff\xff", 2);
    expect_end(silent); /* after hello_ms */
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    put(fd, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    put(fd, "\0\0\0\0", 4);
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_MALFORMED);
    close(fd);
}

CASE("net", start, finish)

/* A server that only a newer configuration lists gets a channel like any other. Its next connection replaces the old
 * one, and the number of such channels is limited. */
TEST(strangers_are_heard)
{
    enum { ROOM = 8 };
    int first = say_hello(9);
    expect(EV_LINK_UP, LINK_ELECTION, 9, 0);
    int again = say_hello(9);
    expect(EV_LINK_DOWN, LINK_ELECTION, 9, REASON_CLOSED);
    expect(EV_LINK_UP, LINK_ELECTION, 9, 0);
    expect_end(first);
    put(again, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 9, 0);
    int others[ROOM];
    for (int i = 1; i < ROOM; i++) {
        others[i] = say_hello(9 + i);
        expect(EV_LINK_UP, LINK_ELECTION, 9 + i, 0);
    }
    expect_end(say_hello(99));
    close(again);
    expect(EV_LINK_DOWN, LINK_ELECTION, 9, REASON_CLOSED);
    int fd = say_hello(99);
    expect(EV_LINK_UP, LINK_ELECTION, 99, 0);
    close(fd);
    for (int i = 1; i < ROOM; i++) close(others[i]);
}

/* The server connects back to a peer with a smaller sid, at the address in its hello message. */
TEST(a_smaller_stranger_is_called_back)
{
    char at[ADDRESS_TEXT_MAX];
    int theirs = listener(true);
    snprintf(at, sizeof at, "127.0.0.1:%u", port_of(theirs));
    expect_end(say_hello_at(0, at));
    int fd = take(theirs);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 0, 0);
    expect_question(0);
    put(fd, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 0, 0);
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 0, REASON_CLOSED);
    ck_assert_int_eq(offenders, 0);
    close(theirs);
}

/* --- dynamic membership --- */

TEST(members_come_and_go)
{
    int at_1 = channel_to_1(), of_3 = say_hello(3), new = listener(true);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    const struct net_peer now[] = {peers[0], peers[1], {0, "127.0.0.1", 1, port_of(new)}};
    net_set_peers(net, now, 3);
    put(at_1, frame, FRAME); /* the channels of remaining and of removed members stay open */
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    put(of_3, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    ask(LINK_OPEN, LINK_ELECTION, 0);
    int at_0 = take(new);
    expect(EV_LINK_UP, LINK_ELECTION, 0, 0);
    close(of_3);
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_CLOSED);
    ask(LINK_OPEN, LINK_LEADER, 3); /* its address is unknown */
    expect(EV_LINK_DOWN, LINK_LEADER, 3, REASON_REFUSED);
    close(at_0);
    close(at_1);
    close(new);
}

/* During a change, a member may be at its old or its new address. */
TEST(a_member_is_looked_for_at_both_places)
{
    int moved = listener(true);
    const struct net_peer both[] = {peers[0], peers[1], peers[2], {1, "127.0.0.1", 1, port_of(moved)}};
    net_set_peers(net, both, 4);
    close(channel_to_1());
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    close(peer_listener[1]);
    ask(LINK_OPEN, LINK_ELECTION, 1);
    int fd = take(moved);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    close(moved);
    ask(LINK_OPEN, LINK_ELECTION, 1);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_REFUSED);
    peer_listener[1] = listener(false);
}

TEST(a_port_moves)
{
    char *why = NULL;
    int taken = listener(true), free_one = listener(false);
    uint16_t old = own_port(PORT_CLIENT), new = port_of(free_one);
    close(free_one);
    ck_assert_int_eq(net_move(net, PORT_CLIENT, "127.0.0.1", port_of(taken), &why), -1);
    ck_assert_ptr_nonnull(strstr(why, "in use"));
    ck_assert_uint_eq(own_port(PORT_CLIENT), old);
    int fd = client();
    put(fd, "ru", 2);
    iterate(false);
    ck_assert_msg(net_move(net, PORT_CLIENT, "127.0.0.1", new, &why) == 0, "%s", why);
    ck_assert_uint_eq(own_port(PORT_CLIENT), new);
    put(fd, "ok", 2); /* existing connections stay open */
    expect_bytes(fd, "imok", 4);
    close(client());
    /* The same port is used for all addresses, so the old listener must be closed first. */
    ck_assert_msg(net_move(net, PORT_CLIENT, "0.0.0.0", new, &why) == 0, "%s", why);
    close(client());
    ck_assert_int_eq(net_move(net, PORT_CLIENT, "0.0.0.0", new, &why), 0);
    free(why);
    close(taken);
    close(fd);
}

/* --- name lookups --- */

/* The name has a new address, like that of a restarted container. */
TEST_IF(a_peer_that_moves_is_found, machine_has_address("127.0.0.2"), "this machine has no address 127.0.0.2")
{
    uint16_t port = port_of(peer_listener[1]);
    peers[0].host = peers[2].host = "a-name";
    net_set_peers(net, peers, 3);
    names.address = "127.0.0.1";
    int fd = channel_to_1();
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    close(peer_listener[1]);
    peer_listener[1] = listener_at("127.0.0.2", port, true);
    names.address = "127.0.0.2";
    close(channel_to_1());
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    port = port_of(leader_listener);
    close(leader_listener);
    leader_listener = listener_at("127.0.0.2", port, true);
    ask(LINK_OPEN, LINK_LEADER, 3);
    fd = take(leader_listener);
    expect(EV_LINK_UP, LINK_LEADER, 3, 0);
    close(fd);
    ck_assert_int_eq(names.asked, 3);
    ck_assert_int_eq(troubles, 0);
}

TEST(a_silent_name_server_holds_up_nobody)
{
    conf.connect_ms = SHORT_MS;
    peers[0].host = "a-name";
    net_set_peers(net, peers, 3);
    names.address = "127.0.0.1";
    pthread_mutex_lock(&names.silent);
    ask(LINK_OPEN, LINK_ELECTION, 1);
    int fd = client();
    put(fd, "ruok", 4);
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_TIMEOUT);
    conf.connect_ms = PATIENCE_MS;
    ck_assert_ptr_nonnull(strstr(said, "a-name: "));
    ask(LINK_OPEN, LINK_ELECTION, 1);
    ask(LINK_CLOSE, LINK_ELECTION, 1);
    ask(LINK_OPEN, LINK_ELECTION, 1);
    while (names.asked == 0) iterate(false);
    ck_assert_int_eq(names.asked, 1); /* all requests wait for one lookup */
    ck_assert_int_eq(troubles, 1);
    pthread_mutex_unlock(&names.silent);
    fd = take(peer_listener[1]);
    expect_hello(fd);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    close(fd);
}

TEST(a_port_does_not_wait_for_a_silent_name_server)
{
    char *why = NULL;
    uint16_t port = own_port(PORT_QUORUM);
    names.address = "127.0.0.1";
    pthread_mutex_lock(&names.silent);
    ck_assert_int_eq(net_move(net, PORT_QUORUM, "a-name", port, &why), -1);
    pthread_mutex_unlock(&names.silent);
    ck_assert_ptr_nonnull(strstr(why, "a-name: "));
    free(why);
    ck_assert_uint_eq(own_port(PORT_QUORUM), port);
    close(connect_to(port));
}

TEST(a_name_that_nobody_knows)
{
    peers[0].host = "no-name";
    net_set_peers(net, peers, 3);
    names.address = NULL;
    for (int i = 0; i < 3; i++) {
        ask(LINK_OPEN, LINK_ELECTION, 1);
        expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_REFUSED);
        ask(LINK_OPEN, LINK_LEADER, 1);
        expect(EV_LINK_DOWN, LINK_LEADER, 1, REASON_REFUSED);
    }
    ck_assert_int_eq(troubles, 1); /* reported once, not for each attempt */
    ck_assert_ptr_nonnull(strstr(said, "no-name: "));
}

/* --- the quorum port --- */

static const uint8_t ping[] = {0, 0, 0, 5, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff};

TEST(leader)
{
    ask(LINK_OPEN, LINK_LEADER, 3);
    int fd = take(leader_listener);
    expect(EV_LINK_UP, LINK_LEADER, 3, 0);
    put(fd, ping, sizeof ping);
    expect(EV_LINK_FRAME, LINK_LEADER, 3, 0);
    ask(LINK_CLOSE, LINK_LEADER, 3);
    expect_end(fd);
}

TEST_IF(a_leader_that_does_not_listen, machine_refuses_at_bound_port(), NO_REFUSAL)
{
    ask(LINK_OPEN, LINK_LEADER, 1);
    expect(EV_LINK_DOWN, LINK_LEADER, 1, REASON_REFUSED);
}

TEST(learners)
{
    int a = connect_to(own_port(PORT_QUORUM)), b = connect_to(own_port(PORT_QUORUM));
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    expect(EV_LINK_UP, LINK_LEARNER, 1, 0);
    for (size_t i = 0; i < sizeof ping; i++) {
        put(a, ping + i, 1);
        iterate(false);
    }
    expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    put(b, "\0\0\0\x63\0\0\0\0\0\0\0\0\0\0\0\0", 16);
    expect(EV_LINK_DOWN, LINK_LEARNER, 1, REASON_MALFORMED);
    expect_end(b);
    close(a);
    expect(EV_LINK_DOWN, LINK_LEARNER, 0, REASON_CLOSED);
}

/* A learner serves its clients as long as packets arrive, but the leader no longer reads its reports of sessions. */
TEST(a_disconnected_learner_does_not_receive_its_whole_backlog)
{
    enum { PIECE = 16384, BACKLOG = 4096 * PIECE };
    static uint8_t piece[PIECE];
    int fd = connect_to(own_port(PORT_QUORUM));
    setsockopt(fd, SOL_SOCKET, SO_RCVBUF, &(int){4 * PIECE}, sizeof(int));
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    for (int i = 0; i < BACKLOG / PIECE; i++) bytes_put(&fake.outputs[LINK_LEARNER][0], piece, PIECE);
    ask(LINK_CLOSE, LINK_LEARNER, 0);

    /* The learner reads at most 4 MB a second. */
    int64_t began_us = clock_us(), received = 0;
    for (ssize_t got = 1; got > 0; received += got) {
        while (received > 4 * (clock_us() - began_us)) iterate(false);
        await(fd);
        got = read(fd, piece, PIECE);
    }
    ck_assert_int_lt(received, BACKLOG);
    close(fd);
}

/* --- clients --- */

TEST(words)
{
    int fd = client();
    put(fd, "ruok\n", 5);
    shutdown(fd, SHUT_WR);
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
    fd = client();
    put(fd, "what", 4);
    expect_end(fd);
    fd = client();
    put(fd, "stmk", 4);
    iterate(true);
    put(fd, "12345678", 8);
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
    ck_assert_uint_eq(fake.n_notes, 0);
}

static void look_at_asker(void *arg, const struct net_client *c)
{
    ck_assert(c->asks && !c->reading && c->id == -1);
    ++*(int *)arg;
}

/* Some answers take time. Meanwhile the client counts as connected and may disconnect. */
TEST(late_answers)
{
    enum { LONG = 8 << 20 };
    struct bytes answer = {0};
    int seen = 0;
    size_t at = 0;
    int fd = client();
    put(fd, "wchc", 4);
    asker = 0;
    while (asker == 0) iterate(true);
    ck_assert(net_awaits_answer(net, asker) && !net_awaits_answer(net, asker + 1));
    ck_assert(!net_each_client(net, &at, 100, look_at_asker, &seen));
    ck_assert_int_eq(seen, 1);
    memset(bytes_room(&answer, LONG), 'x', LONG);
    bytes_grew(&answer, LONG);
    ck_assert(net_answer(net, asker, &answer));
    ck_assert_uint_eq(answer.len, 0);
    ck_assert(!net_awaits_answer(net, asker));
    static char got[1 << 16];
    for (size_t all = 0; all < LONG;) {
        iterate(false);
        ssize_t n = recv(fd, got, sizeof got, MSG_DONTWAIT);
        ck_assert(n != 0);
        if (n > 0) all += (size_t)n;
    }
    expect_end(fd);
    fd = client();
    put(fd, "wchc", 4);
    int64_t former = asker;
    while (asker == former) iterate(true);
    close(fd);
    bytes_put(&answer, "y", 1);
    ck_assert(net_answer(net, asker, &answer));
    iterate(false);
    ck_assert(!net_answer(net, asker, &answer));
    ck_assert_uint_eq(fake.n_notes, 0);
}

TEST(client_frames)
{
    fake.sessions = true;
    int fd = client();
    for (int i = 0; i < FRAME - 1; i++) {
        put(fd, frame + i, 1);
        iterate(true);
        ck_assert_uint_eq(fake.n_notes, 0); /* the core receives only complete frames */
    }
    put(fd, frame + FRAME - 1, 1);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    ck_assert_mem_eq(fake.notes[fake.seen - 1].frame, "127.0.0.1", 9);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    ck_assert_mem_eq(fake.notes[fake.seen - 1].frame, "abc", 3);
    /* Sends the longest frame in pieces. */
    static uint8_t longest[4 + JUTE_MAXBUFFER];
    be32_put(longest, JUTE_MAXBUFFER);
    for (size_t at = 0; at < sizeof longest;) {
        ssize_t n = send(fd, longest + at, sizeof longest - at, MSG_DONTWAIT);
        if (n > 0) at += (size_t)n;
        iterate(false);
    }
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    ck_assert_int_eq(fake.notes[fake.seen - 1].len, JUTE_MAXBUFFER);
    close(fd);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_CLOSED);
}

TEST(bad_lengths)
{
    static const char *const lengths[] = {"\xff\xff\xff\xff", "\x7f\xff\xff\xff", "\0\x10\0\0", "\x80\0\0\0"};
    for (int i = 0; i < 4; i++) {
        int fd = client();
        put(fd, lengths[i], 4);
        expect_end(fd);
    }
    ck_assert_uint_eq(fake.n_notes, 0);
    fake.sessions = true;
    int fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    put(fd, "\0\x10\0\0", 4);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_TOO_LONG);
    expect_end(fd);
}

TEST(paused)
{
    fake.sessions = fake.unwilling = true;
    int fd = client();
    put(fd, "\0\0\0\1a\0\0\0\1b\0\0\0\1c\0\0", 17);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    put(fd, "\0\1d", 3);
    for (int i = 0; i < 10; i++) iterate(false);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    fake.unwilling = false;
    for (char c = 'b'; c <= 'd'; c++) {
        settle();
        expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
        ck_assert_int_eq(fake.notes[fake.seen - 1].frame[0], c);
    }
    close(fd);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_CLOSED);
}

TEST(a_paused_connection_continues_while_other_work_fills_each_iteration)
{
    fake.sessions = fake.unwilling = true;
    int fd = client();
    put(fd, "\0\0\0\1a\0\0\0\1b", 10);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);

    int busy[2];
    ck_assert_int_eq(pipe(busy), 0);
    ck_assert_int_eq(write(busy[1], "x", 1), 1);
    struct waiter *hog = waiter_read(loop, busy[0], use_up_the_iteration, NULL);
    waiter_on(hog);

    fake.unwilling = false;
    for (int i = 0; i < 100 && fake.seen == fake.n_notes; i++) iterate(true);
    ck_assert_uint_gt(fake.n_notes, fake.seen);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);

    waiter_free(hog);
    close(busy[0]);
    close(busy[1]);
    close(fd);
}

enum { HERD = 40 };

/* Connects HERD clients, which get the ids from 0. Each sends a first frame. */
static void herd_connect(int *fds)
{
    conf.max_client_cnxns = 0;
    fake.sessions = true;
    for (int i = 0; i < HERD; i++) {
        fds[i] = client();
        put(fds[i], "\0\0\0\1p", 5);
        expect(EV_LINK_UP, LINK_CLIENT, i, 0);
        expect(EV_LINK_FRAME, LINK_CLIENT, i, 0);
    }
    fake.cost = COST_EXPENSIVE;
}

/* Returns the number of other events that the core receives before `frames` frames of this link. */
static int events_before(int frames, enum link_kind kind, int64_t id)
{
    int others = 0;
    while (frames > 0) {
        const struct note *n = next();
        if (n->type == EV_LINK_FRAME && n->kind == kind && n->id == id)
            frames--;
        else
            others++;
    }
    return others;
}

TEST(a_ping_overtakes_the_expensive_requests_of_other_clients)
{
    int fds[HERD];
    herd_connect(fds);
    for (int i = 1; i < HERD; i++) put(fds[i], "\0\0\0\1x", 5);
    put(fds[0], "\0\0\0\1p", 5);

    int before = events_before(1, LINK_CLIENT, 0);
    ck_assert_int_lt(before, HERD / 2);
    for (int i = before + 1; i < HERD; i++) ck_assert_int_eq(next()->frame[0], 'x');
    for (int i = 0; i < HERD; i++) close(fds[i]);
}

TEST(many_cheap_requests_of_one_client_are_expensive_together)
{
    int fds[HERD];
    herd_connect(fds);
    fake.cost = COST_EXPENSIVE / 2;
    for (int i = 1; i < HERD; i++) put(fds[i], "\0\0\0\1a\0\0\0\1x", 10);
    put(fds[0], "\0\0\0\1p", 5);

    int slow = 0;
    for (const struct note *n; (n = next())->id != 0;) slow += n->frame[0] == 'x';
    ck_assert_int_lt(slow, HERD / 2);
    for (int i = 0; i < HERD; i++) close(fds[i]);
}

/* The queues are served in changing orders, and the connection moves between them. */
TEST(expensive_requests_continue_without_other_events)
{
    enum { REQUESTS = 30 };
    fake.sessions = true;
    fake.cost = COST_EXPENSIVE;
    int fd = client();
    for (int i = 0; i < REQUESTS; i++) put(fd, "\0\0\0\1x", 5);

    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    for (int i = 0; i < REQUESTS; i++) expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    close(fd);
}

TEST(a_postponed_request_is_kept)
{
    fake.sessions = fake.postpones = true;
    int fd = client();
    put(fd, "\0\0\0\1a", 5);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    for (int i = 0; i < 10; i++) iterate(false);
    ck_assert_uint_eq(fake.seen, fake.n_notes);

    fake.postpones = false;
    settle();
    ck_assert_int_eq(next()->frame[0], 'a');
    close(fd);
}

TEST(a_paused_link_between_servers_does_not_wait_for_all_paused_clients)
{
    enum { PACKETS = 6 };
    int fds[HERD];
    herd_connect(fds);
    int learner = connect_to(own_port(PORT_QUORUM));
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    for (int i = 0; i < HERD; i++) put(fds[i], "\0\0\0\1x\0\0\0\1x\0\0\0\1x\0\0\0\1x", 20);
    for (int i = 0; i < HERD; i++) next();

    uint8_t packets[PACKETS][sizeof ping];
    for (int i = 0; i < PACKETS; i++) memcpy(packets[i], ping, sizeof ping);
    put(learner, packets, sizeof packets);
    ck_assert_int_lt(events_before(PACKETS, LINK_LEARNER, 0), HERD);

    close(learner);
    for (int i = 0; i < HERD; i++) close(fds[i]);
}

/* Makes one paused link between servers use up each iteration, for many iterations. Returns its socket. */
static int keep_the_first_queue_busy(void)
{
    enum { PACKETS = 150 };
    int learner = connect_to(own_port(PORT_QUORUM));
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    fake.cost = COST_EXPENSIVE;
    uint8_t packets[PACKETS][sizeof ping];
    for (int i = 0; i < PACKETS; i++) memcpy(packets[i], ping, sizeof ping);
    put(learner, packets, sizeof packets);
    for (int i = 0; i < 3; i++) expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    return learner;
}

/* The frame "p" waits in the queue of clients, and "x" in that of expensive requests. */
TEST_LOOP(each_queue_of_clients_gets_a_share, 0, 2)
{
    fake.sessions = fake.postpones = true;
    int fd = client();
    put(fd, _i ? "\0\0\0\1x" : "\0\0\0\1p", 5);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    int learner = keep_the_first_queue_busy();

    fake.postpones = false;
    ck_assert_int_lt(events_before(1, LINK_CLIENT, 0), HERD);
    close(learner);
    close(fd);
}

TEST(a_closed_connection_gets_a_share)
{
    fake.sessions = true;
    int fd = client();
    put(fd, "\0\0\0\1p", 5);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    int learner = keep_the_first_queue_busy();

    const struct link_op op = {LINK_CLOSE, LINK_CLIENT, 0};
    bytes_put(&fake.outputs[LINK_CLIENT][0], "bye", 3);
    fake.op = &op;
    expect_bytes(fd, "bye", 3);
    ck_assert_uint_lt(fake.n_notes, HERD);
    close(learner);
    close(fd);
}

TEST(the_reports_of_the_disk_get_a_share)
{
    int learner = keep_the_first_queue_busy(), shares = 0;
    for (int i = 0; i < HERD; i++) {
        loop_iterate(loop, true);
        settle();
        shares += net_has_time(net, POSTPONED_PERSISTED);
        while (net_has_time(net, POSTPONED_PERSISTED)) continue;
        loop_iteration_end(loop);
    }
    ck_assert_int_ge(shares, HERD / 4);
    close(learner);
}

/* --- the sessions of paused clients --- */

static void set_true(void *flag)
{
    *(bool *)flag = true;
}

/* Returns the number of EV_CLIENT_ALIVE during several checks of the paused clients. */
static int signs_of_life(void)
{
    int before = fake.alive;
    bool is_over = false;
    struct waiter *timer = waiter_timer(loop, set_true, &is_over);
    for (int i = 0; i < 4; i++) {
        waiter_after(timer, conf.core.tick_ms * 1000 / 2);
        is_over = false;
        while (!is_over) iterate(true);
    }
    waiter_free(timer);
    return fake.alive - before;
}

/* The system may delay small writes, so this waits for some seconds. */
static void expect_sign_of_life(void)
{
    for (int i = 0; signs_of_life() == 0; i++) ck_assert_int_lt(i, 200);
}

/* Returns the socket of a client that is paused, because it has this much output or because the core accepts no input.
 */
static int paused_client(size_t output)
{
    conf.core.tick_ms = 8;
    fake.sessions = true;
    fake.unwilling = output == 0;
    if (output > 0) {
        memset(bytes_room(&fake.outputs[LINK_CLIENT][0], output), 0, output);
        bytes_grew(&fake.outputs[LINK_CLIENT][0], output);
    }

    int fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    return fd;
}

enum { MUCH_OUTPUT = 64 << 20 };

/* _i: a single long reply explains the excess. */
TEST_LOOP(a_client_with_too_much_unsent_output_is_disconnected, 0, 2)
{
    fake.largest_frame = _i ? MUCH_OUTPUT : 1000;
    int fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);

    enum { SIZE = MUCH_OUTPUT + 1001 };
    memset(bytes_room(&fake.outputs[LINK_CLIENT][0], SIZE), 0, SIZE);
    bytes_grew(&fake.outputs[LINK_CLIENT][0], SIZE);
    net_flush(net, LINK_CLIENT, 0);
    ck_assert_int_eq(offenders, !_i);
    if (_i)
        expect_bytes(fd, "\0\0\0\0", 4);
    else
        expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_OUTPUT_LIMIT);
    close(fd);
}

static void receive_some(int fd)
{
    static char room[256 << 10];
    ck_assert_int_eq(recv(fd, room, sizeof room, MSG_WAITALL), sizeof room);
}

TEST_LOOP(a_paused_client_is_alive_only_while_it_sends, 0, 2)
{
    int fd = paused_client(_i ? MUCH_OUTPUT : 0);
    ck_assert_int_eq(signs_of_life(), 0);
    for (int i = 0; i < 3; i++) {
        put(fd, frame, FRAME);
        expect_sign_of_life();
        ck_assert_int_eq(signs_of_life(), 0);
    }
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    close(fd);
}

TEST(a_client_whose_pings_cannot_arrive_is_alive_while_it_receives)
{
    static const char requests[32 << 10];
    int fd = paused_client(MUCH_OUTPUT);
    put(fd, requests, sizeof requests);
    expect_sign_of_life();
    while (signs_of_life() > 0) continue; /* until the buffers of the sockets are full */

    receive_some(fd);
    receive_some(fd);
    expect_sign_of_life();
    close(fd);
}

TEST(a_client_whose_pings_cannot_arrive_is_alive_while_it_waits_for_the_server)
{
    static const char requests[32 << 10];
    int fd = paused_client(0);
    put(fd, requests, sizeof requests);
    for (int i = 0; i < 3; i++) expect_sign_of_life();
    close(fd);
}

TEST(a_client_behind_a_cut_is_not_alive)
{
    int fd = paused_client(0);
    net_cut_clients(net, 100);
    put(fd, frame, FRAME);
    ck_assert_int_eq(signs_of_life(), 0);
    close(fd);
}

/* --- closing and accepting --- */

TEST(a_reset_is_reported_as_one)
{
    int fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);

    const struct linger at_once = {.l_onoff = 1};
    ck_assert_int_eq(setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once), 0);
    close(fd);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_RESET);
}

TEST(close_by_the_core)
{
    fake.close_on_frame = true;
    int fd = client();
    put(fd, "\0\0\0\1a\0\0\0\1b", 10); /* the second frame arrives too late */
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    expect_bytes(fd, "bye", 3);
    expect_end(fd);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    ck_assert_uint_eq(net_client_count(net), 0);
}

/* A client may resolve localhost to IPv4 or IPv6. A machine without IPv6 has only one. */
TEST(localhost_is_served_in_both_families)
{
    char *why = NULL;
    struct sockaddr_in6 a = {.sin6_family = AF_INET6, .sin6_addr = IN6ADDR_LOOPBACK_INIT};
    int probe = socket(AF_INET6, SOCK_STREAM, 0);
    bool there = probe >= 0 && bind(probe, (struct sockaddr *)&a, sizeof a) == 0;
    close(probe);
    close(client());
    a.sin6_port = htons(own_port(PORT_CLIENT));
    for (int again = 0; there && again < 2; again++) {
        int fd = socket(AF_INET6, SOCK_STREAM, 0);
        ck_assert_int_eq(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
        put(fd, "ruok", 4);
        expect_bytes(fd, "imok", 4);
        expect_end(fd);
        ck_assert_int_eq(net_refuse_clients(net, true, &why), 0);
        fd = socket(AF_INET6, SOCK_STREAM, 0);
        ck_assert_int_lt(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
        close(fd);
        ck_assert_int_eq(net_refuse_clients(net, false, &why), 0);
    }
}

#ifdef __linux__
TEST(accepting_fails)
{
    enum { PAUSE_US = 100000 }; /* between two attempts */
    int64_t begun = clock_us();
    accepting.error = EPERM;
    accepting.times = -1;
    accepting.calls = 0;
    int fd = client();
    put(fd, "ruok", 4);
    while (troubles == 0) iterate(true);
    for (int i = 0; i < 20; i++) iterate(false);
    /* An immediate retry would cause a busy loop. */
    ck_assert_int_le(accepting.calls, 1 + (clock_us() - begun) / PAUSE_US);
    ck_assert_ptr_nonnull(strstr(said, strerror(EPERM)));
    ck_assert_ptr_nonnull(strstr(said, "firewall"));
    accepting.error = 0;
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
}

/* On Linux, accept() reports the error of a broken connection. The next connection must not be affected. */
TEST(accepting_one_that_broke)
{
    accepting.error = EHOSTUNREACH;
    accepting.times = 1;
    int fd = client();
    put(fd, "ruok", 4);
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
    ck_assert_int_eq(troubles, 0);
}
#endif

CASE("silence", start_impatient, finish)

TEST(sessionless)
{
    int silent = client(), talker = client();
    put(talker, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    expect_end(silent);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_TIMEOUT);
    expect_end(talker);
}

CASE("net", start, finish)

TEST(too_many_from_one_address)
{
    int fds[6];
    for (int i = 0; i < 6; i++) fds[i] = client();
    expect_end(fds[5]);
    ck_assert_int_eq(troubles, 1);
    ck_assert_uint_eq(net_client_count(net), 5);
    close(fds[0]);
    while (net_client_count(net) == 5) iterate(true);
    int fd = client();
    put(fd, "ruok", 4);
    expect_bytes(fd, "imok", 4);
    expect_end(fd);
    for (int i = 1; i < 5; i++) close(fds[i]);
}

TEST(ids_are_free_only_after_the_update)
{
    fake.sessions = true;
    int a = client();
    put(a, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    int b = client();
    close(a);
    put(b, frame, FRAME);
    while (fake.n_notes < fake.seen + 3) loop_iterate(loop, true); /* events are not handled in between */
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_CLOSED);
    expect(EV_LINK_UP, LINK_CLIENT, 1, 0);
    settle();
    int c = client();
    put(c, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_CLIENT, 1, 0);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    close(b);
    close(c);
}

/* --- faults --- */

static const struct net_fault cut = {.in_cut = true, .out_cut = true}, deaf = {.in_cut = true},
                              mute = {.out_cut = true}, whole = {0};

static void fault(int64_t sid, const struct net_fault *f)
{
    ck_assert(net_set_fault(net, sid, f));
    settle();
}

/* Runs the event loop long enough for all expected and unexpected effects. */
static void iterate_a_while(void)
{
    for (int i = 0; i < 20; i++) {
        poll(NULL, 0, 1);
        iterate(false);
    }
}

/* Queues output of the core for a peer. */
static void say(int64_t sid, const char *text)
{
    struct event e = {.type = EV_TIME};
    bytes_put(&fake.outputs[LINK_ELECTION][sid], text, strlen(text));
    net_step(net, &e);
    fake.seen = fake.n_notes;
    struct update *u = net_take_update(net);
    update_output(u, LINK_ELECTION, sid);
    net_carry_out(net, u);
    update_clear(u);
}

TEST(a_cut_link_carries_nothing_and_then_all_in_order)
{
    int fd = channel_to_1();
    fault(1, &cut);
    say(1, "one");
    say(1, "two");
    put(fd, frame, FRAME);
    put(fd, frame, 5);
    iterate_a_while();
    ck_assert(!ready(fd, 0));
    ck_assert_uint_eq(fake.n_notes, fake.seen);
    fault(1, &whole);
    expect_bytes(fd, "onetwo", 6);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    put(fd, frame + 5, 2);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    close(fd);
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
}

TEST(one_direction_alone)
{
    int fd = channel_to_1();
    fault(1, &mute);
    say(1, "one");
    put(fd, frame, FRAME);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    ck_assert(!ready(fd, 0));
    fault(1, &deaf);
    expect_bytes(fd, "one", 3);
    put(fd, frame, FRAME);
    iterate_a_while();
    ck_assert_uint_eq(fake.n_notes, fake.seen);
    fault(1, &whole);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    close(fd);
}

TEST(an_end_is_not_seen_across_a_cut)
{
    int fd = channel_to_1();
    fault(1, &deaf);
    /* Closing a socket with unread bytes resets the connection, so writing fails as well. */
    say(1, "one");
    await(fd);
    close(fd);
    for (int i = 0; i < 3; i++) {
        say(1, "two");
        iterate_a_while();
    }
    ck_assert_uint_eq(fake.n_notes, fake.seen);
    fault(1, &whole);
    ck_assert_int_eq(next()->type, EV_LINK_DOWN);
}

TEST(connecting_across_a_cut_hangs)
{
    conf.connect_ms = SHORT_MS;
    fault(3, &cut);
    ask(LINK_OPEN, LINK_LEADER, 3);
    expect(EV_LINK_DOWN, LINK_LEADER, 3, REASON_TIMEOUT);
    conf.connect_ms = PATIENCE_MS;
    ck_assert(!ready(leader_listener, 0));
    fault(3, &mute);
    ask(LINK_OPEN, LINK_LEADER, 3);
    iterate_a_while();
    ck_assert(!ready(leader_listener, 0));
    fault(3, &whole);
    int fd = take(leader_listener);
    expect(EV_LINK_UP, LINK_LEADER, 3, 0);
    close(fd);
    expect(EV_LINK_DOWN, LINK_LEADER, 3, REASON_CLOSED);
}

CASE("silence", start_impatient, finish)

TEST(a_hello_across_a_cut_is_silence)
{
    fault(3, &cut);
    expect_end(say_hello(3)); /* after hello_ms */
    ck_assert_uint_eq(fake.n_notes, 0);
}

CASE("net", start, finish)

TEST(who_comes_across_a_cut_is_heard_later)
{
    fault(3, &cut);
    int fd = say_hello(3);
    put(fd, frame, FRAME);
    iterate_a_while();
    ck_assert_uint_eq(fake.n_notes, 0);
    fault(3, &whole);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    close(fd);
}

TEST(a_learner_is_known_by_its_first_packet)
{
    struct bytes info = {0}, packet = {0};
    learner_info_put(&info, &(struct learner_info){3, LEARNER_PROTOCOL_VERSION, 0});
    quorum_packet_put(&packet, &(struct quorum_packet){PKT_FOLLOWERINFO, 0, bytes_slice(&info), VECTOR_NULL});
    fault(3, &cut);
    int fd = connect_to(own_port(PORT_QUORUM));
    put(fd, packet.data, packet.len);
    put(fd, packet.data, packet.len);
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    iterate_a_while();
    ck_assert_uint_eq(fake.n_notes, fake.seen);
    fault(3, &whole);
    expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    close(fd);
    bytes_free(&info);
    bytes_free(&packet);
}

static void expect_ack(int64_t zxid)
{
    struct quorum_packet q;
    expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    struct cursor c = cursor_over(fake.notes[fake.seen - 1].frame, (size_t)fake.notes[fake.seen - 1].len);
    ck_assert(quorum_packet_get(&c, &q));
    ck_assert_int_eq(q.type, PKT_ACK);
    ck_assert_int_eq(q.zxid, zxid);
}

TEST(of_acks_in_a_row_the_last_is_heard)
{
    static const int64_t epoch = (int64_t)7 << 32;
    static const int64_t zxids[] = {0, 1, 2, 3,
                                    4, 5, 6, 8}; /* the first of an epoch, six in sequence, one after a gap */
    struct bytes info = {0}, packets = {0};
    learner_info_put(&info, &(struct learner_info){3, LEARNER_PROTOCOL_VERSION, 0});
    quorum_packet_put(&packets, &(struct quorum_packet){PKT_FOLLOWERINFO, 0, bytes_slice(&info), VECTOR_NULL});
    for (size_t i = 0; i < sizeof zxids / sizeof *zxids; i++)
        quorum_packet_put(&packets, &(struct quorum_packet){PKT_ACK, epoch | zxids[i], SLICE_NULL, VECTOR_NULL});
    int fd = connect_to(own_port(PORT_QUORUM));
    put(fd, packets.data, packets.len);
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    expect(EV_LINK_FRAME, LINK_LEARNER, 0, 0);
    expect_ack(epoch);
    expect_ack(epoch | 4);
    expect_ack(epoch | 6);
    expect_ack(epoch | 8);
    close(fd);
    expect(EV_LINK_DOWN, LINK_LEARNER, 0, REASON_CLOSED);
    ck_assert_uint_eq(fake.n_notes, fake.seen);
    bytes_free(&info);
    bytes_free(&packets);
}

TEST(what_the_core_closes_arrives_when_the_cut_heals)
{
    int fd = channel_to_1();
    fault(1, &cut);
    say(1, "last");
    ask(LINK_CLOSE, LINK_ELECTION, 1);
    iterate_a_while();
    ck_assert(!ready(fd, 0));
    fault(1, &whole);
    expect_bytes(fd, "last", 4);
    expect_end(fd);
}

TEST(a_slow_link_is_late_and_in_order)
{
    int fd = channel_to_1();
    fault(1, &(struct net_fault){.delay_us = 40000, .jitter_us = 20000});
    int64_t before = clock_us();
    for (int i = 0; i < 20; i++) say(1, i % 2 ? "b" : "a");
    expect_bytes(fd, "abababababababababab", 20);
    ck_assert_int_ge(clock_us() - before, 20000);
    fault(1, &(struct net_fault){.delay_us = 40000});
    say(1, "slow");
    fault(1, &whole);
    say(1, "fast"); /* must not overtake earlier bytes */
    expect_bytes(fd, "slowfast", 8);
    fault(1, &(struct net_fault){.delay_us = INT64_C(3600000000)});
    say(1, "late");
    fault(1, &whole); /* the previous delay of an hour no longer applies */
    expect_bytes(fd, "late", 4);
    fault(1, &(struct net_fault){.delay_us = 40000});
    say(1, "end");
    ask(LINK_CLOSE, LINK_ELECTION, 1);
    expect_bytes(fd, "end", 3);
    expect_end(fd);
}

/* The connection fails while its delayed output is sent, which frees it. */
TEST(late_output_that_nobody_receives)
{
    enum { LATE_US = 40000 };
    const struct linger at_once = {.l_onoff = 1};
    int fd = channel_to_1();
    fault(1, &(struct net_fault){.delay_us = LATE_US});
    say(1, "end");
    ask(LINK_CLOSE, LINK_ELECTION, 1);
    int64_t due = clock_us() + LATE_US;
    setsockopt(fd, SOL_SOCKET, SO_LINGER, &at_once, sizeof at_once);
    close(fd);
    while (clock_us() < due) iterate_a_while();
    iterate_a_while();
    fd = channel_to_1(); /* the peer can connect again */
    fault(1, &whole);
    say(1, "again");
    expect_bytes(fd, "again", 5);
}

TEST(requests_are_late_and_in_order)
{
    fake.sessions = true;
    net_slow_clients(net, &(struct net_fault){.delay_us = 40000, .in_slow = true}, 100);
    int fd = client();
    int64_t before = clock_us();
    put(fd, frame, FRAME);
    put(fd, frame, FRAME);
    close(fd);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    ck_assert_int_ge(clock_us() - before, 40000);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_CLOSED);
    fd = client();
    put(fd, frame, FRAME);
    iterate_a_while();
    net_slow_clients(net, &whole, 100); /* delivers what waits */
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    close(fd);
}

TEST(what_clients_are_sent_is_paced)
{
    struct delay d;
    struct bytes in = {0}, out = {0};
    delay_init(&d);
    for (int i = 0; i < 1000; i++) bytes_u8(&in, (uint8_t)i);
    delay_put(&d, &in, 5000, &(struct pace){.rate = 1000}); /* takes one second in total, after 5 ms */
    ck_assert_uint_eq(d.waiting, 1000);
    delay_take(&d, 505000, &out);
    ck_assert_uint_le(bytes_waiting(&out), 500);
    ck_assert_uint_gt(bytes_waiting(&out), 400);
    delay_take(&d, 1005000, &out);
    ck_assert_uint_eq(bytes_waiting(&out), 1000);
    ck_assert_uint_eq(d.waiting, 0);
    for (size_t i = 0; i < 1000; i++) ck_assert_uint_eq(out.data[out.head + i], (uint8_t)i);
    bytes_free(&in);
    bytes_free(&out);
    delay_free(&d);
}

TEST(what_clients_are_sent_comes_in_pieces)
{
    struct delay d;
    struct bytes in = {0}, out = {0};
    const struct pace tens = {.slice = 10, .gap_us = 2000};
    delay_init(&d);
    for (int i = 0; i < 25; i++) bytes_u8(&in, (uint8_t)i);
    delay_put(&d, &in, 5000, &tens);
    delay_put_nothing(&d, 0); /* the end must not overtake earlier bytes */
    const struct {
        int64_t at_us;
        size_t len;
    } steps[] = {{6999, 0}, {7000, 10}, {8999, 10}, {9000, 20}, {11000, 25}};
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        ck_assert_int_ne(delay_next(&d), INT64_MAX);
        delay_take(&d, steps[i].at_us, &out);
        ck_assert_uint_eq(bytes_waiting(&out), steps[i].len);
    }
    ck_assert_int_eq(delay_next(&d), INT64_MAX);
    for (size_t i = 0; i < 25; i++) ck_assert_uint_eq(out.data[i], (uint8_t)i);
    for (int i = 0; i < 1000000; i++) bytes_u8(&in, 0);
    delay_put(&d, &in, 20000, &(struct pace){.slice = 1, .gap_us = 10000000}); /* months, but no additional memory */
    ck_assert_int_eq(d.last_us, 20000 + INT64_C(10000000) * 1000000);
    delay_flush(&d, 30000);
    delay_take(&d, 30000, &out);
    ck_assert_uint_eq(bytes_waiting(&out), 1000025);
    bytes_free(&in);
    bytes_free(&out);
    delay_free(&d);
}

TEST(a_client_sees_late_that_it_is_over)
{
    fake.sessions = true;
    int fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    net_slow_clients(net, &(struct net_fault){.end_us = 40000}, 100);
    int64_t before = clock_us();
    ask(LINK_CLOSE, LINK_CLIENT, 0);
    expect_end(fd);
    ck_assert_int_ge(clock_us() - before, 40000);
    fd = client();
    put(fd, frame, FRAME);
    while (next()->type != EV_LINK_FRAME) continue;
    net_slow_clients(net, &(struct net_fault){.end_us = INT64_C(3600000000)}, 100);
    ask(LINK_CLOSE, LINK_CLIENT, fake.notes[fake.seen - 1].id);
    iterate_a_while();
    ck_assert(!ready(fd, 0));
    net_slow_clients(net, &whole, 100); /* the previous delay of an hour no longer applies */
    expect_end(fd);
}

TEST(clients_are_dropped_and_refused)
{
    char *why = NULL, byte;
    uint16_t port = own_port(PORT_CLIENT);
    fake.sessions = true;
    int fd = client(), voter = channel_to_1();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    expect(EV_LINK_FRAME, LINK_CLIENT, 0, 0);
    ck_assert_uint_eq(net_drop_clients(net, 100, INT64_MAX), 1);
    settle(); /* in the server, the request to drop them arrives in the event loop */
    expect(EV_LINK_DOWN, LINK_CLIENT, 0, REASON_RESET);
    await(fd);
    ck_assert_int_lt(read(fd, &byte, 1), 0);
    ck_assert_int_eq(errno, ECONNRESET);
    close(fd);
    ck_assert_int_eq(net_refuse_clients(net, true, &why), 0);
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    fd = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert_int_lt(connect(fd, (struct sockaddr *)&a, sizeof a), 0);
    ck_assert_int_eq(errno, ECONNREFUSED);
    close(fd);
    ck_assert_int_eq(net_refuse_clients(net, false, &why), 0);
    fd = client();
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_CLIENT, 0, 0);
    close(fd);
    put(voter, frame, FRAME);
    while (next()->kind != LINK_ELECTION) continue;
    close(voter);
}

/* The second fault replaces the first while that one delays an event. */
TEST(late_events_reach_their_own_clients)
{
    static const char *const paths[] = {"/a", "/b"};
    struct bytes sent[2] = {{0}, {0}};
    int fds[2];
    for (int id = 0; id < 2; id++) {
        requests_aim(net, &(struct request_target){.fault = POINT_LATE_EVENT, .nth = 1});
        fds[id] = client();
        put(fds[id], frame, FRAME);
        expect(EV_LINK_UP, LINK_CLIENT, id, 0);
        expect(EV_LINK_FRAME, LINK_CLIENT, id, 0);

        struct bytes notification = {0};
        reply_header_put(&notification, &(struct reply_header){XID_NOTIFICATION, 1, 0});
        watcher_event_put(&notification,
                          &(struct watcher_event){EVENT_DELETED, STATE_SYNC_CONNECTED, slice_str(paths[id])});
        bytes_put(&sent[id], frame, FRAME); /* the reply to the connect request */
        jute_put_string(&sent[id], bytes_slice(&notification));
        bytes_free(&notification);
        bytes_put(&fake.outputs[LINK_CLIENT][id], sent[id].data, sent[id].len);
        net_flush(net, LINK_CLIENT, id);
    }
    for (int id = 1; id >= 0; id--) {
        expect_bytes(fds[id], sent[id].data, sent[id].len);
        bytes_free(&sent[id]);
        close(fds[id]);
    }
}

/* --- SASL between servers --- */

#ifdef HAVE_GSASL

static struct sasl *side_of(const char *options, bool server)
{
    char text[256];
    struct jaas j;
    snprintf(text, sizeof text, "S { a.DigestLoginModule required %s; };", options);
    ck_assert_int_eq(jaas_parse(&j, "jaas.conf", "S", text, strlen(text), NULL), 0);
    struct sasl *s =
        server ? sasl_server_new(&j, &sasl_names_quorum, "", NULL) : sasl_client_new(&j, &sasl_names_quorum, "", NULL);
    jaas_free(&j);
    return s;
}

static void start_with(bool required)
{
    accepts = side_of("user_zoo=\"secret\"", true);
    connects = side_of("username=\"zoo\" password=\"secret\"", false);
    sasl_required = required;
    reported = (struct trace_event){0};
    start();
}

static void start_sasl(void)
{
    start_with(true);
}

static void start_impatient_sasl(void)
{
    patience_ms = SHORT_MS;
    start_with(true);
}

/* The first step runs on a thread, as for Kerberos. */
static void start_on_thread(void)
{
    sasl_asks = true;
    start_with(true);
}

static void start_optional(void)
{
    patience_ms = SHORT_MS;
    start_with(false);
}

static void finish_sasl(void)
{
    finish();
    sasl_free(accepts);
    sasl_free(connects);
}

static void put_auth(int fd, enum quorum_auth_status status, struct slice token)
{
    struct bytes b = {0};
    quorum_auth_put(&b, status, token);
    put(fd, b.data, b.len);
    bytes_free(&b);
}

/* Reads a packet of the layer. The token stays valid until the next call. */
static struct quorum_auth_packet take_auth(int fd)
{
    static uint8_t got[1024];
    struct quorum_auth_packet a;
    size_t n = 0;
    while (quorum_auth_next(got, n, &a) == 0) {
        await(fd);
        ck_assert_int_eq(read(fd, got + n, 1), 1);
        n++;
    }
    ck_assert_int_gt(quorum_auth_next(got, n, &a), 0);
    return a;
}

/* Accepts the connection to server 1, and reads its hello message and its first packet. */
static int take_login(void)
{
    ask(LINK_OPEN, LINK_ELECTION, 1);
    int fd = take(peer_listener[1]);
    expect_hello(fd);
    struct quorum_auth_packet a = take_auth(fd);
    ck_assert_int_eq(a.status, QUORUM_AUTH_IN_PROGRESS);
    ck_assert_int_eq(a.token.len, 0);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    return fd;
}

CASE("sasl", start_sasl, finish_sasl)

TEST(we_authenticate)
{
    struct sasl_exchange *x = sasl_exchange_new(accepts, NULL);
    struct bytes token = {0};
    int fd = take_login();
    ck_assert_int_eq(sasl_exchange_step(x, SLICE_OF(""), &token), SASL_CONTINUES);
    put_auth(fd, QUORUM_AUTH_IN_PROGRESS, bytes_slice(&token));
    bytes_clear(&token);
    ck_assert_int_eq(sasl_exchange_step(x, take_auth(fd).token, &token), SASL_DONE);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    put_auth(fd, QUORUM_AUTH_SUCCESS, bytes_slice(&token));
    put(fd, frame, FRAME);
    expect(EV_LINK_UP, LINK_ELECTION, 1, 0);
    expect(EV_LINK_FRAME, LINK_ELECTION, 1, 0);
    ck_assert_int_eq(reported.kind, 0);
    sasl_exchange_free(x);
    bytes_free(&token);
    close(fd);
}

TEST(our_password_is_rejected)
{
    int fd = take_login();
    put_auth(fd, QUORUM_AUTH_ERROR, SLICE_OF(""));
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_SASL_FAILED);
    ck_assert_int_eq(reported.kind, TRACE_UNAUTHENTICATED);
    ck_assert_int_eq(reported.as.TRACE_UNAUTHENTICATED.server, 2);
    ck_assert_int_eq(reported.as.TRACE_UNAUTHENTICATED.to, 1);
    ask(LINK_OPEN, LINK_ELECTION, 1); /* the next attempt has to wait */
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_REFUSED);
    ck_assert_int_eq(troubles, 1);
    close(fd);
}

/* A server that does not know the password cannot pretend to be one of the others. */
TEST(the_other_server_proves_nothing)
{
    int fd = take_login();
    put_auth(fd, QUORUM_AUTH_SUCCESS, SLICE_OF("rspauth=00000000000000000000000000000000"));
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_SASL_FAILED);
    close(fd);
}

TEST(the_other_server_is_silent_or_closes)
{
    conf.connect_ms = 20 * SHORT_MS; /* includes the login */
    int fd = take_login();
    expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_TIMEOUT);
    conf.connect_ms = PATIENCE_MS;
    close(fd);
    for (int i = 0; i < 3; i++) {
        ck_assert_int_eq(troubles, 0);
        close(take_login());
        expect(EV_LINK_DOWN, LINK_ELECTION, 1, REASON_CLOSED);
    }
    ck_assert_int_eq(reported.as.TRACE_UNAUTHENTICATED.reason, REASON_SASL_UNKNOWN);
}

CASE("sasl on a thread", start_on_thread, finish_sasl)

/* If the connection is closed before the first token is there, the other server has received nothing. */
TEST(the_hello_message_waits_for_the_first_token)
{
    uint8_t got[256];
    struct election_hello h;
    ask(LINK_OPEN, LINK_ELECTION, 1);
    int fd = take(peer_listener[1]);
    await(fd);
    ssize_t n = read(fd, got, sizeof got);
    ck_assert_int_gt(n, 0);
    long used = election_hello_get(got, (size_t)n, &h);
    ck_assert_int_gt(used, 0);
    ck_assert_int_gt(n - used, QUORUM_AUTH_MAGIC_SIZE);
    ck_assert(quorum_auth_begins(got + used, (size_t)(n - used)));
    close(fd);
}

CASE("silence with sasl", start_impatient_sasl, finish_sasl)

TEST(servers_without_sasl_are_rejected)
{
    int fd = say_hello(3), learner = connect_to(own_port(PORT_QUORUM));
    put(fd, frame, FRAME);
    put(fd, frame, FRAME);
    put(learner, frame, FRAME);
    put(learner, frame, FRAME);
    expect_end(fd); /* after hello_ms */
    expect_end(learner);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    ck_assert_int_eq(reported.as.TRACE_UNAUTHENTICATED.server, 3);
    ck_assert_int_eq(reported.as.TRACE_UNAUTHENTICATED.reason, REASON_SASL_MISSING);
    ck_assert_int_eq(troubles, 1);
}

CASE("sasl", start_sasl, finish_sasl)

TEST(another_server_authenticates)
{
    struct sasl_exchange *x = sasl_exchange_new(connects, "");
    struct bytes token = {0};
    int fd = say_hello(3);
    ck_assert_int_eq(sasl_exchange_step(x, SLICE_OF(""), &token), SASL_CONTINUES);
    put_auth(fd, QUORUM_AUTH_IN_PROGRESS, bytes_slice(&token));
    ck_assert_int_eq(sasl_exchange_step(x, take_auth(fd).token, &token), SASL_CONTINUES);
    ck_assert_uint_eq(fake.seen, fake.n_notes);
    put_auth(fd, QUORUM_AUTH_IN_PROGRESS, bytes_slice(&token));
    struct quorum_auth_packet last = take_auth(fd);
    ck_assert_int_eq(last.status, QUORUM_AUTH_SUCCESS);
    ck_assert_int_eq(sasl_exchange_step(x, last.token, &token), SASL_DONE);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    sasl_exchange_free(x);
    bytes_free(&token);
    close(fd);
}

CASE("optional sasl", start_optional, finish_sasl)

/* Where servers need not authenticate, their first message shows that they do not. A silent one is accepted late. */
TEST(servers_without_sasl_are_accepted)
{
    int silent = say_hello(3);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    conf.connect_ms = PATIENCE_MS;
    close(silent);
    expect(EV_LINK_DOWN, LINK_ELECTION, 3, REASON_CLOSED);
    int fd = say_hello(3), learner = connect_to(own_port(PORT_QUORUM));
    put(fd, "\0\0\0\5hello", 9);
    expect(EV_LINK_UP, LINK_ELECTION, 3, 0);
    expect(EV_LINK_FRAME, LINK_ELECTION, 3, 0);
    put(learner, "\0\0\0\5hello", 9);
    expect(EV_LINK_UP, LINK_LEARNER, 0, 0);
    close(say_hello(1)); /* it requests a connection */
    int to_1 = take(peer_listener[1]);
    expect_hello(to_1);
    ck_assert_int_eq(troubles, 0);
    close(to_1);
    close(learner);
    close(fd);
}

#endif

#ifdef HAVE_GSASL
CASE("sasl on a thread", start_on_thread, finish_sasl)
AGAIN(we_authenticate)
AGAIN(our_password_is_rejected)
AGAIN(the_other_server_is_silent_or_closes)
#endif

UNIT("net")
