/* Writes configuration files for Apache ZooKeeper servers whose clients connect through a relay. */
#include "launcher/cluster/apache/apache_conf.h"

#include <errno.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/network/relay.h"
#include "launcher/cluster/setup/records/conf_files.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "os/files/text.h"

#define RUN_CONFS "run/confs"

static bool begins(struct slice line, const char *key)
{
    size_t len = strlen(key), blanks = 0;
    while (blanks < (size_t)line.len && (line.p[blanks] == ' ' || line.p[blanks] == '\t')) blanks++;
    return (size_t)line.len >= blanks + len && memcmp(line.p + blanks, key, len) == 0;
}

/* Returns true for the server line with this id. */
static bool lists(struct slice line, int id)
{
    char *key = xasprintf("server.%d", id);
    size_t len = strlen(key);
    const uint8_t *at = begins(line, key) ? memchr(line.p, 's', (size_t)line.len) : NULL;
    bool whole = at && at + len < line.p + line.len && !(at[len] >= '0' && at[len] <= '9');
    free(key);
    return whole;
}

/* Appends the lines of the configuration of server `id`. Removes the client port from its own server line, because
 * Apache ZooKeeper requires it to be equal to clientPort. put_list() handles dynamicConfigFile. */
static bool put_lines(struct bytes *b, const char *path, int id, char **why)
{
    struct bytes text;
    bool ok = text_read(&text, path, "zoo.cfg", why) == 0;
    for (struct slice rest = bytes_slice(&text), line; ok && text_line(&rest, &line);) {
        const uint8_t *client = lists(line, id) ? memchr(line.p, ';', (size_t)line.len) : NULL;
        if (client) line.len = (int32_t)(client - line.p);
        if (!begins(line, "dynamicConfigFile")) bytes_printf(b, "%.*s\n", SLICE_ARG(line));
    }
    text_free(&text);
    return ok;
}

/* Copies the list of servers to a file whose name has the same version. A server that receives a newer version than its
 * own would not vote. */
static bool put_list(struct bytes *b, const struct conf *conf, const char *path, int id, char **why)
{
    struct bytes list = {0};
    char *name = xasprintf("%s.dynamic.%" PRIx64, path, conf->membership.version);
    bool ok = put_lines(&list, conf->dynamic_file, id, why) && file_write(name, &list, why);
    char *whole = ok ? realpath(name, NULL) : NULL;
    if (whole) bytes_printf(b, "dynamicConfigFile=%s\n", whole);
    bytes_free(&list);
    free(whole);
    free(name);
    return ok;
}

/* Appends the client port and address. Without an address, Apache ZooKeeper listens on all addresses, but servers of
 * the launcher must do so only if the user has configured it. */
static bool put_listens(struct bytes *b, const struct member *m, const char *path, uint16_t port, char **why)
{
    struct conf conf;
    bool ok = start_place_read(&m->place, &conf, m->cfg, why) == 0 && conf_take_id(&conf, m->id, why) == 0;
    if (ok && *conf.dynamic_file) ok = put_list(b, &conf, path, m->id, why);
    if (ok) {
        bytes_printf(b, "\nclientPort=%u\nclientPortAddress=127.0.0.1\n", port);
        if (conf.secure_port)
            bytes_printf(b, "secureClientPortAddress=%s\n", *conf.secure_address ? conf.secure_address : "127.0.0.1");
        bytes_printf(b, "metricsProvider.httpHost=%s\n", *conf.metrics_host ? conf.metrics_host : "127.0.0.1");
        bytes_printf(b, "admin.serverAddress=%s\n", *conf.admin_address ? conf.admin_address : "127.0.0.1");
    }
    conf_free(&conf);
    return ok;
}

/* Copies the configuration and appends the server's own client port. If a key occurs twice, the last line applies. */
static bool copy(const struct member *m, const char *path, uint16_t port, char **why)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "# Copy of %s. The process listens at another client port, because clients connect through a proxy.\n",
                 m->cfg);
    bool ok = put_lines(&text, m->cfg, m->id, why) && put_listens(&text, m, path, port, why) &&
              conf_file_write(path, &text, why);
    bytes_free(&text);
    return ok;
}

static int relay_clients(struct cluster *c, size_t at, struct ports *ports, char **why)
{
    struct member *m = &c->members[at];
    char *path = xasprintf(APACHE_RUN_CONF, m->id);
    uint16_t port = ports_reserve(ports, "127.0.0.1", 0);
    if (!port) *why = xasprintf("no free port for zoo%d's process: %s", m->id, strerror(errno));
    if (port && mkdir(RUN_CONFS, 0777) == 0) made_note(".", MADE_FOLDER, RUN_CONFS);
    made_expect(".", path);
    conf_drop_lists(path);
    bool ok = port && copy(m, path, port, why);
    if (ok && !relays_add_clients(c->relays, at, m->client_host, m->client_port, c->common_port, port)) {
        *why = xasprintf("%s: the host %s cannot be resolved; see /etc/hosts", m->cfg, m->client_host);
        ok = false;
    }
    if (ok) {
        ports_share(ports, port);
        m->inner_port = port;
        m->run_cfg = xstrdup(path);
    }
    free(path);
    return ok ? 0 : -1;
}

int apache_confs(struct cluster *c, struct ports *ports, char **why)
{
    for (size_t i = 0; i < c->n && c->relays; i++) {
        const struct member *m = &c->members[i];
        if (m->engine != ENGINE_APACHE || !m->client_port || m->run_cfg) continue;
        if (m->membership != MEMBER_IN && m->membership != MEMBER_JOINING) continue;
        if (relay_clients(c, i, ports, why) != 0) return -1;
    }
    return 0;
}

bool apache_conf_again(const struct member *m, char **why)
{
    return copy(m, m->run_cfg, m->inner_port, why);
}

bool apache_confs_again(const struct cluster *c, char **why)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        if (m->run_cfg && m->membership == MEMBER_IN && !apache_conf_again(m, why)) return false;
    }
    return true;
}

bool apache_conf_rejoins(const struct member *m, char **why)
{
    struct conf conf;
    if (!m->run_cfg || !m->reconfigures || (m->membership != MEMBER_IN && m->membership != MEMBER_JOINING)) return true;
    bool left_out =
        start_place_read(&m->place, &conf, m->run_cfg, NULL) == 0 && !membership_find(&conf.membership, m->id);
    conf_free(&conf);
    if (!left_out) return true;
    conf_drop_lists(m->run_cfg);
    return copy(m, m->run_cfg, m->inner_port, why);
}
