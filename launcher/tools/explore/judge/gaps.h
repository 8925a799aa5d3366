/* The gaps of an exploration: the faults and data that `explore` has not checked. The summary counts and names them,
 * because exit code 0 says nothing about them. Pure. */
#ifndef LAUNCHER_GAPS_H
#define LAUNCHER_GAPS_H

#include <jansson.h>

#include "base/bytes.h"

/* The part of the summary in which a gap appears. */
enum gap_group {
    GAPS_OF_RUN,    /* faults of the plan that were not checked. The words follow their number */
    GAPS_OF_NOTE,   /* the words are a sentence */
    GAPS_OF_OPTION, /* faults or requests that the plan has left out */
    GAPS_OF_ZNODE,  /* znodes that were not compared. The words follow a path */
};

/* Each row: identifier, key for --json, group, words, advice. */
#define GAPS(G)                                                                                                        \
    G(NOT_SENT, "not-sent", GAPS_OF_RUN,                                                                               \
      "could not be injected, because the command did not send the expected request in that run",                      \
      "Make the test deterministic.")                                                                                  \
    G(FAILED_EARLIER, "failed-earlier", GAPS_OF_RUN, "could not be injected, because the command had already failed",  \
      "Correct the test, which sometimes fails without a fault.")                                                      \
    G(NOT_KILLED, "not-killed", GAPS_OF_RUN,                                                                           \
      "could not be injected, because `explore` kills only client processes that it has started",                      \
      "Start the client from the tested command, or with --service.")                                                  \
    G(TEST_CODE, "test-code", GAPS_OF_RUN, "hit a request of the test function itself, its setup or its teardown",     \
      "Only code that the test function calls is checked.")                                                            \
    G(TEST_KILLED, "test-killed", GAPS_OF_RUN,                                                                         \
      "killed the test itself, which then repeated its setup on the old data",                                         \
      "Start the application with --service.")                                                                         \
    G(NOT_BACK, "not-back", GAPS_OF_RUN,                                                                               \
      "could not be checked, because the run ended before the killed process had restarted",                           \
      "Let the test wait for the service.")                                                                            \
    G(OLD_SESSION, "old-session", GAPS_OF_RUN,                                                                         \
      "could not be checked, because the run ended before the session of the killed process expired",                  \
      "Let the test wait for the service.")                                                                            \
    G(ENDED_IN_OUTAGE, "ended-in-outage", GAPS_OF_RUN,                                                                 \
      "could not be checked, because the run ended during the injected outage or directly after it",                   \
      "Increase the test's timeouts.")                                                                                 \
    G(LEFTOVER, "leftover", GAPS_OF_RUN, "stopped the test before its cleanup, so its znodes remained",                \
      "Start the application with --service.")                                                                         \
    G(NOT_REGISTERED, "not-registered", GAPS_OF_RUN,                                                                   \
      "could not be checked, because the run ended before the client could create its ephemeral znode again",          \
      "Let the test wait for that znode.")                                                                             \
    G(STILL_HELD, "still-held", GAPS_OF_RUN,                                                                           \
      "could not be checked, because the run ended before the client could delete its ephemeral znode",                \
      "If the znode is a lock, check that it is released: acquire the lock again at the end of the test.")             \
    G(NO_TIME, "no-time", GAPS_OF_RUN, "did not run, because the time limit expired",                                  \
      "Increase --for, or divide the faults with --shard.")                                                            \
    G(UNMARKED, "unmarked", GAPS_OF_NOTE, "The teardown may hide wrong data, because it could not be identified", "")  \
    G(OPEN_MARKS, "open-marks", GAPS_OF_NOTE, "A test without marks cannot be separated from the last teardown",       \
      "Mark each test, and append `setup` after the last teardown.")                                                   \
    G(GO_MESSAGE, "go-message", GAPS_OF_NOTE,                                                                          \
      "A Go test printed a message before it stopped with a ZooKeeper error. `explore` cannot determine whether that " \
      "message is a log line or a failed check",                                                                       \
      "Use t.Fatal or testify for checks.")                                                                            \
    G(OTHER_SERVER, "other-server", GAPS_OF_NOTE,                                                                      \
      "Some requests were not checked, because they went to another server, where `explore` injects no faults",        \
      "Explore such tests separately.")                                                                                \
    G(ONLY_COMBINED, "only-combined", GAPS_OF_NOTE,                                                                    \
      "A run with several faults failed, but the failure did not repeat when each fault was injected alone",           \
      "Increase the test's timeouts. To report a failed assertion or a timeout as a finding, add --strict.")           \
    G(RARE, "rare", GAPS_OF_NOTE,                                                                                      \
      "No fault was injected at these requests, because they occurred in only one of the three runs without a fault",  \
      "Make the test deterministic.")                                                                                  \
    G(NO_PLACE, "no-place", GAPS_OF_OPTION, "because no request is suitable", "")                                      \
    G(FIXTURE, "setup-or-teardown", GAPS_OF_OPTION, "as requests of the test's setup or teardown", "")                 \
    G(NOT_CHOSEN, "not-chosen", GAPS_OF_OPTION, "by --faults", "")                                                     \
    G(SAME_KIND, "same-kind", GAPS_OF_OPTION, "by --quick", "")                                                        \
    G(OTHER_SHARD, "other-shard", GAPS_OF_OPTION, "by --shard", "")                                                    \
    G(UNSTEADY, "unsteady", GAPS_OF_ZNODE, "differs between runs without a fault", "")                                 \
    G(TIME, "time", GAPS_OF_ZNODE, "contains a timestamp", "")                                                         \
    G(RENUMBERED, "renumbered", GAPS_OF_ZNODE, "differs only by a sequence number in its name", "")                    \
    G(PARENT, "parent", GAPS_OF_ZNODE, "is an empty parent znode that exists only after the fault", "")                \
    G(NO_PAUSE, "no-pause", GAPS_OF_ZNODE, "is ephemeral, and the command may have had no time to create it again",    \
      "")                                                                                                              \
    G(EPOCH, "epoch", GAPS_OF_ZNODE, "changes with each election", "")

#define GAP_ENUM(id, ...) GAP_##id,
enum gap { GAP_NONE, GAPS(GAP_ENUM) GAP_COUNT };

struct gap_row {
    const char *key;
    enum gap_group group;
    const char *words, *advice;
};

extern const struct gap_row gap_rows[GAP_COUNT];

enum { GAP_NAMES_MOST = 20 };

/* Zero-initialised: there is no gap. */
struct gaps {
    struct gap_list {
        size_t n; /* number of faults, requests or znodes */
        char *names[GAP_NAMES_MOST];
        size_t n_names;
        bool has_more; /* there are further names */
    } of[GAP_COUNT];
};

/* Counts one fault, request or znode. Its name is copied, unless the list has it already. */
void gaps_add(struct gaps *g, enum gap gap, const char *name);
void gaps_free(struct gaps *g);

/* Returns [{"reason", "count", "names"}], a new reference. */
json_t *gaps_json(const struct gaps *g);
/* Adds the gaps of such a list. Returns false if it is malformed. */
bool gaps_read(struct gaps *g, json_t *list);

#endif
