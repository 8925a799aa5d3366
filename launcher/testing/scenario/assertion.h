/* Conditions about the state of a cluster, which `assert` checks and `wait` waits for. */
#ifndef LAUNCHER_ASSERTION_H
#define LAUNCHER_ASSERTION_H

#include <jansson.h>

#include "client/zk.h"
#include "launcher/cli/command.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/testing/scenario/condition_rows.h"

/* How long a command waits for an unknown value, and its pause between two checks. A client reconnects within about two
 * seconds. */
enum { KNOWN_WITHIN_MS = 5000, RECHECK_PAUSE_MS = 20 };

/* A condition, which can be checked several times. */
struct condition;

struct condition_options {
    bool value_is_file; /* the value names a file that contains the data of a znode */
    bool needs_exact;   /* a range is unknown, even if each number in it gives the same result */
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
    bool has_count; /* the condition counts watches, ephemerals or requests */
    int64_t count;  /* their number; -1 if only its range is known */
    char *unknown;  /* why the exact value is unknown, or NULL */
    bool
        is_transient; /* the value may be known in a moment, because it lacks only the answer of a server or a client */
    char *hint;       /* a likely cause of a false condition and its remedy, or NULL */
    bool is_growing;  /* the value is transient, because an outage has not ended */
    const char *warning;     /* why a true condition may prove less than the test intends, or NULL */
    char *expected, *actual; /* the parts of long data that differ, or NULL */
};
void assertion_free(struct assertion *a);
/* Returns the message for a false condition, which the caller frees: "watches = 0; it is 1 (data /a)". */
char *assertion_failure(const struct assertion *a);
/* Prints the warning of a true condition to standard error, if it has one. */
void assertion_warn(const struct assertion *a);
/* Returns the object that --json prints, a new reference. */
json_t *assertion_json(const struct assertion *a);

/* Checks the condition. A znode must be read until until_us, by the clock of events (os/clock.h). Returns EXIT_DONE
 * with the result in *a, or an exit code with *why, which the caller frees; *why is NULL if a message was printed.
 * EXIT_FAILED with *why means that the value is unknown, and a later check can be successful. In each case, the caller
 * calls assertion_free(). */
int condition_check(struct condition *w, struct globals *g, int64_t until_us, struct assertion *a, char **why);

/* --- for assertion.c: reads znodes, with one client session for all reads (assertion_znode.c) --- */

/* Initialised with zeros. */
struct znode_reader {
    struct zk *zk; /* NULL before the first read */
    struct zk_answer answer;
    struct state *files; /* the tree from which the last reply borrows its data, or NULL */
};

/* Reads the stat of a znode, and with `data` also its data. If its ACL forbids that, the znode is read from the files
 * of a server. cluster: from the response to a status request. Returns the reply, which is valid until the next call;
 * its err is ZK_OK or ZK_NO_NODE. Returns NULL with *why, which the caller frees, if the znode could not be read until
 * until_us (clock_us()). */
const struct zk_reply *znode_read(struct znode_reader *r, const struct globals *g, const struct cluster_status *cluster,
                                  const char *path, bool data, int64_t until_us, char **why);
void znode_reader_close(struct znode_reader *r);

#endif
