/* Expires sessions of an Apache ZooKeeper ensemble one after the other. */
#include "launcher/cluster/apache/apache_expire.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/znode_owner.h"
#include "launcher/cluster/members/adapter.h"
#include "launcher/cluster/members/fourletter.h"
#include "launcher/cluster/network/zk_run.h"
#include "launcher/cluster/view.h"
#include "launcher/system/text.h"
#include "os/files/text.h"
#include "wire/proto.h"

enum { WITHIN_MS = 5000, SESSION_TIMEOUT_MS = 10000, AGAIN_MS = 10, TRIES_MOST = 100, SHOWN = 8 };

struct apache_expiry {
    struct event_base *base;
    const char *host;
    uint16_t port;
    void (*gone)(void *arg, int64_t session);
    void (*done)(void *arg, const struct apache_expired *what);
    void *arg;
    struct fourletter *listing; /* the pending request for the list of sessions, or NULL */
    struct zk_run *run;         /* the pending client, or NULL */
    struct event *again;
    char *path;        /* the owner of this path is to be expired; "" if the request has no path */
    int64_t wanted;    /* the requested session, or 0 */
    int64_t *sessions; /* sessions to close; `at` is the index of the next one. NULL until they are known */
    size_t n, at;
    int64_t expired;
    int tries;     /* attempts of this step */
    int32_t error; /* the result of the client's request */
    int64_t owner; /* the owner of the path, or 0 */
    char *znode;   /* the ephemeral znode of the owner, or NULL */
    bool searches; /* the path is not an ephemeral znode, so the owner is searched in the response to `dump` */
    bool spares;   /* the operation only finds the owner */
};

/* --- the steps --- */

static void again(struct apache_expiry *x)
{
    event_add(x->again, &(struct timeval){.tv_usec = x->tries ? AGAIN_MS * 1000 : 0});
}

static void close_all(struct apache_expiry *x, const int64_t *sessions, size_t n)
{
    x->sessions = xmemdup(sessions, n * sizeof *sessions);
    x->n = n;
    x->tries = 0;
    again(x);
}

static void end(struct apache_expiry *x, const char *error)
{
    struct apache_expired what = {.n = x->expired, .error = error, .owner = x->owner, .znode = x->znode};
    x->done(x->arg, &what);
    apache_expire_cancel(x);
}

/* The attempt failed: the server may have lost its leadership, or the session's owner may have reconnected in
 * between. */
static void lost(struct apache_expiry *x)
{
    if (x->tries < TRIES_MOST)
        again(x);
    else
        end(x, "the server keeps closing the connections that `expire` opens; see the server's log");
}

/* Ends with an error that lists existing sessions. */
static void refuse_unknown(struct apache_expiry *x, const int64_t *sessions, size_t n)
{
    struct bytes why = {0};
    bytes_printf(&why, "unknown session");
    for (size_t i = 0; i < n && i < SHOWN; i++)
        bytes_printf(&why, "%s0x%" PRIx64, i == 0 ? "; open sessions: " : ", ", (uint64_t)sessions[i]);
    bytes_printf(&why, "%s", n == 0 ? "; no session is open" : n > SHOWN ? " and more" : "");
    end(x, bytes_text(&why));
    bytes_free(&why);
}

/* Continues with the owner of the path. Takes ownership of znode. */
static void owner_found(struct apache_expiry *x, int64_t owner, char *znode)
{
    x->owner = owner;
    x->znode = znode;
    if (x->spares)
        end(x, NULL);
    else
        close_all(x, &x->owner, 1);
}

/* The second part of the response to `dump` has a line "0x1f:" for each session, and then its ephemeral znodes, each
 * after a tab. Unlike getChildren, the four-letter word needs no permission. */
static void search_owner(struct apache_expiry *x, const char *dump)
{
    struct owner_search search = {.path = slice_str(x->path)};
    const char *part = strstr(dump, "ephemeral nodes dump:");
    int64_t session = 0;
    for (struct slice rest = slice_str(part ? part : ""), line; text_line(&rest, &line);) {
        const char *text = (const char *)line.p;
        if (strncmp(text, "0x", 2) == 0) session = (int64_t)strtoull(text, NULL, 16);
        if (strncmp(text, "\t/", 2) == 0)
            owner_search_add(&search, slice_of(text + 1, (size_t)line.len - 1), session, CREATED_UNKNOWN);
    }
    char *problem = search.session ? NULL : owner_search_problem(&search);
    if (problem)
        end(x, problem);
    else
        owner_found(x, search.session, xasprintf("%.*s", SLICE_ARG(bytes_slice(&search.znode))));
    free(problem);
    owner_search_free(&search);
}

