/* Operations on server processes: kill, stop, restart, lose-data, pause, resume. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "control/crash_point.h"
#include "launcher/cluster/faults/common/at_step.h"
#include "launcher/cluster/setup/confs.h"
#include "launcher/cluster/setup/plan_apply.h"
#include "launcher/cluster/status_fields.h"
#include "launcher/cluster/targets.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/apply.h"
#include "launcher/supervisor/process/children.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* The state of all operations of this file. */
struct signalling {
    enum supervise_event event; /* the event of the verb, or of its variant */
    bool starting_empty;        /* lose-data: the data are deleted, and the servers are starting */
    bool at_step;               /* kill --at: the leader exits during the next write */
    bool hit_leader, was_outage;
    int64_t outage_us;          /* kill --outage: time without a leader; 0: not given */
    int64_t until_us;           /* its end; 0 before the leader was killed */
    bool noticed[MEMBERS_MOST]; /* the leader has reported the loss of this server */
    bool exited[MEMBERS_MOST];  /* its process has exited; another command may have started a new one */
    int struck_id;              /* a target that a fault at a step of its recovery has struck, or 0 */
    struct step_trap struck;    /* that fault */
};

static struct signalling *signalling(const struct op *o)
{
    return o->state;
}

static bool takes_event(const struct op *o, const struct server *v)
{
    return supervise_next(v->state, signalling(o)->event).action != ACTION_REFUSE;
}

static bool is_up(const struct op *o, const struct server *v)
{
    (void)o;
    return v->state == SERVER_UP;
}

static bool is_any(const struct op *o, const struct server *v)
{
    (void)o;
    (void)v;
    return true;
}

/* Adds to the error message that the leader is a server which this launcher does not run. */
static void name_leader_outside(struct supervisor *s, char **why)
{
    char *whole =
        xasprintf("%s; the leader is zoo%" PRId64 ", which was not started by pseudo-cluster", *why, leader_id(s));
    free(*why);
    *why = whole;
}

/* Returns the server that the target `leader` selects, or NULL. For `resume`, it is the leader that was paused. */
static const struct server *chosen_leader(const struct op *o)
{
    for (size_t i = 0; o->verb->event == SUPERVISE_RESUME && i < o->supervisor->n; i++) {
        const struct server *v = &o->supervisor->servers[i];
        if (v->state == SERVER_PAUSED && v->view.role == ROLE_LEADER) return v;
    }
    return leader_now(o->supervisor);
}

static int choose(struct op *o, const char *text, bool (*can)(const struct op *o, const struct server *v), char **why)
{
    struct supervisor *s = o->supervisor;
    struct candidate c[MEMBERS_MOST];
    const struct server *leader = chosen_leader(o);
    size_t at[MEMBERS_MOST], n = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        enum role role = v->state == SERVER_UP || v == leader ? v->view.role : ROLE_NONE;
        /* It is not the leader yet, or has been replaced */
        if (role == ROLE_LEADER && v != leader) role = ROLE_LOOKING;
        at[n] = i;
        c[n++] = (struct candidate){.id = v->member->id, .role = role, .able = can(o, v), .down = !v->pid};
    }
    int result = targets_choose(text, c, n, &s->rnd, why);
    if (result == -2 && strstr(text, "leader") && !leader && leader_id(s)) name_leader_outside(s, why);
    for (size_t i = 0; i < n; i++) o->target[at[i]] = c[i].chosen;
    return result == 0 ? 0 : result == -1 ? EXIT_USAGE : EXIT_REFUSED;
}

int op_choose_members(struct op *o, const char *text, bool running, char **why)
{
    return choose(o, text, running ? is_up : is_any, why);
}

/* Returns the reason why the operation is refused, or NULL. If it is impossible for one target, the whole operation is
 * refused. The message lists the servers for which it is possible. */
static char *refusal(const struct op *o)
{
    const struct supervisor *s = o->supervisor;
    char *why = NULL;
    int ids[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        struct supervise_move move = supervise_next(v->state, signalling(o)->event);
        if (move.action != ACTION_REFUSE) ids[n++] = v->member->id;
        if (!o->target[i] || move.action != ACTION_REFUSE || why) continue;
        if (signalling(o)->event == SUPERVISE_RESUME && !supervise_alive(v->state))
            return xasprintf("zoo%d %s; start it: %s restart zoo%d", v->member->id, move.why, s->cluster->call,
                             v->member->id);
        why = xasprintf("zoo%d %s", v->member->id, move.why);
    }
    if (!why) return NULL;
    struct bytes able = {0};
    put_server_names(&able, ids, n);
    char *whole = n > 0 ? xasprintf("%s; `%s` applies to %.*s now", why, o->name, SLICE_ARG(bytes_slice(&able)))
                        : xasprintf("%s, and no other server is in a state that allows `%s`", why, o->name);
    bytes_free(&able);
    free(why);
    return whole;
}

