/* Tests of the names of secrets, and of their masks in texts and in arguments. */
#include <stdlib.h>

#include "base/bytes.h"
#include "base/text/quote.h"
#include "launcher/system/secrets.h"
#include "tests/lib/unit.h"

CASE("secrets", NULL, NULL)

/* A text, and its masked form; NULL if it stays. */
static const char *const texts[][2] = {
    {"up --set ssl.keyStore.password=x --set tickTime=200", "up --set ssl.keyStore.password=*** --set tickTime=200"},
    {"--set zookeeper.ssl.keyStore.password=x", "--set zookeeper.ssl.keyStore.password=***"},
    {"--set my.Token=x; echo x", "--set my.Token=***; echo x"},
    {"--set ' ssl.keyStore.password = a b' c", "--set ' ssl.keyStore.password=***' c"},
    {"--set 'ssl.keyStore.password:a=b'", "--set 'ssl.keyStore.password=***'"},
    {"--set digest.enabled=false --set ssl.keyStore.passwordPath=/p --set my.key=1 --set password x", NULL},
    {"--env MODE=true -- true", "--env MODE=*** -- true"},
    {"--env=db_pass=a=b --env URL=pg://a:b@h/d?x=1&y=(2)3 c", "--env=db_pass=*** --env URL=*** c"},
    {"--env 'A=it'\\''s; a b' -- x", "--env 'A=***' -- x"},
    {"--env 'A=it'\"'\"'s a' -- x", "--env 'A=***' -- x"},
    {"--env A=\"a \\\" b\" d", "--env A=*** d"},
    {"--env A=a\\ b c --env B=a'b c' d", "--env A=*** c --env B=*** d"},
    {"--env $'A=a\\012b' c", "--env $'A=***' c"},
    {"a '--env=A=a b' $'--env=B=\\012 b' c", "a '--env=A=***' $'--env=B=***' c"},
    {"a --env='A=a b' c", "a --env='A=***' c"},
    {"'--env' 'A=a b' c", "'--env' 'A=***' c"},
    {"--env \\\n  A=x\nstatus", "--env \\\n  A=***\nstatus"},
    {"--env \"$(printf 'A=a\\012\" b')${IFS#??}\" c", "--env \"$(printf 'A=***')\" c"},
    {"--environment A=x no--env A=x A=x", NULL},
    {"--auth digest:joe:x --auth @file", "--auth digest:*** --auth @file"},

    /* Lists of words, as programs print them. */
    {"Command '['x', '--env', 'A=a b', 'c']' failed", "Command '['x', '--env', 'A=***', 'c']' failed"},
    {"['--env', 'A=it\\'s \"x\" y'] c", "['--env', 'A=***'] c"},
    {"['--env', \"A=it's\", '--env=B=a b']", "['--env', \"A=***\", '--env=B=***']"},
    {"[\"--env\",\"A=a b\",\"c\"]", "[\"--env\",\"A=***\",\"c\"]"},
    {"[x, --env, A=a, c] [--env B=b] d", "[x, --env, A=***, c] [--env B=***] d"},

    /* The text behind the word stays. */
    {"sh -c 'spawn --env A=x'", "sh -c 'spawn --env A=***'"},
    {"Command 'false --env A=x' failed: it's\nfull 'b'", "Command 'false --env A=***' failed: it's\nfull 'b'"},
    {"\"a --env 'A=b c'\" failed", "\"a --env 'A=***'\" failed"},
    {"\"a --env 'A=b c'\" failed: \"d\"", "\"a --env 'A=***'\" failed: \"d\""},
    {"--env 'A=a b ...\nnext 'line'", "--env 'A=***'\nnext 'line'"},
    {"--env A=it's\nnext 'line'", "--env A=***\nnext 'line'"},
    {"['--env',\n 'A=a b']", "['--env',\n 'A=***']"},
    {"unknown option --auth\nValueError:full", NULL},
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

TEST(a_word_is_masked_to_its_end)
{
    static const char *const rows[][3] = {{"--env", "A=a 'b\nc", "A=***"},
                                          {NULL, "--env=A=a\nb", "--env=A=***"},
                                          {"--set", "tickTime=1", "tickTime=1"},
                                          {"--auth", "digest:joe:a b", "digest:***"},
                                          {"-c", "x --env 'A=a b'; y", "x --env 'A=***'; y"},
                                          {"--envy", "A=a", "A=a"},
                                          {"--env", "--env", "--env"}};
    for (size_t i = 0; i < sizeof rows / sizeof *rows; i++) {
        char *masked = secrets_masked_word(rows[i][0], rows[i][1]);
        ck_assert_str_eq(masked, rows[i][2]);
        free(masked);
    }
}

/* A report masks each text again, including a command whose words are masked already. */
TEST(a_masked_script_keeps_its_quotes_and_the_next_words)
{
    static const char *const scripts[] = {"x --env A=hush", "x --env 'A=hush hush'; y", "x --env A=hush\ny",
                                          "x --auth=digest:joe:hush", "x --env \"A=hush\""};
    put_word_fn *const quotings[] = {put_word, put_portable_word};
    for (size_t i = 0; i < 2 * (sizeof scripts / sizeof *scripts); i++) {
        struct bytes line = {0};
        secrets_put_word(&line, "-c", scripts[i / 2], quotings[i % 2]);
        bytes_printf(&line, " next");

        char *twice = secrets_masked(bytes_text(&line));
        ck_assert_ptr_null(strstr(twice, "hush"));
        ck_assert_str_eq(twice, bytes_text(&line));
        free(twice);
        bytes_free(&line);
    }
}

/* Whatever the quotes are, each line stays, and the last line is unchanged. */
TEST(a_mask_never_leaves_its_line)
{
    static const char *const parts[] = {"--env ", "--env=", "A=",           "'", "\"", "\\", " ",
                                        "x",      "$",      "\"$(printf '", ",", "\n"};
    unsigned seed = 1;
    for (int round = 0; round < 20000; round++) {
        struct bytes text = {0};
        for (int i = 0; i < 10; i++)
            bytes_printf(&text, "%s", parts[(size_t)rand_r(&seed) % (sizeof parts / sizeof *parts)]);
        bytes_printf(&text, "\nthe 'true' \"error\"");

        char *masked = secrets_masked(bytes_text(&text));
        int lines = 0;
        for (const char *p = bytes_text(&text); *p; p++) lines += *p == '\n';
        for (const char *p = masked; *p; p++) lines -= *p == '\n';
        if (lines != 0 || !strstr(masked, "\nthe 'true' \"error\"")) ck_abort_msg("%s", bytes_text(&text));
        free(masked);
        bytes_free(&text);
    }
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
