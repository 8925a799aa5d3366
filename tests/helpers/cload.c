/* A client process for the end-to-end tests, with the Apache C client. It generates a write load, watches a znode, or
 * holds an ephemeral znode. It prints the server's responses to standard output, one per line, and the test compares
 * them with the servers:
 *
 *   session SID                 connected; printed for each connection
 *   expired                     the session has expired; the process exits with 3
 *   did RC ASKED ENDED KIND PATH VALUE MADE STAT...
 *                               an operation: its result (0, 1 if the connection was lost first, or the error),
 *                               the times when it was sent and answered (ns of the monotonic clock), create, set,
 *                               sequential or delete, the written value (- if none), the created path, and the
 *                               Stat of an acknowledged write
 *   held PATH                   the ephemeral znode exists
 *   saw VALUE                   the data of the watched znode after each event
 *   end COUNT                   normal end after this number of operations
 *
 * It exits when its standard input ends, after the replies to all requests. */
#include <errno.h>
#include <poll.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>
#include <zookeeper/zookeeper.h>

enum { IN_FLIGHT_MAX = 16, TEXT_MAX = 256, SESSION_TIMEOUT_MS = 10000, CONNECT_DEADLINE_MS = 30000 };

struct load_client {
    pthread_mutex_t lock;
    pthread_cond_t changed;
    zhandle_t *zk;
    const char *path; /* the watched znode */
    bool connected;
    bool expired;
    int in_flight;
};

/* A pending request, with the values for the line about its reply. */
struct load_operation {
    struct load_client *client;
    const char *kind;
    long long asked_ns;
    char path[TEXT_MAX];
    char value[TEXT_MAX];
    char made[TEXT_MAX];
};

/* --- input and output --- */

/* Waits up to timeout_ms. Returns true if standard input has ended. */
static bool input_ended(int timeout_ms)
{
    struct pollfd p = {.fd = STDIN_FILENO, .events = POLLIN};
    char byte;

    return poll(&p, 1, timeout_ms) > 0 && read(STDIN_FILENO, &byte, 1) <= 0;
}