/* Makes the leader crash at a step of its next write. */
static bool begin_at_step(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    struct server *leader = leader_now(s);
    const char *at = FIELD(request, kill_request, at),
               *power = signalling(o)->event == SUPERVISE_KILL ? "" : ", with a power failure";
    enum crash_point step = crash_point_named(slice_str(at));
    if (step < CRASH_PROPOSE || step == CRASH_STEPS) {
        op_refuse(o, EXIT_USAGE, xstrdup("the steps are " CRASH_AT_LIST));
        return false;
    }
    for (size_t i = 0; i < s->n; i++) {
        if (!o->target[i] || &s->servers[i] == leader) continue;
        char *who =
            leader ? xasprintf("; the leader is zoo%d", leader->member->id) : xstrdup("; there is no leader now");
        op_refuse(o, EXIT_REFUSED,
                  xasprintf("zoo%d is not the leader, and --at names a step that only the leader performs%s",
                            s->servers[i].member->id, who));
        free(who);
        return false;
    }
    signalling(o)->at_step = true;
    injected_request(&s->faults, o->fault, (size_t)(leader - s->servers), request);
    o->messages.first = s->message_id + 1;
    server_message_fault(leader, o->fault, request);
    o->messages.last = s->message_id;

    /* The field `at` shows that nothing has happened yet. */
    char *text = xasprintf("zoo%d will be killed at step `%s` of the next %s%s", leader->member->id, at,
                           crash_point_of(step), power);
    send_own(s, TRACE_FAULT, o->since_us, 0,
             json_pack("{s:s, s:s, s:s, s:[i], s:o*}", "verb", o->name, "text", text, "at", at, "targets",
                       leader->member->id, "cut", cut_links(s)));
    free(text);
    return true;
}

/* Returns false if the leader is not a target. The message names it. */
static bool targets_leader(struct op *o, const char *option)
{
    const struct server *leader = leader_now(o->supervisor);
    if (leader && o->target[leader - o->supervisor->servers]) return true;
    op_refuse(o, EXIT_REFUSED,
              leader ? xasprintf("%s needs the leader as a target; the leader is zoo%d", option, leader->member->id)
                     : xasprintf("%s needs the leader as a target; there is no leader now", option));
    return false;
}

/* Returns false if a surviving server could take part in an election in spite of the launcher. */
static bool can_prevent_election(struct op *o)
{
    struct supervisor *s = o->supervisor;
    bool killed[MEMBERS_MOST];
    memcpy(killed, o->target, sizeof killed);
    if (s->cluster->unlisted) {
        op_refuse(
            o, EXIT_REFUSED,
            xstrdup("--outage cannot prevent an election, because some voters were not started by pseudo-cluster"));
        return false;
    }
    for (size_t i = 0; i < s->n; i++) o->target[i] = !killed[i] && s->servers[i].member->n_detours > 0;
    if (!op_able(o, ABLE_TO_LOSE_LINKS)) return false;
    memcpy(o->target, killed, sizeof killed);
    return true;
}

/* Cuts the links between all servers, except those to the targets unless `targets` is set. */
static void separate(struct op *o, bool targets)
{
    json_t *request = json_pack("{s:b}", "leaderless", true);
    for (size_t i = 0; i < o->supervisor->n; i++)
        if (targets || !o->target[i]) injected_request(&o->supervisor->faults, o->fault, i, request);
    json_decref(request);
    faults_apply(o->supervisor);
}

/* Cuts the links between the survivors first. The ensemble still works, because the links to the leader are open. After
 * its end, the survivors cannot exchange votes. */
static bool begin_outage(struct op *o, const json_t *request)
{
    signalling(o)->outage_us = 0; /* op_refuse() ends the operation */
    if (!targets_leader(o, "--outage") || !can_prevent_election(o)) return false;
    signalling(o)->outage_us = FIELD(request, kill_request, outage_us);
    separate(o, false);
    struct bytes text = {0};
    op_put_targets(&text, o);
    bytes_printf(&text, " killed, and no leader is elected for ");
    put_duration(&text, signalling(o)->outage_us);
    char *what = bytes_text(&text);
    op_headline(o, "%s", what);
    free(what);
    return true;
}

