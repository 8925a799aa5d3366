/* Decides which writes are lost. Pure.
 *
 * A write is lost if a leader has applied it, and the history of a later leader lacks it. The ledger (control/ledger.h)
 * is a tree of histories, so the lost writes are the path from the previous leader's last entry back to the first entry
 * that the new leader's history contains.
 *
 * The verdict does not depend on what has led to an election, and does not trust zxids, because empty servers begin
 * again with epoch 1. A leader's place in the tree is the entry with the digest of its data. Transactions are compared
 * by their headers. Only if no entry has that digest does the leader's log decide. */
#ifndef LAUNCHER_LOSS_VERDICT_H
#define LAUNCHER_LOSS_VERDICT_H

#include "launcher/history/losses/lineage.h"

/* The facts that the ledger does not contain, and the receivers of the results. */
struct loss_context {
    struct lineage *lineage;
    bool is_standalone;
    int64_t now_us;

    void *arg;
    enum presence (*log_contains)(void *arg, int server, const struct ledger_entry *txn);
    bool (*leads)(void *arg, int server); /* whether the server serves as a leader at present */
    /* Whether the server was elected with data as new as those of a quorum of whole disks. */
    bool (*has_whole_quorum)(void *arg, int server);
    void (*judged)(void *arg, int server);                   /* called for each established term */
    void (*lost)(void *arg, const struct ledger_loss *loss); /* called after the ledger has stored the loss */
    void (*excused)(void *arg, enum loss_excuse excuse);     /* called if changed data begin a new history */
};

/* Reads the entries that are new since the last call, and updates the lineage. The effort is proportional to their
 * number, unless writes are lost or a leader has an unknown digest. */
void loss_verdicts_update(const struct loss_context *c);

/* Returns the newest write with this zxid and path, or NULL. */
const struct ledger_entry *loss_find_write(struct ledger *l, int64_t zxid, struct slice path);

#endif
