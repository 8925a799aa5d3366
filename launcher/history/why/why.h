/* Explains why there is no leader, why a server does not serve, or why a session ended. Uses the current status and the
 * event log. Pure. */
#ifndef LAUNCHER_WHY_H
#define LAUNCHER_WHY_H

#include <jansson.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "launcher/cluster/cluster_status.h"
#include "launcher/cluster/members/usage.h"
#include "launcher/history/events/events.h"
#include "launcher/history/why/return.h"
#include "launcher/terminal/advice.h"

/* A cause. It owns all texts except the code. */
struct why_cause {
    const char *code;             /* "killed", "paused", "cut", ...; docs/reference/json.md lists them */
    int64_t server;               /* the affected server; NO_SERVER: the whole ensemble */
    int64_t since_us;             /* by the clock of events; 0: unknown */
    const struct events_run *run; /* the run to which since_us belongs; NULL: the last one */
    char *text;                   /* does not contain the server's name */
    bool is_guess;                /* the logs of an ensemble that has not run here allow other explanations */
    const json_t *lines;          /* the lines of logs that prove it, borrowed from its event; or NULL */
    const struct event_line *event; /* the conclusion of `postmortem` that it repeats, or NULL */
};

struct why {
    bool well;     /* there is no problem */
    char *summary; /* one sentence */
    struct why_cause *causes;
    size_t n;
    struct advice *remedies; /* suggested commands, in this order */
    size_t n_remedies;
    bool needs_advice;   /* the remedies work only after the user has followed `advice` */
    char *alternative;   /* a line with a command that the user can run instead of the remedies, or NULL */
    json_t *unknown;     /* strings, or NULL: what the events do not show, and what would show it */
    json_t *advice;      /* strings, or NULL: remedies that are not commands, such as a setting or a ticket */
    const json_t *lines; /* as in a cause, for the summary */
};

/* The available information. All pointers are borrowed. */
struct why_scene {
    const struct cluster_status *cluster; /* NULL if no supervisor is running */
    const struct events_log *log;
    const char *call; /* command line prefix for suggested commands */
    int64_t now_us;
    const char *zkserver; /* path of the program zkserver */
    size_t voters_of_up;  /* the number that `up` needs to start the same servers again; 0: none */
    const struct request_counts *counts; /* optional, and only with `cluster`; they give the service of a session */
};

/* Returns the time that has passed since a moment of the last run, including the sleeps of the machine. */
int64_t why_age_us(const struct why_scene *s, int64_t at_us);

/* Explains why there is no leader. If there is one, reports problems of the ensemble. */
void why_ensemble(struct why *w, const struct why_scene *s);
/* Explains why this server does not serve. Returns false if there is no server with this id. */
bool why_server(struct why *w, const struct why_scene *s, int64_t id);
/* Explains why this session ended. The log must contain its events. Returns false if there are none. */
bool why_session(struct why *w, const struct why_scene *s, int64_t session);
void why_free(struct why *w);

/* --- an ensemble that is known only from its logs (why_logs.c) --- */

/* Returns the event `logs` if the events are derived from log files, else NULL. The functions above work for such a
 * log. */
const struct event_line *why_logs_event(const struct events_log *log);

struct why_outage {
    struct why why;
    const struct event_line *event; /* its event `unavailable` */
    const struct event_line *cause; /* the finding that has begun it, or NULL */
};

struct why_outages {
    struct why_outage *all; /* oldest first */
    size_t n;
    struct why rest; /* problems outside of outages */
};

/* Explains the outages and other problems that overlap an interval. */
void why_outages_find(struct why_outages *o, const struct why_scene *s, int64_t since_us, int64_t until_us);
void why_outages_free(struct why_outages *o);

/* Appends a difference of two timestamps. It is in whole seconds if the timestamps have no fractions. */
void why_put_elapsed(struct bytes *b, int64_t us, bool has_fractions);
/* Likewise for the length of an outage, which may be only an upper or a lower bound. */
void why_put_length(struct bytes *b, int64_t us, bool may_be_shorter, bool may_be_longer, bool has_fractions);

/* Appends "lines: zk1.log:12, zk2.log:40" with an indentation, or nothing if there are none. */
void why_put_lines(struct bytes *b, const json_t *lines, int indent);

/* --- output (why_show.c) --- */

/* Append one cause; the summary with the causes; the events of the session; and what is unknown, the advice and the
 * remedies. */
void why_put_cause(struct bytes *b, const struct why_cause *c, const struct why_scene *s);
void why_put_causes(struct bytes *b, const struct why *w, const struct why_scene *s);
void why_put_history(struct bytes *b, const struct why_scene *s, int64_t session);
void why_put_remedies(struct bytes *b, const struct why *w);
/* Return an object with well, summary, causes, remedies, commands, unknown and advice; and the events of a session.
 * Both are new references. */
json_t *why_json(const struct why *w, const struct why_scene *s);
json_t *why_history_json(const struct why_scene *s, int64_t session);

/* --- for the files that implement this interface --- */

/* Add a cause, or set the summary. Take ownership of the text. */
struct why_cause *why_add(struct why *w, const char *code, int64_t server, int64_t since_us, char *text);
void why_print(struct why *w, bool well, char *summary);
/* Suggests a verb with its arguments, which are formatted as by advice_new(). */
void why_remedy(struct why *w, const struct why_scene *s, const char *format, ...)
    __attribute__((format(printf, 3, 4)));
