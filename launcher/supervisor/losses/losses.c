/* Connects the verdict on lost writes with the servers, the event log and the commands. */
#include "launcher/supervisor/losses/losses.h"

#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/xalloc.h"
#include "launcher/history/losses/loss_text.h"
#include "launcher/history/losses/loss_verdict.h"
#include "launcher/protocol/control_message.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/losses/last_copy.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/starts.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/terminal/advice.h"
#include "os/clock.h"
#include "wire/proto.h"

/* The user can delete a copy at any time, so `status` searches again after this time. */
enum { DESCRIBED_FOR_US = 2 * 1000 * 1000 };

static bool is_electing(struct supervisor *s)
{
    return outage_ends_soon(s) && quorum_is_possible(s);
}

/* --- the file --- */

static void leave_file(struct supervisor *s)
{
    ledger_file_unshare(&s->losses->file);
    s->lineage->ledger = s->losses->file.ledger;
    proof_take_gap(s);
    if (s->lineage->origin.entry > ledger_of(s)->last) s->lineage->origin.entry = 0;
}

/* Returns true if it has left the file. */
static bool leave_failed_file(struct supervisor *s)
{
    const struct ledger_file *file = &s->losses->file;
    if (!file->is_shared) return false;

    bool is_deleted = access(LEDGER_PATH, F_OK) != 0 && errno == ENOENT;
    if (!is_deleted && ledger_file_is_intact(file)) return false;
    fprintf(stderr, "the number of lost writes is unknown, because " LEDGER_PATH " is damaged or incomplete\n");
    leave_file(s);
    return true;
}

/* Writes a ledger that is only in memory. No server may be running. */
static void return_to_file(struct supervisor *s)
{
    struct ledger_file *file = &s->losses->file;
    if (!file->is_shared && ledger_file_share(file, LEDGER_PATH) != 0)
        fprintf(stderr, "the number of lost writes is unknown: " LEDGER_PATH ": %s\n", strerror(errno));
    s->lineage->ledger = file->ledger;
}

/* --- the verdict --- */

struct judging {
    struct supervisor *supervisor;
    const struct server *indexed; /* the server whose files are open in `reader`, or NULL */
    struct disk_reader reader;
};

static enum presence log_contains(void *arg, int id, const struct ledger_entry *txn)
{
    struct judging *j = arg;
    const struct server *v = server_by_id(j->supervisor, id);
    if (!v) return PRESENCE_UNKNOWN;

    if (v != j->indexed) {
        disk_close(&j->reader);
        disk_open(&j->reader, DISK_OF(v->member), DISK_BOUNDED, NULL);
        j->indexed = v;
    }
    return disk_find(&j->reader, txn->zxid, txn->txn);
}

static bool leads(void *arg, int id)
{
    const struct judging *j = arg;
    const struct server *v = server_by_id(j->supervisor, id);
    return v && v->state == SERVER_UP && view_leads(&v->view, NULL);
}

static bool has_whole_quorum(void *arg, int id)
{
    const struct judging *j = arg;
    const struct server *v = server_by_id(j->supervisor, id);
    return v && proof_has_whole_quorum(v);
}

static void on_judged(void *arg, int id)
{
    const struct judging *j = arg;
    const struct server *v = server_by_id(j->supervisor, id);
    if (!ledger_of(j->supervisor)->verdicts.behind_at) j->supervisor->losses->witnesses.seen = 0;
    if (v && !v->member_adapter) j->supervisor->losses->unjudged[server_index(v)]--;
}

static void on_lost(void *arg, const struct ledger_loss *loss)
{
    const struct judging *j = arg;
    struct supervisor *s = j->supervisor;
    json_t *event = loss_json(loss, NULL);
    json_object_del(event, FIELD_KEY(status_loss, leader));
    json_decref(s->losses->described);
    s->losses->described = NULL;

    /* An event with the id of a command would begin an incident of its own. */
    const struct op *acting = supervisor_act_for(s, NULL);
    send_own(s, TRACE_WRITES_LOST, clock_us(), loss->leader, event);
    supervisor_act_for(s, acting);
    s->is_disturbed = true; /* the end of the test must read the event, even if the test has run no command */
}

