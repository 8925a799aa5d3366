/* The one memory of a cluster's history: its last leader, its acknowledged zxid, its last break, and the disks that
 * belong to an abandoned history. lineage.c states the rules. Pure.
 *
 * The state that must survive `down` is stored in the ledger (control/ledger.h). */
#ifndef LAUNCHER_LINEAGE_H
#define LAUNCHER_LINEAGE_H

#include "control/ledger.h"
#include "launcher/cluster/member.h"
#include "launcher/disks/disk_traces.h"
#include "zab/quorum.h"

struct lineage {
    struct ledger *ledger; /* borrowed; NULL for an attached ensemble, which has only an origin */

    /* The last `up` or `reset`, where a condition without `since:` begins. */
    struct {
        int64_t at_us;
        int64_t entry;   /* the number of the last entry of the ledger at that time */
        int64_t terms;   /* the number of leaders since then */
        bool has_served; /* a server has begun to serve since then */
        int64_t zxid;    /* after that, exactly the later transactions have higher ones; -1 if it is unknown */
    } origin;

    int64_t broken_us; /* the time of the last break since the origin, or 0 */
    int64_t applied;   /* the highest zxid that an exited server of the present history had applied */
};

/* --- events; servers are identified by id --- */

/* Sets the origin. No server is running. */
void lineage_begin(struct lineage *h, int64_t now_us);
/* A server serves with a leader, or as one. start: the zxid at which that leader has begun, or -1 if it is unknown. */
void lineage_take_serving(struct lineage *h, int server, int64_t start);
void lineage_take_exit(struct lineage *h, int server, int64_t applied);
/* The data of a server are deleted or replaced. */
void lineage_take_replaced(struct lineage *h, int server);

/* Makes the leader of an entry LEDGER_ESTABLISHED the last leader. Returns false if it has already been replaced. */
bool lineage_take_term(struct lineage *h, const struct ledger_entry *established, bool is_standalone, int64_t now_us);
/* Makes the former leader that has appended this entry the last leader again. */
void lineage_take_return(struct lineage *h, const struct ledger_entry *late, int64_t now_us);
/* The verdict has found that the last leader lacks writes. is_excused: they are no loss. */
void lineage_take_loss(struct lineage *h, bool is_excused, int64_t now_us);

/* --- answers --- */

/* Returns the id of the last leader, or NO_SERVER. */
int lineage_leader(const struct lineage *h);
/* Returns the last write of the present history, or NULL. */
const struct ledger_entry *lineage_last_write(const struct lineage *h);
/* Returns the highest zxid that is known to be committed. marked: the highest one that a disk marks as committed. */
int64_t lineage_acknowledged(const struct lineage *h, int64_t marked);
/* Returns false if all disks belong to one history, so that lineage_sort() is unnecessary. */
bool lineage_may_have_forked(const struct lineage *h);

/* Returns the highest epoch in which a leader has served since the history began, or 0. */
int64_t lineage_highest_epoch(const struct lineage *h);

/* The facts outside the ledger that decide whether it is complete. Servers are identified by index. */
struct ledger_evidence {
    bool is_kept;  /* the caller is the supervisor that keeps the ledger, and has just read the logs of its leader */
    uint64_t boot; /* boot_id() */

    size_t n;
    int ids[MEMBERS_MAX];
    struct disk_traces traces[MEMBERS_MAX];
    member_set watched; /* the caller runs these servers, or has not yet recorded their exit */
};

enum ledger_cover {
    COVER_COMPLETE, /* the present history in the ledger ends with the last acknowledged write */
    COVER_UNREAD,   /* the ledger has no present history, or has entries that may replace it */
    COVER_BEHIND,   /* a leader may have acknowledged writes that the ledger lacks */
};

/* Only COVER_COMPLETE proves that a disk with the writes of the ledger has each acknowledged write. */
enum ledger_cover lineage_cover(const struct lineage *h, const struct ledger_evidence *e);
/* Returns true if the disk of a stopped server has more than the ledger and its last recorded exit explain. */
bool lineage_has_grown(const struct lineage *h, int server, const struct disk_traces *traces);
/* Stores COVER_BEHIND until the next leader, because its evidence can disappear. */
void lineage_take_doubt(struct lineage *h);

/* The disks as they are now, by index. */
struct lineage_disks {
    size_t n;
    int ids[MEMBERS_MAX];
    struct history_end ends[MEMBERS_MAX];
    member_set voters;  /* the servers that can become leader */
    member_set changed; /* the user has replaced their data since their exit */

    void *arg;
    enum presence (*contains)(void *arg, size_t index, int64_t zxid, uint64_t txn);
};

/* Searches a disk for a write of the present history. */
enum presence lineage_has_write(const struct lineage *h, const struct lineage_disks *disks, size_t i,
                                const struct ledger_entry *write);

/* The disks of abandoned histories, by index. */
struct lineage_sides {
    member_set outranking;  /* voters that can win an election, and would then replace a write */
    member_set ahead;       /* they have a later epoch than the last leader, so they cannot join it */
    member_set with_lost;   /* they have acknowledged writes that the present history lacks */
    member_set conflicting; /* the disks of `with_lost` that lack a write of the present history */
    member_set source;      /* the best voter of `with_lost` for a return to the lost writes, or 0 */
};

struct lineage_sides lineage_sort(const struct lineage *h, const struct lineage_disks *disks);

#endif
