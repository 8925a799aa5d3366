/* Collects samples, summarises them as a routine, and compares two routines. */
#include "launcher/tools/drill/routine.h"

#include <stdlib.h>

#include "base/xalloc.h"
#include "control/request_trace.h"
#include "control/znode_owner.h"

/* The keys of RULE_TRAFFIC. */
#define SENT      "sent"
#define SUCCEEDED "succeeded"

enum {
    /* Requests are regular if they span this time, which a burst after a reconnect does not. */
    REGULAR_SPAN_US = 1500 * 1000,
    /* The last one must be this recent, which it is not if the sender has stopped. */
    REGULAR_AGE_US = 2500 * 1000,

    /* The weights of the signs of a leader. Members also register with sequential znodes, so that sign is the weakest.
     */
    LEADS_BY_OWNERSHIP = 4,
    LEADS_BY_WRITES = 2,
    LEADS_BY_SEQUENCE = 1
};

/* The contribution of one session or instance to an item in one sample. */
struct sighting {
    enum routine_rule rule;
    uint64_t id;
    char *key, *example;
    int64_t who; /* the session for RULE_SENDERS and RULE_WRITERS, the instance for RULE_TURNS and RULE_EPHEMERALS */
    int64_t count;
    int64_t sequence; /* the lowest number of its sequential znodes, or NO_SEQUENCE */
    bool updates;     /* it includes a write that is no create */

    /* For RULE_KIND. */
    int32_t op, error;
    int64_t sent, succeeded;
};

#define RULE_NAME_OF(id, name) name,
const char *routine_rule_name(enum routine_rule rule)
{
    static const char *const names[] = {ROUTINE_RULES(RULE_NAME_OF)};
    return names[rule];
}

bool routine_rule_is_about_requests(enum routine_rule rule)
{
    bool is_about_kinds = rule == RULE_KIND || rule == RULE_RESULTS || rule == RULE_TRAFFIC;
    return is_about_kinds || rule == RULE_TURNS || rule == RULE_WRITERS || rule == RULE_SENDERS || rule == RULE_JOBS;
}

/* The maps of this file contain indexes, because their arrays grow. These functions add 1, so that no value is NULL. */
static void index_put(struct map *m, uint64_t key, size_t index)
{
    map_put(m, key, (void *)(uintptr_t)(index + 1)); /* NOLINT(performance-no-int-to-ptr) */
}

static bool index_get(const struct map *m, uint64_t key, size_t *index)
{
    uintptr_t value = (uintptr_t)map_get(m, key);
    *index = value - 1;
    return value != 0;
}

static struct slice parent_of(struct slice path)
{
    while (path.len > 1 && path.p[path.len - 1] != '/') path.len--;
    if (path.len > 1) path.len--;
    return path;
}

/* --- samples --- */

static uint64_t id_of_item(enum routine_rule rule, struct slice key)
{
    return hash_bytes(hash_u64(rule), key.p, (size_t)key.len);
}

static uint64_t id_of_sighting(uint64_t id, int64_t who)
{
    return hash_u64(id + hash_u64((uint64_t)who));
}

/* Counts a path for a rule, and returns its sighting, which is valid until the next call. word: the operation with
 * which the key begins, or NULL. */
static struct sighting *sample_add_named(struct routine_sample *s, enum routine_rule rule, int64_t who,
                                         const char *word, struct slice path)
{
    struct bytes key = {0};
    if (word) bytes_printf(&key, "%s%s", word, path.len > 0 ? " " : "");
    if (rule == RULE_TURNS || rule == RULE_EMPTY_PATH)
        bytes_put(&key, path.p, (size_t)path.len);
    else
        path_words_put(&key, path);
    uint64_t id = id_of_item(rule, slice_str(bytes_text(&key)));

    size_t at;
    if (!index_get(&s->index, id_of_sighting(id, who), &at)) {
        if (s->n == s->cap) {
            s->cap = (2 * s->cap) + 16;
            s->all = xrealloc(s->all, s->cap * sizeof *s->all);
        }
        at = s->n++;
        index_put(&s->index, id_of_sighting(id, who), at);
        s->all[at] = (struct sighting){
            rule, id, xstrdup(bytes_text(&key)), xasprintf("%.*s", SLICE_ARG(path)), who, .sequence = NO_SEQUENCE};
    }
    bytes_free(&key);

    s->all[at].count++;
    return &s->all[at];
}

