/* The order in which the servers of `explore` list children. Apache's order depends on the names, so random names would
 * make the runs incomparable. Therefore the newest child is listed first, unless the command fails with that order. */
#ifndef LAUNCHER_CHILD_ORDER_H
#define LAUNCHER_CHILD_ORDER_H

#include "launcher/history/requests/request_log.h"
#include "launcher/supervisor/cluster_handle.h"

/* Copies the options into `without`, and turns `child-order` off there. The caller frees the settings of the copy's
 * topology, and the rest is borrowed. Returns false without a copy if the setting `guarantees` has chosen the order or
 * is invalid. */
[[nodiscard]] bool child_order_turn_off(const struct cluster_handle_options *ensemble,
                                        struct cluster_handle_options *without);

/* Returns true if a client of this run may have seen the order. */
bool child_order_is_visible(const struct request_log *log);

/* Prints that the runs use Apache's order. */
void child_order_print_note(void);

#endif
