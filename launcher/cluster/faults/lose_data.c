/* Replaces the data of servers by nothing. */
#include "launcher/cluster/faults/fault.h"

static void incident(struct bytes *b, int64_t server, const json_t *cut)
{
    (void)server;
    (void)cut;
    bytes_printf(b, "lost data");
}

const struct fault fault_lose_data = {
    .verb = {.name = "lose-data",
             .summary = "Kill servers, delete their data and start them again.",
             .help = "The servers copy the data from the leader. If a majority loses its data at once, acknowledged "
                     "writes can be lost. The command then prints a warning with their number and paths, and exits "
                     "with 0.\n",
             .examples = "lose-data follower            # simulate replacing a disk\n",
             .timeout_s = 60,
             .buttons = PAGE_BUTTONS({"Disk and clock", "Replace disk", "$", 0}),
             .asks = "Delete all data of this server? It starts again with an empty disk.",
             .blocks = true,
             .left = LEFT_DOWN},
    .incident = incident,
};