static struct sighting *sample_add(struct routine_sample *s, enum routine_rule rule, int64_t who, struct slice path)
{
    return sample_add_named(s, rule, who, NULL, path);
}

void sample_add_session(struct routine_sample *s, int instance)
{
    s->sessions[instance]++;
    sample_add(s, RULE_SESSIONS, 0, SLICE_OF(""));
}

void sample_add_silent_session(struct routine_sample *s)
{
    sample_add(s, RULE_SILENT, 0, SLICE_OF(""));
}

void sample_add_ephemeral(struct routine_sample *s, struct slice path, int instance, bool is_empty)
{
    sample_add(s, RULE_NAME, 0, path);
    if (is_empty) {
        sample_add(s, RULE_EMPTY, 0, path);
        sample_add(s, RULE_EMPTY_PATH, 0, path);
    }

    struct sighting *seen = sample_add(s, RULE_EPHEMERALS, instance, parent_of(path));

    int64_t sequence = znode_sequence(path, CREATED_UNKNOWN);
    bool is_lowest = seen->sequence == NO_SEQUENCE || sequence < seen->sequence;
    if (sequence != NO_SEQUENCE && is_lowest) seen->sequence = sequence;
}

/* Returns the instance that owns the first sequential znode under a parent, or 0. id: of its RULE_EPHEMERALS. */
static int find_first_owner(const struct routine_sample *s, uint64_t id)
{
    int owner = 0;
    int64_t lowest = INT64_MAX;
    for (int instance = 1; instance <= INSTANCES_MOST; instance++) {
        size_t at;
        if (!index_get(&s->index, id_of_sighting(id, instance), &at)) continue;
        if (s->all[at].sequence == NO_SEQUENCE || s->all[at].sequence >= lowest) continue;
        owner = instance;
        lowest = s->all[at].sequence;
    }
    return owner;
}

void sample_add_watch(struct routine_sample *s, struct slice path, int instance, bool is_on_children)
{
    /* A path with a digit can belong to one instance. */
    bool has_digit = !slice_equal(slice_str(sample_add(s, RULE_WATCH, 0, path)->key), path);
    if (!instance || s->instances <= 1 || has_digit) return;

    /* An instance counts once, however many watches it has. */
    sample_add(s, RULE_WATCHERS, instance, path)->count = 1;
    sample_add(s, RULE_COVERED, instance, path)->count = 1;
    if (!is_on_children) sample_add(s, RULE_DATA_WATCHERS, instance, path)->count = 1;

    /* The winner of an election need not watch the other candidates. */
    int winner = is_on_children ? find_first_owner(s, id_of_item(RULE_EPHEMERALS, path)) : 0;
    if (winner) sample_add(s, RULE_COVERED, winner, path)->count = 1;
}

static int64_t job_of(int64_t session, struct slice path)
{
    return (int64_t)hash_bytes(hash_u64((uint64_t)session), path.p, (size_t)path.len);
}

void sample_add_request(struct routine_sample *s, int64_t session, struct slice path)
{
    sample_add(s, RULE_SENDERS, session, SLICE_OF(""));
    sample_add(s, RULE_JOBS, job_of(session, path), SLICE_OF(""));
}

void sample_add_write(struct routine_sample *s, int64_t session, int instance, struct slice path, bool creates)
{
    sample_add(s, RULE_WRITERS, session, path);
    sample_add(s, RULE_JOBS, job_of(session, path), path);
    if (instance) sample_add(s, RULE_TURNS, instance, path)->updates |= !creates;
}

void sample_add_results(struct routine_sample *s, int32_t op, struct slice path, int64_t sent, int64_t succeeded,
                        int32_t error)
{
    sample_add(s, RULE_TRAFFIC, 0, SLICE_OF(SENT));
    if (succeeded > 0) sample_add(s, RULE_TRAFFIC, 0, SLICE_OF(SUCCEEDED));
    if (succeeded > 0) sample_add_named(s, RULE_RESULTS, 0, request_op_word(op), path);

    struct sighting *seen = sample_add_named(s, RULE_KIND, 0, request_op_word(op), path);
    seen->op = op;
    seen->sent += sent;
    seen->succeeded += succeeded;
    if (error) seen->error = error;
}

