// Generated from the manual by `make update`.
#define THREADED /* selects the synchronous functions of the client */
#include <check.h>
#include <stdio.h>
#include <stdlib.h>
#include <zookeeper/zookeeper.h>

#define CLUSTER(command) ck_assert_msg(system("\"$PSEUDO_CLUSTER\" " command) == 0, "failed: %s", command)

static zhandle_t *zk;

static void setup(void)
{
    ck_assert_msg(getenv("ZOOKEEPER_CONNECT"), "start this program with `pseudo-cluster run`");
    CLUSTER("heal --armed --allow-missed-faults"); /* Check skips the teardown of a failed test */
    CLUSTER("reset");                              /* all servers run, with an empty tree */
    zk = zookeeper_init(getenv("ZOOKEEPER_CONNECT"), NULL, 4000, NULL, NULL, 0);
    ck_assert_int_eq(zoo_create(zk, "/worker", "", 0, &ZOO_OPEN_ACL_UNSAFE, ZOO_EPHEMERAL, NULL, 0), ZOK);
}

static void teardown(void)
{
    zookeeper_close(zk);
    CLUSTER("heal --armed"); /* fails if a fault was never triggered */
}

/* Repeats the request until the client has reconnected. */
static int exists(const char *path)
{
    int result;
    do result = zoo_exists(zk, path, 0, NULL);
    while (result == ZCONNECTIONLOSS || result == ZOPERATIONTIMEOUT);
    return result;
}

START_TEST(session_survives_the_leader)
{
    CLUSTER("kill leader");
    ck_assert_int_eq(exists("/worker"), ZOK);
    CLUSTER("assert leader-changes = 1");
}
END_TEST

START_TEST(expiry_deletes_the_ephemeral_znode)
{
    CLUSTER("expire --owner /worker");
    CLUSTER("wait znode /worker = absent");
    while (zoo_state(zk) != ZOO_EXPIRED_SESSION_STATE) exists("/worker");
    ck_assert_int_eq(exists("/worker"), ZINVALIDSTATE);
}
END_TEST

int main(void)
{
    TCase *faults = tcase_create("faults");
    tcase_set_timeout(faults, 60);
    tcase_add_checked_fixture(faults, setup, teardown);
    tcase_add_test(faults, session_survives_the_leader);
    tcase_add_test(faults, expiry_deletes_the_ephemeral_znode);

    Suite *suite = suite_create("service");
    suite_add_tcase(suite, faults);
    SRunner *runner = srunner_create(suite);
    zoo_set_debug_level(ZOO_LOG_LEVEL_ERROR);
    srunner_run_all(runner, CK_ENV);

    int failed = srunner_ntests_failed(runner);
    srunner_free(runner);
    if (failed && system("\"$PSEUDO_CLUSTER\" timeline --brief") != 0) fputs("no events are available\n", stderr);
    return failed ? EXIT_FAILURE : EXIT_SUCCESS;
}
