/* Determines the entry of this server in the list by myid, and its client address. */
#include "conf/conf.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>
#include <unistd.h>

#include "base/text/quote.h"
#include "base/xalloc.h"
#include "conf/client_port.h"
#include "conf/table.h"
#include "os/files/text.h"

static void listen_at(char **address, const char *where)
{
    if (**address != '\0') return;
    free(*address);
    *address = conf_address(where);
}

static void take_environment(struct conf *c)
{
    const char *where = c->listen ? c->listen : getenv(CONF_LISTEN);
    if (!where) return;
    listen_at(&c->client_address, where);
    listen_at(&c->secure_address, where);
    listen_at(&c->admin_address, where);
    listen_at(&c->metrics_host, where);
}

static int client_endpoint(struct conf *c, char **why)
{
    if (client_ports_take(c, why) != 0) return -1;
    c->client_address_given = *c->client_address != '\0';
    c->secure_address_given = *c->secure_address != '\0';
    take_environment(c);
    return 0;
}

/* Warns if peerType contradicts this server's line, which takes precedence. Source: QuorumPeerConfig.java (3.9). */
static void check_peer_type(struct conf *c)
{
    if (!c->self || c->peer_type_line <= 0) return;
    bool wants_observer = strcasecmp(c->peer_type, "observer") == 0;
    if (wants_observer == c->self->observer) return;

    conf_warn(c,
              xasprintf("%s:%d: peerType: '%s' is ignored, because the line server.%" PRId64
                        " makes this server %s; %s that line in the files of all servers, or remove peerType",
                        c->path, c->peer_type_line, c->peer_type, c->myid, wants_observer ? "a voter" : "an observer",
                        wants_observer ? "add :observer to" : "remove :observer from"));
}

int conf_take_id(struct conf *c, int64_t sid, char **why)
{
    c->self = membership_find(&c->membership, sid);
    if (!c->self && !c->core.standalone) {
        return fail_with(why,
                         "%s: there is no server.%" PRId64 " line, but %s/myid contains %" PRId64
                         "; add that line, or correct myid",
                         c->list, sid, c->data_dir, sid);
    }
    c->myid = sid;
    c->core.sid = c->core.standalone ? 1 : sid;
    check_peer_type(c);
    return client_endpoint(c, why);
}

static int64_t first_id(const struct conf *c)
{
    return c->membership.n_servers > 0 ? c->membership.servers[0].sid : 1;
}

/* Returns the last number in the last part of a path if it is the id of a listed server: 2 for confs/zoo2.cfg. Returns
 * -1 otherwise. */
static int64_t id_in_name(const struct conf *c, const char *path)
{
    const char *end = path + strlen(path);
    while (end > path && end[-1] == '/') end--;
    while (end > path && end[-1] != '/' && !isdigit((unsigned char)end[-1])) end--;
    const char *digits = end;
    while (digits > path && isdigit((unsigned char)digits[-1])) digits--;

    int64_t id;
    bool is_number = digits < end && decimal_get(digits, (size_t)(end - digits), INT64_MAX - 1, &id);
    return is_number && membership_find(&c->membership, id) ? id : -1;
}

/* Returns the id that this server evidently has, or -1. With a wrong one, it would take the ports of another server. */
static int64_t evident_id(const struct conf *c)
{
    if (c->membership.n_servers <= 1) return first_id(c);

    /* Servers on different machines often have the same paths, such as /data1. Their names show the id only if the
     * servers share a host, because each then needs its own files. */
    for (size_t i = 1; i < c->membership.n_servers; i++)
        if (strcmp(c->membership.servers[i].host, c->membership.servers[0].host) != 0) return -1;
    int64_t by_file = id_in_name(c, c->path), by_folder = id_in_name(c, c->data_dir);
    if (by_file < 0) return by_folder;
    return by_folder < 0 || by_folder == by_file ? by_file : -1;
}

/* Returns the end of a message that asks for the id: a shell command that writes it, or where to find it. The caller
 * frees the text. */
static char *myid_remedy(const struct conf *c, const char *path)
{
    int64_t id = evident_id(c);
    if (id < 0) return xasprintf(". The id is the number N in this server's server.N line in %s", c->list);

    struct bytes b = {0};
    bytes_printf(&b, ", for example: ");
    char *here = *c->data_dir != '/' ? getcwd(NULL, 0) : NULL;
    if (here) {
        bytes_printf(&b, "cd ");
        put_word(&b, here);
        bytes_printf(&b, " && ");
        free(here);
    }
    if (access(c->data_dir, F_OK) != 0) {
        bytes_printf(&b, "mkdir -p ");
        put_word(&b, c->data_dir);
        bytes_printf(&b, " && ");
    }
    bytes_printf(&b, "echo %" PRId64 " > ", id);
    put_word(&b, path);
    return bytes_text(&b);
}

/* Parses the first line of myid. Like Apache, a standalone server accepts any number, and does not use a negative one.
 */
static bool take_number(const struct conf *c, const char *text, int64_t *sid)
{
    text += strspn(text, " \t");
    size_t len = strcspn(text, "\r\n");
    while (len > 0 && (text[len - 1] == ' ' || text[len - 1] == '\t')) len--;
    bool negative = len > 0 && *text == '-', sign = negative || (len > 0 && *text == '+');
    if (!decimal_get(text + sign, len - sign, INT64_MAX - 1, sid) || (negative && !c->core.standalone)) return false;
    if (negative) *sid = first_id(c);
    return true;
}

int conf_take_myid(struct conf *c, char **why)
{
    char *path = xasprintf("%s/myid", c->data_dir), *remedy = myid_remedy(c, path), *unreadable = NULL;
    struct bytes text;
    int64_t sid = 0;
    int rc = text_read(&text, path, "myid", &unreadable), cause = errno;
    const char *line = rc == 0 ? (const char *)text.data + text.head : "";
    if (rc != 0 && cause == ENOENT && c->core.standalone) {
        rc = conf_take_id(c, first_id(c), why);
    } else if (rc != 0 && cause == ENOTDIR) {
        fail_with(why, "dataDir %s is not a folder; choose another dataDir", c->data_dir);
    } else if (rc != 0 && cause == EACCES) {
        fail_with(why, "%s: user %d has no read permission; change the owner or the mode of the file or of its folder",
                  path, (int)geteuid());
    } else if (rc != 0 && cause != 0) {
        fail_with(why, "%s: %s; write the id of this server to the file%s", path,
                  cause == ENOENT ? "missing" : strerror(cause), remedy);
    } else if (rc == 0 && line[strspn(line, " \t\r\n")] == '\0') {
        rc = fail_with(why, "%s: the file is empty; write the id of this server to the file%s", path, remedy);
    } else if (rc == 0 && strchr("\r\n", line[strspn(line, " \t")])) {
        rc = fail_with(why, "%s: the first line is empty; write the id of this server to that line%s", path, remedy);
    } else if (rc == 0 && !take_number(c, line, &sid)) {
        rc = fail_with(why, "%s: '%.*s' is not the id of a server; write the id to the file%s", path,
                       (int)strcspn(line, "\r\n"), line, remedy);
    } else if (rc == 0) {
        rc = conf_take_id(c, sid, why);
    } else {
        fail_with(why, "%s", unreadable);
    }
    text_free(&text);
    free(unreadable);
    free(remedy);
    free(path);
    return rc;
}
