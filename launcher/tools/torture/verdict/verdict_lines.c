/* Finds the zxid of each write, or the span in which it must lie. */
#include "launcher/tools/torture/verdict/verdict_rules.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"

/* The operation that wrote a value. */
struct writer {
    size_t op;
    const struct history_part *part;
    const char *at; /* the path where the value was read, or of the created znode */
};

/* --- zxids in replies --- */

static bool writes_value(const struct history_part *p)
{
    return p->type == OP_CREATE || p->type == OP_SET_DATA;
}

static void find_floors(struct lines *l)
{
    const struct client_history *h = l->h;
    int64_t most = 0;
    for (size_t i = 0; i < h->n_answers; i++) {
        const struct history_op *o = &h->ops[h->answers[i]];
        const struct history_part *p = o->parts;
        l->has_zxids |= o->zxid > 0;
        most = higher_of(most, o->zxid == 0 && p->has_stat && writes_value(p) ? p->stat.mzxid : o->zxid);
        sorted_add(&l->answer_ticks, o->ended);
        sorted_add(&l->floors, most);
    }
}

static void find_lifetimes(struct lines *l)
{
    const struct client_history *h = l->h;
    l->lifetimes = xcalloc(h->n_sessions + 1, sizeof *l->lifetimes);
    for (size_t i = 0; i < h->n_sessions; i++) {
        uint64_t id = (uint64_t)h->sessions[i].id;
        if (id != 0 && !map_get(&l->by_session_id, id)) map_put(&l->by_session_id, id, &h->sessions[i]);
    }

    for (size_t i = 0; i < h->n_ops; i++) {
        const struct history_op *o = &h->ops[i];
        struct lifetime *life = &l->lifetimes[o->session];
        if (o->outcome != HISTORY_OK) continue;
        if (history_is_write(o)) life->written = o->zxid;
        if (o->parts[0].type == OP_CLOSE_SESSION) {
            life->gone = o->zxid;
            life->gone_op = i;
        } else {
            life->alive = higher_of(life->alive, o->zxid);
        }
    }
}

/* Returns the zxid of a write according to its reply, or 0. */
static int64_t replied_zxid(const struct lines *l, const struct history_op *o)
{
    bool is_ok = o->outcome == HISTORY_OK;
    if (l->h->has_all_fields) return is_ok || error_is_of_znode(o->err) ? o->zxid : 0;

    /* The recorded zxid is only an upper limit, because a client library may provide that of a later reply. */
    for (size_t k = 0; is_ok && k < o->n_parts; k++)
        if (o->parts[k].has_stat && writes_value(&o->parts[k])) return o->parts[k].stat.mzxid;
    return is_ok && o->zxid > 0 && o->zxid - 1 == lines_floor(l, o->begun) ? o->zxid : 0;
}

/* --- zxids from values --- */

static uint64_t value_key(const char *value)
{
    return hash_bytes(1, value, strlen(value));
}

static void list_writers(struct lines *l)
{
    const struct client_history *h = l->h;
    size_t n = 0;
    for (size_t i = 0; i < h->n_ops; i++) n += h->ops[i].n_parts;
    struct writer *w = l->writers = xcalloc(n + 1, sizeof *l->writers);
    for (size_t i = 0; i < h->n_ops; i++) {
        for (size_t k = 0; k < h->ops[i].n_parts; k++) {
            const struct history_part *p = &h->ops[i].parts[k];
            if (!writes_value(p) || !p->value) continue;
            *w = (struct writer){i, p, p->made};
            l->v->occasions[RULE_SOUND_WORKLOAD]++;
            if (map_put(&l->by_value, value_key(p->value), w++))
                verdict_add(l->v, RULE_SOUND_WORKLOAD, (size_t[]){i, NO_OP}, "two operations write '%s'", p->value);
        }
    }
}

bool lines_has_writer(const struct lines *l, const char *path, const char *value)
{
    const struct writer *w = map_get(&l->by_value, value_key(value));
    return w && part_fits(w->part, path) && strcmp(w->part->value, value) == 0;
}

/* Processes a value that was read at a path. Finds the operation that wrote it, stores the zxid of that write, and
 * reports a violation if no operation can have written the value there. */
