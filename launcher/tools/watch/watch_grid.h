/* A screen, or some of its rows, as an array of cells. Pure. */
#ifndef LAUNCHER_WATCH_GRID_H
#define LAUNCHER_WATCH_GRID_H

#include <stdbool.h>

enum style {
    STYLE_PLAIN,
    STYLE_DIM,
    STYLE_STRONG,
    STYLE_BAR,   /* the first line, and a selection */
    STYLE_ALARM, /* in the first line: writes are unavailable */
    STYLE_GOOD,
    STYLE_WARN,
    STYLE_BAD,
    STYLE_LEAD,
    STYLES
};

/* A UTF-8 character that is one column wide. */
struct cell {
    char ch[5];
    enum style style;
};

struct cells {
    int width, height;
    struct cell *at; /* sorted by row */
    bool ascii;      /* the terminal has no UTF-8 */
};

void cells_init(struct cells *c, int width, int height);
void cells_free(struct cells *c);

/* Returns a view of at most n rows, which shares the cells of c. A view without rows serves to measure a text. */
struct cells cells_part(const struct cells *c, int first, int n);

/* Returns the one of two symbols that the terminal can show. */
const char *cells_symbol(const struct cells *c, const char *utf8, const char *ascii);
/* Returns the number of columns of a text. Each character counts as one column. */
int cells_width(const char *text);

/* The following functions ignore everything outside the cells, so a row may be negative. */

/* Writes at most `most` columns of a text. Returns the next column. */
int cells_put_most(struct cells *c, int row, int column, int most, enum style style, const char *text);
/* Writes a text up to the right edge. Returns the next column. */
int cells_put(struct cells *c, int row, int column, enum style style, const char *text);
/* Writes a name in ASCII. A name with more than NAME_COLUMNS columns loses its middle, because similar
 * names often differ at the end. Returns the next column. */
enum { NAME_COLUMNS = 32 };
int cells_put_name(struct cells *c, int row, int column, enum style style, const char *name);
/* Writes a sentence between a column and the right edge. Returns the number of rows that it needs. */
int cells_put_sentence(struct cells *c, int row, int column, enum style style, const char *text);
/* Fills a row with one character. */
void cells_fill(struct cells *c, int row, enum style style, const char *ch);
/* Draws a horizontal line with a title at the left. The hint stands at the right if it fits, and may be "". */
void cells_put_rule(struct cells *c, int row, const char *title, const char *hint);

/* Returns a row as text without trailing blanks, which the caller frees. Used by tests. */
char *cells_row(const struct cells *c, int row);

#endif
