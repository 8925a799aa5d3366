/* Lost writes as JSON and in words. Pure. */
#ifndef LAUNCHER_LOSS_TEXT_H
#define LAUNCHER_LOSS_TEXT_H

#include <jansson.h>

#include "base/bytes.h"
#include "control/ledger.h"
#include "launcher/cluster/cluster_status.h"

/* The places that still have the writes of a loss. */
struct loss_copies {
    json_t *folders;       /* the folders whose logs contain some of them */
    struct bytes certain;  /* these folders in words: "on the disk of zoo3, in /x/damaged-1" */
    struct bytes possible; /* the same for the folders whose snapshots may contain them */
    bool is_complete;      /* one of the folders contains the last write, and so all of them */
    bool has_returned;     /* the log of the present leader contains the last write */
};

/* Returns an element of `losses` (struct status_loss), a new reference. copies: NULL omits them. */
json_t *loss_json(const struct ledger_loss *loss, const struct loss_copies *copies);

/* Appends "1 acknowledged write is lost" or "at least 3 acknowledged writes are lost". */
void loss_put_count(struct bytes *b, int64_t count, bool is_exact);

/* Appends a paragraph for each loss of a status, and their sum if there are several. */
void losses_put(struct bytes *b, const struct cluster_status *cluster);

/* Appends the sentence of the event `writes-lost`, whose subject is the leader. */
void put_writes_lost(struct bytes *b, const json_t *event);

#endif
