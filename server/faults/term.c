/* Appends the term of a leader to the supervisor's ledger (control/ledger.h). */
#include <stdlib.h>

#include "base/xalloc.h"
#include "faults/messages.h"
#include "store/ledger_file.h"
#include "wire/proto.h"

enum { ZNODES_OF_EMPTY_TREE = 5 };

struct term {
    struct ledger_file file;
    int16_t server;
    int64_t base, last; /* the numbers of its first and its last entry; 0 unless the server leads */
    uint64_t digest;    /* in its last entry */
    bool is_established;
    bool has_served; /* in any role, since the server has loaded its data */
};

static void append(struct term *t, struct ledger_entry *e, const struct tree *tree)
{
    e->server = t->server;
    e->term = t->base;
    e->parent = t->last;
    e->digest = t->digest = tree_digest(tree);

    int64_t number = ledger_file_append(&t->file, e);
    if (number) t->last = number;
}

static void on_applied(void *arg, struct slice txn)
{
    const struct messages *o = arg;
    const struct zab *z = core_zab(o->core);
    struct term *t = o->term;
    if (!t->base || !zab_leading(z)) return;

    /* A later leader finds its place in the ledger by its digest, so each change of the digest needs an entry. */
    struct ledger_entry e = {0};
    ledger_describe(&e, txn);
    if (e.kind == LEDGER_WRITE || tree_digest(zab_tree(z)) != t->digest) append(t, &e, zab_tree(z));
    atomic_store_explicit(&t->file.ledger->applied, e.zxid, memory_order_relaxed);
}

static void end_term(struct term *t)
{
    t->base = t->last = 0;
    t->is_established = false;
}

void term_begin(struct messages *o)
{
    if (!o->term) return;
    end_term(o->term);
    o->term->has_served = false;
    core_observe(o->core, on_applied, o);
}

enum leadership { LEADERSHIP_NONE, LEADERSHIP_ELECTED, LEADERSHIP_SERVING };

/* A leader that has lost its quorum can keep its clients until it is elected again (WEAK_OLD_LEADER). For that time,
 * only the status shows that its term has ended. */
static enum leadership leadership_of(const struct core *c)
{
    const struct zab *z = core_zab(c);
    if (!zab_leading(z)) return LEADERSHIP_NONE;
    if (!zab_steps_down(z)) return zab_serving(z) ? LEADERSHIP_SERVING : LEADERSHIP_ELECTED;

    struct core_status status;
    core_status(c, &status);
    if (status.state != PEER_LEADING) return LEADERSHIP_NONE;
    return status.service == SERVICE_FULL ? LEADERSHIP_SERVING : LEADERSHIP_ELECTED;
}

void term_update(struct messages *o)
{
    struct term *t = o->term;
    const struct zab *z = core_zab(o->core);
    if (!t) return;

    bool is_restored = o->conf->core.restored && !t->has_served;
    t->has_served |= zab_serving(z);

    enum leadership now = leadership_of(o->core);
    if (now == LEADERSHIP_NONE || (t->is_established && now != LEADERSHIP_SERVING)) end_term(t);
    if (now == LEADERSHIP_NONE || t->is_established) return;

    /* A leader commits nothing in the step that elects it, because it must store its epoch first. */
    const struct tree *tree = zab_tree(z);
    if (!t->base) {
        struct ledger_entry base = {.kind = LEDGER_BASE, .zxid = tree_zxid(tree)};
        if (tree_count(tree) > ZNODES_OF_EMPTY_TREE) base.flags = LEDGER_HAS_ZNODES;
        if (is_restored) base.flags |= LEDGER_RESTORED;
        append(t, &base, tree);
        t->base = t->last;
    }

    if (!t->base || now != LEADERSHIP_SERVING) return;
    int32_t epoch = (int32_t)zxid_epoch(zab_zxid(z));
    append(t, &(struct ledger_entry){.kind = LEDGER_ESTABLISHED, .zxid = tree_zxid(tree), .epoch = epoch}, tree);
    atomic_store_explicit(&t->file.ledger->applied, tree_zxid(tree), memory_order_relaxed);
    t->is_established = true;
}

void term_free(struct messages *o)
{
    if (o->term) ledger_file_close(&o->term->file);
    free(o->term);
    o->term = NULL;
}

/* {"cmd":"ledger","id":1,"path":"2f61","server":3}
 * Maps the ledger, whose path is written in hexadecimal. The supervisor sends the message before the start. */
static void open_ledger(struct messages *o, struct slice line)
{
    struct bytes path = {0};
    message_hex(line, "path", &path);
    term_free(o);
    o->term = xcalloc(1, sizeof *o->term);
    o->term->server = (int16_t)message_number(line, "server", 0);

    /* The supervisor detects a leader without entries, so the start continues. */
    if (ledger_file_open(&o->term->file, bytes_text(&path)) != 0) term_free(o);
    bytes_free(&path);
    message_done(o, line);
}

/* {"cmd":"copied","id":1}
 * A damaged-N has the lost writes of this server. The supervisor sends the message before the start. */
static void take_copied(struct messages *o, struct slice line)
{
    o->has_copy = true;
    message_done(o, line);
}

const struct message term_messages[] = {{"copied", take_copied, true}, {"ledger", open_ledger, true}, {0}};
