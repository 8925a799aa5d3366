/* The ledger: the writes that the leaders of a cluster have applied, in a file that the servers and their supervisor
 * map. It lies outside the data folders, so it survives the loss of all disks. launcher/history/losses/loss_verdict.h
 * finds the lost writes in it.
 *
 * A leader applies each write before any other server does, and appends an entry before it sends a COMMIT or a reply.
 * Each entry names the previous one of its history, so the entries form a tree. A *term* is the branch of one leader:
 *
 *   BASE          the tree of a server that begins to lead. The supervisor finds its parent
 *   WRITE ...     the proposals of earlier leaders, which this leader commits
 *   ESTABLISHED   the leader begins to serve
 *   WRITE ...     its own proposals
 *
 * The entries are a ring, so the cost of a write and the size of the file are constant. */
#ifndef CONTROL_LEDGER_H
#define CONTROL_LEDGER_H

#include <stdatomic.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/slice.h"

/* The file in the cluster's folder. */
#define LEDGER_PATH "run/ledger"

enum {
    LEDGER_FORMAT = 2,
    LEDGER_FORMAT_OLDEST = 1, /* it has zeros in the fields of format 2 */
    LEDGER_ENTRIES = 1 << 15,
    LEDGER_PATH_SIZE = 72, /* a longer path is shortened */
    LEDGER_PAGE = 4096,
    LEDGER_HEADER = 4 * LEDGER_PAGE,
    LEDGER_SERVERS = 256, /* the ids of the servers are below this number */
    LEDGER_LOSSES = 8,    /* only the latest losses keep their details */
    LEDGER_LOSS_PATHS = 5,
    LEDGER_STAMPS = 64,
};

enum ledger_kind {
    LEDGER_BASE = 1,
    LEDGER_ESTABLISHED,
    LEDGER_WRITE,
    LEDGER_SIDE_EFFECT, /* the end of a session has deleted ephemeral znodes */

    /* These entries belong to no term. */
    LEDGER_DATA_RESET,    /* a command has replaced the data of all servers */
    LEDGER_DATA_CHANGED,  /* the user has changed the files of all servers, while none was running */
    LEDGER_TREE_REPLACED, /* `import --replace` has replaced the tree through the present leader */
    LEDGER_DATA_CONTINUED /* `import --versions` has given all servers a snapshot with all writes of the last leader */
};

enum ledger_flag {
    LEDGER_HAS_ZNODES = 1 << 0, /* BASE: the tree is not empty */

    /* The supervisor sets these flags. */
    LEDGER_AFTER_GAP = 1 << 1, /* BASE: writes may lie between its parent and this state */
    LEDGER_UNPROVEN = 1 << 2,  /* BASE: no file proves that this state contains its parent. DATA_CHANGED: a guess */
    LEDGER_LOST = 1 << 3,      /* a loss has counted this entry */

    LEDGER_RESTORED = 1 << 4, /* BASE: the admin command `restore` has installed this tree */
};

struct ledger_entry {
    _Atomic int64_t number; /* from 1; 0 while the entry is incomplete */
    int64_t parent;         /* the number of the previous entry of this history; 0 if there is none */
    int64_t term;           /* the number of the BASE with which its branch begins; 0 in that BASE itself */
    int64_t zxid;           /* of the transaction, or of the last applied one */
    uint64_t txn;           /* ledger_txn_id(); 0 if the entry is no transaction */
    uint64_t digest;        /* of the tree after this entry; 0 if it is unknown */
    int32_t epoch;          /* only of ESTABLISHED */
    int16_t server;
    uint8_t kind, flags;
    char path[LEDGER_PATH_SIZE];
};
_Static_assert(LEDGER_PAGE % sizeof(struct ledger_entry) == 0, "no entry spans two pages");

/* The reason why a leader lacks writes. */
enum loss_cause {
    LOSS_EMPTY,
    LOSS_OLDER_DATA,
    LOSS_OTHER_HISTORY,
    LOSS_FORMER_LEADER,
    LOSS_SALVAGE,
    LOSS_RESTORE,
    LOSS_CAUSES
};

/* The reason why missing writes begin a new history, and are no loss. */
enum loss_excuse {
    EXCUSE_NONE,
    EXCUSE_CHANGED,  /* the data of all servers have changed while none was running */
    EXCUSE_UNPROVEN, /* they may have changed, but a crash has prevented the comparison */
};

/* The writes that one verdict has found lost. */
struct ledger_loss {
    int64_t leader, epoch;
    int64_t count;
    struct {
        int64_t zxid;
        uint64_t txn;
    } first, last; /* zeros if only data from before the ledger are lost */
    uint8_t cause;
    uint8_t is_partial;                  /* more than `count` writes may be lost */
    uint8_t emptied[LEDGER_SERVERS / 8]; /* the set of the servers whose data were deleted or replaced since `first` */
    char paths[LEDGER_LOSS_PATHS][LEDGER_PATH_SIZE]; /* the first distinct paths; unused ones are "" */
};

enum ledger_disk_state {
    LEDGER_DISK_NEW,     /* the server has never been started */
    LEDGER_DISK_IN_USE,  /* the server is running */
    LEDGER_DISK_EXITED,  /* the server has exited, and the end of its history is still to be read */
    LEDGER_DISK_READ,    /* the end of its history at its exit is stored */
    LEDGER_DISK_UNKNOWN, /* that end could not be read */
    LEDGER_DISK_DELETED, /* a command has deleted its data since its exit */
};