void sample_free(struct routine_sample *s)
{
    for (size_t i = 0; i < s->n; i++) {
        free(s->all[i].key);
        free(s->all[i].example);
    }
    free(s->all);
    map_free(&s->index);
    *s = (struct routine_sample){0};
}

/* --- routines --- */

/* The sums for an item while the samples are read. */
struct tally {
    struct routine_item item;
    size_t n_samples;   /* that contain the item */
    size_t last_sample; /* the index of the last of them */

    /* For requests: the regular senders were all active from the first of these times to the second. */
    int64_t shared_since_us, shared_until_us;
};

/* The requests of one sender for one item. */
struct activity {
    size_t tally;
    int64_t first_us, last_us;
};

struct summary {
    struct tally *tallies;
    struct activity *activities;
    size_t n_tallies, n_activities;
    struct map tally_index, activity_index;
};

/* Adds the value of a state in its last sample to its range. */
static void tally_end_sample(struct tally *t)
{
    if (t->n_samples == 1 || t->item.latest < t->item.least) t->item.least = t->item.latest;
    if (t->item.latest > t->item.most) t->item.most = t->item.latest;
    t->item.latest = 0;
}

static void summary_add(struct summary *sum, const struct sighting *seen, size_t sample, int64_t at_us)
{
    size_t at;
    if (!index_get(&sum->tally_index, seen->id, &at)) {
        at = sum->n_tallies++;
        index_put(&sum->tally_index, seen->id, at);
        sum->tallies[at] = (struct tally){{seen->rule, seen->id, xstrdup(seen->key), .example = xstrdup(seen->example)},
                                          .n_samples = 1,
                                          .last_sample = sample,
                                          .shared_until_us = INT64_MAX};
    }

    struct tally *t = &sum->tallies[at];
    if (!routine_rule_is_about_requests(seen->rule)) {
        if (t->last_sample != sample) {
            tally_end_sample(t);
            t->n_samples++;
            t->last_sample = sample;
        }
        t->item.latest += seen->count;
        return;
    }

    t->item.op = seen->op;
    t->item.sent += seen->sent;
    t->item.succeeded += seen->succeeded;
    if (seen->error) t->item.error = seen->error;

    size_t sender;
    if (!index_get(&sum->activity_index, id_of_sighting(seen->id, seen->who), &sender)) {
        sender = sum->n_activities++;
        index_put(&sum->activity_index, id_of_sighting(seen->id, seen->who), sender);
        sum->activities[sender] = (struct activity){at, .first_us = at_us};
    }
    sum->activities[sender].last_us = at_us;
}

static void summary_count_senders(struct summary *sum, int64_t now_us)
{
    for (const struct activity *a = sum->activities; a < sum->activities + sum->n_activities; a++) {
        struct tally *t = &sum->tallies[a->tally];
        t->item.most++;
        if (a->last_us - a->first_us < REGULAR_SPAN_US || now_us - a->last_us > REGULAR_AGE_US) continue;

        /* A sender that has taken over from another one does not add to their number. */
        bool overlaps = a->first_us < t->shared_until_us && a->last_us > t->shared_since_us;
        if (!overlaps) continue;
        t->item.least++;
        if (a->first_us > t->shared_since_us) t->shared_since_us = a->first_us;
        if (a->last_us < t->shared_until_us) t->shared_until_us = a->last_us;
    }
}

static int by_rule_and_key(const void *a, const void *b)
{
    const struct routine_item *x = a, *y = b;
    return x->rule != y->rule ? (int)x->rule - (int)y->rule : strcmp(x->key, y->key);
}

/* Returns the item of a rule for the pattern of a path, or NULL. */
static struct routine_item *find_pattern(const struct routine *r, enum routine_rule rule, struct slice path)
{
    struct bytes pattern = {0};
    path_words_put(&pattern, path);
    struct routine_item *item = map_get(&r->index, id_of_item(rule, slice_str(bytes_text(&pattern))));
    bytes_free(&pattern);
    return item;
}

