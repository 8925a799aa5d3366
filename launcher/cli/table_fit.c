/* Chooses the widths of a table's columns, and breaks its cells between words. */
#include "launcher/cli/table_fit.h"

#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/fit.h"
#include "base/xalloc.h"

/* A column gets at least a third of its longest cell, up to SENTENCE_LEAST, so that no sentence has a line per word. */
enum { INDENT = 2, GAP = 2, SENTENCE_LEAST = 20 };

struct column_size {
    size_t whole, least; /* the width without any break, and with as many as possible */
    size_t chosen;
};

/* The first column, and the columns from `first` up to `end`. */
struct table_part {
    const char *const *cells;
    size_t columns, rows;
    struct column_size *sizes;
    size_t first, end, gap;
};

static size_t next_column(const struct table_part *t, size_t column)
{
    return column == 0 ? t->first : column + 1;
}

static size_t longest_word(const char *text)
{
    size_t longest = 0;
    for (size_t len; *text; text += len + (text[len] == ' ')) {
        len = strcspn(text, " ");
        if (len > longest) longest = len;
    }
    return longest;
}

static void measure(struct table_part *t)
{
    for (size_t i = 0; i < t->rows * t->columns; i++) {
        struct column_size *size = &t->sizes[i % t->columns];
        size_t len = strlen(t->cells[i]), word = longest_word(t->cells[i]);
        size_t third = len / 3 < SENTENCE_LEAST ? len / 3 : SENTENCE_LEAST;
        if (len > size->whole) size->whole = len;
        if (word > size->least) size->least = word;
        if (third > size->least) size->least = third;
    }
}

/* Narrows the widest columns of a part until it fits. Returns false if it cannot fit. */
static bool choose_widths(struct table_part *t, size_t width)
{
    size_t total = INDENT;
    for (size_t c = 0; c < t->end; c = next_column(t, c)) {
        t->sizes[c].chosen = t->sizes[c].whole < width ? t->sizes[c].whole : width;
        total += t->sizes[c].chosen + (c > 0 ? t->gap : 0);
    }

    for (; total > width; total--) {
        struct column_size *widest = NULL;
        for (size_t c = 0; c < t->end; c = next_column(t, c)) {
            struct column_size *size = &t->sizes[c];
            if (size->chosen > size->least && (!widest || size->chosen > widest->chosen)) widest = size;
        }
        if (!widest) return false;
        widest->chosen--;
    }
    return true;
}

/* Appends the lines of one row. */
static void put_row(struct bytes *out, const struct table_part *t, size_t row)
{
    const char **rest = xcalloc(t->columns, sizeof *rest);
    for (size_t c = 0; c < t->columns; c++) rest[c] = t->cells[row * t->columns + c];

    for (bool has_more = true; has_more;) {
        has_more = false;
        size_t blanks = INDENT;
        for (size_t c = 0; c < t->end; c = next_column(t, c)) {
            size_t room = t->sizes[c].chosen, len = fit_beginning(rest[c], room);
            if (len == 0) len = strcspn(rest[c], " ");
            if (len > 0) {
                bytes_printf(out, "%*s%.*s", (int)blanks, "", (int)len, rest[c]);
                blanks = 0;
            }
            blanks += (len < room ? room - len : 0) + t->gap;
            rest[c] += len + strspn(rest[c] + len, " ");
            has_more |= *rest[c] != '\0';
        }
        bytes_u8(out, '\n');
    }
    free(rest);
}

void table_fit(struct bytes *out, const char *const *cells, size_t columns, size_t rows, size_t width)
{
    struct table_part t = {cells, columns, rows, xcalloc(columns, sizeof *t.sizes), .first = 1};
    measure(&t);

    do {
        t.end = columns;
        t.gap = GAP;
        if (!choose_widths(&t, width)) t.gap = 1;
        if (!choose_widths(&t, width)) t.gap = GAP;
        while (!choose_widths(&t, width) && t.end > t.first + 1) t.end--;

        if (t.first > 1) bytes_u8(out, '\n');
        for (size_t row = 0; row < rows; row++) put_row(out, &t, row);
        t.first = t.end;
    } while (t.first < columns);
    free(t.sizes);
}
