/* Decides whether a run that makes no progress is stopped as a hang, or waits for a timer of the command. Such a timer
 * ends the test with its own message, or lets a client retry. Waiting takes time, so it is skipped if it is known to be
 * useless. Pure. */
#ifndef LAUNCHER_PATIENCE_H
#define LAUNCHER_PATIENCE_H

#include "launcher/tools/explore/judge/finding.h"

enum { PATIENCE_US = 20 * 1000000 }; /* more than most tests allow, and than most clients pause before a retry */

/* Zero-initialised: nothing is known about the command. */
struct patience {
    bool is_costly;   /* the runs follow each other, so each wait delays all later ones; set by the caller */
    bool has_timers;  /* a run was silent for long, and has then continued or failed; set by the caller */
    struct map hangs; /* the keys of the runs that have waited in vain */
};

/* Returns the time that a silent run gets beyond its limit. can_be_split: it has several faults, whose
 * parts have not run yet. */
int64_t patience_for(const struct patience *p, const struct request_log *l, bool can_be_split);
/* Notes a run that hangs although it has waited. */
void patience_note_hang(struct patience *p, const struct request_log *l);
void patience_free(struct patience *p);

#endif