static void on_excused(void *arg, enum loss_excuse excuse)
{
    const struct judging *j = arg;
    const char *cause = excuse == EXCUSE_UNPROVEN
                            ? "warning: no disk has the last write from before the crash, either because you have "
                              "replaced the data or because the crash has lost it"
                            : "the data of all servers have changed since pseudo-cluster last ran them";
    starts_notify_all(j->supervisor,
                      xasprintf("%s; a new history begins, and earlier acknowledged writes are not checked", cause));
}

/* A leader appends its term before it reports that it serves, so the balance can be negative for a moment. */
static bool lacks_term(const struct supervisor *s)
{
    for (size_t i = 0; i < s->n; i++)
        if (s->losses->unjudged[i] > 0) return true;
    return false;
}

void losses_judge(struct supervisor *s)
{
    struct losses *losses = s->losses;
    if (!losses) return;

    struct judging j = {.supervisor = s};
    const struct loss_context context = {.lineage = s->lineage,
                                         .is_standalone = s->cluster->members[0].standalone,
                                         .now_us = clock_us(),
                                         .arg = &j,
                                         .log_contains = log_contains,
                                         .leads = leads,
                                         .has_whole_quorum = has_whole_quorum,
                                         .judged = on_judged,
                                         .lost = on_lost,
                                         .excused = on_excused};
    bool is_due = losses->is_due, has_left_file = leave_failed_file(s);
    losses->is_due = false;

    /* The note of an import refers to the newest write, so the writes of an Apache leader must be appended first. */
    const struct ledger_entry *newest = ledger_entry(ledger_of(s), ledger_of(s)->last);
    bool has_import = newest && newest->kind == LEDGER_TREE_REPLACED && newest->number > ledger_of(s)->verdicts.read;
    if (is_due || has_import) transcript_continue(s);
    loss_verdicts_update(&context);

    if (has_left_file) {
        starts_notify_all(s, xstrdup("warning: " LEDGER_PATH " is damaged or incomplete. Until `reset`, a lost write "
                                     "can remain undetected, and a start can delete its last copy"));
        transcript_take_over(s);
    }
    if (losses->file.is_shared && lacks_term(s)) leave_file(s);
    if (transcript_begin(s)) {
        loss_verdicts_update(&context);
        transcript_establish(s);
        loss_verdicts_update(&context);
    }
    disk_close(&j.reader);
    if (!is_electing(s)) disks_read_ends(s);

    /* The term of a leader that has already been replaced cannot be read from its log. */
    for (size_t i = 0; i < s->n; i++)
        if (losses->unjudged[i] > 0) losses->unjudged[i] = 0;
    if (!losses->file.is_shared) proof_take_gap(s);
    ledger_of(s)->verdicts.has_open_term = losses->transcript.leader != NULL;
}

void losses_judge_if_due(struct supervisor *s)
{
    if (s->losses && s->losses->is_due) losses_judge(s);
}

void losses_end_iteration(struct supervisor *s)
{
    bool is_due = s->losses && s->losses->is_due;
    if (is_due && !lifecycle_is_resetting(&s->lifecycle) && !outage_ends_soon(s)) losses_judge(s);
}

/* Marks the applied writes in the event `truncated`, and warns of their deletion. A killed server does not store which
 * of its last transactions were committed, so it takes them for proposals, and keeps no copy. */
