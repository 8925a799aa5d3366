/* The parts of the checker: what it computes from a history, and the groups of rules that it applies. Pure.
 *
 * A write is dated if its zxid is known. A gap is a run of zxids that no dated write has. Undated writes and the ends
 * of sessions can lie only in gaps. */
#ifndef LAUNCHER_VERDICT_RULES_H
#define LAUNCHER_VERDICT_RULES_H

#include "base/map.h"
#include "launcher/tools/torture/verdict/expected.h"
#include "launcher/tools/torture/verdict/verdict.h"

enum { SEQUENCE_DIGITS = 10 };

#define NO_OP SIZE_MAX

/* Changes that have certainly happened, each with an operation that proves it. */
struct proven_changes {
    struct proven_change {
        struct span span;
        size_t op;
    } *at;
    size_t n;
};

enum presence { NEVER_CREATED, PRESENT, DELETED, DELETED_WITH_SESSION };

/* The writes to a path that a history contains from some zxid on. A partial history begins with COVERS_NOTHING. */
enum coverage {
    COVERS_NOTHING,
    COVERS_UPDATES, /* after a set of a persistent znode: its further sets, and its delete */
    COVERS_ALL,     /* after a create */
};

/* The history of one path. */
struct line {
    struct line *next;   /* next line with the same hash */
    char *path;          /* owned */
    struct line *parent; /* NULL for a child of "/" */
    struct line *prefix; /* the line of the path without its sequential number, or NULL */

    /* The requests that were not rejected. */
    struct spans undated[CHANGE_KINDS];
    struct spans undated_numbers; /* sequential creates that have this path as their prefix */
    bool may_be_ephemeral;        /* after an undated create */
    size_t creates, sure_creates;
    size_t deletes, sure_deletes; /* `deletes` includes ephemeral creates of sessions that have ended */

    /* The state of the replay. */
    int64_t zxid; /* of `znode` */
    struct expected znode;
    enum presence presence; /* at sure_zxid, the last zxid without a doubt about it */
    int64_t sure_zxid;
    bool has_undated_delete;             /* a request may have deleted the znode since sure_zxid */
    int64_t present_until, absent_until; /* the last zxids at which the znode may have been so */
    size_t op;                           /* the last write, or the reply that has shown a change; or NO_OP */
    const char *value;                   /* of the last dated write, which has value_zxid */
    int64_t value_zxid, dated_sets;      /* dated_sets: since the last dated create */
    bool has_rejected_value;             /* a write of data was rejected since the data were last read */
    struct line *children, *sibling;     /* a list that includes each PRESENT child */
    bool is_linked;                      /* in that list of its parent */
    size_t stamp;                        /* identifies the last list of children, or tree, that contained it */
    enum coverage coverage;
    int64_t covered_zxid;   /* at which COVERS_ALL has begun */
    int64_t deleted_zxid;   /* the lowest zxid that the last delete can have, or 0 */
    int64_t dated_children; /* the dated creates of children minus their dated deletes */

    /* The results of the replay, for the watches. */
    struct spans possible[CHANGE_KINDS];
    struct proven_changes for_data, for_children; /* the changes that trigger these watches */
};

/* The zxids between which a session has ended. */
struct lifetime {
    int64_t alive, gone; /* gone: 0 if unknown */
    size_t gone_op;      /* the operation whose reply proves `gone` */
    int64_t written;     /* the zxid of its last acknowledged write */
};

struct lines {
    const struct client_history *h;
    struct verdict *v;
    struct line **all;
    size_t n;
    struct map by_path, by_value, by_session_id;
    struct writer *writers;
    int64_t *exact; /* zxid of each write, even of a rejected one; 0 if unknown */
    int64_t *least; /* for each reply without a zxid: the lowest zxid that it can have */
    bool has_zxids; /* at least one reply has a zxid */
    struct spans gaps;
    struct sorted answer_ticks, floors;    /* for each response: the highest zxid that any client had received */
    struct sorted request_ticks, ceilings; /* for each request: the highest zxid that can have been committed */
    struct lifetime *lifetimes;            /* for each session */
};

/* --- the zxids of the writes (verdict_lines.c) --- */

