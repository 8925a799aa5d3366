/* Tests of the names of secrets, and of their masks in texts and in arguments. */
#include <stdlib.h>

#include "launcher/system/secrets.h"
#include "tests/lib/unit.h"

CASE("secrets", NULL, NULL)

/* A text, and its masked form; NULL if it stays. */
static const char *const texts[][2] = {
    {"up --set ssl.keyStore.password=x --set tickTime=200", "up --set ssl.keyStore.password=*** --set tickTime=200"},
    {"--set zookeeper.ssl.keyStore.password=x", "--set zookeeper.ssl.keyStore.password=***"},
    {"--set my.Token=x; echo x", "--set my.Token=***; echo x"},
    {"--set ' ssl.keyStore.password = a b' c", "--set ssl.keyStore.password=*** c"},
    {"--set 'ssl.keyStore.password:a=b'", "--set ssl.keyStore.password=***"},
    {"--set digest.enabled=false --set ssl.keyStore.passwordPath=/p --set my.key=1", NULL},
    {"--env API_KEY=true -- true", "--env API_KEY=*** -- true"},
    {"--env=db_pass=a=b --env Auth=1 --env CREDENTIALS=2", "--env=db_pass=*** --env Auth=*** --env CREDENTIALS=***"},
    {"--env 'PASS=it'\\''s; a b' -- x", "--env PASS=*** -- x"},
    {"--env PASS=\"a \\\" b\nc\" d", "--env PASS=*** d"},
    {"--env PASS=a\\ b c", "--env PASS=*** c"},
    {"--env $'PASS=a\\012b' c", "--env PASS=*** c"},
    {"a '--env=PASS=a b' $'--env=KEY=\\012 b' c", "a --env=PASS=*** --env=KEY=*** c"},
    {"'--env' 'PASS=a b' c", "'--env' PASS=*** c"},
    {"--env \\\n  PASS=x\nstatus", "--env \\\n  PASS=***\nstatus"},
    {"sh -c 'spawn --env PASS=x'", "sh -c 'spawn --env PASS=***'"},
    {"--env MODE=password --environment PASS=x no--env PASS=x PASS=x", NULL},
    {"--auth digest:joe:x --auth @file", "--auth digest:*** --auth @file"},
    {"--env 'PASS=a b ...\nnext", "--env PASS=***\nnext"},
    {"--env \"$(printf 'PASS=a\\012\" b')${IFS#??}\" c", "--env PASS=*** c"},
    {"--env --set", NULL},
    {"'--env=", NULL},
    {"--env PASS", NULL},
    {"", NULL},
};

TEST_LOOP(texts_are_masked, 0, sizeof texts / sizeof *texts)
{
    char *masked = secrets_masked(texts[_i][0]), *twice = secrets_masked(masked);
    ck_assert_str_eq(masked, texts[_i][1] ? texts[_i][1] : texts[_i][0]);
    ck_assert_str_eq(twice, masked);
    free(twice);
    free(masked);
}

TEST(json_is_masked_in_a_copy)
{
    const char *text =
        "{\"a\":[\"run\",\"--env\",\"KEY=a b\",\"--env=KEY=c d\",\"KEY=e\"],\"b\":{\"c\":\"--env KEY=f g\"}}";
    json_t *original = json_loads(text, 0, NULL), *masked = secrets_masked_json(original);
    char *before = json_dumps(original, JSON_COMPACT), *after = json_dumps(masked, JSON_COMPACT);
    ck_assert_str_eq(before, text);
    ck_assert_str_eq(
        after, "{\"a\":[\"run\",\"--env\",\"KEY=***\",\"--env=KEY=***\",\"KEY=e\"],\"b\":{\"c\":\"--env KEY=*** g\"}}");
    free(before);
    free(after);
    json_decref(masked);
    json_decref(original);
}

TEST(arguments_are_copied_and_overwritten)
{
    char words[][24] = {"program", "--env", "A=one", "--set=b=two", "--auth", "digest:joe:x", "--settle", "--env"};
    char *argv[9] = {0};
    for (int i = 0; i < 8; i++) argv[i] = words[i];

    char **copy = secrets_hide_arguments(8, argv);
    const char *const shown[] = {"program", "--env", "A=***", "--set=b=***", "--auth", "digest:*****", "--settle"};
    for (int i = 0; i < 7; i++) ck_assert_str_eq(words[i], shown[i]);
    ck_assert_str_eq(copy[2], "A=one");
    ck_assert_str_eq(copy[3], "--set=b=two");
    ck_assert_str_eq(copy[5], "digest:joe:x");
    ck_assert_ptr_null(copy[8]);
}

UNIT("launcher_secrets")
