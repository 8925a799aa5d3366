/* Explains why there is no leader. If there is one, reports problems of the ensemble. */
#include "launcher/history/why/why.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/exit_code.h"
#include "launcher/cluster/availability.h"
#include "launcher/cluster/strays.h"
#include "launcher/cluster/view.h"
#include "launcher/cluster/votes.h"
#include "launcher/history/why/return.h"
#include "launcher/history/why/why_damage.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/system/text.h"

/* --- access to the status and the event log --- */

const struct server_status *why_row(const struct why_scene *s, int64_t id)
{
    return s->cluster ? cluster_status_server(s->cluster, id) : NULL;
}

static bool begins(const char *text, const char *with)
{
    return strncmp(text, with, strlen(with)) == 0;
}

/* Returns true if the ensemble is attached. */
static bool why_is_attached(const struct why_scene *s)
{
    return s->cluster && s->cluster->attached;
}

int64_t why_time(const struct why_scene *s, size_t at)
{
    return at == SIZE_MAX ? 0 : s->log->events[at].at_us;
}

size_t why_last(const struct events_log *log, enum trace_kind kind, int64_t server, size_t before)
{
    if (before > log->n_events) before = log->n_events;
    for (size_t at = before; at-- > 0;) {
        const struct event_line *f = &log->events[at];
        if (events_run_of(log, f) != &log->runs[log->n_runs - 1]) break;
        if (f->kind == kind && (server == NO_SERVER || f->sid == server)) return at;
    }
    return SIZE_MAX;
}

/* Returns true if the server had its role when the launcher asked it for the first time: there is no state between that
 * and the role. */
static bool had_role_at_first(const struct why_scene *s, int64_t server, size_t serving)
{
    size_t first = why_last(s->log, TRACE_READY, server, serving);
    size_t state = why_last(s->log, TRACE_STATE, server, serving);
    size_t earlier = state != SIZE_MAX ? why_last(s->log, TRACE_STATE, server, state) : SIZE_MAX;
    return first != SIZE_MAX && FIELD_OR(&s->log->events[first], any_event, within_us, 1) == 0 &&
           (earlier == SIZE_MAX || earlier < first);
}

int64_t why_age_us(const struct why_scene *s, int64_t at_us)
{
    /* The clock of events may stop during a sleep, and the wall clock may be set back. */
    const struct events_run *run = &s->log->runs[s->log->n_runs - 1];
    int64_t awake_us = s->now_us - at_us, wall_us = events_wall_us(run, s->now_us) - events_wall_us(run, at_us);
    return wall_us > awake_us ? wall_us : awake_us;
}

void why_put_since(struct bytes *text, const struct why_scene *s, int64_t server)
{
    size_t since = why_last(s->log, TRACE_SERVING, server, SIZE_MAX);
    if (since == SIZE_MAX) return;
    if (why_is_attached(s) && had_role_at_first(s, server, since)) {
        bytes_printf(text, " since before `attach`");
        return;
    }
    bytes_printf(text, " for ");
    put_duration(text, why_age_us(s, why_time(s, since)));
}

size_t why_last_fault(const struct events_log *log, const char *verb, int64_t server)
{
    for (size_t at = SIZE_MAX; (at = why_last(log, TRACE_FAULT, NO_SERVER, at)) != SIZE_MAX;) {
        const struct event_line *f = &log->events[at];
        if (strcmp(FIELD(f, any_event, verb), verb) == 0 &&
            (server == NO_SERVER || numbers_contain(FIELD(f, TRACE_FAULT, targets), server)))
            return at;
        if (at == 0) break;
    }
    return SIZE_MAX;
}

/* --- construction of the result --- */

struct why_cause *why_add(struct why *w, const char *code, int64_t server, int64_t since_us, char *text)
{
    w->causes = xrealloc(w->causes, (w->n + 1) * sizeof *w->causes);
    w->causes[w->n] = (struct why_cause){.code = code, .server = server, .since_us = since_us, .text = text};
    return &w->causes[w->n++];
}

void why_print(struct why *w, bool well, char *summary)
{
    free(w->summary);
    w->summary = summary;
    w->well = well;
}

void why_suggest(struct why *w, const struct why_scene *s, struct advice advice)
{
    /* An attached ensemble cannot be changed, so the only useful command is `wait`. */
    if (why_is_attached(s) && !begins(advice_text(&advice) + strlen(s->call), " wait ")) {
        advice_free(&advice);
        return;
    }
    w->remedies = xrealloc(w->remedies, (w->n_remedies + 1) * sizeof *w->remedies);
    w->remedies[w->n_remedies++] = advice;
}