static void on_listed(void *arg, const struct fourletter_answer *answer)
{
    struct apache_expiry *x = arg;
    x->listing = NULL;
    if (!answer->text) {
        lost(x);
        return;
    }
    size_t n = 0, i = 0;
    int64_t *sessions = apache_dump(answer->text, &n);
    while (i < n && sessions[i] != x->wanted) i++;
    if (!sessions)
        end(x, answer->not_allowed ? "the server does not list its sessions; add `dump` to 4lw.commands.whitelist in "
                                     "its zoo.cfg, and restart the server"
                                   : "the server is not serving; wait for a leader and try again");
    else if (x->searches)
        search_owner(x, answer->text);
    else if (!x->wanted && n == 0)
        end(x, NULL);
    else if (x->wanted && i == n)
        refuse_unknown(x, sessions, n);
    else
        close_all(x, x->wanted ? &x->wanted : sessions, x->wanted ? 1 : n);
    free(sessions);
}

static void on_reply(void *arg, const struct zk_reply *reply)
{
    struct apache_expiry *x = arg;
    x->error = reply->err;
}

/* The owner is 0 if the znode does not exist or is not ephemeral. */
static void on_owner(void *arg, const struct zk_reply *reply)
{
    struct apache_expiry *x = arg;
    x->error = reply->err;
    x->owner = reply->stat.ephemeral_owner;
}

static void on_owner_known(void *arg, struct zk *zk)
{
    struct apache_expiry *x = arg;
    (void)zk;
    x->run = NULL;
    x->searches = x->error != ZK_CONNECTION_LOSS && x->owner == 0;
    if (x->error == ZK_CONNECTION_LOSS)
        lost(x);
    else if (x->searches)
        again(x);
    else
        owner_found(x, x->owner, xstrdup(x->path));
}

static void on_closed(void *arg, struct zk *zk)
{
    struct apache_expiry *x = arg;
    (void)zk;
    x->run = NULL;
    if (x->error == ZK_CONNECTION_LOSS) {
        lost(x);
        return;
    }
    /* If the session does not exist, a previous attempt may have closed it without receiving the response. */
    if (x->error == ZK_OK || x->tries > 1) {
        x->expired++;
        x->gone(x->arg, x->sessions[x->at]);
    }
    x->tries = 0;
    if (++x->at == x->n)
        end(x, NULL);
    else
        again(x);
}

/* Starts the current step: looks for the sessions, or closes the next one. */
static void on_again(evutil_socket_t fd, short what, void *arg)
{
    struct apache_expiry *x = arg;
    const char *why;
    struct zk_config config = {.host = x->host, .port = x->port, .timeout = SESSION_TIMEOUT_MS, .own = true};
    (void)fd;
    (void)what;
    x->tries++;
    if (!x->sessions && (!*x->path || x->searches)) {
        x->listing = fourletter_send(x->base, NULL, x->host, x->port, "dump", WITHIN_MS, on_listed, x);
        return;
    }
    if (x->sessions) config.session = x->sessions[x->at];
    struct zk *zk = zk_open(&config, &why);
    x->run = zk_run_start(x->base, zk, x->sessions ? on_closed : on_owner_known, x);
    if (x->sessions)
        zk_close_session(zk, on_reply, x);
    else
        zk_exists(zk, x->path, NULL, on_owner, x);
}

/* --- public functions --- */

/* Decodes the hexadecimal path: "2f61" is "/a". */
static char *path_of(const char *hex)
{
    char *path = xcalloc(1, strlen(hex) / 2 + 1);
    for (size_t i = 0; hex[0] && hex[1]; hex += 2) {
        const char digits[] = {hex[0], hex[1], '\0'};
        path[i++] = (char)strtoul(digits, NULL, 16);
    }
    return path;
}

struct apache_expiry *apache_expire(struct event_base *base, const char *host, uint16_t port, const json_t *message,
                                    void (*gone)(void *arg, int64_t session),
                                    void (*done)(void *arg, const struct apache_expired *what), void *arg)
{
    struct apache_expiry *x = xcalloc(1, sizeof *x);
    *x = (struct apache_expiry){.base = base, .host = host, .port = port, .gone = gone, .done = done, .arg = arg};
    x->again = evtimer_new(base, on_again, x);
    x->wanted = (int64_t)strtoull(FIELD_TEXT(message, control_message, session), NULL, 16);
    x->path = path_of(FIELD(message, control_message, owner));
    x->spares = strcmp(FIELD(message, control_message, cmd), "owner") == 0;
    again(x);
    return x;
}

void apache_expire_cancel(struct apache_expiry *x)
{
    if (!x) return;
    fourletter_cancel(x->listing);
    zk_run_cancel(x->run);
    event_free(x->again);
    free(x->path);
    free(x->znode);
    free(x->sessions);
    free(x);
}

/* The first part of the response lists one session on each line, with or without a leading tab. */
int64_t *apache_dump(const char *text, size_t *n)
{
    const char *line = strstr(text, "SessionTracker dump:"), *stop = strstr(text, "ephemeral nodes dump:");
    if (!line || !stop || stop < line) return NULL;
    int64_t *sessions = xcalloc(1, sizeof *sessions);
    *n = 0;
    while (line && line < stop) {
        const char *id = line + strspn(line, " \t");
        if (strncmp(id, "0x", 2) == 0) {
            sessions = xrealloc(sessions, (*n + 1) * sizeof *sessions);
            sessions[(*n)++] = (int64_t)strtoull(id, NULL, 16);
        }
        line = strchr(line, '\n');
        if (line) line++;
    }
    return sessions;
}