static void sight(struct lines *l, const char *path, const char *value, const struct zk_stat *stat, size_t op)
{
    /* Only the replay can determine whether a partial history must contain the write. */
    bool has_writer = lines_has_writer(l, path, value);
    if (!has_writer && l->h->is_partial) return;

    struct verdict *v = l->v;
    struct writer *w = map_get(&l->by_value, value_key(value));
    const struct history_op *o = w ? &l->h->ops[w->op] : NULL;
    const size_t both[] = {op, w ? w->op : NO_OP, NO_OP}, *proofs = both + (op == NO_OP);
    v->occasions[RULE_READ_WAS_WRITTEN]++;
    v->occasions[RULE_DONE_ONCE]++;

    if (!has_writer) {
        verdict_add(v, RULE_READ_WAS_WRITTEN, proofs, "%s has the data '%s', which no client wrote", path, value);
    } else if (o->outcome == HISTORY_FAILED) {
        verdict_add(v, RULE_REFUSED_HAS_NO_EFFECT, proofs, "%s has '%s'", path, value);
    } else if (op != NO_OP && o->begun > l->h->ops[op].ended) {
        verdict_add(v, RULE_READ_WAS_WRITTEN, proofs, "a read of %s returned data before any client had sent that data",
                    path);
    } else if ((l->exact[w->op] && l->exact[w->op] != stat->mzxid) || (w->at && strcmp(w->at, path) != 0)) {
        verdict_add(v, RULE_DONE_ONCE, proofs,
                    "the value '%s' was written twice: to %s at zxid 0x%" PRIx64 ", and to %s at zxid 0x%" PRIx64,
                    value, path, (uint64_t)stat->mzxid, w->at ? w->at : w->part->path, (uint64_t)l->exact[w->op]);
    } else {
        l->exact[w->op] = higher_of(stat->mzxid, 0);
        w->at = path;
    }
}

static void take_observed_reads(struct lines *l)
{
    const struct client_history *h = l->h;
    for (size_t i = 0; i < h->n_ops; i++) {
        const struct history_part *p = &h->ops[i].parts[0];
        if (p->type == OP_GET_DATA && p->has_stat && p->value && *p->value) sight(l, p->path, p->value, &p->stat, i);
    }
    for (size_t i = 0; i < h->n_trees; i++) {
        for (size_t k = 0; k < h->trees[i].n; k++) {
            const struct history_znode *z = &h->trees[i].znodes[k];
            if (history_covers(h, z->path) && z->value) sight(l, z->path, z->value, &z->stat, NO_OP);
        }
    }
}

/* --- undated writes --- */

/* A write has a higher zxid than each transaction that was committed before the write was sent. */
static void find_ceilings(struct lines *l)
{
    for (size_t i = 0; i < l->h->n_ops; i++) {
        if (!l->exact[i]) continue;
        sorted_add(&l->request_ticks, l->h->ops[i].begun);
        sorted_add(&l->ceilings, l->exact[i] - 1);
    }
    sorted_add(&l->ceilings, INT64_MAX);

    int64_t *at = l->ceilings.at;
    for (size_t i = l->ceilings.n - 1; i > 0; i--) at[i - 1] = lower_of(at[i - 1], at[i]);
}

static void find_gaps(struct lines *l)
{
    struct sorted taken = {0};
    for (size_t i = 0; i < l->h->n_ops; i++)
        if (lines_is_dated(l, i)) sorted_add(&taken, l->exact[i]);
    sorted_sort(&taken);

    int64_t last = 0;
    for (size_t i = 0; i < taken.n; i++) {
        spans_add(&l->gaps, (struct span){last, taken.at[i] - 1});
        last = taken.at[i];
    }
    spans_add(&l->gaps, (struct span){last, INT64_MAX});
    free(taken.at);
}

/* Adds a part of a write that was not rejected to its line and to the parent. */
static void add_part(struct lines *l, size_t op, const struct history_part *p)
{
    const struct history_op *o = &l->h->ops[op];
    enum change_kind kind = part_change(p);
    const char *target = lines_target(l, p);
    struct line *line = lines_at(l, target ? target : p->path);
    struct span span = lines_span(l, op);

    bool is_sure = l->exact[op] || o->outcome == HISTORY_OK;
    bool ends_with_session = part_is_ephemeral(p) && l->h->sessions[o->session].end != HISTORY_LIVES;
    if (target) {
        line->creates += kind == CHANGE_CREATE;
        line->sure_creates += kind == CHANGE_CREATE && is_sure;
        line->deletes += kind == CHANGE_DELETE || ends_with_session;
        line->sure_deletes += kind == CHANGE_DELETE && is_sure;
    }

    if (ends_with_session && line->parent) {
        const struct lifetime *life = &l->lifetimes[o->session];
        struct span end = {higher_of(life->alive, span.after), life->gone ? life->gone : INT64_MAX};
        spans_add(&line->parent->undated[CHANGE_REMOVE_CHILD], end);
    }

    if (lines_is_dated(l, op)) return;
    spans_add(target ? &line->undated[kind] : &line->undated_numbers, span);
    line->may_be_ephemeral |= part_is_ephemeral(p);
    if (line->parent && kind != CHANGE_SET) spans_add(&line->parent->undated[change_of_parent(kind)], span);
}