static bool prevents_election(const struct supervisor *s)
{
    return memchr(s->links.leaderless, true, sizeof s->links.leaderless) != NULL;
}

/* Lets the servers elect a leader again if the operation prevents that. */
static void end_outage(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (signalling(o)->outage_us == 0) return;
    signalling(o)->outage_us = 0;
    if (!prevents_election(s)) return; /* `heal` has ended it */
    injected_heal(&s->faults, 0, o->name);
    faults_apply(s);
}

/* Applies the event to all targets, and starts measuring the outage. */
static void strike(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    o->since_us = clock_us();
    for (size_t i = 0; i < s->n; i++) {
        const char *refuse;
        if (!o->target[i]) continue;
        signalling(o)->hit_leader |= &s->servers[i] == leader && signalling(o)->event != SUPERVISE_RESUME;
        server_event(&s->servers[i], signalling(o)->event, &refuse);
    }
    bool asked_alone = signalling(o)->hit_leader || (leader_id(s) && !quorum_is_possible(s));
    if (asked_alone) outage_begin(s, o->since_us);
}

/* Returns true when the outage is over. */
static bool outage_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (!signalling(o)->until_us) {
        if (!messages_answered(s)) return false;
        s->acting = o;
        strike(o);
        s->acting = NULL;
        signalling(o)->until_us = o->since_us + signalling(o)->outage_us;
        return false;
    }
    bool lasts = prevents_election(s) && quorum_is_possible(s) && !op_past(o, signalling(o)->until_us);
    /* A killed server that is started again must not take part either. Its links are cut only after the others have
     * detected its end, because a cut link would hide it. */
    if (lasts && none_serves(s) && memchr(s->links.leaderless, false, s->n)) {
        separate(o, true);
    }
    if (!lasts) end_outage(o);
    return !lasts;
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    char *why = NULL;
    bool powerless = FIELD(request, kill_request, power_loss);
    signalling(o)->event = powerless ? SUPERVISE_POWER_LOSS : o->verb->event;
    signalling(o)->was_outage = outage_ends_soon(s);
    int refused = choose(o, FIELD(request, kill_request, target), takes_event, &why);
    if (refused || (why = refusal(o))) {
        op_refuse(o, refused ? refused : EXIT_REFUSED, why);
        return false;
    }
    bool inside = signalling(o)->event == SUPERVISE_POWER_LOSS || *FIELD(request, kill_request, at);
    if (inside && !op_able_inside(o)) return false;
    if (*FIELD(request, kill_request, at)) return begin_at_step(o, request);
    if (FIELD(request, kill_request, outage_us)) return begin_outage(o, request);
    strike(o);
    return true;
}

static bool begin_lose_data(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    signalling(o)->event = SUPERVISE_KILL;
    if (!op_begin_targets(o, request)) return false;
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (!o->target[i] || member_has_data_inside(m)) continue;
        op_refuse(o, EXIT_REFUSED,
                  xasprintf("the data of zoo%d is in %s, but this command deletes data only inside the cluster's "
                            "folder; instead, stop the server, move its data away yourself, and start the server again",
                            m->id, m->data_dir));
        return false;
    }
    char *who = op_targets_text(o);
    op_headline(o, "data deleted: %s", who);
    free(who);
    strike(o);
    return true;
}

static bool targets_all(const struct op *o, bool (*holds)(const struct op *o, const struct server *v))
{
    for (size_t i = 0; i < o->supervisor->n; i++) {
        if (o->target[i] && !holds(o, &o->supervisor->servers[i])) return false;
    }
    return true;
}

static bool is_gone(const struct op *o, const struct server *v)
{
    (void)o;
    return !supervise_alive(v->state);
}

static bool has_exited(const struct op *o, const struct server *v)
{
    return is_gone(o, v) || signalling(o)->exited[v - o->supervisor->servers];
}

static bool is_missed(const struct op *o, const struct server *v)
{
    return signalling(o)->noticed[v - o->supervisor->servers];
}

