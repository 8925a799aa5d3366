/* Tests of the rule that recognises the connections of one client, with real sockets of this process. */
#include <check.h>
#include <netinet/in.h>
#include <unistd.h>

#include "os/names/address.h"
#include "os/process/chosen_client.h"
#include "tests/lib/unit.h"

/* Connects this process to itself, and returns the identity that the accepting side finds. */
static struct client_identity connection(int *client)
{
    struct address at;
    struct client_identity id = {0};
    ck_assert(address_literal(&at, "127.0.0.1", 0));
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    *client = socket(AF_INET, SOCK_STREAM, 0);
    ck_assert(bind(listener, &at.any, at.len) == 0 && listen(listener, 1) == 0);
    ck_assert(getsockname(listener, &at.any, &at.len) == 0 && connect(*client, &at.any, at.len) == 0);
    client_identity_take_socket(&id, accept(listener, NULL, NULL));
    ck_assert_int_eq(id.server_port, address_port(&at));
    close(listener);
    return id;
}

static bool has(struct chosen_client c, struct client_identity id)
{
    bool found = chosen_client_has(&c, &id);
    chosen_client_clear(&c);
    return found;
}

CASE("chosen client", NULL, NULL)

TEST(the_session_is_read_when_it_is_complete)
{
    uint8_t request[28] = {[3] = 45, [20] = 0x81, [27] = 7};
    struct client_identity id = {0};
    for (size_t len = 0; len < sizeof request; len++)
        ck_assert(!client_identity_take_request(&id, slice_of(request, len)));
    ck_assert(client_identity_take_request(&id, SLICE_OF("ruok")));
    ck_assert_int_eq(id.session, 0);
    ck_assert(client_identity_take_request(&id, slice_of(request, sizeof request)));
    ck_assert_uint_eq((uint64_t)id.session, 0x8100000000000007);
}

TEST(the_session_decides_before_the_process)
{
    const struct chosen_client c = {.session = 1, .pid = 4711, .spared = {2}, .n_spared = 1};
    ck_assert(has(c, (struct client_identity){.session = 1}));
    ck_assert(!has(c, (struct client_identity){.session = 2, .pid = 4711}));
    ck_assert(has(c, (struct client_identity){.session = 3, .pid = 4711}));
    ck_assert(!has(c, (struct client_identity){.session = 3, .pid = 4712}));
    ck_assert(!has((struct chosen_client){.session = 1}, (struct client_identity){0}));
}

TEST(the_process_is_found_with_and_without_the_inode)
{
    int client;
    struct client_identity id = connection(&client), by_ports = id;
    bool reported = access("/proc/net/tcp", R_OK) == 0;
    by_ports.has_inode = false;
    ck_assert(has((struct chosen_client){.pid = getpid()}, id) == reported);
    ck_assert(has((struct chosen_client){.pid = getpid()}, by_ports) == reported);
    ck_assert(!has((struct chosen_client){.pid = getppid()}, id));
    ck_assert(!has((struct chosen_client){.pid = getppid()}, by_ports));
    close(client);
    ck_assert(!has((struct chosen_client){.pid = getpid()}, id));
}

UNIT("chosen_client")
