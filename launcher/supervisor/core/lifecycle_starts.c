/* Applies the rule for starts (start_rule.h) to the requests of jobs.
 *
 * Each start leads through the state SERVER_DEFERRED, and only this file releases a server from it. So the rule works
 * for each engine, and changes no file. */
#include <string.h>

#include "launcher/supervisor/core/lifecycle_private.h"

/* --- the scene --- */

struct start_scene lifecycle_scene(const struct lifecycle *l, const struct ensemble_facts *e, member_set wanted)
{
    const member_set loading = lifecycle_in_state(l, SERVER_STARTING) | lifecycle_in_state(l, SERVER_RESTARTING);
    struct start_scene scene = {.quorum = e->quorum,
                                .voters = e->voters,
                                .running = lifecycle_in_state(l, SERVER_UP) & ~wanted,
                                .loading = loading & ~wanted,
                                .paused = lifecycle_in_state(l, SERVER_PAUSED)};
    memcpy(scene.reaches, e->reaches, sizeof scene.reaches);
    return scene;
}

static void add_disks(struct start_scene *scene, const struct disk_facts *disks)
{
    memcpy(scene->ends, disks->ends, sizeof scene->ends);
    scene->abandoned = disks->abandoned;
    scene->acknowledged = disks->acknowledged;
}

bool lifecycle_needs_ends(const struct lifecycle *l, const struct ensemble_facts *e, member_set wanted)
{
    const member_set exiting = lifecycle_in_state(l, SERVER_STOPPING) | lifecycle_in_state(l, SERVER_KILLING);
    return !e->is_led && is_quorum(e->quorum, wanted | (lifecycle_alive(l) & ~exiting));
}

/* Returns true if the facts about the disks suffice for a decision. Otherwise asks for them, as soon as possible. */
static bool has_disks(struct lifecycle_call *c, member_set wanted, const void *command)
{
    /* During a change, a disk can look empty although it will have the newest data. */
    const struct lifecycle *l = c->core;
    const bool needs_ends = lifecycle_needs_ends(l, c->ensemble, wanted);
    if (needs_ends && lifecycle_is_changing(l)) return false;
    if (l->has_disks && (!needs_ends || l->disks.source != ENDS_SKIPPED)) return true;

    lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_READ, .command = command, .with_ends = needs_ends});
    return false;
}

/* --- a request --- */

/* Returns the servers that stay down until the user has chosen a history. */
static member_set awaiting_choice(const struct lifecycle *l, const struct start_request *request)
{
    return request->awaits_choice ? request->start & l->disks.conflicting : 0;
}

struct start_preview lifecycle_preview(const struct lifecycle *l, const struct ensemble_facts *e,
                                       const struct start_request *request)
{
    const member_set wanted = (request->start | request->resume) & ~awaiting_choice(l, request);
    struct start_scene scene = lifecycle_scene(l, e, wanted);
    scene.paused &= ~request->start;
    add_disks(&scene, &l->disks);
    const struct start_decision decision = start_decide(&scene, wanted, request->policy);

    /* A complete server is deferred while its lost writes are copied, and starts afterwards. */
    const member_set present = scene.running | scene.loading | wanted | lifecycle_in_state(l, SERVER_DEFERRED);
    return (struct start_preview){.decision = decision, .has_data = (decision.complete & present) != 0};
}

void starts_refuse(struct lifecycle_call *c, int server, enum start_notice notice, member_set others)
{
    struct lifecycle *l = c->core;
    const void *command = l->servers[server].starter;
    if (l->servers[server].state == SERVER_DEFERRED) lifecycle_move(c, server, SUPERVISE_STOP, command);
    l->resuming &= ~member_bit(server);
    l->refused |= member_bit(server);
    lifecycle_emit(
        c, (struct lifecycle_output){
               .kind = OUTPUT_NOTICE, .command = command, .server = server, .notice = notice, .others = others});
}