/* Returns true if one session writes all paths that have the pattern of this one, and not each session its own. */
static bool has_one_writer(const struct routine *r, const char *path)
{
    return find_pattern(r, RULE_WRITERS, slice_str(path))->most == 1;
}

/* Returns the weight with which a sighting shows that its instance leads. */
static int weigh_lead(const struct routine *r, const struct routine_sample *s, const struct sighting *seen)
{
    const struct routine_item *item = map_get(&r->index, seen->id);
    if (!seen->who || !routine_item_is_expected(item)) return 0;
    if (seen->rule == RULE_TURNS) return seen->updates && has_one_writer(r, seen->key) ? LEADS_BY_WRITES : 0;
    if (seen->rule != RULE_EPHEMERALS) return 0;

    if (seen->count == item->latest) return LEADS_BY_OWNERSHIP;
    return find_first_owner(s, seen->id) == seen->who ? LEADS_BY_SEQUENCE : 0;
}

/* Returns the only instance with the strongest signs of a leader, or 0. Each sign counts once, however often it occurs.
 */
static int find_leader(const struct routine *r, const struct routine_sample *samples, size_t n)
{
    int signs[INSTANCES_MOST + 1] = {0};
    for (const struct routine_sample *s = samples; s < samples + n; s++) {
        for (size_t i = 0; i < s->n; i++) {
            const struct sighting *seen = &s->all[i];
            bool is_sign = seen->rule == RULE_TURNS || (seen->rule == RULE_EPHEMERALS && s == &samples[n - 1]);
            if (is_sign) signs[seen->who] |= weigh_lead(r, s, seen);
        }
    }

    int leader = 0, strongest = 0;
    for (int instance = 1; instance <= INSTANCES_MOST; instance++) {
        if (signs[instance] >= strongest) leader = signs[instance] > strongest ? instance : 0;
        if (signs[instance] > strongest) strongest = signs[instance];
    }
    return leader;
}

static void count_sessions(struct routine *r, const struct routine_sample *samples, size_t n)
{
    for (int instance = 0; instance <= INSTANCES_MOST; instance++) {
        for (size_t i = 0; i < n; i++) {
            int count = samples[i].sessions[instance];
            if (i == 0 || count < r->sessions[instance].least) r->sessions[instance].least = count;
            if (count > r->sessions[instance].most) r->sessions[instance].most = count;
        }
    }
}

/* Several znodes can each be empty for a moment. So `least` of RULE_EMPTY counts those that are empty in each sample.
 */
static void count_lasting_empty(struct routine *r)
{
    for (struct routine_item *item = r->items; item < r->items + r->n; item++) {
        if (item->rule == RULE_EMPTY) item->least = 0;
        if (item->rule != RULE_EMPTY_PATH || item->least == 0) continue;

        struct routine_item *pattern = find_pattern(r, RULE_EMPTY, slice_str(item->key));
        if (pattern->least++ > 0) continue;
        free(pattern->example);
        pattern->example = xstrdup(item->key);
    }
}

struct routine routine_of(const struct routine_sample *samples, size_t n)
{
    size_t n_sightings = 1;
    for (size_t i = 0; i < n; i++) n_sightings += samples[i].n;
    struct summary sum = {.tallies = xmalloc(n_sightings * sizeof *sum.tallies),
                          .activities = xmalloc(n_sightings * sizeof *sum.activities)};
    for (size_t i = 0; i < n; i++)
        for (size_t k = 0; k < samples[i].n; k++) summary_add(&sum, &samples[i].all[k], i, samples[i].at_us);
    summary_count_senders(&sum, samples[n - 1].at_us);

    struct routine r = {.items = xcalloc(sum.n_tallies + 1, sizeof *r.items), .n = sum.n_tallies, .is_steady = true};
    for (size_t i = 0; i < r.n; i++) {
        struct tally *t = &sum.tallies[i];
        if (!routine_rule_is_about_requests(t->item.rule)) {
            int64_t latest = t->last_sample == n - 1 ? t->item.latest : 0;
            tally_end_sample(t);
            t->item.latest = latest;
            bool needs_each = t->item.rule == RULE_WATCHERS || t->item.rule == RULE_DATA_WATCHERS;
            bool lacks_instance = needs_each && t->item.least < samples[0].instances;
            if (t->n_samples < n || lacks_instance) t->item.least = 0;
        }
        r.items[i] = t->item;

        bool is_state = t->item.rule == RULE_SESSIONS || t->item.rule == RULE_EPHEMERALS || t->item.rule == RULE_WATCH;
        if (is_state && !routine_item_is_expected(&t->item)) r.is_steady = false;
    }