__attribute__((format(printf, 1, 2))) static void say(const char *format, ...)
{
    char line[5 * TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(line, sizeof line, format, args);
    va_end(args);
    puts(line);
}

/* --- the connection --- */

static void on_session(zhandle_t *zk, int type, int state, const char *path, void *context)
{
    struct load_client *c = context;

    (void)path;
    if (type != ZOO_SESSION_EVENT) return;
    pthread_mutex_lock(&c->lock);
    c->connected = state == ZOO_CONNECTED_STATE;
    if (c->connected) say("session %lld", (long long)zoo_client_id(zk)->client_id);
    if (state == ZOO_EXPIRED_SESSION_STATE) {
        say("expired");
        c->expired = true;
    }
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
}

static int load_client_open(struct load_client *c, const char *hosts, int timeout_ms)
{
    c->zk = zookeeper_init(hosts, on_session, timeout_ms, NULL, c, 0);
    if (!c->zk) fprintf(stderr, "zookeeper_init: %s\n", strerror(errno));
    return c->zk ? 0 : -1;
}

static struct timespec deadline_in(long ms)
{
    struct timespec t;

    clock_gettime(CLOCK_REALTIME, &t);
    t.tv_sec += ms / 1000;
    t.tv_nsec += ms % 1000 * 1000000;
    if (t.tv_nsec >= 1000000000) {
        t.tv_sec++;
        t.tv_nsec -= 1000000000;
    }
    return t;
}

static bool client_wait_connected(struct load_client *c)
{
    struct timespec end = deadline_in(CONNECT_DEADLINE_MS);
    bool connected;

    pthread_mutex_lock(&c->lock);
    while (!c->connected && !c->expired)
        if (pthread_cond_timedwait(&c->changed, &c->lock, &end) == ETIMEDOUT) break;
    connected = c->connected;
    pthread_mutex_unlock(&c->lock);
    if (!connected) fprintf(stderr, "not connected in %d ms\n", CONNECT_DEADLINE_MS);
    return connected;
}

/* --- operations in flight --- */

static bool is_unknown(int rc)
{
    return rc == ZCONNECTIONLOSS || rc == ZOPERATIONTIMEOUT || rc == ZSESSIONEXPIRED || rc == ZINVALIDSTATE ||
           rc == ZCLOSING;
}

static long long now_ns(void)
{
    struct timespec t;

    clock_gettime(CLOCK_MONOTONIC, &t);
    return (long long)t.tv_sec * 1000000000 + t.tv_nsec;
}

/* Prints the line of an operation. stat is NULL for a delete and for a write that was not acknowledged. */
static void operation_tell(const struct load_operation *op, int rc, const struct Stat *stat)
{
    char text[TEXT_MAX] = "";

    if (stat)
        snprintf(text, sizeof text, " %lld %lld %lld %lld %d %d %d %lld %d %d %lld", (long long)stat->czxid,
                 (long long)stat->mzxid, (long long)stat->ctime, (long long)stat->mtime, stat->version, stat->cversion,
                 stat->aversion, (long long)stat->ephemeralOwner, stat->dataLength, stat->numChildren,
                 (long long)stat->pzxid);
    say("did %d %lld %lld %s %s %s %s%s", is_unknown(rc) ? 1 : rc, op->asked_ns, now_ns(), op->kind, op->path,
        op->value[0] ? op->value : "-", op->made[0] ? op->made : "-", text);
}

static void operation_end(struct load_operation *op, int rc, const struct Stat *stat)
{
    struct load_client *c = op->client;

    operation_tell(op, rc, rc == ZOK ? stat : NULL);
    free(op);
    pthread_mutex_lock(&c->lock);
    c->in_flight--;
    pthread_cond_broadcast(&c->changed);
    pthread_mutex_unlock(&c->lock);
}

static void on_created(int rc, const char *path, const struct Stat *stat, const void *data)
{
    struct load_operation *op = (struct load_operation *)(uintptr_t)data;

    if (rc == ZOK) snprintf(op->made, sizeof op->made, "%s", path);
    operation_end(op, rc, stat);
}

static void on_set(int rc, const struct Stat *stat, const void *data)
{
    operation_end((struct load_operation *)(uintptr_t)data, rc, stat);
}

static void on_deleted(int rc, const void *data)
{
    operation_end((struct load_operation *)(uintptr_t)data, rc, NULL);
}

/* Waits until another request is allowed, and returns it, or NULL if the session has expired. */
static struct load_operation *operation_begin(struct load_client *c, const char *kind)
{
    struct load_operation *op;
    bool expired;

    pthread_mutex_lock(&c->lock);
    while (c->in_flight >= IN_FLIGHT_MAX && !c->expired) pthread_cond_wait(&c->changed, &c->lock);
    c->in_flight++;
    expired = c->expired;
    pthread_mutex_unlock(&c->lock);
    op = calloc(1, sizeof *op);
    if (expired || !op) {
        free(op);
        return NULL;
    }
    op->client = c;
    op->kind = kind;
    return op;
}

static void load_client_drain(struct load_client *c)
{
    pthread_mutex_lock(&c->lock);
    while (c->in_flight > 0 && !c->expired) pthread_cond_wait(&c->changed, &c->lock);
    pthread_mutex_unlock(&c->lock);
}

/* --- the load --- */

/* Sends the n-th operation: a create, a set, a sequential create, and for every other create a delete. */
static int send_operation(struct load_client *c, const char *root, const char *id, long n)
{
    static const char *const kinds[] = {"create", "set", "sequential", "delete"};
    struct load_operation *op;
    int rc = 0, len;

    if (n % 4 == 3 && n % 8 != 7) return 0;
    if (!(op = operation_begin(c, kinds[n % 4]))) return -1;
    if (n % 4 != 3) snprintf(op->value, sizeof op->value, "%s-%ld", id, n);
    len = (int)strlen(op->value);
    op->asked_ns = now_ns();
    switch (n % 4) {
    case 0:
        snprintf(op->path, sizeof op->path, "%s/node-%s-%ld", root, id, n);
        rc = zoo_acreate2(c->zk, op->path, op->value, len, &ZOO_OPEN_ACL_UNSAFE, 0, on_created, op);
        break;
    case 1:
        snprintf(op->path, sizeof op->path, "%s/reg-%s", root, id);
        rc = zoo_aset(c->zk, op->path, op->value, len, -1, on_set, op);
        break;
    case 2:
        snprintf(op->path, sizeof op->path, "%s/seq/s-", root);
        rc = zoo_acreate2(c->zk, op->path, op->value, len, &ZOO_OPEN_ACL_UNSAFE, ZOO_PERSISTENT_SEQUENTIAL, on_created,
                          op);
        break;
    default:
        snprintf(op->path, sizeof op->path, "%s/node-%s-%ld", root, id, n - 3);
        rc = zoo_adelete(c->zk, op->path, -1, on_deleted, op);
        break;
    }
    if (rc != ZOK) operation_end(op, rc, NULL);
    return 0;
}

static int create_now(struct load_client *c, const char *path, int flags)
{
    int rc = zoo_create(c->zk, path, "", 0, &ZOO_OPEN_ACL_UNSAFE, flags, NULL, 0);

    if (rc != ZOK && rc != ZNODEEXISTS) fprintf(stderr, "create %s: %s\n", path, zerror(rc));
    return rc == ZNODEEXISTS ? ZOK : rc;
}

/* Creates the znode that all sets change, and prints its line. */
static int create_register(struct load_client *c, const char *root, const char *id)
{
    struct load_operation op = {.client = c, .kind = "create", .asked_ns = now_ns()};
    struct Stat stat;

    snprintf(op.path, sizeof op.path, "%s/reg-%s", root, id);
    snprintf(op.value, sizeof op.value, "%s", id);
    int rc = zoo_create2(c->zk, op.path, op.value, (int)strlen(op.value), &ZOO_OPEN_ACL_UNSAFE, 0, NULL, 0, &stat);
    operation_tell(&op, rc, rc == ZOK ? &stat : NULL);
    return rc;
}

static int run_write(struct load_client *c, const char *root, const char *id, int rate)
{
    int pause_ms = rate > 0 && rate < 1000 ? 1000 / rate : 1;
    char path[TEXT_MAX];
    long n = 0;

    if (!client_wait_connected(c)) return 1;
    if (create_register(c, root, id) != ZOK) return 1;
    snprintf(path, sizeof path, "%s/alive-%s", root, id);
    if (create_now(c, path, ZOO_EPHEMERAL) != ZOK) return 1;
    say("held %s", path);
    while (!input_ended(pause_ms))
        if (send_operation(c, root, id, n++) != 0) return 3;
    load_client_drain(c);
    say("end %ld", n);
    return c->expired ? 3 : 0;
}

/* --- holding and watching --- */

static int run_hold(struct load_client *c, const char *path)
{
    if (!client_wait_connected(c) || create_now(c, path, ZOO_EPHEMERAL) != ZOK) return 1;
    say("held %s", path);
    while (!input_ended(100))
        if (c->expired) return 3;
    say("end 0");
    return 0;
}

static void watch_again(struct load_client *c);

static void on_event(zhandle_t *zk, int type, int state, const char *path, void *context)
{
    (void)zk;
    (void)state;
    (void)path;
    /* This is also called for session events. The library keeps the watch then, and sets it again on the next
     * server. */
    if (type != ZOO_SESSION_EVENT) watch_again(context);
}

static void on_data(int rc, const char *value, int length, const struct Stat *stat, const void *data)
{
    struct load_client *c = (struct load_client *)(uintptr_t)data;

    (void)stat;
    if (rc == ZOK)
        say("saw %.*s", length, value);
    else if (rc == ZCONNECTIONLOSS || rc == ZOPERATIONTIMEOUT)
        watch_again(c);
    else
        say("bad watch %s %d", c->path, rc);
}

static void watch_again(struct load_client *c)
{
    int rc = zoo_awget(c->zk, c->path, on_event, c, on_data, c);

    if (rc != ZOK) say("bad watch %s %d", c->path, rc);
}

static int run_watch(struct load_client *c, const char *path)
{
    if (!client_wait_connected(c)) return 1;
    c->path = path;
    watch_again(c);
    while (!input_ended(100))
        if (c->expired) return 3;
    say("end 0");
    return 0;
}

/* --- main --- */

int main(int argc, char **argv)
{
    struct load_client c = {.lock = PTHREAD_MUTEX_INITIALIZER, .changed = PTHREAD_COND_INITIALIZER};
    bool holds = argc > 1 && strcmp(argv[1], "hold") == 0;
    int status = 2;

    setvbuf(stdout, NULL, _IOLBF, 0);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    if (argc < 4 || load_client_open(&c, argv[2], holds && argc == 5 ? atoi(argv[4]) : SESSION_TIMEOUT_MS) != 0) {
        fprintf(stderr, "usage: cload write HOSTS ROOT ID RATE | hold HOSTS PATH [TIMEOUT_MS] | watch HOSTS PATH\n");
        return 2;
    }
    if (strcmp(argv[1], "write") == 0 && argc == 6)
        status = run_write(&c, argv[3], argv[4], atoi(argv[5]));
    else if (holds)
        status = run_hold(&c, argv[3]);
    else if (strcmp(argv[1], "watch") == 0)
        status = run_watch(&c, argv[3]);
    zookeeper_close(c.zk);
    return status;
}
