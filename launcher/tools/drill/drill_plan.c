/* Reads the names of trials, and derives the trials of each fault from a routine. */
#include "launcher/tools/drill/drill_plan.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "launcher/tools/drill/znode_changes.h"
#include "wire/proto.h"

enum { TRIALS_MOST = 16, SENT_LEAST = 2 };

/* --- names --- */

static const struct drill_fault *fault_at(const char *text)
{
    size_t len = strcspn(text, ":,");
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS; f++)
        if (slice_equal(slice_str(f->name), slice_of(text, len))) return f;
    return NULL;
}

struct drill_trial drill_trial_named(const char *name)
{
    const char *colon = strchr(name, ':');
    struct drill_trial trial = {fault_at(name), name, colon ? colon + 1 : "", 0};
    bool names_instance = trial.fault && trial.fault->strikes != STRIKES_SERVERS;
    if (names_instance) trial.instance = (int)strtol(trial.aim, NULL, 10);
    return trial;
}

const char *drill_trial_title(const char *name)
{
    return strchr(name, ':') ? name : fault_at(name)->title;
}

/* Returns the form that the aim must have, or NULL if it has that form. */
static const char *find_form(const struct drill_trial *t)
{
    const struct request_place place = request_name_parse(slice_str(t->aim));
    bool is_kind = place.op != OP_ERROR && (!strchr(t->aim, ' ') || strchr(t->aim, ' ')[1] == '/');
    switch (t->fault->aims) {
    case AIMS_AT_WRITE: return is_kind && request_op_writes(place.op) ? NULL : ":set /orders";
    case AIMS_AT_REQUEST: return is_kind ? NULL : ":get /config";
    case AIMS_AT_WATCH: return *t->aim == '/' ? NULL : ":/config";
    case AIMS_NOWHERE: break;
    }
    bool is_number = *t->aim != '0' && strlen(t->aim) <= 2 && strspn(t->aim, "0123456789") == strlen(t->aim);
    if (t->fault->strikes == STRIKES_SERVERS) return "";
    return t->instance > 0 && is_number ? NULL : ":2";
}

static char *take_name(json_t *names, const char *option, const char *name)
{
    const struct drill_trial trial = drill_trial_named(name);
    struct bytes b = {0};
    if (!trial.fault) {
        bytes_printf(&b, "--%s: there is no fault '%s'. The faults are", option, name);
        for (size_t i = 0; i < DRILL_FAULTS; i++) bytes_printf(&b, "%s %s", i ? "," : "", drill_faults[i].name);
        return bytes_text(&b);
    }

    const char *form = strchr(name, ':') ? find_form(&trial) : NULL;
    if (form)
        return xasprintf("--%s: there is no trial '%s'; write it like '%s%s'", option, name, trial.fault->name, form);
    if (strlen(name) >= TRIAL_NAME_SIZE)
        return xasprintf("--%s: a name has at most %d bytes", option, TRIAL_NAME_SIZE - 1);

    /* A real path stands for its pattern. */
    size_t before_path = strcspn(name, "/");
    bytes_put(&b, name, before_path);
    path_words_put(&b, slice_str(name + before_path));
    json_array_append_new(names, word_json(bytes_text(&b)));
    bytes_free(&b);
    return NULL;
}

char *drill_plan_take_names(json_t **names, const char *option, const char *value)
{
    if (!*names) *names = json_array();
    for (const char *at = value;; at++) {
        /* A path can contain commas, so only the name of a fault ends it. */
        size_t len = strcspn(at, ",");
        while (at[len] && memchr(at, '/', len) && !fault_at(at + len + 1)) len += 1 + strcspn(at + len + 1, ",");

        char *name = xasprintf("%.*s", (int)len, at), *why = take_name(*names, option, name);
        free(name);
        at += len;
        if (why || !*at) return why;
    }
}

static const char *name_at(const json_t *names, size_t i)
{
    return json_string_value(json_array_get(names, i));
}

static bool contains(const json_t *names, const char *name)
{
    for (size_t i = 0; i < json_array_size(names); i++)
        if (strcmp(name_at(names, i), name) == 0) return true;
    return false;
}

/* --- the plan --- */

/* Takes ownership of the name. names: an object, whose keys keep their order. */
static void add_name(json_t *names, const struct drill_options *o, char *name)
{
    if (!contains(o->skipped, name)) json_object_set_new_nocheck(names, name, json_true());
    free(name);
}

/* Adds a name for each watched pattern. Returns false if there is none. */
static bool add_patterns(json_t *names, const struct drill_fault *f, const struct sampler *s)
{
    struct usage_list watches = watches_to_fire(s, NULL);
    bool has_watch = watches.n > 0;
    usage_each(watch, &watches) {
        struct bytes name = {0};
        bytes_printf(&name, "%s:", f->name);
        path_words_put(&name, watch->text);
        add_name(names, s->testbed->options, bytes_text(&name));
    }
    usage_list_free(&watches);
    return has_watch;
}

/* Does the same for each kind of request. The writes come first, because the limit of trials drops the last ones. */
static bool add_kinds(json_t *names, const struct drill_fault *f, const struct sampler *s, const struct routine *r)
{
    bool has_kind = false;
    for (int writes = 1; writes >= 0; writes--) {
        for (const struct routine_item *kind = r->items; kind < r->items + r->n; kind++) {
            if (kind->rule != RULE_KIND || kind->sent < SENT_LEAST || request_op_writes(kind->op) != writes) continue;
            if (f->aims == AIMS_AT_WRITE && (!writes || kind->succeeded == 0)) continue;
            add_name(names, s->testbed->options, xasprintf("%s:%s", f->name, kind->key));
            has_kind = true;
        }
    }
    return has_kind;
}

