/* Runs a command once for each request and fault. The parts, in the order of their use:
 *
 *   observe.h    the runs without a fault
 *   plan.h       which faults are tried at which requests, and in which order
 *   schedule.h   which run is next, and when a fault has its result
 *   pool.h       the runs that take place at the same time
 *   run.c        one run, with its own ensemble
 *   finding.h    the judgement of a run, with the mistake of its client (mistake.h)
 *   recording.h  the evidence as a file, for a replay
 *   explore.c    connects these parts
 *
 * cmd_explore.c turns the options into the modes of these parts. explore_output.h prints the results. */
#ifndef LAUNCHER_EXPLORE_H
#define LAUNCHER_EXPLORE_H

#include <stdio.h>
#include <sys/types.h>

#include "launcher/supervisor/cluster_handle.h"
#include "launcher/tools/explore/plan/schedule.h"
#include "launcher/tools/explore/report/finding_text.h"
#include "launcher/tools/explore/run/lender.h"
#include "launcher/tools/explore/run/phases.h"
#include "launcher/tools/explore/run/run_process.h"
#include "launcher/tools/explore/run/surroundings.h"

/* --- the ensembles of the runs (own_ensemble.c) --- */

struct own_ensemble {
    struct worker keeper; /* its only message arrives when the ensemble serves; its end deletes the ensemble */
    char *dir;     /* the folder; NULL before the ensemble serves */
    char *connect; /* the connect string */
    char *record;  /* the file for the record of requests */
    bool failed;   /* it did not start, and the keeper has printed the reason */
    pid_t server;
    pid_t sandbox; /* the holder of its sandbox, or 0 */
    char *lender;  /* the value of LOAN_VARIABLE */
    struct {
        unsigned of[LENDER_EVENT_COUNT];
    } loans;            /* how often each event has happened; own_ensemble_end() counts them and keeps this field */
    bool was_restarted; /* the test has restarted the server; own_ensemble_end() sets this field */
};

/* Starts an ensemble. The options are borrowed until the function returns. Returns false with *why on failure. */
bool own_ensemble_start(struct own_ensemble *e, const struct run_setup *setup, char **why);
/* Sets the environment variables of a client in this process. dir: the folder of the ensemble. */
void own_ensemble_export(const char *dir, const char *connect);
/* Returns true if the ensemble serves or has failed. Does not wait. */
bool own_ensemble_ready(struct own_ensemble *e);
/* The order in which the sessions send (server/faults/request/turns.c and session_fault.h). */
struct send_order {
    int64_t turns_us;    /* the next one continues when the present one has been silent for this time; 0: all at once */
    bool second_first;   /* the one that sends first lets another one pass */
    int64_t settle_us;   /* after a fault, they continue when its client has been silent for this time */
    int64_t outage_us;   /* the minimum duration of a long fault */
    const char *aliases; /* for the names of their requests; see aliases.h */
};

/* Records requests from now on, and injects the fault of a point; NULL: none. Returns false with *why on failure. */
bool own_ensemble_record(const struct own_ensemble *e, const struct point *p, const struct send_order *o, char **why);
/* Ends the record: the file is complete afterwards. */
bool own_ensemble_end_record(const struct own_ensemble *e, char **why);
/* Returns the process at the other end of a connection to the server; 0 if the system does not report it. */
pid_t own_ensemble_client(const struct own_ensemble *e, uint16_t port, uint16_t server_port);
/* Reports the owner of a session; see session_fault_name(). */
void own_ensemble_name_session(const struct own_ensemble *e, const struct logged_session *s);
/* Returns true if the test has called `spawn`, which has refused to start its service. */
bool own_ensemble_has_refused_service(const struct own_ensemble *e);
/* Expires a session. */
void own_ensemble_expire(const struct own_ensemble *e, int64_t session);
/* Begins to delete the ensemble, and frees the structure's content. */
void own_ensemble_end(struct own_ensemble *e);
/* Waits until all deleted ensembles are gone. */
void own_ensembles_await(void);

/* --- one run, with its own ensemble (run.c) --- */

