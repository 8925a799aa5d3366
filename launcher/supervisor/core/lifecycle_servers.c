/* The steps of the supervisor's core that concern one server: its process, its deadline and the copy of its lost
 * writes. */
#include <assert.h>

#include "base/xalloc.h"
#include "launcher/supervisor/core/lifecycle_private.h"

/* A server that does not stop within this time is killed. */
enum { STOP_WITHIN_US = 5 * 1000 * 1000 };
/* The timeout of a simulated power failure is long, because a kill during it would leave files in a state that no disk
 * can have. */
enum { LOSE_POWER_WITHIN_US = 60 * 1000 * 1000 };

void lifecycle_emit(struct lifecycle_call *c, struct lifecycle_output output)
{
    struct lifecycle_update *u = c->update;
    if (u->n == u->room) {
        u->room = u->room ? 2 * u->room : MEMBERS_MAX;
        u->outputs = xrealloc(u->outputs, u->room * sizeof *u->outputs);
    }
    u->outputs[u->n++] = output;
}

member_set lifecycle_in_state(const struct lifecycle *l, enum server_state state)
{
    member_set set = 0;
    for (int i = 0; i < MEMBERS_MAX; i++)
        if (l->servers[i].state == state) set |= member_bit(i);
    return set;
}

member_set lifecycle_alive(const struct lifecycle *l)
{
    return ~(lifecycle_in_state(l, SERVER_DOWN) | lifecycle_in_state(l, SERVER_CRASHED));
}

/* --- copies of lost writes --- */

member_set lifecycle_copy(struct lifecycle_call *c, member_set servers, const void *command)
{
    struct lifecycle *l = c->core;
    const member_set missing = c->ensemble->may_have_forked ? servers & ~(l->copied | l->copying) : 0;
    indexes_each(i, missing) {
        lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_COPY, .command = command, .server = i});
    }
    l->copying |= missing;
    return servers & l->copying;
}

void lifecycle_abort_copies(struct lifecycle_call *c, member_set servers)
{
    struct lifecycle *l = c->core;
    indexes_each(i, servers & l->copying) {
        lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_ABORT_COPY, .server = i});
    }
    l->copying &= ~servers;
    l->copied &= ~servers;
}

/* --- the process --- */

static void set_deadline(struct lifecycle_call *c, int server, int64_t within_us, const void *command)
{
    c->core->servers[server].deadline_us = c->now_us + within_us;
    c->core->servers[server].stopper = command;
}

bool lifecycle_move(struct lifecycle_call *c, int server, enum supervise_event event, const void *command)
{
    struct lifecycle *l = c->core;
    struct lifecycle_server *v = &l->servers[server];
    const struct supervise_move move = supervise_next(v->state, event);
    if (move.action == ACTION_REFUSE) return false;

    /* A copy and a resumption belong to the state in which they were requested. */
    struct lifecycle_output output = {.command = command, .server = server, .state = move.next};
    if (move.next != v->state) {
        lifecycle_abort_copies(c, member_bit(server));
        l->resuming &= ~member_bit(server);
        v->state = move.next;
        output.kind = OUTPUT_STATE;
        lifecycle_emit(c, output);
    }

    if (event == SUPERVISE_EXITED || event == SUPERVISE_LATE) v->deadline_us = 0;
    if (move.action == ACTION_TERM || move.action == ACTION_CONT_TERM) set_deadline(c, server, STOP_WITHIN_US, command);
    if (move.action == ACTION_CUT_POWER) set_deadline(c, server, LOSE_POWER_WITHIN_US, command);
    if (move.action == ACTION_NONE) return true;

    assert(move.action != ACTION_SPAWN || !(l->is_ending || (l->removed & member_bit(server))));
    output.kind = move.action == ACTION_SPAWN ? OUTPUT_SPAWN : OUTPUT_SIGNAL;
    output.action = move.action;
    output.event = event;
    lifecycle_emit(c, output);
    return true;
}

void lifecycle_expect_exit(struct lifecycle_call *c, int server, const void *command)
{
    const struct lifecycle_server *v = &c->core->servers[server];
    if (v->state == SERVER_STOPPING && !v->deadline_us) set_deadline(c, server, STOP_WITHIN_US, command);
}

void lifecycle_check_deadlines(struct lifecycle_call *c)
{
    for (int i = 0; i < MEMBERS_MAX; i++) {
        const struct lifecycle_server *v = &c->core->servers[i];
        if (v->deadline_us && v->deadline_us <= c->now_us) lifecycle_move(c, i, SUPERVISE_LATE, v->stopper);
    }
}

int64_t lifecycle_deadline(const struct lifecycle *l)
{
    int64_t earliest = 0;
    for (int i = 0; i < MEMBERS_MAX; i++) {
        const int64_t at_us = l->servers[i].deadline_us;
        if (at_us && (!earliest || at_us < earliest)) earliest = at_us;
    }
    return earliest;
}
