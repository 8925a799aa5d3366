/* Tests the comparison of the ephemeral znodes of a service before and after an expiry. */
#include <check.h>

#include "launcher/history/sessions/znode_return.h"
#include "tests/lib/unit.h"

constexpr int64_t SECOND = 1000000;

static struct znode_return comparison;

static void setup(void)
{
    comparison = (struct znode_return){.service = "a"};
}

static void teardown(void)
{
    znode_return_free(&comparison);
}

/* Returns a znode of the service a that was created in this second. */
static struct seen_znode own(const char *path, int64_t session, int64_t second)
{
    return (struct seen_znode){path, session, second * SECOND, .siblings = 1, .service = "a"};
}

static struct seen_znode of_b(const char *path, int64_t second, int64_t siblings)
{
    return (struct seen_znode){path, 99, second * SECOND, siblings, .service = "b"};
}

static void expire(int64_t second, const struct seen_znode *znodes, size_t n)
{
    znode_return_step(&comparison, &(struct znode_reading){second * SECOND, znodes, n, second * SECOND, false});
}

/* Applies a reading in each of these seconds while the service has a session, and returns the state. */
static enum return_state read_in(int64_t first, int64_t last, const struct seen_znode *znodes, size_t n)
{
    for (int64_t second = first; second <= last && comparison.state <= RETURN_MISSING; second++)
        znode_return_step(&comparison, &(struct znode_reading){second * SECOND, znodes, n, .has_session = true});
    return comparison.state;
}

#define ZNODES(...)                                                                                                    \
    (const struct seen_znode[]){__VA_ARGS__},                                                                          \
        sizeof((const struct seen_znode[]){__VA_ARGS__}) / sizeof(struct seen_znode)

CASE("znodes", setup, teardown)

TEST(another_name_under_the_same_parent_replaces_a_znode)
{
    expire(10, ZNODES(own("/m/x-1", 1, 1)));
    ck_assert_int_eq(read_in(12, 12, ZNODES(own("/m/x-2", 2, 11))), RETURN_BACK);
    ck_assert_int_eq(comparison.back_us, 11 * SECOND);
}

TEST(a_znode_under_another_parent_or_of_a_surviving_session_does_not)
{
    expire(10, ZNODES(own("/m/x", 1, 1)));
    ck_assert_int_eq(read_in(11, 14, ZNODES(own("/n/x", 3, 11), own("/m/y", 2, 2))), RETURN_MISSING);
}

TEST(the_time_for_the_znodes_begins_with_the_new_session)
{
    expire(10, ZNODES(own("/x", 1, 1)));
    znode_return_step(&comparison, &(struct znode_reading){.at_us = 11 * SECOND});
    ck_assert_int_eq(read_in(20, 22, NULL, 0), RETURN_PENDING);
    ck_assert_int_eq(read_in(23, 23, NULL, 0), RETURN_MISSING);
    ck_assert_int_eq(read_in(90, 90, ZNODES(own("/x", 2, 89))), RETURN_BACK);
}

TEST(a_second_expiry_leaves_a_znode_missing)
{
    expire(10, ZNODES(own("/x", 1, 1), own("/y", 1, 1)));
    ck_assert_int_eq(read_in(11, 14, ZNODES(own("/y", 2, 11))), RETURN_MISSING);
    expire(20, ZNODES(own("/y", 2, 11)));
    ck_assert_int_eq(comparison.state, RETURN_MISSING);
    ck_assert_int_eq(read_in(21, 24, ZNODES(own("/y", 3, 21))), RETURN_MISSING);
    ck_assert(comparison.n_lost == 2 && comparison.lost[0].is_missing && !comparison.lost[1].is_missing);
}

TEST(an_expiry_can_be_the_only_reading_of_a_return)
{
    expire(10, ZNODES(own("/x", 1, 1)));
    expire(12, ZNODES(own("/x", 2, 11)));
    ck_assert_int_eq(comparison.state, RETURN_BACK);
}

TEST_LOOP(the_sessions_of_two_earlier_processes_need_one_znode, 0, 2)
{
    const struct seen_znode znodes[] = {own("/m/x-1", 1, 1), own("/m/x-2", 2, 6)};
    for (int k = 0; k < 2; k++) {
        int process = (k + _i) % 2;
        const struct znode_reading expiry = {12 * SECOND, &znodes[process], 1, (5 + (2 * process)) * SECOND, false};
        znode_return_step(&comparison, &expiry);
        if (comparison.state != RETURN_BACK) continue;

        teardown();
        setup();
        znode_return_step(&comparison, &expiry);
    }
    ck_assert_int_eq(read_in(13, 16, ZNODES(own("/m/x-3", 3, 8))), RETURN_BACK);
}

TEST(a_young_znode_beside_an_older_one_is_passing)
{
    expire(10, ZNODES(own("/x", 1, 1), own("/l/1", 1, 9)));
    ck_assert_int_eq(read_in(11, 14, ZNODES(own("/x", 2, 11))), RETURN_EXCUSED);
}

TEST_LOOP(an_only_znode_is_passing_if_its_session_has_released_one, 0, 2)
{
    struct seen_znode lock = own("/l/1", 1, 9);
    lock.has_released = _i == 1;
    expire(10, &lock, 1);
    ck_assert_int_eq(read_in(11, 14, NULL, 0), _i == 1 ? RETURN_EXCUSED : RETURN_MISSING);
}

TEST(the_znode_of_the_expired_session_is_not_back)
{
    expire(10, ZNODES(own("/x", 1, 1)));
    expire(11, ZNODES(own("/x", 1, 1)));
    ck_assert_int_eq(read_in(12, 18, ZNODES(own("/x", 1, 1))), RETURN_PENDING);
    ck_assert_int_eq(read_in(19, 21, ZNODES(own("/x", 1, 1))), RETURN_EXCUSED);
}

TEST(another_service_can_take_over_the_path)
{
    expire(10, ZNODES(own("/leader", 1, 1)));
    ck_assert_int_eq(read_in(11, 14, ZNODES(of_b("/leader", 10, 1))), RETURN_TAKEN);
    ck_assert_str_eq(comparison.taker, "b");
    ck_assert(comparison.has_same_path);
}

TEST_LOOP(only_an_additional_sequential_znode_takes_over_a_role, 1, 3)
{
    struct seen_znode lost = own("/l/n0000000001", 1, 1);
    lost.siblings = _i; /* with 2, the service b had a znode before, and only registers again */
    expire(10, &lost, 1);
    ck_assert_int_eq(read_in(11, 14, ZNODES(of_b("/l/n0000000003", 11, 1))), _i == 1 ? RETURN_TAKEN : RETURN_MISSING);
}

UNIT("znode_return")