/* The same for all runs. The pointers are borrowed. */
struct run_setup {
    const struct globals *globals;
    const struct cluster_handle_options *ensemble;
    char **command;      /* NULL: another program runs the test, and calls run_finish() */
    const char *service; /* a shell command that runs beside the command, and is killed instead of it; or NULL */
    char **until;      /* the words of the condition of `wait` at which the command is stopped; NULL: it exits */
    bool shows_output; /* prints the output of a run with a fault while it runs */
    bool is_strict;    /* no error is excused, so a service that exits with one is not started again */
    bool records;      /* the runs keep their records for --record */
    bool sandbox;      /* each run has one: see system/sandbox.h */
};

/* The environment variable with the name of the fault. */
#define FAULT_VARIABLE "PSEUDO_CLUSTER_FAULT"

enum run_state {
    RUN_BOOTING,
    RUN_READY, /* the ensemble serves, and run_start() is possible */
    RUN_GOING,
    RUN_OVER,
    RUN_BROKEN /* the ensemble did not start or has failed; `error` is the reason, or NULL if it was printed */
};

/* When a run counts as hanging. 0: never. */
struct run_limits {
    int64_t silent_us, total_us;
    int64_t patience_us; /* it may be silent for this much longer, so that a time limit of its own can end it */
    int64_t nth_most;    /* see struct request_log */
    bool ignores_marks;  /* see request_log_ignore_marks() */
    const struct baseline *usual; /* a service gets more time while its data differ from these; borrowed, or NULL */
};

struct run {
    const struct run_setup *setup;
    const struct point *point; /* the fault; NULL: none */
    /* Set before run_start(). */
    const struct point *more[COMBINED_MOST]; /* further points with the same fault */
    size_t n_more;
    const struct point *checks; /* a run without a fault: the point whose data it checks, or NULL */
    struct send_order order;
    struct run_limits limits;
    bool shifts_pids;  /* the command starts before its service, so both have other pids in a sandbox */
    bool starts_twice; /* the command is started again when it has succeeded */
    bool notes_ports;  /* `ports` is filled, which shows whether runs can execute in parallel */
    /* The state. */
    enum run_state state;
    struct own_ensemble ensemble;
    char *connect; /* the connect string for the client, which contains the address several times */
    struct request_log log;
    struct bytes record; /* the bytes from which the log is made, if the setup asks for them */
    int64_t began_us, ended_us;
    int64_t start_us; /* the time until the first request */
    int64_t quiet_us; /* the longest time without any activity from then on */
    /* The result. */
    struct run_process command, service;
    int exit;            /* the exit code; 128+n after signal n; -1 if the command was stopped */
    bool hung;           /* it was silent for too long */
    bool late;           /* it exceeded the time limit, but was not silent */
    bool killed;         /* the fault has killed a process */
    bool service_failed; /* `exit` is that of the service */
    bool has_spawned;    /* the test has called `spawn`, so `exit` is not 0 */
    struct contents contents;
    char *error;
    struct run_ports ports;
    long number; /* its number for the other program that runs the test */
    /* Private. */
    struct run_process waiter; /* the command `wait` for the condition */
    int record_fd;             /* 0: not open */
    int restarts;
    size_t killed_at;         /* number of requests and events before the kill */
    int64_t patience_from_us; /* silence is measured from here, if there was no activity since */
    int64_t finished_us;      /* when the command ended; the service gets a moment longer */
    size_t compared_at;       /* number of requests and events when the data of the service still differed, or 0 */
};

/* Starts the ensemble. Returns false with *why if that is impossible. */
bool run_boot(struct run *r, const struct run_setup *setup, char **why);
/* Sets the fault of a run in state READY, and starts the command. point: borrowed; NULL for no fault. */
void run_start(struct run *r, const struct point *point);
/* Updates the state; called every few milliseconds. */
void run_step(struct run *r);
/* Ends the run of a test that another program runs. error: the text of its exception, or NULL if it has passed. */
void run_finish(struct run *r, const char *error);
/* Stops everything that the run has started, and frees it. */
void run_free(struct run *r);

/* Returns true if the run was silent for too long, or exceeded its time limit. */
bool run_hangs(const struct run *r);