    qsort(r.items, r.n, sizeof *r.items, by_rule_and_key);
    for (size_t i = 0; i < r.n; i++) map_put(&r.index, r.items[i].id, &r.items[i]);
    r.leader = find_leader(&r, samples, n);
    count_sessions(&r, samples, n);
    count_lasting_empty(&r);

    free(sum.tallies);
    free(sum.activities);
    map_free(&sum.tally_index);
    map_free(&sum.activity_index);
    return r;
}

void routine_free(struct routine *r)
{
    for (size_t i = 0; i < r->n; i++) {
        free(r->items[i].key);
        free(r->items[i].example);
    }
    free(r->items);
    map_free(&r->index);
    *r = (struct routine){0};
}

void routine_forget_watch(struct routine *r, const char *pattern)
{
    const enum routine_rule rules[] = {RULE_WATCH, RULE_WATCHERS};
    for (size_t i = 0; i < sizeof rules / sizeof *rules; i++) {
        struct routine_item *item = map_get(&r->index, id_of_item(rules[i], slice_str(pattern)));
        if (item) item->least = 0;
    }
}

bool routine_item_is_expected(const struct routine_item *item)
{
    switch (item->rule) {
    case RULE_SILENT:
    case RULE_KIND:
    case RULE_TRAFFIC:
    case RULE_EMPTY:
    case RULE_EMPTY_PATH:
    case RULE_DATA_WATCHERS:
    case RULE_COVERED:
    case RULE_JOBS: return false;
    case RULE_RESULTS:
    case RULE_WATCH:
    case RULE_WATCHERS:
    case RULE_WRITERS:
    case RULE_SENDERS: return item->least > 0;
    case RULE_TURNS: return item->least == 1 && item->most == 1;
    default: return item->least == item->most;
    }
}

size_t routine_count(const struct routine *r, enum routine_rule rule)
{
    size_t n = 0;
    for (size_t i = 0; i < r->n; i++) n += r->items[i].rule == rule && routine_item_is_expected(&r->items[i]);
    return n;
}

/* Returns true if an item is regular, or is in each sample. */
static bool has_lasting(const struct routine *r, enum routine_rule rule, const char *key)
{
    const struct routine_item *item = map_get(&r->index, id_of_item(rule, slice_str(key)));
    return item && item->least > 0;
}

bool routine_has_lasting_session(const struct routine *r)
{
    return has_lasting(r, RULE_SESSIONS, "");
}

bool routine_has_traffic(const struct routine *r)
{
    return has_lasting(r, RULE_TRAFFIC, SENT);
}

bool routine_has_work(const struct routine *r)
{
    for (const struct routine_item *item = r->items; item < r->items + r->n; item++) {
        /* Curator always watches /zookeeper/config. */
        bool is_own_watch = item->rule == RULE_WATCH && !path_is_within(slice_str(item->key), SLICE_OF("/zookeeper"));
        if (is_own_watch || item->rule == RULE_EPHEMERALS) return true;
    }
    return has_lasting(r, RULE_TRAFFIC, SUCCEEDED);
}

struct routine_item routine_counterpart(const struct routine *r, const struct routine_item *item)
{
    const struct routine_item *found = map_get(&r->index, item->id);
    return found ? *found : (struct routine_item){item->rule, item->id, item->key, .example = item->example};
}

bool routine_has_ephemeral(const struct routine *r, struct slice path)
{
    return find_pattern(r, RULE_NAME, path) != NULL;
}

bool routine_has_kind(const struct routine *r, const char *kind)
{
    return map_get(&r->index, id_of_item(RULE_KIND, slice_str(kind))) != NULL;
}

/* --- requests that may belong to a recovery --- */

static bool expects_senders(const struct routine_item *item)
{
    return item->rule == RULE_WRITERS || item->rule == RULE_SENDERS || item->rule == RULE_RESULTS;
}

