/* Finds the work of a test that a fault has delayed until its teardown. See request_log.h. Pure. */
#include <string.h>

#include "launcher/history/requests/request_log.h"
#include "wire/proto.h"

/* Returns the key that equal requests of one test and of its teardown share. */
static uint64_t key_in_test(const struct logged *r)
{
    size_t test = r->in_fixture ? r->tests_ended : r->tests_ended + 1;
    return hash_u64(request_name_key(r->name) + test);
}

static uintptr_t tally_get(const struct map *tally, const struct logged *r)
{
    return (uintptr_t)map_get(tally, key_in_test(r));
}

static void tally_add(struct map *tally, const struct logged *r)
{
    map_put(tally, key_in_test(r), (void *)(tally_get(tally, r) + 1));
}

/* Returns true if the teardown has looked for a znode before this request deletes or creates it. A recursive delete
 * removes a znode that the application has left behind, and must not count as the application's retry. */
static bool is_cleanup(const struct request_log *l, const struct logged *write)
{
    if (!write->writes || write->op == OP_SET_DATA) return false;

    for (const struct logged *r = l->list; r < write; r++) {
        bool is_of_teardown = r->in_fixture && r->tests_ended == write->tests_ended;
        bool is_read = !r->writes && !r->is_event;
        if (is_of_teardown && is_read && logged_changes(write, r)) return true;
    }
    return false;
}

void request_log_find_overdue(struct request_log *l, const struct request_log *usual)
{
    struct map work = {0}, explained = {0}, sent = {0};
    for (size_t i = 0; i < usual->n; i++) tally_add(usual->list[i].in_fixture ? &explained : &work, &usual->list[i]);
    for (size_t i = 0; i < l->n; i++)
        if (l->list[i].in_fixture) tally_add(&sent, &l->list[i]);

    /* A restarted test repeats its setup, which is no delayed work. */
    size_t end = l->restart ? l->restart : l->n;
    bool follows_fault = false;
    for (size_t i = 0; i < end; i++) {
        struct logged *r = &l->list[i];
        follows_fault |= r->lost;
        if (!follows_fault || !r->in_fixture) continue;

        bool is_additional = tally_get(&sent, r) > tally_get(&explained, r);
        if (!is_additional || tally_get(&work, r) == 0 || is_cleanup(l, r)) continue;
        tally_add(&explained, r);
        r->is_overdue = true;
        r->in_fixture = false;
    }

    map_free(&work);
    map_free(&explained);
    map_free(&sent);
}

/* The effect of a run on the znodes with one pattern. */
struct effect {
    const struct logged *last; /* the last applied write, or NULL */
    long znodes;               /* the number of creates, minus that of deletes */
};

/* Returns the effect until the end of a test, including its overdue writes. */
static struct effect effect_of_test(const struct request_log *l, size_t test, const char *pattern)
{
    struct effect effect = {0};
    for (const struct logged *r = l->list; r && r < l->list + l->n; r++) {
        bool is_included = r->tests_ended < test || (r->tests_ended == test && r->is_overdue);
        bool is_committed_late = r->lost && l->late_commit > 0; /* the record contains no reply */
        bool is_applied = r->writes && (logged_succeeded(r) || is_committed_late);
        if (!is_included || !is_applied) continue;

        for (const struct logged_place *p = r->places; p && p < r->places + r->n_places; p++) {
            if (p->op == OP_CHECK || strcmp(p->pattern, pattern) != 0) continue;
            effect.last = r;
            effect.znodes += (p->op == OP_CREATE) - (p->op == OP_DELETE);
        }
    }
    return effect;
}

bool request_log_completes(const struct request_log *l, const struct request_log *usual, size_t test,
                           const char *pattern)
{
    struct effect made = effect_of_test(l, test, pattern), wanted = effect_of_test(usual, test, pattern);
    if (!made.last || !made.last->is_overdue || !wanted.last) return false;

    return made.znodes == wanted.znodes && logged_is_same(made.last, wanted.last);
}
