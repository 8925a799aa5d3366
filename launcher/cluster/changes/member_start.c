/* Updates the configuration and the folders of a member before it starts again. */
#include "launcher/cluster/changes/member_start.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "conf/conf.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/data_folder.h"
#include "launcher/cluster/setup/plan_apply.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/start_check.h"
#include "os/files/text.h"
#include "store/apache/apache_files.h"
#include "store/reader.h"

/* --- the member in memory --- */

static void replace_text(char **text, const char *with)
{
    char *copy = xstrdup(with);
    free(*text);
    *text = copy;
}

/* Gives the member another address for clients, and moves the reservation of its port. */
static bool move_client_port(const struct cluster *c, struct member *m, const char *host, uint16_t port,
                             struct ports *ports, char **why)
{
    /* The same port keeps its reservation, which would block a second one at another address. */
    if (port != m->client_port) {
        int exit;
        if (!member_reserve_port(ports, m, "client", host, port, why, &exit)) return false;
        if (m->client_port != c->common_port) ports_give_up(ports, m->client_port);
        ports_confirmed(ports);
    }

    m->client_port = port;
    replace_text(&m->client_host, host);
    return true;
}

/* Reads the file with which the server will start, so that `status` and `env` show its values. */
static bool read_back(const struct cluster *c, struct member *m, struct ports *ports, char **why)
{
    /* The server reports an invalid file itself, in its log and with its exit code. */
    struct conf conf;
    struct member now = {0};
    bool is_valid = start_place_read(&m->place, &conf, m->cfg, NULL) == 0 && conf_take_id(&conf, m->id, NULL) == 0;
    bool ok = !is_valid || member_take(&now, &conf, m->id, &m->place, why) == 0;
    conf_free(&conf);
    if (!is_valid || !ok) return ok;

    /* A relay keeps its port, and the supervisor follows the changes of a dynamic list through the servers' events. */
    if (!m->run_cfg && !c->reconfigures) {
        m->quorum_port = now.quorum_port;
        m->election_port = now.election_port;
    }
    bool may_move = !m->run_cfg && (!c->reconfigures || now.client_port != m->client_port);
    if (may_move) ok = move_client_port(c, m, now.client_host, now.client_port, ports, why);
    replace_text(&m->data_dir, now.data_dir);
    replace_text(&m->log_dir, now.log_dir);
    member_take_pace(m, &now);
    member_free(&now);
    return ok;
}

/* --- its configuration --- */

/* Checks the user's file, and takes the client port for the copy from it. */
static bool take_users_port(const struct cluster *c, struct member *m, struct ports *ports, char **why)
{
    struct member own;
    bool ok = member_read(&own, m->own, m->id, &m->place, why) == 0;
    if (ok && member_follows_port(c, m))
        ok = move_client_port(c, m, c->topology.listen ? m->client_host : own.client_host, own.client_port, ports, why);
    member_free(&own);
    return ok;
}

static bool write_again(const struct cluster *c, size_t at, char **why)
{
    const struct member *m = &c->members[at];
    struct bytes planned = {0}, text = {0};
    char *present = conf_text(m->cfg), *folder = conf_folder(m->cfg);
    bool ok = conf_put(&planned, c, at, why);

    /* A server that changes its members without restarts maintains its own list. */
    struct slice list = c->reconfigures && *present ? slice_str(present) : bytes_slice(&planned);
    conf_put_with_list(&text, bytes_slice(&planned), list);
    ok = ok && folder_make(folder, why) && file_write(m->cfg, &text, why);
    if (ok) start_record_generated(c, m, bytes_slice(&text));

    text_free(&planned);
    text_free(&text);
    free(present);
    free(folder);
    return ok;
}

bool member_reload(struct cluster *c, size_t at, bool is_edited, struct ports *ports, char **why)
{
    struct member *m = &c->members[at];
    if (m->membership != MEMBER_IN) return true;
    *why = start_check_edits(c, m);
    if (*why) return false;

    bool is_deleted = m->conf != PLAN_CONF_KEEP && access(m->cfg, F_OK) != 0;
    bool ok = true;
    if (m->own && is_edited) ok = take_users_port(c, m, ports, why);
    if (ok && ((m->own && is_edited) || is_deleted)) ok = write_again(c, at, why);
    ok = ok && read_back(c, m, ports, why);

    if (ok && is_edited && m->run_cfg && !c->reconfigures) ok = apache_conf_again(m, why);
    return ok;
}

/* --- its folders --- */

long member_folder_user(const struct member *m)
{
    long pid = data_folder_user(m->data_dir);
    return pid ? pid : data_folder_user(m->log_dir);
}

bool member_restore_folders(const struct member *m, char **why)
{
    long pid = member_folder_user(m);
    if (pid) {
        *why = xasprintf("%s is in use by another server (pid %ld); stop that server", m->data_dir, pid < 0 ? 0 : pid);
        return false;
    }

    return folder_make("logs", why) && member_make(m, why) == 0;
}

static bool is_writable_or_missing(const char *path)
{
    return access(path, R_OK | W_OK) == 0 || errno == ENOENT;
}

bool member_has_usable_folders(const struct member *m)
{
    char *why = NULL, *log = xasprintf("%s/log.db", m->log_dir);
    bool usable = is_writable_or_missing(m->data_dir) && is_writable_or_missing(m->log_dir) &&
                  is_writable_or_missing(log) && member_check_data(m, &why);
    free(log);
    free(why);
    return usable;
}

bool member_has_unreadable_log(const struct member *m)
{
    if (!store_has_own(m->data_dir, m->log_dir)) return false;
    struct store_reader *reader = reader_open(m->data_dir, m->log_dir, NULL);
    if (!reader) return true;
    reader_close(reader);
    return false;
}
