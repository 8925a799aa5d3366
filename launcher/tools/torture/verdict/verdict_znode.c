/* Follows one znode through the replay: updates its model, compares replies with it, and records its changes for the
 * rules of watches. After a wrong reply, the model allows both that reply and the expected state. So a lasting error
 * is reported once, and a later correct reply is not reported. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/verdict_rules.h"

void line_violates(const struct lines *l, const struct line *line, enum rule rule, size_t op, const char *format, ...)
{
    va_list ap;
    va_start(ap, format);
    char *text = xvasprintf(format, ap);
    va_end(ap);

    const size_t proofs[] = {line->op, op, NO_OP};
    verdict_add(l->v, rule, proofs + (line->op == NO_OP || line->op == op), "%s %s", line->path, text);
    free(text);
}

/* --- changes that have happened --- */

static void prove(struct proven_changes *list, struct span span, size_t op)
{
    if (span.after >= span.until) return;
    list->at = room_for_next(list->at, list->n, sizeof *list->at);
    list->at[list->n++] = (struct proven_change){span, op};
}

/* Records that the znode was created or deleted within the span. */
static void prove_presence(struct line *line, bool exists, struct span span, size_t op)
{
    line->op = op;
    prove(&line->for_data, span, op);
    if (!exists) prove(&line->for_children, span, op);
    if (line->parent) prove(&line->parent->for_children, span, op);
}

/* Removes the doubt whether the znode exists. span: when it was created or deleted, if its presence changes. */
static void set_presence(struct line *line, enum presence presence, struct span span, size_t op)
{
    bool exists = presence == PRESENT;
    if (exists != (line->presence == PRESENT)) {
        prove_presence(line, exists, span, op);
        line->presence = presence;
    }
    line->znode.may_exist = exists;
    line->znode.may_be_absent = !exists;
    line->sure_zxid = line->zxid;
    line->has_undated_delete = false;

    if (!exists || !line->parent || line->is_linked) return;
    line->sibling = line->parent->children;
    line->parent->children = line;
    line->is_linked = true;
}

void part_apply(const struct lines *l, size_t op, const struct history_part *p, struct expected *znode,
                struct expected *parent)
{
    enum change_kind kind = part_change(p);
    if (kind == CHANGE_KINDS) return;

    int64_t owner = part_is_ephemeral(p) ? l->h->sessions[l->h->ops[op].session].id : 0;
    int64_t length = p->value ? (int64_t)strlen(p->value) : 0;
    expected_apply(znode, kind, l->exact[op], owner, l->h->has_all_fields ? range_of(length) : RANGE_ANY);
    if (parent && kind != CHANGE_SET) expected_apply(parent, change_of_parent(kind), l->exact[op], 0, RANGE_ANY);
}

/* Updates the coverage after a write that has happened within the span. */
static void cover(struct line *line, enum change_kind kind, struct span span)
{
    if (kind == CHANGE_SET && line->coverage == COVERS_NOTHING) line->coverage = COVERS_UPDATES;
    if (kind == CHANGE_CREATE && line->coverage != COVERS_ALL) {
        line->coverage = COVERS_ALL;
        line->covered_zxid = span.until;
    }

    /* The totals must not expect a create for this delete. */
    bool may_lack_create = line->coverage != COVERS_ALL || span.after < line->covered_zxid;
    if (kind == CHANGE_DELETE && may_lack_create) line->sure_deletes--;
}

void line_write(struct lines *l, struct line *line, size_t op, const struct history_part *p)
{
    enum change_kind kind = part_change(p);
    if (kind == CHANGE_KINDS) return;
    part_apply(l, op, p, &line->znode, line->parent ? &line->parent->znode : NULL);
    line->op = op;
    line->value = p->value ? p->value : "";
    line->value_zxid = l->exact[op];
    line->dated_sets = kind == CHANGE_SET ? line->dated_sets + 1 : 0;

    struct span span = lines_span(l, op);
    cover(line, kind, span);
    if (kind == CHANGE_DELETE) line->deleted_zxid = l->exact[op];
    spans_add(&line->possible[kind], span);
    if (kind == CHANGE_SET) {
        prove(&line->for_data, span, op);
        return;
    }
    set_presence(line, kind == CHANGE_CREATE ? PRESENT : DELETED, span, op);
    if (!line->parent) return;
    spans_add(&line->parent->possible[change_of_parent(kind)], span);
    line->parent->dated_children += kind == CHANGE_CREATE ? 1 : -1;
}