static void take_truncation(struct server *v, const struct event_line *event)
{
    struct supervisor *s = v->of;
    const json_t *writes = FIELD(event, TRACE_TRUNCATED, writes);
    bool may_be_in_snapshot = strcmp(FIELD(event, TRACE_TRUNCATED, mode), "SNAP") == 0;
    if (may_be_in_snapshot) losses_judge_if_due(s);
    if (may_be_in_snapshot && ledger_of(s)->verdicts.lost == 0) return;

    bool has_lost = false;
    for (size_t i = 0; i < json_array_size(writes); i++) {
        json_t *write = json_array_get(writes, i);
        const struct ledger_entry *e = loss_find_write(ledger_of(s), FIELD(write, listed_write, zxid),
                                                       slice_str(FIELD(write, listed_write, path)));
        if (!e) break; /* no leader has applied the later ones either */
        if (may_be_in_snapshot && !(e->flags & LEDGER_LOST)) continue;
        FIELD_SET(write, listed_write, lost, true);
        has_lost = true;
    }
    if (!has_lost) return;

    char *warning = xasprintf("warning: zoo%d has deleted acknowledged writes from its log, because the leader lacks "
                              "them; to see %s remains",
                              v->member->id, last_copy_exists(v) ? "where a copy" : "whether a copy");
    starts_notify_all(s, advice_after(warning, advice_new(s->cluster->call, "why")));
}

/* Marks the applied writes in the event `discarded`, so that its sentence does not call them uncommitted. */
static void take_discard(struct supervisor *s, const struct event_line *event)
{
    const json_t *writes = FIELD(event, TRACE_DISCARDED, writes);
    for (size_t i = 0; i < json_array_size(writes); i++) {
        json_t *write = json_array_get(writes, i);
        const char *path = FIELD(write, listed_write, path);
        if (!*path) continue;
        if (!loss_find_write(ledger_of(s), FIELD(write, listed_write, zxid), slice_str(path))) break;
        FIELD_SET(write, listed_write, lost, true);
    }
}

/* Returns the zxid at which the leader of a server that begins to serve has begun, or -1 if it is unknown. */
static int64_t start_of_term(const struct server *v, const struct event_line *serving)
{
    /* A standalone server begins no new epoch. Apache ZooKeeper is polled, so its zxid may include later writes. */
    if (v->member->standalone) return v->member_adapter ? -1 : FIELD(serving, TRACE_SERVING, zxid);

    const int64_t epoch = FIELD(serving, TRACE_SERVING, epoch);
    return epoch > 0 ? zxid_make(epoch, 0) : -1;
}

void losses_take_event(struct supervisor *s, const struct event_line *event)
{
    struct server *v = event->sid == NO_SERVER ? NULL : server_by_id(s, event->sid);
    if (!v) return;
    if (event->kind == TRACE_EXITED) losses_server_exited(v, FIELD(event, TRACE_EXITED, applied));

    struct losses *losses = s->losses;
    bool is_led = v->view.role == ROLE_FOLLOWER || v->view.role == ROLE_OBSERVER || view_leads(&v->view, NULL);
    if (event->kind == TRACE_SERVING && is_led)
        lineage_take_serving(v->of->lineage, v->member->id, start_of_term(v, event));

    if (!ledger_of(v->of)) return;
    if (event->kind == TRACE_TRUNCATED) take_truncation(v, event);
    if (event->kind == TRACE_DISCARDED) take_discard(v->of, event);
    if (event->kind != TRACE_SERVING && event->kind != TRACE_NOT_SERVING) return;

    losses->is_due = true;
    losses->described_us = 0; /* a server that has joined the leader has replaced its data */
    if (event->kind != TRACE_SERVING || !view_leads(&v->view, NULL) || v->member_adapter) return;
    losses->unjudged[server_index(v)]++;
    losses->transcript.served_us = event->at_us;
}

/* --- the status, and the results of commands --- */

/* Returns the losses from an index on, as far as the ledger has their details; a new reference. */
static json_t *describe_from(struct supervisor *s, int64_t index)
{
    const struct ledger_verdicts *v = &ledger_of(s)->verdicts;
    json_t *all = json_array();
    if (index < v->first_loss) index = v->first_loss;
    if (index < v->n_losses - LEDGER_LOSSES) index = v->n_losses - LEDGER_LOSSES;
    for (; index < v->n_losses; index++)
        json_array_append_new(all, loss_describe(s, &v->losses[(uint64_t)index % LEDGER_LOSSES]));
    return all;
}

