/* Judges a run with a fault. The judgement is data; finding_text.h makes its text. Pure. */
#ifndef LAUNCHER_FINDING_H
#define LAUNCHER_FINDING_H

#include "launcher/history/requests/request_log.h"
#include "launcher/testing/output/error_text.h"
#include "launcher/tools/explore/judge/contents.h"
#include "launcher/tools/explore/judge/gaps.h"
#include "launcher/tools/explore/judge/mistake.h"
#include "launcher/tools/explore/plan/points.h"

/* The results: identifier, text for --json and --steps, whether it is a finding, what the command does. */
#define RESULTS(R)                                                                                                     \
    R(NOT_TRIED, "not tried", false, "")                                                                               \
    R(NOT_REACHED, "not reached", false, "")                                                                           \
    R(NOT_JUDGED, "not judged", false, "")                                                                             \
    R(HANDLED, "handled", false, "")                                                                                   \
    R(REPORTED, "reported", false, "")                                                                                 \
    R(FAILED, "failed", true, "fails")                                                                                 \
    R(HUNG, "hung", true, "hangs")                                                                                     \
    R(WRONG_DATA, "wrong data", true, "leaves wrong data")

#define RESULT_ENUM(name, text, finding, title) RESULT_##name,
enum result { RESULTS(RESULT_ENUM) RESULT_COUNT };

const char *result_name(enum result r);
bool result_is_finding(enum result r);
const char *result_title(enum result r);

/* The remains of a run. The structure owns the log, the output and the contents. */
struct evidence {
    const struct point *point; /* NULL: the run had no fault */
    struct request_log log;
    int exit; /* exit code of the command, or of the service if that has failed */
    bool hung;
    bool killed; /* a process was killed, as the fault demands */
    bool has_service;
    bool of_service; /* exit and output are those of the service */
    struct bytes output;
    struct contents contents; /* empty unless the exit code is 0, or a marked test has ended */
    int64_t took_us;
    struct bytes record; /* for --record: the bytes from which the log was made, until they are written */
    size_t number;       /* its number in that file, from 1 */
};

void evidence_free(struct evidence *e);

enum { USUAL_RUNS = 3 };

/* The standard for a run: the runs without a fault, and the user's rules. */
struct baseline {
    struct request_log logs[USUAL_RUNS];
    size_t n_logs;
    struct contents *contents; /* of these runs, and of later ones without a fault */
    size_t n_contents;
    struct evidence *twice;   /* a run in which the command was started twice on the same data; NULL: there was none */
    struct slice ignored;     /* lines with patterns of znodes that may differ */
    bool is_strict;           /* no error is excused */
    int64_t pause_most_us;    /* a client that pauses longer is stalled; 0: no limit */
    bool is_test;             /* a test runner or a fixture runs the command, so it has code of its own */
    bool has_unmarked_end;    /* see baseline_read_marks() */
    struct map test_requests; /* the `error_origin` of the requests of this code; see baseline_learn() */
};

void baseline_free(struct baseline *usual);
/* Adds the znodes that are not compared, because their data differ without a fault or are an epoch, and a test that
 * has no marks. */
void baseline_add_gaps(const struct baseline *usual, struct gaps *gaps);
/* Returns true if all runs without a fault make this write of one of them with the same data. */
bool baseline_is_steady(const struct baseline *usual, const struct logged *write);

/* The first flaw in the ephemeral znodes of a run. */
struct registration {
    enum {
        REGISTRATION_RIGHT,
        REGISTRATION_MISSING,
        REGISTRATION_TWICE,
        REGISTRATION_EMPTY,
        REGISTRATION_NOT_DELETED
    } flaw;
    const char *pattern; /* NULL if there is no flaw */
    enum gap gap; /* why there is no verdict, if the run ended with a flaw that the client may yet have corrected */
    const char *uncompared; /* a missing znode of a command that has no pause in which it could create it; or NULL */
};

/* A long pause of all clients, which took most of the time after a fault. */
struct stall {
    const struct logged *after; /* the last request or event before it; NULL: there was no such pause */
    int64_t us;
    bool is_disconnected; /* it began with the fault, and the client did not reconnect in time */
};

