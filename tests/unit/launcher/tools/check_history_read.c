/* Tests of the reader for histories from files: valid content, errors with their line, and robustness against any
 * input. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/rnd.h"
#include "base/xalloc.h"
#include "launcher/tools/torture/verdict/history_read.h"
#include "launcher/tools/torture/verdict/verdict.h"
#include "tests/lib/unit.h"

#define STAT(c, m, v, owner) "[" #c "," #m ",1,1," #v ",0,0," #owner ",1,0," #c "]"

/* A history with every kind of line. */
static const char good[] =
    "{\"history\": 1, \"root\": \"/t\"}\n"
    "{\"connected\": 0, \"id\": 77}\n"
    "{\"connected\": 1, \"id\": 78}\n"
    "{\"ask\": 0, \"session\": 0, \"op\": \"create\", \"path\": \"/t\", \"value\": \"r\"}\n"
    "{\"answer\": 0, \"result\": \"ok\", \"zxid\": 1, \"stat\": " STAT(
        1, 1, 0,
        0) "}\n"
           "{\"ask\": 1, \"session\": 0, \"op\": \"create\", \"path\": \"/t/s-\", \"value\": \"a\", \"mode\": "
           "\"sequential\", \"us\": 5}\n"
           "{\"fault\": \"kill zoo1\", \"deposes\": true}\n"
           "{\"answer\": 1, \"result\": \"ok\", \"zxid\": 2, \"made\": \"/t/s-0000000000\", \"stat\": " STAT(
               2, 2, 0,
               0) "}\n"
                  "{\"ask\": 2, \"session\": 1, \"op\": \"set\", \"path\": \"/t\", \"value\": \"b\"}\n"
                  "{\"ask\": 3, \"session\": 0, \"op\": \"create\", \"path\": \"/t/e\", \"value\": \"e\", \"mode\": "
                  "\"ephemeral\"}\n"
                  "{\"answer\": 3, \"result\": \"ok\", \"zxid\": 3, \"stat\": " STAT(
                      3, 3, 0, 77) "}\n"
                                   "{\"answer\": 2, \"result\": \"unknown\"}\n"
                                   "{\"connected\": 1, \"id\": 78}\n"
                                   "{\"ask\": 4, \"session\": 1, \"op\": \"get\", \"path\": \"/t\"}\n"
                                   "{\"answer\": 4, \"result\": \"ok\", \"zxid\": 4, \"value\": \"b\", \"stat\": "
                                   "[1,4,1,1,1,2,0,0,1,2,3]"
                                   "}\n"
                                   "{\"ask\": 5, \"session\": 1, \"op\": \"delete\", \"path\": \"/t/x\"}\n"
                                   "{\"answer\": 5, \"result\": \"NONODE\"}\n"
                                   "{\"ask\": 6, \"session\": 1, \"op\": \"delete\", \"path\": \"/t/s-0000000000\"}\n"
                                   "{\"answer\": 6, \"result\": \"ok\"}\n"
                                   "{\"ended\": 0, \"how\": \"closed\"}\n"
                                   "{\"tree\": 1, \"path\": \"/t\", \"value\": \"b\", \"stat\": "
                                   "[1,4,1,1,1,4,0,0,1,0,7]"
                                   "}\n"
                                   "{\"tree\": 2, \"path\": \"/t\", \"value\": \"b\", \"stat\": "
                                   "[1,4,1,1,1,4,0,0,1,0,7]"
                                   "}\n"
                                   "{\"end\": true}\n";

static char path[] = "/tmp/check_history_read.XXXXXX";

static void write_file(const void *text, size_t len)
{
    unlink(path); /* some file systems wait for the disk when a file is overwritten */
    FILE *f = fopen(path, "w");
    ck_assert(f && fwrite(text, 1, len, f) == len && fclose(f) == 0);
}

/* Returns the number of violations in the text, or -1 with *why if it is rejected. */
static int judge(const void *text, size_t len, char **why)
{
    struct client_history h;
    struct verdict v = {0};
    write_file(text, len);
    if (!history_read(&h, path, why)) return -1;
    verdict_give(&v, &h);
    int count = (int)v.count;
    verdict_free(&v);
    client_history_free(&h);
    return count;
}