void why_remedy(struct why *w, const struct why_scene *s, const char *format, ...)
{
    struct advice advice = {0};
    va_list ap;
    va_start(ap, format);
    advice_vthen(&advice, s->call, format, ap);
    va_end(ap);
    why_suggest(w, s, advice);
}

void why_free(struct why *w)
{
    for (size_t i = 0; i < w->n; i++) free(w->causes[i].text);
    for (size_t i = 0; i < w->n_remedies; i++) advice_free(&w->remedies[i]);
    free(w->causes);
    free(w->remedies);
    free(w->alternative);
    free(w->summary);
    json_decref(w->unknown);
    json_decref(w->advice);
    *w = (struct why){0};
}

/* Explains why the servers must return in a certain order. */
static void add_newest_data(struct why *w, const struct why_scene *s)
{
    const json_t *complete = FIELD(s->cluster->newest_data, status_newest_data, servers);
    int ids[MEMBERS_MOST];
    size_t n = 0;
    servers_each(row, s->cluster)
        if (numbers_contain(complete, row->id)) ids[n++] = (int)row->id;

    struct bytes text = {0};
    bytes_printf(&text, "the other servers are empty or lack writes, and their quorum would replace the data of ");
    put_server_names(&text, ids, n);
    why_add(w, "newest-data", NO_SERVER, 0, bytes_text(&text));
}

void why_bring_back(struct why *w, const struct why_scene *s, enum return_scope scope)
{
    if (return_restores(s->cluster) && !why_has_plan(s)) {
        why_restore(w, s);
        return;
    }

    if (why_repair_damage(w, s)) return;

    if (return_abandoned(s->cluster))
        why_rebuild_abandoned(w, s);
    else if (return_risks_data(s->cluster))
        add_newest_data(w, s);

    const struct return_steps back = return_advise(s->cluster, s->call, scope);
    for (size_t i = 0; i < back.n; i++) why_suggest(w, s, back.steps[i]);
    servers_each(row, s->cluster) why_remove_obstacle(w, s, row);
}

/* --- the ensemble --- */

/* Returns false if a server does not answer. It may have been the leader. */
static bool all_have_roles(const struct why_scene *s)
{
    servers_each(row, s->cluster)
        if (!server_has_role(row)) return false;
    return true;
}

/* Describes attached servers whose leader is not attached. */
static void explain_another(struct why *w)
{
    why_print(
        w, true,
        xstrdup("the leader is not among the attached servers; to monitor the leader, add its address to `attach`"));
}

/* Explains that the state of an ensemble is unknown because it is not attached any longer. */
static void explain_unattached(struct why *w, const struct why_scene *s, const struct events_run *run, const char *to)
{
    why_print(w, false, xasprintf("the state of %s is unknown: it is not attached", to));
    if (run->ended_us)
        why_add(w, "taken-down", NO_SERVER, run->ended_us, xasprintf("the monitoring ended: %s", run->why));
    else
        why_add(w, "supervisor-killed", NO_SERVER, 0,
                xasprintf("the supervisor (pid %" PRId64 ") that monitored the ensemble was killed", run->supervisor));
    why_remedy(w, s, "attach %s", to);
}

