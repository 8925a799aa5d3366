/* The history of a server: its logged, durable, committed and applied transactions, and the window of recent
 * transactions from which learners are synchronised. Source: ZKDatabase.java (committedLog), FileTxnLog.java. */
#ifndef ZAB_HISTORY_H
#define ZAB_HISTORY_H

#include <stdbool.h>

#include "base/buf.h"
#include "zab/step.h"

struct entry {
    int64_t zxid;
    struct buf *record; /* header and body */
};

/* A queue of entries in zxid order. The oldest is entries_at(q, 0). A zero-initialised queue is valid and empty. */
struct entries {
    struct entry *ring;
    size_t first, count, cap; /* cap: a power of two */
    size_t bytes;             /* total size of the records */
};

static inline struct entry *entries_at(const struct entries *q, size_t i)
{
    return &q->ring[(q->first + i) & (q->cap - 1)];
}
void entries_push(struct entries *q, struct entry e);
struct entry entries_shift(struct entries *q); /* removes the oldest entry; the caller owns its reference */
struct entry entries_pop(struct entries *q);   /* removes the newest entry; the caller owns its reference */
void entries_clear(struct entries *q);
void entries_free(struct entries *q);

/* Two successive transactions of a history that belong to different epochs. */
struct epoch_change {
    int64_t before, after;
};
enum { EPOCH_CHANGES_KEPT = 16 };

/* Invariants: all zxids in window are <= applied, and all in pending are > applied. Both queues are in ascending order.
 * `logged` is the last zxid in pending, or `applied` if pending is empty. durable <= logged. Applied transactions were
 * committed by a quorum and are never truncated. */
struct history {
    struct entries pending; /* logged, and not yet known to be committed */
    struct entries window;  /* committed and applied: the newest few thousand transactions */
    int64_t window_floor;   /* the window contains all transactions after this zxid */
    size_t window_max;      /* from struct core_config */
    int64_t pinned;         /* the window must keep all transactions after this zxid; 0 and INT64_MAX: no restriction */
    int64_t applied;        /* zxid of the last applied transaction */
    int64_t logged;         /* zxid of the last logged transaction */
    int64_t durable;        /* zxid up to which the log is durable */
    uint64_t ticket;        /* ticket of the newest disk op */
    uint64_t persisted;     /* ticket of the newest durable disk op */
    struct {
        uint64_t *tickets; /* ticket and zxid of each append that is not durable yet, oldest first */
        int64_t *zxids;
        size_t first, count, cap;
    } waiting;
    struct epoch_change changes[EPOCH_CHANGES_KEPT]; /* the latest ones that have left the window, newest first */
};

void history_free(struct history *h);

/* Adds a record that was read from the disk at startup. Records up to `committed` are added to the window, and the
 * function returns true: the caller must apply them. Later records are pending. Takes ownership of the reference. */
bool history_load(struct history *h, struct entry e, int64_t committed);

/* Appends a new record to the log and to the pending entries. Takes ownership of the reference. */
void history_append(struct history *h, struct update *u, struct entry e);

/* Deletes all pending records after zxid, from memory and from the log. */
void history_truncate(struct history *h, struct update *u, int64_t zxid);

/* Commits the oldest pending record: moves it to the window and advances `applied`. The record in the returned entry is
 * borrowed, and valid at least until the next call. */
struct entry history_commit(struct history *h);

/* Replaces the whole history by a snapshot at zxid. */
void history_replace(struct history *h, struct update *u, int64_t zxid);

/* Returns the highest zxid of the history that does not exceed `zxid`, or -1 if it is unknown. Below the window, it is
 * known only for a zxid within one of the `changes`. */
int64_t history_last_upto(const struct history *h, int64_t zxid);

/* Requests a copy of all stored data. Returns the ticket of the disk op. */
uint64_t history_keep(struct history *h, struct update *u);
/* Stores both epochs. Returns the ticket of the disk op. */
uint64_t history_store_epochs(struct history *h, struct update *u, int64_t accepted, int64_t current);

/* Records that all disk ops up to ticket are durable. Calls `durable` for each append that has become durable, in zxid
 * order. */
void history_persisted(struct history *h, uint64_t ticket, void (*durable)(void *arg, int64_t zxid), void *arg);

#endif
