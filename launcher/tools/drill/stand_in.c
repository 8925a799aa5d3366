/* Accepts connections in place of the servers, and reads their connect requests. */
#include "launcher/tools/drill/stand_in.h"

#include <event2/util.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/dial.h"
#include "launcher/system/platform.h"
#include "os/names/names.h"
#include "wire/client_records.h"

enum { REQUEST_WITHIN_MS = 100, REQUEST_MOST = 256, LENGTH_BYTES = 4, BACKLOG = 128 };

/* Returns a socket that listens at HOST:PORT beside the supervisor's reservation, or -1. */
static int listen_at(const char *client)
{
    const char *colon = strrchr(client, ':');
    if (!colon) return -1;

    bool is_bracketed = *client == '[';
    char *host = xasprintf("%.*s", (int)(colon - client) - (2 * is_bracketed), client + is_bracketed);
    struct addresses found;
    int error = names_find(&found, reachable_host(host), (uint16_t)strtol(colon + 1, NULL, 10));
    free(host);
    int fd = error ? -1 : socket(found.list[0].any.sa_family, SOCK_STREAM, 0);
    if (fd < 0) return -1;

    const int on = 1;
    setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof on);
    setsockopt(fd, SOL_SOCKET, SO_REUSEPORT, &on, sizeof on);
    evutil_make_socket_nonblocking(fd);
    if (bind(fd, &found.list[0].any, found.list[0].len) == 0 && listen(fd, BACKLOG) == 0) return fd;
    close(fd);
    return -1;
}

void stand_in_open(struct stand_in *s, const struct cluster_status *status, bool has_one_client)
{
    *s = (struct stand_in){.has_one_client = has_one_client};
    servers_each(server, status) {
        int fd = listen_at(server->client);
        if (fd >= 0) s->listeners[s->n++] = (struct pollfd){fd, POLLIN, 0};
    }
}

/* The other instances have met a server, so their requests contain a session or a zxid. */
static bool is_new_client(int fd)
{
    uint8_t frame[REQUEST_MOST];
    size_t len = 0;
    while (len < sizeof frame && poll(&(struct pollfd){fd, POLLIN, 0}, 1, REQUEST_WITHIN_MS) > 0) {
        ssize_t n = read(fd, frame + len, sizeof frame - len);
        if (n <= 0) break;
        len += (size_t)n;
        if (len < LENGTH_BYTES || len - LENGTH_BYTES < be32_get(frame)) continue;

        struct connect_request request = {0};
        struct cursor c = cursor_slice(slice_of(frame + LENGTH_BYTES, len - LENGTH_BYTES));
        connect_request_get(&c, &request);
        return request.session_id == 0 && request.last_zxid_seen == 0;
    }
    return false;
}

bool stand_in_serve(struct stand_in *s, pid_t ancestor, int within_ms)
{
    bool has_attempt = false;
    if (poll(s->listeners, (nfds_t)s->n, within_ms) <= 0) return false;
    for (size_t i = 0; i < s->n; i++) {
        int fd = s->listeners[i].revents ? accept(s->listeners[i].fd, NULL, NULL) : -1;
        if (fd < 0) continue;

        pid_t pid = platform_peer_process(fd);
        bool is_new = is_new_client(fd) || s->has_one_client;
        has_attempt |= pid ? platform_descends_from(pid, ancestor) : is_new;
        close(fd);
    }
    return has_attempt;
}

void stand_in_close(struct stand_in *s)
{
    while (s->n > 0) close(s->listeners[--s->n].fd);
}