/* Names the empty servers if the order of the starts protects the data against them. */
static void announce(struct lifecycle_call *c, const void *command, const struct start_request *request,
                     const struct start_preview *preview)
{
    const struct start_decision *decision = &preview->decision;
    const member_set present = request->start | request->resume | lifecycle_in_state(c->core, SERVER_UP);
    const bool is_protected = request->policy == START_KEEP_DATA && preview->has_data && !decision->refuse;
    const bool has_order = decision->defer || member_count(request->start) > 1;
    if (!(decision->empty & present) || !is_protected || !has_order) return;

    lifecycle_emit(c, (struct lifecycle_output){.kind = OUTPUT_NOTICE,
                                                .command = command,
                                                .notice = NOTICE_PRECEDENCE,
                                                .servers = decision->empty & present,
                                                .others = decision->complete});
}

/* Returns the part of a request that is still possible. Its job may have waited, so the servers can be in any state. */
static struct start_request possible_part(const struct lifecycle *l, struct start_request request)
{
    request.resume &= lifecycle_in_state(l, SERVER_PAUSED);
    request.start &= ~l->removed;
    indexes_each(i, request.start) {
        if (!request.restarts && !supervise_down(l->servers[i].state)) request.start &= ~member_bit(i);
    }
    return request;
}

bool starts_request(struct lifecycle_call *c, struct job *job)
{
    struct lifecycle *l = c->core;
    struct start_request request = possible_part(l, job->start);
    if (!(request.start | request.resume)) return true;
    if (!has_disks(c, request.start | request.resume, job->command)) return false;

    const struct start_preview preview = lifecycle_preview(l, c->ensemble, &request);
    const bool protects_absent = !preview.has_data || preview.decision.contested;
    if (request.gives_up_absent && protects_absent) request.policy = START_ACCEPT_LOSS;
    announce(c, job->command, &request, &preview);

    job->started = request.resume;
    indexes_each(i, request.start) {
        const enum supervise_event event = supervise_alive(l->servers[i].state) ? SUPERVISE_RESTART : SUPERVISE_START;
        if (lifecycle_move(c, i, event, job->command)) job->started |= member_bit(i);
    }
    indexes_each(i, job->started) l->servers[i].starter = job->command;
    l->resuming |= request.resume & lifecycle_in_state(l, SERVER_PAUSED);
    l->refused &= ~job->started;
    l->keeping = request.policy == START_KEEP_DATA ? l->keeping | job->started : l->keeping & ~job->started;

    indexes_each(i, awaiting_choice(l, &request) & job->started) {
        starts_refuse(c, i, NOTICE_CONFLICT, l->disks.conflicting);
    }
    return true;
}

/* --- the servers that wait --- */

static void decide(struct lifecycle_call *c, member_set wanted, enum start_policy policy)
{
    struct lifecycle *l = c->core;
    const struct ensemble_facts *e = c->ensemble;
    if (!wanted) return;
    if (!e->is_led && !has_disks(c, wanted, l->servers[lowest_from(wanted, 0)].starter)) return;

    struct start_scene scene = lifecycle_scene(l, e, wanted);
    if (!e->is_led) add_disks(&scene, &l->disks);
    const struct start_decision decision = start_decide(&scene, wanted, policy);

    /* For an election, the rule relies on each server that it starts. So it decides again when all of them can. */
    const member_set spawning = decision.start & lifecycle_in_state(l, SERVER_DEFERRED);
    member_set held = spawning & lifecycle_in_use(l);
    indexes_each(i, spawning) held |= lifecycle_copy(c, member_bit(i), l->servers[i].starter);
    if (held && !e->is_led) return;

    indexes_each(i, wanted) {
        const struct lifecycle_server *v = &l->servers[i];
        if (decision.contested & member_bit(i))
            starts_refuse(c, i, NOTICE_CONTESTED, scene.abandoned);
        else if (decision.refuse & member_bit(i))
            starts_refuse(c, i, NOTICE_INCOMPLETE, decision.complete);
        else if (decision.start & ~held & member_bit(i))
            lifecycle_move(c, i, v->state == SERVER_PAUSED ? SUPERVISE_RESUME : SUPERVISE_RELEASE, v->starter);
    }
}

void starts_decide(struct lifecycle_call *c)
{
    struct lifecycle *l = c->core;
    const member_set waiting = lifecycle_in_state(l, SERVER_DEFERRED) | l->resuming;
    const size_t before = c->update->n;
    decide(c, waiting & ~l->keeping, START_ACCEPT_LOSS);
    if (c->update->n == before) decide(c, waiting & l->keeping, START_KEEP_DATA);
}
