/* Counts how often each instance has gained sessions, and decides whether a fault is repeated. */
#include "launcher/tools/drill/further_sessions.h"

#include <string.h>

struct routine_difference *further_sessions_in(const struct trial_judgement *j)
{
    for (size_t i = 0; i < j->differences.n && j->kind == JUDGED_ROUTINE; i++) {
        struct routine_difference *d = &j->differences.all[i];
        if (d->item->rule == RULE_SESSIONS && d->found > d->expected) return d;
    }
    return NULL;
}

void further_sessions_excuse(struct trial_judgement *j)
{
    struct routine_difference *d = further_sessions_in(j);
    if (!d) return;

    size_t n_later = --j->differences.n - (size_t)(d - j->differences.all);
    memmove(d, d + 1, n_later * sizeof *d);
    j->has_further_session = true;
    if (j->differences.n == 0) j->kind = JUDGED_BACK;
}

static void add_gain(struct further_sessions *f, const struct drill_options *o, int instance)
{
    /* Unknown sessions can belong to any instance, and each instance may gain once. */
    if (++f->gains[instance] > (instance ? 1 : o->instances) && !f->has_leak) {
        f->has_leak = true;
        f->leaker = instance;
    }
    if (f->n_strikes == 1 && !f->first_gainer) f->first_gainer = instance;
    f->has_gained = true;
}

void further_sessions_take(struct further_sessions *f, const struct drill_trial *trial, const struct strike *strike,
                           const struct trial_judgement *j)
{
    const struct drill_options *o = strike->testbed->options;
    if (f->n_strikes++ == 0) {
        for (int instance = 0; instance <= o->instances; instance++)
            f->before[instance] = strike->routine->sessions[instance].most;
        f->first_struck = strike->instance;
        f->is_first_due = strike->instance && trial->fault->strikes != STRIKES_INSTANCE;
    } else if (strike->instance == f->first_struck) {
        f->is_first_due = false;
    }

    bool has_more = further_sessions_in(j) != NULL;
    f->has_gained = false;
    for (int instance = 0; instance <= o->instances; instance++) {
        /* A new process begins without the further session of the previous one. */
        bool is_new =
            trial->fault->strikes == STRIKES_PROCESS && instance == strike->instance && f->gains[instance] > 0;
        int had = is_new ? f->before[instance] : strike->routine->sessions[instance].most;
        if ((has_more || is_new) && j->after.sessions[instance].least > had) add_gain(f, o, instance);
    }
    if (has_more && !f->has_gained) add_gain(f, o, 0);
}

bool further_sessions_need_repetition(const struct further_sessions *f, const struct drill_options *o)
{
    /* A lost request strikes the instance that sends it, which may never be the one that is due. */
    if (f->has_leak || f->n_strikes > (2 * o->instances) + 1) return false;
    return f->has_gained || f->is_first_due;
}
