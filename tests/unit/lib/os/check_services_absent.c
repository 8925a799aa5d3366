/* Tests the lookup of SRV records in a build without resolv.h, such as the packages for macOS. */
#include "config.h"

#include <check.h>

#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

#undef HAVE_CONFIG_H
#undef HAVE_RESOLVER
#include "os/names/services.c" // NOLINT(bugprone-suspicious-include)

CASE("without a resolver", NULL, NULL)

TEST(the_error_names_the_build_as_the_cause)
{
    struct bytes list = {0};
    int error = services_find(&list, "_zk._tcp.example.test", NULL);

    ck_assert_int_ne(error, 0);
    ck_assert_uint_eq(list.len, 0);
    ck_golden("no resolver", services_problem(error));
}

UNIT("services_absent")
