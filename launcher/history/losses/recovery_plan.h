/* Decides how an ensemble returns from unusable disks. `heal` carries out the plan, and all other commands print it.
 * recovery_plan.c states the rule. Servers are identified by index. Pure. */
#ifndef LAUNCHER_RECOVERY_PLAN_H
#define LAUNCHER_RECOVERY_PLAN_H

#include "launcher/disks/disk_survey.h"
#include "launcher/history/losses/lineage.h"
#include "launcher/history/losses/start_rule.h"

/* The ensemble before a recovery. All pointers are borrowed. */
struct recovery_scene {
    const struct lineage *lineage;
    const struct quorum *quorum;
    bool is_led; /* a leader acknowledges writes. Only the states of the disks are then used */

    size_t n;
    int ids[MEMBERS_MAX];
    const struct disk_survey *disks;
    member_set members;   /* the other servers have been removed */
    member_set voters;    /* the servers that can become leader */
    member_set elsewhere; /* their votes count, but the launcher does not run them */
    member_set managed;   /* the launcher may change their files */
    member_set apache;    /* they have the other engine */
    member_set changed;   /* the user has replaced their data since their exit */
    member_set reduced;   /* they may have lost transactions since they last served, without any damage */
    member_set voting;    /* they vote as soon as no fault prevents it */
    bool is_standalone;   /* the only server has no epochs */

    const struct ledger_evidence *evidence; /* with the same indexes */
};

enum recovery_loss {
    RECOVERY_KEEPS_ALL,
    RECOVERY_LOSES,    /* exactly `lost` writes */
    RECOVERY_MAY_LOSE, /* at least `lost` writes */
};

enum { RECOVERY_NOBODY = -1 };

struct recovery_plan {
    /* The history to continue. It has no source if there is a leader, or if no disk has a readable transaction. */
    int source;
    int64_t zxid;

    /* The steps, in this order. All members start afterwards, except the unknown ones. */
    bool salvages;      /* the source keeps only the part before its damage */
    int receiver;       /* a voter that gets the files of a source which cannot lead; or RECOVERY_NOBODY */
    member_set rebuilt; /* these servers start empty, and copy the data of the leader */

    /* A server refuses a client that has seen a later zxid, so the next leader must exceed each known epoch. */
    int64_t epoch;
    member_set raised;  /* they can become leader, and must first store `epoch` as accepted */
    bool repeats_zxids; /* no step can prevent it */

    member_set unfit; /* voting servers that, as leader, may keep fewer writes than the plan or repeat an epoch */

    member_set unknown; /* their disks stay as they are */
    bool lacks_quorum;  /* the other servers cannot elect a leader, so the plan cannot be carried out */

    enum recovery_loss loss;
    int64_t lost;
    bool was_only_emptied; /* no disk is damaged or unknown, and the plan discards no data */
    size_t n_paths;
    char paths[LEDGER_LOSS_PATHS][LEDGER_PATH_SIZE]; /* the first distinct paths of the lost writes */

    int rival; /* a whole voter with the lost writes of an abandoned history; or RECOVERY_NOBODY */
};

void recovery_plan_make(struct recovery_plan *plan, const struct recovery_scene *scene);

/* Returns the servers whose transactions the plan changes. */
member_set recovery_plan_changes(const struct recovery_plan *plan);

/* --- the end of faults --- */

/* The servers that can take part in an election after a `heal`. */
struct electorate {
    const struct quorum *quorum;
    member_set voting;             /* they run, or start when their fault ends */
    member_set elsewhere;          /* their votes count, but the launcher neither runs them nor cuts their links */
    member_set apart[MEMBERS_MAX]; /* the servers to which the link of each server stays cut; symmetric */
};

/* Returns the servers that belong to a quorum whose members are all connected to one possible leader. */
member_set recovery_electors(const struct electorate *e);

/* Returns the servers that must stop before the faults end, because they could elect a leader that spoils the plan.
 * The result omits the servers of `busy` if it suffices to stop the other ones. */
member_set recovery_spoilers(const struct recovery_plan *plan, const struct electorate *e, member_set busy);

/* --- the starts. This part needs no survey, so each status can use it --- */

struct repair_scene {
    const struct lineage *lineage;
    struct lineage_sides sides;
    bool is_led;                /* no start can cause an election */
    struct start_scene servers; /* it needs `ends` only if recovery_needs_ends() is true */
    member_set blocked;         /* their start would fail */
};

/* The way back to a leader with all data, from the present state. */
struct start_repair {
    struct lineage_sides sides;
    member_set abandoned; /* servers to rebuild first; the next fields describe the state after that */
    member_set complete;
    bool is_at_risk;   /* the other voters are a quorum */
    member_set rivals; /* running voters that elect an incomplete leader as soon as they are connected */
    bool can_win;      /* `heal --all` refuses no server, after the rivals have been stopped */
};

bool recovery_needs_ends(const struct repair_scene *scene);
struct start_repair recovery_plan_starts(const struct repair_scene *scene);

/* Returns the highest zxid that is known to be committed. ends: MEMBERS_MAX elements. The abandoned disks prove none.
 */
int64_t recovery_acknowledged(const struct lineage *lineage, const struct quorum *quorum,
                              const struct history_end *ends, member_set abandoned);

#endif
