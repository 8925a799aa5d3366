/* Checks the servers and their data after a trial. */
#include "launcher/tools/torture/recovery/recovery_check.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/text.h"
#include "launcher/tools/torture/recovery/recovery_clients.h"
#include "os/clock.h"
#include "os/files/folder.h"

#define VIOLATION_NAME(kind, name) [kind] = name,

const char *violation_name(enum violation_kind kind)
{
    static const char *const names[] = {VIOLATIONS(VIOLATION_NAME)};
    return names[kind];
}

void violation_free(struct violation *v)
{
    free(v->text);
    free(v->detail);
    *v = (struct violation){0};
}

/* --- servers --- */

static bool has_loaded_its_data(const struct rig *r, int64_t id)
{
    return r->servers[id].view.vote != NO_SERVER || r->servers[id].view.serving;
}

static void check_crashed(struct violation *v, struct rig *r, int id)
{
    char *first = xstrdup(r->servers[id].last_words);
    for (int other = 1; other <= r->n; other++) /* another crash would end the wait */
        if (r->servers[other].process == SERVER_CRASHED) r->servers[other].process = SERVER_DOWN;
    r->servers[id].view.vote = NO_SERVER;
    if (rig_start(r, "restart", id)) rig_wait(r, has_loaded_its_data, id);
    if (r->servers[id].process == SERVER_CRASHED)
        *v = (struct violation){VIOLATED_START, id, xstrdup("cannot start again"), xstrdup(r->servers[id].last_words)};
    else
        *v = (struct violation){VIOLATED_NO_CRASH, id, xstrdup("has crashed, but starts again"), xstrdup(first)};
    free(first);
}

/* Appends "zoo1 looking, zoo2 down, zoo3 leader". */
static void put_states(struct bytes *b, const struct rig *r)
{
    for (int id = 1; id <= r->n; id++) {
        const struct rig_server *s = &r->servers[id];
        const char *state = s->process == SERVER_PAUSED ? "paused"
                            : s->process != SERVER_UP   ? "down"
                            : s->isolated               ? "isolated"
                            : s->view.role == ROLE_NONE ? "starting"
                                                        : role_name(s->view.role);
        bytes_printf(b, "%szoo%d %s", id > 1 ? ", " : "", id, state);
    }
}

void check_servers(struct violation *v, struct rig *r)
{
    struct bytes states = {0};
    if (rig_crashed(r)) {
        check_crashed(v, r, rig_crashed(r));
        return;
    }
    int idle = rig_leader(r) ? r->n : 0;
    while (idle && (rig_serves(r, idle) || r->servers[idle].process != SERVER_UP)) idle--;
    bytes_printf(&states, "after ");
    put_duration(&states, r->patience_us);
    bytes_printf(&states, ": ");
    put_states(&states, r);
    const char *text = r->is_broken     ? "the supervisor has exited"
                       : idle           ? "does not join the leader"
                       : !rig_leader(r) ? "no leader serves"
                                        : "the clients get no answers";
    *v = (struct violation){VIOLATED_SERVICE, idle, xstrdup(text), bytes_text(&states)};
}

/* --- data --- */

static int by_path(const void *path, const void *znode)
{
    return strcmp(path, ((const struct history_znode *)znode)->path);
}

static const struct history_znode *find(const struct history_tree *t, const char *path)
{
    return t->n ? bsearch(path, t->znodes, t->n, sizeof *t->znodes, by_path) : NULL;
}

/* Appends the servers that have a znode: "zoo1, zoo3", or "no server". */
static void put_holders(struct bytes *b, const struct client_history *h, const char *path)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < h->n_trees; i++)
        if (find(&h->trees[i], path)) ids[n++] = h->trees[i].member;
    if (n == 0) bytes_printf(b, "no server");
    put_server_names(b, ids, n);
}

/* The ways in which a tree can contradict the writes, the most serious one first. */
static const struct contradiction {
    enum write_state state;
    bool is_ephemeral;
    enum violation_kind kind;
    const char *verb, *adjective, *rest;
} contradictions[] = {
    {WRITE_ACKNOWLEDGED, false, VIOLATED_WRITE, "serves without", "acknowledged", ""},
    {WRITE_READ, false, VIOLATED_WRITE, "serves without", "committed", ""},
    {WRITE_ACKNOWLEDGED, true, VIOLATED_SESSION, "serves without", "ephemeral", " before the session timeout"},
    {WRITE_READ, true, VIOLATED_SESSION, "serves without", "ephemeral", " before the session timeout"},
    {WRITE_DELETED, true, VIOLATED_EPHEMERAL, "still has", "ephemeral", " of a closed session"},
};

/* The writes of a trial, and the trees that were read before read_us. */
struct reading {
    const struct client_history *h;
    const struct rig_write *writes;
    size_t n;
    int64_t read_us;
};

