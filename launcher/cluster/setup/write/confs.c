/* Writes the configurations of the members, and the records of a start. */
#include <assert.h>
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "conf/change.h"
#include "launcher/cluster/apache/apache_conf.h"
#include "launcher/cluster/network/hostnames.h"
#include "launcher/cluster/security/security.h"
#include "launcher/cluster/setup/records/made.h"
#include "launcher/cluster/setup/records/modes.h"
#include "launcher/cluster/setup/records/start_record.h"
#include "launcher/cluster/setup/write/write.h"
#include "launcher/disks/disk_reader.h"
#include "os/files/text.h"
#include "wire/proto.h"

/* --- before the first write --- */

static bool verify_conf(const struct cluster *c, size_t at, const char *users_text, struct failure *f)
{
    const struct member *m = &c->members[at];
    struct bytes text = {0};
    conf_put(&text, c, at, users_text);

    struct conf conf;
    struct member parsed = {0};
    bool ok = start_place_parse(&m->place, &conf, m->cfg, bytes_slice(&text), &f->text) == 0;
    if (ok) ok = member_take(&parsed, &conf, m->id, &m->place, f);
    member_free(&parsed);
    conf_free(&conf);
    bytes_free(&text);
    return ok;
}

bool confs_verify(const struct cluster *c, const struct plan *p, struct failure *f)
{
    /* The parser rejects the port 0. Privileged ports stand in for the free ones, because no test ensemble has them. */
    uint16_t stand_in = 700;
    struct member members[MEMBERS_MOST];
    struct cluster trial = *c;
    trial.members = memcpy(members, c->members, c->n * sizeof *members);
    for (struct member *m = members; m < members + c->n; m++) {
        if (!m->client_port) m->client_port = stand_in++;
        if (!m->quorum_port) m->quorum_port = stand_in++;
        if (!m->election_port) m->election_port = stand_in++;
    }

    for (size_t i = p->first; i < c->n; i++) {
        if (c->members[i].conf == PLAN_CONF_KEEP) continue;
        if (!verify_conf(&trial, i, p->survey.members[i].users_text, f)) return false;
    }
    return true;
}

/* --- members --- */

bool conf_compose(struct bytes *b, const struct cluster *c, size_t at, struct failure *f)
{
    const char *own = c->members[at].own;
    struct bytes text = {0};
    bool ok = !own || text_read(&text, own, "zoo.cfg", &f->text) == 0;
    if (ok) conf_put(b, c, at, own ? (const char *)text.data + text.head : NULL);
    text_free(&text);
    return ok;
}

bool write_conf(const struct cluster *c, size_t at, struct failure *f)
{
    const struct member *m = &c->members[at];
    assert(m->conf != PLAN_CONF_KEEP);

    struct bytes text = {0};
    char *folder = conf_folder(m->cfg);
    bool ok = conf_compose(&text, c, at, f);
    if (ok) ok = folder_make(folder, &f->text);
    if (ok) ok = conf_file_write(m->cfg, &text, &f->text);
    if (ok) {
        conf_drop_lists(m->cfg);
        start_record_generated(c, m, bytes_slice(&text));
    }
    bytes_free(&text);
    free(folder);
    return ok;
}

bool member_read_back(struct member *m, struct failure *f)
{
    struct member read;
    bool ok = member_read(&read, m->cfg, m->id, &m->place, f);
    if (ok) member_take_pace(m, &read);
    member_free(&read);
    return ok;
}

static bool write_member(struct cluster *c, size_t at, struct failure *f)
{
    struct member *m = &c->members[at];
    if (m->conf != PLAN_CONF_KEEP) {
        if (!security_make(c, m, &f->text)) return false;
        if (!write_conf(c, at, f)) return false;
        if (!member_read_back(m, f)) return false;
    }
    return write_folders(m, f);
}

bool write_members(struct cluster *c, const struct plan *p, struct ports *ports, struct failure *f)
{
    if (!folder_make("logs", &f->text)) return false;

    /* The certificates contain the port of the revocation list, and the configurations those of the relays. */
    if (c->topology.tls && !c->list_port) {
        c->list_port = security_reserve_list(ports, &f->text);
        if (!c->list_port) return false;
    }
    for (size_t i = p->first; i < c->n; i++)
        if (!reserve_for_apache(c, i, i, ports, f)) return false;

    for (size_t i = p->first; i < c->n; i++)
        if (!write_member(c, i, f)) return false;
    return apache_confs(c, ports, &f->text) == 0;
}

/* --- records --- */

