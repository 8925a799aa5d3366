/* The checker's model of one znode: the states that the znode can have at some zxid. Pure. It shares no code with the
 * server's tree, so that a bug there cannot hide itself.
 *
 * Each field of the Stat is a range. A write with a known zxid moves the ranges, a write that may have happened widens
 * them, and a Stat in a reply narrows them to one value. */
#ifndef LAUNCHER_EXPECTED_H
#define LAUNCHER_EXPECTED_H

#include "launcher/tools/torture/verdict/history.h"
#include "launcher/tools/torture/verdict/spans.h"

enum change_kind { CHANGE_CREATE, CHANGE_SET, CHANGE_DELETE, CHANGE_ADD_CHILD, CHANGE_REMOVE_CHILD, CHANGE_KINDS };

/* Returns the effect of a create or a delete on the parent. */
static inline enum change_kind change_of_parent(enum change_kind kind)
{
    return kind == CHANGE_CREATE ? CHANGE_ADD_CHILD : CHANGE_REMOVE_CHILD;
}

/* Each zxid is followed by the fields that cannot change without it. */
enum stat_field {
    STAT_CZXID,
    STAT_CTIME,
    STAT_OWNER,
    STAT_MZXID,
    STAT_MTIME,
    STAT_VERSION,
    STAT_LENGTH,
    STAT_PZXID,
    STAT_CHILDREN,
    STAT_CVERSION,
    STAT_SEQUENCE, /* cversion plus numChildren, which is twice the next sequential number */
    STAT_FIELD_COUNT
};

struct range {
    int64_t least, most;
};

#define RANGE_ANY ((struct range){INT64_MIN, INT64_MAX})

static inline struct range range_of(int64_t value)
{
    return (struct range){value, value};
}

static inline bool range_contains(struct range r, int64_t value)
{
    return r.least <= value && value <= r.most;
}

static inline bool range_is(struct range r, int64_t value)
{
    return r.least == value && r.most == value;
}

struct expected {
    bool may_exist, may_be_absent;         /* at least one is true */
    struct range fields[STAT_FIELD_COUNT]; /* valid if the znode exists */
    int64_t seen[STAT_FIELD_COUNT];        /* the last Stat; a zxid is 0 if a known write has changed it since */
};

/* Returns a znode that exists and can have any Stat. */
struct expected expected_any(void);
/* Returns a znode that can be absent, or the result of any writes up to this zxid. */
struct expected expected_unknown(int64_t zxid);

/* Applies a change with a known zxid. owner: the ephemeralOwner for a create. length: of the written data. */
void expected_apply(struct expected *e, enum change_kind kind, int64_t zxid, int64_t owner, struct range length);
/* Includes the states after up to n changes of this kind within the span. owner: for a create. */
void expected_allow(struct expected *e, enum change_kind kind, int64_t n, struct span span, struct range owner);
/* Includes the states after any creates and deletes of children up to this zxid. staying: the number of children that
 * are certainly not deleted. */
void expected_allow_children(struct expected *e, int64_t zxid, int64_t staying);

/* A field of a Stat that the model does not allow. */
struct mismatch {
    enum stat_field field;
    const char *name; /* NULL if all fields match */
    int64_t value;
    struct range allowed; /* contains the value if that is the zxid of another write */
};

/* Returns the first mismatch, and makes the contradicted fields unknown. Adopts a Stat without a mismatch.
 * gaps: the zxids that no known write has. */
struct mismatch expected_compare(struct expected *e, const struct zk_stat *stat, const struct spans *gaps);

#endif
