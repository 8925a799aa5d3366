/* Sends the request `committed`, and joins the parts of long data. */
#include "launcher/cluster/members/committed.h"

#include <string.h>

#include "base/text/base64.h"
#include "base/xalloc.h"
#include "control/committed_fields.h"
#include "launcher/cluster/control_client.h"
#include "launcher/protocol/fields.h"
#include "launcher/system/exits.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* Returns the last line of the answer, a new reference; NULL with *why on failure. */
static json_t *ask(const struct cluster *cluster, const struct committed_query *query, int64_t offset, int64_t mzxid,
                   char **why)
{
    struct control control;
    if (control_open(&control, cluster, why) != 0) return NULL;

    /* The last check of a wait begins at its deadline, and still needs time for an answer. */
    enum { LEAST_MS = 100 };
    int64_t left_ms = (query->until_us - clock_us()) / US_PER_MS;
    if (left_ms < LEAST_MS) left_ms = LEAST_MS;
    if (left_ms > INT32_MAX) left_ms = INT32_MAX;

    json_t *request = OBJECT(committed_request, (cmd, "committed"), (timeout_ms, left_ms),
                             (path, text_hex_json(query->path)), (waits, query->waits_for_leader));
    if (query->needs != NEEDS_NO_DATA) FIELD_SET(request, committed_request, offset, offset);
    if (query->needs == NEEDS_ALL_DATA) FIELDS_SET(request, committed_request, (reads_all, true), (mzxid, mzxid));
    json_t *end = control_run(&control, request, NULL);
    control_close(&control);
    if (!end) *why = xstrdup("the cluster has stopped");
    return end;
}

static enum committed_outcome outcome_of(const json_t *end, char **why)
{
    const char *error = FIELD(end, result_line, error);
    if (*error) {
        *why = xstrdup(FIELD_OR(end, committed_result, missing, error));
        return COMMITTED_FAILED;
    }
    if (FIELD(end, committed_result, answer)) return COMMITTED_READ;

    *why = xstrdup("the leader is not a zkserver that pseudo-cluster has started");
    return COMMITTED_UNSUPPORTED;
}

/* Takes an answer. mzxid: that of the previous one. Returns true if the data are complete. */
static bool take_part(struct committed *c, const json_t *end, int64_t *mzxid)
{
    const json_t *answer = FIELD(end, committed_result, answer);
    c->leader = FIELD(end, committed_result, leader);
    c->epoch = FIELD(end, committed_result, epoch);
    c->has_origin = FIELD_HAS(end, committed_result, origin);
    c->origin_zxid = FIELD(end, committed_result, origin);
    c->origin_us = FIELD(end, committed_result, origin_us);
    c->lost_us = FIELD(end, committed_result, lost_us);
    c->zxid = FIELD(answer, committed_answer, zxid);
    c->znode.exists = FIELD(answer, committed_answer, exists);
    c->znode.n_children = FIELD(answer, committed_answer, children);
    c->znode.owner = FIELD(answer, committed_answer, owner);

    /* A new leader has no copy. If its znode has changed, the data are read again from the first byte. */
    bool has_changed = c->znode.data.len > 0 && FIELD(answer, committed_answer, mzxid) != *mzxid;
    const char *part = FIELD(answer, committed_answer, data);
    *mzxid = FIELD(answer, committed_answer, mzxid);
    if (has_changed)
        bytes_clear(&c->znode.data);
    else
        base64_get(&c->znode.data, part, strlen(part));
    return (int64_t)c->znode.data.len >= FIELD(answer, committed_answer, size);
}

enum committed_outcome committed_read(struct committed *c, const struct cluster *cluster, struct committed_query query,
                                      char **why)
{
    *c = (struct committed){0};
    for (int64_t mzxid = 0;;) {
        json_t *end = ask(cluster, &query, (int64_t)c->znode.data.len, mzxid, why);
        enum committed_outcome outcome = end ? outcome_of(end, why) : COMMITTED_FAILED;
        bool is_done = outcome != COMMITTED_READ || take_part(c, end, &mzxid);
        if (!is_done && query.needs != NEEDS_ALL_DATA) {
            c->znode.unread_size = FIELD(FIELD(end, committed_result, answer), committed_answer, size);
            bytes_clear(&c->znode.data);
            is_done = true;
        }
        json_decref(end);
        if (is_done) return outcome;

        if (c->znode.data.len == 0 && clock_us() > query.until_us) {
            *why = xstrdup("its data change faster than they can be read");
            return COMMITTED_FAILED;
        }
    }
}