static void explain_down(struct why *w, const struct why_scene *s)
{
    const struct events_run *run = &s->log->runs[s->log->n_runs - 1];
    size_t attached = why_last(s->log, TRACE_ATTACHED, NO_SERVER, SIZE_MAX);
    if (attached != SIZE_MAX) {
        explain_unattached(w, s, run, FIELD(&s->log->events[attached], TRACE_ATTACHED, to));
        return;
    }
    if (!run->ended_us) {
        why_print(w, false,
                  xasprintf("the cluster is not running: its supervisor (pid %" PRId64
                            ") was killed, the machine was reset, or a full disk has kept its end out of the event log",
                            run->supervisor));
        why_add(w, "supervisor-killed", NO_SERVER, 0, xstrdup("the event log does not show the end of the supervisor"));
    } else {
        bool asked = run->is_taken_down;
        why_print(w, false, xasprintf("the cluster is not running: %s", asked ? "it was stopped" : run->why));
        why_add(w, asked ? "taken-down" : "supervisor-ended", NO_SERVER, run->ended_us,
                asked ? xstrdup("stopped with `down`") : xasprintf("its supervisor exited: %s", run->why));
        for (size_t at = 0; !asked && at < s->log->n_events; at++) {
            const struct event_line *f = &s->log->events[at];
            if (events_run_of(s->log, f) != run || f->kind != TRACE_EXITED) continue;
            int code = (int)FIELD(f, TRACE_EXITED, exit);

            /* The message about damage has advice for a server without a supervisor. */
            const size_t load = why_last(s->log, TRACE_LOAD_FAILED, f->sid, SIZE_MAX);
            bool is_damaged = load != SIZE_MAX && FIELD_HAS(&s->log->events[load], TRACE_LOAD_FAILED, part);
            const char *reason = exit_reason_in(f->line);
            if (code && !is_damaged)
                why_add(w, "exit", f->sid, f->at_us,
                        xasprintf("exited with code %d, %s%s%s", code, server_exit_text(code), *reason ? ": " : "",
                                  reason));
        }
    }

    why_warn_before_up(w, s);
    if (why_failed_loads(w, s)) return;

    bool has_failed_start = w->n > 1 && why_last(s->log, TRACE_READY, NO_SERVER, SIZE_MAX) == SIZE_MAX;
    if (has_failed_start) why_add_once(&w->advice, "`up` fails in the same way until you correct these errors");
    w->needs_advice = has_failed_start;
    struct advice up = advice_new(s->call, "up");
    if (s->voters_of_up) advice_add(&up, "%zu", s->voters_of_up);
    why_suggest(w, s, up);
}

/* Appends the reason why writes are unavailable although there is a leader. */
static void put_outage(struct bytes *text, const struct why_scene *s, int64_t leader)
{
    enum outage_cause cause = s->cluster->stopped_cause;
    int64_t needed = s->cluster->votes.needed, reach = why_row(s, leader) ? why_row(s, leader)->reach : needed;
    if (cause == OUTAGE_NONE) return;
    bytes_printf(text, ", but writes are unavailable: %s",
                 cause == OUTAGE_NO_LEADER ? "the ensemble has not yet acknowledged its first write"
                                           : outage_cause_text(cause));
    if (cause != OUTAGE_NO_QUORUM || reach >= needed) return;
    bytes_printf(text, ". The leader reaches ");
    votes_put(text, &s->cluster->votes, reach);
    bytes_printf(text, ", and %" PRId64 " are needed. The leader steps down within syncLimit (", needed);
    put_duration(text, s->cluster->sync_limit_ms * 1000);
    bytes_printf(text, ")");
}

/* Describes an ensemble with a leader. Writes may be unavailable nevertheless, some servers may not serve, and there
 * may be faults. */
static void explain_leader(struct why *w, const struct why_scene *s, int64_t leader)
{
    bool alone = why_row(s, leader) && why_row(s, leader)->role == ROLE_STANDALONE;
    struct bytes text = {0};
    if (alone)
        bytes_printf(&text, "the only server has been serving");
    else
        bytes_printf(&text, "zoo%" PRId64 "%s has been the leader of epoch %" PRId64, leader,
                     s->cluster->leader_outside ? ", which was not started by pseudo-cluster," : "", s->cluster->epoch);
    why_put_since(&text, s, leader);
    put_outage(&text, s, leader);
    servers_each(other, s->cluster) {
        if (!server_has_role(other)) why_not_serving(w, s, other);
        why_add_mismatch(w, s, other);
    }
    why_broken(w, s, NO_SERVER);
    why_print(w, s->cluster->stopped_cause == OUTAGE_NONE && w->n == 0, bytes_text(&text));
    why_bring_back(w, s, RETURN_ALL);

    bool needs_new_members = false;
    servers_each(row, s->cluster) {
        needs_new_members |= elects_with_other_members(s->cluster, row);

        /* A rebuilt server is empty, so it must not take part in an election. */
        bool is_excluded = !server_has_role(row) && !server_is_gone(row) && why_has_other_data(s, row);
        bool is_advised = return_restores(s->cluster) || numbers_contain(return_abandoned(s->cluster), row->id);
        if (is_excluded && !is_advised && s->cluster->stopped_cause == OUTAGE_NONE)
            why_zkserver_remedy(w, s, row, "rebuild");
    }
    if (needs_new_members) why_remedy(w, s, "up");
}