/* Returns true if the run needs no processor now: it waits for the end of an outage, or has been silent for long. */
bool run_is_idle(const struct run *r);
/* Returns the output that belongs to the exit code. */
struct slice run_output(const struct run *r);
/* Moves the log, the output and the data out of a run that is over. */
struct evidence run_take_evidence(struct run *r);

/* --- all runs (explore.c) --- */

/* The result of a fault. Everything is borrowed for the call. */
struct explored {
    const struct point *point;
    char *name;             /* the text of the point */
    struct finding finding; /* it has a judgement for each result, and evidence only for a finding */
    int64_t took_us;
};

/* The receiver of the results. */
struct explorer {
    void *arg;
    /* The runs without a fault are over. output: that of the first one. */
    void (*planned)(void *arg, const struct plan *p, int64_t estimate_us, struct slice output);
    /* A run is a finding. The result of its point follows later. */
    void (*found)(void *arg, const struct point *p, const struct judgement *j);
    /* A fault has its result. The results come in the order of the plan. Returns true for a finding that counts. */
    bool (*result)(void *arg, const struct explored *x);
    /* The command fails beside itself, so its runs follow each other. error: the line that says why. */
    void (*alone)(void *arg, struct slice error);
    /* Called every few milliseconds, with the number of faults that have a result. */
    void (*progress)(void *arg, size_t done, size_t of, int64_t left_us);
};

/* Another program that runs the test, and ends each run with run_finish(). */
struct test_runner {
    void *arg;
    int fd;
    /* An ensemble is ready for the test, and the test hangs. */
    void (*begin)(void *arg, struct run *r);
    void (*hang)(void *arg, struct run *r);
    /* Called during a run when fd is readable, and every few milliseconds. Returns false if the program has ended. */
    bool (*poll)(void *arg, struct run *r);
};

enum search {
    SEARCH_FAULTS,
    SEARCH_RACES, /* another order of requests instead of faults */
};

struct explore_options {
    struct run_setup setup;
    const struct test_runner *runner; /* NULL if the setup has a command */
    struct explorer to;
    enum search search;
    struct plan_filter filter;
    const struct point *only; /* the only point of the plan, or NULL */
    const struct point *with; /* further points in the run of `only` */
    size_t n_with;
    struct schedule_rules rules;
    struct slice ignored;  /* see struct baseline */
    long jobs;             /* number of runs at the same time */
    long idle_jobs;        /* number of further runs, while so many others need no processor */
    long spare_jobs;       /* number of further runs, while processor time and memory are free */
    int64_t run_us;        /* time limit of a run; 0: derived from the runs without a fault */
    int64_t outage_us;     /* see struct send_order */
    int64_t all_us;        /* time limit of all runs; 0: none */
    FILE *recording;       /* the file of --record, or NULL */
    struct slice repeated; /* for that file: the options that `again:` repeats */
};

#define SERVICE_HINT "`explore --service 'SERVICE' -- TEST` kills only the service"

struct explore_summary {
    size_t requests, faults;      /* the plan */
    bool has_run;                 /* the plan was begun */
    size_t runs;                  /* number of runs after the plan was made */
    size_t results[RESULT_COUNT]; /* number of faults with this result */
    size_t findings, accepted;
    const char *reported; /* the client's error, if all reported ones are equal; otherwise NULL */
    struct gaps gaps;
    const char *no_kills; /* why no process was killed although the filter asks for it, or NULL */
    bool has_one_order;   /* the sessions never overlap, and no other order was reached */
    bool is_one_fault;    /* --only has selected the fault */
    bool is_stepped;      /* a fixture has run the test, with --steps */
    int64_t took_us;
    int64_t fault_us[POINT_FAULT_COUNT]; /* the sum of the times of the runs with each fault, and without one */
    char *failure;                       /* the output of a run that has failed without a fault, or NULL */
};

/* Returns EXIT_DONE if there is no finding, EXIT_FAILED for findings, EXIT_REFUSED with *why if the command fails
 * without a fault or if no run was checked, EXIT_TIMEOUT if some faults were not tried, EXIT_INTERRUPTED after Ctrl-C,
 * EXIT_NO_ENSEMBLE if an ensemble could not be started. */
int explore(const struct explore_options *o, struct explore_summary *s, char **why);
void explore_summary_free(struct explore_summary *s);

#endif