/* Suggests these commands, and takes ownership of them. */
void why_suggest(struct why *w, const struct why_scene *s, struct advice advice);
/* Suggests the commands that remove the faults and the obstacles, and bring back servers without a loss of data. */
void why_bring_back(struct why *w, const struct why_scene *s, enum return_scope scope);

/* Returns the index of the last event of this kind about this server (0: any) in the last run and before index `before`
 * (SIZE_MAX: the end). Returns SIZE_MAX if there is none. */
size_t why_last(const struct events_log *log, enum trace_kind kind, int64_t server, size_t before);
/* Returns the time of the event with this index; 0 for SIZE_MAX. */
int64_t why_time(const struct why_scene *s, size_t at);
/* Appends how long a server has had its role, such as " for 4 s". An attached server may have had it before. Appends
 * nothing if it is unknown. */
void why_put_since(struct bytes *text, const struct why_scene *s, int64_t server);
/* Returns the index of the last fault that this verb injected into this server; SIZE_MAX if there is none. */
size_t why_last_fault(const struct events_log *log, const char *verb, int64_t server);

/* Returns the server with this id; NULL if there is none, or if the cluster is not running. */
const struct server_status *why_row(const struct why_scene *s, int64_t id);

/* Add causes: why there is no leader; why a server has exited or is paused (false if neither is true); why it does not
 * serve although there is a leader; and the faults of a server, or of all servers (NO_SERVER), except those that are
 * already included. */
void why_leaderless(struct why *w, const struct why_scene *s);
bool why_gone(struct why *w, const struct why_scene *s, const struct server_status *row);
void why_not_serving(struct why *w, const struct why_scene *s, const struct server_status *row);
void why_broken(struct why *w, const struct why_scene *s, int64_t server);
/* Adds the last server that did not accept the SASL authentication of this one since it last served. Returns false if
 * there is none. */
bool why_unauthenticated(struct why *w, const struct why_scene *s, int64_t id);

/* Implemented in why_logs.c: explain the last outage, a server, or a session from the conclusions in the events. */
void why_logged_ensemble(struct why *w, const struct why_scene *s);
bool why_logged_server(struct why *w, const struct why_scene *s, int64_t id);
bool why_logged_session(struct why *w, const struct why_scene *s, int64_t session);

/* Implemented in why_delays.c: add the recent slow fsyncs, pauses and failed connections that a server, or any server
 * (0), has reported; add one such event. They do not change w->well, because they may be over. */
void why_delays(struct why *w, const struct why_scene *s, int64_t server);
void why_add_delay(struct why *w, const struct why_scene *s, const struct event_line *event);

/* Implemented in why_refusals.c. Adds the recent reasons for which a server, or any server (NO_SERVER), has refused
 * clients. Does not change w->well, because the servers work as they should. */
void why_refusals(struct why *w, const struct why_scene *s, int64_t server);

/* Implemented in why_services.c. Adds each service of `spawn` that has crashed or lacks its ephemeral znodes, or only
 * the one with this name. Does not change w->well, which is about the ensemble. */
void why_failed_services(struct why *w, const struct why_scene *s, const char *only);

/* Implemented in why_advice.c. Adds the advice for a cause and the reason in its event, unless it is there already. */
void why_advise(struct why *w, const char *cause, const char *reason);
/* Adds a text to w->unknown or w->advice, unless it is there already. */
void why_add_once(json_t **texts, const char *text);

/* Implemented in why_recovery.c: add the step at which a fault has struck the server, unless it has served since;
 * explain a server for which has_epoch_behind_log() is true; add that a server serves other data than its leader, if it
 * does. */
void why_add_step(struct why *w, const struct why_scene *s, int64_t id);
void why_add_epoch_behind(struct why *w, const struct why_scene *s, const struct server_status *row);
void why_add_mismatch(struct why *w, const struct why_scene *s, const struct server_status *row);
/* Adds that the server has exceeded initLimit repeatedly since it started or served, if it has. */
void why_init_limit(struct why *w, const struct why_scene *s, int64_t id);
/* Adds the last TRUNC for which the server has replaced applied transactions, if there is one. */
void why_add_replaced(struct why *w, const struct why_scene *s, int64_t id);
/* Adds one cause for a server that is still down or paused because of a fault at a step. Returns false for others. */
bool why_gone_at_step(struct why *w, const struct why_scene *s, const struct server_status *row);

/* Implemented in why_data.c: return true if the server's data prevent it from joining the others; add this as a cause;
 * suggest to stop the server, to run zkserver with this verb for it, and to restart it. */
bool why_has_other_data(const struct why_scene *s, const struct server_status *row);
void why_add_other_data(struct why *w, const struct why_scene *s, const struct server_status *row);
void why_zkserver_remedy(struct why *w, const struct why_scene *s, const struct server_status *row, const char *verb);
/* Explains and suggests the restore for which return_restores() is true. */
void why_restore(struct why *w, const struct why_scene *s);
/* Warns if the start of a stopped cluster can delete a copy of lost writes. */
void why_warn_before_up(struct why *w, const struct why_scene *s);
/* Adds a cause for each server of return_abandoned(), and suggests to rebuild it without a start. */
void why_rebuild_abandoned(struct why *w, const struct why_scene *s);

/* Implemented in why_data.c. Adds a cause for each loss of acknowledged writes since the last `reset`. */
void why_losses(struct why *w, const struct why_scene *s);

/* Implemented in why_obstacle.c: add the cause for OBSTACLE_LOCKED; suggest how to remove the server's obstacle, and
 * return false if it has none. */
void why_add_locked(struct why *w, const struct server_status *row);
bool why_remove_obstacle(struct why *w, const struct why_scene *s, const struct server_status *row);

#endif
