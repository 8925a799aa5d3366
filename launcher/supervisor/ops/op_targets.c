/* The targets of an operation: selects them, checks that the operation is possible for them, and signals them. */
#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/cluster/targets.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/ops/start_advice.h"
#include "launcher/supervisor/process/data_health.h"
#include "launcher/supervisor/process/outage.h"
#include "launcher/supervisor/process/status.h"
#include "launcher/system/text.h"
#include "os/clock.h"

/* --- selection --- */

/* Returns the role by which a target such as `follower` selects the server. */
static enum role selectable_role(const struct server *v, const struct server *leader)
{
    if (v == leader) return v->view.role;
    if (v->state != SERVER_UP) return ROLE_NONE;

    /* Any other server that claims to lead has no quorum yet, or has been replaced. */
    return v->view.role == ROLE_LEADER ? ROLE_LOOKING : v->view.role;
}

/* Marks the servers that the text selects. `all` and `random` select only eligible servers. Returns 0, or an exit code
 * with *why. */
static int choose(struct op *o, const char *text, const bool *eligible, const struct server *leader, char **why)
{
    struct supervisor *s = o->supervisor;
    struct candidate candidates[MEMBERS_MOST];
    size_t index_of[MEMBERS_MOST], n = 0;
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->member->membership == MEMBER_GONE) continue;
        index_of[n] = i;
        candidates[n++] = (struct candidate){.id = v->member->id,
                                             .role = selectable_role(v, leader),
                                             .paused_as = v->state == SERVER_PAUSED ? v->view.role : ROLE_NONE,
                                             .able = eligible[i],
                                             .down = supervise_down(v->state)};
    }

    int result = targets_choose(text, candidates, n, &s->rnd, why);
    for (size_t i = 0; i < n; i++) o->target[index_of[i]] = candidates[i].chosen;
    if (result == 0) return 0;
    if (result == -1) return EXIT_USAGE;

    /* `status` shows a leader, so the message must explain why no server matches. */
    bool leader_is_foreign = !leader && has_leader(s);
    if (leader_is_foreign && strstr(text, "leader")) {
        char *cause = *why;
        *why =
            xasprintf("%s; the leader is zoo%" PRId64 ", which was not started by pseudo-cluster", cause, leader_id(s));
        free(cause);
    }
    return EXIT_REFUSED;
}

int op_choose_among(struct op *o, const char *text, const bool *eligible, char **why)
{
    return choose(o, text, eligible, leader_now(o->supervisor), why);
}

int op_choose_members(struct op *o, const char *text, bool running, char **why)
{
    struct supervisor *s = o->supervisor;
    bool eligible[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < s->n; i++) eligible[i] = !running || s->servers[i].state == SERVER_UP;
    return op_choose_among(o, text, eligible, why);
}

bool op_begin_targets(struct op *o, const json_t *request)
{
    char *why = NULL;
    int exit_code = op_choose_members(o, FIELD(request, target_request, target), false, &why);
    if (exit_code) return op_refuse(o, exit_code, why);
    return true;
}

bool op_begin_running(struct op *o, const json_t *request)
{
    char *why = NULL;
    int exit_code = op_choose_members(o, FIELD(request, target_request, target), true, &why);
    if (exit_code) return op_refuse(o, exit_code, why);

    targets_each(v, o) {
        if (v->state == SERVER_UP) continue;
        why = xasprintf("zoo%d is %s; this command needs a running server", v->member->id, server_state_word(v));
        return op_refuse(o, EXIT_REFUSED, why);
    }
    return true;
}

/* --- signals --- */

/* Returns the server that the target `leader` selects, or NULL. `resume leader` selects the leader that was paused,
 * even if the others have replaced it. */
static const struct server *leader_for(struct supervisor *s, enum supervise_event event)
{
    if (event != SUPERVISE_RESUME) return leader_now(s);
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (v->state == SERVER_PAUSED && v->view.role == ROLE_LEADER) return v;
    }
    return leader_now(s);
}

/* Returns why the state of the server does not allow the event, and what is possible instead. The caller frees it. */
static char *wrong_state_text(struct op *o, const struct server *v, enum supervise_event event, const bool *eligible)
{
    const struct supervisor *s = o->supervisor;
    int others[MEMBERS_MOST];
    size_t n = 0;
    for (size_t i = 0; i < s->n; i++)
        if (eligible[i]) others[n++] = s->servers[i].member->id;

    struct bytes text = {0};
    const char *state =
        server_is_damaged(v) ? "is " STATE_DAMAGED " and does not run" : supervise_next(v->state, event).why;
    bytes_printf(&text, "zoo%d %s", v->member->id, state);
    if (event == SUPERVISE_RESUME && !supervise_alive(v->state)) {
        char *advice = op_advise_start(o, v);
        bytes_printf(&text, "; %s", advice);
        free(advice);
    } else if (n > 0) {
        bytes_printf(&text, "; `%s` applies to ", o->name);
        put_server_names(&text, others, n);
        bytes_printf(&text, " now");
    } else {
        bytes_printf(&text, ", and no other server is in a state that allows `%s`", o->name);
    }
    return bytes_text(&text);
}

