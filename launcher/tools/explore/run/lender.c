/* Lends the server of a run. A borrower must see what it would see on a server of its own:
 *
 *   - The members of one ensemble, and a server that is started again, share the data.
 *   - The next server after them begins empty, so the data are deleted. The first one keeps them, because a service
 *     beside the command may have written them.
 *   - A second ensemble at the same time needs other data, so it is refused. */
#include "launcher/tools/explore/run/lender.h"

#include <errno.h>
#include <inttypes.h>
#include <netinet/in.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "client/zk.h"
#include "launcher/supervisor/cluster_handle.h"
#include "os/process/loan.h"
#include "os/process/platform.h"

enum {
    BORROWERS_MOST = 64,
    SESSION_MS = 30000,
    REQUEST_MS = 5000, /* a borrower sends its line directly after it has connected */
    RETURN_MS = 100,   /* a borrower that was killed may need this time to close its connection */
};
enum { AT_OWNER, AT_LISTENER, AT_BORROWERS };

struct lender {
    const char *dir, *address;
    struct pollfd fds[AT_BORROWERS + BORROWERS_MOST];
    size_t n;      /* number of fds */
    bool has_lent; /* the data on the server are those of `key` */
    uint64_t key;
};

/* --- deleting the data --- */

/* The paths of all znodes, each parent before its children. */
struct paths {
    char **list;
    size_t n;
};

static void add_children(struct paths *all, const char *parent, struct vector names)
{
    struct cursor each = cursor_slice(names.raw);
    cursor_i32(&each);
    all->list = xrealloc(all->list, (all->n + 1 + (size_t)(names.count > 0 ? names.count : 0)) * sizeof *all->list);
    for (int32_t i = 0; i < names.count; i++) {
        struct slice name;
        jute_get_string(&each, &name);
        if (!*parent && slice_equal(name, slice_str("zookeeper"))) continue;
        all->list[all->n++] = xasprintf("%s/%.*s", parent, SLICE_ARG(name));
    }
}

static bool is_done(struct zk *zk, struct zk_answer *answer)
{
    int32_t error = zk_await_within(zk, answer, SESSION_MS);
    return error == 0 || error == ZK_NO_NODE;
}

/* Deletes all znodes, in a session that the record leaves out. Returns false if an ACL forbids that. */
static bool empty_server(const struct lender *l)
{
    const char *why;
    struct tls_context *tls = cluster_tls(&(struct cluster){.dir = (char *)l->dir});
    struct zk *zk =
        zk_open(&(struct zk_config){.hosts = l->address, .tls = tls, .timeout = SESSION_MS, .own = true}, &why);
    struct paths all = {0};
    bool ok = zk != NULL;
    for (size_t listed = 0; ok && listed <= all.n; listed++) {
        struct zk_answer answer = {0};
        const char *parent = listed == 0 ? "" : all.list[listed - 1];
        zk_children(zk, *parent ? parent : "/", NULL, zk_answer_take, &answer);
        ok = is_done(zk, &answer);
        if (ok && answer.reply.err == 0) add_children(&all, parent, answer.reply.names);
        zk_answer_free(&answer);
    }
    for (size_t i = all.n; i-- > 0; free(all.list[i])) {
        struct zk_answer answer = {0};
        if (ok) zk_delete(zk, all.list[i], -1, zk_answer_take, &answer);
        ok = ok && is_done(zk, &answer);
        zk_answer_free(&answer);
    }
    free(all.list);
    if (zk) zk_close(zk, SESSION_MS);
    return ok;
}

/* --- borrowers --- */

static void report(const struct lender *l, enum lender_event event)
{
    send(l->fds[AT_OWNER].fd, &(uint8_t){(uint8_t)event}, 1, SEND_FLAGS);
}

/* Forgets the borrowers that have closed their connection, or do so within this time. */
static void take_returns(struct lender *l, int wait_ms)
{
    while (l->n > AT_BORROWERS && poll(l->fds + AT_BORROWERS, (nfds_t)(l->n - AT_BORROWERS), wait_ms) > 0) {
        for (size_t i = l->n; i-- > AT_BORROWERS;) {
            if (!l->fds[i].revents) continue;
            close(l->fds[i].fd);
            l->fds[i] = l->fds[--l->n];
        }
    }
}

/* Returns LOAN_REQUEST_COUNT if the line is malformed. */
static enum loan_request read_request(int fd, uint64_t *key)
{
    static const char *const words[] = LOAN_WORDS;
    char line[LOAN_LINE_MAX] = "", word[16];
    enum loan_request request = 0;
    if (poll(&(struct pollfd){fd, POLLIN, 0}, 1, REQUEST_MS) <= 0 || read(fd, line, sizeof line - 1) <= 0 ||
        sscanf(line, "%15s %" SCNu64, word, key) != 2)
        return LOAN_REQUEST_COUNT;
    while (request < LOAN_REQUEST_COUNT && strcmp(words[request], word) != 0) request++;
    return request;
}

/* Returns true if the server has the data that this borrower expects, after deleting other ones if necessary. */
static bool prepare_data(struct lender *l, enum loan_request request, uint64_t key)
{
    bool is_same = l->has_lent && key != 0 && key == l->key;
    if (request == LOAN_DECLINED || l->n == AT_BORROWERS + BORROWERS_MOST) return false;
    if (request == LOAN_RESUMED) return is_same;
    take_returns(l, is_same ? 0 : RETURN_MS);
    if (l->n > AT_BORROWERS) return is_same;
    if (l->has_lent && !empty_server(l)) return false;
    if (l->has_lent) report(l, LENDER_EMPTIED);
    l->has_lent = true;
    l->key = key;
    return true;
}

static void take_borrower(struct lender *l, int fd)
{
    uint64_t key = 0;
    enum loan_request request = read_request(fd, &key);
    bool lends = request != LOAN_REQUEST_COUNT && prepare_data(l, request, key);
    if (request != LOAN_REQUEST_COUNT) report(l, lends ? LENDER_LENT : LENDER_REFUSED);
    if (!lends) {
        close(fd);
        return;
    }
    char *line = xasprintf("%s\n", l->address);
    send(fd, line, strlen(line), SEND_FLAGS);
    free(line);
    l->fds[l->n++] = (struct pollfd){fd, POLLIN, 0};
}

int lender_listen(uint16_t *port)
{
    struct sockaddr_in at = {.sin_family = AF_INET, .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    socklen_t size = sizeof at;
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) return -1;
    if (bind(fd, (struct sockaddr *)&at, size) != 0 || listen(fd, BORROWERS_MOST) != 0 ||
        getsockname(fd, (struct sockaddr *)&at, &size) != 0) {
        close(fd);
        return -1;
    }
    *port = ntohs(at.sin_port);
    return fd;
}

void lender_serve(int listener, int owner, const char *dir, const char *address)
{
    struct lender l = {dir, address, {{owner, POLLIN, 0}, {listener, POLLIN, 0}}, AT_BORROWERS, false, 0};
    while (poll(l.fds, (nfds_t)l.n, -1) >= 0 || errno == EINTR) {
        if (l.fds[AT_OWNER].revents) break;
        int fd = l.fds[AT_LISTENER].revents ? accept(listener, NULL, NULL) : -1;
        take_returns(&l, 0);
        if (fd >= 0) take_borrower(&l, fd);
    }
}