static void assert_clean(const void *text, size_t len)
{
    char *why = NULL;
    int count = judge(text, len, &why);
    ck_assert_msg(count == 0, "%d: %s", count, why ? why : "violated");
}

/* Returns a copy of the text with one replacement. The caller frees it. */
static char *with(const char *old, const char *new)
{
    const char *at = strstr(good, old);
    ck_assert_msg(at, "%s", old);
    return xasprintf("%.*s%s%s", (int)(at - good), good, new, at + strlen(old));
}

CASE("history_read", NULL, NULL)

TEST(a_good_one_is_clean)
{
    assert_clean(good, strlen(good));
}

TEST(files_as_people_save_them)
{
    struct bytes crlf = {0}, utf16 = {0};
    bytes_printf(&crlf, "\xef\xbb\xbf");
    bytes_u8(&utf16, 0xff);
    bytes_u8(&utf16, 0xfe);
    for (const char *p = good; *p; p++) {
        if (*p == '\n') bytes_u8(&crlf, '\r');
        bytes_u8(&crlf, (uint8_t)*p);
        bytes_u8(&utf16, (uint8_t)*p);
        bytes_u8(&utf16, 0);
    }
    assert_clean(crlf.data, crlf.len);
    assert_clean(utf16.data, utf16.len);
    bytes_free(&crlf);
    bytes_free(&utf16);
}

TEST(violations_are_found)
{
    static const struct {
        const char *old, *new;
    } cases[] = {
        {"{\"tree\": 2, \"path\": \"/t\", \"value\": \"b\"", "{\"tree\": 2, \"path\": \"/t\", \"value\": \"r\""},
        {"\"zxid\": 4, \"value\": \"b\"", "\"zxid\": 4, \"value\": \"nobody's\""},
        {"{\"answer\": 6, \"result\": \"ok\"}",
         "{\"answer\": 6, \"result\": \"unknown\"}\n"
         "{\"ask\": 7, \"session\": 1, \"op\": \"create\", \"path\": \"/t/l\", \"value\": \"l\"}\n"
         "{\"answer\": 7, \"result\": \"ok\", \"zxid\": 9, \"stat\": " STAT(9, 9, 0, 0) "}"},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *text = with(cases[i].old, cases[i].new), *why = NULL;
        int count = judge(text, strlen(text), &why);
        ck_assert_msg(count > 0, "%zu: %d %s", i, count, why ? why : "");
        free(text);
    }
}

#define OLD_DATA "'result':'ok','value':'old','stat':[3,3,1,1,0,0,0,0,3,0,3]"
#define NEW_DATA "'result':'ok','value':'new','stat':[3,4,1,2,1,0,0,0,3,0,3]"
#define NO_NODE  "'result':'NONODE'"
#define GET(op, session, reply)                                                                                        \
    "{'ask':" #op ",'session':" #session ",'op':'get','path':'/t'}\n{'answer':" #op "," reply "}\n"

/* Checks the lines after a create and a set of session 0, whose replies have no zxid. The lines use single quotes. The
 * caller frees the verdict. header: further fields of the first line. */
static struct verdict judge_with_header(const char *header, const char *lines)
{
    char *text = xasprintf("{'history':1,'root':'/t'%s}\n{'connected':0,'id':77}\n{'connected':1,'id':78}\n"
                           "{'ask':0,'session':0,'op':'create','path':'/t','value':'old'}\n"
                           "{'answer':0," OLD_DATA "}\n"
                           "{'ask':1,'session':0,'op':'set','path':'/t','value':'new'}\n"
                           "{'answer':1," NEW_DATA "}\n%s{'end':true}\n",
                           header, lines);
    for (char *p = text; *p; p++)
        if (*p == '\'') *p = '"';
    write_file(text, strlen(text));
    free(text);

