/* Serves the revocation list of the cluster's authority by HTTP, at the URL that its certificates contain. */
#include <errno.h>
#include <event2/buffer.h>
#include <event2/http.h>
#include <event2/util.h>
#include <fcntl.h>
#include <netinet/in.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/faults/certificates.h"
#include "launcher/system/http_server.h"

enum { BACKLOG = 64 };

enum certificate_fault certificate_of(const struct server *v, enum certificate_use use)
{
    static const char *const fields[] = {
        [CERTIFICATE_FOR_CLIENTS] = "certificate", [CERTIFICATE_FOR_SERVERS] = "quorum_certificate"};
    return certificate_fault_named(field_string(v->of->faults.faults[v - v->of->servers], fields[use]));
}

void certificates_revoke(struct supervisor *s)
{
    char *files[MEMBERS_MOST * CERTIFICATE_USES] = {NULL}, *why = NULL;
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        for (enum certificate_use use = 0; use < CERTIFICATE_USES; use++)
            if (certificate_of(&s->servers[i], use) == CERTIFICATE_REVOKED)
                files[n++] = security_fault_file(s->servers[i].member, use, CERTIFICATE_REVOKED);
    if (!security_put_list(files, n, &why)) fprintf(stderr, "cannot write the revocation list: %s\n", why);
    for (size_t i = 0; i < n; i++) free(files[i]);
    free(why);
}

static void asked(struct evhttp_request *req, void *arg)
{
    (void)arg;
    const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(req));
    int fd = path && strcmp(path, "/ca.crl") == 0 ? open(SECURITY_FOLDER "/ca.crl", O_RDONLY | O_CLOEXEC) : -1;
    struct stat st;
    struct evbuffer *out = evbuffer_new();
    if (fd >= 0 && fstat(fd, &st) == 0 && evbuffer_add_file(out, fd, 0, st.st_size) == 0) {
        evhttp_add_header(evhttp_request_get_output_headers(req), "Content-Type", "application/pkix-crl");
        http_server_reply(req, HTTP_OK, "OK", out);
    } else {
        http_server_reply(req, HTTP_NOTFOUND, "Not Found", out);
    }
    evbuffer_free(out);
}

/* Returns a socket that listens on the port, which this process has reserved; -1 with errno on failure. */
static int listen_on(uint16_t port)
{
    struct sockaddr_in a = {.sin_family = AF_INET, .sin_port = htons(port)};
    a.sin_addr.s_addr = htonl(INADDR_LOOPBACK);
    int fd = socket(AF_INET, SOCK_STREAM, 0);
    if (fd < 0) return -1;
    evutil_make_socket_closeonexec(fd);
    evutil_make_socket_nonblocking(fd);
    evutil_make_listen_socket_reuseable(fd);
    evutil_make_listen_socket_reuseable_port(fd);
    if (bind(fd, (struct sockaddr *)&a, sizeof a) == 0 && listen(fd, BACKLOG) == 0) return fd;
    int e = errno;
    close(fd);
    errno = e;
    return -1;
}

/* The server exists until the process exits. */
void crl_serve(struct supervisor *s)
{
    if (!s->cluster->list_port) return;
    certificates_revoke(s);
    int fd = listen_on(s->cluster->list_port);
    struct evhttp *server = fd >= 0 ? http_server_new(s->base) : NULL;
    if (!server || evhttp_accept_socket(server, fd) != 0) {
        fprintf(stderr, "cannot serve the certificate revocation list on port %u: %s\n", s->cluster->list_port,
                strerror(errno));
        return;
    }
    evhttp_set_max_body_size(server, 0);
    evhttp_set_allowed_methods(server, EVHTTP_REQ_GET | EVHTTP_REQ_HEAD);
    evhttp_set_gencb(server, asked, NULL);
}