static void fill_lines(struct lines *l)
{
    for (size_t i = 0; i < l->h->n_ops; i++) {
        const struct history_op *o = &l->h->ops[i];
        for (size_t k = 0; k < o->n_parts && o->outcome != HISTORY_FAILED; k++)
            if (part_change(&o->parts[k]) != CHANGE_KINDS) add_part(l, i, &o->parts[k]);
    }
    for (size_t i = 0; i < l->n; i++) {
        for (size_t k = 0; k < CHANGE_KINDS; k++) spans_sort(&l->all[i]->undated[k]);
        spans_sort(&l->all[i]->undated_numbers);
    }
}

/* Returns the line of the first len bytes of a path. */
static struct line *line_of(struct lines *l, const char *path, size_t len)
{
    uint64_t key = hash_bytes(0, path, len);
    for (struct line *line = map_get(&l->by_path, key); line; line = line->next)
        if (strncmp(line->path, path, len) == 0 && line->path[len] == '\0') return line;

    struct line *line = xmalloc(sizeof *line);
    *line = (struct line){
        .path = xasprintf("%.*s", (int)len, path), .znode.may_be_absent = true, .present_until = -1, .op = NO_OP};
    line->coverage = l->h->is_partial ? COVERS_NOTHING : COVERS_ALL;
    if (l->h->is_partial) line->znode = expected_unknown(0);
    line->next = map_put(&l->by_path, key, line);
    l->all = room_for_next(l->all, l->n, sizeof *l->all);
    l->all[l->n++] = line;

    const char *slash = strrchr(line->path, '/');
    if (slash && slash != line->path) line->parent = line_of(l, path, (size_t)(slash - line->path));
    if (len > SEQUENCE_DIGITS && strspn(line->path + len - SEQUENCE_DIGITS, "0123456789") == SEQUENCE_DIGITS)
        line->prefix = line_of(l, path, len - SEQUENCE_DIGITS);
    return line;
}

/* --- replies without a zxid --- */

/* Returns a zxid that the server had applied when it sent the reply, or 0. */
static int64_t proven_zxid(const struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    const struct history_part *p = o->parts;
    if (o->outcome != HISTORY_OK) return 0;
    if (p->has_stat) return higher_of(p->stat.mzxid, p->stat.pzxid);
    return history_is_write(o) ? lower_of(lines_span(l, op).after, INT64_MAX - 1) + 1 : 0;
}

/* A reply is at least as new as its own Stat, and as each reply that its session had received before the request. */
static void find_least_zxids(struct lines *l)
{
    const struct client_history *h = l->h;
    int64_t *seen = xcalloc(h->n_sessions + 1, sizeof *seen);
    l->least = xcalloc(h->n_ops + 1, sizeof *l->least);
    for (size_t i = 0, next = 0; i < h->n_answers; i++) {
        size_t op = h->answers[i];
        const struct history_op *o = &h->ops[op];
        for (; next < h->n_ops && h->ops[next].begun < o->ended; next++) l->least[next] = seen[h->ops[next].session];

        /* A zxid above the ceiling is wrong, and must not affect the later replies. */
        int64_t proven = proven_zxid(l, op), ceiling = lines_ceiling(l, o->ended);
        l->least[op] = lower_of(higher_of(l->least[op], proven), ceiling);
        if (proven <= ceiling) seen[o->session] = higher_of(seen[o->session], proven);
    }
    free(seen);
}

/* --- public functions --- */

struct lines *lines_new(const struct client_history *h, struct verdict *v)
{
    struct lines *l = xmalloc(sizeof *l);
    *l = (struct lines){.h = h, .v = v, .exact = xcalloc(h->n_ops + 1, sizeof *l->exact)};
    find_floors(l);
    find_lifetimes(l);