json_t *losses_json(struct supervisor *s)
{
    struct losses *losses = s->losses;
    if (!losses) return NULL;

    losses_judge(s);
    const struct ledger *l = ledger_of(s);
    bool is_old = !is_electing(s) && clock_us() - losses->described_us > DESCRIBED_FOR_US;
    if (!losses->described || l->verdicts.lost == 0 || is_old) {
        json_decref(losses->described);
        losses->described = describe_from(s, 0);
        losses->described_us = clock_us();
    }

    bool is_pending = disks_await_verdict(s);
    json_t *all = OBJECT(status_losses, (count, l->verdicts.lost), (exact, !l->verdicts.is_partial && !is_pending),
                         (losses, json_incref(losses->described)));
    if (is_pending) FIELD_SET(all, status_losses, pending, true);
    return all;
}

int64_t losses_count(const struct supervisor *s)
{
    return ledger_of(s) ? ledger_of(s)->verdicts.n_losses : 0;
}

json_t *losses_since(struct supervisor *s, int64_t count)
{
    losses_judge(s);
    return losses_count(s) > count && ledger_of(s)->verdicts.lost > 0 ? describe_from(s, count) : NULL;
}

/* --- the ledger --- */

struct ledger_message {
    const char *cmd;
    json_t *path;
    int64_t server;
};

void losses_put_message(struct bytes *b, struct server *v)
{
    if (!v->of->losses || member_kind(v->member->engine)->speak) return;
    if (last_copy_exists(v)) server_put_message(b, v, OBJECT(control_message, (cmd, "copied")));
    if (!v->of->losses->file.is_shared) return;

    char *path = cluster_path(v->of->cluster, LEDGER_PATH);
    server_put_message(b, v,
                       OBJECT(ledger_message, (cmd, "ledger"), (path, text_hex_json(path)), (server, v->member->id)));
    free(path);
}

void losses_open(struct supervisor *s)
{
    s->lineage = xcalloc(1, sizeof *s->lineage);
    s->sides = xcalloc(1, sizeof *s->sides);
    if (s->cluster->attached) return;
    s->losses = xcalloc(1, sizeof *s->losses);
    struct ledger_file *file = &s->losses->file;

    bool is_new = false;
    if (ledger_file_open(file, LEDGER_PATH) != 0) {
        is_new = errno == ENOENT;
        leave_file(s);
        if (is_new) file->ledger->verdicts.behind_at = file->ledger->verdicts.is_partial = 0;
    }
    leave_failed_file(s);
    return_to_file(s);
    proof_begin(s, is_new);

    /* A killed supervisor has not recorded the exits of its servers. */
    for (size_t id = 0; id < LEDGER_SERVERS; id++) {
        struct ledger_disk *disk = &file->ledger->verdicts.disks[id];
        if (disk->state == LEDGER_DISK_IN_USE || disk->state == LEDGER_DISK_EXITED) disk->state = LEDGER_DISK_UNKNOWN;
    }
}

void losses_after_reset(struct supervisor *s, enum ledger_kind note)
{
    leave_failed_file(s);
    if (s->losses->file.is_shared) return;

    /* The replacement of the data has appended its note only to the file. */
    s->losses->transcript.leader = NULL;
    losses_judge(s);
    ledger_file_append(&s->losses->file, &(struct ledger_entry){.kind = (uint8_t)note});
    return_to_file(s);
}

void losses_close(struct supervisor *s)
{
    if (!s->losses) return;
    if (ledger_of(s) && s->servers && (!s->ephemeral || s->keep)) {
        losses_judge(s);
        disks_read_ends(s);
        return_to_file(s);
        proof_end(s);
    }
    last_copy_close(s);
    s->lineage->ledger = NULL;
    ledger_file_close(&s->losses->file);
    json_decref(s->losses->described);
    free(s->losses->surveys);
    free(s->losses);
    s->losses = NULL;
}