/* The relation of a disk to the present history (launcher/history/losses/lineage.c). */
enum ledger_standing {
    LEDGER_UNSEEN,  /* the server has not served with these data */
    LEDGER_CURRENT, /* the server has served since the last break */
    LEDGER_EARLIER, /* the server has served only before a break */
};

/* The reason why a server has not served with its present data. */
enum ledger_wait {
    LEDGER_WAIT_NONE,
    LEDGER_WAIT_REPLACED, /* the data may lack transactions that the server has acknowledged */
    LEDGER_WAIT_GROWN,    /* the server has stored further transactions without the supervisor */
};

/* The end of the history on a disk. */
struct ledger_end {
    int64_t zxid;
    uint64_t txn;  /* 0 if the log lacks that transaction */
    int64_t epoch; /* the current epoch, or -1 if it is unknown */
};

/* The data of one server (launcher/supervisor/losses/losses_disks.c). */
struct ledger_disk {
    struct ledger_end end; /* at the last recorded exit; exact only in the state LEDGER_DISK_READ */
    int64_t replaced_at;   /* the number of the last entry when the data were last deleted or replaced; or 0 */
    uint8_t state;
    uint8_t awaits_leader; /* enum ledger_wait; 0 if the server has served with a leader since that time */
    uint8_t standing;
    uint8_t is_salvaged; /* its data are the result of a salvage, and the verdict has not seen a leader since */
    uint32_t set_aside;  /* disk_set_aside_stamp() at its last start or exit */
};
_Static_assert(sizeof(struct ledger_disk) == 40, "the format fixes the size");

/* The state of the supervisor's verdicts. No other process uses it. */
struct ledger_verdicts {
    int64_t read;      /* the number of the last entry that was read */
    int64_t term, tip; /* the last established term, and its last entry; 0 at the beginning of a history */
    int64_t epoch;     /* of that term */
    int64_t late;      /* the last entry that an earlier term has appended since; 0 after its verdict */
    uint64_t imported; /* the id of the last write of `import --replace`, which stands for the whole tree; or 0 */

    int64_t lost;       /* the number of lost writes of this history */
    uint8_t is_partial; /* more writes may be lost */
    uint8_t excuse;     /* not EXCUSE_NONE if LEDGER_DATA_CHANGED is newer than the last established term */

    int64_t n_losses, first_loss;             /* the losses of this history have the indexes between these numbers */
    struct ledger_loss losses[LEDGER_LOSSES]; /* a ring */

    struct ledger_disk disks[LEDGER_SERVERS];
    int64_t standing_since[LEDGER_SERVERS]; /* the number of the entry at which each disk has got its standing */

    /* Format 2 adds the following fields. lineage_cover() evaluates them. */
    int64_t behind_at;     /* not 0: writes may be missing, until a term is established at or after this number */
    int64_t highest_epoch; /* of the earlier terms of this history */
    uint64_t boot;         /* boot_id() of the last supervisor */
    uint8_t is_closed;     /* all servers have exited, and the file was synced afterwards */
    uint8_t has_open_term; /* the supervisor copies the writes of the present leader from its log */
    uint32_t commit_stamps[LEDGER_STAMPS]; /* disk_traces.commits at the last recorded exit, by id modulo the size */
};

struct ledger {
    int64_t format;
    _Atomic int64_t last;   /* the number of the newest entry, which may be incomplete */
    _Atomic int64_t missed; /* not 0 if a process could not append an entry */
    struct ledger_verdicts verdicts;
    _Atomic int64_t applied; /* since format 2: the last transaction of the last leader, even if it has no entry */
    uint8_t unused[LEDGER_HEADER - 4 * sizeof(int64_t) - sizeof(struct ledger_verdicts)]; /* zeros */
    struct ledger_entry entries[LEDGER_ENTRIES];
};
_Static_assert(offsetof(struct ledger, entries) == LEDGER_HEADER, "the format fixes the place of the entries");

static inline struct ledger_entry *ledger_slot(struct ledger *l, int64_t number)
{
    return &l->entries[((uint64_t)number - 1) % LEDGER_ENTRIES];
}

static inline bool ledger_is_format(int64_t format)
{
    return format >= LEDGER_FORMAT_OLDEST && format <= LEDGER_FORMAT;
}

/* Returns false if the counters in the header contradict each other. */
bool ledger_is_valid(const struct ledger *l);

/* Returns an entry, or NULL if the number is 0, or if the entry is incomplete or overwritten. */
struct ledger_entry *ledger_entry(struct ledger *l, int64_t number);

/* A walk from an entry to the beginning of its history. At the end, `entry` is NULL. `number` is then 0, unless the
 * older entries are overwritten. */
struct ledger_walk {
    struct ledger *ledger;
    int64_t number;
    struct ledger_entry *entry;
    int steps;
};

struct ledger_walk ledger_walk_from(struct ledger *l, int64_t number);
void ledger_walk_back(struct ledger_walk *w);

/* Copies an entry to the slot of a number that the caller has taken from `last`. */
void ledger_store(struct ledger *l, int64_t number, const struct ledger_entry *e);

/* Returns a hash of a transaction's header, which is never 0. Two histories can use one zxid, but their headers differ
 * in the session or the time. */
uint64_t ledger_txn_id(struct slice txn);

/* Sets kind, zxid, txn and path for a transaction. The kind is LEDGER_WRITE if it changes znodes at a client's request,
 * or deletes a container or an expired znode. Otherwise it is LEDGER_SIDE_EFFECT. */
void ledger_describe(struct ledger_entry *e, struct slice txn);

/* Copies a path as an entry stores it. */
void ledger_copy_path(char to[LEDGER_PATH_SIZE], struct slice path);

#endif