/* Describes attached servers that do not belong together. Returns false if there are none. */
static bool explain_strays(struct why *w, const struct why_scene *s)
{
    struct bytes text = {0};
    if (!strays_put(&text, s->cluster)) return false;
    servers_each(row, s->cluster) {
        const struct stray *stray = stray_evidence(s->cluster, row);
        if (stray) why_add(w, stray->code, row->id, 0, xstrdup(stray->reason));
        if (!server_has_role(row)) why_gone(w, s, row);
    }
    why_print(w, false, bytes_text(&text));
    return true;
}

/* Names the voters that only another program can run, unless they are connected. */
static void add_outside_voters(struct why *w, const struct why_scene *s)
{
    for (size_t i = 0; s->cluster && i < json_array_size(s->cluster->outside_voters); i++) {
        const json_t *voter = json_array_get(s->cluster->outside_voters, i);
        if (FIELD(voter, status_outside_voter, connected)) continue;

        const int64_t id = FIELD(voter, status_outside_voter, id);
        why_add(w, "outside-voter", id, 0,
                xstrdup("is a voter that pseudo-cluster has not started; it is not known to be connected"));
        char *advice = xasprintf("if zoo%" PRId64 " is not running, start it yourself. While there is a leader, `cli "
                                 "reconfig -remove %" PRId64 "` removes it",
                                 id, id);
        why_add_once(&w->advice, advice);
        free(advice);
    }
}

void why_ensemble(struct why *w, const struct why_scene *s)
{
    *w = (struct why){0};
    if (s->cluster && explain_strays(w, s)) return;
    if (why_logs_event(s->log))
        why_logged_ensemble(w, s);
    else if (!s->cluster)
        explain_down(w, s);
    else if (s->cluster->leader != NO_SERVER)
        explain_leader(w, s, s->cluster->leader);
    else if (cluster_follows_another(s->cluster) && all_have_roles(s))
        explain_another(w);
    else
        why_leaderless(w, s);
    add_outside_voters(w, s);
    why_losses(w, s);
    why_delays(w, s, NO_SERVER);
    why_refusals(w, s, NO_SERVER);
    why_failed_services(w, s, NULL);
}

/* Returns a text such as "there is no leader: 1 of 3 voters run, and 2 are needed". The caller frees it. */
static char *running_text(const struct why_scene *s, const char *before, const char *after, bool needed)
{
    struct bytes b = {0};
    bytes_printf(&b, "%s", before);
    votes_put_running(&b, &s->cluster->votes);
    bytes_printf(&b, "%s", after);
    if (needed) votes_put_needed(&b, &s->cluster->votes);
    return bytes_text(&b);
}

/* Returns the begin of a summary that gives the numbers of voters. */
static const char *leaderless_text(const struct why_scene *s)
{
    return s->cluster->stopped_cause == OUTAGE_DISK ? "too few voters can write to their disks, so there is no leader: "
                                                    : "there is no leader: ";
}

/* Adds the state of each group if groups decide. */
static void add_groups(struct why *w, const struct why_scene *s)
{
    struct bytes b = {0};
    votes_put_groups(&b, &s->cluster->votes, "");
    char *rest = bytes_text(&b);
    for (char *line; (line = strsep(&rest, "\n"));)
        if (*line) why_add(w, "group", NO_SERVER, 0, xstrdup(line));
    bytes_free(&b);
}

static void add_gone_voters(struct why *w, const struct why_scene *s)
{
    servers_each(row, s->cluster) {
        if (!row->observer) why_gone(w, s, row);
    }
}

static void explain_too_few(struct why *w, const struct why_scene *s)
{
    if (s->cluster->voters == 1)
        why_print(w, false, xstrdup("the only server is not running"));
    else
        why_print(w, false, running_text(s, leaderless_text(s), ", and ", true));
    add_groups(w, s);
    add_gone_voters(w, s);
    why_bring_back(w, s, RETURN_QUORUM);
}

static void explain_split(struct why *w, const struct why_scene *s)
{
    struct bytes text = {0};
    bytes_printf(&text, "%s", leaderless_text(s));
    votes_put_shortage(&text, &s->cluster->votes);
    why_print(w, false, bytes_text(&text));
    add_gone_voters(w, s);
    why_bring_back(w, s, RETURN_ALL);
}