    struct client_history h;
    struct verdict v = {0};
    char *why = NULL;
    ck_assert_msg(history_read(&h, path, &why), "%s", why);
    verdict_give(&v, &h);
    client_history_free(&h);
    return v;
}

static struct verdict judge_after_set(const char *lines)
{
    return judge_with_header("", lines);
}

static void assert_one_violation(const char *lines, enum rule rule, const char *text)
{
    struct verdict v = judge_after_set(lines);
    ck_assert_msg(v.count == 1, "%zu violations: %s", v.count, lines);
    ck_assert_int_eq(v.list[0].rule, rule);
    ck_assert_msg(strstr(v.list[0].text, text), "%s", v.list[0].text);
    verdict_free(&v);
}

TEST(impossible_reads_without_zxids_are_found)
{
    assert_one_violation(GET(2, 0, OLD_DATA), RULE_NOTHING_LOST, "mzxid 0x3");
    assert_one_violation(GET(2, 1, NEW_DATA) GET(3, 1, OLD_DATA), RULE_NOTHING_LOST, "mzxid 0x3");
    assert_one_violation(GET(2, 0, NO_NODE), RULE_NOTHING_LOST, "missing");
    assert_one_violation(GET(2, 1, "'result':'ok','value':'new','stat':[3,4,1,2,9,0,0,0,3,0,3]"), RULE_VERSIONS,
                         "version 9");
}

TEST(possible_reads_without_zxids_are_clean_and_no_evidence_about_zxids)
{
    static const char *const cases[] = {
        GET(2, 1, NO_NODE) GET(3, 1, OLD_DATA) GET(4, 1, NEW_DATA),
        "{'ask':2,'session':1,'op':'delete','path':'/t'}\n" GET(3, 0, NO_NODE),
        "{'ask':2,'session':1,'op':'get','path':'/t'}\n" GET(3, 1, NEW_DATA) "{'answer':2," OLD_DATA "}\n",
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct verdict v = judge_after_set(cases[i]);
        ck_assert_msg(v.count == 0, "%s", cases[i]);
        ck_assert_uint_eq(v.occasions[RULE_READ_AT_ZXID], 0);
        verdict_free(&v);
    }
}

TEST(an_error_that_cannot_be_checked_is_no_evidence)
{
    struct verdict before = judge_after_set(""), after = judge_after_set(GET(2, 1, NO_NODE));
    ck_assert_mem_eq(before.occasions, after.occasions, sizeof before.occasions);
    verdict_free(&before);
    verdict_free(&after);
}

TEST(a_correct_reply_after_a_wrong_one_is_no_violation)
{
    assert_one_violation(GET(2, 0, "'zxid':4," OLD_DATA) GET(3, 0, NEW_DATA), RULE_NOTHING_LOST, "mzxid 0x3");
    assert_one_violation(GET(2, 0, "'zxid':4," NO_NODE) GET(3, 0, NEW_DATA), RULE_NOTHING_LOST, "missing");
    assert_one_violation(GET(2, 0, "'result':'ok','value':'new','stat':[3,4,1,2,1,0,0,0,999,0,3]") GET(3, 0, NEW_DATA),
                         RULE_STAT, "dataLength 999, but the same write was also reported with 3");
}

#define ASK(n, op, path, rest, reply)                                                                                  \
    "{'ask':" #n ",'session':0,'op':'" op "','path':'" path "'" rest "}\n{'answer':" #n "," reply "}\n"
#define READ(n, path, value, stat)      ASK(n, "get", path, "", "'result':'ok','value':'" value "','stat':" stat)
#define WRITE(n, op, path, value, stat) ASK(n, op, path, ",'value':'" value "'", "'result':'ok','stat':" stat)
#define DELETE(n, path, result)         ASK(n, "delete", path, "", "'result':'" result "'")
#define TREE(path, value, stat)         "{'tree':1,'path':'" path "','value':'" value "','stat':" stat "}\n"

