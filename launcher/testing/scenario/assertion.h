/* Conditions about the state of a cluster, which `assert` checks and `wait` waits for. */
#ifndef LAUNCHER_ASSERTION_H
#define LAUNCHER_ASSERTION_H

#include <jansson.h>

#include "client/zk.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/committed.h"
#include "launcher/testing/scenario/condition_rows.h"

/* How long a command waits for an unknown value, and its pause between two checks. A client reconnects within about two
 * seconds. */
enum { KNOWN_WITHIN_MS = 5000, RECHECK_PAUSE_MS = 20 };

/* A condition, which can be checked several times. */
struct condition;

struct condition_options {
    bool value_is_file; /* the value names a file that contains the data of a znode */
    bool needs_exact;   /* a range is unknown, even if each number in it gives the same result */
    bool is_awaited;    /* `znode` is false for a znode of an earlier process of a service (clients/former_owner.h) */
};

/* The row of the option --file. */
#define OPT_VALUE_IS_FILE(TO)                                                                                          \
    OPT_FLAG("file", TO, "compare a znode with the bytes of the file VALUE; - is standard input")

/* Parses the arguments of `assert`: what, relation and value. The condition borrows them. Returns NULL with *why, which
 * the caller frees, if they are malformed. */
struct condition *condition_parse(int argc, char **argv, struct condition_options options, char **why);
void condition_free(struct condition *w);
/* Returns the complete condition, including a relation that was omitted: "leader-changes = 1". The caller frees it. */
char *condition_text(const struct condition *w);

/* The result of a check. */
struct assertion {
    char *text; /* condition_text() */
    char *is;   /* the actual value as text: "2", "412 ms", "absent" */
    bool holds;
    bool has_count; /* the condition counts watches, ephemerals, requests, expiries or writes */
    int64_t count;  /* their number; -1 if only its range is known */
    int64_t least;  /* the lower limit of that range */
    char *unknown;  /* why the exact value is unknown, or NULL */
    bool
        is_transient; /* the value may be known in a moment, because it lacks only the answer of a server or a client */
    char *hint;       /* a likely cause of a false condition and its remedy, or NULL */
    bool is_growing;  /* the value is transient, because an outage has not ended */
    const char *warning;     /* why a true condition may prove less than the test intends, or NULL */
    char *uncovered;         /* a further warning, about the clients that are away; or NULL */
    char *crashes;           /* a further warning, about the clients that have crashed; or NULL */
    char *expected, *actual; /* the parts of long data that differ, or NULL */
    char *story;             /* the sentences about the transaction that has made the condition false, or NULL */
    json_t *violation;       /* the same for --json */
    int64_t former_owner_ms; /* with is_awaited: the session timeout of such an owner, or 0 */
    bool is_past;            /* `is` is an earlier value */
    bool is_final;           /* the condition is false, and cannot become true */
};
void assertion_free(struct assertion *a);
/* Returns the message for a false condition, which the caller frees: "watches = 0; it is 1 (data /a)". */
char *assertion_failure(const struct assertion *a);
/* Returns the actual value and its story for a report, which the caller frees. */
char *assertion_value_text(const struct assertion *a);
/* Prints the warnings of a true condition to standard error. */
void assertion_warn(const struct assertion *a);
/* Returns the object that --json prints, a new reference. */
json_t *assertion_json(const struct assertion *a);

/* Checks the condition. A true condition about the past waits for the clients that are away. A znode must be read until
 * until_us, by the clock of events (os/clock.h). Returns EXIT_DONE with the result in *a, or an exit code with *why,
 * which the caller frees; *why is NULL if a message was printed. EXIT_FAILED with *why means that the value is unknown,
 * and a later check can be successful. In each case, the caller calls assertion_free(). */
int condition_check(struct condition *w, struct globals *g, int64_t until_us, struct assertion *a, char **why);
/* Extends the hint of a false condition about znodes, if a client is away or has just reconnected. It does not wait. */
void condition_suggest_wait(const struct condition *w, struct globals *g, struct assertion *a);

/* --- for assertion.c: reads znodes (assertion_znode.c) --- */

/* Initialised with zeros. */
struct znode_reader {
    struct znode_value value;
    struct zk *zk; /* NULL until a client session is needed; then it serves all such reads */
    struct zk_answer answer;
};

/* Reads a znode as the leader has committed it, with the data that are needed. Only an attached ensemble and a leader
 * of Apache ZooKeeper need a client session. cluster: from the response to a status request. The result is valid until
 * the next call. Returns NULL with *why, which the caller frees, if the znode could not be read until until_us
 * (clock_us()). */
const struct znode_value *znode_read(struct znode_reader *r, const struct globals *g,
                                     const struct cluster_status *cluster, const char *path, enum data_need needs,
                                     int64_t until_us, char **why);
void znode_reader_close(struct znode_reader *r);

#endif
