/* Compares the running voters with a quorum, and describes the result. */
#include "launcher/cluster/votes.h"

#include <inttypes.h>
#include <string.h>

#include "launcher/cluster/view.h"
#include "launcher/protocol/fields.h"
#include "launcher/protocol/status_fields.h"

/* --- counting --- */

/* Returns the unit: "voters", "weight" or "groups". */
static const char *votes_counted(const struct cluster *c)
{
    return !c->grouped ? "voters" : c->quorum.n_groups == 1 ? "weight" : "groups";
}

/* Returns the total of all voters in this unit. */
static int64_t votes_all(const struct cluster *c)
{
    return c->quorum.n_groups == 1 ? c->quorum.groups[0].weight : (int64_t)c->quorum.n_groups;
}

static int64_t weight_of(const struct quorum *q, member_set set)
{
    int64_t sum = 0;
    for (int i = 0; i < MEMBERS_MAX; i++) sum += set & member_bit(i) ? q->weights[i] : 0;
    return sum;
}

static json_t *group_json(const struct cluster *c, size_t g, member_set running)
{
    const struct quorum *q = &c->quorum;
    json_t *ids = json_array();
    int64_t number = 0;
    for (size_t i = 0; i < c->n; i++) {
        if (!(q->groups[g].voters & member_bit((int)i))) continue;
        json_array_append_new(ids, json_integer(c->members[i].id));
        number = c->members[i].group;
    }
    return OBJECT(status_group, (group, number), (voters, ids), (weight, q->groups[g].weight),
                  (running, weight_of(q, q->groups[g].voters & running)));
}

json_t *votes_json(const struct cluster *c, member_set running, int64_t joined)
{
    struct quorum_count count = quorum_count(&c->quorum, running);
    json_t *status = OBJECT(status_quorum, (counted, votes_counted(c)), (all, votes_all(c)), (running, count.have),
                            (joined, joined), (needed, count.need));
    json_t *groups = c->grouped ? json_array() : NULL;
    for (size_t g = 0; groups && g < c->quorum.n_groups; g++) json_array_append_new(groups, group_json(c, g, running));
    if (groups) FIELD_SET(status, status_quorum, groups, groups);
    return status;
}

/* --- reading and describing a result --- */

struct votes votes_of(const json_t *object)
{
    const json_t *q = FIELD(object, status_cluster, quorum) ? FIELD(object, status_cluster, quorum) : object;
    struct votes v = {
        .all = FIELD_OR(q, status_quorum, all, FIELD(q, status_cluster, voters)),
        .running = FIELD(q, status_quorum, running),
        .needed = FIELD(q, status_quorum, needed),
        .attached = FIELD_HAS(object, status_cluster, attached),
        .groups = FIELD(q, status_quorum, groups),
    };
    v.joined = FIELD_OR(q, status_quorum, joined, v.running);
    if (strcmp(FIELD(q, status_quorum, counted), "weight") == 0) v.unit = VOTES_WEIGHT;
    if (strcmp(FIELD(q, status_quorum, counted), "groups") == 0) v.unit = VOTES_GROUPS;
    return v;
}

void votes_put(struct bytes *b, const struct votes *v, int64_t n)
{
    if (v->unit == VOTES_WEIGHT)
        bytes_printf(b, "a weight of %" PRId64 " of %" PRId64, n, v->all);
    else
        bytes_printf(b, "%" PRId64 " of %" PRId64 " %s", n, v->all, v->unit == VOTES_GROUPS ? "groups" : "voters");
}

void votes_put_running(struct bytes *b, const struct votes *v)
{
    votes_put(b, v, v->running);
    const char *runs = v->unit == VOTES_WEIGHT ? " runs" : " run";
    bytes_printf(b, "%s", v->attached ? " answer" : runs);
}

bool votes_too_few_run(const struct votes *v)
{
    return v->running < v->needed;
}

bool votes_too_few_joined(const struct votes *v)
{
    return v->joined < v->needed;
}

void votes_put_needed(struct bytes *b, const struct votes *v)
{
    bytes_printf(b, "%" PRId64 " %s needed", v->needed, v->unit == VOTES_WEIGHT ? "is" : "are");
}

/* Appends how many of the running voters can communicate. */
static void put_joined(struct bytes *b, int64_t joined)
{
    if (joined > 1)
        bytes_printf(b, ", but at most %" PRId64 " are connected to each other, and ", joined);
    else
        bytes_printf(b, ", but they are not connected to each other, and ");
}

void votes_put_shortage(struct bytes *b, const struct votes *v)
{
    votes_put_running(b, v);
    if (votes_too_few_joined(v) && !votes_too_few_run(v))
        put_joined(b, v->joined);
    else
        bytes_printf(b, " and ");
    votes_put_needed(b, v);
}

void votes_put_groups(struct bytes *b, const struct votes *v, const char *before)
{
    size_t i, k;
    json_t *group, *id;
    json_array_foreach(v->groups, i, group)
    {
        int64_t weight = FIELD(group, status_group, weight), running = FIELD(group, status_group, running);
        bytes_printf(b, "%sgroup %" PRId64 " (", before, FIELD(group, status_group, group));
        json_array_foreach(FIELD(group, status_group, voters), k, id)
            bytes_printf(b, "%szoo%" JSON_INTEGER_FORMAT, k ? ", " : "", json_integer_value(id));
        bytes_printf(b, "): the running servers have a weight of %" PRId64 " out of %" PRId64 ", %s\n", running, weight,
                     running > weight / 2 ? "more than half" : "and more than half is needed");
    }
}
