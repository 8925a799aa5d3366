/* Describes the whole cluster for `status`: its servers, its faults and its losses. */
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/disks/data_files.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/protocol/event_line.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/losses.h"
#include "launcher/supervisor/losses/recovery.h"
#include "launcher/supervisor/losses/start_order.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/supervisor/services/services.h"

/* Reads the last zxid from the files of a server that is down or paused. The last reported one may be older, and the
 * user can replace the files at any time. */
static void read_last_zxid(struct server *v)
{
    bool is_paused = v->state == SERVER_PAUSED;
    if ((supervise_alive(v->state) && !is_paused) || v->of->cluster->attached) return;

    const uint64_t stamp = data_files_stamp(DISK_OF(v->member));
    if (stamp != v->disk_stamp) {
        const struct disk_summary disk = disk_summarize(DISK_OF(v->member));
        v->disk_zxid = is_paused && !disk_is_known(&disk) ? v->view.zxid : disk.extent.last;
    }
    v->disk_stamp = stamp;

    /* A summary reads only the end of the log, which can lie beyond a damage. */
    bool has_damaged_log = server_is_damaged(v) && strcmp(FIELD(v->data.reason, TRACE_LOAD_FAILED, part), "log") == 0;
    if (has_damaged_log) v->disk_zxid = FIELD(v->data.reason, TRACE_LOAD_FAILED, intact);
}

/* A running server reports only the zxid that it has applied. */
static void set_logged_zxid(json_t *row, const struct server *v)
{
    if (server_is_damaged(v)) return;

    const struct disk_summary disk = disk_summarize(DISK_OF(v->member));
    if (disk.status == DISK_OK) FIELD_SET(row, status_server, logged_zxid, disk.extent.last);
}

json_t *cluster_json(struct supervisor *s, int64_t status_id)
{
    /* Not during an election, because reading files would delay the event loop, which measures the outage. After the
     * pause of a leader, the election begins only with a timeout. */
    bool is_electing = outage_ends_soon(s) && quorum_is_possible(s);
    for (size_t i = 0; i < s->n; i++)
        if (!is_electing || s->servers[i].state == SERVER_PAUSED) read_last_zxid(&s->servers[i]);
    struct server *leader = leader_now(s);
    bool needs_logs = !leader && !is_electing && recovery_damaged(s);
    json_t *rows = json_array();
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        bool silent = v->state == SERVER_UP && status_id && v->view.status_id < status_id;
        json_t *row = server_json(v, silent);
        if (needs_logs) set_logged_zxid(row, v);
        json_array_append_new(rows, row);
    }
    char *connect = cluster_connect_string(s->cluster);
    json_t *all = OBJECT(status_cluster, (name, s->cluster->name), (dir, s->cluster->dir), (supervisor, getpid()),
                         (connect, connect), (servers, rows));
    if (strcmp(FIELD(all, status_cluster, dir), s->cluster->dir) != 0)
        FIELD_SET(all, status_cluster, dir_hex, text_hex_json(s->cluster->dir));
    set_votes(s, all);
    const struct member *m = &s->cluster->members[0];
    const struct ensemble_now now = ensemble_now(s);
    json_t *state = ensemble_now_json(&now);
    json_object_update(all, state);
    json_decref(state);
    FIELD_SET(all, status_cluster, joined, voters_known_joined(s));
    if (s->cluster->unlisted) FIELD_SET(all, status_cluster, outside_voters, unlisted_json(s));
    FIELD_SET(all, status_cluster, sync_limit_ms, (int64_t)m->tick_ms * m->sync_limit);
    int ids[MEMBERS_MOST];
    member_ids(s, ids);
    json_t *broken = injected_report(&s->faults, &s->links, ids);
    FIELD_SET(all, status_cluster, faults, injected_sentences(broken));
    FIELD_SET(all, status_cluster, broken, broken);
    FIELD_SET(all, status_cluster, lost_writes, losses_json(s));
    int64_t epoch = leader ? leader->view.epoch : 0, outside = leader ? NO_SERVER : leader_outside(s, &epoch);
    FIELD_SET(all, status_cluster, epoch, NULL_UNLESS(now.leader != NO_SERVER, epoch));
    if (outside != NO_SERVER) FIELD_SET(all, status_cluster, leader_outside, true);

    json_t *newest_data = is_electing ? NULL : start_order_status(s);
    if (newest_data) FIELD_SET(all, status_cluster, newest_data, newest_data);
    FIELD_SET(all, status_cluster, recovery, recovery_status(s));

    FIELD_SET(all, status_cluster, services, services_json(s));

    const char *tls = tls_mode_name(s->cluster->topology.tls);
    if (tls) FIELD_SET(all, status_cluster, tls, tls);
    if (s->cluster->topology.sasl) FIELD_SET(all, status_cluster, sasl, true);
    if (s->cluster->topology.kerberos) FIELD_SET(all, status_cluster, kerberos, true);
    if (s->cluster->topology.hostnames) {
        char *named = hostnames_connect(connect);
        char *headless = xasprintf(HOSTNAMES_ALL ":%u", s->cluster->common_port);
        FIELD_SET(all, status_cluster, hostnames, named);
        FIELD_SET(all, status_cluster, headless, headless);
        free(headless);
        free(named);
    }
    if (s->cluster->attached) FIELD_SET(all, status_cluster, attached, s->cluster->attached);
    if (s->cluster->attached) FIELD_SET(all, status_cluster, probe, s->cluster->probes);
    free(connect);
    return all;
}