static int64_t count_usual(const struct usual_requests *usual, const struct routine_item *item)
{
    size_t n;
    return index_get(&usual->senders, item->id, &n) ? (int64_t)n : 0;
}

void usual_requests_add(struct usual_requests *usual, const struct routine *r)
{
    for (const struct routine_item *item = r->items; item < r->items + r->n; item++)
        if (expects_senders(item) && item->least > count_usual(usual, item))
            index_put(&usual->senders, item->id, (size_t)item->least);
}

struct usual_requests usual_requests_copy(const struct usual_requests *usual)
{
    struct usual_requests copy = {0};
    size_t at = 0;
    for (const struct map_slot *slot; (slot = map_next(&usual->senders, &at));)
        map_put(&copy.senders, slot->key, slot->value);
    return copy;
}

void usual_requests_free(struct usual_requests *usual)
{
    map_free(&usual->senders);
}

bool routine_limit_requests(struct routine *r, const struct usual_requests *usual, const struct routine *later)
{
    bool has_unusual = false;
    for (struct routine_item *item = r->items; item < r->items + r->n; item++) {
        if (!expects_senders(item)) continue;

        int64_t n_usual = count_usual(usual, item), n_later = later ? routine_counterpart(later, item).least : 0;
        int64_t most = n_usual > n_later ? n_usual : n_later;
        if (item->least > most) item->least = most;
        has_unusual |= item->least > n_usual;
    }
    return has_unusual;
}

/* --- the comparison --- */

/* Fills in a difference whose item and expected value are set. Returns false if the item is back. spare_sessions: the
 * number of sessions that may be missing. */
static bool differs(struct routine_difference *d, const struct routine_item *now, int64_t spare_sessions)
{
    switch (now->rule) {
    case RULE_WATCH:
        /* A watch that has fired is missing until the client sets it again. */
        d->expected = 1;
        d->is_certain = now->most == 0;
        d->is_present = now->latest == 0;
        return d->is_present;

    case RULE_WATCHERS:
    case RULE_COVERED:
        /* RULE_WATCH decides about a path that no instance watches. */
        d->found = now->latest;
        d->is_certain = now->most < d->expected;
        d->is_present = now->most > 0 && now->latest < d->expected;
        return d->is_present;

    case RULE_KIND:
        /* It is the counterpart of RULE_RESULTS. A kind that is no longer sent has no error, as after a contention. */
        d->error = now->error;
        d->is_certain = now->least > 0;
        return now->error && now->succeeded == 0;

    case RULE_WRITERS:
    case RULE_SENDERS:
        /* More work than before is no defect, for example while a new process fills its cache. */
        d->found = now->most;
        d->is_certain = now->most < d->expected;
        return now->least < d->expected;

    case RULE_TURNS:
        /* Two writers without an overlap have only handed the work over. */
        d->found = now->least;
        d->is_certain = now->least > 1;
        return now->most > 1;

    case RULE_NAME:
        d->found = now->latest;
        d->is_certain = now->most < d->expected;
        d->is_present = now->latest < d->expected;
        return now->least < d->expected;

    case RULE_SILENT:
        d->found = now->latest;
        d->is_certain = now->least > 0;
        return now->latest > 0;

    case RULE_EMPTY:
        d->found = now->least > 0 ? now->least : now->latest;
        d->is_certain = now->least > 0;
        d->is_present = now->latest > 0;
        return d->is_present;

    default: {
        int64_t needed = d->expected - (now->rule == RULE_SESSIONS ? spare_sessions : 0);
        d->found = now->latest;
        d->is_certain = now->least > d->expected || now->most < needed;
        d->is_present = now->latest > d->expected || now->latest < needed;
        return now->most > d->expected || now->least < needed;
    }
    }
}

static int by_item(const void *a, const void *b)
{
    const struct routine_difference *x = a, *y = b;
    return by_rule_and_key(x->item, y->item);
}

/* Returns true if fewer sessions do as many jobs as before, because one instance has taken over those of another. */
static bool have_jobs_moved(const struct routine *before, const struct routine *after, const struct routine_item *item)
{
    if (item->rule != RULE_WRITERS && item->rule != RULE_SENDERS) return false;

    uint64_t id = id_of_item(RULE_JOBS, slice_str(item->key));
    const struct routine_item *then = map_get(&before->index, id), *now = map_get(&after->index, id);
    return then && now && then->least >= item->least && now->least >= then->least;
}

