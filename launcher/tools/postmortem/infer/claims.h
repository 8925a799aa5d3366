/* Decides whether the logs prove a claim. The other steps propose claims: an outage, a cause, or the blame for the end
 * of a session. A claim enters the answer only if no rule rejects it. Pure. */
#ifndef LAUNCHER_CLAIMS_H
#define LAUNCHER_CLAIMS_H

#include "launcher/tools/postmortem/infer/story.h"

/* The values are bits. */
enum claim_type {
    CLAIM_OUTAGE = 1 << 0,
    CLAIM_CAUSE = 1 << 1,    /* a cause that is inferred from several lines, or from the absence of lines */
    CLAIM_BLAME = 1 << 2,    /* likewise, for the end of a session */
    CLAIM_STATED = 1 << 3,   /* the cited lines state it */
    CLAIM_NO_LEADER = 1 << 4 /* in addition to CLAIM_OUTAGE, if the logs may lack a leader of that time */
};

struct claim {
    unsigned type;    /* bits of enum claim_type */
    enum cause cause; /* not for an outage */
    int server;       /* the subject: the leader of an outage, or the server of a session; 0: unknown */
    int64_t since_us, until_us;
    const struct log_record *line; /* the line that raises the question, or NULL */
    const struct outage *outage;   /* only for CLAIM_OUTAGE */
    const struct loss *loss;       /* only for the cause of a lost connection */
    int64_t client_frozen_us;      /* only for CLAIM_STATED about a session: how long its client was silent */
};

struct claim_rule {
    const char *name; /* in --json */
    unsigned types;   /* the claims that it checks */
    uint64_t causes;  /* one bit for each cause that it checks; 0: all */
    bool (*rejects)(const struct story *s, const struct claim *c);
    const char *reason;  /* follows "because" */
    const char *decides; /* the log that would decide the question; it follows "To find out, add" */
};

/* Returns the first rule that rejects the claim, or NULL if the logs prove it. */
const struct claim_rule *claim_check(const struct story *s, const struct claim *c);
/* Appends the reason of a rule. Asks for the log that would decide, unless all logs are complete at that time. */
void claim_put_reason(struct bytes *b, const struct story *s, const struct claim_rule *rule, int64_t at_us);
/* Return the claim that an outage or a finding makes. The claim borrows it. */
struct claim claim_of_outage(const struct story *s, const struct outage *o);
struct claim claim_of_finding(const struct finding *f);
/* Records that a rule has rejected a claim, so that the answer names the open question. */
void story_add_undecided(struct story *s, const struct claim *c, const struct claim_rule *rule);

#endif