bool op_choose_for_signal(struct op *o, const json_t *request, enum supervise_event event)
{
    struct supervisor *s = o->supervisor;
    bool eligible[MEMBERS_MOST] = {false};
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        bool is_member = v->member->membership != MEMBER_GONE;
        eligible[i] = is_member && supervise_next(v->state, event).action != ACTION_REFUSE;
    }

    char *why = NULL;
    int exit_code = choose(o, FIELD(request, target_request, target), eligible, leader_for(s, event), &why);
    if (exit_code) return op_refuse(o, exit_code, why);

    /* A command acts on all its targets or on none. */
    targets_each(v, o) {
        if (!eligible[server_index(v)]) return op_refuse(o, EXIT_REFUSED, wrong_state_text(o, v, event, eligible));
    }

    /* A power failure is not a signal: the server itself discards its data since the last fsync. */
    if (event == SUPERVISE_POWER_LOSS) return op_able_inside(o);
    return true;
}

/* Writes are unavailable from now on, although no server has detected it yet. */
static void measure_outage(struct op *o, bool loses_leader)
{
    struct supervisor *s = o->supervisor;
    bool loses_quorum = has_leader(s) && !quorum_is_possible(s);
    if (loses_leader || loses_quorum) outage_begin(s, o->since_us);
}

void op_signal_targets(struct op *o, enum supervise_event event)
{
    bool loses_leader = op_targets_leader(o);

    /* The times that the command prints count from the signal. */
    o->since_us = clock_us();
    op_submit(o, (struct job){.kind = JOB_SIGNAL, .servers = op_target_set(o), .signal = event}, NULL);
    measure_outage(o, loses_leader);
}

void op_start_targets(struct op *o, struct start_request request)
{
    bool loses_leader = op_targets_leader(o);
    o->since_us = clock_us();
    op_submit_start(o, request);
    measure_outage(o, loses_leader);
}

void op_change_targets(struct op *o, struct job description, const struct job_steps *steps)
{
    bool loses_leader = op_targets_leader(o);
    o->since_us = clock_us();
    description.kind = JOB_CHANGE;
    description.servers = op_target_set(o);
    description.scope = SCOPE_DATA;
    description.signal = SUPERVISE_KILL;
    op_submit(o, description, steps);
    measure_outage(o, loses_leader);
}

/* --- what the engine of a server supports --- */

static bool refuse_engine(struct op *o, const struct member *m, const char *why)
{
    return op_refuse(o, EXIT_REFUSED, xasprintf("zoo%d runs %s: %s", m->id, member_kind(m->engine)->title, why));
}

bool op_servers_able(struct op *o, const bool *servers, enum ability what)
{
    const struct supervisor *s = o->supervisor;

    /* The server that opens a connection redirects it, so a fault of such a link also depends on its other end. */
    bool is_redirected = false;
    for (size_t i = 0; i < s->n; i++) is_redirected |= servers[i] && s->servers[i].member->n_detours > 0;
    bool needs_peers = is_redirected && what == ABLE_TO_LOSE_LINKS;

    for (size_t i = 0; i < s->n; i++) {
        const struct member *m = s->servers[i].member;
        const struct member_kind *kind = member_kind(m->engine);
        bool is_needed = servers[i] || (needs_peers && s->servers[i].state == SERVER_UP);
        if (!is_needed || !kind->cannot) continue;

        const char *why = kind->cannot(m, what);
        if (why) return refuse_engine(o, m, why);
    }
    return true;
}

bool op_able(struct op *o, enum ability what)
{
    return op_servers_able(o, o->target, what);
}

bool op_able_inside(struct op *o)
{
    if (!o->fault->not_in_apache) return true;
    targets_each(v, o) {
        if (member_kind(v->member->engine)->is_jvm) return refuse_engine(o, v->member, o->fault->not_in_apache);
    }
    return true;
}

/* --- the selected servers --- */

struct server *op_next_target(const struct op *o, const struct server *after)
{
    for (size_t i = after ? server_index(after) + 1 : 0; i < o->supervisor->n; i++)
        if (o->target[i]) return &o->supervisor->servers[i];
    return NULL;
}

member_set op_target_set(const struct op *o)
{
    member_set set = 0;
    targets_each(v, o) set |= server_bit(v);
    return set;
}

bool op_targets_leader(const struct op *o)
{
    const struct server *leader = leader_now(o->supervisor);
    return leader && o->target[server_index(leader)];
}

bool op_any_target_is(const struct op *o, enum server_state state)
{
    targets_each(v, o) {
        if (v->state == state) return true;
    }
    return false;
}

bool op_targets_listen(const struct op *o)
{
    targets_each(v, o) {
        if (v->state != SERVER_UP || !v->view.ready) return false;
    }
    return true;
}

bool op_targets_reported(struct op *o)
{
    /* A server that was paused during its start would ignore the request. */
    if (!op_targets_listen(o)) return false;
    if (!o->status_id) {
        o->status_id = ++o->supervisor->status_id;
        targets_each(v, o) server_request_status(v, o->status_id);
    }

    targets_each(v, o) {
        if (v->view.status_id < o->status_id) return false;
    }
    return true;
}

json_t *op_target_ids(const struct op *o)
{
    json_t *ids = json_array();
    targets_each(v, o) json_array_append_new(ids, json_integer(v->member->id));
    return ids;
}

void op_put_targets(struct bytes *b, const struct op *o)
{
    int ids[MEMBERS_MOST];
    size_t n = 0;
    targets_each(v, o) ids[n++] = v->member->id;
    if (n > 0) put_server_names(b, ids, n);
}

char *op_targets_text(const struct op *o)
{
    struct bytes text = {0};
    op_put_targets(&text, o);
    return bytes_text(&text);
}
