/* `partition`: assigns the servers to sides, and cuts the links between the sides. It then waits like `isolate`. */
#include <stdlib.h>

#include "base/xalloc.h"
#include "launcher/protocol/fields.h"
#include "launcher/supervisor/ops/ops_inject.h"
#include "launcher/system/text.h"

/* Stores the side of each server by its index, and makes these servers the targets. Sides count from 1, and 0 is no
 * side. Returns false if the request was refused. */
static bool choose_sides(struct op *o, const json_t *groups, int *side)
{
    if (json_array_size(groups) == 0) return op_refuse(o, EXIT_USAGE, xstrdup("at least two sides are needed"));

    for (size_t g = 0; g < json_array_size(groups); g++) {
        const char *text = json_string_value(json_array_get(groups, g));
        char *why = NULL;
        int exit_code = op_choose_members(o, text ? text : "", false, &why);
        if (exit_code) return op_refuse(o, exit_code, why);

        targets_each(v, o) {
            size_t i = server_index(v);
            if (side[i]) return op_refuse(o, EXIT_USAGE, xasprintf("zoo%d is on two sides", v->member->id));
            side[i] = (int)g + 1;
        }
    }

    for (size_t i = 0; i < o->supervisor->n; i++) o->target[i] = side[i] != 0;
    return true;
}

/* Refuses the request and returns false if a link between two sides would bypass its relay. */
static bool check_relays(struct op *o, const int *side)
{
    bool needs_relay[MEMBERS_MOST] = {false};
    targets_each(v, o) {
        targets_each(peer, o) {
            bool is_beyond = side[server_index(peer)] != side[server_index(v)];
            needs_relay[server_index(v)] |= is_beyond && peer->member->n_detours > 0;
        }
    }
    return op_servers_able(o, needs_relay, ABLE_TO_LOSE_LINKS);
}

/* Returns "zoo1 | zoo2, zoo3", which the caller frees. */
static char *sides_text(const struct op *o, const int *side, int n_sides)
{
    struct bytes text = {0};
    for (int number = 1; number <= n_sides; number++) {
        int ids[MEMBERS_MOST];
        size_t n = 0;
        targets_each(v, o) {
            if (side[server_index(v)] == number) ids[n++] = v->member->id;
        }
        if (number > 1) bytes_printf(&text, " | ");
        put_server_names(&text, ids, n);
    }
    return bytes_text(&text);
}

static bool begin(struct op *o, const json_t *request)
{
    struct supervisor *s = o->supervisor;
    const json_t *groups = FIELD(request, partition_request, groups);
    int side[MEMBERS_MOST] = {0};
    if (!choose_sides(o, groups, side) || !check_relays(o, side)) return false;

    /* The fault of each server lists the servers on the other sides. */
    bool is_new = false;
    targets_each(v, o) {
        json_t *fault = OBJECT(partition_request, (parted, (int64_t)links_beyond(side, s->n, server_index(v))));
        is_new |= injected_request(&s->faults, o->fault, server_index(v), fault);
        json_decref(fault);
    }
    injecting(o)->ways = o->fault->cuts(request);

    char *sides = sides_text(o, side, (int)json_array_size(groups));
    if (is_new)
        op_injected(o, sides, request);
    else
        op_refuse(o, EXIT_REFUSED, xasprintf("%s: %s", o->fault->again, sides));
    free(sides);
    return is_new;
}

const struct op_type partition_ops[] = {{"partition", begin, op_fault_done, OP_INJECTING}, {0}};
