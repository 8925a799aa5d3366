/* Chooses the order of children for the servers of `explore`. */
#include "launcher/tools/explore/run/child_order.h"

#include <stdlib.h>
#include <string.h>

#include "base/xalloc.h"
#include "control/weak.h"
#include "launcher/terminal/progress.h"
#include "launcher/tools/explore/report/explore_output.h"

bool child_order_turn_off(const struct cluster_handle_options *ensemble, struct cluster_handle_options *without)
{
    const char *name = weak_behaviours[WEAK_CHILD_ORDER].name;
    const struct setting *given = setting_map_find(&ensemble->topology.settings, "guarantees");
    const char *value = given ? given->value : "apache";
    uint32_t set;
    struct slice wrong;
    bool is_on = weak_parse(slice_str(value), &set, &wrong) && weak_has(set, WEAK_CHILD_ORDER);
    if (!is_on || strstr(value, name)) return false;

    *without = *ensemble;
    without->topology.settings = (struct setting_map){0};
    setting_map_merge(&without->topology.settings, &ensemble->topology.settings);

    char *changed = xasprintf("%s,-%s", value, name);
    topology_set(&without->topology, "guarantees", changed, given ? given->origin : ORIGIN_DEFAULT);
    free(changed);
    return true;
}

/* The order of ephemeral znodes is visible in `getEphemerals`, in `dump`, and in the events at the end of a session. */
bool child_order_is_visible(const struct request_log *log)
{
    for (size_t i = 0; i < log->n; i++)
        if (logged_children(&log->list[i]) > 1 || log->list[i].op == OP_MULTI_READ) return true;
    return log->n_ephemerals > 1;
}

void child_order_print_note(void)
{
    progress_end();
    explore_print_message(xstrdup("the command fails if the newest child of a znode is listed first, so all runs use "
                                  "the order of Apache ZooKeeper"));
}
