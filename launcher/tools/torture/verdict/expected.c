/* The checker's model of one znode. */
#include "launcher/tools/torture/verdict/expected.h"

static const struct {
    const char *name;
    enum stat_field zxid; /* the field changes only together with this one */
    bool counts;          /* the field increases with each change of that zxid */
} stat_fields[STAT_FIELD_COUNT] = {
    [STAT_CZXID] = {"czxid", STAT_CZXID, false},
    [STAT_CTIME] = {"ctime", STAT_CZXID, false},
    [STAT_OWNER] = {"ephemeralOwner", STAT_CZXID, false},
    [STAT_MZXID] = {"mzxid", STAT_MZXID, false},
    [STAT_MTIME] = {"mtime", STAT_MZXID, false},
    [STAT_VERSION] = {"version", STAT_MZXID, true},
    [STAT_LENGTH] = {"dataLength", STAT_MZXID, false},
    [STAT_PZXID] = {"pzxid", STAT_PZXID, false},
    [STAT_CHILDREN] = {"numChildren", STAT_PZXID, false},
    [STAT_CVERSION] = {"cversion", STAT_PZXID, true},
    [STAT_SEQUENCE] = {"cversion + numChildren", STAT_PZXID, false},
};

/* --- changes --- */

static struct expected created(struct range zxid, struct range owner, struct range length)
{
    return (struct expected){.may_exist = true,
                             .fields = {[STAT_CZXID] = zxid,
                                        [STAT_CTIME] = RANGE_ANY,
                                        [STAT_OWNER] = owner,
                                        [STAT_MZXID] = zxid,
                                        [STAT_MTIME] = RANGE_ANY,
                                        [STAT_LENGTH] = length,
                                        [STAT_PZXID] = zxid}};
}

static void shift(struct range *r, int64_t by)
{
    r->least += by;
    r->most += by;
}

/* Applies n changes of one kind. The last one has a zxid in the range. */
static void change(struct expected *e, enum change_kind kind, int64_t n, struct range zxid, struct range owner,
                   struct range length)
{
    struct range *f = e->fields;
    switch (kind) {
    case CHANGE_CREATE: *e = created(zxid, owner, length); break;
    case CHANGE_SET:
        f[STAT_MZXID] = zxid;
        f[STAT_MTIME] = RANGE_ANY;
        f[STAT_LENGTH] = length;
        shift(&f[STAT_VERSION], n);
        e->seen[STAT_MZXID] = 0;
        break;
    case CHANGE_ADD_CHILD:
    case CHANGE_REMOVE_CHILD:
        f[STAT_PZXID] = zxid;
        shift(&f[STAT_CVERSION], n);
        shift(&f[STAT_CHILDREN], kind == CHANGE_ADD_CHILD ? n : -n);
        shift(&f[STAT_SEQUENCE], kind == CHANGE_ADD_CHILD ? 2 * n : 0);
        e->seen[STAT_PZXID] = 0;
        break;
    default: *e = (struct expected){.may_be_absent = true}; break;
    }
}

struct expected expected_any(void)
{
    struct expected e = created((struct range){0, INT64_MAX}, RANGE_ANY, RANGE_ANY);
    e.fields[STAT_VERSION].most = e.fields[STAT_CHILDREN].most = e.fields[STAT_CVERSION].most = INT32_MAX;
    e.fields[STAT_SEQUENCE].most = UINT32_MAX;
    return e;
}

struct expected expected_unknown(int64_t zxid)
{
    struct expected e = expected_any();
    e.may_be_absent = true;
    e.fields[STAT_CZXID].most = e.fields[STAT_MZXID].most = e.fields[STAT_PZXID].most = zxid;
    return e;
}

void expected_apply(struct expected *e, enum change_kind kind, int64_t zxid, int64_t owner, struct range length)
{
    change(e, kind, 1, range_of(zxid), range_of(owner), length);
}