TEST(only_a_complete_history_must_contain_the_writes_of_a_library)
{
    static const char *const cases[] = {
        /* A lock is taken and released. */
        READ(2, "/t", "new", "[3,4,1,2,1,1,0,0,3,1,5]") READ(3, "/t", "new", "[3,4,1,2,1,2,0,0,3,0,6]"),
        /* The test reads the lock. Its release is not the end of the session. */
        WRITE(2, "create", "/t/a", "a", STAT(5, 5, 0, 0)) READ(3, "/t/lock", "me", STAT(6, 6, 0, 77))
            ASK(4, "get", "/t/lock", "", "'zxid':7," NO_NODE) READ(5, "/t/lock", "me", STAT(8, 8, 0, 77)),
        /* The lock's folder remains. */
        TREE("/t", "new", "[3,4,1,2,1,1,0,0,3,1,5]") TREE("/t/locks", "", STAT(5, 5, 0, 0)),
        /* The library has created and updated a znode, which the test then uses. */
        ASK(2, "create", "/t/a", ",'value':'a'", "'result':'NODEEXISTS'"),
        WRITE(2, "set", "/t/a", "a", STAT(5, 9, 4, 0)) ASK(3, "set", "/t/a", ",'value':'b'", "'result':'unknown'")
            WRITE(4, "set", "/t/a", "c", STAT(5, 11, 6, 0)),
        DELETE(2, "/t/a", "ok") WRITE(3, "create", "/t/a", "a", STAT(7, 7, 0, 0)) DELETE(4, "/t/a", "ok")
            TREE("/t", "new", "[3,4,1,2,1,4,0,0,3,0,8]"),
        ASK(2, "exists", "/", "", "'result':'ok','zxid':4,'stat':[0,0,0,0,0,0,0,0,0,2,3]"),
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        struct verdict partial = judge_after_set(cases[i]), complete = judge_with_header(",'complete':true", cases[i]);
        ck_assert_msg(partial.count == 0, "%zu: %s", i, partial.count ? partial.list[0].text : "");
        ck_assert_msg(complete.count > 0, "%zu", i);
        verdict_free(&partial);
        verdict_free(&complete);
    }
}

TEST(a_library_does_not_explain_the_loss_of_a_recorded_write)
{
    assert_one_violation(WRITE(2, "set", "/t/a", "a", STAT(5, 6, 1, 0)) WRITE(3, "set", "/t/a", "b", STAT(5, 9, 2, 0))
                             READ(4, "/t/a", "a", STAT(5, 6, 1, 0)),
                         RULE_NOTHING_LOST, "mzxid 0x6");
    assert_one_violation(WRITE(2, "set", "/t/a", "a", STAT(5, 6, 1, 0)) ASK(3, "get", "/t/a", "", "'zxid':9," NO_NODE),
                         RULE_NOTHING_LOST, "missing");
    assert_one_violation(WRITE(2, "create", "/t/a", "a", STAT(5, 5, 0, 0))
                             READ(3, "/t", "new", "[3,4,1,2,1,2,0,0,3,0,9]"),
                         RULE_STAT, "numChildren 0");
    assert_one_violation(ASK(2, "set", "/t", ",'value':'b'", "'result':'unknown'") READ(3, "/t", "x", STAT(3, 5, 2, 0)),
                         RULE_READ_WAS_WRITTEN, "no client wrote");
}

#define DELETED_LOCK                                                                                                   \
    READ(2, "/t/a", "a", STAT(6, 6, 0, 0)) DELETE(3, "/t/a", "ok") TREE("/t", "new", "[3,4,1,2,1,3,0,0,3,1,8]")

TEST(a_library_can_create_a_deleted_znode_again_but_cannot_restore_it)
{
    struct verdict v = judge_after_set(DELETED_LOCK TREE("/t/a", "a", STAT(8, 8, 0, 0)));
    ck_assert_uint_eq(v.count, 0);
    verdict_free(&v);
    assert_one_violation(DELETED_LOCK TREE("/t/a", "a", STAT(6, 6, 0, 0)), RULE_DELETED_STAYS_AWAY, "still exists");
}

