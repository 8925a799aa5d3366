/* Tests of targets on the command line: the selected servers for each form, and the errors. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/cluster/targets.h"
#include "tests/lib/golden.h"
#include "tests/lib/unit.h"

static struct candidate servers[5];
static struct rnd rnd;
static char *why;

static void set_up(void)
{
    static const enum role roles[5] = {ROLE_FOLLOWER, ROLE_LEADER, ROLE_NONE, ROLE_FOLLOWER, ROLE_OBSERVER};
    for (int i = 0; i < 5; i++)
        servers[i] = (struct candidate){.id = i + 1, .role = roles[i], .able = roles[i] != ROLE_NONE};
    rnd.state = 7;
    why = NULL;
}

static void tear_down(void)
{
    free(why);
}

/* Returns the selected servers as "1.4", or the error. */
static const char *chosen(const char *text, int expected)
{
    static char out[512];
    free(why);
    why = NULL;
    out[0] = '\0';
    int result = targets_choose(text, servers, 5, &rnd, &why);
    ck_assert_msg(result == expected, "%s gave %d: %s", text, result, why ? why : "-");
    for (int i = 0; i < 5; i++) {
        if (servers[i].chosen) sprintf(out + strlen(out), "%s%d", *out ? "." : "", servers[i].id);
    }
    ck_assert((result == 0) == (why == NULL));
    if (result == 0) return out;
    ck_assert_str_eq(out, ""); /* no server is selected */
    return why;
}

CASE("all", set_up, tear_down)

TEST(down_chooses_the_servers_without_a_process)
{
    chosen("down", -2);
    servers[2].down = true;
    ck_assert_str_eq(chosen("down,leader", 0), "2.3");
}

TEST(each_form_chooses)
{
    ck_assert_str_eq(chosen("2", 0), "2");
    ck_assert_str_eq(chosen("zoo3", 0), "3"); /* down: the state table decides whether this is allowed */
    ck_assert_str_eq(chosen("leader", 0), "2");
    ck_assert_str_eq(chosen("follower", 0), "1");
    ck_assert_str_eq(chosen("follower:2", 0), "4");
    ck_assert_str_eq(chosen("observer", 0), "5");
    ck_assert_str_eq(chosen("all", 0), "1.2.4.5");
    ck_assert_str_eq(chosen("leader,follower:2", 0), "2.4");
    ck_assert_str_eq(chosen("2,zoo2,leader", 0), "2");
    ck_assert_str_eq(chosen("2-4", 0), "2.3.4");
    ck_assert_str_eq(chosen("zoo2-3,zoo4-zoo5", 0), "2.3.4.5");
    ck_assert_str_eq(chosen("zoo3-3", 0), "3");
}

TEST(random_takes_only_those_that_can)
{
    bool seen[6] = {false};
    for (int i = 0; i < 200; i++) {
        const char *one = chosen("random", 0);
        ck_assert_uint_eq(strlen(one), 1);
        seen[*one - '0'] = true;
    }
    ck_assert(seen[1] && seen[2] && !seen[3] && seen[4] && seen[5]);
}

TEST(nonsense_is_no_target)
{
    static const char *const bad[] = {
        "",     "folower",     "zoo",  "zoox", "2x", "follower:", "follower:0", "follower:x", "leader,",
        "1,,2", "99999999999", "none", "-",    "2-", "3-2",       "zoo1-x",     "1-2-3"};
    for (size_t i = 0; i < sizeof bad / sizeof *bad; i++) chosen(bad[i], -1);
    ck_assert_ptr_nonnull(strstr(chosen("folower", -1), "follower"));
}

TEST(nobody_now_says_who_is_what)
{
    ck_golden("nobody now says who is what", chosen("9", -2));
    servers[1].role = ROLE_LOOKING;
    ck_golden("nobody now says who is what 2", chosen("leader", -2));
    ck_golden("too few followers", chosen("follower:3", -2));
    for (int i = 0; i < 5; i++) servers[i].able = false;
    chosen("all", -2);
    chosen("random", -2);
    chosen("4-9", -2);
    chosen("1,leader", -2); /* one invalid target makes the whole list invalid */
}

TEST(a_server_alone_leads)
{
    servers[0].role = ROLE_STANDALONE;
    servers[1].role = ROLE_NONE;
    ck_assert_str_eq(chosen("leader", 0), "1");
}

UNIT("targets")
