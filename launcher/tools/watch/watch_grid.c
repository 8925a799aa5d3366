/* Writes text into an array of cells. */
#include "launcher/tools/watch/watch_grid.h"

#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/xalloc.h"
#include "launcher/terminal/wrap.h"

void cells_init(struct cells *c, int width, int height)
{
    *c = (struct cells){.width = width > 0 ? width : 1, .height = height > 0 ? height : 1};
    c->at = xcalloc((size_t)c->width * (size_t)c->height, sizeof *c->at);
}

void cells_free(struct cells *c)
{
    free(c->at);
    *c = (struct cells){0};
}

struct cells cells_part(const struct cells *c, int first, int n)
{
    struct cells part = {.width = c->width, .ascii = c->ascii};
    if (first < 0 || first >= c->height || n <= 0) return part;

    part.height = n < c->height - first ? n : c->height - first;
    part.at = &c->at[(size_t)first * (size_t)c->width];
    return part;
}

const char *cells_symbol(const struct cells *c, const char *utf8, const char *ascii)
{
    return c->ascii ? ascii : utf8;
}

static bool continues_character(char byte)
{
    return ((unsigned char)byte & 0xc0) == 0x80;
}

int cells_width(const char *text)
{
    int width = 0;
    for (; *text; text++) width += !continues_character(*text);
    return width;
}

/* Returns true for the control characters of ASCII and of Latin-1, which a terminal would execute. */
static bool is_control(const char *ch)
{
    unsigned char first = (unsigned char)ch[0];
    return first < ' ' || first == 0x7f || (first == 0xc2 && (unsigned char)ch[1] < 0xa0);
}

int cells_put_most(struct cells *c, int row, int column, int most, enum style style, const char *text)
{
    if (row < 0 || row >= c->height || column < 0) return column;

    int end = most < c->width - column ? column + most : c->width;
    while (*text && column < end) {
        struct cell cell = {.style = style};
        size_t len = 0;
        do {
            if (len < sizeof cell.ch - 1) cell.ch[len++] = *text;
            text++;
        } while (continues_character(*text));
        c->at[(row * c->width) + column++] = is_control(cell.ch) ? (struct cell){"?", style} : cell;
    }
    return column;
}

int cells_put(struct cells *c, int row, int column, enum style style, const char *text)
{
    return cells_put_most(c, row, column, c->width, style, text);
}

int cells_put_name(struct cells *c, int row, int column, enum style style, const char *name)
{
    enum { END_COLUMNS = 10 };
    size_t len = strlen(name);
    if (len <= NAME_COLUMNS) return cells_put(c, row, column, style, name);

    column = cells_put_most(c, row, column, NAME_COLUMNS - END_COLUMNS - 2, style, name);
    column = cells_put(c, row, column, style, "..");
    return cells_put(c, row, column, style, name + len - END_COLUMNS);
}

int cells_put_sentence(struct cells *c, int row, int column, enum style style, const char *text)
{
    /* In a narrower space, one sentence would fill the screen. It then stays on one row. */
    enum { WIDTH_LEAST = 20 };
    int width = c->width - column, rows = 0;
    struct bytes wrapped = {0};
    wrap_to_width(&wrapped, text, width < WIDTH_LEAST ? SIZE_MAX : (size_t)width);

    for (char *rest = bytes_text(&wrapped), *line; (line = strsep(&rest, "\n")); rows++)
        cells_put(c, row + rows, column, style, line);
    bytes_free(&wrapped);
    return rows;
}

void cells_fill(struct cells *c, int row, enum style style, const char *ch)
{
    if (cells_put_most(c, row, 0, 1, style, ch) == 0) return;

    struct cell *first = &c->at[(size_t)row * (size_t)c->width];
    for (int i = 1; i < c->width; i++) first[i] = *first;
}

void cells_put_rule(struct cells *c, int row, const char *title, const char *hint)
{
    cells_fill(c, row, STYLE_DIM, cells_symbol(c, "─", "-"));
    char *left = xasprintf(" %s ", title), *right = xasprintf(" %s ", hint);
    int end = cells_put(c, row, 1, STYLE_DIM, left), column = c->width - 1 - cells_width(right);
    if (*hint && column > end) cells_put(c, row, column, STYLE_DIM, right);
    free(left);
    free(right);
}

char *cells_row(const struct cells *c, int row)
{
    struct bytes b = {0};
    const struct cell *cells = &c->at[(size_t)row * (size_t)c->width];
    int last = c->width;
    while (last > 0 && strcmp(cells[last - 1].ch, " ") == 0) last--;
    for (int i = 0; i < last; i++) bytes_printf(&b, "%s", cells[i].ch);
    return bytes_text(&b);
}