/* Returns true if the server serves. If it is cut off from the leader, it only needs to accept connections. */
static bool serves_again(const struct op *o, const struct server *v)
{
    struct supervisor *s = o->supervisor;
    const struct server *leader = leader_now(s);
    if (v->state != SERVER_UP || v->view.serving) return v->state == SERVER_UP;
    return v->view.ready && leader && !links_joined(&s->links, (size_t)(v - s->servers), (size_t)(leader - s->servers));
}

static bool listens_again(const struct op *o, const struct server *v)
{
    (void)o;
    return v->state == SERVER_UP && v->view.ready;
}

static bool has_crashed(const struct op *o)
{
    for (size_t i = 0; i < o->supervisor->n; i++) {
        if (o->target[i] && o->supervisor->servers[i].state == SERVER_CRASHED) return true;
    }
    return false;
}

/* Returns true if the server has answered. It may refuse, for example because it does not lead any longer. */
static bool at_step_done(struct op *o)
{
    if (!op_message_done(o)) return false;
    bool members = false;
    for (size_t i = 0; i < o->supervisor->n; i++) {
        if (!o->target[i]) continue;
        if (o->error) injected_heal(&o->supervisor->faults, i, o->name);
        members = strcmp(FIELD(o->supervisor->faults.faults[i], status_faults, dies_at),
                         crash_point_name(CRASH_RECONFIG)) == 0;
    }
    if (!o->error)
        o->note = xasprintf("the leader will be killed when %s\nto wait for the next leader: %s wait leader\n"
                            "to cancel: %s heal",
                            members ? "the membership changes" : "a client writes", o->supervisor->cluster->call,
                            o->supervisor->cluster->call);
    return true;
}

/* Returns true after the time in which the other servers should have detected the failure. */
static bool is_detected(struct op *o)
{
    enum { NOTICE_WITHIN_US = 1000 * 1000 };
    return op_past(o, o->since_us + NOTICE_WITHIN_US);
}

/* Returns true for kill and stop if the targets have exited and the other servers have reacted. */
static bool gone_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (signalling(o)->at_step) return at_step_done(o);
    if (signalling(o)->outage_us && !outage_done(o)) return false;
    /* After an outage, a killed server may have been started again. */
    if (!signalling(o)->until_us && !targets_all(o, has_exited)) return false;
    if (!quorum_is_possible(s)) {
        o->outcome = "no-quorum";
        return none_serves(s) || is_detected(o);
    }
    if (signalling(o)->hit_leader || signalling(o)->was_outage) {
        o->outcome = "write";
        return !outage_ends_soon(s) && all_running_serve(s);
    }
    o->outcome = "untouched";
    return targets_all(o, is_missed) || is_detected(o);
}

/* Ends the wait for a target that will not serve, because the user has set a fault for its recovery. Returns true when
 * that fault is complete. */
static bool struck_done(struct op *o)
{
    const struct signalling *state = signalling(o);
    const char *verb = step_fault_verb(state->struck.fault);
    if (server_by_id(o->supervisor, state->struck_id)->state == SERVER_KILLING) return false;
    o->outcome = "step";
    o->note = xasprintf("zoo%d was %s at step `%s`\nto continue: %s %s zoo%d", state->struck_id,
                        step_fault_done(state->struck.fault), recovery_step_name(state->struck.step),
                        o->supervisor->cluster->call, verb_find(verb)->reverts_by, state->struck_id);
    return true;
}

char *op_overtaken(const struct server *v)
{
    if (v->state != SERVER_DOWN && v->state != SERVER_PAUSED) return NULL;
    return xasprintf("another command has %s zoo%d in the meantime", v->state == SERVER_DOWN ? "stopped" : "paused",
                     v->member->id);
}

bool op_targets_failed(struct op *o)
{
    if (has_crashed(o) && !o->error) o->error = not_serving_text(o->supervisor);
    for (size_t i = 0; i < o->supervisor->n && !o->error; i++)
        if (o->target[i]) o->error = op_overtaken(&o->supervisor->servers[i]);
    if (o->error) o->exit_code = EXIT_FAILED;
    return o->error != NULL;
}

static bool restart_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (signalling(o)->struck_id && !has_crashed(o)) return struck_done(o);
    if (op_targets_failed(o)) return true;
    if (!quorum_is_possible(s)) {
        o->outcome = "no-quorum";
        return targets_all(o, listens_again);
    }
    o->outcome = s->write_us >= o->since_us ? "write" : "untouched";
    return targets_all(o, serves_again) && !outage_ends_soon(s);
}