/* Dates the writes. Adds violations that it detects to v. */
struct lines *lines_new(const struct client_history *h, struct verdict *v);
void lines_free(struct lines *l);

/* Returns the line of a path. Adds an empty one if necessary. */
struct line *lines_at(struct lines *l, const char *path);
/* Returns the highest zxid that any client had received before this sequence number. */
int64_t lines_floor(const struct lines *l, int64_t tick);
/* Returns the highest zxid that can have been committed before this sequence number. */
int64_t lines_ceiling(const struct lines *l, int64_t tick);
/* Returns the zxids that a write can have. */
struct span lines_span(const struct lines *l, size_t op);
/* Returns the path that a part has changed, or NULL if its sequential number is unknown. */
const char *lines_target(const struct lines *l, const struct history_part *p);
/* Returns whether the zxid of a write is known. Unless the write was rejected, all its paths must be known. */
bool lines_is_dated(const struct lines *l, size_t op);
/* Returns whether a request has this value for this path. */
bool lines_has_writer(const struct lines *l, const char *path, const char *value);
/* Returns the session with this id, or NULL. */
const struct history_session *lines_session(const struct lines *l, int64_t id);

/* Returns the change of a part's own znode, or CHANGE_KINDS if there is none. */
enum change_kind part_change(const struct history_part *p);
bool part_is_ephemeral(const struct history_part *p);
bool part_is_sequential(const struct history_part *p);
/* Returns whether the path is that of the request, followed by a number if the part is sequential. */
bool part_fits(const struct history_part *p, const char *path);
/* Returns whether the error depends only on the znodes. */
bool error_is_of_znode(int32_t err);

/* --- one znode during the replay (verdict_znode.c) --- */

/* Moves the line forward to a zxid, and allows for each undated change on the way. */
void line_advance(struct lines *l, struct line *line, int64_t zxid);
/* Returns the rule that a reply violates if it contradicts the presence or absence of the znode. */
enum rule line_presence_rule(const struct lines *l, const struct line *line);
/* Checks that the znode can exist, or can be absent, as the reply to op shows. op is NO_OP for a tree at the end. */
void line_observe(struct lines *l, struct line *line, bool exists, size_t op);
/* Checks that the znode can have been absent at this zxid or later, as the reply to op shows. */
void line_observe_absence_since(struct lines *l, const struct line *line, int64_t zxid, size_t op);
/* Adopts the presence or absence without a check. */
void line_adopt(struct lines *l, struct line *line, bool exists, size_t op);
/* Checks the Stat of a znode that exists. value: its data; NULL if the reply has none. */
void line_observe_stat(struct lines *l, struct line *line, const struct zk_stat *stat, const char *value, size_t op);
/* Applies a part to the models of a znode and its parent, which may be NULL. */
void part_apply(const struct lines *l, size_t op, const struct history_part *p, struct expected *znode,
                struct expected *parent);
/* Applies a part of a dated write to its line and to the parent. */
void line_write(struct lines *l, struct line *line, size_t op, const struct history_part *p);
/* Applies an acknowledged delete that is undated. The line has reached the end of its span. */
void line_delete_undated(struct lines *l, struct line *line, size_t op);
/* Adds a violation. Its text begins with the path, and its proof is op and the last change of the line. */
void line_violates(const struct lines *l, const struct line *line, enum rule rule, size_t op, const char *format, ...)
    __attribute__((format(printf, 5, 6)));

/* --- the groups of rules, in the order in which they must run --- */

/* Checks the order and the form of responses, the zxids within a session, and syncs (verdict_order.c). */
void judge_sessions(struct verdict *v, const struct client_history *h, const struct lines *l);
/* Checks the zxids of writes against real time and each other (verdict_order.c). */
void judge_writes(struct verdict *v, const struct client_history *h, const struct lines *l);
/* Replays all operations in zxid order, and compares each reply and each tree with the model (verdict_replay.c). */
void judge_replay(struct lines *l);
/* Checks that each change causes its events in time, and that each event has a cause (verdict_watches.c). */
void judge_watches(struct lines *l);
/* Checks timestamps, that sessions end neither early nor late, and that healthy servers serve (verdict_time.c). */
void judge_times(const struct lines *l);

#endif
