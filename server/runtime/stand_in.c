/* Relays the clients of a test's own server to the server of a run of `pseudo-cluster explore`. */
#include "runtime/stand_in.h"

#include <errno.h>
#include <fcntl.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/exit_code.h"
#include "os/files/deployment.h"
#include "os/files/file.h"
#include "os/files/folder.h"
#include "os/files/text.h"
#include "os/names/names.h"
#include "os/process/loan.h"
#include "os/process/platform.h"
#include "runtime/log.h"
#include "runtime/pidfile.h"
#include "runtime/server.h"

/* This file in dataDir contains the name of the lender, and stands for the data that the server would have there. */
#define MARK_NAME "stand-in"

enum { READ_STEP = 64 * 1024, BACKLOG = 512 };

/* The descriptors that end the relay when they become readable. */
enum { END_SIGNAL, END_LOAN, END_PARENT, END_COUNT };

/* A connection of a client and its connection to the server. unsent[i] waits for fds[i]. */
struct pair {
    int fds[2];
    struct bytes unsent[2];
    bool ended[2]; /* fds[i] has reached the end of its input */
};

struct stand_in {
    struct address server;
    int relayed; /* appends to LOAN_RELAYED_PATH */
    int ends[END_COUNT];
    int listeners[ADDRESSES_MAX];
    size_t n_listeners;
    struct address listening; /* the first address */
    struct pair *pairs;
    size_t n_pairs;
};

static int signal_pipe[2];

/* --- the loan --- */

/* The members of an ensemble have the same list of servers. A standalone server is identified by its folder. */
static uint64_t key_of(const struct conf *c)
{
    enum { FACTOR = 1000003 };
    uint64_t key = 1;
    if (c->core.standalone)
        for (const char *p = c->data_dir; *p; p++) key = key * FACTOR + (uint8_t)*p;
    else
        for (size_t i = 0; i < c->membership.n_servers; i++)
            key += (uint64_t)c->membership.servers[i].quorum_port * FACTOR;
    return key;
}

/* A client that uses TLS or authenticates needs the keys and users of this configuration. */
static bool is_replaceable(const struct conf *c)
{
    return c->serves_plain && !c->serves_secure && !c->port_unification && !*c->jaas_file && !*c->super_digest;
}

static int borrow(struct loan *loan, const struct conf *c, const char *lender)
{
    char *path = xasprintf("%s/" MARK_NAME, c->data_dir);
    struct bytes marked = {0};
    bool resumes = file_read(&marked, path, strlen(lender)) == 0 && strcmp(bytes_text(&marked), lender) == 0;
    bytes_free(&marked);

    int result = loan_open(loan, lender,
                           !is_replaceable(c) ? LOAN_DECLINED
                           : resumes          ? LOAN_RESUMED
                                              : LOAN_EMPTY,
                           key_of(c));
    if (result == 0 && folder_create(c->data_dir) == 0) file_replace(path, lender, strlen(lender), 0666);
    free(path);
    return result;
}

/* --- connections --- */

static uint16_t own_port(int fd)
{
    struct address own = {.len = sizeof own.v6};
    return getsockname(fd, &own.any, &own.len) == 0 ? address_port(&own) : 0;
}

static void close_pair(struct pair *p, bool resets)
{
    for (int i = 0; i < 2; i++) {
        if (resets) setsockopt(p->fds[i], SOL_SOCKET, SO_LINGER, &(struct linger){.l_onoff = 1}, sizeof(struct linger));
        if (p->fds[i] >= 0) close(p->fds[i]);
        bytes_free(&p->unsent[i]);
    }
}

