/* The file of `explore --record`: the evidence of all runs, from which `--replay` judges them again without a server.
 *
 * The file has one JSON object in each line. Each has the field "is":
 *
 *   recording   the first line: the format, the command, and the settings of the judge
 *   usual       the requests of a run without a fault
 *   znodes      the data at the end of such a run
 *   twice       the run that has started the command twice
 *   run         a run with faults: its requests, its exit code, its output and its data
 *   fault       a fault of the plan, with the number of the run that decides its result
 *   end         the parts of the summary that do not depend on the judge
 *
 * Requests are the server's record (request_trace.h) in Base64. The file contains no judgement.
 *
 * Format 1 has no marks in its records, and only the znodes at the end of each run. */
#ifndef LAUNCHER_RECORDING_H
#define LAUNCHER_RECORDING_H

#include <stdio.h>

#include "launcher/tools/explore/run/observe.h"

enum { RECORDING_FORMAT = 2 };

/* A fault of the plan, and what its runs have shown besides their evidence. */
struct recorded_fault {
    size_t run;         /* the number of its deciding run, from 1; 0: it was not tried */
    bool is_shared;     /* that run has given its result to several faults */
    bool needs_several; /* see CAUSE_SEVERAL_FAULTS */
    int runs, failures;
    const char *with[COMBINED_MOST]; /* see struct finding */
    size_t n_with;
    int64_t took_us;
};

/* --- writing --- */

/* Zero-initialised: nothing is recorded, and the functions do nothing. */
struct recorder {
    FILE *file;
    size_t runs;
};

/* Writes the first line and the runs without a fault. */
void recorder_begin(struct recorder *r, const struct explore_options *o, const struct observation *x, size_t requests);
/* Writes the data of a later run without a fault. */
void recorder_add_znodes(struct recorder *r, const struct contents *c);
/* Writes a run with faults, and sets its number. */
void recorder_add_run(struct recorder *r, struct evidence *e);
void recorder_add_fault(struct recorder *r, const struct point *p, const struct recorded_fault *f);
void recorder_add_summary(struct recorder *r, const struct explore_summary *s);

/* --- reading --- */

struct recording {
    char **command;      /* NULL if a fixture has run the test */
    const char *options; /* those that `again:` repeats */
    bool is_of_races;
    struct baseline baseline;
    struct recorded_run {
        struct point point;
        struct evidence evidence; /* its point is not set */
    } * runs;
    size_t n_runs;
    struct plan plan;
    struct recorded_fault *faults; /* by the index in the plan */
    struct explore_summary summary;
    /* Private. */
    json_t *kept; /* the lines into which the texts point */
    const char *aliases;
};

/* Reads a file. Returns -1 with *why if it cannot be read or is damaged. Call recording_free() in both cases. */
int recording_read(struct recording *r, const char *path, char **why);
void recording_free(struct recording *r);

/* Judges the runs of a recording, and passes the results on. The parameters and the result are those of explore(). */
int explore_replay(const struct explore_options *o, struct recording *r, struct explore_summary *s, char **why);

#endif
