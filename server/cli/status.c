/* Implements `zkserver status`: sends srvr to the client port, or to the TLS port if there is no other. */
#include <errno.h>
#include <poll.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "cli/verbs.h"
#include "conf/conf.h"
#include "control/exit_code.h"
#include "net/socket.h"
#include "os/names/names.h"
#include "os/screen.h"
#include "secure/tls.h"
#include "wire/properties.h"

enum { LIMIT_MS = 5000, ANSWER_MOST = 4096 };

static bool await(int fd, bool to_write)
{
    struct pollfd p = {.fd = fd, .events = to_write ? POLLOUT : POLLIN};
    return poll(&p, 1, LIMIT_MS) == 1;
}

/* Connects to the first address that accepts the connection. Returns -1 if none does. */
static int connect_to(const char *host, int port)
{
    struct addresses at;
    bool everywhere = !*host || address_is_wildcard(host);
    if (names_find(&at, everywhere ? "127.0.0.1" : host, (uint16_t)port) != 0) return -1;
    for (size_t i = 0; i < at.n; i++) {
        int fd = socket_connect(&at.list[i]);
        if (fd >= 0 && await(fd, true) && socket_connected(fd) == 0) return fd;
        if (fd >= 0) close(fd);
    }
    return -1;
}

/* Sends srvr and reads the answer until the connection ends. t is NULL without TLS. */
static bool exchange_command(int fd, struct tls *t, char answer[ANSWER_MOST])
{
    size_t len = 0;
    ssize_t n;
    while ((n = t ? tls_write(t, "srvr", 4) : write(fd, "srvr", 4)) < 0 && errno == EAGAIN)
        if (!await(fd, !t || tls_waits_to_write(t))) return false;
    if (n != 4) return false;
    while (len < ANSWER_MOST - 1) {
        n = t ? tls_read(t, answer + len, ANSWER_MOST - 1 - len) : read(fd, answer + len, ANSWER_MOST - 1 - len);
        if (n > 0) {
            len += (size_t)n;
        } else if (n == 0 || errno != EAGAIN || !await(fd, t && tls_waits_to_write(t))) {
            break;
        }
    }
    answer[len] = '\0';
    return len > 0;
}

/* Returns a property of the client's JVM flags, or fallback if it is not set. */
static const char *told(const struct properties *flags, const char *key, const char *fallback)
{
    char *whole = xasprintf("zookeeper.%s", key);
    const struct property *p = properties_find(flags, whole);
    free(whole);
    return p ? p->value : fallback;
}

static struct tls_store on_store_message(const struct properties *flags, const char *what, const struct tls_store *own)
{
    char *keys[4];
    static const char *const ends[] = {"location", "password", "passwordPath", "type"};
    for (size_t i = 0; i < 4; i++) keys[i] = xasprintf("%s.%s", what, ends[i]);
    const char *location = told(flags, keys[0], "");
    struct tls_store store = *own;
    if (*location)
        store = (struct tls_store){what, location, told(flags, keys[1], ""), told(flags, keys[2], ""),
                                   told(flags, keys[3], "")};
    for (size_t i = 0; i < 4; i++) free(keys[i]);
    return store;
}

/* Returns the TLS context for a connection to this server. By default both sides use the server's own key store: as the
 * client certificate, and to verify the server. CLIENT_JVMFLAGS may name other stores, as for zkServer.sh. */
static struct tls_context *context_new(const struct conf *c, char **why)
{
    struct properties flags = {0};
    const char *text = getenv("CLIENT_JVMFLAGS");
    if (text) properties_take_flags(&flags, text);
    const struct tls_store own = {"ssl.keyStore", c->tls.key_store, c->tls.key_password, c->tls.key_password_path,
                                  c->tls.key_type};
    const struct tls_config config = {.key = on_store_message(&flags, "ssl.keyStore", &own),
                                      .trust = on_store_message(&flags, "ssl.trustStore", &own),
                                      .key_file = "",
                                      .protocol = told(&flags, "ssl.protocol", "TLS"),
                                      .protocols = told(&flags, "ssl.enabledProtocols", c->tls.protocols),
                                      .ciphers = told(&flags, "ssl.ciphersuites", c->tls.ciphers)};
    struct tls_context *context = tls_context_new(&config, why);
    properties_free(&flags);
    return context;
}

static bool has_only_tls(const struct conf *c)
{
    return !c->serves_plain && c->serves_secure;
}

int status_closed_port(const struct conf *c)
{
    const bool secure = has_only_tls(c);
    const int port = secure ? c->secure_port : c->client_port;
    const int fd = port ? connect_to(secure ? c->secure_address : c->client_address, port) : -1;
    if (fd >= 0) close(fd);
    return fd >= 0 ? 0 : port;
}

int status_show(const struct conf *c)
{
    bool secure = has_only_tls(c);
    const char *host = secure ? c->secure_address : c->client_address;
    int port = secure ? c->secure_port : c->client_port;
    char answer[ANSWER_MOST] = "", *why = NULL;
    if (port == 0) {
        screen_print(stderr, "%s=0 in %s selects a free port; see the server's log for the port number\n",
                     secure ? "secureClientPort" : "clientPort", c->path);
        return EXIT_UNEXPECTED;
    }
    printf("Client port found: %d. Client address: %s. Client SSL: %s.\n", port, *host ? host : "localhost",
           secure ? "true" : "false");
    struct tls_context *context = secure ? context_new(c, &why) : NULL;
    int fd = secure && !context ? -1 : connect_to(host, port);
    struct tls *t = fd >= 0 && context ? tls_conn_new(context, fd, *host ? host : "localhost") : NULL;
    bool asked = fd >= 0 && exchange_command(fd, t, answer);
    const char *mode = asked ? strstr(answer, "\nMode: ") : NULL;
    if (mode)
        printf("%.*s\n", (int)strcspn(mode + 1, "\n"), mode + 1);
    else
        printf("Error contacting service. It is probably not running.\n");
    fflush(stdout);
    if (asked && !mode) /* for example, the server has no quorum, or the whitelist lacks srvr */
        screen_print(stderr, "The server runs, and answers: %.*s\n", (int)strcspn(answer, "\n"), answer);
    if (!mode && (why || (t && *tls_problem(t))))
        screen_print(stderr,
                     "TLS connection failed: %s; if the admin pages are enabled, use http://HOST:PORT/commands/srvr\n",
                     why ? why : tls_problem(t));
    free(why);
    tls_conn_free(t);
    tls_context_free(context);
    if (fd >= 0) close(fd);
    return mode ? EXIT_FINISHED : EXIT_UNEXPECTED;
}
