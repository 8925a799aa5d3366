/* Finds the request that a fault has failed, and follows its client. */
#include "launcher/tools/explore/judge/aftermath.h"

/* --- the requests of one session --- */

const struct logged *session_next_request(const struct request_log *l, const struct logged *r)
{
    for (size_t at = r->next; at; at = l->list[at].next)
        if (finding_is_of_program(&l->list[at])) return &l->list[at];
    return NULL;
}

const struct logged *session_next_write(const struct request_log *l, const struct logged *r)
{
    do r = session_next_request(l, r);
    while (r && !r->writes);
    return r;
}

bool requests_are_alike(const struct logged *a, const struct logged *b)
{
    return strcmp(a->name, b->name) == 0;
}

struct request_part first_operation(const struct logged *r)
{
    struct logged_ops ops = logged_ops(r);
    struct request_part op = {.path = SLICE_NULL, .data = SLICE_NULL};
    logged_op_next(&ops, &op);
    return op;
}

/* --- the failed request --- */

/* The event for a client's own write precedes the reply to that write, so a lost event loses both. */
static const struct logged *write_behind_event(const struct request_log *l, const struct logged *event)
{
    for (const struct logged *r = event; r-- > l->list;) {
        bool is_open = r->answer.len == 0 || r->answered_us >= event->at_us;
        if (r->session == event->session && r->writes && is_open) return r;
    }
    return NULL;
}

static void find_twin(struct aftermath *a, const struct logged *r)
{
    for (size_t i = 0; i < a->usual->n_logs && !a->twin; i++) {
        a->twin = request_log_find(&a->usual->logs[i], r->name, r->nth);
        a->twin_log = &a->usual->logs[i];
    }
}

struct aftermath aftermath_of(const struct evidence *e, const struct baseline *usual, const struct judgement *j,
                              const struct logged *hit)
{
    enum point_fault fault = e->point->fault;
    enum point_effect effect = fault_effect(fault);
    struct aftermath a = {e, usual, j, &e->log, e->log.list + e->log.n, fault, .hit = hit};

    if (fault_has(fault, POINT_AFTER_REPLY)) {
        find_twin(&a, hit);
        a.failed = a.twin = a.twin ? session_next_request(a.twin_log, a.twin) : NULL;
        return a;
    }

    if (fault_has(fault, POINT_DISCONNECTS)) a.failed = hit->is_event ? write_behind_event(a.log, hit) : hit;
    find_twin(&a, a.failed ? a.failed : hit);
    a.is_received = a.failed != NULL;

    /* The reply to a late write is not recorded, so its result is taken from a run without the fault. */
    if (a.failed && effect != LOSES_REQUEST) {
        const struct logged *answered = a.failed->answer.len > 0 ? a.failed : a.twin;
        a.is_applied = !answered || logged_succeeded(answered);
    }
    return a;
}

/* --- the requests after the fault --- */

const struct logged *aftermath_next(const struct aftermath *a, const struct logged *from)
{
    bool may_have_new_session = fault_has(a->fault, POINT_ENDS_SESSION);
    for (const struct logged *r = from + 1; r < a->end; r++) {
        bool is_successor = may_have_new_session && logged_by_successor(a->log, a->hit, r);
        if (finding_is_of_program(r) && (is_successor || logged_same_client(a->log, a->hit, r))) return r;
    }
    return NULL;
}

const struct logged *aftermath_repetition(const struct aftermath *a)
{
    const struct logged *r = aftermath_next(a, a->hit);
    while (r && !requests_are_alike(r, a->failed)) r = aftermath_next(a, r);
    return r;
}

bool aftermath_applied(const struct aftermath *a, const struct logged *r)
{
    return r == a->failed ? a->is_applied : r->writes && logged_succeeded(r);
}