    for (size_t i = 0; i < h->n_ops; i++)
        if (history_is_write(&h->ops[i])) l->exact[i] = higher_of(replied_zxid(l, &h->ops[i]), 0);
    list_writers(l);
    take_observed_reads(l);

    find_ceilings(l);
    find_least_zxids(l);
    find_gaps(l);
    fill_lines(l);
    return l;
}

void lines_free(struct lines *l)
{
    for (size_t i = 0; i < l->n; i++) {
        struct line *line = l->all[i];
        for (size_t k = 0; k < CHANGE_KINDS; k++) {
            spans_free(&line->undated[k]);
            spans_free(&line->possible[k]);
        }
        spans_free(&line->undated_numbers);
        free(line->for_data.at);
        free(line->for_children.at);
        free(line->path);
        free(line);
    }
    map_free(&l->by_path);
    map_free(&l->by_value);
    map_free(&l->by_session_id);
    spans_free(&l->gaps);
    free(l->all);
    free(l->writers);
    free(l->exact);
    free(l->least);
    free(l->answer_ticks.at);
    free(l->floors.at);
    free(l->request_ticks.at);
    free(l->ceilings.at);
    free(l->lifetimes);
    free(l);
}

struct line *lines_at(struct lines *l, const char *path)
{
    return line_of(l, path, strlen(path));
}

int64_t lines_floor(const struct lines *l, int64_t tick)
{
    size_t n = sorted_upto(&l->answer_ticks, tick - 1);
    return n ? l->floors.at[n - 1] : 0;
}

int64_t lines_ceiling(const struct lines *l, int64_t tick)
{
    return l->ceilings.at[sorted_upto(&l->request_ticks, tick)];
}

struct span lines_span(const struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    if (l->exact[op]) return (struct span){l->exact[op] - 1, l->exact[op]};

    struct span span = {lines_floor(l, o->begun), INT64_MAX};
    bool is_answered = o->outcome == HISTORY_OK || o->outcome == HISTORY_FAILED;
    if (is_answered) span.until = o->zxid > 0 ? o->zxid : lines_ceiling(l, o->ended);
    return span;
}

const char *lines_target(const struct lines *l, const struct history_part *p)
{
    if (!part_is_sequential(p)) return p->path;
    if (p->made) return part_fits(p, p->made) ? p->made : NULL;
    const struct writer *w = p->value ? map_get(&l->by_value, value_key(p->value)) : NULL;
    return w && w->part == p ? w->at : NULL;
}

bool lines_is_dated(const struct lines *l, size_t op)
{
    const struct history_op *o = &l->h->ops[op];
    for (size_t k = 0; k < o->n_parts && o->outcome != HISTORY_FAILED; k++)
        if (!lines_target(l, &o->parts[k])) return false;
    return l->exact[op] != 0;
}

const struct history_session *lines_session(const struct lines *l, int64_t id)
{
    return map_get(&l->by_session_id, (uint64_t)id);
}

enum change_kind part_change(const struct history_part *p)
{
    switch (p->type) {
    case OP_CREATE: return CHANGE_CREATE;
    case OP_SET_DATA: return CHANGE_SET;
    case OP_DELETE: return CHANGE_DELETE;
    default: return CHANGE_KINDS;
    }
}

bool part_is_ephemeral(const struct history_part *p)
{
    return p->type == OP_CREATE && (p->mode == MODE_EPHEMERAL || p->mode == MODE_EPHEMERAL_SEQUENTIAL);
}

bool part_is_sequential(const struct history_part *p)
{
    return p->type == OP_CREATE && (p->mode == MODE_PERSISTENT_SEQUENTIAL || p->mode == MODE_EPHEMERAL_SEQUENTIAL);
}

bool part_fits(const struct history_part *p, const char *path)
{
    size_t len = strlen(p->path), digits = part_is_sequential(p) ? SEQUENCE_DIGITS : 0;
    return strncmp(p->path, path, len) == 0 && strspn(path + len, "0123456789") == digits && !path[len + digits];
}

bool error_is_of_znode(int32_t err)
{
    return err == ZK_NO_NODE || err == ZK_NODE_EXISTS || err == ZK_BAD_VERSION || err == ZK_NOT_EMPTY ||
           err == ZK_NO_CHILDREN_FOR_EPHEMERALS;
}