static bool note_headless(const struct cluster *c, struct failure *f)
{
    struct bytes line = {0};
    bytes_printf(&line, HOSTNAMES_ALL ":%u\n", c->common_port);
    bool ok = !c->common_port || file_write(HOSTNAMES_HEADLESS_FILE, &line, &f->text);
    bytes_free(&line);
    return ok;
}

bool write_records(struct cluster *c, const struct plan *p, struct failure *f)
{
    if (!note_headless(c, f)) return false;
    if (!conf_files_store(c, &f->text)) return false;
    if (cluster_read_quorum(c, &f->text) != 0) return false;
    if (!members_note_store(p->dir, c->n, &f->text)) return false;
    return topology_store(&c->topology, ".", &f->text);
}

/* --- lists of servers with a version --- */

bool write_dynamic_list(const struct conf *conf, const struct bytes *list, int64_t version, struct failure *f)
{
    char *path = xasprintf("%s.dynamic.%" PRIx64, conf->path, (uint64_t)version);
    bool ok = text_replace(path, bytes_slice(list), conf->path, &f->text) == 0;

    struct bytes old = {0}, new = {0};
    char *whole = ok ? realpath(path, NULL) : NULL;
    if (ok) ok = text_read(&old, conf->path, "zoo.cfg", &f->text) == 0;
    if (ok) conf_put_static(conf, bytes_slice(&old), whole ? whole : path, &new);
    if (ok) ok = text_replace(conf->path, bytes_slice(&new), conf->path, &f->text) == 0;

    text_free(&old);
    bytes_free(&new);
    free(whole);
    free(path);
    return ok;
}

/* Apache ZooKeeper starts with its copy of a configuration, whose list has no version. A leader with that list rejects
 * servers with a version. */
static bool any_apache(const struct cluster *c)
{
    for (size_t i = 0; i < c->n; i++)
        if (c->members[i].engine == ENGINE_APACHE && c->members[i].membership != MEMBER_GONE) return true;
    return false;
}

/* Returns true if a quorum has accepted the epoch of this version. Later lists then have higher versions. */
static bool has_history(const struct cluster *c, int64_t version)
{
    member_set have = 0;
    for (size_t i = 0; i < c->n; i++) {
        const int64_t accepted = disk_summarize(DISK_OF(&c->members[i])).extent.accepted_epoch;
        if (accepted >= zxid_epoch(version)) have |= member_bit((int)i);
    }
    return is_quorum(&c->quorum, have);
}

/* Returns the highest zxid in the data of the members; 0 if they have none. */
static int64_t highest_zxid(const struct cluster *c)
{
    int64_t highest = 0;
    for (size_t i = 0; i < c->n; i++) {
        const int64_t last = disk_summarize(DISK_OF(&c->members[i])).extent.last;
        if (last > highest) highest = last;
    }
    return highest;
}

static bool lists_the_same(const struct conf *conf, const struct membership *former, struct bytes *list)
{
    struct bytes old = {0};
    char *text = membership_text(former), *now = membership_text(&conf->membership);
    conf_put_list(conf, slice_str(text), false, &old);
    conf_put_list(conf, slice_str(now), false, list);
    bool same = strcmp(bytes_text(&old), bytes_text(list)) == 0;
    free(text);
    free(now);
    bytes_free(&old);
    return same;
}

bool write_list_versions(const struct cluster *c, const struct plan *p, struct failure *f)
{
    const struct membership *former = &p->site.list;
    if (former->version == 0 || any_apache(c)) return true;

    /* After a deletion of the data, the servers' next list would have a lower version than the former one. */
    int64_t of_same = has_history(c, former->version) ? former->version : 0;

    /* Another list needs a version above all changes in the log. A server would otherwise return to the list of a
     * change that it processes again at its start. */
    int64_t of_other = highest_zxid(c);

    bool ok = true;
    for (size_t i = 0; ok && i < c->n; i++) {
        const struct member *m = &c->members[i];
        struct conf conf;
        struct bytes list = {0};
        bool is_read = start_place_read(&m->place, &conf, m->cfg, NULL) == 0 && conf_take_id(&conf, m->id, NULL) == 0;
        bool needs_version = is_read && conf.core.reconfig && !conf.core.standalone && conf.membership.version == 0;

        int64_t version = 0;
        if (needs_version && lists_the_same(&conf, former, &list))
            version = of_same;
        else if (needs_version && m->conf != PLAN_CONF_KEEP)
            version = of_other;
        if (version) ok = write_dynamic_list(&conf, &list, version, f);
        bytes_free(&list);
        conf_free(&conf);
    }
    return ok;
}