/* Deletes the data of the targets, which are down, and starts them. */
static bool start_empty(struct op *o)
{
    struct supervisor *s = o->supervisor;
    const char *refuse;
    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        if (!o->target[i]) continue;
        if (!member_drop_data(s->cluster, m, &o->error) || member_make(m, &o->error) != 0) return false;
        server_event(&s->servers[i], SUPERVISE_START, &refuse);
    }
    return true;
}

/* Returns "zoo2 serves again after 71 ms", which the caller frees. */
static char *started_text(const struct op *o)
{
    struct bytes b = {0};
    size_t n = 0;
    for (size_t i = 0; i < o->supervisor->n; i++) n += o->target[i];
    bool serves = strcmp(o->outcome, "no-quorum") != 0;
    op_put_targets(&b, o);
    bytes_printf(&b, "%s after ", !serves ? " started" : n == 1 ? " serves again" : " serve again");
    put_duration(&b, clock_us() - o->since_us);
    if (!serves) bytes_printf(&b, "; there is no quorum");
    return bytes_text(&b);
}

static bool lose_data_done(struct op *o)
{
    if (!signalling(o)->starting_empty) {
        if (!targets_all(o, is_gone)) return false;
        signalling(o)->starting_empty = true;
        if (!start_empty(o)) o->exit_code = EXIT_FAILED;
        return o->exit_code != 0;
    }
    if (!restart_done(o)) return false;
    if (o->exit_code || o->note) return true;
    o->note = started_text(o);
    return true;
}

static bool pause_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    o->outcome = !quorum_is_possible(s) ? "no-quorum" : signalling(o)->hit_leader ? "pending" : "untouched";
    return true;
}

bool op_targets_reported(struct op *o)
{
    /* A server that was paused during its start would ignore the request. */
    struct supervisor *s = o->supervisor;
    if (!targets_all(o, listens_again)) return false;
    if (!o->status_id) {
        o->status_id = ++s->status_id;
        for (size_t i = 0; i < s->n; i++)
            if (o->target[i]) server_request_status(&s->servers[i], o->status_id);
    }

    for (size_t i = 0; i < s->n; i++)
        if (o->target[i] && s->servers[i].view.status_id < o->status_id) return false;
    return true;
}

static bool resume_done(struct op *o)
{
    struct supervisor *s = o->supervisor;
    if (signalling(o)->struck_id && !has_crashed(o)) return struck_done(o);
    if (op_targets_failed(o)) return true;
    if (!op_targets_reported(o)) return false;
    if (!quorum_is_possible(s)) {
        o->outcome = "no-quorum";
        return true;
    }
    o->outcome = s->write_us >= o->since_us ? "write" : "untouched";
    return targets_all(o, serves_again) && !outage_ends_soon(s);
}

/* Records that a server has exited, that the leader has lost a learner, or that a target has reached the step of a
 * fault. */
static void note_event(struct op *o, const struct event_line *event)
{
    const struct server *from = event->kind == TRACE_STEP ? server_by_id(o->supervisor, event->sid) : NULL;
    if (from && o->target[from - o->supervisor->servers]) {
        signalling(o)->struck_id = from->member->id;
        signalling(o)->struck = at_step_of(event->line);
    }
    const struct server *ended = event->kind == TRACE_EXITED ? server_by_id(o->supervisor, event->sid) : NULL;
    if (ended) signalling(o)->exited[ended - o->supervisor->servers] = true;
    if (event->kind != TRACE_LOST_LEARNER) return;
    const struct server *peer = server_by_id(o->supervisor, FIELD_OR(event, TRACE_LOST_LEARNER, peer, -1));
    if (peer) signalling(o)->noticed[peer - o->supervisor->servers] = true;
}

#define OP_SIGNALLING .flags = VERB_REPORT, .state_size = sizeof(struct signalling), .on_event = note_event
const struct op_type fault_ops[] = {
    {"kill", begin, gone_done, OP_SIGNALLING, .event = SUPERVISE_KILL, .drop = end_outage},
    {"stop", begin, gone_done, OP_SIGNALLING, .event = SUPERVISE_STOP},
    {"restart", begin, restart_done, OP_SIGNALLING, .event = SUPERVISE_RESTART},
    {"lose-data", begin_lose_data, lose_data_done, OP_SIGNALLING},
    {"pause", begin, pause_done, OP_SIGNALLING, .event = SUPERVISE_PAUSE},
    {"resume", begin, resume_done, OP_SIGNALLING, .event = SUPERVISE_RESUME},
    {0}};