static void accept_client(struct stand_in *s, int listener)
{
    struct address from = {.len = sizeof from.v6};
    struct pair p = {.fds = {accept(listener, &from.any, &from.len), socket(s->server.any.sa_family, SOCK_STREAM, 0)}};
    if (p.fds[0] < 0 || p.fds[1] < 0 || connect(p.fds[1], &s->server.any, s->server.len) != 0) {
        close_pair(&p, true);
        return;
    }
    dprintf(s->relayed, "%u %u %u\n", own_port(p.fds[1]), address_port(&from), own_port(p.fds[0]));
    for (int i = 0; i < 2; i++) {
        fcntl(p.fds[i], F_SETFL, O_NONBLOCK);
        setsockopt(p.fds[i], IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    }
    s->pairs = xrealloc(s->pairs, (s->n_pairs + 1) * sizeof *s->pairs);
    s->pairs[s->n_pairs++] = p;
}

/* A side is read only if its earlier bytes have been sent, so that the relay needs little memory. */
static struct pollfd poll_side(const struct pair *p, int i)
{
    bool reads = !p->ended[i] && bytes_waiting(&p->unsent[!i]) == 0, writes = bytes_waiting(&p->unsent[i]) > 0;
    return (struct pollfd){reads || writes ? p->fds[i] : -1, (short)((reads ? POLLIN : 0) | (writes ? POLLOUT : 0)), 0};
}

/* Passes bytes, or the end of the input, from side i to the other one. Returns false if a connection has failed. */
static bool pass_on(struct pair *p, int i)
{
    struct bytes *b = &p->unsent[!i];
    if (!p->ended[i] && bytes_waiting(b) == 0) {
        ssize_t n = read(p->fds[i], bytes_room(b, READ_STEP), READ_STEP);
        if (n < 0) return errno == EAGAIN || errno == EINTR;
        bytes_grew(b, (size_t)n);
        if ((p->ended[i] = n == 0)) shutdown(p->fds[!i], SHUT_WR);
    }
    if (bytes_waiting(b) == 0) return true;
    ssize_t n = send(p->fds[!i], b->data + b->head, bytes_waiting(b), SEND_FLAGS);
    if (n > 0) bytes_consume(b, (size_t)n);
    return n >= 0 || errno == EAGAIN || errno == EINTR;
}

/* Waits for input and relays it. Returns false if the relay must end. */
static bool relay_once(struct stand_in *s)
{
    size_t n = 0, pairs_at = END_COUNT + s->n_listeners;
    struct pollfd *fds = xcalloc(pairs_at + 2 * s->n_pairs, sizeof *fds);
    for (size_t i = 0; i < END_COUNT; i++) fds[n++] = (struct pollfd){s->ends[i], POLLIN, 0};
    for (size_t i = 0; i < s->n_listeners; i++) fds[n++] = (struct pollfd){s->listeners[i], POLLIN, 0};
    for (size_t i = 0; i < 2 * s->n_pairs; i++) fds[n++] = poll_side(&s->pairs[i / 2], i % 2);
    bool goes_on = poll(fds, (nfds_t)n, -1) >= 0 || errno == EINTR;
    for (size_t i = s->n_pairs; i-- > 0;) {
        struct pair *p = &s->pairs[i];
        if (!fds[pairs_at + 2 * i].revents && !fds[pairs_at + 2 * i + 1].revents) continue;
        bool failed = !pass_on(p, 0) || !pass_on(p, 1);
        if (!failed && !(p->ended[0] && p->ended[1])) continue;
        close_pair(p, failed);
        *p = s->pairs[--s->n_pairs];
    }
    for (size_t i = 0; i < s->n_listeners; i++)
        if (fds[END_COUNT + i].revents) accept_client(s, s->listeners[i]);
    for (size_t i = 0; i < END_COUNT; i++) goes_on = goes_on && !fds[i].revents;
    free(fds);
    return goes_on;
}

/* --- start and end --- */

/* Listens on the addresses of the configuration that this machine has. Returns -1 with errno on failure. */
static int listen_all(struct stand_in *s, const struct conf *c)
{
    struct addresses all;
    errno = EADDRNOTAVAIL;
    if (names_listen(&all, c->client_address, (uint16_t)c->client_port) != 0) return -1;
    for (struct address *a = all.list; a < all.list + all.n; a++) {
        int fd = socket(a->any.sa_family, SOCK_STREAM, 0);
        if (fd < 0) continue;
        if (s->n_listeners > 0) address_set_port(a, address_port(&s->listening));
        setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
        if (a->any.sa_family == AF_INET6) setsockopt(fd, IPPROTO_IPV6, IPV6_V6ONLY, &(int){1}, sizeof(int));
        if (bind(fd, &a->any, a->len) != 0 || listen(fd, BACKLOG) != 0) {
            int error = errno;
            close(fd);
            if ((errno = error) == EADDRINUSE) return -1;
            continue;
        }
        fcntl(fd, F_SETFL, O_NONBLOCK);
        address_set_port(a, own_port(fd));
        if (s->n_listeners == 0) s->listening = *a;
        s->listeners[s->n_listeners++] = fd;
    }
    return s->n_listeners > 0 ? 0 : -1;
}

static void note_signal(int signal)
{
    int error = errno;
    (void)signal;
    if (write(signal_pipe[1], "", 1) < 0) errno = error;
}

/* Opens everything but the pid file. Returns the exit code, with *why on failure. */
static int open_relay(struct stand_in *s, const struct conf *c, struct loan *loan, char **why)
{
    struct addresses found;
    const char *parent = getenv("PSEUDO_CLUSTER_FD");
    char *colon = strrchr(loan->address, ':'), *path = xasprintf("%s/" LOAN_RELAYED_PATH, loan->folder);
    s->relayed = open(path, O_WRONLY | O_CREAT | O_APPEND, 0600);
    free(path);
    if (colon) *colon = '\0';
    if (!colon || names_find(&found, loan->address, (uint16_t)atoi(colon + 1)) != 0 || pipe(signal_pipe) != 0) {
        *why = xasprintf("cannot forward connections to the server that `explore` has started at %s", loan->address);
        return EXIT_UNEXPECTED;
    }
    s->server = found.list[0];
    s->ends[END_SIGNAL] = signal_pipe[0];
    s->ends[END_LOAN] = loan->fd;
    s->ends[END_PARENT] = parent ? atoi(parent) : -1;
    signal(SIGPIPE, SIG_IGN);
    signal(SIGTERM, note_signal);
    signal(SIGINT, note_signal);
    if (listen_all(s, c) == 0) return EXIT_FINISHED;
    *why = xasprintf("cannot listen on port %d: %s", (int)c->client_port, strerror(errno));
    return EXIT_CLIENT_PORT;
}

/* Logs the lines that the fixtures and start scripts wait for. */
static void announce(const struct stand_in *s)
{
    char own[ADDRESS_TEXT_MAX], server[ADDRESS_TEXT_MAX];
    address_text(&s->listening, own);
    log_line(LOG_INFO_LINE, "binding to port /%s", own);
    log_line(LOG_INFO_LINE, "clients are served at %s", own);
    log_line(LOG_INFO_LINE,
             "serving state=relay: this process only forwards client connections to the server that `pseudo-cluster "
             "explore` has started at %s. The settings of that server apply",
             address_text(&s->server, server));
}

bool stand_in_run(const struct conf *conf, int ready_fd, int *exit_code)
{
    struct loan loan;
    const char *lender = getenv(LOAN_VARIABLE);
    if (!lender || borrow(&loan, conf, lender) != 0) return false;
    struct stand_in s = {0};
    char *why = NULL, *pid_path = pidfile_path(conf->data_dir);
    int pid_fd = pidfile_take(pid_path);
    if (pid_fd < 0) why = xasprintf("cannot lock %s: %s", pid_path, strerror(errno));
    *exit_code = why ? EXIT_DATA_DIR : open_relay(&s, conf, &loan, &why);
    if (why)
        log_line(LOG_ERROR_LINE, "%s", why);
    else
        announce(&s);
    if (ready_fd >= 0) {
        dprintf(ready_fd, "%s", why ? why : SERVER_READY);
        close(ready_fd);
    }
    while (!why && relay_once(&s)) continue;
    /* `stop` returns when the pid file is free, and the next start needs the port and the loan. */
    for (size_t i = 0; i < s.n_listeners; i++) close(s.listeners[i]);
    for (size_t i = 0; i < s.n_pairs; i++) close_pair(&s.pairs[i], false);
    close(loan.fd);
    if (pid_fd >= 0) pidfile_drop(pid_path, pid_fd);
    free(s.pairs);
    free(pid_path);
    free(why);
    return true;
}
