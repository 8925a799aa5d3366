/* The supervisor's verdict on lost writes: when it is made, and who receives it. history/losses/loss_verdict.h has the
 * rule.
 *
 * If the file of the ledger fails, the supervisor continues with a ledger in its own memory, and reads the terms of all
 * leaders from their logs. The number of lost writes is then a lower bound. `reset` and `down` write the file again.
 *
 * A verdict waits until the outage has ended, because it would otherwise delay the election that is being measured.
 * Each status and each result of a command contains the verdicts on all leaders up to that moment. */
#ifndef LAUNCHER_LOSSES_H
#define LAUNCHER_LOSSES_H

#include "launcher/history/losses/lineage.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/control.h"
#include "store/ledger_file.h"

/* The term of a leader that appends nothing to the ledger. */
struct transcript {
    struct server *leader; /* NULL if there is no such term */
    int64_t term;          /* the number of its BASE */
    int64_t zxid;          /* the supervisor has appended its writes up to this zxid */
    int64_t served_us;     /* when the newest leader of any kind began to serve */
};

/* The disks at their last start, or at the beginning of a doubt about the ledger. By index. */
struct witnesses {
    bool has_checked_all; /* this supervisor has compared each disk with the ledger */
    member_set seen, whole;
    struct history_end ends[MEMBERS_MOST];
};

struct losses {
    struct ledger_file file;
    bool is_due; /* a server has begun or ceased to serve since the last verdict */
    /* By index: the number of times that the server has reported that it leads, minus that of its judged terms. */
    int64_t unjudged[MEMBERS_MOST];
    struct transcript transcript;
    struct witnesses witnesses;
    struct last_copies *copies;  /* the state of last_copy.c, or NULL */
    struct survey_slot *surveys; /* the state of recovery.c, or NULL */

    /* The step that `up` takes from the plan of a recovery. */
    member_set raised;
    int64_t raised_epoch;

    json_t *described; /* the losses of the status, or NULL; a search for their copies reads files */
    int64_t described_us;
};

/* Returns NULL if the ensemble is attached. */
static inline struct ledger *ledger_of(const struct supervisor *s)
{
    return s->lineage->ledger;
}

/* --- losses.c --- */

/* Opens or creates the ledger. s->losses stays NULL for an attached ensemble, and the other functions accept that. */
void losses_open(struct supervisor *s);
/* Makes the last verdict, and closes the ledger. */
void losses_close(struct supervisor *s);
/* Called after `reset` has replaced the data, and before a server starts. note: the entry that describes the reset. */
void losses_after_reset(struct supervisor *s, enum ledger_kind note);

/* Takes each event before it is recorded. Marks the applied writes in `truncated`. */
void losses_take_event(struct supervisor *s, const struct event_line *event);
/* Reads the new entries of the ledger, so that s->lineage is up to date. */
void losses_judge(struct supervisor *s);
/* Makes a verdict that is due. */
void losses_judge_if_due(struct supervisor *s);
/* Makes a verdict that is due, unless an outage will end soon. */
void losses_end_iteration(struct supervisor *s);

/* Appends the control messages with which a new process finds the ledger, and avoids a second copy of its data. */
void losses_put_message(struct bytes *b, struct server *v);

/* Returns the field `lost_writes` of the status, a new reference; NULL for an attached ensemble. */
json_t *losses_json(struct supervisor *s);
/* Returns the number of losses that have ever been found, for op.losses_before. */
int64_t losses_count(const struct supervisor *s);
/* Makes a verdict. Returns the losses since losses_count() had this value as a new array, or NULL if there are none. */
json_t *losses_since(struct supervisor *s, int64_t count);

/* --- losses_disks.c --- */

/* Called before a process starts, and after it has exited. They detect that the user has replaced the server's data. */
void losses_server_starts(struct server *v);
void losses_server_exited(struct server *v, int64_t applied);
/* Called when a command begins that will delete the server's data. The command may return before the deletion. */
void losses_expect_deletion(struct server *v);
/* Called before and after a command deletes the data of a stopped server. */
void losses_before_deletion(struct server *v);
void losses_after_deletion(struct server *v);
/* Called instead if a part of the same history remains on the disk. */
void losses_after_damage(struct server *v);
/* Called in addition if the new data are the result of a salvage. */
void losses_after_salvage(struct server *v);
/* Called after a command has created a damaged-N, so that it is no evidence of `zkserver rebuild`. */
void losses_after_copy(struct server *v);

/* Stores the end of the history of each server that has exited. This reads files, so it does not happen at the exit,
 * where it would delay the election. */
void disks_read_ends(struct supervisor *s);
/* Returns true if a voter's disk has been emptied or replaced since the last verdict, so that the next leader may lack
 * writes. Returns false if the present leader and a quorum of running servers have kept their data. */
bool disks_await_verdict(struct supervisor *s);

/* Returns true if the user has replaced the data of all servers, so that the verdict ignores the earlier writes. */
bool disks_begin_new_history(const struct supervisor *s);

/* Returns true if the disk has been emptied, salvaged or replaced by older data since its server last served. */
bool disk_is_reduced(const struct server *v, const struct disk_traces *traces);
/* Returns true if the data of a member have been deleted or replaced since it last served. */
bool disks_were_replaced(const struct supervisor *s);

/* Finds the disks of abandoned histories. Reads no file unless the history may have forked. */
struct lineage_sides disks_sort(struct supervisor *s);
/* Returns true if the files of the server lack the last write of the present history for certain. */
bool disk_lacks_last_write(const struct server *v);

/* --- losses_proof.c --- */

/* Called when the ledger has been opened, and when the last server has exited. */
void proof_begin(struct supervisor *s, bool is_new);
void proof_end(struct supervisor *s);
/* Records that the ledger lacks writes. Their loss cannot be detected, so the verdict is a lower bound. */
void proof_take_gap(struct supervisor *s);

/* Compares the disk of a stopped server with the ledger, before a start or a command changes it. */
void proof_check_disk(struct server *v);
/* Reads the disks of all members into *evidence, and returns the result of lineage_cover(). */
enum ledger_cover proof_check_all(struct supervisor *s, struct ledger_evidence *evidence);
/* Returns true if this leader has started with data as new as those of a quorum of whole disks. */
bool proof_has_whole_quorum(const struct server *leader);

/* --- losses_transcript.c --- */

/* Continues the term of the present leader, whose entries no longer reach the supervisor. */
void transcript_take_over(struct supervisor *s);
/* Appends the writes of the present term of such a leader, as far as files and answers prove their commit. */
void transcript_continue(struct supervisor *s);
/* Appends the BASE of a new leader that has none. Returns false if there is none. After the verdict has found the
 * parent of that entry, transcript_establish() appends the rest of the leader's history. */
bool transcript_begin(struct supervisor *s);
void transcript_establish(struct supervisor *s);

/* --- losses_copies.c --- */

/* Searches the data folders for the writes of a loss. Returns an element of `losses`, a new reference. */
json_t *loss_describe(struct supervisor *s, const struct ledger_loss *loss);

/* If no disk has the last write but a copy does, returns a struct status_copy, a new reference. Otherwise NULL. */
json_t *loss_find_rescue(struct supervisor *s);

#endif
