/* Reports the writes that a server had not finished when its process ended. A running server reports them itself. For
 * one that was killed, they are read from its log: after the outage, because reading would delay the event loop that
 * measures it, but always before the server starts again, because it may then delete them. */
#include <stdlib.h>
#include <string.h>

#include "base/text/json_writer.h"
#include "base/xalloc.h"
#include "control/write_brief.h"
#include "launcher/cluster/members/kind.h"
#include "launcher/disks/disk_reader.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "store/applied.h"

struct write_list {
    size_t at, all;
    struct json_writer w; /* to: NULL while the writes are counted */
};

void unfinished_exited(struct server *v, int64_t at_us, json_t *event)
{
    if (v->of->cluster->attached || member_kind(v->member->engine)->speak) return;
    struct applied a = applied_read(v->member->log_dir);
    if (a.sent == 0) return;
    FIELD_SET(event, TRACE_EXITED, applied, a.sent);
    if (a.sending > a.sent) FIELD_SET(event, TRACE_EXITED, answering, a.sending);
    v->unread_us = at_us;
}

static void name_write(void *arg, int64_t zxid, struct slice record)
{
    (void)zxid;
    struct write_list *n = arg;
    if (!txn_is_change(record)) return;
    size_t at = n->at++;
    if (!n->w.to || !brief_names(at, n->all)) return;
    json_put_begin(&n->w, NULL);
    brief_put_txn(&n->w, record);
    json_put_end(&n->w);
}

/* Returns the event's fields, or NULL if the log has no unfinished writes. A new reference. */
static json_t *read_writes(const struct disk_reader *r, int64_t applied)
{
    const struct store_extent *e = &r->summary.extent;
    int64_t committed = e->committed > applied ? e->committed : applied;
    struct write_list n = {0};
    struct bytes list = {0};
    if (disk_records(r, committed, e->last, name_write, &n, NULL) != DISK_OK || n.at == 0) return NULL;
    n = (struct write_list){.all = n.at, .w = {.to = &list, .compact = true}};
    json_put_begin(&n.w, NULL);
    FIELD_PUT(&n.w, TRACE_UNFINISHED, committed, committed);
    FIELD_PUT(&n.w, TRACE_UNFINISHED, logged, e->last);
    FIELD_PUT(&n.w, TRACE_UNFINISHED, more,
              n.all > BRIEF_OLDEST + BRIEF_NEWEST ? (int64_t)n.all - BRIEF_OLDEST - BRIEF_NEWEST : 0);
    json_put_list(&n.w, FIELD_KEY(TRACE_UNFINISHED, writes));
    disk_records(r, committed, e->last, name_write, &n, NULL);
    json_put_list_end(&n.w);
    json_put_end(&n.w);
    json_t *all = json_loadb((const char *)list.data, list.len, 0, NULL);
    bytes_free(&list);
    return all;
}

void last_writes_take(struct server *v, json_t *writes)
{
    if (!writes) return;
    json_decref(v->writes);
    v->writes = json_incref(writes);
}

/* A server that has just received a snapshot has no transactions in memory, but the same data as its leader. */
json_t *last_writes(const struct server *v)
{
    const struct server *leader = leader_now(v->of);
    bool empty = json_array_size(v->writes) == 0;
    return empty && leader && v->view.serving ? leader->writes : v->writes;
}

/* Appends the unfinished writes of a server that has ended to the last ones that it has reported. */
static void add_last_writes(struct server *v, const json_t *unfinished)
{
    enum { SHOWN = 3 };
    size_t i;
    json_t *one, *all = v->writes ? json_copy(v->writes) : json_array();
    json_array_foreach(unfinished, i, one)
    {
        json_t *last = json_array_get(all, json_array_size(all) - 1);
        if (last && FIELD(one, listed_write, zxid) <= FIELD(last, listed_write, zxid)) continue;
        json_array_append_new(all, json_copy(one));
        FIELD_SET(json_array_get(all, json_array_size(all) - 1), listed_write, committed, false);
        if (json_array_size(all) > SHOWN) json_array_remove(all, 0);
    }
    last_writes_take(v, all);
    json_decref(all);
}

void unfinished_read(struct server *v)
{
    int64_t at_us = v->unread_us;
    if (!at_us || v->of->ending || lifecycle_is_resetting(&v->of->lifecycle)) return;
    v->unread_us = 0;
    struct disk_reader reader;
    disk_open(&reader, DISK_OF(v->member), DISK_BOUNDED, NULL);
    json_t *writes = read_writes(&reader, applied_read(v->member->log_dir).sent);
    disk_close(&reader);
    if (writes) add_last_writes(v, json_object_get(writes, "writes"));
    if (writes) send_own(v->of, TRACE_UNFINISHED, at_us, v->member->id, writes);
}

void unfinished_end_iteration(struct supervisor *s)
{
    for (size_t i = 0; i < s->n && !outage_ends_soon(s); i++) unfinished_read(&s->servers[i]);
}
