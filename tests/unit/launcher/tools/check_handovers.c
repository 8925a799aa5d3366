/* Tests the record of the owners of locks. */
#include <check.h>

#include "launcher/tools/drill/handovers.h"
#include "tests/lib/unit.h"

static struct handovers followed;

/* Takes a look with up to two ephemeral znodes, of the sessions 1 and 2. */
static void look(int64_t at_ms, const char *of_first, const char *of_second)
{
    struct usage_list znodes = {0};
    if (of_first) usage_list_add(&znodes, (struct usage_item){.session = 1, .number = 1, .text = slice_str(of_first)});
    if (of_second)
        usage_list_add(&znodes, (struct usage_item){.session = 2, .number = 1, .text = slice_str(of_second)});
    handovers_take(&followed, &znodes, at_ms * 1000);
    usage_list_free(&znodes);
}

static void teardown(void)
{
    handovers_clear(&followed);
}

CASE("handovers", NULL, teardown)

TEST(the_first_in_a_queue_is_due_after_a_third_of_the_usual_turn)
{
    look(100, "/lock/z-0000000001", "/lock/a-0000000002");
    ck_assert(!handovers_have_occurred(&followed, 0));

    look(700, "/lock/b-0000000003", "/lock/a-0000000002");
    struct lock_turn turn = handovers_next_turn(&followed, 0);
    ck_assert_int_eq(turn.session, 2);
    ck_assert_int_eq(turn.due_us, 900000);
    ck_assert_int_eq(handovers_next_turn(&followed, 700000).session, 0);
}

TEST(the_time_without_an_owner_is_no_turn)
{
    look(100, "/job", NULL);
    look(400, NULL, NULL);
    ck_assert_int_eq(handovers_next_turn(&followed, 0).session, 0);

    look(3000, "/job", NULL);
    ck_assert(handovers_have_occurred(&followed, 0));
    ck_assert_int_eq(handovers_next_turn(&followed, 0).due_us, 3100000);
}

TEST(new_names_are_no_handovers_and_are_forgotten)
{
    look(100, "/members/a", "/members/b");
    look(300, "/members/c", "/members/b");
    look(9000, "/members/d", "/members/b");
    ck_assert(!handovers_have_occurred(&followed, 0));
    ck_assert_uint_eq(followed.n, 3);
}

UNIT("handovers")
