/* Decides on `up --import`, which runs zkserver on a converted copy of Apache ZooKeeper's data. The decision concerns
 * the whole ensemble:
 *
 * - An earlier copy is never replaced, and never mixed with a newer one, because both can have writes of their own.
 * - Damage in any member is a refusal.
 * - A missing log is a warning. Apache ZooKeeper leaves no log on a member that has only received a snapshot.
 * - A member without data gets them from the leader. */
#include <inttypes.h>
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/cluster/setup/plan/plan.h"

void plan_import_folders(const struct cluster *c, struct member *m)
{
    if (!c->topology.imports) return;

    free(m->data_dir);
    free(m->log_dir);
    m->data_dir = xasprintf("data/zoo%d.imported", m->id);
    m->log_dir = xstrdup(m->data_dir);
}

/* Adds the arguments with which `up` runs the same files in the same cluster. */
static void add_files(struct advice *up, const struct plan *p, const struct cluster *c)
{
    const struct conf_files *files = &p->site.files;
    if (c->is_elsewhere && files->n) advice_add(up, "-C %s", c->dir);
    for (int i = 0; i < files->n_operands; i++) advice_add(up, "%s", files->operands[i]);
    for (size_t i = 0; i < files->n && files->n_operands == 0; i++) {
        char *path = cluster_path(c, files->paths[i]);
        advice_add(up, "%s", path);
        free(path);
    }
}

bool plan_check_import_needed(const struct plan *p, const struct cluster *c, struct failure *f)
{
    for (size_t i = 0; i < c->n; i++) {
        const struct member *m = &c->members[i];
        const struct disk *d = &p->survey.members[i].disk;
        bool is_unreadable = m->engine == ENGINE_ZKSERVER && d->has_apache && !d->has_own;
        if (!is_unreadable || m->conf == PLAN_CONF_WRITE) continue;

        struct advice import = advice_new(c->call, "up");
        add_files(&import, p, c);
        advice_add(&import, "--import");
        failure_set(f, EXIT_FAILED,
                    "%s contains data of Apache ZooKeeper, which zkserver cannot use directly. To run Apache ZooKeeper "
                    "on these folders, add --engine apache. To run zkserver on a converted copy, and leave Apache's "
                    "files unchanged",
                    m->data_dir);
        return failure_advise(f, import);
    }
    return true;
}

static void report_earlier_copy(const struct plan *p, struct cluster *c)
{
    struct bytes folders = {0};
    for (size_t i = 0; i < c->n; i++)
        if (p->origins[i] == DATA_EARLIER_IMPORT)
            bytes_printf(&folders, "%s%s", folders.len ? ", " : "", c->members[i].data_dir);
    if (!folders.len) return;

    struct advice anew = advice_new(c->call, "down --clean");
    advice_then(&anew, c->call, "up");
    add_files(&anew, p, c);
    struct bytes omitted = {0};
    plan_repeat_options(&anew, &omitted, &c->topology);

    char *text = xasprintf("the servers continue with the copy of an earlier import (%s), without later changes in "
                           "Apache ZooKeeper's folders. To delete the copy, its writes and the saves, and import again",
                           bytes_text(&folders));
    cluster_add_notice(c, advice_after(text, anew));
    if (omitted.len) cluster_add_notice(c, xasprintf("that command does not repeat %s", bytes_text(&omitted)));
    bytes_free(&omitted);
    bytes_free(&folders);
}

/* Returns the index with the highest zxid among the voters and the member `at`. A voter with a log wins a tie. */
static size_t find_newest(const struct plan *p, const struct cluster *c, size_t at)
{
    size_t newest = at;
    for (size_t i = 0; i < c->n; i++) {
        const struct import_source *its = &p->survey.members[i].import, *best = &p->survey.members[newest].import;
        if (!its->has_apache || c->members[i].observer) continue;
        if (its->zxid > best->zxid || (its->zxid == best->zxid && !its->lacks_log)) newest = i;
    }
    return newest;
}

static void plan_without_log(struct plan *p, struct cluster *c, size_t at)
{
    size_t newest = find_newest(p, c, at);
    const struct import_source *own = &p->survey.members[at].import, *best = &p->survey.members[newest].import;
    int id = c->members[at].id;

    struct bytes b = {0};
    bytes_printf(&b, "warning: zoo%d has no transaction log after its snapshot (zxid 0x%" PRIx64 ") in %s%s. ", id,
                 (uint64_t)own->zxid, p->site.own[id].log_dir, own->has_log_dir ? "" : ", which does not exist");
    if (best->lacks_log)
        bytes_printf(&b, "If the ensemble had writes after zxid 0x%" PRIx64 ", the copy lacks them",
                     (uint64_t)best->zxid);
    else
        bytes_printf(&b, "zoo%d has the transactions up to zxid 0x%" PRIx64, c->members[newest].id,
                     (uint64_t)best->zxid);

    /* With a newer epoch, it would win the election, and the other members would truncate their logs. */
    if (own->zxid < best->zxid) {
        p->origins[at] = DATA_IN_PLACE;
        bytes_printf(&b, ". zoo%d gets its data from the leader", id);
    }
    cluster_add_notice(c, bytes_text(&b));
}

static bool plan_conversions(struct plan *p, struct cluster *c, struct failure *f)
{
    bool has_data = false;
    for (size_t i = 0; i < c->n; i++) {
        const struct import_source *source = &p->survey.members[i].import;
        if (source->has_own)
            return failure_set(
                f, EXIT_FAILED,
                "%s contains data of zkserver, which --import would not use; leave out --import, and add --defaults",
                p->site.own[c->members[i].id].data_dir);
        if (source->damage)
            return failure_set(f, EXIT_FAILED, "zoo%d cannot be imported: %s", c->members[i].id, source->damage);

        /* An interrupted import is completed. */
        if (source->is_converted)
            p->origins[i] = DATA_EARLIER_IMPORT;
        else if (source->has_apache)
            p->origins[i] = DATA_IMPORT;
        has_data |= p->origins[i] != DATA_IN_PLACE;
    }
    if (!has_data)
        return failure_set(f, EXIT_FAILED,
                           "--import has found no data of Apache ZooKeeper in the dataDirs of your configurations; "
                           "leave out --import, and add --defaults");

    for (size_t i = 0; i < c->n; i++)
        if (p->origins[i] == DATA_IMPORT && p->survey.members[i].import.lacks_log) plan_without_log(p, c, i);
    return true;
}

bool plan_import(struct plan *p, struct cluster *c, struct failure *f)
{
    if (!c->topology.imports) return true;

    if (p->survey.has_earlier_import) {
        for (size_t i = 0; i < c->n; i++)
            if (c->members[i].own && p->survey.members[i].disk.has_own) p->origins[i] = DATA_EARLIER_IMPORT;
    } else if (!plan_conversions(p, c, f)) {
        return false;
    }
    report_earlier_copy(p, c);
    return true;
}