void line_delete_undated(struct lines *l, struct line *line, size_t op)
{
    struct span span = lines_span(l, op);
    cover(line, CHANGE_DELETE, span);
    line->deleted_zxid = higher_of(line->deleted_zxid, l->least[op]);
    prove_presence(line, false, span, op);

    /* The znode can still exist only if it was created after the delete was sent. */
    struct range *czxid = &line->znode.fields[STAT_CZXID];
    if (czxid->most <= span.after)
        set_presence(line, DELETED, span, op);
    else
        czxid->least = higher_of(czxid->least, span.after + 1);
}

/* --- changes that may have happened --- */

/* Returns the lifetime of the session that owns the znode, or NULL if there is none or it is unknown. */
static struct lifetime *owner_of(const struct lines *l, const struct line *line)
{
    struct range id = line->znode.fields[STAT_OWNER];
    const struct history_session *s = line->znode.may_exist && id.least == id.most ? lines_session(l, id.least) : NULL;
    return s ? &l->lifetimes[s - l->h->sessions] : NULL;
}

/* Allows for the undated requests of one kind in a gap. */
static void allow_requests(struct line *line, enum change_kind kind, struct span gap)
{
    size_t n = spans_count(&line->undated[kind], gap);
    bool may_be_ephemeral = line->may_be_ephemeral;
    if (kind == CHANGE_CREATE && line->prefix) {
        n += spans_count(&line->prefix->undated_numbers, gap);
        may_be_ephemeral |= line->prefix->may_be_ephemeral;
    }
    bool may_succeed = kind == CHANGE_CREATE ? line->znode.may_be_absent : line->znode.may_exist;
    if (n == 0 || !may_succeed) return;

    expected_allow(&line->znode, kind, (int64_t)n, gap, may_be_ephemeral ? RANGE_ANY : range_of(0));
    spans_add(&line->possible[kind], gap);
    line->has_undated_delete |= kind == CHANGE_DELETE;

    /* An undated setData fits into many gaps, but happens at most once. */
    if (line->coverage != COVERS_ALL) return;
    struct range *version = &line->znode.fields[STAT_VERSION];
    int64_t all_sets = line->dated_sets + (int64_t)line->undated[CHANGE_SET].afters.n;
    version->most = higher_of(version->least, lower_of(version->most, all_sets));
}

/* Allows for all that can happen to an existing znode in a gap. */
static void allow_changes(const struct lines *l, struct line *line, struct span gap)
{
    for (enum change_kind kind = CHANGE_SET; kind < CHANGE_KINDS; kind++) allow_requests(line, kind, gap);
    if (!line->znode.may_exist || range_is(line->znode.fields[STAT_OWNER], 0)) return;

    const struct lifetime *owner = owner_of(l, line);
    if (owner && l->h->sessions[owner - l->lifetimes].end == HISTORY_LIVES) return;
    if (owner) gap.after = higher_of(gap.after, owner->alive);
    line->znode.may_be_absent |= gap.after < gap.until;
    spans_add(&line->possible[CHANGE_DELETE], gap);
}

/* Allows for the writes in a gap that a partial history may lack. */
static void allow_unrecorded(struct line *line, struct span gap)
{
    bool persists = !line->znode.may_be_absent && range_is(line->znode.fields[STAT_OWNER], 0);
    if (line->coverage == COVERS_UPDATES && !persists) line->coverage = COVERS_NOTHING;
    if (line->coverage == COVERS_NOTHING) {
        line->znode = expected_unknown(gap.until);
        return;
    }

    int64_t staying = line->dated_children - (int64_t)line->undated[CHANGE_REMOVE_CHILD].afters.n;
    expected_allow_children(&line->znode, gap.until, higher_of(staying, 0));
}

