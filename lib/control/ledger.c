/* Reads and writes the entries of a ledger in memory. */
#include "control/ledger.h"

#include <stddef.h>
#include <string.h>

#include "base/map.h"
#include "wire/proto.h"
#include "wire/txn_records.h"

struct ledger_entry *ledger_entry(struct ledger *l, int64_t number)
{
    if (number <= 0) return NULL;
    struct ledger_entry *e = ledger_slot(l, number);
    return atomic_load_explicit(&e->number, memory_order_acquire) == number ? e : NULL;
}

struct ledger_walk ledger_walk_from(struct ledger *l, int64_t number)
{
    return (struct ledger_walk){l, number, ledger_entry(l, number), 0};
}

void ledger_walk_back(struct ledger_walk *w)
{
    w->number = w->entry->parent;

    /* A damaged file can contain a cycle. */
    w->entry = ++w->steps < LEDGER_ENTRIES ? ledger_entry(w->ledger, w->number) : NULL;
}

static bool is_within(int64_t number, int64_t most)
{
    return number >= 0 && number <= most;
}

bool ledger_is_valid(const struct ledger *l)
{
    const struct ledger_verdicts *v = &l->verdicts;
    const int64_t last = l->last;
    if (!ledger_is_format(l->format) || !is_within(last, INT64_MAX >> 16)) return false;

    bool has_valid_places = is_within(v->read, last) && is_within(v->term, last) && is_within(v->tip, last);
    return has_valid_places && is_within(v->lost, last) && is_within(v->n_losses, last) &&
           is_within(v->first_loss, v->n_losses);
}

void ledger_store(struct ledger *l, int64_t number, const struct ledger_entry *e)
{
    const size_t body = offsetof(struct ledger_entry, parent);
    struct ledger_entry *slot = ledger_slot(l, number);

    /* Another process may be reading the slot, and this process may be killed at any instruction. */
    atomic_store_explicit(&slot->number, 0, memory_order_relaxed);
    atomic_thread_fence(memory_order_release);
    memcpy((char *)slot + body, (const char *)e + body, sizeof *e - body);
    atomic_store_explicit(&slot->number, number, memory_order_release);
}

uint64_t ledger_txn_id(struct slice txn)
{
    return hash_bytes(0, txn.p, txn.len < TXN_HEADER_SIZE ? 0 : TXN_HEADER_SIZE) | 1;
}

void ledger_copy_path(char to[LEDGER_PATH_SIZE], struct slice path)
{
    static const char ellipsis[] = "...";
    size_t len = path.len > 0 ? (size_t)path.len : 0;
    bool fits = len < LEDGER_PATH_SIZE;
    if (!fits) {
        len = LEDGER_PATH_SIZE - sizeof ellipsis;
        while (len > 0 && (path.p[len] & 0xc0) == 0x80) len--; /* not inside a character */
    }

    if (len > 0) memcpy(to, path.p, len);
    to[len] = '\0';
    if (!fits) memcpy(to + len, ellipsis, sizeof ellipsis);
}

/* A reconfiguration is no write of data, although it sets /zookeeper/config. */
static bool changes_znode(int32_t type)
{
    return type > 0 && type != OP_CHECK && type != OP_RECONFIG;
}

/* Returns whether a multi has succeeded, and contains more than checks. */
static bool multi_changes_znodes(struct cursor *body)
{
    struct multi_txn multi;
    if (!multi_txn_get(body, &multi)) return false;

    bool changes = false;
    struct cursor at = vector_elements(multi.txns);
    for (int32_t i = 0; i < multi.txns.count; i++) {
        struct slice operation;
        int32_t type = cursor_i32(&at);
        jute_get_string(&at, &operation);
        if (type == OP_ERROR) return false;
        changes |= changes_znode(type);
    }
    return changes;
}

void ledger_describe(struct ledger_entry *e, struct slice txn)
{
    struct cursor at = cursor_slice(txn);
    struct txn_header header = {0};
    bool is_write = txn_header_get(&at, &header) && changes_znode(header.type);
    if (is_write && header.type == OP_MULTI) is_write = multi_changes_znodes(&at);

    e->kind = is_write ? LEDGER_WRITE : LEDGER_SIDE_EFFECT;
    e->zxid = header.zxid;
    e->txn = ledger_txn_id(txn);
    ledger_copy_path(e->path, is_write ? txn_path(txn) : SLICE_NULL);
}
