/* Reverts faults after the duration of --for. The supervisor then sends itself the request that a user would send
 * (`heal`, `restart` or `resume`) with a connection of its own, so that it is logged and recorded like any other
 * request. */
#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"
#include "launcher/supervisor/ops/op_jobs.h"
#include "launcher/supervisor/ops/ops.h"
#include "launcher/supervisor/process/control.h"
#include "os/clock.h"

struct ending {
    struct list link;
    struct supervisor *of;
    const struct fault *fault;
    bool target[MEMBERS_MOST]; /* by index */
    char *client;              /* the one client that the fault follows, or "" */
    int64_t lasts_us, due_us;
    struct event *due;
    bool is_due; /* its time has passed */
};

static void ending_free(struct ending *e)
{
    list_remove(&e->link);
    event_free(e->due);
    free(e->client);
    free(e);
}

/* Cancels earlier reversions of the same verb for the same servers and the same client, because only the last request
 * counts. */
static void forget(struct op *o, const char *client)
{
    list_each_safe(l, &o->supervisor->endings) {
        struct ending *e = list_entry(l, struct ending, link);
        bool same = e->fault == o->fault && strcmp(e->client, client) == 0, any = false, had = false;
        for (size_t i = 0; i < o->supervisor->n; i++) {
            had |= e->target[i];
            e->target[i] &= !(same && o->target[i]);
            any |= e->target[i];
        }
        if (!any && (had || same)) ending_free(e); /* a fault that belongs to no server has no targets */
    }
}

/* Returns true if the server still has the fault, which another command may have ended. The request for several servers
 * would be refused as a whole because of one of them. */
static bool lasts(const struct ending *e, const struct server *v)
{
    const char *verb = e->fault->verb.reverts_by;
    if (v->member->membership == MEMBER_GONE) return false;
    if (strcmp(verb, "resume") == 0) return v->state == SERVER_PAUSED;
    if (strcmp(verb, "restart") == 0) return v->state != SERVER_RESTARTING;
    return *e->client || fault_is_in(e->fault, v->of->faults.faults[v - v->of->servers]);
}

/* An owner may start the server itself, which cancels the ending. So the request is sent only when it need not wait. */
static bool must_wait(const struct ending *e)
{
    member_set starting = 0;
    for (size_t i = 0; i < e->of->n; i++)
        if (e->target[i] && strcmp(e->fault->verb.reverts_by, "restart") == 0) starting |= member_bit((int)i);
    return start_must_wait(e->of, NULL, starting);
}

static void revert(struct ending *e)
{
    struct supervisor *s = e->of;
    struct bytes targets = {0};
    for (size_t i = 0; i < s->n; i++) {
        const struct server *v = &s->servers[i];
        if (e->target[i] && lasts(e, v)) bytes_printf(&targets, "%s%d", targets.len ? "," : "", v->member->id);
    }

    /* A fault that belongs to no server has no targets. */
    char *who = bytes_text(&targets);
    bool is_needed = *who || !memchr(e->target, true, sizeof e->target);
    struct command_client *c = is_needed ? client_add_own(s) : NULL;
    if (c) {
        json_t *request = OBJECT(heal_request, (cmd, e->fault->verb.reverts_by), (target, who),
                                 (only, e->fault->verb.name), (after_us, e->lasts_us));
        if (*e->client) FIELD_SET(request, heal_request, client, e->client);

        /* The operation begins at once, because another command could otherwise change a target in between. It may
         * cancel endings, so this one leaves the list first. */
        ending_free(e);
        op_begin(c, request);
        json_decref(request);
    } else {
        ending_free(e);
    }
    free(who);
}

static void on_due(evutil_socket_t fd, short what, void *arg)
{
    (void)fd;
    (void)what;
    struct ending *e = arg;
    e->is_due = true;
    if (!must_wait(e)) revert(e);
}

/* A reversion can cancel other endings, so each iteration begins at most one. */
void endings_end_iteration(struct supervisor *s)
{
    list_each(l, &s->endings) {
        struct ending *e = list_entry(l, struct ending, link);
        if (!e->is_due || must_wait(e)) continue;
        revert(e);
        supervisor_end_iteration_soon(s);
        return;
    }
}

void endings_server_starts(const struct server *v)
{
    size_t at = (size_t)(v - v->of->servers);
    list_each_safe(l, &v->of->endings) {
        struct ending *e = list_entry(l, struct ending, link);
        if (!e->target[at] || strcmp(e->fault->verb.reverts_by, "heal") == 0) continue;
        e->target[at] = false;
        if (!memchr(e->target, true, sizeof e->target)) ending_free(e);
    }
}

json_t *endings_json(struct supervisor *s)
{
    json_t *all = json_array();
    list_each(l, &s->endings) {
        const struct ending *e = list_entry(l, struct ending, link);
        bool is_active = false;
        for (size_t i = 0; i < s->n; i++) is_active |= e->target[i] && lasts(e, &s->servers[i]);
        if (is_active)
            json_array_append_new(
                all, OBJECT(status_ending, (verb, e->fault->verb.name), (client, e->client), (due_us, e->due_us)));
    }
    return all;
}

void ending_plan(struct op *o, int64_t lasts_ms, const char *client)
{
    forget(o, client);
    if (lasts_ms <= 0 || !o->fault || !o->fault->verb.reverts_by) return;
    struct ending *e = xcalloc(1, sizeof *e);
    struct timeval in = {lasts_ms / 1000, lasts_ms % 1000 * 1000};
    e->of = o->supervisor;
    e->fault = o->fault;
    e->client = xstrdup(client);
    e->lasts_us = lasts_ms * 1000;
    e->due_us = clock_us() + e->lasts_us;
    memcpy(e->target, o->target, sizeof e->target);
    e->due = evtimer_new(o->supervisor->base, on_due, e);
    event_add(e->due, &in);
    list_append(&o->supervisor->endings, &e->link);
}