/* Reports the writes that a tree contradicts in this way. Returns false if there are none. */
static bool contradicts(struct violation *v, const struct reading *r, const struct history_tree *t,
                        const struct contradiction *c)
{
    struct bytes detail = {0};
    size_t n = 0;
    for (size_t i = 0; i < r->n; i++) {
        const struct rig_write *w = &r->writes[i];
        if (w->state != c->state || (w->owner != 0) != c->is_ephemeral) continue;

        char *path = xasprintf("%s/%zu", r->h->root, i);
        bool exists = find(t, path) != NULL;
        bool is_wrong = w->state == WRITE_DELETED ? exists : !exists && r->read_us < w->until_us;
        if (is_wrong && n++ == 0) {
            bytes_printf(&detail, "the first affected znode is %s, which exists on ", path);
            put_holders(&detail, r->h, path);
        }
        free(path);
    }
    if (n == 0) return false;

    char *text = xasprintf("%s %zu %s znode%s%s", c->verb, n, c->adjective, plural((int64_t)n), c->rest);
    *v = (struct violation){c->kind, t->member, text, bytes_text(&detail)};
    return true;
}

static bool is_equal(const struct history_znode *a, const struct history_znode *b)
{
    return strcmp(a->value ? a->value : "", b->value ? b->value : "") == 0 && a->stat.czxid == b->stat.czxid &&
           a->stat.mzxid == b->stat.mzxid && a->stat.pzxid == b->stat.pzxid && a->stat.version == b->stat.version &&
           a->stat.cversion == b->stat.cversion;
}

/* Reports the first znode that differs from that of the first tree. Both trees have the same paths. */
static bool differs(struct violation *v, const struct client_history *h, const struct history_tree *t)
{
    const struct history_tree *first = &h->trees[0];
    for (size_t i = 0; i < t->n; i++) {
        const struct history_znode *own = &t->znodes[i], *other = find(first, own->path);
        if (other && is_equal(own, other)) continue;
        struct bytes detail = {0};
        history_znode_put(&detail, t, own);
        if (other) history_znode_put(&detail, first, other);
        *v = (struct violation){VIOLATED_EQUALITY, t->member, xasprintf("has different data than zoo%d", first->member),
                                bytes_text(&detail)};
        return true;
    }
    return false;
}

void check_trees(struct violation *v, const struct client_history *h, const struct rig_write *writes, size_t n,
                 int64_t read_us)
{
    const struct reading reading = {h, writes, n, read_us};
    for (size_t k = 0; k < sizeof contradictions / sizeof *contradictions; k++)
        for (size_t i = 0; i < h->n_trees; i++)
            if (contradicts(v, &reading, &h->trees[i], &contradictions[k])) return;
    for (size_t i = 1; i < h->n_trees; i++)
        if (differs(v, h, &h->trees[i])) return;
}

/* A sync does not guarantee that a server has all commits, because it needs no quorum. So a violation counts only if
 * later readings confirm it. */
void check_data(struct violation *v, struct rig *r, bool can_write)
{
    enum { READINGS = 3 };
    int64_t session = 0;
    bool has_expired = can_write && rig_leader(r) && writes_close_session(r, &session) == ZK_SESSION_EXPIRED;

    for (int i = 0; i < READINGS && (i == 0 || v->kind != VIOLATED_NONE); i++) {
        struct client_history h;
        violation_free(v);
        client_history_init(&h, r->root, 0);
        bool is_read = (i == 0 || (can_write ? rig_write(r) : rig_pass(r, r->tick_us))) && rig_read(r, &h);
        if (is_read) check_trees(v, &h, r->writes, r->n_writes, clock_us());
        client_history_free(&h);
        if (is_read) continue;
        check_servers(v, r);
        return;
    }

    if (has_expired && v->kind == VIOLATED_NONE)
        *v = (struct violation){VIOLATED_SESSION, 0, xstrdup("a session has expired before its timeout"),
                                xasprintf("the leader refuses 0x%" PRIx64, (uint64_t)session)};
}

/* --- disks --- */

/* Returns the folder to which a zkserver has moved data that it has given up, or NULL. The caller frees it. */
static char *quarantine_of(const struct rig *r, int id)
{
    char *inside = xasprintf("data/zoo%d", id), *folder = cluster_path(&r->ensemble.cluster, inside), *found = NULL;
    struct folder_list list = folder_list(folder);
    for (size_t i = 0; i < list.n && !found; i++)
        if (strncmp(list.names[i], "damaged-", strlen("damaged-")) == 0)
            found = xasprintf("%s/%s", inside, list.names[i]);
    folder_list_free(&list);
    free(folder);
    free(inside);
    return found;
}

void check_disks(struct violation *v, const struct rig *r, bool may_differ)
{
    if (r->loss)
        *v = (struct violation){VIOLATED_WRITE, (int)FIELD(r->loss, any_event, sid),
                                xstrdup("became the leader without writes that an earlier leader had applied"),
                                xstrdup(FIELD(r->loss, TRACE_WRITES_LOST, text))};

    for (int id = 1; id <= r->n && v->kind == VIOLATED_NONE; id++) {
        int64_t epoch = r->servers[id].lost_epoch;
        char *copy = may_differ ? NULL : quarantine_of(r, id);
        if (epoch != 0)
            *v = (struct violation){
                VIOLATED_EPOCH, id, xstrdup("has lost an epoch that it had stored"),
                xasprintf("it had stored epoch %" PRId64 ", but then voted with an earlier epoch", epoch)};
        else if (copy)
            *v = (struct violation){
                VIOLATED_REPLACED, id,
                xstrdup("has replaced its own data with a copy of the leader's data, although no server had lost data"),
                xasprintf("its former data are in %s", copy)};
        free(copy);
    }
}