/* Returns the key for the items of a rule under one parent, or 0 if no sibling can replace this item. The children of
 * the root have nothing in common. */
static uint64_t id_of_siblings(const struct routine_item *item)
{
    struct slice parent = parent_of(slice_str(item->key));
    bool has_role = item->rule == RULE_WATCH || item->rule == RULE_WRITERS || item->rule == RULE_NAME;
    return has_role && parent.len > 1 ? id_of_item(item->rule, parent) : 0;
}

/* A name without a digit can also change, such as that of the leader's host. So each new path can replace one missing
 * sibling. Counts these paths for each id_of_siblings(). */
static struct map count_newcomers(const struct routine *before, const struct routine *after)
{
    struct map counts = {0};
    for (const struct routine_item *now = after->items; now < after->items + after->n; now++) {
        uint64_t id = id_of_siblings(now);
        if (!id || !routine_item_is_expected(now) || map_get(&before->index, now->id)) continue;

        size_t n;
        index_put(&counts, id, index_get(&counts, id, &n) ? n + 1 : 1);
    }
    return counts;
}

static bool take_newcomer(struct map *counts, const struct routine_item *missing)
{
    size_t n;
    if (!index_get(counts, id_of_siblings(missing), &n) || n == 0) return false;
    index_put(counts, id_of_siblings(missing), n - 1);
    return true;
}

static bool is_compared(const struct routine *before, const struct routine_item *item)
{
    if (item->rule != RULE_NAME) return routine_item_is_expected(item);

    const struct routine_item *parent =
        map_get(&before->index, id_of_item(RULE_EPHEMERALS, parent_of(slice_str(item->key))));
    return routine_item_is_expected(item) && parent && !routine_item_is_expected(parent);
}

/* Returns the item of the later routine that decides whether an earlier one is back. */
static struct routine_item find_decisive(const struct routine *before, const struct routine *after,
                                         const struct routine_item *item)
{
    struct routine_item sought = *item;
    if (item->rule == RULE_RESULTS) sought.rule = RULE_KIND;
    bool excuses_winner = item->rule == RULE_WATCHERS && !before->needs_each_watcher;
    if (excuses_winner && !has_lasting(before, RULE_DATA_WATCHERS, item->key)) sought.rule = RULE_COVERED;
    if (sought.rule != item->rule) sought.id = id_of_item(sought.rule, slice_str(item->key));
    return routine_counterpart(after, &sought);
}

/* Returns true if an item of the later routine is a difference, because its number was steadily 0. */
static bool must_be_zero(const struct routine *before, const struct routine_item *now)
{
    bool is_new = !map_get(&before->index, now->id);
    switch (now->rule) {
    case RULE_SILENT: return true;
    case RULE_SESSIONS:
    case RULE_EPHEMERALS: return is_new;
    case RULE_EMPTY: return is_new && has_lasting(before, RULE_NAME, now->key);
    default: return false;
    }
}

struct routine_differences routine_compare(const struct routine *before, const struct routine *after, bool is_lazy)
{
    struct routine_differences found = {.all = xcalloc(before->n + after->n + 1, sizeof *found.all)};
    struct map newcomers = count_newcomers(before, after);
    for (const struct routine_item *item = before->items; item < before->items + before->n; item++) {
        if (!is_compared(before, item)) continue;

        struct routine_difference d = {item, .expected = item->least};
        const struct routine_item now = find_decisive(before, after, item);
        if (!differs(&d, &now, is_lazy ? d.expected : before->spare_sessions)) continue;
        if (have_jobs_moved(before, after, item)) continue;

        if (item->rule == RULE_WATCHERS) d.found = routine_counterpart(after, item).latest;
        if (now.most > 0 || !take_newcomer(&newcomers, item)) found.all[found.n++] = d;
    }
    map_free(&newcomers);

    for (const struct routine_item *now = after->items; now < after->items + after->n; now++) {
        struct routine_difference d = {.item = now};
        if (must_be_zero(before, now) && differs(&d, now, 0)) found.all[found.n++] = d;
    }

    qsort(found.all, found.n, sizeof *found.all, by_item);
    return found;
}