/* Its pointers are borrowed from the evidence and the baseline. */
struct judgement {
    enum result result;
    enum gap gap;            /* why it was not tried, not reached or not judged */
    const char *reported;    /* RESULT_REPORTED: the client's error */
    struct error_text error; /* empty unless the command has failed, or hangs after an exception */
    /* The following fields are set for findings. */
    struct mistake mistake;
    struct differences differences;
    struct registration registration;
    bool is_unfinished; /* the client has not closed its session, and only its last usual writes are missing */
    struct stall stall;
    /* Hashes that ignore numbers. */
    uint64_t symptom;   /* the error with its line of code; 0 if the symptom is too general to identify a defect */
    uint64_t rejection; /* see finding_rejected_write(); 0 if there is none */
};

struct judgement judge(const struct evidence *e, const struct baseline *usual);

/* Completes a judgement of a run with several faults that fails again, although each fault has passed alone. */
void judgement_note_several(struct judgement *j);

/* Returns true if a time limit of the test can explain a finding: many reconnects in one run may exceed that limit. */
bool judgement_may_be_timeout(const struct judgement *j, const struct baseline *usual);

/* Returns true if a process may exit with this error after the fault. */
bool error_is_excused(const struct error_text *error, enum point_fault fault, bool is_strict);
/* Returns the request or event of the fault, or NULL if the fault was not reached. */
const struct logged *evidence_hit(const struct evidence *e);
/* Returns true if one line of `ignored` matches the pattern of a znode. */
bool baseline_ignores(const struct baseline *usual, const char *pattern);
/* Returns true if the znodes of a run would be a finding or a gap. */
bool evidence_has_other_data(const struct evidence *e, const struct baseline *usual);

/* --- ephemeral znodes (finding_ephemeral.c) --- */

struct registration registration_check(const struct evidence *e, const struct baseline *usual);
/* Returns true if a request has created an ephemeral znode. only_lasting: no later request deletes that znode. */
bool finding_creates_ephemeral(const struct request_log *l, const struct logged *r, bool only_lasting);
/* Returns true if a session was opened after the fault, and has not expired. */
bool finding_has_new_session(const struct request_log *l);

/* --- the test's own code (test_code.c) --- */

/* If a command creates a znode after its last mark, a test without marks may run there. The requests after that mark
 * then get faults. The data of each marked test are still compared at the end of that test. */
void baseline_read_marks(struct baseline *usual);
/* Decides which requests of a teardown are work of the application. Call it once, before a run is judged. */
void evidence_read_marks(struct evidence *e, const struct baseline *usual);
/* Returns the gap of a failure that comes from the test and not from the application; GAP_NONE for any other one. The
 * judgement has its mistake. */
enum gap test_code_gap(const struct evidence *e, const struct baseline *usual, const struct judgement *j);
/* Takes any run with a fault. If the client's error was raised directly in the test, the request of the fault is the
 * test's own, and the function returns true. */
bool baseline_learn(struct baseline *usual, const struct evidence *e);
/* Returns true if baseline_learn() has shown that this fault would hit only the test. */
bool baseline_excludes(const struct baseline *usual, const struct point *p);
/* Returns why a finding may come from the test: its request was sent in a fixture, or the phases are unknown. */
enum doubt { DOUBT_NONE, DOUBT_FIXTURE, DOUBT_UNMARKED };
enum doubt test_code_doubt(const struct evidence *e, const struct baseline *usual, const struct judgement *j);

/* --- runs without progress (finding_wait.c) --- */

/* Returns the last request of a session before this index that has set a watch without an event since, or NULL. */
const struct logged *finding_open_watch(const struct request_log *l, int session, size_t end, bool of_znode);
/* Returns the last request of a run if its client has repeated it without progress, otherwise NULL. */
const struct logged *finding_endless_request(const struct request_log *l);
/* Returns the request for which a run waits: an endless one, or the open watch of the client that the fault has hit. */
const struct logged *finding_wait(const struct request_log *l);
/* Returns the last write that the server has rejected again and again, but never in a run without a fault; or NULL. */
const struct logged *finding_rejected_write(const struct request_log *l, const struct baseline *usual);
/* Returns the stall of a run that has failed or hangs. */
struct stall finding_stall(const struct evidence *e, const struct baseline *usual);
/* Returns true for a request of the client library that no command waits for: Curator watches the members. */
bool finding_is_of_library(const struct logged *r);
/* Returns true for a request that does the work of a program: no event, no `close`, and no request of the library or
 * of a marked setup or teardown. */
bool finding_is_of_program(const struct logged *r);

#endif
