/* The results of a torture run, as text and as JSON. */
#ifndef LAUNCHER_TORTURE_REPORT_H
#define LAUNCHER_TORTURE_REPORT_H

#include <jansson.h>

#include "launcher/tools/torture/torture_faults.h"
#include "launcher/tools/torture/verdict/history.h"
#include "launcher/tools/torture/verdict/verdict.h"

/* The sums over all rounds. A run can be long, so the history of each round is freed when it has been checked. */
struct tally {
    size_t rounds, operations, sessions, acknowledged, refused, unknown;
    struct {
        const char *kind;
        size_t done;
    } faults[RANDOM_FAULTS_MOST];
    size_t n_kinds;
    int64_t *outages; /* lengths in microseconds */
    size_t n_outages;
    int64_t faulty_us;                    /* total time with fault injection */
    size_t writes, reads, watches, trees; /* numbers of checked elements; trees: from the last reading of each round */
    size_t deposed_syncs, early_syncs, violations;
    size_t occasions[RULE_COUNT], violations_of[RULE_COUNT]; /* see struct verdict */
};

/* Adds the results of a round. verdict is NULL if the round could not be checked. */
void tally_add(struct tally *t, const struct client_history *h, const struct verdict *verdict, int64_t began_us,
               int64_t ended_us);
size_t tally_faults(const struct tally *t);
void tally_free(struct tally *t);

/* The content of a report. All pointers are borrowed. */
struct torture_report {
    const struct tally *tally;
    const struct client_history *history; /* of the last round; it proves the violations */
    const struct verdict *verdict;        /* of the last round; NULL if it could not be checked */
    const char *no_verdict;               /* why the last round could not be checked */
    const char *kept;                     /* the cluster's folder if it is not deleted, or NULL */
    uint64_t seed, last_seed;             /* seeds of the first and the last round */
    size_t servers;
    const char *file; /* the file from which the history was read; NULL if this run recorded it */
};

/* Appends the report, several lines of text. */
void report_put(struct bytes *b, const struct torture_report *r);
/* Returns the report as JSON; a new reference. */
json_t *report_json(const struct torture_report *r);

#endif
