/* The verdict about the faults of a test: those that have not had the effect for which the test has asked. Pure. */
#ifndef LAUNCHER_MISSED_FAULTS_H
#define LAUNCHER_MISSED_FAULTS_H

#include "launcher/history/events/events.h"

struct missed_fault {
    const char *name; /* its command line; borrowed from the log */
    char *reason;
    bool fails; /* false: it is only worth a warning */
};

struct missed_faults {
    struct missed_fault *all;
    size_t n;
    int64_t first_strike_us; /* when the first fault of any kind has acted; 0: none has */
};

/* The JSON object for a time whose faults get their verdict at the end of a scope (`heal --armed --defer`), or at the
 * end of a named test. The period of a test includes only the faults of that test, and no other period includes them.
 */
struct fault_period {
    const char *scope, *test;   /* one of them is set */
    int64_t since_us, until_us; /* by the clock of events; since_us is excluded */
    json_t *requests_us;        /* of a test: the time of each of its requests for a fault */
};

/* Returns true if a time lies in a scope's period of this array, which may be NULL. */
bool fault_periods_contain(const json_t *periods, int64_t at_us);
/* Returns true if a test of this array, which may be NULL, has requested a fault at exactly this time. */
bool fault_periods_own(const json_t *periods, int64_t at_us);

/* Judges the faults without a named test that were requested after since_us, by the clock of events, and the faults of
 * the periods in the array `deferred`, which may be NULL. The caller calls missed_faults_free(). */
struct missed_faults missed_faults_find(const struct events_log *log, int64_t since_us, const json_t *deferred);
void missed_faults_free(struct missed_faults *m);

#endif