void line_advance(struct lines *l, struct line *line, int64_t zxid)
{
    if (zxid <= line->zxid) return;
    struct span gap = spans_trim(&l->gaps, (struct span){line->zxid, zxid});
    line->zxid = zxid;
    if (line->znode.may_exist) line->present_until = zxid;
    allow_changes(l, line, gap);

    const struct lifetime *owner = owner_of(l, line);
    if (owner && owner->gone && owner->gone <= zxid) {
        struct span end = spans_trim(&l->gaps, (struct span){line->sure_zxid, owner->gone});
        set_presence(line, DELETED_WITH_SESSION, end, owner->gone_op);
        line->sure_zxid = end.after; /* an undated create may follow the deletion */
    }

    /* A znode that is created in the gap can change in the same gap. */
    size_t creates = line->possible[CHANGE_CREATE].afters.n;
    allow_requests(line, CHANGE_CREATE, gap);
    if (line->possible[CHANGE_CREATE].afters.n > creates) allow_changes(l, line, gap);
    if (l->h->is_partial && gap.after < gap.until) allow_unrecorded(line, gap);

    if (line->znode.may_exist) line->present_until = zxid;
    if (line->znode.may_be_absent) line->absent_until = zxid;
    if (line->znode.may_exist != line->znode.may_be_absent) line->sure_zxid = zxid;
}

/* --- replies --- */

void line_adopt(struct lines *l, struct line *line, bool exists, size_t op)
{
    struct lifetime *owner = owner_of(l, line);
    bool is_possible = exists ? line->znode.may_exist : line->znode.may_be_absent;
    enum presence presence = exists ? PRESENT : DELETED;

    /* All ephemeral znodes of a session are deleted in one transaction, so each is evidence about the others. */
    if (owner && exists && op != NO_OP) owner->alive = higher_of(owner->alive, line->zxid);
    if (owner && !exists && is_possible && !line->has_undated_delete) {
        presence = DELETED_WITH_SESSION;
        if (!owner->gone && op != NO_OP) {
            owner->gone = line->zxid;
            owner->gone_op = op;
        }
    }

    if (exists && !is_possible) line->znode = expected_any();
    set_presence(line, presence, spans_trim(&l->gaps, (struct span){line->sure_zxid, line->zxid}), op);
}

/* Returns the rule that a read violates if it returns the state of another zxid. */
static enum rule read_rule(const struct lines *l)
{
    return l->has_zxids ? RULE_READ_AT_ZXID : RULE_READ_WAS_WRITTEN;
}

enum rule line_presence_rule(const struct lines *l, const struct line *line)
{
    switch (line->presence) {
    case NEVER_CREATED: return line->creates ? read_rule(l) : RULE_READ_WAS_WRITTEN;
    case PRESENT: return range_contains(line->znode.fields[STAT_OWNER], 0) ? RULE_NOTHING_LOST : RULE_EPHEMERALS;
    case DELETED: return RULE_DELETED_STAYS_AWAY;
    default: return RULE_EPHEMERALS;
    }
}

void line_observe(struct lines *l, struct line *line, bool exists, size_t op)
{
    static const char *const contradictions[] = {
        [NEVER_CREATED] = "exists, but no client had created it",
        [PRESENT] = "is missing, but no client deleted it",
        [DELETED] = "still exists after it was deleted",
        [DELETED_WITH_SESSION] = "still exists after its session has ended",
    };
    if (line->znode.may_exist != line->znode.may_be_absent) {
        enum rule rule = line_presence_rule(l, line);
        const char *session = rule == RULE_EPHEMERALS && !exists ? ", and its session is still open" : "";
        if (verdict_fails(l->v, rule, exists == line->znode.may_exist)) {
            line_violates(l, line, rule, op, "%s%s", contradictions[line->presence], session);
            if (exists) line->znode = expected_any();
            line->znode.may_be_absent = line->has_undated_delete = true;
            line->deleted_zxid = 0;
            return;
        }
    }
    line_adopt(l, line, exists, op);
}

void line_observe_absence_since(struct lines *l, const struct line *line, int64_t zxid, size_t op)
{
    if (line->znode.may_be_absent || line->absent_until >= zxid) return;
    line_violates(l, line, line_presence_rule(l, line), op, "is missing, but no client deleted it");
}

static enum rule mismatch_rule(const struct lines *l, struct mismatch m, int64_t zxid)
{
    if (m.field == STAT_VERSION) return RULE_VERSIONS;
    if (m.field == STAT_OWNER) return RULE_EPHEMERALS;
    if (m.field != STAT_CZXID && m.field != STAT_MZXID) return RULE_STAT;
    if (m.value < m.allowed.least) return RULE_NOTHING_LOST;
    return m.value > zxid ? read_rule(l) : RULE_READ_WAS_WRITTEN;
}

