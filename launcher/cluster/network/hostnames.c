/* Converts between the ids, the addresses and the names of servers. */
#include "launcher/cluster/network/hostnames.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/system/server_id.h"
#include "launcher/system/plain_path.h"
#include "launcher/system/preload.h"
#include "launcher/system/text.h"

/* LD_PRELOAD is split at blanks and colons, without quoting. */
char *hostnames_library(void)
{
    char *found = preload_find("resolver.so", "PSEUDO_CLUSTER_RESOLVER"), *plain = found ? plain_path(found) : NULL;
    free(found);
    return plain;
}

bool hostnames_are_possible(char **why)
{
    char *library = hostnames_library();
    bool found = library != NULL;
    if (!found)
        *why = xstrdup("--hostnames needs the library resolver.so, which was not found in the folder of pseudo-cluster "
                       "or in ../libexec/pseudo-cluster; build the library with make (Linux only)");
    free(library);
    return found;
}

/* Reads the number of moves and the id from an address. Returns false if it is not that of a server. */
static bool read_address(const char *address, unsigned *moves, unsigned *id)
{
    unsigned network;
    return sscanf(address, "127.%3u.%3u.%3u", &network, moves, id) == 3 && network == HOSTNAMES_NETWORK;
}

static char *address_of(unsigned moves, unsigned id)
{
    return xasprintf("127.%d.%u.%u", HOSTNAMES_NETWORK, moves % 256, id);
}

char *hostnames_first_address(int id)
{
    return address_of(0, (unsigned)id);
}

char *hostnames_next_address(const char *address)
{
    unsigned moves = 0, id = 0;
    read_address(address, &moves, &id);
    return address_of(moves + 1, id);
}

int hostnames_id(const char *address)
{
    unsigned moves, id;
    return read_address(address, &moves, &id) ? (int)id : NO_SERVER;
}

char *hostnames_read_headless(const char *dir)
{
    char *path = xasprintf("%s/" HOSTNAMES_HEADLESS_FILE, dir), *line = last_line(path);
    free(path);
    return line;
}

char *hostnames_connect(const char *connect)
{
    struct bytes b = {0};
    char *copy = xstrdup(connect), *rest = copy;
    for (const char *server; (server = strsep(&rest, ","));) {
        const char *port = strchr(server, ':');
        if (port && hostnames_id(server) != NO_SERVER)
            bytes_printf(&b, "zoo%d" HOSTNAMES_DOMAIN "%s", hostnames_id(server), port);
        else
            bytes_printf(&b, "%s", server);
        if (rest) bytes_u8(&b, ',');
    }
    free(copy);
    return bytes_text(&b);
}
