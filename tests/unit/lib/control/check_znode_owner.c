/* Tests of the search for the owner of a znode, with the names that the recipes of real clients create. */
#include <check.h>
#include <stdlib.h>

#include "control/znode_owner.h"
#include "tests/lib/unit.h"

/* The session of each znode is its position, from 1. */
static const char *const ephemerals[] = {
    "/kazoo/f0e1__lock__0000000012",
    "/kazoo/0a9b__lock__0000000013",
    "/curator/_c_ffe1-lock-0000000008",
    "/curator/_c_0b2c-lock-0000000007",
    "/curator-2/_c_0000-lock-0000000000",
    "/workers/w1",
    "/workers/w2",
    "/semaphore/leases/_c_1-lease-0000000000",
    "/0000000003",
    NULL,
};

static struct owner_search search(const char *path)
{
    struct owner_search s = {.path = slice_str(path)};
    for (int i = 0; ephemerals[i]; i++) owner_search_add(&s, slice_str(ephemerals[i]), i + 1, 14);
    return s;
}

static void owner_is(const char *path, int64_t session)
{
    struct owner_search s = search(path);
    ck_assert_int_eq(s.session, session);
    ck_assert_str_eq(bytes_text(&s.znode), ephemerals[session - 1]);
    owner_search_free(&s);
}

static void problem_is(const char *path, const char *expected)
{
    struct owner_search s = search(path);
    char *problem = owner_search_problem(&s);
    ck_assert_int_eq(s.session, 0);
    ck_assert_str_eq(problem, expected);
    free(problem);
    owner_search_free(&s);
}

CASE("owner", NULL, NULL)

TEST(an_ephemeral_znode_belongs_to_its_session)
{
    owner_is("/workers/w2", 7);
    owner_is("/kazoo/0a9b__lock__0000000013", 2);
}

TEST(a_lock_belongs_to_the_lowest_sequence_number_and_not_to_the_lowest_name)
{
    owner_is("/kazoo", 1);
    owner_is("/curator", 4);
    owner_is("/", 9);
}

TEST(other_paths_have_no_owner)
{
    problem_is("/work", "no session owns this path");
    problem_is("/workers",
               "no session owns this path; name one of the ephemeral znodes below it: /workers/w1, /workers/w2");
    problem_is("/semaphore", "no session owns this path; name one of the ephemeral znodes below it: "
                             "/semaphore/leases/_c_1-lease-0000000000");
}

TEST(a_timestamp_is_no_sequence_number)
{
    const struct {
        const char *name;
        int32_t created;
        int64_t sequence;
    } rows[] = {
        {"a%3D1798744360123", 2, NO_SEQUENCE},
        {"a%3D1800000000123", 2, NO_SEQUENCE},
        {"a%3D1800000000123", CREATED_UNKNOWN, NO_SEQUENCE},
        {"started-1798744360", CREATED_UNKNOWN, NO_SEQUENCE},
        {"lock-0000000007", CREATED_UNKNOWN, 7},
        {"lock-0000000007", 7, NO_SEQUENCE},
        {"host10000000007", 8, 7},
        {"lock-2147483647", INT32_MAX, INT32_MAX},
    };
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++)
        ck_assert_int_eq(znode_sequence(slice_str(rows[i].name), rows[i].created), rows[i].sequence);
}

UNIT("znode_owner")
