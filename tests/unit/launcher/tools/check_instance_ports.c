/* Tests the ports that `drill` offers to an instance. */
#include <check.h>

#include "launcher/tools/drill/instance_ports.h"
#include "tests/lib/unit.h"

CASE("search", NULL, NULL)

TEST(no_search_offers_the_port_that_fetch_refuses)
{
    for (uint64_t seed = 0; seed < 10; seed++) {
        struct ports locks = {0};
        uint16_t first = instance_ports_take(&locks, seed);
        ck_assert_uint_ge(first, 10000);
        ck_assert_uint_ne(first, 10080);
        ports_release(&locks);
    }
}

UNIT("instance_ports")