/* Returns true if the fault gets a line with its own name, although --only has not named it. */
static bool is_usual(const struct drill_fault *f, const struct drill_options *o, const struct sampler *s)
{
    if (f->needs_hostnames) return o->ensemble.topology.hostnames;
    if (!f->find_obstacle) return true;
    return s && (s->lacks_requests || (f->aims == AIMS_NOWHERE && !f->find_obstacle(s)));
}

/* Returns true if the routine has no occasion for the fault, so that it gets no trial. */
static bool add_trials(json_t *plan, const struct drill_fault *f, const struct drill_options *o,
                       const struct sampler *s, const struct routine *routine)
{
    json_t *names = json_object();
    for (size_t i = 0; i < json_array_size(o->only); i++) {
        const struct drill_trial trial = drill_trial_named(name_at(o->only, i));
        if (trial.fault == f && (*trial.aim || f->aims == AIMS_NOWHERE)) add_name(names, o, xstrdup(trial.name));
    }

    size_t n_named = json_object_size(names);
    bool is_named = contains(o->only, f->name), is_whole = is_named || !o->only;
    bool has_aims = is_whole && f->aims != AIMS_NOWHERE && s && !s->lacks_requests;
    if (has_aims) has_aims = f->aims == AIMS_AT_WATCH ? add_patterns(names, f, s) : add_kinds(names, f, s, routine);
    bool has_own_name = is_whole && !has_aims && (is_named || is_usual(f, o, s));
    if (has_own_name) add_name(names, o, xstrdup(f->name));

    size_t n_added = 0;
    for (void *at = json_object_iter(names); at; at = json_object_iter_next(names, at)) {
        const char *name = json_object_iter_key(at);
        if ((n_added >= TRIALS_MOST && n_added >= n_named) || strlen(name) >= TRIAL_NAME_SIZE) continue;
        json_array_append_new(plan, OBJECT(planned_trial, (trial, name)));
        n_added++;
    }

    size_t n_left = json_object_size(names) - n_added;
    char *left = xasprintf("%zu more trial%s omitted, because a fault has at most %d. To run them, --skip earlier ones",
                           n_left, n_left == 1 ? " was" : "s were", TRIALS_MOST);
    if (n_left) json_array_append_new(plan, OBJECT(planned_trial, (trial, f->name), (omitted, left)));
    free(left);
    json_decref(names);
    return is_whole && !has_aims && !has_own_name;
}

json_t *drill_plan_new(const struct drill_options *o, const struct sampler *s, const struct routine *routine)
{
    json_t *plan = json_array();
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS; f++)
        if (!contains(o->skipped, f->name)) add_trials(plan, f, o, s, routine);
    return plan;
}

json_t *drill_plan_untried(const struct drill_options *o, const struct sampler *s, const struct routine *routine)
{
    json_t *reasons = json_object(), *plan = json_array();
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS; f++) {
        if (contains(o->skipped, f->name) || !add_trials(plan, f, o, s, routine)) continue;
        const char *obstacle = drill_fault_find_obstacle(f, s);
        if (obstacle) json_object_set_new(reasons, f->name, json_string(obstacle));
    }
    json_decref(plan);
    return reasons;
}

bool drill_plan_selects(const struct drill_options *o, const struct drill_fault *f)
{
    bool is_named = !o->only;
    for (size_t i = 0; i < json_array_size(o->only); i++) is_named |= fault_at(name_at(o->only, i)) == f;
    return is_named && !contains(o->skipped, f->name);
}

bool drill_plan_names(const struct drill_options *o, const struct drill_trial *t)
{
    return contains(o->only, t->name);
}

bool drill_plan_is_whole(const struct drill_options *o, const struct drill_fault *f)
{
    for (size_t i = 0; i < json_array_size(o->skipped); i++)
        if (fault_at(name_at(o->skipped, i)) == f) return false;
    return !o->only || contains(o->only, f->name);
}

size_t drill_plan_estimate(const struct drill_options *o)
{
    json_t *plan = drill_plan_new(o, NULL, NULL);
    size_t n = json_array_size(plan);
    json_decref(plan);
    for (const struct drill_fault *f = drill_faults; f < drill_faults + DRILL_FAULTS && !o->only; f++)
        n += f->find_obstacle && !contains(o->skipped, f->name);
    return n;
}

char *drill_plan_problem(const struct drill_options *o)
{
    for (size_t i = 0; i < json_array_size(o->only); i++) {
        const struct drill_trial trial = drill_trial_named(name_at(o->only, i));
        if (trial.instance > o->instances) return xasprintf("%s needs --instances %d", trial.name, trial.instance);
    }
    return drill_plan_estimate(o) ? NULL : xstrdup("--only and --skip leave no fault");
}

bool drill_trial_may_strike(const struct drill_trial *t, const struct drill_options *o, int instance)
{
    char *name = xasprintf("%s:%d", t->fault->name, instance);
    bool is_skipped = contains(o->skipped, name);
    free(name);
    return t->instance ? instance == t->instance : instance && !is_skipped;
}
