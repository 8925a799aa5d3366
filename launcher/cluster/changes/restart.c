/* Checks and updates the configuration and the folders of a member before it starts again. */
#include "launcher/cluster/changes/restart.h"

#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/setup/conf_text.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"
#include "os/files/text.h"

/* --- the checks of `up`, for edited files --- */

bool member_follows_port(const struct cluster *c, const struct member *m)
{
    if (m->run_cfg) return false;
    if (!m->own) return true;
    return m->ports == PLAN_PORTS_CONF && !c->reconfigures && !c->topology.hostnames;
}

static bool check_disk(const struct member *m, struct failure *f)
{
    struct disk d = disk_read(m);
    bool ok = plan_check_disk(m, &d, f);
    disk_free(&d);
    return ok;
}

/* now: the member as its source describes it. */
static bool check_edit(const struct cluster *c, const struct member *m, struct member *now, struct failure *f)
{
    if (now->standalone && !m->standalone && !m->own)
        return failure_set(
            f, EXIT_FAILED,
            "%s lists no other servers, so zoo%d would be a standalone server with its own data; restore "
            "the server.N lines",
            m->cfg, m->id);

    /* The launcher replaces these ports in a copy. */
    if (!member_follows_port(c, m)) now->client_port = 0;
    if (m->own) now->quorum_port = now->election_port = 0;
    if (m->own) plan_import_folders(c, now);

    bool ok = true;
    struct disk d = disk_locate(now);
    for (const struct member *other = c->members; ok && other < c->members + c->n; other++) {
        if (other->id == m->id || other->membership == MEMBER_GONE) continue;
        struct disk others = disk_locate(other);
        ok = plan_check_own_ports(now, other, f);
        if (ok) ok = plan_check_own_folders(now, &d, other, &others, f);
        disk_free(&others);
    }

    disk_find_moved(&d, c, now);
    if (ok) ok = plan_check_moved(now, &d, f);
    disk_free(&d);
    return ok;
}

bool member_check_edits(const struct cluster *c, const struct member *m, struct failure *f)
{
    struct member now;
    bool is_valid = member_read(&now, member_source(m), m->id, &m->place, f);
    failure_clear(f);
    bool ok = !is_valid || check_edit(c, m, &now, f);
    member_free(&now);
    return ok;
}

bool member_check_files(const struct cluster *c, const struct member *m, struct failure *f)
{
    struct member now;
    bool ok = member_read(&now, member_source(m), m->id, &m->place, f);
    now.engine = m->engine;
    if (ok) ok = check_edit(c, m, &now, f);
    if (ok) ok = check_disk(&now, f);
    member_free(&now);
    return ok;
}

/* --- the member in memory --- */

static void replace_text(char **text, const char *with)
{
    char *copy = xstrdup(with);
    free(*text);
    *text = copy;
}

/* Gives the member another address for clients, and moves the reservation of its port. */
static bool move_client_port(const struct cluster *c, struct member *m, const char *host, uint16_t port,
                             struct ports *ports, struct failure *f)
{
    /* The same port keeps its reservation, which would block a second one at another address. */
    if (port != m->client_port) {
        if (!reserve_port(ports, m, "client", host, port, f)) return false;
        if (m->client_port != c->common_port) ports_give_up(ports, m->client_port);
        ports_confirmed(ports);
    }

    m->client_port = port;
    replace_text(&m->client_host, host);
    return true;
}

/* Reads the file with which the server will start, so that `status` and `env` show its values. */
static bool read_back(const struct cluster *c, struct member *m, struct ports *ports, struct failure *f)
{
    /* The server reports an invalid file itself, in its log and with its exit code. */
    struct conf conf;
    struct member now = {0};
    bool is_valid = start_place_read(&m->place, &conf, m->cfg, NULL) == 0 && conf_take_id(&conf, m->id, NULL) == 0;
    bool ok = !is_valid || member_take(&now, &conf, m->id, &m->place, f);
    conf_free(&conf);
    if (!is_valid || !ok) return ok;

    /* A relay keeps its port, and the supervisor follows the changes of a dynamic list through the servers' events. */
    if (!m->run_cfg && !c->reconfigures) {
        m->quorum_port = now.quorum_port;
        m->election_port = now.election_port;
    }
    bool may_move = !m->run_cfg && (!c->reconfigures || now.client_port != m->client_port);
    if (may_move) ok = move_client_port(c, m, now.client_host, now.client_port, ports, f);
    replace_text(&m->data_dir, now.data_dir);
    replace_text(&m->log_dir, now.log_dir);
    member_take_pace(m, &now);
    member_free(&now);
    return ok;
}

/* --- its configuration --- */

/* Checks the user's file, and takes the client port for the copy from it. */
static bool take_users_port(const struct cluster *c, struct member *m, struct ports *ports, struct failure *f)
{
    struct member own;
    bool ok = member_read(&own, m->own, m->id, &m->place, f);
    if (ok && member_follows_port(c, m))
        ok = move_client_port(c, m, c->topology.listen ? m->client_host : own.client_host, own.client_port, ports, f);
    member_free(&own);
    return ok;
}

static bool write_again(const struct cluster *c, size_t at, struct failure *f)
{
    const struct member *m = &c->members[at];
    struct bytes planned = {0}, text = {0};
    char *present = conf_text(m->cfg), *folder = conf_folder(m->cfg);
    bool ok = conf_compose(&planned, c, at, f);

    /* A server that changes its members without restarts maintains its own list. */
    struct slice list = c->reconfigures && *present ? slice_str(present) : bytes_slice(&planned);
    conf_put_with_list(&text, bytes_slice(&planned), list);
    if (ok) ok = folder_make(folder, &f->text);
    if (ok) ok = conf_file_write(m->cfg, &text, &f->text);
    if (ok) start_record_generated(c, m, bytes_slice(&text));

    text_free(&planned);
    text_free(&text);
    free(present);
    free(folder);
    return ok;
}

bool member_reload(struct cluster *c, size_t at, bool is_edited, struct ports *ports, struct failure *f)
{
    struct member *m = &c->members[at];
    if (m->membership != MEMBER_IN) return true;
    if (!member_check_edits(c, m, f)) return false;

    bool is_deleted = m->conf != PLAN_CONF_KEEP && access(m->cfg, F_OK) != 0;
    bool ok = true;
    if (m->own && is_edited) ok = take_users_port(c, m, ports, f);
    if (ok && ((m->own && is_edited) || is_deleted)) ok = write_again(c, at, f);
    if (ok) ok = read_back(c, m, ports, f);

    if (ok && is_edited && m->run_cfg && !c->reconfigures) ok = apache_conf_again(m, &f->text);
    return ok;
}

/* --- its folders --- */

bool member_restore_folders(const struct member *m, struct failure *f)
{
    long pid = member_folder_user(m);
    if (pid)
        return failure_set(f, EXIT_FAILED, "%s is in use by another server (pid %ld); stop that server", m->data_dir,
                           pid < 0 ? 0 : pid);

    if (!check_disk(m, f)) return false;
    if (!folder_make("logs", &f->text)) return false;
    return write_folders(m, f);
}

static bool is_writable_or_missing(const char *path)
{
    return access(path, R_OK | W_OK) == 0 || errno == ENOENT;
}

bool member_has_usable_folders(const struct member *m)
{
    struct failure f = failure_new();
    char *log = xasprintf("%s/log.db", m->log_dir);
    bool usable = is_writable_or_missing(m->data_dir) && is_writable_or_missing(m->log_dir) &&
                  is_writable_or_missing(log) && check_disk(m, &f);
    free(log);
    failure_clear(&f);
    return usable;
}
