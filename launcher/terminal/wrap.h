/* Breaks lines of prose for a terminal. A word that is longer than a line stays whole. Pure. */
#ifndef LAUNCHER_WRAP_H
#define LAUNCHER_WRAP_H

#include <stdbool.h>

#include "base/bytes.h"

enum { WRAP_COLUMNS = 80 };

/* A paragraph that is being written. The caller sets the fields before has_word. */
struct wrap {
    struct bytes *to;
    size_t column; /* at which the text continues */
    size_t hang;   /* the number of spaces before each further line */
    size_t width;  /* of a line; 0: WRAP_COLUMNS */
    bool has_word;
};

/* Appends `gap` spaces and a word, or the word on a new line if it does not fit. */
void wrap_word(struct wrap *w, size_t gap, const char *word, size_t len);

/* Appends a paragraph and a newline, unless the text is empty. at: the column of the first line. indent: the number of
 * spaces before the other lines. */
void put_wrapped(struct bytes *b, const char *text, int at, int indent);

/* Appends a paragraph in lines of this width, without a newline at its end. */
void wrap_to_width(struct bytes *b, const char *text, size_t width);

/* Appends the last cell of a row, which begins at this column, and a newline. A width of 0 keeps it on one line. */
void wrap_in_column(struct bytes *b, const char *text, size_t column, size_t width);

/* Appends the text with each long line broken between words. The rest of a line continues at its indentation. If that
 * is not 2, as for prose below a headline, the rest is indented by 2 more. */
void wrap_lines(struct bytes *b, const char *text);

#endif
