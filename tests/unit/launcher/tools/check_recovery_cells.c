/* Tests the selection of the cells of `torture --recovery`, and its comparison of trees. */
#include <check.h>
#include <stdlib.h>
#include <string.h>

#include "launcher/tools/torture/recovery/recovery_cell.h"
#include "launcher/tools/torture/recovery/recovery_check.h"
#include "tests/lib/unit.h"

static size_t count(const char *only, bool pairs)
{
    struct cells cells;
    char *why = NULL;
    bool ok = cells_choose(&cells, (struct cell_choice){only, pairs, 1, false}, &why);
    ck_assert(ok == !why && ok == (cells.n > 0));
    free(why);
    free(cells.all);
    return cells.n;
}

static void check_names(bool pairs, size_t most)
{
    struct cells cells;
    char *why = NULL;
    ck_assert(cells_choose(&cells, (struct cell_choice){NULL, pairs, 1, false}, &why));
    for (size_t i = 0; i < cells.n && i < most; i++) {
        struct bytes name = {0};
        cell_put_name(&name, &cells.all[i]);
        ck_assert_msg(count(bytes_text(&name), false) == 1, "%s", (char *)name.data);
        bytes_free(&name);
    }
    free(cells.all);
}

CASE("cells", NULL, NULL)

TEST(the_name_of_a_cell_selects_only_this_cell)
{
    check_names(false, SIZE_MAX);
    check_names(true, 300);
}

TEST(words_of_one_sort_add_cells_and_other_words_remove_some)
{
    ck_assert_uint_eq(count("SNAP kill", false) * STRIKE_COUNT, count("SNAP", false));
    ck_assert_uint_eq(count("kill,pause", false), count("kill", false) + count("pause", false));
    ck_assert_uint_eq(count("blackout power-loss", false), count("blackout", false));
    ck_assert_uint_eq(count("truncated", false), STRIKE_COUNT);
    ck_assert_uint_eq(count("diff  kill uptodate", false), 2);
    ck_assert_uint_eq(count("DIFF truncated", false), 0);
    ck_assert_uint_eq(count("DIFF kil", false), 0);
    ck_assert_uint_eq(count("kill,then,DIFF", false), 0);
}

TEST(the_seed_decides_the_order_of_pairs)
{
    struct cells a, b, c;
    char *why = NULL;
    ck_assert(cells_choose(&a, (struct cell_choice){"SNAP", true, 5, false}, &why) &&
              cells_choose(&b, (struct cell_choice){"SNAP", true, 5, false}, &why) &&
              cells_choose(&c, (struct cell_choice){"SNAP", true, 6, false}, &why));
    size_t same_b = 0, same_c = 0;
    for (size_t i = 0; i < a.n; i++) {
        same_b += a.all[i].first.step == b.all[i].first.step && a.all[i].second.step == b.all[i].second.step;
        same_c += a.all[i].first.step == c.all[i].first.step && a.all[i].second.step == c.all[i].second.step;
    }
    ck_assert(same_b == a.n && same_c < a.n / 10);
    free(a.all);
    free(b.all);
    free(c.all);
}

enum { NOW_US = 100, LATER_US };

/* Each text has a character for each znode of a server: its version, or a blank if the znode is missing. */
static enum violation_kind verdict(const char *first, const char *second, const struct rig_write writes[3], int server)
{
    const char *const trees[] = {first, second};
    struct client_history h;
    struct violation v = {0};
    client_history_init(&h, "/r", 0);
    history_trees_begin(&h, (const int[]){1, 2}, 2);
    for (size_t t = 0; t < 2; t++)
        for (int i = 0; i < 3; i++) {
            const char path[] = {'/', 'r', '/', (char)('0' + i), '\0'};
            if (trees[t][i] != ' ')
                history_znode_add(&h.trees[t], path, SLICE_OF("x"), &(struct zk_stat){.version = trees[t][i]});
        }
    history_trees_end(&h);
    check_trees(&v, &h, writes, 3, NOW_US);
    enum violation_kind kind = v.kind;
    ck_assert_int_eq(v.server, server);
    violation_free(&v);
    client_history_free(&h);
    return kind;
}

TEST(only_a_write_that_nobody_has_seen_may_be_missing)
{
    const struct rig_write writes[] = {
        {WRITE_ACKNOWLEDGED, 0, LATER_US}, {WRITE_READ, 0, LATER_US}, {WRITE_SENT, 0, LATER_US}};
    ck_assert_int_eq(verdict("000", "000", writes, 0), VIOLATED_NONE);
    ck_assert_int_eq(verdict("00 ", "00 ", writes, 0), VIOLATED_NONE);
    ck_assert_int_eq(verdict("00 ", " 0 ", writes, 2), VIOLATED_WRITE);
    ck_assert_int_eq(verdict("0  ", "0  ", writes, 1), VIOLATED_WRITE);
    ck_assert_int_eq(verdict("00 ", "000", writes, 2), VIOLATED_EQUALITY);
    ck_assert_int_eq(verdict("000", "010", writes, 2), VIOLATED_EQUALITY);
}

TEST(an_ephemeral_exists_until_its_timeout_or_the_close_of_its_session)
{
    const struct rig_write writes[] = {
        {WRITE_ACKNOWLEDGED, 7, LATER_US}, {WRITE_ACKNOWLEDGED, 8, NOW_US}, {WRITE_DELETED, 9, 0}};
    ck_assert_int_eq(verdict("00 ", "00 ", writes, 0), VIOLATED_NONE);
    ck_assert_int_eq(verdict("0  ", "0  ", writes, 0), VIOLATED_NONE);
    ck_assert_int_eq(verdict("00 ", " 0 ", writes, 2), VIOLATED_SESSION);
    ck_assert_int_eq(verdict("000", "000", writes, 1), VIOLATED_EPHEMERAL);
}

UNIT("recovery_cells")