TEST(a_library_cannot_add_children_without_cversion)
{
    assert_one_violation(TREE("/t", "new", "[3,4,1,2,1,1,0,0,3,5,5]"), RULE_STAT, "numChildren 5");
}

TEST(what_is_malformed_is_refused_with_its_line)
{
    static const struct {
        const char *old, *new;
        int line;
    } cases[] = {
        {"{\"history\": 1", "{\"history\": 2", 1},
        {"\"root\": \"/t\"}", "\"root\": \"t\"}", 1},
        {"\"root\": \"/t\"}", "\"root\": \"/t\", \"complete\": 1}", 1},
        {"{\"connected\": 1", "{\"connected\": 3", 3},
        {"\"op\": \"create\"", "\"op\": \"creat\"", 4},
        {"\"value\": \"r\"}", "\"valve\": \"r\"}", 4},
        {", \"value\": \"r\"}", "}", 4},
        {"\"ask\": 1,", "\"ask\": 0,", 6},
        {"{\"answer\": 1,", "{\"answer\": 0,", 8},
        {"s-0000000000\"", "s-000000000\"", 8},
        {"\"NONODE\"", "\"NOTNODE\"", 17},
        {"{\"ended\": 0", "{\"ended\": 9", 20},
        {"{\"ended\": 0", "[\"ended\", 0", 20},
        {"{\"end\": true}\n", "", 22},
        {"{\"end\": true}\n", "{\"end\": true}\n{\"end\": true}\n", 24},
    };
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        char *text = with(cases[i].old, cases[i].new), *why = NULL, place[64];
        snprintf(place, sizeof place, "%s:%d: ", path, cases[i].line);
        ck_assert_int_eq(judge(text, strlen(text), &why), -1);
        ck_assert_msg(strncmp(why, place, strlen(place)) == 0, "%zu: %s", i, why);
        free(why);
        free(text);
    }
}

TEST(cut_off_anywhere)
{
    for (size_t len = 0; len + 2 < strlen(good); len++) {
        char *why = NULL;
        ck_assert_int_eq(judge(good, len, &why), -1);
        ck_assert_ptr_nonnull(why);
        free(why);
    }
}

/* Changes bytes and numbers and moves lines at random; a sanitizer detects errors. */
static void mutate(struct rnd *rnd, char *text, size_t len)
{
    static const char bytes[] = "0123456789-\"{}[],:/\n ete";
    for (uint64_t n = 1 + rnd_below(rnd, 4); n > 0; n--) {
        size_t at = (size_t)rnd_below(rnd, len), from = (size_t)rnd_below(rnd, len),
               most = len - (at > from ? at : from);
        switch (rnd_below(rnd, 4)) {
        case 0: text[at] = bytes[rnd_below(rnd, sizeof bytes - 1)]; break;
        case 1: text[at] = (char)rnd_below(rnd, 256); break;
        case 2: memmove(text + at, text + from, (size_t)rnd_below(rnd, (most < 80 ? most : 80) + 1)); break;
        default:
            while (at < len && (text[at] < '0' || text[at] > '9')) at++;
            if (at < len) text[at] = (char)('0' + rnd_below(rnd, 10));
        }
    }
}

TEST(no_file_breaks_it)
{
    enum { TRIES = 6000 };
    size_t len = strlen(good), read = 0;
    char *text = xmalloc(len + 1);
    for (uint64_t seed = 1; seed <= TRIES; seed++) {
        struct rnd rnd = {seed};
        char *why = NULL;
        memcpy(text, good, len + 1);
        mutate(&rnd, text, len);
        int count = judge(text, len, &why);
        ck_assert_msg((count < 0) == (why != NULL), "seed %lu", (unsigned long)seed);
        read += count >= 0;
        free(why);
    }
    ck_assert_uint_gt(read, TRIES / 50); /* otherwise the rules were not tested */
    free(text);
}

int main(void)
{
    int fd = mkstemp(path);
    if (fd < 0) return EXIT_FAILURE;
    close(fd);
    int result = unit_run("history_read");
    unlink(path);
    return result;
}
