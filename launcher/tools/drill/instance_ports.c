/* Searches blocks of ports. A block has ten ports for an instance, and an eleventh that serves as its lock. */
#include "launcher/tools/drill/instance_ports.h"

#include <stdlib.h>

#include "os/files/file.h"
#include "os/process/proc_folder.h"

enum { PORTS_OFFERED = 10, BLOCK_SIZE = 20, FIRST_PORT = 10000, LEAST_ROOM = 2000, USUAL_EPHEMERAL = 32768 };

/* Node's fetch() and browsers refuse this port, which is the only one above FIRST_PORT in their list. */
enum { REFUSED_BY_FETCH = 10080 };

/* Returns the end of the ports to search. If the ephemeral range leaves no room, that range cannot be avoided. */
static long find_end(void)
{
    struct bytes text = {0};
    file_read(&text, PROC_FOLDER "/sys/net/ipv4/ip_local_port_range", FILE_ANY_SIZE);
    long first_ephemeral = strtol(bytes_text(&text), NULL, 10);
    bytes_free(&text);

    bool is_lower = first_ephemeral >= FIRST_PORT + LEAST_ROOM && first_ephemeral < USUAL_EPHEMERAL;
    return is_lower ? first_ephemeral : USUAL_EPHEMERAL;
}

static bool are_free(uint16_t first)
{
    struct ports probes = {0};
    int n = 0;
    while (n < PORTS_OFFERED && ports_reserve(&probes, "0.0.0.0", (uint16_t)(first + n))) n++;
    ports_release(&probes);
    return n == PORTS_OFFERED;
}

uint16_t instance_ports_take(struct ports *locks, uint64_t seed)
{
    uint64_t n_blocks = (uint64_t)(find_end() - FIRST_PORT) / BLOCK_SIZE;
    uint64_t start = seed % n_blocks;
    for (uint64_t i = 0; i < n_blocks; i++) {
        uint16_t first = (uint16_t)(FIRST_PORT + ((start + i) % n_blocks * BLOCK_SIZE));
        if (first == REFUSED_BY_FETCH) continue;

        int n_locks = locks->count;
        if (ports_reserve(locks, "127.0.0.1", first + PORTS_OFFERED) && are_free(first)) return first;
        ports_release_above(locks, n_locks);
    }
    return 0;
}