/* Explains the loss of a leader that the other servers have not detected yet, for example because it is paused. */
static void explain_undetected(struct why *w, const struct why_scene *s, const struct server_status *lost)
{
    struct bytes text = {0};
    bytes_printf(&text,
                 "there is no leader: zoo%" PRId64
                 ", the last leader, is %s. The other servers detect this within syncLimit (",
                 lost->id, lost->state_text);
    put_duration(&text, s->cluster->sync_limit_ms * 1000);
    bytes_printf(&text, ") and then start an election");
    why_print(w, false, bytes_text(&text));
    why_gone(w, s, lost);
    if (return_abandoned(s->cluster))
        why_bring_back(w, s, RETURN_ALL);
    else
        why_remedy(w, s, "%s zoo%" PRId64, lost->state == SERVER_PAUSED ? "resume" : "restart", lost->id);
    why_remedy(w, s, "wait leader");
}

/* Returns true if `kill --outage` prevents an election. */
static bool is_prevented(const struct why_scene *s)
{
    size_t i;
    json_t *fault;
    json_array_foreach(s->cluster->broken, i, fault)
    {
        if (strcmp(FIELD(fault, status_broken, cause), "outage") == 0) return true;
    }
    return false;
}

static void explain_outage(struct why *w, const struct why_scene *s)
{
    why_print(w, false, xstrdup("there is no leader: `kill --outage` prevents the election of a leader"));
    add_gone_voters(w, s);
    why_bring_back(w, s, RETURN_NONE);
    why_remedy(w, s, "wait leader");
}

static void explain_election(struct why *w, const struct why_scene *s)
{
    size_t at = why_last(s->log, TRACE_LOST_LEADER, NO_SERVER, SIZE_MAX);
    why_print(w, false,
              why_is_attached(s)
                  ? running_text(s, "there is no leader: ", ", but none of them is the leader", false)
                  : running_text(s, "there is no leader yet: ",
                                 " and are connected to each other, and an election is in progress", false));
    if (at != SIZE_MAX)
        why_add(w, "electing", s->log->events[at].sid, why_time(s, at),
                xasprintf("lost the leader: %s", FIELD(&s->log->events[at], TRACE_LOST_LEADER, reason)));
    add_gone_voters(w, s);
    why_bring_back(w, s, RETURN_NONE);
    why_remedy(w, s, "wait leader");
}

static bool uses_old_members(const struct server_status *server)
{
    return server->is_stale && !server_is_gone(server);
}

static bool has_incomplete_change(const struct why_scene *s)
{
    servers_each(row, s->cluster)
        if (row->is_leaving || uses_old_members(row)) return true;
    return false;
}

/* The status counts the voters of one list of members. During a change, an election may need those of the other. */
static void explain_incomplete_change(struct why *w, const struct why_scene *s)
{
    why_print(w, false, xstrdup("there is no leader, and `add` or `remove` is not complete"));
    servers_each(row, s->cluster) {
        if (!uses_old_members(row)) continue;
        why_add(w, "old-members", row->id, 0, xstrdup("the server still uses the old list of members"));
    }

    add_gone_voters(w, s);
    why_bring_back(w, s, RETURN_NONE);
    why_remedy(w, s, "up");
}

void why_leaderless(struct why *w, const struct why_scene *s)
{
    const struct server_status *lost = NULL;
    servers_each(row, s->cluster) {
        const struct server_status *its = why_row(s, row->leader);
        if (server_has_role(row) && its && server_is_gone(its)) lost = its;
    }
    if (votes_too_few_run(&s->cluster->votes))
        explain_too_few(w, s);
    else if (votes_too_few_joined(&s->cluster->votes))
        explain_split(w, s);
    else if (is_prevented(s))
        explain_outage(w, s);
    else if (lost)
        explain_undetected(w, s, lost);
    else if (has_incomplete_change(s))
        explain_incomplete_change(w, s);
    else
        explain_election(w, s);
    why_broken(w, s, NO_SERVER);
    servers_each(row, s->cluster) {
        int64_t id = row->id;
        if (!server_is_gone(row) && !why_unauthenticated(w, s, id)) why_init_limit(w, s, id);
        if (row->state == SERVER_READ_ONLY)
            why_add(w, "read-only", id, why_time(s, why_last(s->log, TRACE_READ_ONLY, id, SIZE_MAX)),
                    xstrdup("is read-only, and serves only clients that allow read-only mode (readonlymode.enabled)"));
    }
}