void expected_allow(struct expected *e, enum change_kind kind, int64_t n, struct span span, struct range owner)
{
    struct expected other = *e;
    change(&other, kind, n, (struct range){span.after + 1, span.until}, owner, RANGE_ANY);

    for (size_t i = 0; other.may_exist && i < STAT_FIELD_COUNT; i++) {
        struct range a = other.fields[i], b = e->may_exist ? e->fields[i] : a;
        e->fields[i] = (struct range){lower_of(a.least, b.least), higher_of(a.most, b.most)};
    }
    e->may_exist |= other.may_exist;
    e->may_be_absent |= other.may_be_absent;
}

void expected_allow_children(struct expected *e, int64_t zxid, int64_t staying)
{
    struct range *f = e->fields;
    if (!e->may_exist || !range_contains(f[STAT_OWNER], 0)) return;

    f[STAT_PZXID].most = higher_of(f[STAT_PZXID].most, zxid);
    f[STAT_CHILDREN] = (struct range){lower_of(f[STAT_CHILDREN].least, staying), INT32_MAX};
    f[STAT_CVERSION].most = INT32_MAX;
    f[STAT_SEQUENCE].most = UINT32_MAX;
}

/* --- replies --- */

/* Returns the range of a field, given the fields that precede it in the same Stat. */
static struct range allowed_range(const struct expected *e, enum stat_field field, const int64_t *values)
{
    struct range r = e->fields[field];
    enum stat_field zxid = stat_fields[field].zxid;
    if (field == STAT_MZXID || field == STAT_PZXID) r.least = higher_of(r.least, values[STAT_CZXID]);
    if (field == STAT_MTIME && values[STAT_MZXID] == values[STAT_CZXID]) return range_of(values[STAT_CTIME]);

    bool is_comparable = field != zxid && e->seen[zxid] != 0 && e->seen[STAT_CZXID] == values[STAT_CZXID];
    if (is_comparable && e->seen[zxid] == values[zxid]) return range_of(e->seen[field]);
    if (is_comparable && stat_fields[field].counts) r.least = higher_of(r.least, e->seen[field] + 1);
    return r;
}

struct mismatch expected_compare(struct expected *e, const struct zk_stat *stat, const struct spans *gaps)
{
    const int64_t values[STAT_FIELD_COUNT] = {
        [STAT_CZXID] = stat->czxid,
        [STAT_CTIME] = stat->ctime,
        [STAT_OWNER] = stat->ephemeral_owner,
        [STAT_MZXID] = stat->mzxid,
        [STAT_MTIME] = stat->mtime,
        [STAT_VERSION] = stat->version,
        [STAT_LENGTH] = stat->data_length,
        [STAT_PZXID] = stat->pzxid,
        [STAT_CHILDREN] = stat->num_children,
        [STAT_CVERSION] = stat->cversion,
        [STAT_SEQUENCE] = (int64_t)stat->cversion + stat->num_children,
    };

    struct mismatch found = {0};
    for (enum stat_field i = 0; i < STAT_FIELD_COUNT && !found.name; i++) {
        struct range allowed = allowed_range(e, i, values);
        bool fits = range_contains(allowed, values[i]);

        /* A zxid above that of the last known write belongs to an unknown write, so it must lie in a gap. */
        bool is_new_zxid = stat_fields[i].zxid == i && e->fields[i].least > 0 && values[i] > allowed.least;
        if (fits && is_new_zxid) fits = spans_count(gaps, (struct span){values[i] - 1, values[i]}) > 0;
        if (!fits) found = (struct mismatch){i, stat_fields[i].name, values[i], allowed};
    }

    for (size_t i = 0; i < STAT_FIELD_COUNT; i++) {
        if (!found.name)
            e->fields[i] = range_of(values[i]);
        else if (i == found.field || !range_contains(e->fields[i], values[i]))
            e->fields[i] = expected_any().fields[i];
        e->seen[i] = found.name ? 0 : values[i];
    }
    return found;
}