static void put_field(struct bytes *b, const char *before, enum stat_field field, int64_t value)
{
    if (field == STAT_CZXID || field == STAT_MZXID || field == STAT_PZXID || field == STAT_OWNER)
        bytes_printf(b, "%s 0x%" PRIx64, before, (uint64_t)value);
    else
        bytes_printf(b, "%s %" PRId64, before, value);
}

static void report_mismatch(const struct lines *l, const struct line *line, struct mismatch m, size_t op)
{
    struct bytes text = {0};
    put_field(&text, m.name, m.field, m.value);

    /* The requests do not determine these fields, so either of two different replies can be the wrong one. */
    bool is_free = m.field == STAT_CTIME || m.field == STAT_MTIME || (m.field == STAT_LENGTH && !l->h->has_all_fields);
    if (is_free)
        put_field(&text, ", but the same write was also reported with", m.field, m.allowed.least);
    else if (range_contains(m.allowed, m.value))
        bytes_printf(&text, ", but the write with this zxid did not change it");
    else if (m.allowed.least == m.allowed.most)
        put_field(&text, ", expected", m.field, m.allowed.least);
    else if (m.value < m.allowed.least)
        put_field(&text, ", expected at least", m.field, m.allowed.least);
    else
        put_field(&text, ", expected at most", m.field, m.allowed.most);

    line_violates(l, line, mismatch_rule(l, m, higher_of(line->zxid, line->value_zxid)), op, "has %s",
                  bytes_text(&text));
    bytes_free(&text);
}

/* Reports a Stat that fits the model of a partial history, but that no unrecorded write can explain. */
static void judge_unexplained(const struct lines *l, struct line *line, const struct zk_stat *stat, size_t op)
{
    if (line->coverage != COVERS_ALL && stat->czxid <= line->deleted_zxid) {
        line_violates(l, line, RULE_DELETED_STAYS_AWAY, op, "still exists after it was deleted");
        line->deleted_zxid = 0;
    }

    /* Each create of a child increases cversion. */
    if (stat->num_children > stat->cversion) {
        line_violates(l, line, RULE_STAT, op, "has numChildren %d, but only cversion %d", stat->num_children,
                      stat->cversion);
        line->znode = expected_any();
    }
}

void line_observe_stat(struct lines *l, struct line *line, const struct zk_stat *stat, const char *value, size_t op)
{
    if (l->h->is_partial) {
        /* No request has created "/" and "/zookeeper", and their Stats have other rules. */
        if (stat->czxid == 0 && line->coverage != COVERS_ALL) return;

        bool needs_writer = line->coverage != COVERS_NOTHING && value && *value;
        if (needs_writer && !lines_has_writer(l, line->path, value))
            line_violates(l, line, RULE_READ_WAS_WRITTEN, op, "has the data '%s', which no client wrote", value);
    }

    int64_t known_mzxid = line->znode.fields[STAT_MZXID].least, known_pzxid = line->znode.fields[STAT_PZXID].least;
    struct mismatch m = expected_compare(&line->znode, stat, &l->gaps);
    l->v->reads++;
    l->v->occasions[RULE_VERSIONS]++;
    l->v->occasions[RULE_STAT]++;
    if (m.name) {
        report_mismatch(l, line, m, op);
        return;
    }

    if (l->h->is_partial) judge_unexplained(l, line, stat, op);

    /* A higher zxid proves an undated change. */
    if (stat->mzxid > known_mzxid) prove(&line->for_data, (struct span){stat->mzxid - 1, stat->mzxid}, op);
    if (stat->pzxid > known_pzxid) prove(&line->for_children, (struct span){stat->pzxid - 1, stat->pzxid}, op);

    if (l->h->has_all_fields && !l->h->has_acls && stat->aversion != 0)
        line_violates(l, line, RULE_STAT, op, "has aversion %d, but no client changed its ACL", stat->aversion);

    if (!value) return;
    l->v->occasions[RULE_REFUSED_HAS_NO_EFFECT] += line->has_rejected_value;
    line->has_rejected_value = false;
    bool is_known = line->value && stat->mzxid == line->value_zxid;
    if (is_known && verdict_fails(l->v, read_rule(l), strcmp(value, line->value) == 0))
        line_violates(l, line, read_rule(l), op, "has the data '%s', expected '%s'", value, line->value);
}
